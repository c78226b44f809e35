/* Multi-scalar multiplication in G1.  Not in constant time.  [prover] */
#pragma once

#include "prover/bls/fr.h"
#include "prover/bls/work.h"

/* The sum of scalars[i] points[i].  False: the arena is short of 48 bytes a point and 8 MiB.
 *
 * points  [count], on the curve and none at infinity; 2 <= count < 2^31.  Fastest where no few of
 *         them add up to another, as with the powers of a set-up */
TD_MUST_CHECK bool g1_msm(blst_p1 *out, const blst_p1_affine *points, const blst_fr *scalars,
                          size_t count, const struct bls_work *work);
