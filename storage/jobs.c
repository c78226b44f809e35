/* The rules of the job store, for both databases. */
#include "storage/jobs.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/core/keccak.h"
#include "storage/jobs_internal.h"

const char *store_fault_text(enum store_fault fault)
{
#define TEXT_ROW(name, text) text,
    static const char *const TEXTS[] = {STORE_FAULT_LIST(TEXT_ROW)};
#undef TEXT_ROW
    return fault < STORE_FAULTS ? TEXTS[fault] : "unknown fault";
}

void store_jobs_close(struct store_jobs *jobs)
{
    if (jobs != NULL)
        jobs->driver->close(jobs);
}

void store_jobs_wait(struct store_jobs *jobs, uint32_t timeout_ms)
{
    jobs->driver->wait(jobs, timeout_ms);
}

/* ---- a job's row */

#define SELECT_JOBS                                                                                \
    "SELECT id, key, kind, state, attempt, added, changed, lease_end, worker, reason,"             \
    " (SELECT length(bytes) FROM artefacts WHERE hash = jobs.input),"                              \
    " (SELECT length(bytes) FROM artefacts WHERE hash = jobs.proof),"                              \
    " (SELECT CAST(sum(count) AS BIGINT) FROM failures WHERE job = jobs.id),"                      \
    " ready, taken FROM jobs"

/* A damaged row is no error: it would end every worker that asks for a job, and every list. */
static void take_job(struct store_call *call, void *out, size_t index, const struct store_cell *row)
{
    struct store_job *job = (struct store_job *)out + index;
    bool known = row[3].number < STORE_JOB_STATES;
    (void)call;
    *job =
        (struct store_job){.id = row[0].number,
                           .kind = (uint32_t)row[2].number,
                           .state = known ? (enum store_job_state)row[3].number : STORE_JOB_FAILED,
                           .attempt = (uint32_t)row[4].number,
                           .added_ms = row[5].number,
                           .changed_ms = row[6].number,
                           .lease_end_ms = row[7].number,
                           .input_bytes = row[10].number,
                           .proof_bytes = row[11].number,
                           .failures = (uint32_t)row[12].number,
                           .ready_ms = row[13].number,
                           .taken_ms = row[14].number};
    if (row[1].bytes.len == TD_HASH_BYTES)
        memcpy(job->key.b, row[1].bytes.ptr, TD_HASH_BYTES);
    store_job_text(job->worker, row[8].bytes);
    store_job_text(job->reason, known ? row[9].bytes : td_bytes_of_text("its row is damaged"));
}

/* With the store's times; all zero after an error. */
static struct store_job read_job(struct store_call *call, uint64_t id)
{
    struct store_job job = {0};
    if (store_call_rows(call, SELECT_JOBS " WHERE id = $1", SQL_WITH(SQL_NUMBER(id)), take_job,
                        &job, 1) == 0)
        store_call_fail(call, TD_E_NOTFOUND, "there is no job %" PRIu64, id);
    return job;
}

/* Two statements: only the second sees all that the lock's last holder wrote. */
static struct store_job lock_job(struct store_call *call, uint64_t id)
{
    store_call_run(call, "SELECT id FROM jobs WHERE id = $1 FOR UPDATE", SQL_WITH(SQL_NUMBER(id)));
    return read_job(call, id);
}

static void write_job(struct store_call *call, const struct store_job *job)
{
    store_call_run(call,
                   "UPDATE jobs SET state = $2, attempt = $3, changed = $4, lease_end = $5,"
                   " worker = $6, reason = $7, ready = $8, taken = $9 WHERE id = $1",
                   SQL_WITH(SQL_NUMBER(job->id), SQL_NUMBER(job->state), SQL_NUMBER(job->attempt),
                            SQL_NUMBER(job->changed_ms), SQL_NUMBER(job->lease_end_ms),
                            SQL_TEXT(job->worker), SQL_TEXT(job->reason), SQL_NUMBER(job->ready_ms),
                            SQL_NUMBER(job->taken_ms)));
}

static void to_caller_time(const struct store_call *call, struct store_job *job)
{
    job->added_ms = store_call_caller_ms(call, job->added_ms);
    job->changed_ms = store_call_caller_ms(call, job->changed_ms);
    job->lease_end_ms = store_call_caller_ms(call, job->lease_end_ms);
    job->taken_ms = store_call_caller_ms(call, job->taken_ms);
    job->ready_ms = store_call_caller_ms(call, job->ready_ms);
}

/* ---- artefacts */

static enum td_error check_artefact(struct store_jobs *jobs, struct td_bytes bytes,
                                    struct store_error *error)
{
    if (bytes.len > STORE_JOB_BYTES_MAX)
        return store_fail(error, TD_E_LIMIT, jobs->name, "an input or proof of more than %u bytes",
                          STORE_JOB_BYTES_MAX);
    return TD_OK;
}

/* Before the transaction, which then holds no lock for the seconds that this may take. */
static enum td_error hash_artefact(struct store_jobs *jobs, struct td_hash *hash,
                                   struct td_bytes bytes, struct store_error *error)
{
    const enum td_error err = check_artefact(jobs, bytes, error);
    if (err == TD_OK)
        td_keccak256(hash, bytes.ptr, bytes.len);
    return err;
}

static struct store_call begin_with_artefact(struct store_jobs *jobs, const struct td_hash *hash,
                                             struct td_bytes bytes, struct store_error *error)
{
    struct store_call call = store_call_begin(jobs, STORE_ACCESS_ADD, error);
    store_call_run(&call, jobs->driver->put_sql, SQL_WITH(SQL_HASH(hash), SQL_BYTES(bytes)));
    return call;
}

/* So many proofs are a quarter of a GiB.  Nothing can be added or finished while they are deleted.
 */
#define SWEEP_MAX 128u

/* Deletes artefacts that no job has, and returns whether more may be left. */
static bool sweep_artefacts(struct store_call *call)
{
    uint64_t deleted[SWEEP_MAX];
    return store_call_numbers(call,
                              "DELETE FROM artefacts WHERE hash IN (SELECT hash FROM artefacts"
                              " EXCEPT SELECT input FROM jobs EXCEPT SELECT proof FROM jobs"
                              " LIMIT $1) RETURNING 1",
                              SQL_WITH(SQL_NUMBER(SWEEP_MAX)), deleted, SWEEP_MAX) == SWEEP_MAX;
}

struct artefact_copy {
    struct td_arena *arena;
    struct td_bytes bytes;
};

static void take_artefact(struct store_call *call, void *out, size_t index,
                          const struct store_cell *row)
{
    struct artefact_copy *copy = (struct artefact_copy *)out + index;
    struct td_bytes found = row[1].bytes;
    struct td_hash hash;
    td_keccak256(&hash, found.ptr, found.len);
    if (!td_bytes_eq(row[0].bytes, td_bytes_of(hash.b, TD_HASH_BYTES))) {
        store_call_fail(call, TD_E_CORRUPT, "stored bytes do not match their hash");
        return;
    }
    uint8_t *room = td_arena_get(copy->arena, found.len, 8);
    if (room == NULL) {
        store_call_fail(call, TD_E_NOMEM, "no room for %zu bytes", found.len);
        return;
    }
    if (found.len > 0)
        memcpy(room, found.ptr, found.len);
    copy->bytes = td_bytes_of(room, found.len);
}

static enum td_error get_artefact(struct store_jobs *jobs, const char *sql, uint64_t id,
                                  struct td_arena *arena, struct td_bytes *out,
                                  struct store_error *error)
{
    struct store_call call = store_call_begin(jobs, STORE_ACCESS_READ, error);
    struct artefact_copy copy = {.arena = arena};
    if (store_call_rows(&call, sql, SQL_WITH(SQL_NUMBER(id)), take_artefact, &copy, 1) == 0)
        store_call_fail(&call, TD_E_NOTFOUND, "there are no such bytes");
    *out = copy.bytes;
    return store_call_end(&call);
}

/* An input that is missing while its job is there is damage: hence the outer join. */
enum td_error store_jobs_input(struct store_jobs *jobs, uint64_t id, struct td_arena *arena,
                               struct td_bytes *out, struct store_error *error)
{
    return get_artefact(
        jobs, "SELECT hash, bytes FROM jobs LEFT JOIN artefacts ON hash = input WHERE id = $1", id,
        arena, out, error);
}

enum td_error store_jobs_proof(struct store_jobs *jobs, uint64_t id, struct td_arena *arena,
                               struct td_bytes *out, struct store_error *error)
{
    return get_artefact(jobs,
                        "SELECT hash, bytes FROM jobs JOIN artefacts ON hash = proof WHERE id = $1",
                        id, arena, out, error);
}

/* ---- adding */

enum td_error store_jobs_last_id(struct store_jobs *jobs, uint64_t *id, struct store_error *error)
{
    struct store_call call = store_call_begin(jobs, STORE_ACCESS_READ, error);
    *id = store_call_number(&call, "SELECT max(id) FROM jobs", NULL);
    return store_call_end(&call);
}

enum td_error store_jobs_begin_after(struct store_jobs *jobs, uint64_t id,
                                     struct store_error *error)
{
    struct store_call call = store_call_begin(jobs, STORE_ACCESS_REMOVE, error);
    if (id > 0)
        store_call_run(&call, jobs->driver->begin_after_sql, SQL_WITH(SQL_NUMBER(id)));
    return store_call_end(&call);
}

static uint64_t find_key(struct store_call *call, const struct td_hash *key)
{
    return store_call_number(call, "SELECT id FROM jobs WHERE key = $1", SQL_WITH(SQL_HASH(key)));
}

static void insert_needs(struct store_call *call, uint64_t id, const uint64_t *needs, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (store_call_number(call,
                              "INSERT INTO needs SELECT $1, $2, id FROM jobs"
                              " WHERE id = $3 AND id < $1 RETURNING child",
                              SQL_WITH(SQL_NUMBER(id), SQL_NUMBER(i), SQL_NUMBER(needs[i]))) == 0)
            store_call_fail(call, TD_E_NOTFOUND, "there is no job %" PRIu64 " to wait for",
                            needs[i]);
    }
}

/* The artefact is committed if it is that job's input, which it may have repaired. */
static enum td_error end_as_known(struct store_call *call, uint64_t id, const struct td_hash *input)
{
    if (store_call_number(call, "SELECT id FROM jobs WHERE id = $1 AND input = $2",
                          SQL_WITH(SQL_NUMBER(id), SQL_HASH(input))) != 0)
        store_call_run(call, "COMMIT", NULL);
    store_call_fail(call, TD_E_EXISTS, "this is job %" PRIu64 " already", id);
    return store_call_end(call);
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
    struct td_hash hash;
    *id = 0;
    const enum td_error err = hash_artefact(jobs, &hash, input, error);
    if (err != TD_OK)
        return err;
    return store_jobs_add_hashed(jobs, key, kind, input, &hash, needs, count, now_ms, id, error);
}

enum td_error store_jobs_add_hashed(struct store_jobs *jobs, const struct td_hash *key,
                                    uint32_t kind, struct td_bytes input,
                                    const struct td_hash *hash, const uint64_t *needs, size_t count,
                                    uint64_t now_ms, uint64_t *id, struct store_error *error)
{
    uint64_t found = 0;
    *id = 0;
    enum td_error err = check_artefact(jobs, input, error);
    if (err != TD_OK)
        return err;
    struct store_call call = begin_with_artefact(jobs, hash, input, error);
    now_ms = store_call_clock(&call, now_ms);
    /* Looking first leaves no gap in the ids; a conflict is somebody who adds it just now. */
    if (find_key(&call, key) == 0)
        found = store_call_number(
            &call,
            "INSERT INTO jobs(key, kind, state, attempt, added, changed, lease_end, worker,"
            " reason, input) VALUES ($1, $2, 0, 0, $3, $3, 0, '', '', $4)"
            " ON CONFLICT (key) DO NOTHING RETURNING id",
            SQL_WITH(SQL_HASH(key), SQL_NUMBER(kind), SQL_NUMBER(now_ms), SQL_HASH(hash)));
    if (found != 0) {
        insert_needs(&call, found, needs, count);
        store_call_notify(&call);
        err = store_call_end(&call);
    } else {
        found = find_key(&call, key);
        err = end_as_known(&call, found, hash);
    }
    if (err == TD_OK || err == TD_E_EXISTS)
        *id = found;
    return err;
}

/* ---- failures */

static uint64_t pause_after(uint32_t failures)
{
    uint64_t pause = STORE_JOB_PAUSE_MS;
    while (--failures > 0 && pause < STORE_JOB_PAUSE_MAX_MS)
        pause *= 2;
    return pause < STORE_JOB_PAUSE_MAX_MS ? pause : STORE_JOB_PAUSE_MAX_MS;
}

/* Rows of `failures` that the job or its worker is to blame for. */
#define SQL_BLAMED "fault NOT IN (1, 5)"
static_assert(STORE_FAULT_SILENT == 1 && STORE_FAULT_PROGRAM == 5);

/* The job's latest attempt came to nothing; its row is written. */
static void fail(struct store_call *call, struct store_job *job, enum store_fault fault,
                 uint32_t failures_max, uint64_t now_ms)
{
    job->state = STORE_JOB_WAITING;
    job->changed_ms = now_ms;
    if (fault != STORE_FAULT_NONE) {
        store_call_run(call,
                       "INSERT INTO failures VALUES ($1, $2, $3, 1)"
                       " ON CONFLICT (job, worker, fault) DO UPDATE SET count = failures.count + 1",
                       SQL_WITH(SQL_NUMBER(job->id), SQL_TEXT(job->worker), SQL_NUMBER(fault)));
        store_fleet_record(call, job, fault);
        job->failures++;
        /* A lease that ran out was pause enough, unless this job seems to kill its workers. */
        const bool pauses = fault == STORE_FAULT_SILENT ? job->failures >= failures_max
                                                        : fault != STORE_FAULT_PROGRAM;
        job->ready_ms = now_ms + (pauses ? pause_after(job->failures) : 0);
        if (store_call_number(call,
                              "SELECT CAST(sum(count) AS BIGINT) FROM failures"
                              " WHERE job = $1 AND " SQL_BLAMED,
                              SQL_WITH(SQL_NUMBER(job->id))) >= failures_max)
            job->state = STORE_JOB_FAILED;
    }
    write_job(call, job);
    store_call_notify(call);
}

/* ---- leases */

static void end_leases(struct store_call *call, uint32_t failures_max, uint64_t now_ms)
{
    uint64_t id;
    while ((id = store_call_number(call,
                                   "SELECT id FROM jobs WHERE state = 1 AND lease_end < $1"
                                   " ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED",
                                   SQL_WITH(SQL_NUMBER(now_ms)))) != 0) {
        struct store_job job = read_job(call, id);
        char reason[STORE_JOB_TEXT_BYTES];
        snprintf(reason, sizeof reason, "no sign of life from worker %.100s", job.worker);
        store_job_text(job.reason, td_bytes_of_text(reason));
        fail(call, &job, STORE_FAULT_SILENT, failures_max, now_ms);
    }
}

void store_jobs_offer(struct store_jobs *jobs, uint32_t capabilities)
{
    jobs->capabilities = capabilities;
}

enum td_error store_jobs_enlist(struct store_jobs *jobs, const char *worker,
                                struct store_error *error)
{
    char name[STORE_JOB_TEXT_BYTES] = "";
    store_job_text(name, td_bytes_of_text(worker));
    struct store_call call = store_call_begin(jobs, STORE_ACCESS_CHANGE, error);
    store_call_run(&call,
                   "DELETE FROM failures WHERE worker = $1 AND fault = $2 AND job IN"
                   " (SELECT id FROM jobs WHERE id = failures.job FOR UPDATE SKIP LOCKED)",
                   SQL_WITH(SQL_TEXT(name), SQL_NUMBER(STORE_FAULT_PROGRAM)));
    return store_call_end(&call);
}

enum td_error store_jobs_lease(struct store_jobs *jobs, const char *worker, uint64_t now_ms,
                               uint64_t lease_ms, uint32_t failures_max, struct store_job *out,
                               struct store_error *error)
{
    char name[STORE_JOB_TEXT_BYTES] = ""; /* as it will be found again */
    store_job_text(name, td_bytes_of_text(worker));
    struct store_call call = store_call_begin(jobs, STORE_ACCESS_CHANGE, error);
    now_ms = store_call_clock(&call, now_ms);
    store_fleet_heartbeat(&call, name, now_ms + lease_ms, lease_ms / 4);
    if (call.uptime_ms >= lease_ms) /* nobody could renew while the server was away */
        end_leases(&call, failures_max, now_ms);
    uint64_t id = store_call_number(
        &call,
        "SELECT id FROM jobs WHERE " SQL_JOB_READY " AND (SELECT coalesce(sum(CASE WHEN " SQL_BLAMED
        " THEN count WHEN fault = 5 THEN $3 END), 0)"
        " FROM failures f WHERE f.job = jobs.id AND f.worker = $2) < $3 AND (kind & $4) = 0"
        " ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED",
        SQL_WITH(SQL_NUMBER(now_ms), SQL_TEXT(name), SQL_NUMBER(STORE_JOB_WORKER_FAILURES),
                 SQL_NUMBER(~jobs->capabilities & UINT32_MAX << STORE_JOB_CAPABILITY_SHIFT)));
    if (id != 0) {
        *out = read_job(&call, id);
        out->state = STORE_JOB_LEASED;
        out->attempt++;
        out->changed_ms = out->taken_ms = now_ms;
        out->lease_end_ms = now_ms + lease_ms;
        memcpy(out->worker, name, sizeof name);
        write_job(&call, out);
        to_caller_time(&call, out);
    }
    store_fleet_prune(&call, now_ms);
    enum td_error err = store_call_end(&call);
    return err == TD_OK && id == 0 ? TD_E_NOTFOUND : err;
}

/* ---- while leased */

static struct store_job lock_held(struct store_call *call, uint64_t id, uint32_t attempt)
{
    struct store_job job = lock_job(call, id);
    if (job.state != STORE_JOB_LEASED || job.attempt != attempt)
        store_call_fail(call, TD_E_NOTFOUND, "the lease is lost");
    return job;
}

enum td_error store_jobs_renew(struct store_jobs *jobs, uint64_t id, uint32_t attempt,
                               uint64_t lease_end_ms, struct store_error *error)
{
    struct store_call call = store_call_begin(jobs, STORE_ACCESS_CHANGE, error);
    struct store_job job = lock_held(&call, id, attempt);
    job.lease_end_ms = store_call_clock(&call, lease_end_ms);
    write_job(&call, &job);
    store_fleet_heartbeat(&call, job.worker, job.lease_end_ms, 0);
    return store_call_end(&call);
}

enum td_error store_jobs_finish(struct store_jobs *jobs, uint64_t id, uint32_t attempt,
                                struct td_bytes proof, uint64_t now_ms, struct store_error *error)
{
    struct td_hash hash;
    enum td_error err = hash_artefact(jobs, &hash, proof, error);
    if (err != TD_OK)
        return err;
    struct store_call call = begin_with_artefact(jobs, &hash, proof, error);
    struct store_job job = lock_held(&call, id, attempt);
    job.changed_ms = store_call_clock(&call, now_ms);
    store_call_run(&call,
                   "UPDATE jobs SET state = 2, changed = $2, reason = '', proof = $3 WHERE id = $1",
                   SQL_WITH(SQL_NUMBER(id), SQL_NUMBER(job.changed_ms), SQL_HASH(&hash)));
    store_fleet_record(&call, &job, STORE_FAULT_NONE);
    store_call_notify(&call);
    return store_call_end(&call);
}

enum td_error store_jobs_return(struct store_jobs *jobs, uint64_t id, uint32_t attempt,
                                enum store_fault fault, const char *reason, uint32_t failures_max,
                                uint64_t now_ms, struct store_error *error)
{
    struct store_call call = store_call_begin(jobs, STORE_ACCESS_CHANGE, error);
    struct store_job job = lock_held(&call, id, attempt);
    store_job_text(job.reason, td_bytes_of_text(reason));
    fail(&call, &job, fault, failures_max, store_call_clock(&call, now_ms));
    return store_call_end(&call);
}

/* ---- after a lease */

enum td_error store_jobs_reject(struct store_jobs *jobs, uint64_t id, uint32_t attempt,
                                const char *reason, uint32_t failures_max, uint64_t now_ms,
                                struct store_error *error)
{
    struct store_call call = store_call_begin(jobs, STORE_ACCESS_REMOVE, error);
    struct store_job job = lock_job(&call, id);
    if (job.state != STORE_JOB_DONE || job.attempt != attempt)
        store_call_fail(&call, TD_E_NOTFOUND, "this proof is no longer there");
    store_call_run(&call, "UPDATE jobs SET proof = NULL WHERE id = $1", SQL_WITH(SQL_NUMBER(id)));
    sweep_artefacts(&call);
    store_job_text(job.reason, td_bytes_of_text(reason));
    fail(&call, &job, STORE_FAULT_PROOF, failures_max, store_call_clock(&call, now_ms));
    return store_call_end(&call);
}

enum td_error store_jobs_retry(struct store_jobs *jobs, uint64_t id, uint64_t now_ms,
                               struct store_error *error)
{
    struct store_call call = store_call_begin(jobs, STORE_ACCESS_CHANGE, error);
    struct store_job job = lock_job(&call, id);
    if (job.state != STORE_JOB_FAILED && (job.state != STORE_JOB_WAITING || job.failures == 0))
        store_call_fail(&call, TD_E_NOTFOUND, "job %" PRIu64 " has not failed", id);
    job.state = STORE_JOB_WAITING;
    job.changed_ms = job.ready_ms = store_call_clock(&call, now_ms);
    store_call_run(&call, "DELETE FROM failures WHERE job = $1", SQL_WITH(SQL_NUMBER(id)));
    write_job(&call, &job);
    store_call_notify(&call);
    return store_call_end(&call);
}

enum td_error store_jobs_drop(struct store_jobs *jobs, uint64_t id, struct store_error *error)
{
    struct store_call call = store_call_begin(jobs, STORE_ACCESS_REMOVE, error);
    const struct store_value *job = SQL_WITH(SQL_NUMBER(id));
    uint64_t parent =
        store_call_number(&call, "SELECT job FROM needs WHERE child = $1 AND job > $1", job);
    if (parent != 0)
        store_call_fail(&call, TD_E_EXISTS, "job %" PRIu64 " needs job %" PRIu64, parent, id);
    uint64_t removed = store_call_number(&call, "DELETE FROM jobs WHERE id = $1 RETURNING id", job);
    if (removed == 0)
        store_call_fail(&call, TD_E_NOTFOUND, "there is no job %" PRIu64, id);
    /* Level by level, what only removed jobs needed.  Up to release 0.5, a job may need itself. */
    while (removed != 0)
        removed = store_call_number(&call,
                                    "DELETE FROM jobs WHERE id IN (SELECT child FROM needs"
                                    " WHERE child < job EXCEPT SELECT child FROM needs"
                                    " JOIN jobs p ON p.id = job WHERE child < job) RETURNING id",
                                    NULL);
    store_call_run(&call, "DELETE FROM needs WHERE NOT EXISTS (SELECT 1 FROM jobs WHERE id = job)",
                   NULL);
    store_call_run(
        &call, "DELETE FROM failures WHERE NOT EXISTS (SELECT 1 FROM jobs WHERE id = job)", NULL);
    while (sweep_artefacts(&call)) {
        enum td_error err = store_call_end(&call);
        if (err != TD_OK)
            return err;
        call = store_call_begin(jobs, STORE_ACCESS_REMOVE, error);
    }
    return store_call_end(&call);
}

/* ---- reading */

enum td_error store_jobs_get(struct store_jobs *jobs, uint64_t id, struct store_job *out,
                             struct store_error *error)
{
    struct store_call call = store_call_begin(jobs, STORE_ACCESS_READ, error);
    store_call_clock(&call, 0);
    *out = read_job(&call, id);
    to_caller_time(&call, out);
    return store_call_end(&call);
}

enum td_error store_jobs_count(struct store_jobs *jobs, uint64_t most, uint64_t *count,
                               struct store_error *error)
{
    struct store_call call = store_call_begin(jobs, STORE_ACCESS_READ, error);
    *count = store_call_number(&call, "SELECT count(*) FROM (SELECT 1 FROM jobs LIMIT $1) j",
                               SQL_WITH(SQL_NUMBER(most)));
    return store_call_end(&call);
}

enum td_error store_jobs_needs(struct store_jobs *jobs, uint64_t id, uint64_t *out, size_t cap,
                               size_t *count, struct store_error *error)
{
    struct store_call call = store_call_begin(jobs, STORE_ACCESS_READ, error);
    *count = store_call_numbers(
        &call, "SELECT child FROM needs WHERE job = $1 AND child < job ORDER BY place LIMIT $2",
        SQL_WITH(SQL_NUMBER(id), SQL_NUMBER(cap)), out, cap);
    return store_call_end(&call);
}

enum td_error store_jobs_list(struct store_jobs *jobs, uint64_t after, struct store_job *out,
                              size_t cap, size_t *count, struct store_error *error)
{
    struct store_call call = store_call_begin(jobs, STORE_ACCESS_READ, error);
    store_call_clock(&call, 0);
    *count = store_call_rows(&call, SELECT_JOBS " WHERE id > $1 ORDER BY id LIMIT $2",
                             SQL_WITH(SQL_NUMBER(after), SQL_NUMBER(cap)), take_job, out, cap);
    for (size_t i = 0; i < *count; i++)
        to_caller_time(&call, &out[i]);
    return store_call_end(&call);
}

static void take_need(struct store_call *call, void *out, size_t index,
                      const struct store_cell *row)
{
    (void)call;
    ((struct store_job_need *)out)[index] = (struct store_job_need){row[0].number, row[1].number};
}

enum td_error store_jobs_list_needs(struct store_jobs *jobs, uint64_t first, uint64_t last,
                                    struct store_job_need *out, size_t cap, size_t *count,
                                    struct store_error *error)
{
    struct store_call call = store_call_begin(jobs, STORE_ACCESS_READ, error);
    *count = store_call_rows(
        &call,
        "SELECT job, child FROM needs WHERE job BETWEEN $1 AND $2 AND child < job"
        " ORDER BY job, place LIMIT $3",
        SQL_WITH(SQL_NUMBER(first), SQL_NUMBER(last), SQL_NUMBER(cap)), take_need, out, cap);
    return store_call_end(&call);
}

static void take_failure(struct store_call *call, void *out, size_t index,
                         const struct store_cell *row)
{
    struct store_job_failure *failure = (struct store_job_failure *)out + index;
    (void)call;
    store_job_text(failure->worker, row[0].bytes);
    failure->fault = (enum store_fault)row[1].number;
    failure->count = (uint32_t)row[2].number;
}

enum td_error store_jobs_failures(struct store_jobs *jobs, uint64_t id,
                                  struct store_job_failure *out, size_t cap, size_t *count,
                                  struct store_error *error)
{
    struct store_call call = store_call_begin(jobs, STORE_ACCESS_READ, error);
    *count = store_call_rows(
        &call, "SELECT worker, fault, count FROM failures WHERE job = $1 ORDER BY 1, 2 LIMIT $2",
        SQL_WITH(SQL_NUMBER(id), SQL_NUMBER(cap)), take_failure, out, cap);
    return store_call_end(&call);
}
