/* Openings, deep quotients, folds and answers.  Where prover/stark/open.c divides coefficients by X
 * - z one after the other, values on a coset are divided here, all at once: the same polynomial. */
#pragma once

#include "prover/cuda/ntt.cuh"

GPU_FN void powers(const struct gpu_powers *a, struct gpu_thread t)
{
    struct gpu_ext x = ext_of(KB_ONE);
    if (t.index >> a->log_rows != 0)
        return;
    GPU_ROLLED
    for (uint32_t i = 0; i < a->log_rows; i++) {
        if (t.index >> i & 1)
            x = ext_mul(x, a->factors[i]);
    }
    ext_store(GPU_AT(uint32_t, a->out) + t.index, (size_t)1 << a->log_rows, x);
}

/* Blocks that run together have the same rows, and those for two points the same columns too.  So
 * weights come from the cache, and columns are read from memory once. */
GPU_FN void dot(const struct gpu_dot *a, struct gpu_thread t)
{
    uint32_t rows = 1u << a->log_rows, first = (t.x >> a->log_points) * GPU_DOT_COLUMNS;
    const uint32_t point = t.x & a->log_points;
    uint32_t width = gpu_min(a->width - first, GPU_DOT_COLUMNS);
    if (t.phase == 0) {
        const uint32_t *columns = GPU_AT(const uint32_t, a->columns) + (size_t)first * rows;
        const uint32_t *weights = GPU_AT(const uint32_t, a->weights) + (size_t)5 * point * rows;
        struct ext_sum sums[GPU_DOT_COLUMNS] = {{{0}}};
        uint32_t end = gpu_min(rows, (t.y + 1) * GPU_DOT_ROWS);
        GPU_ROLLED
        for (uint32_t k = t.y * GPU_DOT_ROWS + 4 * t.id; k < end; k += 4 * 256) {
            struct quad w[5], x[GPU_DOT_COLUMNS];
            GPU_UNROLLED
            for (uint32_t c = 0; c < GPU_DOT_COLUMNS; c++)
                x[c] = *(const struct quad *)(columns + (gpu_min(c, width - 1) * rows + k));
            GPU_UNROLLED
            for (uint32_t i = 0; i < 5; i++)
                w[i] = *(const struct quad *)(weights + (i * rows + k));
            GPU_UNROLLED
            for (uint32_t i = 0; i < 4; i++) {
                const struct gpu_ext weight = {
                    {w[0].w[i], w[1].w[i], w[2].w[i], w[3].w[i], w[4].w[i]}};
                GPU_UNROLLED
                for (uint32_t c = 0; c < GPU_DOT_COLUMNS; c++)
                    ext_accumulate_term(&sums[c], weight, x[c].w[i], i, 4);
            }
        }
        GPU_UNROLLED
        for (uint32_t c = 0; c < GPU_DOT_COLUMNS; c++)
            ext_store(t.shared + 5 * 257 * c + t.id, 257, ext_reduce(&sums[c]));
    } else if (t.id < 5 * width) {
        uint64_t sum = 0;
        for (uint32_t i = 0; i < 256; i++)
            sum += t.shared[257 * t.id + i];
        gpu_atomic_add(GPU_AT(uint64_t, a->sums[point]) + 5 * first + t.id, sum);
    }
}

#define MIX_COLUMNS 8u /* at a time, so that enough loads are under way */

/* Neighbouring blocks have the same rows for the two points, so columns are read from memory once.
 */
GPU_FN void mix(const struct gpu_mix *a, struct gpu_thread t)
{
    const size_t rows = (size_t)1 << a->log_rows;
    const uint32_t point = t.x % 2, row = t.x / 2 * GPU_MIX_ROWS + 4 * t.id;
    const uint32_t width = point < a->points ? a->width : 0;
    const uint32_t *columns = GPU_AT(const uint32_t, a->columns) + row;
    const struct gpu_ext *weights = GPU_AT(const struct gpu_ext, a->weights) + point;
    struct ext_sum sums[4] = {{{0}}};
    if (row >= rows)
        return;
    GPU_ROLLED
    for (uint32_t first = 0; first < width; first += MIX_COLUMNS) {
        struct quad x[MIX_COLUMNS] = {{{0}}};
        GPU_UNROLLED
        for (uint32_t i = 0; i < MIX_COLUMNS; i++) {
            const uint32_t c = gpu_min(first + i, width - 1);
            const uint32_t column = a->list == 0 ? c : GPU_AT(const uint32_t, a->list)[c];
            if (first + i < width)
                x[i] = *(const struct quad *)(columns + column * rows);
        }
        GPU_UNROLLED
        for (uint32_t i = 0; i < MIX_COLUMNS; i++) {
            const struct gpu_ext weight = weights[2 * gpu_min(first + i, width - 1)];
            GPU_UNROLLED
            for (uint32_t k = 0; k < 4; k++)
                ext_accumulate_term(&sums[k], weight, x[i].w[k], i, MIX_COLUMNS);
        }
    }
    quads_store(GPU_AT(uint32_t, a->out) + 5 * rows * point + row, rows, sums);
}

GPU_FN void deep(const struct gpu_deep *a, struct gpu_thread t)
{
    size_t rows = (size_t)1 << (a->log_rows + a->log_k);
    uint32_t member = t.index >> a->log_rows, row = t.index - (member << a->log_rows);
    if (t.index >= rows)
        return;
    const uint32_t *mixed = GPU_AT(const uint32_t, a->mixed) + t.index;
    const struct gpu_ext *values = GPU_AT(const struct gpu_ext, a->values) + 2 * member;
    struct gpu_ext x = ext_of(coset_point(a->twiddles, a->log_rows, row));
    struct gpu_ext here = ext_sub(x, a->points[0]), next = ext_sub(x, a->points[1]);
    struct gpu_ext above =
        ext_add(ext_mul(next, ext_sub(ext_load(mixed, rows), values[0])),
                ext_mul(here, ext_sub(ext_load(mixed + 5 * rows, rows), values[1])));
    ext_store(GPU_AT(uint32_t, a->out) + t.index, rows,
              ext_mul(above, ext_inverse(ext_mul(here, next), &a->frobenius)));
}

/* Bit-reversed, the parts f0, f1, .. are whole stretches of the coefficients. */
GPU_FN void fold(const struct gpu_fold *a, struct gpu_thread t)
{
    size_t rows = (size_t)1 << a->log_rows;
    if (t.index >= rows)
        return;
    const uint32_t *from = GPU_AT(const uint32_t, a->from) + t.index;
    struct gpu_ext sum =
        a->joining == 0 ? ext_of(0) : ext_load(GPU_AT(const uint32_t, a->joining) + t.index, rows);
    GPU_ROLLED
    for (uint32_t k = 1u << a->log_arity; k-- > 0;)
        sum = ext_add(ext_mul(a->beta, sum),
                      ext_load(from + gpu_reverse(k, a->log_arity) * rows, rows << a->log_arity));
    ext_store(GPU_AT(uint32_t, a->out) + t.index, rows, sum);
}

GPU_FN void gather(const struct gpu_gather *a, struct gpu_thread t)
{
    if (t.index >= a->count * a->width)
        return;
    uint64_t first = GPU_AT(const uint64_t, a->list)[t.index / a->width];
    uint32_t x = GPU_AT(const uint32_t, a->from)[first + (uint64_t)(t.index % a->width) * a->pitch];
    uint32_t *row = GPU_AT(uint32_t, a->out) + t.index / a->width * a->out_pitch;
    row[t.index % a->width] = a->to_plain ? kb_plain(x) : x;
}
