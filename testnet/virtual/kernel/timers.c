/* POSIX timers and timerfd, which is an eventfd here.  Only their own process can reach them, so
 * its threads wake when one is due, and the first of them lets it expire. */
#define _GNU_SOURCE
#include <signal.h>
#include <string.h>

#include "testnet/virtual/kernel/kernel_internal.h"

#define TIMERS_MAX 1024u
#define NO_DESCRIPTOR (-1)

static struct timer {
    bool is_used, has_expired;
    int fd, overruns;
    clockid_t clock;
    uint64_t due_ns, interval_ns; /* SIMK_NEVER, 0: none */
    struct {
        union sigval value;
        int number, how, tid;
    } event; /* as struct sigevent begins */
} timers[TIMERS_MAX];
static uint32_t timer_end;

uint64_t simk_next_timer_ns = SIMK_NEVER;

static void send_signal(struct timer *t, uint64_t count)
{
    const int pid = simk_process()->pid;
    siginfo_t info = {.si_signo = t->event.number, .si_code = SI_TIMER};
    uint64_t pending = 0;
    SYS(rt_sigpending, &pending, sizeof pending);
    if ((pending & simk_signal_bit(t->event.number)) != 0) {
        t->overruns += (int)count;
        return;
    }
    info.si_timerid = (int)(t - timers);
    info.si_overrun = t->overruns = (int)count - 1;
    info.si_value = t->event.value;
    if (t->event.how == SIGEV_THREAD_ID)
        SYS(rt_tgsigqueueinfo, pid, t->event.tid, info.si_signo, &info);
    else
        SYS(rt_sigqueueinfo, pid, info.si_signo, &info);
    simk_interrupt(simk_thread()->process);
}

void simk_timers_expire(struct simk_call *c)
{
    if (simk_thread()->is_vforked)
        return;
    simk_block_signals(c);
    simk_next_timer_ns = SIMK_NEVER;
    for (struct timer *t = timers; t < timers + timer_end; t++) {
        if (t->is_used && t->due_ns <= simk->now_ns) {
            const uint64_t count =
                t->interval_ns != 0 ? 1u + (simk->now_ns - t->due_ns) / t->interval_ns : 1u;
            t->due_ns = t->interval_ns != 0 ? t->due_ns + count * t->interval_ns : SIMK_NEVER;
            t->has_expired = true;
            if (t->fd != NO_DESCRIPTOR)
                SYS(write, t->fd, &count, sizeof count);
            else if (t->event.how != SIGEV_NONE)
                send_signal(t, count);
            simk->may_be_ready = true;
        }
        if (t->is_used && t->due_ns < simk_next_timer_ns)
            simk_next_timer_ns = t->due_ns;
    }
}

void simk_timers_forget(uint32_t first_fd, uint32_t last_fd)
{
    for (struct timer *t = timers; t < timers + timer_end; t++)
        if (t->fd != NO_DESCRIPTOR && (uint32_t)t->fd >= first_fd && (uint32_t)t->fd <= last_fd)
            t->is_used = false;
}

void simk_timers_clear(void)
{
    timer_end = 0;
}

static struct timer *add_timer(clockid_t clock, int fd)
{
    struct timer *t = timers;
    while (t < timers + timer_end && t->is_used)
        t++;
    if (t == timers + TIMERS_MAX)
        simk_stop(SIMK_UNSUPPORTED, "a process has more than %u timers", TIMERS_MAX);
    timer_end += t == timers + timer_end;
    *t = (struct timer){.is_used = true, .fd = fd, .clock = clock, .due_ns = SIMK_NEVER};
    return t;
}

/* In the next two, the kernel checks the arguments with a timer of its own. */
long simk_call_timerfd_create(struct simk_call *c)
{
    const long checked = simk_call_quiet(c);
    SYS(close, checked);
    const long fd = checked < 0 ? checked : SYS(eventfd2, 0, c->a[1].n);
    if (fd >= 0)
        (void)add_timer((clockid_t)c->a[0].n, (int)fd);
    return fd;
}

long simk_call_timer_create(struct simk_call *c)
{
    const struct sigevent *event = c->a[1].p;
    int *id = c->a[2].p;
    const long checked = simk_call_quiet(c);
    if (checked != 0)
        return checked;
    SYS(timer_delete, *id);
    struct timer *t = add_timer((clockid_t)c->a[0].n, NO_DESCRIPTOR);
    t->event.value.sival_int = *id = (int)(t - timers);
    t->event.number = SIGALRM;
    if (event != NULL)
        memcpy(&t->event, event, sizeof t->event);
    return 0;
}

static struct timer *find(bool by_descriptor, int id)
{
    for (struct timer *t = timers; t < timers + timer_end; t++)
        if (t->is_used && (t->fd != NO_DESCRIPTOR) == by_descriptor &&
            id == (by_descriptor ? t->fd : t - timers))
            return t;
    return NULL;
}

static void arm(struct timer *t, const struct itimerspec *wanted, bool is_absolute)
{
    const uint64_t repeat_ns = simk_after(&wanted->it_interval);
    uint64_t count;
    if (t->fd != NO_DESCRIPTOR && t->has_expired)
        (void)simk_attempt(
            &(struct simk_call){.number = SYS_read, .a = {{t->fd}, {.p = &count}, {sizeof count}}});
    t->has_expired = false;
    t->interval_ns = repeat_ns != SIMK_NEVER ? repeat_ns - simk->now_ns : 0;
    t->due_ns = is_absolute ? simk_at(t->clock, &wanted->it_value) : simk_after(&wanted->it_value);
    if ((wanted->it_value.tv_sec == 0 && wanted->it_value.tv_nsec == 0) ||
        simk_is_cpu_clock(t->clock))
        t->due_ns = SIMK_NEVER;
    if (t->due_ns < simk_next_timer_ns)
        simk_next_timer_ns = t->due_ns;
}

long simk_call_timer(struct simk_call *c)
{
    const long n = c->number;
    const bool by_descriptor = n == SYS_timerfd_settime || n == SYS_timerfd_gettime;
    const bool sets = n == SYS_timerfd_settime || n == SYS_timer_settime;
    struct timer *t = find(by_descriptor, (int)c->a[0].n);
    if (t == NULL)
        return by_descriptor && simk_descriptor((int)c->a[0].n)->kind == SIMK_UNKNOWN ? -EBADF
                                                                                      : -EINVAL;
    if (n == SYS_timer_delete || n == SYS_timer_getoverrun) {
        t->is_used = n != SYS_timer_delete;
        return t->is_used ? t->overruns : 0;
    }
    const struct itimerspec wanted =
        sets ? *(struct itimerspec *)c->a[2].p : (struct itimerspec){0};
    struct itimerspec *old = c->a[sets ? 3 : 1].p;
    if (!simk_is_valid(&wanted.it_value) || !simk_is_valid(&wanted.it_interval))
        return -EINVAL;
    if (old != NULL)
        *old = (struct itimerspec){
            .it_interval = simk_timespec(t->interval_ns),
            .it_value = simk_timespec(t->due_ns != SIMK_NEVER ? t->due_ns - simk->now_ns : 0)};
    if (sets)
        arm(t, &wanted, (c->a[1].n & TIMER_ABSTIME) != 0);
    return 0;
}
