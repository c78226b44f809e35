#define _GNU_SOURCE /* syscall, SCHED_BATCH */
#include "base/host/scheduling.h"

#include <sched.h>
#include <stdint.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#define SHORT_SLICE_NS 200000u

/* The first version of the kernel's struct sched_attr, which glibc 2.36 lacks. */
struct scheduling {
    uint32_t size, policy;
    uint64_t flags;
    int32_t nice;
    uint32_t priority;
    uint64_t runtime_ns, deadline_ns, period_ns;
};

/* slice_ns 0: the default. */
static void schedule(uint32_t policy, uint64_t slice_ns)
{
    struct scheduling s = {.size = sizeof s};
    if (syscall(SYS_sched_getattr, 0, &s, sizeof s, 0) != 0 || s.policy != SCHED_OTHER)
        return;
    s.policy = policy;
    s.runtime_ns = slice_ns;
    (void)syscall(SYS_sched_setattr, 0, &s, 0);
}

void td_schedule_promptly(void)
{
    schedule(SCHED_OTHER, SHORT_SLICE_NS);
}

void td_schedule_as_batch(void)
{
    schedule(SCHED_BATCH, 0);
}

void td_thread_name(const char *name)
{
    (void)prctl(PR_SET_NAME, name);
}
