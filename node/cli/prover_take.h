/* Taking finished proofs out of the job store.  Any worker may have left them there, so each is
 * verified first; a bad one is thrown away and its job waits again, for another worker. */
#pragma once

#include "node/cli/prover_programs.h"

/* A larger proof is bad: the proofs of a join's children must fit into an input together. */
#define PROVER_TAKE_BYTES_MAX (STORE_JOB_BYTES_MAX / RECURSION_CHILDREN_MAX)

/* The proof of job `id`, into the arena; it shows `output` under the key of `by`.  TD_E_NOTFOUND:
 * there is none, or no longer; TD_E_MALFORMED: there is no such job, and waiting will not help;
 * others as store_jobs_proof; `text` says why. */
TD_MUST_CHECK enum td_error prover_take(struct td_bytes *proof, struct prover_command *c,
                                        struct store_jobs *jobs, uint64_t id,
                                        const struct node_prover *by,
                                        const uint32_t output[RV32_OUTPUT_WORDS],
                                        struct td_arena *arena, char text[NODE_PROVER_TEXT_BYTES]);

/* So many failures end a job. */
uint32_t prover_failures_max(const struct prover_command *c);

int prover_get(struct prover_command *c);
