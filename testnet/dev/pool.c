/* The node's mempool, with what tests do to it. */
#include <stdlib.h>
#include <string.h>

#include "testnet/dev/dev_internal.h"

#define POOL_BYTES ((uint64_t)256 << 20)

static const struct td_hash NO_BLOCK;

static bool account(void *self, const struct td_addr *addr, uint64_t *nonce,
                    struct exec_u256 *balance)
{
    struct dev *d = self;
    struct dev_view view = {&d->chain, dev_chain_head(&d->chain)};
    struct exec_account found;
    if (dev_view_reader(&view).account(&view, addr, &found) != TD_OK)
        return false;
    *nonce = found.nonce;
    *balance = found.balance;
    return true;
}

struct node_mempool *dev_pool_new(struct dev *d)
{
    return node_mempool_new(&(struct node_mempool_options){.max_txs = DEV_POOL_TXS,
                                                           .per_account = DEV_POOL_TXS,
                                                           .max_bytes = POOL_BYTES,
                                                           .block_gas = DEV_NUMBER_MAX,
                                                           .version = EXEC_VERSION_MAX,
                                                           .accounts_self = d,
                                                           .account = account});
}

enum node_mempool_verdict dev_submit(void *dev, const struct exec_tx *tx, struct td_bytes raw)
{
    struct dev *d = dev;
    const struct exec_cursor cursor = dev_chain_cursor(&d->chain, dev_chain_head(&d->chain));
    enum exec_tx_verdict verdict = EXEC_TX_FEE_CAP_TOO_LOW;
    enum node_mempool_verdict v = NODE_MEMPOOL_UNDERPRICED;
    /* With automine no block would come for it to wait for. */
    if (!d->automine || exec_u256_cmp(&tx->fee_cap, &cursor.base_fee) >= 0) {
        v = node_mempool_add(d->pool, tx, raw, 0);
        if (v != NODE_MEMPOOL_OK && v != NODE_MEMPOOL_QUEUED)
            return v;
        node_rpc_pending(d->rpc, &tx->hash);
        verdict = EXEC_TX_OK;
        const enum td_error err = d->automine ? dev_mine_pool(d, &tx->hash, &verdict) : TD_OK;
        /* If a later one failed, this one has its receipt. */
        if (err != TD_OK && dev_pool_drop(d, &tx->hash, NULL) > 0)
            node_rpc_fail_error(d->call, err, "block");
    }
    if (verdict != EXEC_TX_OK)
        node_rpc_fail(d->call, NODE_RPC_SERVER, "%s", exec_tx_verdict_text(verdict));
    return v;
}

void dev_pool_review(struct dev *d, const struct td_addr *addr)
{
    node_mempool_settle(d->pool, &NO_BLOCK, NULL, 0, addr, 1, 0);
}

/* ---- all of it */

struct listing {
    struct node_mempool_tx *txs;
    uint32_t count;
    size_t bytes;
};

static bool list_one(void *ctx, const struct node_mempool_tx *tx)
{
    struct listing *l = ctx;
    l->txs[l->count++] = *tx;
    l->bytes += tx->raw.len;
    return l->count < DEV_POOL_TXS;
}

static int by_arrival(const void *a, const void *b)
{
    const struct node_mempool_tx *x = a, *y = b;
    return (x->arrival > y->arrival) - (x->arrival < y->arrival);
}

/* Into d->taken. */
static struct listing list(const struct dev *d)
{
    struct listing l = {.txs = d->taken};
    node_mempool_each(d->pool, list_one, &l);
    qsort(l.txs, l.count, sizeof *l.txs, by_arrival);
    return l;
}

uint32_t dev_pool_drop(struct dev *d, const struct td_hash *hash, const struct td_addr *sender)
{
    const struct listing l = list(d);
    uint32_t dropped = 0;
    for (uint32_t i = l.count; i > 0; i--) {
        const struct node_mempool_tx *tx = &l.txs[i - 1u];
        if ((hash != NULL && !td_hash_eq(hash, &tx->hash)) ||
            (sender != NULL && !td_addr_eq(sender, &tx->sender)))
            continue;
        node_mempool_settle(d->pool, &NO_BLOCK, &tx->hash, 1, NULL, 0, 0);
        dropped++;
    }
    return dropped;
}

enum td_error dev_pool_save(const struct dev *d, struct dev_txs *out)
{
    const struct listing l = list(d);
    *out = (struct dev_txs){.count = l.count};
    if (l.count == 0)
        return TD_OK;
    out->items = malloc(l.count * sizeof *out->items + l.bytes);
    if (out->items == NULL)
        return TD_E_NOMEM;
    uint8_t *at = (uint8_t *)(out->items + l.count);
    for (uint32_t i = 0; i < l.count; at += l.txs[i++].raw.len) {
        const struct td_bytes raw = l.txs[i].raw;
        out->items[i] =
            (struct dev_tx){l.txs[i].sender, td_bytes_of(memcpy(at, raw.ptr, raw.len), raw.len)};
    }
    return TD_OK;
}

void dev_pool_restore(struct dev *d, const struct dev_txs *saved)
{
    (void)dev_pool_drop(d, NULL, NULL);
    for (uint32_t i = 0; i < saved->count; i++) {
        struct exec_tx tx;
        td_arena_reset(&d->frames);
        if (exec_tx_decode(&tx, &d->frames, saved->items[i].raw, 0) != EXEC_TX_OK)
            continue;
        tx.sender = saved->items[i].sender;
        (void)node_mempool_add(d->pool, &tx, saved->items[i].raw, 0);
    }
}
