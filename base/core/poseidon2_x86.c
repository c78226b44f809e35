#include "base/core/poseidon2_x86.h"

#if TD_P2_X86
#include <immintrin.h>

#include "base/core/poseidon2.h"
#include "base/core/poseidon2_tables.h"

#define AVX2 static inline __attribute__((always_inline, target("avx2")))
#define EACH(i) _Pragma("GCC unroll 3") for (unsigned i = 0; i < 3; i++)
/* Within each four words. */
#define NEXT(x) _mm256_shuffle_epi32(x, 0x39)
#define OPPOSITE(x) _mm256_shuffle_epi32(x, 0x4E)

AVX2 __m256i all(uint32_t word)
{
    return _mm256_set1_epi32((int)word);
}

AVX2 __m256i load(const void *from)
{
    return _mm256_loadu_si256(from);
}

/* Of words below 2p. */
AVX2 __m256i reduced(__m256i x)
{
    return _mm256_min_epu32(x, _mm256_sub_epi32(x, all(TD_KB_P)));
}

AVX2 __m256i add(__m256i a, __m256i b)
{
    return reduced(_mm256_add_epi32(a, b));
}

/* Montgomery's product of the even words, in the odd ones and below 2p. */
AVX2 __m256i half_product(__m256i a, __m256i b)
{
    __m256i x = _mm256_mul_epu32(a, b), q = _mm256_mul_epu32(x, all(TD_KB_MONT_NEG_INV));
    return _mm256_add_epi64(x, _mm256_mul_epu32(q, all(TD_KB_P)));
}

AVX2 __m256i mul(__m256i a, __m256i b)
{
    __m256i even = half_product(a, b), odd = half_product(NEXT(a), NEXT(b));
    return reduced(_mm256_blend_epi32(NEXT(even), odd, 0xAA));
}

/* Every fourth word added up, in both halves. */
AVX2 __m256i columns(const __m256i s[3])
{
    __m256i sum = add(add(s[0], s[1]), s[2]);
    return add(sum, _mm256_permute2x128_si256(sum, sum, 1));
}

AVX2 void external_layer(__m256i s[3])
{
    EACH(i)
    {
        __m256i next = NEXT(s[i]), pair = add(s[i], next);
        s[i] = add(add(pair, next), add(pair, OPPOSITE(pair)));
    }
    __m256i sums = columns(s);
    EACH(i)
    {
        s[i] = add(s[i], sums);
    }
}

AVX2 void full_rounds(__m256i s[3], const uint32_t *constants)
{
    for (unsigned round = 0; round < 4; round++, constants += 24) {
        EACH(i)
        {
            __m256i x = add(s[i], load(constants + 8 * i));
            s[i] = mul(mul(x, x), x);
        }
        external_layer(s);
    }
}

/* The first word, whose factor is -2, is kept apart: the others are summed while it is cubed. */
AVX2 void partial_rounds(__m256i s[3])
{
    uint32_t first = (uint32_t)_mm256_cvtsi256_si32(s[0]);
    for (unsigned round = 0; round < TD_P2_PARTIAL_24; round++) {
        s[0] = _mm256_blend_epi32(s[0], all(0), 1);
        __m256i others = columns(s);
        others = add(others, OPPOSITE(others));
        others = add(others, NEXT(others));
        uint32_t x = td_kb_raw_add(first, TD_P2_PART_24[round]);
        x = td_kb_mont_mul(td_kb_mont_mul(x, x), x);
        first = td_kb_raw_add((uint32_t)_mm256_cvtsi256_si32(others), TD_KB_P - x);
        __m256i sum = add(others, all(x));
        EACH(i)
        {
            s[i] = add(sum, mul(s[i], load(TD_P2_DIAG_24 + 8 * i)));
        }
    }
    s[0] = _mm256_blend_epi32(s[0], all(first), 1);
}

static __attribute__((target("avx2"))) void permute(struct td_kb state[24])
{
    __m256i s[3];
    EACH(i)
    {
        s[i] = mul(load(state + 8 * i), all(TD_KB_MONT_R2));
    }
    external_layer(s);
    full_rounds(s, TD_P2_FULL_24);
    partial_rounds(s);
    full_rounds(s, TD_P2_FULL_24 + 4 * 24);
    EACH(i)
    {
        _mm256_storeu_si256((void *)(state + 8 * i), mul(s[i], all(1)));
    }
}

void td_poseidon2_24(struct td_kb s[24])
{
    if (__builtin_cpu_supports("avx2"))
        permute(s);
    else
        td_poseidon2_24_portable(s);
}
#endif
