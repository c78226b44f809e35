/* Openings at z and g z, and the deep quotients that prove them.
 *
 * With the weights of fold.h for the columns opened at z, and for those opened at g z:
 *     D = (A - A(z)) / (X - z) + (B - B(g z)) / (X - g z)       A, B = weighted sums of columns
 *
 * A column is read as its matrix has it: coefficients, or its values on the first coset 3<g>. There
 * X^n = t = 3^n, for n rows, so that no element needs inverting by itself:
 *     z^n - t = (z - x) z^(n-1) (1 + x/z + .. + (x/z)^(n-1))
 * is one transform of the powers of 1/z. */
#include "prover/field/sums.h"
#include "prover/stark/cpu.h"

#define CHUNK_ROWS 1024u /* taken at a time: their weights stay in the cache */
#define MIX_COLUMNS 8u   /* read side by side: a power of two apart, they share one cache set */

static const struct td_kb SHIFT = {.v = TD_KB_GENERATOR};

static uint32_t chunks_of(uint32_t log_rows)
{
    return ((UINT32_C(1) << log_rows) + CHUNK_ROWS - 1) / CHUNK_ROWS;
}

static uint32_t chunk_rows(uint32_t log_rows)
{
    uint32_t rows = UINT32_C(1) << log_rows;
    return rows < CHUNK_ROWS ? rows : CHUNK_ROWS;
}

static struct prv_ext point_of(const struct prv_prover *p, uint32_t log_rows, bool next)
{
    return next ? prv_ext_scale(p->z, prv_root_of_unity(log_rows)) : p->z;
}

static uint32_t *new_columns(const struct prv_prover *p, uint32_t log_rows)
{
    return prv_room(p->job, (size_t)PRV_EXT_DEGREE << log_rows, sizeof(uint32_t));
}

/* ---- terms */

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

/* Where each table's openings at one of the points begin in p->opened. */
static void find_openings(uint32_t *first, const struct prv_prover *p, bool next)
{
    for (uint32_t c = 0, at = 0; c < p->machine->chip_count; c++) {
        const struct air_chip *chip = &p->machine->chips[c];
        first[c] = at + (next ? prv_chip_opened(chip) : 0);
        if (prv_shape_lists(&p->shape, c))
            at += prv_chip_opened(chip) + prv_chip_opened_next(chip, p->set);
    }
}

/* The class's terms without their weights. */
static uint32_t list_terms(struct prv_term *out, const struct prv_prover *p, uint32_t class,
                           bool next)
{
    uint32_t opening[AIR_CHIPS_MAX], count = 0;
    find_openings(opening, p, next);
    for (enum prv_tree tree = 0; tree < PRV_TREE_COUNT; tree++) {
        uint32_t place = 0;
        for (uint32_t c = 0; c < p->machine->chip_count; c++) {
            const struct air_chip *chip = &p->machine->chips[c];
            if (p->shape.log_rows[c] != p->shape.classes[class].log_rows)
                continue;
            for (uint32_t i = 0; i < prv_chip_width(chip, tree); i++, place++) {
                if (!next || prv_column_is_next(chip, p->set, tree, i))
                    out[count++] =
                        (struct prv_term){.tree = tree, .place = place, .opening = opening[c]++};
            }
        }
    }
    return count;
}

uint32_t prv_deep_terms(struct prv_term *out, const struct prv_prover *p, uint32_t class, bool next)
{
    const uint32_t count = list_terms(out, p, class, next);
    struct prv_weights weights;
    prv_weights_init(&weights, p->batch, p->set, next);
    for (struct prv_term *t = out; t < out + count; t++) {
        if (t > out && (t->tree != t[-1].tree || t->place != t[-1].place + 1))
            prv_weights_turn(&weights);
        t->weight = prv_weights_next(&weights);
    }
    return count;
}

/* Some of a class's terms, with their columns. */
struct selection {
    uint32_t log_rows, count;
    const struct prv_term **terms;
    const uint32_t **columns;
};

static bool selection_init(struct selection *out, const struct prv_prover *p, uint32_t class)
{
    const struct prv_class *c = &p->shape.classes[class];
    *out = (struct selection){.log_rows = c->log_rows,
                              .terms = prv_room(p->job, c->columns, sizeof(struct prv_term *)),
                              .columns = prv_room(p->job, c->columns, sizeof *out->columns)};
    return out->terms != NULL && out->columns != NULL;
}

/* Those whose matrices have values, or those whose matrices have coefficients. */
static void select_terms(struct selection *s, const struct prv_prover *p,
                         const struct prv_term *terms, uint32_t count, bool values)
{
    s->count = 0;
    for (const struct prv_term *t = terms; t < terms + count; t++) {
        const struct prv_matrix *m = prv_cpu_matrix(p, t->tree, s->log_rows);
        if ((m->extension != NULL) != values)
            continue;
        s->terms[s->count] = t;
        s->columns[s->count++] = values ? prv_matrix_at(m, 0, t->place) : m->coefficients[t->place];
    }
}

/* ---- openings */

/* What values on the first coset are weighed with to give their polynomial at z: Lagrange's
 *     (z^n - t) x / (n t (z - x)) = (1 + (z^n / t) (x/z + .. + (x/z)^(n-1))) / n */
bool prv_lagrange(uint32_t *out, uint32_t log_rows, struct td_kb shift, struct prv_ext z,
                  const struct prv_job *job)
{
    const struct td_kb rows = {.v = 1u << log_rows};
    const struct td_kb factor = td_kb_inv(td_kb_mul(rows, td_kb_pow(shift, rows.v)));
    prv_powers(out, log_rows, prv_ext_scale(prv_ext_pow(z, rows.v), factor), prv_ext_inv(z));
    for (size_t i = 0; i < PRV_EXT_DEGREE; i++)
        out[i << log_rows] = i == 0 ? td_kb_to_mont(td_kb_inv(rows)) : 0;
    return prv_transform(out, out, PRV_EXT_DEGREE, log_rows, shift, false, job);
}

struct evaluation {
    struct selection s;
    uint32_t *weights;
    uint32_t tasks;
    struct prv_ext *parts; /* [task][s.count] */
};

static void evaluate(void *ctx, size_t task)
{
    const struct evaluation *e = ctx;
    const uint32_t log_rows = e->s.log_rows;
    const size_t rows = (size_t)1 << log_rows, share = rows / e->tasks;
    struct prv_ext *parts = e->parts + task * e->s.count;
    memset(parts, 0, e->s.count * sizeof *parts);
    for (size_t first = task * share; first < (task + 1) * share; first += CHUNK_ROWS) {
        /* Neighbours in one call, which fetches each during the one before. */
        for (uint32_t c = 0, end = 1; c < e->s.count; c = end++) {
            while (end < e->s.count && e->s.columns[end] == e->s.columns[end - 1] + rows)
                end++;
            prv_dot_columns(&parts[c], e->s.columns[c] + first, rows, end - c, e->weights + first,
                            rows, chunk_rows(log_rows));
        }
    }
}

static void evaluate_all(struct prv_ext *out, const struct prv_prover *p, struct evaluation *e)
{
    td_pool_run(p->job->pool, evaluate, e, e->tasks);
    for (size_t c = 0; c < e->s.count; c++) {
        struct prv_ext sum = e->parts[c];
        for (size_t i = 1; i < e->tasks; i++)
            sum = prv_ext_add(sum, e->parts[i * e->s.count + c]);
        out[e->s.terms[c]->opening] = sum;
    }
}

bool prv_open_class(struct prv_ext *out, const struct prv_prover *p, uint32_t class, bool next,
                    struct prv_ext point)
{
    const uint32_t log_rows = p->shape.classes[class].log_rows, chunks = chunks_of(log_rows);
    const size_t columns = p->shape.classes[class].columns;
    const struct td_kb shift = prv_matrix_shift(prv_cpu_matrix(p, PRV_QUOTIENT, log_rows), 0);
    struct td_arena_mark mark = td_arena_mark(p->job->arena);
    struct prv_term *terms = prv_room(p->job, columns, sizeof *terms);
    struct evaluation e = {.weights = new_columns(p, log_rows),
                           .tasks = chunks < PRV_OPEN_TASKS ? chunks : PRV_OPEN_TASKS};

    e.parts = prv_room(p->job, e.tasks * columns, sizeof *e.parts);
    if (terms == NULL || e.weights == NULL || e.parts == NULL || !selection_init(&e.s, p, class))
        return false;
    const uint32_t count = list_terms(terms, p, class, next);
    for (uint32_t values = 0; values < 2; values++) {
        select_terms(&e.s, p, terms, count, values);
        if (e.s.count == 0)
            continue;
        if (!values)
            prv_powers(e.weights, log_rows, prv_ext_of_u32(1), point);
        else if (!prv_lagrange(e.weights, log_rows, shift, point, p->job))
            return false;
        evaluate_all(out, p, &e);
    }
    td_arena_rewind(p->job->arena, mark);
    return true;
}

bool prv_open(struct prv_prover *p)
{
    for (uint32_t i = 0; i < p->shape.class_count; i++) {
        const struct prv_ext next = point_of(p, p->shape.classes[i].log_rows, true);
        if (!prv_open_class(p->opened, p, i, false, p->z) ||
            !prv_open_class(p->opened, p, i, true, next))
            return false;
    }
    return true;
}

/* ---- deep quotients */

struct deep {
    struct selection s;
    uint32_t *weights;        /* of the selection: five words each, Montgomery forms */
    uint32_t *sum, *inverses; /* five columns each */
    uint32_t *out;
    struct prv_ext value; /* of the sum at its point */
};

static void mix(void *ctx, size_t chunk)
{
    const struct deep *d = ctx;
    const size_t first = chunk * CHUNK_ROWS, rows = (size_t)1 << d->s.log_rows;
    for (uint32_t c = 0; c < d->s.count; c += MIX_COLUMNS)
        prv_mix_columns(
            d->sum + first, rows, d->s.columns + c, first, d->weights + (size_t)c * PRV_EXT_DEGREE,
            d->s.count - c < MIX_COLUMNS ? d->s.count - c : MIX_COLUMNS, chunk_rows(d->s.log_rows));
}

/* Add these terms to d->sum and d->value.  The sum holds values on the first coset; it is turned
 * into coefficients for the terms that have such. */
static bool add_terms(struct deep *d, const struct prv_prover *p, const struct prv_term *terms,
                      uint32_t count)
{
    const uint32_t log_rows = d->s.log_rows;
    for (uint32_t values = 0; values < 2; values++) {
        select_terms(&d->s, p, terms, count, values);
        if (d->s.count == 0)
            continue;
        for (size_t c = 0; c < d->s.count; c++) {
            const struct prv_term *t = d->s.terms[c];
            for (unsigned k = 0; k < PRV_EXT_DEGREE; k++)
                d->weights[c * PRV_EXT_DEGREE + k] = td_kb_to_mont(t->weight.c[k]);
            d->value = prv_ext_add(d->value, prv_ext_mul(t->weight, p->opened[t->opening]));
        }
        if (!values &&
            !prv_transform(d->sum, d->sum, PRV_EXT_DEGREE, log_rows, SHIFT, true, p->job))
            return false;
        td_pool_run(p->job->pool, mix, d, chunks_of(log_rows));
        if (!values &&
            !prv_transform(d->sum, d->sum, PRV_EXT_DEGREE, log_rows, SHIFT, false, p->job))
            return false;
    }
    return true;
}

static void divide(void *ctx, size_t chunk)
{
    const struct deep *d = ctx;
    const size_t first = chunk * CHUNK_ROWS;
    prv_add_products(d->out + first, d->sum + first, &d->value, d->inverses + first,
                     (size_t)1 << d->s.log_rows, chunk_rows(d->s.log_rows));
}

bool prv_inverses(uint32_t *out, uint32_t log_rows, struct td_kb shift, struct prv_ext z,
                  struct prv_ext factor, const struct prv_job *job)
{
    const uint32_t rows = 1u << log_rows;
    const struct prv_ext power = prv_ext_pow(z, rows - 1);
    const struct prv_ext below =
        prv_ext_sub(prv_ext_of(td_kb_pow(shift, rows)), prv_ext_mul(power, z));
    factor = prv_ext_mul(factor, prv_ext_mul(power, prv_ext_inv(below)));
    prv_powers(out, log_rows, factor, prv_ext_inv(z));
    return prv_transform(out, out, PRV_EXT_DEGREE, log_rows, shift, false, job);
}

/* d->out += factor (d->sum - d->value) / (x - z) */
static bool add_quotient(struct deep *d, struct prv_ext z, struct prv_ext factor,
                         const struct prv_job *job)
{
    if (!prv_inverses(d->inverses, d->s.log_rows, SHIFT, z, factor, job))
        return false;
    td_pool_run(job->pool, divide, d, chunks_of(d->s.log_rows));
    return true;
}

static void clear_sum(struct deep *d)
{
    memset(d->sum, 0, PRV_EXT_DEGREE * sizeof *d->sum << d->s.log_rows);
    d->value = prv_ext_of_u32(0);
}

/* Where whole rows are opened, B is the last challenge times A without the quotients' columns, so
 * that each column is read once. */
static bool add_quotients(struct deep *d, const struct prv_prover *p, uint32_t class,
                          struct prv_term *terms)
{
    const struct prv_ext one = prv_ext_of_u32(1), next = point_of(p, d->s.log_rows, true);
    const struct prv_ext last = p->batch[p->set->batches - 1];
    uint32_t count = prv_deep_terms(terms, p, class, true);

    clear_sum(d);
    if (!add_terms(d, p, terms, count) || !add_quotient(d, next, one, p->job))
        return false;
    const uint32_t shared = p->set->whole ? count : 0;
    if (shared == 0)
        clear_sum(d);
    count = prv_deep_terms(terms, p, class, false);
    d->value = prv_ext_of_u32(0);
    for (uint32_t i = 0; i < count && shared > 0; i++) {
        terms[i].weight = prv_ext_mul(terms[i].weight, last);
        if (i < shared)
            d->value =
                prv_ext_add(d->value, prv_ext_mul(terms[i].weight, p->opened[terms[i].opening]));
    }
    return add_terms(d, p, terms + shared, count - shared) &&
           add_quotient(d, p->z, shared > 0 ? prv_ext_inv(last) : one, p->job);
}

/* D's values on 3<g>, interpolated as if they were on <g>. */
uint32_t *prv_deep(const struct prv_prover *p, uint32_t class)
{
    const uint32_t log_rows = p->shape.classes[class].log_rows;
    const size_t columns = p->shape.classes[class].columns;
    struct deep d = {.out = new_columns(p, log_rows)};
    struct td_arena_mark mark = td_arena_mark(p->job->arena);
    struct prv_term *terms = prv_room(p->job, columns, sizeof *terms);

    d.weights = prv_room(p->job, PRV_EXT_DEGREE * columns, sizeof *d.weights);
    d.sum = new_columns(p, log_rows);
    d.inverses = new_columns(p, log_rows);
    if (d.out == NULL || terms == NULL || d.weights == NULL || d.sum == NULL ||
        d.inverses == NULL || !selection_init(&d.s, p, class))
        return NULL;
    memset(d.out, 0, PRV_EXT_DEGREE * sizeof *d.out << log_rows);
    if (!add_quotients(&d, p, class, terms) ||
        !prv_transform(d.out, d.out, PRV_EXT_DEGREE, log_rows, (struct td_kb){.v = 1}, true,
                       p->job))
        return NULL;
    td_arena_rewind(p->job->arena, mark);
    return d.out;
}
