/* From the execution log to the columns of the tables that answer calls. */
#pragma once

#include "prover/cuda/poseidon2.cuh"
#include "prover/machine/dot_row.h"
#include "prover/machine/keccak_row.h"
#include "prover/machine/mulmod_row.h"
#include "prover/machine/poseidon2_row.h"
#include "prover/machine/secp_row.h"

/* The twin of prv_p2_fill. */
GPU_FN void p2_fill(uint32_t *cells, size_t stride, const struct prv_p2_row *row,
                    const union gpu_round_constants *constants)
{
    struct p2_log cubes = {cells + P2_CUBE * stride, stride};
    uint32_t s[24];
    prv_p2_input(s, row);
    prv_p2_fill_inputs(cells, stride, row, s);
    GPU_UNROLLED
    for (uint32_t i = 0; i < 24; i++)
        s[i] = kb_mont(s[i]);
    p2_rounds(s, constants, cubes);
}

#define RECORD(type, index) (GPU_AT(const struct type, a->records) + (index))

GPU_FN void expand_calls(const struct gpu_expand_calls *a, struct gpu_thread t)
{
    uint32_t *cells = GPU_AT(uint32_t, a->cells), i = t.index;
    size_t stride = (size_t)1 << a->log_rows;
    if (i >= a->threads)
        return;
    if (a->table == 0)
        prv_mulmod_fill(cells, stride, RECORD(prv_mulmod_call, i));
    else if (a->table == 1)
        prv_secp_fill(cells + NUMBER_WORDS * i, stride, RECORD(prv_secp_call, i));
    else if (a->table == 2)
        prv_p2_call_fill(cells + i, stride, RECORD(prv_p2_call_row, i));
    else if (a->table == 3)
        p2_fill(cells + i, stride, RECORD(prv_p2_row, i), &a->constants);
    else if (a->table == 4)
        prv_dot_fill(cells + i, stride, RECORD(prv_dot_row, i));
    else if (a->table == 5)
        prv_keccak_fill(cells + i, stride, RECORD(prv_keccak_call, i / KECCAK_ROWS),
                        i % KECCAK_ROWS);
}
