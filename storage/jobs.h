/* The job store: what is to be proven, who works on it, and finished proofs.  An SQLite file for
 * one machine or a PostgreSQL database for many, which any number of processes open at once.
 *
 *     add ─▶ waiting ──lease──▶ leased ──finish──▶ done
 *               ▲                  ├──renew: the lease goes on
 *               │                  │                 │
 *               ├──────────────────┴─────────────────╯  returned, lease ran out; bad proof
 *               ╰──retry── failed ◀── the same, for the failures_max-th time
 *
 * 1. A lease is (job, attempt): whoever lost it can neither renew nor finish, however late he
 * wakes.
 * 2. The same key is one job, however often it is added.
 * 3. Every transition is one transaction; a process may be killed at any point.  After a power loss
 * the newest transitions may be undone, and their work is done again.
 * 4. Inputs and proofs (artefacts) are kept once, by their Keccak-256; damage is TD_E_CORRUPT.
 * 5. A job may need others: it waits until they are done, and their proofs are part of its input.
 * 6. Workers may be anybody's: a finished proof is a claim.  Whoever relies on it verifies it first
 * and, where it is bad, rejects it.
 * 7. Failures are counted by job, worker and fault.  A job waits longer after each, and no worker
 * gets one at which it failed STORE_JOB_WORKER_FAILURES times.  Two faults say nothing about the
 * job and never end it: a silent worker gets it again, and one with another program does once it
 * has started anew.
 * 8. Times are milliseconds since 1970 on the caller's clock, in and out.  Workers on one machine
 * share one; for many, see store_jobs_connect.
 * 9. TD_E_BUSY, from any call: the store cannot be had just now.  The handle stays good and
 * connects again by itself.  The call may or may not have taken effect, and is safe to repeat.
 * 10. TD_E_RANGE, from any call: the store was removed or replaced.  Open it anew.
 * 11. A handle serves one thread at a time.
 * 12. The bits of a kind from STORE_JOB_CAPABILITY_SHIFT on are capabilities.  Only a handle that
 * offers them all gets the job.
 */
#pragma once

#include <stdbool.h>

#include "base/core/arena.h"
#include "base/core/error.h"
#include "base/core/types.h"
#include "base/host/clock.h"
#include "storage/guard.h" /* struct store_error */

#define STORE_JOBS_VERSION 5u
#define STORE_JOB_TEXT_BYTES 160u        /* of a worker's name, of a reason; NUL included */
#define STORE_JOB_BYTES_MAX (512u << 20) /* an input: a witness of some hundred blocks */
#define STORE_JOB_WORKER_FAILURES 2u
#define STORE_JOB_CAPABILITY_SHIFT 24u
#define STORE_JOB_PAUSE_MS UINT64_C(2000)       /* after the first failure; doubles with each */
#define STORE_JOB_PAUSE_MAX_MS UINT64_C(600000) /* and stays there */
#define STORE_JOB_WAKE_GAP_MS 500u

enum store_job_state {
    STORE_JOB_WAITING = 0,
    STORE_JOB_LEASED = 1,
    STORE_JOB_DONE = 2,
    STORE_JOB_FAILED = 3,
    STORE_JOB_STATES = 4,
};

/* Why an attempt came to nothing.  In the file as numbers: never change one. */
#define STORE_FAULT_LIST(X)                                                                        \
    X(STORE_FAULT_NONE, "given back") /* nobody's fault, and not counted */                        \
    X(STORE_FAULT_SILENT, "no sign of life")                                                       \
    X(STORE_FAULT_PROOF, "bad proof")                                                              \
    X(STORE_FAULT_MEMORY, "out of memory")                                                         \
    X(STORE_FAULT_OTHER, "could not prove it")                                                     \
    X(STORE_FAULT_PROGRAM, "another program")

#define STORE_FAULT_ENUM(name, text) name,
enum store_fault { STORE_FAULT_LIST(STORE_FAULT_ENUM) STORE_FAULTS };
#undef STORE_FAULT_ENUM

const char *store_fault_text(enum store_fault fault);

struct store_job {
    uint64_t id;        /* ascending: the order of work */
    struct td_hash key; /* of what is to be proven, by the caller's rule */
    uint32_t kind;      /* the caller's */
    enum store_job_state state;
    uint32_t attempt;  /* leases so far */
    uint32_t failures; /* since it was added or tried anew */
    uint64_t added_ms, changed_ms, lease_end_ms;
    uint64_t taken_ms; /* the latest lease began */
    uint64_t ready_ms; /* nobody gets it before */
    char worker[STORE_JOB_TEXT_BYTES];
    char reason[STORE_JOB_TEXT_BYTES]; /* why the latest attempt failed */
    uint64_t input_bytes, proof_bytes;
};

struct store_job_failure {
    char worker[STORE_JOB_TEXT_BYTES];
    enum store_fault fault;
    uint32_t count;
};

struct store_jobs;

/* TD_E_NOTFOUND (no file, create false), TD_E_CORRUPT, TD_E_UNSUPPORTED (newer version), TD_E_RANGE
 * (another kind of database), TD_E_NOMEM, TD_E_IO; *out is NULL then and *error says why. */
TD_MUST_CHECK enum td_error store_jobs_open(struct store_jobs **out, const char *path, bool create,
                                            struct store_error *error);
/* The same on PostgreSQL, at a postgresql:// address as libpq takes it; no error shows its
 * credentials.  Also TD_E_BUSY (no connection), TD_E_RANGE (no such address), TD_E_UNSUPPORTED
 * (built without libpq).  The store's tables are in `schema`: the program's own name for it, in
 * lower case and of less than 32 letters.
 *
 * `clock` (copied) is the one that the caller's times come from.  Every call compares it with the
 * server's and converts, so that the server's alone decides about leases; and none runs out until
 * the server has been up, and within this handle's reach, for a lease's time.  NULL: times are kept
 * as they come. */
TD_MUST_CHECK enum td_error store_jobs_connect(struct store_jobs **out, const char *url,
                                               const char *schema, bool create,
                                               const struct td_clock *clock,
                                               struct store_error *error);
/* Whether these two would open the store, which is neither migrated nor changed.  TD_E_NOTFOUND: it
 * would be made.  *workers gets the number that are alive by `clock`, or 0. */
TD_MUST_CHECK enum td_error store_jobs_check_file(const char *path, const struct td_clock *clock,
                                                  uint64_t *workers, struct store_error *error);
TD_MUST_CHECK enum td_error store_jobs_check_server(const char *url, const char *schema,
                                                    const struct td_clock *clock, uint64_t *workers,
                                                    struct store_error *error);
/* NULL is allowed. */
void store_jobs_close(struct store_jobs *jobs);

/* The highest id among the jobs; 0 without any. */
TD_MUST_CHECK enum td_error store_jobs_last_id(struct store_jobs *jobs, uint64_t *id,
                                               struct store_error *error);
/* Counts the jobs, but stops at `most`, which bounds the cost. */
TD_MUST_CHECK enum td_error store_jobs_count(struct store_jobs *jobs, uint64_t most,
                                             uint64_t *count, struct store_error *error);
/* A store that never had a job gives out ids above `id`, so that one number names one job in this
 * store and another together.  Any other store stays as it is. */
TD_MUST_CHECK enum td_error store_jobs_begin_after(struct store_jobs *jobs, uint64_t id,
                                                   struct store_error *error);

/* Add a job, or find the one with this key: *id either way, TD_E_EXISTS when it was there.
 * Its input is then repaired if it was damaged. */
TD_MUST_CHECK enum td_error store_jobs_add(struct store_jobs *jobs, const struct td_hash *key,
                                           uint32_t kind, struct td_bytes input, uint64_t now_ms,
                                           uint64_t *id, struct store_error *error);

/* The same for a job that needs others, by their ids, in order; TD_E_NOTFOUND: one is not there. */
TD_MUST_CHECK enum td_error store_jobs_add_after(struct store_jobs *jobs, const struct td_hash *key,
                                                 uint32_t kind, struct td_bytes input,
                                                 const uint64_t *needs, size_t count,
                                                 uint64_t now_ms, uint64_t *id,
                                                 struct store_error *error);
/* The same for a caller who has `hash`, the Keccak-256 of the input, already. */
TD_MUST_CHECK enum td_error
store_jobs_add_hashed(struct store_jobs *jobs, const struct td_hash *key, uint32_t kind,
                      struct td_bytes input, const struct td_hash *hash, const uint64_t *needs,
                      size_t count, uint64_t now_ms, uint64_t *id, struct store_error *error);
/* Up to cap ids of what the job needs. */
TD_MUST_CHECK enum td_error store_jobs_needs(struct store_jobs *jobs, uint64_t id, uint64_t *out,
                                             size_t cap, size_t *count, struct store_error *error);

/* For this handle's leases; at first it offers none. */
void store_jobs_offer(struct store_jobs *jobs, uint32_t capabilities);

/* Take the oldest job that waits, needs nothing unfinished, and may be this worker's.  Leases that
 * ran out before now_ms end first: a failure each, with a pause from the failures_max-th on.
 * TD_E_NOTFOUND: nothing to do. */
TD_MUST_CHECK enum td_error store_jobs_lease(struct store_jobs *jobs, const char *worker,
                                             uint64_t now_ms, uint64_t lease_ms,
                                             uint32_t failures_max, struct store_job *out,
                                             struct store_error *error);

/* A worker of this name starts, maybe with other programs than the last one had. */
TD_MUST_CHECK enum td_error store_jobs_enlist(struct store_jobs *jobs, const char *worker,
                                              struct store_error *error);

/* Sleep until it is worth asking for a lease again, a signal comes, or timeout_ms are over.  The
 * store tells of every change since the last wait.  A server's news end at most one wait in
 * STORE_JOB_WAKE_GAP_MS, which may prolong a wait by that much.  Nobody tells of the end of a pause
 * or a lease: the timeout is for those. */
void store_jobs_wait(struct store_jobs *jobs, uint32_t timeout_ms);

/* The three below answer TD_E_NOTFOUND when the lease (id, attempt) is no longer held. */

TD_MUST_CHECK enum td_error store_jobs_renew(struct store_jobs *jobs, uint64_t id, uint32_t attempt,
                                             uint64_t lease_end_ms, struct store_error *error);
TD_MUST_CHECK enum td_error store_jobs_finish(struct store_jobs *jobs, uint64_t id,
                                              uint32_t attempt, struct td_bytes proof,
                                              uint64_t now_ms, struct store_error *error);
/* Give up an attempt: the job waits again, or has failed with the failures_max-th failure. */
TD_MUST_CHECK enum td_error store_jobs_return(struct store_jobs *jobs, uint64_t id,
                                              uint32_t attempt, enum store_fault fault,
                                              const char *reason, uint32_t failures_max,
                                              uint64_t now_ms, struct store_error *error);

/* The proof that this attempt left is bad: it is thrown away, and its worker failed.
 * TD_E_NOTFOUND: it is no longer there. */
TD_MUST_CHECK enum td_error store_jobs_reject(struct store_jobs *jobs, uint64_t id,
                                              uint32_t attempt, const char *reason,
                                              uint32_t failures_max, uint64_t now_ms,
                                              struct store_error *error);

/* A job that failed, or waits after failures, is as if it never had: every worker may have it.
 * TD_E_NOTFOUND: none such. */
TD_MUST_CHECK enum td_error store_jobs_retry(struct store_jobs *jobs, uint64_t id, uint64_t now_ms,
                                             struct store_error *error);

/* Remove a job, and all that it needs, directly or not, and no remaining job does: in any state,
 * with inputs and proofs.  Their leases are lost, and their ids are never used again.  The jobs go
 * at once; the bytes may take further transactions, and the next drop takes any that a kill leaves.
 * TD_E_NOTFOUND: no such job; TD_E_EXISTS: another job needs it, and nothing is removed. */
TD_MUST_CHECK enum td_error store_jobs_drop(struct store_jobs *jobs, uint64_t id,
                                            struct store_error *error);

TD_MUST_CHECK enum td_error store_jobs_get(struct store_jobs *jobs, uint64_t id,
                                           struct store_job *out, struct store_error *error);
/* Bytes into the arena; TD_E_NOTFOUND for the proof of a job that is not done. */
TD_MUST_CHECK enum td_error store_jobs_input(struct store_jobs *jobs, uint64_t id,
                                             struct td_arena *arena, struct td_bytes *out,
                                             struct store_error *error);
TD_MUST_CHECK enum td_error store_jobs_proof(struct store_jobs *jobs, uint64_t id,
                                             struct td_arena *arena, struct td_bytes *out,
                                             struct store_error *error);

/* Up to cap jobs with id > after, in order. */
TD_MUST_CHECK enum td_error store_jobs_list(struct store_jobs *jobs, uint64_t after,
                                            struct store_job *out, size_t cap, size_t *count,
                                            struct store_error *error);

struct store_job_need {
    uint64_t job, child;
};

/* store_jobs_needs for all jobs first .. last in one round trip: up to cap entries, in order. */
TD_MUST_CHECK enum td_error store_jobs_list_needs(struct store_jobs *jobs, uint64_t first,
                                                  uint64_t last, struct store_job_need *out,
                                                  size_t cap, size_t *count,
                                                  struct store_error *error);

/* Up to cap entries: who failed at this job, how, and how often. */
TD_MUST_CHECK enum td_error store_jobs_failures(struct store_jobs *jobs, uint64_t id,
                                                struct store_job_failure *out, size_t cap,
                                                size_t *count, struct store_error *error);
