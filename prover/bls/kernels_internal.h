/* What is compiled for each path (lanes.h). */
#pragma once

#include "prover/bls/poseidon2.h"

#define BLS_LANES_MAX 8u

/* ---- fr_lanes.c */

/* A factor in the limbs of lanes.h. */
struct fr_limbs {
    uint32_t l[9];
};

/* BLS_LANES_MAX transforms of 2^log elements.  Element j of number i is in[i + j in_step], and
 * its result k goes to out[i out_apart + k out_step].  `out` may be `in` if the layouts agree. */
struct fr_pass {
    const blst_fr *in;
    blst_fr *out;
    size_t in_step, out_step, out_apart;
    uint32_t log;
    const struct fr_limbs *twiddles; /* [2^log]: entry 1 splits the whole, 2 and 3 its halves, .. */
    const blst_fr *scales, *ratios;  /* result k is multiplied by scales[i] ratios[i]^k; or NULL */
    void *scratch;                   /* FR_PASS_BYTES for each element, aligned to 64 */
};

#define FR_PASS_BYTES (sizeof(uint64_t) * 9 * BLS_LANES_MAX)

struct fr_kernels {
    void (*permute)(struct fr_sponge states[BLS_LANES_MAX]);
    void (*transform)(const struct fr_pass *pass);
};

extern const struct fr_kernels fr_kernels_plain, fr_kernels_avx2, fr_kernels_avx512;

const struct fr_kernels *fr_kernels_of(enum prv_path path);
struct fr_limbs fr_limbs_of(blst_fr factor);
/* fr_p2_constants, and then what brings an integer into Montgomery form. */
const struct fr_limbs *fr_p2_limbs(void);

/* ---- g1_lanes.c */

#define G1_NEGATED (UINT32_C(1) << 31)
#define G1_GROUP_RUNS 512u /* that share an inversion; their state fits a second-level cache */

/* Points to be added up: entries[first .. first + length) go to sums[sum]. */
struct g1_run {
    uint32_t first, length, sum;
};

struct g1_group {
    const blst_p1_affine *points;
    const uint32_t *entries; /* indices of points, perhaps with G1_NEGATED */
    /* Longest first, each length a multiple of BLS_LANES_MAX times; G1_GROUP_RUNS at most. */
    const struct g1_run *runs;
    size_t run_count;
    blst_p1_affine *sums;
    void *scratch; /* G1_GROUP_BYTES, aligned to 64 */
};

#define G1_GROUP_BYTES (sizeof(uint64_t) * 14 * 5 * G1_GROUP_RUNS)

/* False when two operands of an addition had the same x. */
bool g1_add_runs_avx2(const struct g1_group *group);
bool g1_add_runs_avx512(const struct g1_group *group);
