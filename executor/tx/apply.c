#include "base/core/assert.h"
#include "executor/block/costs.h"
#include "executor/evm/code.h"
#include "executor/evm/native_costs.h"
#include "executor/inbox.h"
#include "executor/tx/tx_internal.h"

#define REFUND_QUOTIENT 5u         /* EIP-3529 */
#define AUTHORIZATION_REFUND 12500 /* EIP-7702: PER_EMPTY_ACCOUNT_COST - PER_AUTH_BASE_COST */

/* What a failed transaction of version 2 still publishes, at most. */
#define SENDER_BYTES (EXEC_PUBDATA_V2_ACCOUNT_BYTES + EXEC_PUBDATA_V2_KEY_BYTES)
#define AUTHORITY_BYTES (SENDER_BYTES + EXEC_PUBDATA_CODE_BYTES + EXEC_DELEGATION_BYTES)

/* Intrinsic gas covers the reservation and all that is done before the run, at the worst prices.
 * 21,000 gas cover a transfer from a new account to a new one, signed or deposited. */
#define UNITS_FOR(gas, bytes) (((gas) - (bytes)*EXEC_GAS_PER_BYTE_MAX) * EXEC_NATIVE_PER_GAS_MIN)
#define BYTE_UNITS (EXEC_NATIVE_V2_ENTRY_BYTE + EXEC_NATIVE_V2_DECODE_BYTE)
#define COVERED(V, skipped)                                                                        \
    _Static_assert(V##_ENTRY + V##_DECODE + V##_SENDER + V##_APPLY +                               \
                           EXEC_TX_PLAIN_BYTES_MAX * BYTE_UNITS <=                                 \
                       UNITS_FOR(GAS_TX, 2u * SENDER_BYTES),                                       \
                   "a transfer");                                                                  \
    _Static_assert(V##_ENTRY + V##_DECODE + V##_SENDER + (skipped) +                               \
                           EXEC_TX_PLAIN_BYTES_MAX * BYTE_UNITS <=                                 \
                       UNITS_FOR(GAS_TX, 0u),                                                      \
                   "a skipped transfer");                                                          \
    _Static_assert(V##_ENTRY + V##_INBOX + V##_APPLY +                                             \
                           (EXEC_INBOX_HEADER_BYTES + EXEC_INBOX_SPEND_PREFIX_BYTES) *             \
                               BYTE_UNITS <=                                                       \
                       UNITS_FOR(GAS_TX, 2u * SENDER_BYTES),                                       \
                   "a deposit")
COVERED(EXEC_NATIVE_V2, EXEC_TIME_UNITS_SKIPPED);
COVERED(EXEC_NATIVE_V4, EXEC_TIME_UNITS_SKIPPED_V4 + EXEC_NATIVE_V4_BAD_SIGNATURE);
_Static_assert(EXEC_NATIVE_V4_TRANSFER <= EXEC_NATIVE_V4_APPLY, "a plain transfer");
_Static_assert(EXEC_NATIVE_V2_RECOVER + EXEC_NATIVE_V2_AUTHORIZATION + 170u * BYTE_UNITS <=
                   UNITS_FOR(GAS_AUTHORIZATION, AUTHORITY_BYTES),
               "an authorization, at most 170 bytes");
_Static_assert(EXEC_NATIVE_V2_ACCESS + 33u * BYTE_UNITS <= UNITS_FOR(GAS_ACCESS_SLOT, 0u),
               "an address or slot of an access list");
_Static_assert(BYTE_UNITS + (EXEC_NATIVE_V2_ANALYSE_WORD + 31u) / 32u <=
                   UNITS_FOR(GAS_ZERO_BYTE, 0u),
               "a byte of data or init code");

/* ---- amounts */

static uint64_t mul_or_max(uint64_t a, uint64_t b)
{
    uint64_t out;
    return __builtin_mul_overflow(a, b, &out) ? UINT64_MAX : out;
}

static uint64_t add_or_max(uint64_t a, uint64_t b)
{
    uint64_t out;
    return __builtin_add_overflow(a, b, &out) ? UINT64_MAX : out;
}

static struct exec_u256 times(const struct exec_u256 *price, uint64_t gas)
{
    struct exec_u256 out, g = exec_u256_of(gas);
    exec_u256_mul(&out, price, &g);
    return out;
}

/* min(fee cap, base fee + tip cap): EIP-1559. */
static struct exec_u256 effective_price(const struct exec_tx *tx, const struct exec_block_env *b)
{
    struct exec_u256 sum;
    bool over = exec_u256_add(&sum, &b->base_fee, &tx->tip_cap);
    return over || exec_u256_cmp(&sum, &tx->fee_cap) > 0 ? tx->fee_cap : sum;
}

/* The native units a transaction may use, whatever the block has left; UINT64_MAX: no bound. */
static uint64_t native_cap(const struct exec_prices *p, uint64_t gas_limit)
{
    uint64_t cap = p->tx_native_max == 0 ? UINT64_MAX : p->tx_native_max;
    uint64_t paid = p->native_per_gas == 0 ? UINT64_MAX : mul_or_max(gas_limit, p->native_per_gas);
    return cap < paid ? cap : paid;
}

/* The gas that pays for native units: in version 2, not what is reserved for a failure's bytes. */
static uint64_t gas_for_units(const struct exec_block_env *b, const struct exec_tx *tx)
{
    if (b->upgrades == 0)
        return tx->gas_limit;
    uint64_t reserved = (SENDER_BYTES + (uint64_t)tx->auth_count * AUTHORITY_BYTES) *
                        b->prices.gas_per_pubdata_byte;
    return tx->gas_limit > reserved ? tx->gas_limit - reserved : 0;
}

/* Native units of hashing and decoding a signed transaction, and of its signatures. */
static uint64_t native_signed(uint32_t version, const struct exec_tx *tx)
{
    return exec_native_hashing(version, tx->encoded_bytes) +
           exec_native_decoding(version, tx->encoded_bytes) + exec_native_signatures(version, tx);
}

/* Native units of applying it; version 2 adds hashing, decoding and signatures. */
static uint64_t native_base(const struct exec_block_env *b, const struct exec_tx *tx)
{
    const uint32_t version = exec_env_version(b);
    if (b->upgrades == 0)
        return EXEC_NATIVE_APPLY;
    if (tx->type == EXEC_TX_DEPOSIT) {
        uint64_t bytes = EXEC_INBOX_HEADER_BYTES + (uint64_t)tx->prefix_bytes + tx->data.len;
        return EXEC_NATIVE_OF(version, APPLY) + exec_native_hashing(version, bytes) +
               exec_native_inbox(version, bytes);
    }
    return EXEC_NATIVE_OF(version, APPLY) + native_signed(version, tx);
}

/* Native units of the transaction's own parts. */
static uint64_t native_own(const struct exec_block_env *b, const struct exec_tx *tx)
{
    uint64_t names = tx->access_count;
    for (uint32_t i = 0; i < tx->access_count; i++)
        names += tx->access[i].slot_count;
    uint64_t word = tx->is_create ? (uint64_t)EXEC_NATIVE_IN(b, ANALYSE_WORD)
                                  : 0u; /* other data: paid as bytes */
    return native_base(b, tx) +
           (uint64_t)tx->auth_count * (uint64_t)EXEC_NATIVE_IN(b, AUTHORIZATION) +
           names * (uint64_t)EXEC_NATIVE_IN(b, ACCESS) +
           ((uint64_t)tx->data.len + 31u) / 32u * word;
}

/* ---- validation */

static bool may_send(struct exec_state *s, const struct td_addr *sender,
                     const struct exec_account *account)
{
    struct td_addr target;
    if (account->code_bytes == 0)
        return true;
    return account->code_bytes == EXEC_DELEGATION_BYTES &&
           exec_code_delegation(&target, exec_state_code(s, sender));
}

/* gas_limit * fee_cap + value <= balance, with no wrapping. */
static bool can_pay(const struct exec_tx *tx, const struct exec_u256 *balance)
{
    struct exec_u256 need, gas = exec_u256_of(tx->gas_limit);
    if (exec_u256_mul_checked(&need, &gas, &tx->fee_cap) || exec_u256_add(&need, &need, &tx->value))
        return false;
    return exec_u256_cmp(&need, balance) <= 0;
}

/* Raising its nonce would add a leaf to a full tree. */
static bool is_barred(struct exec_vm *vm, const struct td_addr *signer)
{
    return vm->block->tree_full && exec_state_is_empty(vm->state, signer);
}

enum exec_tx_verdict exec_tx_validate(struct exec_vm *vm, const struct exec_tx *tx,
                                      uint64_t block_gas_left, uint64_t block_native_left)
{
    const struct exec_account *sender = exec_state_get(vm->state, &tx->sender);
    uint64_t cap = native_cap(&vm->block->prices, tx->gas_limit);
    if (tx->nonce < sender->nonce)
        return EXEC_TX_NONCE_TOO_LOW;
    if (tx->nonce > sender->nonce)
        return EXEC_TX_NONCE_TOO_HIGH;
    if (tx->nonce == UINT64_MAX)
        return EXEC_TX_NONCE_MAX;
    if (!may_send(vm->state, &tx->sender, sender))
        return EXEC_TX_SENDER_NOT_EOA;
    if (exec_u256_cmp(&tx->fee_cap, &vm->block->base_fee) < 0)
        return EXEC_TX_FEE_CAP_TOO_LOW;
    if (!can_pay(tx, &sender->balance))
        return EXEC_TX_INSUFFICIENT_FUNDS;
    if (tx->gas_limit > block_gas_left)
        return EXEC_TX_BLOCK_GAS;
    if (vm->block->upgrades > 0)
        return is_barred(vm, &tx->sender) ? EXEC_TX_STATE_FULL : EXEC_TX_OK;
    if (cap != UINT64_MAX && cap > block_native_left)
        return EXEC_TX_BLOCK_NATIVE;
    return EXEC_TX_OK;
}

/* ---- before the run */

static void warm_named(struct exec_vm *vm, const struct exec_tx *tx)
{
    struct exec_state *s = vm->state;
    exec_state_warm(s, &tx->sender);
    exec_state_warm(s, &vm->block->coinbase); /* EIP-3651 */
    if (!tx->is_create)
        exec_state_warm(s, &tx->to);
    for (uint32_t i = 0; i < tx->access_count; i++) {
        const struct exec_access *a = &tx->access[i];
        exec_state_warm(s, &a->addr);
        for (uint32_t k = 0; k < a->slot_count; k++)
            exec_state_warm_slot(s, &a->addr, &a->slots[k]);
    }
}

/* One authorization of EIP-7702; one that does not apply is skipped. */
static void delegate(struct exec_vm *vm, const struct exec_authorization *a)
{
    struct exec_state *s = vm->state;
    uint8_t code[EXEC_DELEGATION_BYTES] = {0xef, 0x01, 0x00};
    struct exec_u256 here = exec_u256_of(vm->block->chain_id);
    if ((!exec_u256_is_zero(&a->chain_id) && !exec_u256_eq(&a->chain_id, &here)) ||
        a->nonce == UINT64_MAX || !a->has_authority)
        return;
    exec_state_warm(s, &a->authority);
    const struct exec_account *account = exec_state_get(s, &a->authority);
    if (!may_send(s, &a->authority, account) || account->nonce != a->nonce ||
        is_barred(vm, &a->authority))
        return;
    if (!exec_state_is_empty(s, &a->authority))
        exec_state_refund_add(s, AUTHORIZATION_REFUND);
    memcpy(code + 3, a->addr.b, TD_ADDR_BYTES);
    exec_state_set_code(s, &a->authority,
                        td_bytes_of(code, td_addr_is_zero(&a->addr) ? 0 : sizeof code));
    exec_state_set_nonce(s, &a->authority, a->nonce + 1u);
}

/* ---- the run and its price */

static struct exec_outcome run(struct exec_vm *vm, const struct exec_tx *tx, int64_t gas)
{
    struct exec_outcome done;
    if (tx->malformed)
        return (struct exec_outcome){.status = EXEC_BAD_ENTRY, .gas_left = gas};
    if (tx->refundable && tx->data.len > 0 && exec_state_get(vm->state, &tx->to)->code_bytes == 0)
        return (struct exec_outcome){.status = EXEC_NO_CODE, .gas_left = gas};
    struct exec_message msg = {.kind = tx->is_create ? EXEC_CREATE : EXEC_CALL,
                               .gas = gas,
                               .sender = tx->sender,
                               .to = tx->to,
                               .code_addr = tx->to,
                               .value = tx->value,
                               .input = tx->data};
    exec_evm_run(vm, &msg, &done);
    return done;
}

/* EVM gas after refund and floor. */
static uint64_t evm_gas(const struct exec_state *s, uint64_t used, uint64_t floor)
{
    int64_t counter = exec_state_refund(s);
    uint64_t refund = counter > 0 ? (uint64_t)counter : 0;
    if (refund > used / REFUND_QUOTIENT)
        refund = used / REFUND_QUOTIENT;
    used -= refund;
    return used < floor ? floor : used;
}

/* What the transaction pays, where the EVM alone would charge `gas`. */
static uint64_t price_of(const struct exec_block_env *b, uint64_t gas, const struct exec_receipt *r)
{
    const struct exec_prices *p = &b->prices;
    uint64_t bytes_gas = mul_or_max(r->pubdata_bytes + r->off_bytes, p->gas_per_pubdata_byte),
             native_gas = 0;
    /* The guest divides in software: first see whether the EVM's gas covers it all. */
    if (b->upgrades > 0 && gas >= bytes_gas &&
        mul_or_max(gas - bytes_gas, p->native_per_gas) >= r->native_used)
        return gas;
    if (p->native_per_gas != 0) {
        native_gas = r->native_used / p->native_per_gas;
        native_gas += native_gas * p->native_per_gas != r->native_used;
    }
    if (b->upgrades == 0)
        return add_or_max(gas > native_gas ? gas : native_gas, bytes_gas);
    uint64_t proving = add_or_max(native_gas, bytes_gas);
    return gas > proving ? gas : proving;
}

/* A sender who bought gas for `paid`; no account: nothing was bought, nothing comes back. */
struct buyer {
    const struct exec_account *account; /* as the state has it now */
    const struct exec_u256 *paid;
};

/* What comes back after the run may lengthen the balance: counted as if all of it did. */
static uint64_t refund_bytes(const struct buyer *b)
{
    struct exec_u256 sum;
    if (b->account == NULL)
        return 0;
    const struct exec_u256 *now = &b->account->balance;
    uint32_t top = 3;
    while (top > 0 && (now->w[top] | b->paid->w[top]) == 0)
        top--;
    /* Between these two is the sum's highest word, with a carry into it or not.  Almost always they
     * have the same highest bit, and nothing grows. */
    uint64_t low = now->w[top], high = low + b->paid->w[top] + 1u;
    if (high > low && high > b->paid->w[top] && (low ^ high) <= (low & high))
        return 0;
    (void)exec_u256_add(&sum, now, b->paid); /* once it was part of one balance */
    return exec_u256_byte_length(&sum) - exec_u256_byte_length(now);
}

static void collect(const struct exec_vm *vm, struct exec_receipt *out)
{
    out->success = out->status == EXEC_SUCCESS;
    out->logs = exec_state_logs(vm->state, &out->log_count);
    out->messages = exec_state_messages(vm->state, &out->message_count);
    out->err = vm->err != TD_OK ? vm->err : exec_state_error(vm->state);
}

static void count_bytes(const struct exec_vm *vm, const struct buyer *buyer,
                        struct exec_receipt *out)
{
    out->pubdata_bytes = vm->block->upgrades > 0
                             ? exec_state_tx_pubdata_v2(vm->state, &out->off_bytes)
                             : exec_state_tx_pubdata(vm->state) + refund_bytes(buyer);
}

/* What bounds a run beside gas. */
struct meters {
    bool on;         /* false: units, memory and bytes are only counted */
    uint64_t native; /* units; UINT64_MAX: no bound */
};

static struct meters meters_of(const struct exec_block_env *b, const struct exec_tx *tx,
                               uint64_t block_native_left)
{
    uint64_t native = native_cap(&b->prices, gas_for_units(b, tx));
    if (b->upgrades == 0 && native > block_native_left)
        native = block_native_left;
    return (struct meters){.on = true, .native = native};
}

/* Price a run that ended by itself.  False, with the status set: it is to be undone. */
static bool settle(const struct exec_vm *vm, const struct exec_tx *tx, const struct meters *m,
                   uint64_t floor, struct exec_receipt *out)
{
    const struct exec_block_env *b = vm->block;
    if (exec_state_memory_exceeded(vm->state)) {
        out->status = EXEC_OUT_OF_NATIVE;
        out->cap = EXEC_CAP_MEMORY;
        return false;
    }
    if (out->status == EXEC_OUT_OF_NATIVE) {
        if (vm->instructions_left < 0)
            out->cap = EXEC_CAP_INSTRUCTIONS;
        else if (vm->evaluations_left < 0)
            out->cap = EXEC_CAP_EVALUATIONS;
        else if (b->upgrades > 0 && m->native == exec_entry_native_max(exec_env_version(b)))
            out->cap = EXEC_CAP_NATIVE;
        return false;
    }
    out->gas_used = evm_gas(vm->state, out->gas_used, floor);
    if (!m->on)
        return true;
    if ((b->tree_full && exec_state_tx_grows(vm->state, &tx->sender, false)) ||
        (b->off_tree_full && exec_state_tx_grows(vm->state, NULL, true))) {
        out->status = EXEC_STATE_FULL;
        return false;
    }
    out->gas_used = price_of(b, out->gas_used, out);
    if (out->gas_used <= tx->gas_limit)
        return true;
    out->status = EXEC_OUT_OF_GAS;
    return false;
}

/* The run and what it costs: everything but who pays.  Within transaction of the state; the nonce
 * is raised and gas bought already. */
static void execute(struct exec_vm *vm, const struct exec_tx *tx, const struct buyer *buyer,
                    const struct meters *m, struct exec_receipt *out)
{
    struct exec_state *s = vm->state;
    uint64_t intrinsic = tx->checked.intrinsic, floor = tx->checked.floor;
    if (intrinsic == 0)
        exec_tx_gas(tx, &intrinsic, &floor);
    bool covered = tx->gas_limit >= intrinsic && tx->gas_limit >= floor;
    int64_t limit = m->native > INT64_MAX ? INT64_MAX : (int64_t)m->native;
    uint64_t own = native_own(vm->block, tx);
    if (m->on && vm->block->upgrades > 0)
        exec_state_memory_allow(s, EXEC_ENTRY_MEMORY_MAX);
    if (own <= (uint64_t)limit) { /* work that nobody pays for is not done */
        warm_named(vm, tx);
        for (uint32_t i = 0; i < tx->auth_count; i++)
            delegate(vm, &tx->auth[i]);
    }

    struct exec_mark mark = exec_state_mark(s);
    struct exec_outcome done = {.status = EXEC_SUCCESS};
    vm->native_left = own > (uint64_t)limit ? 0 : limit - (int64_t)own;
    vm->instructions_left = vm->evaluations_left = 0;
    if (!covered) {
        done.status = EXEC_OUT_OF_GAS; /* a deposit or a call: nobody checked */
    } else if (own > (uint64_t)limit) {
        done.status = EXEC_OUT_OF_NATIVE;
    } else {
        uint64_t gas = tx->gas_limit - intrinsic;
        uint64_t spare = gas > INT64_MAX ? gas - INT64_MAX : 0;
        done = run(vm, tx, (int64_t)(gas - spare));
        out->gas_used = tx->gas_limit - spare - (uint64_t)done.gas_left;
    }
    out->status = done.status;
    out->output = done.output;
    out->created = done.created;
    out->native_used = (uint64_t)(limit - vm->native_left);
    if (vm->block->upgrades > 0 && out->native_used < own)
        out->native_used = own; /* a deposit with too little gas was hashed all the same */
    count_bytes(vm, buyer, out);

    if (!covered || !settle(vm, tx, m, floor, out)) {
        exec_state_revert(s, mark);
        out->gas_used = tx->gas_limit;
        out->output = (struct td_bytes){0};
        out->created = (struct td_addr){{0}};
        count_bytes(vm, buyer, out);
    }
    collect(vm, out);
}

static void begin(struct exec_vm *vm, const struct exec_tx *tx, const struct exec_u256 *price,
                  struct exec_receipt *out)
{
    *out = (struct exec_receipt){.type = tx->type};
    vm->origin = tx->sender;
    vm->gas_price = *price;
    vm->blob_hashes = NULL;
    vm->blob_hash_count = 0;
    vm->err = TD_OK;
    exec_state_tx_begin(vm->state);
}

static void raise_nonce(struct exec_state *s, const struct td_addr *sender,
                        const struct exec_account *account)
{
    uint64_t nonce = account->nonce;
    if (nonce != UINT64_MAX)
        exec_state_set_nonce(s, sender, nonce + 1u);
}

/* ---- the three ways in */

/* Gas is bought, used, and given back; for one that can pay. */
static void pay_and_run(struct exec_vm *vm, const struct exec_tx *tx, const struct exec_u256 *price,
                        const struct meters *m, struct exec_receipt *out)
{
    struct exec_state *s = vm->state;
    struct exec_u256 all = times(price, tx->gas_limit);
    begin(vm, tx, price, out);
    bool paid = exec_state_sub_balance(s, &tx->sender, &all);
    TD_ASSERT(paid); /* price <= fee_cap, for which can_pay held */
    const struct buyer buyer = {exec_state_get(s, &tx->sender), &all};
    raise_nonce(s, &tx->sender, buyer.account);
    execute(vm, tx, &buyer, m, out);

    struct exec_u256 back = times(price, tx->gas_limit - out->gas_used);
    /* A failed run has no off_bytes, and the nonce always changes the sender's account. */
    if (out->off_bytes > 0 && out->pubdata_bytes == EXEC_PUBDATA_V2_ACCOUNT_BYTES) {
        const struct exec_u256 rebate = times(&vm->block->rebate, out->gas_used);
        (void)exec_u256_add(&back, &back, &rebate);
        out->rebated = true;
    }
    exec_state_add_balance(s, &tx->sender, &back);
    struct exec_u256 tip;
    exec_u256_sub(&tip, price, &vm->block->base_fee);
    tip = times(&tip, out->gas_used);
    if (!exec_u256_is_zero(&tip))
        exec_state_add_balance(s, &vm->block->coinbase, &tip);
    exec_state_tx_end(s);
    if (out->err == TD_OK)
        out->err = exec_state_error(s);
}

/* What L1 ordered: cannot be refused, owes no fee. */
static void apply_deposit(struct exec_vm *vm, const struct exec_tx *tx, const struct meters *m,
                          struct exec_receipt *out)
{
    static const struct exec_u256 FREE;
    static const struct buyer NOBODY = {.account = NULL};
    begin(vm, tx, &FREE, out);
    raise_nonce(vm->state, &tx->sender, exec_state_get(vm->state, &tx->sender));
    const struct exec_mark before_mint = exec_state_mark(vm->state);
    /* More wei than 2^256 exist on no L1; should a test say so, the call is what fails. */
    out->unminted = !exec_state_add_balance(vm->state, &tx->sender, &tx->mint);
    execute(vm, tx, &NOBODY, m, out);
    if (tx->refundable && (out->unminted || !out->success)) {
        exec_state_revert(vm->state, before_mint);
        out->unminted = true;
        out->status = out->success ? EXEC_BALANCE : out->status;
        count_bytes(vm, &NOBODY, out);
        collect(vm, out);
    }
    exec_state_tx_end(vm->state);
}

enum exec_tx_verdict exec_tx_apply(struct exec_vm *vm, const struct exec_tx *tx,
                                   uint64_t block_gas_left, uint64_t block_native_left,
                                   struct exec_receipt *out)
{
    if (tx->type == EXEC_TX_DEPOSIT) {
        const struct meters m = meters_of(vm->block, tx, block_native_left);
        apply_deposit(vm, tx, &m, out);
        return EXEC_TX_OK;
    }
    *out = (struct exec_receipt){.type = tx->type};
    enum exec_tx_verdict v = exec_tx_validate(vm, tx, block_gas_left, block_native_left);
    if (v != EXEC_TX_OK)
        return v;

    const struct exec_u256 price = effective_price(tx, vm->block);
    if (exec_tx_transfer(vm, tx, &price, out)) {
        out->native_used = EXEC_NATIVE_V4_TRANSFER + native_signed(exec_env_version(vm->block), tx);
        return EXEC_TX_OK;
    }
    const struct meters m = meters_of(vm->block, tx, block_native_left);
    pay_and_run(vm, tx, &price, &m, out);
    return EXEC_TX_OK;
}

#if __STDC_HOSTED__
/* Without a price nothing is bought, and `value` is all the sender needs. */
enum exec_tx_verdict exec_tx_call(struct exec_vm *vm, const struct exec_tx *tx, bool metered,
                                  struct exec_receipt *out)
{
    const struct meters m =
        metered ? meters_of(vm->block, tx, UINT64_MAX) : (struct meters){.native = UINT64_MAX};
    *out = (struct exec_receipt){.type = tx->type};
    if (!exec_u256_is_zero(&tx->fee_cap) && exec_u256_cmp(&tx->fee_cap, &vm->block->base_fee) < 0)
        return EXEC_TX_FEE_CAP_TOO_LOW;
    if (!can_pay(tx, &exec_state_get(vm->state, &tx->sender)->balance))
        return EXEC_TX_INSUFFICIENT_FUNDS;
    const struct exec_u256 price = effective_price(tx, vm->block);
    pay_and_run(vm, tx, &price, &m, out);
    return EXEC_TX_OK;
}
#endif
