#include "prover/stark/commit.h"

#include "base/core/assert.h"
#include "prover/field/ntt.h"
#include "prover/stark/commit_packed.h"
#include "prover/stark/leaves.h"
#include "prover/stark/prove.h"

#define LEAF_RUN (1u << PRV_LOG_ROWS_MIN) /* neighbouring rows hashed by one task */
#define NODE_RUN 256u                     /* the same of nodes */

void *prv_room(const struct prv_job *job, size_t count, size_t size)
{
    if (count != 0 && size > SIZE_MAX / count)
        return NULL;
    return td_arena_get(job->arena, count * size, 64);
}

struct td_kb prv_coset_shift(uint32_t log_domain, uint32_t coset)
{
    struct td_kb w = prv_root_of_unity(log_domain);
    return td_kb_mul((struct td_kb){.v = TD_KB_GENERATOR}, td_kb_pow(w, coset));
}

/* ---- transforms, a column a task */

static const uint32_t *twiddles(const struct prv_job *job, uint32_t log_rows, struct td_kb shift,
                                bool inverse)
{
    uint32_t *table = prv_room(job, prv_ntt_table_words(log_rows), sizeof *table);
    if (table != NULL)
        prv_ntt_table(table, log_rows, shift, inverse);
    return table;
}

struct transform {
    uint32_t *to;
    const uint32_t *from;
    uint32_t *const *columns; /* in place of `from`, where that is NULL */
    uint32_t log_rows;
    const uint32_t *table;
    bool inverse;
};

static void transform(void *ctx, size_t column)
{
    const struct transform *t = ctx;
    size_t at = column << t->log_rows;
    const uint32_t *from = t->from != NULL ? t->from + at : t->columns[column];
    (t->inverse ? prv_ntt_inverse : prv_ntt_forward)(t->to + at, from, t->log_rows, t->table);
}

static bool transform_all(struct transform t, uint32_t width, struct td_kb shift,
                          const struct prv_job *job)
{
    struct td_arena_mark mark = td_arena_mark(job->arena);
    t.table = twiddles(job, t.log_rows, shift, t.inverse);
    if (t.table == NULL || t.to == NULL)
        return false;
    td_pool_run(job->pool, transform, &t, width);
    td_arena_rewind(job->arena, mark);
    return true;
}

bool prv_transform(uint32_t *to, const uint32_t *from, uint32_t width, uint32_t log_rows,
                   struct td_kb shift, bool inverse, const struct prv_job *job)
{
    struct transform t = {.to = to, .from = from, .log_rows = log_rows, .inverse = inverse};
    return transform_all(t, width, shift, job);
}

/* ---- matrices */

struct prv_matrix *prv_matrix_add(struct prv_commitment *c, uint32_t width, uint32_t log_rows,
                                  uint32_t log_blowup, bool keeps_extension,
                                  const struct prv_job *job)
{
    TD_ASSERT(c->count < PRV_CLASSES_MAX);
    struct prv_matrix *m = &c->matrices[c->count++];
    *m = (struct prv_matrix){.width = width, .log_rows = log_rows, .log_blowup = log_blowup};
    if (c->packed.width != 0)
        m->log_k = c->packed.log_rows - log_rows;
    if (keeps_extension)
        m->extension = prv_room(job, (size_t)width << (log_rows + log_blowup), sizeof(uint32_t));
    else
        m->coefficients = prv_room(job, width, sizeof *m->coefficients);
    return m->extension != NULL || m->coefficients != NULL ? m : NULL;
}

const struct prv_matrix *prv_matrix_of(const struct prv_commitment *c, uint32_t log_rows)
{
    for (uint32_t i = 0; i < c->count; i++) {
        if (c->matrices[i].log_rows == log_rows)
            return &c->matrices[i];
    }
    return NULL;
}

struct td_kb prv_matrix_shift(const struct prv_matrix *m, uint32_t coset)
{
    return td_kb_pow(prv_coset_shift(m->log_rows + m->log_k + m->log_blowup, coset),
                     UINT64_C(1) << m->log_k);
}

uint32_t *prv_matrix_room(const struct prv_matrix *m, uint32_t first, uint32_t width,
                          const struct prv_job *job)
{
    if (m->extension != NULL)
        return prv_matrix_at(m, 1, first);
    return prv_room(job, (size_t)width << m->log_rows, sizeof(uint32_t));
}

struct extension {
    const struct prv_matrix *m;
    uint32_t first;
    const uint32_t *values, *inverse, *forward[2];
};

static bool is_constant(const uint32_t *column, size_t rows)
{
    return memcmp(column, column + 1, (rows - 1) * sizeof *column) == 0;
}

/* All three transforms of a column while the cache has it.  A constant column, such as any of an
 * empty table, is its own extension. */
static void extend(void *ctx, size_t column)
{
    const struct extension *e = ctx;
    const uint32_t log = e->m->log_rows, at = e->first + (uint32_t)column;
    uint32_t *second = prv_matrix_at(e->m, 1, at);
    const uint32_t *values = e->values + (column << log);
    if (is_constant(values, (size_t)1 << log)) {
        memcpy(prv_matrix_at(e->m, 0, at), values, sizeof *values << log);
        memmove(second, values, sizeof *values << log);
        return;
    }
    prv_ntt_inverse(second, values, log, e->inverse);
    prv_ntt_forward(prv_matrix_at(e->m, 0, at), second, log, e->forward[0]);
    prv_ntt_forward(second, second, log, e->forward[1]);
}

bool prv_matrix_put(const struct prv_matrix *m, uint32_t first, uint32_t width,
                    const uint32_t *values, uint32_t *room, const struct prv_job *job)
{
    const struct td_kb one = {.v = 1};
    if (room == NULL)
        return false;
    if (m->extension == NULL) {
        for (size_t i = 0; i < width; i++)
            m->coefficients[first + i] = room + (i << m->log_rows);
        return prv_transform(room, values, width, m->log_rows, one, true, job);
    }
    TD_ASSERT(m->log_blowup == 1);
    struct td_arena_mark mark = td_arena_mark(job->arena);
    struct extension e = {m, first, values, twiddles(job, m->log_rows, one, true), {NULL}};
    for (uint32_t coset = 0; coset < 2; coset++)
        e.forward[coset] = twiddles(job, m->log_rows, prv_matrix_shift(m, coset), false);
    if (e.inverse == NULL || e.forward[0] == NULL || e.forward[1] == NULL)
        return false;
    td_pool_run(job->pool, extend, &e, width);
    td_arena_rewind(job->arena, mark);
    return true;
}

const uint32_t *prv_matrix_put_over(struct prv_matrix *m, uint32_t first, uint32_t width,
                                    uint32_t *values, const bool *saved, const struct prv_job *job)
{
    uint32_t *room = prv_matrix_at(m, 1, first), **second = m->second;
    if (second == NULL && (second = prv_room(job, m->width, sizeof *second)) == NULL)
        return NULL;
    for (uint32_t i = 0; i < m->width; i++)
        second[i] = prv_matrix_at(m, 1, i);
    m->second = second;
    for (size_t i = 0; i < width; i++) {
        second[first + i] = values + (i << m->log_rows);
        if (saved[i])
            memcpy(room + (i << m->log_rows), second[first + i], sizeof *room << m->log_rows);
    }
    return prv_matrix_put(m, first, width, values, values, job) ? room : NULL;
}

const uint32_t *prv_matrix_evaluate(const struct prv_matrix *m, uint32_t first, uint32_t width,
                                    struct td_kb shift, const struct prv_job *job)
{
    struct transform t = {.to = prv_room(job, (size_t)width << m->log_rows, sizeof *t.to),
                          .columns = m->coefficients + first,
                          .log_rows = m->log_rows};
    return transform_all(t, width, shift, job) ? t.to : NULL;
}

const uint32_t *prv_matrix_on(const struct prv_matrix *m, uint32_t first, uint32_t width,
                              uint32_t coset, const struct prv_job *job)
{
    if (m->extension != NULL)
        return prv_matrix_at(m, coset, first);
    return prv_matrix_evaluate(m, first, width, prv_matrix_shift(m, coset), job);
}

/* ---- trees, coset by coset.  In a coset's level of 2^log nodes, node i has the children i and
 * i + 2^log. */

struct subtree {
    const struct prv_commitment *c;
    struct td_rows rows[PRV_LOG_ROWS_MAX + 1]; /* of the coset, by height; width 0: none */
    uint32_t log;                              /* of the level that is being made */
    struct prv_digest *level;
    const struct prv_digest *children;
};

static void hash_rows(const struct subtree *s, struct prv_digest *out, uint32_t log, size_t first,
                      uint32_t count)
{
    struct td_rows rows = s->rows[log];
    rows.at += first;
    prv_hash_rows(out, s->c->hash, s->c->tag, &rows, count);
}

/* Nodes first .. first + count of a level, with the rows of its size; `out` may be `left`. */
static void hash_nodes(const struct subtree *s, struct prv_digest *out,
                       const struct prv_digest *left, const struct prv_digest *right, uint32_t log,
                       size_t first, uint32_t count)
{
    struct prv_digest rows[NODE_RUN];
    prv_hash_nodes(out, s->c->hash, left, right, 1, count);
    if (s->rows[log].width == 0)
        return;
    hash_rows(s, rows, log, first, count);
    prv_hash_nodes(out, s->c->hash, out, rows, 1, count);
}

/* A run of the lowest level that is kept, from its leaves. */
static void from_leaves(void *ctx, size_t task)
{
    const struct subtree *s = ctx;
    struct prv_digest runs[1u << PRV_SKIPPED_MAX][LEAF_RUN];
    const size_t first = task * LEAF_RUN;
    uint32_t log = s->c->matrices[0].log_rows;

    for (size_t r = 0; r < 1u << (log - s->log); r++)
        hash_rows(s, runs[r], log, first + (r << s->log), LEAF_RUN);
    while (log-- > s->log) {
        for (size_t r = 0, count = 1u << (log - s->log); r < count; r++)
            hash_nodes(s, runs[r], runs[r], runs[r + count], log, first + (r << s->log), LEAF_RUN);
    }
    memcpy(s->level + first, runs[0], sizeof runs[0]);
}

/* Nodes of a task; few where they come with rows, which may be wide. */
static uint32_t node_run(const struct subtree *s)
{
    const uint32_t size = 1u << s->log, run = s->rows[s->log].width > 0 ? LEAF_RUN : NODE_RUN;
    return size < run ? size : run;
}

static void from_children(void *ctx, size_t task)
{
    const struct subtree *s = ctx;
    const uint32_t size = 1u << s->log;
    const size_t first = task * node_run(s);
    hash_nodes(s, s->level + first, s->children + first, s->children + first + size, s->log, first,
               node_run(s));
}

static bool commit_coset(const struct prv_commitment *c, uint32_t coset, const struct prv_job *job)
{
    const uint32_t blowup = c->matrices[0].log_blowup, tallest = prv_commitment_log_rows(c);
    const size_t root = ((size_t)1 << blowup) + prv_reverse(coset, blowup);
    struct td_arena_mark mark = td_arena_mark(job->arena);
    struct subtree s = {.c = c, .log = tallest - prv_commitment_skipped(c)};

    for (const struct prv_matrix *m = c->matrices;
         m < c->matrices + c->count && c->packed.width == 0; m++) {
        s.rows[m->log_rows] = (struct td_rows){prv_matrix_on(m, 0, m->width, coset, job),
                                               (size_t)1 << m->log_rows, 1, m->width};
        if (s.rows[m->log_rows].at == NULL)
            return false;
    }
    s.level = c->nodes + (root << s.log);
    if (c->packed.width == 0)
        td_pool_run(job->pool, from_leaves, &s, ((size_t)1 << s.log) / LEAF_RUN);
    else if (!prv_packed_leaves(s.level, c, coset, job))
        return false;
    while (s.log > 0) {
        s.log--;
        const size_t tasks = ((size_t)1 << s.log) / node_run(&s);
        s.children = s.level;
        s.level = c->nodes + (root << s.log);
        td_pool_run(tasks > 1 ? job->pool : NULL, from_children, &s, tasks);
    }
    td_arena_rewind(job->arena, mark);
    return true;
}

bool prv_commit(struct prv_commitment *c, const struct prv_job *job)
{
    const uint32_t blowup = c->matrices[0].log_blowup, tallest = prv_commitment_log_rows(c);
    c->nodes = prv_room(job, (size_t)2 << (tallest - prv_commitment_skipped(c) + blowup),
                        sizeof *c->nodes);
    if (c->nodes == NULL)
        return false;
    for (uint32_t coset = 0; coset < 1u << blowup; coset++) {
        if (!commit_coset(c, coset, job))
            return false;
    }
    for (uint32_t size = 1u << blowup >> 1; size > 0; size /= 2) {
        const struct prv_digest *children = c->nodes + 2 * (size_t)size;
        prv_hash_nodes(c->nodes + size, c->hash, children, children + 1, 2, size);
    }
    return true;
}
