#include <criterion/criterion.h>

#include "settlement/client/pace.h"

/* Sees the next block so many seconds later, and returns the wait for the next request, in ms. */
static uint64_t block_after(struct l1_pace *pace, uint64_t seconds)
{
    const struct l1_head head = {.number = pace->head.number + 1u,
                                 .time = pace->head.time + seconds};
    cr_assert(l1_pace_seen(pace, head.time * 1000u, &head));
    return pace->due_ms - head.time * 1000u;
}

Test(l1_pace, one_late_block_does_not_slow_the_requests_but_a_slower_chain_does)
{
    struct l1_pace pace = {.seen = false};
    (void)block_after(&pace, 1);
    cr_assert_eq(block_after(&pace, 1), 500);
    cr_assert_eq(block_after(&pace, 12), 1000);
    cr_assert_eq(block_after(&pace, 12), 4000);
    cr_assert_eq(block_after(&pace, 12), 8000);
    cr_assert_eq(block_after(&pace, 12), 12000);
}
