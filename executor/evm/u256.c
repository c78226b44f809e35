#include "executor/u256.h"

#include "executor/chips.h"
#include "executor/evm/u256_inline.h"

#define LIMB_TOP ((exec_limb)1 << (EXEC_LIMB_BITS - 1u))
#define INLINE static inline __attribute__((always_inline))
#define WIDE (2u * EXEC_LIMBS) /* limbs of a 512-bit product */

int exec_u256_cmp(const struct exec_u256 *a, const struct exec_u256 *b)
{
    return exec_u256_inline_lt(a, b) ? -1 : exec_u256_inline_lt(b, a);
}

int exec_u256_scmp(const struct exec_u256 *a, const struct exec_u256 *b)
{
    return exec_u256_inline_slt(a, b) ? -1 : exec_u256_inline_slt(b, a);
}

#ifdef TD_CHIPS
/* Below 2^255 each, the top bit of the result is the borrow, and there is no carry. */
INLINE bool by_call(enum td_chip chip, struct exec_u256 *out, const struct exec_u256 *a,
                    const struct exec_u256 *b)
{
    if ((a->w[3] | b->w[3]) >> 63 != 0 || out == b)
        return false;
    if (out != a)
        *out = *a;
    td_chip_call(chip, (uintptr_t)out, (uintptr_t)b, (uintptr_t)TD_CHIP_ONE,
                 (uintptr_t)TD_CHIP_ZERO);
    return true;
}
#endif

bool exec_u256_add(struct exec_u256 *out, const struct exec_u256 *a, const struct exec_u256 *b)
{
#ifdef TD_CHIPS
    if (by_call(TD_CHIP_U256_MULADD, out, a, b))
        return false;
#endif
    return exec_u256_inline_add(out, a, b);
}

bool exec_u256_sub(struct exec_u256 *out, const struct exec_u256 *a, const struct exec_u256 *b)
{
#ifdef TD_CHIPS
    if (by_call(TD_CHIP_U256_MULSUB, out, a, b))
        return out->w[3] >> 63 != 0;
#endif
    return exec_u256_inline_sub(out, a, b);
}

#ifndef TD_CHIPS /* u256_chips.c */
void exec_u256_mul(struct exec_u256 *out, const struct exec_u256 *a, const struct exec_u256 *b)
{
    exec_u256_inline_mul(out, a, b);
}

/* sum + a b + *carry, by single limbs: gcc spills sums of two. */
INLINE exec_limb multiply_add(exec_limb sum, exec_limb a, exec_limb b, exec_limb *carry)
{
    exec_limb high, low = exec_limb_mul(a, b, &high);
    high += __builtin_add_overflow(low, sum, &low);
    high += __builtin_add_overflow(low, *carry, &low);
    *carry = high;
    return low;
}

INLINE void multiply_wide(exec_limb r[WIDE], const struct exec_u256 *a, const struct exec_u256 *b)
{
    exec_limb x[EXEC_LIMBS], y[EXEC_LIMBS];
    exec_u256_limbs(x, a);
    exec_u256_limbs(y, b);
    memset(r, 0, (EXEC_U256_FAST ? EXEC_LIMBS : WIDE) * sizeof *r);
    for (unsigned i = 0; i < EXEC_LIMBS; i++) {
        exec_limb carry = 0;
        if (!EXEC_U256_FAST && x[i] == 0) /* most factors are short; r[i + EXEC_LIMBS] is 0 */
            continue;
        for (unsigned j = 0; j < EXEC_LIMBS; j++) {
            r[i + j] = multiply_add(r[i + j], x[i], y[j], &carry);
        }
        r[i + EXEC_LIMBS] = carry;
    }
}

bool exec_u256_mul_checked(struct exec_u256 *out, const struct exec_u256 *a,
                           const struct exec_u256 *b)
{
    exec_limb r[WIDE];
    exec_limb high = 0;
    multiply_wide(r, a, b);
    for (unsigned i = EXEC_LIMBS; i < WIDE; i++)
        high |= r[i];
    exec_u256_of_limbs(out, r);
    return high != 0;
}

/* ---- division: Knuth, The Art of Computer Programming 2, 4.3.1, algorithm D, with quotient digits
 * from a reciprocal: Möller, Granlund, "Improved division by invariant integers", IEEE Transactions
 * on Computers 60 (2011).  The guest has no divide instruction and hosts have no cheap one of twice
 * the limb's width; a reciprocal needs one narrow division and a few products. */

/* floor((B^2 - 1) / d) - B for B = 2^EXEC_LIMB_BITS and d >= B/2 (algorithms 2 and 3 there). */
static exec_limb reciprocal(exec_limb d)
{
    exec_limb odd = d & 1u;
    exec_limb half_up = (d >> 1) + odd;
#if EXEC_U256_FAST
    uint64_t v0 = ((1u << 19) - 3u * (1u << 8)) / (uint32_t)(d >> 55);
    uint64_t d40 = (d >> 24) + 1u;
    uint64_t v1 = (v0 << 11) - (v0 * v0 * d40 >> 40) - 1u;
    uint64_t v2 = (v1 << 13) + (v1 * ((UINT64_C(1) << 60) - v1 * d40) >> 47);
    uint64_t e = (odd != 0 ? v2 >> 1 : 0) - v2 * half_up;
    uint64_t v3 = (v2 << 31) + (uint64_t)((exec_dlimb)v2 * e >> 65);
#else
    uint32_t v0 = ((1u << 24) - (1u << 14) + (1u << 9)) / (d >> 22);
    uint32_t d21 = (d >> 11) + 1u;
    uint32_t v1 = (v0 << 4) - (uint32_t)((uint64_t)(v0 * v0) * d21 >> 32) - 1u;
    uint32_t e = (odd != 0 ? v1 >> 1 : 0) - v1 * half_up;
    uint32_t v3 = (v1 << 15) + (uint32_t)((uint64_t)v1 * e >> 33);
#endif
    exec_dlimb t = (exec_dlimb)v3 * d + d;
    return v3 - (exec_limb)(t >> EXEC_LIMB_BITS) - d;
}

/* Quotient of (high, low) / d with its remainder; high < d, d >= B/2, v = reciprocal(d)
 * (algorithm 4 there). */
static exec_limb divide_2by1(exec_limb *rest, exec_limb high, exec_limb low, exec_limb d,
                             exec_limb v)
{
    exec_dlimb q = (exec_dlimb)v * high + ((exec_dlimb)high << EXEC_LIMB_BITS | low);
    exec_limb digit = (exec_limb)(q >> EXEC_LIMB_BITS) + 1u;
    exec_limb r = low - digit * d;
    const exec_limb over = (exec_limb)0 - (r > (exec_limb)q); /* too often for a branch */
    digit += over;
    r += d & over;
    if (__builtin_expect(r >= d, 0)) {
        digit++;
        r -= d;
    }
    *rest = r;
    return digit;
}

static unsigned leading_zeros(exec_limb v)
{
#if EXEC_U256_FAST
    return (unsigned)__builtin_clzll(v);
#else
    /* By halving: the guest has no such instruction and the library's would use a table. */
    unsigned n = 0;
    for (unsigned step = EXEC_LIMB_BITS / 2u; step > 0; step /= 2u) {
        if (v >> (EXEC_LIMB_BITS - step) == 0) {
            v <<= step;
            n += step;
        }
    }
    return n;
#endif
}

static unsigned limb_length(const exec_limb *a, unsigned count)
{
    while (count > 0 && a[count - 1] == 0)
        count--;
    return count;
}

/* The reciprocal of two limbs from v, that of the higher one (algorithm 6 there). */
INLINE exec_limb reciprocal_of_two(exec_limb v, exec_limb d1, exec_limb d0)
{
    exec_limb p = d1 * v + d0, high;
    const exec_limb down = (exec_limb)(p < d0) << (p >= d1);
    v -= down;
    p -= down * d1;
    const exec_limb low = exec_limb_mul(v, d0, &high);
    p += high;
    return v - ((exec_limb)(p < high) << ((p > d1) | ((p == d1) & (low >= d0))));
}

/* Quotient of u[0 .. 2] / d[0 .. 1], which must fit a limb; the remainder replaces u[0 .. 1]
 * (algorithm 5 there). */
INLINE exec_limb divide_3by2(exec_limb *u, const exec_limb *d, exec_limb v)
{
    exec_limb digit, high, r0, r1, fraction = exec_limb_mul(v, u[2], &digit);
    exec_limb_add(exec_limb_add(0, fraction, u[1], &fraction), digit, u[2], &digit);
    const exec_limb low = exec_limb_mul(digit, d[0], &high);
    exec_limb_sub(exec_limb_sub(0, u[0], d[0], &r0), u[1], d[1], &r1);
    r1 -= digit * d[1];
    exec_limb_sub(exec_limb_sub(0, r0, low, &r0), r1, high, &r1);
    const exec_limb over = (exec_limb)0 - (r1 >= fraction), back0 = d[0] & over,
                    back1 = d[1] & over;
    exec_limb_add(exec_limb_add(0, r0, back0, &r0), r1, back1, &r1);
    digit += over + 1u;
    if (__builtin_expect(r1 >= d[1], 0) && (r1 > d[1] || r0 >= d[0])) {
        digit++;
        exec_limb_sub(exec_limb_sub(0, r0, d[0], &r0), r1, d[1], &r1);
    }
    u[0] = r0;
    u[1] = r1;
    return digit;
}

/* u[0 .. n) -= digit * v[0 .. n); returns what is left to subtract from u[n]. */
INLINE exec_limb subtract_multiple(exec_limb *u, const exec_limb *v, unsigned n, exec_limb digit)
{
    exec_limb carry = 0;
    for (unsigned i = 0; i < n; i++)
        u[i] = ~multiply_add(~u[i], digit, v[i], &carry);
    return carry;
}

/* One quotient digit of u[0 .. n] / v[0 .. n), n >= 2, v normalised, u[1 .. n] < v; leaves the
 * remainder in u[0 .. n) (steps D3 to D6). */
INLINE exec_limb quotient_digit(exec_limb *u, const exec_limb *v, unsigned n, exec_limb inverse)
{
    if (__builtin_expect(u[n] == v[n - 1] && u[n - 1] == v[n - 2], 0)) { /* the greatest digit */
        (void)subtract_multiple(u, v, n, ~(exec_limb)0);
        return ~(exec_limb)0;
    }
    const exec_limb digit = divide_3by2(u + n - 2, v + n - 2, inverse);
    const exec_limb left = subtract_multiple(u, v, n - 2, digit);
    if (__builtin_expect(
            !exec_limb_sub(exec_limb_sub(0, u[n - 2], left, &u[n - 2]), u[n - 1], 0, &u[n - 1]), 1))
        return digit;
    unsigned char carry = 0; /* one too many: add back */
    for (unsigned i = 0; i < n; i++)
        carry = exec_limb_add(carry, u[i], v[i], &u[i]);
    return digit - 1u;
}

/* As divide, for a d of n limbs.  With constant lengths its loops are unrolled. */
INLINE void divide_by(exec_limb *quotient, exec_limb rest[EXEC_LIMBS], const exec_limb *u,
                      unsigned count, const exec_limb d[EXEC_LIMBS], unsigned n)
{
    exec_limb a[WIDE + 1u], v[EXEC_LIMBS], carry = 0;
    const unsigned shift = leading_zeros(d[n - 1]);
    const unsigned back = EXEC_LIMB_BITS - 1u - shift; /* x << 1 << back: legal when shift is 0 */
    for (unsigned i = 0; i < n; i++)                   /* a product is both halves of a shift */
        v[i] = multiply_add(0, d[i], (exec_limb)1 << shift, &carry);
    exec_limb inverse = reciprocal(v[n - 1]);
    if (n > 1)
        inverse = reciprocal_of_two(inverse, v[n - 1], v[n - 2]);
    a[0] = 0;
    for (unsigned i = 0; i < count; i++)
        a[i] |= exec_limb_mul(u[i], (exec_limb)1 << shift, &a[i + 1]);
    unsigned j = count - n + 1u;
    while (j > 0 && a[j + n - 1] == 0 && a[j + n - 2] < v[n - 1]) /* leading digits of 0 */
        j--;
    while (j-- > 0) {
        const exec_limb digit = n == 1 ? divide_2by1(&a[j], a[j + 1], a[j], v[0], inverse)
                                       : quotient_digit(a + j, v, n, inverse);
        if (quotient != NULL)
            quotient[j] = digit;
    }
    for (unsigned i = 0; i < EXEC_LIMBS; i++)
        rest[i] = i < n ? (exec_limb)(a[i] >> shift | (i + 1 < n ? a[i + 1] << 1 << back : 0)) : 0;
}

/* quotient (count limbs, or NULL) and remainder of u / d; u has EXEC_LIMBS <= count <= WIDE limbs.
 * d != 0. */
INLINE void divide(exec_limb *quotient, exec_limb rest[EXEC_LIMBS], const exec_limb *u,
                   unsigned count, const exec_limb d[EXEC_LIMBS])
{
    const unsigned n = 1u + limb_length(d + 1, EXEC_LIMBS - 1u);
    if (quotient != NULL)
        memset(quotient, 0, count * sizeof *quotient);
    if (n == 1)
        divide_by(quotient, rest, u, count, d, 1);
    else if (EXEC_U256_FAST && n == 2)
        divide_by(quotient, rest, u, count, d, 2);
    else if (EXEC_U256_FAST && n == 3)
        divide_by(quotient, rest, u, count, d, 3);
    else
        divide_by(quotient, rest, u, count, d, EXEC_U256_FAST ? 4 : n);
}

/* Both, from which the four signed and unsigned forms choose; b != 0. */
static void divide_u256(struct exec_u256 *quotient, struct exec_u256 *rest,
                        const struct exec_u256 *a, const struct exec_u256 *b)
{
    exec_limb x[EXEC_LIMBS], y[EXEC_LIMBS], q[EXEC_LIMBS], r[EXEC_LIMBS];
    exec_u256_limbs(x, a);
    exec_u256_limbs(y, b);
    divide(q, r, x, EXEC_LIMBS, y);
    exec_u256_of_limbs(quotient, q);
    exec_u256_of_limbs(rest, r);
}

void exec_u256_div(struct exec_u256 *out, const struct exec_u256 *a, const struct exec_u256 *b)
{
    struct exec_u256 rest;
    if (exec_u256_is_zero(b)) {
        *out = exec_u256_of(0);
    } else if (exec_u256_is_u64(a) && exec_u256_is_u64(b) && EXEC_U256_FAST) {
        *out = exec_u256_of(a->w[0] / b->w[0]);
    } else {
        divide_u256(out, &rest, a, b);
    }
}

void exec_u256_mod(struct exec_u256 *out, const struct exec_u256 *a, const struct exec_u256 *b)
{
    struct exec_u256 quotient;
    if (exec_u256_is_zero(b)) {
        *out = exec_u256_of(0);
    } else if (exec_u256_is_u64(a) && exec_u256_is_u64(b) && EXEC_U256_FAST) {
        *out = exec_u256_of(a->w[0] % b->w[0]);
    } else {
        divide_u256(&quotient, out, a, b);
    }
}
#endif

static bool is_negative(const struct exec_u256 *a)
{
    return a->w[3] >> 63 != 0;
}

static void negate(struct exec_u256 *a)
{
    struct exec_u256 zero = {{0}};
    exec_u256_inline_sub(a, &zero, a);
}

void exec_u256_sdiv(struct exec_u256 *out, const struct exec_u256 *a, const struct exec_u256 *b)
{
    struct exec_u256 x = *a;
    struct exec_u256 y = *b;
    bool negative = is_negative(a) != is_negative(b);
    if (is_negative(&x))
        negate(&x);
    if (is_negative(&y))
        negate(&y);
    exec_u256_div(out, &x, &y); /* -2^255 / -1: the magnitude 2^255 is its own answer */
    if (negative)
        negate(out);
}

void exec_u256_smod(struct exec_u256 *out, const struct exec_u256 *a, const struct exec_u256 *b)
{
    struct exec_u256 x = *a;
    struct exec_u256 y = *b;
    bool negative = is_negative(a);
    if (is_negative(&x))
        negate(&x);
    if (is_negative(&y))
        negate(&y);
    exec_u256_mod(out, &x, &y);
    if (negative)
        negate(out);
}

#ifndef TD_CHIPS
void exec_u256_addmod(struct exec_u256 *out, const struct exec_u256 *a, const struct exec_u256 *b,
                      const struct exec_u256 *m)
{
    struct exec_u256 sum;
    exec_limb x[EXEC_LIMBS + 1u], y[EXEC_LIMBS], r[EXEC_LIMBS];
    if (exec_u256_is_zero(m)) {
        *out = exec_u256_of(0);
        return;
    }
    x[EXEC_LIMBS] = exec_u256_inline_add(&sum, a, b);
    if (exec_u256_inline_lt(a, m) && exec_u256_inline_lt(b, m)) {
        if (exec_u256_inline_sub(out, &sum, m) && x[EXEC_LIMBS] == 0)
            *out = sum;
        return;
    }
    exec_u256_limbs(x, &sum);
    exec_u256_limbs(y, m);
    divide(NULL, r, x, EXEC_LIMBS + 1u, y);
    exec_u256_of_limbs(out, r);
}

void exec_u256_mulmod(struct exec_u256 *out, const struct exec_u256 *a, const struct exec_u256 *b,
                      const struct exec_u256 *m)
{
    exec_limb x[WIDE], y[EXEC_LIMBS], r[EXEC_LIMBS];
    if (exec_u256_is_zero(m)) {
        *out = exec_u256_of(0);
        return;
    }
    multiply_wide(x, a, b);
    exec_u256_limbs(y, m);
    divide(NULL, r, x, WIDE, y);
    exec_u256_of_limbs(out, r);
}

/* ---- exponent, lengths, shifts */

static bool bit_of(const struct exec_u256 *a, uint32_t at)
{
    return (a->w[at / 64u] >> (at % 64u) & 1u) != 0;
}

void exec_u256_exp(struct exec_u256 *out, const struct exec_u256 *base,
                   const struct exec_u256 *exponent)
{
    struct exec_u256 result = exec_u256_of(1);
    struct exec_u256 b = *base;
    struct exec_u256 e = *exponent;
    uint32_t top = 8u * exec_u256_byte_length(&e);
    while (top > 0 && !bit_of(&e, top - 1u))
        top--;
    for (uint32_t i = top; i-- > 0;) {
        exec_u256_inline_mul(&result, &result, &result);
        if (bit_of(&e, i))
            exec_u256_inline_mul(&result, &result, &b);
    }
    *out = result;
}
#endif

uint32_t exec_u256_byte_length(const struct exec_u256 *a)
{
    uint32_t word = 4;
    while (word > 0 && a->w[word - 1] == 0)
        word--;
    if (word == 0)
        return 0;
    uint32_t bytes = 8u * (word - 1u), v = (uint32_t)(a->w[word - 1] >> 32);
    if (v != 0)
        bytes += 4u;
    else
        v = (uint32_t)a->w[word - 1];
    return bytes + (v >> 16 == 0 ? 1u + (v >> 8 != 0) : 3u + (v >> 24 != 0));
}

uint32_t exec_u256_leading_zeros(const struct exec_u256 *a)
{
    const uint32_t bytes = exec_u256_byte_length(a);
    uint32_t zeros = 256u - 8u * bytes;
    if (bytes == 0)
        return zeros;
    uint32_t top = (uint8_t)(a->w[(bytes - 1u) / 8u] >> 8u * ((bytes - 1u) % 8u));
    for (; top < 0x80u; top <<= 1)
        zeros++;
    return zeros;
}

void exec_u256_sign_extend(struct exec_u256 *out, const struct exec_u256 *byte_index,
                           const struct exec_u256 *a)
{
    exec_u256_inline_sign_extend(out, byte_index, a);
}

void exec_u256_shl(struct exec_u256 *out, const struct exec_u256 *a, uint32_t bits)
{
    exec_u256_inline_shl(out, &(struct exec_u256){{bits}}, a);
}

void exec_u256_shr(struct exec_u256 *out, const struct exec_u256 *a, uint32_t bits)
{
    exec_u256_inline_shr(out, &(struct exec_u256){{bits}}, a);
}

void exec_u256_sar(struct exec_u256 *out, const struct exec_u256 *a, uint32_t bits)
{
    exec_u256_inline_sar(out, &(struct exec_u256){{bits}}, a);
}

void exec_u256_from_be(struct exec_u256 *out, const uint8_t *bytes, size_t len)
{
    uint32_t w[8] = {0};
    unsigned at = 0;
    if (EXEC_U256_FAST && len == 32) {
        exec_u256_inline_from_be32(out, bytes);
        return;
    }
    for (; len >= 4; len -= 4) {
        const uint8_t *p = bytes + len - 4;
        w[at++] = (uint32_t)p[0] << 24 | (uint32_t)p[1] << 16 | (uint32_t)p[2] << 8 | p[3];
    }
    for (size_t i = 0; i < len; i++)
        w[at] = w[at] << 8 | bytes[i];
    for (unsigned i = 0; i < 4; i++)
        out->w[i] = (uint64_t)w[2u * i + 1u] << 32 | w[2u * i];
}

void exec_u256_to_be(uint8_t out[32], const struct exec_u256 *a)
{
    exec_u256_inline_to_be32(out, a);
}
