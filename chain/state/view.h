/* A fixed state of the chain database in either form, for snapshots, checks and copies.  It works
 * beside a running node, also in another process, and takes no lock.
 *
 * In rows, a view is just a read transaction.  In a converted database it keeps the listed files
 * open, and lays that transaction's change rows over their pages.
 *
 * A view checks each record, but does not know the state's root: the caller compares that.  One
 * thread at a time uses a view.  Errors: TD_E_CORRUPT, TD_E_IO, TD_E_NOMEM. */
#pragma once

#include "chain/state/page.h"

struct node_state_view;

/* Borrows `r`, and fixes the state of its read transaction, which is the caller's to end.  If there
 * is none, it begins one.  It only opens files, so it is quick enough for the writer's thread.
 * Errors are those of store_listed_open, and leave *out NULL. */
TD_MUST_CHECK enum td_error node_state_view_open(struct node_state_view **out,
                                                 struct store_chain_reader *r,
                                                 struct store_error *error);
/* NULL is allowed. */
void node_state_view_close(struct node_state_view *v);
/* Loads the directories and the change rows, which the first read does otherwise.  They take 3
 * bytes a leaf and about 100 a change.  From then on the view of a converted database needs the
 * transaction only for the off-chain tree and the height. */
TD_MUST_CHECK enum td_error node_state_view_load(struct node_state_view *v);

/* Gives the block that last wrote the state.  TD_E_NOTFOUND: the database has no state. */
TD_MUST_CHECK enum td_error node_state_view_height(struct node_state_view *v, uint64_t *out);

/* Both read the off-chain tree while the reader selects it. */

/* Reads leaves as node_pages_read does. */
TD_MUST_CHECK enum td_error node_state_view_leaves(struct node_state_view *v, struct node_leaf *out,
                                                   uint32_t first, uint32_t count);
/* Reads a page of leaves, byte for byte as a row of tier 0 would hold it.  *out is valid until the
 * next read.  A page beyond the last is TD_E_CORRUPT. */
TD_MUST_CHECK enum td_error node_state_view_page(struct node_state_view *v, struct td_bytes *out,
                                                 uint32_t number);
/* Names the file and the fault after a failed load or read of a converted database, or is "". */
const char *node_state_view_why(const struct node_state_view *v);

/* Hashes every leaf of the state that `r` sees, and looks each one up in the index.  TD_E_CORRUPT:
 * it is not `head`, and *error says where.  TD_E_NOTFOUND: the database has no state. */
TD_MUST_CHECK enum td_error node_state_verify(struct store_chain_reader *r,
                                              const struct exec_tree_head *head,
                                              struct store_error *error);
