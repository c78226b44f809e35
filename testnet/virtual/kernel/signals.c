/* Signals.  They are real, but a thread blocks all of them until its call ends, so a handler runs
 * only in its thread's turn.  The program's own mask is kept aside, and never has SIGSYS. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <signal.h>
#include <string.h>

#include "testnet/virtual/kernel/kernel_internal.h"

#define MASK_BYTES sizeof(uint64_t)
#define SIGNAL_MAX 64

/* As the kernel takes it. */
struct action {
    void (*handler)(int);
    uint64_t flags;
    void (*restorer)(void);
    uint64_t mask;
};

static bool does_nothing_by_default(int number)
{
    return number == SIGCHLD || number == SIGURG || number == SIGWINCH || number == SIGCONT;
}

/* Returns the first pending signal that the program neither blocks nor ignores, or 0. */
static int next_signal(struct simk_call *c, struct action *action)
{
    uint64_t pending = 0;
    simk_block_signals(c);
    SYS(rt_sigpending, &pending, MASK_BYTES);
    for (pending &= ~c->mask; pending != 0; pending &= pending - 1u) {
        const int number = __builtin_ctzll(pending) + 1;
        SYS(rt_sigaction, number, 0, action, MASK_BYTES);
        if (action->handler != SIG_IGN &&
            (action->handler != SIG_DFL || !does_nothing_by_default(number)))
            return number;
    }
    return 0;
}

long simk_interruption(struct simk_call *c, bool restarts)
{
    struct action action = {0};
    if (!simk_thread()->signalled)
        return 0;
    if (next_signal(c, &action) == 0) {
        simk_thread()->signalled = false;
        return 0;
    }
    return restarts && (action.flags & SA_RESTART) != 0 ? SIMK_RESTART : -EINTR;
}

void simk_take_fatal_signal(struct simk_call *c)
{
    struct action action = {.handler = SIG_DFL};
    const int number = simk_thread()->kill_pending ? SIGKILL : next_signal(c, &action);
    simk_thread()->signalled = false;
    if (number == 0 || action.handler != SIG_DFL)
        return;
    const uint64_t others = ~simk_signal_bit(number);
    const int pid = simk_process()->pid;
    simk_report(SIMK_PROCESS_ENDS);
    if (number == SIGKILL)
        SYS(kill, pid, SIGKILL);
    SYS(rt_sigprocmask, SIG_SETMASK, &others, 0, MASK_BYTES);
}

long simk_with_mask(struct simk_call *c, const uint64_t *mask, long (*wait)(struct simk_call *c))
{
    const uint64_t all = UINT64_MAX;
    if (mask == NULL)
        return wait(c);
    simk_block_signals(c);
    const uint64_t own = c->mask;
    c->mask = *mask & ~simk_signal_bit(SIGSYS);
    simk_thread()->signalled = true; /* one that was blocked may be pending */
    const long result = wait(c);
    if (result == -EINTR) { /* the handler runs here, since the thread's own mask may block it */
        simk_take_fatal_signal(c);
        SYS(rt_sigprocmask, SIG_SETMASK, &c->mask, 0, MASK_BYTES);
        SYS(rt_sigprocmask, SIG_SETMASK, &all, 0, MASK_BYTES);
    }
    c->mask = own;
    return result;
}

/* ---- sending */

bool simk_is_target(const struct simk_process *p, int pid)
{
    if (pid > 0)
        return p->pid == pid;
    if (pid == -1)
        return p->pid != 0 && p != simk_process();
    return p->pid != 0 && SYS(getpgid, p->pid) == (pid == 0 ? SYS(getpgid, 0) : -pid);
}

long simk_call_kill(struct simk_call *c)
{
    const int pid = (int)c->a[0].n, number = (int)c->a[1].n;
    const long result = number < 0 || number > SIGNAL_MAX ? -EINVAL : SYS(kill, pid, 0);
    simk_block_signals(c);
    for (uint32_t i = 1; result == 0 && number != 0 && i < SIMK_PROCESSES_MAX; i++) {
        if (!simk_is_target(&simk->processes[i], pid))
            continue;
        if (number == SIGKILL && i == simk_thread()->process)
            simk_thread()->kill_pending = true;
        else
            simk_signal(i, number);
    }
    if (simk_process()->stopped)
        simk_wait(c, SIMK_STALLS, 0);
    return result;
}

long simk_call_pidfd_signal(struct simk_call *c)
{
    static const char FIELD[] = "\nPid:\t";
    char text[256] = "";
    const long checked = SYS(pidfd_send_signal, c->a[0].n, 0, 0, c->a[3].n);
    if (checked != 0)
        return checked;
    (void)simk_format(text, sizeof text, "/proc/self/fdinfo/%d", (int)c->a[0].n);
    const long fd = SYS(open, text, O_RDONLY);
    SYS(read, fd, text, sizeof text - 1u);
    SYS(close, fd);
    const char *field = strstr(text, FIELD);
    if (field == NULL)
        return -EBADF;
    c->a[0].n = 0;
    for (const char *digit = field + sizeof FIELD - 1u; *digit >= '0' && *digit <= '9'; digit++)
        c->a[0].n = c->a[0].n * 10 + (*digit - '0');
    return c->a[0].n > 0 ? simk_call_kill(c) : -ESRCH;
}

/* For one thread, or with a value. */
long simk_call_directed_signal(struct simk_call *c)
{
    const int number =
        (int)c->a[c->number == SYS_tkill || c->number == SYS_rt_sigqueueinfo ? 1 : 2].n;
    const int pid = c->number == SYS_tkill ? simk_process()->pid : (int)c->a[0].n;
    if (number == SIGKILL || number == SIGSTOP || number == SIGTSTP) { /* for the whole process */
        c->a[0].n = pid;
        c->a[1].n = number;
        return simk_call_kill(c);
    }
    simk_interrupt(simk_process_find(pid));
    return simk_call_quiet(c);
}

/* ---- masks and handlers */

long simk_call_sigprocmask(struct simk_call *c)
{
    const uint64_t *set = c->a[1].p, old = c->mask;
    const int how = (int)c->a[0].n;
    if (set != NULL && how != SIG_BLOCK && how != SIG_UNBLOCK && how != SIG_SETMASK)
        return -EINVAL;
    if (set != NULL)
        c->mask = how == SIG_BLOCK ? old | *set : how == SIG_UNBLOCK ? old & ~*set : *set;
    c->mask &= ~simk_signal_bit(SIGSYS);
    simk_thread()->signalled |= (old & ~c->mask) != 0;
    if (c->a[2].p != NULL)
        *(uint64_t *)c->a[2].p = old;
    return 0;
}

long simk_call_sigaction(struct simk_call *c)
{
    const int number = (int)c->a[0].n;
    struct action action = {0};
    if (c->a[1].p != NULL)
        action = *(const struct action *)c->a[1].p;
    action.mask &= ~simk_signal_bit(SIGSYS);
    const bool sets = c->a[1].p != NULL && number != SIGSYS;
    const long result = SYS(rt_sigaction, number, sets ? &action : NULL, c->a[2].p, c->a[3].n);
    /* So Go says that its stacks have no room for a handler. */
    if (number == SIGSYS && (action.flags & SA_ONSTACK) != 0)
        simk_handle_traps(SA_ONSTACK);
    if (number == SIGSYS && c->a[2].p != NULL)
        *(struct action *)c->a[2].p = (struct action){.handler = SIG_DFL};
    return result;
}

long simk_call_sigaltstack(struct simk_call *c)
{
    /* The kernel's answer depends on the stack pointer, and the trap may be on that other stack. */
    long result = SYS_sigaltstack, stack = c->frame->uc_mcontext.gregs[REG_RSP];
    __asm__ volatile("xchg %1, %%rsp; syscall; xchg %1, %%rsp"
                     : "+a"(result), "+d"(stack)
                     : "D"(c->a[0].p), "S"(c->a[1].p)
                     : "rcx", "r11", "memory");
    if (result == 0 && c->a[0].p != NULL) /* or the trap's return would restore the old one */
        c->frame->uc_stack = *(const stack_t *)c->a[0].p;
    return result;
}

/* ---- waiting */

long simk_call_sigsuspend(struct simk_call *c)
{
    return simk_with_mask(c, c->a[0].p, simk_call_pause);
}

long simk_call_sigtimedwait(struct simk_call *c)
{
    for (const uint64_t until_ns = simk_after(c->a[2].p);; simk_wait(c, SIMK_SLEEPS, until_ns)) {
        const long result =
            SYS(rt_sigtimedwait, c->a[0].p, c->a[1].p, &(struct timespec){0}, MASK_BYTES);
        if (result != -EAGAIN || simk->now_ns >= until_ns)
            return result;
        if (simk_interruption(c, false) != 0)
            return -EINTR;
    }
}
