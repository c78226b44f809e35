/* node/mempool/arrival.h: first come, first served.  Transactions are numbered as they are made,
 * and a block is the string of their numbers. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/mempool/arrival.h"
#include "tests/node/mempool_fixture.h"

#define POOL_TXS 48u
#define BLOCK_GAS 30000000u
#define LARGE_GAS (UINT64_C(1) << 24)
#define MS UINT64_C(1000000)
#define MARGIN (500 * MS)

static struct pool_chain chain;
static struct node_mempool *pool;
static struct node_mempool_want want;
static struct node_mempool_tx taken[POOL_TXS];
static uint64_t number, now;

static void set_base_fee(uint64_t wei)
{
    want.base_fee = exec_u256_of(wei);
    node_mempool_set_base_fee(pool, &want.base_fee, now);
}

static void setup(void)
{
    for (uint32_t i = 0; i < POOL_SENDERS; i++)
        chain.balance[i] = exec_u256_of(UINT64_MAX);
    pool = node_mempool_new(&(struct node_mempool_options){.max_txs = POOL_TXS,
                                                           .per_account = 8,
                                                           .max_bytes = 1u << 20,
                                                           .block_gas = BLOCK_GAS,
                                                           .version = 2,
                                                           .base_fee_min = {{7}},
                                                           .by_arrival = true,
                                                           .accounts_self = &chain,
                                                           .account = pool_account});
    cr_assert_not_null(pool);
    want = (struct node_mempool_want){
        .gas = BLOCK_GAS, .native = UINT64_MAX, .bytes = 1u << 20, .count = POOL_TXS};
    set_base_fee(50);
}

static void teardown(void)
{
    node_mempool_free(pool);
}

TestSuite(arrival, .init = setup, .fini = teardown);

struct offer {
    uint32_t sender;
    uint64_t nonce, fee, tip, gas, stamp; /* fee 0: 100; gas 0: 21,000 */
};

static enum node_mempool_verdict offer(struct offer o)
{
    uint8_t raw[sizeof number];
    struct exec_tx tx = pool_tx(++number, o.sender, o.nonce, o.fee == 0 ? 100 : o.fee, o.tip);
    tx.gas_limit = o.gas == 0 ? tx.gas_limit : o.gas;
    memcpy(raw, &number, sizeof raw);
    return node_mempool_add_stamped(pool, &tx, td_bytes_of(raw, sizeof raw), o.stamp, now);
}
#define ADD(...) offer((struct offer){.sender = __VA_ARGS__})

static uint32_t take(void)
{
    want.now_ns = now;
    return node_mempool_take(pool, &want, taken);
}

static const char *block(void)
{
    static char text[4u * POOL_TXS];
    size_t len = 0;
    text[0] = '\0';
    for (uint32_t i = 0, count = take(); i < count; i++) {
        uint64_t n;
        memcpy(&n, taken[i].raw.ptr, sizeof n);
        len += (size_t)snprintf(text + len, sizeof text - len, "%s%u", i ? " " : "", (unsigned)n);
    }
    return text;
}

/* Execute the first `count` that were taken. */
static void execute(uint32_t count)
{
    struct td_hash hashes[POOL_TXS];
    struct td_addr senders[POOL_TXS];
    for (uint32_t i = 0; i < count; i++) {
        hashes[i] = taken[i].hash;
        senders[i] = taken[i].sender;
        chain.nonce[pool_sender(&senders[i])]++;
    }
    node_mempool_settle(pool, &(struct td_hash){{1}}, hashes, count, senders, count, now);
}

Test(arrival, a_higher_tip_does_not_overtake)
{
    ADD(1, .tip = 0);
    ADD(2, .tip = 50);
    ADD(1, .nonce = 1, .tip = 20);
    ADD(3, .tip = 40);
    cr_expect_str_eq(block(), "1 2 3 4");
}

Test(arrival, a_replacement_loses_its_place_and_so_do_its_successors)
{
    ADD(1);
    ADD(1, .nonce = 1);
    ADD(2);
    cr_assert_eq(ADD(1, .fee = 200, .tip = 9), NODE_MEMPOOL_OK);
    ADD(3);
    cr_expect_str_eq(block(), "3 4 2 5");
}

Test(arrival, a_place_behind_a_gap_is_not_reserved)
{
    cr_assert_eq(ADD(1, .nonce = 1), NODE_MEMPOOL_QUEUED);
    cr_assert_eq(ADD(2, .nonce = 1), NODE_MEMPOOL_QUEUED);
    ADD(3);
    ADD(1);
    chain.nonce[2] = 1; /* a block has closed that gap */
    const struct td_addr sender = pool_addr(2);
    node_mempool_settle(pool, &(struct td_hash){{1}}, NULL, 0, &sender, 1, now);
    cr_expect_str_eq(block(), "3 4 1 2");
}

Test(arrival, a_place_is_not_reserved_with_a_low_fee_cap)
{
    cr_assert_eq(ADD(1, .fee = 40), NODE_MEMPOOL_QUEUED);
    ADD(2, .fee = 60);
    ADD(3);
    const struct td_addr sender = pool_addr(1);
    cr_expect_eq(node_mempool_nonce(pool, &sender), 1, "a wallet would replace it by accident");
    set_base_fee(41);
    cr_expect_str_eq(block(), "2 3");
    set_base_fee(61);
    cr_expect_str_eq(block(), "3");
    set_base_fee(40);
    ADD(4);
    cr_expect_str_eq(block(), "3 1 2 4");
}

Test(arrival, a_place_is_not_reserved_without_the_balance)
{
    ADD(1);
    ADD(2);
    chain.balance[1] = exec_u256_of(0);
    cr_assert_eq(ADD(1, .nonce = 1), NODE_MEMPOOL_FUNDS);
    cr_expect_str_eq(block(), "2");
    chain.balance[1] = exec_u256_of(UINT64_MAX);
    ADD(1, .nonce = 1);
    cr_expect_str_eq(block(), "2 1 4");
}

Test(arrival, a_large_transaction_is_not_starved)
{
    ADD(1, .gas = LARGE_GAS);
    ADD(2, .gas = LARGE_GAS);
    ADD(3);
    cr_expect_str_eq(block(), "1");
    execute(1);
    cr_expect_str_eq(block(), "2 3");
}

Test(arrival, inflated_gas_limits_block_nobody)
{
    const struct node_mempool_booking recent = {NODE_MEMPOOL_RATIO_ONE / 512u,
                                                4u * NODE_MEMPOOL_RATIO_ONE};
    want.booking = &recent;
    for (uint32_t sender = 1; sender <= 4; sender++)
        ADD(sender, .gas = LARGE_GAS);
    ADD(5);
    cr_expect_str_eq(block(), "1 2 3 4 5");
}

Test(arrival, one_that_a_block_skips_keeps_its_stamp)
{
    const struct td_hash hashes[] = {pool_hash(1), pool_hash(2)};
    ADD(1);
    ADD(2);
    cr_assert_eq(take(), 2);
    node_mempool_hold(pool, &(struct td_hash){{1}}, hashes, 2);
    ADD(3);
    execute(1);
    cr_expect_str_eq(block(), "2 3");
}

Test(arrival, a_full_pool_evicts_what_cannot_execute_and_then_refuses)
{
    for (uint32_t i = 0; i < POOL_TXS; i++)
        cr_assert_eq(ADD(i, .nonce = i % 2u, .fee = i % 2u ? 1000 : 49, .tip = 49),
                     NODE_MEMPOOL_QUEUED);
    cr_expect_eq(ADD(99, .nonce = 1, .fee = 5000, .tip = 5000), NODE_MEMPOOL_FULL);
    for (uint32_t i = 0; i < POOL_TXS; i++)
        cr_assert_eq(ADD(100 + i), NODE_MEMPOOL_OK);
    cr_expect_eq(ADD(200, .fee = 5000, .tip = 5000), NODE_MEMPOOL_FULL);
    cr_expect_eq(take(), POOL_TXS);
    cr_expect_eq(ADD(100, .fee = 200, .tip = 1), NODE_MEMPOOL_OK, "a replacement needs no room");
}

Test(arrival, slow_recovery_does_not_reorder)
{
    const uint64_t slow = node_mempool_reserve(pool, 1, now);
    const uint64_t quick = node_mempool_reserve(pool, 2, now);
    ADD(1, .nonce = 1, .stamp = quick);
    ADD(2, .stamp = quick + 1u);
    node_mempool_admitted(pool, quick);
    cr_expect_str_eq(block(), "");
    cr_expect(node_mempool_expects(pool, now));
    ADD(1, .stamp = slow);
    node_mempool_admitted(pool, slow);
    cr_expect_str_eq(block(), "3 1 2");
}

Test(arrival, a_reservation_holds_others_back_for_a_bounded_time)
{
    ADD(1);
    for (uint32_t i = 0; i < 10000; i++) /* more than are remembered */
        (void)node_mempool_reserve(pool, 1000, now);
    ADD(2);
    now += NODE_MEMPOOL_RESERVATION_NS - 1u;
    cr_expect_str_eq(block(), "1");
    now++;
    cr_expect_str_eq(block(), "1 2");
}

Test(arrival, a_stamp_is_void_once_its_reservation_has_expired)
{
    const uint64_t old = node_mempool_reserve(pool, 2, now);
    now += MS;
    const uint64_t young = node_mempool_reserve(pool, 2, now);
    ADD(1);
    now += NODE_MEMPOOL_RESERVATION_NS - MS;
    ADD(2, .stamp = old);
    ADD(3, .stamp = young + 1u);
    node_mempool_admitted(pool, young);
    node_mempool_admitted(pool, node_mempool_reserve(pool, 1, now)); /* forgets both */
    ADD(4, .stamp = old + 1u);
    cr_expect_str_eq(block(), "3 1 2 4");
}

Test(arrival, a_gas_budget_ends_the_block_but_admits_any_first_transaction)
{
    ADD(1, .gas = LARGE_GAS);
    ADD(2);
    want.gas_budget = 1;
    cr_expect_str_eq(block(), "1");
    want.gas_budget = LARGE_GAS + 1u;
    cr_expect_str_eq(block(), "1 2");
}

static uint32_t inversions(const char *numbers)
{
    struct td_hash hashes[8];
    uint32_t count = 0;
    for (; numbers[count] != '\0'; count++)
        hashes[count] = pool_hash((uint64_t)(numbers[count] - '0'));
    return node_mempool_inversions(pool, hashes, count, now, MARGIN);
}

/* Transaction 2 comes exactly the margin after 1, and 3 later; 9 is unknown here. */
static void three_in_a_row(void)
{
    ADD(1);
    now += MARGIN;
    ADD(2);
    now++;
    ADD(3);
}

Test(arrival, neither_order_nor_a_close_race_nor_a_backlog_is_an_inversion)
{
    three_in_a_row();
    now += 10u * MARGIN;
    cr_expect_eq(inversions("21"), 0);
}

Test(arrival, overtaking_within_a_block_is_counted)
{
    three_in_a_row();
    cr_expect_eq(inversions("321"), 1);
}

Test(arrival, overtaking_one_that_is_left_out_is_counted)
{
    three_in_a_row();
    cr_expect_eq(inversions("923"), 2);
}

Test(arrival, one_that_cannot_execute_or_was_skipped_is_not_overtaken)
{
    ADD(1, .nonce = 1);
    ADD(2, .fee = 49);
    ADD(3);
    cr_expect_eq(inversions("3"), 0);
    now += 2u * MARGIN;
    ADD(4);
    cr_expect_eq(inversions("4"), 0);
}

/* ---- the invariant */

struct queue {
    struct node_mempool_tx txs[POOL_TXS];
    uint32_t count;
};

static bool enqueue(void *ctx, const struct node_mempool_tx *tx)
{
    struct queue *q = ctx;
    if (tx->executable)
        q->txs[q->count++] = *tx;
    return true;
}

static int by_stamp(const void *a, const void *b)
{
    const struct node_mempool_tx *x = a, *y = b;
    return x->arrival != y->arrival ? (x->arrival > y->arrival) - (x->arrival < y->arrival)
                                    : (x->nonce > y->nonce) - (x->nonce < y->nonce);
}

static uint32_t below(uint32_t bound)
{
    static uint64_t state = 1;
    state = state * UINT64_C(6364136223846793005) + 1u;
    return (uint32_t)(state >> 33) % bound;
}

Test(arrival, a_block_is_a_prefix_of_the_executable_queue)
{
    uint32_t total = 0, cut = 0;
    for (uint32_t step = 0; step < 20000; step++) {
        const uint32_t sender = below(12), kind = below(16);
        const uint64_t nonce = chain.nonce[sender] + below(4), fee = 30u + below(90);
        const uint64_t gas = below(3) == 0 ? LARGE_GAS : 0;
        struct queue q = {.count = 0};
        if (kind == 0)
            set_base_fee(30u + below(50));
        else
            ADD(sender, .nonce = nonce, .fee = fee, .tip = below(30), .gas = gas);
        const uint32_t count = take();
        uint64_t used = 0;
        node_mempool_each(pool, enqueue, &q);
        qsort(q.txs, q.count, sizeof *q.txs, by_stamp);
        if (count > q.count)
            cr_assert_fail("step %u: more than are executable", step);
        for (uint32_t i = 0; i < count; i++) {
            if (!td_hash_eq(&taken[i].hash, &q.txs[i].hash))
                cr_assert_fail("step %u, transaction %u", step, i);
            used += taken[i].gas_limit;
        }
        if (count < q.count && used + q.txs[count].gas_limit <= BLOCK_GAS)
            cr_assert_fail("step %u: the next one has room", step);
        cut += count < q.count;
        if (kind == 1) {
            execute(count);
            total += count;
        }
    }
    cr_expect(total > 1000 && cut > 1000, "%u executed, %u blocks full", total, cut);
}

/* ---- a sender's account that another thread has read */

static enum node_mempool_verdict offer_as_read(uint64_t nonce, uint64_t balance, uint64_t height,
                                               uint64_t executed)
{
    const struct node_mempool_sender read = {.height = height, .balance = exec_u256_of(balance)};
    node_mempool_offer_sender(pool, &read, executed);
    const enum node_mempool_verdict v = offer((struct offer){.sender = 1, .nonce = nonce});
    node_mempool_offer_sender(pool, NULL, 0);
    return v;
}

Test(arrival, an_offered_account_is_read_again_only_if_that_can_tell_something_new)
{
    const uint64_t cost = UINT64_C(100) * 21000;
    const struct td_addr sender = pool_addr(1);
    chain.balance[1] = exec_u256_of(0);
    cr_expect_eq(offer_as_read(0, cost, 4, 5), NODE_MEMPOOL_FUNDS, "block 5 has spent it");
    cr_expect_eq(chain.asked, 1);
    chain.balance[1] = exec_u256_of(2u * cost);
    cr_expect_eq(offer_as_read(0, 2u * cost, 6, 6), NODE_MEMPOOL_OK);
    cr_expect_eq(offer_as_read(1, 0, 5, 6), NODE_MEMPOOL_OK, "the pool's record is newer");
    cr_expect_eq(offer_as_read(2, 2u * cost, 6, 6), NODE_MEMPOOL_FUNDS);
    cr_expect_eq(chain.asked, 1);
    chain.balance[1] = exec_u256_of(3u * cost);
    cr_expect_eq(offer_as_read(2, 3u * cost, 7, 7), NODE_MEMPOOL_OK, "block 7 is not settled");
    chain.balance[1] = exec_u256_of(3u * cost + 1u);
    node_mempool_settle(pool, &(struct td_hash){{8}}, NULL, 0, &sender, 1, now);
    cr_expect_eq(offer_as_read(3, 9u * cost, 3, 8), NODE_MEMPOOL_FUNDS, "it was rich long ago");
}
