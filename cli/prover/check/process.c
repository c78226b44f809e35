/* The programs that a part starts, and the end of whatever it leaves. */
#define _GNU_SOURCE /* wait4 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/host/folder.h"
#include "cli/prover/check/check_internal.h"

#define NAP_NS 2000000L
#define TAIL_LINES 12u
/* A process that a hanging driver holds does not end even when it is killed. */
#define SWEEP_SECONDS 15.0

/* ---- command lines */

void check_word(struct check_words *w, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    TD_ASSERT(w->count < CHECK_WORDS_MAX);
    const bool printed = vasprintf(&w->argv[w->count++], format, args) >= 0;
    TD_ASSERT(printed);
    va_end(args);
}

void check_words_split(struct check_words *w, const char *text)
{
    while (*text != '\0') {
        const size_t len = strcspn(text, " ");
        check_word(w, "%.*s", (int)len, text);
        text += len + strspn(text + len, " ");
    }
}

void check_words_tandem(struct check_words *w, const struct check *k, const char *command)
{
    char program[NODE_PATH_BYTES];
    if (!td_program_path(program, sizeof program, NULL))
        check_fail(k, "this program does not find itself; is /proc mounted?");
    check_word(w, "%s", program);
    check_words_split(w, command);
}

/* Those that say where and what to prove are the check's own, and the others are all numbers. */
void check_words_options(struct check_words *w, const struct check *k)
{
    const struct node_config *config = &k->c->cli.config;
    for (enum node_option option = 0; option < NODE_OPTIONS_COUNT; option++) {
        const struct node_option_info *info = node_option_info(option);
        if (strcmp(info->section, "prover") != 0 || info->list ||
            config->values[option].origin == NODE_ORIGIN_DEFAULT)
            continue;
        if (info->kind == NODE_OPTION_INTEGER || info->kind == NODE_OPTION_BYTES)
            check_word(w, "--prover.%s=%" PRId64, info->key, node_config_number(config, option));
    }
    check_word(w, "--prover.queue=sqlite");
    check_word(w, "--prover.devices=%" PRIu32, k->device);
}

/* ---- children */

[[noreturn]] static void become(char *const *argv, int log)
{
    const int nothing = open("/dev/null", O_RDONLY | O_CLOEXEC);
    (void)signal(SIGPIPE, SIG_DFL);
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && dup2(nothing, STDIN_FILENO) >= 0 &&
        dup2(log, STDOUT_FILENO) >= 0 && dup2(log, STDERR_FILENO) >= 0)
        execv(argv[0], argv);
    dprintf(log, "cannot run %s: %s\n", argv[0], strerror(errno));
    _exit(127);
}

void check_start(struct check_child *out, const struct check *k, struct check_words *w,
                 const char *name)
{
    *out = (struct check_child){.pid = -1};
    check_path(out->log, k, "%s.log", name);
    const int log = open(out->log, O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0600);
    if (log >= 0 && (out->unread = fopen(out->log, "re")) != NULL)
        out->pid = fork();
    if (out->pid == 0)
        become(w->argv, log);
    if (out->pid < 0)
        check_fail(k, "cannot start the %s: %s", name, strerror(errno));
    close(log);
    while (w->count > 0) {
        free(w->argv[--w->count]);
        w->argv[w->count] = NULL;
    }
}

bool check_has_ended(struct check_child *child)
{
    if (child->pid != 0 && wait4(child->pid, &child->status, WNOHANG, &child->usage) == child->pid)
        child->pid = 0;
    return child->pid == 0;
}

void check_finish(const struct check *k, struct check_child *child, const char *what)
{
    while (!check_has_ended(child))
        check_nap();
    if (child->status == 0)
        return;
    check_say_tail(k, child->log, TAIL_LINES);
    if (WIFSIGNALED(child->status))
        check_fail(k, "%s ended by signal %d (%s)", what, WTERMSIG(child->status),
                   strsignal(WTERMSIG(child->status)));
    check_fail(k, "%s ended with exit code %d", what, WEXITSTATUS(child->status));
}

char *check_whole_line(FILE *from)
{
    char *line = NULL;
    size_t cap = 0;
    clearerr(from);
    const ssize_t len = getline(&line, &cap, from);
    if (len > 0 && line[len - 1] == '\n') {
        line[len - 1] = '\0';
        return line;
    }
    if (len > 0)
        (void)fseek(from, -len, SEEK_CUR);
    free(line);
    return NULL;
}

bool check_line(char out[CHECK_LINE_BYTES], FILE *from)
{
    char *line = check_whole_line(from);
    if (line == NULL)
        return false;
    (void)snprintf(out, CHECK_LINE_BYTES, "%s", line);
    free(line);
    return true;
}

void check_say_tail(const struct check *k, const char *path, uint32_t lines)
{
    char line[CHECK_LINE_BYTES];
    uint64_t count = 0;
    FILE *log = fopen(path, "re");
    if (log == NULL)
        return;
    while (check_line(line, log))
        count++;
    (void)fseek(log, 0, SEEK_SET);
    for (; count > 0 && check_line(line, log); count--)
        if (count <= lines)
            check_say(k, "| %s", line);
    (void)fclose(log);
}

double check_core_seconds(const struct rusage *usage)
{
    return (double)(usage->ru_utime.tv_sec + usage->ru_stime.tv_sec) +
           (double)(usage->ru_utime.tv_usec + usage->ru_stime.tv_usec) / 1e6;
}

void check_nap(void)
{
    nanosleep(&(struct timespec){.tv_nsec = NAP_NS}, NULL);
}

/* ---- what is left */

/* 0 if there is no such process. */
static pid_t parent_of(pid_t pid)
{
    char text[256];
    (void)snprintf(text, sizeof text, "/proc/%d/stat", (int)pid);
    FILE *stat = fopen(text, "re");
    if (stat == NULL)
        return 0;
    text[fread(text, 1, sizeof text - 1u, stat)] = '\0';
    (void)fclose(stat);
    const char *name_end = strrchr(text, ')'); /* then a blank, the state and a blank */
    return name_end != NULL && strlen(name_end) > 4 ? (pid_t)strtol(name_end + 4, NULL, 10) : 0;
}

/* Returns how many there were.  Their own children then become this process's. */
static uint32_t kill_children(const pid_t *spared, size_t count)
{
    uint32_t found = 0;
    int cause;
    DIR *all = opendir("/proc");
    for (const struct dirent *entry; all != NULL && (entry = td_folder_next(all, &cause));) {
        const pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);
        bool is_left = pid > 0 && parent_of(pid) == getpid();
        for (size_t i = 0; i < count; i++)
            is_left = is_left && pid != spared[i];
        if (!is_left)
            continue;
        found++;
        (void)kill(pid, SIGKILL);
        (void)waitpid(pid, NULL, WNOHANG);
    }
    if (all != NULL)
        closedir(all);
    return found;
}

void check_sweep(const pid_t *spared, size_t count)
{
    const double until = check_seconds() + SWEEP_SECONDS;
    while (kill_children(spared, count) > 0 && check_seconds() < until)
        check_nap();
}
