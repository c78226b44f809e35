/* From the execution log to the columns of the memory tree's tables and those that answer calls. */
#pragma once

#include "prover/cuda/poseidon2.cuh"
#include "prover/machine/keccak_row.h"
#include "prover/machine/memory_row.h"
#include "prover/machine/mulmod_row.h"
#include "prover/machine/poseidon2_row.h"
#include "prover/machine/secp_row.h"

#define RECORD(type, index) (GPU_AT(const struct type, a->records) + (index))

/* The twin of prv_nodes_fill and prv_p2_fill, which share the code of the rounds. */
GPU_FN void permutation_fill(uint32_t *cells, size_t stride, const struct gpu_expand_calls *a,
                             uint32_t index)
{
    bool is_node = a->table == 2;
    uint32_t first_cube = is_node ? (uint32_t)NODE_CUBE : (uint32_t)P2_CUBE;
    struct p2_log cubes = {cells + first_cube * stride, stride};
    uint32_t s[24];
    if (is_node) {
        prv_node_fill_inputs(cells, stride, RECORD(prv_node_row, index), s);
    } else {
        prv_p2_input(s, RECORD(prv_p2_row, index));
        prv_p2_fill_inputs(cells, stride, RECORD(prv_p2_row, index), s);
    }
    GPU_UNROLLED
    for (uint32_t i = 0; i < 24; i++)
        s[i] = kb_mont(s[i]);
    p2_rounds(s, &a->constants, cubes);
}

/* a->table counts from PRV_TABLE_LINE. */
GPU_FN void expand_calls(const struct gpu_expand_calls *a, struct gpu_thread t)
{
    uint32_t *cells = GPU_AT(uint32_t, a->cells), i = t.index;
    size_t stride = (size_t)1 << a->log_rows;
    if (i >= a->threads)
        return;
    if (a->table == 0)
        prv_line_fill(cells + i, stride, RECORD(prv_line_row, i));
    else if (a->table == 1)
        prv_kept_fill(cells + i, stride, RECORD(prv_kept_row, i));
    else if (a->table == 2 || a->table == 6)
        permutation_fill(cells + i, stride, a, i);
    else if (a->table == 3 || a->table == 9)
        prv_mulmod_fill_with(cells + i, stride, RECORD(prv_mulmod_call, i),
                             a->table == 3 ? MULMOD_WORDS : MULMOD_WIDE_WORDS,
                             GPU_AT(struct prv_limb_scratch, a->scratch) + i);
    else if (a->table == 4)
        prv_secp_fill_with(cells + i, stride, RECORD(prv_secp_call, i),
                           GPU_AT(struct prv_limb_scratch, a->scratch) + i);
    else if (a->table == 5)
        prv_p2_call_fill(cells + i, stride, RECORD(prv_p2_call_row, i));
    else if (a->table == 7)
        prv_keccak_fill(cells + i, stride, RECORD(prv_keccak_round, i));
    else if (a->table == 8)
        prv_keccak_call_fill(cells + i, stride, RECORD(prv_keccak_part, i));
}

/* The twin of prv_p2_cubes_many. */
GPU_FN void expand_hashes(const struct gpu_expand_hashes *a, struct gpu_thread t)
{
    const size_t rows = (size_t)1 << a->log_rows;
    const struct p2_log cubes = {GPU_AT(uint32_t, a->cubes) + t.index, rows};
    uint32_t s[24];
    if (t.index >= rows)
        return;
    GPU_UNROLLED
    for (uint32_t i = 0; i < 24; i++)
        s[i] = kb_mont(GPU_AT(const uint32_t, a->states)[i * rows + t.index]);
    p2_rounds(s, &a->constants, cubes);
}
