/* A final proof, cut into the pieces that the verifier contract takes. */
#pragma once

#include "services/worker/worker.h"
#include "settlement/client/proof.h"

/* Verify a proof of set F and cut it.  An exit code, reported through `c`; l1_proof_free after
 * NODE_EXIT_OK. */
int prover_cut(struct node_worker *c, struct l1_proof *out, const struct prv_key *key,
               const struct td_addr *verifier, struct td_bytes proof);
