/* What queries take from a commitment: rows, and the siblings on their way up. */
#include "prover/stark/answers.h"
#include "prover/field/ntt.h"
#include "prover/field/sums.h"
#include "prover/stark/leaves.h"
#include "prover/stark/prove.h"

#define DOT_COLUMNS 8u /* that pass while the powers of five points stay in the cache */
#define HASH_RUN 64u   /* rows hashed by one task */

/* Runs of 2^log_run neighbouring positions: run k begins at spots->at[k] << log_run. */
struct runs {
    const struct prv_matrix *m;
    const struct prv_spots *spots;
    uint32_t log_run;
    struct td_kb *out; /* [spot][2^log_run][width] */
};

/* ---- from the values on a coset */

struct gather {
    const struct runs *runs;
    const uint32_t *columns;
    uint32_t *const *listed; /* in their place, unless it is NULL */
    uint32_t first;          /* of the coset's spots */
};

static void gather(void *ctx, size_t task)
{
    const struct gather *g = ctx;
    const struct runs *r = g->runs;
    const uint32_t log_rows = r->m->log_rows;
    struct td_kb *out = r->out + ((g->first + task) * r->m->width << r->log_run);
    for (uint32_t j = 0; j < 1u << r->log_run; j++) {
        uint32_t position = r->spots->at[g->first + task] << r->log_run | j;
        const uint32_t row = prv_reverse(position, log_rows);
        for (size_t column = 0; column < r->m->width; column++)
            out++->v =
                (g->listed != NULL ? g->listed[column] : g->columns + (column << log_rows))[row];
    }
}

/* Spots ascend, so those of one coset lie together. */
static bool gather_runs(const struct runs *r, const struct prv_job *job)
{
    const uint32_t *at = r->spots->at, log = r->m->log_rows - r->log_run;
    for (uint32_t first = 0, end = 0; first < r->spots->count; first = end) {
        struct td_arena_mark mark = td_arena_mark(job->arena);
        uint32_t coset = prv_reverse(at[first] >> log, r->m->log_blowup);
        struct gather g = {r, prv_matrix_on(r->m, 0, r->m->width, coset, job),
                           coset == 1 ? r->m->second : NULL, first};
        if (g.columns == NULL)
            return false;
        while (end < r->spots->count && at[end] >> log == at[first] >> log)
            end++;
        td_pool_run(end - first > 1 ? job->pool : NULL, gather, &g, end - first);
        td_arena_rewind(job->arena, mark);
    }
    return true;
}

/* ---- from coefficients, where cosets are many and queries few.
 *
 * A run of R positions is the coset of R points that begins with x.  On it a column f agrees with
 * f mod (X^R - x^R), whose coefficient b is the polynomial in the column's part b at y = x^R, all
 * in bit-reversed order.  So a run costs what one point costs.
 *
 * Five points go through prv_dot_columns as the five coordinates of its weights.  The power of y at
 * place k of a part's piece j is inner[k] outer[j]. */

struct points {
    const struct runs *runs;
    uint32_t log_piece, log_pieces;
    uint32_t *inner, *outer; /* [spots, rounded up to five][piece], [spots][pieces]; Montgomery */
};

static struct td_kb first_point(const struct runs *r, size_t k)
{
    const uint32_t log = r->m->log_rows + r->m->log_blowup;
    return prv_coset_shift(log, prv_reverse(r->spots->at[k] << r->log_run, log));
}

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

/* One part of some columns, at every spot. */
static void evaluate_part(void *ctx, size_t task)
{
    const struct points *e = ctx;
    const struct runs *r = e->runs;
    const size_t part = task % (1u << r->log_run), first = (task >> r->log_run) * DOT_COLUMNS;
    const size_t width = r->m->width - first < DOT_COLUMNS ? r->m->width - first : DOT_COLUMNS;
    const uint32_t piece = 1u << e->log_piece, count = r->spots->count;
    uint32_t values[PRV_QUERIES_MAX][DOT_COLUMNS] = {{0}};

    for (size_t j = 0; j < 1u << e->log_pieces; j++) {
        const size_t offset = ((part << e->log_pieces) + j) * piece;
        for (size_t at = 0; at < count; at += PRV_EXT_DEGREE) {
            for (size_t c = 0; c < width; c++) {
                struct prv_ext sums = {{{0}}};
                prv_dot_columns(&sums, r->m->coefficients[first + c] + offset, 0, 1,
                                e->inner + at * piece, piece, piece);
                for (size_t k = at; k < at + PRV_EXT_DEGREE && k < count; k++) {
                    uint32_t outer = e->outer[(k << e->log_pieces) + j];
                    values[k][c] =
                        td_kb_raw_add(values[k][c], td_kb_mont_mul(sums.c[k - at].v, outer));
                }
            }
        }
    }
    for (size_t k = 0; k < count; k++)
        memcpy(r->out + ((k << r->log_run) + part) * r->m->width + first, values[k],
               width * sizeof *r->out);
}

/* From the remainders' coefficients to the run's rows, in place. */
static void evaluate_run(const struct runs *r, size_t k)
{
    const size_t width = r->m->width;
    struct td_kb *rows = r->out + (k * width << r->log_run);
    uint32_t table[1u << PRV_SKIPPED_MAX], words[1u << PRV_SKIPPED_MAX];

    prv_ntt_table_by(PRV_PLAIN, table, r->log_run, first_point(r, k), false);
    for (size_t c = 0; c < width; c++) {
        for (size_t j = 0; j < 1u << r->log_run; j++)
            words[j] = rows[j * width + c].v;
        prv_ntt_forward_by(PRV_PLAIN, words, words, r->log_run, table);
        for (uint32_t j = 0; j < 1u << r->log_run; j++)
            rows[j * width + c].v = words[prv_reverse(j, r->log_run)];
    }
}

static bool evaluate_runs(const struct runs *r, const struct prv_job *job)
{
    const uint32_t log_part = r->m->log_rows - r->log_run;
    const size_t count = r->spots->count;
    struct td_arena_mark mark = td_arena_mark(job->arena);
    struct points e = {.runs = r, .log_piece = log_part < PRV_LOG_PIECE ? log_part : PRV_LOG_PIECE};
    const size_t weights = (count + PRV_EXT_DEGREE) << e.log_piece;

    e.log_pieces = log_part - e.log_piece;
    e.inner = TD_ARENA_NEW(job->arena, uint32_t, weights);
    e.outer = prv_room(job, count << e.log_pieces, sizeof *e.outer);
    if (e.inner == NULL || e.outer == NULL)
        return false;
    for (size_t k = 0; k < count; k++) {
        struct td_kb y = td_kb_pow(first_point(r, k), UINT64_C(1) << r->log_run);
        reversed_powers(e.outer + (k << e.log_pieces), e.log_pieces, y);
        reversed_powers(e.inner + (k << e.log_piece), e.log_piece,
                        td_kb_pow(y, UINT64_C(1) << e.log_pieces));
    }
    td_pool_run(job->pool, evaluate_part, &e,
                (size_t)(r->m->width + DOT_COLUMNS - 1) / DOT_COLUMNS << r->log_run);
    for (size_t k = 0; k < count && r->log_run > 0; k++)
        evaluate_run(r, k);
    td_arena_rewind(job->arena, mark);
    return true;
}

/* ---- rows and siblings */

static bool find_runs(const struct runs *r, const struct prv_job *job)
{
    bool from_cosets = r->m->extension != NULL || r->m->log_blowup <= PRV_LOG_FEW_COSETS;
    return from_cosets ? gather_runs(r, job) : evaluate_runs(r, job);
}

bool prv_matrix_rows(struct td_kb *out, const struct prv_matrix *m, const struct prv_spots *spots,
                     const struct prv_job *job)
{
    return find_runs(&(struct runs){m, spots, 0, out}, job);
}

struct hashing {
    const struct prv_commitment *c;
    const struct runs *runs;
    struct prv_digest *out;
    size_t count;
};

static void hash_run(void *ctx, size_t task)
{
    const struct hashing *h = ctx;
    const size_t first = task * HASH_RUN, left = h->count - first;
    const uint32_t width = h->runs->m->width;
    const struct td_rows rows = {&h->runs->out[first * width].v, 1, width, width};
    prv_hash_rows(h->out + first, h->c->hash, h->c->tag, &rows,
                  (uint32_t)(left < HASH_RUN ? left : HASH_RUN));
}

/* The digests of the matrix's rows under each of the nodes `tops`, which lie log_run levels higher.
 */
static bool hash_runs(struct prv_digest *out, const struct prv_commitment *c,
                      const struct prv_matrix *m, const struct prv_spots *tops, uint32_t log_run,
                      const struct prv_job *job)
{
    const size_t count = (size_t)tops->count << log_run;
    struct td_arena_mark mark = td_arena_mark(job->arena);
    struct runs r = {m, tops, log_run, prv_room(job, count * m->width, sizeof *r.out)};
    if (r.out == NULL || !find_runs(&r, job))
        return false;
    td_pool_run(job->pool, hash_run, &(struct hashing){c, &r, out, count},
                (count + HASH_RUN - 1) / HASH_RUN);
    td_arena_rewind(job->arena, mark);
    return true;
}

/* The siblings in the levels that were not kept: the subtrees around the spots are hashed again. */
static bool skipped_siblings(struct prv_digest *out, const struct prv_commitment *c,
                             const struct prv_spots *spots, const struct prv_job *job)
{
    const uint32_t tallest = c->matrices[0].log_rows, skipped = prv_skipped_levels(tallest);
    struct prv_spots tops;
    prv_spots_shift(&tops, spots, skipped);
    struct td_arena_mark mark = td_arena_mark(job->arena);
    struct prv_digest *level = prv_room(job, (size_t)tops.count << skipped, sizeof *level);
    struct prv_digest *rows = prv_room(job, (size_t)tops.count << skipped, sizeof *rows);

    if (level == NULL || rows == NULL)
        return false;
    for (uint32_t up = 0; up < skipped; up++) {
        const struct prv_matrix *m = prv_matrix_of(c, tallest - up);
        const uint32_t log_run = skipped - up, count = tops.count << log_run;
        if (m != NULL && !hash_runs(up == 0 ? level : rows, c, m, &tops, log_run, job))
            return false;
        if (up > 0)
            prv_hash_nodes(level, c->hash, level, level + 1, 2, count);
        if (up > 0 && m != NULL)
            prv_hash_nodes(level, c->hash, level, rows, 1, count);
        for (size_t k = 0; k < spots->count; k++) {
            uint32_t top = prv_spots_find(&tops, spots->at[k] >> skipped);
            out[k * spots->log + up] =
                level[(top << log_run) + (spots->at[k] >> up ^ 1) % (1u << log_run)];
        }
    }
    td_arena_rewind(job->arena, mark);
    return true;
}

bool prv_paths(struct prv_digest *out, const struct prv_commitment *c,
               const struct prv_spots *spots, const struct prv_job *job)
{
    const uint32_t tallest = prv_commitment_log_rows(c);
    for (size_t k = 0; k < spots->count; k++) {
        for (uint32_t up = prv_commitment_skipped(c); up < spots->log; up++) {
            uint32_t at = spots->at[k] >> up ^ 1, log_rows = up < tallest ? tallest - up : 0;
            size_t place = (at >> log_rows << log_rows) + prv_reverse(at, log_rows);
            out[k * spots->log + up] = c->nodes[((size_t)1 << (spots->log - up)) + place];
        }
    }
    return prv_commitment_skipped(c) == 0 || skipped_siblings(out, c, spots, job);
}
