/* The job store in an SQLite file. */
#define _POSIX_C_SOURCE 200809L
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "base/host/checksum.h"
#include "base/host/file.h"
#include "storage/jobs_internal.h"

#define POLL_MS 500u /* for news that nobody tells of, as an earlier release does not */
#define SQL_BYTES_MAX 1024u
#define CHECKPOINT_PAGES 1000  /* SQLite's own default */
#define APPLICATION 1415858786 /* "TdJb", shown by file(1) */
#define TEXT_OF(x) #x
#define TEXT(x) TEXT_OF(x)

static const struct store_migration MIGRATIONS[STORE_JOBS_VERSION] = {
    {"PRAGMA application_id = " TEXT(
        APPLICATION) ";"
                     "CREATE TABLE jobs(id INTEGER PRIMARY KEY AUTOINCREMENT, key BLOB NOT NULL "
                     "UNIQUE,"
                     " kind INTEGER NOT NULL, state INTEGER NOT NULL, attempt INTEGER NOT NULL,"
                     " added INTEGER NOT NULL, changed INTEGER NOT NULL, lease_end INTEGER NOT "
                     "NULL,"
                     " worker TEXT NOT NULL, reason TEXT NOT NULL) STRICT;"
                     "CREATE INDEX jobs_open ON jobs(state, id);"
                     /* Apart from the jobs, whose rows change often: these are written once. */
                     "CREATE TABLE inputs(id INTEGER PRIMARY KEY, bytes BLOB NOT NULL, sum INTEGER "
                     "NOT NULL) STRICT;"
                     "CREATE TABLE proofs(id INTEGER PRIMARY KEY, bytes BLOB NOT NULL, sum INTEGER "
                     "NOT NULL) STRICT;"},
    {"CREATE TABLE needs(job INTEGER NOT NULL, place INTEGER NOT NULL, child INTEGER NOT NULL,"
     " PRIMARY KEY(job, place)) STRICT, WITHOUT ROWID;"},
    {"ALTER TABLE jobs ADD COLUMN ready INTEGER NOT NULL DEFAULT 0;"
     "ALTER TABLE jobs ADD COLUMN taken INTEGER NOT NULL DEFAULT 0;"
     "CREATE TABLE failures(job INTEGER NOT NULL, worker TEXT NOT NULL, fault INTEGER NOT NULL,"
     " count INTEGER NOT NULL, PRIMARY KEY(job, worker, fault)) STRICT, WITHOUT ROWID;"},
    {"CREATE TABLE artefacts(hash BLOB NOT NULL PRIMARY KEY, bytes BLOB NOT NULL) STRICT;"
     "ALTER TABLE jobs ADD COLUMN input BLOB; ALTER TABLE jobs ADD COLUMN proof BLOB;"
     "UPDATE jobs SET input = (SELECT hash_of(bytes, sum) FROM inputs i WHERE i.id = jobs.id),"
     " proof = (SELECT hash_of(bytes, sum) FROM proofs p WHERE p.id = jobs.id);"
     "INSERT OR IGNORE INTO artefacts SELECT input, bytes FROM jobs JOIN inputs USING (id);"
     "INSERT OR IGNORE INTO artefacts SELECT proof, bytes FROM jobs JOIN proofs USING (id);"
     "DROP TABLE inputs; DROP TABLE proofs;"
     "CREATE TABLE workers(name TEXT PRIMARY KEY, alive INTEGER NOT NULL) STRICT, WITHOUT ROWID;"
     "CREATE TABLE history(job INTEGER NOT NULL, attempt INTEGER NOT NULL, worker TEXT NOT NULL,"
     " fault INTEGER NOT NULL, ended INTEGER NOT NULL, took INTEGER NOT NULL,"
     " PRIMARY KEY(job, attempt)) STRICT, WITHOUT ROWID;"
     "CREATE INDEX history_ended ON history(ended);"},
    {"ALTER TABLE workers ADD gpu TEXT NOT NULL DEFAULT '';"
     "ALTER TABLE workers ADD gpu_usable INTEGER NOT NULL DEFAULT 0;"
     "ALTER TABLE workers ADD gpu_memory INTEGER NOT NULL DEFAULT 0;"
     "ALTER TABLE workers ADD gpu_proofs INTEGER NOT NULL DEFAULT 0;"
     "ALTER TABLE workers ADD gpu_failures INTEGER NOT NULL DEFAULT 0;"
     "ALTER TABLE workers ADD gpu_fallbacks INTEGER NOT NULL DEFAULT 0;"
     "CREATE TABLE gpu_totals(proofs INTEGER NOT NULL, failures INTEGER NOT NULL,"
     " fallbacks INTEGER NOT NULL) STRICT; INSERT INTO gpu_totals VALUES (0, 0, 0);"},
};

struct file {
    struct store_jobs jobs;
    sqlite3 *db;
    bool checkpoint_due, has_news;
    int watch; /* of inotify, from the first wait on; or -1 */
};

static sqlite3 *db_of(struct store_jobs *jobs)
{
    return ((struct file *)jobs)->db;
}

/* ---- checkpoints
 *
 * In SQLite up to 3.51.2, a checkpoint that begins while another connection's commit restarts the
 * log can mark pages as copied that never were, which corrupts the file (the "WAL-reset bug").  So
 * there are no automatic checkpoints here, and ours run under the write lock: one at a time, and
 * never beside a commit.  SQLITE_CHECKPOINT_FULL would not do, since it goes on without that lock
 * when it cannot get it.  The checkpoint on close is safe: SQLite makes it only with an exclusive
 * lock on the file, when no other connection is left. */

/* Takes the place of SQLite's hook, which makes the automatic checkpoints. */
static int on_commit(void *ctx, sqlite3 *db, const char *name, int pages)
{
    (void)db, (void)name;
    ((struct file *)ctx)->checkpoint_due = pages >= CHECKPOINT_PAGES;
    return SQLITE_OK;
}

/* A connection cannot checkpoint inside its own transaction, so a second one does.  If another
 * writer has the lock, or anything fails, the next commit of any process tries again. */
static void checkpoint(struct file *file)
{
    struct store_error ignored;
    sqlite3 *copier;
    file->checkpoint_due = false;
    sqlite3_busy_timeout(file->db, 0);
    const int rc = store_sql_run(file->db, "BEGIN IMMEDIATE");
    sqlite3_busy_timeout(file->db, STORE_BUSY_TIMEOUT_MS);
    if (rc != SQLITE_OK)
        return;
    if (store_sql_open(&copier, sqlite3_db_filename(file->db, "main"), SQLITE_OPEN_READWRITE,
                       &ignored) == TD_OK) {
        (void)sqlite3_wal_checkpoint_v2(copier, NULL, SQLITE_CHECKPOINT_PASSIVE, NULL, NULL);
        sqlite3_close(copier);
    }
    (void)store_sql_run(file->db, "ROLLBACK");
}

/* ---- statements */

static void blank(char *sql, const char *words)
{
    while ((sql = strstr(sql, words)) != NULL)
        memset(sql, ' ', strlen(words));
}

/* SQLite knows no locks on rows, and needs none: a writer has the whole file. */
static int prepare(sqlite3 *db, sqlite3_stmt **q, const char *sql)
{
    char plain[SQL_BYTES_MAX];
    size_t len = strlen(sql);
    TD_ASSERT(len < sizeof plain);
    memcpy(plain, sql, len + 1);
    blank(plain, "FOR UPDATE");
    blank(plain, "SKIP LOCKED");
    return sqlite3_prepare_v2(db, plain, -1, q, NULL);
}

/* To SQLite "$2" is a name, and its place is where it first appears. */
static int bind_value(sqlite3_stmt *q, unsigned number, const struct store_value *value)
{
    char name[16];
    snprintf(name, sizeof name, "$%u", number);
    int place = sqlite3_bind_parameter_index(q, name);
    size_t len = value->cell.bytes.len;
    const char *bytes = len == 0 ? "" : (const char *)value->cell.bytes.ptr;
    if (value->kind == STORE_VALUE_NUMBER)
        return sqlite3_bind_int64(q, place, (sqlite3_int64)value->cell.number);
    if (value->kind == STORE_VALUE_TEXT)
        return sqlite3_bind_text64(q, place, bytes, len, SQLITE_STATIC, SQLITE_UTF8);
    return sqlite3_bind_blob64(q, place, bytes, len, SQLITE_STATIC);
}

static void read_row(sqlite3_stmt *q, struct store_cell row[STORE_VALUES_MAX])
{
    for (int i = 0; i < sqlite3_column_count(q) && i < (int)STORE_VALUES_MAX; i++) {
        if (sqlite3_column_type(q, i) == SQLITE_INTEGER) {
            row[i].number = (uint64_t)sqlite3_column_int64(q, i);
        } else {
            const void *bytes = sqlite3_column_blob(q, i);
            row[i].bytes =
                td_bytes_of(bytes, bytes == NULL ? 0 : (size_t)sqlite3_column_bytes(q, i));
        }
    }
}

static size_t file_query(struct store_call *call, const struct store_jobs_query *query)
{
    struct file *file = (struct file *)call->jobs;
    sqlite3 *db = file->db;
    const struct store_value *values = query->values;
    sqlite3_stmt *q = NULL;
    size_t count = 0;
    int rc = prepare(db, &q, query->sql);
    for (unsigned i = 0; rc == SQLITE_OK && values != NULL && values[i].kind != STORE_VALUE_END;
         i++)
        rc = bind_value(q, i + 1, &values[i]);
    if (rc == SQLITE_OK)
        rc = sqlite3_step(q);
    for (; rc == SQLITE_ROW; rc = sqlite3_step(q)) {
        struct store_cell row[STORE_VALUES_MAX] = {{0}};
        if (count == query->rows_max)
            continue;
        read_row(q, row);
        query->take(call, query->out, count++, row);
    }
    if (rc != SQLITE_DONE)
        call->err = store_sql_fail(call->error, call->jobs->name, db, rc);
    if (store_sql_full(rc))
        call->err = store_fail(call->error, TD_E_BUSY, call->jobs->name, "the disk is full");
    sqlite3_finalize(q);
    if (file->checkpoint_due && sqlite3_get_autocommit(db) != 0)
        checkpoint(file);
    if (file->has_news && sqlite3_get_autocommit(db) != 0) {
        file->has_news = false;
        (void)utimensat(AT_FDCWD, sqlite3_db_filename(db, "main"), NULL, 0);
    }
    return count;
}

static void file_begin(struct store_call *call)
{
    int has_moved = 0;
    (void)sqlite3_file_control(db_of(call->jobs), "main", SQLITE_FCNTL_HAS_MOVED, &has_moved);
    if (has_moved != 0)
        store_call_fail(call, TD_E_RANGE, "the file was removed or replaced");
    store_call_run(call, "BEGIN IMMEDIATE", NULL);
}

static void file_rollback(struct store_jobs *jobs)
{
    if (sqlite3_get_autocommit(db_of(jobs)) == 0)
        (void)store_sql_run(db_of(jobs), "ROLLBACK");
}

/* The file is touched once the transaction has ended.  Its writes would not do as news: they come
 * before the commit shows, and heartbeats write too. */
static void file_notify(struct store_call *call)
{
    ((struct file *)call->jobs)->has_news = true;
}

static void file_wait(struct store_jobs *jobs, uint32_t timeout_ms)
{
    struct file *file = (struct file *)jobs;
    char events[1024];
    if (file->watch < 0 && (file->watch = inotify_init1(IN_NONBLOCK | IN_CLOEXEC)) >= 0) {
        (void)inotify_add_watch(file->watch, sqlite3_db_filename(file->db, "main"), IN_ATTRIB);
        return; /* what came before was missed */
    }
    /* poll passes over a -1, and sleeps. */
    if (poll(&(struct pollfd){file->watch, POLLIN, 0}, 1,
             (int)(timeout_ms < POLL_MS ? timeout_ms : POLL_MS)) > 0)
        (void)!read(file->watch, events, sizeof events);
}

static void file_close(struct store_jobs *jobs)
{
    const struct file *file = (struct file *)jobs;
    if (file->watch >= 0)
        close(file->watch);
    sqlite3_close(db_of(jobs));
    free(jobs);
}

static const struct store_driver DRIVER = {
    .query = file_query,
    .begin = file_begin,
    .rollback = file_rollback,
    .notify = file_notify,
    .wait = file_wait,
    .close = file_close,
    .put_sql = SQL_PUT_ARTEFACT(""),
    .begin_after_sql = "INSERT INTO sqlite_sequence SELECT 'jobs', $1 WHERE NOT EXISTS"
                       " (SELECT 1 FROM sqlite_sequence WHERE name = 'jobs')"};

/* ---- opening */

/* hash_of(bytes, checksum), for the step to version 4.  Damaged bytes get no hash that fits. */
static void hash_of(sqlite3_context *context, int count, sqlite3_value **values)
{
    const void *ptr = sqlite3_value_blob(values[0]);
    struct td_bytes bytes = td_bytes_of(ptr, (size_t)sqlite3_value_bytes(values[0]));
    struct td_hash hash = {{0}};
    (void)count;
    if (td_checksum(bytes) == (uint64_t)sqlite3_value_int64(values[1]))
        td_keccak256(&hash, bytes.ptr, bytes.len);
    sqlite3_result_blob(context, hash.b, TD_HASH_BYTES, SQLITE_TRANSIENT);
}

static int read_version(sqlite3 *db, bool create, int64_t *version)
{
    int64_t application = 0;
    int rc = store_sql_number(db, "PRAGMA application_id", &application);
    if (rc == SQLITE_OK)
        rc = store_sql_number(db, "PRAGMA user_version", version);
    if (rc != SQLITE_OK)
        return rc;
    bool fresh = *version == 0 && application == 0 && create;
    if (application != APPLICATION && !fresh)
        return SQLITE_NOTADB;
    return *version > (int64_t)STORE_JOBS_VERSION ? SQLITE_RANGE : SQLITE_OK;
}

static enum td_error refusal(struct store_error *error, const char *path, sqlite3 *db, int rc)
{
    if (rc == SQLITE_NOTADB)
        return store_fail(error, TD_E_RANGE, path, "not a job store");
    if (rc == SQLITE_RANGE)
        return store_fail(error, TD_E_UNSUPPORTED, path, "made by a newer version; use that one");
    return rc == SQLITE_OK ? TD_OK : store_sql_fail(error, path, db, rc);
}

static int identify(sqlite3 *db, bool create)
{
    int64_t version = 0;
    int rc = store_sql_run(db, "PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;");
    if (rc == SQLITE_OK)
        rc = read_version(db, create, &version);
    if (rc != SQLITE_OK || version == (int64_t)STORE_JOBS_VERSION)
        return rc;
    rc = sqlite3_create_function(db, "hash_of", 2, SQLITE_UTF8, NULL, hash_of, NULL, NULL);
    return rc == SQLITE_OK ? store_schema_migrate(db, MIGRATIONS, STORE_JOBS_VERSION) : rc;
}

/* Processes may still map the log of a file that was removed, which a new one must not share.  The
 * lock on the folder keeps two who come at once from removing each other's. */
static void make_empty(const char *path)
{
    char name[PATH_MAX];
    (void)snprintf(name, sizeof name, "%s", path);
    const int folder = open(dirname(name), O_RDONLY | O_CLOEXEC);
    if (flock(folder, LOCK_EX) == 0 && td_file_is_missing(path)) {
        (void)snprintf(name, sizeof name, "%s-shm", path);
        (void)unlink(name);
        (void)snprintf(name, sizeof name, "%s-wal", path);
        (void)unlink(name);
        struct store_error ignored;
        sqlite3 *db;
        if (store_sql_open(&db, path, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, &ignored) ==
            TD_OK)
            sqlite3_close(db);
    }
    if (folder >= 0)
        close(folder);
}

enum td_error store_jobs_open(struct store_jobs **out, const char *path, bool create,
                              struct store_error *error)
{
    struct file *file = calloc(1, sizeof *file);
    int flags = SQLITE_OPEN_READWRITE | (create ? SQLITE_OPEN_CREATE : 0);
    *out = NULL;
    if (file == NULL)
        return store_fail(error, TD_E_NOMEM, path, "out of memory");
    file->jobs.driver = &DRIVER;
    file->watch = -1;
    snprintf(file->jobs.name, sizeof file->jobs.name, "%s", store_path_tail(path));
    if (create && td_file_is_missing(path))
        make_empty(path);
    enum td_error err = store_sql_open(&file->db, path, flags, error);
    if (err == TD_OK) {
        sqlite3_limit(file->db, SQLITE_LIMIT_LENGTH, (int)(STORE_JOB_BYTES_MAX + (1u << 20)));
        sqlite3_wal_hook(file->db, on_commit, file);
        err = refusal(error, path, file->db, identify(file->db, create));
    }
    if (err != TD_OK) {
        file_close(&file->jobs);
        return err;
    }
    *out = &file->jobs;
    return TD_OK;
}

enum td_error store_jobs_check_file(const char *path, const struct td_clock *clock,
                                    uint64_t *workers, struct store_error *error)
{
    sqlite3 *db;
    char count_sql[96];
    int64_t version = 0, sum, alive = 0;
    *workers = 0;
    enum td_error err = store_sql_inspect(&db, path, error);
    if (err != TD_OK)
        return err;
    int rc = read_version(db, true, &version);
    if (rc == SQLITE_OK && version > 0) /* reads every job, but no input or proof */
        rc = store_sql_number(db, "SELECT total(kind) FROM jobs", &sum);
    (void)snprintf(count_sql, sizeof count_sql, SQL_WORKERS_ALIVE "%" PRIu64,
                   td_clock_wall_ms(clock));
    if (rc == SQLITE_OK && version >= STORE_WORKERS_VERSION)
        rc = store_sql_number(db, count_sql, &alive);
    *workers = (uint64_t)alive;
    err = refusal(error, path, db, rc);
    sqlite3_close(db);
    return err;
}
