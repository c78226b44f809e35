#define _GNU_SOURCE /* syscall, environ */
#include "testnet/network/process.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/host/clock.h"
#include "base/host/folder.h"
#include "home/scope.h"
#include "testnet/faults/mistakes.h"
#include "testnet/virtual/kernel/control.h"

/* Where the system has no descriptors for processes (Linux before 5.3), they are looked at this
 * often while they end. */
#define LOOK_MS 20

#define TAIL_BYTES 16384u
#define SERVICE_GRACE_MS 2000u

/* ---- start */

bool testnet_variable_passes(const char *entry)
{
    static const char FORM[] = "TANDEM_STORAGE_FORM=", CHECK[] = "TANDEM_NODE_GUEST_CHECK=";
    return strncmp(entry, "TANDEM_", 7) != 0 || strncmp(entry, FORM, sizeof FORM - 1u) == 0 ||
           strncmp(entry, CHECK, sizeof CHECK - 1u) == 0;
}

/* What passes of the caller's environment, and `more`, which may be NULL; malloc'ed. */
static char **clean_environment(const char *more)
{
    size_t count = 0, kept = 0;
    while (environ[count] != NULL)
        count++;
    char **out = calloc(count + 2u, sizeof *out);
    TD_ASSERT(out != NULL);
    for (size_t i = 0; i < count; i++)
        if (testnet_variable_passes(environ[i]))
            out[kept++] = environ[i];
    out[kept] = (char *)more;
    return out;
}

int testnet_log_open(const char *path, bool is_watched)
{
    return open(
        path, O_WRONLY | O_CREAT | O_APPEND | (is_watched && simk_is_inside() ? O_DSYNC : 0), 0644);
}

/* In the child: never returns. */
static _Noreturn void become(const struct testnet_program *p, char **env, pid_t parent)
{
    sigset_t none;
    sigemptyset(&none);
    if (setpgid(0, 0) != 0 || (p->bound && prctl(PR_SET_PDEATHSIG, SIGTERM) != 0))
        _exit(126);
    if (p->bound && getppid() != parent) /* it ended before it was asked for */
        _exit(126);
    if (p->files_max != 0 &&
        setrlimit(RLIMIT_NOFILE, &(struct rlimit){p->files_max, p->files_max}) != 0)
        _exit(126);
    (void)!nice(p->nice);
    int in = open("/dev/null", O_RDONLY);
    int out = testnet_log_open(p->log, p->is_watched);
    if (in < 0 || out < 0 || dup2(in, 0) < 0 || dup2(out, 1) < 0 || dup2(out, 2) < 0)
        _exit(126);
    sigprocmask(SIG_SETMASK, &none, NULL);
    execve(p->path, p->argv, env);
    dprintf(2, "cannot run %s: %s\n", p->path, strerror(errno));
    _exit(127);
}

int testnet_run_program(struct testnet_process *out, const struct testnet_program *p)
{
    char **env = clean_environment(p->variable);
    pid_t parent = getpid(), pid = fork();
    if (pid == 0)
        become(p, env, parent);
    free(env);
    if (pid < 0)
        return -1;
    testnet_process_of(out, pid);
    return 0;
}

int testnet_node_command(char program[NODE_PATH_BYTES], struct testnet_words *w,
                         const struct testnet *t, uint32_t node, const char *command)
{
    char path[NODE_PATH_BYTES];
    testnet_path(path, t, node, NULL);
    testnet_words_add(w, "tandem");
    testnet_words_add(w, "%s", command);
    testnet_words_add(w, "--home");
    testnet_words_add(w, "%s", path);
    testnet_path(path, t, node, TESTNET_FLAGS_FILE);
    FILE *flags = fopen(path, "re");
    if (flags == NULL && errno != ENOENT)
        return -1;
    const bool is_settle = strcmp(command, "settle") == 0;
    while (flags != NULL && w->count < TESTNET_WORDS_MAX - 1u &&
           fgets(path, sizeof path, flags) != NULL) {
        char option[64] = "";
        (void)sscanf(path, "--%63[^=]", option);
        if (node_scope_has(is_settle ? "settle" : "start", option))
            testnet_words_add(w, "%.*s", (int)strcspn(path, "\n"), path);
    }
    if (flags != NULL)
        fclose(flags);
    testnet_mistake_words(w, t, node, is_settle);
    testnet_path(path, t, node, TESTNET_PROGRAM_LINK);
    const ssize_t len = readlink(path, program, NODE_PATH_BYTES - 1u);
    if (len < 0)
        return errno == ENOENT ? testnet_own_program(program, "") : -1;
    program[len] = '\0';
    return 0;
}

/* `word` is "start", or what `tandem-byz` is to do. */
static int spawn(struct testnet *t, uint32_t node, const char *word, bool lies, bool bound)
{
    char program[NODE_PATH_BYTES], log[NODE_PATH_BYTES];
    struct testnet_words w = {.count = 0};
    testnet_path(log, t, node, "log");
    struct testnet_program p = {.path = program,
                                .argv = w.argv,
                                .log = log,
                                .bound = bound,
                                .nice = testnet_is_large(t) ? TESTNET_NICE_MAX : 0};
    testnet_mistake_program(&p, t, node);
    int result = testnet_node_command(program, &w, t, node, word);
    if (result == 0 && lies) {
        free(w.argv[0]);
        w.argv[0] = strdup("tandem-byz");
        result = w.argv[0] != NULL ? testnet_own_program(program, "-byz") : -1;
    }
    if (result == 0)
        result = testnet_run_program(&t->nodes[node], &p);
    testnet_words_free(&w);
    return result;
}

int testnet_own_program(char out[NODE_PATH_BYTES], const char *suffix)
{
    if (!td_program_path(out, NODE_PATH_BYTES - strlen(suffix), NULL))
        return -1;
    memcpy(out + strlen(out), suffix, strlen(suffix) + 1u);
    return access(out, X_OK);
}

int testnet_spawn(struct testnet *t, uint32_t node, bool bound)
{
    return spawn(t, node, "start", false, bound);
}

int testnet_spawn_byz(struct testnet *t, uint32_t node, const char *kind, bool bound)
{
    return spawn(t, node, kind, true, bound);
}

bool testnet_has_byz(void)
{
    char program[NODE_PATH_BYTES];
    return testnet_own_program(program, "-byz") == 0;
}

/* ---- stop */

static int process_descriptor(pid_t pid)
{
#ifdef SYS_pidfd_open
    return (int)syscall(SYS_pidfd_open, pid, 0);
#else
    (void)pid;
    return -1;
#endif
}

/* Wait until all of those are gone, at most until the time given. */
static bool all_gone(const struct testnet_process *list, const int *fds, uint32_t count,
                     const struct td_clock *clock, uint64_t until_ns)
{
    for (;;) {
        struct pollfd polled[TESTNET_SERVICES_MAX];
        nfds_t waiting = 0;
        bool living = false, blind = false;
        for (uint32_t i = 0; i < count; i++) {
            if (!testnet_alive(&list[i]))
                continue;
            living = true;
            if (fds[i] >= 0)
                polled[waiting++] = (struct pollfd){.fd = fds[i], .events = POLLIN};
            else
                blind = true;
        }
        uint64_t now = td_clock_mono_ns(clock);
        if (!living || now >= until_ns)
            return !living;
        int left = (int)((until_ns - now) / 1000000u) + 1;
        if (poll(polled, waiting, blind && left > LOOK_MS ? LOOK_MS : left) < 0 && errno != EINTR)
            return false;
    }
}

static void signal_living(const struct testnet_process *list, uint32_t count, int signal)
{
    for (uint32_t i = 0; i < count; i++)
        if (testnet_alive(&list[i]))
            kill(list[i].pid, signal);
}

uint32_t testnet_stop(const struct testnet_process *list, uint32_t count, uint32_t grace_ms)
{
    int fds[TESTNET_SERVICES_MAX] = {0};
    uint32_t killed = 0;
    struct td_clock clock = td_clock_system();
    TD_ASSERT(count <= TESTNET_SERVICES_MAX);
    for (uint32_t i = 0; i < count; i++)
        fds[i] = testnet_alive(&list[i]) ? process_descriptor(list[i].pid) : -1;
    signal_living(list, count, SIGTERM);
    uint64_t grace_ns = (uint64_t)grace_ms * 1000000u;
    if (!all_gone(list, fds, count, &clock, td_clock_mono_ns(&clock) + grace_ns)) {
        for (uint32_t i = 0; i < count; i++)
            killed += testnet_alive(&list[i]) ? 1 : 0;
        signal_living(list, count, SIGKILL);
        (void)all_gone(list, fds, count, &clock, td_clock_mono_ns(&clock) + grace_ns);
    }
    for (uint32_t i = 0; i < count; i++)
        if (fds[i] >= 0)
            close(fds[i]);
    return killed;
}

uint32_t testnet_stop_nodes(const struct testnet *t)
{
    const uint32_t users = TESTNET_SERVICES_MAX - TESTNET_DEPLOY;
    /* A second chain stops its own services and nodes. */
    (void)testnet_stop(&t->services[TESTNET_SECOND], 1, 2u * TESTNET_GRACE_MS);
    /* A prover may be busy for longer; whoever takes its job over loses nothing. */
    (void)testnet_stop(&t->services[TESTNET_DEPLOY], users, SERVICE_GRACE_MS);
    signal_living(t->nodes, testnet_count(t), SIGCONT);
    uint32_t killed =
        testnet_stop(t->nodes, testnet_count(t), TESTNET_GRACE_MS * testnet_slowdown(t));
    killed += testnet_stop(&t->links, 1, TESTNET_GRACE_MS);
    return killed + testnet_stop(&t->services[TESTNET_L1], 1, TESTNET_GRACE_MS);
}

/* ---- logs */

/* The end of a file, without the last line's end; *at: where its last `lines` lines begin. */
static size_t read_tail(char text[TAIL_BYTES], size_t *at, const char *path, uint32_t lines)
{
    FILE *f = fopen(path, "rbe");
    *at = 0;
    if (f == NULL)
        return 0;
    long size = fseek(f, 0, SEEK_END) == 0 ? ftell(f) : -1;
    long from = size > (long)TAIL_BYTES ? size - (long)TAIL_BYTES : 0;
    size_t len = size < 0 || fseek(f, from, SEEK_SET) != 0 ? 0 : fread(text, 1, TAIL_BYTES, f);
    fclose(f);
    if (len > 0 && text[len - 1] == '\n')
        len--;
    *at = len;
    for (uint32_t seen = 0; *at > 0; (*at)--)
        if (text[*at - 1] == '\n' && ++seen == lines)
            break;
    return len;
}

void testnet_last_line(FILE *out, const char *path)
{
    char text[TAIL_BYTES];
    size_t at, len = read_tail(text, &at, path, 1);
    fwrite(text + at, 1, len - at, out);
}

void testnet_tail(FILE *out, const char *path, uint32_t lines, const char *indent)
{
    char text[TAIL_BYTES];
    size_t at, len = read_tail(text, &at, path, lines);
    while (at < len) {
        const char *end = memchr(text + at, '\n', len - at);
        size_t n = end == NULL ? len - at : (size_t)(end - text) - at;
        fprintf(out, "%s%.*s\n", indent, (int)n, text + at);
        at += n + 1u;
    }
}

void testnet_end_text(char out[64], int status)
{
    if (WIFSIGNALED(status))
        snprintf(out, 64, "signal %d (%s)", WTERMSIG(status), strsignal(WTERMSIG(status)));
    else
        snprintf(out, 64, "exit code %d", WEXITSTATUS(status));
}
