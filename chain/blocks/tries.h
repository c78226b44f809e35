/* The roots of a block's receipts and transactions, with each trie's leaves hashed in vector lanes
 * and on several threads.  `workers` may be NULL.  The arena is scratch, and needs room for the
 * values twice; otherwise the result is TD_E_NOSPACE. */
#pragma once

#include "executor/shortcuts.h"

/* Sets *out and *bloom as exec_receipts_root does. */
TD_MUST_CHECK enum td_error node_receipts_root(struct td_hash *out, struct exec_bloom *bloom,
                                               const struct exec_result *r, uint32_t payload_count,
                                               const struct exec_workers *workers,
                                               struct td_arena *arena);
/* Sets *out as td_trie_list_root does, for at most TD_TXS_PER_BLOCK_MAX items. */
TD_MUST_CHECK enum td_error node_list_root(struct td_hash *out, const struct td_bytes *items,
                                           size_t count, const struct exec_workers *workers,
                                           struct td_arena *arena);
