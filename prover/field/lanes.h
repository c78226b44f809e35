/* One vector of Montgomery words, whatever the processor calls it: 16 lanes with AVX-512, 8 with
 * AVX2, 1 without.  For kernels that are compiled once for each (prover/meson.build) and chosen at
 * run time. [prover]
 *
 * 1. Words are canonical (< p) before and after every function here.
 * 2. Sums and differences are the same for plain words; a product of a plain word and a Montgomery
 * form is plain. */
#pragma once

#include <stdint.h>

#include "base/core/field.h"

#define LANE_INLINE static inline __attribute__((always_inline))

#if defined(__AVX512F__)
#include <immintrin.h>
#define LANES 16u
#define LANE_NAME(name) name##_avx512
typedef __m512i vec;
#define v_set(x) _mm512_set1_epi32((int)(x))
#define v_load(p) _mm512_loadu_si512((const void *)(p))
#define v_store(p, x) _mm512_storeu_si512((void *)(p), (x))
#define v_add_raw _mm512_add_epi32
#define v_sub_raw _mm512_sub_epi32
#define v_min _mm512_min_epu32
#define v_mul_64 _mm512_mul_epu32
#define v_add_64 _mm512_add_epi64
#define v_sub_64 _mm512_sub_epi64
#define v_set_64(x) _mm512_set1_epi64((long long)(x))
#define v_high(x) _mm512_srli_epi64((x), 32)
/* The upper words of both, in turn. */
#define v_highs(even, odd) _mm512_mask_shuffle_epi32((odd), 0x5555, (even), _MM_PERM_DDBB)
/* Lanes of a and b in turn, of their lower or upper halves. */
#define v_zip_low(a, b)                                                                            \
    _mm512_permutex2var_epi32(                                                                     \
        (a), _mm512_setr_epi32(0, 16, 1, 17, 2, 18, 3, 19, 4, 20, 5, 21, 6, 22, 7, 23), (b))
#define v_zip_high(a, b)                                                                           \
    _mm512_permutex2var_epi32(                                                                     \
        (a), _mm512_setr_epi32(8, 24, 9, 25, 10, 26, 11, 27, 12, 28, 13, 29, 14, 30, 15, 31), (b))
#elif defined(__AVX2__)
#include <immintrin.h>
#define LANES 8u
#define LANE_NAME(name) name##_avx2
typedef __m256i vec;
#define v_set(x) _mm256_set1_epi32((int)(x))
#define v_load(p) _mm256_loadu_si256((const __m256i *)(const void *)(p))
#define v_store(p, x) _mm256_storeu_si256((__m256i *)(void *)(p), (x))
#define v_add_raw _mm256_add_epi32
#define v_sub_raw _mm256_sub_epi32
#define v_min _mm256_min_epu32
#define v_mul_64 _mm256_mul_epu32
#define v_add_64 _mm256_add_epi64
#define v_sub_64 _mm256_sub_epi64
#define v_set_64(x) _mm256_set1_epi64x((long long)(x))
#define v_high(x) _mm256_srli_epi64((x), 32)
#define v_highs(even, odd) _mm256_blend_epi32(v_high(even), (odd), 0xAA)
#else
#define LANES 1u
#define LANE_NAME(name) name##_plain
typedef uint32_t vec;
#define v_set(x) ((uint32_t)(x))
#define v_load(p) (*(p))
#define v_store(p, x) (*(p) = (x))
#endif

#if LANES > 1
LANE_INLINE vec v_add(vec a, vec b)
{
    vec t = v_add_raw(a, b);
    return v_min(t, v_sub_raw(t, v_set(TD_KB_P)));
}

LANE_INLINE vec v_sub(vec a, vec b)
{
    vec t = v_sub_raw(a, b);
    return v_min(t, v_add_raw(t, v_set(TD_KB_P)));
}

/* x 2^-32 for 64-bit lanes x < 2^32 p, even and odd words apart. */
LANE_INLINE vec v_reduce(vec even, vec odd)
{
    const vec p = v_set_64(TD_KB_P), inverse = v_set_64(0u - TD_KB_MONT_NEG_INV);
    vec q_even = v_mul_64(v_mul_64(even, inverse), p);
    vec q_odd = v_mul_64(v_mul_64(odd, inverse), p);
    vec t = v_highs(v_sub_64(even, q_even), v_sub_64(odd, q_odd));
    return v_min(t, v_add_raw(t, v_set(TD_KB_P)));
}

LANE_INLINE vec v_mul(vec a, vec b)
{
    return v_reduce(v_mul_64(a, b), v_mul_64(v_high(a), v_high(b)));
}

/* a * s, for s the same in every lane. */
LANE_INLINE vec v_scale(vec a, vec s)
{
    return v_reduce(v_mul_64(a, s), v_mul_64(v_high(a), s));
}
#else
LANE_INLINE vec v_add(vec a, vec b)
{
    return td_kb_raw_add(a, b);
}

LANE_INLINE vec v_sub(vec a, vec b)
{
    return td_kb_raw_sub(a, b);
}

LANE_INLINE vec v_mul(vec a, vec b)
{
    return td_kb_mont_mul(a, b);
}

LANE_INLINE vec v_scale(vec a, vec s)
{
    return td_kb_mont_mul(a, s);
}
#endif
