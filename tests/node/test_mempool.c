/* node/mempool: one case per promise of its header.  The pool sees no signatures, so transactions
 * are made of numbers; what a random history does is test_mempool_model's. */
#define _POSIX_C_SOURCE 200809L /* mkstemp */
#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/keccak.h"
#include "base/core/limits.h"
#include "node/mempool/journal.h"
#include "tests/node/mempool_bed.h"

TestSuite(mempool, .init = setup, .fini = teardown);

/* ---- verdicts */

Test(mempool, first_nonce_is_executable_and_found_again)
{
    struct exec_tx tx = pool_tx(1, 3, 0, 100, 10);
    tx.value = exec_u256_of(5);
    cr_assert_eq(give(&tx, 1), NODE_MEMPOOL_OK);
    struct node_mempool_tx got = found(1);
    struct td_addr sender = pool_addr(3);
    cr_assert(td_addr_eq(&got.sender, &sender));
    cr_assert_eq(got.nonce, 0);
    cr_assert_eq(got.gas_limit, 21000);
    cr_assert_eq(got.value.w[0], 5);
    cr_assert_eq(got.fee_cap.w[0], 100);
    cr_assert_eq(got.tip_cap.w[0], 10);
    cr_assert_eq(got.raw.len, 100);
    cr_assert_eq(got.raw.ptr[99], tx.hash.b[0]);
    cr_assert(got.executable && !got.held);
    struct node_mempool_stats s = stats();
    cr_assert(s.txs == 1 && s.executable == 1 && s.queued == 0 && s.senders == 1 && s.added == 1);
    cr_assert_eq(s.bytes, 100u + NODE_MEMPOOL_TX_BYTES);
}

Test(mempool, known_again)
{
    struct exec_tx tx = pool_tx(1, 3, 0, 100, 10);
    cr_assert_eq(give(&tx, 1), NODE_MEMPOOL_OK);
    cr_assert_eq(give(&tx, 1), NODE_MEMPOOL_KNOWN);
    cr_assert_eq(stats().refused[NODE_MEMPOOL_KNOWN], 1);
}

Test(mempool, nonces_too_low_and_too_far)
{
    chain.nonce[1] = 5;
    cr_assert_eq(add(1, 4, 100, 10), NODE_MEMPOOL_NONCE_LOW);
    cr_assert_eq(add(1, 93, 100, 10), NODE_MEMPOOL_QUEUED); /* 7/8 of the pool ahead */
    cr_assert_eq(add(1, 94, 100, 10), NODE_MEMPOOL_NONCE_FAR);
    cr_assert_eq(add(1, UINT64_MAX, 100, 10), NODE_MEMPOOL_NONCE_FAR);
    chain.nonce[2] = UINT64_MAX;
    cr_assert_eq(add(2, UINT64_MAX, 100, 10), NODE_MEMPOOL_NONCE_FAR);
}

Test(mempool, fee_cap_below_the_minimum_is_refused)
{
    cr_assert_eq(add(1, 0, 6, 0), NODE_MEMPOOL_UNDERPRICED);
    cr_assert_eq(add(1, 0, 7, 0), NODE_MEMPOOL_OK);
}

Test(mempool, a_large_program_waits_for_version_3)
{
    static const uint8_t CODE[EXEC_INITCODE_BYTES_MAX + 1] = {0xef, 0x52, 1};
    struct exec_tx tx = pool_tx(1, 1, 0, 100, 10);
    tx.is_create = true;
    tx.data = td_bytes_of(CODE, sizeof CODE);
    for (uint32_t version = 2; version <= 3; version++) {
        node_mempool_upgrade(pool, version);
        cr_expect_eq(give(&tx, 1), version == 3 ? NODE_MEMPOOL_OK : NODE_MEMPOOL_SIZE);
    }
}

Test(mempool, gas_above_the_block_is_refused)
{
    struct exec_tx tx = pool_tx(1, 1, 0, 100, 10);
    tx.gas_limit = 30000001;
    cr_assert_eq(give(&tx, 1), NODE_MEMPOOL_GAS);
    tx.gas_limit = 30000000;
    cr_assert_eq(give(&tx, 1), NODE_MEMPOOL_OK);
}

Test(mempool, funds_cover_the_transaction_and_its_predecessors_to_the_wei)
{
    chain.balance[1] = exec_u256_of(2u * 2100000u + 50u);
    cr_assert_eq(add(1, 0, 100, 10), NODE_MEMPOOL_OK);
    struct exec_tx tx = pool_tx(++number, 1, 1, 100, 10);
    tx.value = exec_u256_of(51);
    cr_assert_eq(give(&tx, 1), NODE_MEMPOOL_FUNDS);
    tx.value = exec_u256_of(50);
    cr_assert_eq(give(&tx, 1), NODE_MEMPOOL_OK);
    cr_assert_eq(add(1, 2, 100, 10), NODE_MEMPOOL_FUNDS);
    cr_assert_eq(add(1, 3, 100, 10), NODE_MEMPOOL_FUNDS); /* behind a gap as well */
    cr_assert_eq(stats().refused[NODE_MEMPOOL_FUNDS], 3);
}

Test(mempool, sums_that_overflow_are_too_much)
{
    struct exec_u256 max = {{UINT64_MAX, UINT64_MAX, UINT64_MAX, UINT64_MAX}}, half = max;
    half.w[3] = UINT64_MAX / 2;
    chain.balance[1] = max;
    struct exec_tx tx = pool_tx(1, 1, 0, 100, 10);
    tx.fee_cap = max; /* the product does not fit */
    cr_assert_eq(give(&tx, 1), NODE_MEMPOOL_FUNDS);
    tx.fee_cap = exec_u256_of(100);
    tx.value = max; /* nor this sum */
    cr_assert_eq(give(&tx, 1), NODE_MEMPOOL_FUNDS);
    tx.value = half;
    cr_assert_eq(give(&tx, 1), NODE_MEMPOOL_OK);
    for (uint64_t n = 1; n < 4; n += 2) { /* nor those with the predecessor, gap or not */
        struct exec_tx more = pool_tx(1 + n, 1, n, 100, 10);
        more.value = half;
        cr_assert_eq(give(&more, 1), NODE_MEMPOOL_FUNDS);
    }
}

Test(mempool, texts_are_the_ones_wallets_know)
{
    cr_assert_str_eq(node_mempool_text(NODE_MEMPOOL_NONCE_LOW), "nonce too low");
    cr_assert_str_eq(node_mempool_text(NODE_MEMPOOL_KNOWN), "already known");
    cr_assert_str_eq(node_mempool_text(NODE_MEMPOOL_REPLACE_UNDERPRICED),
                     "replacement transaction underpriced");
    cr_assert_str_eq(node_mempool_text(NODE_MEMPOOL_FUNDS),
                     "insufficient funds for gas * price + value");
    for (int v = 0; v <= NODE_MEMPOOL_COUNT; v++)
        cr_assert_gt(strlen(node_mempool_text((enum node_mempool_verdict)v)), 1);
}

/* ---- replacement */

Test(mempool, replacement_needs_a_tenth_more_of_both_rounded_up)
{
    static const struct {
        uint64_t fee, tip, new_fee, new_tip;
        bool ok;
    } cases[] = {
        {100, 10, 110, 11, true},  {100, 10, 109, 11, false},
        {100, 10, 110, 10, false}, {101, 10, 112, 11, true}, /* 111.1 rounded up */
        {101, 10, 111, 11, false}, {100, 0, 110, 0, false},  /* a tenth of nothing is still more */
        {100, 0, 110, 1, true},    {9, 9, 10, 10, true},     /* 9.9 */
        {9, 9, 9, 9, false},
    };
    for (uint32_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        cr_assert_eq(add(i, 0, cases[i].fee, cases[i].tip), NODE_MEMPOOL_OK);
        uint64_t old = number;
        enum node_mempool_verdict v = add(i, 0, cases[i].new_fee, cases[i].new_tip);
        cr_assert_eq(v, cases[i].ok ? NODE_MEMPOOL_OK : NODE_MEMPOOL_REPLACE_UNDERPRICED, "%u", i);
        cr_assert_eq(has(old), !cases[i].ok);
        cr_assert_eq(has(number), cases[i].ok);
    }
    cr_assert_eq(stats().txs, 9);
    cr_assert_eq(stats().replaced, 4);
}

Test(mempool, replacement_near_the_top_of_the_numbers)
{
    struct exec_u256 max = {{UINT64_MAX, UINT64_MAX, UINT64_MAX, UINT64_MAX}};
    chain.balance[1] = max;
    struct exec_tx tx = pool_tx(1, 1, 0, 0, 10);
    tx.fee_cap = max;
    tx.fee_cap.w[3] >>= 20;
    cr_assert_eq(give(&tx, 1), NODE_MEMPOOL_OK);
    tx.hash = pool_hash(2);
    tx.fee_cap = tx.tip_cap = max; /* more, but a tenth above it the old tip is fine */
    cr_assert_eq(give(&tx, 1), NODE_MEMPOOL_FUNDS);
}

Test(mempool, replacement_is_judged_without_the_one_it_replaces)
{
    chain.balance[1] = exec_u256_of(2u * 2100000u);
    cr_assert_eq(add(1, 0, 100, 10), NODE_MEMPOOL_OK);
    cr_assert_eq(add(1, 0, 200, 20), NODE_MEMPOOL_OK);
    cr_assert_eq(add(1, 0, 220, 22), NODE_MEMPOOL_FUNDS);
    cr_assert(has(2));
}

/* ---- gaps */

Test(mempool, gap_holds_back_until_it_is_filled)
{
    cr_assert_eq(add(1, 0, 100, 10), NODE_MEMPOOL_OK);
    cr_assert_eq(add(1, 2, 100, 10), NODE_MEMPOOL_QUEUED);
    cr_assert_eq(add(1, 3, 100, 10), NODE_MEMPOOL_QUEUED);
    cr_assert_eq(next(1), 1);
    struct node_mempool_want w = want_all(7);
    TAKES(&w, 1);
    cr_assert_eq(stats().queued, 2);
    cr_assert_eq(add(1, 1, 100, 10), NODE_MEMPOOL_OK);
    cr_assert_eq(next(1), 4);
    cr_assert_eq(stats().queued, 0);
    cr_assert(found(3).executable);
    TAKES(&w, 1, 4, 2, 3);
}

Test(mempool, the_chain_fills_a_gap_as_well)
{
    cr_assert_eq(add(1, 1, 100, 10), NODE_MEMPOOL_QUEUED);
    chain.nonce[1] = 1; /* through another node */
    settle(77, 99, 1);
    cr_assert(found(1).executable);
    cr_assert_eq(next(1), 2);
}

Test(mempool, unaffordable_successor_of_a_replacement_waits)
{
    chain.balance[1] = exec_u256_of(2u * 2100000u);
    cr_assert_eq(add(1, 0, 100, 10), NODE_MEMPOOL_OK);
    cr_assert_eq(add(1, 1, 100, 10), NODE_MEMPOOL_OK);
    cr_assert_eq(add(1, 0, 110, 11), NODE_MEMPOOL_OK);
    cr_assert(has(2));
    cr_assert_not(found(2).executable);
    cr_assert_eq(next(1), 1);
}

/* ---- take */

Test(mempool, best_tip_first_and_first_come_among_equals)
{
    add(1, 0, 100, 10);
    add(2, 0, 100, 12);
    add(3, 0, 100, 10);
    add(4, 0, 19, 15); /* 12 are left above a base fee of 7 */
    struct node_mempool_want w = want_all(7);
    TAKES(&w, 2, 4, 1, 3);
    w = want_all(15); /* 4 are left */
    TAKES(&w, 2, 1, 3, 4);
    w.count = 2;
    TAKES(&w, 2, 1);
    w.count = 0;
    TAKES(&w, 0);
}

Test(mempool, replaced_one_comes_anew)
{
    add(1, 0, 100, 10);
    add(2, 0, 100, 11);
    add(1, 0, 110, 11);
    struct node_mempool_want w = want_all(7);
    TAKES(&w, 2, 3);
}

Test(mempool, fee_cap_below_the_base_fee_waits_with_what_follows)
{
    add(1, 0, 20, 10);
    add(1, 1, 100, 90);
    add(2, 0, 100, 1);
    struct node_mempool_want w = want_all(21);
    TAKES(&w, 3);
    w = want_all(20);
    TAKES(&w, 3, 1, 2);
}

Test(mempool, a_tip_below_what_leaders_ask_waits_until_they_ask_less)
{
    add(1, 0, 100, 9);
    add(1, 1, 100, 90);
    add(2, 0, 16, 15); /* 9 are left above a base fee of 7 */
    add(3, 0, 100, 10);
    struct node_mempool_want w = want_all(7);
    node_mempool_set_tip_min(pool, 10, 0);
    TAKES(&w, 4);
    node_mempool_set_tip_min(pool, 0, 0);
    TAKES(&w, 4, 1, 2, 3);
}

Test(mempool, a_sender_ends_where_the_base_fee_is_too_high)
{
    add(1, 0, 100, 10);
    add(1, 1, 20, 10);
    add(1, 2, 100, 10);
    struct node_mempool_want w = want_all(50);
    TAKES(&w, 1);
}

static uint64_t cost(void *self, uint64_t raw_bytes, uint64_t gas_limit)
{
    return *(uint64_t *)self * raw_bytes + gas_limit;
}

Test(mempool, budgets_of_gas_bytes_and_native)
{
    struct exec_tx big = pool_tx(++number, 1, 0, 100, 50);
    big.gas_limit = 100000;
    cr_assert_eq(give(&big, 1), NODE_MEMPOOL_OK);
    add(1, 1, 100, 50);
    add(2, 0, 100, 10);
    struct node_mempool_want w = want_all(7);
    w.gas = 99999; /* the first does not fit, and its successor does not jump it */
    TAKES(&w, 3);
    w.gas = 121000;
    TAKES(&w, 1, 2);
    w = want_all(7);
    w.bytes = 207; /* 100 and 4 each */
    TAKES(&w, 1);
    w.bytes = 208;
    TAKES(&w, 1, 2);
    w = want_all(7);
    uint64_t per_byte = 1000;
    w.cost = cost;
    w.cost_self = &per_byte;
    w.native = 200000 + 121000;
    TAKES(&w, 1, 2);
    w.native--;
    TAKES(&w, 1);
    w.native = 199999;
    TAKES(&w, 3);
}

Test(mempool, tips_beyond_64_bits_are_ordered)
{
    for (uint32_t i = 0; i < 3; i++) {
        struct exec_u256 tip = {{i == 1 ? 9 : i, 1, 0, 0}};
        struct exec_tx tx = pool_tx(++number, i, 0, 0, 0);
        tx.tip_cap = tx.fee_cap = tip;
        tx.fee_cap.w[1]++;
        chain.balance[i] = (struct exec_u256){{0, 0, 1, 0}};
        cr_assert_eq(give(&tx, 1), NODE_MEMPOOL_OK);
    }
    struct node_mempool_want w = want_all(7);
    TAKES(&w, 2, 3, 1);
    w.base_fee = (struct exec_u256){{5, 2, 0, 0}};
    TAKES(&w, 2);
}

/* ---- full */

Test(mempool, full_pool_drops_who_pays_least_newest_among_equals)
{
    reopen(3, 1u << 20);
    add(1, 0, 100, 10);
    add(2, 0, 100, 10);
    add(3, 0, 100, 12);
    cr_assert_eq(add(4, 0, 100, 10), NODE_MEMPOOL_UNDERPRICED);
    cr_assert_eq(stats().evicted, 0);
    cr_assert_eq(add(4, 0, 100, 11), NODE_MEMPOOL_OK);
    cr_assert(has(1) && !has(2) && has(3));
    cr_assert_eq(add(5, 0, 100, 11), NODE_MEMPOOL_OK);
    cr_assert(!has(1) && has(3));
    cr_assert_eq(stats().evicted, 2);
    cr_assert_eq(stats().txs, 3);
}

Test(mempool, full_pool_drops_the_newest_queued_before_executable_ones)
{
    reopen(3, 1u << 20);
    add(1, 1, 500, 400);
    add(2, 1, 500, 400);
    add(3, 0, 100, 10);
    cr_assert_eq(add(4, 0, 100, 9), NODE_MEMPOOL_OK); /* it can run, at whatever price */
    cr_assert(has(1) && !has(2) && has(3));
}

Test(mempool, queued_one_never_displaces_an_executable_one)
{
    reopen(3, 1u << 20);
    add(1, 0, 100, 10);
    add(2, 0, 100, 10);
    add(3, 1, 100, 10);
    cr_assert_eq(add(4, 1, 900, 10), NODE_MEMPOOL_UNDERPRICED); /* pays the same */
    cr_assert_eq(add(4, 1, 900, 11), NODE_MEMPOOL_QUEUED);
    cr_assert(has(1) && has(2) && !has(3));
    cr_assert_eq(add(5, 0, 900, 20), NODE_MEMPOOL_OK);
    cr_assert_eq(add(6, 1, 900, 800), NODE_MEMPOOL_UNDERPRICED); /* only executable ones left */
    cr_assert(has(1) && has(2));
}

Test(mempool, own_predecessor_makes_no_room)
{
    reopen(2, 1u << 20);
    add(1, 0, 100, 10);
    add(1, 1, 100, 11);
    cr_assert_eq(add(1, 2, 100, 90), NODE_MEMPOOL_UNDERPRICED);
    cr_assert(has(1) && has(2));
    cr_assert_eq(add(2, 0, 100, 90), NODE_MEMPOOL_OK); /* for another, they do */
    cr_assert(!has(1) && has(2));
    cr_assert_not(found(2).executable);
    cr_assert_eq(next(1), 0);
}

Test(mempool, replacement_needs_no_room_of_count)
{
    reopen(2, 1u << 20);
    add(1, 0, 100, 10);
    add(2, 0, 100, 90);
    cr_assert_eq(add(1, 0, 110, 11), NODE_MEMPOOL_OK);
    cr_assert_eq(stats().evicted, 0);
}

Test(mempool, bytes_are_bounded_and_a_refused_one_displaces_nobody)
{
    uint64_t one = 100 + NODE_MEMPOOL_TX_BYTES;
    static uint8_t raw[2000];
    reopen(100, 3 * one);
    add(1, 0, 100, 10);
    add(2, 0, 100, 20);
    add(3, 0, 100, 30);
    struct exec_tx tx = pool_tx(++number, 4, 0, 100, 25);
    struct td_bytes big = {raw, (size_t)(2 * one - NODE_MEMPOOL_TX_BYTES + 1)};
    cr_assert_eq(node_mempool_add(pool, &tx, big, 1), NODE_MEMPOOL_UNDERPRICED);
    cr_assert(has(1) && has(2) && has(3));
    struct node_mempool_want w = want_all(7);
    TAKES(&w, 3, 2, 1); /* as before */
    big.len--;          /* exactly two */
    cr_assert_eq(node_mempool_add(pool, &tx, big, 1), NODE_MEMPOOL_OK);
    cr_assert(!has(1) && !has(2) && has(3) && has(4));
    cr_assert_eq(stats().bytes, 3 * one);
    TAKES(&w, 3, 4);
}

Test(mempool, larger_than_the_pool_is_refused)
{
    reopen(100, NODE_MEMPOOL_TX_BYTES + 99);
    cr_assert_eq(add(1, 0, 100, 10), NODE_MEMPOOL_UNDERPRICED);
    reopen(0, 1u << 20);
    cr_assert_eq(add(1, 0, 100, 10), NODE_MEMPOOL_UNDERPRICED);
    cr_assert_eq(stats().senders, 0);
}

Test(mempool, full_pool_drops_first_what_the_base_fee_has_left_behind)
{
    const struct exec_u256 base_fee = exec_u256_of(100);
    reopen(2, 1u << 20);
    add(1, 0, 200, 1);
    add(2, 0, 99, 90);
    node_mempool_set_base_fee(pool, &base_fee, 1);
    cr_expect_eq(add(3, 0, 200, 1), NODE_MEMPOOL_OK);
    cr_expect(has(1) && !has(2));
    cr_expect_eq(add(4, 0, 99, 99), NODE_MEMPOOL_UNDERPRICED);
}

static void add_saved(void *ctx, struct td_bytes raw)
{
    uint32_t *count = ctx;
    cr_expect_eq(raw.ptr[0], (*count)++);
}

Test(mempool, the_journal_lists_a_replacement_before_its_successors)
{
    char path[] = "/tmp/tandem-journal-XXXXXX";
    uint32_t count = 0;
    uint64_t damaged;
    for (uint8_t i = 0; i < 4; i++) {
        const uint8_t raw[2] = {i % 3u, i};
        struct exec_tx tx = pool_tx(0, 1, raw[0], 100u * (i + 1u), i + 1u);
        td_keccak256(&tx.hash, raw, sizeof raw);
        cr_assert_eq(node_mempool_add(pool, &tx, td_bytes_of(raw, sizeof raw), 1), NODE_MEMPOOL_OK);
    }
    cr_assert_eq(close(mkstemp(path)), 0);
    cr_expect_eq(node_mempool_journal_write(pool, path), 0);
    cr_expect_eq(node_mempool_journal_read(path, &damaged, add_saved, &count), 0);
    cr_expect_eq(count, 3);
    unlink(path);
}

/* ---- holds */

Test(mempool, held_ones_are_not_taken_but_counted)
{
    add(1, 0, 100, 10);
    add(1, 1, 100, 10);
    add(2, 0, 100, 5);
    hold(1001, 1);
    hold(1001, 1); /* harmless */
    cr_assert(found(1).held && found(1).executable);
    cr_assert_eq(stats().held, 1);
    cr_assert_eq(next(1), 2);
    struct node_mempool_want w = want_all(7);
    TAKES(&w, 2, 3); /* what follows the held one can be in the next block */
    release(1001);
    release(1001);
    cr_assert_not(found(1).held);
    TAKES(&w, 1, 2, 3);
}

Test(mempool, paused_takes_nothing_new_and_gives_what_it_has)
{
    struct node_mempool_want w = want_all(7);
    add(1, 0, 100, 10);
    node_mempool_pause(pool, true);
    cr_assert_eq(add(2, 0, 900, 90), NODE_MEMPOOL_PAUSED);
    TAKES(&w, 1);
    node_mempool_pause(pool, false);
    cr_assert_eq(add(2, 0, 900, 90), NODE_MEMPOOL_OK);
}

Test(mempool, held_one_is_neither_replaced_nor_evicted_nor_expired)
{
    reopen(2, 1u << 20);
    add(1, 0, 100, 10);
    add(2, 1, 100, 10);
    hold(1001, 1);
    hold(1002, 2);
    cr_assert_eq(add(1, 0, 900, 90), NODE_MEMPOOL_HELD);
    cr_assert_eq(add(3, 0, 900, 90), NODE_MEMPOOL_UNDERPRICED);
    node_mempool_expire(pool, 100 * HOUR);
    cr_assert(has(1) && has(2));
    release(1002);
    cr_assert_eq(add(3, 0, 900, 90), NODE_MEMPOOL_OK);
    cr_assert(has(1) && !has(2));
}

Test(mempool, two_blocks_hold_one_transaction)
{
    add(1, 0, 100, 10);
    hold(1001, 1);
    hold(1002, 1);
    release(1001);
    cr_assert(found(1).held);
    release(1002);
    cr_assert_not(found(1).held);
}

Test(mempool, hash_held_before_it_comes_is_held_at_once)
{
    hold(1001, 1);
    cr_assert_eq(add(1, 0, 100, 10), NODE_MEMPOOL_OK);
    cr_assert(found(1).held);
    struct node_mempool_want w = want_all(7);
    TAKES(&w, 0);
    release(1001);
    TAKES(&w, 1);
    hold(1002, 2);
    release(1002);
    add(2, 0, 100, 10);
    cr_assert_not(found(2).held);
}

Test(mempool, held_behind_a_gap_counts_as_pending)
{
    add(1, 1, 100, 10); /* nonce 0 is in the block, too, and not known here */
    add(1, 2, 100, 10);
    hold(1001, 1);
    cr_assert_eq(next(1), 3);
    struct node_mempool_want w = want_all(7);
    TAKES(&w, 0);
}

Test(mempool, settled_transactions_leave_and_free_their_block)
{
    add(1, 0, 100, 10);
    add(1, 1, 100, 10);
    hold(1001, 1);
    chain.nonce[1] = 1;
    settle(1001, 1, 1);
    cr_assert(!has(1) && has(2));
    cr_assert_eq(stats().held, 0);
    cr_assert_eq(stats().txs, 1);
    struct node_mempool_want w = want_all(7);
    TAKES(&w, 2);
    chain.nonce[1] = 2;
    settle(1002, 2, 1); /* never held */
    cr_assert_eq(stats().txs, 0);
    cr_assert_eq(stats().bytes, 0);
    cr_assert_eq(stats().senders, 0);
    cr_assert_eq(next(1), 2);
}

Test(mempool, settled_one_that_another_block_holds_too)
{
    add(1, 0, 100, 10);
    hold(1001, 1);
    hold(1002, 1);
    settle(1001, 1, 1); /* skipped there: the nonce is as it was */
    cr_assert_not(has(1));
    struct exec_tx tx = pool_tx(1, 1, 0, 100, 10);
    cr_assert_eq(give(&tx, 1), NODE_MEMPOOL_OK);
    cr_assert(found(1).held);
    release(1002);
    cr_assert_not(found(1).held);
}

Test(mempool, settle_drops_used_nonces_and_what_cannot_be_paid)
{
    for (uint64_t n = 0; n < 4; n++)
        cr_assert_eq(add(1, n, 100, 10), NODE_MEMPOOL_OK);
    chain.nonce[1] = 1; /* nonce 0 was another's */
    chain.balance[1] = exec_u256_of(2u * 2100000u);
    settle(1001, 99, 1);
    cr_assert(!has(1) && has(2) && has(3) && !has(4));
    cr_assert_eq(stats().executable, 2);
}

Test(mempool, settle_keeps_what_fits_behind_what_does_not)
{
    cr_assert_eq(add(1, 0, 100, 10), NODE_MEMPOOL_OK);
    cr_assert_eq(add(1, 1, 1000, 10), NODE_MEMPOOL_OK);
    cr_assert_eq(add(1, 2, 100, 10), NODE_MEMPOOL_OK);
    chain.balance[1] = exec_u256_of(2u * 2100000u);
    settle(1001, 99, 1);
    cr_assert(has(1) && !has(2) && has(3));
    cr_assert_not(found(3).executable);
}

Test(mempool, executed_but_not_settled_stays_until_then)
{
    add(1, 0, 100, 10);
    hold(1001, 1);
    chain.nonce[1] = 1; /* the executor is ahead of the loop */
    cr_assert_eq(add(1, 1, 100, 10), NODE_MEMPOOL_OK);
    cr_assert(has(1));
    cr_assert_eq(next(1), 2);
    struct node_mempool_want w = want_all(7);
    TAKES(&w, 2);
    release(1001); /* it will not settle: the nonce is used up all the same */
    cr_assert(!has(1) && has(2));
}

Test(mempool, more_blocks_than_are_remembered_free_the_oldest)
{
    add(1, 0, 100, 10);
    hold(1000, 1);
    for (uint64_t b = 1; b < 32; b++)
        hold(1000 + b, 500 + b);
    cr_assert(found(1).held);
    hold(2000, 700);
    cr_assert_not(found(1).held);
}

Test(mempool, block_of_an_impossible_size_is_not_held)
{
    static struct td_hash many[16385];
    struct td_hash block = pool_hash(1000);
    add(1, 0, 100, 10);
    many[0] = pool_hash(1);
    node_mempool_hold(pool, &block, many, 16385);
    cr_assert_not(found(1).held);
    node_mempool_hold(pool, &block, many, 16384);
    cr_assert(found(1).held);
}

/* ---- time, and a walk */

Test(mempool, queued_ones_expire_and_executable_ones_do_not)
{
    add(1, 0, 100, 10);
    add(2, 1, 100, 10);
    struct exec_tx tx = pool_tx(++number, 3, 1, 100, 10);
    cr_assert_eq(give(&tx, HOUR), NODE_MEMPOOL_QUEUED);
    node_mempool_expire(pool, 3 * HOUR + 1);
    cr_assert_eq(stats().expired, 0);
    node_mempool_expire(pool, 3 * HOUR + 2);
    cr_assert(has(1) && !has(2) && has(3));
    node_mempool_expire(pool, 9 * HOUR);
    cr_assert(has(1) && !has(3));
    cr_assert_eq(stats().expired, 2);
}

struct walk {
    uint64_t nonces[8];
    uint32_t count, stop;
};

static bool step(void *ctx, const struct node_mempool_tx *tx)
{
    struct walk *w = ctx;
    w->nonces[w->count++] = tx->nonce;
    return w->count < w->stop;
}

Test(mempool, walk_goes_by_nonce_and_stops_when_told)
{
    struct walk w = {.stop = 8}, short_walk = {.stop = 2};
    add(1, 2, 100, 10);
    add(1, 0, 100, 10);
    add(1, 1, 100, 10);
    node_mempool_each(pool, step, &w);
    cr_assert_eq(w.count, 3);
    for (uint64_t n = 0; n < 3; n++)
        cr_assert_eq(w.nonces[n], n);
    node_mempool_each(pool, step, &short_walk);
    cr_assert_eq(short_walk.count, 2);
}

/* It would be skipped by every block, for free, and use up what the others need. */
Test(mempool, refuses_what_no_block_has_native_units_for)
{
    struct node_mempool_options o = defaults();
    o.block_native = 4800000;
    o.tx_native_max = 2700000;
    o.native_per_gas = 100;
    node_mempool_free(pool);
    open_pool(&o);
    struct exec_tx tx = pool_tx(++number, 0, 0, 10, 1);
    tx.gas_limit = 1000000;
    tx.auth_count = 34;
    cr_expect_eq(give(&tx, 1), NODE_MEMPOOL_GAS);
    tx.auth_count = 33;
    cr_expect_eq(give(&tx, 1), NODE_MEMPOOL_OK);
}

/* ---- protocol version 2 */

static enum node_mempool_verdict add_with_limit(uint32_t sender, uint64_t nonce, uint64_t gas_limit)
{
    struct exec_tx tx = pool_tx(++number, sender, nonce, 10, 1);
    tx.gas_limit = gas_limit;
    return give(&tx, 1);
}

static enum node_mempool_verdict add_with_size(uint32_t sender, size_t bytes, size_t data_bytes)
{
    static const uint8_t raw[TD_TX_BYTES_MAX_V2 + 1u];
    struct exec_tx tx = pool_tx(++number, sender, 0, 10, 1);
    tx.data = td_bytes_of(raw, data_bytes);
    return node_mempool_add(pool, &tx, td_bytes_of(raw, bytes), 1);
}

/* [P-17.1] */
Test(mempool, caps_follow_the_version_and_refusals_name_them)
{
    cr_expect_eq(add_with_size(0, TD_TX_BYTES_MAX + 1u, 0), NODE_MEMPOOL_SIZE);
    cr_expect_eq(add_with_size(0, TD_TX_BYTES_MAX, 0), NODE_MEMPOOL_OK);
    cr_expect_eq(node_mempool_upgrade(pool, 2), 0);
    cr_expect_eq(add_with_size(1, TD_TX_BYTES_MAX_V2 + 1u, 0), NODE_MEMPOOL_SIZE);
    cr_expect_eq(add_with_size(1, TD_TX_BYTES_MAX_V2, TD_TX_DATA_BYTES_MAX + 1u),
                 NODE_MEMPOOL_SIZE);
    cr_expect_eq(add_with_size(1, TD_TX_BYTES_MAX_V2, TD_TX_DATA_BYTES_MAX), NODE_MEMPOOL_OK);
    cr_expect_eq(add_with_limit(2, 0, EXEC_TX_GAS_MAX + 1u), NODE_MEMPOOL_GAS_CAP);
    cr_expect_eq(add_with_limit(2, 0, EXEC_TX_GAS_MAX), NODE_MEMPOOL_OK);
    cr_expect_not_null(strstr(node_mempool_text(NODE_MEMPOOL_GAS_CAP), "16777216"));
    cr_expect_not_null(strstr(node_mempool_text(NODE_MEMPOOL_SIZE), "135168"));
}

Test(mempool, what_no_payload_holds_is_refused)
{
    struct node_mempool_options o = defaults();
    o.version = 2;
    o.payload_bytes = TD_TX_BYTES_MAX;
    teardown();
    open_pool(&o);
    cr_expect_eq(add_with_size(0, TD_TX_BYTES_MAX - 3u, 0), NODE_MEMPOOL_SIZE);
    cr_expect_eq(add_with_size(0, TD_TX_BYTES_MAX - 4u, 0), NODE_MEMPOOL_OK);
}

Test(mempool, an_upgrade_drops_what_is_above_the_new_cap)
{
    cr_assert_eq(add_with_limit(1, 0, EXEC_TX_GAS_MAX), NODE_MEMPOOL_OK);
    cr_assert_eq(add_with_limit(1, 1, EXEC_TX_GAS_MAX + 1u), NODE_MEMPOOL_OK);
    cr_assert_eq(add_with_limit(1, 2, 21000), NODE_MEMPOOL_OK);
    cr_assert_eq(add_with_limit(2, 0, EXEC_TX_GAS_MAX + 1u), NODE_MEMPOOL_OK);
    cr_assert_eq(add_with_limit(3, 0, EXEC_TX_GAS_MAX + 1u), NODE_MEMPOOL_OK);
    hold(100, 5);
    cr_expect_eq(node_mempool_upgrade(pool, 1), 0);
    cr_expect_eq(node_mempool_upgrade(pool, 2), 2);
    cr_expect(has(1) && !has(2) && !has(4) && has(5));
    cr_expect(!found(3).executable, "its predecessor is gone");
    cr_expect_eq(stats().senders, 2);
}

/* [P-17.2] */
Test(mempool, booking_takes_a_transaction_whose_whole_limit_fits_behind_what_is_booked)
{
    struct node_mempool_booking booking = {NODE_MEMPOOL_RATIO_ONE / 4u, 0};
    struct node_mempool_want w = want_all(7);
    w.booking = &booking;
    add_with_limit(1, 0, 1000000); /* booked at 250,000 */
    add_with_limit(2, 0, 40000);   /* at its intrinsic gas */
    add_with_limit(3, 0, 2000000);
    w.gas = 250000 + 21000 + 2000000;
    TAKES(&w, 1, 2, 3);
    w.gas--;
    TAKES(&w, 1, 2);
}

Test(mempool, booking_keeps_no_units_free)
{
    struct node_mempool_booking booking = {NODE_MEMPOOL_RATIO_ONE, 4u * NODE_MEMPOOL_RATIO_ONE};
    struct node_mempool_want w = want_all(7);
    w.booking = &booking;
    add_with_limit(1, 0, 21000);
    add_with_limit(2, 0, EXEC_TX_GAS_MAX);
    add_with_limit(3, 0, 21000);
    w.native = 84001;
    TAKES(&w, 1, 2);
    w.native = 84000;
    TAKES(&w, 1);
}

Test(mempool, a_sender_waits_behind_a_held_successor_of_one_that_came_back)
{
    for (uint64_t nonce = 0; nonce < 3; nonce++)
        add(1, nonce, 10, 1);
    hold(100, 1);
    hold(101, 2);
    struct node_mempool_want w = want_all(7);
    TAKES(&w, 3);
    release(100);
    TAKES(&w, 1);
}

Test(mempool, an_unreadable_account_keeps_what_was_known)
{
    cr_assert_eq(add(1, 0, 10, 1), NODE_MEMPOOL_OK);
    hold(1, 1);
    chain.unreadable = true;
    cr_expect_eq(add(1, 1, 10, 1), NODE_MEMPOOL_UNREADABLE);
    release(1);
    cr_expect(found(1).executable);
    cr_expect_eq(next(1), 1);
}
