/* The chain database's writer: opening, creation, transactions. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "storage/chain_writer.h"
#include "storage/fault_internal.h"
#include "storage/files.h"
#include "storage/vfs.h"

/* Pages in the log between checkpoints: 64 MiB.  A page changed often in that time is written to
 * the database once; a commit that meets the checkpoint waits for it. */
#define CHECKPOINT_PAGES 32768
/* A sync waits for all that the disk still holds back, a sweep's pages included: less at a time
 * then, or a vote's sync stands behind 64 MiB. */
#define SWEEP_PAGES 8192
/* Updates of a state meet pages all over it, and a page read again costs as much as one written; a
 * small state never fills this. */
#define WRITER_CACHE_KIB 65536
#define LOG_BYTES_KEPT (64 << 20) /* beyond it the log's file shrinks when it starts over */

static int on_commit(void *ctx, sqlite3 *db, const char *name, int pages)
{
    struct store_chain *c = ctx;
    (void)db;
    (void)name;
    if (pages < c->log_pages)
        c->log_checkpointed = 0; /* the log started over */
    c->log_pages = pages;
    return SQLITE_OK;
}

static int writer_settings(struct store_chain *c, bool normal)
{
    char sql[200];
    int64_t mode = 0, version = 0;
    int rc = store_sql_number(c->db, "PRAGMA user_version", &version);
    if (rc != SQLITE_OK)
        return rc;
    c->normal = normal;
    c->unsynced = normal && !store_version_is_log(version); /* files.h, rule 3 */
    snprintf(sql, sizeof sql,
             "PRAGMA synchronous = %s; PRAGMA wal_autocheckpoint = 0;"
             "PRAGMA secure_delete = OFF;" /* or every freed page is written once more */
             "PRAGMA journal_size_limit = %d; PRAGMA cache_size = -%d;",
             c->unsynced ? "NORMAL" : "FULL", LOG_BYTES_KEPT, WRITER_CACHE_KIB);
    rc = store_sql_run(c->db, sql);
    if (rc == SQLITE_OK) /* not a change, but it fails where a log cannot be kept */
        rc = store_sql_run(c->db, "PRAGMA journal_mode = WAL");
    if (rc == SQLITE_OK)
        rc = store_sql_number(c->db,
                              "SELECT count(*) FROM pragma_journal_mode WHERE "
                              "journal_mode = 'wal'",
                              &mode);
    if (rc == SQLITE_OK && mode != 1)
        rc = SQLITE_CANTOPEN;
    sqlite3_wal_hook(c->db, on_commit, c); /* after the pragmas: autocheckpoint takes its place */
    return rc;
}

/* ---- creation: under another name until it is whole */

static const char *const PARTS[] = {"", "-wal", "-shm", "-journal"};
#define PARTS_COUNT (sizeof PARTS / sizeof PARTS[0])

static void part_name(char out[PATH_MAX], const char *path, size_t part)
{
    snprintf(out, PATH_MAX, "%.4080s%s", path, PARTS[part]);
}

/* Nothing may be there under the name, and no log: it would be taken for the new database's.  An
 * empty one, as readers leave it, says nothing. */
static enum td_error expect_free(const char *path, struct store_error *error)
{
    struct stat st;
    char name[PATH_MAX];
    for (size_t i = 0; i < PARTS_COUNT; i++) {
        part_name(name, path, i);
        if (lstat(name, &st) != 0) {
            if (errno == ENOENT || errno == ENOTDIR)
                continue;
            return store_fail(error, TD_E_IO, path, "cannot create it: %s", strerror(errno));
        }
        if (i == 0)
            return store_fail(error, TD_E_EXISTS, path, "there is one already; move it away first");
        if (st.st_size > 0 && strcmp(PARTS[i], "-shm") != 0)
            return store_fail(error, TD_E_EXISTS, path,
                              "a log (%s) of an earlier one is beside it; move it away first",
                              PARTS[i]);
        if (unlink(name) != 0)
            return store_fail(error, TD_E_IO, path, "cannot remove an empty log (%s): %s", PARTS[i],
                              strerror(errno));
    }
    return TD_OK;
}

enum td_error store_draft_make(struct td_draft *draft, const char *path, struct store_error *error)
{
    if (strlen(path) >= PATH_MAX - 16u)
        return store_fail(error, TD_E_IO, path, "the path is too long");
    const enum td_error err = expect_free(path, error);
    if (err != TD_OK)
        return err;
    if (td_draft_begin(draft, path) == 0) {
        const int fd = open(draft->path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
        if (fd >= 0) {
            close(fd);
            return TD_OK;
        }
        td_draft_end(draft);
    }
    return store_fail(error, TD_E_IO, path, "cannot create it: %s", strerror(errno));
}

enum td_error store_draft_end(struct td_draft *draft, const char *path, enum td_error err,
                              struct store_error *error)
{
    if (err == TD_OK && store_has_log(draft->path))
        err = store_fail(error, TD_E_IO, path, "it could not be closed; is the disk full?");
    if (err == TD_OK && td_draft_publish(draft, path) != 0)
        err = store_fail(error, errno == EEXIST ? TD_E_EXISTS : TD_E_IO, path,
                         "cannot put it in place: %s", strerror(errno));
    td_draft_end(draft);
    return err;
}

static enum td_error fill(const char *draft, const char *path, const struct td_hash *genesis,
                          struct store_error *error)
{
    sqlite3 *db;
    enum td_error err = store_sql_open(&db, draft, SQLITE_OPEN_READWRITE, error);
    if (err != TD_OK)
        return err;
    /* Measured (tests/bench/storage.c): state rows lie anywhere, and each drags its page through
     * the log and into the database. */
    int rc = store_sql_run(db, "PRAGMA page_size = 2048; PRAGMA journal_mode = WAL");
    if (rc == SQLITE_OK)
        rc = store_schema_create(db, genesis);
    if (rc == SQLITE_OK)
        rc = store_sql_run(db, "PRAGMA wal_checkpoint(TRUNCATE)");
    if (rc != SQLITE_OK)
        err = store_sql_fail(error, path, db, rc);
    sqlite3_close(db);
    return err;
}

static enum td_error create(const char *path, const struct td_hash *genesis,
                            struct store_error *error)
{
    struct td_draft draft;
    enum td_error err = store_draft_make(&draft, path, error);
    if (err != TD_OK) /* a log without its database */
        return err == TD_E_EXISTS ? TD_E_CORRUPT : err;
    return store_draft_end(&draft, path, fill(draft.path, path, genesis, error), error);
}

/* ---- opening */

static enum td_error open_database(struct store_chain *c, const struct store_chain_options *options,
                                   struct store_error *error)
{
    struct td_hash found;
    enum td_error err = store_sql_open(&c->db, c->path, SQLITE_OPEN_READWRITE, error);
    if (err == TD_E_NOTFOUND && options->create) {
        error->text[0] = '\0';
        err = create(c->path, &options->genesis, error);
        if (err == TD_OK)
            err = store_sql_open(&c->db, c->path, SQLITE_OPEN_READWRITE, error);
    }
    if (err == TD_OK && sqlite3_db_readonly(c->db, "main") == 1)
        return store_sql_fail(error, c->path, c->db, SQLITE_READONLY);
    if (err == TD_OK)
        err = store_schema_check(c->db, c->path, &options->genesis, true, &found, error);
    if (err != TD_OK)
        return err;
    int rc = writer_settings(c, options->normal);
    if (rc == SQLITE_OK)
        rc = store_writer_prepare(c);
    if (rc == SQLITE_OK)
        rc = store_log_gather(&c->log, c->db);
    if (rc == SQLITE_OK)
        rc = store_list_opened(c);
    return rc == SQLITE_OK ? TD_OK : store_sql_fail(error, c->path, c->db, rc);
}

enum td_error store_chain_open(struct store_chain **out, const char *path,
                               const struct store_chain_options *options, struct store_error *error)
{
    error->text[0] = '\0';
    *out = NULL;
    struct store_chain *c = calloc(1, sizeof *c);
    if (c == NULL || (c->path = strdup(path)) == NULL) {
        free(c);
        return store_fail(error, TD_E_NOMEM, path, "out of memory");
    }
    struct stat st;
    enum td_error err = TD_OK;
    c->lock_fd = c->target_lock_fd = -1;
    c->checkpoint_pages = options->background ? SWEEP_PAGES : CHECKPOINT_PAGES;
    c->background = options->background;
    if (stat(path, &st) == 0 && S_ISDIR(st.st_mode)) /* before a lock file is left beside it */
        err = store_fail(error, TD_E_IO, path, "this is a folder, not a file");
    if (err == TD_OK)
        err = store_lock_take(&c->lock_fd, path, error);
    if (err == TD_OK)
        err = store_lock_target(&c->target_lock_fd, path, error);
    if (err == TD_OK)
        err = open_database(c, options, error);
    if (err != TD_OK) {
        store_chain_close(c);
        return err;
    }
    *out = c;
    return TD_OK;
}

void store_chain_close(struct store_chain *c)
{
    if (c == NULL)
        return;
    store_sweep_stop(c);
    store_writer_finalize(c);
    if (c->dead) /* a checkpoint would sync again what may have failed to sync */
        sqlite3_db_config(c->db, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
    int rc = sqlite3_close(c->db);
    TD_ASSERT(rc == SQLITE_OK);
    if (c->lock_fd >= 0)
        close(c->lock_fd);
    if (c->target_lock_fd >= 0)
        close(c->target_lock_fd);
    free(c->path);
    free(c);
}

/* ---- transactions */

enum td_error store_chain_begin(struct store_chain *c)
{
    TD_ASSERT(!c->open);
    if (c->dead)
        return c->failed;
    c->full = false;
    c->must_sync = false;
    if (c->normal && !c->unsynced && c->log_pages > 0) /* the first commit is behind it */
        c->unsynced = store_sql_run(c->db, "PRAGMA synchronous = NORMAL") == SQLITE_OK;
    int rc = store_list_discard_tail(c);
    if (store_sql_full(rc))
        store_writer_fail(c, rc); /* the commit reports it, as for any write without space */
    if (rc == SQLITE_OK || c->full)
        rc = store_sql_finish(c->statements[STORE_W_BEGIN]);
    if (rc != SQLITE_OK) {
        store_writer_fail(c, rc);
        c->dead = true;
        return c->failed;
    }
    c->open = true;
    return TD_OK;
}

enum td_error store_chain_commit(struct store_chain *c, struct store_error *error)
{
    error->text[0] = '\0';
    if (!c->dead) {
        TD_ASSERT(c->open);
        store_writer_flush(c);
        c->dead = true; /* until it is known to be on disk */
        if (c->failed == TD_OK) {
            store_fault_rot(c->db);
            int rc = store_sql_finish(c->statements[STORE_W_COMMIT]);
            if (rc == SQLITE_OK)
                rc = store_vfs_check_files(c->db);
            if (rc == SQLITE_OK)
                rc = store_list_committed(c);
            if (rc == SQLITE_OK)
                rc = store_sweep_next(c);
            if (rc != SQLITE_OK)
                store_writer_fail(c, rc);
        }
        if (c->failed == TD_OK) {
            c->dead = false;
            c->open = false;
            return TD_OK;
        }
        c->open = false;
        if (sqlite3_get_autocommit(c->db) == 0)
            (void)store_sql_run(c->db, "ROLLBACK");
        c->full &= sqlite3_get_autocommit(c->db) != 0;
    }
    *error = c->why;
    enum td_error err = c->failed;
    if (c->full) { /* no sync was tried: begin again when there is space */
        c->dead = false;
        c->failed = TD_OK;
        c->held.count = 0;
    }
    return err;
}

bool store_chain_full(const struct store_chain *c)
{
    return c->full;
}

uint64_t store_chain_bytes(const struct store_chain *c)
{
    return store_chain_file_bytes(c->path);
}

uint64_t store_chain_file_bytes(const char *path)
{
    struct stat st;
    return (stat(path, &st) == 0 ? (uint64_t)st.st_size : 0) + store_log_bytes(path);
}

uint64_t store_chain_free_bytes(struct store_chain *c)
{
    int64_t pages = 0, page_bytes = 0;
    TD_ASSERT(!c->open);
    if (c->dead || store_sql_number(c->db, "PRAGMA freelist_count", &pages) != SQLITE_OK ||
        store_sql_number(c->db, "PRAGMA page_size", &page_bytes) != SQLITE_OK)
        return 0;
    return (uint64_t)(pages * page_bytes);
}
