/* From a chip's own constraints to the operations of air.cuh, so that a new or changed chip needs
 * no new kernel.  [prover]
 *
 * A thread runs its operations one after the other and mostly waits for each, so only many threads
 * keep a device busy.  The program of a short table is therefore cut into chunks, each with threads
 * of its own.  A chunk has some of the constraints, and computes again what it shares with other
 * chunks. */
#pragma once

#include "base/core/arena.h"
#include "prover/air/air.h"
#include "prover/cuda/kernels.h"

struct gpu_program {
    struct gpu_chunks chunks; /* its bundles are counted among those of the whole proof */
    uint32_t log_chunks;
    uint32_t block_rows, shared_words; /* of a block; the latter may be more than it can have */
    bool has_selectors;
};

/* Returns log2 of the most chunks that a table of this height gets. */
uint32_t gpu_log_chunks_max(uint32_t log_rows);

/* Returns the most bundles that the program of a chip has. */
uint32_t gpu_program_bundles_max(const struct air_chip *chip);

/* Returns what an input of the chip's frame is as an operand. */
uint32_t gpu_operand_of(const struct air_chip *chip, const struct td_kb *publics, uint32_t place);

/* Appends the chip's program to `bundles`, which has *count and room for gpu_program_bundles_max
 * more.  Returns false when `scratch`, which is left as it was, is too small. */
TD_MUST_CHECK bool gpu_program_compile(struct gpu_program *out, struct gpu_bundle *bundles,
                                       uint32_t *count, const struct air_chip *chip,
                                       uint32_t log_rows, const struct td_kb *publics,
                                       struct td_arena *scratch);
