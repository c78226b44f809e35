/* The root of a block's receipts, with the trie's leaves hashed in vector lanes and on several
 * threads. */
#pragma once

#include "executor/shortcuts.h"

/* Sets *out to the root of exec_receipts_root.  `workers` may be NULL.  The arena is scratch, and
 * needs room for the encoded receipts twice; otherwise the result is TD_E_NOSPACE. */
TD_MUST_CHECK enum td_error node_receipts_root(struct td_hash *out, const struct exec_result *r,
                                               uint32_t payload_count,
                                               const struct exec_workers *workers,
                                               struct td_arena *arena);
