/* Taking finished proofs out of the job store.  Any worker may have left them there, so whoever
 * relies on one verifies it; a bad one is thrown away and its job waits again, for another worker.
 */
#pragma once

#include "services/worker/job.h"
#include "services/worker/prover_programs.h"

/* A larger one is bad: those of set B have 2 MiB. */
#define PROVER_CIRCUIT_PROOF_BYTES_MAX ((size_t)16 << 20)

/* Job `id` and, into the arena, its proof: unverified.  TD_E_NOTFOUND: there is none, or no longer;
 * TD_E_MALFORMED: there is no such job, and waiting will not help; others as store_jobs_proof;
 * `text` says why. */
TD_MUST_CHECK enum td_error prover_fetch(struct td_bytes *proof, struct store_job *job,
                                         struct node_worker *c, struct store_jobs *jobs,
                                         uint64_t id, struct td_arena *arena,
                                         char text[NODE_PROVER_TEXT_BYTES]);

/* Throw a fetched proof away.  Returns TD_E_NOTFOUND, or the store's error; `why` may be `text`. */
TD_MUST_CHECK enum td_error prover_reject(struct node_worker *c, struct store_jobs *jobs,
                                          const struct store_job *job, const char *why,
                                          char text[NODE_PROVER_TEXT_BYTES]);

/* prover_fetch, and the proof shows what `claim` says; or it is rejected. */
TD_MUST_CHECK enum td_error prover_take(struct td_bytes *proof, struct node_worker *c,
                                        struct store_jobs *jobs, uint64_t id,
                                        const struct node_aggregator *a,
                                        const struct node_job *claim, struct td_bytes segment,
                                        struct td_arena *arena, char text[NODE_PROVER_TEXT_BYTES]);

/* So many failures end a job. */
uint32_t prover_failures_max(const struct node_worker *c);

/* Verify the proof of job `id` and write it to a new file. */
int prover_get(struct node_worker *c, uint64_t id, const char *path);
