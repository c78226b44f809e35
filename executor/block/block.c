#include "executor/block.h"

#include "base/core/codec.h"
#include "base/core/limits.h"
#include "base/core/payload.h"
#include "executor/block/abi.h"
#include "executor/block/block_internal.h"
#include "executor/shortcuts.h"
#include "executor/system.h"
#include "executor/tree/diff.h"

/* ---- before the transactions */

bool exec_payload_valid(const struct exec_chain *chain, uint32_t version,
                        const struct td_bytes *payload, uint32_t count)
{
    if (version < 2)
        return exec_payload_fits(chain, payload, count);
    uint64_t bytes = 0;
    for (uint32_t i = 0; i < count; i++)
        bytes += payload[i].len;
    return bytes <= TD_PAYLOAD_BYTES_MAX;
}

static enum td_error check_payload(struct run *r)
{
    uint32_t n = r->block->payload_count;
    if (n != r->header.tx_count || n > TD_TXS_PER_BLOCK_MAX ||
        !exec_payload_valid(r->chain, r->header.version, r->block->payload, n))
        return TD_E_CORRUPT;
    if (n == 0) /* whose root is zero */
        return td_hash_is_zero(&r->header.payload_root) ? TD_OK : TD_E_CORRUPT;
    r->out->txs = TD_ARENA_NEW(r->arena, struct exec_tx_result, n);
    if (r->out->txs == NULL)
        return TD_E_NOSPACE;
#if __STDC_HOSTED__
    if (r->ports->payload_hashes != NULL) {
        for (uint32_t i = 0; i < n; i++) {
            r->out->txs[i].hash = r->ports->payload_hashes[i];
            r->out->txs[i].payload_index = i;
        }
        return TD_OK;
    }
#endif
    struct td_arena_mark mark = td_arena_mark(r->arena);
    struct td_hash *scratch = TD_ARENA_NEW(r->arena, struct td_hash, n);
    if (scratch == NULL)
        return TD_E_NOSPACE;
    for (uint32_t i = 0; i < n; i++) {
        /* Of every entry the same: no two payloads have one root.  [P-2.3] */
        td_keccak256(&scratch[i], r->block->payload[i].ptr, r->block->payload[i].len);
        r->out->txs[i].hash = scratch[i];
        r->out->txs[i].payload_index = i;
    }
    struct td_hash root;
    td_payload_root(&root, scratch, scratch, n, r->header.version);
    td_arena_rewind(r->arena, mark);
    return td_hash_eq(&root, &r->header.payload_root) ? TD_OK : TD_E_CORRUPT;
}

/* Epochs follow each other, and one ends with the last block of a batch [P-9.5]: L1 takes a batch
 * on the signatures of one epoch's set, which must have certified every block of it. */
static bool check_epoch(const struct run *r)
{
    uint64_t before = r->cursor->epoch, epoch = r->header.epoch;
    if (epoch == before)
        return !r->batch->open || r->batch->epoch == epoch;
    return epoch > before && epoch - before == 1u && !r->batch->open;
}

static enum td_error check_header(struct run *r)
{
    const struct exec_cursor *c = r->cursor;
    enum td_error err = exec_header_read(&r->header, r->block->header);
    if (err != TD_OK)
        return TD_E_CORRUPT;
    const struct exec_header *h = &r->header;
    if (h->filler || h->number != c->number + 1u || !td_hash_eq(&h->prev_hash, &c->block_hash) ||
        h->ts_ms <= c->ts_ms || h->inbox_count < c->inbox_index ||
        !exec_version_follows(exec_cursor_version(c), h->version, !r->batch->open))
        return TD_E_CORRUPT;
    if ((r->ports->execution_hash != NULL) !=
        (exec_has_eth_header(h->version, h->escape) && !r->ports->results))
        return TD_E_CORRUPT;
    if (h->escape)
        return exec_block_escape_derived(r) ? TD_OK : TD_E_CORRUPT;
    if (r->block->round != NULL || r->batch->escape || (h->era_start && r->batch->open))
        return TD_E_CORRUPT;
    return check_epoch(r) ? TD_OK : TD_E_CORRUPT;
}

/* Is there anybody who could look at the block's environment? */
static bool has_readers(const struct run *r)
{
    return r->ports->results || r->block->payload_count > 0;
}

/* ms / 1000 in digits of 16 bits: the guest divides 32 bits by a constant with a multiplication, 64
 * with a library. */
static uint64_t seconds(uint64_t ms)
{
    uint32_t in[2] = {(uint32_t)(ms >> 32), (uint32_t)ms}, out[2], rest = 0;
#pragma GCC unroll 2
    for (uint32_t i = 0; i < 2; i++) {
        uint32_t high = rest << 16 | in[i] >> 16;
        uint32_t low = high % 1000u << 16 | (in[i] & 0xFFFFu);
        rest = low % 1000u;
        out[i] = (high / 1000u) << 16 | low / 1000u;
    }
    return (uint64_t)out[0] << 32 | out[1];
}

static void environment(struct run *r)
{
    struct exec_block_env *e = &r->out->env;
    struct td_hash randao;
    if (!has_readers(r))
        return;
    td_keccak256(&randao, r->header.prev_hash.b, TD_HASH_BYTES);
    *e = (struct exec_block_env){.chain_id = r->chain->chain_id,
                                 .number = r->header.number,
                                 .timestamp = r->seconds,
                                 .gas_limit = r->chain->gas_limit,
                                 .base_fee = r->cursor->base_fee,
                                 .blob_base_fee = exec_u256_of(1),
                                 .coinbase = r->chain->fee_vault,
                                 .prices = exec_chain_prices(r->chain, r->header.version),
                                 .history = true,
                                 .upgrades = r->header.version - 1u};
    e->tree_full = e->upgrades > 0 && r->cursor->leaf_count >= EXEC_LEAVES_FULL;
    exec_u256_from_be(&e->prev_randao, randao.b, TD_HASH_BYTES);
}

/* ---- transactions */

static void finish_tx(struct run *r, struct exec_tx_result *x)
{
    if (x->verdict != EXEC_TX_OK) {
        r->out->skipped += x->verdict != EXEC_TX_CONTROL;
        return;
    }
    struct exec_receipt *rc = &x->receipt;
    r->gas_left -= rc->gas_used;
    r->out->gas_used += rc->gas_used;
    r->out->gas_limits += x->gas_limit;
    r->out->pubdata_bytes += rc->pubdata_bytes;
    rc->cumulative_gas = r->out->gas_used;
    r->out->tx_count++;
}

/* Messages join the batch's tree as their transaction ends, so that their order is execution's. */
static enum td_error take_messages(struct run *r, const struct exec_receipt *rc)
{
    for (uint32_t i = 0; i < rc->message_count; i++) {
        struct td_hash leaf;
        exec_message_leaf(&leaf, r->chain->chain_id, r->batch->number, r->batch->messages.count,
                          &rc->messages[i].sender, rc->messages[i].payload);
        if (!exec_messages_add(&r->batch->messages, &leaf))
            return TD_E_LIMIT;
        r->cursor->message_count++;
    }
    return TD_OK;
}

bool exec_block_inbox_next(struct run *r, uint32_t index, struct exec_inbox_op *op)
{
    if (exec_inbox_decode(op, r->block->payload[index]) != TD_OK || r->inbox_over ||
        op->index != r->cursor->inbox_index || op->index >= r->header.inbox_count ||
        r->inbox_taken >= EXEC_INBOX_PER_BLOCK_MAX ||
        (r->header.version < 2 && op->kind > EXEC_INBOX_RAW))
        return false;
    exec_inbox_hash(&r->out->txs[index].hash, op, r->chain->chain_id);
    return true;
}

void exec_block_inbox_take(struct run *r, const struct td_hash *hash)
{
    r->cursor->inbox_index++;
    exec_inbox_add(&r->cursor->inbox_acc, hash);
    r->inbox_taken++;
}

bool exec_block_mint(struct run *r, const struct exec_inbox_op *op)
{
    if (!exec_block_mints(op))
        return false;
    exec_state_tx_begin(r->out->state);
    bool fits = exec_state_add_balance(r->out->state, &op->sender, &op->value);
    exec_state_tx_end(r->out->state);
    return fits; /* more wei than 2^256 exist on no L1 */
}

void exec_block_unmint(struct run *r, const struct exec_inbox_op *op)
{
    exec_state_tx_begin(r->out->state);
    (void)exec_state_sub_balance(r->out->state, &op->sender, &op->value);
    exec_state_tx_end(r->out->state);
}

/* Plaintexts run at the previous block's time, which was chosen before anybody could read them.
 * Behind inbox entries, that would make time go back.  [P-20.5] */
static void set_time_after(struct run *r, uint32_t index)
{
    const bool plaintext = index < r->controls.plaintext_count &&
                           index + 1u < r->block->payload_count && !is_inbox(r->block->payload[0]);
    r->out->env.timestamp = plaintext ? seconds(r->cursor->ts_ms) : r->seconds;
}

static enum td_error run_all(struct run *r)
{
    for (uint32_t i = 0; i < r->block->payload_count; i++) {
        struct exec_tx_result *x = &r->out->txs[i];
        td_arena_reset(&r->vm_arena);
        r->out->env.message_count = r->batch->messages.count;
#if __STDC_HOSTED__
        if (r->ports->tracer != NULL)
            r->vm.tracer = r->ports->tracer(r->ports->self, i);
#endif
        if (!is_inbox(r->block->payload[i])) {
            r->inbox_over = true;
            r->out->l2_tx_count++;
        }
        x->verdict = r->header.version < 2 ? exec_block_v1_entry(r, i) : exec_block_v2_entry(r, i);
        /* A run that memory ended asks a witness for other things than it has: say what came first.
         */
        enum td_error err = r->vm.err;
        if (err == TD_OK)
            err = exec_state_error(r->out->state);
        if (err == TD_OK)
            err = x->receipt.err != TD_OK ? x->receipt.err : take_messages(r, &x->receipt);
        if (err != TD_OK)
            return err;
        finish_tx(r, x);
        if (r->header.version >= 3 && r->controls.opens)
            set_time_after(r, i);
        x->receipt.output = td_bytes_of(NULL, 0); /* it lived in the arena reset above */
    }
    return TD_OK;
}

/* ---- after the transactions */

/* u32 bytes | diff | u32 messages | per message: sender, u32 bytes, payload; big-endian. */
static enum td_error frame(struct run *r, struct td_bytes *out, struct td_bytes diff, bool messages)
{
    const struct exec_result *o = r->out;
    struct td_writer w;
    size_t bytes = 8u + diff.len;
    uint32_t count = 0;
    for (uint32_t i = 0; messages && i < r->block->payload_count; i++) {
        const struct exec_receipt *rc = &o->txs[i].receipt;
        count += rc->message_count;
        for (uint32_t k = 0; k < rc->message_count; k++)
            bytes += TD_ADDR_BYTES + 4u + rc->messages[k].payload.len;
    }
    void *buf = td_arena_get(r->arena, bytes, 8);
    if (buf == NULL)
        return TD_E_NOSPACE;
    td_writer_init(&w, buf, bytes);
    td_put_u32(&w, (uint32_t)diff.len);
    td_put_bytes(&w, diff.ptr, diff.len);
    td_put_u32(&w, count);
    for (uint32_t i = 0; messages && i < r->block->payload_count; i++) {
        const struct exec_receipt *rc = &o->txs[i].receipt;
        for (uint32_t k = 0; k < rc->message_count; k++) {
            td_put_addr(&w, &rc->messages[k].sender);
            td_put_u32(&w, (uint32_t)rc->messages[k].payload.len);
            td_put_bytes(&w, rc->messages[k].payload.ptr, rc->messages[k].payload.len);
        }
    }
    *out = td_bytes_of(buf, w.len);
    return w.err;
}

/* Frames as views of the result. */
static enum td_error show(struct run *r, const struct exec_published *diff)
{
    struct exec_result *o = r->out;
    enum td_error err = frame(r, &o->data_on, diff->on, true);
    return err == TD_OK ? frame(r, &o->data_off, diff->off, false) : err;
}

static void commit_data(struct exec_result *o)
{
    struct td_hash parts[2];
    td_keccak256(&parts[0], o->data_on.ptr, o->data_on.len);
    td_keccak256(&parts[1], o->data_off.ptr, o->data_off.len);
    td_keccak256(&o->da_commitment, parts, sizeof parts);
}

/* A frame without messages, straight into a running hash.  Returns its bytes. */
static uint64_t absorb(struct td_keccak *k, struct td_bytes diff)
{
    _Alignas(4) uint8_t buf[64];
    uint8_t *none = buf + 4; /* messages */
    buf[0] = (uint8_t)(diff.len >> 24);
    buf[1] = (uint8_t)(diff.len >> 16);
    buf[2] = (uint8_t)(diff.len >> 8);
    buf[3] = (uint8_t)diff.len;
    if (diff.len <= sizeof buf - 8u) { /* an empty block's: in one piece */
        memcpy(buf + 4, diff.ptr, diff.len);
        none += diff.len;
    }
    none[0] = none[1] = none[2] = none[3] = 0;
    if (diff.len <= sizeof buf - 8u) {
        td_keccak_update(k, buf, diff.len + 8u);
    } else {
        td_keccak_update(k, buf, 4);
        td_keccak_update(k, diff.ptr, diff.len);
        td_keccak_update(k, none, 4);
    }
    return diff.len + 8u;
}

static enum td_error publish_v1(struct run *r, const struct exec_published *diff)
{
    struct exec_result *o = r->out;
    struct exec_batch *b = r->batch;
    if (!has_readers(r)) {
        b->data_bytes += absorb(&b->on.sponge, diff->on) + absorb(&b->off.sponge, diff->off);
        return TD_OK;
    }
    enum td_error err = show(r, diff);
    if (err != TD_OK)
        return err;
    td_keccak_update(&b->on.sponge, o->data_on.ptr, o->data_on.len);
    td_keccak_update(&b->off.sponge, o->data_off.ptr, o->data_off.len);
    b->data_bytes += o->data_on.len + o->data_off.len;
    return TD_OK;
}

static void advance(struct run *r)
{
    struct exec_cursor *c = r->cursor;
    const struct exec_header *h = &r->header;
    if (h->version >= 2)
        exec_block_history_end(r);
    if (td_protocol_has_execution_hash(h->version))
        c->execution_hash = r->ports->execution_hash != NULL ? *r->ports->execution_hash : h->hash;
    c->number = h->number;
    c->ts_ms = h->ts_ms;
    c->epoch = h->epoch;
    c->block_hash = h->hash;
    const struct exec_usage used = {r->out->gas_used, r->out->native_charged,
                                    r->out->pubdata_bytes};
    exec_fee_advance(c, r->chain, &used);
    if (h->version >= 3 && r->controls.native_target != 0)
        c->native_target = r->controls.native_target;
}

#if __STDC_HOSTED__
static enum td_error hash_receipts(struct run *r)
{
    struct exec_result *o = r->out;
    const struct exec_shortcuts *s = r->ports->shortcuts;
    const uint32_t count = r->block->payload_count;
    if (s != NULL)
        return s->receipts_root(&o->receipts_root, &o->eth.bloom, o, count, s->workers, r->arena);
    return exec_receipts_root(&o->receipts_root, &o->eth.bloom, o, count, r->arena);
}

/* What a node computes where the guest takes a hint. */
static enum td_error hash_results(struct run *r)
{
    struct exec_result *o = r->out;
    enum td_error err = hash_receipts(r);
    if (err == TD_OK && exec_has_eth_header(r->header.version, r->header.escape)) {
        err = exec_block_eth_header(r);
        exec_eth_header_hash(&r->cursor->execution_hash, &o->eth);
    }
    o->execution_hash = *exec_cursor_hash(r->cursor);
    exec_cursor_commit(&o->state_commitment, r->cursor);
    return err;
}
#endif

/* The block's data, and the cursor, with which a batch's data ends in version 2. */
static enum td_error publish_and_advance(struct run *r, const struct exec_published *diff)
{
    const bool chunks = r->header.version >= 2 && !r->header.escape;
    enum td_error err = TD_OK;
    if (r->header.version < 2)
        err = publish_v1(r, diff);
    else if (chunks)
        err = exec_block_v2_frame(r, diff);
    if (err != TD_OK)
        return err;
    advance(r);
#if __STDC_HOSTED__
    if (r->ports->results && (err = hash_results(r)) != TD_OK)
        return err;
#endif
    return chunks ? exec_block_v2_publish(r) : TD_OK;
}

static void add_inputs(struct run *r)
{
    struct td_keccak k;
    td_keccak_init(&k);
    td_keccak_set_hash(&k, 0, &r->batch->inputs);
    td_keccak_set_hash(&k, 1, &r->header.hash);
    /* The header's hash covers the payload root, so the hint can take its place. */
    td_keccak_set_hash(&k, 2,
                       td_protocol_has_execution_hash(r->header.version)
                           ? &r->cursor->execution_hash
                           : &r->header.payload_root);
    td_keccak_set_u64(&k, 3, r->cursor->inbox_index);
    td_keccak_final(&k, &r->batch->inputs);
}

static void batch_block(struct run *r)
{
    struct exec_batch *b = r->batch;
    struct exec_result *o = r->out;
    b->last_block = r->header.number;
    b->last_time = r->seconds;
    b->inbox_to = r->cursor->inbox_index;
    b->inbox_acc = r->cursor->inbox_acc;
    b->l2_tx_count += o->l2_tx_count;
    b->last_block_hash = r->header.hash;
    b->native_used += o->native_used;
    if (!b->escape)
        add_inputs(r);
    if (r->ports->results) {
        exec_messages_root(&o->messages_root, &b->messages);
        commit_data(o);
    }
    o->ends_batch = r->header.end_batch;
    if (!o->ends_batch)
        return;
    if (r->ports->results) {
        o->inputs = b->inputs;
        exec_batch_data(&o->da_on, &o->da_off, b);
    }
    exec_cursor_commit(&b->post_state, r->cursor);
    exec_batch_end(&o->batch_hash, b, r->chain);
}

/* What only transactions need. */
static enum td_error begin_vm(struct run *r)
{
    size_t bytes = r->header.version < 2 ? r->ports->vm_bytes : EXEC_BLOCK_FRAME_BYTES;
    if (bytes == 0)
        bytes = exec_block_vm_bytes(r->chain);
    void *memory = td_arena_get(r->arena, bytes, 64);
    if (memory == NULL)
        return TD_E_NOSPACE;
    td_arena_init(&r->vm_arena, memory, bytes);
    exec_code_cache_init(&r->codes, r->arena);
    r->codes.shared = r->ports->codes;
    r->vm = (struct exec_vm){
        .state = r->out->state, .block = &r->out->env, .arena = &r->vm_arena, .codes = &r->codes};
    return TD_OK;
}

/* The first block decides the batch's version and kind. */
static bool begin_batch(struct run *r)
{
    struct exec_batch *b = r->batch;
    if (!exec_batch_begin(b, r->cursor, r->header.epoch, r->header.number, r->seconds))
        return false;
    if (r->header.version > exec_cursor_version(r->cursor)) /* the batch began in the old state */
        exec_cursor_upgrade(r->cursor, r->chain);
    if (r->header.version >= 2)
        td_keccak_init(&b->on.sponge);
    if (r->header.version >= 3)
        td_keccak_init(&b->off.sponge);
    b->escape = r->header.escape;
    if (b->escape)
        exec_escape_inputs(&b->inputs, r->block->round);
    return true;
}

static enum td_error begin(struct run *r)
{
    enum td_error err = check_header(r);
    if (err == TD_OK)
        err = check_payload(r);
    if (err != TD_OK)
        return err;
    void *region = td_arena_get(r->arena, exec_state_footprint(), 64);
    if (region == NULL)
        return TD_E_NOSPACE;
    r->out->state =
        exec_state_init_keyed(region, r->arena, r->reader, exec_header_squeezed(&r->header));
    r->seconds = seconds(r->header.ts_ms);
    environment(r);
    bool within = r->batch->open && !r->header.end_batch &&
                  td_hash_is_zero(&r->header.next_set_hash); /* 0x..8003 is written otherwise */
    const bool first = !r->batch->open;
    const bool raises = r->header.version > exec_cursor_version(r->cursor);
    if (first && !begin_batch(r))
        return TD_E_CORRUPT;
    r->batch->upgrades = r->cursor->upgrades;
    if (r->block->payload_count > 0)
        err = begin_vm(r);
    if (err != TD_OK)
        return err;
    r->gas_left = r->chain->gas_limit;
    if (r->header.version < 2) {
        exec_block_v1_begin(r, within);
    } else {
        exec_block_v2_begin(r, within);
        if (r->header.version >= 3)
            exec_block_v3_begin(r, raises && r->header.version == TD_PROTOCOL_ENVELOPES);
        exec_block_history_begin(r, first && (r->header.escape || r->header.era_start));
    }
    exec_system_begin(r->out->state, r->header.version < 2 ? &r->cursor->block_hash : NULL,
                      r->cursor->number, r->header.epoch != r->cursor->epoch, r->header.epoch,
                      &r->header.next_set_hash);
    return exec_state_error(r->out->state);
}

enum td_error exec_block(const struct exec_chain *chain, const struct exec_block *block,
                         const struct exec_reader *reader, const struct exec_ports *ports,
                         struct td_arena *arena, struct exec_cursor *cursor,
                         struct exec_batch *batch, struct exec_result *result)
{
    struct run r; /* filled below and in begin: clearing it first would be half of what it costs */
    r.chain = chain;
    r.block = block;
    r.ports = ports;
    r.reader = reader;
    r.arena = arena;
    r.cursor = cursor;
    r.batch = batch;
    r.out = result;
    r.inbox_taken = 0;
    r.inbox_over = false;
    if (ports->results) {
        memset(result, 0, sizeof *result);
        result->eth.parent_hash = *exec_cursor_hash(cursor);
    } else {
        memset(result, 0, offsetof(struct exec_result, block_hash));
    }
    enum td_error err = begin(&r);
    if (err == TD_OK)
        err = run_all(&r);
    if (err == TD_OK && r.header.escape && r.inbox_taken != 1u)
        err = TD_E_CORRUPT;
    if (err != TD_OK)
        return err;
    if (r.header.version < 2)
        exec_block_v1_end(&r);
    else
        exec_block_v2_end(&r);
    result->block_hash = r.header.hash;
    struct exec_published diff = {.off = exec_diff_nothing()};
    err = ports->close(ports->self, result->state, cursor, &diff);
    if (err == TD_OK)
        err = publish_and_advance(&r, &diff);
    if (err != TD_OK)
        return err;
    batch_block(&r);
    return TD_OK;
}
