/* A block's messages to L1 as a list, which outlives the block when that is pruned.
 *
 *     each: transaction hash 32 | its place in the payload 4 | sender 20 | u32 length | payload
 *
 * A row of kind NODE_CERT_MESSAGES is the number of the block's batch, 8 bytes, and its list. */
#pragma once

#include "base/core/codec.h"
#include "chain/blocks/chain.h"
#include "executor/system.h"

#define NODE_MESSAGE_HEAD_BYTES (TD_HASH_BYTES + 4u + TD_ADDR_BYTES + 4u) /* before its payload */

struct node_message {
    struct td_hash tx;
    uint32_t place;
    struct exec_l1_message message; /* its payload is a view */
};

/* The list of a block that was loaded with its receipts; *out is in the arena, and empty if there
 * are no messages.  TD_E_NOSPACE. */
TD_MUST_CHECK enum td_error node_messages_of(struct td_bytes *out, const struct node_block *block,
                                             struct td_arena *arena);
/* The stored row of a block that is pruned, was rebuilt from L1 or has a failure message; it goes
 * before what the logs say.  TD_E_NOTFOUND: there is none. */
TD_MUST_CHECK enum td_error node_messages_load(struct td_bytes *list, uint64_t *batch,
                                               struct store_chain_reader *r, uint64_t height,
                                               struct td_arena *arena);
/* NODE_ITEM_FIRST_BATCH, 8 bytes: a database that began with a snapshot lacks the messages of the
 * batches before this one.  It is 0 without the item. */
void node_messages_put_first_batch(struct store_chain *writer, uint64_t batch);
TD_MUST_CHECK enum td_error node_messages_first_batch(uint64_t *out, struct store_chain_reader *r,
                                                      struct td_arena *arena);
void node_message_put(struct td_writer *list, const struct node_message *m);
/* False: the list has ended, or `list` holds an error. */
bool node_message_next(struct td_reader *list, struct node_message *out);
