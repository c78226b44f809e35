/* keccak-f[1600] on LANES states at once, one in each 64-bit lane of a vector.  For files that are
 * compiled once with AVX2 and once with AVX-512.  Sources as in base/core/keccak.c. */
#pragma once

#include <immintrin.h>
#include <string.h>

#include "base/core/keccak.h"

#if defined(__AVX512F__)
#define LANES 8u
typedef __m512i vec;
#define v_set(x) _mm512_set1_epi64((long long)(x))
#define v_widen(p) _mm512_cvtepu32_epi64(_mm256_loadu_si256((const __m256i *)(const void *)(p)))
#define v_store(p, x) _mm512_storeu_si512((void *)(p), (x))
#define v_or _mm512_or_si512
#define v_xor _mm512_xor_si512
#define v_xor3(a, b, c) _mm512_ternarylogic_epi64((a), (b), (c), 0x96)
#define v_chi(a, b, c) _mm512_ternarylogic_epi64((a), (b), (c), 0xD2) /* a ^ (~b & c) */
#define v_shl(x, n) _mm512_slli_epi64((x), (n))
#define v_shr(x, n) _mm512_srli_epi64((x), (n))
#define v_rol(x, n) _mm512_rol_epi64((x), (n))
#else
#define LANES 4u
typedef __m256i vec;
#define v_set(x) _mm256_set1_epi64x((long long)(x))
#define v_widen(p) _mm256_cvtepu32_epi64(_mm_loadu_si128((const __m128i *)(const void *)(p)))
#define v_store(p, x) _mm256_storeu_si256((__m256i *)(void *)(p), (x))
#define v_or _mm256_or_si256
#define v_xor _mm256_xor_si256
#define v_xor3(a, b, c) v_xor(v_xor((a), (b)), (c))
#define v_chi(a, b, c) v_xor((a), _mm256_andnot_si256((b), (c)))
#define v_shl(x, n) _mm256_slli_epi64((x), (n))
#define v_shr(x, n) _mm256_srli_epi64((x), (n))
#define v_rol(x, n) v_or(v_shl((x), (n)), v_shr((x), 64 - (n)))
#endif

#define BLOCK_LANES (TD_KECCAK_RATE_BYTES / 8)
#define LAST_BIT (UINT64_C(1) << 63) /* of a block, where the padding ends */
#define INLINE static inline __attribute__((always_inline))

INLINE void chi(vec *e, vec b0, vec b1, vec b2, vec b3, vec b4)
{
    e[0] = v_chi(b0, b1, b2);
    e[1] = v_chi(b1, b2, b3);
    e[2] = v_chi(b2, b3, b4);
    e[3] = v_chi(b3, b4, b0);
    e[4] = v_chi(b4, b0, b1);
}

INLINE vec column(const vec a[25], unsigned x)
{
    return v_xor3(v_xor3(a[x], a[x + 5], a[x + 10]), a[x + 15], a[x + 20]);
}

/* A lane after theta (c: its left column, r: its right one, rotated by one), rho. */
#define MOVED(i, c, r, n) v_rol(v_xor3(a[i], c, r), n)

INLINE void one_round(vec e[25], const vec a[25], uint64_t constant)
{
    vec c0 = column(a, 0), c1 = column(a, 1), c2 = column(a, 2), c3 = column(a, 3);
    vec c4 = column(a, 4);
    vec r0 = v_rol(c0, 1), r1 = v_rol(c1, 1), r2 = v_rol(c2, 1), r3 = v_rol(c3, 1);
    vec r4 = v_rol(c4, 1);

    chi(e, v_xor3(a[0], c4, r1), MOVED(6, c0, r2, 44), MOVED(12, c1, r3, 43), MOVED(18, c2, r4, 21),
        MOVED(24, c3, r0, 14));
    e[0] = v_xor(e[0], v_set(constant));
    chi(e + 5, MOVED(3, c2, r4, 28), MOVED(9, c3, r0, 20), MOVED(10, c4, r1, 3),
        MOVED(16, c0, r2, 45), MOVED(22, c1, r3, 61));
    chi(e + 10, MOVED(1, c0, r2, 1), MOVED(7, c1, r3, 6), MOVED(13, c2, r4, 25),
        MOVED(19, c3, r0, 8), MOVED(20, c4, r1, 18));
    chi(e + 15, MOVED(4, c3, r0, 27), MOVED(5, c4, r1, 36), MOVED(11, c0, r2, 10),
        MOVED(17, c1, r3, 15), MOVED(23, c2, r4, 56));
    chi(e + 20, MOVED(2, c1, r3, 62), MOVED(8, c2, r4, 55), MOVED(14, c3, r0, 39),
        MOVED(15, c4, r1, 41), MOVED(21, c0, r2, 2));
}

static inline void permute(vec s[25])
{
    vec a[25], e[25];
    memcpy(a, s, sizeof a);
    for (unsigned round = 0; round < 24; round += 2) {
        one_round(e, a, TD_KECCAK_ROUND_CONSTANTS[round]);
        one_round(a, e, TD_KECCAK_ROUND_CONSTANTS[round + 1]);
    }
    memcpy(s, a, sizeof a);
}
