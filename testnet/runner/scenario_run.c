/* `tandem testnet run`. */
#define _XOPEN_SOURCE 700
#include "testnet/runner/scenario_run.h"

#include <errno.h>
#include <inttypes.h>
#include <libgen.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/host/file.h"
#include "base/host/folder.h"
#include "base/host/secret.h"
#include "common/exit_codes.h"
#include "home/assets.h"
#include "testnet/commands/commands.h"
#include "testnet/faults/abuse.h"
#include "testnet/network/accounts.h"
#include "testnet/network/folder.h"
#include "testnet/network/process.h"
#include "testnet/services/chains.h"

#define STEP_MS 100
#define START_MS 60000
#define LOAD_TRANSFERS_MAX 9000000 /* `testnet load` records ten million at most */

/* ---- waiting */

static int catch_signals(struct scenario_run *r)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGINT);
    sigaddset(&set, SIGTERM);
    sigaddset(&set, SIGCHLD);
    if (sigprocmask(SIG_BLOCK, &set, NULL) == 0)
        r->signals = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
    return r->signals >= 0
               ? NODE_EXIT_OK
               : node_cli_fail(&r->cli, r->err, NODE_EXIT_IO, "signals: %s", strerror(errno));
}

void scenario_wait_step(struct scenario_run *r)
{
    struct pollfd p = {.fd = r->signals, .events = POLLIN};
    struct signalfd_siginfo info;
    fflush(r->out);
    (void)poll(&p, 1, STEP_MS);
    while (read(r->signals, &info, sizeof info) == (ssize_t)sizeof info)
        if (info.ssi_signo != (uint32_t)SIGCHLD)
            r->stop = true;
    scenario_reap(r);
    scenario_restart(r);
}

/* ---- faults */

/* As fork, for a child that ends with this process. */
static pid_t fork_helper(void)
{
    fflush(NULL);
    pid_t parent = getpid(), pid = fork();
    if (pid != 0)
        return pid;
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent)
        _exit(126);
    return 0;
}

/* A child that does `kind`, or transfers if it is NULL, until it is killed. */
static pid_t helper(struct scenario_run *r, uint32_t node, const char *kind, int64_t ms)
{
    char tps[24], seconds[24], accounts[24];
    char *argv[] = {
        (char *)"load",      (char *)"--dir", r->net.dir,           (char *)"--tps", tps,
        (char *)"--seconds", seconds,         (char *)"--accounts", accounts,        NULL};
    const pid_t pid = fork_helper();
    if (pid != 0)
        return pid;
    if (kind != NULL) {
        struct testnet_abuse_result told;
        testnet_abuse(&told, &r->net, node, kind, (uint64_t)ms);
        _exit(0);
    }
    snprintf(tps, sizeof tps, "%" PRIu32, r->s.load);
    snprintf(seconds, sizeof seconds, "%" PRId64, ms / 1000 + 1);
    snprintf(accounts, sizeof accounts, "%u",
             r->s.command_count > 0 ? SCENARIO_LOAD_ACCOUNTS : TESTNET_DEV_ACCOUNTS);
    FILE *nowhere = fopen("/dev/null", "we");
    if (nowhere != NULL)
        (void)testnet_load_run(nowhere, nowhere, 9, argv);
    _exit(0);
}

static void end_helper(pid_t *pid)
{
    if (*pid <= 0)
        return;
    kill(*pid, SIGKILL);
    (void)waitpid(*pid, NULL, 0);
    *pid = 0;
}

static struct testnet *network_of(struct scenario_run *r, const struct scenario_fault *f)
{
    return f->hits_second ? &r->second : &r->net;
}

/* Learns which processes run, before a fault puts others in their places.  The second chain has a
 * `testnet up` of its own, which restarts them too. */
static int refresh(struct scenario_run *r, const struct scenario_fault *f)
{
    scenario_reap(r);
    return !f->hits_second || testnet_chains_load(&r->second, &r->net) == TD_OK
               ? NODE_EXIT_OK
               : node_cli_fail(&r->cli, r->err, NODE_EXIT_IO, "%s/testnet.json cannot be read",
                               r->second.dir);
}

static void mark_paused(struct scenario_run *r, const struct scenario_fault *f,
                        const struct scenario_fault_state *st, bool paused)
{
    for (uint32_t i = 0; i < testnet_count(&r->net); i++)
        if (f->rpc[0] == '\0' && !f->hits_second && f->fault.kind == TESTNET_FAULT_PAUSE &&
            (st->set >> i & 1u) != 0)
            r->nodes[i].paused = paused;
}

/* splitmix64 */
static uint64_t draw(struct scenario_run *r)
{
    uint64_t z = r->random += UINT64_C(0x9E3779B97F4A7C15);
    z = (z ^ z >> 30) * UINT64_C(0xBF58476D1CE4E5B9);
    z = (z ^ z >> 27) * UINT64_C(0x94D049BB133111EB);
    return z ^ z >> 31;
}

/* A node that runs, as the seed has it; any when none does. */
static uint32_t running_node(struct scenario_run *r)
{
    uint32_t count = testnet_count(&r->net), node = (uint32_t)(draw(r) % count);
    for (uint32_t i = 0; i < count; i++)
        if (testnet_alive(&r->net.nodes[(node + i) % count]))
            return (node + i) % count;
    return node;
}

/* Whom the fault is about, where that is not known before. */
static void choose_nodes(struct scenario_run *r, const struct scenario_fault *f,
                         struct testnet_fault *one)
{
    uint64_t all = (UINT64_C(1) << testnet_count(&r->net)) - 1u;
    uint32_t leader = f->leader ? scenario_leader(r) : UINT32_MAX;
    if (f->leader)
        one->a = UINT64_C(1) << (leader == UINT32_MAX ? 0 : leader);
    if (f->random)
        one->a = UINT64_C(1) << running_node(r);
    if (f->to_rest)
        one->b = all;
    one->b &= ~one->a;
}

/* It is over at once, and is not undone. */
static int upgrade(struct scenario_run *r, uint32_t i)
{
    const struct scenario_fault *f = &r->s.faults[i];
    char program[NODE_PATH_BYTES];
    scenario_path(program, r, f->program);
    scenario_reap(r);
    for (uint32_t node = 0; node < testnet_count(&r->net); node++) {
        if (!testnet_nodes_have(r->faults[i].set, node))
            continue;
        fprintf(r->out, "%6.1f s  upgrade n%" PRIu32 " to %s\n",
                (double)scenario_now_ms(r) / 1000.0, node,
                f->program[0] != '\0' ? f->program : "this program");
        const bool starts =
            r->daemons.outdated[node] && !testnet_alive(testnet_daemon(&r->net, node));
        r->daemons.outdated[node] = false;
        if (testnet_upgrade(&r->net, node, f->program[0] != '\0' ? program : NULL, true) != 0 ||
            (starts && testnet_daemon_start(&r->net, node, true) != 0))
            return node_cli_fail(&r->cli, r->err, NODE_EXIT_IO, "cannot upgrade n%" PRIu32 ": %s",
                                 node, strerror(errno));
    }
    r->faults[i].state = SCENARIO_OVER;
    r->over++;
    return NODE_EXIT_OK;
}

/* Says where the simulator has let a fault strike, as the keys that would strike there again. */
static void tell_strikes(struct scenario_run *r, uint32_t i)
{
    struct scenario_fault_state *st = &r->faults[i];
    struct testnet_fault one = r->s.faults[i].fault;
    struct simk_fault told;
    one.a = st->set;
    one.id = st->id;
    for (uint32_t daemon = 0, bit = 0; one.trigger.site != SIMK_AT_ONCE && daemon < TESTNET_DAEMONS;
         daemon++) {
        if (testnet_machine_request(&told, SIMK_READ, &one, network_of(r, &r->s.faults[i]),
                                    daemon) != 0)
            continue;
        const uint64_t mark = UINT64_C(1) << bit++;
        if (!told.has_struck || (st->struck & mark) != 0)
            continue;
        st->struck |= mark;
        if (told.struck.nth != 0)
            fprintf(r->out,
                    "%6.1f s  line %" PRIu32
                    " strikes `%s`: call = \"%s\", file = \"%s\", nth = %" PRIu32 "\n",
                    (double)scenario_now_ms(r) / 1000.0, r->s.faults[i].line, told.process,
                    testnet_call_name(told.struck.site), told.struck.file, told.struck.nth);
    }
}

static int begin_fault(struct scenario_run *r, uint32_t i)
{
    const struct scenario_fault *f = &r->s.faults[i];
    struct scenario_fault_state *st = &r->faults[i];
    struct testnet_fault one = f->fault;
    if (f->waits && !scenario_l1_due(r, f, &one))
        return NODE_EXIT_OK;
    choose_nodes(r, f, &one);
    st->begun_ms = f->waits || scenario_is_gated(&f->gate) ? scenario_now_ms(r) : f->at_ms;
    st->begun_block = r->l1.at.head.number;
    st->begun_calls = r->l1.calls[f->until];
    st->set = one.a;
    if (f->upgrades)
        return upgrade(r, i);
    st->state = SCENARIO_ACTIVE;
    r->active++;
    r->recovering = false;
    fprintf(r->out, "%6.1f s  ", (double)scenario_now_ms(r) / 1000.0);
    if (f->rpc[0] != '\0') {
        uint32_t node = 0;
        while ((one.a >> node & 1u) == 0)
            node++;
        fprintf(r->out, "rpc %s n%" PRIu32 "\n", f->rpc, node);
        st->child = helper(r, node, f->rpc, f->for_ms);
        return st->child > 0 ? NODE_EXIT_OK : NODE_EXIT_IO;
    }
    testnet_fault_print(&one, r->out);
    fprintf(r->out, "%s%s%s\n", f->hits_second ? " of chain 2" : "", f->waits ? ", on " : "",
            f->waits ? scenario_event_name(f->on) : "");
    fflush(r->out);
    mark_paused(r, f, st, true);
    if (one.kind == TESTNET_FAULT_BYZ)
        r->liars |= one.a;
    for (uint32_t node = 0; node < testnet_count(&r->net) && testnet_loses_chain(&one); node++)
        if (!f->hits_second &&
            testnet_nodes_have(one.a, node)) /* its tags rise again with its blocks */
            memset(r->l1.tags[node], 0, sizeof r->l1.tags[node]);
    int code = refresh(r, f);
    const uint64_t before_ns = td_clock_mono_ns(&r->clock);
    if (code == NODE_EXIT_OK)
        code = testnet_fault_begin(network_of(r, f), &one, &r->cli, r->err, true);
    st->id = one.id;
    if (one.kind >= TESTNET_FAULT_L1) /* nobody looked at the nodes meanwhile: that is no stall */
        r->highest_ns += td_clock_mono_ns(&r->clock) - before_ns;
    if (code != NODE_EXIT_OK || scenario_l1_began(r, f, &one))
        return code;
    st->state = SCENARIO_WAITS;
    r->active--;
    return testnet_fault_end(&r->net, st->id, &r->cli, r->err, true);
}

static int end_fault(struct scenario_run *r, uint32_t i)
{
    struct scenario_fault_state *st = &r->faults[i];
    st->state = SCENARIO_OVER;
    st->over_ms = scenario_now_ms(r);
    r->over++;
    int code = refresh(r, &r->s.faults[i]);
    if (st->child > 0)
        end_helper(&st->child);
    else if (code == NODE_EXIT_OK)
        code = testnet_fault_end(network_of(r, &r->s.faults[i]), st->id, &r->cli, r->err, true);
    mark_paused(r, &r->s.faults[i], st, false);
    if (!r->s.faults[i].waits || r->s.faults[i].for_ms > 0)
        fprintf(r->out, "%6.1f s  line %" PRIu32 " is over\n", (double)scenario_now_ms(r) / 1000.0,
                r->s.faults[i].line);
    if (--r->active == 0)
        scenario_healed(r);
    return code;
}

static bool one_of_events_lasts(const struct scenario_run *r)
{
    for (uint32_t i = 0; i < r->s.fault_count; i++)
        if (r->s.faults[i].waits && r->faults[i].state == SCENARIO_ACTIVE)
            return true;
    return false;
}

/* What is due; `all`: end whatever is active. */
static int faults(struct scenario_run *r, bool all)
{
    int code = NODE_EXIT_OK;
    int64_t now = scenario_now_ms(r);
    for (uint32_t i = 0; i < r->s.fault_count && code == NODE_EXIT_OK; i++) {
        const struct scenario_fault *f = &r->s.faults[i];
        const bool ends = f->for_ms > 0 || f->waits || f->l1_blocks > 0 || f->lasts_until;
        if (r->faults[i].state != SCENARIO_ACTIVE)
            continue;
        tell_strikes(r, i);
        r->faults[i].cut_short = !scenario_l1_lasted(r, i);
        if (all || (ends && !r->faults[i].cut_short && now >= r->faults[i].begun_ms + f->for_ms))
            code = end_fault(r, i);
    }
    for (uint32_t i = 0; i < r->s.fault_count && code == NODE_EXIT_OK && !all; i++)
        if (r->faults[i].state == SCENARIO_WAITS && now >= r->s.faults[i].at_ms &&
            scenario_is_open(r, &r->s.faults[i].gate) &&
            !(r->s.faults[i].waits && one_of_events_lasts(r)))
            code = begin_fault(r, i);
    return code;
}

/* ---- the network */

/* In the simulator the file is a copy, and the current folder is the original's. */
static void find_folder(struct scenario_run *r)
{
    char copy[NODE_PATH_BYTES];
    (void)snprintf(copy, sizeof copy, "%s", r->file);
    if (realpath(strcmp(r->file, SIMV_INPUT) == 0 ? "." : dirname(copy), r->folder) == NULL ||
        strncmp(r->folder, "/proc/", 6) == 0) /* a pipe */
        (void)snprintf(r->folder, sizeof r->folder, "/");
}

/* The caller frees *out. */
static int read_file(struct scenario_run *r, uint8_t **out, size_t *out_len)
{
    struct node_toml_error why;
    size_t len;
    uint8_t *text = td_file_read(r->file, NODE_TOML_BYTES_MAX, &len);
    int code = NODE_EXIT_OK;
    if (text == NULL && errno == EFBIG)
        code = node_cli_fail(&r->cli, r->err, NODE_EXIT_CONFIG, "%s: larger than %zu KiB", r->file,
                             (size_t)NODE_TOML_BYTES_MAX >> 10);
    else if (text == NULL)
        code =
            node_cli_fail(&r->cli, r->err, NODE_EXIT_NO_INPUT, "%s: %s", r->file, strerror(errno));
    else if (scenario_parse(&r->s, &why, td_bytes_of(text, len)) != TD_OK)
        code = node_cli_fail(&r->cli, r->err, NODE_EXIT_CONFIG,
                             "%s:%" PRIu32 ":%" PRIu32 ": %s\nWhat a scenario may say: "
                             "docs/reference/scenarios.md",
                             r->file, why.line, why.column, why.text);
    *out = text;
    *out_len = len;
    find_folder(r);
    return code;
}

static uint64_t least_height(const struct scenario_run *r)
{
    uint64_t least = UINT64_MAX;
    for (uint32_t i = 0; i < testnet_count(&r->net); i++)
        if (scenario_honest(r, i) && r->nodes[i].height < least)
            least = r->nodes[i].height;
    return least;
}

/* Until every node has `height`; false after so long, or when asked to stop. */
static bool wait_height(struct scenario_run *r, uint64_t height, int64_t ms)
{
    int64_t end = scenario_now_ms(r) + ms;
    while (!r->stop && least_height(r) < height) {
        if (scenario_now_ms(r) >= end)
            return false;
        scenario_wait_step(r);
        scenario_look(r);
    }
    return !r->stop;
}

/* ---- the timeline */

/* L1 and proofs take their own time: such a scenario ends when nothing is left to wait for. */
static bool goes_on(const struct scenario_run *r)
{
    const int64_t now = scenario_now_ms(r);
    if (!r->s.is_open_ended || r->over < r->s.fault_count)
        return now < r->s.end_ms;
    for (uint32_t i = 0; i < r->s.user_count; i++)
        if (now < r->s.users[i].at_ms + r->s.users[i].for_ms)
            return true;
    for (uint32_t i = 0; i < r->s.expect_count; i++) {
        const struct scenario_expect *e = &r->s.expects[i];
        if (!scenario_is_open(r, &e->gate)
                ? now < r->s.end_ms
                : !r->expects[i].done && (e->within_ms >= 0 || e->during_ms >= 0))
            return true;
    }
    return false;
}

/* Until that phase's commands are over; false when asked to stop. */
static bool run_commands(struct scenario_run *r, enum scenario_phase phase)
{
    while (!r->stop && scenario_commands_step(r, phase)) {
        scenario_wait_step(r);
        scenario_look(r);
    }
    return !r->stop;
}

/* How long commands take is not known before. */
static int64_t load_ms(const struct scenario *s)
{
    int64_t most = LOAD_TRANSFERS_MAX / (int64_t)s->load * 1000;
    most = most < SCENARIO_MS_MAX ? most : SCENARIO_MS_MAX;
    return s->command_count > 0 && most > s->end_ms ? most : s->end_ms;
}

static int start_users(struct scenario_run *r)
{
    if (r->s.user_count > 0)
        scenario_money_begin(r);
    for (uint32_t i = 0; i < r->s.user_count; i++) {
        r->users[i].pid = fork_helper();
        if (r->users[i].pid == 0)
            _exit(scenario_user_live(r, i));
        if (r->users[i].pid < 0)
            return node_cli_fail(&r->cli, r->err, NODE_EXIT_IO, "cannot start a user: %s",
                                 strerror(errno));
    }
    return NODE_EXIT_OK;
}

static int play(struct scenario_run *r)
{
    int code = NODE_EXIT_OK;
    r->begin_ns = td_clock_mono_ns(&r->clock);
    if (!wait_height(r, 2, START_MS))
        return node_cli_fail(&r->cli, r->err, NODE_EXIT_UNAVAILABLE,
                             "the network makes no blocks\nTheir logs: %s/nK/log", r->net.dir);
    code = scenario_network_complete(r);
    if (code != NODE_EXIT_OK)
        return code;
    r->highest_ns = td_clock_mono_ns(&r->clock); /* nobody looked meanwhile */
    scenario_look(r);
    scenario_identify(r);
    if (!run_commands(r, SCENARIO_SETUP))
        return 128 + SIGINT;
    code = scenario_commands_setup_result(r);
    if (code != NODE_EXIT_OK)
        return code;
    fprintf(r->out, "  after %.1f s every node has two blocks%s; times count from here\n",
            (double)scenario_now_ms(r) / 1000.0,
            r->s.command_count > 0 ? " and the set-up is done" : "");
    r->begin_ns = td_clock_mono_ns(&r->clock);
    r->stall_ns = 0;
    if (r->s.load > 0)
        r->load = helper(r, 0, NULL, load_ms(&r->s));
    code = start_users(r);
    while (!r->stop && code == NODE_EXIT_OK &&
           (scenario_commands_step(r, SCENARIO_TIMELINE) || goes_on(r))) {
        if (r->s.l1)
            scenario_l1_look(r);
        code = faults(r, false);
        scenario_look(r);
        scenario_expect(r, false);
        scenario_wait_step(r);
    }
    if (code == NODE_EXIT_OK)
        code = faults(r, true);
    end_helper(&r->load);
    if (code != NODE_EXIT_OK || r->stop)
        return r->stop ? 128 + SIGINT : code;
    scenario_expect(r, false);
    r->timeline_over = true;
    if (!run_commands(r, SCENARIO_TIMELINE))
        return 128 + SIGINT;
    r->healed_height = r->highest;
    scenario_try_forbidden(r);
    r->recovered = wait_height(r, r->highest + 2u, r->s.settle_ms);
    if (!r->recovered && r->healed_ns != 0)
        r->recovery_ns = td_clock_mono_ns(&r->clock) - r->healed_ns;
    if (!run_commands(r, SCENARIO_END))
        return 128 + SIGINT;
    scenario_expect(r, true);
    scenario_check(r);
    return r->stop ? 128 + SIGINT : NODE_EXIT_OK;
}

static void clean_up(struct scenario_run *r, bool good)
{
    for (uint32_t i = 0; i < r->s.fault_count; i++)
        end_helper(&r->faults[i].child);
    end_helper(&r->load);
    for (uint32_t i = 0; i < r->s.user_count; i++)
        end_helper(&r->users[i].pid);
    scenario_commands_free(r);
    testnet_stop_nodes(&r->net);
    while (waitpid(-1, NULL, WNOHANG) > 0)
        ;
    memset(&r->net.supervisor, 0, sizeof r->net.supervisor);
    memset(&r->net.links, 0, sizeof r->net.links);
    memset(r->net.nodes, 0, sizeof r->net.nodes);
    memset(r->net.services, 0, sizeof r->net.services);
    if (!good || r->keep || r->dir != NULL) {
        (void)testnet_save(&r->net);
        if (strcmp(r->file, SIMV_INPUT) != 0) /* else the command outside says where they go */
            fprintf(r->out, "its folders and logs: %s\n", r->net.dir);
    } else if (testnet_remove(&r->net, &r->cli, r->err) == NODE_EXIT_OK) {
        char users[NODE_PATH_BYTES];
        (void)snprintf(users, sizeof users, "%.4000s/users", r->net.dir);
        (void)td_folder_remove(users);
        (void)rmdir(r->net.dir); /* it stays if it has the commands' output */
    }
}

static int run_here(struct scenario_run *r)
{
    bool good = false;
    int code = catch_signals(r);
    if (code == NODE_EXIT_OK)
        code = scenario_network_make(r);
    if (code != NODE_EXIT_OK)
        return code;
    scenario_watch_init(r);
    code = r->s.l1 ? scenario_l1_init(r) : NODE_EXIT_OK;
    if (code == NODE_EXIT_OK)
        code = scenario_commands_init(r);
    if (code == NODE_EXIT_OK)
        code = scenario_network_start(r);
    if (code == NODE_EXIT_OK)
        code = play(r);
    if (code == NODE_EXIT_OK) {
        good = scenario_report(r);
        if (!good) /* unless an earlier moment is marked */
            simk_mark_failure(0);
        if (r->junit != NULL && scenario_junit(r, r->junit) != 0)
            code = node_cli_fail(&r->cli, r->err, NODE_EXIT_CANT_CREATE, "%s: %s", r->junit,
                                 strerror(errno));
    }
    clean_up(r, good && code == NODE_EXIT_OK);
    scenario_watch_free(r);
    if (r->s.l1)
        scenario_l1_free(r);
    return code == NODE_EXIT_OK && !good ? NODE_EXIT_CHECK_FAILED : code;
}

static int run(struct scenario_run *r, bool is_virtual)
{
    uint8_t *text;
    size_t len;
    const char *flag = testnet_virtual_flag_given(&r->virtual);
    if (flag != NULL && !is_virtual)
        return node_cli_fail(&r->cli, r->err, NODE_EXIT_USAGE, "%s needs --virtual", flag);
    int code = read_file(r, &text, &len);
    if (code == NODE_EXIT_OK)
        code = scenario_network_choose(r, is_virtual || simk_is_inside());
    if (code == NODE_EXIT_OK)
        code = is_virtual ? scenario_simulate(r, td_bytes_of(text, len)) : run_here(r);
    scenario_network_free(r);
    free(text);
    return code;
}

int testnet_run(FILE *out, FILE *err, int argc, char **argv)
{
    struct scenario_run *r = calloc(1, sizeof *r);
    bool is_virtual = false;
    TD_ASSERT(r != NULL);
    const struct node_cli_flag flags[] = {
        {.name = "--seed", .value = &r->seed_text}, {.name = "--junit", .value = &r->junit},
        {.name = "--dir", .value = &r->dir},        {.name = "--base-port", .value = &r->base},
        {.name = "--keep", .seen = &r->keep},       {.name = "--l1", .value = &r->l1_node},
        {.name = "--virtual", .seen = &is_virtual}, TESTNET_VIRTUAL_FLAGS(&r->virtual),
    };
    const struct node_cli_spec spec = {
        .command = "testnet run",
        .usage = "usage: tandem testnet run FILE [--seed N] [--junit OUT] [--dir DIR] "
                 "[--base-port P] [--keep]\n"
                 "                          [--l1 anvil|geth] [--virtual [OPTION]…]\n\n"
                 "Makes a network, does to it what the scenario says, and checks what must come of "
                 "it.  Exit 1\nwhen something does not hold; then, and with --keep, its folders "
                 "stay.  FILE may be the name of a scenario that comes with Tandem: kill_all.\n"
                 "It may run your own commands as its load; docs/reference/scenarios.md has the "
                 "format.\n\n"
                 "  --virtual           in the simulator: faster than real time, and the same in "
                 "each run of a seed\n" TESTNET_VIRTUAL_USAGE,
        .flags = flags,
        .flag_count = sizeof flags / sizeof flags[0],
        .words_min = 1,
        .words_max = 1};
    r->out = out;
    r->err = err;
    r->signals = -1;
    r->clock = td_clock_system();
    td_secret_random(&r->seed, sizeof r->seed);
    r->seed >>= 32;
    int code = node_cli_parse(&r->cli, &spec, out, err, argc, argv);
    if (code == NODE_EXIT_OK && !r->cli.help && r->seed_text != NULL &&
        !node_cli_number(&r->seed, r->seed_text, 0, INT64_MAX))
        code = node_cli_fail(&r->cli, err, NODE_EXIT_USAGE,
                             "--seed: a whole number from 0 to 2^63 - 1");
    if (code == NODE_EXIT_OK && !r->cli.help && r->l1_node != NULL &&
        strcmp(r->l1_node, TESTNET_ANVIL) != 0 && strcmp(r->l1_node, TESTNET_GETH) != 0)
        code = node_cli_fail(&r->cli, err, NODE_EXIT_USAGE, "--l1: anvil or geth");
    r->random = r->seed;
    char own[NODE_PATH_BYTES];
    r->file = node_asset_resolve(own, NODE_ASSET_SCENARIO,
                                 r->cli.word_count > 0 ? r->cli.words[0] : "", ".toml");
    if (code == NODE_EXIT_OK && !r->cli.help)
        code = run(r, is_virtual);
    if (r->signals >= 0)
        close(r->signals);
    free(r);
    return code;
}
