/* Sixteen lanes; compiled with -mavx512bw, run only where the processor has it. */
#include <immintrin.h>

typedef __m512i vec;
#define LANES 16u
#define v_set(x) _mm512_set1_epi32((int)(x))
#define v_load(p) _mm512_loadu_si512((const void *)(p))
#define v_store(p, x) _mm512_storeu_si512((void *)(p), (x))
#define v_add _mm512_add_epi32
#define v_sub _mm512_sub_epi32
#define v_min _mm512_min_epu32
#define v_and _mm512_and_si512
#define v_mul _mm512_mullo_epi32
#define v_shl(x, n) _mm512_slli_epi32((x), (n))
#define v_shr(x, n) _mm512_srli_epi32((x), (n))
#define v_pick(x, t)                                                                               \
    _mm512_permutexvar_epi32(                                                                      \
        (x), _mm512_set4_epi32((int)(t)[3], (int)(t)[2], (int)(t)[1], (int)(t)[0]))
#define v_mul64 _mm512_mul_epi32
#define v_sub64 _mm512_sub_epi64
#define v_down(x) _mm512_shuffle_epi32((x), _MM_PERM_DDBB)
#define v_join(a, b) _mm512_mask_shuffle_epi32((b), 0x5555, (a), _MM_PERM_DDBB)
#define v_uppers v_join
#define v_add16 _mm512_add_epi16
#define v_mean16 _mm512_avg_epu16
#define v_high16 _mm512_mulhi_epi16
#define v_high16u _mm512_mulhi_epu16
#define v_join16(a, b) _mm512_mask_blend_epi16(0xAAAAAAAA, v_shr(a, 16), (b))
#define v_pin(x) (void)(x) /* with 32 registers the compiler interleaves by itself */

#include "base/host/poseidon2_vector_hash.h"

const struct td_p2_path_calls td_p2_avx512 = P2_PATH_CALLS;
