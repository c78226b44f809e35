/* The AVX-512 operations that base/host/poseidon2_vector_avx512.c uses, lane by lane in plain C,
 * so that its arithmetic is tested on processors without them.  It stands before the compiler's own
 * header in the include path of one test.
 * Source: Intel intrinsics guide, "Operation" of each. */
#pragma once

#include <stdint.h>
#include <string.h>

typedef struct {
    uint32_t w[16];
} __m512i;

#define EMULATED static inline
#define EACH(expression)                                                                           \
    __m512i out;                                                                                   \
    for (unsigned i = 0; i < 16; i++)                                                              \
        out.w[i] = (uint32_t)(expression);                                                         \
    return out

EMULATED uint64_t emulated_get64(const __m512i *a, unsigned i)
{
    return a->w[2 * i] | (uint64_t)a->w[2 * i + 1] << 32;
}

EMULATED void emulated_put64(__m512i *a, unsigned i, uint64_t v)
{
    a->w[2 * i] = (uint32_t)v;
    a->w[2 * i + 1] = (uint32_t)(v >> 32);
}

EMULATED __m512i _mm512_set1_epi32(int x)
{
    EACH(x);
}

EMULATED __m512i _mm512_set1_epi64(long long x)
{
    EACH((uint64_t)x >> 32 * (i % 2));
}

EMULATED __m512i _mm512_loadu_si512(const void *p)
{
    __m512i out;
    memcpy(&out, p, sizeof out);
    return out;
}

EMULATED void _mm512_storeu_si512(void *p, __m512i x)
{
    memcpy(p, &x, sizeof x);
}

EMULATED __m512i _mm512_add_epi32(__m512i a, __m512i b)
{
    EACH(a.w[i] + b.w[i]);
}

EMULATED __m512i _mm512_sub_epi32(__m512i a, __m512i b)
{
    EACH(a.w[i] - b.w[i]);
}

EMULATED __m512i _mm512_min_epu32(__m512i a, __m512i b)
{
    EACH(a.w[i] < b.w[i] ? a.w[i] : b.w[i]);
}

EMULATED __m512i _mm512_mullo_epi32(__m512i a, __m512i b)
{
    EACH(a.w[i] * b.w[i]);
}

EMULATED __m512i _mm512_and_si512(__m512i a, __m512i b)
{
    EACH(a.w[i] & b.w[i]);
}

EMULATED __m512i _mm512_slli_epi32(__m512i a, unsigned n)
{
    EACH(n > 31 ? 0 : a.w[i] << n);
}

EMULATED __m512i _mm512_srli_epi32(__m512i a, unsigned n)
{
    EACH(n > 31 ? 0 : a.w[i] >> n);
}

EMULATED __m512i _mm512_set4_epi32(int d, int c, int b, int a)
{
    const int four[4] = {a, b, c, d};
    EACH(four[i % 4]);
}

/* x and y are the 16-bit lanes i of a and b. */
#define EACH_HALF(expression)                                                                      \
    __m512i out = {{0}};                                                                           \
    for (unsigned i = 0; i < 32; i++) {                                                            \
        const uint32_t at = i % 2 * 16, x = a.w[i / 2] >> at & 0xFFFF,                             \
                       y = b.w[i / 2] >> at & 0xFFFF;                                              \
        out.w[i / 2] |= ((uint32_t)(expression)&0xFFFF) << at;                                     \
    }                                                                                              \
    return out

EMULATED __m512i _mm512_add_epi16(__m512i a, __m512i b)
{
    EACH_HALF(x + y);
}

EMULATED __m512i _mm512_avg_epu16(__m512i a, __m512i b)
{
    EACH_HALF((x + y + 1) >> 1);
}

EMULATED __m512i _mm512_mulhi_epi16(__m512i a, __m512i b)
{
    EACH_HALF((int16_t)x * (int16_t)y >> 16);
}

EMULATED __m512i _mm512_mulhi_epu16(__m512i a, __m512i b)
{
    EACH_HALF(x * y >> 16);
}

EMULATED __m512i _mm512_mask_blend_epi16(uint32_t k, __m512i a, __m512i b)
{
    EACH_HALF((k >> i & 1u) != 0 ? y : x);
}

/* Low halves of the 64-bit lanes, signed. */
EMULATED __m512i _mm512_mul_epi32(__m512i a, __m512i b)
{
    __m512i out;
    for (unsigned i = 0; i < 8; i++)
        emulated_put64(&out, i, (uint64_t)((int64_t)(int32_t)a.w[2 * i] * (int32_t)b.w[2 * i]));
    return out;
}

EMULATED __m512i _mm512_sub_epi64(__m512i a, __m512i b)
{
    __m512i out;
    for (unsigned i = 0; i < 8; i++)
        emulated_put64(&out, i, emulated_get64(&a, i) - emulated_get64(&b, i));
    return out;
}

EMULATED __m512i _mm512_permutexvar_epi32(__m512i places, __m512i from)
{
    EACH(from.w[places.w[i] % 16]);
}

typedef enum { _MM_PERM_DDBB = 0xF5 } _MM_PERM_ENUM;

/* Within each four words, word i is the one that bits 2i and 2i + 1 of `order` name. */
EMULATED __m512i _mm512_shuffle_epi32(__m512i a, _MM_PERM_ENUM order)
{
    EACH(a.w[i / 4 * 4 + ((unsigned)order >> 2 * (i % 4) & 3u)]);
}

/* The same where bit i of k is set; word i of `other` where not. */
EMULATED __m512i _mm512_mask_shuffle_epi32(__m512i other, uint16_t k, __m512i a,
                                           _MM_PERM_ENUM order)
{
    __m512i moved = _mm512_shuffle_epi32(a, order);
    EACH(((unsigned)k >> i & 1u) != 0 ? moved.w[i] : other.w[i]);
}

#undef EACH
#undef EACH_HALF
#undef EMULATED
