/* Which blocks lack their rows in the tables `txs` and `logs`.  In a converted database, execution
 * leaves out the hashes of receipts and the names of logs, and node/index/lookup.h derives them
 * from the receipts.  The keys of requests.h and the rows that pruning adds are always written.
 *
 *     NODE_ITEM_LOOKUP     first height 8 | salt 16
 *
 * A database without this item has all its rows. */
#pragma once

#include "chain/blocks/chain.h"

#define NODE_LOOKUP_SUFFIX ".lookup" /* after the database's path: the folder of the files */

struct node_lookup_mark {
    uint64_t first;   /* the first block without its rows; 0: there is no mark */
    uint8_t salt[16]; /* random; it keys the files' hashes and tells them from an earlier mark's */
};

/* Reads the mark, which is zero if there is none.  TD_E_CORRUPT, TD_E_IO. */
TD_MUST_CHECK enum td_error node_lookup_mark_get(struct node_lookup_mark *out,
                                                 struct store_chain_reader *r);
/* Commits a new mark from block `first` on, outside any transaction.  Errors are the commit's. */
TD_MUST_CHECK enum td_error node_lookup_mark_put(struct node_lookup_mark *out,
                                                 struct store_chain *writer, uint64_t first,
                                                 struct store_error *error);
/* Returns the mark that the chain was opened with; it is borrowed from the chain. */
const struct node_lookup_mark *node_chain_lookup_mark(const struct node_chain *c);

/* Decodes a block's receipts into the arena.  A block that is pruned, or was executed by others,
 * has none.  TD_E_CORRUPT, TD_E_NOSPACE, TD_E_IO. */
TD_MUST_CHECK enum td_error node_lookup_receipts(const struct node_receipt **out, uint32_t *count,
                                                 struct store_chain_reader *r, uint64_t height,
                                                 struct td_arena *arena);
/* Returns name i of a log, up to its topic_count: the topics, and last the address. */
static inline struct td_bytes node_log_name(const struct node_log *log, uint32_t i)
{
    return i < log->topic_count ? td_bytes_of(log->topic[i].b, TD_HASH_BYTES)
                                : td_bytes_of(log->addr.b, TD_ADDR_BYTES);
}

/* Estimates the disk space of the missing rows from all receipts since the mark.  It errs on the
 * high side, as it counts a name for each log that has it.  TD_E_CORRUPT, TD_E_NOMEM, TD_E_IO. */
TD_MUST_CHECK enum td_error node_lookup_missing_bytes(uint64_t *out,
                                                      struct store_chain_reader *reader,
                                                      struct store_error *error);
/* Writes the missing rows from the receipts in small commits, and removes the mark with the last.
 * Call it outside any transaction, while no chain is open on the database.  It does nothing without
 * a mark, and may be repeated after an interruption.  TD_E_CORRUPT, TD_E_NOMEM, TD_E_IO. */
TD_MUST_CHECK enum td_error node_lookup_restore_rows(struct store_chain *writer,
                                                     struct store_chain_reader *reader,
                                                     struct store_error *error);
