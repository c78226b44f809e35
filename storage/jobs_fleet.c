#include "storage/jobs_fleet.h"

#include <stdio.h>
#include <string.h>

#include "storage/jobs_internal.h"

/* Each worker with its enum store_worker_state and its job at time $1. */
#define WORKERS                                                                                    \
    "(SELECT *, CASE WHEN held IS NOT NULL THEN 0 WHEN alive >= $1 THEN 1 ELSE 2 END"              \
    " AS state FROM workers LEFT JOIN (SELECT worker, max(id) AS held FROM jobs"                   \
    " WHERE state = 1 AND lease_end >= $1 GROUP BY worker) l ON l.worker = name) w"

#define DEVICE "gpu, gpu_usable, gpu_memory, gpu_proofs, gpu_failures, gpu_fallbacks"

static uint64_t window_start(uint64_t now_ms)
{
    return now_ms > STORE_FLEET_WINDOW_MS ? now_ms - STORE_FLEET_WINDOW_MS : 0;
}

void store_fleet_heartbeat(struct store_call *call, const char *worker, uint64_t until_ms,
                           uint64_t slack_ms)
{
    store_call_run(call,
                   "INSERT INTO workers(name, alive) VALUES ($1, $2) ON CONFLICT (name) DO UPDATE"
                   " SET alive = $2 WHERE workers.alive NOT BETWEEN $2 - $3 AND $2",
                   SQL_WITH(SQL_TEXT(worker), SQL_NUMBER(until_ms), SQL_NUMBER(slack_ms)));
}

void store_fleet_record(struct store_call *call, const struct store_job *job,
                        enum store_fault fault)
{
    uint64_t took_ms = job->changed_ms > job->taken_ms ? job->changed_ms - job->taken_ms : 0;
    store_call_run(call,
                   "INSERT INTO history VALUES ($1, $2, $3, $4, $5, $6)"
                   " ON CONFLICT (job, attempt) DO UPDATE SET fault = $4, ended = $5",
                   SQL_WITH(SQL_NUMBER(job->id), SQL_NUMBER(job->attempt), SQL_TEXT(job->worker),
                            SQL_NUMBER(fault), SQL_NUMBER(job->changed_ms), SQL_NUMBER(took_ms)));
}

void store_fleet_prune(struct store_call *call, uint64_t now_ms)
{
    const struct store_value *start = SQL_WITH(SQL_NUMBER(window_start(now_ms)));
    store_call_run(call,
                   "DELETE FROM history WHERE (job, attempt) IN"
                   " (SELECT job, attempt FROM history WHERE ended < $1 FOR UPDATE SKIP LOCKED)",
                   start);
    store_call_run(call,
                   "DELETE FROM workers WHERE name IN"
                   " (SELECT name FROM workers WHERE alive < $1 FOR UPDATE SKIP LOCKED)",
                   start);
}

/* ---- devices */

/* The columns of DEVICE. */
static void take_device(struct store_call *call, void *out, size_t index,
                        const struct store_cell *row)
{
    struct store_device *device = out;
    char name[STORE_JOB_TEXT_BYTES];
    (void)call, (void)index;
    *device = (struct store_device){.usable = row[1].number != 0,
                                    .memory_bytes = row[2].number,
                                    .proofs = row[3].number,
                                    .failures = row[4].number,
                                    .fallbacks = row[5].number};
    store_job_text(name, row[0].bytes);
    snprintf(device->name, sizeof device->name, "%.*s", (int)sizeof device->name - 1, name);
}

enum td_error store_jobs_report(struct store_jobs *jobs, const char *worker,
                                const struct store_device *device, uint64_t now_ms,
                                struct store_error *error)
{
    const struct store_device none = {.usable = false};
    struct store_device was = none, is = device->name[0] == '\0' ? none : *device;
    char name[STORE_JOB_TEXT_BYTES] = "", gpu[STORE_JOB_TEXT_BYTES] = "";
    store_job_text(name, td_bytes_of_text(worker));
    is.name[sizeof is.name - 1] = '\0';
    store_job_text(gpu, td_bytes_of_text(is.name));
    struct store_call call = store_call_begin(jobs, STORE_ACCESS_CHANGE, error);
    now_ms = store_call_clock(&call, now_ms);
    /* Locks the row, and keeps one that is about to be forgotten. */
    store_call_rows(&call,
                    "INSERT INTO workers(name, alive) VALUES ($1, $2) ON CONFLICT (name) DO UPDATE"
                    " SET alive = CASE WHEN workers.alive < $2 THEN $2 ELSE workers.alive END"
                    " RETURNING " DEVICE,
                    SQL_WITH(SQL_TEXT(name), SQL_NUMBER(now_ms)), take_device, &was, 1);
    if (is.proofs < was.proofs || is.failures < was.failures || is.fallbacks < was.fallbacks)
        was = none;
    store_call_run(
        &call, "UPDATE workers SET (" DEVICE ") = ($2, $3, $4, $5, $6, $7) WHERE name = $1",
        SQL_WITH(SQL_TEXT(name), SQL_TEXT(gpu), SQL_NUMBER(is.usable), SQL_NUMBER(is.memory_bytes),
                 SQL_NUMBER(is.proofs), SQL_NUMBER(is.failures), SQL_NUMBER(is.fallbacks)));
    store_call_run(&call,
                   "UPDATE gpu_totals SET proofs = proofs + $1, failures = failures + $2,"
                   " fallbacks = fallbacks + $3 WHERE $1 + $2 + $3 > 0",
                   SQL_WITH(SQL_NUMBER(is.proofs - was.proofs),
                            SQL_NUMBER(is.failures - was.failures),
                            SQL_NUMBER(is.fallbacks - was.fallbacks)));
    return store_call_end(&call);
}

/* ---- reading */

static void take_gpus(struct store_call *call, void *out, size_t index,
                      const struct store_cell *row)
{
    (void)call, (void)index;
    *(struct store_gpus *)out = (struct store_gpus){row[0].number, row[1].number, row[2].number,
                                                    row[3].number, row[4].number, row[5].number};
}

struct tally {
    uint64_t *counts;
    size_t len;
};

static void take_count(struct store_call *call, void *out, size_t index,
                       const struct store_cell *row)
{
    struct tally *tally = out;
    (void)call, (void)index;
    if (row[0].number < tally->len)
        tally->counts[row[0].number] = row[1].number;
}

/* Rows of (i, count) into counts[i]. */
static void count_by(struct store_call *call, const char *sql, const struct store_value *values,
                     uint64_t *counts, size_t len)
{
    store_call_rows(call, sql, values, take_count, &(struct tally){counts, len}, len);
}

static void take_worker(struct store_call *call, void *out, size_t index,
                        const struct store_cell *row)
{
    struct store_worker *worker = (struct store_worker *)out + index;
    store_job_text(worker->name, row[0].bytes);
    worker->state = row[1].number < STORE_WORKER_STATES ? (enum store_worker_state)row[1].number
                                                        : STORE_WORKER_GONE;
    worker->job = row[2].number;
    worker->proofs = row[3].number;
    worker->failures = row[4].number;
    take_device(call, &worker->device, 0, row + 5);
}

enum td_error store_fleet_count(struct store_jobs *jobs, uint64_t now_ms, uint64_t *count,
                                struct store_error *error)
{
    struct store_call call = store_call_begin(jobs, STORE_ACCESS_READ, error);
    now_ms = store_call_clock(&call, now_ms);
    *count = store_call_number(&call, SQL_WORKERS_ALIVE "$1", SQL_WITH(SQL_NUMBER(now_ms)));
    return store_call_end(&call);
}

enum td_error store_fleet_get(struct store_jobs *jobs, uint64_t now_ms, struct store_fleet *out,
                              struct store_error *error)
{
    struct store_call call = store_call_begin(jobs, STORE_ACCESS_READ, error);
    now_ms = store_call_clock(&call, now_ms);
    const struct store_value *now = SQL_WITH(SQL_NUMBER(now_ms));
    const struct store_value *start = SQL_WITH(SQL_NUMBER(window_start(now_ms)));
    memset(out, 0, sizeof *out);

    count_by(&call, "SELECT state, count(*) FROM jobs GROUP BY 1", NULL, out->jobs,
             STORE_JOB_STATES);
    out->ready = store_call_number(&call, "SELECT count(*) FROM jobs WHERE " SQL_JOB_READY, now);
    out->oldest_ms = store_call_number(
        &call, "SELECT $1 - min(added) FROM jobs WHERE state <> 2 AND added < $1", now);
    out->artefacts = store_call_number(&call, "SELECT count(*) FROM artefacts", NULL);
    out->artefact_bytes =
        store_call_number(&call, "SELECT sum(length(bytes)) FROM artefacts", NULL);

    count_by(&call, "SELECT fault, count(*) FROM history WHERE ended >= $1 GROUP BY 1", start,
             out->failures, STORE_FAULTS);
    out->proofs = out->failures[STORE_FAULT_NONE];
    out->failures[STORE_FAULT_NONE] = 0;
    out->proving_ms = store_call_number(
        &call, "SELECT CAST(sum(took) AS BIGINT) FROM history WHERE ended >= $1 AND fault = 0",
        start);

    count_by(&call, "SELECT state, count(*) FROM " WORKERS " GROUP BY 1", now, out->workers,
             STORE_WORKER_STATES);
    store_call_rows(&call,
                    "SELECT g.*, proofs, failures, fallbacks FROM gpu_totals, (SELECT"
                    " count(*) FILTER (WHERE gpu_usable <> 0) AS usable,"
                    " count(*) FILTER (WHERE gpu_usable = 0) AS unusable,"
                    " CAST(sum(gpu_memory) AS BIGINT) AS memory"
                    " FROM " WORKERS " WHERE state <> 2 AND gpu <> '') g",
                    now, take_gpus, &out->gpus, 1);
    out->listed_count = store_call_rows(
        &call,
        "SELECT name, state, held, good, bad, " DEVICE " FROM " WORKERS " LEFT JOIN (SELECT worker,"
        " count(*) FILTER (WHERE fault = 0) AS good, count(*) FILTER (WHERE fault <> 0) AS bad"
        " FROM history WHERE ended >= $2 GROUP BY worker) h ON h.worker = name"
        " ORDER BY 2, 1 LIMIT $3",
        SQL_WITH(now[0], start[0], SQL_NUMBER(STORE_FLEET_WORKERS_MAX)), take_worker, out->listed,
        STORE_FLEET_WORKERS_MAX);
    return store_call_end(&call);
}
