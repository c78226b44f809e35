/* The ends of a scenario's daemons: whether a fault explains each, and what follows. */
#define _GNU_SOURCE /* W_EXITCODE */
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "common/exit_codes.h"
#include "testnet/network/process.h"
#include "testnet/runner/scenario_run.h"

#define LOG_LINES 4u
#define TAIL_BYTES 2048u
#define KILLED (128 + SIGKILL)
#define TERMINATED (128 + SIGTERM)
/* A daemon that fails at its start does so within this time. */
#define START_MS 5000
/* A daemon that has met a passing fault in its last moment ends within this time.  SQLite alone
 * may try again for ten seconds. */
#define AFTERMATH_MS 20000

static bool is_word(const struct testnet_fault *f, const char *word)
{
    return strcmp(f->word, word) == 0;
}

static bool damages(const struct testnet_fault *f)
{
    return (f->kind == TESTNET_FAULT_DISK && is_word(f, "flip-guard")) ||
           (f->kind == TESTNET_FAULT_IO && is_word(f, "no-sync"));
}

static bool can_cause(const struct testnet_fault *f, int code)
{
    const bool stops = f->kind == TESTNET_FAULT_STOP || f->kind == TESTNET_FAULT_BYZ ||
                       f->kind == TESTNET_FAULT_SUBMITTER || f->kind == TESTNET_FAULT_PROVER ||
                       f->kind == TESTNET_FAULT_OPERATOR || damages(f);
    const bool is_torn = f->kind == TESTNET_FAULT_DISK && is_word(f, "torn");
    /* Only in the simulator is a late end after SIGTERM no matter of the machine's load. */
    if (code == KILLED && f->kind == TESTNET_FAULT_STOP)
        return !simk_is_inside();
    if (code == KILLED)
        return stops || is_torn || f->kind == TESTNET_FAULT_KILL || f->kind == TESTNET_FAULT_POWER;
    if (code == NODE_EXIT_OK || code == TERMINATED)
        return stops;
    if (code > 128 || code == NODE_EXIT_INTERNAL) /* no fault excuses a crash */
        return false;
    if (code == NODE_EXIT_RUNNING && is_word(f, "settle-twice"))
        return true;
    if (testnet_forbids_restart(code))
        return damages(f);
    /* Any other code would send the operator after a file that is not lost. */
    if (f->kind == TESTNET_FAULT_IO && !damages(f))
        return code == NODE_EXIT_IO || code == NODE_EXIT_CANT_CREATE;
    return damages(f) || is_torn ||
           (f->kind == TESTNET_FAULT_DISK && (is_word(f, "eio") || is_word(f, "full")));
}

/* The faults that explain it have thereby had an effect. */
static bool is_explained(struct scenario_run *chain, uint32_t daemon, int code)
{
    struct scenario_run *r = chain->first != NULL ? chain->first : chain;
    bool explained = (daemon < SCENARIO_NODES_MAX && !scenario_honest(chain, daemon)) ||
                     (chain->stops_daemons && (code == NODE_EXIT_OK || code == TERMINATED));
    for (uint32_t i = 0; i < r->s.fault_count; i++) {
        struct scenario_fault_state *st = &r->faults[i];
        struct testnet_fault f = r->s.faults[i].fault;
        f.a = st->set;
        const bool is_past = simk_is_inside() && st->state == SCENARIO_OVER && !damages(&f) &&
                             scenario_now_ms(r) > st->over_ms + AFTERMATH_MS;
        if (st->state == SCENARIO_WAITS || is_past || !scenario_hits_daemons(&r->s.faults[i]) ||
            r->s.faults[i].hits_second != (chain != r) || !can_cause(&f, code) ||
            !testnet_fault_covers(&f, &chain->net, daemon))
            continue;
        explained = true;
        st->has_hit |= st->state == SCENARIO_ACTIVE && f.kind == TESTNET_FAULT_KILL;
    }
    return explained;
}

/* Whether a node has stopped at a protocol version that its release lacks, and will be upgraded. */
static bool is_outdated(const struct scenario_run *r, uint32_t node, int code)
{
    char log[NODE_PATH_BYTES], tail[TAIL_BYTES] = "";
    bool upgrades = false;
    for (uint32_t i = 0; i < r->s.fault_count && node < SCENARIO_NODES_MAX; i++)
        upgrades |= r->s.faults[i].upgrades && r->faults[i].state == SCENARIO_WAITS &&
                    testnet_nodes_have(r->s.faults[i].fault.a, node);
    FILE *text =
        upgrades && code == NODE_EXIT_CONFIG ? fmemopen(tail, sizeof tail - 1u, "w") : NULL;
    if (text == NULL)
        return false;
    testnet_daemon_log(log, &r->net, node);
    testnet_tail(text, log, LOG_LINES, "");
    (void)fclose(text);
    return strstr(tail, "T1007") != NULL;
}

static int code_of(int status)
{
    return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

static void note_end(struct scenario_run *r, uint32_t daemon, int status)
{
    struct scenario_daemons *d = &r->daemons;
    char name[TESTNET_SERVICE_NAME_BYTES], log[NODE_PATH_BYTES];
    const int code = code_of(status);
    const bool outdated = is_outdated(r, daemon, code);
    const bool explained = outdated || is_explained(r, daemon, code);
    char *first = daemon < TESTNET_NODES_MAX ? d->bad_node : d->bad_service;
    testnet_daemon_name(name, daemon);
    if (outdated)
        d->outdated[daemon] = true;
    if (daemon < SCENARIO_NODES_MAX && r->nodes[daemon].exit_code < 0)
        r->nodes[daemon].exit_code = code;
    if (!explained || !r->stops_daemons)
        scenario_say(r, "%s%s ended: %d\n", name, r->first != NULL ? " of chain 2" : "", code);
    d->exits[code] = true;
    if (r->s.restarts)
        testnet_restart_note(&d->restarts, &r->net, daemon, status);
    if (explained)
        return;
    simk_mark_failure(d->watched[daemon]);
    if (testnet_forbids_restart(code) && d->forbidding_code == 0) {
        d->forbidden = daemon;
        d->forbidding_code = code;
    }
    if (first[0] != '\0')
        return;
    testnet_daemon_log(log, &r->net, daemon);
    testnet_tail(r->out, log, LOG_LINES, "            ");
    (void)snprintf(first, sizeof d->bad_node, "%s ended by itself, exit code %d", name, code);
}

/* An upgrade stops a daemon and starts its successor at once.  Only a bad end is of interest. */
static void reap_replaced(struct scenario_run *r, uint32_t daemon)
{
    const pid_t pid = r->daemons.watched[daemon];
    int status;
    if (pid <= 0 || pid == r->daemons.reaped[daemon] || waitpid(pid, &status, WNOHANG) != pid)
        return;
    const int code = code_of(status);
    if (code != NODE_EXIT_OK && code != TERMINATED && (code != KILLED || simk_is_inside()) &&
        !is_explained(r, daemon, code))
        note_end(r, daemon, status);
}

/* Takes in a line of the second chain's `testnet up`, whose children most of its daemons are.  It
 * cannot tell the end of another's child from SIGKILL, which only faults send. */
static void take_line(struct scenario_run *second, const char *line)
{
    char name[TESTNET_SERVICE_NAME_BYTES], begin[sizeof name + 16u];
    if (strncmp(line, "✗ ", strlen("✗ ")) != 0)
        return;
    for (uint32_t i = 0; i < TESTNET_DAEMONS; i++) {
        testnet_daemon_name(name, i);
        const size_t len = (size_t)snprintf(begin, sizeof begin, "✗ %s ended: ", name);
        if (strncmp(line, begin, len) != 0)
            continue;
        const int value = (int)strtol(line + len + strcspn(line + len, "0123456789"), NULL, 10);
        const bool is_signal = strncmp(line + len, "signal", strlen("signal")) == 0;
        if (!is_signal || value != SIGKILL)
            note_end(second, i, is_signal ? W_EXITCODE(0, value) : W_EXITCODE(value, 0));
    }
}

static void reap_second(struct scenario_run *r)
{
    char path[NODE_PATH_BYTES], line[NODE_PATH_BYTES];
    struct scenario_daemons *d = &r->second->daemons;
    bool has_news = false;
    scenario_reap(r->second);
    testnet_service_log(path, &r->net, TESTNET_SECOND);
    FILE *log = fopen(path, "re");
    if (log == NULL)
        return;
    (void)fseek(log, d->log_at, SEEK_SET);
    for (; fgets(line, sizeof line, log) != NULL && strchr(line, '\n') != NULL; has_news = true) {
        d->log_at += (long)strlen(line);
        take_line(r->second, line);
    }
    (void)fclose(log);
    if (has_news)
        scenario_second_refresh(r);
}

void scenario_reap(struct scenario_run *r)
{
    struct scenario_daemons *d = &r->daemons;
    int status;
    if (r->second != NULL)
        reap_second(r);
    for (uint32_t i = 0; i < TESTNET_DAEMONS; i++) {
        const pid_t pid = testnet_daemon(&r->net, i)->pid;
        if (i == testnet_service_daemon(TESTNET_DEPLOY))
            continue;
        if (pid != d->watched[i])
            reap_replaced(r, i);
        d->watched[i] = pid;
        if (pid <= 0 || pid == d->reaped[i] || waitpid(pid, &status, WNOHANG) != pid)
            continue;
        d->reaped[i] = pid;
        note_end(r, i, status);
    }
}

void scenario_restart(struct scenario_run *r)
{
    char name[TESTNET_SERVICE_NAME_BYTES];
    for (uint32_t daemon;
         (daemon = testnet_restart_next(&r->daemons.restarts, &r->net)) < TESTNET_DAEMONS;) {
        testnet_daemon_name(name, daemon);
        scenario_say(r, "%s starts again\n", name);
    }
}

void scenario_try_forbidden(struct scenario_run *r)
{
    struct scenario_run *chain =
        r->second != NULL && r->daemons.forbidding_code == 0 ? r->second : r;
    struct scenario_daemons *d = &chain->daemons;
    char name[TESTNET_SERVICE_NAME_BYTES];
    if (d->forbidding_code == 0 || d->has_tried_forbidden)
        return;
    d->has_tried_forbidden = true;
    const struct testnet_process *p = testnet_daemon(&chain->net, d->forbidden);
    if (!testnet_alive(p) && (testnet_daemon_start(&chain->net, d->forbidden, true) != 0 ||
                              testnet_save(&chain->net) != 0))
        return;
    for (const int64_t end = scenario_now_ms(r) + START_MS; !r->stop && scenario_now_ms(r) < end;)
        scenario_wait_step(r);
    testnet_daemon_name(name, d->forbidden);
    if (testnet_alive(p))
        (void)snprintf(d->bad_code, sizeof d->bad_code,
                       "%s ended with %d, which forbids a restart, but starts again", name,
                       d->forbidding_code);
}

void scenario_stop_daemons(struct scenario_run *r)
{
    struct testnet_process list[TESTNET_SERVICES_MAX];
    char home[NODE_PATH_BYTES];
    uint32_t count = 0;
    scenario_reap(r);
    for (uint32_t i = 0; i < TESTNET_DAEMONS; i++)
        if (testnet_daemon_home(home, &r->net, i))
            list[count++] = *testnet_daemon(&r->net, i);
    r->stops_daemons = true;
    r->daemons.late = testnet_stop(list, count, TESTNET_STOP_MS);
    scenario_reap(r);
}
