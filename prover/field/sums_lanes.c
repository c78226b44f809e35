/* Weighted sums in lanes; compiled once for each instruction set and once without.
 *
 * Products are added in 64 bits (lanes_ext.h); one reduction ends a sum. */
#include "prover/field/lanes_ext.h"
#include "prover/field/sums.h"

#define LINE_WORDS 16u

static void grow(uint32_t *weights, size_t pitch, uint32_t have, const struct prv_ext *factor)
{
    struct vec_ext f = ve_set(factor);
    for (uint32_t k = 0; k < have; k += LANES)
        ve_store(weights + have + k, pitch, ve_mul(ve_load(weights + k, pitch), f));
}

#if LANES > 1
/* (high 2^32 + the lower halves) 2^-32; `wrapped` is the whole sum modulo 2^64. */
LANE_INLINE struct td_kb sum_of(vec high, vec wrapped)
{
    uint64_t highs[LANES / 2], sums[LANES / 2], upper = 0, all = 0;
    v_store(highs, high);
    v_store(sums, wrapped);
    for (uint32_t i = 0; i < LANES / 2; i++) {
        upper += highs[i];
        all += sums[i];
    }
    return (struct td_kb){
        .v = td_kb_raw_add((uint32_t)(upper % TD_KB_P), td_kb_mont_reduce(all - (upper << 32)))};
}

/* Four products fit 64 bits.  Their upper halves are added apart, so nothing is folded on the way,
 * and ten sums fit AVX2's registers.  The column `next` is fetched meanwhile. */
LANE_INLINE void dot_one(struct prv_ext *sum, const uint32_t *from, const uint32_t *next,
                         const uint32_t *weights, size_t pitch, uint32_t count)
{
    vec high[PRV_EXT_DEGREE], wrapped[PRV_EXT_DEGREE];
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        high[i] = wrapped[i] = v_set(0);
    for (size_t k = 0; k < count; k += 2 * LANES) {
        for (size_t line = 0; line < 2 * LANES; line += LINE_WORDS)
            __builtin_prefetch(next + k + line);
        vec a = v_load(from + k), b = v_load(from + k + LANES), a_odd = v_high(a),
            b_odd = v_high(b);
#pragma GCC unroll 5
        for (unsigned i = 0; i < PRV_EXT_DEGREE; i++) {
            const uint32_t *w = weights + i * pitch + k;
            vec t = v_add_64(v_mul_64(a, v_load(w)), v_mul_64(a_odd, v_load(w + 1)));
            t = v_add_64(t, v_mul_64(b, v_load(w + LANES)));
            t = v_add_64(t, v_mul_64(b_odd, v_high(v_load(w + LANES))));
            wrapped[i] = v_add_64(wrapped[i], t);
            high[i] = v_add_64(high[i], v_high(t));
        }
    }
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        sum->c[i] = td_kb_add(sum->c[i], sum_of(high[i], wrapped[i]));
}
#else
LANE_INLINE void dot_one(struct prv_ext *sum, const uint32_t *from, const uint32_t *next,
                         const uint32_t *weights, size_t pitch, uint32_t count)
{
    (void)next;
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++) {
        struct wide all = w_mul(0, 0);
        for (size_t k = 0; k < count; k++)
            all = w_fold(w_add(all, w_mul(from[k], weights[i * pitch + k])));
        sum->c[i].v = td_kb_raw_add(sum->c[i].v, w_reduce(all));
    }
}
#endif

static void dot(struct prv_ext *sums, const uint32_t *columns, size_t stride, uint32_t width,
                const uint32_t *weights, size_t pitch, uint32_t count)
{
    for (uint32_t c = 0; c < width; c++)
        dot_one(sums + c, columns + c * stride, columns + (c + 1 < width ? c + 1 : c) * stride,
                weights, pitch, count);
}

LANE_INLINE void add_column(struct wide sum[PRV_EXT_DEGREE], const uint32_t *column,
                            const uint32_t *weight)
{
    vec x = v_load(column);
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        sum[i] = w_add(sum[i], w_scale(x, v_set(weight[i])));
}

static void mix(uint32_t *out, size_t pitch, const uint32_t *const *columns, size_t first,
                const uint32_t *weights, uint32_t width, uint32_t count)
{
    for (uint32_t k = 0; k < count; k += LANES) {
        struct wide sum[PRV_EXT_DEGREE];
        for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
            sum[i] = w_mul(v_set(0), v_set(0));
        for (uint32_t c = 0; c < width; c++) {
            add_column(sum, columns[c] + first + k, weights + (size_t)c * PRV_EXT_DEGREE);
            if (c % 2 == 0)
                continue;
            for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
                sum[i] = w_fold(sum[i]);
        }
        for (unsigned i = 0; i < PRV_EXT_DEGREE; i++) {
            uint32_t *to = out + i * pitch + k;
            v_store(to, v_add(v_load(to), w_reduce(w_fold(sum[i]))));
        }
    }
}

static void add_products(uint32_t *sum, const uint32_t *values, const struct prv_ext *less,
                         const uint32_t *weights, size_t pitch, uint32_t count)
{
    const struct vec_ext l = ve_set(less);
    for (uint32_t k = 0; k < count; k += LANES) {
        struct vec_ext x =
            ve_mul(ve_sub(ve_load(values + k, pitch), l), ve_load(weights + k, pitch));
        ve_store(sum + k, pitch, ve_add(ve_load(sum + k, pitch), x));
    }
}

static void butterflies(uint32_t *a, uint32_t *b, const uint32_t factors[3], uint32_t count)
{
    const vec by_a = v_set(factors[0]), by_b = v_set(factors[1]), after = v_set(factors[2]);
    for (uint32_t k = 0; k < count; k += LANES) {
        const vec x = v_scale(v_load(a + k), by_a), y = v_scale(v_load(b + k), by_b);
        v_store(a + k, v_add(x, y));
        v_store(b + k, v_scale(v_sub(x, y), after));
    }
}

static void stage(uint32_t *to, const uint32_t *from, uint32_t count, uint32_t half,
                  const uint32_t *table)
{
    for (size_t at = 0; at < count; at += 2 * (size_t)half) {
        for (size_t k = 0; k < half; k += LANES) {
            const vec x = v_load(from + at + k);
            const vec y = v_mul(v_load(from + at + half + k), v_load(table + half + k));
            v_store(to + at + k, v_add(x, y));
            v_store(to + at + half + k, v_sub(x, y));
        }
    }
}

const struct prv_sums_path LANE_NAME(prv_sums) = {grow, dot, mix, add_products, butterflies, stage};
