/* From the execution log to columns: the twin of prover/machine/trace.c. */
#pragma once

#include "prover/cuda/field.cuh"
#include "prover/machine/mode_row.h"

/* The tables use the same names.  C has no namespaces, but has compiled these files already. */
#ifdef __CUDACC__
/* clang-format off */
namespace PRV_ALU_ROW {
#include "prover/machine/alu_row.h"
}
namespace PRV_BITWISE_ROW {
#include "prover/machine/bitwise_row.h"
}
namespace PRV_COMPARE_ROW {
#include "prover/machine/compare_row.h"
}
namespace PRV_SHIFT_ROW {
#include "prover/machine/shift_row.h"
}
namespace PRV_JUMP_ROW {
#include "prover/machine/jump_row.h"
}
namespace PRV_WORD_ROW {
#include "prover/machine/word_row.h"
}
namespace PRV_SUBWORD_ROW {
#include "prover/machine/subword_row.h"
}
namespace PRV_ADDI_ROW {
#include "prover/machine/addi_row.h"
}
namespace PRV_BRANCH_ROW {
#include "prover/machine/branch_row.h"
}
namespace PRV_MUL_ROW {
#include "prover/machine/mul_row.h"
}
/* clang-format on */
#define FILL_OF(chip) chip##_ROW::fill
#else
#include "prover/machine/cpu.h"
#define FILL_OF(chip) chip.fill
#endif

/* Steps go through shared memory: they are read side by side, and their length is odd. */
GPU_FN void expand(const struct gpu_expand *a, struct gpu_thread t)
{
    if (t.phase == 0) {
        uint32_t first = t.x * GPU_EXPAND_SHARED;
        uint32_t words = gpu_min(a->count * GPU_STEP_WORDS - first, GPU_EXPAND_SHARED);
        for (uint32_t i = t.id; i < words; i += GPU_EXPAND_SHARED / GPU_STEP_WORDS)
            t.shared[i] = GPU_AT(const uint32_t, a->steps)[first + i];
        return;
    }
    if (t.index >= a->count)
        return;
    const struct prv_step step = ((const struct prv_step *)t.shared)[t.id];
    size_t stride = (size_t)1 << a->log_rows;
    uint32_t *cells = prv_mode_fill(GPU_AT(uint32_t, a->cells) + t.index, stride, &step);
    if (a->table == 0)
        FILL_OF(PRV_ALU)(cells, stride, &step);
    else if (a->table == 1)
        FILL_OF(PRV_BITWISE)(cells, stride, &step);
    else if (a->table == 2)
        FILL_OF(PRV_COMPARE)(cells, stride, &step);
    else if (a->table == 3)
        FILL_OF(PRV_SHIFT)(cells, stride, &step);
    else if (a->table == 4)
        FILL_OF(PRV_JUMP)(cells, stride, &step);
    else if (a->table == 5)
        FILL_OF(PRV_WORD)(cells, stride, &step);
    else if (a->table == 6)
        FILL_OF(PRV_SUBWORD)(cells, stride, &step);
    else if (a->table == 7)
        FILL_OF(PRV_ADDI)(cells, stride, &step);
    else if (a->table == 8)
        FILL_OF(PRV_BRANCH)(cells, stride, &step);
    else if (a->table == 9)
        FILL_OF(PRV_MUL)(cells, stride, &step);
}
