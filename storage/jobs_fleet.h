/* The fleet as the job store knows it: workers, the queue, and how the last hour's attempts ended.
 *
 * 1. A worker is known by its name.  Asking for a job and renewing a lease are its heartbeats; a
 *    lease's time after the last one it is gone, and an hour later forgotten.
 * 2. The history of attempts outlives dropped jobs.  A rejected proof counts as a failure alone. */
#pragma once

#include "storage/jobs.h"

#define STORE_FLEET_WINDOW_MS UINT64_C(3600000)
/* Listed; at two connections each, more than a server takes. */
#define STORE_FLEET_WORKERS_MAX 512u

enum store_worker_state {
    STORE_WORKER_PROVING,
    STORE_WORKER_IDLE,
    STORE_WORKER_GONE,
    STORE_WORKER_STATES
};

/* What a worker proves on; the counts are its own, since its start. */
struct store_device {
    char name[128]; /* of the GPU; "" is the CPU, and the rest is ignored */
    bool usable;
    uint64_t memory_bytes; /* of the workers that share a GPU, only the first reports it */
    uint64_t proofs;       /* made on the GPU */
    uint64_t failures;     /* attempts on it: faults and wrong proofs */
    uint64_t fallbacks;    /* proofs left to the CPU */
};

struct store_gpus {
    uint64_t usable, unusable, memory_bytes; /* workers with a GPU that are not gone */
    uint64_t proofs, failures, fallbacks;    /* of all workers ever: these never fall */
};

struct store_worker {
    char name[STORE_JOB_TEXT_BYTES];
    enum store_worker_state state;
    uint64_t job;               /* that it proves, or 0 */
    uint64_t proofs, failures;  /* in the window */
    struct store_device device; /* as last reported */
};

struct store_fleet {
    uint64_t jobs[STORE_JOB_STATES];
    uint64_t ready;     /* of the waiting jobs, those that lack only a worker */
    uint64_t oldest_ms; /* age of the oldest job that is not done, or 0 */
    uint64_t artefacts, artefact_bytes;
    uint64_t proofs, proving_ms;     /* in the window; the time that they took together */
    uint64_t failures[STORE_FAULTS]; /* in the window */
    uint64_t workers[STORE_WORKER_STATES];
    struct store_gpus gpus;
    struct store_worker listed[STORE_FLEET_WORKERS_MAX]; /* by state, then by name */
    size_t listed_count;
};

/* Replaces the worker's last report, and adds what is new in it to the fleet's totals; a repeated
 * one changes nothing.  A count that fell means a new process of that name, so report once at the
 * start.  That may be before the first lease; a report is no heartbeat.  One small transaction. */
TD_MUST_CHECK enum td_error store_jobs_report(struct store_jobs *jobs, const char *worker,
                                              const struct store_device *device, uint64_t now_ms,
                                              struct store_error *error);

/* Counts the workers that are not gone, with one small query; 0 after a failure. */
TD_MUST_CHECK enum td_error store_fleet_count(struct store_jobs *jobs, uint64_t now_ms,
                                              uint64_t *count, struct store_error *error);

/* Takes no lock, so its parts may be moments apart.  Cost: linear in jobs and history. */
TD_MUST_CHECK enum td_error store_fleet_get(struct store_jobs *jobs, uint64_t now_ms,
                                            struct store_fleet *out, struct store_error *error);
