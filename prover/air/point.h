/* A chip's programs at one point of the extension: the verifier's way.  Freestanding.  [prover] */
#pragma once

#include "prover/air/air.h"
#include "prover/field/ext.h"

/* Evaluate all constraints and combine them with powers of alpha, the last one times 1.
 *
 * frame   [chip->frame.size]; everything from `fixed` up to `work` set by the
 * caller, constants and the work area by this function */
struct prv_ext air_asserts_at(const struct air_chip *chip, struct prv_ext *frame,
                              struct prv_ext alpha);

#define AIR_EDGE_MAX 64u /* things that a chip without columns says */

/* Do the own constraints of a chip without columns hold?  Of the frame the public values count. */
TD_MUST_CHECK bool air_edge_holds(const struct air_chip *edge, struct prv_ext *frame);

/* Add up multiplicity / denominator over what a chip without columns says; frame as above, of which
 * the public values and both bus challenges count.  False when a denominator is zero. */
TD_MUST_CHECK bool air_edge_balance(const struct air_chip *edge, struct prv_ext *frame,
                                    struct prv_ext *balance);
