/* The bound on unproven work, against sums over a plain list of blocks.  [P-7.7] */
#include <criterion/criterion.h>

#include "base/core/rng.h"
#include "consensus/backlog.h"

#define BLOCKS 400u

static struct bft_backlog backlog;
static uint64_t units[BLOCKS + 2u], batch_of[BLOCKS + 2u]; /* by height */

static uint64_t sum(uint64_t first_batch, uint64_t end_batch, uint64_t last_block)
{
    uint64_t total = 0;
    for (uint64_t h = 1; h <= last_block; h++)
        total += batch_of[h] >= first_batch && batch_of[h] < end_batch ? units[h] : 0;
    return total;
}

Test(backlog, the_bound_is_six_hours_and_a_limit_only_lowers_it)
{
    cr_expect_eq(bft_backlog_bound(640000, 0), UINT64_C(13824000000));
    cr_expect_eq(bft_backlog_bound(640000, UINT64_C(20000000000)), UINT64_C(13824000000));
    cr_expect_eq(bft_backlog_bound(640000, 7), 7);
    cr_expect_eq(bft_backlog_bound(0, 7), 7);
    cr_expect_eq(bft_backlog_bound(0, 0), 0);
    cr_expect_eq(bft_backlog_bound(UINT64_C(1) << 59, 0), INT64_MAX, "the product wraps to 0");
}

Test(backlog, a_vote_counts_exactly_the_unproven_blocks_up_to_three_below)
{
    const uint64_t start = BLOCKS / 2u;
    struct td_rng rng;
    td_rng_init(&rng, 1);
    for (uint64_t h = 1; h <= BLOCKS; h++) {
        units[h] = 2u + td_rng_below(&rng, 1u << 28);
        batch_of[h + 1u] = batch_of[h] + (td_rng_below(&rng, 4) == 0);
    }
    bft_backlog_init(&backlog, start, batch_of[start + 1u],
                     sum(batch_of[start + 1u], BLOCKS, start));
    cr_expect_eq(bft_backlog_check(&backlog, start + 1u, 0, INT64_MAX), BFT_BACKLOG_UNCOUNTED);
    for (uint64_t h = start + 1u; h <= BLOCKS; h++) {
        const uint64_t proven = td_rng_below(&rng, batch_of[h] + 4u);
        bft_backlog_append(&backlog, units[h], batch_of[h + 1u] != batch_of[h]);
        while (bft_backlog_wants_older(&backlog, proven))
            bft_backlog_prepend(&backlog, sum(backlog.oldest - 1u, backlog.oldest, BLOCKS));
        cr_assert_eq(bft_backlog_units(&backlog, proven), sum(proven, BLOCKS, h));
        for (uint64_t vote = h + 1u; vote <= h + 3u; vote++) {
            const uint64_t is = sum(proven, BLOCKS, vote - 3u > start ? vote - 3u : start);
            cr_assert_eq(bft_backlog_check(&backlog, vote, proven, is > 0 ? is : 1),
                         BFT_BACKLOG_WITHIN);
            if (is > 0)
                cr_assert_eq(bft_backlog_check(&backlog, vote, proven, is - 1u), BFT_BACKLOG_OVER);
        }
        cr_assert_eq(bft_backlog_check(&backlog, h + 4u, proven, 1), BFT_BACKLOG_UNEXECUTED);
    }
}

Test(backlog, any_height_and_count_of_proofs_gets_a_verdict)
{
    bft_backlog_init(&backlog, 100, 5, 9);
    cr_expect_eq(bft_backlog_check(&backlog, 0, 5, 8), BFT_BACKLOG_OVER);
    cr_expect_eq(bft_backlog_check(&backlog, UINT64_MAX, 5, 8), BFT_BACKLOG_UNEXECUTED);
    cr_expect_eq(bft_backlog_check(&backlog, 101, UINT64_MAX, 8), BFT_BACKLOG_WITHIN);
    cr_expect_eq(bft_backlog_check(&backlog, 101, 0, 0), BFT_BACKLOG_WITHIN, "without a bound");
}

Test(backlog, more_batches_than_it_holds_are_over_the_bound_until_they_are_proven)
{
    const uint64_t count = BFT_BACKLOG_BATCHES_MAX + 9u;
    bft_backlog_init(&backlog, 0, 0, 0);
    for (uint64_t i = 0; i < count; i++)
        bft_backlog_append(&backlog, 1, true);
    cr_expect_not(bft_backlog_wants_older(&backlog, 0));
    cr_expect_eq(bft_backlog_check(&backlog, count + 3u, 9, INT64_MAX), BFT_BACKLOG_OVER);
    cr_expect_eq(bft_backlog_check(&backlog, count + 3u, 10, count - 10u), BFT_BACKLOG_WITHIN);
    cr_expect_eq(bft_backlog_units(&backlog, 10), count - 10u);
}
