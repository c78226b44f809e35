/* Starts daemons again by the rules of the systemd units: two seconds after a failure, unless the
 * exit code forbids it. */
#pragma once

#include "testnet/network/daemons.h"

/* TimeoutStopSec of the units. */
#define TESTNET_STOP_MS 100000u

/* Begins zeroed. */
struct testnet_restarts {
    uint64_t due_ns[TESTNET_DAEMONS]; /* by the monotonic clock; 0: none is due */
    uint32_t count;                   /* of those that are */
};

/* Returns whether the units forbid a restart after this exit code. */
bool testnet_forbids_restart(int code);
/* Notes that a daemon has ended with this status of waitpid. */
void testnet_restart_note(struct testnet_restarts *r, const struct testnet *t, uint32_t daemon,
                          int status);
/* Starts a daemon that is due and that no fault keeps down, as a child that ends with this process.
 * Returns it, or TESTNET_DAEMONS if there is none. */
uint32_t testnet_restart_next(struct testnet_restarts *r, struct testnet *t);
