/* The prototype's prover, in the vector lanes of the machine that compiles it.  Every word of a
 * matrix is a Montgomery form. */
#include <string.h>

#include "prover/field/lanes_ext.h"
#include "prover/field/sums.h"
#include "tests/bench/multilinear/protocol.h"

#define EXT_WORDS ((size_t)PRV_EXT_DEGREE * LANES)
#define SAID_ROWS 128u
#define BASE_VECTORS 4u /* of rows that the first round of a zerocheck interprets at once */

/* ---- matrices over the extension */

/* A vector of rows with all its columns, then the next.  With fewer rows than lanes, a vector has
 * other field elements behind them, which are computed on and never count. */
struct matrix {
    uint32_t *words;
    uint32_t width;
};

static struct matrix matrix_new(struct td_arena *arena, size_t rows, uint32_t width)
{
    const size_t words = (rows + LANES - 1) / LANES * width * EXT_WORDS;
    struct matrix m = {ml_room(arena, words + LANES, sizeof *m.words), width};
    memset(m.words + (rows < LANES ? 0 : words), 0,
           ((rows < LANES ? words : 0) + LANES) * sizeof *m.words);
    return m;
}

LANE_INLINE uint32_t *entry(const struct matrix *m, size_t row, size_t column)
{
    return m->words + (row / LANES * m->width + column) * EXT_WORDS + row % LANES;
}

LANE_INLINE struct vec_ext get(const struct matrix *m, size_t row, size_t column)
{
    return ve_load(entry(m, row, column), LANES);
}

LANE_INLINE void put(const struct matrix *m, size_t row, size_t column, struct vec_ext value)
{
    ve_store(entry(m, row, column), LANES, value);
}

static struct prv_ext to_mont(struct prv_ext a)
{
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        a.c[i].v = td_kb_to_mont(a.c[i]);
    return a;
}

static struct vec_ext spread(struct prv_ext a)
{
    a = to_mont(a);
    return ve_set(&a);
}

/* The sum of the first lanes of a vector, no longer in Montgomery form. */
static struct prv_ext sum_of_lanes(struct vec_ext a, size_t count)
{
    uint32_t words[PRV_EXT_DEGREE][LANES];
    struct prv_ext sum = {{{0}}};
    ve_store(words[0], LANES, a);
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++) {
        for (size_t k = 0; k < count && k < LANES; k++)
            sum.c[i] = td_kb_add(sum.c[i], td_kb_from_mont(words[i][k]));
    }
    return sum;
}

LANE_INLINE struct vec_ext scaled(struct vec_ext a, vec s)
{
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        a.c[i] = v_mul(a.c[i], s);
    return a;
}

/* One column: eq(point, x) for every x. */
static struct matrix eq_new(const struct prv_ext *point, uint32_t variables, struct td_arena *arena)
{
    const struct matrix eq = matrix_new(arena, (size_t)1 << variables, 1);
    struct prv_ext first[LANES] = {to_mont(prv_ext_of_u32(1))};
    size_t have = 1;

    for (; variables > 0 && have < LANES; variables--, have *= 2) {
        for (size_t k = 0; k < have; k++) {
            first[have + k] = prv_ext_mul(first[k], point[variables - 1]);
            first[k] = prv_ext_sub(first[k], first[have + k]);
        }
    }
    for (size_t k = 0; k < EXT_WORDS; k++)
        eq.words[k] = first[k % LANES].c[k / LANES].v;
    for (; variables > 0; variables--, have *= 2) {
        const struct vec_ext w = spread(point[variables - 1]);
        for (size_t k = 0; k < have; k += LANES) {
            const struct vec_ext high = ve_mul(get(&eq, k, 0), w);
            put(&eq, have + k, 0, high);
            put(&eq, k, 0, ve_sub(get(&eq, k, 0), high));
        }
    }
    return eq;
}

/* ---- sumcheck */

/* A polynomial in the columns; it reads column i from frame[places[i]]. */
struct summand {
    struct vec_ext (*at)(const struct summand *self);
    uint32_t degree;
    struct vec_ext *frame;
    const uint16_t *places;
    const struct air_chip *chip;
    const struct prv_ext *powers; /* Montgomery forms: of alpha, one for each constraint */
    struct vec_ext lambda;
};

/* sums[i] += weight f(the line through both rows, at 0, 2, 3 ..) */
static void add_pair(struct vec_ext *sums, const struct summand *f, const struct matrix *m,
                     size_t low, size_t high, struct vec_ext weight)
{
    for (uint32_t i = 0; i < f->degree; i++) {
        for (uint32_t c = 0; c < m->width; c++) {
            struct vec_ext *to = &f->frame[f->places[c]], a = get(m, low, c);
            if (i > 0) {
                const struct vec_ext b = get(m, high, c);
                a = ve_add(i == 1 ? b : *to, ve_sub(b, a));
            }
            *to = a;
        }
        sums[i] = ve_add(sums[i], ve_mul(weight, f->at(f)));
    }
}

/* Bind all variables of the sum of eq(point, x) f(x); `point` becomes the challenges, and row 0 the
 * columns' values there. */
static void sumcheck(struct ml_channel *c, const struct summand *f, const struct matrix *m,
                     struct prv_ext *point, uint32_t variables, struct td_arena *arena)
{
    const struct matrix eq = eq_new(point + 1, variables > 0 ? variables - 1 : 0, arena);
    for (uint32_t j = 0; j < variables; j++) {
        const size_t half = (size_t)1 << (variables - 1 - j);
        struct vec_ext sums[ML_DEGREE_MAX];
        struct prv_ext sent[ML_DEGREE_MAX];

        memset(sums, 0, sizeof sums);
        for (size_t k = 0; k < half; k += LANES)
            add_pair(sums, f, m, k, half + k, get(&eq, k, 0));
        for (uint32_t i = 0; i < f->degree; i++)
            sent[i] = sum_of_lanes(sums[i], half);
        ml_send(c, sent, f->degree);
        point[j] = ml_draw(c);

        const struct vec_ext r = spread(point[j]);
        for (size_t k = 0; k < half; k += LANES) {
            for (uint32_t i = 0; i < m->width; i++) {
                const struct vec_ext a = get(m, k, i);
                put(m, k, i, ve_add(a, ve_mul(ve_sub(get(m, half + k, i), a), r)));
            }
        }
        for (size_t k = 0; k < half / 2; k += LANES)
            put(&eq, k, 0, ve_add(get(&eq, k, 0), get(&eq, half / 2 + k, 0)));
    }
}

static struct prv_ext *first_row(const struct matrix *m, struct td_arena *arena)
{
    struct prv_ext *values = ml_room(arena, m->width, sizeof *values);
    for (uint32_t i = 0; i < m->width; i++)
        values[i] = sum_of_lanes(get(m, 0, i), 1);
    return values;
}

/* ---- buses.  A level has four columns for each interaction: the numerators p0 and p1 and the
 * denominators q0 and q1 of the lower and the upper half of its fractions. */

enum { P0, P1, Q0, Q1, PARTS };

static void fill_leaves(const struct matrix *leaves, const struct ml_table *t,
                        struct td_arena *arena)
{
    const struct air_chip *chip = t->rows.chip;
    const uint32_t half = UINT32_C(1) << (t->rows.log_rows - 1);
    uint32_t *said = ml_room(arena, (size_t)air_said_count(chip) * SAID_ROWS, sizeof *said);
    uint32_t weights[AIR_TUPLE_MAX][PRV_EXT_DEGREE], sums[PRV_EXT_DEGREE * SAID_ROWS];
    struct prv_ext power = to_mont(to_mont(prv_ext_neg(t->rows.gamma)));

    for (uint32_t k = 0; k < AIR_TUPLE_MAX; k++, power = prv_ext_mul(power, t->rows.gamma))
        memcpy(weights[k], power.c, sizeof weights[k]);
    for (uint32_t first = 0; first < 2 * half; first += SAID_ROWS) {
        const uint32_t *at = said, *tuple[AIR_TUPLE_MAX];
        air_rows_says(&t->rows, first, SAID_ROWS, said);
        for (uint32_t i = 0; i < chip->interaction_count; i++) {
            const struct air_interaction *say = &chip->interactions[i];
            const struct vec_ext start =
                spread(prv_ext_sub(t->rows.bus_base, prv_ext_of_u32(say->bus)));
            for (size_t k = 0; k < say->length; k++)
                tuple[k] = at + (k + 1) * SAID_ROWS;
            memset(sums, 0, sizeof sums);
            prv_mix_columns(sums, SAID_ROWS, tuple, 0, weights[0], say->length, SAID_ROWS);
            for (uint32_t k = 0; k < SAID_ROWS; k += LANES) {
                const uint32_t row = (first + k) % half, side = PARTS * i + (first + k) / half;
                const struct vec_ext m = {{v_scale(v_load(at + k), v_set(TD_KB_MONT_R2))}};
                put(leaves, row, side + P0, m);
                put(leaves, row, side + Q0, ve_add(start, ve_load(sums + k, SAID_ROWS)));
            }
            at += ((size_t)1 + say->length) * SAID_ROWS;
        }
    }
}

static void add_fractions(const struct matrix *to, const struct matrix *from, size_t half)
{
    for (size_t side = 0; side < 2; side++) {
        for (size_t k = 0; k < half; k += LANES) {
            for (size_t i = 0, row = side * half + k; i < to->width; i += PARTS) {
                const struct vec_ext q0 = get(from, row, i + Q0), q1 = get(from, row, i + Q1);
                put(to, k, i + P0 + side,
                    ve_add(ve_mul(get(from, row, i + P0), q1), ve_mul(get(from, row, i + P1), q0)));
                put(to, k, i + Q0 + side, ve_mul(q0, q1));
            }
        }
    }
}

/* p0 q1 + p1 q0 + mu q0 q1, with p1 + mu q1 in the place of p1; by powers of lambda. */
static struct vec_ext fractions_at(const struct summand *f)
{
    const struct vec_ext *x = f->frame;
    struct vec_ext sum = {0};
    for (uint32_t i = 0; i < f->chip->interaction_count; i++, x += PARTS)
        sum = ve_add(ve_mul(sum, f->lambda), ve_add(ve_mul(x[P0], x[Q1]), ve_mul(x[P1], x[Q0])));
    return sum;
}

static void prove_level(struct ml_channel *c, struct summand *f, const struct matrix *m,
                        struct prv_ext *point, uint32_t level, struct td_arena *arena)
{
    f->lambda = spread(ml_draw(c));
    const struct prv_ext mu = ml_draw(c);
    const struct vec_ext by = spread(mu);

    for (size_t k = 0; k < (size_t)1 << level; k += LANES) {
        for (size_t i = 0; i < m->width; i += PARTS)
            put(m, k, i + P1, ve_add(get(m, k, i + P1), ve_mul(get(m, k, i + Q1), by)));
    }
    sumcheck(c, f, m, point, level, arena);
    struct prv_ext *children = first_row(m, arena);
    for (size_t i = 0; i < m->width; i += PARTS)
        children[i + P1] = prv_ext_sub(children[i + P1], prv_ext_mul(mu, children[i + Q1]));
    ml_send(c, children, m->width);
    memmove(point + 1, point, level * sizeof *point);
    point[0] = ml_draw(c);
}

static void send_columns_at(struct ml_channel *c, const struct ml_table *t,
                            const struct prv_ext *point, struct td_arena *arena)
{
    const size_t rows = (size_t)1 << t->rows.log_rows, chunk = rows < 2048 ? rows : 2048;
    const struct matrix eq = eq_new(point, t->rows.log_rows, arena);
    struct prv_ext *values = ml_room(arena, t->width, sizeof *values);
    uint32_t *weights = ml_room(arena, PRV_EXT_DEGREE * chunk, sizeof *weights);

    memset(values, 0, t->width * sizeof *values);
    for (size_t first = 0; first < rows; first += chunk) {
        for (size_t k = 0; k < chunk; k += LANES)
            ve_store(weights + k, chunk, get(&eq, first + k, 0));
        for (uint32_t i = 0; i < t->width; i++)
            prv_dot_columns(&values[i], t->columns[i] + first, 0, 1, weights, chunk,
                            (uint32_t)chunk);
    }
    ml_send(c, values, t->width);
}

void ml_prove_buses(struct ml_channel *c, const struct ml_table *t, struct td_arena *arena)
{
    const struct td_arena_mark mark = td_arena_mark(arena);
    const uint32_t log_rows = t->rows.log_rows, width = PARTS * t->rows.chip->interaction_count;
    uint16_t *places = ml_room(arena, width, sizeof *places);
    struct summand f = {.at = fractions_at,
                        .degree = 2,
                        .frame = ml_room(arena, width, sizeof *f.frame),
                        .places = places,
                        .chip = t->rows.chip};
    struct prv_ext point[ML_LOG_ROWS_MAX + 1];
    struct matrix levels[ML_LOG_ROWS_MAX];

    for (uint32_t i = 0; i < width; i++)
        places[i] = (uint16_t)i;
    for (uint32_t level = log_rows; level-- > 0;) {
        levels[level] = matrix_new(arena, (size_t)1 << level, width);
        if (level + 1 == log_rows)
            fill_leaves(&levels[level], t, arena);
        else
            add_fractions(&levels[level], &levels[level + 1], (size_t)1 << level);
    }
    for (uint32_t level = 0; level < log_rows; level++)
        prove_level(c, &f, &levels[level], point, level, arena);
    send_columns_at(c, t, point, arena);
    td_arena_rewind(arena, mark);
}

/* ---- constraints */

LANE_INLINE bool is_constant(const struct air_frame *f, uint32_t place)
{
    return place < f->fixed || (place >= f->publics && place < f->selector);
}

static struct vec_ext constraints_at(const struct summand *f)
{
    const struct air_frame *layout = &f->chip->frame;
    const struct air_op *op = f->chip->asserts.ops;
    struct vec_ext *x = f->frame, sum = {0};

    for (uint32_t done = 0; done < f->chip->own_constraints; op++) {
        if (op->code == AIR_ADD)
            x[op->to] = ve_add(x[op->a], x[op->b]);
        else if (op->code == AIR_SUB)
            x[op->to] = ve_sub(x[op->a], x[op->b]);
        else if (op->code == AIR_ZERO)
            sum = ve_add(sum, ve_mul(x[op->a], ve_set(&f->powers[done++])));
        else if (is_constant(layout, op->a))
            x[op->to] = scaled(x[op->b], x[op->a].c[0]);
        else if (is_constant(layout, op->b))
            x[op->to] = scaled(x[op->a], x[op->b].c[0]);
        else
            x[op->to] = ve_mul(x[op->a], x[op->b]);
    }
    return sum;
}

/* In the first round all values lie in the base field; an element of the frame holds BASE_VECTORS
 * vectors of them. */
static void base_constraints_at(struct vec_ext out[BASE_VECTORS], const struct summand *f)
{
    const struct air_op *op = f->chip->asserts.ops;
    struct wide_ext sums[BASE_VECTORS];
    struct vec_ext *x = f->frame;

    memset(sums, 0, sizeof sums);
    for (uint32_t done = 0; done < f->chip->own_constraints; op++) {
        const vec *a = x[op->a].c, *b = x[op->b].c;
        for (unsigned v = 0; v < BASE_VECTORS && op->code != AIR_ZERO; v++)
            x[op->to].c[v] = op->code == AIR_ADD   ? v_add(a[v], b[v])
                             : op->code == AIR_SUB ? v_sub(a[v], b[v])
                                                   : v_mul(a[v], b[v]);
        if (op->code != AIR_ZERO)
            continue;
        for (unsigned v = 0; v < BASE_VECTORS; v++) {
            for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
                sums[v].c[i] =
                    w_fold(w_add(sums[v].c[i], w_scale(a[v], v_set(f->powers[done].c[i].v))));
        }
        done++;
    }
    for (unsigned v = 0; v < BASE_VECTORS; v++)
        out[v] = we_reduce(sums[v]);
}

/* The constants and public values, in the first `vectors` of each element. */
static void set_constants(const struct summand *f, const struct ml_table *t, unsigned vectors)
{
    const struct air_chip *chip = f->chip;
    for (unsigned v = 0; v < PRV_EXT_DEGREE; v++) {
        for (uint32_t i = 0; i < chip->constant_count; i++)
            f->frame[chip->frame.constant + i].c[v] =
                v_set(v < vectors ? td_kb_to_mont(chip->constants[i]) : 0);
        for (uint32_t i = 0; i < chip->public_count; i++)
            f->frame[chip->frame.publics + i].c[v] =
                v_set(v < vectors ? td_kb_to_mont(t->rows.publics[i]) : 0);
    }
}

/* The constraints hold on the rows, so g(0) = 0 needs no work. */
static void send_first_round(struct ml_channel *c, const struct summand *f,
                             const struct ml_table *t, const struct matrix *eq,
                             struct td_arena *arena)
{
    const size_t half = (size_t)1 << (t->rows.log_rows - 1);
    vec *steps = ml_room(arena, (size_t)t->width * BASE_VECTORS, sizeof *steps);
    const vec square = v_set(TD_KB_MONT_R2);
    struct vec_ext sums[ML_DEGREE_MAX], values[BASE_VECTORS];
    struct prv_ext sent[ML_DEGREE_MAX];

    memset(sums, 0, sizeof sums);
    for (size_t first = 0; first < half; first += (size_t)BASE_VECTORS * LANES) {
        for (size_t k = 0; k < (size_t)t->width * BASE_VECTORS; k++) {
            const uint32_t *low = t->columns[k / BASE_VECTORS] + first + k % BASE_VECTORS * LANES;
            const vec high = v_scale(v_load(low + half), square);
            steps[k] = v_sub(high, v_scale(v_load(low), square));
            f->frame[t->places[k / BASE_VECTORS]].c[k % BASE_VECTORS] = high;
        }
        for (uint32_t i = 1; i < f->degree; i++) {
            for (size_t k = 0; k < (size_t)t->width * BASE_VECTORS; k++) {
                vec *x = &f->frame[t->places[k / BASE_VECTORS]].c[k % BASE_VECTORS];
                *x = v_add(*x, steps[k]);
            }
            base_constraints_at(values, f);
            for (size_t v = 0; v < BASE_VECTORS; v++)
                sums[i] = ve_add(sums[i], ve_mul(values[v], get(eq, first + v * LANES, 0)));
        }
    }
    for (uint32_t i = 0; i < f->degree; i++)
        sent[i] = sum_of_lanes(sums[i], half);
    ml_send(c, sent, f->degree);
}

static struct matrix fold_columns(const struct ml_table *t, struct prv_ext r,
                                  struct td_arena *arena)
{
    const size_t half = (size_t)1 << (t->rows.log_rows - 1), run = (size_t)BASE_VECTORS * LANES;
    const struct matrix m = matrix_new(arena, half, t->width);
    const struct vec_ext by = spread(to_mont(r));

    for (size_t first = 0; first < half; first += run) {
        for (uint32_t i = 0; i < t->width; i++) {
            for (size_t k = first; k < first + run; k += LANES) {
                const vec low = v_load(t->columns[i] + k);
                struct vec_ext x = scaled(by, v_sub(v_load(t->columns[i] + half + k), low));
                x.c[0] = v_add(x.c[0], v_scale(low, v_set(TD_KB_MONT_R2)));
                put(&m, k, i, x);
            }
        }
    }
    return m;
}

void ml_prove_constraints(struct ml_channel *c, const struct ml_table *t, struct td_arena *arena)
{
    const struct td_arena_mark mark = td_arena_mark(arena);
    const struct air_chip *chip = t->rows.chip;
    const struct prv_ext alpha = ml_draw(c);
    struct prv_ext *powers = ml_room(arena, chip->own_constraints, sizeof *powers);
    struct prv_ext point[ML_LOG_ROWS_MAX], power = to_mont(prv_ext_of_u32(1));
    const struct summand f = {.at = constraints_at,
                              .degree = t->degree,
                              .frame = ml_room(arena, chip->frame.size, sizeof *f.frame),
                              .places = t->places,
                              .chip = chip,
                              .powers = powers};

    for (uint32_t i = chip->own_constraints; i-- > 0; power = prv_ext_mul(power, alpha))
        powers[i] = power;
    for (uint32_t j = 0; j < t->rows.log_rows; j++)
        point[j] = ml_draw(c);
    const struct matrix eq = eq_new(point + 1, t->rows.log_rows - 1, arena);
    set_constants(&f, t, BASE_VECTORS);
    send_first_round(c, &f, t, &eq, arena);
    const struct matrix m = fold_columns(t, ml_draw(c), arena);
    set_constants(&f, t, 1);
    sumcheck(c, &f, &m, point + 1, t->rows.log_rows - 1, arena);
    ml_send(c, first_row(&m, arena), t->width);
    td_arena_rewind(arena, mark);
}
