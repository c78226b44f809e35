/* The files that an interruption may leave behind.  A conversion notes their identifier in
 * PATH.pages.draft, so that the next writer can delete them.
 *
 *     note = identifier | inode of the database | its time of birth in ns       hex, with spaces
 *
 * 1. Files are a draft, with inode 0, for as long as no commit that lists them has been tried.
 * 2. Around a commit that changes the form they are undecided.  Even one that failed may be found
 *    after a crash, so they go only once a later commit is synced, and does not list them.
 * 3. Such a note holds only for its own database file: one that was moved away may list them. */
#pragma once

#include "storage/files.h"

/* Replaces the note durably.  With a NULL `path` the files are a draft; otherwise the next commit
 * of that database decides on them.  TD_E_IO. */
TD_MUST_CHECK enum td_error store_leftover_note(const struct store_files *f, const char *path,
                                                struct store_error *error);

struct store_leftover {
    struct store_files files;
    bool undecided;
};
/* Reads the note of the database at `path`.  False: it has none. */
bool store_leftover_find(struct store_leftover *out, const char *path);

/* Deletes the files unless they are `listed`, and then the note, which stays if a file does. */
void store_leftover_end(const struct store_files *f, bool listed);

/* Deletes the noted files that the database does not list, as opening a writer does.  Call it
 * between transactions.  On a full disk or with a dead writer they stay, which is no error.  Errors
 * are those of store_chain_commit. */
TD_MUST_CHECK enum td_error store_chain_end_conversion(struct store_chain *c,
                                                       struct store_error *error);

/* Deletes the files after number `last`, which an interrupted checkpoint has begun.  Only the
 * thread that makes new ones may call it (files.h, rule 3).  What stays is replaced later. */
void store_files_remove_after(const struct store_files *f, uint64_t last);
