/* Calldata of the functions that take a message of an L2 bridge with its proof: the struct Message
 * of IBridge.sol.  For the relayer and for `tandem bridge deliver`. */
#pragma once

#include "l1/session/session.h"

#define BRIDGE_MESSAGE_TYPE "(uint64,uint64,uint64,address,bytes,bytes32[16])"
#define BRIDGE_RELAY "relay(" BRIDGE_MESSAGE_TYPE ",uint64[])"
#define BRIDGE_DELIVER "deliver(" BRIDGE_MESSAGE_TYPE ")"
#define BRIDGE_SEND_BACK "sendBack(" BRIDGE_MESSAGE_TYPE ")"
/* An upper bound on the data of a relay's request with up to 16 roots, for its fee. */
#define BRIDGE_RELAY_BYTES 1024u

/* The message is the first argument.  The second is `to` or `batches`, if one of them is set. */
struct bridge_message_call {
    const char *function;
    uint64_t source, batch, index;
    struct td_addr l2_bridge;
    const struct td_addr *to;
    const uint64_t *batches;
    uint32_t batch_count;
};

/* `transfer` is an answer of tandem_getTransfer.  False: it has no well-formed proof.  Writes less
 * than 2,048 bytes, and 32 more for each batch. */
bool bridge_put_message(struct td_writer *w, const struct bridge_message_call *call,
                        const json_t *transfer);

/* A message, with the bytes that its payload borrows. */
struct bridge_message {
    struct abi_message abi;
    uint8_t payload[141u + 1024u]; /* the longest, a transfer's (Transfer.sol) */
};

/* Fills the payload and path from the "proof" in an answer of tandem_getTransfer or
 * tandem_getWithdrawal.  False: it has no well-formed one. */
bool bridge_message_read(struct bridge_message *out, const json_t *answer);
