/* Writes a state's pages of leaves into a new page log, for converting a database.
 *
 *     store_files_create ─▶ new ─▶ add each page ─▶ end ─▶ begin, put, commit ─▶ free
 *
 * The database is unchanged until that commit.  If it is never tried, store_files_remove deletes
 * what was written.  Memory is 5 bytes a leaf.  After an error, *error says why and only free may
 * follow. */
#pragma once

#include "chain/state/page.h"
#include "storage/files.h"

struct node_page_log_build;

/* Copies *files and *head, which is the tree to be written, and borrows *error.  NULL: no memory.
 */
struct node_page_log_build *node_page_log_build_new(const struct store_files *files,
                                                    const struct exec_tree_head *head,
                                                    struct store_error *error);
/* Closes the files and leaves them.  NULL is allowed. */
void node_page_log_build_free(struct node_page_log_build *b);

/* Appends the next page, from page 0 on, as a row of tier 0 holds it.  TD_E_CORRUPT: it is no such
 * row.  TD_E_IO, also for a full disk; TD_E_NOMEM. */
TD_MUST_CHECK enum td_error node_page_log_build_add(struct node_page_log_build *b,
                                                    struct td_bytes page);
/* Syncs the files and the folder.  TD_E_CORRUPT: the pages' stored nodes do not hash to the head's
 * root, or a page is missing.  TD_E_IO, TD_E_NOMEM. */
TD_MUST_CHECK enum td_error node_page_log_build_end(struct node_page_log_build *b);
/* After end, between the writer's begin and commit: marks the database as converted, which empties
 * `redo`, and puts the list.  `height` is that of NODE_ITEM_STATE (node_state_view_height). */
void node_page_log_build_put(const struct node_page_log_build *b, struct store_chain *writer,
                             uint64_t height);
