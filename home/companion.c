#define _POSIX_C_SOURCE 200809L
#include "home/companion.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/host/folder.h"
#include "common/codes.h"
#include "common/exit_codes.h"
#include "home/log.h"
#include "home/scope.h"

#define RESTART_S 10

/* fork, with SIGTERM for the child when this process dies. */
static pid_t fork_bound(void)
{
    const pid_t parent = getpid(), child = fork();
    if (child == 0 && (prctl(PR_SET_PDEATHSIG, SIGTERM) != 0 || getppid() != parent))
        _exit(NODE_EXIT_INTERNAL);
    return child;
}

static pid_t launch(const char *program, char **argv, const sigset_t *blocked)
{
    const pid_t child = fork_bound();
    if (child != 0)
        return child;
    sigprocmask(SIG_UNBLOCK, blocked, NULL);
    unsetenv("NOTIFY_SOCKET");                    /* the service manager listens to the caller */
    if (freopen("/dev/null", "r", stdin) != NULL) /* and a terminal's prompt is the caller's */
        execv(program, argv);
    _exit(NODE_EXIT_INTERNAL);
}

static void log_exit(struct td_log *log, const char *command, int status)
{
    const int code = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
    const struct td_log_field fields[] = {TD_LOG_STR("command", command),
                                          TD_LOG_U64("exit", (uint64_t)code)};
    td_log_put(log, &(struct td_log_event){.level = TD_LOG_WARN,
                                           .mod = "node",
                                           .msg = "the process beside this node has ended",
                                           .code = NODE_T_COMPANION,
                                           .hint = "its last lines say why; it restarts in 10 s",
                                           .fields = fields,
                                           .field_count = 2});
}

static _Noreturn void supervise(const struct node_config *options, const char *program, char **argv)
{
    const struct timespec pause = {.tv_sec = RESTART_S};
    struct td_log log;
    sigset_t signals;
    node_log_init(&log, options, node_log_sink_stream(stderr));
    sigemptyset(&signals);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGCHLD);
    sigprocmask(SIG_BLOCK, &signals, NULL);
    for (pid_t child = launch(program, argv, &signals);;) {
        int status;
        const int number = sigtimedwait(&signals, NULL, child > 0 ? NULL : &pause);
        if (number == SIGINT || number == SIGTERM) {
            node_companion_stop(child);
            _exit(NODE_EXIT_OK);
        }
        if (child <= 0 && number < 0) {
            child = launch(program, argv, &signals);
        } else if (child > 0 && waitpid(child, &status, WNOHANG) == child) {
            log_exit(&log, argv[1], status);
            child = 0;
        }
    }
}

pid_t node_companion_start(const struct node_cli *cli, const char *command)
{
    char program[NODE_PATH_BYTES], first[16];
    char flags[NODE_CLI_SETTINGS_MAX][sizeof cli->setting_names[0] + 2u];
    const char *words[8u + 2u * NODE_CLI_SETTINGS_MAX] = {program, first};
    const char *space = strchr(command, ' ');
    size_t count = 2;
    if (!td_program_path(program, sizeof program, NULL))
        return -1;
    (void)snprintf(first, sizeof first, "%.*s", (int)strcspn(command, " "), command);
    if (space != NULL)
        words[count++] = space + 1;
    words[count++] = "--home";
    words[count++] = cli->home;
    if (cli->config.file != NULL) {
        words[count++] = "--config";
        words[count++] = cli->config.file;
    }
    for (size_t i = 0; i < cli->setting_count; i++) {
        if (!node_scope_has(command, cli->settings[i].name))
            continue;
        (void)snprintf(flags[i], sizeof flags[i], "--%s", cli->settings[i].name);
        words[count++] = flags[i];
        words[count++] = cli->settings[i].value;
    }
    fflush(NULL);
    const pid_t supervisor = fork_bound();
    if (supervisor == 0) /* execv does not write to the words */
        supervise(&cli->config, program, (char **)(uintptr_t)words);
    return supervisor;
}

void node_companion_stop(pid_t supervisor)
{
    if (supervisor <= 0 || kill(supervisor, SIGTERM) != 0)
        return;
    while (waitpid(supervisor, NULL, 0) < 0 && errno == EINTR)
        continue;
}
