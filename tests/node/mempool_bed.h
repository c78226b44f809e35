/* One pool in tip order for each test, and short ways to fill and question it.  Transactions are
 * numbered from 1 as they are made. */
#pragma once

#include <criterion/criterion.h>
#include <string.h>

#include "tests/node/mempool_fixture.h"

#define HOUR UINT64_C(3600000000000)

static struct pool_chain chain;
static struct node_mempool *pool;
static uint64_t number; /* of the last transaction made */

static inline struct node_mempool_options defaults(void)
{
    return (struct node_mempool_options){.max_txs = 100,
                                         .per_account = 8,
                                         .max_bytes = 1u << 20,
                                         .block_gas = 30000000,
                                         .base_fee_min = {{7}},
                                         .accounts_self = &chain,
                                         .account = pool_account,
                                         .has_code = pool_has_code};
}

static inline void open_pool(const struct node_mempool_options *o)
{
    memset(&chain, 0, sizeof chain);
    for (uint32_t i = 0; i < POOL_SENDERS; i++)
        chain.balance[i] = exec_u256_of(UINT64_C(10000000000000000000));
    number = 0;
    pool = node_mempool_new(o);
    cr_assert_not_null(pool);
}

static inline void setup(void)
{
    struct node_mempool_options o = defaults();
    open_pool(&o);
}

static inline void teardown(void)
{
    node_mempool_free(pool);
}

static inline enum node_mempool_verdict give(const struct exec_tx *tx, uint64_t now_ns)
{
    uint8_t raw[100];
    memset(raw, (int)tx->hash.b[0], sizeof raw);
    return node_mempool_add(pool, tx, (struct td_bytes){raw, sizeof raw}, now_ns);
}

static inline enum node_mempool_verdict add(uint32_t sender, uint64_t nonce, uint64_t fee,
                                            uint64_t tip)
{
    struct exec_tx tx = pool_tx(++number, sender, nonce, fee, tip);
    return give(&tx, 1);
}

static inline struct node_mempool_stats stats(void)
{
    struct node_mempool_stats s;
    node_mempool_stats(pool, &s);
    return s;
}

static inline bool has(uint64_t n)
{
    struct td_hash h = pool_hash(n);
    struct node_mempool_tx tx;
    return node_mempool_find(pool, &h, &tx);
}

static inline struct node_mempool_tx found(uint64_t n)
{
    struct td_hash h = pool_hash(n);
    struct node_mempool_tx tx;
    cr_assert(node_mempool_find(pool, &h, &tx), "%llu", (unsigned long long)n);
    return tx;
}

static inline uint64_t next(uint32_t sender)
{
    struct td_addr a = pool_addr(sender);
    return node_mempool_nonce(pool, &a);
}

static inline void hold(uint64_t block, uint64_t n)
{
    struct td_hash b = pool_hash(block), h = pool_hash(n);
    node_mempool_hold(pool, &b, &h, 1);
}

static inline void release(uint64_t block)
{
    struct td_hash b = pool_hash(block);
    node_mempool_release(pool, &b);
}

static inline void settle(uint64_t block, uint64_t n, uint32_t sender)
{
    struct td_hash b = pool_hash(block), h = pool_hash(n);
    struct td_addr a = pool_addr(sender);
    node_mempool_settle(pool, &b, &h, 1, &a, 1, 2);
}

static inline struct node_mempool_want want_all(uint64_t base_fee)
{
    return (struct node_mempool_want){.base_fee = exec_u256_of(base_fee),
                                      .gas = 30000000,
                                      .native = UINT64_MAX,
                                      .bytes = 1u << 20,
                                      .count = 100};
}

/* What take yields, as transaction numbers; ends with 0. */
static inline void expect_take(const struct node_mempool_want *want, const uint64_t *numbers)
{
    static struct node_mempool_tx out[100];
    uint32_t got = node_mempool_take(pool, want, out), i = 0;
    for (; numbers[i] != 0; i++) {
        struct td_hash h = pool_hash(numbers[i]);
        cr_assert_lt(i, got, "%u came, not %llu", got, (unsigned long long)numbers[i]);
        cr_assert(td_hash_eq(&out[i].hash, &h), "place %u is not %llu", i,
                  (unsigned long long)numbers[i]);
    }
    cr_assert_eq(got, i);
}
#define TAKES(want, ...) expect_take((want), (const uint64_t[]){__VA_ARGS__, 0})

static inline void reopen(uint32_t max_txs, uint64_t max_bytes)
{
    struct node_mempool_options o = defaults();
    o.max_txs = max_txs;
    o.max_bytes = max_bytes;
    node_mempool_free(pool);
    open_pool(&o);
}
