/* base/host/poseidon2_vector_avx512: its very source over emulated operations, against the scalar
 * permutation; and when the run-time choice may take it.
 * Method: the file is compiled here with the emulated <immintrin.h> of this folder, so the sixteen
 * lanes are exercised on any processor; where there is a real one, test_poseidon2_vector runs it.
 */
#include <stdlib.h>
#include <string.h>

#include <criterion/criterion.h>

#include "base/core/rng.h"

#define td_p2_avx512 emulated
#include "base/host/poseidon2_vector_avx512.c"
#undef td_p2_avx512

#define STATES 70u

static struct td_kb states[STATES][TD_P2_WIDTH], wanted[STATES][TD_P2_WIDTH];

static const uint32_t EDGES[] = {0,           1,           2,        TD_KB_P - 1,
                                 TD_KB_P - 2, TD_KB_P / 2, 1u << 24, (1u << 24) - 1,
                                 0x7EFFFFFF,  0x7F000000};

Test(base_poseidon2_avx512_emulated, equals_scalar_in_every_count)
{
    struct td_rng r;
    td_rng_init(&r, 5);
    for (size_t count = 0; count <= STATES; count++) {
        for (size_t i = 0; i < STATES; i++)
            for (unsigned j = 0; j < TD_P2_WIDTH; j++)
                states[i][j].v = count % 2 == 0
                                     ? EDGES[td_rng_below(&r, sizeof EDGES / sizeof EDGES[0])]
                                     : (uint32_t)td_rng_below(&r, TD_KB_P);
        memcpy(wanted, states, sizeof states);
        for (size_t i = 0; i < count; i++)
            td_poseidon2_24(wanted[i]);
        emulated.permute(states, count);
        cr_assert_eq(memcmp(states, wanted, sizeof states), 0, "%zu states", count);
    }
}

/* Hashing hardly ever meets the ends of the ranges on which the kernel's reductions rest. */
Test(base_poseidon2_avx512_emulated, the_matrix_is_exact_at_the_ends_of_its_range)
{
    const int64_t P = TD_KB_P;
    for (int64_t step = -1000; step <= 1000; step++) {
        const int64_t x = (P - 1) * step / 1000;
        uint32_t constants[TD_P2_WIDTH];
        vec s[TD_P2_WIDTH];
        struct layer l;
        for (uint32_t i = 0; i < TD_P2_WIDTH; i++) {
            s[i] = v_set(x);
            constants[i] = (uint32_t)((P - 1) * i / (TD_P2_WIDTH - 1));
        }
        sum_columns(&l, s, false);
        mix(&s, &l, 1, constants);
        for (uint32_t i = 0; i < TD_P2_WIDTH; i++) {
            const int64_t got = (int32_t)s[i].w[0];
            cr_assert((49 * x + constants[i] - got) % P == 0 && llabs(got) < P * 57 / 100);
        }
    }
}

Test(base_poseidon2_avx512_emulated, a_partial_round_is_exact_at_the_ends_of_its_range)
{
    const uint32_t top = TD_KB_P + INT32_MAX, ends[] = {0, TD_KB_P - 512, top - 1023};
    for (uint32_t k = 0; k < 6 * 1024; k++) {
        const uint32_t x = ends[k % 3] + k / 6, sum = k % 2 * (TD_KB_P - 1);
        const uint32_t single = x < 2 * TD_KB_P ? x : 2 * TD_KB_P - 1;
        struct partial p;
        vec *h = p.half[0];
        p.one = p.two = p.quarter = p.minus_7 = p.minus_9 = v_set(single);
        for (unsigned i = 0; i < PAIRS; i++)
            h[i] = v_set(i == 0 ? single : x);
        cr_assert(sum_of_rest(&p, h).w[0] == (UINT64_C(7) * single + UINT64_C(16) * x) % TD_KB_P);
        pairs_step(h, v_set(sum), v_set(sum + TD_KB_P));
        for (unsigned i = 0; i < PAIRS; i++) {
            const uint64_t v = td_kb_from_mont(TD_P2_DIAG_24[PAIR[i][0]]).v;
            cr_assert(h[i].w[0] % TD_KB_P ==
                      (v * v % TD_KB_P * (i == 0 ? single : x) + sum) % TD_KB_P);
            cr_assert(h[i].w[0] <= (i == 0 ? 2 * TD_KB_P - 1 : top));
        }
    }
}

static void cpuid(uint32_t leaf, uint32_t out[4])
{
    __asm__ volatile("cpuid"
                     : "=a"(out[0]), "=b"(out[1]), "=c"(out[2]), "=d"(out[3])
                     : "a"(leaf), "c"(0));
}

/* Intel SDM vol. 1, 15.2: OSXSAVE, then XCR0 with SSE, AVX, opmask and both halves of ZMM, then the
 * feature itself.  AVX2 likewise without the last three. */
Test(base_poseidon2_avx512_emulated, a_path_is_usable_only_if_processor_and_system_have_it)
{
    uint32_t top[4], one[4], seven[4] = {0}, xcr0 = 0, high;
    cpuid(0, top);
    cpuid(1, one);
    if (top[0] >= 7)
        cpuid(7, seven);
    if ((one[2] >> 27 & 1u) != 0)
        __asm__ volatile("xgetbv" : "=a"(xcr0), "=d"(high) : "c"(0));
    bool avx2 = (xcr0 & 0x06u) == 0x06u && (seven[1] >> 5 & 1u) != 0;
    bool avx512 = (xcr0 & 0xE6u) == 0xE6u && (seven[1] >> 30 & 1u) != 0;
    cr_expect_eq(td_p2_path_usable(TD_P2_AVX2), avx2);
    cr_expect_eq(td_p2_path_usable(TD_P2_AVX512), avx512);
}
