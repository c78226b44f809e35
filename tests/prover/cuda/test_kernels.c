/* prover/cuda: arithmetic, transforms and hashes against their CPU twins, at the sizes where a
 * kernel takes another way.  The other kernels are compared by the proofs they give: test_proofs.c.
 */
#include <stdlib.h>

#include "base/core/poseidon2_tables.h"
#include "base/core/rng.h"
#include "prover/cuda/device_internal.h"
#include "prover/cuda/poseidon2.cuh"
#include "prover/field/ntt.h"
#include "tests/prover/cuda/twins.h"

static struct prv_ext plain(struct gpu_ext a)
{
    struct prv_ext x;
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        x.c[i] = td_kb_from_mont(a.c[i]);
    return x;
}

static bool same(struct gpu_ext a, struct prv_ext b)
{
    struct gpu_ext expected = gpu_ext_of(b);
    return memcmp(&a, &expected, sizeof a) == 0;
}

Test(gpu_kernels, arithmetic)
{
    struct gpu g;
    uint32_t wrong = 0;
    twins_open(&g, MIB);
    for (uint32_t i = 0; i < 10000; i++) {
        struct gpu_ext a, b;
        twins_random(a.c, PRV_EXT_DEGREE);
        twins_random(b.c, PRV_EXT_DEGREE);
        wrong += !same(ext_add(a, b), prv_ext_add(plain(a), plain(b)));
        wrong += !same(ext_sub(a, b), prv_ext_sub(plain(a), plain(b)));
        wrong += !same(ext_mul(a, b), prv_ext_mul(plain(a), plain(b)));
        wrong += !same(ext_inverse(a, &g.frobenius), prv_ext_inv(plain(a)));
        wrong += kb_halve(a.c[0], 1 + i % 24) != td_kb_mont_mul(a.c[0], 1u << (31 - i % 24));
    }
    cr_expect_eq(wrong, 0);
    gpu_close(&g);
}

static bool congruent(uint64_t a, uint64_t b)
{
    return a % TD_KB_P == b % TD_KB_P;
}

/* Below `end`: mostly beside a multiple of 2^27, where quotients are guessed, or the very last. */
static uint32_t edgy(struct td_rng *r, uint32_t end)
{
    uint32_t kind = (uint32_t)td_rng_below(r, 4), x = (uint32_t)td_rng_below(r, end);
    uint32_t low = (uint32_t)td_rng_below(r, 2);
    return kind == 0 ? x : kind == 1 ? end - 1 - low : ((x >> 27 << 27) + end - low) % end;
}

/* Hashes seldom come near the bounds within which corrections are left out. */
Test(gpu_kernels, a_partial_round_at_its_bounds)
{
    static const uint32_t SINGLE[] = {0, 1, 2, 10, 21, 22}, LAZY = 1 << 3 | 7 << 5;
    struct td_rng r;
    uint32_t wrong = 0;
    td_rng_init(&r, 1);
    for (uint32_t n = 0; n < 200000; n++) {
        uint32_t s[24], was[24], u[P2_PAIRS], before[P2_PAIRS], next[P2_PAIRS], end[P2_PAIRS];
        uint32_t constant = edgy(&r, TD_KB_P);
        uint64_t sum = 0;
        for (uint32_t i = 0; i < 24; i++)
            was[i] = s[i] = edgy(&r, TD_KB_P);
        uint32_t x = td_kb_raw_add(s[0], constant);
        was[0] = td_kb_mont_mul(td_kb_mont_mul(x, x), x);
        for (uint32_t i = 0; i < 6; i++)
            sum += was[SINGLE[i]];
        for (uint32_t i = 0; i < P2_PAIRS; i++) {
            end[i] = TD_KB_P + ((LAZY >> i & 1) << 23);
            next[i] = before[i] = edgy(&r, end[i]);
            u[i] = edgy(&r, end[i]);
            sum += u[i];
        }
        p2_partial_round(s, next, u, constant, &(struct p2_log){0});
        for (const uint32_t *i = SINGLE; i < SINGLE + 6; i++)
            wrong += s[*i] != (sum + td_kb_mont_mul(was[*i], TD_P2_DIAG_24[*i])) % TD_KB_P;
        for (uint32_t i = 0; i < P2_PAIRS; i++) {
            uint32_t v = TD_P2_DIAG_24[p2_pair_of(i).a];
            wrong += next[i] >= end[i] ||
                     !congruent(next[i], 2 * sum + td_kb_mont_mul(before[i], td_kb_mont_mul(v, v)));
        }
    }
    cr_expect_eq(wrong, 0);
}

/* Two cosets, and back.  The arena ends with the matrix, whose last tile is not full. */
static void expect_transforms(uint32_t log, uint32_t width)
{
    size_t rows = (size_t)1 << log, words = width * rows;
    uint32_t *from = malloc(4 * (3 * words + 2 * rows)), *got = from + words;
    uint32_t *table = got + 2 * words, *expected = table + rows;
    struct td_kb shift = {.v = TD_KB_GENERATOR};
    struct gpu g;

    twins_open(&g, 4 * (2 * rows + 3 * words));
    uint64_t tables = g.port.arena, source = tables + 8 * rows;
    struct gpu_matrix m = {source + 4 * words, width, log, 2};
    twins_random(from, words);
    gpu_upload(&g.lane, source, from, 4 * words);
    gpu_make_twiddles(&g.lane, tables, log, 1, TD_KB_GENERATOR, false);
    gpu_evaluate(&g.lane, m, source, tables, log);
    cr_assert(gpu_download(&g.lane, got, m.at, 8 * words), "%s", g.text);
    for (size_t coset = 0; coset < 2; coset++) {
        prv_ntt_table(table, log, shift, false);
        for (size_t at = 0; at < words; at += rows) {
            prv_ntt_forward(expected, from + at, log, table);
            cr_assert(memcmp(got + coset * words + at, expected, 4 * rows) == 0, "2^%u rows", log);
        }
        shift = td_kb_mul(shift, prv_root_of_unity(log + 1));
    }
    gpu_make_twiddles(&g.lane, tables, log, 1, TD_KB_GENERATOR, true);
    gpu_interpolate(&g.lane, m, tables);
    cr_assert(gpu_download(&g.lane, got, m.at, 8 * words), "%s", g.text);
    cr_assert(memcmp(got, from, 4 * words) == 0 && memcmp(got + words, from, 4 * words) == 0,
              "back from 2^%u rows", log);
    gpu_close(&g);
    free(from);
}

Test(gpu_kernels, transforms)
{
    for (uint32_t log = PRV_LOG_ROWS_MIN; log <= (twins_long() ? PRV_LOG_ROWS_MAX : 19); log++)
        expect_transforms(log, log == 19 ? 5 : 3); /* five: two tiles */
}

static void expect_leaves(struct gpu *g, bool keccak, uint32_t width)
{
    uint32_t columns[70 * 64], got[PRV_DIGEST_WORDS][64] = {{0}}, wrong = 0;
    struct gpu_matrix m = {g->port.arena + sizeof got, width, 6, 1};

    twins_random(columns, 64 * width);
    gpu_upload(&g->lane, m.at, columns, gpu_bytes(width, 6));
    gpu_hash_leaves(&g->lane, keccak, g->port.arena, 64, (struct gpu_slice){.m = m}, 0);
    cr_assert(gpu_download(&g->lane, got, g->port.arena, gpu_bytes(gpu_digest_words(keccak), 6)));
    for (uint32_t k = 0; k < 64; k++) {
        struct td_kb row[70];
        struct prv_digest digest;
        for (uint32_t i = 0; i < width; i++)
            row[i] = td_kb_from_mont(columns[64 * i + k]);
        prv_hash_row(&digest, keccak, TD_P2_ROW_LEAF, row, width);
        for (uint32_t i = 0; i < PRV_DIGEST_WORDS; i++)
            wrong += got[i][k] != digest.w[i];
    }
    cr_expect_eq(wrong, 0, "%u columns, keccak %d", width, keccak);
}

Test(gpu_kernels, rows_of_every_padding)
{
    struct gpu g;
    twins_open(&g, MIB);
    for (uint32_t width = 1; width <= 70; width++) {
        expect_leaves(&g, false, width);
        expect_leaves(&g, true, width);
    }
    gpu_close(&g);
}

Test(gpu_rates, a_roofline_is_the_lowest_ceiling)
{
    struct gpu_rates r = {.copy_bytes = 1600,
                          .products = 860,
                          .sums = 2194,
                          .ntt_elements = 1,
                          .ntt_bytes = 16,
                          .log_rows = 20};
    cr_expect_float_eq(gpu_p2_roofline(&r), 1, 1e-9);
    cr_expect_float_eq(gpu_ntt_roofline(&r), 86, 1e-9);
    r.copy_bytes = 160;
    cr_expect_float_eq(gpu_ntt_roofline(&r), 10, 1e-9);
}

/* Those that no proof launches, against their own text on the host. */
Test(gpu_kernels, ceilings)
{
    uint32_t got[256], expected[256];
    struct gpu g;
    twins_open(&g, sizeof got);
    for (int adds = 0; adds < 2; adds++) {
        GPU_RUN(&g.lane, adds ? GPU_SUMS : GPU_PRODUCTS, (struct gpu_products){g.port.arena},
                .threads = 256);
        cr_assert(gpu_download(&g.lane, got, g.port.arena, sizeof got), "%s", g.text);
        for (uint32_t i = 0; i < 256; i++)
            chains(&(struct gpu_products){(uintptr_t)expected}, (struct gpu_thread){.index = i},
                   adds);
        cr_expect(memcmp(got, expected, sizeof got) == 0, "the ceiling of %s",
                  adds ? "sums" : "products");
    }
    gpu_close(&g);
}
