/* Proving on a GPU: the same bytes as prv_prove.  docs/operate/gpu.md.  [prover]
 *
 *     trace ─▶ plan ─▶ device ─▶ proof ─▶ verified on the CPU ─▶ TD_OK
 *               │        ▲  └──── fault ────┴─ refused ─▶ counted
 *               │        └───── once more, opened anew ◀────┤
 *               └─ does not fit ─▶ left to the CPU ◀────────┘
 *
 * 1. Nothing that comes from the device is trusted, and none of it reaches an assertion.
 * 2. After GPU_STRIKES_MAX proofs in a row that failed twice, the device is left alone.  The first
 *    such proof only makes it change to the plain kernels, if it has them.
 * 3. Any number of threads may be in gpu_prove, and up to GPU_LANES of their proofs run side by
 *    side (leases.h).  All else but gpu_forget is for one thread.
 * 4. Who waits for a lane reports progress, and can be cancelled, as long as the device makes some.
 * 5. When gpu_prove returns, every upload has ended, unless the device is lost: then the trace's
 *    memory may be unmapped, but must not be written.
 */
#pragma once

#include <pthread.h>
#include <stdatomic.h>

#include "prover/cuda/leases.h"
#include "prover/cuda/port.h"
#include "prover/machine/segment.h"

#define GPU_STRIKES_MAX 3u
#define GPU_PATIENCE_MS 60000u /* for one answer; the longest stage should take under a second */

/* One for each of 32 threads and for each program's fixed columns; what finds no place is copied.
 */
#define GPU_REGIONS_MAX 96u
#define GPU_PROOF_REGIONS 2u /* its trace and its program's fixed columns */

/* Host memory that the driver was asked to register. */
struct gpu_region {
    const uint8_t *base;
    size_t bytes;      /* 0: it refused, and is not asked again */
    uint32_t closings; /* of the device by then: the next one ends the region */
};

struct gpu_counts {
    uint64_t proofs;    /* made and verified */
    uint64_t failures;  /* attempts: faults and wrong proofs */
    uint64_t fallbacks; /* proofs left to the CPU */
};

struct gpu_times {
    struct {
        uint64_t launches, time_ns;
    } kernels[GPU_KERNEL_COUNT];
};

/* One thread's commands to a lane of an open device. */
struct gpu_lane {
    const struct gpu *device;
    uint32_t index;
    bool failed;            /* its commands are dropped */
    char *text;             /* [GPU_TEXT_BYTES]: why */
    size_t staged_bytes;    /* of its pinned memory, which the device may still read */
    uint64_t traffic_bytes; /* read and written by kernels, each array once a launch */
    struct gpu_region in_place[GPU_PROOF_REGIONS];
};

/* It must not be moved.  Fields that are not atomic and have no lock change only while no proof has
 * a lease. */
struct gpu {
    struct gpu_port port;
    gpu_open_fn *open;
    gpu_open_fn *open_plain;        /* check.h; NULL when there is nothing left to fall back to */
    char why_plain[GPU_TEXT_BYTES]; /* empty until the fast kernels are given up */
    uint32_t ordinal;
    uint64_t arena_bytes_max;
    char text[GPU_TEXT_BYTES]; /* what went wrong last */
    struct gpu_lane lane;      /* of who has the device alone; it has failed while that is closed */
    uint32_t patience_ms;
    struct gpu_leases leases;
    _Atomic uint32_t strikes;
    atomic_bool
        lost; /* it hangs, or does not open again: after most faults CUDA refuses the process */
    /* Of the next three.  The port opens and closes only with it. */
    pthread_mutex_t regions_lock;
    struct gpu_region regions[GPU_REGIONS_MAX]; /* while open */
    uint32_t region_count, closings;
    atomic_bool has_refused;                /* to register a region */
    union gpu_round_constants constants[2]; /* Poseidon2's, keccak's */
    struct gpu_frobenius frobenius;
    struct gpu_times *times; /* see gpu_time_kernels */
    uint64_t launch_ns;      /* until a kernel that does nothing has ended */
};

/* What is proven, as for prv_prove; borrowed and never changed. */
struct gpu_trace {
    const struct prv_table *main;
    const struct td_kb *publics;
    /* Both NULL, or what prv_riscv_record gave beside these. */
    const struct prv_riscv_log *log;
    const uint32_t *rows;
    /* Register two regions, so that the device reads them without a copy: what job->arena holds,
     * and the program's fixed columns.  Each lies in one mapping, which needs gpu_forget. */
    bool in_place;
    bool lacks_cubes; /* a circuit's trace, made with PRV_TRACE_NO_CUBES */
};

/* What became of one proof. */
struct gpu_outcome {
    struct gpu_counts counts;
    char text[GPU_TEXT_BYTES];       /* why, where there are failures or fallbacks */
    bool turned_plain;               /* later proofs use the plain kernels */
    char why_copied[GPU_TEXT_BYTES]; /* empty, but for the device's first refused region */
    /* Of the last attempt. */
    uint64_t verify_ns, peak_bytes, traffic_bytes[PRV_STAGE_COUNT];
};

/* 13 GiB of 16: below 14 with the driver's own, which is about half a GiB. */
static inline uint64_t gpu_arena_bytes(uint64_t mem_limit_bytes)
{
    return mem_limit_bytes / 16 * 13;
}

/* Will gpu_prove try the device?  From any thread. */
static inline bool gpu_is_usable(const struct gpu *g)
{
    return !g->lost && g->strikes < GPU_STRIKES_MAX;
}

/* Errors are those of `open`, explained in g->text.  gpu_close is allowed in either case. */
TD_MUST_CHECK enum td_error gpu_open(struct gpu *g, gpu_open_fn *open, uint32_t ordinal,
                                     uint64_t mem_limit_bytes);
void gpu_close(struct gpu *g);

/* Opens the device again with a larger arena, if it has more free memory than a second process like
 * this one would need.  It has gpu_open's errors, after which the device is closed. */
TD_MUST_CHECK enum td_error gpu_grow(struct gpu *g);

/* A proof that prv_verify has accepted, in job->arena.  TD_E_CANCELLED on request; after any other
 * error it is for the CPU to make, and the arena is as before.  Fills *outcome in any case. */
TD_MUST_CHECK enum td_error gpu_prove(struct gpu *g, struct td_bytes *proof,
                                      struct gpu_outcome *outcome,
                                      const struct prv_program *program,
                                      const struct gpu_trace *trace, const struct prv_job *job);

/* Unregister whatever lies in this mapping, before it is unmapped.  From any thread, while no
 * proof uses the mapping. */
void gpu_forget(struct gpu *g, const struct td_arena *mapping);

/* One attempt, neither verified nor counted.  Errors of prv_prove; TD_E_LIMIT when the device is
 * too small, TD_E_IO when it fails. */
TD_MUST_CHECK enum td_error gpu_attempt(struct gpu *g, struct td_bytes *proof,
                                        const struct prv_program *program,
                                        const struct gpu_trace *trace, const struct prv_job *job);

/* Adds each later launch to *into, until that is NULL.  The host then waits for every kernel, so
 * make one proof at a time, and expect it to take longer than its kernels. */
void gpu_time_kernels(struct gpu *g, struct gpu_times *into);

/* Per second: kernels alone, and the ceilings that they are compared with. */
struct gpu_rates {
    double copy_bytes;              /* within the device, read + written */
    double products, sums;          /* modulo p, in registers */
    double ntt_elements, ntt_bytes; /* forward */
    double p2_permutations, keccak_permutations;
    uint32_t log_rows; /* of the columns that were used: 21 where the arena has 1 GiB */
};

/* Rooflines: what a second would give if only products counted, or sums, or memory, whichever is
 * least.  Source: Williams, Waterman and Patterson (2009). */
double gpu_ntt_roofline(const struct gpu_rates *r); /* elements */
double gpu_p2_roofline(const struct gpu_rates *r);  /* permutations */

/* About a second.  TD_E_IO, TD_E_LIMIT (an arena below 32 KiB), and g->text. */
TD_MUST_CHECK enum td_error gpu_measure(struct gpu *g, struct gpu_rates *out);
