/* Converts the chain database between its two forms: the state's pages in rows, or in the page log
 * (storage/files.h).  Both hold the same state.
 *
 *     to the log:  append the pages ─▶ sync ─▶ one commit ─▶ delete the rows, in steps
 *     to rows:     write the rows, in steps ─▶ one commit ─▶ delete the files
 *
 * 1. Before that commit the database is whole in its old form, and after it in the new one.  A
 *    conversion that was interrupted is simply run again.
 * 2. The commit is made only if the new pages hash to the cursor's root.
 * 3. The next writer deletes the files that an interruption has left (storage/files_leftover.h). */
#pragma once

#include "chain/genesis/genesis.h"
#include "storage/chain.h"

/* All of it is borrowed.  No chain is open on the database, and neither connection is in a
 * transaction. */
struct node_conversion {
    struct store_chain *writer;
    struct store_chain_reader *reader;
    const char *path;
    const struct node_genesis *genesis; /* gives a new database its state; may be NULL */
    /* May be NULL.  Each long step begins with done 0, and ends with all. */
    void (*progress)(void *ctx, uint64_t done, uint64_t all);
    void *ctx;
    struct store_error *error;
};

/* Errors of both, with their text in *c->error; after one the writer can only be closed.
 * TD_E_UNSUPPORTED: there is no state yet, or its rebuild is unfinished.  TD_E_IO, also for too
 * little free space; TD_E_CORRUPT, TD_E_NOMEM. */

/* Migrates a state of version 1 first.  In a converted database it only deletes the rows that an
 * interruption has left. */
TD_MUST_CHECK enum td_error node_convert_to_log(const struct node_conversion *c);
/* Does nothing to a database in rows.  Files that it cannot delete stay for the next writer. */
TD_MUST_CHECK enum td_error node_convert_to_rows(const struct node_conversion *c);

/* Copies a database of either form into one file in rows, also beside a running node.  Errors are
 * those above and of store_chain_backup.  If the reader is in a transaction, that state is copied;
 * TD_E_BUSY then says that the node has deleted one of its files. */
TD_MUST_CHECK enum td_error node_chain_backup(struct store_chain_reader *r, const char *to,
                                              struct store_error *error);
