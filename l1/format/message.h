/* A message of an L2 bridge with its proof, the struct Message of IBridge.sol, from a node's JSON.
 */
#pragma once

#include "l1/calls/calls.h"
#include "l1/calls/transfer.h"
#include "l1/format/values.h"

/* An upper bound on the data of a relay's request with up to 16 roots, for its fee. */
#define BRIDGE_RELAY_BYTES 1024u

/* A message, with the bytes that its payload borrows. */
struct bridge_message {
    struct abi_message abi;
    uint8_t payload[NODE_TRANSFER_HEAD_BYTES + NODE_TRANSFER_MESSAGE_BYTES_MAX]; /* the longest */
};

/* Fills the payload and path from the "proof" in an answer of tandem_getTransfer or
 * tandem_getWithdrawal.  False: it has no well-formed one. */
bool bridge_message_read(struct bridge_message *out, const json_t *answer);
