/* The fixed columns that release 0.1 made of an image.  Frozen: its keys depend on every cell. */
#pragma once

#include "executor/rv32/program.h"
#include "prover/stark/prove.h"

/* Fill fixed[AIR_CHIPS_MAX] for that release's RISC-V machine, in `arena`, with 2^log_rows_min rows
 * or more.  TD_E_RANGE when the image does not start at RV32_IMAGE_BASE or is too large;
 * TD_E_NOMEM. */
TD_MUST_CHECK enum td_error prv_legacy_fixed(struct prv_table *fixed,
                                             const struct rv32_program *program,
                                             uint8_t log_rows_min, struct td_arena *arena);
