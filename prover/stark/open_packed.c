/* Q, the values at zeta and the deep quotient of a packed proof.
 *
 * Packing is linear.  So the members of committed columns are added up as they lie, one above the
 * other, and only the sum is packed.  Each stage of that makes it look like members of twice the
 * height, to which the tables of that height are added. */
#include "prover/field/sums.h"
#include "prover/stark/commit_packed.h"
#include "prover/stark/cpu.h"

#define CHUNK_ROWS 2048u
#define MIX_COLUMNS 8u /* as in open.c */

static const struct td_kb SHIFT = {.v = TD_KB_GENERATOR};

/* Arrays have five columns of `rows` values on the first coset. */
struct sums {
    const struct prv_prover *p;
    uint32_t log, rows;
    const uint32_t *twiddles;
    uint32_t *sum, *inverses, *out;
    uint32_t *weights;          /* of a block's committed columns: five Montgomery forms each */
    struct prv_ext *remainders; /* [k]: the value of each member of `sum` at the point */

    uint32_t height;       /* of the members */
    const uint32_t *cells; /* of the block in hand */
    size_t cell_count;
};

static uint32_t *new_columns(const struct prv_prover *p)
{
    return td_arena_get_zeroed(p->job->arena, sizeof(struct prv_ext) << p->shape.packed_log_rows,
                               64);
}

static bool sums_init(struct sums *s, const struct prv_prover *p, uint32_t *out)
{
    *s = (struct sums){.p = p, .log = p->shape.packed_log_rows, .out = out};
    s->rows = 1u << s->log;
    s->twiddles = prv_packed_twiddles(s->log, 0, p->job);
    s->sum = new_columns(p);
    s->inverses = new_columns(p);
    s->weights =
        prv_room(p->job, prv_packed_offset(p->set, PRV_TREE_COUNT), sizeof(struct prv_ext));
    s->remainders = TD_ARENA_NEW(p->job->arena, struct prv_ext, s->rows >> PRV_LOG_ROWS_MIN);
    return out != NULL && s->twiddles != NULL && s->sum != NULL && s->inverses != NULL &&
           s->weights != NULL && s->remainders != NULL;
}

static void mix(void *ctx, size_t chunk)
{
    const struct sums *s = ctx;
    const uint32_t *columns[MIX_COLUMNS], *weights = s->weights;
    uint32_t *to = s->sum + chunk * CHUNK_ROWS;
    size_t at = chunk * CHUNK_ROWS;
    while (at + CHUNK_ROWS <= s->cell_count) {
        uint32_t count = 0;
        for (; count < MIX_COLUMNS && at + CHUNK_ROWS <= s->cell_count; at += s->rows)
            columns[count++] = s->cells + at;
        prv_mix_columns(to, s->rows, columns, 0, weights, count, CHUNK_ROWS);
        weights += (size_t)count * PRV_EXT_DEGREE;
    }
    if (at < s->cell_count)
        prv_mix_columns(to, s->rows, &s->cells, at, weights, 1, (uint32_t)(s->cell_count - at));
}

/* s->sum += x^exponent (F_0 + x F_1 + ..), for the F_j whose members are these columns. */
static bool add_columns(struct sums *s, const struct prv_matrix *m, uint32_t first, uint32_t width,
                        struct prv_ext x, uint32_t exponent)
{
    const struct prv_job *job = s->p->job;
    const struct td_arena_mark mark = td_arena_mark(job->arena);
    struct prv_ext weight = prv_ext_pow(x, exponent);
    for (uint32_t j = 0; j < prv_packed_count(width, m->log_k);
         j++, weight = prv_ext_mul(weight, x)) {
        for (uint32_t i = 0; i < PRV_EXT_DEGREE; i++)
            s->weights[j * PRV_EXT_DEGREE + i] = td_kb_to_mont(weight.c[i]);
    }
    s->cells = prv_matrix_on(m, first, width, 0, job);
    s->cell_count = (size_t)width << m->log_rows;
    if (s->cells != NULL)
        td_pool_run(job->pool, mix, s, s->rows / CHUNK_ROWS);
    td_arena_rewind(job->arena, mark);
    return s->cells != NULL;
}

static bool add_block(struct sums *s, const struct prv_block *b, struct prv_ext x,
                      uint32_t exponent)
{
    const struct prv_cpu *cpu = s->p->self;
    return add_columns(s, prv_cpu_matrix(s->p, b->tree, s->log - b->log_k),
                       cpu->first[b->tree][b->chip], b->width, x, exponent);
}

static void divide(void *ctx, size_t chunk)
{
    const struct sums *s = ctx;
    const uint32_t step = s->height < CHUNK_ROWS ? s->height : CHUNK_ROWS;
    for (size_t at = chunk * CHUNK_ROWS; at < (chunk + 1) * CHUNK_ROWS; at += step)
        prv_add_products(s->out + at, s->sum + at, &s->remainders[at / s->height],
                         s->inverses + at % s->height, s->rows, step);
}

/* Member by member: s->out += factor (s->sum - s->remainders) / (x - y) */
static bool add_quotient(struct sums *s, uint32_t log_k, struct prv_ext y, struct prv_ext factor)
{
    s->height = s->rows >> log_k;
    if (!prv_inverses(s->inverses, s->log - log_k, td_kb_pow(SHIFT, UINT64_C(1) << log_k), y,
                      factor, s->p->job))
        return false;
    for (size_t i = PRV_EXT_DEGREE; i-- > 0;)
        memmove(s->inverses + i * s->rows, s->inverses + i * s->height,
                s->height * sizeof *s->inverses);
    td_pool_run(s->p->job->pool, divide, s, s->rows / CHUNK_ROWS);
    return true;
}

/* ---- Q */

static void add_remainders(const struct sums *s, const struct prv_block *b, uint32_t next)
{
    const struct prv_prover *p = s->p;
    const struct prv_ext *opened = p->opened + b->openings[next];
    struct prv_ext weight = prv_ext_pow(p->packed.b, b->value);
    for (uint32_t j = 0; j < b->count; j++, weight = prv_ext_mul(weight, p->packed.b)) {
        for (uint32_t i = 0; i < prv_packed_members(b->width, b->log_k, j); i++)
            s->remainders[i] = prv_ext_add(s->remainders[i], prv_ext_mul(weight, *opened++));
    }
}

/* g z comes first, so that z only adds the quotients' columns to the sum. */
static bool add_class(struct sums *s, uint32_t log_k)
{
    const struct prv_prover *p = s->p;
    const struct prv_ext points[] = {p->z, prv_ext_scale(p->z, prv_root_of_unity(s->log - log_k))};
    memset(s->sum, 0, s->rows * sizeof(struct prv_ext));
    for (uint32_t next = 2; next-- > 0;) {
        memset(s->remainders, 0, sizeof *s->remainders << log_k);
        for (uint32_t i = 0; i < p->packed.block_count; i++) {
            const struct prv_block *b = &p->packed.blocks[i];
            if (b->count == 0 || b->log_k != log_k || next >= prv_block_points(b))
                continue;
            if (next + 1 == prv_block_points(b) && !add_block(s, b, p->packed.b, b->value))
                return false;
            add_remainders(s, b, next);
        }
        if (!add_quotient(s, log_k, points[next],
                          prv_ext_pow(p->packed.b, next ? p->shape.values : 0)))
            return false;
    }
    return true;
}

bool prv_commit_q(struct prv_prover *p, struct prv_digest *root)
{
    struct prv_commitment *c = &((struct prv_cpu *)p->self)->trees[PRV_TREE_Q];
    *c = (struct prv_commitment){.hash = p->set->hash, .tag = TD_P2_ROW_LEAF};
    const struct prv_matrix *m =
        prv_matrix_add(c, PRV_EXT_DEGREE, p->shape.packed_log_rows, 1, true, p->job);
    const struct td_arena_mark mark = td_arena_mark(p->job->arena);
    struct sums s;

    if (m == NULL || !sums_init(&s, p, m->extension))
        return false;
    memset(s.out, 0, s.rows * sizeof(struct prv_ext));
    for (uint32_t log = PRV_LOG_ROWS_MIN; log <= s.log; log++) {
        if (prv_cpu_matrix(p, PRV_QUOTIENT, log) != NULL && !add_class(&s, s.log - log))
            return false;
        if (log < s.log)
            prv_ntt_stage(s.out, s.out, PRV_EXT_DEGREE * s.rows, 1u << log, s.twiddles);
    }
    td_arena_rewind(p->job->arena, mark);
    uint32_t *second = prv_matrix_at(m, 1, 0);
    if (!prv_transform(second, s.out, PRV_EXT_DEGREE, s.log, SHIFT, true, p->job) ||
        !prv_transform(second, second, PRV_EXT_DEGREE, s.log, prv_matrix_shift(m, 1), false,
                       p->job) ||
        !prv_commit(c, p->job))
        return false;
    *root = c->nodes[1];
    return true;
}

/* ---- at zeta */

static const struct prv_matrix *q_of(const struct prv_prover *p)
{
    return ((const struct prv_cpu *)p->self)->trees[PRV_TREE_Q].matrices;
}

bool prv_open_packed(struct prv_prover *p)
{
    const uint32_t log = p->shape.packed_log_rows, rows = 1u << log;
    const struct prv_ext zeta = p->packed.zeta;
    const struct td_arena_mark mark = td_arena_mark(p->job->arena);
    struct prv_ext *members = prv_room(p->job, p->shape.opened, sizeof *members);
    uint32_t *weights = new_columns(p);

    if (members == NULL || weights == NULL || !prv_lagrange(weights, log, SHIFT, zeta, p->job))
        return false;
    for (uint32_t at = 0; at < rows; at += CHUNK_ROWS)
        prv_dot_columns(p->packed.values + p->shape.values, q_of(p)->extension + at, rows,
                        PRV_EXT_DEGREE, weights + at, rows, CHUNK_ROWS);
    for (uint32_t i = 0; i < p->shape.class_count; i++) {
        if (!prv_open_class(members, p, i, false,
                            prv_ext_pow(zeta, rows >> p->shape.classes[i].log_rows)))
            return false;
    }
    for (uint32_t i = 0; i < p->packed.block_count; i++) {
        const struct prv_block *b = &p->packed.blocks[i];
        for (uint32_t j = 0; j < b->count; j++)
            p->packed.values[b->value + j] =
                prv_packed_value(members + b->openings[0] + (j << b->log_k),
                                 prv_packed_members(b->width, b->log_k, j), b->log_k, zeta);
    }
    td_arena_rewind(p->job->arena, mark);
    return true;
}

static void add_values(const struct sums *s, uint32_t value, uint32_t count, uint32_t place)
{
    const struct prv_ext c = s->p->batch[0],
                         sum = prv_polynomial_at(s->p->packed.values + value, count, c);
    s->remainders[0] = prv_ext_add(s->remainders[0], prv_ext_mul(prv_ext_pow(c, place), sum));
}

uint32_t *prv_deep_packed(const struct prv_prover *p)
{
    const uint32_t q_place = prv_packed_offset(p->set, PRV_TREE_COUNT);
    uint32_t *out = new_columns(p);
    const struct td_arena_mark mark = td_arena_mark(p->job->arena);
    struct sums s;

    if (!sums_init(&s, p, out))
        return NULL;
    for (uint32_t log = PRV_LOG_ROWS_MIN; log <= s.log; log++) {
        for (uint32_t i = 0; i < p->packed.block_count; i++) {
            const struct prv_block *b = &p->packed.blocks[i];
            if (p->shape.log_rows[b->chip] != log)
                continue;
            if (!add_block(&s, b, p->batch[0], b->place))
                return NULL;
            add_values(&s, b->value, b->count, b->place);
        }
        if (log < s.log)
            prv_ntt_stage(s.sum, s.sum, PRV_EXT_DEGREE * s.rows, 1u << log, s.twiddles);
    }
    add_values(&s, p->shape.values, PRV_EXT_DEGREE, q_place);
    if (!add_columns(&s, q_of(p), 0, PRV_EXT_DEGREE, p->batch[0], q_place) ||
        !add_quotient(&s, 0, p->packed.zeta, prv_ext_of_u32(1)) ||
        !prv_transform(out, out, PRV_EXT_DEGREE, s.log, (struct td_kb){.v = 1}, true, p->job))
        return NULL;
    td_arena_rewind(p->job->arena, mark);
    return out;
}
