#include "prover/air/rows.h"

#include <string.h>

#include "base/core/assert.h"
#include "prover/air/rows_internal.h"

#define VECTOR_ROWS 16u /* a multiple of every path's lanes */
#define SLICE_ROWS 1024u
#define SHORT_SLICE_ROWS 256u /* of a short table, which may be wide */
#define SHORT_ROWS 8192u
#define SLICES_MAX 256u /* of one table's bus columns */

/* ---- choice */

/* Rows that are no whole vectors take the plain path. */
static const struct air_kernels *kernels(enum prv_path path, uint32_t count)
{
    TD_ASSERT(prv_path_usable(path));
#if defined(__x86_64__)
    if (path == PRV_AVX512 && count % VECTOR_ROWS == 0)
        return &air_kernels_avx512;
    if (path == PRV_AVX2 && count % VECTOR_ROWS == 0)
        return &air_kernels_avx2;
#endif
    (void)count;
    return &air_kernels_plain;
}

static void mark_column(bool *out, const struct air_chip *chip, uint32_t place)
{
    const struct air_frame *f = &chip->frame;
    if (place >= f->next && place < f->publics)
        place = (uint32_t)f->fixed + chip->next[place - f->next];
    if (place >= f->fixed && place < f->bus)
        out[place - f->fixed] = true;
}

void air_said_columns(bool *out, const struct air_chip *chip)
{
    memset(out, 0, ((size_t)chip->fixed_count + chip->main_count) * sizeof *out);
    for (uint32_t i = 0; i < chip->says.count; i++) {
        const struct air_op *op = &chip->says.ops[i];
        mark_column(out, chip, op->a);
        if (op->code != AIR_OUT)
            mark_column(out, chip, op->b);
    }
}

uint32_t air_said_count(const struct air_chip *chip)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < chip->interaction_count; i++)
        count += 1u + chip->interactions[i].length;
    return count;
}

void air_rows_combine_by(enum prv_path path, const struct air_rows *rows, struct prv_ext alpha,
                         uint32_t first, uint32_t count, uint32_t *const out[PRV_EXT_DEGREE])
{
    kernels(path, count)->combine(rows, alpha, first, count, out);
}

void air_rows_says_by(enum prv_path path, const struct air_rows *rows, uint32_t first,
                      uint32_t count, uint32_t *out)
{
    kernels(path, count)->says(rows, first, count, out);
}

void air_rows_combine(const struct air_rows *rows, struct prv_ext alpha, uint32_t first,
                      uint32_t count, uint32_t *const out[PRV_EXT_DEGREE])
{
    air_rows_combine_by(prv_path_best(), rows, alpha, first, count, out);
}

void air_rows_says(const struct air_rows *rows, uint32_t first, uint32_t count, uint32_t *out)
{
    air_rows_says_by(prv_path_best(), rows, first, count, out);
}

/* ---- bus columns: fractions and their sums by row, then phi from those sums */

struct filling {
    const struct air_rows *rows;
    uint32_t *bus, *phi;
    uint32_t slice_rows;
    enum prv_path path;
    struct prv_ext share;
    struct prv_ext sums[SLICES_MAX]; /* of a slice; then of all before it, shares taken off */
};

static void fill_slice(void *ctx, size_t slice)
{
    struct filling *f = ctx;
    uint32_t first = (uint32_t)slice * f->slice_rows;
    kernels(f->path, f->slice_rows)->fill(f->rows, first, f->slice_rows, f->bus);
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++) {
        const uint32_t *column = f->phi + i * f->rows->stride + first;
        uint64_t sum = 0; /* of fewer than 2^32 words */
        for (uint32_t k = 0; k < f->slice_rows; k++)
            sum += column[k];
        f->sums[slice].c[i] = td_kb_of_u64(sum);
    }
}

static void add_up_slice(void *ctx, size_t slice)
{
    const struct filling *f = ctx;
    uint32_t *at = f->phi + slice * f->slice_rows;
    struct prv_ext phi = f->sums[slice];
    for (uint32_t k = 0; k < f->slice_rows; k++, at++) {
        for (unsigned i = 0; i < PRV_EXT_DEGREE; i++) {
            uint32_t *cell = at + i * f->rows->stride;
            struct td_kb step = {.v = td_kb_raw_sub(*cell, f->share.c[i].v)};
            *cell = phi.c[i].v;
            phi.c[i] = td_kb_add(phi.c[i], step);
        }
    }
}

struct prv_ext air_bus_fill_by(enum prv_path path, const struct air_rows *rows, uint32_t *bus,
                               struct td_pool *pool)
{
    uint32_t count = UINT32_C(1) << rows->log_rows,
             pairs = (rows->chip->interaction_count + 1u) / 2;
    struct filling f = {.rows = rows, .bus = bus, .path = path, .slice_rows = SLICE_ROWS};
    struct prv_ext total = {{{0}}}, before = {{{0}}};

    TD_ASSERT(pairs > 0);
    f.phi = bus + PRV_EXT_DEGREE * (pairs - 1) * rows->stride;
    if (count <= SHORT_ROWS)
        f.slice_rows = SHORT_SLICE_ROWS;
    while (count / f.slice_rows > SLICES_MAX)
        f.slice_rows *= 2;
    if (count < f.slice_rows)
        f.slice_rows = count;
    uint32_t slices = count / f.slice_rows;
    td_pool_run(pool, fill_slice, &f, slices);
    for (uint32_t i = 0; i < slices; i++)
        total = prv_ext_add(total, f.sums[i]);

    f.share = prv_ext_scale(total, td_kb_inv((struct td_kb){.v = count}));
    struct prv_ext shares = prv_ext_scale(f.share, (struct td_kb){.v = f.slice_rows});
    for (uint32_t i = 0; i < slices; i++) {
        struct prv_ext sum = f.sums[i];
        f.sums[i] = before;
        before = prv_ext_add(before, prv_ext_sub(sum, shares));
    }
    td_pool_run(pool, add_up_slice, &f, slices);
    return total;
}

struct prv_ext air_bus_fill(const struct air_rows *rows, uint32_t *bus, struct td_pool *pool)
{
    return air_bus_fill_by(prv_path_best(), rows, bus, pool);
}
