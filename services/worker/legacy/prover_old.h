/* The job store of release 0.1, and its finished jobs, for `tandem prover list`, `get` and `retry`.
 *
 *     kind     input                                                        proof's key
 *     1        the key's id 9 words | the guest's input                     that one
 *     2, 3, 4  W 9 | children 1 | chain 8 | 9 points of 8 | 8 roles         join, last, final */
#pragma once

#include "services/worker/worker.h"

#define PROVER_OLD_JOBS_HEADING "of release 0.1, for its workers alone:\n"

/* The store that release 0.1 kept where prover.queue says, for reading; NULL without one.  Its
 * workers lease jobs of any kind, so this release's jobs are elsewhere, under higher ids. */
struct store_jobs *prover_store_open_old(struct node_worker *c);

/* Does the proof show what the job asked for?  An exit code; after 0, *verdict says. */
int prover_verify_old_job(enum prv_verdict *verdict, struct node_worker *c,
                          const struct store_job *job, struct td_bytes input,
                          struct td_bytes proof);
