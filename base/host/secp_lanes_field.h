/* The field of secp256k1, p = 2^256 - 2^32 - 977, with one element in each 64-bit lane: five limbs
 * of 52 bits under AVX-512 IFMA, else nine of 29 bits.  For secp_lanes.c only.
 *
 * Every function takes and gives *carried* elements: each limb but the top one is below 2^BITS, and
 * the top one is below 2^TOP_BITS + 2^12.  Results may be written over arguments. */
#pragma once

#include <immintrin.h>
#include <string.h>

#include "base/host/secp_scalar.h"

#if defined(__AVX512F__)
#define LANES 8u
#else
#define LANES 4u
#endif
#if defined(__AVX512IFMA__)
#define LIMBS 5u
#define BITS 52u
#else
#define LIMBS 9u
#define BITS 29u
#endif
#define TOP (LIMBS - 1u)
#define TOP_BITS (256u - TOP * BITS)
#define MASK ((UINT64_C(1) << BITS) - 1u)
#define TOP_MASK ((UINT64_C(1) << TOP_BITS) - 1u)
#define FOLD UINT64_C(0x1000003D1) /* 2^256 mod p */

#define INLINE static inline __attribute__((always_inline))
#define UNROLLED _Pragma("GCC unroll 18")

typedef uint64_t vec __attribute__((vector_size(8 * LANES)));

struct fe {
    vec l[LIMBS];
};

INLINE vec splat(uint64_t value)
{
    return (vec){0} + value;
}

/* Moves what limbs from .. to - 1 hold above BITS into the next one. */
INLINE void propagate(vec *t, unsigned from, unsigned to)
{
    UNROLLED
    for (unsigned i = from; i < to; i++) {
        t[i + 1] += t[i] >> BITS;
        t[i] &= MASK;
    }
}

#if defined(__AVX512IFMA__)

/* t[0], t[1] += the low and high 52 bits of a * b, both below 2^52. */
INLINE void add_product(vec *t, vec a, vec b)
{
    t[0] = (vec)_mm512_madd52lo_epu64((__m512i)t[0], (__m512i)a, (__m512i)b);
    t[1] = (vec)_mm512_madd52hi_epu64((__m512i)t[1], (__m512i)a, (__m512i)b);
}

/* t += excess * 2^256, for excess < 2^52. */
INLINE void fold(vec *t, vec excess)
{
    add_product(t, excess, splat(FOLD));
}

/* From columns below 2^56 to limbs below 2^57; returns what is left at the weight 2^256. */
INLINE vec fold_columns(vec t[2 * LIMBS])
{
    propagate(t, LIMBS, 2 * LIMBS - 1);
    vec high[LIMBS];
    UNROLLED
    for (unsigned i = 0; i < LIMBS; i++)
        high[i] = t[LIMBS + i];
    t[LIMBS] = splat(0);
    UNROLLED
    for (unsigned i = 0; i < LIMBS; i++)
        add_product(t + i, high[i], splat(FOLD << 4)); /* 2^260 mod p */
    return t[LIMBS] << 4;
}

#else

/* t[0] += a * b, both below 2^32. */
INLINE void add_product(vec *t, vec a, vec b)
{
#if defined(__AVX512F__)
    t[0] += (vec)_mm512_mul_epu32((__m512i)a, (__m512i)b);
#else
    t[0] += (vec)_mm256_mul_epu32((__m256i)a, (__m256i)b);
#endif
}

/* t += excess * 2^256, for excess < 2^40. */
INLINE void fold(vec *t, vec excess)
{
    t[0] += (excess << 10) - (excess << 5) - (excess << 4) + excess; /* 977 */
    t[1] += excess << (32 - BITS);
}

/* From columns below 2^62 to limbs below 2^63; 2^261 = 2^37 + 31,264 (mod p). */
INLINE vec fold_columns(vec t[2 * LIMBS])
{
    propagate(t, TOP, 2 * LIMBS - 1);
    UNROLLED
    for (unsigned i = 0; i < LIMBS; i++) {
        add_product(t + i, t[LIMBS + i], splat(31264));
        if (i < TOP)
            t[i + 1] += t[LIMBS + i] << (37 - BITS);
    }
    t[TOP] += t[2 * LIMBS - 1] << 37; /* that column is below 2^23 */
    propagate(t, TOP - 1, TOP);
    return splat(0);
}

#endif

/* *r = t + excess * 2^256, carried. */
INLINE void carry(struct fe *r, vec *t, vec excess)
{
    excess += t[TOP] >> TOP_BITS;
    t[TOP] &= TOP_MASK;
    fold(t, excess);
    propagate(t, 0, TOP);
    UNROLLED
    for (unsigned i = 0; i < LIMBS; i++)
        r->l[i] = t[i];
}

static void fe_mul(struct fe *r, const struct fe *a, const struct fe *b)
{
    vec t[2 * LIMBS] = {{0}};
    UNROLLED
    for (unsigned i = 0; i < LIMBS; i++) {
        UNROLLED
        for (unsigned k = 0; k < LIMBS; k++)
            add_product(t + i + k, a->l[i], b->l[k]);
    }
    carry(r, t, fold_columns(t));
}

static void fe_square(struct fe *r, const struct fe *a)
{
    vec t[2 * LIMBS] = {{0}};
    UNROLLED
    for (unsigned i = 0; i < LIMBS; i++) {
        UNROLLED
        for (unsigned k = i + 1; k < LIMBS; k++)
            add_product(t + i + k, a->l[i], a->l[k]);
    }
    UNROLLED
    for (unsigned i = 0; i < 2 * LIMBS; i++)
        t[i] += t[i];
    UNROLLED
    for (size_t i = 0; i < LIMBS; i++)
        add_product(t + 2 * i, a->l[i], a->l[i]);
    carry(r, t, fold_columns(t));
}

/* Limb i of 2p, which is above that of every carried element. */
INLINE uint64_t twice_p(unsigned i)
{
    const uint64_t less = i == 0 ? (FOLD - 1u) & MASK : i == 1 ? (FOLD - 1u) >> BITS : 0;
    return 2u * ((i == TOP ? TOP_MASK : MASK) - less);
}

/* *r = ka * a - kb * b, for constants of at most 8. */
INLINE void fe_combine(struct fe *r, uint64_t ka, const struct fe *a, uint64_t kb,
                       const struct fe *b)
{
    vec t[LIMBS];
    UNROLLED
    for (unsigned i = 0; i < LIMBS; i++)
        t[i] = ka * a->l[i] + kb * (twice_p(i) - b->l[i]);
    carry(r, t, splat(0));
}

INLINE void fe_sub(struct fe *r, const struct fe *a, const struct fe *b)
{
    fe_combine(r, 1, a, 1, b);
}

INLINE void fe_scale(struct fe *r, uint64_t k, const struct fe *a)
{
    fe_combine(r, k, a, 0, a);
}

/* *r = a in the lanes whose mask is all ones. */
INLINE void fe_select(struct fe *r, vec mask, const struct fe *a)
{
    UNROLLED
    for (unsigned i = 0; i < LIMBS; i++)
        r->l[i] = (r->l[i] & ~mask) | (a->l[i] & mask);
}

INLINE void fe_negate_where(struct fe *r, vec mask)
{
    struct fe negative;
    fe_combine(&negative, 0, r, 1, r);
    fe_select(r, mask, &negative);
}

INLINE struct fe fe_small(uint64_t value)
{
    return (struct fe){.l = {splat(value)}};
}

static void fe_load(struct fe *r, const struct td_u256 *const values[LANES])
{
    vec words[5] = {{0}};
    UNROLLED
    for (unsigned i = 0; i < 4; i++) {
        UNROLLED
        for (unsigned k = 0; k < LANES; k++)
            words[i][k] = values[k]->w[i];
    }
    UNROLLED
    for (unsigned i = 0; i < LIMBS; i++) {
        const unsigned word = i * BITS / 64, shift = i * BITS % 64;
        r->l[i] = (words[word] >> shift | words[word + 1] << 1 << (63 - shift)) & MASK;
    }
}

static void fe_broadcast(struct fe *r, const struct td_u256 *value)
{
    const struct td_u256 *values[LANES];
    for (unsigned k = 0; k < LANES; k++)
        values[k] = value;
    fe_load(r, values);
}

/* The element of one lane, below p. */
static struct td_u256 fe_lane(const struct fe *a, unsigned lane)
{
    __extension__ unsigned __int128 sum = FOLD;
    uint64_t words[5] = {0};
    for (unsigned i = 0; i < LIMBS; i++) {
        const unsigned word = i * BITS / 64, shift = i * BITS % 64;
        words[word] |= a->l[i][lane] << shift;
        words[word + 1] |= a->l[i][lane] >> 1 >> (63 - shift);
    }
    struct td_u256 as_is, less_p; /* it is below 2p */
    for (unsigned i = 0; i < 4; i++) {
        as_is.w[i] = words[i];
        sum += words[i];
        less_p.w[i] = (uint64_t)sum;
        sum >>= 64;
    }
    return sum + words[4] != 0 ? less_p : as_is;
}

static bool fe_lane_is_zero(const struct fe *a, unsigned lane)
{
    const struct td_u256 v = fe_lane(a, lane);
    return (v.w[0] | v.w[1] | v.w[2] | v.w[3]) == 0;
}

/* *r = a^(2^count) * factor */
static void fe_shift_in(struct fe *r, const struct fe *a, unsigned count, const struct fe *factor)
{
    struct fe t = *a;
    for (unsigned i = 0; i < count; i++)
        fe_square(&t, &t);
    fe_mul(r, &t, factor);
}

/* *r = a^((p - 3) / 4).  That exponent's bits are 223 ones, a zero, 22 ones, and 00001011. */
static void fe_power_quarter(struct fe *r, const struct fe *a)
{
    struct fe ones2, ones3, ones11, ones22, ones44, t; /* onesK = a^(2^K - 1) */
    fe_shift_in(&ones2, a, 1, a);
    fe_shift_in(&ones3, &ones2, 1, a);
    fe_shift_in(&t, &ones3, 3, &ones3);
    fe_shift_in(&t, &t, 3, &ones3);
    fe_shift_in(&ones11, &t, 2, &ones2);
    fe_shift_in(&ones22, &ones11, 11, &ones11);
    fe_shift_in(&ones44, &ones22, 22, &ones22);
    fe_shift_in(&t, &ones44, 44, &ones44);
    fe_shift_in(&t, &t, 88, &t);
    fe_shift_in(&t, &t, 44, &ones44);
    fe_shift_in(&t, &t, 3, &ones3);
    fe_shift_in(&t, &t, 23, &ones22);
    fe_shift_in(&t, &t, 5, a);
    fe_shift_in(r, &t, 3, &ones2);
}

/* a^(p - 2); zero for zero. */
static void fe_invert(struct fe *r, const struct fe *a)
{
    struct fe t;
    fe_power_quarter(&t, a);
    fe_shift_in(r, &t, 2, a);
}

/* a^((p + 1) / 4): a root of a if it has one. */
static void fe_root(struct fe *r, const struct fe *a)
{
    struct fe t;
    fe_power_quarter(&t, a);
    fe_mul(r, &t, a);
}
