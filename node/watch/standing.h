/* Reads what status pages show of a chain's contracts: era, freezes, backing, and the timelock's
 * pending operations (struct node_l1_standing).  Errors as in l1/calls/calls.h. */
#pragma once

#include "l1/calls/operations.h"

/* Zero it first.  One for each chain and struct l1_rpc. */
struct node_l1_standing_reader {
    struct td_addr council, bridge;
    bool is_rollup; /* it never becomes a validium, so that is asked once */
    uint64_t chain_id;
    struct node_l1_operations operations;
};

/* About ten requests, and at most twice `pages` for events.  Failing to read those is no error:
 * out->upgrades_complete is then false. */
TD_MUST_CHECK enum td_error node_l1_standing_update(struct node_l1_standing_reader *r,
                                                    struct node_l1_standing *out,
                                                    const struct node_l1_at *at,
                                                    const struct td_addr *chain, uint32_t pages);

/* One reading with a few hundred pages, for commands. */
TD_MUST_CHECK enum td_error node_l1_standing_read(const struct node_l1_at *at,
                                                  const struct td_addr *chain,
                                                  struct node_l1_standing *out);
