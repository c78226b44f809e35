/* A batch's proof as jobs: one for each run of blocks, joins of two until one is left, the last
 * join, and the proof for L1.  What can be proven at the same time waits for no other.
 *
 *     witness ─▶ execution ─╮
 *     witness ─▶ execution ─┴─▶ join ─╮
 *     witness ─▶ execution ───────────┴─▶ join ─▶ last join ─▶ for L1
 *
 * A job's kind is 1 + its layer: an execution is a guest's run as any other (PROVER_JOB_GUEST). The
 * others' input is W and a struct node_joint; their children's proofs are in the store. */
#pragma once

#include "node/cli/prover_programs.h"

#define PROVER_JOB_LAYER(layer) (PROVER_JOB_GUEST + (uint32_t)(layer))

int prover_batch(struct prover_command *c);

/* A run has a block at least: an hour of full ones. */
#define PROVER_RUNS_MAX 4096u
_Static_assert(PROVER_RUNS_MAX >= NODE_CLI_WORDS_MAX, "a run for each word");

/* The same jobs for witnesses in memory, [count] of 1 .. PROVER_RUNS_MAX; *last: that of the proof
 * for L1; *claim: the Keccak-256 of its input, which says what it proves.  An exit code, and the
 * reason is printed. */
int prover_batch_add(struct prover_command *c, struct prover_programs *programs,
                     struct store_jobs *jobs, const struct td_bytes *witnesses, size_t count,
                     uint64_t *last, struct td_hash *claim);

/* How many others a job of a batch needs. */
uint32_t prover_batch_need_count(const struct store_job *job);

/* The input of a join's job; false when it is none of these programs'. */
bool prover_batch_joint(struct node_joint *joint, const struct node_recursion *r,
                        const struct store_job *job, struct td_bytes input);

/* What the program of a join's job reads, and who proves it; free out->at.  TD_E_RANGE: the job is
 * of other programs, or none of ours; TD_E_NOTFOUND: a proof that it needs is not there, or was bad
 * and is thrown away.  Then, and otherwise, `text` says why. */
TD_MUST_CHECK enum td_error prover_batch_input(struct node_words *out, struct node_prover **by,
                                               struct prover_command *c,
                                               struct prover_programs *programs,
                                               struct store_jobs *jobs, const struct store_job *job,
                                               struct td_bytes input,
                                               char text[NODE_PROVER_TEXT_BYTES]);
