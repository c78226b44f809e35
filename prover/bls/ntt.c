/* The input is a square matrix, or half of one.  Its columns are transformed, multiplied by powers
 * of the root and written as rows; then the columns of that are transformed in place.  So memory is
 * passed twice, and neighbouring columns share their twiddles, one in each lane. */
#include "prover/bls/ntt.h"

#include "prover/bls/kernels_internal.h"
#include "prover/stark/machine.h"

struct columns {
    const struct fr_kernels *kernels;
    struct fr_pass pass; /* of the first ones */
    bool scaled;
    blst_fr root, shift, scale;
};

/* For the values at shift root^k, in bit-reversed order. */
static void set_twiddles(struct fr_limbs *out, uint32_t log, blst_fr root, blst_fr shift)
{
    for (uint32_t level = log; level-- > 0;) {
        blst_fr twiddle = shift;
        for (uint32_t k = 0; k < 1u << level; k++, twiddle = fr_mul(twiddle, root))
            out[(1u << level) + prv_reverse(k, level)] = fr_limbs_of(twiddle);
        shift = fr_mul(shift, shift);
        root = fr_mul(root, root);
    }
}

static void transform_columns(void *ctx, size_t index, void *scratch)
{
    const struct columns *c = ctx;
    const size_t first = index * BLS_LANES_MAX;
    blst_fr scales[BLS_LANES_MAX], ratios[BLS_LANES_MAX];
    struct fr_pass pass = c->pass;
    pass.in += first;
    pass.out += first * pass.out_apart;
    pass.scratch = scratch;
    if (c->scaled) {
        for (size_t i = 0; i < BLS_LANES_MAX; i++) {
            scales[i] = fr_mul(c->scale, fr_power(c->shift, first + i));
            ratios[i] = fr_power(c->root, first + i);
        }
        pass.scales = scales;
        pass.ratios = ratios;
    }
    c->kernels->transform(&pass);
}

static bool transform(blst_fr *out, const blst_fr *in, uint32_t log, struct columns c,
                      const struct bls_work *work)
{
    TD_ASSERT(log >= FR_NTT_LOG_MIN && log <= FR_NTT_LOG_MAX && out != in);
    const uint32_t log_height = log / 2, log_width = log - log_height;
    const size_t height = (size_t)1 << log_height, width = (size_t)1 << log_width;
    struct fr_limbs twiddles[1u << (FR_NTT_LOG_MAX + 1) / 2];

    c.kernels = fr_kernels_of(work->path);
    c.pass = (struct fr_pass){in, out, width, 1, height, log_height, .twiddles = twiddles};
    c.scaled = true;
    set_twiddles(twiddles, log_height, fr_power(c.root, width), fr_power(c.shift, width));
    if (!bls_work_run(work, transform_columns, &c, width / BLS_LANES_MAX, height * FR_PASS_BYTES))
        return false;
    c.pass = (struct fr_pass){out, out, height, height, 1, log_width, .twiddles = twiddles};
    c.scaled = false;
    set_twiddles(twiddles, log_width, fr_power(c.root, height), FR_ONE);
    return bls_work_run(work, transform_columns, &c, height / BLS_LANES_MAX, width * FR_PASS_BYTES);
}

bool fr_ntt_forward(blst_fr *values, const blst_fr *coefficients, uint32_t log, blst_fr shift,
                    const struct bls_work *work)
{
    const struct columns c = {.root = fr_root_of_unity(log), .shift = shift, .scale = FR_ONE};
    return transform(values, coefficients, log, c, work);
}

bool fr_ntt_inverse(blst_fr *coefficients, const blst_fr *values, uint32_t log,
                    const struct bls_work *work)
{
    const struct columns c = {
        .root = fr_inv(fr_root_of_unity(log)), .shift = FR_ONE, .scale = fr_inv(fr_pow2(log))};
    return transform(coefficients, values, log, c, work);
}
