#include "prover/field/sums.h"

#define SCALAR_POWERS 64u

const struct prv_sums_path *prv_sums_by(enum prv_path path)
{
#if defined(__x86_64__)
    if (path == PRV_AVX512)
        return &prv_sums_avx512;
    if (path == PRV_AVX2)
        return &prv_sums_avx2;
#endif
    (void)path;
    return &prv_sums_plain;
}

static struct prv_ext to_mont(struct prv_ext a)
{
    for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
        a.c[i].v = td_kb_to_mont(a.c[i]);
    return a;
}

/* Place i + m holds the power of place i times point^(rows / 2m). */
void prv_powers(uint32_t *weights, uint32_t log, struct prv_ext factor, struct prv_ext point)
{
    size_t pitch = (size_t)1 << log;
    struct prv_ext first[SCALAR_POWERS] = {factor};

    for (uint32_t m = 1; m < SCALAR_POWERS; m *= 2) {
        struct prv_ext step = prv_ext_pow(point, pitch / (2 * m));
        for (uint32_t i = 0; i < m; i++)
            first[i + m] = prv_ext_mul(first[i], step);
    }
    for (uint32_t k = 0; k < SCALAR_POWERS; k++) {
        struct prv_ext w = to_mont(first[k]);
        for (unsigned i = 0; i < PRV_EXT_DEGREE; i++)
            weights[i * pitch + k] = w.c[i].v;
    }
    for (uint32_t m = SCALAR_POWERS; m < pitch; m *= 2) {
        struct prv_ext step = to_mont(prv_ext_pow(point, pitch / (2 * m)));
        prv_sums_by(prv_path_best())->grow(weights, pitch, m, &step);
    }
}

void prv_dot_columns(struct prv_ext *sums, const uint32_t *columns, size_t stride, uint32_t width,
                     const uint32_t *weights, size_t pitch, uint32_t count)
{
    prv_sums_by(prv_path_best())->dot(sums, columns, stride, width, weights, pitch, count);
}

void prv_mix_columns(uint32_t *sum, size_t pitch, const uint32_t *const *columns, size_t first,
                     const uint32_t *weights, uint32_t width, uint32_t count)
{
    prv_sums_by(prv_path_best())->mix(sum, pitch, columns, first, weights, width, count);
}

void prv_add_products(uint32_t *sum, const uint32_t *values, const struct prv_ext *less,
                      const uint32_t *weights, size_t pitch, uint32_t count)
{
    prv_sums_by(prv_path_best())->add_products(sum, values, less, weights, pitch, count);
}

void prv_butterflies(uint32_t *a, uint32_t *b, const uint32_t factors[3], uint32_t count)
{
    prv_sums_by(prv_path_best())->butterflies(a, b, factors, count);
}

void prv_ntt_stage(uint32_t *to, const uint32_t *from, uint32_t count, uint32_t half,
                   const uint32_t *table)
{
    prv_sums_by(prv_path_best())->stage(to, from, count, half, table);
}
