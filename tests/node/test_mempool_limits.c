/* node/mempool: what one sender can take of its room and of its time. */
#include "node/mempool/mempool_internal.h"
#include "tests/node/mempool_bed.h"

TestSuite(mempool_limits, .init = setup, .fini = teardown);

/* ---- a sender's limits */

/* Nonces from `first` to `last`, which all get verdict `v`. */
static void add_all(uint32_t sender, uint64_t first, uint64_t last, enum node_mempool_verdict v)
{
    for (uint64_t n = first; n <= last; n++)
        cr_assert_eq(add(sender, n, 100, 10), v, "nonce %llu", (unsigned long long)n);
}

Test(mempool_limits, at_the_limit_a_gap_can_be_filled_and_a_nonce_replaced)
{
    add_all(1, 1, 8, NODE_MEMPOOL_QUEUED);
    cr_expect_eq(add(1, 9, 100, 10), NODE_MEMPOOL_ACCOUNT_LIMIT);
    cr_expect_eq(add(1, 3, 110, 11), NODE_MEMPOOL_QUEUED);
    cr_expect_eq(add(1, 0, 100, 10), NODE_MEMPOOL_OK);
    cr_expect_eq(stats().executable, 9);
}

Test(mempool_limits, at_the_limit_a_lower_nonce_displaces_the_highest)
{
    add_all(1, 11, 18, NODE_MEMPOOL_QUEUED);
    cr_expect_eq(add(1, 5, 100, 10), NODE_MEMPOOL_QUEUED);
    cr_expect(has(7) && !has(8));
    cr_expect(stats().evicted == 1 && stats().replaced == 0);
}

Test(mempool_limits, a_full_pool_takes_the_transaction_that_fills_a_gap)
{
    reopen(8, 1u << 20);
    add_all(1, 1, 8, NODE_MEMPOOL_QUEUED);
    cr_expect_eq(add(1, 0, 7, 0), NODE_MEMPOOL_OK);
    cr_expect_eq(next(1), 8);
}

Test(mempool_limits, consecutive_nonces_may_take_most_of_the_pool)
{
    add_all(1, 0, 88, NODE_MEMPOOL_OK);
    cr_expect_eq(add(1, 89, 100, 10), NODE_MEMPOOL_ACCOUNT_LIMIT);
    cr_expect_eq(add(1, 88, 110, 11), NODE_MEMPOOL_OK);
    cr_expect_eq(add(2, 0, 100, 10), NODE_MEMPOOL_OK);
}

Test(mempool_limits, a_sender_with_code_has_no_long_run)
{
    add_all(1, 0, 9, NODE_MEMPOOL_OK);
    chain.has_code[1] = chain.has_code[2] = true;
    cr_expect_eq(add(1, 10, 100, 10), NODE_MEMPOOL_ACCOUNT_LIMIT);
    add_all(2, 1, 8, NODE_MEMPOOL_QUEUED);
    cr_expect_eq(add(2, 0, 100, 10), NODE_MEMPOOL_OK);
    cr_expect_eq(next(2), 8);
}

Test(mempool_limits, transactions_may_overtake_their_predecessors_by_the_slack_for_a_while)
{
    reopen(2000, 1u << 24);
    node_mempool_allow_slack(pool, true);
    add_all(1, 1, 8 + NODE_MEMPOOL_SLACK, NODE_MEMPOOL_QUEUED);
    cr_expect_eq(add(1, 9 + NODE_MEMPOOL_SLACK, 100, 10), NODE_MEMPOOL_ACCOUNT_LIMIT);
    add_all(2, 1, 20, NODE_MEMPOOL_QUEUED);
    node_mempool_allow_slack(pool, false);
    node_mempool_expire(pool, NODE_MEMPOOL_SLACK_NS);
    cr_expect_eq(add(1, 0, 100, 10), NODE_MEMPOOL_OK);
    cr_expect_eq(stats().queued, 20);
    node_mempool_expire(pool, HOUR);
    cr_expect_eq(stats().queued, 8);
    cr_expect_eq(next(1), 9 + NODE_MEMPOOL_SLACK);
}

Test(mempool_limits, a_run_that_cannot_pay_the_base_fee_is_bounded_until_it_can)
{
    const struct exec_u256 base_fee = exec_u256_of(50);
    reopen(2000, 1u << 24);
    node_mempool_set_base_fee(pool, &base_fee, 1);
    add(1, 0, 49, 1);
    add_all(1, 1, 7 + NODE_MEMPOOL_SLACK, NODE_MEMPOOL_OK);
    cr_expect_eq(add(1, 8 + NODE_MEMPOOL_SLACK, 100, 10), NODE_MEMPOOL_ACCOUNT_LIMIT);
    cr_expect_eq(add(1, 0, 100, 10), NODE_MEMPOOL_OK);
    cr_expect_eq(add(1, 8 + NODE_MEMPOOL_SLACK, 100, 10), NODE_MEMPOOL_OK);
}

Test(mempool_limits, a_long_run_that_gets_a_gap_is_cut)
{
    reopen(2000, 1u << 24);
    add_all(1, 0, 1500, NODE_MEMPOOL_OK);
    settle(9000, 1, 1); /* skipped for good: its nonce is free again */
    cr_expect_eq(stats().txs, 8 + NODE_MEMPOOL_SLACK);
    cr_expect(has(2));
}

#define LARGE 131072u /* bytes; a sender may have 8 of these waiting */

static enum node_mempool_verdict add_sized(uint32_t sender, uint64_t nonce, uint64_t fee,
                                           size_t bytes)
{
    static const uint8_t raw[LARGE];
    struct exec_tx tx = pool_tx(++number, sender, nonce, fee, fee / 2u);
    return node_mempool_add(pool, &tx, td_bytes_of(raw, bytes), 1);
}

static void set_base_fee(uint64_t wei)
{
    const struct exec_u256 base_fee = exec_u256_of(wei);
    node_mempool_set_base_fee(pool, &base_fee, 1);
}

Test(mempool_limits, bytes_that_cannot_run_are_bounded_by_sender)
{
    reopen(2000, 1u << 24);
    set_base_fee(50);
    node_mempool_allow_slack(pool, true);
    cr_assert_eq(add_sized(1, 0, 49, LARGE), NODE_MEMPOOL_OK);
    chain.has_code[3] = true;
    for (uint64_t n = 1; n <= 9; n++) {
        const enum node_mempool_verdict limit = NODE_MEMPOOL_ACCOUNT_LIMIT;
        cr_expect_eq(add_sized(1, n, 100, LARGE), n < 8 ? NODE_MEMPOOL_OK : limit);
        cr_expect_eq(add_sized(2, n, 100, LARGE), n < 9 ? NODE_MEMPOOL_QUEUED : limit);
        cr_expect_eq(add_sized(3, n - 1u, 100, LARGE), n < 9 ? NODE_MEMPOOL_OK : limit);
    }
    cr_expect_eq(add_sized(2, 8, 200, LARGE), NODE_MEMPOOL_QUEUED);
    for (uint32_t sender = 1; sender <= 2; sender++) {
        cr_expect_eq(add_sized(sender, 0, 100, LARGE), NODE_MEMPOOL_OK);
        for (uint64_t n = next(sender); n < 20; n++)
            cr_expect_eq(add_sized(sender, n, 100, LARGE), NODE_MEMPOOL_OK);
    }
}

Test(mempool_limits, replacements_and_lower_nonces_do_not_grow_past_the_bound_on_bytes)
{
    reopen(2000, 1u << 24);
    node_mempool_allow_slack(pool, true);
    add_all(1, 2, 9 + NODE_MEMPOOL_SLACK, NODE_MEMPOOL_QUEUED);
    for (uint64_t n = 2; n < 9; n++)
        cr_assert_eq(add_sized(1, n, 200, LARGE), NODE_MEMPOOL_QUEUED);
    cr_expect_eq(add_sized(1, 9, 200, LARGE), NODE_MEMPOOL_ACCOUNT_LIMIT);
    cr_expect_eq(add_sized(1, 1, 200, LARGE), NODE_MEMPOOL_ACCOUNT_LIMIT);
}

Test(mempool_limits, five_hundred_deployments_fit_the_defaults_in_any_order)
{
    struct node_mempool_options o = defaults();
    o.max_txs = 65536;
    o.max_bytes = 128u << 20;
    o.per_account = 64;
    node_mempool_free(pool);
    open_pool(&o);
    for (uint64_t n = 0; n < 500; n++)
        cr_assert_eq(add_sized(1, n, 100, 49152), NODE_MEMPOOL_OK);
    node_mempool_allow_slack(pool, true);
    for (uint64_t n = 500; n-- > 0;)
        cr_assert_leq(add_sized(2, n, 100, 16384), NODE_MEMPOOL_QUEUED);
    cr_expect_eq(stats().executable, 1000);
}

Test(mempool_limits, a_newcomer_behind_a_stalled_one_evicts_no_executable_one)
{
    reopen(3, 1u << 20);
    set_base_fee(50);
    add(1, 0, 49, 1);
    add(2, 0, 100, 1);
    add(3, 0, 100, 1);
    cr_expect_eq(add(1, 1, 900, 800), NODE_MEMPOOL_UNDERPRICED);
    cr_expect_eq(stats().evicted, 0);
}

Test(mempool_limits, replacing_some_nonces_does_not_prolong_the_slack)
{
    node_mempool_allow_slack(pool, true);
    add_all(1, 1, 20, NODE_MEMPOOL_QUEUED);
    for (uint64_t n = 1; n <= 20; n += 19) {
        struct exec_tx tx = pool_tx(++number, 1, n, 200, 20);
        cr_assert_eq(give(&tx, NODE_MEMPOOL_SLACK_NS), NODE_MEMPOOL_QUEUED);
    }
    node_mempool_expire(pool, NODE_MEMPOOL_SLACK_NS + 2u);
    cr_expect_eq(stats().queued, 8);
}

Test(mempool_limits, the_base_fee_stalls_and_frees_a_run_that_is_here_already)
{
    reopen(2000, 1u << 24);
    add(1, 0, 49, 1);
    set_base_fee(50);
    add_all(1, 1, 7 + NODE_MEMPOOL_SLACK, NODE_MEMPOOL_OK);
    cr_assert_eq(add(1, 8 + NODE_MEMPOOL_SLACK, 100, 10), NODE_MEMPOOL_ACCOUNT_LIMIT);
    set_base_fee(49);
    cr_expect_eq(add(1, 8 + NODE_MEMPOOL_SLACK, 100, 10), NODE_MEMPOOL_OK);
}

Test(mempool_limits, a_run_that_stalled_later_leaves_first_whatever_it_offers)
{
    reopen(4, 1u << 20);
    add(1, 0, 49, 1);
    add(1, 1, 900, 800);
    add(1, 2, 900, 800);
    add(2, 0, 100, 1);
    set_base_fee(50);
    cr_expect_eq(add(3, 0, 100, 1), NODE_MEMPOOL_OK);
    cr_expect(has(1) && has(2) && !has(3) && has(4));
}

/* ---- work on a long run */

#define RUN UINT64_C(16000)

/* Sender 1 has RUN nonces and wei for `spare` more. */
static void open_long_run(uint32_t max_txs, uint64_t spare)
{
    reopen(max_txs, 1u << 26);
    chain.balance[1] = exec_u256_of((RUN + spare) * 2100000u);
    add_all(1, 0, RUN - 1u, NODE_MEMPOOL_OK);
    cr_assert_leq(pool->steps, 4u * RUN);
    pool->steps = 0;
}

static void expect_steps(uint64_t most, const char *what)
{
    cr_expect_leq(pool->steps, most, "%s: %llu steps", what, (unsigned long long)pool->steps);
    pool->steps = 0;
}

Test(mempool_limits, changes_at_the_end_of_a_long_run_do_not_walk_it)
{
    open_long_run(65536, 10);
    cr_expect_eq(add(1, RUN - 1u, 10000, 20), NODE_MEMPOOL_FUNDS);
    expect_steps(8, "refused replacement");
    cr_expect_eq(add(1, RUN - 1u, 200, 20), NODE_MEMPOOL_OK);
    expect_steps(8, "replacement");
    cr_expect_eq(add(1, RUN + 1u, 100, 10), NODE_MEMPOOL_QUEUED);
    expect_steps(8, "behind a gap");
    cr_expect_eq(add(1, RUN, 100, 10), NODE_MEMPOOL_OK);
    expect_steps(8, "into the gap");
    cr_expect_eq(stats().executable, RUN + 2u);
}

Test(mempool_limits, a_replacement_early_in_a_long_run_walks_only_its_end)
{
    const uint64_t end = 8 + NODE_MEMPOOL_SLACK;
    open_long_run(65536, 0);
    cr_expect_eq(add(1, RUN / 2u, 100u * (end + 2u), 20), NODE_MEMPOOL_FUNDS);
    expect_steps(end, "refused replacement");
    cr_expect_eq(add(1, RUN / 2u, 100u * end, 20), NODE_MEMPOOL_OK);
    expect_steps(3u * end, "in the middle");
    cr_expect_eq(add(1, 0, 200, 20), NODE_MEMPOOL_OK);
    expect_steps(3u * end, "at the head");
    cr_expect(stats().queued == end && next(1) == RUN - end);
    struct node_mempool_want w = want_all(7);
    w.count = 2;
    TAKES(&w, number, 2);
}

Test(mempool_limits, a_full_pool_makes_room_without_walking_a_long_run)
{
    open_long_run(RUN + 3000u, 10);
    for (uint32_t sender = 2; sender < 3002; sender++)
        cr_assert_eq(add(sender, 0, 100, 50), NODE_MEMPOOL_OK);
    pool->steps = 0;
    cr_expect_eq(add(1, RUN, 100, 20), NODE_MEMPOOL_UNDERPRICED);
    expect_steps(16, "outbids only its predecessors");
    cr_expect_eq(add(3002, 0, 100, 20), NODE_MEMPOOL_OK);
    expect_steps(16, "evicts the last");
    cr_expect_eq(next(1), RUN - 1u);
}
