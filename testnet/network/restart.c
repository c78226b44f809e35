#define _POSIX_C_SOURCE 200809L
#include "testnet/network/restart.h"

#include <signal.h>
#include <sys/wait.h>

#include "base/host/clock.h"
#include "common/exit_codes.h"
#include "testnet/faults/fault.h"

#define RESTART_NS UINT64_C(2000000000)

static uint64_t now_ns(void)
{
    const struct td_clock clock = td_clock_system();
    return td_clock_mono_ns(&clock);
}

bool testnet_forbids_restart(int code)
{
    return code == NODE_EXIT_KEY_ACCESS || code == NODE_EXIT_CONFIG ||
           code == NODE_EXIT_SAFETY_HALT || code == NODE_EXIT_DIVERGENCE ||
           code == NODE_EXIT_CORRUPT;
}

void testnet_restart_note(struct testnet_restarts *r, const struct testnet *t, uint32_t daemon,
                          int status)
{
    char home[NODE_PATH_BYTES];
    const bool has_failed =
        WIFSIGNALED(status)
            ? WTERMSIG(status) != SIGTERM && WTERMSIG(status) != SIGINT
            : WEXITSTATUS(status) != 0 && !testnet_forbids_restart(WEXITSTATUS(status));
    if (!has_failed || !testnet_daemon_home(home, t, daemon))
        return;
    r->count += r->due_ns[daemon] == 0;
    r->due_ns[daemon] = now_ns() + RESTART_NS;
}

uint32_t testnet_restart_next(struct testnet_restarts *r, struct testnet *t)
{
    struct testnet_faults faults;
    for (uint32_t daemon = 0; r->count > 0 && daemon < TESTNET_DAEMONS; daemon++) {
        if (r->due_ns[daemon] == 0 || r->due_ns[daemon] > now_ns())
            continue;
        r->due_ns[daemon] = 0;
        r->count--;
        /* The end of such a fault starts it. */
        if (testnet_alive(testnet_daemon(t, daemon)) ||
            (testnet_faults_load(&faults, t->dir) == TD_OK &&
             testnet_faults_hold(&faults, t, daemon)))
            continue;
        if (testnet_daemon_start(t, daemon, true) == 0 && testnet_save(t) == 0)
            return daemon;
        r->due_ns[daemon] = now_ns() + RESTART_NS;
        r->count++;
    }
    return TESTNET_DAEMONS;
}
