/* Montgomery arithmetic on LANES numbers at once, for the kernels of this folder, which are
 * compiled once for each path of prover/field/path.h.  The field is Fr, or the curve's base field
 * where LANES_BASE_FIELD is defined; m is its modulus.  [prover]
 *
 * 1. A number has LIMBS limbs of LIMB_BITS bits, each in a lane of 64, so that all products of a
 *    column add up without a carry.  R = 2^(LIMBS LIMB_BITS) is over 70 m in Fr, and over 2,500 m
 *    in the base field.
 * 2. Numbers are not kept below m.  Callers see to it that each stays below R.
 * 3. Only lanes_add and lanes_sub leave limbs that are too long.  lanes_carry or lanes_reduce must
 *    follow before any other function reads the number. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#if defined(__AVX512F__)
#include <immintrin.h>
#define LANES 8u
#define LANE_NAME(name) name##_avx512
#define LANE_MUL(a, b) ((lane)_mm512_mul_epu32((__m512i)(a), (__m512i)(b)))
#define EACH_LANE(f, x)                                                                            \
    {                                                                                              \
        f(x, 0), f(x, 1), f(x, 2), f(x, 3), f(x, 4), f(x, 5), f(x, 6), f(x, 7)                     \
    }
#elif defined(__AVX2__)
#include <immintrin.h>
#define LANES 4u
#define LANE_NAME(name) name##_avx2
#define LANE_MUL(a, b) ((lane)_mm256_mul_epu32((__m256i)(a), (__m256i)(b)))
#define EACH_LANE(f, x)                                                                            \
    {                                                                                              \
        f(x, 0), f(x, 1), f(x, 2), f(x, 3)                                                         \
    }
#else
#define LANES 1u
#define LANE_NAME(name) name##_plain
#define LANE_MUL(a, b) ((a) * (b))
#define EACH_LANE(f, x)                                                                            \
    {                                                                                              \
        f(x, 0)                                                                                    \
    }
#endif

/* Left alone, compilers put the additions behind all the products, which then spill. */
#if LANES > 1
#define IN_REGISTER(x) __asm__ volatile("" : "+v"(x))
#else
#define IN_REGISTER(x) (void)(x)
#endif
#define UNROLLED _Pragma("GCC unroll 16")
#define LANE_INLINE static inline __attribute__((always_inline))
#define LANE_FUNCTION static __attribute__((noinline, unused))
#define SAME(x, i) (x)
#define SPLAT(x) EACH_LANE(SAME, x)

#ifdef LANES_BASE_FIELD
#define WORDS 6u /* of blst's form */
#define LIMBS 14u
#define LIMB_BITS 28u
#define MODULUS_LIMBS(f)                                                                           \
    f(0xfffaaab), f(0xfefffff), f(0x3ffffb9), f(0xfffeb15), f(0x6241eab), f(0xa0f6b0f),            \
        f(0xf6730d2), f(0xf38512b), f(0x4774b84), f(0x4bacd76), f(0xba7b643), f(0xe69a4b1),        \
        f(0x1ea397f), f(0x1a011)
#define MINUS_INVERSE 0xffcfffd /* -1 / m modulo 2^LIMB_BITS */
#else
#define WORDS 4u
#define LIMBS 9u
#define LIMB_BITS 29u
#define MODULUS_LIMBS(f)                                                                           \
    f(0x1), f(0x1ffffff8), f(0x1f96ffbf), f(0x1b4805ff), f(0x1d80553b), f(0xc0404d0),              \
        f(0x1520cce7), f(0xa6533af), f(0x73eda7)
#define MINUS_INVERSE 0x1fffffff
#endif

#define LIMB_MASK ((UINT64_C(1) << LIMB_BITS) - 1)
/* blst's Montgomery form, shifted left by so many bits, is ours. */
#define BLST_SHIFT (LIMBS * LIMB_BITS - 64 * WORDS)

typedef uint64_t lane __attribute__((vector_size(sizeof(uint64_t) * LANES)));

struct lanes {
    lane l[LIMBS];
};

static const uint64_t MODULUS[LIMBS] = {MODULUS_LIMBS(UINT64_C)};

/* Hidden from the compiler, which would make each limb with a broadcast instead of a load. */
LANE_INLINE const lane *lanes_modulus(void)
{
    static const lane VECTORS[LIMBS] = {MODULUS_LIMBS(SPLAT)};
    const lane *vectors = VECTORS;
    __asm__("" : "+r"(vectors));
    return vectors;
}

LANE_INLINE void lanes_add(struct lanes *out, const struct lanes *a, const struct lanes *b)
{
    UNROLLED
    for (size_t i = 0; i < LIMBS; i++)
        out->l[i] = a->l[i] + b->l[i];
}

/* a - b + times m, for b < times m.  Each limb borrows from the next, so none goes below 0. */
LANE_INLINE void lanes_sub(struct lanes *out, const struct lanes *a, const struct lanes *b,
                           uint64_t times)
{
    uint64_t multiple = 0;
    UNROLLED
    for (size_t i = 0; i < LIMBS; i++) {
        multiple = (multiple >> LIMB_BITS) + times * MODULUS[i];
        const uint64_t limb = i + 1 < LIMBS ? (multiple & LIMB_MASK) + LIMB_MASK + 1 : multiple;
        out->l[i] = a->l[i] - b->l[i] + (limb - (i > 0));
    }
}

LANE_INLINE void lanes_carry(struct lanes *a)
{
    UNROLLED
    for (size_t i = 1; i < LIMBS; i++) {
        a->l[i] += a->l[i - 1] >> LIMB_BITS;
        a->l[i - 1] &= LIMB_MASK;
    }
}

/* a + times (R - m) */
LANE_INLINE void lanes_add_complement(struct lanes *a, lane times)
{
    UNROLLED
    for (size_t i = 0; i < LIMBS; i++)
        a->l[i] += LANE_MUL(times, (lane)SPLAT(LIMB_MASK - MODULUS[i] + (i == 0)));
    lanes_carry(a);
}

/* To below 1.1 m, by a quotient that the top limb gives.  After a difference, `times` must have
 * had 0.1 to spare, so that this limb is not negative. */
LANE_INLINE void lanes_reduce(struct lanes *a)
{
    const lane reciprocal = SPLAT((UINT64_C(1) << 44) / (MODULUS[LIMBS - 1] + 1));
    lanes_add_complement(a, LANE_MUL(a->l[LIMBS - 1], reciprocal) >> 44);
    a->l[LIMBS - 1] &= LIMB_MASK;
}

/* a = b in the lanes where `mask` has all bits. */
LANE_INLINE void lanes_select(struct lanes *a, const struct lanes *b, lane mask)
{
    UNROLLED
    for (size_t i = 0; i < LIMBS; i++)
        a->l[i] ^= (a->l[i] ^ b->l[i]) & mask;
}

LANE_INLINE void lanes_product(struct lanes *out, const struct lanes *a, const struct lanes *b,
                               bool square)
{
    const lane *modulus = lanes_modulus();
    lane t[2 * LIMBS] = {{0}};
    UNROLLED
    for (size_t i = 0; i < LIMBS; i++) {
        const lane factor = square ? a->l[i] + a->l[i] : b->l[i];
        UNROLLED
        for (size_t j = square ? i : 0; j < LIMBS; j++) {
            t[i + j] += LANE_MUL(square && j == i ? a->l[i] : factor, a->l[j]);
            IN_REGISTER(t[i + j]);
        }
        /* Fr's lowest limb is 1, which saves two products. */
        const lane q =
            (MODULUS[0] == 1 ? -t[i] : LANE_MUL(t[i], (lane)SPLAT(MINUS_INVERSE))) & LIMB_MASK;
        t[i + 1] += (t[i] + (MODULUS[0] == 1 ? q : LANE_MUL(q, modulus[0]))) >> LIMB_BITS;
        UNROLLED
        for (size_t j = 1; j < LIMBS; j++) {
            t[i + j] += LANE_MUL(q, modulus[j]);
            IN_REGISTER(t[i + j]);
        }
        __asm__ volatile("" ::: "memory"); /* operands are read again, not copied to the stack */
    }
    UNROLLED
    for (size_t i = 0; i < LIMBS; i++)
        out->l[i] = t[LIMBS + i];
    lanes_carry(out);
}

/* a b / R modulo m, below a b / R + m.  `out` may be an operand. */
LANE_FUNCTION void lanes_mul(struct lanes *out, const struct lanes *a, const struct lanes *b)
{
    lanes_product(out, a, b, false);
}

LANE_FUNCTION void lanes_square(struct lanes *out, const struct lanes *a)
{
    lanes_product(out, a, a, true);
}

#define WORD_OF_LANE(word, i) from[i][word]

/* Lane i gets the integer of the WORDS words at from[i], times 2^shift. */
LANE_INLINE void lanes_load(struct lanes *out, const uint64_t *const from[LANES], size_t shift)
{
    lane words[WORDS + 2] = {{0}}; /* between two zeros */
    UNROLLED
    for (size_t k = 0; k < WORDS; k++)
        words[k + 1] = (lane)EACH_LANE(WORD_OF_LANE, k);
    UNROLLED
    for (size_t i = 0; i < LIMBS; i++) {
        const size_t bit = 64 + i * LIMB_BITS - shift;
        lane limb = words[bit / 64] >> bit % 64;
        if (bit % 64 + LIMB_BITS > 64)
            limb |= words[bit / 64 + 1] << (64 - bit % 64);
        out->l[i] = limb & LIMB_MASK;
    }
}

/* The same of numbers that lie `step` numbers apart. */
LANE_INLINE void lanes_load_array(struct lanes *out, const void *first, size_t step, size_t shift)
{
    const uint64_t *from[LANES];
    for (size_t i = 0; i < LANES; i++)
        from[i] = (const uint64_t *)first + i * step * WORDS;
    lanes_load(out, from, shift);
}

/* blst's elements in our Montgomery form, below 1.1 m. */
LANE_FUNCTION void lanes_of_blst(struct lanes *out, const void *first, size_t step)
{
    lanes_load_array(out, first, step, BLST_SHIFT);
    lanes_reduce(out);
}

/* Writes the residues of a < 2 m as integers of WORDS words, `step` numbers apart. */
LANE_FUNCTION void lanes_store(void *first, size_t step, const struct lanes *a)
{
    struct lanes less = *a;
    lane words[WORDS + 1] = {{0}};
    lanes_add_complement(&less, (lane)SPLAT(1));
    const lane was_reduced = (less.l[LIMBS - 1] >> LIMB_BITS) - 1;
    less.l[LIMBS - 1] &= LIMB_MASK;
    lanes_select(&less, a, was_reduced);
    UNROLLED
    for (size_t i = 0; i < LIMBS; i++) {
        const size_t bit = i * LIMB_BITS;
        words[bit / 64] |= less.l[i] << bit % 64;
        if (bit % 64 + LIMB_BITS > 64)
            words[bit / 64 + 1] |= less.l[i] >> (64 - bit % 64);
    }
    for (size_t i = 0; i < LANES; i++) {
        for (size_t k = 0; k < WORDS; k++)
            ((uint64_t *)first)[i * step * WORDS + k] = words[k][i];
    }
}
