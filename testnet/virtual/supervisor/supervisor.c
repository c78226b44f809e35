/* Process 1 of a simulation.  It acts where a thread cannot: after its own end, in a power cut, and
 * when the run must stop.  In between it copies the output, and watches that calls go on. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/host/file.h"
#include "common/exit_codes.h"
#include "testnet/virtual/kernel/executable.h"
#include "testnet/virtual/kernel/raw.h"
#include "testnet/virtual/supervisor/supervisor_internal.h"

#define POLL_NS (50 * SIMK_MS)
/* A thread that holds the turn and sleeps at so many looks in a row will not wake. */
#define BLOCKED_POLLS 100u
#define VARIABLES_MAX 256u
#define RUNNING (-1)

struct supervisor {
    const struct simv_options *options;
    struct simv_shared *shared;
    pid_t debugger; /* 0: none runs */
    /* When the count of calls last changed. */
    uint64_t calls, cpu_ns;
    uint32_t sleeping_polls;
};

/* ---- the first process */

static void reset_signals(void)
{
    sigset_t none;
    sigemptyset(&none);
    for (int number = 1; number < NSIG; number++)
        (void)signal(number, SIG_DFL);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
}

static _Noreturn void become_program(const struct simv_options *o)
{
    char folder[SIMK_PATH_BYTES];
    const char *variables[VARIABLES_MAX + 3u] = {simk->settings.preload, SIMK_TUNABLES};
    for (size_t i = 0; i < VARIABLES_MAX && o->variables[i] != NULL; i++)
        variables[2u + i] = o->variables[i];
    simk->root_pid = simk->processes[1].pid = getpid();
    reset_signals();
    if (getcwd(folder, sizeof folder) != NULL && setsid() >= 0 && chroot(SIMV_ROOT) == 0 &&
        chdir(o->folder != NULL ? o->folder : folder) == 0 &&
        prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
        dup2(open("/dev/null", O_RDONLY), STDIN_FILENO) >= 0 && simv_output_attach() &&
        SYS(close_range, 3, SIMK_READY_FD - 1, 0) == 0 &&
        SYS(close_range, SIMK_STATE_FD + 1, ~0u, 0) == 0 &&
        simk_executable_problem(simk->static_program, o->program) == NULL)
        errno = (int)-simk_execute(o->program, o->argv, variables);
    _exit(simv_fail(127, "cannot run %s: %s", o->program, strerror(errno)));
}

static int start(const struct simv_options *o)
{
    simk->processes[1].parent = 1;
    simk->turn = simk_thread_add(1);
    const pid_t pid = fork();
    if (pid == 0)
        become_program(o);
    return pid > 0 ? RUNNING : simv_fail(NODE_EXIT_IO, "fork: %s", strerror(errno));
}

/* ---- ends */

/* Returns the letter of /proc/PID/task/TID/stat, or 'X' if the thread is gone. */
static char state_of(int pid, int tid)
{
    char path[64];
    size_t len;
    (void)snprintf(path, sizeof path, "/proc/%d/task/%d/stat", pid, tid);
    char *line = (char *)td_file_read(path, SIMK_PAGE_BYTES, &len);
    const char *name_end = line != NULL ? strrchr(line, ')') : NULL;
    const char state = name_end != NULL ? name_end[2] : 'X';
    free(line);
    return state;
}

static void end_thread(void)
{
    const struct simk_thread t = simk->threads[simk->turn];
    const int pid = simk->processes[t.process].pid;
    /* A main thread stays as a zombie until the others have ended. */
    while (t.tid == pid ? state_of(pid, pid) != 'Z' : SYS(tgkill, pid, t.tid, 0) == 0)
        (void)sched_yield();
    simk_thread_remove(simk->turn);
    /* The kernel has cleared the word on which a join waits. */
    (void)simk_wake_futex(t.process, t.exit_futex, FUTEX_BITSET_MATCH_ANY, INT32_MAX);
}

/* Returns the exit code once the first process has ended.  Others that end here are orphans. */
static int reap(struct supervisor *s)
{
    int status;
    for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
        const int code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
        if (pid == s->debugger)
            s->debugger = 0;
        if (pid == simk->root_pid || (s->debugger == 0 && s->shared->is_debugging))
            return code;
    }
    return RUNNING;
}

static void end_process(void)
{
    const uint32_t process = simk->threads[simk->turn].process;
    (void)simk_has_ended(simk->processes[process].pid, true);
    simk_process_remove(process);
}

/* ---- upcall */

static int serve(struct supervisor *s, enum simk_upcall upcall)
{
    const uint64_t calls = simk->calls, now_ns = simk->now_ns;
    switch (upcall) {
    case SIMK_THREAD_ENDS:
        end_thread();
        break;
    case SIMK_PROCESS_ENDS:
        end_process();
        break;
    case SIMK_CUT:
        simv_cut_power(simk->cut_machine);
        break;
    case SIMK_FLUSH:
        if (s->options->trace >= 0 && !simv_trace_write(s->options->trace))
            return simv_fail(NODE_EXIT_IO, "--trace: %s", strerror(errno));
        simk_hand_over(simk->turn);
        return RUNNING;
    case SIMK_BREAKPOINT:
        s->shared->is_debugging = true;
        s->debugger = simv_start_debugger();
        return s->debugger > 0 ? RUNNING : simv_fail(NODE_EXIT_IO, "fork: %s", strerror(errno));
    case SIMK_UNAVAILABLE:
    case SIMK_UNSUPPORTED:
    case SIMK_HANGS:
    case SIMK_BUG:
        return simv_report_stop(upcall);
    case SIMK_NO_UPCALL:
    case SIMK_ROOT_KILLED:
        break;
    }
    const int code = reap(s);
    /* No thread has run meanwhile, and the real time that this took does not count. */
    TD_ASSERT(simk->calls == calls);
    TD_ASSERT(simk->now_ns == now_ns);
    if (code == RUNNING)
        simk_hand_over(simk_choose());
    return code;
}

/* ---- while there is none.  The state is another's then, and only read. */

static uint64_t cpu_ns_of(pid_t pid)
{
    clockid_t clock;
    struct timespec used = {0};
    if (clock_getcpuclockid(pid, &clock) == 0)
        (void)clock_gettime(clock, &used);
    return (uint64_t)used.tv_sec * SIMK_SECOND + (uint64_t)used.tv_nsec;
}

static int watch(struct supervisor *s)
{
    const volatile struct simk_state *state = simk;
    const uint32_t turn = state->turn, process = state->threads[turn].process;
    const int pid = state->processes[process].pid, tid = state->threads[turn].tid;
    const uint64_t calls = state->calls, cpu_ns = cpu_ns_of(pid);
    /* A crash ends a process without a word. */
    if (pid != 0 && simk_has_ended(pid, false) && state->upcall == SIMK_NO_UPCALL &&
        state->turn == turn && state->threads[turn].process == process &&
        state->processes[process].pid == pid)
        return serve(s, SIMK_PROCESS_ENDS);
    if (s->debugger != 0) {
        siginfo_t ended = {0};
        (void)waitid(P_PID, (id_t)s->debugger, &ended, WEXITED | WNOHANG | WNOWAIT);
        return ended.si_pid != 0 ? reap(s) : RUNNING;
    }
    if (calls != s->calls || cpu_ns < s->cpu_ns) {
        *s = (struct supervisor){s->options, s->shared, .calls = calls, .cpu_ns = cpu_ns};
        return RUNNING;
    }
    s->sleeping_polls = state_of(pid, tid) == 'S' ? s->sleeping_polls + 1u : 0;
    return s->sleeping_polls > BLOCKED_POLLS          ? simv_report_block()
           : cpu_ns - s->cpu_ns > s->options->spin_ns ? simv_report_spin(cpu_ns - s->cpu_ns)
                                                      : RUNNING;
}

/* ---- the run */

static uint64_t used_ns(int whose)
{
    struct rusage used;
    (void)getrusage(whose, &used);
    return (uint64_t)(used.ru_utime.tv_sec + used.ru_stime.tv_sec) * SIMK_SECOND +
           (uint64_t)(used.ru_utime.tv_usec + used.ru_stime.tv_usec) * 1000u;
}

static int finish(struct supervisor *s, int code)
{
    const struct simv_options *o = s->options;
    simv_output_copy();
    if (s->debugger > 0) /* the person at gdb decides when it is over */
        (void)waitpid(s->debugger, NULL, 0);
    TD_ASSERT(getpid() == 1); /* anywhere else, this would kill all of the user's processes */
    (void)kill(-1, SIGKILL);
    while (wait(NULL) > 0)
        continue;
    if (o->trace >= 0 && !simv_trace_write(o->trace))
        code = simv_fail(NODE_EXIT_IO, "--trace: %s", strerror(errno));
    if (simk->settings.stops)
        code = simv_fail(NODE_EXIT_USAGE, "--stop-at: the run has ended before such a call");
    s->shared->result =
        (struct simv_result){.has_run = simk->calls > 0 && !s->shared->is_debugging,
                             .digest = simk->digest,
                             .calls = simk->calls,
                             .virtual_ns = simk->now_ns,
                             .cpu_ns = used_ns(RUSAGE_SELF) + used_ns(RUSAGE_CHILDREN),
                             .failure_call = simk->failure_call};
    if (o->collect != NULL)
        code = o->collect(o->ctx, SIMV_DISK, code, &s->shared->result);
    (void)fflush(NULL);
    return code;
}

int simv_supervise(const struct simv_options *options, struct simv_shared *shared)
{
    struct supervisor s = {.options = options, .shared = shared};
    int code = start(options);
    while (code == RUNNING) {
        SYS(futex, &simk->upcall, FUTEX_WAIT, SIMK_NO_UPCALL,
            &(struct timespec){.tv_nsec = POLL_NS});
        const enum simk_upcall upcall =
            __atomic_exchange_n(&simk->upcall, SIMK_NO_UPCALL, __ATOMIC_ACQUIRE);
        simv_output_copy();
        code = upcall != SIMK_NO_UPCALL ? serve(&s, upcall) : watch(&s);
    }
    return finish(&s, code);
}
