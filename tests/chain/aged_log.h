/* Writes a state straight into a page log that is about to be cleaned.  Building it in rows,
 * converting it and waiting for cleaning takes much longer, and more disk. */
#pragma once

#include "chain/state/keys.h"
#include "storage/chain.h"

/* Gives the new database at `path` a state of keys->count leaves, at height 0, and fills *root.
 * `keys` is sorted.  `fill` writes the EXEC_CHUNK_LEAVES leaves from `first` on, or the last ones,
 * and returns how many.  The writer is in a transaction, before and after.  Errors are those of the
 * page log and of commits, with a text in *why. */
TD_MUST_CHECK enum td_error aged_log_write(struct store_chain *writer, struct td_p2_digest *root,
                                           const char *path, const struct node_key_list *keys,
                                           uint32_t (*fill)(struct node_leaf *out, uint32_t first),
                                           struct store_error *why);
