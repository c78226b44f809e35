/* Eight lanes; compiled with -mavx2, run only where the processor has it. */
#include <immintrin.h>

typedef __m256i vec;
#define LANES 8u
#define v_set(x) _mm256_set1_epi32((int)(x))
#define v_load(p) _mm256_loadu_si256((const __m256i *)(const void *)(p))
#define v_store(p, x) _mm256_storeu_si256((__m256i *)(void *)(p), (x))
#define v_add _mm256_add_epi32
#define v_sub _mm256_sub_epi32
#define v_min _mm256_min_epu32
#define v_and _mm256_and_si256
#define v_mul _mm256_mullo_epi32
#define v_shl(x, n) _mm256_slli_epi32((x), (int)(n))
#define v_shr(x, n) _mm256_srli_epi32((x), (int)(n))
#define v_pick(x, t)                                                                               \
    ((vec)_mm256_permutevar_ps(                                                                    \
        (__m256)_mm256_broadcastsi128_si256(_mm_loadu_si128((const void *)(t))), (x)))
#define v_mul64 _mm256_mul_epi32
#define v_sub64 _mm256_sub_epi64
#define v_down(x) _mm256_shuffle_epi32((x), 0xF5)
#define v_join(a, b) _mm256_blend_epi32(v_down(a), (b), 0xAA)
#define v_uppers(a, b) ((vec)_mm256_shuffle_ps((__m256)(a), (__m256)(b), 0xDD))
#define v_add16 _mm256_add_epi16
#define v_mean16 _mm256_avg_epu16
#define v_high16 _mm256_mulhi_epi16
#define v_high16u _mm256_mulhi_epu16
#define v_pin(x) __asm__ volatile("" : "+x"(x))
#define v_join16(a, b) _mm256_blend_epi16(v_shr(a, 16), (b), 0xAA)

#include "base/host/poseidon2_vector_hash.h"

const struct td_p2_path_calls td_p2_avx2 = P2_PATH_CALLS;
