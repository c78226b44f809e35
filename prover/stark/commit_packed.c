#include "prover/stark/commit_packed.h"

#include "base/core/assert.h"
#include "base/host/poseidon2_vector.h"
#include "prover/field/ntt.h"
#include "prover/field/sums.h"
#include "prover/stark/answers.h"
#include "prover/stark/packing.h"
#include "prover/stark/prove.h"

#define SLICE_COLUMNS (16 * TD_P2_RATE)
#define LOG_CACHED                                                                                 \
    15u /* words that stay in the cache through their stages, with their twiddles                  \
         */

bool prv_packed_init(struct prv_commitment *c, const struct prv_key *key,
                     const struct prv_shape *shape, enum prv_tree tree, const struct prv_job *job)
{
    uint32_t first[PRV_LOG_ROWS_MAX + 1] = {0};
    TD_ASSERT(key->set->log_blowup == 1 && key->set->widths[tree] % TD_P2_RATE == 0);
    c->packed.log_rows = shape->packed_log_rows;
    c->packed.width = key->set->widths[tree];
    c->packed.columns = prv_room(job, c->packed.width, sizeof *c->packed.columns);
    for (uint32_t chip = 0; chip < key->machine->chip_count && c->packed.columns != NULL; chip++) {
        const uint32_t log = shape->log_rows[chip], log_k = c->packed.log_rows - log;
        const uint32_t width = prv_chip_width(&key->machine->chips[chip], tree);
        for (uint32_t j = 0; log != PRV_ABSENT && j < prv_packed_count(width, log_k); j++) {
            const uint32_t members = prv_packed_members(width, log_k, j);
            c->packed.columns[c->packed.used++] =
                (struct prv_packed_column){log, first[log], members};
            first[log] += members;
        }
    }
    return c->packed.columns != NULL;
}

static const uint32_t *twiddles_by(enum prv_path path, uint32_t log_rows, uint32_t coset,
                                   const struct prv_job *job)
{
    uint32_t *table = prv_room(job, prv_ntt_table_words(log_rows), sizeof *table);
    if (table != NULL)
        prv_ntt_table_by(path, table, log_rows, prv_coset_shift(log_rows + 1, coset), false);
    return table;
}

const uint32_t *prv_packed_twiddles(uint32_t log_rows, uint32_t coset, const struct prv_job *job)
{
    return twiddles_by(PRV_PLAIN, log_rows, coset, job);
}

/* ---- leaves: the columns pass through the rows' sponges, a slice at a time */

struct hashing {
    const struct prv_commitment *c;
    uint32_t coset;
    const uint32_t *twiddles;
    struct prv_digest *states;
    struct td_p2_slice slice;
    uint32_t *scratch;
    const struct prv_packed_column *wanted[PRV_PACKED_AT_ONCE];
};

/* `size` values of a packed column from `count` of its members, which have `rows` each.  Zeros
 * would follow them, with which a stage only repeats its first half. */
static void pack_values(uint32_t *to, uint32_t size, const uint32_t *from, uint32_t count,
                        uint32_t rows, const uint32_t *twiddles)
{
    const uint32_t half = size / 2;
    if (size == rows) {
        memcpy(to, from, size * sizeof *to);
    } else if (count == size && (half == rows || size <= 1u << LOG_CACHED)) {
        for (; rows < size; rows *= 2, from = to)
            prv_ntt_stage(to, from, size, rows, twiddles);
    } else if (count <= half) {
        pack_values(to, half, from, count, rows, twiddles);
        memcpy(to + half, to, half * sizeof *to);
    } else {
        pack_values(to, half, from, half, rows, twiddles);
        pack_values(to + half, half, from + half, count - half, rows, twiddles);
        prv_ntt_stage(to, to, size, half, twiddles);
    }
}

static void pack(void *ctx, size_t task)
{
    const struct hashing *h = ctx;
    const struct prv_packed_column *f = h->wanted[task];
    const struct prv_matrix *m = prv_matrix_of(h->c, f->log_rows);
    const uint32_t log = h->c->packed.log_rows, count = f->members << f->log_rows;
    uint32_t *to = h->scratch + (task << log);
    if (m->extension != NULL) {
        pack_values(to, 1u << log, prv_matrix_at(m, h->coset, f->first), count, 1u << f->log_rows,
                    h->twiddles);
        return;
    }
    /* The coefficients of one table lie together. */
    memcpy(to, m->coefficients[f->first], count * sizeof *to);
    memset(to + count, 0, ((1u << log) - count) * sizeof *to);
    prv_ntt_forward(to, to, log, h->twiddles);
}

static void absorb(void *ctx, size_t task)
{
    const struct hashing *h = ctx;
    const size_t first = task * TD_P2_SLICE_ROWS;
    td_p2_absorb_slice(td_p2_path_best(TD_P2_SLICE_ROWS), (uint32_t *)(h->states + first),
                       &h->slice, first);
}

/* Where the column is, or will be once the *count wanted ones are packed. */
static const uint32_t *place_of(struct hashing *h, uint32_t *count,
                                const struct prv_packed_column *f)
{
    const struct prv_matrix *m = prv_matrix_of(h->c, f->log_rows);
    if (m->extension != NULL && m->log_k == 0)
        return prv_matrix_at(m, h->coset, f->first);
    h->wanted[*count] = f;
    return h->scratch + ((size_t)(*count)++ << h->c->packed.log_rows);
}

bool prv_packed_leaves(struct prv_digest *out, const struct prv_commitment *c, uint32_t coset,
                       const struct prv_job *job)
{
    const uint32_t log = c->packed.log_rows, unused = c->packed.width - c->packed.used;
    const uint32_t *columns[SLICE_COLUMNS],
        *zeros = TD_ARENA_NEW(job->arena, uint32_t, (size_t)1 << log);
    struct hashing h = {.c = c, .coset = coset, .states = out, .slice.columns = columns};
    uint32_t next = unused - unused % TD_P2_RATE;
    struct td_p2_sponge sponge;

    h.twiddles = twiddles_by(c->matrices[0].extension != NULL ? PRV_PLAIN : prv_path_best(), log,
                             coset, job);
    h.scratch = prv_room(job, (size_t)PRV_PACKED_AT_ONCE << log, sizeof *h.scratch);
    if (zeros == NULL || h.twiddles == NULL || h.scratch == NULL)
        return false;
    /* One word into the next block, the sponge has surely permuted. */
    prv_packed_sponge(&sponge, c->packed.width, next + 1);
    for (size_t i = 0; i < (size_t)TD_P2_DIGEST << log; i++)
        ((uint32_t *)out)[i] = sponge.s[TD_P2_RATE + i / TD_P2_SLICE_ROWS % TD_P2_DIGEST].v;
    while (!h.slice.last) {
        uint32_t count = 0;
        h.slice.width = 0;
        while (!h.slice.last && h.slice.width < SLICE_COLUMNS &&
               count + TD_P2_RATE <= PRV_PACKED_AT_ONCE) {
            for (uint32_t i = 0; i < TD_P2_RATE; i++, next++)
                columns[h.slice.width++] =
                    next < unused ? zeros : place_of(&h, &count, &c->packed.columns[next - unused]);
            h.slice.last = next == c->packed.width;
        }
        td_pool_run(job->pool, pack, &h, count);
        td_pool_run(job->pool, absorb, &h, ((size_t)1 << log) / TD_P2_SLICE_ROWS);
    }
    return true;
}

/* ---- rows */

/* As prv_packed_value, in F_p. */
static struct td_kb value_at(const struct td_kb *values, uint32_t count, uint32_t k, struct td_kb x)
{
    if (count == 1)
        return values[0];
    const struct td_kb square = td_kb_mul(x, x);
    if (count <= k / 2)
        return value_at(values, count, k / 2, square);
    const struct td_kb odd = value_at(values + k / 2, count - k / 2, k / 2, square);
    return td_kb_add(value_at(values, k / 2, k / 2, square), td_kb_mul(x, odd));
}

bool prv_packed_rows(struct td_kb *out, const struct prv_commitment *c,
                     const struct prv_spots *spots, const struct prv_job *job)
{
    for (const struct prv_matrix *m = c->matrices; m < c->matrices + c->count; m++) {
        const struct td_arena_mark mark = td_arena_mark(job->arena);
        struct td_kb *rows = prv_room(job, (size_t)spots->count * m->width, sizeof *rows);
        struct prv_spots powers; /* where x^k lies */
        prv_spots_shift(&powers, spots, m->log_k);
        if (rows == NULL || !prv_matrix_rows(rows, m, &powers, job))
            return false;
        for (size_t i = 0; i < spots->count; i++) {
            const struct td_kb x =
                prv_coset_shift(spots->log, prv_reverse(spots->at[i], spots->log));
            const struct td_kb *row =
                rows + (size_t)prv_spots_find(&powers, spots->at[i] >> m->log_k) * m->width;
            for (uint32_t j = 0; j < c->packed.used; j++) {
                const struct prv_packed_column *f = &c->packed.columns[j];
                if (f->log_rows == m->log_rows)
                    out[i * c->packed.used + j] =
                        value_at(row + f->first, f->members, 1u << m->log_k, x);
            }
        }
        td_arena_rewind(job->arena, mark);
    }
    return true;
}
