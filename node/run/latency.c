#define _GNU_SOURCE /* syscall */
#include "node/run/latency.h"

#include <sched.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <unistd.h>

#define SLICE_NS 200000u

/* The first version of the kernel's struct sched_attr, which glibc 2.36 lacks: sched_setattr(2). */
struct scheduling {
    uint32_t size, policy;
    uint64_t flags;
    int32_t nice;
    uint32_t priority;
    uint64_t runtime_ns, deadline_ns, period_ns;
};

/* From Linux 6.12 on, a thread with a short slice need not wait for a running prover's slice of
 * some milliseconds to end.  It gets no more processor time for it.  Older kernels ignore it. */
static void shorten_slice(void)
{
    struct scheduling s = {.size = sizeof s};
    if (syscall(SYS_sched_getattr, 0, &s, sizeof s, 0) != 0 || s.policy != SCHED_OTHER)
        return;
    s.runtime_ns = SLICE_NS;
    (void)syscall(SYS_sched_setattr, 0, &s, 0);
}

struct event_base *run_loop_new(bool paced)
{
    struct event_config *config = event_config_new();
    if (config == NULL)
        return NULL;
    if (paced) { /* libevent's default clock ticks every few milliseconds */
        event_config_set_flag(config, EVENT_BASE_FLAG_PRECISE_TIMER);
        shorten_slice();
    }
    struct event_base *base = event_base_new_with_config(config);
    event_config_free(config);
    return base;
}
