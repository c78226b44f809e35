/* Finished jobs in the store of release 0.1, for `tandem prover get`.
 *
 *     kind     input                                                        proof's key
 *     1        the key's id 9 words | the guest's input                     that one
 *     2, 3, 4  W 9 | children 1 | chain 8 | 9 points of 8 | 8 roles         join, last, final */
#pragma once

#include "services/worker/worker.h"

/* Does the proof show what the job asked for?  An exit code; after 0, *verdict says. */
int prover_verify_old_job(enum prv_verdict *verdict, struct node_worker *c,
                          const struct store_job *job, struct td_bytes input,
                          struct td_bytes proof);
