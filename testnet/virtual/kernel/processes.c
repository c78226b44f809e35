/* The beginning and the end of threads and processes. */
#define _GNU_SOURCE
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>

#include "base/core/rng.h"
#include "testnet/virtual/kernel/kernel_internal.h"

/* Below a new thread's stack pointer: the red zone, and room for the frame that starts it. */
#define START_FRAME_BYTES 1024u
#define FRAME_ALIGNMENT 64u
#define NAMESPACES                                                                                 \
    (CLONE_NEWCGROUP | CLONE_NEWIPC | CLONE_NEWNET | CLONE_NEWNS | CLONE_NEWPID | CLONE_NEWUSER |  \
     CLONE_NEWUTS)

/* Makes the call clone.  The new thread calls simk_thread_begins with `frame`, which is also its
 * stack pointer, and then returns from that frame as from a signal's handler. */
long simk_clone_thread(long flags, ucontext_t *frame, void *parent_tid, void *child_tid, void *tls);
void simk_thread_begins(const ucontext_t *frame);
__asm__(".text\n"
        ".hidden simk_clone_thread\n"
        "simk_clone_thread:\n"
        "mov %rcx, %r10\n"
        "mov $56, %eax\n"
        "syscall\n"
        "test %rax, %rax\n"
        "jz 1f\n"
        "ret\n"
        "1: mov %rsp, %rdi\n"
        "call simk_thread_begins\n"
        "jmp __restore_rt\n");

void simk_thread_begins(const ucontext_t *frame)
{
    simk_thread_enter((uint32_t)frame->uc_mcontext.gregs[REG_OLDMASK]);
    simk_park();
}

static uint32_t add_thread(const struct simk_call *c, uint32_t process)
{
    const uint32_t thread = simk_thread_add(process);
    if (thread == SIMK_NO_THREAD)
        simk_stop(SIMK_UNSUPPORTED, "more than %u threads run", SIMK_THREADS_MAX);
    simk->threads[thread].mask = c->mask;
    simk->threads[thread].nice = simk_thread()->nice;
    return thread;
}

/* The program expects the new thread to come out of the call with its maker's registers.  It gets
 * them from a copy of the trap's frame. */
static long make_thread(struct simk_call *c, uint32_t thread)
{
    const long flags = c->a[0].n & ~CLONE_VFORK;
    char *below = (char *)c->a[1].p - START_FRAME_BYTES;
    ucontext_t *frame = (void *)(below - (uintptr_t)below % FRAME_ALIGNMENT);
    memcpy(frame, c->frame, offsetof(ucontext_t, uc_sigmask) + sizeof c->mask);
    frame->uc_stack = (stack_t){.ss_flags = SS_DISABLE};
    frame->uc_mcontext.fpregs = NULL;
    frame->uc_mcontext.gregs[REG_RAX] = 0;
    frame->uc_mcontext.gregs[REG_RSP] = c->a[1].n;
    frame->uc_mcontext.gregs[REG_OLDMASK] = thread; /* which the kernel ignores */
    const long tid = simk_clone_thread(flags, frame, c->a[2].p, c->a[3].p, c->a[4].p);
    if (tid < 0)
        simk_stop(SIMK_UNSUPPORTED, "the host refuses another thread: errno %ld", -tid);
    simk->threads[thread].tid = (int)tid;
    if ((flags & CLONE_CHILD_CLEARTID) != 0)
        simk->threads[thread].exit_futex = (uintptr_t)c->a[3].p;
    return tid;
}

static uint32_t add_process(void)
{
    struct simk_process *parent = simk_process();
    const uint32_t process = simk_process_find(0);
    if (process == 0)
        simk_stop(SIMK_UNSUPPORTED, "more than %u processes run", SIMK_PROCESSES_MAX - 1u);
    struct simk_process *child = &simk->processes[process];
    const uint64_t seed = td_splitmix64(&parent->streams.entropy);
    *child =
        (struct simk_process){.parent = parent->pid,
                              .machine = parent->machine,
                              .keeps_machine = parent->keeps_machine,
                              .streams = {simk_mix(seed, 1), simk_mix(seed, 2), simk_mix(seed, 3)}};
    memcpy(child->name, parent->name, sizeof child->name);
    return process;
}

/* posix_spawn's child leaves its error in its parent's memory. */
static long spawn(struct simk_call *c)
{
    const uint32_t process = add_process(), thread = add_thread(c, process);
    const long pid = make_thread(c, thread);
    simk->processes[process].pid = (int)pid;
    simk->threads[thread].is_vforked = true;
    for (simk_thread()->vfork_child = process; simk_thread()->vfork_child != 0;)
        simk_wait(c, SIMK_ON_CHILD, SIMK_NEVER);
    return pid;
}

/* vfork becomes fork, since the child would overwrite the stack on which its parent waits. */
static long make_process(struct simk_call *c)
{
    const bool is_clone = c->number == SYS_clone;
    const long flags = is_clone ? c->a[0].n & ~(CLONE_VM | CLONE_VFORK) : SIGCHLD;
    const uint32_t process = add_process(), thread = add_thread(c, process);
    const long pid = SYS(clone, flags, 0, c->a[2].p, c->a[3].p, c->a[4].p);
    if (pid < 0)
        simk_stop(SIMK_UNSUPPORTED, "the host refuses another process: errno %ld", -pid);
    if (pid > 0) {
        simk->processes[process].pid = simk->threads[thread].tid = (int)pid;
        return pid;
    }
    simk_thread_enter(thread);
    simk_timers_clear();
    if (is_clone && c->a[1].p != NULL)
        c->frame->uc_mcontext.gregs[REG_RSP] = c->a[1].n;
    simk_park();
    return 0;
}

long simk_call_clone(struct simk_call *c)
{
    const long flags = c->number == SYS_clone ? c->a[0].n : 0;
    if ((flags & NAMESPACES) != 0)
        return -EPERM;
    if ((flags & CLONE_THREAD) != 0)
        return make_thread(c, add_thread(c, simk_thread()->process));
    return (flags & CLONE_VFORK) != 0 && c->a[1].p != NULL ? spawn(c) : make_process(c);
}

static bool is_last_thread(void)
{
    for (uint32_t i = 0; i < simk->thread_end; i++)
        if (i != simk_self() && simk->threads[i].process == simk_thread()->process)
            return false;
    return true;
}

/* The supervisor waits until the kernel has finished, and then picks the next thread. */
long simk_call_exit(struct simk_call *c)
{
    simk_record(c, (int)c->a[0].n);
    if (simk_next_timer_ns != SIMK_NEVER) /* the others may have begun to wait before it was set */
        simk_interrupt(simk_thread()->process);
    simk_report(c->number == SYS_exit_group || is_last_thread() ? SIMK_PROCESS_ENDS
                                                                : SIMK_THREAD_ENDS);
    return simk_call_quiet(c);
}

/* musl's detached threads unmap their own stack just before they end.  The trap is on it. */
long simk_call_munmap(struct simk_call *c)
{
    return (uintptr_t)c - (uintptr_t)c->a[0].p < (size_t)c->a[1].n ? 0 : simk_call_quiet(c);
}

/* The kernel does not know which children are stopped.  Returns the id of one, or 0. */
static int report_stop(const struct simk_call *c, siginfo_t *info, long options)
{
    const bool is_waitid = c->number == SYS_waitid;
    const int first = (int)c->a[0].n, id = (int)c->a[1].n;
    const int pid = !is_waitid ? first : first == P_ALL ? -1 : first == P_PGID ? -id : id;
    for (struct simk_process *p = simk->processes; p < simk->processes + SIMK_PROCESSES_MAX; p++) {
        const int number = p->unreported;
        if (number == 0 || p->parent != simk_process()->pid || !simk_is_target(p, pid) ||
            (options & (p->stopped ? WSTOPPED : WCONTINUED)) == 0)
            continue;
        *info =
            (siginfo_t){.si_signo = SIGCHLD, .si_code = p->stopped ? CLD_STOPPED : CLD_CONTINUED};
        info->si_pid = p->pid;
        info->si_status = number;
        if (!is_waitid && c->a[1].p != NULL)
            *(int *)c->a[1].p = p->stopped ? W_STOPCODE(number) : __W_CONTINUED;
        p->unreported = (options & WNOWAIT) != 0 ? number : 0;
        return p->pid;
    }
    return 0;
}

long simk_call_wait(struct simk_call *c)
{
    const bool is_waitid = c->number == SYS_waitid;
    union simk_argument *options = &c->a[is_waitid ? 3 : 2], *usage = options + 1;
    siginfo_t unwanted, *info = is_waitid && c->a[2].p != NULL ? c->a[2].p : &unwanted;
    const bool waits = (options->n & WNOHANG) == 0;
    if (usage->p != NULL) /* it would have real times */
        memset(usage->p, 0, sizeof(struct rusage));
    for (;;) {
        const int stopped =
            (options->n & (WSTOPPED | WCONTINUED)) != 0 ? report_stop(c, info, options->n) : 0;
        if (stopped != 0)
            return is_waitid ? 0 : stopped;
        long result = is_waitid ? SYS(waitid, c->a[0].n, c->a[1].n, info, options->n | WNOHANG, 0)
                                : SYS(wait4, c->a[0].n, c->a[1].p, options->n | WNOHANG, 0);
        if (result != 0 || !waits || (is_waitid && info->si_pid != 0))
            return result;
        if ((result = simk_interruption(c, true)) != 0)
            return result;
        simk_wait(c, SIMK_ON_CHILD, SIMK_NEVER);
    }
}

long simk_call_prctl(struct simk_call *c)
{
    switch ((int)c->a[0].n) {
    case SIMK_PRCTL:
        return simk_control_call(c);
    case PR_SET_PDEATHSIG: /* the kernel would send it at a moment of its own */
        simk_process()->death_signal = (int)c->a[1].n;
        return 0;
    case PR_GET_PDEATHSIG:
        *(int *)c->a[1].p = simk_process()->death_signal;
        return 0;
    case PR_SET_CHILD_SUBREAPER:
        simk_process()->is_subreaper = c->a[1].n != 0;
        return simk_call_quiet(c);
    case PR_SET_SECCOMP:
    case PR_SET_SYSCALL_USER_DISPATCH:
        simk_stop(SIMK_UNSUPPORTED, "a filter of system calls would stop the simulator's own");
    default:
        return simk_call_quiet(c);
    }
}
