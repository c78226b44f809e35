/* Openings at z and g z, and the deep quotients that prove them.
 *
 * With the weights of fold.h for the columns opened at z, and for those opened at g z:
 *     D = (A - A(z)) / (X - z) + (B - B(g z)) / (X - g z)       A, B = weighted sums of columns */
#include "base/core/assert.h"
#include "prover/field/sums.h"
#include "prover/stark/prove_internal.h"

#define CHUNK_ROWS 2048u /* of one task: their weights fit the first-level cache */
#define MIX_COLUMNS                                                                                \
    8u /* read side by side: a power of two apart, they share the ways of one set                  \
        */

static uint32_t chunks_of(uint32_t log_rows)
{
    return ((UINT32_C(1) << log_rows) + CHUNK_ROWS - 1) / CHUNK_ROWS;
}

static uint32_t chunk_rows(uint32_t log_rows)
{
    uint32_t rows = UINT32_C(1) << log_rows;
    return rows < CHUNK_ROWS ? rows : CHUNK_ROWS;
}

/* ---- openings */

struct evaluation {
    const uint32_t *columns, *weights;
    uint32_t width, log_rows;
    struct prv_ext *parts; /* [chunk][width] */
};

static void evaluate(void *ctx, size_t chunk)
{
    const struct evaluation *e = ctx;
    size_t first = chunk * CHUNK_ROWS, rows = (size_t)1 << e->log_rows;
    struct prv_ext *parts = e->parts + chunk * e->width;
    memset(parts, 0, e->width * sizeof *parts);
    prv_dot_columns(parts, e->columns + first, rows, e->width, e->weights + first, rows,
                    chunk_rows(e->log_rows));
}

/* `width` columns at the point that the weights are powers of. */
static bool evaluate_all(const struct prv_prover *p, const uint32_t *columns, uint32_t width,
                         uint32_t log_rows, const uint32_t *weights, struct prv_ext *out)
{
    if (width == 0)
        return true;
    uint32_t chunks = chunks_of(log_rows);
    struct td_arena_mark mark = td_arena_mark(p->job->arena);
    struct evaluation e = {columns, weights, width, log_rows,
                           prv_room(p->job, (size_t)chunks * width, sizeof(struct prv_ext))};
    if (e.parts == NULL)
        return false;
    td_pool_run(p->job->pool, evaluate, &e, chunks);
    for (uint32_t c = 0; c < width; c++) {
        out[c] = e.parts[c];
        for (uint32_t i = 1; i < chunks; i++)
            out[c] = prv_ext_add(out[c], e.parts[(size_t)i * width + c]);
    }
    td_arena_rewind(p->job->arena, mark);
    return true;
}

/* The words of one column, five of them where it is one of the bus's. */
static const uint32_t *column_of(const struct prv_prover *p, uint32_t c, uint32_t column,
                                 uint32_t *words)
{
    const struct air_chip *chip = &p->machine->chips[c];
    uint32_t log_rows = p->shape.log_rows[c],
             plain = (uint32_t)chip->fixed_count + chip->main_count;
    *words = column < plain ? 1 : PRV_EXT_DEGREE;
    if (column < chip->fixed_count)
        return p->coefficients[PRV_FIXED][c] + ((size_t)column << log_rows);
    if (column < plain)
        return p->coefficients[PRV_MAIN][c] + ((size_t)(column - chip->fixed_count) << log_rows);
    return p->coefficients[PRV_BUS][c] + ((size_t)*words * (column - plain) << log_rows);
}

/* All that is opened of a chip, at z and then at g z; weights: powers of both. */
static bool open_chip(const struct prv_prover *p, uint32_t c, uint32_t *const weights[2],
                      struct prv_ext *out)
{
    const struct air_chip *chip = &p->machine->chips[c];
    uint32_t log_rows = p->shape.log_rows[c], words;

    for (enum prv_tree tree = 0; tree < PRV_TREE_COUNT; tree++) {
        uint32_t width = prv_chip_width(chip, tree);
        if (!evaluate_all(p, p->coefficients[tree][c], width, log_rows, weights[0], out))
            return false;
        out += width;
    }
    for (enum prv_tree tree = 0; tree < PRV_QUOTIENT && p->set->whole; tree++) {
        uint32_t width = prv_chip_width(chip, tree);
        if (!evaluate_all(p, p->coefficients[tree][c], width, log_rows, weights[1], out))
            return false;
        out += width;
    }
    for (uint32_t i = 0; i < chip->next_count && !p->set->whole; i++, out += words) {
        const uint32_t *columns = column_of(p, c, chip->next[i], &words);
        if (!evaluate_all(p, columns, words, log_rows, weights[1], out))
            return false;
    }
    return true;
}

/* The chips of one height share their weights. */
static bool open_class(const struct prv_prover *p, uint32_t log_rows)
{
    struct td_kb g = prv_root_of_unity(log_rows);
    uint32_t *weights[2], at = 0;
    for (unsigned i = 0; i < 2; i++) {
        weights[i] = prv_room(p->job, (size_t)PRV_EXT_DEGREE << log_rows, sizeof *weights[i]);
        if (weights[i] == NULL)
            return false;
        prv_powers(weights[i], log_rows, i == 0 ? p->z : prv_ext_scale(p->z, g));
    }
    for (uint32_t c = 0; c < p->machine->chip_count; c++) {
        if (p->shape.log_rows[c] == log_rows && !open_chip(p, c, weights, p->opened + at))
            return false;
        if (p->shape.log_rows[c] != PRV_ABSENT)
            at += prv_chip_opened(&p->machine->chips[c]) +
                  prv_chip_opened_next(&p->machine->chips[c], p->set);
    }
    TD_ASSERT(at == p->shape.opened);
    return true;
}

bool prv_open(struct prv_prover *p)
{
    struct td_arena_mark mark = td_arena_mark(p->job->arena);
    for (uint32_t i = 0; i < p->shape.class_count; i++) {
        if (!open_class(p, p->shape.classes[i].log_rows))
            return false;
        td_arena_rewind(p->job->arena, mark);
    }
    return true;
}

/* ---- deep quotients */

bool prv_column_is_next(const struct air_chip *chip, const struct prv_set *set, enum prv_tree tree,
                        uint32_t column)
{
    if (tree == PRV_MAIN)
        column += chip->fixed_count;
    if (tree == PRV_BUS)
        column = column / PRV_EXT_DEGREE + chip->fixed_count + chip->main_count;
    for (uint32_t i = 0; i < chip->next_count && tree != PRV_QUOTIENT && !set->whole; i++) {
        if (chip->next[i] == column)
            return true;
    }
    return set->whole && tree != PRV_QUOTIENT;
}

struct mixture {
    const uint32_t **columns;
    uint32_t *weights; /* five words each, Montgomery forms */
    uint32_t width, log_rows;
    uint32_t *sum; /* planar */
};

static void mix(void *ctx, size_t chunk)
{
    const struct mixture *m = ctx;
    size_t first = chunk * CHUNK_ROWS, rows = (size_t)1 << m->log_rows;
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        memset(m->sum + i * rows + first, 0, chunk_rows(m->log_rows) * sizeof *m->sum);
    for (uint32_t c = 0; c < m->width; c += MIX_COLUMNS)
        prv_mix_columns(
            m->sum + first, rows, m->columns + c, first, m->weights + (size_t)c * PRV_EXT_DEGREE,
            m->width - c < MIX_COLUMNS ? m->width - c : MIX_COLUMNS, chunk_rows(m->log_rows));
}

uint32_t prv_deep_terms(struct prv_term *out, const struct prv_prover *p, uint32_t class, bool next)
{
    struct prv_weights weights;
    uint32_t place = 0, last = 0; /* in the tree's row; of the column chosen last */
    prv_weights_init(&weights, p->batch, p->set, next);
    uint32_t count = 0;
    for (enum prv_tree tree = 0; tree < PRV_TREE_COUNT; tree++) {
        prv_weights_turn(&weights);
        place = last = 0;
        for (uint32_t c = 0; c < p->machine->chip_count; c++) {
            const struct air_chip *chip = &p->machine->chips[c];
            if (p->shape.log_rows[c] != p->shape.classes[class].log_rows)
                continue;
            for (uint32_t i = 0; i < prv_chip_width(chip, tree); i++, place++) {
                if (next && !prv_column_is_next(chip, p->set, tree, i))
                    continue;
                if (place != last + 1)
                    prv_weights_turn(&weights);
                last = place;
                out[count++] = (struct prv_term){tree, c, i, prv_weights_next(&weights)};
            }
        }
    }
    return count;
}

static void choose_columns(struct mixture *m, const struct prv_prover *p,
                           const struct prv_term *terms, uint32_t count)
{
    m->width = count;
    for (uint32_t i = 0; i < count; i++) {
        const struct prv_term *t = &terms[i];
        for (unsigned k = 0; k < PRV_EXT_DEGREE; k++)
            m->weights[i * PRV_EXT_DEGREE + k] = td_kb_to_mont(t->weight.c[k]);
        m->columns[i] = p->coefficients[t->tree][t->chip] + ((size_t)t->column << m->log_rows);
    }
}

/* out += (f - f(point)) / (X - point), f planar and bit-reversed. */
static void add_quotient(struct prv_ext *out, const uint32_t *f, uint32_t log_rows,
                         struct prv_ext point)
{
    size_t rows = (size_t)1 << log_rows;
    struct prv_ext carry = {{{0}}};
    for (uint32_t i = (uint32_t)rows - 1; i > 0; i--) {
        uint32_t at = prv_reverse(i, log_rows);
        carry = prv_ext_mul(carry, point);
        for (unsigned k = 0; k < PRV_EXT_DEGREE; k++)
            carry.c[k].v = td_kb_raw_add(carry.c[k].v, f[k * rows + at]);
        out[i - 1] = prv_ext_add(out[i - 1], carry);
    }
}

struct prv_ext *prv_deep(const struct prv_prover *p, uint32_t class)
{
    uint32_t log_rows = p->shape.classes[class].log_rows, rows = UINT32_C(1) << log_rows;
    struct prv_ext *out = prv_room(p->job, rows, sizeof *out);
    struct td_arena_mark mark = td_arena_mark(p->job->arena);
    uint32_t columns = p->shape.classes[class].columns;
    struct mixture m = {.columns = prv_room(p->job, columns, sizeof *m.columns),
                        .weights =
                            prv_room(p->job, (size_t)PRV_EXT_DEGREE * columns, sizeof *m.weights),
                        .log_rows = log_rows,
                        .sum = prv_room(p->job, (size_t)PRV_EXT_DEGREE * rows, sizeof *m.sum)};
    struct prv_term *terms = prv_room(p->job, columns, sizeof *terms);
    if (out == NULL || terms == NULL || m.columns == NULL || m.weights == NULL || m.sum == NULL)
        return NULL;

    memset(out, 0, rows * sizeof *out);
    for (unsigned next = 0; next < 2; next++) {
        struct td_kb turn = {.v = next ? prv_root_of_unity(log_rows).v : 1};
        choose_columns(&m, p, terms, prv_deep_terms(terms, p, class, next));
        td_pool_run(p->job->pool, mix, &m, chunks_of(log_rows));
        add_quotient(out, m.sum, log_rows, prv_ext_scale(p->z, turn));
    }
    struct td_kb scale = {.v = 1};
    for (uint32_t i = 0; i < rows; i++, scale = td_kb_mul(scale, (struct td_kb){TD_KB_GENERATOR}))
        out[i] = prv_ext_scale(out[i], scale);
    td_arena_rewind(p->job->arena, mark);
    return out;
}
