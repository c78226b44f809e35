#define _POSIX_C_SOURCE 200809L /* strdup */
#include "storage/jobs.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/host/checksum.h"
#include "storage/chain_internal.h"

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
};

const char *store_fault_text(enum store_fault fault)
{
#define TEXT_ROW(name, text) text,
    static const char *const TEXTS[] = {STORE_FAULT_LIST(TEXT_ROW)};
#undef TEXT_ROW
    return fault < STORE_FAULTS ? TEXTS[fault] : "unknown fault";
}

struct store_jobs {
    sqlite3 *db;
    char *path;
};

#define JOB_COLUMNS                                                                                \
    "id, key, kind, state, attempt, added, changed, lease_end, worker, reason,"                    \
    " coalesce((SELECT length(bytes) FROM inputs i WHERE i.id = jobs.id), 0),"                     \
    " coalesce((SELECT length(bytes) FROM proofs p WHERE p.id = jobs.id), 0),"                     \
    " coalesce((SELECT sum(count) FROM failures f WHERE f.job = jobs.id), 0), ready, taken"

/* ---- opening */

static int identify(sqlite3 *db, bool create)
{
    int64_t application = 0, version = 0;
    int rc = store_sql_run(db, "PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;");
    if (rc == SQLITE_OK)
        rc = store_sql_number(db, "PRAGMA application_id", &application);
    if (rc == SQLITE_OK)
        rc = store_sql_number(db, "PRAGMA user_version", &version);
    if (rc != SQLITE_OK)
        return rc;
    bool fresh = version == 0 && application == 0 && create;
    if (application != APPLICATION && !fresh)
        return SQLITE_NOTADB;
    if (version > (int64_t)STORE_JOBS_VERSION)
        return SQLITE_RANGE;
    return version == (int64_t)STORE_JOBS_VERSION
               ? SQLITE_OK
               : store_schema_migrate(db, MIGRATIONS, STORE_JOBS_VERSION);
}

enum td_error store_jobs_open(struct store_jobs **out, const char *path, bool create,
                              struct store_error *error)
{
    struct store_jobs *jobs = calloc(1, sizeof *jobs);
    int flags = SQLITE_OPEN_READWRITE | (create ? SQLITE_OPEN_CREATE : 0);
    *out = NULL;
    if (jobs == NULL || (jobs->path = strdup(path)) == NULL) {
        free(jobs);
        return store_fail(error, TD_E_NOMEM, path, "out of memory");
    }
    enum td_error err = store_sql_open(&jobs->db, path, flags, error);
    if (err == TD_OK) {
        sqlite3_limit(jobs->db, SQLITE_LIMIT_LENGTH, (int)(STORE_JOB_BYTES_MAX + (1u << 20)));
        int rc = identify(jobs->db, create);
        if (rc == SQLITE_NOTADB)
            err = store_fail(error, TD_E_RANGE, path, "not a job store");
        else if (rc == SQLITE_RANGE)
            err =
                store_fail(error, TD_E_UNSUPPORTED, path, "made by a newer version; use that one");
        else if (rc != SQLITE_OK)
            err = store_sql_fail(error, path, jobs->db, rc);
    }
    if (err != TD_OK) {
        store_jobs_close(jobs);
        return err;
    }
    *out = jobs;
    return TD_OK;
}

void store_jobs_close(struct store_jobs *jobs)
{
    if (jobs == NULL)
        return;
    sqlite3_close(jobs->db);
    free(jobs->path);
    free(jobs);
}

/* ---- statements */

/* Prepare; false with *rc set. */
static bool prepare(struct store_jobs *jobs, sqlite3_stmt **q, const char *sql, int *rc)
{
    *rc = sqlite3_prepare_v2(jobs->db, sql, -1, q, NULL);
    return *rc == SQLITE_OK;
}

static void bind_number(sqlite3_stmt *q, int parameter, uint64_t v)
{
    sqlite3_bind_int64(q, parameter, (sqlite3_int64)v);
}

static int run_once(sqlite3_stmt *q)
{
    int rc = sqlite3_step(q);
    int end = sqlite3_finalize(q);
    return rc == SQLITE_DONE ? end : rc == SQLITE_ROW ? SQLITE_MISUSE : rc;
}

/* Ends the transaction as rc says, and turns rc into an error. */
static enum td_error end(struct store_jobs *jobs, int rc, struct store_error *error)
{
    if (rc == SQLITE_OK)
        rc = store_sql_run(jobs->db, "COMMIT");
    if (rc == SQLITE_OK)
        return TD_OK;
    enum td_error err = store_sql_fail(error, jobs->path, jobs->db, rc);
    if (sqlite3_get_autocommit(jobs->db) == 0)
        (void)store_sql_run(jobs->db, "ROLLBACK");
    return err;
}

static int put_bytes(struct store_jobs *jobs, const char *sql, uint64_t id, struct td_bytes bytes)
{
    sqlite3_stmt *q;
    int rc;
    if (!prepare(jobs, &q, sql, &rc))
        return rc;
    bind_number(q, 1, id);
    if (bytes.len == 0)
        sqlite3_bind_zeroblob(q, 2, 0);
    else
        sqlite3_bind_blob64(q, 2, bytes.ptr, bytes.len, SQLITE_STATIC);
    bind_number(q, 3, td_checksum(bytes));
    return run_once(q);
}

static void read_text(char out[STORE_JOB_TEXT_BYTES], sqlite3_stmt *q, int column)
{
    const unsigned char *text = sqlite3_column_text(q, column);
    snprintf(out, STORE_JOB_TEXT_BYTES, "%s", text == NULL ? "" : (const char *)text);
}

/* The row `q` stands on, JOB_COLUMNS. */
static int read_job(sqlite3_stmt *q, struct store_job *out)
{
    int64_t state = sqlite3_column_int64(q, 3);
    *out = (struct store_job){.id = (uint64_t)sqlite3_column_int64(q, 0),
                              .kind = (uint32_t)sqlite3_column_int64(q, 2),
                              .attempt = (uint32_t)sqlite3_column_int64(q, 4),
                              .added_ms = (uint64_t)sqlite3_column_int64(q, 5),
                              .changed_ms = (uint64_t)sqlite3_column_int64(q, 6),
                              .lease_end_ms = (uint64_t)sqlite3_column_int64(q, 7),
                              .input_bytes = (uint64_t)sqlite3_column_int64(q, 10),
                              .proof_bytes = (uint64_t)sqlite3_column_int64(q, 11),
                              .failures = (uint32_t)sqlite3_column_int64(q, 12),
                              .ready_ms = (uint64_t)sqlite3_column_int64(q, 13),
                              .taken_ms = (uint64_t)sqlite3_column_int64(q, 14)};
    if (sqlite3_column_bytes(q, 1) != (int)TD_HASH_BYTES || state < 0 || state >= STORE_JOB_STATES)
        return SQLITE_CORRUPT;
    memcpy(out->key.b, sqlite3_column_blob(q, 1), TD_HASH_BYTES);
    out->state = (enum store_job_state)state;
    read_text(out->worker, q, 8);
    read_text(out->reason, q, 9);
    return SQLITE_OK;
}

/* The job that `sql` finds with up to two numbers; SQLITE_DONE when there is none. */
static int find_job(struct store_jobs *jobs, const char *sql, uint64_t a, uint64_t b,
                    struct store_job *out)
{
    sqlite3_stmt *q;
    int rc;
    if (!prepare(jobs, &q, sql, &rc))
        return rc;
    bind_number(q, 1, a);
    if (sqlite3_bind_parameter_count(q) > 1)
        bind_number(q, 2, b);
    rc = sqlite3_step(q);
    if (rc == SQLITE_ROW)
        rc = read_job(q, out);
    sqlite3_finalize(q);
    return rc;
}

/* ---- adding and leasing */

static int insert_job(struct store_jobs *jobs, const struct td_hash *key, uint32_t kind,
                      uint64_t now_ms, uint64_t *id)
{
    sqlite3_stmt *q;
    int rc;
    if (!prepare(
            jobs, &q,
            "INSERT INTO jobs(key, kind, state, attempt, added, changed, lease_end, worker, reason)"
            " VALUES (?1, ?2, 0, 0, ?3, ?3, 0, '', '')",
            &rc))
        return rc;
    sqlite3_bind_blob(q, 1, key->b, TD_HASH_BYTES, SQLITE_STATIC);
    bind_number(q, 2, kind);
    bind_number(q, 3, now_ms);
    rc = run_once(q);
    *id = (uint64_t)sqlite3_last_insert_rowid(jobs->db);
    return rc;
}

static int find_key(struct store_jobs *jobs, const struct td_hash *key, uint64_t *id)
{
    sqlite3_stmt *q;
    int rc;
    if (!prepare(jobs, &q, "SELECT id FROM jobs WHERE key = ?1", &rc))
        return rc;
    sqlite3_bind_blob(q, 1, key->b, TD_HASH_BYTES, SQLITE_STATIC);
    rc = sqlite3_step(q);
    if (rc == SQLITE_ROW)
        *id = (uint64_t)sqlite3_column_int64(q, 0);
    sqlite3_finalize(q);
    return rc;
}

static int insert_needs(struct store_jobs *jobs, uint64_t id, const uint64_t *needs, size_t count)
{
    int rc = SQLITE_OK;
    for (size_t i = 0; i < count && rc == SQLITE_OK; i++) {
        sqlite3_stmt *q;
        if (!prepare(jobs, &q, "INSERT INTO needs VALUES (?1, ?2, ?3)", &rc))
            return rc;
        bind_number(q, 1, id);
        bind_number(q, 2, i);
        bind_number(q, 3, needs[i]);
        rc = run_once(q);
    }
    return rc;
}

enum td_error store_jobs_add(struct store_jobs *jobs, const struct td_hash *key, uint32_t kind,
                             struct td_bytes input, uint64_t now_ms, uint64_t *id,
                             struct store_error *error)
{
    return store_jobs_add_after(jobs, key, kind, input, NULL, 0, now_ms, id, error);
}

enum td_error store_jobs_add_after(struct store_jobs *jobs, const struct td_hash *key,
                                   uint32_t kind, struct td_bytes input, const uint64_t *needs,
                                   size_t count, uint64_t now_ms, uint64_t *id,
                                   struct store_error *error)
{
    *id = 0;
    if (input.len > STORE_JOB_BYTES_MAX)
        return store_fail(error, TD_E_LIMIT, jobs->path, "an input of more than %u bytes",
                          STORE_JOB_BYTES_MAX);
    int rc = store_sql_run(jobs->db, "BEGIN IMMEDIATE");
    if (rc == SQLITE_OK)
        rc = find_key(jobs, key, id);
    if (rc == SQLITE_ROW) {
        enum td_error err = end(jobs, SQLITE_OK, error);
        return err == TD_OK ? TD_E_EXISTS : err;
    }
    if (rc == SQLITE_DONE)
        rc = insert_job(jobs, key, kind, now_ms, id);
    if (rc == SQLITE_OK)
        rc = put_bytes(jobs, "INSERT INTO inputs VALUES (?1, ?2, ?3)", *id, input);
    if (rc == SQLITE_OK)
        rc = insert_needs(jobs, *id, needs, count);
    return end(jobs, rc, error);
}

static int update(struct store_jobs *jobs, const struct store_job *job)
{
    sqlite3_stmt *q;
    int rc;
    if (!prepare(jobs, &q,
                 "UPDATE jobs SET state = ?2, attempt = ?3, changed = ?4, lease_end = ?5,"
                 " worker = ?6, reason = ?7, ready = ?8, taken = ?9 WHERE id = ?1",
                 &rc))
        return rc;
    bind_number(q, 1, job->id);
    bind_number(q, 2, job->state);
    bind_number(q, 3, job->attempt);
    bind_number(q, 4, job->changed_ms);
    bind_number(q, 5, job->lease_end_ms);
    sqlite3_bind_text(q, 6, job->worker, -1, SQLITE_STATIC);
    sqlite3_bind_text(q, 7, job->reason, -1, SQLITE_STATIC);
    bind_number(q, 8, job->ready_ms);
    bind_number(q, 9, job->taken_ms);
    return run_once(q);
}

/* ---- failures */

static int count_failure(struct store_jobs *jobs, const struct store_job *job,
                         enum store_fault fault)
{
    sqlite3_stmt *q;
    int rc;
    if (!prepare(jobs, &q,
                 "INSERT INTO failures VALUES (?1, ?2, ?3, 1) ON CONFLICT DO UPDATE"
                 " SET count = count + 1",
                 &rc))
        return rc;
    bind_number(q, 1, job->id);
    sqlite3_bind_text(q, 2, job->worker, -1, SQLITE_STATIC);
    bind_number(q, 3, fault);
    return run_once(q);
}

static uint64_t pause_after(uint32_t failures)
{
    uint64_t pause = STORE_JOB_PAUSE_MS;
    while (--failures > 0 && pause < STORE_JOB_PAUSE_MAX_MS)
        pause *= 2;
    return pause < STORE_JOB_PAUSE_MAX_MS ? pause : STORE_JOB_PAUSE_MAX_MS;
}

/* The job's latest attempt came to nothing; its row is written. */
static int fail(struct store_jobs *jobs, struct store_job *job, enum store_fault fault,
                uint32_t failures_max, uint64_t now_ms)
{
    int rc = SQLITE_OK;
    job->state = STORE_JOB_WAITING;
    job->changed_ms = now_ms;
    if (fault != STORE_FAULT_NONE) {
        rc = count_failure(jobs, job, fault);
        job->failures++;
        /* A lease that ran out was pause enough. */
        job->ready_ms = now_ms + (fault == STORE_FAULT_SILENT ? 0 : pause_after(job->failures));
        if (job->failures >= failures_max)
            job->state = STORE_JOB_FAILED;
    }
    return rc == SQLITE_OK ? update(jobs, job) : rc;
}

/* ---- leases */

/* SQLITE_DONE when no lease has run out any more. */
static int end_leases(struct store_jobs *jobs, uint32_t failures_max, uint64_t now_ms)
{
    struct store_job job;
    int rc;
    while ((rc = find_job(jobs,
                          "SELECT " JOB_COLUMNS " FROM jobs WHERE state = 1 AND lease_end < ?1"
                          " ORDER BY id LIMIT 1",
                          now_ms, 0, &job)) == SQLITE_OK) {
        snprintf(job.reason, sizeof job.reason, "no sign of life from worker %.100s", job.worker);
        rc = fail(jobs, &job, STORE_FAULT_SILENT, failures_max, now_ms);
        if (rc != SQLITE_OK)
            return rc;
    }
    return rc;
}

static int find_free(struct store_jobs *jobs, const char *worker, uint64_t now_ms,
                     struct store_job *out)
{
    sqlite3_stmt *q;
    int rc;
    if (!prepare(jobs, &q,
                 "SELECT " JOB_COLUMNS " FROM jobs WHERE state = 0 AND ready <= ?1"
                 " AND NOT EXISTS (SELECT 1 FROM needs n JOIN jobs c ON c.id = n.child"
                 " WHERE n.job = jobs.id AND c.state <> 2)"
                 " AND (SELECT coalesce(sum(count), 0) FROM failures f"
                 " WHERE f.job = jobs.id AND f.worker = ?2) < ?3 ORDER BY id LIMIT 1",
                 &rc))
        return rc;
    bind_number(q, 1, now_ms);
    sqlite3_bind_text(q, 2, worker, -1, SQLITE_STATIC);
    bind_number(q, 3, STORE_JOB_WORKER_FAILURES);
    rc = sqlite3_step(q);
    if (rc == SQLITE_ROW)
        rc = read_job(q, out);
    sqlite3_finalize(q);
    return rc;
}

enum td_error store_jobs_lease(struct store_jobs *jobs, const char *worker, uint64_t now_ms,
                               uint64_t lease_ms, uint32_t failures_max, struct store_job *out,
                               struct store_error *error)
{
    char name[STORE_JOB_TEXT_BYTES]; /* as it will be found again */
    snprintf(name, sizeof name, "%s", worker);
    int rc = store_sql_run(jobs->db, "BEGIN IMMEDIATE");
    if (rc == SQLITE_OK)
        rc = end_leases(jobs, failures_max, now_ms);
    if (rc == SQLITE_DONE)
        rc = find_free(jobs, name, now_ms, out);
    if (rc == SQLITE_OK) {
        out->state = STORE_JOB_LEASED;
        out->attempt++;
        out->changed_ms = out->taken_ms = now_ms;
        out->lease_end_ms = now_ms + lease_ms;
        memcpy(out->worker, name, sizeof name);
        rc = update(jobs, out);
    }
    bool none = rc == SQLITE_DONE;
    enum td_error err = end(jobs, none ? SQLITE_OK : rc, error);
    return err == TD_OK && none ? TD_E_NOTFOUND : err;
}

/* ---- while leased */

/* Begin a transaction on a job whose lease is held; SQLITE_DONE when it is not. */
static int begin_held(struct store_jobs *jobs, uint64_t id, uint32_t attempt, struct store_job *job)
{
    int rc = store_sql_run(jobs->db, "BEGIN IMMEDIATE");
    if (rc == SQLITE_OK)
        rc = find_job(
            jobs, "SELECT " JOB_COLUMNS " FROM jobs WHERE id = ?1 AND attempt = ?2 AND state = 1",
            id, attempt, job);
    return rc;
}

static enum td_error end_held(struct store_jobs *jobs, int rc, struct store_error *error)
{
    if (rc != SQLITE_DONE)
        return end(jobs, rc, error);
    enum td_error err = end(jobs, SQLITE_OK, error);
    return err == TD_OK ? store_fail(error, TD_E_NOTFOUND, jobs->path, "the lease is lost") : err;
}

enum td_error store_jobs_renew(struct store_jobs *jobs, uint64_t id, uint32_t attempt,
                               uint64_t lease_end_ms, struct store_error *error)
{
    struct store_job job = {0};
    int rc = begin_held(jobs, id, attempt, &job);
    job.lease_end_ms = lease_end_ms;
    return end_held(jobs, rc == SQLITE_OK ? update(jobs, &job) : rc, error);
}

enum td_error store_jobs_finish(struct store_jobs *jobs, uint64_t id, uint32_t attempt,
                                struct td_bytes proof, uint64_t now_ms, struct store_error *error)
{
    struct store_job job = {0};
    int rc = begin_held(jobs, id, attempt, &job);
    if (rc == SQLITE_OK) {
        job.state = STORE_JOB_DONE;
        job.changed_ms = now_ms;
        job.reason[0] = '\0';
        rc = put_bytes(jobs, "INSERT INTO proofs VALUES (?1, ?2, ?3)", id, proof);
    }
    return end_held(jobs, rc == SQLITE_OK ? update(jobs, &job) : rc, error);
}

enum td_error store_jobs_return(struct store_jobs *jobs, uint64_t id, uint32_t attempt,
                                enum store_fault fault, const char *reason, uint32_t failures_max,
                                uint64_t now_ms, struct store_error *error)
{
    struct store_job job = {0};
    int rc = begin_held(jobs, id, attempt, &job);
    snprintf(job.reason, sizeof job.reason, "%s", reason);
    return end_held(jobs, rc == SQLITE_OK ? fail(jobs, &job, fault, failures_max, now_ms) : rc,
                    error);
}

/* ---- after a lease */

static int delete_of(struct store_jobs *jobs, const char *sql, uint64_t id)
{
    sqlite3_stmt *q;
    int rc;
    if (!prepare(jobs, &q, sql, &rc))
        return rc;
    bind_number(q, 1, id);
    return run_once(q);
}

enum td_error store_jobs_reject(struct store_jobs *jobs, uint64_t id, uint32_t attempt,
                                const char *reason, uint32_t failures_max, uint64_t now_ms,
                                struct store_error *error)
{
    struct store_job job = {0};
    int rc = store_sql_run(jobs->db, "BEGIN IMMEDIATE");
    if (rc == SQLITE_OK)
        rc = find_job(
            jobs, "SELECT " JOB_COLUMNS " FROM jobs WHERE id = ?1 AND attempt = ?2 AND state = 2",
            id, attempt, &job);
    bool none = rc == SQLITE_DONE;
    if (rc == SQLITE_OK)
        rc = delete_of(jobs, "DELETE FROM proofs WHERE id = ?1", id);
    if (rc == SQLITE_OK) {
        snprintf(job.reason, sizeof job.reason, "%s", reason);
        rc = fail(jobs, &job, STORE_FAULT_PROOF, failures_max, now_ms);
    }
    enum td_error err = end(jobs, none ? SQLITE_OK : rc, error);
    return err == TD_OK && none
               ? store_fail(error, TD_E_NOTFOUND, jobs->path, "this proof is no longer there")
               : err;
}

enum td_error store_jobs_retry(struct store_jobs *jobs, uint64_t id, uint64_t now_ms,
                               struct store_error *error)
{
    struct store_job job = {0};
    int rc = store_sql_run(jobs->db, "BEGIN IMMEDIATE");
    if (rc == SQLITE_OK)
        rc = find_job(jobs, "SELECT " JOB_COLUMNS " FROM jobs WHERE id = ?1 AND state IN (0, 3)",
                      id, 0, &job);
    bool none = rc == SQLITE_DONE || (rc == SQLITE_OK && job.failures == 0);
    if (rc == SQLITE_OK && !none) {
        job.state = STORE_JOB_WAITING;
        job.changed_ms = now_ms;
        job.ready_ms = now_ms;
        rc = delete_of(jobs, "DELETE FROM failures WHERE job = ?1", id);
    }
    if (rc == SQLITE_OK && !none)
        rc = update(jobs, &job);
    enum td_error err = end(jobs, none ? SQLITE_OK : rc, error);
    return err == TD_OK && none
               ? store_fail(error, TD_E_NOTFOUND, jobs->path, "job %" PRIu64 " has not failed", id)
               : err;
}

/* Level by level, the jobs that only removed ones needed; then what belonged to them all. */
static int drop_orphans(struct store_jobs *jobs)
{
    int rc;
    do
        rc = store_sql_run(jobs->db,
                           "DELETE FROM jobs WHERE id IN (SELECT child FROM needs) AND id NOT IN"
                           " (SELECT n.child FROM needs n JOIN jobs p ON p.id = n.job)");
    while (rc == SQLITE_OK && sqlite3_changes(jobs->db) > 0);
    if (rc != SQLITE_OK)
        return rc;
    return store_sql_run(jobs->db, "DELETE FROM needs WHERE job NOT IN (SELECT id FROM jobs);"
                                   "DELETE FROM failures WHERE job NOT IN (SELECT id FROM jobs);"
                                   "DELETE FROM inputs WHERE id NOT IN (SELECT id FROM jobs);"
                                   "DELETE FROM proofs WHERE id NOT IN (SELECT id FROM jobs);");
}

enum td_error store_jobs_drop(struct store_jobs *jobs, uint64_t id, struct store_error *error)
{
    struct store_job job;
    int rc = store_sql_run(jobs->db, "BEGIN IMMEDIATE");
    if (rc == SQLITE_OK)
        rc = delete_of(
            jobs, "DELETE FROM jobs WHERE id = ?1 AND id NOT IN (SELECT child FROM needs)", id);
    bool dropped = rc == SQLITE_OK && sqlite3_changes(jobs->db) > 0;
    enum td_error err = end(jobs, dropped ? drop_orphans(jobs) : rc, error);
    if (err != TD_OK || dropped)
        return err;
    err = store_jobs_get(jobs, id, &job, error);
    return err == TD_OK
               ? store_fail(error, TD_E_EXISTS, jobs->path, "another job needs job %" PRIu64, id)
               : err;
}

/* ---- reading */

enum td_error store_jobs_get(struct store_jobs *jobs, uint64_t id, struct store_job *out,
                             struct store_error *error)
{
    int rc = find_job(jobs, "SELECT " JOB_COLUMNS " FROM jobs WHERE id = ?1", id, 0, out);
    if (rc == SQLITE_DONE)
        return store_fail(error, TD_E_NOTFOUND, jobs->path, "there is no job %" PRIu64, id);
    return rc == SQLITE_OK ? TD_OK : store_sql_fail(error, jobs->path, jobs->db, rc);
}

static enum td_error copy_bytes(struct store_jobs *jobs, sqlite3_stmt *q, struct td_arena *arena,
                                struct td_bytes *out, struct store_error *error)
{
    struct td_bytes found =
        td_bytes_of(sqlite3_column_blob(q, 0), (size_t)sqlite3_column_bytes(q, 0));
    if (td_checksum(found) != (uint64_t)sqlite3_column_int64(q, 1))
        return store_fail(error, TD_E_CORRUPT, jobs->path,
                          "stored bytes do not match their checksum");
    uint8_t *copy = td_arena_get(arena, found.len, 8);
    if (copy == NULL)
        return store_fail(error, TD_E_NOMEM, jobs->path, "no room for %zu bytes", found.len);
    if (found.len > 0)
        memcpy(copy, found.ptr, found.len);
    *out = td_bytes_of(copy, found.len);
    return TD_OK;
}

static enum td_error get_bytes(struct store_jobs *jobs, const char *sql, uint64_t id,
                               struct td_arena *arena, struct td_bytes *out,
                               struct store_error *error)
{
    sqlite3_stmt *q;
    int rc;
    *out = (struct td_bytes){.ptr = NULL, .len = 0};
    if (!prepare(jobs, &q, sql, &rc))
        return store_sql_fail(error, jobs->path, jobs->db, rc);
    bind_number(q, 1, id);
    rc = sqlite3_step(q);
    enum td_error err = TD_OK;
    if (rc == SQLITE_ROW)
        err = copy_bytes(jobs, q, arena, out, error);
    else if (rc == SQLITE_DONE)
        err = store_fail(error, TD_E_NOTFOUND, jobs->path, "there are no such bytes");
    else
        err = store_sql_fail(error, jobs->path, jobs->db, rc);
    sqlite3_finalize(q);
    return err;
}

enum td_error store_jobs_input(struct store_jobs *jobs, uint64_t id, struct td_arena *arena,
                               struct td_bytes *out, struct store_error *error)
{
    return get_bytes(jobs, "SELECT bytes, sum FROM inputs WHERE id = ?1", id, arena, out, error);
}

enum td_error store_jobs_proof(struct store_jobs *jobs, uint64_t id, struct td_arena *arena,
                               struct td_bytes *out, struct store_error *error)
{
    return get_bytes(jobs, "SELECT bytes, sum FROM proofs WHERE id = ?1", id, arena, out, error);
}

enum td_error store_jobs_needs(struct store_jobs *jobs, uint64_t id, uint64_t *out, size_t cap,
                               size_t *count, struct store_error *error)
{
    sqlite3_stmt *q;
    int rc;
    *count = 0;
    if (!prepare(jobs, &q, "SELECT child FROM needs WHERE job = ?1 ORDER BY place LIMIT ?2", &rc))
        return store_sql_fail(error, jobs->path, jobs->db, rc);
    bind_number(q, 1, id);
    bind_number(q, 2, cap);
    while ((rc = sqlite3_step(q)) == SQLITE_ROW)
        out[(*count)++] = (uint64_t)sqlite3_column_int64(q, 0);
    sqlite3_finalize(q);
    return rc == SQLITE_DONE ? TD_OK : store_sql_fail(error, jobs->path, jobs->db, rc);
}

enum td_error store_jobs_list(struct store_jobs *jobs, uint64_t after, struct store_job *out,
                              size_t cap, size_t *count, struct store_error *error)
{
    sqlite3_stmt *q;
    int rc;
    *count = 0;
    if (!prepare(jobs, &q, "SELECT " JOB_COLUMNS " FROM jobs WHERE id > ?1 ORDER BY id LIMIT ?2",
                 &rc))
        return store_sql_fail(error, jobs->path, jobs->db, rc);
    bind_number(q, 1, after);
    bind_number(q, 2, cap);
    while ((rc = sqlite3_step(q)) == SQLITE_ROW && (rc = read_job(q, &out[*count])) == SQLITE_OK)
        ++*count;
    sqlite3_finalize(q);
    return rc == SQLITE_DONE ? TD_OK : store_sql_fail(error, jobs->path, jobs->db, rc);
}

enum td_error store_jobs_failures(struct store_jobs *jobs, uint64_t id,
                                  struct store_job_failure *out, size_t cap, size_t *count,
                                  struct store_error *error)
{
    sqlite3_stmt *q;
    int rc;
    *count = 0;
    if (!prepare(jobs, &q,
                 "SELECT worker, fault, count FROM failures WHERE job = ?1 ORDER BY 1, 2 LIMIT ?2",
                 &rc))
        return store_sql_fail(error, jobs->path, jobs->db, rc);
    bind_number(q, 1, id);
    bind_number(q, 2, cap);
    while ((rc = sqlite3_step(q)) == SQLITE_ROW) {
        struct store_job_failure *f = &out[(*count)++];
        read_text(f->worker, q, 0);
        f->fault = (enum store_fault)sqlite3_column_int64(q, 1);
        f->count = (uint32_t)sqlite3_column_int64(q, 2);
    }
    sqlite3_finalize(q);
    return rc == SQLITE_DONE ? TD_OK : store_sql_fail(error, jobs->path, jobs->db, rc);
}
