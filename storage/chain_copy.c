/* Copies of the chain database: made while the node runs, and put back in its place. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <unistd.h>

#include "base/host/file.h"
#include "storage/chain_form.h"
#include "storage/chain_writer.h"

/* Everything `from` sees, into the file `draft`, synced. */
static enum td_error copy_into(sqlite3 *from, const char *draft, const char *to,
                               struct store_error *error)
{
    sqlite3 *db;
    enum td_error err = store_sql_open(&db, draft, SQLITE_OPEN_READWRITE, error);
    if (err != TD_OK)
        return err;
    int rc = store_sql_run(db, "PRAGMA synchronous = FULL");
    sqlite3_backup *copy = rc == SQLITE_OK ? sqlite3_backup_init(db, "main", from, "main") : NULL;
    if (copy != NULL) {
        (void)sqlite3_backup_step(copy, -1);
        rc = sqlite3_backup_finish(copy);
    } else if (rc == SQLITE_OK) {
        rc = sqlite3_extended_errcode(db);
    }
    if (rc != SQLITE_OK)
        err = store_sql_fail(error, to, db, rc);
    sqlite3_close(db);
    return err;
}

/* TD_E_UNSUPPORTED: the file alone is not the whole database. */
static enum td_error expect_rows(struct store_chain_reader *r, struct store_error *error)
{
    struct store_files files;
    const enum td_error err = store_chain_files(r, &files);
    if (err == TD_OK)
        return store_fail(error, TD_E_UNSUPPORTED, r->path,
                          "its state is in a page log; `tandem db backup --database` makes one "
                          "file of both");
    return err == TD_E_NOTFOUND
               ? TD_OK
               : store_fail(error, err, r->path, "cannot be read: %s", td_error_text(err));
}

enum td_error store_chain_backup_converted(struct store_chain_reader *r, const char *to,
                                           enum td_error (*to_rows)(void *ctx, const char *copy),
                                           void *ctx, struct store_error *error)
{
    struct td_draft draft;
    enum td_error err = expect_rows(r, error);
    const bool converted = err == TD_E_UNSUPPORTED && to_rows != NULL;
    if (err != TD_OK && !converted)
        return err;
    error->text[0] = '\0';
    err = store_draft_make(&draft, to, error);
    if (err != TD_OK)
        return err;
    err = copy_into(r->db, draft.path, to, error);
    if (err == TD_OK && converted)
        err = to_rows(ctx, draft.path);
    return store_draft_end(&draft, to, err, error);
}

enum td_error store_chain_backup(struct store_chain_reader *r, const char *to,
                                 struct store_error *error)
{
    return store_chain_backup_converted(r, to, NULL, NULL, error);
}

/* Whether a file's log says nothing: then the file is read alone, so that a backup on a medium that
 * cannot be written, or in a folder to be kept clean, needs no log beside it. */
static bool lone(const char *path)
{
    /* A log that cannot be examined shows no bytes, but counts as being there. */
    errno = 0;
    return store_log_bytes(path) == 0 && !td_errno_may_pass(errno);
}

static enum td_error check_draft(const char *draft, struct store_error *error)
{
    struct store_chain_reader *r;
    struct td_hash found;
    enum td_error err = store_reader_open(&r, draft, NULL, true, &found, error);
    if (err == TD_OK)
        err = store_chain_check(r, NULL, NULL, error);
    store_chain_reader_close(r);
    return err;
}

enum td_error store_chain_restore(const char *from, const char *to, const struct td_hash *genesis,
                                  struct store_error *error)
{
    struct store_chain_reader *r;
    struct td_hash found;
    struct td_draft draft;
    int lock = -1;
    enum td_error err = store_reader_open(&r, from, genesis, lone(from), &found, error);
    if (err != TD_OK)
        return err;
    err = expect_rows(r, error);
    if (err == TD_OK)
        err = store_lock_take(&lock, to, error);
    if (err == TD_OK)
        err = store_draft_make(&draft, to, error);
    if (err == TD_OK) {
        err = copy_into(r->db, draft.path, to, error);
        if (err == TD_OK)
            err = check_draft(draft.path, error);
        err = store_draft_end(&draft, to, err, error);
    }
    store_chain_reader_close(r);
    if (lock >= 0)
        close(lock);
    return err;
}

enum td_error store_chain_identity(const char *path, struct td_hash *genesis,
                                   struct store_error *error)
{
    struct store_chain_reader *r;
    enum td_error err = store_reader_open(&r, path, NULL, false, genesis, error);
    store_chain_reader_close(r);
    return err;
}
