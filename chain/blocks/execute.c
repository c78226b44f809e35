#define _POSIX_C_SOURCE 200809L /* pthread_rwlock_t */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/keccak.h"
#include "base/host/clock.h"
#include "chain/batch/archive.h"
#include "chain/blocks/chain_internal.h"
#include "chain/blocks/lookahead.h"
#include "chain/blocks/prepare.h"
#include "chain/blocks/tries.h"
#include "chain/state/damage.h"
#include "executor/control.h"

static enum td_error say(struct node_chain *c, enum td_error err, uint64_t height, const char *what)
{
    snprintf(c->why, sizeof c->why, "block %llu: %s", (unsigned long long)height, what);
    return err;
}

static const char *text_of(enum td_error err)
{
    if (err == TD_E_LIMIT)
        return "the state tree has its 2^32 - 1 leaves; protocol version 2 keeps it below that";
    if (err == TD_E_CORRUPT)
        return "header, payload and state do not fit together: the database is damaged, restore it";
    if (err == TD_E_NOTFOUND)
        return "it reads a block hash from before this node was rebuilt from L1: start from a "
               "snapshot";
    if (err == TD_E_IO)
        return "the state cannot be read, or the folder data/l1 not be written: is the disk full?";
    if (err == TD_E_NOMEM)
        return "the system has no memory left: free some and start again";
    return td_error_text(err);
}

static enum td_error check(const struct node_chain *c, const struct bft_header *h,
                           const struct td_bytes *entries, uint32_t count)
{
    const struct exec_cursor *cursor = &c->ledger.cursor;
    /* The rest, hash of the payload included, is exec_block's. */
    return h->height == cursor->number + 1u && td_hash_eq(&h->prev_hash, &cursor->block_hash) &&
                   !h->filler && h->tx_count == count &&
                   h->payload_bytes == node_payload_bytes(entries, count)
               ? TD_OK
               : TD_E_CORRUPT;
}

/* ---- what it came to */

static void fill_record(const struct node_ledger *l, const struct bft_header *h,
                        struct node_record *out)
{
    const struct exec_result *r = &l->result;
    const struct exec_batch *before = &l->batch;
    *out = (struct node_record){
        .core = {.result = {.height = h->height,
                            .block_hash = r->block_hash,
                            .state_commitment = r->state_commitment,
                            .receipts_root = r->receipts_root,
                            .messages_root = r->messages_root,
                            .da_commitment = r->da_commitment,
                            .priority_hash = l->next_cursor.inbox_acc,
                            .gas_used = r->gas_used}},
        .native_used = r->native_used,
        .base_fee = l->cursor.base_fee,
        .payload_count = h->tx_count,
        .receipt_count = r->tx_count,
    };
    if (td_protocol_has_execution_hash(bft_header_version(h)))
        out->execution = (struct node_execution){r->execution_hash, r->eth.parent_hash,
                                                 r->eth.state_root, r->eth.transactions_root};
    /* Of the batch with this block; what next_batch holds is the next one's if this one ends it. */
    out->core.batch_native = before->native_used + r->native_used;
    out->core.batch_bytes = before->data_bytes + r->data_on.len + r->data_off.len;
    if (r->ends_batch)
        out->core.batch_hash = r->batch_hash;
}

static enum td_error fill_lists(const struct node_ledger *l, struct node_executed *out)
{
    const struct exec_block *b = &l->block;
    const struct exec_result *r = &l->result;
    struct td_hash *hashes = malloc((b->payload_count + 1u) * sizeof *hashes);
    const uint32_t accounts = exec_state_account_count(r->state);
    struct td_addr *changed = malloc((accounts + 1u) * sizeof *changed);
    out->hashes = hashes;
    out->changed = changed;
    if (hashes == NULL || changed == NULL)
        return TD_E_NOMEM;
    for (uint32_t i = 0; i < b->payload_count; i++) {
        struct td_hash *hash = &hashes[out->hash_count];
        if (exec_tx_may_run_later(r->txs[i].verdict))
            continue;
        if (b->payload[i].len > 0 &&
            b->payload[i].ptr[0] == EXEC_TX_DEPOSIT) /* whose result names L1's hash */
            td_keccak256(hash, b->payload[i].ptr, b->payload[i].len);
        else
            *hash = r->txs[i].hash;
        out->hash_count++;
    }
    for (uint32_t i = 0; i < accounts; i++) {
        const struct exec_state_account *a = exec_state_account_at(r->state, i);
        if (node_ledger_account_changed(a))
            changed[out->changed_count++] = a->addr;
    }
    return TD_OK;
}

/* *delta belongs to out->changes. */
static enum td_error fill(const struct node_chain *c, const struct bft_header *h,
                          struct node_executed *out, struct node_state_delta **delta)
{
    const struct node_ledger *l = &c->ledger;
    struct node_record record;
    struct node_closed closed;
    bool ends = l->result.ends_batch && node_closed_of(&closed, l, h);
    fill_record(l, h, &record);
    out->height = h->height;
    out->core = record.core;
    out->execution_hash = l->result.execution_hash;
    out->version = bft_header_version(h);
    out->tx_count = l->result.tx_count;
    out->skipped = l->result.skipped;
    out->gas_used = l->result.gas_used;
    out->native_used = l->result.native_used;
    out->gas_limits = l->result.gas_limits;
    out->native_charged = l->result.native_charged;
    out->time_uncharged = l->result.time_uncharged;
    out->pubdata_bytes = l->result.pubdata_bytes;
    out->base_fee_next = l->next_cursor.base_fee;
    out->batch_first = ends ? closed.first_block : 0;
    enum td_error err = fill_lists(l, out);
    if (err == TD_OK)
        err = node_state_stage(c->state, delta, h->height, &l->witness.update, l->result.state);
    if (err != TD_OK)
        return err;
    out->state_bytes = node_state_delta_bytes(*delta);
    out->changes = node_changes_of_block(l, &record, ends ? &closed : NULL, *delta,
                                         node_chain_is_archive(c), c->lookup.first == 0);
    if (out->changes == NULL)
        node_state_delta_free(*delta);
    return out->changes == NULL ? TD_E_NOMEM : TD_OK;
}

/* *delta stays NULL unless the block changed the off-chain tree. */
static enum td_error fill_off(const struct node_chain *c, struct node_executed *out,
                              struct node_state_delta **delta)
{
    const struct node_ledger *l = &c->ledger;
    if (l->off_witness.diff.len <= EXEC_DIFF_NOTHING_BYTES)
        return TD_OK;
    const enum td_error err =
        node_state_stage(c->off_state, delta, out->height, &l->off_witness.update, l->result.state);
    if (err != TD_OK)
        return err;
    out->state_bytes += node_state_delta_bytes(*delta);
    node_changes_add_off(out->changes, *delta);
    return TD_OK;
}

void node_executed_free(struct node_executed *e)
{
    free((void *)e->hashes);
    free((void *)e->changed);
    node_changes_free(e->changes);
    *e = (struct node_executed){.height = 0};
}

/* ---- the run */

static enum td_error keep(struct node_chain *c, struct node_state_delta *delta,
                          struct node_state_delta *off_delta)
{
    struct node_past_block *before = node_past_of_block(&c->ledger);
    pthread_rwlock_wrlock(&c->lock);
    enum td_error err = node_ledger_keep(&c->ledger);
    if (err == TD_OK) {
        node_state_apply(c->state, delta);
        if (off_delta != NULL)
            node_state_apply(c->off_state, off_delta);
        node_past_add(&c->past, c->ledger.cursor.number, before);
    }
    pthread_rwlock_unlock(&c->lock);
    if (err != TD_OK)
        free(before);
    else
        node_past_journal_add(c);
    return err;
}

/* For L1 and provers: the block, and the batch that it ends. */
static enum td_error archive(struct node_chain *c, const struct bft_header *h, uint32_t start_words,
                             size_t run_words, struct node_executed *out)
{
    const struct node_ledger *l = &c->ledger;
    struct node_archive_batch batch = {.hash = l->result.batch_hash,
                                       .inbox_acc = l->next_cursor.inbox_acc,
                                       .native_used = l->batch.native_used + l->result.native_used};
    const struct node_archive_block block = {
        .native_used = l->result.native_used,
        .start_words = start_words,
        .run = td_bytes_of((const uint8_t *)l->writer.words, 4u * run_words),
        .data = td_bytes_of(l->result.data_on.ptr,
                            l->result.data_on.len +
                                (bft_header_version(h) < 3u ? 0 : l->result.data_off.len))};
    enum td_error err = node_pack_add(&c->pack, out, &block, l->result.ends_batch);
    if (err == TD_OK && l->result.ends_batch && node_closed_of(&batch.closed, l, h)) {
        struct td_writer w;
        td_writer_init(&w, batch.header, sizeof batch.header);
        bft_header_encode(&w, h);
        uint8_t cursor[EXEC_CURSOR_BYTES_MAX];
        const size_t len = exec_cursor_encode(cursor, &l->next_cursor);
        err = node_archive_put_cursor(c->archive, batch.closed.number, td_bytes_of(cursor, len));
        if (err == TD_OK)
            err = node_archive_put_batch(c->archive, &batch);
    }
    return err;
}

static void run_on_pool(void *pool, void (*fn)(void *ctx, size_t index), void *ctx, size_t count)
{
    td_pool_run(pool, fn, ctx, count);
}

/* node_ledger_execute_as, with what other threads have done and can do. */
static enum td_error execute(struct node_chain *c, const struct bft_header *header,
                             struct td_bytes payload, const struct td_bytes *entries,
                             uint32_t count, const struct td_hash *hashes)
{
    struct node_prepared *p = node_lookahead_take(c->lookahead, header->height, payload);
    const struct exec_workers workers = {c->pool, run_on_pool};
    const struct exec_shortcuts shortcuts = {.decoded = p->decoded,
                                             .decoded_count = p->decoded_count,
                                             .workers = &workers,
                                             .receipts_root = node_receipts_root,
                                             .list_root = node_list_root};
    for (uint32_t i = 0; i < p->account_count; i++)
        node_state_expect(c->state, &p->accounts[i]);
    c->recovered = &p->recovered;
    c->ledger.shortcuts = &shortcuts;
    const enum td_error err = node_ledger_execute_as(&c->ledger, header, entries, count, hashes);
    c->ledger.shortcuts = NULL;
    node_lookahead_release(c->lookahead, header->height);
    return err;
}

static enum td_error run(struct node_chain *c, const struct bft_header *header,
                         struct td_bytes payload, const struct td_bytes *entries, uint32_t count,
                         const struct td_hash *hashes, struct node_executed *out)
{
    enum td_error err = check(c, header, entries, count);
    struct node_ledger *l = &c->ledger;
    struct node_state_delta *delta = NULL, *off_delta = NULL;
    size_t start_words = 0, run_words = 0;
    if (err == TD_OK && c->runs)
        err = node_ledger_run_begin(l, NULL, NULL);
    start_words = l->writer.need;
    if (err == TD_OK)
        err = execute(c, header, payload, entries, count, hashes);
    if (err == TD_OK && c->runs)
        err = node_ledger_run_add(l);
    if (err == TD_OK && c->runs)
        err = node_ledger_run_finish(l, &run_words);
    if (err == TD_OK && c->paranoid != NULL)
        err = node_paranoid_check(c, run_words);
    if (err == TD_OK)
        err = fill(c, header, out, &delta);
    if (err == TD_OK)
        err = fill_off(c, out, &off_delta);
    if (err == TD_OK && c->archive != NULL)
        err = archive(c, header, c->runs ? (uint32_t)start_words : 0, run_words, out);
    return err == TD_OK ? keep(c, delta, off_delta) : err;
}

static bool runs_with_off_chain(const struct node_chain *c, const struct bft_header *h,
                                const struct td_bytes *entries, uint32_t count)
{
    struct exec_controls controls = {.closed = bft_header_version(h) < 3u};
    for (uint32_t i = 0; i < count && !controls.closed; i++)
        if (entries[i].len == 0 || entries[i].ptr[0] != EXEC_TX_DEPOSIT)
            (void)exec_controls_take(&controls, entries[i]);
    return controls.opens_off_chain || (c->ledger.cursor.off_open && !h->escape && !h->era_start);
}

enum td_error node_chain_execute(struct node_chain *c, const struct bft_header *header,
                                 struct td_bytes payload, const struct td_hash *hashes,
                                 struct node_executed *out)
{
    const struct td_clock clock = td_clock_system();
    uint64_t begin = td_clock_mono_ns(&clock);
    struct td_bytes entries[TD_TXS_PER_BLOCK_MAX]; /* 256 KiB of the exec thread's stack */
    uint32_t count;
    *out = (struct node_executed){.height = 0};
    c->differs[0] = '\0';
    if (node_payload_decode(payload, entries, &count) != TD_OK)
        return say(c, TD_E_CORRUPT, header->height, "its payload is no list of entries");
    const bool off = runs_with_off_chain(c, header, entries, count);
    if (off && c->off_state == NULL)
        return say(c, TD_E_UNSUPPORTED, header->height, NODE_NO_OFF_TREE);
    struct store_error damage;
    const uint64_t damaged = node_state_damage(c->state, &damage);
    enum td_error err = node_state_begin(c->state);
    if (err == TD_OK && off)
        err = node_state_begin(c->off_state);
    if (err == TD_OK)
        err = run(c, header, payload, entries, count, hashes, out);
    node_state_end(c->state);
    if (off)
        node_state_end(c->off_state);
    if (err != TD_OK) {
        const char *why = c->differs[0] != '\0' ? c->differs : node_state_why(c->state);
        if (why[0] == '\0' && node_state_damage(c->state, &damage) > damaged)
            why = damage.text;
        node_executed_free(out);
        return say(c, err, header->height, why[0] != '\0' ? why : text_of(err));
    }
    if (c->committer != NULL)
        node_committer_feed(c->committer,
                            td_bytes_of(c->ledger.recent->chunk, c->ledger.batch.on.chunk_bytes));
    out->took_ns = td_clock_mono_ns(&clock) - begin;
    atomic_store_explicit(&c->executed, header->height, memory_order_release);
    return TD_OK;
}

enum td_error node_chain_write_pack(struct node_chain *c)
{
    return node_pack_write_full(&c->pack);
}
