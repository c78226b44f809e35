/* State commitment and base fee: what one block hands to the next. */
#include "base/core/codec.h"
#include "executor/block/abi.h"
#include "executor/rules.h"

static const char TAG[] = "TandemState1", TAG_V2[] = "TandemState2";
_Static_assert(sizeof TAG == sizeof TAG_V2, "one length");

void exec_cursor_extension_encode(uint8_t out[EXEC_CURSOR_EXTENSION_BYTES],
                                  const struct exec_cursor *c)
{
    struct td_writer w;
    td_writer_init(&w, out, EXEC_CURSOR_EXTENSION_BYTES);
    td_put_u32(&w, exec_cursor_version(c));
    td_put_u64(&w, c->native_target);
    td_put_u64(&w, c->data_target);
    td_put_u64(&w, c->native_excess);
    td_put_u64(&w, c->data_excess);
}

enum td_error exec_cursor_extension_decode(struct exec_cursor *c,
                                           const uint8_t in[EXEC_CURSOR_EXTENSION_BYTES])
{
    struct td_reader r;
    struct exec_cursor x = *c;
    td_reader_init(&r, in, EXEC_CURSOR_EXTENSION_BYTES);
    x.upgrades = td_get_u32(&r) - 1u;
    x.native_target = td_get_u64(&r);
    x.data_target = td_get_u64(&r);
    x.native_excess = td_get_u64(&r);
    x.data_excess = td_get_u64(&r);
    if (x.upgrades >= EXEC_VERSION_MAX)
        return TD_E_UNSUPPORTED;
    if (x.upgrades == 0
            ? (x.native_target | x.data_target | x.native_excess | x.data_excess) != 0
            : !exec_native_target_valid(x.native_target) || !exec_data_target_valid(x.data_target))
        return TD_E_RANGE;
    *c = x;
    return TD_OK;
}

void exec_cursor_commit(struct td_hash *out, const struct exec_cursor *c)
{
    uint8_t root[4u * TD_P2_DIGEST];
    struct td_keccak k;
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
        for (uint32_t b = 0; b < 4; b++)
            root[4u * i + b] = (uint8_t)(c->tree_root.e[i].v >> (24u - 8u * b));
    td_keccak_init(&k);
    td_keccak_update(&k, c->upgrades == 0 ? TAG : TAG_V2, sizeof TAG - 1u);
    td_keccak_update(&k, root, sizeof root);
    abi_u64(&k, c->leaf_count);
    abi_u64(&k, c->number);
    abi_u64(&k, c->ts_ms);
    abi_u64(&k, c->epoch);
    abi_hash(&k, &c->block_hash);
    abi_u256(&k, &c->base_fee);
    abi_u64(&k, c->message_count);
    abi_u64(&k, c->inbox_index);
    abi_hash(&k, &c->inbox_acc);
    if (c->upgrades > 0) {
        abi_u64(&k, exec_cursor_version(c));
        abi_u64(&k, c->native_target);
        abi_u64(&k, c->data_target);
        abi_u64(&k, c->native_excess);
        abi_u64(&k, c->data_excess);
    }
    td_keccak_final(&k, out);
}

void exec_base_fee_next(struct exec_u256 *out, const struct exec_u256 *base_fee, uint64_t gas_used,
                        uint64_t gas_limit, const struct exec_u256 *min)
{
    const struct exec_u256 one = exec_u256_of(1);
    uint64_t target = gas_limit / 2u;
    *out = *base_fee;
    if (target > 0 && gas_used == 0 && exec_u256_is_u64(base_fee) && exec_u256_is_u64(min)) {
        out->w[0] -= out->w[0] >> 3; /* base fee * target / target / 8 */
        if (out->w[0] < min->w[0])
            out->w[0] = min->w[0];
        return;
    }
    if (target > 0 && gas_used != target) {
        struct exec_u256 delta, step, divisor = exec_u256_of(target);
        delta = exec_u256_of(gas_used > target ? gas_used - target : target - gas_used);
        exec_u256_mul(&step, base_fee, &delta);
        exec_u256_div(&step, &step, &divisor);
        exec_u256_shr(&step, &step, 3);
        if (gas_used > target && exec_u256_is_zero(&step))
            step = one;
        if (gas_used > target)
            (void)exec_u256_add(out, base_fee, &step);
        else
            (void)exec_u256_sub(out, base_fee, &step);
    }
    if (exec_u256_cmp(out, min) < 0)
        *out = *min;
}
