/* The contracts that pay a chain's validators, and those that did before a switch, where old pay
 * stays claimable.  Errors are those of l1/calls/calls.h. */
#pragma once

#include "l1/calls/calls.h"

/* A switch comes with a release.  Older contracts than these are left out. */
#define NODE_PAYERS_MAX 8u

struct node_payers {
    uint32_t count;
    struct node_payer {
        struct td_addr rewards;
        struct td_addr refunds, pools; /* zero up to release 0.5 */
    } list[NODE_PAYERS_MAX];           /* the present one first */
};

/* Updates *known, which is zeroed at first; one or two requests unless the chain has switched
 * since. TD_E_NOTFOUND: the chain has no rewards contract.  After an error *known is as before. */
TD_MUST_CHECK enum td_error node_payers_read(struct node_payers *known, const struct node_l1_at *at,
                                             const struct td_addr *chain, uint64_t chain_id);

/* Sets *index to the payer that has created this pool for the chain; payers->count: none has. */
TD_MUST_CHECK enum td_error node_payers_find_pool(const struct node_payers *payers, uint32_t *index,
                                                  const struct node_l1_at *at, uint64_t chain_id,
                                                  const struct td_addr *pool);
