#include "base/core/assert.h"
#include "executor/call/call_internal.h"

#define GAS_TRANSFER 21000u /* of a transaction with no data: nothing costs less */
#define GAS_STIPEND 2300u

struct search {
    const struct exec_call_at *at;
    struct exec_tx tx;
    struct td_arena_mark state_mark, vm_mark;
    struct exec_estimate *out;
    uint64_t low, high; /* low failed or must fail; high succeeded */
    enum td_error err;
};

/* Runs with `gas`.  Refusals for what the limit is too small for count as failures of the run. */
static bool succeeds(struct search *s, uint64_t gas, struct exec_call_result *result)
{
    struct exec_tx tx = s->tx;
    tx.gas_limit = gas;
    td_arena_rewind(s->at->arena, s->state_mark);
    td_arena_rewind(s->at->vm_arena, s->vm_mark);
    s->out->runs++;
    s->err = exec_call_metered(s->at, &tx, result);
    return s->err == TD_OK && result->verdict == EXEC_TX_OK && result->receipt.success;
}

/* A run whose figures are kept: what the arenas hold of it goes with the next one. */
static void keep(struct exec_estimate *out, uint64_t gas, const struct exec_call_result *result)
{
    out->gas = gas;
    out->call = *result;
    out->call.state = NULL;
    out->call.receipt.output = td_bytes_of(NULL, 0);
    out->call.receipt.logs = NULL;
    out->call.receipt.log_count = 0;
    out->call.receipt.messages = NULL;
    out->call.receipt.message_count = 0;
}

static void try_limit(struct search *s, uint64_t gas)
{
    struct exec_call_result result;
    if (succeeds(s, gas, &result)) {
        s->high = gas;
        keep(s->out, gas, &result);
    } else {
        s->low = gas;
    }
}

/* The highest limit worth trying, gas_cap aside: what was asked for, what a transaction may have,
 * what the balance can buy. */
static uint64_t highest(const struct exec_call_at *at, const struct exec_tx *tx,
                        const struct exec_account *sender)
{
    const uint64_t buys = exec_call_affordable(tx, &sender->balance);
    uint64_t high = exec_call_gas_max(at, tx->gas_limit >= GAS_TRANSFER ? tx->gas_limit : 0);
    if (tx->gas_limit >= GAS_TRANSFER && tx->gas_limit < high)
        high = tx->gas_limit;
    return buys < high ? buys : high;
}

/* Did it run out of units at a cap, which more gas would not lift? */
static enum exec_cap cap_reached(const struct exec_block_env *b, uint64_t gas,
                                 const struct exec_receipt *r)
{
    const struct exec_prices *p = &b->prices;
    uint64_t native;
    if (b->upgrades > 0 || r->status != EXEC_OUT_OF_NATIVE)
        return r->cap;
    bool by_gas = p->native_per_gas != 0 &&
                  !__builtin_mul_overflow(gas, p->native_per_gas, &native) &&
                  (p->tx_native_max == 0 || native < p->tx_native_max);
    return by_gas ? EXEC_CAP_NONE : EXEC_CAP_NATIVE;
}

/* Version 1 adds the price of bytes to the gas that an exceptional halt has used up, and so calls
 * every such halt "out of gas": a run without the meters has the reason. */
static void find_halt(struct search *s, uint64_t gas)
{
    struct exec_call_result plain;
    struct exec_tx tx = s->tx;
    tx.gas_limit = gas;
    s->out->runs++;
    td_arena_rewind(s->at->arena, s->state_mark);
    td_arena_rewind(s->at->vm_arena, s->vm_mark);
    s->err = exec_call(s->at, &tx, &plain);
    s->out->call.state = plain.state;
    if (s->err == TD_OK && !plain.receipt.success && plain.receipt.status != EXEC_REVERT)
        s->out->call.receipt.status = plain.receipt.status;
}

/* Why the run with the highest limit, out->call, failed. */
static void judge(struct search *s, uint64_t high)
{
    const struct exec_block_env *b = s->at->block;
    struct exec_estimate *out = s->out;
    const struct exec_receipt *r = &out->call.receipt;
    if (out->call.verdict != EXEC_TX_OK && out->call.verdict != EXEC_TX_INTRINSIC_GAS) {
        out->verdict = EXEC_ESTIMATE_REFUSED;
        return;
    }
    if (b->upgrades == 0 && r->status == EXEC_OUT_OF_GAS)
        find_halt(s, high);
    out->cap = cap_reached(b, high, r);
    bool wants_gas = out->call.verdict == EXEC_TX_INTRINSIC_GAS || r->status == EXEC_OUT_OF_GAS ||
                     (r->status == EXEC_OUT_OF_NATIVE && out->cap == EXEC_CAP_NONE);
    out->verdict = wants_gas ? EXEC_ESTIMATE_ALLOWANCE : EXEC_ESTIMATE_FAILED;
    if (wants_gas && b->upgrades > 0 && high == EXEC_TX_GAS_MAX)
        out->cap = EXEC_CAP_GAS;
}

/* What the run used before the refund; more than that where the floor or proving set its price. */
static uint64_t peak(const struct exec_call_result *r)
{
    int64_t counter = exec_state_refund(r->state);
    uint64_t used = r->receipt.gas_used, refund = counter > 0 ? (uint64_t)counter : 0;
    return used + (refund < used / 4u ? refund : used / 4u); /* EIP-3529: a fifth of the peak */
}

static uint64_t tolerance(uint64_t gas)
{
    return gas / 1000u * EXEC_ESTIMATE_ERROR_PER_MILLE;
}

static bool is_open(const struct search *s)
{
    return s->err == TD_OK && s->high - s->low > tolerance(s->high);
}

static void narrow(struct search *s, uint64_t guess)
{
    if (guess < s->high)
        try_limit(s, guess);
    /* Enough: confirm that much less is not.  Else add the stipend that a value transfer lends, and
     * the part that EIP-150 keeps back from one nested call. */
    const uint64_t next =
        s->high == guess ? guess - tolerance(guess) : (guess + GAS_STIPEND) * 64u / 63u;
    if (is_open(s) && next < s->high)
        try_limit(s, next);
    while (is_open(s)) {
        uint64_t middle = s->low + (s->high - s->low) / 2u;
        if (middle / 2u > s->low)
            middle = 2u * s->low; /* most transactions use little of what they may */
        try_limit(s, middle);
    }
}

static enum td_error read_accounts(const struct exec_call_at *at, const struct exec_tx *tx,
                                   struct exec_account *sender, struct exec_account *to)
{
    struct exec_overlay overlay;
    enum td_error err =
        exec_overlay_init(&overlay, at->reader, at->overrides, at->override_count, at->arena);
    if (err != TD_OK)
        return err;
    const struct exec_reader reader = exec_overlay_reader(&overlay);
    err = reader.account(reader.self, &tx->sender, sender);
    return err != TD_OK ? err : reader.account(reader.self, &tx->to, to);
}

enum td_error exec_estimate(const struct exec_call_at *at, const struct exec_tx *tx,
                            struct exec_estimate *out)
{
    struct exec_account sender, to;
    struct search s = {.at = at,
                       .tx = *tx,
                       .state_mark = td_arena_mark(at->arena),
                       .vm_mark = td_arena_mark(at->vm_arena),
                       .out = out};
    *out = (struct exec_estimate){.verdict = EXEC_ESTIMATE_OK};
    s.err = read_accounts(at, tx, &sender, &to);
    if (s.err != TD_OK)
        return s.err;
    if (!exec_u256_is_zero(&tx->fee_cap) && exec_u256_cmp(&tx->value, &sender.balance) >= 0) {
        out->verdict = EXEC_ESTIMATE_REFUSED;
        out->call.verdict = EXEC_TX_INSUFFICIENT_FUNDS;
        return TD_OK;
    }
    const uint64_t wanted = highest(at, tx, &sender);
    const uint64_t high = at->gas_cap != 0 && at->gas_cap < wanted ? at->gas_cap : wanted;
    out->highest = high;

    struct exec_call_result first;
    if (tx->data.len == 0 && !tx->is_create && to.code_bytes == 0 && high >= GAS_TRANSFER &&
        succeeds(&s, GAS_TRANSFER, &first)) {
        keep(out, GAS_TRANSFER, &first);
        return TD_OK;
    }
    if (s.err != TD_OK)
        return s.err;
    if (high == 0) {
        out->verdict = EXEC_ESTIMATE_ALLOWANCE;
        return TD_OK;
    }
    if (!succeeds(&s, high, &first)) {
        out->call = first;
        out->call.capped = high < wanted;
        if (s.err == TD_OK)
            judge(&s, high);
        return s.err;
    }
    if (at->inspect != NULL)
        at->inspect(at->inspect_self, at, &first);
    keep(out, high, &first);
    s.high = high;
    TD_ASSERT(first.receipt.gas_used > 0); /* intrinsic gas */
    s.low = first.receipt.gas_used - 1u;
    narrow(&s, peak(&first));
    return s.err;
}
