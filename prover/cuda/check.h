/* The self-check of a device, and its fallback to the plain kernels: those without inline assembly
 * or warp functions, and hardly optimized.  docs/operate/gpu.md.  [prover]
 *
 * The checks overwrite the arena, so no proof may be on the device meanwhile. */
#pragma once

#include "prover/cuda/gpu.h"

#define GPU_CHECK_BYTES (UINT64_C(5) << 20) /* of the arena */

/* Zero before the first check; each adds to it. */
struct gpu_verdicts {
    struct {
        uint32_t launches, wrong; /* wrong: it faulted or differed */
        uint64_t time_ns;         /* of all launches, by the host's clock */
    } kernels[GPU_KERNEL_COUNT];
    char first[GPU_TEXT_BYTES]; /* what went wrong first, for people; empty if nothing did */
};

/* Make small proofs on the device and on the CPU; if they differ, or with `each_launch`, compare
 * every launch.  TD_E_IO when the device is wrong or fails; TD_E_LIMIT when its arena is below
 * GPU_CHECK_BYTES; TD_E_NOMEM.  Each comes with verdicts->first. */
TD_MUST_CHECK enum td_error gpu_check(struct gpu *g, struct gpu_verdicts *verdicts,
                                      bool each_launch);

/* Compare the kernels that expand an execution log, which gpu_check lacks, on the first rows of
 * each table of trace->log.  The same errors. */
TD_MUST_CHECK enum td_error gpu_check_log(struct gpu *g, struct gpu_verdicts *verdicts,
                                          const struct prv_machine *machine,
                                          const struct gpu_trace *trace);

/* gpu_open and gpu_check, with their errors; after one the device is closed and g->text says why.
 * If the check fails, `plain` is tried, unless it is NULL, and g->why_plain is set. */
TD_MUST_CHECK enum td_error gpu_open_checked(struct gpu *g, gpu_open_fn *open, gpu_open_fn *plain,
                                             uint32_t ordinal, uint64_t mem_limit_bytes);
