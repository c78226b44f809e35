/* The TEE factor on L1 (TeeFactor.sol, docs/operate/tee.md).  Errors as in l1/calls/calls.h. */
#pragma once

#include "l1/calls/calls.h"

/* The council's factor, and whether it is on for the chain.  *factor is zero where the contracts
 * have none. */
TD_MUST_CHECK enum td_error node_l1_tee_required(const struct node_l1_at *at,
                                                 const struct td_addr *council,
                                                 const struct td_addr *chain,
                                                 struct td_addr *factor, bool *out);
/* Whether the key's signatures count now. */
TD_MUST_CHECK enum td_error node_l1_tee_key_valid(const struct node_l1_at *at,
                                                  const struct td_addr *factor,
                                                  const struct td_addr *key, bool *out);

/* TeeFactor.Kind. */
enum node_l1_admission_kind { NODE_L1_REVOKED, NODE_L1_PLATFORM, NODE_L1_MEASUREMENT };

struct node_l1_admission {
    uint64_t number;
    enum node_l1_admission_kind kind;
    uint8_t xy[64]; /* a platform's key; or the measurement and 32 zeros */
};

/* The first admission after out->number that stands: begin with 0.  out->number is 0 after the
 * last.  A request for each number, and one more. */
TD_MUST_CHECK enum td_error node_l1_tee_next(const struct node_l1_at *at,
                                             const struct td_addr *factor,
                                             struct node_l1_admission *out);
