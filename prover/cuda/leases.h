/* How threads share a device.  A proof leases a lane, whose commands run beside those of the other
 * lanes, and a stretch of the arena.  [prover]
 *
 * 1. Leases are granted in the order of asking, so that small proofs do not starve a large one.
 * 2. A lease of the whole device goes before all others.  Only its holder closes and opens the
 *    port, or unregisters memory.
 * 3. All functions may be called from any thread. */
#pragma once

#include <pthread.h>
#include <stdatomic.h>

#include "prover/cuda/port.h"
#include "prover/stark/prove.h"

#define GPU_WHOLE_DEVICE UINT64_MAX

struct gpu_lease {
    uint64_t bytes; /* wanted, a multiple of 256, or GPU_WHOLE_DEVICE; then what was granted */
    uint64_t offset;
    uint32_t lane;
    struct gpu_lease *next; /* in the line, or among the holders */
};

struct gpu_leases {
    pthread_mutex_t lock; /* of all fields but `steps`; never held for long */
    pthread_cond_t changed;
    uint64_t arena_bytes;      /* set by who has the whole device */
    struct gpu_lease *waiting; /* the first in line */
    struct gpu_lease *held;    /* by ascending offset */
    _Atomic uint32_t steps;    /* of all proofs, as a sign of life; wraps */
};

#define GPU_LEASES_INIT                                                                            \
    {                                                                                              \
        .lock = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER                     \
    }

/* Waits for a lane and lease->bytes, or for all of an arena that has fewer.  Meanwhile it reports
 * progress to `job`, unless that is NULL, as long as `steps` grows, and returns false if that
 * cancels.  *lease must stay in place until it ends. */
bool gpu_lease_take(struct gpu_leases *leases, struct gpu_lease *lease, const struct prv_job *job);

/* Waits for the whole device.  If the lease is held, nobody gets its lane or stretch in between. */
void gpu_lease_take_all(struct gpu_leases *leases, struct gpu_lease *lease);

/* Keeps only the first `bytes` of a lease. */
void gpu_lease_shrink(struct gpu_leases *leases, struct gpu_lease *lease, uint64_t bytes);

/* Ends the lease, if it is held. */
void gpu_lease_end(struct gpu_leases *leases, struct gpu_lease *lease);
