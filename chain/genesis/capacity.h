/* Proving capacity: the native units a second that a chain's provers sustain, and the genesis
 * parameters that follow from it (docs/operate/capacity.md). */
#pragma once

#include <stdint.h>

#include "common/config/options.h"

struct node_genesis;
struct node_genesis_report;

/* Six hours of it stay below 2^53, which JSON numbers hold exactly. */
#define NODE_CAPACITY_MAX (UINT64_C(1) << 38)

#define NODE_EMPTY_BLOCK_UNITS UINT64_C(8500)

/* The default of prover.max_lag_units. */
#define NODE_LAG_UNITS_DEFAULT UINT64_C(432000000000)
#define NODE_LAG_UNITS_UNSET UINT64_MAX

/* prover.max_lag_units, or NODE_LAG_UNITS_UNSET. */
uint64_t node_capacity_limit(const struct node_config *c);

/* The least capacity that bears the chain's inbox, its empty blocks and, with the profile `fast`,
 * the least target.  With an absurd price of gas it exceeds NODE_CAPACITY_MAX. */
uint64_t node_capacity_min(const struct node_genesis *g);

/* The nativeTarget at which blocks take half of `capacity`, within the key's bounds. */
uint64_t node_capacity_target(const struct node_genesis *g, uint64_t capacity);

/* The bound on unproven native units [P-7.7], or 0 for none.  `capacity` is 0 if the chain has
 * none, and only then does NODE_LAG_UNITS_UNSET stand for the default. */
uint64_t node_capacity_bound(uint64_t capacity, uint64_t max_lag_units);

/* Gives the unproven native units above which leaders ask a tip.  A quarter of the bound holds
 * three hours of load at the target, which covers batches of an hour, their proof and L1's
 * finality, and a burst on top. */
static inline uint64_t node_capacity_tip_start(uint64_t bound)
{
    return bound / 4u;
}

/* Adds a finding for each parameter that does not fit a named capacity. */
void node_capacity_review(const struct node_genesis *g, struct node_genesis_report *report);
