/* Every request that L1 accepts can be proven, or the inbox would stop behind it for ever.
 * Method: the extremes of each kind, by the contracts' own constants (l1_limits.py).  A block of
 * the node must consume each, and every released image that may prove that block must halt with the
 * node's statement.
 *
 *     [TD_SEED=N] [TD_SHARE=N] test_released_requests SHARE IMAGE...
 *
 * It takes one in SHARE of the forms, and that part of the gas and data of the loads.  TD_SHARE
 * replaces SHARE.  The seed draws those forms, the fields that a case leaves open, and precompiles.
 */
#include <stdio.h>
#include <stdlib.h>

#include "tests/executor/released/request_bed.h"

int main(int argc, char **argv)
{
    static const struct {
        enum bed_limits limits;
        uint32_t version;
    } CHAINS[] = {{BED_VERSION_1, 1}, {BED_TIGHT, 2}, {BED_LOOSE, 2}, {BED_TIGHT, 3},
                  {BED_LOOSE, 3},     {BED_TIGHT, 4}, {BED_LOOSE, 4}};
    if (argc < 2)
        return 64;
    bed.share = released_setting("TD_SHARE", strtoull(argv[1], NULL, 10));
    if (bed.share == 0)
        return 64;
    td_rng_init(&bed.rng, released_setting("TD_SEED", 0));
    released_load(argc - 1, argv + 1);
    for (size_t i = 0; i < sizeof CHAINS / sizeof CHAINS[0]; i++) {
        try_forms((struct bed_setting){CHAINS[i].limits, CHAINS[i].version, false, NULL});
        try_forms((struct bed_setting){CHAINS[i].limits, CHAINS[i].version, true, NULL});
    }
    for (uint32_t version = 2; version <= EXEC_VERSION_MAX; version++)
        try_loads(version);
    released_free();
    printf("%llu requests; no run took over %llu clks, or %llu KiB of input\n",
           (unsigned long long)bed.requests, (unsigned long long)bed.most_clks,
           (unsigned long long)bed.most_words / 256u);
    printf("%u passed, %u failed, 0 skipped\n", bed.passed, bed.failed);
    return bed.failed == 0 ? 0 : 1;
}
