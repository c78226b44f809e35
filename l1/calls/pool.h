/* Pools of delegated stake (settlement/contracts/stake/Pool.sol).  Errors are those of
 * l1/calls/calls.h. */
#pragma once

#include "l1/calls/payers.h"

/* A commission is in hundredths of a percent. */
#define NODE_COMMISSION_WHOLE 10000u
#define NODE_COMMISSION_TEXT_BYTES 16u

/* The refusals of a command on contracts up to release 0.5. */
#define NODE_OLD_REWARDS_TEXT                                                                      \
    "this chain's rewards contract is of release 0.5 or earlier, without refunds and pools\n"      \
    "Its governor must replace it: see `tandem l1 upgrade`"
#define NODE_OLD_REGISTRY_TEXT                                                                     \
    "this chain's registry is of release 0.5 or earlier, from which a stake leaves only whole\n"   \
    "Its governor must give it a successor: see `tandem l1 upgrade`"

struct node_pool {
    struct td_addr address; /* zero: there is no pool, and the rest is zero too */
    uint32_t payer;         /* the index of the one that has created it */
    struct td_addr registry, operator, validator;
    uint16_t commission, next_commission;
    uint64_t next_commission_s; /* L1's time from which the next one holds */
    uint64_t reduced_s;         /* of its last reduction */
    bool has_ended, is_shared_out;
    struct abi_position totals;
    struct abi_pool_capacity_result capacity; /* zero once it has ended */
};

/* Reads the pool at `address`, if one of the chain's rewards contracts vouches for it.  Nothing
 * else is asked of that address, since a look-alike could answer anything. */
TD_MUST_CHECK enum td_error node_pool_read(struct node_pool *out, const struct node_l1_at *at,
                                           const struct node_payers *payers, uint64_t chain_id,
                                           const struct td_addr *address);

/* Takes "5%" or "7.25%"; false for anything else, and above 100%. */
bool node_commission_parse(uint16_t *out, const char *text);
/* In that form; returns `out`. */
const char *node_commission_print(char out[NODE_COMMISSION_TEXT_BYTES], uint16_t commission);
