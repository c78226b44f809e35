/* Where the inputs of a tree's hashes lie.  A proof numbers leaves in bit-reversed order; here each
 * level keeps the rows of a coset in natural order, so that nothing is ever permuted: the children
 * of row k are the rows k and k + half of the level below. */
#pragma once

#include "prover/cuda/field.cuh"

GPU_FN const uint32_t *leaf_at(const struct gpu_leaves *a, uint32_t index)
{
    uint32_t log = a->log_rows - a->log_arity;
    return GPU_AT(const uint32_t, a->columns) + ((size_t)(index >> log) * a->width << a->log_rows) +
           (index & ((1u << log) - 1));
}

GPU_FN uint32_t leaf_word(const struct gpu_leaves *a, const uint32_t *leaf, uint32_t i)
{
    if (a->log_arity == 0)
        return leaf[(size_t)i << a->log_rows];
    return leaf[i % 5 << a->log_rows | gpu_reverse(i / 5, a->log_rows)];
}

GPU_FN uint32_t child_of(const struct gpu_nodes *a, uint32_t index)
{
    return index + (index >> a->log_run << a->log_run);
}
