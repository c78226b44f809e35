/* Points as keys and proofs have them: big-endian coordinates without flags.  [prover] */
#pragma once

#include "prover/plonk/plonk.h"

/* Infinity is all zeros. */
void plonk_point_encode(uint8_t out[PLONK_POINT_BYTES], const blst_p1 *point);
/* False for a coordinate that is not reduced, and for a point off the curve or the subgroup. */
TD_MUST_CHECK bool plonk_point_decode(blst_p1 *out, const uint8_t bytes[PLONK_POINT_BYTES]);

/* In EIP-2537's order: x, then y, the real part of each first.  Infinity is refused too. */
void plonk_g2_encode(uint8_t out[PLONK_G2_BYTES], const blst_p2_affine *point);
TD_MUST_CHECK bool plonk_g2_decode(blst_p2_affine *out, const uint8_t bytes[PLONK_G2_BYTES]);

/* *sum += factor point */
void plonk_point_add(blst_p1 *sum, const blst_p1 *point, blst_fr factor);
/* Whether product = tau point, by a pairing. */
bool plonk_is_tau_times(const blst_p1 *product, const blst_p2_affine *tau, const blst_p1 *point);
