#include "executor/rules.h"

#include "base/core/versions.h"

#define GAS_PER_BYTE_OF_SCALE 16u /* calldata's price: a block of it is the scale for bytes */

void exec_cursor_start_v2(struct exec_cursor *c, uint64_t native_target, uint64_t data_target)
{
    if (c->upgrades == 0)
        c->history = (struct exec_history){.tree_end = c->number, .from = c->number};
    c->upgrades = 1;
    c->native_target = native_target;
    c->data_target = data_target;
    c->native_excess = 0;
    c->data_excess = 0;
}

void exec_cursor_upgrade(struct exec_cursor *c, const struct exec_chain *chain)
{
    if (c->upgrades > 0) {
        c->upgrades++;
        if (exec_cursor_version(c) == TD_PROTOCOL_ENVELOPES)
            exec_tree_init(&c->off_tree);
        if (exec_cursor_version(c) == TD_PROTOCOL_EXECUTION_HASH)
            c->execution_hash = c->block_hash;
        return;
    }
    /* The bounds of a version 1 genesis are narrower: clamping is for chains that skipped them. */
    uint64_t target = chain->native_limit;
    if (!exec_native_target_valid(target))
        target = target < EXEC_NATIVE_TARGET_MIN ? EXEC_NATIVE_TARGET_MIN : EXEC_TARGET_MAX;
    exec_cursor_start_v2(c, target, EXEC_DATA_TARGET_UPGRADED);
}

struct exec_prices exec_chain_prices(const struct exec_chain *chain, uint32_t version)
{
    struct exec_prices p = chain->prices;
    if (!td_protocol_has_targets(version))
        return p;
    if (p.native_per_gas < EXEC_NATIVE_PER_GAS_MIN)
        p.native_per_gas = EXEC_NATIVE_PER_GAS_MIN;
    if (p.gas_per_pubdata_byte > EXEC_GAS_PER_BYTE_MAX)
        p.gas_per_pubdata_byte = EXEC_GAS_PER_BYTE_MAX;
    p.tx_native_max = exec_entry_native_max(version);
    return p;
}

/* ---- base fee */

struct resource {
    uint64_t used, target;
    uint64_t scale; /* L: so much beyond the target is a step of an eighth */
};

static uint64_t excess_after(uint64_t excess, const struct resource *r)
{
    uint64_t sum;
    if (__builtin_add_overflow(excess, r->used, &sum))
        sum = UINT64_MAX;
    return sum > r->target ? sum - r->target : 0;
}

/* Raise *next to fee * (1 + step), rounded up; fee <= 2^128.  A step below -1/8 is taken as -1/8,
 * below which EIP-1559's result never is. */
static void follow(struct exec_u256 *next, const struct exec_u256 *fee, const struct resource *r)
{
    bool rises = r->used > r->target;
    uint64_t scale = r->scale > 0 ? r->scale : 1u;
    uint64_t distance = rises ? r->used - r->target : r->target - r->used;
    struct exec_u256 change = exec_u256_of(distance < scale ? distance : scale);
    struct exec_u256 divisor = exec_u256_of(8u * scale), wanted;
    exec_u256_mul(&change, &change, fee);
    if (rises) {
        struct exec_u256 up = exec_u256_of(8u * scale - (exec_u256_is_zero(fee) ? 0u : 1u));
        (void)exec_u256_add(&change, &change, &up);
    }
    exec_u256_div(&change, &change, &divisor);
    (void)(rises ? exec_u256_add(&wanted, fee, &change) : exec_u256_sub(&wanted, fee, &change));
    if (exec_u256_cmp(&wanted, next) > 0)
        *next = wanted;
}

static void saturate(struct exec_u256 *fee)
{
    if ((fee->w[2] | fee->w[3]) != 0)
        *fee = (struct exec_u256){{0, 0, 1, 0}};
}

void exec_fee_advance(struct exec_cursor *c, const struct exec_chain *chain,
                      const struct exec_usage *used)
{
    struct exec_u256 fee = c->base_fee;
    if (c->upgrades > 0)
        saturate(&fee);
    exec_base_fee_next(&c->base_fee, &fee, used->gas, chain->gas_limit, &chain->base_fee_min);
    if (c->upgrades == 0)
        return;
    const struct resource native = {used->native, c->native_target,
                                    exec_native_threshold(c) +
                                        exec_entry_native_max(exec_cursor_version(c))};
    const struct resource data = {used->bytes, c->data_target,
                                  chain->gas_limit / GAS_PER_BYTE_OF_SCALE};
    c->native_excess = excess_after(c->native_excess, &native);
    c->data_excess = excess_after(c->data_excess, &data);
    if (c->native_excess > 0)
        follow(&c->base_fee, &fee, &native);
    if (c->data_excess > 0)
        follow(&c->base_fee, &fee, &data);
    if (exec_u256_cmp(&c->base_fee, &c->fee_floor) < 0)
        c->base_fee = c->fee_floor;
    saturate(&c->base_fee);
}

void exec_fee_floor(struct exec_u256 *out, const struct exec_chain *chain,
                    const struct exec_u256 *byte_price)
{
    const uint64_t gas = exec_chain_prices(chain, 2).gas_per_pubdata_byte;
    const struct exec_u256 divisor = exec_u256_of(gas), up = exec_u256_of(gas > 0 ? gas - 1u : 0);
    *out = *byte_price;
    if (out->w[3] != 0) /* saturates at any divisor, and twice as much must not wrap */
        *out = (struct exec_u256){{0, 0, 0, 1}};
    (void)exec_u256_add(out, out, out);
    (void)exec_u256_add(out, out, &up);
    exec_u256_div(out, out, &divisor);
    saturate(out);
}
