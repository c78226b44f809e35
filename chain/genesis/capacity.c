#include "chain/genesis/capacity.h"

#include <inttypes.h>

#include "base/core/assert.h"
#include "chain/genesis/genesis.h"
#include "consensus/backlog.h"

/* Of the capacity, transactions may take a half, the inbox a quarter and empty blocks an eighth. */
#define TARGET_SHARE 2u
#define INBOX_SHARE 4u
#define EMPTY_SHARE 8u
/* Gas a second: an hour of it holds the largest request. */
#define INBOX_RATE_MIN UINT64_C(5000)

static uint64_t for_inbox(const struct node_genesis *g)
{
    uint64_t units;
    return __builtin_mul_overflow(INBOX_SHARE * INBOX_RATE_MIN, g->params.prices.native_per_gas,
                                  &units)
               ? UINT64_MAX
               : units;
}

static uint64_t for_empty_blocks(const struct node_genesis *g)
{
    const uint64_t gap_ms = node_profile_idle_gap_ms(g);
    TD_ASSERT(gap_ms > 0);
    return (EMPTY_SHARE * NODE_EMPTY_BLOCK_UNITS * 1000u + gap_ms - 1u) / gap_ms;
}

/* A block's target has a floor.  Chains without the profile were accepted below this. */
static uint64_t for_least_target(const struct node_genesis *g)
{
    const uint64_t gap_ms = node_profile_busy_gap_ms(g);
    return g->profile == NODE_PROFILE_FAST
               ? (TARGET_SHARE * EXEC_NATIVE_TARGET_MIN * 1000u + gap_ms - 1u) / gap_ms
               : 0;
}

uint64_t node_capacity_min(const struct node_genesis *g)
{
    const uint64_t inbox = for_inbox(g), empty = for_empty_blocks(g), target = for_least_target(g);
    const uint64_t least = inbox > empty ? inbox : empty;
    return least > target ? least : target;
}

uint64_t node_capacity_target(const struct node_genesis *g, uint64_t capacity)
{
    uint64_t product;
    if (__builtin_mul_overflow(capacity, node_profile_busy_gap_ms(g), &product))
        return EXEC_TARGET_MAX;
    const uint64_t target = product / 1000u / TARGET_SHARE;
    return target < EXEC_NATIVE_TARGET_MIN ? EXEC_NATIVE_TARGET_MIN
           : target > EXEC_TARGET_MAX      ? EXEC_TARGET_MAX
                                           : target;
}

uint64_t node_capacity_limit(const struct node_config *c)
{
    return c->values[NODE_OPT_PROVER_MAX_LAG_UNITS].origin == NODE_ORIGIN_DEFAULT
               ? NODE_LAG_UNITS_UNSET
               : (uint64_t)node_config_number(c, NODE_OPT_PROVER_MAX_LAG_UNITS);
}

uint64_t node_capacity_bound(uint64_t capacity, uint64_t max_lag_units)
{
    const uint64_t unset = capacity > 0 ? 0 : NODE_LAG_UNITS_DEFAULT;
    return bft_backlog_bound(capacity,
                             max_lag_units == NODE_LAG_UNITS_UNSET ? unset : max_lag_units);
}

void node_capacity_review(const struct node_genesis *g, struct node_genesis_report *report)
{
    const uint64_t capacity = g->proving_capacity;
    if (capacity == 0 || g->delta_ms == 0) /* the latter has a finding of its own */
        return;
    if (capacity < for_inbox(g))
        node_genesis_refuse(report, TD_E_RANGE,
                            "provingCapacity: %" PRIu64 " is below %" PRIu64
                            ", so requests from L1 alone could outrun the provers; add provers",
                            capacity, for_inbox(g));
    if (capacity < for_empty_blocks(g))
        node_genesis_refuse(report, TD_E_RANGE,
                            "blockIntervalMs: an empty block every %" PRIu64
                            " ms needs a provingCapacity of %" PRIu64
                            "; choose a longer interval, or add provers",
                            node_profile_idle_gap_ms(g), for_empty_blocks(g));
    if (capacity < for_least_target(g))
        node_genesis_refuse(
            report, TD_E_RANGE,
            "provingCapacity: the profile fast would sell more than half of anything "
            "below %" PRIu64 "; add provers, or take the profile production",
            for_least_target(g));
    if (g->native_target > node_capacity_target(g, capacity))
        node_genesis_note(
            report, NODE_FINDING_WARNING,
            "nativeTarget: above the %" PRIu64 " that provingCapacity bears, so "
            "cheap load can make transactions wait before fees rise; protocol version 3 lowers it",
            node_capacity_target(g, capacity));
}
