/* Something to measure a prover with: neighbouring blocks of ether transfers from one account to
 * new ones, each a run of its own.  The same bytes on every machine. */
#pragma once

#include "base/core/arena.h"
#include "base/core/types.h"

/* out[blocks]: their witnesses in protocol `version`, 2 or later, as a guest sees them, the length
 * first, in `arena`, which needs about 2 KiB a transfer.  TD_E_NOMEM; others when so many do not
 * fit a block. */
TD_MUST_CHECK enum td_error node_sample_runs(struct td_bytes *out, uint32_t blocks,
                                             uint32_t transfers, uint32_t version,
                                             struct td_arena *arena);
/* The same for one block of version 2, whose transaction gives `gas` to `code` (hex with 0x).
 * *units: the block's native units. */
TD_MUST_CHECK enum td_error node_sample_call(struct td_bytes *out, uint64_t *units,
                                             const char *code, uint32_t gas,
                                             struct td_arena *arena);
