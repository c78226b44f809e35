#define _GNU_SOURCE /* environ, closefrom */
#include "testnet/runner/scenario_keeper.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/host/clock.h"
#include "testnet/network/process.h"
#include "testnet/virtual/kernel/control.h"

#define POLL_NS 20000000L /* an adoption sends no signal */
#define ASKED_MAX 1024u

static void set_environment(const struct scenario_script *script)
{
    size_t kept = 0;
    for (size_t i = 0; environ[i] != NULL; i++)
        if (testnet_variable_passes(environ[i]))
            environ[kept++] = environ[i];
    environ[kept] = NULL;
    for (size_t i = 0; i < script->variable_count; i++) {
        const struct scenario_variable *v = &script->variables[i];
        if ((v->value != NULL ? setenv(v->name, v->value, 1) : unsetenv(v->name)) != 0)
            _exit(SCENARIO_EXIT_NOT_RUN);
    }
}

static _Noreturn void become_shell(const struct scenario_script *script)
{
    sigset_t none;
    sigemptyset(&none);
    (void)setpgid(0, 0);
    (void)signal(SIGPIPE, SIG_DFL); /* exec keeps it ignored, and pipelines need it */
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
    set_environment(script);
    simk_join_machine(script->log);
    if (chdir(script->folder) == 0)
        execl("/bin/sh", "sh", "-c", script->text, (char *)NULL);
    dprintf(STDERR_FILENO, "cannot run /bin/sh in %s: %s\n", script->folder, strerror(errno));
    _exit(SCENARIO_EXIT_NOT_RUN);
}

/* The children that had their SIGTERM.  A second one would interrupt their clean-up. */
struct asked {
    pid_t pids[ASKED_MAX];
    size_t count;
};

static bool is_first_time(struct asked *asked, pid_t pid)
{
    for (size_t i = 0; i < asked->count; i++)
        if (asked->pids[i] == pid)
            return false;
    if (asked->count < ASKED_MAX)
        asked->pids[asked->count++] = pid;
    return true;
}

/* Signal this process's children outside `group`, with `asked` each only once.  waitid tells them
 * from other processes, and a child's id is not used again before it is reaped, so no stranger is
 * hit. */
static void signal_children(int number, pid_t group, struct asked *asked)
{
    DIR *all = opendir("/proc");
    for (const struct dirent *e; all != NULL && (e = readdir(all)) != NULL;) {
        const pid_t pid = (pid_t)strtol(e->d_name, NULL, 10);
        siginfo_t info;
        if (pid > 0 && waitid(P_PID, (id_t)pid, &info, WEXITED | WNOHANG | WNOWAIT) == 0 &&
            getpgid(pid) != group && (asked == NULL || is_first_time(asked, pid)))
            (void)kill(pid, number);
    }
    if (all != NULL)
        closedir(all);
}

/* Returns 0 once the shell has ended, or SIGTERM or SIGUSR1 if that comes first.  The shell stays
 * unreaped, which keeps its group's id. */
static int await_end(pid_t shell, const sigset_t *signals)
{
    int number;
    do {
        number = sigwaitinfo(signals, NULL);
        siginfo_t ended = {0};
        while (waitid(P_ALL, 0, &ended, WEXITED | WNOHANG | WNOWAIT) == 0 && ended.si_pid != 0) {
            if (ended.si_pid == shell)
                return 0;
            (void)waitpid(ended.si_pid, NULL, 0);
            ended.si_pid = 0;
        }
    } while (number != SIGTERM && number != SIGUSR1);
    return number;
}

/* Returns the shell's exit status once no child is left. */
static int end_all(pid_t shell, const sigset_t *signals, bool is_kill)
{
    const struct td_clock clock = td_clock_system();
    const uint64_t deadline_ns = td_clock_mono_ns(&clock) + TESTNET_GRACE_MS * UINT64_C(1000000);
    int code = SCENARIO_EXIT_NOT_RUN, status;
    struct asked asked = {.count = 0};
    (void)kill(-shell, is_kill ? SIGKILL : SIGTERM);
    for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) >= 0;) {
        if (pid == shell)
            code = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
        if (pid > 0)
            continue;
        if (!is_kill &&
            td_clock_mono_ns(&clock) < deadline_ns) /* their children are next, once adopted */
            signal_children(SIGTERM, shell, &asked);
        else
            signal_children(SIGKILL, 0, NULL);
        (void)sigtimedwait(signals, NULL, &(struct timespec){.tv_nsec = POLL_NS});
    }
    return code;
}

static _Noreturn void keep(const struct scenario_script *script, pid_t parent)
{
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGCHLD);
    sigaddset(&signals, SIGUSR1);
    /* With a group and a name of its own it survives what kills the parent by either. */
    if (setpgid(0, 0) != 0 || prctl(PR_SET_NAME, "keeper") != 0 ||
        prctl(PR_SET_CHILD_SUBREAPER, 1) != 0 || prctl(PR_SET_PDEATHSIG, SIGTERM) != 0 ||
        getppid() != parent)
        _exit(SCENARIO_EXIT_NOT_RUN);
    const int in = open("/dev/null", O_RDONLY);
    const int out = testnet_log_open(script->log, true);
    if (in < 0 || out < 0 || dup2(in, STDIN_FILENO) < 0 || dup2(out, STDOUT_FILENO) < 0 ||
        dup2(out, STDERR_FILENO) < 0)
        _exit(SCENARIO_EXIT_NOT_RUN);
    closefrom(STDERR_FILENO + 1);
    const pid_t shell = fork();
    if (shell == 0)
        become_shell(script);
    if (shell < 0)
        _exit(SCENARIO_EXIT_NOT_RUN);
    (void)setpgid(shell, shell); /* here too, so that the group exists before it is signalled */
    const int asked = await_end(shell, &signals);
    const int code = end_all(shell, &signals, asked == SIGUSR1);
    if (asked != 0)
        (void)raise(SIGKILL); /* any exit status could be the shell's own */
    _exit(code);
}

pid_t scenario_keeper_start(const struct scenario_script *script)
{
    const pid_t parent = getpid(), pid = fork();
    if (pid == 0)
        keep(script, parent);
    return pid;
}
