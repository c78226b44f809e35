/* The curve BLS12-381: precompiles 0x0b to 0x11 (EIP-2537) and 0x0a, the KZG point evaluation
 * (EIP-4844).
 *
 * An element of F_p is 64 bytes, big-endian and below p; one of F_p2 is the real part, then the
 * imaginary one.  A point is x, then y; all zero is infinity.  `degree` is 1 for G1 and 2 for G2.
 *
 * Inputs have their exact length.  False means that the precompile fails: a number is not below p,
 * a point is not on its curve, or, except in an addition, it is outside the subgroup.  No call
 * allocates; the stack need is below 24 KiB. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define EXEC_BLS_ELEMENT_BYTES 64u /* times the degree */
#define EXEC_BLS_POINT_BYTES 128u  /* times the degree */
#define EXEC_BLS_SCALAR_BYTES 32u
#define EXEC_BLS_PAIR_BYTES (3u * EXEC_BLS_POINT_BYTES)
#define EXEC_KZG_INPUT_BYTES 192u
#define EXEC_KZG_OUTPUT_BYTES 64u

/* in: two points */
bool exec_bls_add(uint8_t *out, const uint8_t *in, uint32_t degree);
/* in: `terms` times a point and a scalar */
bool exec_bls_msm(uint8_t *out, const uint8_t *in, size_t terms, uint32_t degree);
/* in: `pairs` times a point of G1 and one of G2; *one: the product of their pairings is 1 */
bool exec_bls_pairing(bool *one, const uint8_t *in, size_t pairs);
/* in: an element; out: its point by map_to_curve and clear_cofactor of RFC 9380 */
bool exec_bls_map(uint8_t *out, const uint8_t *in, uint32_t degree);

/* in: versioned hash, z, y, commitment, proof.  False unless the proof shows p(z) = y. */
bool exec_kzg_evaluate(uint8_t out[EXEC_KZG_OUTPUT_BYTES], const uint8_t in[EXEC_KZG_INPUT_BYTES]);
