#include <string.h>

#include "tests/bench/multilinear/protocol.h"

static const struct prv_ext ONE = {{{1}}};

/* ---- sumcheck */

/* The polynomial with the values g[0 .. degree] at 0 .. degree, at r. */
static struct prv_ext interpolate(const struct prv_ext *g, uint32_t degree, struct prv_ext r)
{
    struct prv_ext sum = {{{0}}};
    for (uint32_t i = 0; i <= degree; i++) {
        struct prv_ext term = g[i];
        for (uint32_t j = 0; j <= degree; j++) {
            if (j == i)
                continue;
            term = prv_ext_mul(term, prv_ext_sub(r, prv_ext_of_u32(j)));
            term = prv_ext_scale(term, td_kb_inv((struct td_kb){.v = td_kb_raw_sub(i, j)}));
        }
        sum = prv_ext_add(sum, term);
    }
    return sum;
}

/* From a claim of the sum of eq(point, x) f(x) to a claim of f at the new point. */
static struct prv_ext reduce(struct ml_channel *c, struct prv_ext claim, struct prv_ext *point,
                             uint32_t variables, uint32_t degree)
{
    for (struct prv_ext *w = point; w < point + variables; w++) {
        const struct prv_ext *sent = ml_receive(c, degree);
        struct prv_ext g[ML_DEGREE_MAX + 1] = {sent[0]};
        memcpy(g + 2, sent + 1, (degree - 1) * sizeof *g);
        g[1] = prv_ext_add(g[0], prv_ext_mul(prv_ext_sub(claim, g[0]), prv_ext_inv(*w)));
        *w = ml_draw(c);
        claim = interpolate(g, degree, *w);
    }
    return claim;
}

/* ---- columns at a point */

/* Stands in for the opening of a commitment. */
static bool columns_have(const struct ml_table *t, const struct prv_ext *values,
                         const struct prv_ext *point, struct td_arena *arena)
{
    const uint32_t rows = UINT32_C(1) << t->rows.log_rows;
    struct prv_ext *eq = ml_room(arena, rows, sizeof *eq);

    eq[0] = ONE;
    for (uint32_t have = 1, j = t->rows.log_rows; j-- > 0; have *= 2) {
        for (uint32_t k = 0; k < have; k++) {
            eq[have + k] = prv_ext_mul(eq[k], point[j]);
            eq[k] = prv_ext_sub(eq[k], eq[have + k]);
        }
    }
    for (uint32_t i = 0; i < t->width; i++) {
        struct prv_ext value;
        prv_ext_value(&value, (const struct td_kb *)t->columns[i], eq, rows);
        if (!prv_ext_eq(value, values[i]))
            return false;
    }
    return true;
}

/* The first `count` results of one of the chip's programs. */
static const struct prv_ext *results_at(const struct ml_table *t, const struct air_op *op,
                                        uint32_t count, const struct prv_ext *values,
                                        struct td_arena *arena)
{
    const struct air_chip *chip = t->rows.chip;
    struct prv_ext *frame = ml_room(arena, chip->frame.size, sizeof *frame);
    struct prv_ext *results = ml_room(arena, count, sizeof *results);

    for (uint32_t i = 0; i < chip->constant_count; i++)
        frame[chip->frame.constant + i] = prv_ext_of(chip->constants[i]);
    for (uint32_t i = 0; i < chip->public_count; i++)
        frame[chip->frame.publics + i] = prv_ext_of(t->rows.publics[i]);
    for (uint32_t i = 0; i < t->width; i++)
        frame[t->places[i]] = values[i];
    for (uint32_t done = 0; done < count; op++) {
        if (op->code == AIR_ADD)
            frame[op->to] = prv_ext_add(frame[op->a], frame[op->b]);
        else if (op->code == AIR_SUB)
            frame[op->to] = prv_ext_sub(frame[op->a], frame[op->b]);
        else if (op->code == AIR_MUL)
            frame[op->to] = prv_ext_mul(frame[op->a], frame[op->b]);
        else
            results[done++] = frame[op->a];
    }
    return results;
}

/* ---- buses */

/* Are these the multiplicities and denominators that the columns' values give? */
static bool leaves_are(const struct ml_table *t, const struct prv_ext *p, const struct prv_ext *q,
                       const struct prv_ext *values, struct td_arena *arena)
{
    const struct air_chip *chip = t->rows.chip;
    const struct prv_ext *said = results_at(t, chip->says.ops, air_said_count(chip), values, arena);

    for (uint32_t i = 0; i < chip->interaction_count; i++) {
        const struct air_interaction *say = &chip->interactions[i];
        struct prv_ext tuple = {{{0}}};
        for (uint32_t k = say->length; k > 0; k--)
            tuple = prv_ext_mul(prv_ext_add(tuple, said[k]), t->rows.gamma);
        tuple = prv_ext_add(tuple, prv_ext_of_u32(say->bus));
        if (!prv_ext_eq(p[i], said[0]) || !prv_ext_eq(q[i], prv_ext_sub(t->rows.bus_base, tuple)))
            return false;
        said += 1u + say->length;
    }
    return true;
}

bool ml_verify_buses(struct ml_channel *c, const struct ml_table *t, struct prv_ext *sum,
                     struct td_arena *arena)
{
    const uint32_t count = t->rows.chip->interaction_count;
    struct prv_ext p[AIR_SAYS_MAX], q[AIR_SAYS_MAX], point[ML_LOG_ROWS_MAX + 1];

    *sum = prv_ext_of_u32(0);
    for (uint32_t level = 0; level < t->rows.log_rows; level++) {
        const struct prv_ext lambda = ml_draw(c), mu = ml_draw(c);
        struct prv_ext claim = {{{0}}}, found = {{{0}}};
        for (uint32_t i = 0; i < count && level > 0; i++)
            claim =
                prv_ext_add(prv_ext_mul(claim, lambda), prv_ext_add(p[i], prv_ext_mul(mu, q[i])));
        claim = reduce(c, claim, point, level, 2);

        const struct prv_ext *children = ml_receive(c, 4 * count), r = ml_draw(c);
        for (uint32_t i = 0; i < count; i++, children += 4) {
            const struct prv_ext p0 = children[0], p1 = children[1];
            const struct prv_ext q0 = children[2], q1 = children[3];
            const struct prv_ext above = prv_ext_add(prv_ext_mul(p0, q1), prv_ext_mul(p1, q0));
            const struct prv_ext below = prv_ext_mul(q0, q1);
            if (level == 0 && prv_ext_is_zero(below))
                return false;
            if (level == 0)
                *sum = prv_ext_add(*sum, prv_ext_mul(above, prv_ext_inv(below)));
            found =
                prv_ext_add(prv_ext_mul(found, lambda), prv_ext_add(above, prv_ext_mul(mu, below)));
            p[i] = ml_between(p0, p1, r);
            q[i] = ml_between(q0, q1, r);
        }
        if (level > 0 && !prv_ext_eq(found, claim))
            return false;
        memmove(point + 1, point, level * sizeof *point);
        point[0] = r;
    }
    const struct prv_ext *values = ml_receive(c, t->width);
    return leaves_are(t, p, q, values, arena) && columns_have(t, values, point, arena);
}

/* ---- constraints */

bool ml_verify_constraints(struct ml_channel *c, const struct ml_table *t, struct td_arena *arena)
{
    const struct air_chip *chip = t->rows.chip;
    const struct prv_ext alpha = ml_draw(c);
    struct prv_ext point[ML_LOG_ROWS_MAX], found = {{{0}}};

    for (uint32_t j = 0; j < t->rows.log_rows; j++)
        point[j] = ml_draw(c);
    const struct prv_ext claim = reduce(c, prv_ext_of_u32(0), point, t->rows.log_rows, t->degree);
    const struct prv_ext *values = ml_receive(c, t->width);
    const struct prv_ext *results =
        results_at(t, chip->asserts.ops, chip->own_constraints, values, arena);
    for (uint32_t i = 0; i < chip->own_constraints; i++)
        found = prv_ext_add(prv_ext_mul(found, alpha), results[i]);
    return prv_ext_eq(found, claim) && columns_have(t, values, point, arena);
}
