/* Inside the job store.  Its rules are written once, in SQL that both databases understand; a
 * driver has what differs: connection, schema, locks, notifications.
 *
 *     jobs.c, jobs_fleet.c ──▶ jobs_call.c ──▶ jobs_sqlite.c | jobs_postgres.c
 *
 * SQLite has one writer at a time.  PostgreSQL has many, at READ COMMITTED, so:
 * 1. A job's row is locked before it is read for a change, and covers its failures and history.
 * 2. Locks are waited for in this order: the store's (enum store_access), an artefact's, a job's, a
 *    worker's, gpu_totals.  Whatever comes out of order is taken with SKIP LOCKED, or is an
 * artefact under REMOVE, which has them all to itself.  Hence no deadlock.
 * 3. No lock is held while an artefact travels: the server's timeouts do not end a client that
 *    freezes in the middle of a message. */
#pragma once

#include "storage/chain_internal.h"
#include "storage/jobs.h"

#define STORE_VALUES_MAX 16u /* parameters of a statement, columns of a row */

enum store_value_kind { STORE_VALUE_END, STORE_VALUE_NUMBER, STORE_VALUE_TEXT, STORE_VALUE_BYTES };

/* A parameter: $1, $2, … */
struct store_value {
    enum store_value_kind kind;
    struct store_cell cell;
};

#define SQL_NUMBER(v) ((struct store_value){STORE_VALUE_NUMBER, store_cell_number(v)})
#define SQL_TEXT(s) ((struct store_value){STORE_VALUE_TEXT, store_cell_bytes(td_bytes_of_text(s))})
#define SQL_BYTES(b) ((struct store_value){STORE_VALUE_BYTES, store_cell_bytes(b)})
#define SQL_HASH(h) ((struct store_value){STORE_VALUE_BYTES, store_cell_hash(h)})
#define SQL_WITH(...) ((const struct store_value[]){__VA_ARGS__, {.kind = STORE_VALUE_END}})

struct store_call;

/* Takes a result's row number `index`; its STORE_VALUES_MAX cells live during the call, and NULL is
 * 0 and empty.  It may fail the call, and runs no statement. */
typedef void store_row_fn(struct store_call *call, void *out, size_t index,
                          const struct store_cell *row);

struct store_jobs_query {
    const char *sql;
    const struct store_value *values; /* or NULL */
    store_row_fn *take;               /* or NULL */
    void *out;
    size_t rows_max; /* that `take` sees */
};

enum store_access {
    STORE_ACCESS_READ,   /* no transaction */
    STORE_ACCESS_CHANGE, /* of jobs that are there */
    STORE_ACCESS_ADD,    /* makes references to jobs or artefacts; begins with put_sql */
    STORE_ACCESS_REMOVE, /* what nothing refers to; never beside ADD or another REMOVE */
};

struct store_driver {
    size_t (*query)(struct store_call *call, const struct store_jobs_query *query); /* rows taken */
    void (*begin)(struct store_call *call);
    void (*rollback)(struct store_jobs *jobs); /* if a transaction is open */
    void (*notify)(struct store_call *call);   /* wakes who waits, at commit */
    void (*wait)(struct store_jobs *jobs, uint32_t timeout_ms);
    void (*close)(struct store_jobs *jobs); /* frees it, too */
    const char *put_sql;         /* SQL_PUT_ARTEFACT, taking the lock of STORE_ACCESS_ADD */
    const char *begin_after_sql; /* store_jobs_begin_after's, for id $1 */
    const char *clock_sql;       /* the server's time, and when it started; or NULL */
};

/* The first member of a driver's own struct. */
struct store_jobs {
    const struct store_driver *driver;
    char name[128]; /* for messages: no credentials */
    bool has_clock;
    struct td_clock clock;
    bool away;        /* the driver could not connect, and the clock was not read since */
    uint64_t back_ms; /* the store's time when that ended last */
    uint32_t capabilities;
};

/* One call of the public interface.  After its first error every statement does nothing and finds
 * nothing: look once, at the end. */
struct store_call {
    struct store_jobs *jobs;
    enum store_access access;
    enum td_error err;
    struct store_error *error;
    uint64_t offset_ms; /* the store's clock less the caller's, modulo 2^64 */
    uint64_t uptime_ms; /* since its start or back_ms; UINT64_MAX where it does not matter */
};

struct store_call store_call_begin(struct store_jobs *jobs, enum store_access access,
                                   struct store_error *error);
/* Commits, or rolls back after an error. */
TD_MUST_CHECK enum td_error store_call_end(struct store_call *call);
/* The first error stays. */
__attribute__((format(printf, 3, 4))) void
store_call_fail(struct store_call *call, enum td_error err, const char *format, ...);

/* Compares the clocks, one round trip, and gives the caller's time as the store's. */
uint64_t store_call_clock(struct store_call *call, uint64_t caller_ms);
/* The way back, after store_call_clock; 0 stays 0, "never". */
uint64_t store_call_caller_ms(const struct store_call *call, uint64_t store_ms);

void store_call_run(struct store_call *call, const char *sql, const struct store_value *values);
/* The number of rows taken, at most rows_max. */
size_t store_call_rows(struct store_call *call, const char *sql, const struct store_value *values,
                       store_row_fn *take, void *out, size_t rows_max);
/* The same for the first column as numbers. */
size_t store_call_numbers(struct store_call *call, const char *sql,
                          const struct store_value *values, uint64_t *out, size_t rows_max);
/* The first of these, or 0. */
uint64_t store_call_number(struct store_call *call, const char *sql,
                           const struct store_value *values);
void store_call_notify(struct store_call *call);

/* Cut to fit; control characters (C0, C1) and what is not UTF-8 become '?'.  For all text that is
 * written or read: a server refuses bad UTF-8, and other people's text ends up on terminals. */
void store_job_text(char out[STORE_JOB_TEXT_BYTES], struct td_bytes text);

/* Hash $1, bytes $2.  A damaged copy is replaced, or it would spoil every later job that has it. */
#define SQL_PUT_ARTEFACT(from)                                                                     \
    "INSERT INTO artefacts SELECT $1, $2 " from " WHERE true ON CONFLICT (hash) DO UPDATE"         \
    " SET bytes = excluded.bytes WHERE artefacts.bytes <> excluded.bytes"

/* Condition on a row of `jobs`: some worker could have it at time $1. */
#define SQL_JOB_READY                                                                              \
    "state = 0 AND ready <= $1 AND NOT EXISTS (SELECT 1 FROM needs n"                              \
    " JOIN jobs c ON c.id = n.child WHERE n.job = jobs.id AND c.id < n.job AND c.state <> 2)"

/* ---- jobs_fleet.c; times are the store's */

/* Followed by a time, it counts the workers that are not gone then.  The table exists from this
 * version of a store on. */
#define SQL_WORKERS_ALIVE "SELECT count(*) FROM workers WHERE alive >= "
#define STORE_WORKERS_VERSION 4

/* The worker counts as alive until then.  A step forward below slack_ms is not worth a write. */
void store_fleet_heartbeat(struct store_call *call, const char *worker, uint64_t until_ms,
                           uint64_t slack_ms);
/* The job's attempt ended at changed_ms; STORE_FAULT_NONE: with a proof. */
void store_fleet_record(struct store_call *call, const struct store_job *job,
                        enum store_fault fault);
/* Forgets what is older than STORE_FLEET_WINDOW_MS. */
void store_fleet_prune(struct store_call *call, uint64_t now_ms);
