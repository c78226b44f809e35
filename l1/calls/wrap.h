/* settlement/contracts/WrapVerifier.sol as C sees it.  Errors are those of calls.h. */
#pragma once

#include "l1/calls/calls.h"
#include "prover/wrap/wrap.h"

/* What a verifier says of itself; l1/deploy/release.h checks that. */
struct node_l1_wrap {
    bool present;                 /* it takes wraps, and has a key */
    struct td_addr hash_verifier; /* the one behind it; or else itself */
    struct plonk_key key;
};

TD_MUST_CHECK enum td_error node_l1_read_wrap(const struct node_l1_at *at,
                                              const struct td_addr *verifier,
                                              struct node_l1_wrap *out);
/* Whether L1 has the precompiles of EIP-2537. */
TD_MUST_CHECK enum td_error node_l1_has_pairing(const struct node_l1_at *at, bool *out);
/* The verifier's name in WrapVerifier.sol. */
const char *node_l1_wrap_contract(enum plonk_ceremony ceremony);

/* Calldata, with a wrap's file that decodes.  `parent` as for node_l1_put_prove_from. */
void node_l1_put_verify_wrapped(struct td_writer *w, struct td_bytes file);
void node_l1_put_prove_wrapped(struct td_writer *w, uint64_t chain_id,
                               const struct node_archive_batch *parent,
                               const struct node_archive_batch *last,
                               const struct td_addr *beneficiary, struct td_bytes file);
