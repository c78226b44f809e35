/* Runs each task in a process of its own and within its time, and removes what it leaves. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/host/folder.h"
#include "cli/prover/check/check_internal.h"
#include "common/exit_codes.h"

#define PREPARATION_S 300u /* at a scale of 1 or less */
#define FOLDER_BYTES_MAX 2048
#define EXIT_SIGNALLED 128 /* plus the signal's number, as in a shell */

struct supervisor {
    struct check *k;
    const struct check_plan *plan;
    sigset_t signals, before;
    int stopped_by;                    /* a signal, or 0 */
    pid_t preparers[CHECK_WORKLOADS];  /* 0: none runs */
    json_t *prepared[CHECK_WORKLOADS]; /* their results */
    json_t *results;                   /* of the parts */
    uint32_t passed, failed, skipped;
};

static bool is(const json_t *result, const char *what)
{
    const char *said = json_string_value(json_object_get(result, "result"));
    return said != NULL && strcmp(said, what) == 0;
}

static const char *why_of(const json_t *result)
{
    const char *why = json_string_value(json_object_get(result, "why"));
    return why != NULL ? why : "";
}

/* Takes `why`. */
static json_t *verdict(const char *result, json_t *why)
{
    return json_pack("{ss so}", "result", result, "why", why);
}

/* ---- tasks */

/* Returns 0 in the new process, which is then that task. */
static pid_t begin_task(const struct supervisor *s, const char *name)
{
    const pid_t pid = fork();
    if (pid != 0)
        return pid;
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    sigprocmask(SIG_SETMASK, &s->before, NULL);
    s->k->task = name;
    s->k->figures = json_object();
    return 0;
}

/* Returns the task's result.  One that has not ended by then is left to the next sweep. */
static json_t *await_task(struct supervisor *s, pid_t pid, const char *name, uint64_t limit_s)
{
    const double until = check_seconds() + (double)limit_s;
    int status;
    if (pid < 0)
        return verdict("failed", json_string("the system refuses another process"));
    while (waitpid(pid, &status, WNOHANG) != pid) {
        if (s->stopped_by != 0)
            return verdict("failed", json_string("the check was stopped"));
        if (check_seconds() >= until)
            return verdict(
                "failed",
                json_sprintf("it did not end within %" PRIu64 " s; --limit allows more", limit_s));
        const int number = sigtimedwait(&s->signals, NULL, &(struct timespec){.tv_nsec = 1 << 27});
        s->stopped_by = number > 0 && number != SIGCHLD ? number : 0;
    }
    json_t *result = check_result(s->k, name);
    if (result != NULL)
        return result;
    return verdict("failed", WIFSIGNALED(status)
                                 ? json_sprintf("it ended by signal %d (%s)", WTERMSIG(status),
                                                strsignal(WTERMSIG(status)))
                                 : json_string("it left no result; is the temporary folder full?"));
}

static uint64_t limit_of(const struct supervisor *s, uint32_t seconds)
{
    return s->plan->limit_s != 0 ? s->plan->limit_s
           : s->k->scale > 1     ? check_scaled(s->k, seconds)
                                 : seconds;
}

/* ---- workloads */

static void begin_preparations(struct supervisor *s)
{
    uint32_t wanted = 0;
    for (size_t i = 0; i < s->plan->count; i++)
        wanted |= s->plan->parts[i]->needs | s->plan->parts[i]->uses;
    for (enum check_workload w = 0; w < CHECK_WORKLOADS; w++) {
        if ((wanted >> w & 1u) != 0 &&
            (s->preparers[w] = begin_task(s, check_workload_name(w))) == 0) {
            check_prepare(s->k, w);
            check_pass(s->k);
        }
    }
}

static void await_preparation(struct supervisor *s, enum check_workload w)
{
    json_int_t runs, transactions, gas;
    if (s->preparers[w] == 0)
        return;
    s->prepared[w] =
        await_task(s, s->preparers[w], check_workload_name(w), limit_of(s, PREPARATION_S));
    s->preparers[w] = 0;
    if (json_unpack(s->prepared[w], "{s{sI sI sI}}", "figures", "runs", &runs, "transactions",
                    &transactions, "gas", &gas) == 0)
        s->k->runs[w] = (struct check_runs){(uint32_t)runs, (uint64_t)transactions, (uint64_t)gas};
}

/* Returns NULL, or the result of a workload that the part lacks. */
static json_t *await_workloads(struct supervisor *s, const struct check_part *part)
{
    const double begun = check_seconds();
    json_t *lack = NULL;
    for (enum check_workload w = 0; w < CHECK_WORKLOADS; w++) {
        const bool needs = (part->needs >> w & 1u) != 0;
        if (needs || part->is_timed)
            await_preparation(s, w);
        if (needs && !is(s->prepared[w], "passed"))
            lack = s->prepared[w];
    }
    if (check_seconds() - begun >= 1)
        check_say(s->k, "  the workloads took another %.0f s", check_seconds() - begun);
    return json_copy(lack);
}

/* ---- parts */

static json_t *run_part(struct supervisor *s, const struct check_part *part)
{
    json_t *result = await_workloads(s, part);
    const double begun = check_seconds();
    if (result == NULL) {
        const pid_t pid = begin_task(s, part->name);
        if (pid == 0) {
            part->run(s->k);
            check_pass(s->k);
        }
        result = await_task(s, pid, part->name, limit_of(s, part->limit_s));
    }
    check_sweep(s->preparers, CHECK_WORKLOADS);
    json_object_set_new(result, "seconds", json_real(check_seconds() - begun));
    return result;
}

/* Takes `result`. */
static void conclude(struct supervisor *s, const struct check_part *part, json_t *result)
{
    const double seconds = json_real_value(json_object_get(result, "seconds"));
    if (is(result, "passed")) {
        s->passed++;
        check_say(s->k, "✓ %s passed in %.1f s", part->name, seconds);
    } else if (is(result, "skipped")) {
        s->skipped++;
        check_say(s->k, "– %s is skipped: %s", part->name, why_of(result));
    } else {
        s->failed++;
        check_say(s->k, "✗ %s FAILED after %.1f s: %s", part->name, seconds, why_of(result));
    }
    json_t *entry = json_pack("{ss}", "part", part->name);
    json_object_update_new(entry, result);
    json_array_append_new(s->results, entry);
}

/* Returns whether the card can be used.  After a failure it is tried again, since it may be the
 * cause. */
static bool try_card(struct supervisor *s, bool again)
{
    const struct check_part *card = s->plan->parts[0];
    check_say(s->k, "\n%s%s", card->name, again ? ", once more" : "");
    json_t *result = run_part(s, card);
    const bool is_good = is(result, "passed");
    const char *bus_id = "";
    if (json_unpack(result, "{s{ss}}", "figures", "busId", &bus_id) == 0)
        (void)snprintf(s->k->bus_id, sizeof s->k->bus_id, "%s", bus_id);
    if (again && !is_good && s->stopped_by == 0)
        json_object_set_new(result, "why", json_sprintf("the card is lost: %s", why_of(result)));
    if (again && is_good)
        json_decref(result);
    else
        conclude(s, card, result);
    return is_good;
}

static int run_parts(struct supervisor *s)
{
    struct check *k = s->k;
    const double begun = check_seconds();
    begin_preparations(s);
    bool has_card = try_card(s, false);
    size_t next = 1;
    for (; next < s->plan->count && has_card && s->stopped_by == 0; next++) {
        const struct check_part *part = s->plan->parts[next];
        const uint32_t failed = s->failed;
        check_say(k, "\n%s", part->name);
        conclude(s, part, run_part(s, part));
        if (s->failed > failed && s->stopped_by == 0)
            has_card = try_card(s, true);
    }
    for (; next < s->plan->count; next++)
        conclude(s, s->plan->parts[next],
                 verdict("skipped", json_string(s->stopped_by != 0 ? "the check was stopped"
                                                                   : "the card cannot be used")));
    check_say(k, "\nAfter %.0f s:\n%" PRIu32 " passed, %" PRIu32 " failed, %" PRIu32 " skipped",
              check_seconds() - begun, s->passed, s->failed, s->skipped);
    if (k->c->cli.json) {
        json_t *all = json_pack("{sf sO}", "scale", k->scale, "parts", s->results);
        (void)json_dumpf(all, k->c->out, JSON_COMPACT | JSON_REAL_PRECISION(6));
        (void)fputc('\n', k->c->out);
        (void)fflush(k->c->out);
        json_decref(all);
    }
    if (s->stopped_by != 0)
        return EXIT_SIGNALLED + s->stopped_by;
    if (ferror(k->report) != 0)
        return node_cli_fail(&k->c->cli, k->c->err, NODE_EXIT_IO, "the report's file is not whole");
    return !has_card ? NODE_EXIT_PROVER : s->failed > 0 ? NODE_EXIT_CHECK_FAILED : NODE_EXIT_OK;
}

/* ---- the two processes that clear up */

static void clear_up(const struct check *k)
{
    check_sweep(NULL, 0);
    (void)td_folder_remove(k->folder);
}

/* In a session of its own, it outlives a kill of the command's whole process group. */
[[noreturn]] static void supervise(struct supervisor *s, pid_t command)
{
    int code = NODE_EXIT_INTERNAL;
    (void)signal(SIGPIPE, SIG_IGN); /* the file still gets the report */
    if (setsid() >= 0 && prctl(PR_SET_CHILD_SUBREAPER, 1) == 0 &&
        prctl(PR_SET_PDEATHSIG, SIGTERM) == 0 && getppid() == command) {
        s->results = json_array();
        code = run_parts(s);
    } else {
        node_cli_fail(&s->k->c->cli, s->k->c->err, code, "no supervisor: %s", strerror(errno));
    }
    clear_up(s->k);
    _exit(code);
}

static int await_supervisor(const struct supervisor *s, pid_t pid)
{
    int number, status = 0;
    while (waitpid(pid, &status, WNOHANG) == 0)
        if (sigwait(&s->signals, &number) == 0 && number != SIGCHLD)
            (void)kill(pid, number);
    return WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_SIGNALLED + WTERMSIG(status);
}

static bool make_folder(struct check *k)
{
    const char *base = getenv("TMPDIR");
    base = base != NULL && base[0] == '/' ? base : "/tmp";
    errno = ENAMETOOLONG;
    return snprintf(k->folder, sizeof k->folder, "%s/tandem-check-XXXXXX", base) <
               FOLDER_BYTES_MAX &&
           mkdtemp(k->folder) != NULL;
}

int check_supervise(struct check *k, const struct check_plan *plan)
{
    static const int SIGNALS[] = {SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGTERM};
    struct prover_command *c = k->c;
    struct supervisor s = {.k = k, .plan = plan};
    struct sigaction hangup;
    const pid_t command = getpid();
    int code;
    sigemptyset(&s.signals);
    for (size_t i = 0; i < sizeof SIGNALS / sizeof SIGNALS[0]; i++)
        sigaddset(&s.signals, SIGNALS[i]);
    if (sigaction(SIGHUP, NULL, &hangup) == 0 && hangup.sa_handler == SIG_IGN) /* nohup */
        sigdelset(&s.signals, SIGHUP);
    (void)signal(SIGCHLD, SIG_DFL);
    sigprocmask(SIG_BLOCK, &s.signals, &s.before);
    if (make_folder(k)) {
        (void)prctl(PR_SET_CHILD_SUBREAPER, 1);
        (void)fflush(NULL);
        const pid_t pid = fork();
        if (pid == 0)
            supervise(&s, command);
        code = pid > 0 ? await_supervisor(&s, pid)
                       : node_cli_fail(&c->cli, c->err, NODE_EXIT_INTERNAL, "no supervisor: %s",
                                       strerror(errno));
        if (code != NODE_EXIT_OK && access(k->folder, F_OK) == 0) /* the supervisor was killed */
            clear_up(k);
    } else {
        code = node_cli_fail(&c->cli, c->err, NODE_EXIT_CANT_CREATE,
                             "%s: %s\nTMPDIR names another folder", k->folder, strerror(errno));
    }
    sigprocmask(SIG_SETMASK, &s.before, NULL);
    return code;
}
