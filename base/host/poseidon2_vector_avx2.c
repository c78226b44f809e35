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
#define v_max _mm256_max_epu32
#define v_and _mm256_and_si256
#define v_mul _mm256_mullo_epi32
#define v_shl(x, n) _mm256_slli_epi32((x), (int)(n))
#define v_shr(x, n) _mm256_srli_epi32((x), (int)(n))
#define v_sar(x, n) _mm256_srai_epi32((x), (int)(n))
#define v_pick(x, t) _mm256_permutevar8x32_epi32((t), (x))
#define v_mul64 _mm256_mul_epi32
#define v_sub64 _mm256_sub_epi64
#define v_down(x) _mm256_shuffle_epi32((x), 0xF5)
#define v_join(a, b) _mm256_blend_epi32(v_down(a), (b), 0xAA)

#include "base/host/poseidon2_vector_hash.h"

const struct td_p2_path_calls td_p2_avx2 = P2_PATH_CALLS;
