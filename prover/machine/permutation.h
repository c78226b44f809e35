/* Poseidon2's permutation of width 24 as constraints: every S-box output is a column, and between
 * them all is linear and costs nothing, since a constraint may have degree 3.  [prover] */
#pragma once

#include "base/core/poseidon2.h"
#include "prover/air/build.h"
#include "prover/field/path.h"

#define P2_CUBES (8 * TD_P2_WIDTH + 23) /* S-boxes of a permutation */

/* s, of degree 1, becomes what it is permuted to, of degree 1 in the columns cubes[P2_CUBES].
 * on: 0 in rows that are all zeros; or the constant 1. */
void prv_p2_permute(struct air_x on, const struct air_x *cubes, struct air_x s[TD_P2_WIDTH]);

/* These columns in one row, for a canonical input. */
void prv_p2_cubes(uint32_t *to, size_t stride, const uint32_t input[TD_P2_WIDTH]);

/* The same in `count` rows, on the vector units; inputs: [count][TD_P2_WIDTH]. */
void prv_p2_cubes_many(uint32_t *to, size_t stride, const uint32_t *inputs, uint32_t count);
/* On a usable path of choice, for tests. */
void prv_p2_cubes_by(enum prv_path path, uint32_t *to, size_t stride, const uint32_t *inputs,
                     uint32_t count);
