/* Copying, removing and moving a chain database that may be converted (files.h).  Its files follow
 * the database and never go first, so a crash leaves at worst files that no database lists. */
#pragma once

#include "storage/files.h"

/* Tells whether the reader is between store_chain_read_begin and store_chain_read_end. */
bool store_chain_is_reading(const struct store_chain_reader *r);

/* Makes a backup of what the reader's transaction sees.  store_chain_backup refuses a converted
 * database with TD_E_UNSUPPORTED; here `to_rows` gets the path of the copy, which has no files, and
 * must leave it closed and in rows.  It may end the transaction.  Errors are its own, and those of
 * store_chain_backup. */
TD_MUST_CHECK enum td_error
store_chain_backup_converted(struct store_chain_reader *r, const char *to,
                             enum td_error (*to_rows)(void *ctx, const char *copy), void *ctx,
                             struct store_error *error);

/* Finds the files that must follow when `path`, which no writer has open, is removed or renamed.
 * out->id is 0 if there are none: the database is in rows or unreadable, or `path` is a symbolic
 * link, whose target stays. */
void store_chain_own_files(struct store_files *out, const char *path);
/* Moves those files to the database's new path, durably.  False, with errno: some are left. */
bool store_files_move(const struct store_files *f, const char *path);

/* Estimates the transactions in `txs` from one in 4,096 of them, and stops counting at `most`.  The
 * error is about 3 % among four million.  TD_E_CORRUPT, TD_E_IO. */
TD_MUST_CHECK enum td_error store_chain_estimate_txs(struct store_chain_reader *r, uint64_t *out,
                                                     uint64_t most);
