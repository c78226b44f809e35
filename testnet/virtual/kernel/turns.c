/* How a thread gives its turn away, and gets it back. */
#define _GNU_SOURCE
#include <execinfo.h>
#include <linux/futex.h>
#include <signal.h>
#include <stdarg.h>
#include <string.h>

#include "base/core/rng.h"
#include "testnet/virtual/kernel/kernel_internal.h"

/* On a busy machine one call in so many stalls, for the longest stall halved up to nine times. */
#define STALL_ONE_IN 300u
#define STALL_HALVINGS 10u
#define NO_CALL (-1)
#define FRAMES_MAX 48
#define CHECK_MASK_ONE_IN 64u /* since it costs a call */

/* The debugger sets this to let the run go on. */
volatile int simk_resume __attribute__((visibility("default")));

void simk_park(void)
{
    uint32_t *go = &simk_thread()->go;
    while (__atomic_load_n(go, __ATOMIC_ACQUIRE) == 0)
        SYS(futex, go, FUTEX_WAIT, 0);
    *go = 0;
    simk_assert_turn();
}

static bool blocks_every_signal(void)
{
    uint64_t mask = 0;
    SYS(rt_sigprocmask, SIG_BLOCK, 0, &mask, sizeof mask);
    return (mask | simk_signal_bit(SIGKILL) | simk_signal_bit(SIGSTOP)) == UINT64_MAX;
}

void simk_block_signals(struct simk_call *c)
{
    const uint64_t all = UINT64_MAX;
    if (!c->has_mask)
        SYS(rt_sigprocmask, SIG_SETMASK, &all, &c->mask, sizeof all);
    else if (simk->calls % CHECK_MASK_ONE_IN == 0)
        TD_ASSERT(blocks_every_signal());
    c->has_mask = true;
    simk_thread()->mask = c->mask;
}

void simk_unblock_signals(const struct simk_call *c)
{
    if (c->has_mask)
        SYS(rt_sigprocmask, SIG_SETMASK, &c->mask, 0, sizeof c->mask);
}

void simk_wait(struct simk_call *c, enum simk_wait what, uint64_t until_ns)
{
    simk_block_signals(c);
    simk_thread()->woken = false;
    simk->waits[simk_self()] = (uint8_t)what;
    const bool has_timer =
        simk_next_timer_ns < until_ns && what != SIMK_STALLS && !simk_thread()->is_vforked;
    simk->due_ns[simk_self()] = has_timer ? simk_next_timer_ns : until_ns;
    const uint32_t next = simk_choose();
    if (next != simk_self()) {
        simk_hand_over(next);
        simk_park();
    }
    simk->waits[simk_self()] = SIMK_RUNS;
    simk->due_ns[simk_self()] = 0;
    if (simk->now_ns >= simk_next_timer_ns)
        simk_timers_expire(c);
}

void simk_maybe_yield(struct simk_call *c, uint32_t one_in)
{
    const uint64_t draw = td_splitmix64(&simk_process()->streams.preemption);
    const uint32_t low = (uint32_t)draw, high = (uint32_t)(draw >> 32);
    const uint64_t stall_ns = low % STALL_ONE_IN == 0 && c->number != NO_CALL ? simk_stall_ns() : 0;
    if (stall_ns != 0)
        simk_wait(c, SIMK_STALLS, simk->now_ns + (stall_ns >> high % STALL_HALVINGS));
    else if (high % one_in == 0)
        simk_wait(c, SIMK_STALLS, 0);
}

void simk_preempt(uint32_t one_in)
{
    struct simk_call call = {.number = NO_CALL};
    simk_maybe_yield(&call, one_in);
    simk_unblock_signals(&call);
}

void simk_ask(struct simk_call *c, enum simk_upcall upcall)
{
    simk_block_signals(c);
    simk_report(upcall);
    simk_park();
}

/* This is the one place that calls into the C library at large, so the trap goes off first. */
void simk_backtrace(void)
{
    void *frames[FRAMES_MAX];
    SYS(prctl, PR_SET_SYSCALL_USER_DISPATCH, PR_SYS_DISPATCH_OFF, 0, 0, 0);
    simk_libc_resume();
    char *out = simk->backtrace;
    const size_t room = sizeof simk->backtrace - 1u;
    uint32_t *done = &simk->backtrace_done;
    simk = NULL; /* and so do the wrappers */
    const int fd = (int)SYS(memfd_create, "", 0);
    backtrace_symbols_fd(frames, backtrace(frames, FRAMES_MAX), fd);
    SYS(pread64, fd, out, room, 0);
    __atomic_store_n(done, 1, __ATOMIC_RELEASE);
    SYS(futex, done, FUTEX_WAKE, 1);
    for (;;)
        SYS(pause, 0);
}

void simk_stop(enum simk_upcall upcall, const char *format, ...)
{
    const uint64_t all = UINT64_MAX;
    va_list args;
    SYS(rt_sigprocmask, SIG_SETMASK, &all, 0, sizeof all);
    va_start(args, format);
    (void)simk_vformat(simk->why, sizeof simk->why, format, args);
    va_end(args);
    if (upcall == SIMK_UNSUPPORTED) /* so that --stop-at finds this thread */
        simk_record(&(struct simk_call){.number = SYS_exit_group}, -ENOSYS);
    simk_report(upcall);
    simk_backtrace();
}

/* An abort would pass for a crash of the simulated program. */
void td_assert_fail(const char *file, int line, const char *text)
{
    simk_stop(SIMK_BUG, "%s:%d: assertion failed: %s", file, line, text);
}

void simk_maybe_break(struct simk_call *c)
{
    struct simk_settings *s = &simk->settings;
    if (simk->calls < s->stop_call || simk->now_ns < s->stop_ns ||
        strstr(simk_process()->name, s->stop_process) == NULL)
        return;
    s->stops = false;
    simk_block_signals(c);
    SYS(prctl, PR_SET_DUMPABLE, 1);
    SYS(prctl, PR_SET_PTRACER, PR_SET_PTRACER_ANY);
    simk_report(SIMK_BREAKPOINT);
    while (simk_resume == 0)
        SYS(nanosleep, &(struct timespec){.tv_nsec = 10 * SIMK_MS});
}
