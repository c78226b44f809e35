/* The rules of chain/batch/due.h that a month of settlement_model.c does not reach, and their
 * texts. */
#include <criterion/criterion.h>
#include <string.h>

#include "chain/batch/lag.h"
#include "executor/inbox.h"

#define HOUR UINT64_C(3600)
#define DAY (24u * HOUR)
#define T (20000u * DAY)

static struct node_due_policy policy;
static struct node_unproven unproven;
static struct node_due_l1 l1;
static struct node_quota quota;

static void set_up(void)
{
    policy = (struct node_due_policy){.within_s = HOUR,
                                      .urgent_per_day = 2,
                                      .batch_min_s = 60,
                                      .pause_s = 11u * HOUR,
                                      .overdue_s = 4u * DAY,
                                      .capacity = 1000000};
    node_unproven_init(&unproven, 7);
}

TestSuite(due, .init = set_up);

/* The next batch of ten minutes, the first from T on; it is committed. */
static void add(struct node_due_batch b)
{
    b.first_s = T + 600u * (unproven.end - unproven.first);
    b.last_s = b.first_s + 600u;
    b.blocks = 600;
    node_unproven_add(&unproven, &policy, &b);
    l1.committed = unproven.end;
}

#define ADD(...) add((struct node_due_batch){__VA_ARGS__})
#define EXPECT(at, why, number)                                                                    \
    do {                                                                                           \
        const struct node_due due = node_due_proof(&unproven, &policy, &l1, &quota);               \
        cr_expect_eq(due.at_s, at, "at T + %lld", (long long)(due.at_s - T));                      \
        cr_expect_str_eq(node_due_name(due.reason), why);                                          \
        cr_expect_eq(due.batch, number);                                                           \
    } while (0)

Test(due, a_proof_begins_early_by_the_time_that_it_takes)
{
    cr_expect_eq(node_due_proof(&unproven, &policy, &l1, &quota).at_s, NODE_DUE_NEVER);
    ADD();
    EXPECT(T + 11u * HOUR - 300u, "empty", 7);
    ADD(.demand = NODE_DEMAND_USER, .units = 100000000);
    EXPECT(T + 600u + HOUR - 300u - 400u, "transaction", 8);
    ADD(.units = 2000000000);
    EXPECT(T + 1200u, "transaction", 8);
}

Test(due, a_batch_that_could_not_end_sooner_counts_from_its_first_block)
{
    const struct node_due_batch b = {
        .demand = NODE_DEMAND_USER, .first_s = T, .last_s = T + 3000u, .blocks = 3000};
    l1.committed = 8;
    node_unproven_add(&unproven, &policy, &b);
    EXPECT(T + 2400u + 3300u, "transaction", 7);
    policy.batch_min_s = 3000;
    node_unproven_init(&unproven, 7);
    node_unproven_add(&unproven, &policy, &b);
    EXPECT(T + 3300u, "transaction", 7);
}

Test(due, a_withdrawal_is_urgent_once_it_is_committed_and_until_the_quota_is_used)
{
    ADD();
    ADD(.demand = NODE_DEMAND_MESSAGE);
    EXPECT(T + 1200u, "message", 8);
    const struct node_due urgent = node_due_proof(&unproven, &policy, &l1, &quota);
    cr_expect(node_due_wants(&urgent, 8, T + 1200u) && !node_due_wants(&urgent, 7, T + 1200u));
    l1.committed = 8;
    EXPECT(T + 11u * HOUR - 300u, "empty", 7);
    l1.committed = 9;
    node_due_count_proof(&quota, &urgent, T + 1300u);
    EXPECT(T + 1200u, "message", 8);
    node_due_count_proof(&quota, &urgent, T + 1400u);
    EXPECT(T + 600u + 3300u, "quota", 8);
    quota.day--;
    EXPECT(T + 1200u, "message", 8);
    policy.urgent_per_day = 0;
    EXPECT(T + 600u + 3300u, "quota", 8);
}

Test(due, the_provers_half_of_the_fees_has_to_pay_for_the_proof)
{
    ADD(.demand = NODE_DEMAND_USER, .fees_wei = 1999, .proof_wei = 1000);
    EXPECT(T + 3300u, "transaction", 7);
    ADD(.demand = NODE_DEMAND_USER, .fees_wei = 1, .proof_wei = 1000);
    EXPECT(T + 1200u, "fees", 8);
}

Test(due, proofs_that_fees_pay_for_leave_half_of_the_quota_to_withdrawals)
{
    ADD(.demand = NODE_DEMAND_USER, .fees_wei = 2000, .proof_wei = 1000);
    for (uint64_t i = 0; i < policy.urgent_per_day / 2u; i++) {
        EXPECT(T + 600u, "fees", 7);
        const struct node_due paid = node_due_proof(&unproven, &policy, &l1, &quota);
        node_due_count_proof(&quota, &paid, T + 700u);
    }
    EXPECT(T + 3300u, "transaction", 7);
    ADD(.demand = NODE_DEMAND_MESSAGE);
    EXPECT(T + 1200u, "message", 8);
}

Test(due, a_validator_that_lacks_blocks_gets_a_proof_of_all_that_is_committed)
{
    ADD();
    ADD();
    ADD();
    l1.committed = 9;
    l1.lacked_s = T + 2000u;
    for (uint64_t i = 0; i < policy.urgent_per_day; i++) {
        EXPECT(T + 2000u, "snapshot", 8);
        const struct node_due due = node_due_proof(&unproven, &policy, &l1, &quota);
        node_due_count_proof(&quota, &due, T + 2100u);
    }
    EXPECT(T + 3300u, "quota", 8);
    l1.committed = 7;
    EXPECT(T + 11u * HOUR - 300u, "empty", 7);
}

Test(due, a_claim_counts_until_the_next_proof_unless_the_last_one_has_just_met_it)
{
    ADD();
    l1.committed = 8;
    node_due_note_claim(&l1, true, T + 1000u, T + 1059u);
    EXPECT(T + 11u * HOUR - 300u, "empty", 7);
    node_due_note_claim(&l1, true, T + 1000u, T + 1060u);
    node_due_note_claim(&l1, false, T + 1000u, T + 1100u);
    EXPECT(T + 1060u, "snapshot", 7);
}

Test(due, a_proof_begins_early_by_the_turns_that_may_pass)
{
    policy.turns_s = 1800;
    ADD();
    EXPECT(T + 11u * HOUR - 2100u, "empty", 7);
    ADD(.demand = NODE_DEMAND_USER);
    EXPECT(T + 600u + HOUR - 2100u, "transaction", 8);
}

/* A filler stops when an unproven block is twelve hours old. */
Test(due, a_budget_yields_in_time_for_the_first_block)
{
    const struct node_due_batch hour = {.first_s = T, .last_s = T + HOUR, .units = 100000000};
    node_unproven_add(&unproven, &policy, &hour);
    cr_expect_eq(node_due_deadline(&unproven, &policy, &l1).at_s, T + 11u * HOUR - 400u);
}

Test(due, each_deadline_ends_the_wait_and_needs_no_quota)
{
    policy.urgent_per_day = 0;
    policy.blocks_max = 4000;
    policy.units_max = 1000;
    ADD();
    ADD();
    l1.overdue_at_s = T + 3u * DAY + HOUR;
    EXPECT(T + HOUR, "request", 7);
    ADD();
    EXPECT(T + 1800u, "blocks", 7);
    node_unproven_init(&unproven, 7);
    ADD(.units = 200);
    ADD(.units = 200);
    EXPECT(T + 1200u, "units", 7);
    l1.is_escaping = true;
    EXPECT(T + 600u, "escape", 7);
}

Test(due, a_development_chain_proves_at_once_even_while_l1s_clock_is_behind)
{
    policy.within_s = 0;
    ADD();
    const struct node_due due = node_due_proof(&unproven, &policy, &l1, &quota);
    cr_expect(node_due_wants(&due, 7, T));
}

Test(due, leaders_end_a_batch_for_what_waits_in_it)
{
    struct node_open_batch b = {node_demand_of_request(EXEC_INBOX_FEE_FLOOR), T, T + 3000u};
    cr_expect_not(node_due_ends_batch(&b, &quota, HOUR, 1));
    b = (struct node_open_batch){node_demand_of_request(EXEC_INBOX_REFUNDABLE), T, T + 599u};
    cr_expect_not(node_due_ends_batch(&b, &quota, HOUR, 1));
    b.last_s++;
    cr_expect(node_due_ends_batch(&b, &quota, HOUR, 1) && node_due_ends_batch(&b, &quota, 0, 1));
    b = (struct node_open_batch){node_demand_of_request(EXEC_INBOX_SPEND), T, T + 1u};
    cr_expect(node_due_ends_batch(&b, &quota, HOUR, 1) && !node_due_ends_batch(&b, &quota, 0, 1));
    node_due_count_batch(&quota, &b, HOUR);
    cr_expect_not(node_due_ends_batch(&b, &quota, HOUR, 1));
    b.first_s = b.last_s = T + DAY;
    cr_expect(node_due_ends_batch(&b, &quota, HOUR, 1));
}

Test(due, the_next_step_is_said_with_its_time)
{
    char text[NODE_LAG_TEXT_BYTES];
    struct node_proof_lag lag = {.batch = 7, .reason = NODE_DUE_EMPTY};
    cr_expect_not(node_proof_lag_next(text, &lag, T));
#define SAYS(now, words)                                                                           \
    cr_expect(node_proof_lag_next(text, &lag, now) && strcmp(text, words) == 0, "%s", text)
    lag.due_s = T + 600u;
    SAYS(T, "batch 7 is open, and ends within 10 min");
    lag.ended_s = lag.due_s;
    SAYS(T + 630u, "batch 7 ended 30 s ago, and waits for its commit");
    lag.is_committed = true;
    lag.due_s = T + 10u * HOUR;
    SAYS(T + 600u,
         "the proof of batch 7 is due in 9 h 50 min: empty batches wait as long as is safe");
    lag.reason = NODE_DUE_FORCED;
    SAYS(lag.due_s + 120u,
         "the proof of batch 7 has been due for 2 min: a forced transaction waits");
    lag.has_budget = true;
    SAYS(T + 9u * HOUR, "the daily budget may hold batch 7 back for up to 1 h 0 min");
}
