/* How threads share a device.  One at a time has the turn, which is the right to use the port and
 * the fields of struct gpu.  A proof has a lease on one end of the arena, so it can give up its
 * turn while the host works, and a second proof can use the other end meanwhile.  [prover]
 *
 * All functions may be called from any thread. */
#pragma once

#include <pthread.h>
#include <stdatomic.h>

#include "prover/stark/prove.h"

#define GPU_LEASES 2u

struct gpu_turns {
    pthread_mutex_t lock; /* of all fields but `steps`; never held for long */
    pthread_cond_t changed;
    bool is_taken;
    uint32_t resuming;           /* threads that wait with a lease; they go first */
    uint64_t arena_bytes;        /* at the last lease */
    uint64_t leased[GPU_LEASES]; /* bytes at the arena's start and at its end */
    _Atomic uint32_t steps;      /* of all proofs, as a sign of life; wraps */
};

#define GPU_TURNS_INIT                                                                             \
    {                                                                                              \
        .lock = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER                     \
    }

/* Zero at first. */
struct gpu_lease {
    uint64_t bytes; /* wanted, or held */
    uint64_t offset;
    bool is_held;
    uint32_t end;
};

/* Waits for the turn, and until `lease` is held or its bytes are free.  Meanwhile it reports
 * progress to `job` as long as `steps` grows, and returns false if that cancels.  Both may be NULL.
 */
bool gpu_turn_take(struct gpu_turns *turns, const struct gpu_lease *lease,
                   const struct prv_job *job);

/* Ends the caller's turn. */
void gpu_turn_end(struct gpu_turns *turns);

/* Leases lease->bytes, a multiple of 256, of an arena with at least as many, and sets the offset.
 * Returns false when other proofs leave too little. */
TD_MUST_CHECK bool gpu_lease_take(struct gpu_turns *turns, struct gpu_lease *lease,
                                  uint64_t arena_bytes);

/* Ends the lease, if it is held. */
void gpu_lease_end(struct gpu_turns *turns, struct gpu_lease *lease);
