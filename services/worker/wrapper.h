/* The job that makes a wrap (prover/wrap/wrap.h) from the last proof, on the CPU. */
#pragma once

#include "services/worker/aggregator.h"
#include "services/worker/setup.h"

/* What a job asks of its worker (storage/jobs.h). */
uint32_t node_wrap_capability(enum plonk_ceremony ceremony);
/* Whether prover.mem_limit leaves room for one. */
bool node_wrap_fits(const struct node_prover *prover);

/* out->bytes is a struct wrap_file.  TD_E_RANGE, before any proof: this build and a->setup give
 * another key.  Otherwise as node_aggregator_prove.
 *
 * in  of PRV_CIRCUIT_OUTER */
TD_MUST_CHECK enum td_error node_wrap_prove(struct node_proof *out, struct node_aggregator *a,
                                            const struct plonk_key *key,
                                            const struct node_circuit_input *in,
                                            const struct node_prover_watch *watch,
                                            char text[NODE_PROVER_TEXT_BYTES]);
