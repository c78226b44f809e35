#include "node/shell/backlog_tip.h"

#include "chain/genesis/capacity.h"

/* The area under the curve.  A sender can avoid most of it: it is priced by blocks that are up to
 * four behind, and an envelope of 70,000 gas can hold another, which causes 54 times that in a
 * block of 30 million [P-20.3].  Either way over ten ether remain. */
#define FILL_WEI 720e18
#define TIP_MAX (UINT64_C(1) << 60) /* about an ether, so that sums with it fit */

uint64_t shell_backlog_tip(uint64_t units, uint64_t bound, uint64_t native_per_gas)
{
    const uint64_t start = node_capacity_tip_start(bound);
    if (bound == 0 || units <= start)
        return 0;
    /* Leaders need not agree to the wei, so floating point will do. */
    const double range = (double)(bound - start);
    const double x = units < bound ? (double)(units - start) / range : 1.0;
    /* The mean of 4 x^3 over the range is 1. */
    const double wei = FILL_WEI / (range / (double)native_per_gas) * 4.0 * x * x * x;
    if (wei >= (double)TIP_MAX)
        return TIP_MAX;
    const uint64_t tip = (uint64_t)wei, low_bits = UINT64_MAX >> 4 >> __builtin_clzll(tip | 1u);
    return (tip + low_bits) & ~low_bits;
}
