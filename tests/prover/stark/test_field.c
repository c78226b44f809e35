/* prover/field: the extension, transforms and weighted sums.
 * Method: the extension against polynomials multiplied by hand, and Ben-Or's test that its modulus
 * is irreducible; transforms against Horner's rule; every vector path against the plain one, on
 * random words and on 0 and p - 1. */
#include <criterion/criterion.h>

#include "base/core/rng.h"
#include "base/host/mem.h"
#include "prover/field/ntt.h"
#include "prover/field/sums.h"

#define LOG_MAX 14u /* strips begin above 2^12 */

static struct td_rng rng;

static void seed(void)
{
    td_rng_init(&rng, 7);
}

TestSuite(prover_field, .init = seed);

/* One in four is an edge. */
static uint32_t word(void)
{
    uint64_t kind = td_rng_below(&rng, 8);
    return kind == 0 ? 0 : kind == 1 ? TD_KB_P - 1 : (uint32_t)td_rng_below(&rng, TD_KB_P);
}

static struct prv_ext element(void)
{
    struct prv_ext a;
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        a.c[i].v = word();
    return a;
}

/* ---- the extension */

static struct prv_ext multiplied_by_hand(const struct prv_ext *a, const struct prv_ext *b)
{
    uint64_t c[2 * PRV_EXT_DEGREE - 1] = {0};
    struct prv_ext r;
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        for (unsigned k = 0; k < PRV_EXT_DEGREE; k++)
            c[i + k] = (c[i + k] + (uint64_t)a->c[i].v * b->c[k].v) % TD_KB_P;
    for (unsigned i = 2 * PRV_EXT_DEGREE - 2; i >= PRV_EXT_DEGREE; i--) {
        c[i - 5] = (c[i - 5] + c[i]) % TD_KB_P;
        c[i - 3] = (c[i - 3] + TD_KB_P - c[i]) % TD_KB_P;
    }
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        r.c[i].v = (uint32_t)c[i];
    return r;
}

Test(prover_field, products_are_those_of_polynomials)
{
    for (unsigned i = 0; i < 20000; i++) {
        struct prv_ext a = element(), b = element();
        cr_assert(prv_ext_eq(prv_ext_mul(a, b), multiplied_by_hand(&a, &b)));
    }
}

Test(prover_field, inverses)
{
    struct prv_ext many[9], scratch[9];
    for (unsigned i = 0; i < 2000; i++) {
        struct prv_ext a = element();
        struct prv_ext one = prv_ext_mul(a, prv_ext_inv(a));
        cr_assert(prv_ext_is_zero(a) || prv_ext_eq(one, prv_ext_of_u32(1)));
        many[i % 9] = i % 5 == 0 ? prv_ext_of_u32(0) : a;
        if (i % 9 != 8)
            continue;
        struct prv_ext before[9];
        memcpy(before, many, sizeof many);
        prv_ext_inv_many(many, 9, scratch);
        for (unsigned k = 0; k < 9; k++)
            cr_assert(prv_ext_eq(many[k], prv_ext_inv(before[k])));
    }
}

/* Degree of the greatest common divisor of two polynomials of degree <= 5. */
static int common_degree(struct td_kb a[6], struct td_kb b[6])
{
    int da = 5, db = 5;
    for (;;) {
        while (da >= 0 && a[da].v == 0)
            da--;
        while (db >= 0 && b[db].v == 0)
            db--;
        if (da < 0 || db < 0)
            return da > db ? da : db;
        struct td_kb *long_one = da >= db ? a : b, *short_one = da >= db ? b : a;
        int top = da >= db ? da : db, gap = da >= db ? da - db : db - da;
        struct td_kb factor = td_kb_mul(long_one[top], td_kb_inv(short_one[top - gap]));
        for (int i = 0; i + gap <= top; i++)
            long_one[i + gap] = td_kb_sub(long_one[i + gap], td_kb_mul(factor, short_one[i]));
    }
}

/* X^(p^i) - X has no factor in common with the modulus for i = 1, 2: so that has no factor of
 * degree 1 or 2, and being of degree 5, none at all. */
Test(prover_field, modulus_is_irreducible)
{
    struct prv_ext power = {{{0}, {.v = 1}}};
    for (unsigned i = 1; i <= 2; i++) {
        struct td_kb f[6] = {{.v = TD_KB_P - 1}, {0}, {.v = 1}, {0}, {0}, {.v = 1}}, h[6] = {{0}};
        power = prv_ext_pow(power, TD_KB_P);
        memcpy(h, power.c, sizeof power.c);
        h[1] = td_kb_sub(h[1], (struct td_kb){.v = 1});
        cr_assert_eq(common_degree(f, h), 0, "a factor of degree %u", i);
    }
}

/* The same test must see the factors of X^5 - 1. */
Test(prover_field, a_factor_is_found)
{
    struct td_kb f[6] = {{.v = TD_KB_P - 1}, {0}, {0}, {0}, {0}, {.v = 1}};
    struct td_kb h[6] = {{.v = TD_KB_P - 1}, {.v = 1}};
    cr_assert_eq(common_degree(f, h), 1);
}

/* ---- transforms */

static uint32_t reverse(uint32_t x, uint32_t log)
{
    uint32_t r = 0;
    for (uint32_t i = 0; i < log; i++)
        r |= (x >> i & 1) << (log - 1 - i);
    return r;
}

Test(prover_field, transforms_evaluate)
{
    enum { LOG = 6, SIZE = 1 << LOG };
    uint32_t coefficients[SIZE], values[SIZE], table[SIZE];
    struct td_kb shift = {.v = 12345},
                 w = td_kb_pow((struct td_kb){TD_KB_GENERATOR}, (TD_KB_P - 1) >> LOG);
    for (unsigned i = 0; i < SIZE; i++)
        coefficients[i] = word();
    prv_ntt_table(table, LOG, shift, false);
    prv_ntt_forward(values, coefficients, LOG, table);
    for (unsigned k = 0; k < SIZE; k++) {
        struct td_kb x = td_kb_mul(shift, td_kb_pow(w, k)), sum = {0};
        for (unsigned i = SIZE; i-- > 0;)
            sum = td_kb_add(td_kb_mul(sum, x), (struct td_kb){coefficients[reverse(i, LOG)]});
        cr_assert_eq(values[k], sum.v, "at %u", k);
    }
}

Test(prover_field, transforms_agree_on_every_path)
{
    static uint32_t from[1 << LOG_MAX], plain[1 << LOG_MAX], to[1 << LOG_MAX], table[1 << LOG_MAX];
    for (uint32_t log = 6; log <= LOG_MAX; log++) {
        struct td_kb shift = {.v = 1 + (uint32_t)td_rng_below(&rng, TD_KB_P - 1)};
        size_t bytes = sizeof *from << log;
        for (size_t i = 0; i < (size_t)1 << log; i++)
            from[i] = word();
        prv_ntt_table_by(PRV_PLAIN, table, log, shift, false);
        prv_ntt_forward_by(PRV_PLAIN, plain, from, log, table);
        for (enum prv_path path = PRV_PLAIN; path < PRV_PATH_COUNT; path++) {
            if (!prv_path_usable(path))
                continue;
            prv_ntt_table_by(path, table, log, shift, false);
            prv_ntt_forward_by(path, to, from, log, table);
            cr_assert_eq(memcmp(to, plain, bytes), 0, "%s, 2^%u", prv_path_name(path), log);
            if (log > 6) { /* the same from its halves */
                const uint32_t half = 1u << (log - 1);
                prv_ntt_table_by(PRV_PLAIN, table, log, shift, false);
                prv_ntt_forward_by(PRV_PLAIN, to, from, log - 1, table);
                prv_ntt_forward_by(PRV_PLAIN, to + half, from + half, log - 1, table);
                prv_sums_by(path)->stage(to, to, 2 * half, half, table);
            }
            prv_ntt_table_by(path, table, log, shift, true);
            prv_ntt_inverse_by(path, to, to, log, table);
            cr_assert_eq(memcmp(to, from, bytes), 0, "%s back, 2^%u", prv_path_name(path), log);
        }
    }
}

/* ---- sums */

enum { ROWS = 320, PITCH = 512, WIDTH = 7, MIXED = 65 };

Test(prover_field, columns_are_weighted_by_rows)
{
    static uint32_t columns[WIDTH][PITCH], weights[PRV_EXT_DEGREE][PITCH];
    for (unsigned k = 0; k < PITCH; k++) {
        for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
            weights[i][k] = word();
        for (unsigned c = 0; c < WIDTH; c++)
            columns[c][k] = k < 70 ? TD_KB_P - 1 : word();
    }
    for (enum prv_path path = PRV_PLAIN; path < PRV_PATH_COUNT; path++) {
        struct prv_ext sums[WIDTH], before;
        if (!prv_path_usable(path))
            continue;
        before = sums[0] = element();
        memset(sums + 1, 0, sizeof sums - sizeof *sums);
        prv_sums_by(path)->dot(sums, columns[0], PITCH, WIDTH, weights[0], PITCH, ROWS);
        for (unsigned c = 0; c < WIDTH; c++) {
            struct prv_ext sum = c == 0 ? before : prv_ext_of_u32(0);
            for (unsigned k = 0; k < ROWS; k++)
                for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
                    sum.c[i] = td_kb_add(sum.c[i], td_kb_mul(td_kb_from_mont(weights[i][k]),
                                                             (struct td_kb){columns[c][k]}));
            cr_assert(prv_ext_eq(sums[c], sum), "%s, column %u", prv_path_name(path), c);
        }
    }
}

Test(prover_field, rows_are_weighted_by_columns)
{
    static uint32_t cells[MIXED][PITCH], sum[PRV_EXT_DEGREE][PITCH];
    const uint32_t *columns[MIXED];
    uint32_t weights[MIXED][PRV_EXT_DEGREE];
    for (unsigned c = 0; c < MIXED; c++) {
        columns[c] = cells[c];
        for (unsigned k = 0; k < PITCH; k++)
            cells[c][k] = k % 3 == 0 ? TD_KB_P - 1 : word();
        for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
            weights[c][i] = c < 40 ? TD_KB_P - 1 : word();
    }
    for (enum prv_path path = PRV_PLAIN; path < PRV_PATH_COUNT; path++) {
        if (!prv_path_usable(path))
            continue;
        memset(sum, 1, sizeof sum);
        prv_sums_by(path)->mix(sum[0], PITCH, columns, 64, weights[0], MIXED, ROWS);
        for (unsigned k = 0; k < ROWS; k++) {
            for (unsigned i = 0; i < PRV_EXT_DEGREE; i++) {
                struct td_kb expected = {0x01010101};
                for (unsigned c = 0; c < MIXED; c++)
                    expected = td_kb_add(expected, td_kb_mul(td_kb_from_mont(weights[c][i]),
                                                             (struct td_kb){cells[c][64 + k]}));
                cr_assert_eq(sum[i][k], expected.v, "%s, row %u", prv_path_name(path), k);
            }
        }
        cr_assert_eq(sum[0][ROWS], 0x01010101);
    }
}

Test(prover_field, products_are_added_on_every_path)
{
    enum { COUNT = 64 };
    uint32_t arrays[3][PRV_EXT_DEGREE][COUNT], sum[PRV_EXT_DEGREE][COUNT];
    struct prv_ext less = element(), want[COUNT];
    for (uint32_t k = 0; k < COUNT; k++) {
        struct prv_ext before = element(), value = element(), weight = element();
        want[k] = prv_ext_add(before, prv_ext_mul(prv_ext_sub(value, less), weight));
        for (unsigned i = 0; i < PRV_EXT_DEGREE; i++) {
            arrays[0][i][k] = before.c[i].v;
            arrays[1][i][k] = value.c[i].v;
            arrays[2][i][k] = td_kb_to_mont(weight.c[i]);
        }
    }
    for (enum prv_path path = 0; path < PRV_PATH_COUNT && prv_path_usable(path); path++) {
        memcpy(sum, arrays[0], sizeof sum);
        prv_sums_by(path)->add_products(sum[0], arrays[1][0], &less, arrays[2][0], COUNT, COUNT);
        for (uint32_t k = 0; k < COUNT * PRV_EXT_DEGREE; k++)
            cr_assert_eq(sum[k / COUNT][k % COUNT], want[k % COUNT].c[k / COUNT].v, "%s",
                         prv_path_name(path));
    }
}

Test(prover_field, butterflies_are_the_same_on_every_path)
{
    enum { COUNT = 64 };
    const struct td_kb f = {TD_KB_P - 2}, g = {0x12345678}, h = {0x7654321};
    const uint32_t factors[3] = {td_kb_to_mont(f), td_kb_to_mont(g), td_kb_to_mont(h)};
    for (enum prv_path path = 0; path < PRV_PATH_COUNT && prv_path_usable(path); path++) {
        uint32_t a[COUNT], b[COUNT];
        struct td_kb x[COUNT], y[COUNT];
        for (uint32_t k = 0; k < COUNT; k++) {
            x[k] = td_kb_mul(f, (struct td_kb){a[k] = k < 2 ? TD_KB_P - 1 : word()});
            y[k] = td_kb_mul(g, (struct td_kb){b[k] = k % 2 == 0 ? 0 : word()});
        }
        prv_sums_by(path)->butterflies(a, b, factors, COUNT);
        for (uint32_t k = 0; k < COUNT; k++) {
            cr_assert_eq(a[k], td_kb_add(x[k], y[k]).v, "%s", prv_path_name(path));
            cr_assert_eq(b[k], td_kb_mul(h, td_kb_sub(x[k], y[k])).v, "%s", prv_path_name(path));
        }
    }
}

Test(prover_field, powers_lie_bit_reversed)
{
    enum { LOG = 11 };
    static uint32_t weights[PRV_EXT_DEGREE << LOG];
    struct prv_ext z = element(), power = element();
    prv_powers(weights, LOG, power, z);
    for (uint32_t k = 0; k < 1u << LOG; k++, power = prv_ext_mul(power, z)) {
        for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
            cr_assert_eq(weights[(i << LOG) + reverse(k, LOG)], td_kb_to_mont(power.c[i]));
    }
}
