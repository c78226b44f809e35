/* When a node leaves its remote signer to a standby.  [P-10.11] */
#include <criterion/criterion.h>

#include "node/shell/yield.h"

#define SECOND INT64_C(1000000000)
#define NEVER 1000

static struct bft_set set = {
    .count = 4, .quorum = 3, .v = {{.stake = 1}, {.stake = 1}, {.stake = 1}, {.stake = 1}}};
static struct shell_yield y;
static int64_t now_ns;

/* Attaches as member 0, and returns the seconds until it yields while members below `talkers` talk.
 */
static int64_t patience(uint16_t talkers, uint64_t height, int64_t status_s)
{
    int64_t seconds = 0;
    shell_yield_attached(&y, now_ns);
    for (; seconds < NEVER && !shell_yield_decide(&y, &set, 0, height, status_s * SECOND, now_ns);
         seconds++) {
        now_ns += SECOND;
        shell_yield_frame(&y, &set, 0, BFT_NO_SIGNER, now_ns);
        for (uint16_t member = 0; member < talkers; member++)
            shell_yield_frame(&y, &set, 0, member, now_ns);
    }
    return seconds;
}

Test(yield, doubles_its_patience_until_a_block_is_final)
{
    static const int64_t want[] = {10, 20, 40, 80, 80};
    for (size_t i = 0; i < sizeof want / sizeof want[0]; i++)
        cr_expect_eq(patience(0, 5, 1), want[i], "time %zu", i);
    cr_expect_eq(y.barred_until_ns, now_ns + 2 * SECOND);
    cr_expect_eq(patience(0, 6, 1), 10);
    cr_expect_eq(patience(0, 7, 16), 32, "two Status intervals");
}

Test(yield, needs_frames_from_a_quorum_of_different_members)
{
    cr_expect_eq(patience(2, 1, 1), 10);
    cr_expect_eq(patience(3, 2, 1), NEVER);
    set.v[0].stake = set.quorum;
    cr_expect_eq(patience(0, 3, 1), NEVER, "it is a quorum");
}

Test(yield, also_in_an_epoch_before_its_own)
{
    cr_expect(shell_yield_decide(&y, &set, BFT_NO_SIGNER, 0, SECOND, 10 * SECOND));
}

Test(yield, counts_anew_when_the_stakes_change)
{
    shell_yield_frame(&y, &set, 0, 1, 0);
    set.epoch++;
    set.v[1].stake = 10;
    set.quorum = 9;
    for (uint16_t member = 1; member < 4; member++)
        shell_yield_frame(&y, &set, 0, member, 9 * SECOND);
    cr_expect_not(shell_yield_decide(&y, &set, 0, 0, SECOND, 10 * SECOND));
}
