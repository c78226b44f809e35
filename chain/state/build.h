/* Writes a whole state into a chain database, from its leaves in order of index: for a genesis, a
 * snapshot, a database of version 1, or a state rebuilt from L1.  No address is needed.  The caller
 * puts the codes (store_chain_put_code).
 *
 * 1. The database has a state only from the commit that follows node_state_build_end.  After a
 *    crash before it, the same state can be built over what is there.
 * 2. Memory is constant, about 100 MiB: the keys go into the database in sorted runs. */
#pragma once

#include "chain/state/page.h"

struct node_state_build;

/* Borrows both.  The writer is between begin and commit now and after each call that succeeds; the
 * builder commits now and then.  NULL: no memory. */
struct node_state_build *node_state_build_new(struct store_chain *writer,
                                              struct store_error *error);
/* Before the first leaf: it is the off-chain tree. */
void node_state_build_off(struct node_state_build *b);
/* Before the first leaf: the database has this state in the page log, and so has its keys and its
 * height already.  Only the pages are written. */
void node_state_build_only_pages(struct node_state_build *b);
/* NULL is allowed. */
void node_state_build_free(struct node_state_build *b);

/* The next leaves, the sentinel first.  TD_E_NOMEM, TD_E_LIMIT (the tree is full), or as
 * store_chain_commit. */
TD_MUST_CHECK enum td_error node_state_build_add(struct node_state_build *b,
                                                 const struct node_leaf *leaves, uint32_t count);
/* They are the state after block `height`.  TD_E_CORRUPT: they do not hash to `want`. */
TD_MUST_CHECK enum td_error node_state_build_end(struct node_state_build *b, uint64_t height,
                                                 const struct exec_tree_head *want);
