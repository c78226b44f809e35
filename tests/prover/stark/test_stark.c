/* prover/stark: proofs of small machines, made and verified.
 * Method: honest traces must pass the trace checker and the verifier; the same trace with one cell
 * changed must fail both; a proof with any byte changed must be refused. */
#include <criterion/criterion.h>

#include "base/host/mem.h"
#include "prover/air/check.h"
#include "prover/stark/fold.h"
#include "prover/stark/verify.h"
#include "tests/prover/samples.h"

#define PROOF_BYTES ((size_t)2 << 30)

struct proven {
    struct td_arena arena;
    struct prv_program program;
    struct td_bytes proof;
};

static void prove(struct proven *out, const struct sample *s, uint32_t set)
{
    struct prv_job job = {.arena = &out->arena};
    cr_assert_eq(td_mem_arena_new(&out->arena, PROOF_BYTES), TD_OK);
    cr_assert_eq(prv_program_init(&out->program, &s->machine, prv_set_get(set), s->fixed, &job),
                 TD_OK);
    cr_assert_eq(prv_prove(&out->proof, &out->program, s->main, s->publics, &job), TD_OK);
}

static enum prv_verdict verdict_of(const struct proven *p, const struct sample *s)
{
    struct td_arena scratch;
    cr_assert_eq(td_mem_arena_new(&scratch, PRV_VERIFY_BYTES), TD_OK);
    enum prv_verdict verdict = prv_verify(&p->program.key, s->publics, p->proof, &scratch);
    td_mem_arena_free(&scratch);
    return verdict;
}

static bool trace_is_good(const struct sample *s, struct air_fault *fault)
{
    struct td_arena scratch;
    cr_assert_eq(td_mem_arena_new(&scratch, (size_t)1 << 28), TD_OK);
    bool good = air_trace_check(&s->machine, s->fixed, s->main, s->publics, &scratch, fault);
    td_mem_arena_free(&scratch);
    return good;
}

static void expect_valid(struct sample *s, uint32_t set)
{
    struct air_fault fault = {""};
    struct proven p;
    cr_assert(trace_is_good(s, &fault), "%s", fault.text);
    prove(&p, s, set);
    enum prv_verdict verdict = verdict_of(&p, s);
    cr_assert_eq(verdict, PRV_VALID, "%s", prv_verdict_text(verdict));
    td_mem_arena_free(&p.arena);
    sample_free(s);
}

/* ---- what prover and verifier share, and so cannot find wrong in each other */

static struct prv_ext sample_ext(uint32_t seed)
{
    struct prv_ext x;
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        x.c[i] = td_kb_of_u64((seed * 5 + i + 1) * UINT64_C(0x9E3779B97F4A7C15));
    return x;
}

static void expect_weights(const struct prv_set *set)
{
    const uint32_t groups = 1u << (set->batches - 2), sizes[] = {set->group, 1, 5};
    struct prv_ext challenges[PRV_BATCHES_MAX];
    struct prv_weights here, next;
    for (uint32_t i = 0; i < set->batches; i++)
        challenges[i] = sample_ext(i);
    prv_weights_init(&here, challenges, set, false);
    prv_weights_init(&next, challenges, set, true);
    for (uint32_t group = 0; group < groups; group++) {
        struct prv_ext weight = prv_ext_of_u32(1);
        for (uint32_t i = 0; i + 2 < set->batches; i++) {
            if (group >> i & 1)
                weight = prv_ext_mul(weight, challenges[1 + i]);
        }
        for (uint32_t k = 0; k < sizes[group % 3]; k++) {
            struct prv_ext other = prv_ext_mul(weight, challenges[set->batches - 1]);
            cr_assert(prv_ext_eq(weight, prv_weights_next(&here)), "group %u, %u", group, k);
            cr_assert(prv_ext_eq(other, prv_weights_next(&next)), "group %u, %u", group, k);
            weight = prv_ext_mul(weight, challenges[0]);
        }
        if (group + 1 < groups && group % 3 != 0) {
            prv_weights_turn(&here);
            prv_weights_turn(&here); /* changes nothing */
            prv_weights_turn(&next);
        }
    }
}

Test(prover_stark, weights_are_products_of_challenges)
{
    for (uint32_t i = 0; i < PRV_SET_COUNT; i++)
        expect_weights(prv_set_at(i));
}

Test(prover_stark, positions_lie_where_roots_of_their_size_do)
{
    struct prv_points points, inverses;
    prv_points_init(&points, false);
    prv_points_init(&inverses, true);
    for (uint32_t log = 1; log <= TD_KB_TWO_ADICITY; log++) {
        for (uint32_t i = 0; i < 40; i++) {
            uint32_t at = (i * UINT32_C(0x9E3779B1) >> (32 - log)) | (i == 0 ? (1u << log) - 1 : 0);
            struct td_kb x = td_kb_pow(prv_root_of_unity(log), prv_reverse(at, log));
            cr_assert_eq(prv_point(&points, at).v, x.v, "%u of 2^%u", at, log);
            cr_assert_eq(td_kb_mul(prv_point(&inverses, at), x).v, 1);
        }
    }
}

/* f(X) = sum X^i f_i(X^a), i < a, folds to sum beta^i f_i(x^a). */
Test(prover_stark, folds_combine_the_parts_of_a_polynomial)
{
    const uint32_t log_size = 7, degree = 32;
    struct prv_ext beta = sample_ext(99);
    struct prv_points inverses;
    prv_points_init(&inverses, true);
    struct td_kb w = prv_root_of_unity(log_size);
    for (uint32_t log_arity = 1; log_arity <= PRV_LOG_ARITY_MAX; log_arity++) {
        uint32_t arity = 1u << log_arity;
        for (uint32_t leaf = 0; leaf < 1u << (log_size - log_arity); leaf++) {
            struct prv_ext values[1u << PRV_LOG_ARITY_MAX], sum = {{{0}}};
            struct td_kb y = td_kb_pow(w, prv_reverse(leaf * arity, log_size) * (uint64_t)arity);
            for (uint32_t k = 0; k < arity; k++) {
                struct td_kb x = td_kb_pow(w, prv_reverse(leaf * arity + k, log_size));
                values[k] = (struct prv_ext){{{0}}};
                for (uint32_t i = degree; i-- > 0;)
                    values[k] = prv_ext_add(prv_ext_scale(values[k], x), sample_ext(i));
            }
            for (uint32_t i = 0; i < degree; i++)
                sum = prv_ext_add(sum,
                                  prv_ext_mul(prv_ext_scale(sample_ext(i), td_kb_pow(y, i / arity)),
                                              prv_ext_pow(beta, i % arity)));
            struct td_kb one_over_x = prv_point(&inverses, leaf << log_arity);
            struct prv_ext folded = prv_fold(values, log_arity, one_over_x, beta);
            cr_assert(prv_ext_eq(folded, sum), "arity %u, leaf %u", arity, leaf);
        }
    }
}

Test(prover_stark, fibonacci_is_proven)
{
    for (uint8_t log = PRV_LOG_ROWS_MIN; log < 12; log++) {
        struct sample s;
        sample_fibonacci(&s, log);
        expect_valid(&s, PRV_SET_TEST);
        sample_fibonacci(&s, log);
        expect_valid(&s, PRV_SET_TEST_FINAL);
    }
}

Test(prover_stark, tables_of_two_heights_and_a_bus_are_proven)
{
    for (uint8_t log = PRV_LOG_ROWS_MIN; log < 12; log++) {
        struct sample s;
        sample_walk(&s, log, (1u << log) - 3);
        expect_valid(&s, PRV_SET_TEST);
        sample_walk(&s, log, (1u << log) - 3);
        expect_valid(&s, PRV_SET_TEST_FINAL);
    }
}

Test(prover_stark, real_parameters)
{
    static const uint32_t SETS[] = {PRV_SET_BASE, PRV_SET_RECURSION};
    for (size_t i = 0; i < sizeof SETS / sizeof SETS[0]; i++) {
        struct sample s;
        sample_walk(&s, 8, 200);
        expect_valid(&s, SETS[i]);
    }
}

Test(prover_stark, one_wrong_cell_is_noticed)
{
    for (uint32_t column = 0; column < 5; column++) {
        struct air_fault fault = {""};
        struct proven p;
        struct sample s;
        sample_walk(&s, 7, 100);
        uint32_t *cell = sample_column(&s, 0, column) + 50;
        *cell = td_kb_raw_add(*cell, 1);
        cr_assert_not(trace_is_good(&s, &fault));
        prove(&p, &s, PRV_SET_TEST);
        cr_assert_neq(verdict_of(&p, &s), PRV_VALID, "column %u: %s", column, fault.text);
        td_mem_arena_free(&p.arena);
        sample_free(&s);
    }
}

static void expect_every_byte_to_matter(uint32_t set)
{
    struct sample s;
    struct proven p;
    sample_walk(&s, 6, 60);
    prove(&p, &s, set);
    uint8_t *bytes = (uint8_t *)(uintptr_t)p.proof.ptr;
    for (size_t i = 0; i < p.proof.len; i++) {
        bytes[i] ^= 1;
        cr_assert_neq(verdict_of(&p, &s), PRV_VALID, "byte %zu of %zu", i, p.proof.len);
        bytes[i] ^= 1;
    }
    cr_assert_eq(verdict_of(&p, &s), PRV_VALID);
    td_mem_arena_free(&p.arena);
    sample_free(&s);
}

Test(prover_stark, every_changed_byte_is_noticed)
{
    expect_every_byte_to_matter(PRV_SET_TEST);
    expect_every_byte_to_matter(PRV_SET_TEST_FINAL);
}
