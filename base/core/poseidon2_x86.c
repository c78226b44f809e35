#include "base/core/poseidon2_x86.h"

#if TD_P2_X86
#include <immintrin.h>
#include <stddef.h>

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

/* ---- full rounds: the even words and the odd ones, each in a lane of 64 bits, so that a linear
 * layer needs only one reduction */

struct lanes {
    __m256i even, odd;
};

AVX2 __m256i sum_64(__m256i a, __m256i b)
{
    return _mm256_add_epi64(a, b);
}

/* Of a low word in [-p, p]; the result is in (0, 2p).  A signed product is left in (-p, p), as
 * p^2 + 2^31 p < 2^32 p. */
AVX2 __m256i cube(__m256i x)
{
    const __m256i p = all(TD_KB_P), scaled = _mm256_mul_epu32(x, all(TD_KB_MONT_NEG_INV));
    const __m256i square =
        NEXT(sum_64(_mm256_mul_epi32(x, x), _mm256_mul_epi32(_mm256_mul_epu32(x, scaled), p)));
    const __m256i raised = sum_64(_mm256_mul_epi32(square, x), _mm256_slli_epi64(p, 32));
    return _mm256_srli_epi64(sum_64(raised, _mm256_mul_epi32(_mm256_mul_epu32(square, scaled), p)),
                             32);
}

/* From below 99 p to a low word in [-p, p): with k = x / 2^31, x - k p < 2^31 + 99 * 2^24 < 2p. */
AVX2 __m256i centred(__m256i x)
{
    return _mm256_sub_epi32(_mm256_sub_epi32(x, all(TD_KB_P)),
                            _mm256_mul_epu32(_mm256_srli_epi64(x, 31), all(TD_KB_P)));
}

AVX2 __m256i column(__m256i a, __m256i b, __m256i c)
{
    const __m256i sum = sum_64(sum_64(a, b), c);
    return sum_64(sum, _mm256_permute2x128_si256(sum, sum, 1));
}

/* Of lanes below 2p, which it weighs with 49 in all.  It adds the next round's constants, or NULL,
 * and leaves the lanes centred. */
AVX2 void external_layer(struct lanes s[3], const uint32_t *constants)
{
    EACH(i)
    {
        const __m256i pair = sum_64(s[i].even, s[i].odd), four = sum_64(pair, OPPOSITE(pair));
        const __m256i next = OPPOSITE(s[i].even);
        s[i] = (struct lanes){sum_64(four, sum_64(pair, s[i].odd)),
                              sum_64(four, sum_64(s[i].odd, sum_64(next, next)))};
    }
    const struct lanes sums = {column(s[0].even, s[1].even, s[2].even),
                               column(s[0].odd, s[1].odd, s[2].odd)};
    EACH(i)
    {
        const __m256i c = constants != NULL ? load(constants + 8 * i) : all(0);
        s[i].even =
            centred(sum_64(sum_64(s[i].even, _mm256_blend_epi32(c, all(0), 0xAA)), sums.even));
        s[i].odd = centred(sum_64(sum_64(s[i].odd, _mm256_srli_epi64(c, 32)), sums.odd));
    }
}

/* `s` is centred, and has the first round's constants. */
AVX2 void full_rounds(__m256i out[3], struct lanes s[3], const uint32_t *constants)
{
    for (size_t round = 1; round <= 4; round++) {
        EACH(i)
        {
            s[i] = (struct lanes){cube(s[i].even), cube(s[i].odd)};
        }
        external_layer(s, round < 4 ? constants + 24 * round : NULL);
    }
    EACH(i)
    {
        const __m256i x = _mm256_blend_epi32(s[i].even, _mm256_slli_epi64(s[i].odd, 32), 0xAA);
        out[i] = _mm256_min_epu32(x, _mm256_add_epi32(x, all(TD_KB_P)));
    }
}

/* ---- partial rounds */

/* Of a word in [-p, p].  Its product with 1 / p serves both reductions. */
static inline uint32_t cube_one(int32_t x)
{
    const uint32_t scaled = (uint32_t)x * TD_KB_MONT_NEG_INV;
    int64_t power = x;
    for (unsigned i = 0; i < 2; i++)
        power = (power * x + (int64_t)(int32_t)((uint32_t)power * scaled) * TD_KB_P) >> 32;
    return (uint32_t)(power < 0 ? power + TD_KB_P : power);
}

/* Every fourth word added up, in both halves. */
AVX2 __m256i columns(const __m256i s[3])
{
    __m256i sum = add(add(s[0], s[1]), s[2]);
    return add(sum, _mm256_permute2x128_si256(sum, sum, 1));
}

/* Of all words but the first. */
AVX2 uint32_t sum_of_others(const __m256i s[3])
{
    __m256i sum = columns((__m256i[]){s[1], s[2], _mm256_blend_epi32(s[0], all(0), 1)});
    sum = add(sum, OPPOSITE(sum));
    return td_kb_raw_add((uint32_t)_mm256_cvtsi256_si32(sum),
                         (uint32_t)_mm256_extract_epi32(sum, 1));
}

/* The first word, whose factor is -2, is kept apart: the others are summed while it is cubed. Their
 * next sum follows from their products and this round's, so it need not wait for the new words. */
AVX2 void partial_rounds(__m256i s[3])
{
    uint32_t first = (uint32_t)_mm256_cvtsi256_si32(s[0]), others = sum_of_others(s);
    for (unsigned round = 0; round < TD_P2_PARTIAL_24; round++) {
        EACH(i)
        {
            s[i] = mul(s[i], load(TD_P2_DIAG_24 + 8 * i));
        }
        const uint32_t x = cube_one((int32_t)(first + (TD_P2_PART_24[round] - TD_KB_P)));
        const uint32_t sum = td_kb_raw_add(others, x);
        first = td_kb_raw_add(others, TD_KB_P - x);
        others = td_kb_raw_add(sum_of_others(s), (uint32_t)(UINT64_C(23) * sum % TD_KB_P));
        EACH(i)
        {
            s[i] = _mm256_add_epi32(s[i], all(sum)); /* below 2p, which `mul` takes */
        }
    }
    s[0] = _mm256_blend_epi32(s[0], all(first), 1);
}

static __attribute__((target("avx2"))) void permute(struct td_kb state[24])
{
    const uint32_t *second_half = TD_P2_FULL_24 + 4 * 24;
    struct lanes lanes[3];
    __m256i s[3];
    EACH(i)
    {
        const __m256i x = load(state + 8 * i), r2 = all(TD_KB_MONT_R2);
        lanes[i] = (struct lanes){_mm256_srli_epi64(half_product(x, r2), 32),
                                  _mm256_srli_epi64(half_product(NEXT(x), r2), 32)};
    }
    external_layer(lanes, TD_P2_FULL_24);
    full_rounds(s, lanes, TD_P2_FULL_24);
    partial_rounds(s);
    EACH(i)
    {
        const __m256i x = _mm256_add_epi32(
            reduced(s[i]), _mm256_sub_epi32(load(second_half + 8 * i), all(TD_KB_P)));
        lanes[i] = (struct lanes){x, NEXT(x)};
    }
    full_rounds(s, lanes, second_half);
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
