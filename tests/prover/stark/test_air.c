/* prover/air: the prover's programs over many rows, against the definitions.
 * Method: chips with random constraints and interactions, cells that are often 0 or p - 1.  The
 * constraints' combination must be what the verifier computes from the same row, bus columns what
 * inverting every denominator by itself gives, on every path that this processor has. */
#include <criterion/criterion.h>

#include "base/core/rng.h"
#include "base/host/mem.h"
#include "prover/air/build.h"
#include "prover/air/point.h"
#include "prover/air/row.h"

#define LOG_ROWS_MAX 12u
#define CHIPS 150u
#define POOL_MAX 3000u

static struct td_rng rng;

static uint32_t below(uint32_t n)
{
    return (uint32_t)td_rng_below(&rng, n);
}

/* One in four is an edge. */
static uint32_t word(void)
{
    uint32_t kind = below(8);
    return kind == 0 ? 0 : kind == 1 ? TD_KB_P - 1 : below(TD_KB_P);
}

static struct prv_ext element(void)
{
    struct prv_ext a;
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        a.c[i].v = word();
    return a;
}

/* ---- random chips */

/* Expressions to choose from: linear ones that may be said first. */
struct expressions {
    struct air_x x[POOL_MAX];
    uint8_t degree[POOL_MAX];
    uint32_t linear, count;
};

/* What the next chip shall have; descriptions take no argument. */
static struct {
    uint32_t fixed, main, operations, constraints, interactions;
} plan;

static void add(struct expressions *e, struct air_x x, uint32_t degree)
{
    cr_assert_lt(e->count, POOL_MAX);
    e->degree[e->count] = (uint8_t)degree;
    e->x[e->count++] = x;
}

static void add_inputs(struct expressions *e, struct air *air)
{
    for (uint32_t i = 0; i < plan.fixed + plan.main; i++) {
        struct air_x column = i < plan.fixed ? air_fixed(air, "fixed") : air_main(air, "main");
        add(e, column, 1);
        if (below(3) == 0)
            add(e, air_next(column), 1);
    }
    for (uint32_t i = 0; i < 3; i++) {
        add(e, air_constant(air, word()), 0);
        add(e, air_public(air, i), 0);
    }
    add(e, air_first(air), 1);
    add(e, air_last(air), 1);
}

static void add_operations(struct expressions *e, uint32_t count, uint32_t degree_max)
{
    while (count > 0) {
        uint32_t a = below(e->count), b = below(e->count), kind = below(3);
        uint32_t sum = (uint32_t)e->degree[a] + e->degree[b];
        uint32_t greater = e->degree[a] > e->degree[b] ? e->degree[a] : e->degree[b];
        if (kind == 0 && sum > degree_max)
            continue;
        add(e,
            kind == 0   ? x_mul(e->x[a], e->x[b])
            : kind == 1 ? x_add(e->x[a], e->x[b])
                        : x_sub(e->x[a], e->x[b]),
            kind == 0 ? sum : greater);
        count--;
    }
}

static void describe(struct air *air)
{
    static struct expressions e;
    e.count = 0;
    add_inputs(&e, air);
    add_operations(&e, plan.operations / 2, 1);
    e.linear = e.count;
    add(&e, air_transition(air), 0);
    add_operations(&e, plan.operations / 2, 3);
    for (uint32_t i = 0; i < plan.constraints; i++)
        air_zero("constraint", e.x[below(e.count)]);
    for (uint32_t i = 0; i < plan.interactions; i++) {
        struct air_x tuple[AIR_TUPLE_MAX];
        uint32_t length = 1 + below(AIR_TUPLE_MAX);
        for (uint32_t k = 0; k < length; k++)
            tuple[k] = e.x[below(e.linear)];
        air_say(air, 1 + below(20), e.x[below(e.linear)], tuple, length);
    }
}

/* ---- random tables */

struct subject {
    struct td_arena arena;
    struct air_chip chip;
    struct air_rows rows;
    struct td_kb publics[3];
};

static uint32_t *columns(struct subject *s, uint32_t count)
{
    size_t words = (size_t)count * s->rows.stride;
    uint32_t *at = td_arena_get(&s->arena, words * sizeof *at, 64);
    cr_assert_not_null(at);
    for (size_t i = 0; i < words; i++)
        at[i] = word();
    return at;
}

static void subject_init(struct subject *s, uint32_t log_rows)
{
    struct td_arena scratch;
    size_t bytes = AIR_BUILD_BYTES + ((size_t)32768 << log_rows);

    *s = (struct subject){.publics = {{word()}, {word()}, {word()}}};
    cr_assert_eq(td_mem_arena_new(&s->arena, bytes), TD_OK);
    cr_assert_eq(td_mem_arena_new(&scratch, 2 * AIR_BUILD_BYTES), TD_OK);
    air_build(&s->chip, "random", describe, AIR_TUPLE_MAX, &scratch, &s->arena);
    td_mem_arena_free(&scratch);
    s->rows = (struct air_rows){.chip = &s->chip,
                                .log_rows = log_rows,
                                .stride = ((size_t)1 << log_rows) + 16 * below(2),
                                .publics = s->publics,
                                .bus_base = element(),
                                .gamma = element(),
                                .share = element()};
    s->rows.fixed = columns(s, s->chip.fixed_count);
    s->rows.main = columns(s, s->chip.main_count);
}

static void choose_plan(uint32_t chip)
{
    plan.fixed = below(4);
    plan.main = 1 + below(12);
    plan.operations = below(80);
    plan.constraints = 1 + below(70);
    plan.interactions = chip % 4 == 0 ? 0 : below(12);
}

/* ---- constraints */

static struct prv_ext extended(const uint32_t *at, size_t stride)
{
    struct prv_ext v;
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        v.c[i].v = at[i * stride];
    return v;
}

static struct prv_ext column_at(const struct air_rows *r, uint32_t column, uint32_t row)
{
    uint32_t fixed = r->chip->fixed_count, main = fixed + r->chip->main_count;
    if (column >= main)
        return extended(r->bus + 5 * (column - main) * r->stride + row, r->stride);
    return prv_ext_of_u32(column < fixed ? r->fixed[column * r->stride + row]
                                         : r->main[(column - fixed) * r->stride + row]);
}

/* The verifier's way: all values of a row, and the program over them. */
static struct prv_ext combined_at(const struct air_rows *r, struct prv_ext alpha, uint32_t row)
{
    static struct prv_ext frame[AIR_FRAME_MAX];
    const struct air_chip *chip = r->chip;
    const struct air_frame *f = &chip->frame;
    uint32_t next = (row + 1) % (UINT32_C(1) << r->log_rows);
    uint32_t count = (uint32_t)chip->fixed_count + chip->main_count + chip->bus_count;
    struct prv_ext power = r->gamma;

    for (uint32_t i = 0; i < count; i++)
        frame[f->fixed + i] = column_at(r, i, row);
    for (uint32_t i = 0; i < chip->next_count; i++)
        frame[f->next + i] = column_at(r, chip->next[i], next);
    for (uint32_t i = 0; i < chip->public_count; i++)
        frame[f->publics + i] = prv_ext_of(r->publics[i]);
    for (uint32_t i = 0; i < AIR_SELECTOR_COUNT; i++)
        frame[f->selector + i] = prv_ext_of_u32(r->selectors[i][row]);
    for (uint32_t i = 0; i < chip->tuple_max; i++, power = prv_ext_mul(power, r->gamma))
        frame[f->power + i] = power;
    frame[f->bus_base] = r->bus_base;
    frame[f->share] = r->share;
    return air_asserts_at(chip, frame, alpha);
}

static void expect_combined(struct subject *s, uint32_t first, uint32_t count)
{
    static uint32_t out[PRV_EXT_DEGREE][1u << LOG_ROWS_MAX];
    uint32_t *const to[PRV_EXT_DEGREE] = {out[0], out[1], out[2], out[3], out[4]};
    struct prv_ext alpha = element();

    for (enum prv_path path = PRV_PLAIN; path < PRV_PATH_COUNT; path++) {
        if (!prv_path_usable(path))
            continue;
        air_rows_combine_by(path, &s->rows, alpha, first, count, to);
        for (uint32_t k = 0; k < count; k++) {
            struct prv_ext expected = combined_at(&s->rows, alpha, first + k);
            cr_assert(prv_ext_eq(expected, extended(&out[0][k], 1u << LOG_ROWS_MAX)),
                      "%s, row %u of %u from %u", prv_path_name(path), k, count, first);
        }
    }
}

static void expect_constraints(uint32_t log_rows)
{
    struct subject s;
    uint32_t rows = UINT32_C(1) << log_rows;

    subject_init(&s, log_rows);
    s.rows.bus = columns(&s, air_bus_width(&s.chip));
    for (uint32_t i = 0; i < AIR_SELECTOR_COUNT; i++)
        s.rows.selectors[i] = columns(&s, 1);
    expect_combined(&s, 0, rows);
    expect_combined(&s, 16 * below(rows / 16), 16);
    expect_combined(&s, rows - 48, 48);
    expect_combined(&s, below(rows - 40), 1 + below(40));
    td_mem_arena_free(&s.arena);
}

Test(prover_air, constraints_combine_as_at_a_point)
{
    td_rng_init(&rng, 1);
    for (uint32_t i = 0; i < CHIPS; i++) {
        choose_plan(i);
        expect_constraints(6 + below(3));
    }
}

/* So wide that a block has few rows. */
Test(prover_air, constraints_of_very_wide_chips)
{
    td_rng_init(&rng, 2);
    for (uint32_t i = 0; i < 3; i++) {
        plan.fixed = 20;
        plan.main = 900;
        plan.operations = 1400;
        plan.constraints = 2500;
        plan.interactions = i == 0 ? 0 : 100 + i;
        expect_constraints(6);
    }
}

/* ---- what is said */

static void expect_said(struct subject *s, uint32_t first, uint32_t count)
{
    static struct td_kb frame[AIR_FRAME_MAX], said[AIR_FRAME_MAX];
    static uint32_t out[AIR_FRAME_MAX << 8];
    struct air_row at;
    uint32_t values = air_said_count(&s->chip);

    air_row_init(&at, &s->rows, frame);
    for (enum prv_path path = PRV_PLAIN; path < PRV_PATH_COUNT; path++) {
        if (!prv_path_usable(path))
            continue;
        air_rows_says_by(path, &s->rows, first, count, out);
        for (uint32_t k = 0; k < count; k++) {
            air_row_load(&at, first + k);
            air_row_says(&at, said);
            for (uint32_t i = 0; i < values; i++)
                cr_assert_eq(out[i * count + k], said[i].v, "%s, value %u of row %u",
                             prv_path_name(path), i, first + k);
        }
    }
}

Test(prover_air, rows_say_the_same_together_and_alone)
{
    td_rng_init(&rng, 3);
    for (uint32_t i = 0; i < CHIPS; i++) {
        struct subject s;
        choose_plan(i);
        subject_init(&s, 7);
        expect_said(&s, 0, 128);
        expect_said(&s, 112, 16);
        expect_said(&s, below(100), 1 + below(28));
        td_mem_arena_free(&s.arena);
    }
}

/* ---- bus columns */

static struct prv_ext denominator(const struct air_rows *r, const struct air_interaction *say,
                                  const struct td_kb *tuple)
{
    struct prv_ext power = r->gamma, sum = prv_ext_of_u32(say->bus);
    for (uint32_t i = 0; i < say->length; i++, power = prv_ext_mul(power, r->gamma))
        sum = prv_ext_add(sum, prv_ext_scale(power, tuple[i]));
    return prv_ext_sub(r->bus_base, sum);
}

/* A row of bus columns but phi, by the definition; returns their sum. */
static struct prv_ext fractions_at(const struct air_row *at, struct prv_ext *h)
{
    static struct td_kb said[AIR_FRAME_MAX];
    const struct air_chip *chip = at->rows->chip;
    const struct td_kb *say = said;
    struct prv_ext sum = {{{0}}};

    air_row_says(at, said);
    for (uint32_t i = 0; i < chip->interaction_count; i++) {
        const struct air_interaction *what = &chip->interactions[i];
        struct prv_ext d = denominator(at->rows, what, say + 1);
        struct prv_ext one = prv_ext_scale(prv_ext_inv(d), *say);
        h[i / 2] = i % 2 == 0 ? one : prv_ext_add(h[i / 2], one);
        sum = prv_ext_add(sum, one);
        say += 1 + what->length;
    }
    return sum;
}

/* All of them; returns the balance. */
static struct prv_ext fill_slowly(const struct air_rows *r, uint32_t *bus)
{
    static struct td_kb frame[AIR_FRAME_MAX];
    static struct prv_ext sums[1u << LOG_ROWS_MAX], row_of[AIR_SAYS_MAX];
    uint32_t rows = UINT32_C(1) << r->log_rows, pairs = r->chip->bus_count - 1u;
    struct prv_ext total = {{{0}}}, phi = {{{0}}};
    struct air_row at;

    air_row_init(&at, r, frame);
    for (uint32_t k = 0; k < rows; k++) {
        air_row_load(&at, k);
        sums[k] = fractions_at(&at, row_of);
        total = prv_ext_add(total, sums[k]);
        for (uint32_t i = 0; i < 5 * pairs; i++)
            bus[i * r->stride + k] = row_of[i / 5].c[i % 5].v;
    }
    struct prv_ext share = prv_ext_scale(total, td_kb_inv((struct td_kb){.v = rows}));
    for (uint32_t k = 0; k < rows; k++) {
        for (uint32_t i = 0; i < PRV_EXT_DEGREE; i++)
            bus[(5 * pairs + i) * r->stride + k] = phi.c[i].v;
        phi = prv_ext_add(phi, prv_ext_sub(sums[k], share));
    }
    return total;
}

static void expect_filled(uint32_t log_rows, struct td_pool *pool)
{
    struct subject s;
    subject_init(&s, log_rows);
    uint32_t width = air_bus_width(&s.chip);
    uint32_t *expected = columns(&s, width), *bus = columns(&s, width);
    struct prv_ext balance = fill_slowly(&s.rows, expected);

    for (enum prv_path path = PRV_PLAIN; path < PRV_PATH_COUNT; path++) {
        if (!prv_path_usable(path))
            continue;
        memset(bus, 0, width * s.rows.stride * sizeof *bus);
        cr_assert(prv_ext_eq(air_bus_fill_by(path, &s.rows, bus, pool), balance), "%s",
                  prv_path_name(path));
        for (uint32_t c = 0; c < width; c++)
            cr_assert_arr_eq(bus + c * s.rows.stride, expected + c * s.rows.stride,
                             sizeof *bus << log_rows, "%s, column %u of %u", prv_path_name(path), c,
                             width);
    }
    td_mem_arena_free(&s.arena);
}

Test(prover_air, bus_columns_are_sums_of_fractions)
{
    struct td_pool *pool = td_pool_new(2);
    td_rng_init(&rng, 4);
    for (uint32_t i = 0; i < CHIPS / 5; i++) {
        choose_plan(1);
        plan.interactions = 1 + below(12);
        expect_filled(i % 3 == 0 ? 6 : i % 3 == 1 ? 10 : LOG_ROWS_MAX, i % 2 == 0 ? NULL : pool);
    }
    plan.interactions = AIR_SAYS_MAX;
    plan.operations = 1000;
    expect_filled(7, pool);
    td_pool_free(pool);
}

/* ---- order */

static bool from_the_right;

/* The compiler may work out arguments in either order; here it is asked for. */
static void describe_in_some_order(struct air *air)
{
    struct air_x a = air_main(air, "a"), b = air_main(air, "b"), c = air_main(air, "c"), x, y, z;
    if (from_the_right) {
        z = x_add(x_times(b, 5), x_times(a, 3));
        y = x_plus(x_mul(c, b), 9);
        x = x_minus(x_mul(b, a), 7);
    } else {
        x = x_minus(x_mul(a, b), 7);
        y = x_plus(x_mul(b, c), 9);
        z = x_add(x_times(a, 3), x_times(b, 5));
    }
    air_zero("one", from_the_right ? x_add(y, x) : x_add(x, y));
    air_zero("two", x_sub(x, x_mul(z, a)));
    air_say(air, 1, a, &z, 1);
}

Test(prover_air, the_order_of_arguments_changes_no_program)
{
    struct td_arena scratch, arena;
    struct air_chip chips[2];
    cr_assert_eq(td_mem_arena_new(&scratch, AIR_BUILD_BYTES), TD_OK);
    cr_assert_eq(td_mem_arena_new(&arena, 1u << 20), TD_OK);
    for (unsigned i = 0; i < 2; i++) {
        from_the_right = i == 1;
        air_build(&chips[i], "order", describe_in_some_order, 1, &scratch, &arena);
    }
    cr_assert_eq(chips[0].constant_count, chips[1].constant_count);
    cr_assert_eq(memcmp(chips[0].constants, chips[1].constants,
                        chips[0].constant_count * sizeof(struct td_kb)),
                 0);
    const struct air_program *const programs[][2] = {{&chips[0].asserts, &chips[1].asserts},
                                                     {&chips[0].says, &chips[1].says}};
    for (unsigned i = 0; i < 2; i++) {
        const struct air_program *one = programs[i][0], *other = programs[i][1];
        cr_assert_gt(one->count, 0);
        cr_assert_eq(one->count, other->count);
        cr_assert_eq(memcmp(one->ops, other->ops, one->count * sizeof *one->ops), 0);
    }
    td_mem_arena_free(&scratch);
    td_mem_arena_free(&arena);
}
