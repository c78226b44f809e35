/* What a leader expects of a transaction that it cannot execute first.  [P-17.2] */
#include "executor/block/costs.h"
#include "node/shell/shell_internal.h"

/* Without history: whole gas limits, and the units and bytes of plain transfers. */
#define UNITS_PER_GAS_PRIOR (4u * NODE_MEMPOOL_RATIO_ONE)
#define BYTES_PER_GAS_PRIOR (NODE_MEMPOOL_RATIO_ONE / 128u)
/* Below this a sum times NODE_MEMPOOL_RATIO_ONE fits 63 bits. */
#define SUM_MAX (UINT64_C(1) << 43)

/* a / b as a fixed-point number, rounded up, at most `most`; b > 0. */
static uint64_t ratio(uint64_t a, uint64_t b, uint64_t most)
{
    for (; a >= SUM_MAX; a /= 2u)
        b = (b + 1u) / 2u;
    const uint64_t r = (a * NODE_MEMPOOL_RATIO_ONE + b - 1u) / b;
    return r < most ? r : most;
}

void shell_booking_note(struct shell_booking *k, const struct node_executed *x)
{
    const uint64_t own =
        (uint64_t)EXEC_NATIVE_V2_BLOCK + EXEC_NATIVE_OF(x->version, SHARED); /* the block's */
    struct shell_usage *u = &k->recent[x->height % SHELL_BOOKING_BLOCKS];
    *u = (struct shell_usage){0};
    if (x->gas_used > 0)
        *u = (struct shell_usage){.gas_used = x->gas_used,
                                  .gas_limits = x->gas_limits,
                                  .units = x->native_charged > own ? x->native_charged - own : 0,
                                  .time_units = x->time_uncharged,
                                  .bytes = x->pubdata_bytes};
}

struct shell_rates shell_booking_rates(const struct shell_booking *k)
{
    struct shell_usage sum = {0};
    for (uint32_t i = 0; i < SHELL_BOOKING_BLOCKS; i++) {
        sum.gas_used += k->recent[i].gas_used;
        sum.gas_limits += k->recent[i].gas_limits;
        sum.units += k->recent[i].units;
        sum.time_units += k->recent[i].time_units;
        sum.bytes += k->recent[i].bytes;
    }
    if (sum.gas_used == 0 || sum.gas_limits == 0)
        return (struct shell_rates){{NODE_MEMPOOL_RATIO_ONE, UNITS_PER_GAS_PRIOR},
                                    BYTES_PER_GAS_PRIOR,
                                    UNITS_PER_GAS_PRIOR};
    return (struct shell_rates){
        {ratio(sum.gas_used, sum.gas_limits, NODE_MEMPOOL_RATIO_ONE),
         ratio(sum.units + sum.time_units, sum.gas_used, NODE_MEMPOOL_RATIO_MAX)},
        ratio(sum.bytes, sum.gas_used, NODE_MEMPOOL_RATIO_MAX),
        ratio(sum.units, sum.gas_used, NODE_MEMPOOL_RATIO_MAX)};
}

uint64_t shell_booking_units(const struct shell_rates *rates, uint64_t threshold)
{
    const uint64_t all = rates->booking.units_per_gas;
    if (threshold >= EXEC_TIME_THRESHOLD_MIN)
        return all;
    const uint64_t scaled = all *
                            ratio(threshold, EXEC_TIME_THRESHOLD_MIN, NODE_MEMPOOL_RATIO_ONE) /
                            NODE_MEMPOOL_RATIO_ONE;
    return scaled > rates->charged_per_gas ? scaled : rates->charged_per_gas;
}
