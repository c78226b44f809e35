/* prover/bls: every path against known answers and plain sums. */
#include <criterion/criterion.h>
#include <string.h>

#include "base/host/mem.h"
#include "prover/bls/msm.h"
#include "prover/bls/ntt.h"
#include "prover/plonk/points.h"
#include "prover/stark/opening.h"
#include "prover/stark/transcript.h"

/* Every third is an extreme, as an integer or in Montgomery form. */
static blst_fr sample(size_t i)
{
    const blst_fr least = {{1}};
    const blst_fr extremes[] = {FR_ZERO, FR_ONE, fr_neg(FR_ONE), fr_neg(least), fr_pow2(254)};
    return i % 3 == 0 ? extremes[i % 5] : fr_power(fr_p2_constants()[0], i);
}

Test(prover_bls, poseidon2_has_the_published_answer_on_every_path)
{
    enum { COUNT = 43 };
    const struct fr_integer answer = {
        {0xef3fd45761fbf5f0, 0xca5cca5650534e56, 0x8ca75ee4407b6e26, 0x1b152349b1950b6a}};
    struct fr_sponge states[PRV_PATH_COUNT][COUNT];
    for (enum prv_path path = 0; path <= prv_path_best(); path++) {
        for (size_t i = 0; i < (size_t)COUNT * 3; i++)
            states[path][i / 3].words[i % 3] = fr_to_integer(i < 3 ? fr_of_u64(i) : sample(i / 2));
        fr_p2_permute(path, states[path], COUNT);
        cr_expect_arr_eq(states[path], &answer, sizeof answer);
        cr_expect_arr_eq(states[path], states[0], sizeof states[0]);
    }
}

Test(prover_bls, transforms_evaluate_and_interpolate)
{
    static blst_fr polynomial[1 << 11], values[1 << 11], again[1 << 11];
    const blst_fr shift = sample(1);
    struct td_arena arena;
    struct bls_work work = {PRV_PLAIN, td_pool_new(2), &arena};
    cr_assert_eq(td_mem_arena_new(&arena, 1 << 20), TD_OK);
    for (size_t i = 0; i < 1 << 11; i++)
        polynomial[i] = sample(i);
    for (; work.path <= prv_path_best(); work.path++) {
        for (uint32_t log = FR_NTT_LOG_MIN; log <= 11; log++) {
            const size_t count = (size_t)1 << log;
            cr_assert(fr_ntt_forward(values, polynomial, log, shift, &work));
            for (size_t k = 0; k < count; k += count / 32 - 1) {
                const blst_fr x = fr_mul(shift, fr_power(fr_root_of_unity(log), k));
                cr_assert(fr_eq(values[k], fr_evaluate(polynomial, count, x)));
            }
            cr_assert(fr_ntt_forward(values, polynomial, log, FR_ONE, &work));
            cr_assert(fr_ntt_inverse(again, values, log, &work));
            cr_expect_arr_eq(again, polynomial, count * sizeof *again);
        }
    }
    td_pool_free(work.pool);
    td_mem_arena_free(&arena);
}

/* Point i is ratio^i times the generator.  With 1 and 2, additions meet equal and opposite points.
 */
static void expect_sum(size_t count, uint8_t ratio, bool equal_scalars, size_t threads)
{
    struct td_arena arena;
    struct bls_work work = {PRV_PLAIN, td_pool_new(threads), &arena};
    cr_assert_eq(td_mem_arena_new(&arena, 16 << 20), TD_OK);
    blst_p1_affine *points = TD_ARENA_NEW(&arena, blst_p1_affine, count);
    blst_fr *scalars = TD_ARENA_NEW(&arena, blst_fr, count);
    blst_p1 point = *blst_p1_generator(), wanted = {0};
    for (size_t i = 0; i < count; i++) {
        blst_p1_to_affine(&points[i], &point);
        blst_p1_mult(&point, &point, &ratio, 2);
        scalars[i] = sample(equal_scalars ? 1 : i);
    }
    plonk_point_add(&wanted, blst_p1_generator(), fr_evaluate(scalars, count, fr_of_u64(ratio)));
    for (; work.path <= prv_path_best(); work.path++) {
        cr_assert(g1_msm(&point, points, scalars, count, &work));
        cr_expect(blst_p1_is_equal(&point, &wanted), "%zu points, path %d", count, work.path);
    }
    td_pool_free(work.pool);
    td_mem_arena_free(&arena);
}

Test(prover_bls, multiplications_equal_plain_sums)
{
    expect_sum(2, 3, false, 0);
    expect_sum(129, 3, true, 0);
    expect_sum(100, 1, false, 0);
    expect_sum(600, 2, false, 1);
    expect_sum(4099, 3, false, 9);
}

Test(prover_bls, a_digest_has_one_encoding)
{
    for (uint32_t flaw = 0; flaw < 4; flaw++) {
        struct prv_digest limbs, read;
        for (uint32_t i = 0; i < PRV_DIGEST_WORDS; i++)
            limbs.w[i] = fr_integer_bits(&FR_MODULUS, 30 * i, 30);
        limbs.w[0] += flaw == 1 ? 0 : flaw == 2 ? 1u << 30 : UINT32_MAX;
        limbs.w[2] -= flaw == 2;
        limbs.w[8] += flaw == 3 ? 1u << 16 : 0;
        struct prv_wire wire = {.at = (uint8_t *)&limbs, .end = (uint8_t *)(&limbs + 1)};
        prv_wire_digest(&wire, PRV_HASH_FR, &read);
        cr_expect_eq(wire.failed, flaw != 0, "flaw %u", flaw);
    }
}

Test(prover_bls, a_draw_beside_r_is_refused)
{
    for (uint64_t below = 0; below < 2; below++) {
        struct prv_transcript t;
        prv_transcript_init(&t, PRV_HASH_FR);
        t.fr.words[0] = (struct fr_integer){{TD_KB_P + 5, TD_KB_P + 5, 0, FR_MODULUS.w[3] - below}};
        cr_expect_eq(prv_transcript_draw(&t).v, 5);
        cr_expect_eq(prv_transcript_draw_index(&t, 8), 6);
        cr_expect_eq(t.refused, below == 0);
    }
}
