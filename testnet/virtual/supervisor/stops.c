/* What a person is told when a simulation stops early. */
#define _GNU_SOURCE
#include <errno.h>
#include <inttypes.h>
#include <linux/futex.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/exit_codes.h"
#include "testnet/virtual/kernel/raw.h"
#include "testnet/virtual/supervisor/supervisor_internal.h"

#define BACKTRACE_S 5

static const char *const WAITS[] = {[SIMK_RUNS] = "its turn",
                                    [SIMK_ON_FUTEX] = "a lock or condition",
                                    [SIMK_ON_FILES] = "a descriptor",
                                    [SIMK_ON_CHILD] = "a child",
                                    [SIMK_ON_LOCK] = "a file's lock",
                                    [SIMK_SLEEPS] = "a signal or timer",
                                    [SIMK_ON_FIFO] = "a named pipe's other end",
                                    [SIMK_STALLS] = "its turn"};

static const struct simk_thread *thread_with_turn(void)
{
    return &simk->threads[simk->turn];
}

static void print_place(void)
{
    const struct simk_thread *t = thread_with_turn();
    fprintf(stderr, "  in `%s`, thread %d, after call %" PRIu64 " at %.3f s\n",
            simk->processes[t->process].name, t->tid, simk->calls, (double)simk->now_ns / 1e9);
}

/* The thread makes it.  It cannot if it was stopped inside malloc. */
static void print_backtrace(void)
{
    SYS(futex, &simk->backtrace_done, FUTEX_WAIT, 0, &(struct timespec){.tv_sec = BACKTRACE_S});
    const char *rest = simk->backtrace_done != 0 ? simk->backtrace : "";
    for (size_t len; (len = strcspn(rest, "\n")) > 0; rest += len + (rest[len] != '\0'))
        if (memmem(rest, len, SIMV_LIBRARY, sizeof SIMV_LIBRARY - 1u) == NULL)
            fprintf(stderr, "    %.*s\n", (int)len, rest);
    simk->failure_call = simk->calls;
}

static void print_waits(uint32_t process)
{
    const struct simk_process *p = &simk->processes[process];
    uint32_t counts[sizeof WAITS / sizeof WAITS[0]] = {0};
    for (uint32_t i = 0; i < simk->thread_end; i++)
        counts[simk->waits[i]] += simk->threads[i].process == process;
    fprintf(stderr, "  `%s` (process %d)%s", p->name, p->pid, p->stopped ? " is paused" : "");
    for (size_t i = 0, shown = 0; i < sizeof counts / sizeof counts[0]; i++)
        if (counts[i] > 0)
            fprintf(stderr, "%s %" PRIu32 " for %s", shown++ == 0 ? ", threads that wait:" : ",",
                    counts[i], WAITS[i]);
    fputc('\n', stderr);
}

int simv_report_stop(enum simk_upcall upcall)
{
    (void)simv_fail(0, "%s", simk->why);
    if (upcall == SIMK_UNAVAILABLE)
        return NODE_EXIT_UNAVAILABLE;
    if (upcall == SIMK_UNSUPPORTED || upcall == SIMK_BUG) {
        print_place();
        print_backtrace();
        return upcall == SIMK_BUG ? NODE_EXIT_INTERNAL : NODE_EXIT_UNSIMULATED;
    }
    for (uint32_t i = 1; i < SIMK_PROCESSES_MAX; i++)
        if (simk->processes[i].pid != 0)
            print_waits(i);
    simk->failure_call = simk->calls;
    return NODE_EXIT_HUNG;
}

int simv_report_spin(uint64_t cpu_ns)
{
    const struct simk_thread *t = thread_with_turn();
    (void)simv_fail(0,
                    "a thread has made no system call in %.0f s of CPU time; if it only computes, "
                    "raise --spin-limit",
                    (double)cpu_ns / 1e9);
    print_place();
    SYS(tgkill, simk->processes[t->process].pid, t->tid, SIGSYS);
    print_backtrace();
    return NODE_EXIT_HUNG;
}

int simv_report_block(void)
{
    (void)simv_fail(0, "a thread waits in the kernel, as on opening a named pipe of the host, "
                       "which is not simulated");
    print_place();
    simk->failure_call = simk->calls;
    return NODE_EXIT_UNSIMULATED;
}

/* The thread waits until simk_resume is set, so `continue` and `finish` work. */
int simv_start_debugger(void)
{
    const struct simk_thread *t = thread_with_turn();
    char pid[16];
    (void)simv_fail(0, "stopped");
    print_place();
    (void)snprintf(pid, sizeof pid, "%d", t->tid);
    const pid_t debugger = fork();
    if (debugger != 0)
        return debugger;
    (void)signal(SIGINT, SIG_DFL);
    execlp("gdb", "gdb", "-q", "-iex", "set pagination off", "-p", pid, "-ex",
           "handle SIGSYS nostop noprint pass", "-ex", "set var *(int *)&simk_resume = 1", "-ex",
           "backtrace", (char *)NULL);
    _exit(simv_fail(NODE_EXIT_UNAVAILABLE, "cannot run gdb: %s", strerror(errno)));
}
