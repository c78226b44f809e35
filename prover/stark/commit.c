#include "prover/field/ntt.h"
#include "prover/field/sums.h"
#include "prover/stark/leaves.h"
#include "prover/stark/prove_internal.h"

#define CHUNK_ROWS 512u /* hashed by one task */
/* Of rows at spots: powers of five points for so many coefficients stay in the cache, while so many
 * columns pass. */
#define DOT_LOG_ROWS 11u
#define DOT_COLUMNS 8u

void *prv_room(const struct prv_job *job, size_t count, size_t size)
{
    if (count != 0 && size > SIZE_MAX / count)
        return NULL;
    return td_arena_get(job->arena, count * size, 64);
}

/* ---- transforms, a column a task */

struct columns {
    uint32_t *to;
    const uint32_t *from; /* may be `to` */
    uint32_t log_rows;
    const uint32_t *table;
    bool inverse;
};

static void transform(void *ctx, size_t column)
{
    const struct columns *c = ctx;
    size_t at = column << c->log_rows;
    if (c->inverse)
        prv_ntt_inverse(c->to + at, c->from + at, c->log_rows, c->table);
    else
        prv_ntt_forward(c->to + at, c->from + at, c->log_rows, c->table);
}

void prv_interpolate(uint32_t *columns, uint32_t width, uint32_t log_rows, struct td_pool *pool,
                     const uint32_t *inverse_table)
{
    struct columns c = {columns, columns, log_rows, inverse_table, true};
    td_pool_run(pool, transform, &c, width);
}

void prv_evaluate(uint32_t *to, const uint32_t *coefficients, uint32_t width, uint32_t log_rows,
                  struct td_pool *pool, const uint32_t *table)
{
    struct columns c = {to, coefficients, log_rows, table, false};
    td_pool_run(pool, transform, &c, width);
}

/* Shift of coset c of the extension: g w^c. */
static struct td_kb coset_shift(uint32_t log_domain, uint32_t coset, uint32_t generator)
{
    struct td_kb w = prv_root_of_unity(log_domain);
    return td_kb_mul((struct td_kb){.v = generator}, td_kb_pow(w, coset));
}

/* All columns of the class in this tree on one coset, one after the other. */
static void extend(const struct prv_prover *p, enum prv_tree tree, uint32_t class, uint32_t coset,
                   uint32_t *table, uint32_t *to)
{
    uint32_t log_rows = p->shape.classes[class].log_rows;
    prv_ntt_table(table, log_rows, coset_shift(prv_log_domain(p, class), coset, TD_KB_GENERATOR),
                  false);
    for (uint32_t c = 0; c < p->machine->chip_count; c++) {
        uint32_t width = prv_chip_width(&p->machine->chips[c], tree);
        if (p->shape.log_rows[c] != log_rows || width == 0)
            continue;
        struct columns columns = {to, p->coefficients[tree][c], log_rows, table, false};
        td_pool_run(p->job->pool, transform, &columns, width);
        to += (size_t)width << log_rows;
    }
}

/* ---- hashing, a chunk of rows a task */

struct chunks {
    struct prv_digest *out;
    const struct prv_digest *from;
    const struct td_kb *groups;
    uint32_t width, count;
    bool keccak;
    enum { GROUPS, CHILDREN, JOIN } kind;
};

static void hash_chunk(void *ctx, size_t index)
{
    const struct chunks *c = ctx;
    uint32_t first = (uint32_t)index * CHUNK_ROWS;
    uint32_t count = c->count - first < CHUNK_ROWS ? c->count - first : CHUNK_ROWS;
    if (c->kind == GROUPS)
        prv_leaves_of_groups(c->out + first, c->keccak, c->groups + (size_t)first * c->width,
                             c->width, count);
    else if (c->kind == CHILDREN)
        prv_nodes_of_children(c->out + first, c->keccak, c->from + 2 * (size_t)first, count);
    else
        prv_nodes_join_rows(c->out + first, c->keccak, c->from + first, count);
}

static void hash_all(const struct prv_prover *p, struct chunks chunks)
{
    chunks.keccak = p->set->keccak;
    uint32_t tasks = (chunks.count + CHUNK_ROWS - 1) / CHUNK_ROWS;
    td_pool_run(tasks > 1 ? p->job->pool : NULL, hash_chunk, &chunks, tasks);
}

struct leaves {
    struct prv_digest *out;
    const uint32_t *columns;
    uint32_t width, log_rows;
    bool keccak;
};

static void hash_part(void *ctx, size_t part)
{
    const struct leaves *l = ctx;
    prv_leaves_of_columns(l->out, l->keccak, l->columns, (size_t)1 << l->log_rows, l->width,
                          l->log_rows, (uint32_t)part);
}

/* Digests of the rows of one class: [2^log_domain], bit-reversed; or only their parents. */
static struct prv_digest *hash_rows(const struct prv_prover *p, enum prv_tree tree, uint32_t class,
                                    bool parents)
{
    uint32_t log_rows = p->shape.classes[class].log_rows,
             width = p->shape.classes[class].width[tree], kept = UINT32_C(1) << log_rows >> parents;
    struct prv_digest *out = prv_room(p->job, (size_t)kept << p->set->log_blowup, sizeof *out);
    struct td_arena_mark mark = td_arena_mark(p->job->arena);
    uint32_t *table = prv_room(p->job, prv_ntt_table_words(log_rows), sizeof *table);
    uint32_t *columns = prv_room(p->job, (size_t)width << log_rows, sizeof *columns);
    struct prv_digest *children = parents ? prv_room(p->job, 2 * (size_t)kept, sizeof *out) : out;

    if (out == NULL || table == NULL || columns == NULL || children == NULL)
        return NULL;
    for (uint32_t coset = 0; coset < 1u << p->set->log_blowup; coset++) {
        struct prv_digest *to = out + (size_t)prv_reverse(coset, p->set->log_blowup) * kept;
        extend(p, tree, class, coset, table, columns);
        struct leaves leaves = {parents ? children : to, columns, width, log_rows, p->set->keccak};
        td_pool_run(p->job->pool, hash_part, &leaves, prv_leaves_parts(log_rows));
        if (parents)
            hash_all(p,
                     (struct chunks){.out = to, .from = children, .count = kept, .kind = CHILDREN});
    }
    td_arena_rewind(p->job->arena, mark);
    return out;
}

static uint32_t tallest_class(const struct prv_prover *p, enum prv_tree tree)
{
    uint32_t class = 0;
    while (p->shape.classes[class].width[tree] == 0)
        class ++;
    return class;
}

/* Set F's trees are 256 times as large as its tables and are asked 30 times: its leaves, half of
 * all memory, are not kept but hashed again. */
bool prv_commit(struct prv_nodes *out, const struct prv_prover *p, enum prv_tree tree)
{
    const bool leafless = p->set->keccak;
    uint32_t class = tallest_class(p, tree), log = prv_log_domain(p, class);
    *out = (struct prv_nodes){.log = log};
    out->level[log - leafless] = hash_rows(p, tree, class ++, leafless);
    if (out->level[log - leafless] == NULL)
        return false;
    while (log-- > 0) {
        uint32_t count = UINT32_C(1) << log;
        if (out->level[log] == NULL) {
            out->level[log] = prv_room(p->job, count, sizeof(struct prv_digest));
            if (out->level[log] == NULL)
                return false;
            hash_all(p, (struct chunks){.out = out->level[log],
                                        .from = out->level[log + 1],
                                        .count = count,
                                        .kind = CHILDREN});
        }
        while (class < p->shape.class_count && p->shape.classes[class].width[tree] == 0)
            class ++;
        if (class == p->shape.class_count || prv_log_domain(p, class) != log)
            continue;
        struct td_arena_mark mark = td_arena_mark(p->job->arena);
        struct prv_digest *rows = hash_rows(p, tree, class ++, false);
        if (rows == NULL)
            return false;
        hash_all(
            p, (struct chunks){.out = out->level[log], .from = rows, .count = count, .kind = JOIN});
        td_arena_rewind(p->job->arena, mark);
    }
    return true;
}

/* ---- rows at spots: polynomials at a few points, far cheaper than their whole extension.
 *
 * Five points go through prv_dot_columns as the five coordinates of its weights.  Coefficients are
 * bit-reversed, so that the power of x at place k of piece j is inner[k] outer[j]. */

struct points {
    uint32_t count, log_rows, log_piece;
    uint32_t *inner, *outer; /* [count, rounded up to five][piece], [count][pieces]; Montgomery */
    const uint32_t *columns; /* of one chip */
    uint32_t width, pitch;
    struct td_kb *rows; /* [count][pitch], at that chip's first column */
};

/* out[k] = x^reverse(k), k < 2^log */
static void reversed_powers(uint32_t *out, uint32_t log, struct td_kb x)
{
    out[0] = td_kb_to_mont((struct td_kb){.v = 1});
    for (uint32_t m = 1; log-- > 0; m *= 2) {
        uint32_t factor = td_kb_to_mont(td_kb_pow(x, UINT64_C(1) << log));
        for (uint32_t k = 0; k < m; k++)
            out[m + k] = td_kb_mont_mul(out[k], factor);
    }
}

static void evaluate_columns(void *ctx, size_t task)
{
    const struct points *e = ctx;
    const uint32_t first = (uint32_t)task * DOT_COLUMNS, piece = UINT32_C(1) << e->log_piece,
                   pieces = UINT32_C(1) << (e->log_rows - e->log_piece),
                   width = e->width - first < DOT_COLUMNS ? e->width - first : DOT_COLUMNS;
    uint32_t values[PRV_QUERIES_MAX][DOT_COLUMNS] = {{0}};
    for (size_t j = 0; j < pieces; j++) {
        for (size_t at = 0; at < e->count; at += PRV_EXT_DEGREE) {
            struct prv_ext sums[DOT_COLUMNS] = {0};
            prv_dot_columns(sums, e->columns + ((size_t)first << e->log_rows) + j * piece,
                            (size_t)1 << e->log_rows, width, e->inner + at * piece, piece, piece);
            for (size_t k = at; k < at + PRV_EXT_DEGREE && k < e->count; k++)
                for (uint32_t c = 0; c < width; c++)
                    values[k][c] =
                        td_kb_raw_add(values[k][c], td_kb_mont_mul(sums[c].c[k - at].v,
                                                                   e->outer[k * pieces + j]));
        }
    }
    for (size_t k = 0; k < e->count; k++)
        memcpy(e->rows + k * e->pitch + first, values[k], width * sizeof *e->rows);
}

bool prv_rows_at(const struct prv_prover *p, enum prv_tree tree, uint32_t class,
                 const struct prv_spots *spots, struct td_kb *rows)
{
    const uint32_t log_rows = p->shape.classes[class].log_rows, log = prv_log_domain(p, class),
                   log_piece = log_rows < DOT_LOG_ROWS ? log_rows : DOT_LOG_ROWS,
                   log_pieces = log_rows - log_piece;
    const size_t weights = ((size_t)spots->count + PRV_EXT_DEGREE) << log_piece;
    struct td_arena_mark mark = td_arena_mark(p->job->arena);
    struct points e = {.count = spots->count,
                       .log_rows = log_rows,
                       .log_piece = log_piece,
                       .inner = prv_room(p->job, weights, sizeof *e.inner),
                       .outer =
                           prv_room(p->job, (size_t)spots->count << log_pieces, sizeof *e.outer),
                       .pitch = p->shape.classes[class].width[tree],
                       .rows = rows};
    if (e.inner == NULL || e.outer == NULL)
        return false;
    memset(e.inner, 0, weights * sizeof *e.inner);
    for (size_t k = 0; k < spots->count; k++) {
        struct td_kb x = coset_shift(log, prv_reverse(spots->at[k], log), TD_KB_GENERATOR);
        reversed_powers(e.outer + (k << log_pieces), log_pieces, x);
        reversed_powers(e.inner + (k << log_piece), log_piece,
                        td_kb_pow(x, UINT64_C(1) << log_pieces));
    }
    for (uint32_t c = 0; c < p->machine->chip_count; c++) {
        e.width =
            p->shape.log_rows[c] == log_rows ? prv_chip_width(&p->machine->chips[c], tree) : 0;
        e.columns = p->coefficients[tree][c];
        td_pool_run(p->job->pool, evaluate_columns, &e, (e.width + DOT_COLUMNS - 1) / DOT_COLUMNS);
        e.rows += e.width;
    }
    td_arena_rewind(p->job->arena, mark);
    return true;
}

bool prv_sibling_leaves(const struct prv_prover *p, enum prv_tree tree,
                        const struct prv_spots *spots, struct prv_digest *out, size_t pitch)
{
    const uint32_t class = tallest_class(p, tree), width = p->shape.classes[class].width[tree];
    struct prv_spots siblings = *spots;
    struct td_arena_mark mark = td_arena_mark(p->job->arena);
    struct td_kb *rows = prv_room(p->job, (size_t)spots->count * width, sizeof *rows);
    for (uint32_t k = 0; k < spots->count; k++)
        siblings.at[k] ^= 1;
    if (rows == NULL || !prv_rows_at(p, tree, class, &siblings, rows))
        return false;
    for (size_t k = 0; k < spots->count; k++) /* keccak has one tag for all leaves */
        prv_leaves_of_groups(out + k * pitch, true, rows + k * width, width, 1);
    td_arena_rewind(p->job->arena, mark);
    return true;
}

/* ---- words of folds */

/* Between five columns and their elements in bit-reversed order.  A task has the places whose
 * middle bits are its number: eight runs of eight on either side, so that cache lines are used
 * whole. */
struct reversal {
    uint32_t *columns;
    const struct prv_ext *from; /* NULL: the other way */
    struct prv_ext *to;
    uint32_t log_rows, tiles; /* of a task */
};

static void reverse_tiles(void *ctx, size_t task)
{
    static const uint8_t REVERSED[8] = {0, 4, 2, 6, 1, 5, 3, 7};
    const struct reversal *r = ctx;
    const uint32_t top = r->log_rows - 3;
    for (uint32_t tile = (uint32_t)task * r->tiles, end = tile + r->tiles; tile < end; tile++) {
        const size_t there = prv_reverse(tile << 3, r->log_rows);
        for (size_t k = 0; k < 64; k++) {
            size_t place = there + ((size_t)REVERSED[k % 8] << top) + REVERSED[k / 8];
            uint32_t *word = r->columns + (k / 8 << top) + (tile << 3) + k % 8;
            for (size_t i = 0; i < PRV_EXT_DEGREE; i++) {
                if (r->from != NULL)
                    word[i << r->log_rows] = r->from[place].c[i].v;
                else
                    r->to[place].c[i].v = word[i << r->log_rows];
            }
        }
    }
}

static void reverse(const struct prv_prover *p, struct reversal r)
{
    const uint32_t tiles = UINT32_C(1) << (r.log_rows - 6);
    r.tiles = tiles < 64 ? tiles : 64;
    td_pool_run(tiles > r.tiles ? p->job->pool : NULL, reverse_tiles, &r, tiles / r.tiles);
}

/* columns: room for ten. */
static void extend_word(const struct prv_prover *p, const struct prv_ext *coefficients,
                        uint32_t log_rows, uint32_t *table, uint32_t *columns,
                        struct prv_ext *values)
{
    uint32_t blowup = p->set->log_blowup,
             *extended = columns + ((size_t)PRV_EXT_DEGREE << log_rows);
    reverse(p, (struct reversal){.columns = columns, .from = coefficients, .log_rows = log_rows});
    for (uint32_t coset = 0; coset < 1u << blowup; coset++) {
        struct prv_ext *to = values + ((size_t)prv_reverse(coset, blowup) << log_rows);
        prv_ntt_table(table, log_rows, coset_shift(log_rows + blowup, coset, 1), false);
        prv_evaluate(extended, columns, PRV_EXT_DEGREE, log_rows, p->job->pool, table);
        reverse(p, (struct reversal){.columns = extended, .to = to, .log_rows = log_rows});
    }
}

bool prv_word_init(struct prv_word *out, const struct prv_prover *p,
                   const struct prv_ext *coefficients, uint32_t log_rows, uint32_t log_arity)
{
    *out = (struct prv_word){.log = log_rows + p->set->log_blowup, .log_arity = log_arity};
    out->values = prv_room(p->job, (size_t)1 << out->log, sizeof *out->values);
    struct td_arena_mark mark = td_arena_mark(p->job->arena);
    uint32_t *table = prv_room(p->job, prv_ntt_table_words(log_rows), sizeof *table);
    uint32_t *columns = prv_room(p->job, (size_t)2 * PRV_EXT_DEGREE << log_rows, sizeof *columns);
    if (out->values == NULL || table == NULL || columns == NULL)
        return false;
    extend_word(p, coefficients, log_rows, table, columns, out->values);
    td_arena_rewind(p->job->arena, mark);

    uint32_t log = out->log - log_arity;
    out->nodes.log = log;
    for (uint32_t level = log + 1; level-- > 0;) {
        out->nodes.level[level] = prv_room(p->job, (size_t)1 << level, sizeof(struct prv_digest));
        if (out->nodes.level[level] == NULL)
            return false;
        struct chunks chunks = {.out = out->nodes.level[level], .count = UINT32_C(1) << level};
        if (level == log) {
            chunks.groups = out->values[0].c;
            chunks.width = PRV_EXT_DEGREE << log_arity;
            chunks.kind = GROUPS;
        } else {
            chunks.from = out->nodes.level[level + 1];
            chunks.kind = CHILDREN;
        }
        hash_all(p, chunks);
    }
    return true;
}
