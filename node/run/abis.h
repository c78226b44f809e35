/* Reads the ABIs of an operator's contracts into the signatures that the dashboard decodes with:
 *
 *     {"type":"event","hash":"0x…","name":"Paid",
 *      "inputs":[{"type":"tuple[]","name":"to","indexed":false,"components":[…]},…]}
 *
 * `type` is function, event or error.  `hash` is the selector, or an event's first topic.  Names
 * are identifiers, and the types of inputs are canonical. */
#pragma once

#include <jansson.h>

#define NODE_ABIS_WHY_BYTES 768u

/* Reads the file at `path`, or the *.json and *.abi files in that folder and below.  Each is an ABI
 * or has one as its member "abi"; the other files of Foundry's and Hardhat's output are passed
 * over.  Returns an array without duplicates, which the caller owns, or NULL with the file, the
 * place and the cause in `why`. */
json_t *node_abis_read(const char *path, char why[NODE_ABIS_WHY_BYTES]);
