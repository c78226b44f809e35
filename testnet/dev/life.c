/* A chain's beginning, and the ways back: snapshots, rollbacks and resets. */
#include <stdlib.h>
#include <string.h>

#include "base/core/trie.h"
#include "base/host/secret.h"
#include "executor/volition.h"
#include "testnet/dev/dev_internal.h"

/* ---- the beginning */

static struct exec_u256 funds(void)
{
    struct exec_u256 wei = exec_u256_of(UINT64_C(1000000000000000000)), ether = exec_u256_of(10000);
    exec_u256_mul(&wei, &wei, &ether);
    return wei;
}

static enum td_error put_predeploy(struct dev_chain *c, const struct node_genesis_account *a)
{
    const struct exec_account account = {.nonce = a->nonce, .balance = a->balance};
    enum td_error err = dev_chain_put_account(c, &a->addr, account, &a->code);
    for (uint32_t i = 0; i < a->slot_count && err == TD_OK; i++)
        err = dev_chain_put_slot(c, &a->addr, &a->slots[i].slot, &a->slots[i].value);
    return err;
}

static enum td_error put_first_state(struct dev *d, struct dev_chain *c)
{
    struct dev_view view = {c, 0};
    const struct exec_reader reader = dev_view_reader(&view);
    td_arena_reset(&d->work);
    void *region = td_arena_get(&d->work, exec_state_footprint(), 64);
    if (region == NULL)
        return TD_E_NOSPACE;
    struct exec_state *state = exec_state_init(region, &d->work, &reader);
    exec_state_tx_begin(state);
    exec_genesis_put(state);
    for (uint32_t i = 0; i < d->account_count; i++)
        exec_state_set_balance(state, &d->accounts[i], &c->funds);
    exec_state_tx_end(state);
    exec_off_factory_put(state);
    enum td_error err = dev_chain_put_state(c, state);
    for (uint32_t i = 0; i < d->predeploys.count && err == TD_OK; i++)
        err = put_predeploy(c, &d->predeploys.accounts[i]);
    return err;
}

/* The chosen protocol version is active from the start, with its off-chain storage open. */
static struct dev_record genesis_record(const struct dev *d, const struct node_genesis *g)
{
    static const struct exec_bloom NO_LOGS;
    const uint64_t ts_ms = 1000u * (d->timestamp != DEV_NOW ? d->timestamp : dev_system_time());
    struct dev_record r = {
        .block = {.header = {.ts_ms = ts_ms},
                  .execution = {.transactions_root = TD_TRIE_EMPTY_ROOT},
                  .executed = true,
                  .exec = {.result = {.receipts_root = TD_TRIE_EMPTY_ROOT}},
                  .base_fee = g->base_fee},
        .after = {.ts_ms = ts_ms, .base_fee = g->base_fee, .off_open = true},
        .setting = {.coinbase = g->params.fee_vault, .gas_limit = g->params.gas_limit}};
    bft_header_set_version(&r.block.header, d->version);
    bft_header_hash(&r.block.hash, &r.block.header);
    exec_cursor_start_v2(&r.after, g->native_target, g->data_target);
    while (exec_cursor_version(&r.after) < d->version)
        exec_cursor_upgrade(&r.after, &g->params);
    dev_record_seal(&r, &NO_LOGS);
    return r;
}

/* Its PREVRANDAO is given, since the forked chain does not serve the parent's consensus hash. */
static struct dev_record fork_record(const struct dev_fork *f)
{
    return (struct dev_record){.block = f->block,
                               .after = f->cursor,
                               .setting = {.coinbase = f->params.fee_vault,
                                           .gas_limit = f->params.gas_limit,
                                           .has_randao = true,
                                           .randao = f->randao},
                               .last = f->cursor.number};
}

/* Fills *c and *g, which are zeroed. */
static enum td_error make_chain(struct dev *d, struct dev_chain *c, struct node_genesis *g,
                                const struct dev_origin *origin)
{
    node_genesis_defaults(g);
    *c = (struct dev_chain){.forked = origin->url != NULL,
                            .funded = d->accounts,
                            .funded_count = d->account_count,
                            .funds = funds()};
    if (c->forked && !dev_fork_init(&c->fork, origin->url, origin->height))
        return TD_E_IO;
    if (c->forked)
        g->params = c->fork.params;
    const struct dev_record first = c->forked ? fork_record(&c->fork) : genesis_record(d, g);
    snprintf(g->name, sizeof g->name, "dev");
    g->development = true;
    g->version = exec_cursor_version(&first.after);
    g->chain_id = g->params.chain_id = d->chain_id != 0 ? d->chain_id : g->params.chain_id;
    /* A fee that a test has set to zero stays there; any other stops falling at 7 wei anyway. */
    g->params.base_fee_min = exec_u256_of(0);
    exec_cursor_commit(&g->state_commitment, &first.after);
    struct node_block block;
    enum td_error err = dev_chain_add(c, &first);
    if (err == TD_OK)
        err = dev_chain_block(c, 0, NULL, &block);
    if (err == TD_OK)
        g->genesis_hash = block.hash;
    return err == TD_OK && !c->forked ? put_first_state(d, c) : err;
}

static void forget_snapshots(struct dev *d, uint32_t kept)
{
    while (d->snapshot_count > kept)
        free(d->snapshots[--d->snapshot_count].pool.items);
}

void dev_stop(struct dev *d)
{
    forget_snapshots(d, 0);
    free(d->snapshots);
    free(d->impersonated);
    node_mempool_free(d->pool);
    dev_chain_reset(&d->chain);
    d->snapshots = NULL;
    d->impersonated = NULL;
    d->impersonated_count = 0;
    d->pool = NULL;
}

bool dev_restart(struct dev *d, const struct dev_origin *origin, char why[DEV_WHY_BYTES])
{
    struct dev_chain chain = {.count = 0};
    struct node_genesis *g = calloc(1, sizeof *g);
    struct node_mempool *pool = dev_pool_new(d);
    const enum td_error err =
        g == NULL || pool == NULL ? TD_E_NOMEM : make_chain(d, &chain, g, origin);
    if (err != TD_OK) {
        snprintf(why, DEV_WHY_BYTES, "%s", err == TD_E_IO ? chain.fork.why : td_error_text(err));
        dev_chain_reset(&chain);
        node_mempool_free(pool);
        free(g);
        return false;
    }
    chain.fork.waited_ns += d->chain.fork.waited_ns; /* the backend's clock must not jump */
    dev_stop(d);
    d->chain = chain;
    d->pool = pool;
    d->genesis = *g;
    free(g);
    td_secret_random(d->instance.b, TD_HASH_BYTES);
    d->plan = (struct dev_plan){.setting = chain.records[0].setting,
                                .ahead = (int64_t)dev_head_time(d) - (int64_t)dev_system_time(),
                                .pinned = DEV_NOW,
                                .interval = DEV_NOW};
    d->plan.setting.has_randao = false;
    dev_plan_changed(d);
    if (d->rpc != NULL)
        node_rpc_rewind(d->rpc, 0, dev_chain_head(&d->chain));
    return true;
}

/* ---- going back */

static struct exec_u256 *next_base_fee(const struct dev *d)
{
    return &d->chain.records[d->chain.count - 1u].after.base_fee;
}

void dev_plan_changed(struct dev *d)
{
    d->genesis.params.fee_vault = d->plan.setting.coinbase;
    d->genesis.params.gas_limit = d->plan.setting.gas_limit;
    node_mempool_set_base_fee(d->pool, next_base_fee(d), 0);
}

enum td_error dev_snapshot(struct dev *d, uint64_t *id)
{
    struct dev_snapshot *all = realloc(d->snapshots, (d->snapshot_count + 1u) * sizeof *all);
    if (all == NULL)
        return TD_E_NOMEM;
    d->snapshots = all;
    *id = ++d->snapshots_taken;
    all[d->snapshot_count] = (struct dev_snapshot){.id = *id,
                                                   .height = dev_chain_head(&d->chain),
                                                   .changes = d->chain.changes.count,
                                                   .base_fee = *next_base_fee(d),
                                                   .plan = d->plan,
                                                   .taken_s = dev_system_time()};
    const enum td_error err = dev_pool_save(d, &all[d->snapshot_count].pool);
    d->snapshot_count += err == TD_OK ? 1u : 0u;
    return err;
}

static void after_revert(struct dev *d, const struct dev_txs *pool)
{
    const uint64_t head = dev_chain_head(&d->chain);
    dev_plan_changed(d);
    dev_pool_restore(d, pool);
    node_rpc_rewind(d->rpc, head, head);
}

bool dev_revert(struct dev *d, uint64_t id)
{
    uint32_t i = 0;
    while (i < d->snapshot_count && d->snapshots[i].id != id)
        i++;
    if (i == d->snapshot_count)
        return false;
    const struct dev_snapshot *s = &d->snapshots[i];
    dev_chain_cut(&d->chain, s->height, s->changes);
    *next_base_fee(d) = s->base_fee;
    d->plan = s->plan;
    d->plan.ahead -= (int64_t)dev_system_time() - (int64_t)s->taken_s;
    after_revert(d, &s->pool);
    forget_snapshots(d, i);
    return true;
}

enum td_error dev_rollback(struct dev *d, uint64_t height)
{
    struct dev_txs pool;
    const enum td_error err = dev_pool_save(d, &pool);
    if (err != TD_OK)
        return err;
    while (d->snapshot_count > 0 && d->snapshots[d->snapshot_count - 1u].height > height)
        forget_snapshots(d, d->snapshot_count - 1u);
    dev_chain_cut(&d->chain, height, d->chain.changes.count);
    d->plan.ahead = (int64_t)dev_head_time(d) - (int64_t)dev_system_time();
    after_revert(d, &pool);
    free(pool.items);
    return TD_OK;
}
