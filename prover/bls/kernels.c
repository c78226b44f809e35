#include "base/core/assert.h"
#include "prover/bls/kernels_internal.h"
#include "prover/bls/lanes.h"

const struct fr_kernels *fr_kernels_of(enum prv_path path)
{
    TD_ASSERT(prv_path_usable(path));
#if defined(__x86_64__)
    if (path != PRV_PLAIN)
        return path == PRV_AVX2 ? &fr_kernels_avx2 : &fr_kernels_avx512;
#endif
    return &fr_kernels_plain;
}

struct fr_limbs fr_limbs_of(blst_fr factor)
{
    struct fr_limbs out;
    blst_fr_lshift(&factor, &factor, BLST_SHIFT);
    const struct fr_integer form = {{factor.l[0], factor.l[1], factor.l[2], factor.l[3]}};
    for (uint32_t i = 0; i < LIMBS; i++)
        out.l[i] = fr_integer_bits(&form, i * LIMB_BITS, LIMB_BITS);
    return out;
}
