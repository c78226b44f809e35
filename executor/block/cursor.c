/* State commitment and base fee: what one block hands to the next. */
#include "base/core/codec.h"
#include "executor/rules.h"

static const char TAG[] = "TandemState1", TAG_V2[] = "TandemState2";
_Static_assert(sizeof TAG == sizeof TAG_V2, "one length");
#define TAG_BYTES (sizeof TAG - 1u)
#define WORD_BYTES 32u

/* ---- writing: each returns the end of what it wrote */

static uint8_t *put_u32(uint8_t *at, uint32_t v)
{
    at[0] = (uint8_t)(v >> 24);
    at[1] = (uint8_t)(v >> 16);
    at[2] = (uint8_t)(v >> 8);
    at[3] = (uint8_t)v;
    return at + 4;
}

static uint8_t *put_u64(uint8_t *at, uint64_t v)
{
    return put_u32(put_u32(at, (uint32_t)(v >> 32)), (uint32_t)v);
}

static uint8_t *put_u256(uint8_t *at, const struct exec_u256 *v)
{
    exec_u256_to_be(at, v);
    return at + WORD_BYTES;
}

static uint8_t *put_hash(uint8_t *at, const struct td_hash *h)
{
    memcpy(at, h->b, sizeof h->b);
    return at + sizeof h->b;
}

static uint8_t *put_digest(uint8_t *at, const struct td_p2_digest *d)
{
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++)
        at = put_u32(at, d->e[i].v);
    return at;
}

uint8_t *exec_tree_head_encode(uint8_t out[EXEC_TREE_HEAD_BYTES], const struct exec_tree_head *head)
{
    return put_u32(put_digest(out, &head->root), head->leaf_count);
}

size_t exec_cursor_extension_encode(uint8_t *out, const struct exec_cursor *c)
{
    uint8_t *at = put_u32(out, exec_cursor_version(c));
    at = put_u64(put_u64(at, c->native_target), c->data_target);
    at = put_u64(put_u64(at, c->native_excess), c->data_excess);
    at = put_u256(put_u256(at, &c->fee_floor), &c->burned);
    at = put_u64(put_u64(at, c->history.tree_end), c->history.from);
    at = put_digest(at, &c->history.root);
    if (exec_cursor_version(c) >= 3u) {
        at = exec_tree_head_encode(at, &c->off_tree);
        *at++ = c->off_open;
    }
    if (td_protocol_has_execution_hash(exec_cursor_version(c)))
        at = put_hash(at, &c->execution_hash);
    return (size_t)(at - out);
}

size_t exec_cursor_encode(uint8_t out[EXEC_CURSOR_BYTES_MAX], const struct exec_cursor *c)
{
    const bool words = c->upgrades == 0;
    const size_t pad = words ? WORD_BYTES - 8u : 0;
    if (words)
        memset(out, 0, EXEC_CURSOR_V1_BYTES);
    memcpy(out, words ? TAG : TAG_V2, TAG_BYTES);
    uint8_t *at = put_digest(out + TAG_BYTES, &c->tree_root);
    at = put_u32(at + (words ? WORD_BYTES - 4u : 0), c->leaf_count);
    at = put_u64(at + pad, c->number);
    at = put_u64(at + pad, c->ts_ms);
    at = put_u64(at + pad, c->epoch);
    at = put_u256(put_hash(at, &c->block_hash), &c->base_fee);
    at = put_u64(at + pad, c->message_count);
    at = put_u64(at + pad, c->inbox_index);
    at = put_hash(at, &c->inbox_acc);
    if (words)
        return EXEC_CURSOR_V1_BYTES;
    return EXEC_CURSOR_EXTENSION_AT + exec_cursor_extension_encode(at, c);
}

void exec_cursor_commit(struct td_hash *out, const struct exec_cursor *c)
{
    _Alignas(8) uint8_t bytes[EXEC_CURSOR_BYTES_MAX];
    td_keccak256(out, bytes, exec_cursor_encode(bytes, c));
}

/* ---- reading */

static void get_u256(struct td_reader *r, struct exec_u256 *v)
{
    uint8_t bytes[WORD_BYTES];
    td_get_bytes(r, bytes, sizeof bytes);
    exec_u256_from_be(v, bytes, sizeof bytes);
}

static void get_digest(struct td_reader *r, struct td_p2_digest *d)
{
    for (uint32_t i = 0; i < TD_P2_DIGEST; i++) {
        d->e[i].v = td_get_u32(r);
        if (d->e[i].v >= TD_KB_P)
            td_reader_fail(r, TD_E_RANGE);
    }
}

static bool all_zero(const uint8_t *bytes, size_t len)
{
    uint8_t any = 0;
    for (size_t i = 0; i < len; i++)
        any |= bytes[i];
    return any == 0;
}

enum td_error exec_cursor_extension_decode(struct exec_cursor *c, struct td_bytes in)
{
    struct td_reader r;
    struct exec_cursor x = *c;
    td_reader_init(&r, in.ptr, in.len);
    x.upgrades = td_get_u32(&r) - 1u;
    x.native_target = td_get_u64(&r);
    x.data_target = td_get_u64(&r);
    x.native_excess = td_get_u64(&r);
    x.data_excess = td_get_u64(&r);
    get_u256(&r, &x.fee_floor);
    get_u256(&r, &x.burned);
    x.history.tree_end = td_get_u64(&r);
    x.history.from = td_get_u64(&r);
    get_digest(&r, &x.history.root);
    if (x.upgrades >= EXEC_VERSION_MAX)
        return TD_E_UNSUPPORTED;
    if (exec_cursor_version(&x) >= 3u) {
        get_digest(&r, &x.off_tree.root);
        x.off_tree.leaf_count = td_get_u32(&r);
        x.off_open = td_get_bool(&r);
    }
    if (td_protocol_has_execution_hash(exec_cursor_version(&x)))
        td_get_hash(&r, &x.execution_hash);
    if (td_reader_finish(&r) != TD_OK || x.history.tree_end > x.history.from ||
        x.history.from > x.number)
        return TD_E_RANGE;
    if (x.upgrades == 0
            ? !all_zero(in.ptr + 4, in.len - 4u)
            : !exec_native_target_valid(x.native_target) || !exec_data_target_valid(x.data_target))
        return TD_E_RANGE;
    *c = x;
    return TD_OK;
}

static uint64_t get_number(struct td_reader *r, size_t pad)
{
    (void)td_get_view(r, pad);
    return td_get_u64(r);
}

/* Tag and padding are not looked at: what was read must encode to the same bytes. */
enum td_error exec_cursor_decode(struct exec_cursor *c, struct td_bytes bytes)
{
    const bool words = bytes.len == EXEC_CURSOR_V1_BYTES;
    const size_t pad = words ? WORD_BYTES - 8u : 0;
    uint8_t again[EXEC_CURSOR_BYTES_MAX];
    struct exec_cursor x = {.upgrades = 0};
    struct td_reader r;
    *c = x;
    if (!words && bytes.len < exec_cursor_bytes(2))
        return TD_E_MALFORMED;
    td_reader_init(&r, bytes.ptr + TAG_BYTES, bytes.len - TAG_BYTES);
    get_digest(&r, &x.tree_root);
    x.leaf_count = words ? (uint32_t)get_number(&r, pad) : td_get_u32(&r);
    x.number = get_number(&r, pad);
    x.ts_ms = get_number(&r, pad);
    x.epoch = get_number(&r, pad);
    td_get_hash(&r, &x.block_hash);
    get_u256(&r, &x.base_fee);
    x.message_count = get_number(&r, pad);
    x.inbox_index = get_number(&r, pad);
    td_get_hash(&r, &x.inbox_acc);
    if (r.err != TD_OK)
        return TD_E_MALFORMED;
    enum td_error err = TD_OK;
    if (!words)
        err = exec_cursor_extension_decode(&x, td_get_view(&r, td_reader_left(&r)));
    if (err != TD_OK)
        return err;
    if (exec_cursor_encode(again, &x) != bytes.len || memcmp(again, bytes.ptr, bytes.len) != 0)
        return TD_E_MALFORMED;
    *c = x;
    return TD_OK;
}

/* ---- base fee */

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
