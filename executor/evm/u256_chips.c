/* Products, quotients and remainders of executor/u256.h in a guest with chips: each is one call of
 * the machine's modular table. */
#include "executor/u256.h"

#ifdef TD_CHIPS

#include "executor/chips.h"

/* An operand of a 384-bit call. */
struct wide {
    struct exec_u256 low;
    uint64_t high[2];
};

static const struct exec_u256 ONE = {{1}};
static const struct wide TWO_128 = {.low = {{0, 0, 1, 0}}}, TWO_256 = {.high = {1, 0}};

/* Member by member, so that no copy becomes a call of memcpy or memset. */
static inline __attribute__((always_inline)) void widen(struct wide *out, const struct exec_u256 *a)
{
    out->low = *a;
    out->high[0] = out->high[1] = 0;
}

static inline __attribute__((always_inline)) void
mulmod_wide(struct wide *out, const struct wide *a, const struct wide *b, const struct wide *m)
{
    td_chip_call(TD_CHIP_U384_MULMOD, (uintptr_t)out, (uintptr_t)a, (uintptr_t)b, (uintptr_t)m);
}

void exec_u256_mul(struct exec_u256 *out, const struct exec_u256 *a, const struct exec_u256 *b)
{
    struct wide x, y;
    widen(&x, a);
    widen(&y, b);
    mulmod_wide(&x, &x, &y, &TWO_256);
    *out = x.low;
}

/* With a = q b + r and any K > q:  a K = q + r K (mod b K - 1).  The right side is below that
 * modulus unless a = b K - 1, so the quotient is the low part of one modular product.  K is 2^256
 * for 2 <= b <= 2^128 and 2^128 above: then a < b K - 1 < 2^384. */
void exec_u256_div(struct exec_u256 *out, const struct exec_u256 *a, const struct exec_u256 *b)
{
    struct wide x, m;
    uint64_t w0 = b->w[0], w1 = b->w[1], w2 = b->w[2], w3 = b->w[3];
    if (w0-- == 0 && w1-- == 0 && w2-- == 0 && w3-- == 0) { /* w = b - 1 */
        *out = exec_u256_of(0);
        return;
    }
    widen(&x, a);
    m.low.w[0] = m.low.w[1] = UINT64_MAX;
    if ((w2 | w3) != 0) {
        m.low.w[2] = w0;
        m.low.w[3] = w1;
        m.high[0] = w2;
        m.high[1] = w3;
        mulmod_wide(&x, &x, &TWO_128, &m);
        x.low.w[2] = x.low.w[3] = 0;
    } else if ((w0 | w1) != 0) {
        m.low.w[2] = m.low.w[3] = UINT64_MAX;
        m.high[0] = w0;
        m.high[1] = w1;
        mulmod_wide(&x, &x, &TWO_256, &m);
    }
    *out = x.low;
}

void exec_u256_mulmod(struct exec_u256 *out, const struct exec_u256 *a, const struct exec_u256 *b,
                      const struct exec_u256 *m)
{
    if (exec_u256_is_zero(m))
        *out = exec_u256_of(0);
    else
        td_chip_call(TD_CHIP_U256_MULMOD, (uintptr_t)out, (uintptr_t)a, (uintptr_t)b, (uintptr_t)m);
}

void exec_u256_mod(struct exec_u256 *out, const struct exec_u256 *a, const struct exec_u256 *b)
{
    exec_u256_mulmod(out, a, &ONE, b);
}

void exec_u256_addmod(struct exec_u256 *out, const struct exec_u256 *a, const struct exec_u256 *b,
                      const struct exec_u256 *m)
{
    struct exec_u256 sum = *a;
    if (exec_u256_is_zero(m))
        sum = exec_u256_of(0);
    else
        td_chip_call(TD_CHIP_U256_MULADD, (uintptr_t)&sum, (uintptr_t)b, (uintptr_t)&ONE,
                     (uintptr_t)m);
    *out = sum;
}

/* Square and multiply, from the exponent's highest bit down. */
void exec_u256_exp(struct exec_u256 *out, const struct exec_u256 *base,
                   const struct exec_u256 *exponent)
{
    struct wide result, factor;
    const uint8_t *bytes = (const uint8_t *)exponent->w;
    uint32_t left = exec_u256_byte_length(exponent), bit = 0x80;
    if (left-- == 0) {
        *out = ONE;
        return;
    }
    widen(&result, base);
    widen(&factor, base);
    while ((bytes[left] & bit) == 0)
        bit >>= 1;
    for (bit >>= 1;; bit = 0x80) {
        for (const uint32_t byte = bytes[left]; bit != 0; bit >>= 1) {
            mulmod_wide(&result, &result, &result, &TWO_256);
            if ((byte & bit) != 0)
                mulmod_wide(&result, &result, &factor, &TWO_256);
        }
        if (left-- == 0)
            break;
    }
    *out = result.low;
}

#endif
