/* Blocks.  Their transactions run by exec_tx_apply, as a real block's do.  The loop around it is
 * not exec_block, which takes a sender only from a signature and ends with a state tree. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/core/trie.h"
#include "chain/blocks/record.h"
#include "executor/block/costs.h"
#include "executor/evm/code.h"
#include "executor/system.h"
#include "executor/volition.h"
#include "node/rpc/evm/recover.h"
#include "testnet/dev/dev_internal.h"

/* ---- time */

uint64_t dev_system_time(void)
{
    const struct td_clock clock = td_clock_system();
    return td_clock_wall_ms(&clock) / 1000u;
}

uint64_t dev_head_time(const struct dev *d)
{
    return dev_chain_cursor(&d->chain, dev_chain_head(&d->chain)).ts_ms / 1000u;
}

uint64_t dev_next_time(const struct dev *d)
{
    const uint64_t head = dev_head_time(d);
    const int64_t clock = (int64_t)dev_system_time() + d->plan.ahead;
    const uint64_t time = d->plan.pinned != DEV_NOW     ? d->plan.pinned
                          : d->plan.interval != DEV_NOW ? head + d->plan.interval
                          : clock > (int64_t)head       ? (uint64_t)clock
                                                        : head + 1u;
    return time < DEV_NUMBER_MAX ? time : DEV_NUMBER_MAX;
}

/* The clock goes on from the newest block, so that increaseTime counts from there. */
static void follow_head(struct dev *d)
{
    const int64_t ahead = (int64_t)dev_head_time(d) - (int64_t)dev_system_time();
    if (d->plan.pinned != DEV_NOW || ahead > d->plan.ahead)
        d->plan.ahead = ahead;
    d->plan.pinned = DEV_NOW;
    d->plan.setting.has_randao = false;
}

/* ---- impersonation */

/* As long as a real signature, which its gas depends on.  r names the sender, so that the same
 * fields of two senders have two hashes. */
void dev_impersonate(struct exec_tx *tx)
{
    uint8_t word[32];
    memset(word, 0x11, sizeof word);
    exec_u256_from_be(&tx->s, word, sizeof word);
    memcpy(word + sizeof word - TD_ADDR_BYTES, tx->sender.b, TD_ADDR_BYTES);
    exec_u256_from_be(&tx->r, word, sizeof word);
    tx->y_parity = 0;
}

static bool is_impersonated(const struct exec_tx *tx)
{
    struct exec_tx marked = *tx;
    dev_impersonate(&marked);
    return exec_u256_eq(&marked.r, &tx->r) && exec_u256_eq(&marked.s, &tx->s);
}

/* ---- running transactions */

struct run {
    struct dev *d;
    struct dev_view before;
    struct exec_cursor cursor; /* before */
    struct exec_state_history history;
    struct exec_code_cache codes;
    struct exec_vm vm;
    struct exec_result *out;
};

void dev_setting_apply(const struct dev_setting *setting, struct exec_block_env *env)
{
    env->coinbase = setting->coinbase;
    env->gas_limit = setting->gas_limit;
    if (setting->has_randao)
        env->prev_randao = setting->randao;
}

static bool ring_slot(void *self, const struct exec_u256 *slot, struct exec_u256 *out,
                      enum td_error *err)
{
    const struct run *r = self;
    return dev_chain_ring_slot(r->before.chain, r->before.number + 1u, slot, out, err);
}

/* For up to `count` transactions after block `parent`; *r must then stay where it is. */
static enum td_error begin(struct run *r, uint64_t parent, uint64_t time,
                           const struct dev_setting *setting, uint32_t count)
{
    struct dev *d = r->d;
    r->before = (struct dev_view){&d->chain, parent};
    r->cursor = dev_chain_cursor(&d->chain, parent);
    const struct exec_reader reader = dev_view_reader(&r->before);
    td_arena_reset(&d->work);
    void *region = td_arena_get(&d->work, exec_state_footprint(), 64);
    *r->out =
        (struct exec_result){.txs = TD_ARENA_NEW(&d->work, struct exec_tx_result, count + 1u)};
    if (region == NULL || r->out->txs == NULL)
        return TD_E_NOSPACE;
    r->out->state = exec_state_init(region, &d->work, &reader);
    r->history = (struct exec_state_history){&EXEC_HISTORY_ADDRESS, r, ring_slot};
    exec_state_set_history(r->out->state, &r->history);
    exec_call_env_next(&r->out->env, &d->genesis.params, &r->cursor, time * 1000u);
    dev_setting_apply(setting, &r->out->env);
    exec_code_cache_init(&r->codes, &d->work);
    r->vm = (struct exec_vm){
        .state = r->out->state, .block = &r->out->env, .arena = &d->frames, .codes = &r->codes};
    return TD_OK;
}

static enum exec_tx_verdict apply(struct run *r, const struct exec_tx *tx, struct exec_receipt *out)
{
    const uint64_t gas_left = r->out->env.gas_limit - r->out->gas_used;
    if (r->out->native_used >= exec_native_threshold(&r->cursor))
        return EXEC_TX_BLOCK_NATIVE;
    if (exec_state_memory(r->out->state) >= EXEC_MEMORY_THRESHOLD)
        return EXEC_TX_BLOCK_MEMORY;
    const enum exec_tx_verdict v = exec_tx_apply(&r->vm, tx, gas_left, UINT64_MAX, out);
    if (v != EXEC_TX_SENDER_NOT_EOA || !is_impersonated(tx))
        return v;
    /* A contract sends.  Its nonce is right, and a call checks its funds. */
    if (exec_u256_cmp(&tx->fee_cap, &r->out->env.base_fee) < 0)
        return EXEC_TX_FEE_CAP_TOO_LOW;
    return tx->gas_limit > gas_left ? EXEC_TX_BLOCK_GAS : exec_tx_call(&r->vm, tx, true, out);
}

/* A transaction that runs joins the result.  It was admitted, so it decodes. */
static enum td_error run_tx(struct run *r, const struct dev_tx *entry,
                            enum exec_tx_verdict *verdict)
{
    struct exec_result *o = r->out;
    struct exec_tx tx;
    td_arena_reset(r->vm.arena);
    const bool decoded = exec_tx_decode(&tx, r->vm.arena, entry->raw, 0) == EXEC_TX_OK;
    TD_ASSERT(decoded);
    tx.sender = entry->sender;
    node_rpc_recover_authorities(&tx, r->d->secp);
    struct exec_tx_result *x = &o->txs[o->tx_count];
    *x =
        (struct exec_tx_result){.payload_index = o->tx_count, .hash = tx.hash, .sender = tx.sender};
    r->vm.reloaded_units = 0;
    *verdict = apply(r, &tx, &x->receipt);
    const enum td_error err = r->vm.err != TD_OK        ? r->vm.err
                              : x->receipt.err != TD_OK ? x->receipt.err
                                                        : exec_state_error(o->state);
    if (err != TD_OK || *verdict != EXEC_TX_OK)
        return err;
    o->tx_count++;
    o->gas_used += x->receipt.gas_used;
    o->native_used += x->receipt.native_used;
    if (td_protocol_has_shared_reads(exec_cursor_version(&r->cursor)))
        o->native_used -= r->vm.reloaded_units;
    o->pubdata_bytes += x->receipt.pubdata_bytes;
    x->receipt.cumulative_gas = o->gas_used;
    return TD_OK;
}

enum td_error dev_replay(struct dev *d, const struct node_block *block,
                         const struct node_rpc_watcher *watcher, struct exec_result *result)
{
    const uint64_t height = block->header.height;
    struct run r = {.d = d, .out = result};
    enum td_error err = begin(&r, height - 1u, block->header.ts_ms / 1000u,
                              &dev_chain_record(&d->chain, height)->setting, block->payload_count);
    for (uint32_t i = 0; err == TD_OK && i < block->payload_count; i++) {
        const struct dev_tx tx = {block->receipts[i].sender, block->payload[i]};
        enum exec_tx_verdict verdict;
        r.vm.tracer = watcher->next(watcher->self, i, &result->state);
        err = node_rpc_state_late(watcher->before) ? TD_E_LIMIT : run_tx(&r, &tx, &verdict);
    }
    if (err == TD_OK)
        (void)watcher->next(watcher->self, block->payload_count, &result->state);
    return err;
}

/* ---- making a block */

struct making {
    struct exec_result result;
    struct td_bytes *payload; /* [result.tx_count], views of the pool */
    struct td_hash *leaving;  /* those that ran, and those that never can */
    uint32_t leaving_count;
    const struct td_hash *sent; /* or NULL */
    enum exec_tx_verdict verdict;
};

static enum td_error fill(struct run *r, struct making *m, uint64_t time)
{
    struct dev *d = r->d;
    const uint64_t head = dev_chain_head(&d->chain);
    /* Test tools ask for all the gas that there is, so what fits is found by running. */
    const struct node_mempool_want want = {.base_fee = dev_chain_cursor(&d->chain, head).base_fee,
                                           .gas = UINT64_MAX,
                                           .native = UINT64_MAX,
                                           .bytes = TD_PAYLOAD_BYTES_MAX,
                                           .count = DEV_POOL_TXS};
    const uint32_t count = node_mempool_take(d->pool, &want, d->taken);
    enum td_error err = begin(r, head, time, &d->plan.setting, count);
    m->payload = TD_ARENA_NEW(&d->work, struct td_bytes, count + 1u);
    m->leaving = TD_ARENA_NEW(&d->work, struct td_hash, count + 1u);
    m->leaving_count = 0;
    if (m->payload == NULL || m->leaving == NULL)
        return TD_E_NOSPACE;
    for (uint32_t i = 0; i < count && err == TD_OK; i++) {
        const struct node_mempool_tx *tx = &d->taken[i];
        enum exec_tx_verdict verdict;
        m->payload[m->result.tx_count] = tx->raw;
        err = run_tx(r, &(struct dev_tx){tx->sender, tx->raw}, &verdict);
        if (exec_tx_may_run_later(verdict))
            continue;
        m->leaving[m->leaving_count++] = tx->hash;
        if (m->sent != NULL && td_hash_eq(m->sent, &tx->hash))
            m->verdict = verdict;
    }
    return err;
}

/* Copies payload, hashes and receipts into one allocation. */
static enum td_error copy_txs(struct dev_record *out, const struct making *m)
{
    const uint32_t count = m->result.tx_count;
    const size_t receipt_bytes = node_receipts_bytes(&m->result, count);
    if (count == 0)
        return TD_OK;
    struct td_bytes *payload = out->memory =
        malloc(count * (sizeof *payload + 2u * sizeof(struct td_hash)) + receipt_bytes +
               node_payload_bytes(m->payload, count));
    if (payload == NULL)
        return TD_E_NOMEM;
    struct td_hash *hashes = (struct td_hash *)(payload + count), *scratch = hashes + count;
    uint8_t *at = (uint8_t *)(scratch + count);
    for (uint32_t i = 0; i < count; at += payload[i++].len) {
        payload[i] =
            td_bytes_of(memcpy(at, m->payload[i].ptr, m->payload[i].len), m->payload[i].len);
        hashes[i] = m->result.txs[i].hash;
    }
    node_receipts_encode(at, &m->result, count);
    out->receipts = td_bytes_of(at, receipt_bytes);
    out->hashes = hashes;
    out->block.payload = payload;
    out->block.payload_count = out->block.header.tx_count = count;
    out->block.header.payload_bytes = (uint32_t)node_payload_bytes(payload, count);
    bft_payload_root(&out->block.header.payload_root, scratch, hashes, count,
                     m->result.env.upgrades + 1u);
    return TD_OK;
}

static void advance(struct dev_record *record, const struct run *r)
{
    const struct exec_result *o = r->out;
    const struct exec_usage used = {o->gas_used, o->native_used + EXEC_NATIVE_V2_BLOCK,
                                    o->pubdata_bytes + EXEC_PUBDATA_V2_BLOCK_BYTES};
    struct exec_cursor *c = &record->after;
    *c = r->cursor;
    c->number = record->last;
    c->ts_ms = record->block.header.ts_ms;
    exec_fee_advance(c, &r->d->genesis.params, &used);
}

static enum td_error keep(const struct run *r, const struct making *m)
{
    struct dev *d = r->d;
    const struct exec_result *o = &m->result;
    const uint32_t changes = d->chain.changes.count;
    struct dev_record record = {
        .block = {.header = {.epoch = r->cursor.epoch,
                             .round = o->env.number,
                             .height = o->env.number,
                             .prev_hash = r->cursor.block_hash,
                             .ts_ms = o->env.timestamp * 1000u},
                  .execution = {.parent_hash = *exec_cursor_hash(&r->cursor)},
                  .executed = true,
                  .gas_used = o->gas_used,
                  .native_used = o->native_used,
                  .base_fee = o->env.base_fee},
        .setting = d->plan.setting,
        .last = o->env.number};
    struct exec_bloom bloom;
    enum td_error err = exec_receipts_root(&record.block.exec.result.receipts_root, &bloom, o,
                                           o->tx_count, &d->work);
    if (err == TD_OK)
        err = td_trie_list_root(&record.block.execution.transactions_root, m->payload, o->tx_count,
                                &d->work);
    if (err == TD_OK)
        err = copy_txs(&record, m);
    if (err != TD_OK)
        return err;
    bft_header_set_version(&record.block.header, exec_cursor_version(&r->cursor));
    bft_header_hash(&record.block.hash, &record.block.header);
    advance(&record, r);
    dev_record_seal(&record, &bloom);
    err = dev_chain_add(&d->chain, &record);
    if (err == TD_OK)
        err = dev_chain_put_state(&d->chain, o->state);
    if (err != TD_OK)
        dev_chain_cut(&d->chain, r->before.number, changes);
    return err;
}

static void print_txs(const struct exec_result *o)
{
    for (uint32_t i = 0; i < o->tx_count; i++) {
        const struct exec_receipt *receipt = &o->txs[i].receipt;
        char hash[TD_HASH_TEXT_BYTES];
        td_hash_print(hash, &o->txs[i].hash);
        printf("block %" PRIu64 "  %s  %" PRIu64 " gas  %s\n", o->env.number, hash,
               receipt->gas_used, exec_status_text(receipt->status));
    }
    (void)fflush(stdout);
}

static void announce(struct dev *d)
{
    follow_head(d);
    dev_plan_changed(d);
    node_rpc_block(d->rpc, dev_chain_head(&d->chain));
}

/* Without `empty`, there is a block only if a transaction runs. */
static enum td_error mine_block(struct dev *d, struct making *m, uint64_t time, bool empty)
{
    static const struct td_hash NO_BLOCK;
    struct run r = {.d = d, .out = &m->result};
    enum td_error err = fill(&r, m, time);
    const bool kept = err == TD_OK && (empty || m->result.tx_count > 0);
    if (kept)
        err = keep(&r, m);
    if (err != TD_OK)
        return err;
    node_mempool_settle(d->pool, &NO_BLOCK, m->leaving, m->leaving_count, NULL, 0, 0);
    for (uint32_t i = 0; i < exec_state_account_count(m->result.state); i++)
        dev_pool_review(d, &exec_state_account_at(m->result.state, i)->addr);
    if (!d->quiet)
        print_txs(&m->result);
    if (kept)
        announce(d);
    return TD_OK;
}

enum td_error dev_mine_pool(struct dev *d, const struct td_hash *sent,
                            enum exec_tx_verdict *verdict)
{
    struct making m = {.sent = sent};
    enum td_error err;
    do {
        err = mine_block(d, &m, dev_next_time(d), false);
    } while (err == TD_OK && m.leaving_count > 0);
    *verdict = m.verdict;
    return err;
}

enum td_error dev_mine_tentatively(struct dev *d)
{
    struct making m = {.sent = NULL};
    struct run r = {.d = d, .out = &m.result};
    const enum td_error err = fill(&r, &m, dev_next_time(d));
    return err == TD_OK && m.result.tx_count > 0 ? keep(&r, &m) : err;
}

/* Whether all blocks after this one would be like it. */
static bool is_steady(const struct dev_record *r)
{
    return r->block.payload_count == 0 && !r->setting.has_randao &&
           exec_u256_eq(&r->block.base_fee, &r->after.base_fee) && r->after.native_excess == 0 &&
           r->after.data_excess == 0;
}

enum td_error dev_mine(struct dev *d, uint64_t count, uint64_t time, uint64_t step)
{
    struct making m = {.sent = NULL};
    for (uint64_t left = count; left > 0; left--, time += step) {
        enum td_error err = mine_block(d, &m, time, true);
        if (err != TD_OK)
            return err;
        if (left <= 2u || !is_steady(&d->chain.records[d->chain.count - 1u]))
            continue;
        /* It stands for all but the last, which has a record for the next base fee to be set in. */
        err = dev_chain_repeat(&d->chain, left - 2u, step * 1000u);
        if (err != TD_OK)
            return err;
        time += (left - 2u) * step;
        left = 2;
    }
    return TD_OK;
}
