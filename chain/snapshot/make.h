/* Makes a snapshot from the chain database, in two steps: the state of the last executed block, and
 * some blocks later what a quorum says of it.
 *
 *     read_begin ─▶ begin: changes, headers, leaves, codes ─▶ parts 1 .. ─▶ read_end
 *                   ... three blocks and a certificate later ...
 *     read_begin ─▶ finish: certificates ─▶ part 0 ─▶ read_end
 *
 * Memory while begin runs: one part, 36 bytes for each 4,096 leaves, and the list of codes. */
#pragma once

#include <stdatomic.h>

#include "chain/snapshot/file.h"

struct node_snapshot_making;

/* `r` stands in one state of the database.  stop: set by another thread to have it end soon; may be
 * NULL.  TD_E_RANGE: the last executed block is none that snapshots are made of (it must end a
 * batch, NODE_SNAPSHOT_LEADERS blocks into its epoch); TD_E_NOTFOUND: the database has not all that
 * is needed; TD_E_BUSY: stopped; TD_E_CORRUPT, TD_E_NOMEM, TD_E_IO.  *out is NULL then. */
TD_MUST_CHECK enum td_error node_snapshot_begin(struct node_snapshot_making **out,
                                                const struct node_genesis *genesis,
                                                struct store_chain_reader *r, const char *path,
                                                const atomic_bool *stop);
/* The same with a view that was opened in that transaction, which it takes; NULL: it opens one. */
struct node_state_view;
TD_MUST_CHECK enum td_error node_snapshot_begin_with(struct node_snapshot_making **out,
                                                     const struct node_genesis *genesis,
                                                     struct store_chain_reader *r,
                                                     struct node_state_view *view, const char *path,
                                                     const atomic_bool *stop);
uint64_t node_snapshot_making_height(const struct node_snapshot_making *m);
/* TD_E_NOTFOUND: a certificate is still missing, try again; TD_E_RANGE: none came in time;
 * TD_E_UNSUPPORTED: validator sets of earlier epochs are missing; TD_E_LIMIT: the head does not
 * fit a part, which takes 200 million leaves or more. */
TD_MUST_CHECK enum td_error node_snapshot_finish(struct node_snapshot_making *m,
                                                 struct store_chain_reader *r);
/* An error of begin or finish, for people. */
const char *node_snapshot_making_why(enum td_error err);
/* NULL is allowed.  The file stays. */
void node_snapshot_making_free(struct node_snapshot_making *m);
