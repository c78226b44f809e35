/* All jobs of the store at a glance: how far they are, and how long they will take. */
#pragma once

#include "services/worker/worker.h"

#define PROVER_NEEDS_MAX 8u

/* A job and what it needs, by place in the outlook; such a place is below its own. */
struct prover_line {
    struct store_job job;
    uint32_t needs[PROVER_NEEDS_MAX], need_count;
    uint32_t open_needs; /* of these, not done */
    bool stuck;          /* it failed, or something that it needs is stuck */
    bool marked;         /* by prover_outlook_mark */
};

struct prover_outlook {
    struct prover_line *lines;
    size_t count;
    uint32_t done, failed, stuck, workers;
    /* Until all is done that can be, at the pace so far: negative when nothing is done yet. */
    double seconds_left;
};

/* Free with prover_outlook_free after any result. */
TD_MUST_CHECK enum td_error prover_outlook_get(struct prover_outlook *out, struct store_jobs *jobs,
                                               uint64_t now_ms, struct store_error *error);
void prover_outlook_free(struct prover_outlook *o);

/* Marks this job and all that it needs, directly or not: a store may have other proofs' jobs too.
 * seconds_left becomes that of these alone. */
void prover_outlook_mark(struct prover_outlook *o, uint64_t id, uint64_t now_ms);

/* When to call store_jobs_retry for a job that has failed, since all workers that are there may be
 * barred from it.  UINT64_MAX: it has not failed, is taken, or waits for others. */
uint64_t prover_line_retry_ms(const struct prover_line *line);

/* "3 min"; no line end. */
void prover_time_print(FILE *to, double seconds);
/* "2 of 5 jobs proven, 1 worker, about 3 min left"; no line end. */
void prover_outlook_print(FILE *to, const struct prover_outlook *o);

#define PROVER_SUMMARY_BYTES (STORE_JOB_TEXT_BYTES + 80u)
/* Writes that line, or the store's error, for a worker that has finished a job.  Of a long queue
 * it says only that, so its cost is bounded. */
void prover_outlook_summary(char out[PROVER_SUMMARY_BYTES], struct store_jobs *jobs);
