/* Which batches a proof that has waited covers. */
#include <criterion/criterion.h>

#include "services/settle/settle_internal.h"
#include "services/worker/prover_programs.h"
#include "tests/storage/chain_folder.h"

#define BATCHES 60u
#define HOUR_UNITS UINT64_C(122400000) /* of empty blocks, with the profile `fast` */

static struct settle s;
static struct node_genesis genesis;
static struct prover_programs programs = {.version = 2};

static void set_up(void)
{
    chain_folder_make();
    cr_assert_eq(node_archive_open(chain_folder), TD_OK);
    for (uint64_t i = 0; i < BATCHES; i++) {
        const struct node_archive_batch b = {
            .closed = {.version = 2, .number = i, .first_block = i + 1u, .last_block = i + 1u},
            .native_used = HOUR_UNITS};
        cr_assert_eq(node_archive_put_batch(chain_folder, &b), TD_OK);
    }
    s.config.archive = chain_folder;
    s.config.genesis = &genesis;
    s.programs = &programs;
    s.beneficiary.b[0] = 1;
    s.now.committed = BATCHES;
    s.due.policy.within_s = 3600;
    s.proving.range_units = RANGE_UNITS_MIN;
}

static void tear_down(void)
{
    chain_folder_remove();
}

TestSuite(range, .init = set_up, .fini = tear_down);

static uint64_t last_batch(void)
{
    struct node_archive_batch first;
    cr_assert_eq(node_archive_batch(chain_folder, 0, &first), TD_OK);
    cr_assert(settle_plan_choose(&s, &first));
    return s.proving.planning.graph.last;
}

Test(range, a_proof_reaches_the_batch_that_it_is_due_for_within_six_hours_of_work)
{
    cr_expect_eq(last_batch(), 6, "an hour at the least pace");
    s.due.proof.batch = 9;
    cr_expect_eq(last_batch(), 9);
    s.due.proof.batch = BATCHES - 1u;
    cr_expect_eq(last_batch(), 46);
}

Test(range, a_proof_takes_all_that_may_gather_until_it_is_due)
{
    s.due.policy.units_max = HOUR_UNITS * 2u * 11u;
    cr_expect_eq(last_batch(), 10);
}

Test(range, only_a_long_proof_lowers_the_pace)
{
    settle_plan_learn(&s, 10u * RANGE_UNITS_MIN, RANGE_MS / 2u);
    const uint64_t pace = s.proving.range_units;
    cr_expect_gt(pace, 19u * RANGE_UNITS_MIN);
    settle_plan_learn(&s, 510000, 60000);
    cr_expect_eq(s.proving.range_units, pace);
    settle_plan_learn(&s, 510000, RANGE_MS);
    cr_expect_eq(s.proving.range_units, RANGE_UNITS_MIN);
}
