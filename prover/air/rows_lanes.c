/* Many rows at once; compiled once for each instruction set and once without.
 *
 *     columns ─▶ program ─┬─▶ own constraints ──────────────▶ weighted sum ─┐
 *                         └─▶ what is said ─▶ denominators ─▶ buses' ───────┴─▶ combined
 *
 * An operation is done for a whole block of rows before the next one, so that interpreting costs
 * little; the block's values stay in the nearest caches.  Own constraints and all that is said lie
 * in F_p; only the buses' constraints need the extension.  Those are the same for every chip
 * (air.h, rule 3), so they are not interpreted.
 *
 * What is said is linear, and is computed on plain words.  For the own constraints the block is
 * turned into Montgomery forms, so that each of their products takes one reduction. */
#include <string.h>

#include "base/core/assert.h"
#include "prover/air/rows_internal.h"
#include "prover/field/lanes_ext.h"

#define BLOCK_ROWS 128u
#define LINE_WORDS 16u
#define KEPT 32u         /* values set aside */
#define COLUMNS_AHEAD 6u /* fetched while one is copied; they share a set of the cache */
/* Room for 16 rows of the widest chip. */
#define WORDS ((AIR_FRAME_MAX + KEPT + PRV_EXT_DEGREE + AIR_SELECTOR_COUNT) * 16u)

struct block {
    const struct air_rows *rows;
    uint32_t pitch; /* rows that fit: BLOCK_ROWS, fewer for very wide chips */
    uint32_t first, count;
    bool montgomery; /* the values are such forms, not plain */
    /* This block's rows of every value in F_p. */
    const uint32_t *at[AIR_FRAME_MAX];
    bool said[AIR_FRAME_MAX];                       /* air_said_columns */
    uint32_t *kept, *flags, *next, *columns, *work; /* `pitch` words for each value */
    _Alignas(64) uint32_t words[WORDS];
};

/* ---- a block's values */

LANE_INLINE void scale(uint32_t *to, const uint32_t *a, uint32_t by, uint32_t count)
{
    vec s = v_set(by);
    for (uint32_t k = 0; k < count; k += LANES)
        v_store(to + k, w_reduce(w_scale(v_load(a + k), s)));
}

LANE_INLINE void copy(uint32_t *to, const uint32_t *from, uint32_t count)
{
    for (uint32_t k = 0; k < count; k += LANES)
        v_store(to + k, v_load(from + k));
}

static uint32_t *spread(struct block *b, uint32_t *to, uint32_t place, struct td_kb value)
{
    const vec word = v_set(b->montgomery ? td_kb_to_mont(value) : value.v);
    for (uint32_t k = 0; k < b->pitch; k += LANES)
        v_store(to + k, word);
    b->at[place] = to;
    return to + b->pitch;
}

/* Constants and public values in one of the two forms; returns where they end. */
static uint32_t *set_constants(struct block *b, bool montgomery)
{
    const struct air_chip *chip = b->rows->chip;
    uint32_t *to = b->words;

    b->montgomery = montgomery;
    for (uint32_t i = 0; i < chip->constant_count; i++)
        to = spread(b, to, chip->frame.constant + i, chip->constants[i]);
    for (uint32_t i = 0; i < chip->public_count; i++)
        to = spread(b, to, chip->frame.publics + i, b->rows->publics[i]);
    return to;
}

static void block_init(struct block *b, const struct air_rows *rows)
{
    const struct air_chip *chip = rows->chip;
    const struct air_frame *f = &chip->frame;
    uint32_t work = (uint32_t)f->size - f->work, next = chip->next_count + PRV_EXT_DEGREE;
    uint32_t columns = (uint32_t)chip->fixed_count + chip->main_count;
    uint32_t values = KEPT + AIR_SELECTOR_COUNT + next + columns + work;

    b->rows = rows;
    air_said_columns(b->said, chip);
    values += (uint32_t)chip->constant_count + chip->public_count;
    b->pitch = BLOCK_ROWS;
    while (values * b->pitch > WORDS)
        b->pitch /= 2;
    b->kept = set_constants(b, false);
    b->flags = b->kept + KEPT * b->pitch;
    b->next = b->flags + AIR_SELECTOR_COUNT * b->pitch;
    b->columns = b->next + next * b->pitch;
    b->work = b->columns + columns * b->pitch;
    for (uint32_t i = 0; i < columns; i++)
        b->at[f->fixed + i] = b->columns + i * b->pitch;
    for (uint32_t i = 0; i < work; i++)
        b->at[f->work + i] = b->work + i * b->pitch;
}

/* A column one row later, in `room` where the table's first row follows its last. */
static const uint32_t *later(const struct block *b, const uint32_t *column, uint32_t *room)
{
    const uint32_t *from = column + b->first + 1;
    if (b->first + b->count < UINT32_C(1) << b->rows->log_rows)
        return from;
    memcpy(room, from, (b->count - 1) * sizeof *room);
    room[b->count - 1] = column[0];
    return room;
}

/* On the table's own rows the selectors are flags. */
static const uint32_t *flags(const struct block *b, enum air_selector selector)
{
    uint32_t *to = b->flags + (uint32_t)selector * b->pitch;
    uint32_t last = (UINT32_C(1) << b->rows->log_rows) - 1;
    for (uint32_t k = 0; k < b->count; k++)
        to[k] = b->first + k == (selector == AIR_FIRST ? 0 : last);
    return to;
}

/* Fixed columns are counted first. */
LANE_INLINE const uint32_t *column_at(const struct air_rows *rows, uint32_t c)
{
    const uint32_t fixed = rows->chip->fixed_count;
    return c < fixed ? rows->fixed + c * rows->stride : rows->main + (c - fixed) * rows->stride;
}

/* Those that are said, plain; or then all, as Montgomery forms.  In place, columns a power of two
 * apart would drive each other out of the caches. */
LANE_INLINE void copy_columns(const struct block *b, bool plain)
{
    const uint32_t count = (uint32_t)b->rows->chip->fixed_count + b->rows->chip->main_count;
    for (uint32_t i = 0; i < count; i++) {
        const uint32_t ahead = i + COLUMNS_AHEAD, *column = column_at(b->rows, i) + b->first;
        uint32_t *to = b->columns + i * b->pitch;
        if (ahead < count && b->said[ahead] == plain) {
            for (uint32_t k = 0; k < b->count; k += LINE_WORDS)
                __builtin_prefetch(column_at(b->rows, ahead) + b->first + k);
        }
        if (!plain)
            scale(to, b->said[i] ? to : column, TD_KB_MONT_R2, b->count);
        else if (b->said[i])
            copy(to, column, b->count);
    }
}

static void block_move(struct block *b, uint32_t first, uint32_t left)
{
    const struct air_rows *rows = b->rows;
    const struct air_chip *chip = rows->chip;
    const struct air_frame *f = &chip->frame;

    b->first = first;
    b->count = left < b->pitch ? left : b->pitch;
    copy_columns(b, true);
    for (uint32_t i = 0; i < AIR_SELECTOR_COUNT; i++)
        b->at[f->selector + i] =
            rows->selectors[i] == NULL ? flags(b, i) : rows->selectors[i] + first;
    for (uint32_t i = 0; i < chip->next_count; i++) {
        uint32_t c = chip->next[i], *room = b->next + i * b->pitch;
        if (c < (uint32_t)chip->fixed_count + chip->main_count)
            b->at[f->next + i] = later(b, column_at(rows, c), room);
    }
}

/* The same on every row. */
static bool is_constant(const struct air_frame *f, uint32_t place)
{
    return place < f->fixed || (place >= f->publics && place < f->selector);
}

static void block_to_montgomery(struct block *b)
{
    const struct air_chip *chip = b->rows->chip;
    const struct air_frame *f = &chip->frame;
    const uint32_t columns = (uint32_t)chip->fixed_count + chip->main_count;

    set_constants(b, true);
    copy_columns(b, false);
    for (uint32_t i = 0; i < AIR_SELECTOR_COUNT; i++) {
        scale(b->flags + i * b->pitch, b->at[f->selector + i], TD_KB_MONT_R2, b->count);
        b->at[f->selector + i] = b->flags + i * b->pitch;
    }
    for (uint32_t i = 0; i < chip->next_count && chip->next[i] < columns; i++) {
        scale(b->next + i * b->pitch, b->at[f->next + i], TD_KB_MONT_R2, b->count);
        b->at[f->next + i] = b->next + i * b->pitch;
    }
}

LANE_INLINE void run(const struct block *b, const struct air_op *op, uint32_t count)
{
    const struct air_frame *f = &b->rows->chip->frame;
    const uint32_t *x = b->at[op->a], *y = b->at[op->b];
    uint32_t *to = b->work + (uint32_t)(op->to - f->work) * b->pitch;

    if (op->code == AIR_ADD) {
        for (uint32_t k = 0; k < count; k += LANES)
            v_store(to + k, v_add(v_load(x + k), v_load(y + k)));
    } else if (op->code == AIR_SUB) {
        for (uint32_t k = 0; k < count; k += LANES)
            v_store(to + k, v_sub(v_load(x + k), v_load(y + k)));
    } else if (b->montgomery) {
        for (uint32_t k = 0; k < count; k += LANES)
            v_store(to + k, v_mul(v_load(x + k), v_load(y + k)));
    } else if (is_constant(f, op->a)) {
        scale(to, y, td_kb_to_mont((struct td_kb){.v = *x}), count);
    } else if (is_constant(f, op->b)) {
        scale(to, x, td_kb_to_mont((struct td_kb){.v = *y}), count);
    } else {
        const vec square = v_set(TD_KB_MONT_R2);
        for (uint32_t k = 0; k < count; k += LANES)
            v_store(to + k, v_mul(v_scale(v_load(x + k), square), v_load(y + k)));
    }
}

/* The value at `place`, safe from later operations: work is used again, so it is copied from there.
 */
static const uint32_t *keep(const struct block *b, uint32_t place, uint32_t slot)
{
    if (place < b->rows->chip->frame.work)
        return b->at[place];
    copy(b->kept + slot * b->pitch, b->at[place], b->count);
    return b->kept + slot * b->pitch;
}

/* ---- weighted sums */

/* to = start + sum of weights[i] at[i]; without a start, to += that.  Weights or values are
 * Montgomery forms; coefficients of `to` lie `pitch` apart. */
LANE_INLINE void weigh(const struct block *b, uint32_t *to, const struct prv_ext *start,
                       const uint32_t *const *at, const struct prv_ext *weights, uint32_t count)
{
    for (uint32_t k = 0; k < b->count; k += LANES) {
        struct wide s[PRV_EXT_DEGREE] = {0};
        for (uint32_t i = 0; i + 1 < count; i += 2) {
            vec x = v_load(at[i] + k), y = v_load(at[i + 1] + k);
            for (unsigned c = 0; c < PRV_EXT_DEGREE; c++) {
                struct wide two = w_add(w_scale(x, v_set(weights[i].c[c].v)),
                                        w_scale(y, v_set(weights[i + 1].c[c].v)));
                s[c] = w_fold(w_add(s[c], two));
            }
        }
        vec z = v_set(0);
        const struct prv_ext *last = weights;
        if (count & 1) {
            z = v_load(at[count - 1] + k);
            last = &weights[count - 1];
        }
        for (unsigned c = 0; c < PRV_EXT_DEGREE; c++) {
            vec sum = w_reduce(w_fold(w_add(s[c], w_scale(z, v_set(last->c[c].v)))));
            uint32_t *at_c = to + c * b->pitch + k;
            v_store(at_c, v_add(sum, start != NULL ? v_set(start->c[c].v) : v_load(at_c)));
        }
    }
}

/* ---- what rows say */

/* A factor times each interaction's denominator a - bus - g t0 - g^2 t1 .., as a weighted sum of
 * those entries that differ from row to row. */
struct speech {
    struct prv_ext start[AIR_SAYS_MAX];
    struct prv_ext weights[AIR_SAYS_MAX * AIR_TUPLE_MAX];
};

/* Where the interpreter is in what is said. */
struct speaker {
    const struct air_op *op;
    const struct prv_ext *weights;
    uint32_t index; /* of the interaction */
};

static struct prv_ext to_mont(struct prv_ext a)
{
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        a.c[i].v = td_kb_to_mont(a.c[i]);
    return a;
}

/* factor: one for each interaction. */
static void speech_init(struct speech *s, const struct block *b, const struct prv_ext *factor)
{
    const struct air_chip *chip = b->rows->chip;
    const struct air_op *op = chip->says.ops;
    struct prv_ext *weight = s->weights;

    for (uint32_t i = 0; i < chip->interaction_count; i++, factor++) {
        struct prv_ext power = prv_ext_neg(*factor);
        struct prv_ext bus = prv_ext_of_u32(chip->interactions[i].bus);
        s->start[i] = prv_ext_mul(*factor, prv_ext_sub(b->rows->bus_base, bus));
        for (uint32_t out = 0; out <= chip->interactions[i].length; op++) {
            if (op->code != AIR_OUT || out++ == 0)
                continue;
            power = prv_ext_mul(power, b->rows->gamma);
            if (is_constant(&chip->frame, op->a))
                s->start[i] = prv_ext_add(s->start[i],
                                          prv_ext_scale(power, (struct td_kb){.v = *b->at[op->a]}));
            else
                *weight++ = to_mont(power);
        }
    }
}

/* The next interaction: fills its denominator and returns its multiplicity. */
static const uint32_t *speak(const struct block *b, const struct speech *s, struct speaker *at,
                             uint32_t *denominator)
{
    const struct air_chip *chip = b->rows->chip;
    const uint32_t *values[1 + AIR_TUPLE_MAX];
    uint32_t count = 0, length = chip->interactions[at->index].length;

    for (uint32_t out = 0; out <= length; at->op++) {
        if (at->op->code != AIR_OUT) {
            run(b, at->op, b->count);
            continue;
        }
        /* Multiplicities of two interactions are wanted together. */
        if (out == 0)
            values[count++] = keep(b, at->op->a, at->index % 2);
        else if (!is_constant(&chip->frame, at->op->a)) {
            values[count] = keep(b, at->op->a, 1 + count);
            count++;
        }
        out++;
    }
    weigh(b, denominator, &s->start[at->index], values + 1, at->weights, count - 1);
    at->weights += count - 1;
    at->index++;
    return values[0];
}

static void says(const struct air_rows *rows, uint32_t first, uint32_t count, uint32_t *out)
{
    const struct air_program *says = &rows->chip->says;
    struct block b;

    block_init(&b, rows);
    for (uint32_t done = 0; done < count; done += b.count) {
        uint32_t *to = out + done;
        block_move(&b, first + done, count - done);
        for (const struct air_op *op = says->ops; op < says->ops + says->count; op++) {
            if (op->code != AIR_OUT) {
                run(&b, op, b.count);
                continue;
            }
            memcpy(to, b.at[op->a], b.count * sizeof *to);
            to += count;
        }
    }
}

/* ---- constraints */

static void combine_own(const struct block *b, const struct prv_ext *powers, uint32_t *total)
{
    const struct air_chip *chip = b->rows->chip;
    const struct air_op *op = chip->asserts.ops;
    const uint32_t *values[KEPT];

    for (uint32_t done = 0, count = 0; done < chip->own_constraints; op++) {
        if (op->code != AIR_ZERO) {
            /* The widest chips have the most operations; with a known count their loops unroll. */
            if (b->count == BLOCK_ROWS / 2)
                run(b, op, BLOCK_ROWS / 2);
            else
                run(b, op, b->count);
            continue;
        }
        values[count] = keep(b, op->a, count);
        if (++count == KEPT || done + count == chip->own_constraints) {
            weigh(b, total, NULL, values, powers + done, count);
            done += count;
            count = 0;
        }
    }
}

/* power (h d1 d2 - m1 d2 - m2 d1), from a = -power d1 and b = -d2. */
LANE_INLINE struct vec_ext pair(struct vec_ext h, struct vec_ext a, struct vec_ext b,
                                struct vec_ext power, vec m1, vec m2)
{
    struct vec_ext left = we_reduce(we_add_scaled(we_mul(h, a), power, m1));
    return we_reduce(we_add_scaled(we_mul(left, b), a, m2));
}

/* Coefficients of h lie `pitch` apart; it may be `step` itself. */
static void combine_pair(const struct block *b, const uint32_t *h, size_t pitch,
                         const struct prv_ext *power, const uint32_t *const m[2],
                         const uint32_t *const d[2], uint32_t *step, uint32_t *total)
{
    const struct vec_ext by = ve_set(power);
    for (uint32_t k = 0; k < b->count; k += LANES) {
        struct vec_ext x = ve_load(h + k, pitch), sum = ve_load(total + k, b->pitch);
        struct vec_ext d0 = ve_load(d[0] + k, b->pitch);
        ve_store(step + k, b->pitch, ve_sub(ve_load(step + k, b->pitch), x));
        if (m[1] == NULL) {
            x = we_reduce(we_add_scaled(we_mul(x, d0), by, v_load(m[0] + k)));
            ve_store(total + k, b->pitch, ve_sub(sum, x));
            continue;
        }
        x = pair(x, d0, ve_load(d[1] + k, b->pitch), by, v_load(m[0] + k), v_load(m[1] + k));
        ve_store(total + k, b->pitch, ve_add(sum, x));
    }
}

/* Of a bus column, while its denominators are computed. */
static void fetch(const struct block *b, const uint32_t *column)
{
    for (unsigned c = 0; c < PRV_EXT_DEGREE; c++) {
        for (uint32_t k = 0; k < b->count; k += LINE_WORDS)
            __builtin_prefetch(column + c * b->rows->stride + k);
    }
}

/* phi(next) - phi + S / rows, which is the last h once the others are taken off. */
static void start_step(const struct block *b, const uint32_t *phi, uint32_t *step)
{
    uint32_t *room = b->next + b->rows->chip->next_count * b->pitch;
    for (unsigned c = 0; c < PRV_EXT_DEGREE; c++, phi += b->rows->stride, step += b->pitch) {
        const uint32_t *next = later(b, phi, room);
        vec share = v_set(b->rows->share.c[c].v);
        for (uint32_t k = 0; k < b->count; k += LANES)
            v_store(step + k, v_add(v_sub(v_load(next + k), v_load(phi + b->first + k)), share));
    }
}

static void combine_buses(const struct block *b, const struct speech *speech,
                          const struct prv_ext *powers, uint32_t *total)
{
    const struct air_rows *rows = b->rows;
    uint32_t says = rows->chip->interaction_count, pairs = (says + 1) / 2;
    struct speaker at = {rows->chip->says.ops, speech->weights, 0};
    _Alignas(64) uint32_t d1[PRV_EXT_DEGREE * BLOCK_ROWS], d2[PRV_EXT_DEGREE * BLOCK_ROWS];
    _Alignas(64) uint32_t step[PRV_EXT_DEGREE * BLOCK_ROWS];
    const uint32_t *const d[2] = {d1, d2};

    if (says == 0)
        return;
    start_step(b, rows->bus + PRV_EXT_DEGREE * (pairs - 1) * rows->stride, step);
    for (uint32_t j = 0; j < pairs; j++) {
        const uint32_t *h = rows->bus + PRV_EXT_DEGREE * j * rows->stride + b->first;
        fetch(b, h);
        const uint32_t *m[2] = {speak(b, speech, &at, d1), NULL};
        if (at.index < says)
            m[1] = speak(b, speech, &at, d2);
        if (j + 1 < pairs)
            combine_pair(b, h, rows->stride, &powers[j], m, d, step, total);
        else
            combine_pair(b, step, b->pitch, &powers[j], m, d, step, total);
    }
}

static void combine(const struct air_rows *rows, struct prv_ext alpha, uint32_t first,
                    uint32_t count, uint32_t *const out[PRV_EXT_DEGREE])
{
    const struct air_chip *chip = rows->chip;
    const struct prv_ext one = to_mont(prv_ext_of_u32(1));
    struct prv_ext powers[AIR_ASSERTS_MAX], factors[AIR_SAYS_MAX], power = prv_ext_of_u32(1);
    struct speech speech;
    struct block b;

    /* The last constraint has power 0.  Those of the buses are Montgomery forms. */
    for (uint32_t i = chip->constraint_count; i-- > 0; power = prv_ext_mul(power, alpha))
        powers[i] = i < chip->own_constraints ? power : to_mont(power);
    for (uint32_t i = 0; i < chip->interaction_count; i++)
        factors[i] = prv_ext_neg(i % 2 == 0 ? powers[chip->own_constraints + i / 2] : one);
    block_init(&b, rows);
    speech_init(&speech, &b, factors);
    for (uint32_t done = 0; done < count; done += b.count) {
        _Alignas(64) uint32_t total[PRV_EXT_DEGREE * BLOCK_ROWS] = {0};
        block_move(&b, first + done, count - done);
        combine_buses(&b, &speech, powers + chip->own_constraints, total);
        block_to_montgomery(&b);
        combine_own(&b, powers, total);
        set_constants(&b, false);
        for (unsigned c = 0; c < PRV_EXT_DEGREE; c++)
            memcpy(out[c] + done, total + c * b.pitch, b.count * sizeof *total);
    }
}

/* ---- bus columns */

/* One vector of a pair's common denominators, and the product of all before it. */
struct fraction {
    uint32_t d[PRV_EXT_DEGREE * LANES], before[PRV_EXT_DEGREE * LANES];
};

/* Fractions that share an inversion, in vectors; a block of the widest chip has the most. */
#define SHARING (8192u / LANES)
#define FRACTIONS (BLOCK_ROWS * AIR_SAYS_MAX / 2 / LANES)

static struct vec_ext invert(struct vec_ext a)
{
    uint32_t words[PRV_EXT_DEGREE][LANES];
    struct prv_ext lanes[LANES], scratch[LANES];
    ve_store(words[0], LANES, a);
    for (unsigned i = 0; i < LANES; i++) {
        for (unsigned c = 0; c < PRV_EXT_DEGREE; c++)
            lanes[i].c[c] = td_kb_from_mont(words[c][i]);
    }
    prv_ext_inv_many(lanes, LANES, scratch);
    for (unsigned i = 0; i < LANES; i++) {
        for (unsigned c = 0; c < PRV_EXT_DEGREE; c++)
            words[c][i] = td_kb_to_mont(lanes[i].c[c]);
    }
    return ve_load(words[0], LANES);
}

/* Numerators into the bus columns, denominators into `to`.  Returns the product of all. */
static struct vec_ext fill_block(const struct block *b, const struct speech *speech, uint32_t *bus,
                                 struct fraction *to, struct vec_ext product)
{
    const struct air_rows *rows = b->rows;
    uint32_t says = rows->chip->interaction_count;
    struct speaker at = {rows->chip->says.ops, speech->weights, 0};
    _Alignas(64) uint32_t d1[PRV_EXT_DEGREE * BLOCK_ROWS], d2[PRV_EXT_DEGREE * BLOCK_ROWS];

    for (uint32_t *h = bus + b->first; at.index < says; h += PRV_EXT_DEGREE * rows->stride) {
        fetch(b, h);
        const uint32_t *m1 = speak(b, speech, &at, d1), *m2 = NULL;
        if (at.index < says)
            m2 = speak(b, speech, &at, d2);
        for (uint32_t k = 0; k < b->count; k += LANES, to++) {
            struct vec_ext d = ve_load(d1 + k, b->pitch), numerator = {{v_load(m1 + k)}};
            if (m2 != NULL) {
                struct vec_ext e = ve_load(d2 + k, b->pitch);
                struct wide_ext sum = {0};
                sum = we_add_scaled(we_add_scaled(sum, e, v_load(m1 + k)), d, v_load(m2 + k));
                numerator = we_reduce(sum);
                d = ve_mul(d, e);
            }
            ve_store(h + k, rows->stride, numerator);
            ve_store(to->before, LANES, product);
            ve_store(to->d, LANES, d);
            product = ve_mul(product, d);
        }
    }
    return product;
}

/* Backwards through the same fractions, which end at `end`.  Returns what inverts those before. */
static struct vec_ext divide_block(const struct air_rows *rows, uint32_t first, uint32_t count,
                                   uint32_t *bus, const struct fraction *end,
                                   struct vec_ext inverse)
{
    uint32_t pairs = (rows->chip->interaction_count + 1u) / 2;
    uint32_t *phi = bus + PRV_EXT_DEGREE * (pairs - 1) * rows->stride + first;

    for (uint32_t j = pairs; j-- > 0;) {
        uint32_t *h = bus + PRV_EXT_DEGREE * j * rows->stride + first;
        for (uint32_t k = count; k > 0;) {
            k -= LANES;
            end--;
            struct vec_ext one = ve_mul(inverse, ve_load(end->before, LANES));
            struct vec_ext x = ve_mul(ve_load(h + k, rows->stride), one);
            ve_store(h + k, rows->stride, x);
            if (j + 1 < pairs)
                x = ve_add(x, ve_load(phi + k, rows->stride));
            ve_store(phi + k, rows->stride, x);
            inverse = ve_mul(inverse, ve_load(end->d, LANES));
        }
    }
    return inverse;
}

static void fill(const struct air_rows *rows, uint32_t first, uint32_t count, uint32_t *bus)
{
    const struct prv_ext one = to_mont(prv_ext_of_u32(1));
    struct prv_ext factors[AIR_SAYS_MAX];
    _Alignas(64) struct fraction fractions[FRACTIONS];
    struct speech speech;
    struct block b;

    for (uint32_t i = 0; i < rows->chip->interaction_count; i++)
        factors[i] = one;
    block_init(&b, rows);
    speech_init(&speech, &b, factors);
    uint32_t pairs = (rows->chip->interaction_count + 1u) / 2;
    uint32_t batch = SHARING * LANES / pairs / b.pitch * b.pitch;
    if (batch == 0)
        batch = b.pitch;
    for (; count > 0; first += batch, count -= batch) {
        struct vec_ext product = ve_set(&one);
        batch = count < batch ? count : batch;
        for (uint32_t done = 0; done < batch; done += b.count) {
            block_move(&b, first + done, batch - done);
            product = fill_block(&b, &speech, bus, fractions + done * pairs / LANES, product);
        }
        product = invert(product);
        for (uint32_t left = batch; left > 0;) {
            uint32_t rest = left % b.pitch == 0 ? b.pitch : left % b.pitch;
            product = divide_block(rows, first + left - rest, rest, bus,
                                   fractions + left * pairs / LANES, product);
            left -= rest;
        }
    }
}

const struct air_kernels LANE_NAME(air_kernels) = {combine, says, fill};
