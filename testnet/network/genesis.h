/* The genesis of a local network: defaults or the user's files, and what the options change.
 * Functions that return int return an exit code, whose reason is on `err`. */
#pragma once

#include "cli/found/check.h"
#include "testnet/network/network.h"

#define TESTNET_PAYER_FILE "keys/payer.key" /* in n0 */

/* The files of --genesis and --alloc.  Zeroed, it has none. */
struct testnet_inputs {
    const char *genesis_path, *alloc_path; /* borrowed; NULL: not given */
    struct node_checked *base; /* the file or the defaults, with all accounts; NULL without files */
    struct td_hash hash;       /* of the files' contents; zero without files */
};

/* Reads and checks the files whose paths are set.  Each is read once, so it may be a pipe.  The
 * caller calls testnet_inputs_free whatever the result. */
int testnet_inputs_read(struct testnet_inputs *in, const struct node_cli *cli, FILE *err);
/* Frees what testnet_inputs_read has read. */
void testnet_inputs_free(struct testnet_inputs *in);
/* Returns the file of --genesis, or NULL.  `in` may be NULL. */
const struct node_genesis *testnet_inputs_file(const struct testnet_inputs *in);

/* Whether n0 serves the path /encrypted. */
bool testnet_has_payer(const struct testnet *t);

/* Writes genesis.json into each node's home, and n0's payer key.  `validators` has t->validators
 * members, and `contract` is the chain's address if t->has_l1. */
int testnet_write_genesis(const struct testnet *t, const struct node_cli *cli, FILE *err,
                          const struct node_genesis_validator *validators,
                          const struct td_addr *contract);
