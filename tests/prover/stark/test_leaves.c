/* prover/stark/leaves: whole levels of a tree as prv_hash_row and prv_hash_node give them.
 * Method: random elements and the largest one, by both hashes, in every width up to some blocks and
 * in odd counts, so that vectors have rests; Keccak by every path that this processor has.  Then
 * whole trees against ones that are made here, point by point. */
#include <string.h>

#include <criterion/criterion.h>

#include "base/core/rng.h"
#include "base/host/mem.h"
#include "prover/stark/keccak.h"
#include "prover/stark/leaves.h"
#include "prover/stark/prove.h"

#define LOG_ROWS 8u
#define ROWS (1u << LOG_ROWS)
#define WIDTH_MAX 70u
#define NODES 100u

static uint32_t words[WIDTH_MAX * ROWS];
static struct prv_digest got[ROWS], want[ROWS];

static void fill(struct td_rng *r)
{
    for (size_t i = 0; i < WIDTH_MAX * ROWS; i++)
        words[i] = td_rng_below(r, 8) == 0 ? TD_KB_P - 1 : (uint32_t)td_rng_below(r, TD_KB_P);
    memset(got, 0xAA, sizeof got);
    memset(want, 0xAA, sizeof want);
}

static void expect_same(const char *what, enum prv_hash hash, uint32_t width, uint32_t count)
{
    cr_assert_eq(memcmp(got, want, sizeof got), 0, "%s, %s, width %u, %u of them", what,
                 (const char *[]){"poseidon2", "keccak", "Fr"}[hash], width, count);
}

static void check_columns(struct td_rng *r, enum prv_hash hash, uint32_t width)
{
    struct td_kb row[WIDTH_MAX];
    fill(r);
    for (uint32_t k = 0; k < ROWS; k++) {
        for (uint32_t c = 0; c < width; c++)
            row[c].v = words[c * ROWS + k];
        prv_hash_row(&want[k], hash, TD_P2_ROW_LEAF, row, width);
    }
    prv_hash_rows(got, hash, TD_P2_ROW_LEAF, &(struct td_rows){words, ROWS, 1, width}, ROWS);
    expect_same("columns", hash, width, ROWS);
}

/* What lies behind them must stay as it was, so whole arrays are compared. */
static void check_groups(struct td_rng *r, enum prv_hash hash, uint32_t width, uint32_t count)
{
    struct td_kb group[WIDTH_MAX * ROWS];
    fill(r);
    memcpy(group, words, sizeof group);
    for (uint32_t k = 0; k < count; k++)
        prv_hash_row(&want[k], hash, TD_P2_FRI_LEAF, group + k * width, width);
    prv_hash_rows(got, hash, TD_P2_FRI_LEAF, &(struct td_rows){words, 1, width, width}, count);
    expect_same("groups", hash, width, count);
}

Test(prover_leaves, rows_hash_as_one_by_one)
{
    struct td_rng r;
    td_rng_init(&r, 1);
    for (enum prv_hash hash = 0; hash <= PRV_HASH_FR; hash++) {
        for (uint32_t width = 1; width <= WIDTH_MAX; width++) {
            check_columns(&r, hash, width);
            check_groups(&r, hash, width, 1 + (uint32_t)td_rng_below(&r, ROWS));
        }
    }
}

Test(prover_leaves, nodes_hash_as_one_by_one)
{
    struct td_rng r;
    struct prv_digest from[2 * NODES];
    td_rng_init(&r, 2);
    for (enum prv_hash hash = 0; hash <= PRV_HASH_FR; hash++) {
        for (uint32_t count = 0; count <= NODES; count++) {
            fill(&r);
            memcpy(from, words, sizeof from);
            for (uint32_t i = 0; i < count; i++)
                prv_hash_node(&want[i], hash, &from[2 * i], &from[2 * i + 1]);
            prv_hash_nodes(got, hash, from, from + 1, 2, count);
            expect_same("children", hash, 0, count);

            for (uint32_t i = 0; i < count; i++)
                prv_hash_node(&want[i], hash, &want[i], &from[i]);
            prv_hash_nodes(got, hash, got, from, 1, count);
            expect_same("rows joining nodes", hash, 0, count);
        }
    }
}

Test(prover_leaves, keccak_is_the_same_on_every_path)
{
    struct td_rng r;
    td_rng_init(&r, 3);
    for (enum prv_path path = PRV_AVX2; path < PRV_PATH_COUNT; path++) {
        const struct prv_keccak_path *by = prv_keccak_by(path), *plain = &prv_keccak_plain;
        for (uint32_t width = 0; width <= WIDTH_MAX && prv_path_usable(path); width++) {
            uint32_t count = (uint32_t)td_rng_below(&r, ROWS + 1), drawn[2][ROWS + 1] = {{0}};
            struct td_rows rows[] = {{words, ROWS, 1, width}, {words, 1, width, width}};
            struct td_hash state;
            for (uint32_t l = 0; l < 2; l++) {
                fill(&r);
                plain->rows(want, &rows[l], count);
                by->rows(got, &rows[l], count);
                expect_same(prv_path_name(path), true, width, count);
            }
            memcpy(state.b, words, sizeof state.b);
            uint64_t nonce = UINT32_MAX - td_rng_below(&r, 2 * ROWS);
            plain->nonces(drawn[0], &state, nonce, count);
            by->nonces(drawn[1], &state, nonce, count);
            cr_assert_arr_eq(drawn[0], drawn[1], sizeof drawn[0]);
        }
    }
}

/* ---- a whole commitment, from what the design says and nothing else */

#define CHIPS 4u
#define WIDE 20u

static const uint8_t HEIGHTS[CHIPS] = {8, 6, 7, 8};
static const uint16_t WIDTHS[CHIPS] = {3, WIDE, 17, 14};

struct commitment {
    const struct prv_set *set;
    uint32_t columns[CHIPS][WIDE * ROWS];
    struct td_kb coefficients[CHIPS][WIDE][ROWS];
};

/* c[j] = sum of column[i] w^-ij / n */
static void interpolate(struct td_kb *c, const uint32_t *column, uint32_t log)
{
    uint32_t n = 1u << log;
    struct td_kb share = td_kb_inv((struct td_kb){n}), back = td_kb_inv(prv_root_of_unity(log));
    for (uint32_t j = 0; j < n; j++) {
        struct td_kb step = td_kb_pow(back, j), power = share;
        c[j].v = 0;
        for (uint32_t i = 0; i < n; i++, power = td_kb_mul(power, step))
            c[j] = td_kb_add(c[j], td_kb_mul(power, (struct td_kb){column[i]}));
    }
}

/* The row of all tables of this height at place i of their domain; false when there are none. */
static bool leaf(struct prv_digest *out, const struct commitment *c, uint32_t log, uint32_t i)
{
    struct td_kb row[CHIPS * WIDE], w = prv_root_of_unity(log);
    struct td_kb x = td_kb_mul((struct td_kb){3}, td_kb_pow(w, prv_reverse(i, log)));
    uint32_t width = 0;
    for (uint32_t t = 0; t < CHIPS; t++) {
        for (uint32_t k = 0; k < WIDTHS[t] && HEIGHTS[t] + c->set->log_blowup == log; k++) {
            struct td_kb sum = {0};
            for (uint32_t j = 1u << HEIGHTS[t]; j-- > 0;)
                sum = td_kb_add(td_kb_mul(sum, x), c->coefficients[t][k][j]);
            row[width++] = sum;
        }
    }
    if (width > 0)
        prv_hash_row(out, c->set->hash, TD_P2_ROW_LEAF, row, width);
    return width > 0;
}

static struct prv_digest node(const struct commitment *c, uint32_t log, uint32_t i)
{
    struct prv_digest out, other;
    if (log == HEIGHTS[0] + c->set->log_blowup) {
        cr_assert(leaf(&out, c, log, i));
        return out;
    }
    out = node(c, log + 1, 2 * i);
    other = node(c, log + 1, 2 * i + 1);
    prv_hash_node(&out, c->set->hash, &out, &other);
    if (leaf(&other, c, log, i))
        prv_hash_node(&out, c->set->hash, &out, &other);
    return out;
}

Test(prover_leaves, root_of_tables_of_three_heights)
{
    static struct commitment c;
    struct air_chip chips[CHIPS] = {{.name = "a"}, {.name = "b"}, {.name = "c"}, {.name = "d"}};
    struct prv_machine machine = {.name = "tables", .chips = chips, .chip_count = CHIPS};
    struct prv_table tables[CHIPS];
    struct prv_program program;
    struct td_arena arena;
    struct prv_job job = {.arena = &arena, .pool = td_pool_new(2)};
    struct td_rng r;
    td_rng_init(&r, 4);
    for (uint32_t t = 0; t < CHIPS; t++) {
        chips[t].fixed_count = WIDTHS[t];
        tables[t] = (struct prv_table){HEIGHTS[t], c.columns[t]};
        for (uint32_t i = 0; i < (uint32_t)WIDTHS[t] << HEIGHTS[t]; i++)
            c.columns[t][i] = (uint32_t)td_rng_below(&r, TD_KB_P);
        for (uint32_t k = 0; k < WIDTHS[t]; k++)
            interpolate(c.coefficients[t][k], c.columns[t] + (k << HEIGHTS[t]), HEIGHTS[t]);
    }
    for (uint32_t set = 0; set < PRV_SET_COUNT; set++) {
        c.set = prv_set_at(set);
        struct prv_digest root = node(&c, 0, 0);
        cr_assert_eq(td_mem_arena_new(&arena, (size_t)1 << 30), TD_OK);
        cr_assert_eq(prv_program_init(&program, &machine, c.set, tables, &job), TD_OK);
        cr_expect(prv_digest_eq(&program.key.fixed_root, &root), "set %s", c.set->name);
        td_mem_arena_free(&arena);
    }
    td_pool_free(job.pool);
}
