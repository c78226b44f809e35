/* What the chain database's bytes mean: one codec per kind of row.  Big-endian throughout; the rows
 * that may change with the program begin with a version.  A row that is not exactly one encoding is
 * TD_E_CORRUPT: these bytes were written here.
 *
 *     account   nonce 8 | balance 32 | code hash 32 | code bytes 4 | flags 1 (1 da_off, 2 storage)
 *     leaf      key 36 | value 36 | next 36, nine u32 each; only in version 1 of the database
 *     state     version 1 | originTs 8 | batchTs 8 | batchCount 4
 *     record    version 1, or 2 where all behind batch bytes is unknown | height 8 | block, state,
 * receipts, messages, da, priority 6 * 32 | gasUsed 8 | batch hash 32 | batch native 8 | batch
 * bytes 8 | native used 8 | base fee 32 | entries 4 | with receipt 4 receipts  version 1 | count 4
 * | per receipt: payload index 4 | hash 32 | type 1 | success 1 | status 1 | gas, native, bytes 3 *
 * 8 | sender 20 | created 20 | logs 4 | per log: address 20 | topics 1 | each 32 | data bytes 4 |
 * data
 *     cursor    protocol version, 1 or 2 | struct exec_cursor up to inbox_acc, then struct
 *               exec_batch, member by member | in version 2: escape 1, bytes of the open chunk 4,
 *               daOn 32, and the cursor's extension (executor/chain.h) | from version 3: bytes of
 *               the second stream's open chunk 4, daOff 32
 *
 * A rebated receipt has 2 for success, and its rebate (32) directly behind that.
 *
 * From protocol version 4 on, a record has 2 added to its version and ends with execution hash,
 * parentHash, stateRoot and transactionsRoot 4 * 32.  A receipt has 4 added to its success if its
 * entry minted nothing.
 *
 * Skipped transactions have no receipt; so what eth_ calls transactionIndex and logIndex counts
 * those that have one. */
#pragma once

#include "base/core/codec.h"
#include "chain/blocks/chain.h"

#define NODE_RECORD_VERSION 1u

#define NODE_ACCOUNT_BYTES 77u
#define NODE_LEAF_BYTES 108u
#define NODE_STATE_BYTES 21u
#define NODE_RECORD_BYTES 305u /* before version 4 */
#define NODE_RECORD_BYTES_MAX (NODE_RECORD_BYTES + 4u * TD_HASH_BYTES)
#define NODE_CURSOR_BYTES 1446u /* of version 1 */
#define NODE_CURSOR_EXTENSION_AT (NODE_CURSOR_BYTES + 37u)
#define NODE_STREAM_BYTES 36u
#define NODE_CURSOR_BYTES_MAX                                                                      \
    (NODE_CURSOR_EXTENSION_AT + EXEC_CURSOR_EXTENSION_BYTES_MAX + NODE_STREAM_BYTES)
#define NODE_RECEIPT_BYTES_MIN 107u /* without logs */
#define NODE_LOG_BYTES_MIN 25u      /* without topics and data */

/* Beside what consensus wants to know of an executed block. */
struct node_record {
    struct bft_executed core;
    uint64_t native_used;
    struct exec_u256 base_fee;
    uint32_t payload_count, receipt_count;
    struct node_execution execution; /* zero before version 4 */
    bool bare; /* came with a snapshot: only what resultDigest binds is known, and the batch hash */
};

void node_account_encode(uint8_t out[NODE_ACCOUNT_BYTES], const struct exec_account *a);
TD_MUST_CHECK enum td_error node_account_decode(struct exec_account *out, struct td_bytes bytes);

void node_leaf_encode(uint8_t out[NODE_LEAF_BYTES], const struct exec_tree_leaf *leaf);
/* Words are not looked at. */
TD_MUST_CHECK enum td_error node_leaf_decode(struct exec_tree_leaf *out, struct td_bytes bytes);

/* What the shell puts beside a final block (store_chain_put_block's `state`). */
void node_chain_state_encode(uint8_t out[NODE_STATE_BYTES], const struct bft_chain_state *s);
TD_MUST_CHECK enum td_error node_chain_state_decode(struct bft_chain_state *out,
                                                    struct td_bytes bytes);

static inline size_t node_record_bytes(const struct node_record *r)
{
    return td_hash_is_zero(&r->execution.hash) ? NODE_RECORD_BYTES : NODE_RECORD_BYTES_MAX;
}
/* Fills out[node_record_bytes]. */
void node_record_encode(uint8_t *out, const struct node_record *r);
/* Puts a bare record with no receipts, between the writer's begin and commit. */
void node_record_put_bare(struct store_chain *writer, const struct node_record *r);
TD_MUST_CHECK enum td_error node_record_decode(struct node_record *out, struct td_bytes bytes);

static inline size_t node_cursor_bytes(uint32_t version)
{
    return version == 1u ? NODE_CURSOR_BYTES
                         : NODE_CURSOR_EXTENSION_AT + exec_cursor_extension_bytes(version) +
                               (version < 3u ? 0 : NODE_STREAM_BYTES);
}
/* The encoding that stands next in a longer text, as long as its first byte says. */
struct td_bytes node_cursor_view(struct td_reader *r);
/* Fills out[node_cursor_bytes]. */
void node_cursor_encode(uint8_t *out, const struct exec_cursor *c, const struct exec_batch *b);
TD_MUST_CHECK enum td_error node_cursor_decode(struct exec_cursor *c, struct exec_batch *b,
                                               struct td_bytes bytes);

/* Of the transactions of a result that have one. */
size_t node_receipts_bytes(const struct exec_result *r, uint32_t payload_count);
void node_receipts_encode(uint8_t *out, const struct exec_result *r, uint32_t payload_count);
/* Views and arrays in the arena, data in `bytes`.  TD_E_CORRUPT, TD_E_NOSPACE. */
TD_MUST_CHECK enum td_error node_receipts_decode(const struct node_receipt **out, uint32_t *count,
                                                 struct td_bytes bytes, struct td_arena *arena);
