/* From a list of operations to the bundles of air.cuh.  [prover]
 *
 * Some slots are a cache of columns.  A column that a bundle misses is loaded by the one before it,
 * in place of the column that was unused for longest. */
#pragma once

#include "prover/air/air.h"
#include "prover/cuda/kernels.h"

#define GPU_CACHE_SLOTS 8u   /* they follow the selectors' */
#define GPU_PREVIOUS 0xFFFFu /* an operand: the result of the operation before */

/* a op b, also into slot `to` unless that is 0.  With GPU_OP_END, a is the next constraint.  At
 * most one operand is GPU_PREVIOUS. */
struct gpu_listed {
    uint32_t code, to, a, b;
};

/* Returns how many bundles it has written: at most count + 1, or 0 if `room` is too little. */
uint32_t gpu_bundles_make(struct gpu_bundle *out, uint32_t room, const struct gpu_listed *ops,
                          uint32_t count);
