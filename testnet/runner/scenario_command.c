/* A scenario's own commands: when each runs, what it is told, and what came of it. */
#define _XOPEN_SOURCE 700
#include <errno.h>
#include <inttypes.h>
#include <libgen.h>
#include <regex.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/host/folder.h"
#include "common/exit_codes.h"
#include "home/home.h"
#include "testnet/network/accounts.h"
#include "testnet/network/process.h"
#include "testnet/runner/scenario_keeper.h"
#include "testnet/runner/scenario_run.h"
#include "testnet/services/services.h"

#define EXIT_TIMEOUT 124 /* as timeout(1) has it */
#define TAIL_LINES 10u
#define HTTP_URL "http://127.0.0.1:%u"
#define LOCAL_URL_BYTES sizeof "http://127.0.0.1:65535,"
#define KEY_BYTES (sizeof "0x" + 64u)
#define NUMBER_BYTES 24u
#define MNEMONIC "test test test test test test test test test test test junk"

/* ---- logs */

void scenario_command_log(char out[NODE_PATH_BYTES], const struct scenario_run *r,
                          const struct scenario_command *c)
{
    if (c == NULL)
        (void)snprintf(out, NODE_PATH_BYTES, "%.4000s/commands", r->net.dir);
    else
        (void)snprintf(out, NODE_PATH_BYTES, "%.4000s/commands/%s.log", r->net.dir, c->name);
}

int scenario_commands_init(struct scenario_run *r)
{
    char path[NODE_PATH_BYTES];
    for (uint32_t i = 0; i < r->s.command_count; i++) {
        r->commands[i].exit_code = -1;
        scenario_command_log(path, r, &r->s.commands[i]);
        (void)unlink(path); /* of an earlier run in this folder */
    }
    scenario_command_log(path, r, NULL);
    return r->s.command_count > 0 ? node_home_folder(&r->cli, r->err, path, NULL) : NODE_EXIT_OK;
}

static double seconds(const struct scenario_run *r)
{
    return (double)scenario_now_ms(r) / 1000.0;
}

/* ---- a run */

/* The values of a command's variables. */
struct variables {
    char rpc[LOCAL_URL_BYTES], ws[LOCAL_URL_BYTES], rpcs[SCENARIO_NODES_MAX * LOCAL_URL_BYTES];
    char key[KEY_BYTES], keys[TESTNET_DEV_ACCOUNTS * KEY_BYTES], address[TD_ADDR_TEXT_BYTES];
    char l1[TESTNET_URL_BYTES], contract[TD_ADDR_TEXT_BYTES];
    char chain_id[NUMBER_BYTES], l1_chain_id[NUMBER_BYTES], seed[NUMBER_BYTES], run[NUMBER_BYTES];
    char home[NODE_PATH_BYTES];
};

static void set_network(struct variables *t, const struct scenario_run *r, uint32_t node)
{
    const struct testnet *net = &r->net;
    (void)snprintf(t->rpc, sizeof t->rpc, HTTP_URL, r->proxy.ports.http[node]);
    (void)snprintf(t->ws, sizeof t->ws, "ws://127.0.0.1:%u", r->proxy.ports.ws[node]);
    for (uint32_t i = 0; i < testnet_count(net); i++) {
        const size_t len = strlen(t->rpcs);
        (void)snprintf(t->rpcs + len, sizeof t->rpcs - len, "%s" HTTP_URL, i > 0 ? "," : "",
                       r->proxy.ports.http[i]);
    }
    (void)snprintf(t->chain_id, sizeof t->chain_id, "%" PRIu64, net->chain_id);
    testnet_path(t->home, net, node, NULL);
    if (!net->has_l1)
        return;
    scenario_proxy_l1_url(t->l1, &r->proxy, net);
    (void)snprintf(t->l1_chain_id, sizeof t->l1_chain_id, "%" PRIu64, net->l1_chain_id);
    td_addr_print(t->contract, &net->contract);
}

static void set_accounts(struct variables *t, uint32_t account)
{
    struct td_secp *secp = td_secp_new();
    TD_ASSERT(secp != NULL);
    const struct testnet_account_text own = testnet_dev_account_text(secp, account);
    (void)snprintf(t->address, sizeof t->address, "%s", own.address);
    (void)snprintf(t->key, sizeof t->key, "%s", own.key);
    for (uint32_t i = 0; i < TESTNET_DEV_ACCOUNTS; i++) {
        const size_t len = strlen(t->keys);
        const struct testnet_account_text each = testnet_dev_account_text(secp, i);
        (void)snprintf(t->keys + len, sizeof t->keys - len, "%s%s", i > 0 ? "," : "", each.key);
    }
    td_secp_free(secp);
}

/* PATH with this program's folder last, so that it hides none of the user's.  The caller frees it.
 */
static char *search_path(void)
{
    char own[NODE_PATH_BYTES];
    const char *given = getenv("PATH");
    if (given == NULL || !td_program_path(own, sizeof own, NULL))
        return given == NULL ? NULL : strdup(given);
    const size_t size = strlen(given) + 1u + sizeof own;
    char *path = malloc(size);
    TD_ASSERT(path != NULL);
    (void)snprintf(path, size, "%s:%s", given, dirname(own));
    return path;
}

static pid_t spawn(const struct scenario_run *r, const struct scenario_command *c, const char *log,
                   uint32_t run)
{
    struct variables t = {0};
    char *path = search_path();
    set_network(&t, r, c->node);
    set_accounts(&t, c->account);
    (void)snprintf(t.seed, sizeof t.seed, "%" PRIu64, r->seed);
    (void)snprintf(t.run, sizeof t.run, "%" PRIu32, run);
    /* Without an L1 its variables are removed, as the user's own may name a real one. */
    const struct scenario_variable variables[] = {
        {"RPC_URL", t.rpc},
        {"ETH_RPC_URL", t.rpc},
        {"WS_URL", t.ws},
        {"RPC_URLS", t.rpcs},
        {"CHAIN_ID", t.chain_id},
        {"PRIVATE_KEY", t.key},
        {"ADDRESS", t.address},
        {"PRIVATE_KEYS", t.keys},
        {"MNEMONIC", MNEMONIC},
        {"L1_RPC_URL", r->s.l1 ? t.l1 : NULL},
        {"L1_CHAIN_ID", r->s.l1 ? t.l1_chain_id : NULL},
        {"L1_CONTRACT", r->s.l1 ? t.contract : NULL},
        {"SCENARIO_SEED", t.seed},
        {"SCENARIO_RUN", t.run},
        {"TANDEM_HOME", t.home},
        {"TANDEM_TESTNET", r->net.dir},
        {"PATH", path},
    };
    const pid_t keeper = scenario_keeper_start(
        &(struct scenario_script){.text = c->run,
                                  .folder = r->folder,
                                  .log = log,
                                  .variables = variables,
                                  .variable_count = sizeof variables / sizeof variables[0]});
    free(path);
    return keeper;
}

/* Node.js and test runners end every failure with the same lines, and name the error further up. */
static void find_error(struct scenario_command_state *st, const char *log)
{
    char *line = NULL;
    size_t room;
    regex_t named;
    const int compiled = regcomp(&named, "^(E|[[:space:]])*[[:alnum:]_.]*(Error|Exception)([ :]|$)",
                                 REG_EXTENDED | REG_NEWLINE | REG_NOSUB);
    TD_ASSERT(compiled == 0);
    FILE *f = fopen(log, "re");
    while (f != NULL && getline(&line, &room, f) > 0) {
        const bool is_new_run = strncmp(line, "--- run ", strlen("--- run ")) == 0;
        if (is_new_run || regexec(&named, line, 0, NULL, 0) == 0)
            (void)snprintf(st->error, sizeof st->error, "%s", is_new_run ? "" : line);
    }
    if (f != NULL)
        (void)fclose(f);
    regfree(&named);
    free(line);
}

/* Only the first failure is shown, since a repeated command may fail for as long as a fault lasts.
 */
static void count_run(struct scenario_run *r, uint32_t i, int code)
{
    struct scenario_command_state *st = &r->commands[i];
    char log[NODE_PATH_BYTES];
    st->runs++;
    if (st->failures == 0)
        st->exit_code = code;
    if (code == 0 || ++st->failures > 1)
        return;
    st->has_timed_out = st->stop == SCENARIO_TIMED_OUT;
    scenario_say(r, "command %s, run %" PRIu32 ": exit code %d%s\n", r->s.commands[i].name,
                 st->started, code, st->has_timed_out ? ", stopped at its timeout" : "");
    scenario_command_log(log, r, &r->s.commands[i]);
    testnet_tail(r->out, log, TAIL_LINES, "            ");
    FILE *output = fmemopen(st->output, sizeof st->output - 1u, "w");
    TD_ASSERT(output != NULL);
    testnet_tail(output, log, TAIL_LINES, "");
    (void)fclose(output);
    find_error(st, log);
}

static void start_run(struct scenario_run *r, uint32_t i)
{
    const struct scenario_command *c = &r->s.commands[i];
    struct scenario_command_state *st = &r->commands[i];
    char log[NODE_PATH_BYTES];
    const bool was_killed = st->stop == SCENARIO_KILLED;
    st->started_ms = scenario_now_ms(r);
    st->stop = SCENARIO_NOT_STOPPED;
    if (st->started == 0)
        st->begun_ms = scenario_is_gated(&c->gate) ? st->started_ms : c->at_ms;
    st->first_try_ms = was_killed ? st->first_try_ms : st->started_ms;
    st->troubled_ms = r->troubled_ms;
    st->started += !was_killed;
    if (st->started == 1 || was_killed)
        scenario_say(r, "command %s%s\n", c->name, was_killed ? " starts again" : "");
    scenario_command_log(log, r, c);
    FILE *f = c->times != 1 || was_killed ? fopen(log, "ae") : NULL;
    if (f != NULL) {
        (void)fprintf(f, "--- run %" PRIu32 "%s at %.1f s\n", st->started,
                      was_killed ? " again" : "", seconds(r));
        (void)fclose(f);
    }
    st->keeper = spawn(r, c, log, st->started);
    if (st->keeper > 0)
        return;
    node_cli_warn(&r->cli, r->err, "cannot start the command %s: %s", c->name, strerror(errno));
    st->keeper = 0;
    count_run(r, i, SCENARIO_EXIT_NOT_RUN);
}

/* Take in the end of the present run, or ask for it. */
static void watch_run(struct scenario_run *r, uint32_t i, bool closed)
{
    const struct scenario_command *c = &r->s.commands[i];
    struct scenario_command_state *st = &r->commands[i];
    const int64_t grace_ms = r->s.has_recurring ? r->troubled_ms - st->troubled_ms : 0;
    const bool late =
        c->timeout_ms > 0 && scenario_now_ms(r) >= st->started_ms + c->timeout_ms + grace_ms;
    int status;
    if (waitpid(st->keeper, &status, WNOHANG) == st->keeper) {
        scenario_clients_look(r); /* a power cut may be the cause */
        st->keeper = 0;
        /* The shell had ended, and only its children were left. */
        if (WIFEXITED(status) &&
            (st->stop != SCENARIO_KILLED || WEXITSTATUS(status) != 128 + SIGKILL))
            st->stop = SCENARIO_NOT_STOPPED;
        if (st->stop == SCENARIO_TIMED_OUT)
            count_run(r, i, EXIT_TIMEOUT);
        else if (st->stop == SCENARIO_NOT_STOPPED)
            count_run(r, i, WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status));
    } else if (st->stop == SCENARIO_NOT_STOPPED && (closed || late)) {
        st->stop = closed ? SCENARIO_CLOSED : SCENARIO_TIMED_OUT;
        (void)kill(st->keeper, SIGTERM);
    }
}

/* ---- the schedule */

static void time_out(struct scenario_run *r, uint32_t i)
{
    scenario_say(r, "command %s: its block or batch has not come\n", r->s.commands[i].name);
    r->commands[i].over = true;
    count_run(r, i, SCENARIO_EXIT_NOT_RUN);
}

static void advance(struct scenario_run *r, uint32_t i)
{
    const struct scenario_command *c = &r->s.commands[i];
    struct scenario_command_state *st = &r->commands[i];
    const int64_t now = scenario_now_ms(r);
    const bool closed = st->started > 0 && ((c->background && r->timeline_over) ||
                                            (c->for_ms > 0 && now >= st->begun_ms + c->for_ms));
    if (st->keeper > 0)
        watch_run(r, i, closed);
    if (st->keeper > 0 || st->over)
        return;
    const bool was_killed = st->stop == SCENARIO_KILLED;
    st->over = closed || (c->times > 0 && st->started == c->times && !was_killed);
    st->over_ms = now;
    if (!st->over && scenario_command_is_down(r, i))
        return;
    if (st->over)
        scenario_say(r, "command %s is over: %" PRIu32 " passed, %" PRIu32 " failed%s\n", c->name,
                     st->runs - st->failures, st->failures,
                     st->stop == SCENARIO_CLOSED ? ", 1 stopped" : "");
    else if (st->started == 0 ? now >= c->at_ms && scenario_is_open(r, &c->gate)
                              : was_killed || now >= st->started_ms + c->every_ms)
        start_run(r, i);
    else if (st->started == 0 && scenario_is_gated(&c->gate) && now >= r->s.end_ms &&
             now >= c->at_ms)
        time_out(r, i);
}

bool scenario_commands_step(struct scenario_run *r, enum scenario_phase phase)
{
    bool busy = false;
    for (uint32_t i = 0; i < r->s.command_count && (phase == SCENARIO_TIMELINE || !busy); i++) {
        const struct scenario_command *c = &r->s.commands[i];
        const struct scenario_command_state *st = &r->commands[i];
        if (c->phase != phase)
            continue;
        advance(r, i);
        if (phase == SCENARIO_SETUP && st->failures > 0)
            return false;
        busy |= !st->over && (!c->background || st->started == 0 || r->timeline_over);
    }
    return busy;
}

int scenario_commands_setup_result(const struct scenario_run *r)
{
    char log[NODE_PATH_BYTES];
    for (uint32_t i = 0; i < r->s.command_count; i++) {
        if (r->commands[i].failures == 0)
            continue;
        scenario_command_log(log, r, &r->s.commands[i]);
        return node_cli_fail(&r->cli, r->err, NODE_EXIT_CHECK_FAILED,
                             "%s:%" PRIu32 ": the set-up command %s failed\nIts output: %s",
                             r->file, r->s.commands[i].line, r->s.commands[i].name, log);
    }
    return NODE_EXIT_OK;
}

void scenario_commands_free(struct scenario_run *r)
{
    char folder[NODE_PATH_BYTES];
    for (uint32_t i = 0; i < r->s.command_count; i++)
        if (r->commands[i].keeper > 0)
            (void)kill(r->commands[i].keeper, SIGTERM);
    for (uint32_t i = 0; i < r->s.command_count; i++)
        if (r->commands[i].keeper > 0)
            (void)waitpid(r->commands[i].keeper, NULL, 0);
    scenario_command_log(folder, r, NULL);
    if (r->s.command_count > 0)
        (void)fprintf(r->out, "the commands' output: %s\n", folder);
}

/* ---- results */

int64_t scenario_command_metric(const struct scenario_run *r, const struct scenario_expect *e)
{
    const struct scenario_command_state *st = &r->commands[e->command];
    char log[NODE_PATH_BYTES];
    scenario_command_log(log, r, &r->s.commands[e->command]);
    if (strcmp(e->metric, "command_lines") == 0)
        return (int64_t)scenario_count_lines(log, e->label);
    return strcmp(e->metric, "command_runs") == 0       ? (int64_t)st->runs
           : strcmp(e->metric, "command_failures") == 0 ? (int64_t)st->failures
                                                        : st->exit_code;
}
