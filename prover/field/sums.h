/* Weighted sums over whole tables: what openings and their batching are made of.  [prover]
 *
 *     prv_dot_columns    a number for each column:  sum over its rows, weighted by powers of z
 *     prv_mix_columns    a number for each row:     sum over columns, weighted by powers of b
 *
 * 1. Arrays of extension elements are planar: coefficient i of element k is at [i * pitch + k].
 * 2. Weights are Montgomery forms, columns and results plain.
 * 3. Counts of rows are multiples of 64; the same words come out on every path. */
#pragma once

#include "prover/field/ext.h"
#include "prover/field/path.h"

/* factor point^reverse(k) for k < 2^log, log >= 6, as weights: [PRV_EXT_DEGREE << log], pitch
 * 2^log. */
void prv_powers(uint32_t *weights, uint32_t log, struct prv_ext factor, struct prv_ext point);

/* sums[c] += sum over k < count of columns[c * stride + k] weights[k], for c < width. */
void prv_dot_columns(struct prv_ext *sums, const uint32_t *columns, size_t stride, uint32_t width,
                     const uint32_t *weights, size_t pitch, uint32_t count);

/* sum[k] += sum over c < width of weights[c] columns[c][first + k], for k < count; the weights one
 * after the other, five words each. */
void prv_mix_columns(uint32_t *sum, size_t pitch, const uint32_t *const *columns, size_t first,
                     const uint32_t *weights, uint32_t width, uint32_t count);

/* sum[k] += (values[k] - *less) weights[k], for k < count; all three arrays have this pitch. */
void prv_add_products(uint32_t *sum, const uint32_t *values, const struct prv_ext *less,
                      const uint32_t *weights, size_t pitch, uint32_t count);

/* With x = factors[0] a[k] and y = factors[1] b[k]: a[k] = x + y, b[k] = factors[2] (x - y), for k
 * < count.  The factors are Montgomery forms. */
void prv_butterflies(uint32_t *a, uint32_t *b, const uint32_t factors[3], uint32_t count);

/* One stage of a forward transform: butterflies between words that lie `half` apart.
 * `to` may be `from`.  table: prv_ntt_table_by's of the plain path. */
void prv_ntt_stage(uint32_t *to, const uint32_t *from, uint32_t count, uint32_t half,
                   const uint32_t *table);

/* The same on a path of choice, for tests and benchmarks. */
struct prv_sums_path {
    void (*grow)(uint32_t *weights, size_t pitch, uint32_t have, const struct prv_ext *factor);
    void (*dot)(struct prv_ext *sums, const uint32_t *columns, size_t stride, uint32_t width,
                const uint32_t *weights, size_t pitch, uint32_t count);
    void (*mix)(uint32_t *sum, size_t pitch, const uint32_t *const *columns, size_t first,
                const uint32_t *weights, uint32_t width, uint32_t count);
    void (*add_products)(uint32_t *sum, const uint32_t *values, const struct prv_ext *less,
                         const uint32_t *weights, size_t pitch, uint32_t count);
    void (*butterflies)(uint32_t *a, uint32_t *b, const uint32_t factors[3], uint32_t count);
    void (*stage)(uint32_t *to, const uint32_t *from, uint32_t count, uint32_t half,
                  const uint32_t *table);
};
extern const struct prv_sums_path prv_sums_plain, prv_sums_avx2, prv_sums_avx512;
const struct prv_sums_path *prv_sums_by(enum prv_path path);
