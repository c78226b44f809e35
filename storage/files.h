/* The files of a converted chain database (docs/adr/0084-page-log.md).  They lie in the folder
 * PATH.pages, and the database has the list of those that count.
 *
 *     name = identifier, 16 hex digits | "-" | number, 8 digits or more
 *     owner:   create, write ─▶ sync file and folder ─▶ put_list
 *     writer:                                           commit ─▶ sync ─▶ delete what is unlisted
 *
 * 1. A database is either in rows or converted.  A converted one has schema version 4 or 6, a
 * random identifier and a list.  Files with another identifier are never read or deleted.  Opening
 * the database does not need the files.
 * 2. The listed bytes of a file never change, and a number that was listed is never used again.
 * 3. A commit that records a list or changes the form is synced, also with synchronous "normal".
 *    So is a writer's first commit to a converted database.  Until then a crash may still bring
 *    back another list than the one that is visible, so no file may be changed before it. */
#pragma once

#include "base/host/disk.h"
#include "storage/chain.h"

#define STORE_CHAIN_VERSION_LOG 4u
#define STORE_CHAIN_VERSION_LOG_ALIASES 6u /* in rows it would have STORE_CHAIN_VERSION_ALIASES */
#define STORE_FILES_PATH_BYTES 4096u

/* Tells whether a database of this schema version is converted. */
static inline bool store_version_is_log(int64_t version)
{
    return version == STORE_CHAIN_VERSION_LOG || version == STORE_CHAIN_VERSION_LOG_ALIASES;
}

struct store_files {
    uint64_t id; /* 0: none */
    char folder[STORE_FILES_PATH_BYTES - 64u];
};

struct store_file {
    uint64_t number;
    uint32_t bytes, records;
};

struct store_list {
    uint64_t height; /* the files have the pages as they were after this block */
    uint32_t pages, count;
    /* [count], at least one, by ascending number.  All but the last are closed. */
    struct store_file *files;
};

/* ---- the form and the list */

/* Fills *out for a converted database, as the reader's transaction sees it if it has one.
 * TD_E_NOTFOUND: it is in rows.  TD_E_CORRUPT, TD_E_IO. */
TD_MUST_CHECK enum td_error store_chain_files(struct store_chain_reader *r,
                                              struct store_files *out);
/* Reads the list; the caller frees out->files, which is NULL after an error.  TD_E_NOTFOUND: the
 * database is in rows.  TD_E_CORRUPT, TD_E_IO, TD_E_NOMEM. */
TD_MUST_CHECK enum td_error store_chain_list(struct store_chain_reader *r, struct store_list *out);

/* The listed files, open for reading. */
struct store_listed {
    struct store_files files; /* id 0: the database is in rows, and the rest is empty */
    struct store_list list;
    int *fds; /* [list.count]; whoever takes one leaves -1 */
};
/* Opens the files that the reader's transaction lists.  Without a transaction it begins one, which
 * the caller ends unless this fails, and begins again while a writer deletes files under it.  In
 * the caller's own transaction that is TD_E_BUSY.  TD_E_CORRUPT: a file is missing or short.
 * TD_E_IO, TD_E_NOMEM.  *error says why. */
TD_MUST_CHECK enum td_error store_listed_open(struct store_listed *out,
                                              struct store_chain_reader *r,
                                              struct store_error *error);
/* Closes and frees them, also after a failed open. */
void store_listed_close(struct store_listed *l);

/* Gives the bytes of a database's files that are not listed yet, or 0 in rows or after an error.
 * The next list frees about as many.  It opens a connection, so any thread may call it. */
uint64_t store_chain_unlisted_bytes(const char *path);

/* Free space, as td_disk_free_bytes gives it.  An operator may give PATH.pages a disk of its own.
 */
struct store_space {
    uint64_t database_bytes, pages_bytes;
    bool apart; /* if not, both are of the same disk */
};
/* Measures the free space of the database at `path` and of its page log.  Any thread may call it.
 */
struct store_space store_chain_space(const char *path);

/* Tells whether store_chain_reader_select has chosen the off-chain tree, which is always in rows.
 */
bool store_chain_reader_is_off(const struct store_chain_reader *r);

/* The next four are called between begin and commit, and their errors come out of the commit. */

/* Marks a database in rows as converted, and empties `redo`.  The same commit puts a list. */
void store_chain_mark_converted(struct store_chain *c, const struct store_files *files);
/* Replaces the list of a converted database.  Its files and their folder are synced already.  When
 * the commit is on disk, it deletes the unlisted files that are numbered below the last one. */
void store_chain_put_list(struct store_chain *c, const struct store_list *list);
/* Returns a converted database to version 2, or to 3 if it was ever marked as raised.  Drops the
 * identifier, the list and `redo`.  The files stay for store_files_remove. */
void store_chain_mark_rows(struct store_chain *c);
/* Deletes at most `rows` rows of `pages`, but none of the off-chain tree; returns how many. */
uint32_t store_chain_drop_pages(struct store_chain *c, uint32_t rows);

/* ---- the folder */

/* Names the folder of the database at `path`, with the identifier 0.  If `path` is a symbolic link,
 * the folder is beside its target, so call this before moving it.  False: the path is too long. */
bool store_files_locate(struct store_files *out, const char *path);
/* Draws f->id for a conversion, and makes f->folder durably unless it is there.  TD_E_IO. */
TD_MUST_CHECK enum td_error store_files_create(struct store_files *f, struct store_error *error);
/* Writes the whole path of a file. */
void store_files_path(const struct store_files *f, char out[STORE_FILES_PATH_BYTES],
                      uint64_t number);

struct store_files_entry {
    const char *name; /* within the folder; valid during the call */
    uint64_t id;      /* 0: it is not named like a file of a database, and has no number */
    uint64_t number, bytes;
};
/* Calls `each` for everything in the folder, whatever its identifier.  A missing folder is empty.
 * Returns 0, or the errno of a call that may have hidden an entry. */
int store_files_each(const struct store_files *f,
                     void (*each)(void *ctx, const struct store_files_entry *e), void *ctx);
/* Deletes the files that have the identifier, and the folder if that empties it.  No database may
 * list them any more.  False, with errno: a file stays. */
bool store_files_remove(const struct store_files *f);

/* ---- writing a file.  Use only these, since storage/fault.h and the tests' power cuts act on
 * them.  They return -1 with errno after a failure.  Reading needs only pread. */

/* Returns a descriptor for reading and writing.  With `empty` the file is new, and replaces any of
 * its name. */
int store_file_open(const struct store_files *f, uint64_t number, bool empty);
/* Writes all the bytes at `offset`, and returns 0.  After ENOSPC or EDQUOT it may be repeated. */
int store_file_write(int fd, struct td_bytes bytes, uint64_t offset);
/* Syncs a file's contents, and returns 0.  A failed sync is never repeated. */
int store_file_sync(int fd);
/* Syncs the names in the folder, and returns 0. */
int store_files_sync(const struct store_files *f);
