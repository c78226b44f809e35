/* The hashes that clients of the OP Stack expect for their deposits.  They derive one from the
 * TransactionDeposited event, which Inbox.sol emits directly after Requested, and wait for its
 * receipt on L2.  Source: the OP Stack's specification of deposits.
 *
 *     source = keccak(0 as a word | keccak(L1 block hash | log index as a word))
 *     hash   = keccak(0x7e | rlp(source, from, to, mint, value, gas, false, data))
 *
 * Blocks have neither L1's block hash nor the log index, so only a node that has read the event
 * knows the hash, and only until it stops. */
#pragma once

#include "base/core/types.h"

/* More deposits than the inbox takes in the minutes that a client waits. */
#define NODE_L1_OP_HASHES 4096u

/* The newest deposits; zero it first. */
struct node_l1_op_hashes {
    uint64_t count;
    struct td_hash op[NODE_L1_OP_HASHES];
    uint64_t index[NODE_L1_OP_HASHES]; /* of the inbox entry */
};

/* `entry` is in payload form, and its Requested event is log `log_index` of `l1_block`.  Entries
 * that depositTransaction cannot have made are left out. */
void node_l1_op_hashes_add(struct node_l1_op_hashes *h, struct td_bytes entry,
                           const struct td_hash *l1_block, uint64_t log_index);
bool node_l1_op_hashes_find(const struct node_l1_op_hashes *h, uint64_t *index,
                            const struct td_hash *op);
/* Sets *op to the hash of the entry `index`, or returns false if that is not kept. */
bool node_l1_op_hashes_get(const struct node_l1_op_hashes *h, struct td_hash *op, uint64_t index);
