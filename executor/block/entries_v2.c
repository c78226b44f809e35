/* How entries fill a block from protocol version 2 on: one starts only while the block is below
 * every threshold, and then has its whole caps (executor/limits.h).
 *
 * Units are counted twice.  native_used is the prover's work, on skipped entries too: it meets the
 * threshold.  native_charged leaves those out: it moves the base fee. */
#include "base/core/limits.h"
#include "base/core/versions.h"
#include "executor/block/block_internal.h"
#include "executor/block/costs.h"
#include "executor/crypto/secp.h"
#include "executor/envelope_keys.h"
#include "executor/shortcuts.h"
#include "executor/system.h"
#include "executor/tx/tx_internal.h"
#include "executor/volition.h"

/* Of the memory meter.  An entry, beside its bytes: result, view, hash, length in the input. */
#define MEMORY_ENTRY 384u
/* A signature: key and hint in the input. */
#define MEMORY_SIGNATURE 256u
_Static_assert(sizeof(struct exec_tx_result) + sizeof(struct td_bytes) + TD_HASH_BYTES + 8u <=
                   MEMORY_ENTRY,
               "an entry");
_Static_assert(4u + 64u + sizeof(struct exec_secp_hint) <= MEMORY_SIGNATURE, "a signature");
_Static_assert(TD_TXS_PER_BLOCK_MAX *MEMORY_ENTRY + TD_PAYLOAD_BYTES_MAX < EXEC_MEMORY_THRESHOLD,
               "no payload keeps its first entry from starting");
_Static_assert(EXEC_TX_GAS_MAX / EXEC_GAS_WITHDRAW + 1u < EXEC_ENTRY_MESSAGES_MAX &&
                   EXEC_TX_GAS_MAX / EXEC_GAS_MESSAGE + 1u < EXEC_ENTRY_MESSAGES_MAX &&
                   EXEC_MESSAGES_THRESHOLD + EXEC_ENTRY_MESSAGES_MAX <= EXEC_MESSAGES_MAX,
               "an entry that starts finds room for its messages, and for that of its failure");
#define EMPTY_BLOCK_BYTES (EXEC_PUBDATA_V2_BLOCK_BYTES + EXEC_CURSOR_BYTES_MAX)
_Static_assert(EXEC_NATIVE_V2_BLOCK + EXEC_NATIVE_V2_BATCH +
                           EMPTY_BLOCK_BYTES * EXEC_NATIVE_V2_CHUNK_BYTE <
                       EXEC_NATIVE_TARGET_MIN &&
                   EMPTY_BLOCK_BYTES < EXEC_DATA_TARGET_MIN,
               "empty blocks work off any excess");

static uint64_t time_threshold(const struct run *r)
{
    const uint64_t native = exec_native_threshold(r->cursor);
    return native > EXEC_TIME_THRESHOLD_MIN ? native : EXEC_TIME_THRESHOLD_MIN;
}

static enum exec_tx_verdict threshold_reached(const struct run *r)
{
    if (r->out->native_used >= exec_native_threshold(r->cursor) ||
        r->out->native_used + r->out->time_units >= time_threshold(r))
        return EXEC_TX_BLOCK_NATIVE;
    if (exec_state_memory(r->out->state) >= EXEC_MEMORY_THRESHOLD)
        return EXEC_TX_BLOCK_MEMORY;
    if (r->batch->messages.count >= EXEC_MESSAGES_THRESHOLD)
        return EXEC_TX_BLOCK_MESSAGES;
    return EXEC_TX_OK;
}

/* No entry takes more of the threshold than its gas limit buys: due envelopes rely on that. */
static void count_time(struct run *r, uint64_t gas_limit, uint64_t native_used)
{
    uint64_t units = r->vm.time_units, bought;
    if (!__builtin_mul_overflow(gas_limit, r->out->env.prices.native_per_gas, &bought) &&
        native_used + units > bought)
        units = bought > native_used ? bought - native_used : 0;
    r->out->time_units += units;
    r->out->time_uncharged += units;
    r->vm.time_units = 0;
}

/* Apply a transaction for whose preparation `counted` units are in native_used already: its receipt
 * has them again. */
static enum exec_tx_verdict apply(struct run *r, const struct exec_tx *tx, uint64_t counted,
                                  struct exec_tx_result *x)
{
    x->sender = tx->sender;
    x->gas_limit = tx->gas_limit;
    enum exec_tx_verdict v = exec_tx_apply(&r->vm, tx, r->gas_left, UINT64_MAX, &x->receipt);
    if (v == EXEC_TX_OK) {
        /* The receipt keeps the whole charge, so that it does not depend on other entries. */
        uint64_t units = x->receipt.native_used;
        if (td_protocol_has_shared_reads(r->header.version))
            units -= r->vm.reloaded_units;
        r->vm.reloaded_units = 0;
        r->out->native_used += units - counted;
        r->out->native_charged += units;
        r->gas_paid += tx->type == EXEC_TX_DEPOSIT ? 0 : x->receipt.gas_used;
        if (x->receipt.rebated)
            r->gas_rebated += x->receipt.gas_used;
        if (r->vm.time_units > 0)
            count_time(r, tx->gas_limit, x->receipt.native_used);
    }
    return v;
}

/* What the node has decoded of these very bytes, or NULL. */
static const struct exec_decoded *hint_for(const struct run *r, uint32_t index,
                                           struct td_bytes bytes)
{
#if __STDC_HOSTED__
    const struct exec_shortcuts *s = r->ports->shortcuts;
    if (s != NULL && index < s->decoded_count && bytes.len > 0 &&
        s->decoded[index].bytes.ptr == bytes.ptr && s->decoded[index].bytes.len == bytes.len)
        return &s->decoded[index];
#else
    (void)r, (void)index, (void)bytes;
#endif
    return NULL;
}

/* The gas limit is tested before the signature, and nonce and balance before the authorities are
 * recovered, so that skipping is cheap. */
static enum exec_tx_verdict run_signed(struct run *r, struct td_bytes bytes,
                                       struct exec_tx_result *x)
{
    struct exec_result *o = r->out;
    struct exec_tx tx;
    if (bytes.len > TD_TX_BYTES_MAX_V2)
        return EXEC_TX_SIZE;
    const struct exec_decoded *hint = hint_for(r, x->payload_index, bytes);
    enum exec_tx_verdict v = EXEC_TX_OK;
    if (hint != NULL)
        tx = hint->tx;
    else /* its lists lie below its frames, and go with them */
        v = exec_tx_decode_hashed(&tx, &r->vm_arena, bytes, r->chain->chain_id);
    o->native_used += exec_native_decoding(r->header.version, bytes.len);
    if (v == EXEC_TX_OK)
        v = exec_tx_check_once(&tx, &o->env);
    if (v == EXEC_TX_OK && tx.gas_limit > r->gas_left)
        v = EXEC_TX_BLOCK_GAS;
    const uint32_t if_skipped = v == EXEC_TX_OK ? exec_time_units_skipped(r->header.version) : 0u;
    if (v == EXEC_TX_OK) {
        o->native_used += EXEC_NATIVE_OF(r->header.version, SENDER);
        exec_state_memory_add(o->state, MEMORY_SIGNATURE);
        v = hint != NULL && hint->key != NULL
                ? exec_tx_confirm_sender(&tx, r->ports->recoverer, hint->key)
                : exec_tx_recover_sender(&tx, r->ports->recoverer);
        if (v != EXEC_TX_OK && td_protocol_has_signature_batches(r->header.version))
            o->native_used += EXEC_NATIVE_V4_BAD_SIGNATURE;
    }
    if (v == EXEC_TX_OK && tx.auth_count > 0)
        v = exec_tx_validate(&r->vm, &tx, r->gas_left, UINT64_MAX);
    if (v != EXEC_TX_OK) {
        o->native_used += exec_native_lists(bytes);
        o->time_units += if_skipped;
        return v;
    }
    o->native_used += (uint64_t)tx.auth_count * EXEC_NATIVE_V2_RECOVER;
    exec_state_memory_add(o->state, (uint64_t)tx.auth_count * MEMORY_SIGNATURE);
    exec_tx_recover_authorities(&tx, r->ports->recoverer);
    v = apply(r, &tx,
              exec_native_hashing(r->header.version, bytes.len) +
                  exec_native_decoding(r->header.version, bytes.len) +
                  exec_native_signatures(r->header.version, &tx),
              x);
    if (v != EXEC_TX_OK)
        o->time_units += if_skipped;
    return v;
}

/* The last leaves are the blocks' own. */
static bool may_mint(const struct run *r, const struct exec_inbox_op *op)
{
    return r->cursor->leaf_count < EXEC_LEAVES_LAST ||
           !exec_state_is_empty(r->out->state, &op->sender);
}

static enum exec_tx_verdict run_deposit(struct run *r, const struct exec_inbox_op *op,
                                        uint64_t counted, struct exec_tx_result *x)
{
    struct exec_tx tx;
    exec_inbox_tx(&tx, op, &x->hash);
    if (tx.gas_limit > exec_tx_gas_max(r->chain, 2))
        tx.gas_limit = exec_tx_gas_max(r->chain, 2);
    if (tx.gas_limit > r->gas_left)
        return EXEC_TX_BLOCK_GAS;
    if (may_mint(r, op))
        return apply(r, &tx, counted, x);
    x->sender = tx.sender;
    x->gas_limit = tx.gas_limit;
    x->receipt = (struct exec_receipt){.type = EXEC_TX_DEPOSIT,
                                       .status = EXEC_STATE_FULL,
                                       .unminted = true,
                                       .gas_used = tx.gas_limit,
                                       .native_used = counted + EXEC_NATIVE_MINT};
    r->out->native_used += EXEC_NATIVE_MINT; /* the sender was read */
    r->out->native_charged += x->receipt.native_used;
    return EXEC_TX_OK;
}

/* A transaction that L1 forces.  `may_wait`: a later block may have more gas for it. */
static enum exec_tx_verdict run_forced(struct run *r, const struct exec_inbox_op *op, bool may_wait,
                                       struct exec_tx_result *x)
{
    struct exec_result *o = r->out;
    if (exec_block_mints(op)) {
        o->native_used += EXEC_NATIVE_MINT;
        x->receipt.unminted = !may_mint(r, op);
        if (x->receipt.unminted)
            return EXEC_TX_STATE_FULL;
    }
    bool minted = exec_block_mint(r, op);
    enum exec_tx_verdict v = run_signed(r, op->data, x);
    x->receipt.unminted = !minted;
    if (minted && v == EXEC_TX_BLOCK_GAS && may_wait) {
        exec_block_unmint(r, op);
    } else if (minted) {
        o->native_charged += EXEC_NATIVE_MINT;
        o->pubdata_bytes += EXEC_PUBDATA_V2_ACCOUNT_BYTES + EXEC_PUBDATA_V2_KEY_BYTES;
    }
    return v;
}

/* L1's price of a byte.  It touches no account, so it mints nothing. */
static void run_fee_floor(struct run *r, const struct exec_inbox_op *op, uint64_t counted,
                          struct exec_tx_result *x)
{
    struct exec_u256 price;
    const bool valid = td_addr_eq(&op->sender, &r->chain->contract) && op->data.len == sizeof price;
    if (valid) {
        exec_u256_from_be(&price, op->data.ptr, op->data.len);
        exec_fee_floor(&r->cursor->fee_floor, r->chain, &price);
    }
    x->sender = op->sender;
    x->gas_limit = 0;
    x->receipt = (struct exec_receipt){.type = EXEC_TX_DEPOSIT,
                                       .success = valid,
                                       .unminted = true,
                                       .status = valid ? EXEC_SUCCESS : EXEC_BAD_ENTRY,
                                       .native_used = counted + EXEC_NATIVE_V2_FEE_FLOOR};
    r->out->native_used += EXEC_NATIVE_V2_FEE_FLOOR;
    r->out->native_charged += x->receipt.native_used;
}

/* Have L1 refund the entry: a message behind its own, also where it has no receipt.  The block
 * bears the cost, since the entry may have no gas left. */
static void send_failure(struct run *r, struct exec_tx_result *x)
{
    struct exec_receipt *rc = &x->receipt;
    struct exec_l1_message *list =
        TD_ARENA_NEW(r->arena, struct exec_l1_message, rc->message_count + 1u);
    uint8_t *payload = td_arena_get(r->arena, EXEC_FAILURE_BYTES, 4);
    if (list == NULL || payload == NULL) {
        rc->err = TD_E_NOSPACE;
        return;
    }
    payload[0] = EXEC_FAILURE_TAG;
    memcpy(payload + 1, x->hash.b, sizeof x->hash.b);
    for (uint32_t i = 0; i < rc->message_count; i++)
        list[i] = rc->messages[i];
    list[rc->message_count++] =
        (struct exec_l1_message){EXEC_BRIDGE_ADDRESS, td_bytes_of(payload, EXEC_FAILURE_BYTES)};
    rc->messages = list;
    x->refunded = true;
    exec_state_memory_add(r->out->state, (uint64_t)rc->message_count * EXEC_MEMORY_MESSAGE);
    r->out->native_used += EXEC_NATIVE_V2_MESSAGE;
    r->out->native_charged += EXEC_NATIVE_V2_MESSAGE;
    r->out->pubdata_bytes += EXEC_PUBDATA_MESSAGE_BYTES + EXEC_FAILURE_BYTES;
}

/* An entry that finds too little gas stays the next, unless it is the block's first: then no block
 * has more, and it is consumed without any effect but its mint. */
static enum exec_tx_verdict run_inbox(struct run *r, uint32_t index, struct exec_tx_result *x)
{
    struct exec_inbox_op op;
    size_t bytes = r->block->payload[index].len;
    const uint64_t counted =
        exec_native_hashing(r->header.version, bytes) + exec_native_inbox(r->header.version, bytes);
    enum exec_tx_verdict v = EXEC_TX_OK;
    if (!exec_block_inbox_next(r, index, &op))
        return EXEC_TX_MALFORMED;
    r->out->native_used += exec_native_inbox(r->header.version, bytes);
    if (op.kind == EXEC_INBOX_RAW) {
        v = run_forced(r, &op, index > 0, x);
        if (v == EXEC_TX_OK) /* its receipt has the hashing of the bytes inside */
            r->out->native_charged += exec_native_inbox(r->header.version, bytes) +
                                      exec_native_hashing(r->header.version, bytes) -
                                      exec_native_hashing(r->header.version, op.data.len);
    } else if (op.kind == EXEC_INBOX_FEE_FLOOR) {
        run_fee_floor(r, &op, counted, x);
    } else {
        v = run_deposit(r, &op, counted, x);
    }
    if (v == EXEC_TX_BLOCK_GAS && index > 0)
        return v;
    exec_block_inbox_take(r, &x->hash);
    if (x->receipt.unminted && (op.kind == EXEC_INBOX_REFUNDABLE || !exec_u256_is_zero(&op.value)))
        send_failure(r, x);
    return v;
}

void exec_block_v2_begin(struct run *r, bool within)
{
    struct exec_result *o = r->out;
    uint32_t count = r->block->payload_count;
    o->native_charged = EXEC_NATIVE_V2_BLOCK + (within ? 0u : (uint32_t)EXEC_NATIVE_V2_BATCH) +
                        (r->header.escape ? (uint32_t)EXEC_NATIVE_V2_ESCAPE : 0u);
    o->native_used =
        o->native_charged + (count > 0 ? EXEC_NATIVE_OF(r->header.version, SHARED) : 0u);
    o->pubdata_bytes = EXEC_PUBDATA_V2_BLOCK_BYTES +
                       (r->header.end_batch ? exec_cursor_bytes(r->header.version) : 0u);
    r->gas_paid = r->gas_rebated = o->time_uncharged = o->time_units = 0;
    r->controls = (struct exec_controls){.closed = false};
    for (uint32_t i = 0; i < count; i++)
        exec_state_memory_add(o->state, MEMORY_ENTRY + r->block->payload[i].len);
}

void exec_block_v3_begin(struct run *r, bool raises)
{
    struct exec_result *o = r->out;
    if (raises) {
        exec_off_factory_put(o->state);
        o->native_used += EXEC_NATIVE_RAISE;
        o->native_charged += EXEC_NATIVE_RAISE;
        o->pubdata_bytes += EXEC_PUBDATA_V2_ACCOUNT_BYTES + EXEC_PUBDATA_V2_KEY_BYTES +
                            EXEC_PUBDATA_CODE_BYTES + EXEC_OFF_FACTORY_CODE_BYTES;
    }
    if (r->header.escape || r->header.era_start) /* [P-17.9] */
        r->cursor->off_open = false;
    if (r->block->payload_count == 0)
        return;
    exec_off_chain_env(&o->env, r->cursor);
    o->env.rebate = exec_rebate(r->cursor, r->chain); /* before an entry can change the floor */
}

static void register_key(struct run *r)
{
    const uint32_t units = EXEC_NATIVE_V2_COLD_ACCOUNT +
                           EXEC_KEY_SLOTS * (EXEC_NATIVE_V2_COLD_SLOT + EXEC_NATIVE_V2_SSTORE +
                                             EXEC_NATIVE_V2_SLOT_WRITE);
    exec_envelope_key_put(r->out->state, r->controls.registration, r->header.epoch);
    r->out->native_used += units;
    r->out->native_charged += units;
    r->out->pubdata_bytes +=
        (uint64_t)EXEC_KEY_SLOTS * (EXEC_PUBDATA_V2_SLOT_BYTES + EXEC_PUBDATA_V2_KEY_BYTES);
}

enum exec_tx_verdict exec_block_v2_entry(struct run *r, uint32_t index)
{
    struct exec_tx_result *x = &r->out->txs[index];
    struct td_bytes entry = r->block->payload[index];
    enum exec_tx_verdict v = threshold_reached(r);
    /* Counted at its turn, though done before: what stands behind an entry cannot hold it back. */
    r->out->native_used += exec_native_hashing(r->header.version, entry.len);
    /* Of control entries only a key costs more than that, and is held back by a threshold. */
    if (td_protocol_has_envelopes(r->header.version) && !is_inbox(entry) &&
        exec_controls_take(&r->controls, entry)) {
        if (entry.ptr[1] == EXEC_CONTROL_KEY && v == EXEC_TX_OK && !r->out->env.tree_full)
            register_key(r);
        if (entry.ptr[1] == EXEC_CONTROL_OFF_CHAIN) {
            r->cursor->off_open = true;
            r->out->env.off_chain = EXEC_OFF_OPEN;
        }
        return EXEC_TX_CONTROL;
    }
    if (v != EXEC_TX_OK)
        return v;
    return is_inbox(entry) ? run_inbox(r, index, x) : run_signed(r, entry, x);
}

void exec_block_v2_end(struct run *r)
{
    struct exec_result *o = r->out;
    if (o->tx_count == 0)
        return;
    uint32_t reads = o->history_depth * EXEC_NATIVE_V2_HISTORY +
                     (exec_state_off_slot_count(o->state) > 0 ? EXEC_NATIVE_OFF_TREE : 0u);
    if (td_protocol_has_shared_reads(r->header.version)) /* they are warm, so no entry paid */
        reads += exec_state_precompile_reads(o->state) * EXEC_NATIVE_V2_COLD_ACCOUNT;
    struct exec_u256 fees = exec_u256_of(r->gas_paid);
    o->native_used += reads;
    o->native_charged += EXEC_NATIVE_OF(r->header.version, SHARED) + reads;
    /* Ordinary use leaves the base fee alone, but filling blocks with time units raises it. */
    const uint64_t allowance = time_threshold(r) / 4u;
    if (o->time_uncharged > allowance) {
        o->native_charged += o->time_uncharged - allowance;
        o->time_uncharged = allowance;
    }
    exec_u256_mul(&fees, &fees, &r->cursor->base_fee);
    if (r->gas_rebated > 0) { /* L1 pays out `burned`, so it has only what senders lost */
        struct exec_u256 rebates = exec_u256_of(r->gas_rebated);
        exec_u256_mul(&rebates, &rebates, &o->env.rebate);
        (void)exec_u256_sub(&fees, &fees, &rebates);
    }
    (void)exec_u256_add(&r->cursor->burned, &r->cursor->burned, &fees);
}
