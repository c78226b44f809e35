/* The port of `tandem prover work --listen`: /livez, /readyz, /healthz and /metrics.
 *
 * A worker forks a process for each GPU, again whenever one is lost, so it must have no threads.
 * The pages therefore come from a process of their own, which reads what the others write into
 * shared memory, and ends with the worker. */
#pragma once

#include <stdatomic.h>

#include "services/worker/worker.h"

enum prover_phase { PROVER_UNUSED, PROVER_STARTING, PROVER_SERVING, PROVER_STOPPING };
enum prover_outcome { PROVER_DONE, PROVER_RETURNED, PROVER_LOST, PROVER_OUTCOMES };

/* Of one proving process, and of those that replace it. */
struct prover_health {
    _Atomic enum prover_phase phase;
    _Atomic uint64_t alive_ns; /* prover_now_ns when all its threads had last made progress */
    atomic_uint proving;       /* jobs */
    atomic_bool store_away, gpu_unusable;
    _Atomic uint64_t jobs[PROVER_OUTCOMES];
};

/* Call it before any thread or process is started.  Returns an exit code once the port is open. */
int prover_health_serve(struct node_worker *c, const char *address);

/* The record of c's process; also without a port. */
struct prover_health *prover_health_of(const struct node_worker *c);
