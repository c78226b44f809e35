/* Clocks, sleeps and alarms, in virtual time. */
#define _GNU_SOURCE
#include <sys/time.h>

#include "testnet/virtual/kernel/kernel_internal.h"

/* So that a loop which only reads the clock comes to an end. */
#define READING_NS 50u
#define READINGS_IN_A_TURN 1000u
#define YIELD_NS 20000u
/* Any later time is never; this one still fits 64 bits of nanoseconds. */
#define SECONDS_MAX INT64_C(8000000000)

static uint64_t origin_ns(clockid_t clock)
{
    return clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE || clock == CLOCK_TAI
               ? SIMK_WALL_NS
               : SIMK_BOOT_NS;
}

bool simk_is_cpu_clock(clockid_t clock)
{
    return clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID || clock < 0;
}

bool simk_is_valid(const struct timespec *time)
{
    return time->tv_sec >= 0 && (uint64_t)time->tv_nsec < SIMK_SECOND;
}

static uint64_t ns_of(const struct timespec *t)
{
    return t->tv_sec < 0 ? 0 : (uint64_t)t->tv_sec * SIMK_SECOND + (uint64_t)t->tv_nsec;
}

struct timespec simk_timespec(uint64_t ns)
{
    return (struct timespec){(time_t)(ns / SIMK_SECOND), (long)(ns % SIMK_SECOND)};
}

static struct timeval timeval_of(uint64_t ns)
{
    return (struct timeval){(time_t)(ns / SIMK_SECOND), (long)(ns % SIMK_SECOND / 1000u)};
}

static uint64_t timeval_ns(const struct timeval *t)
{
    return ns_of(
        &(struct timespec){t->tv_sec < SECONDS_MAX ? t->tv_sec : SECONDS_MAX, t->tv_usec * 1000});
}

uint64_t simk_after(const struct timespec *duration)
{
    return duration == NULL || duration->tv_sec > SECONDS_MAX ? SIMK_NEVER
                                                              : simk->now_ns + ns_of(duration);
}

uint64_t simk_after_ms(int ms)
{
    return ms < 0 ? SIMK_NEVER : simk->now_ns + (uint64_t)ms * SIMK_MS;
}

uint64_t simk_at(clockid_t clock, const struct timespec *time)
{
    if (time == NULL || time->tv_sec > SECONDS_MAX)
        return SIMK_NEVER;
    return ns_of(time) > origin_ns(clock) ? ns_of(time) - origin_ns(clock) : 0;
}

/* ---- reading */

/* A loop that reads the clock and makes no call may be waiting for another thread, as Go's do. */
static void count_reading(void)
{
    static uint64_t calls, readings;
    readings = simk->calls == calls ? readings + 1u : 1u;
    calls = simk->calls;
    if (readings % READINGS_IN_A_TURN == 0)
        simk_preempt(1);
}

static uint64_t read_ns(clockid_t clock)
{
    if (simk == NULL) /* the vDSO still leads here while a stopped run makes its backtrace */
        return 0;
    count_reading();
    simk->now_ns += READING_NS;
    simk_process()->cpu_ns += READING_NS;
    return simk_is_cpu_clock(clock) ? simk_process()->cpu_ns : simk->now_ns + origin_ns(clock);
}

long simk_clock_gettime(clockid_t clock, struct timespec *out)
{
    *out = simk_timespec(read_ns(clock));
    return 0;
}

long simk_gettimeofday(struct timeval *out, struct timezone *zone)
{
    if (out != NULL)
        *out = timeval_of(read_ns(CLOCK_REALTIME));
    if (zone != NULL)
        *zone = (struct timezone){0};
    return 0;
}

long simk_time(time_t *out)
{
    const time_t seconds = (time_t)(read_ns(CLOCK_REALTIME) / SIMK_SECOND);
    if (out != NULL)
        *out = seconds;
    return seconds;
}

long simk_call_clock_gettime(struct simk_call *c)
{
    return simk_clock_gettime((clockid_t)c->a[0].n, c->a[1].p);
}

long simk_call_gettimeofday(struct simk_call *c)
{
    return simk_gettimeofday(c->a[0].p, c->a[1].p);
}

long simk_call_time(struct simk_call *c)
{
    return simk_time(c->a[0].p);
}

/* ---- sleeping */

static long sleep_until(struct simk_call *c, uint64_t until_ns, struct timespec *left)
{
    while (simk->now_ns < until_ns) {
        if (simk_interruption(c, false) == 0) {
            simk_wait(c, SIMK_SLEEPS, until_ns);
            continue;
        }
        if (left != NULL)
            *left = simk_timespec(until_ns - simk->now_ns);
        return -EINTR;
    }
    return 0;
}

long simk_call_nanosleep(struct simk_call *c)
{
    return simk_is_valid(c->a[0].p) ? sleep_until(c, simk_after(c->a[0].p), c->a[1].p) : -EINVAL;
}

long simk_call_clock_nanosleep(struct simk_call *c)
{
    if (!simk_is_valid(c->a[2].p))
        return -EINVAL;
    return (c->a[1].n & TIMER_ABSTIME) != 0
               ? sleep_until(c, simk_at((clockid_t)c->a[0].n, c->a[2].p), NULL)
               : sleep_until(c, simk_after(c->a[2].p), c->a[3].p);
}

long simk_call_pause(struct simk_call *c)
{
    return sleep_until(c, SIMK_NEVER, NULL);
}

long simk_call_sched_yield(struct simk_call *c)
{
    simk_wait(c, SIMK_STALLS, simk->now_ns + YIELD_NS);
    return 0;
}

/* ---- alarms */

static uint64_t alarm_left_ns(void)
{
    const uint64_t alarm_ns = simk_process()->alarm_ns;
    return alarm_ns > simk->now_ns ? alarm_ns - simk->now_ns : 0;
}

static void set_alarm(uint64_t after_ns, uint64_t interval_ns)
{
    struct simk_process *p = simk_process();
    p->alarm_ns = after_ns != 0 ? simk->now_ns + after_ns : 0;
    p->alarm_interval_ns = interval_ns;
    simk->next_alarm_ns = 0; /* the scheduler works it out */
}

long simk_call_alarm(struct simk_call *c)
{
    const uint64_t left_ns = alarm_left_ns();
    set_alarm((uint32_t)c->a[0].n * SIMK_SECOND, 0);
    return (long)((left_ns + SIMK_SECOND - 1u) / SIMK_SECOND);
}

long simk_call_itimer(struct simk_call *c)
{
    const bool sets = c->number == SYS_setitimer;
    const struct itimerval wanted =
        sets && c->a[1].p != NULL ? *(struct itimerval *)c->a[1].p : (struct itimerval){0};
    struct itimerval *old = c->a[sets ? 2 : 1].p;
    if ((unsigned)c->a[0].n > ITIMER_PROF || wanted.it_value.tv_sec < 0)
        return -EINVAL;
    if ((int)c->a[0].n != ITIMER_REAL) { /* computing takes no time, so it never expires */
        if (old != NULL)
            *old = (struct itimerval){0};
        return 0;
    }
    if (old != NULL)
        *old = (struct itimerval){.it_interval = timeval_of(simk_process()->alarm_interval_ns),
                                  .it_value = timeval_of(alarm_left_ns())};
    if (sets)
        set_alarm(timeval_ns(&wanted.it_value), timeval_ns(&wanted.it_interval));
    return 0;
}
