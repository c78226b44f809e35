/* `tandem testnet run`. */
#define _GNU_SOURCE /* MAP_ANONYMOUS */
#include "testnet/runner/scenario_run.h"

#include <errno.h>
#include <inttypes.h>
#include <libgen.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/core/rng.h"
#include "base/host/file.h"
#include "base/host/folder.h"
#include "base/host/secret.h"
#include "common/exit_codes.h"
#include "home/assets.h"
#include "testnet/commands/commands.h"
#include "testnet/network/accounts.h"
#include "testnet/network/folder.h"
#include "testnet/network/process.h"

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
    sigaddset(&set, SIGUSR1); /* for the keepers, from their first instruction on */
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

uint32_t scenario_draw(struct scenario_run *r, uint32_t bound)
{
    return (uint32_t)(td_splitmix64(&r->random) % bound);
}

/* ---- children */

pid_t scenario_fork(void)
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

/* A child that transfers until it is killed. */
static pid_t start_load(struct scenario_run *r, int64_t ms)
{
    char tps[24], seconds[24], accounts[24];
    char *argv[] = {
        (char *)"load",      (char *)"--dir", r->net.dir,           (char *)"--tps", tps,
        (char *)"--seconds", seconds,         (char *)"--accounts", accounts,        NULL};
    const pid_t pid = scenario_fork();
    if (pid != 0)
        return pid;
    snprintf(tps, sizeof tps, "%" PRIu32, r->s.load);
    snprintf(seconds, sizeof seconds, "%" PRId64, ms / 1000 + 1);
    snprintf(accounts, sizeof accounts, "%u",
             r->s.command_count > 0 ? SCENARIO_LOAD_ACCOUNTS : TESTNET_DEV_ACCOUNTS);
    FILE *nowhere = fopen("/dev/null", "we");
    if (nowhere != NULL)
        (void)testnet_load_run(nowhere, nowhere, 9, argv);
    _exit(0);
}

void scenario_end_child(pid_t *pid)
{
    if (*pid <= 0)
        return;
    kill(*pid, SIGKILL);
    (void)waitpid(*pid, NULL, 0);
    *pid = 0;
}

/* ---- the network */

/* In the simulator the file is a copy, and the current folder is the original's. */
static int find_folder(struct scenario_run *r)
{
    char copy[NODE_PATH_BYTES];
    const bool is_copy = strcmp(r->file, SIMV_INPUT) == 0;
    (void)snprintf(copy, sizeof copy, "%s", r->file);
    if (realpath(is_copy ? "." : dirname(copy), r->folder) == NULL ||
        strncmp(r->folder, "/proc/", 6) == 0) /* a pipe */
        (void)snprintf(r->folder, sizeof r->folder, "/");
    scenario_path(copy, r, r->s.folder);
    return is_copy || realpath(copy, r->folder) != NULL
               ? NODE_EXIT_OK
               : node_cli_fail(&r->cli, r->err, NODE_EXIT_CONFIG, "%s: folder: %s: %s", r->file,
                               copy, strerror(errno));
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
    return code == NODE_EXIT_OK ? find_folder(r) : code;
}

static uint64_t least_height(const struct scenario_run *r)
{
    uint64_t least = UINT64_MAX;
    for (uint32_t i = 0; i < testnet_count(&r->net); i++)
        if (scenario_honest(r, i) && r->nodes[i].height < least)
            least = r->nodes[i].height;
    return least;
}

/* Until every node of that chain has `height`; false after so long, or when asked to stop. */
static bool wait_height(struct scenario_run *r, const struct scenario_run *chain, uint64_t height,
                        int64_t ms)
{
    int64_t end = scenario_now_ms(r) + ms;
    while (!r->stop && least_height(chain) < height) {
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
    for (uint32_t i = 0; i < r->s.user_count; i++) {
        r->users[i].pid = scenario_fork();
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
    if (!wait_height(r, r, 2, START_MS))
        return node_cli_fail(&r->cli, r->err, NODE_EXIT_UNAVAILABLE,
                             "the network makes no blocks\nTheir logs: %s/nK/log", r->net.dir);
    code = scenario_network_complete(r);
    if (code != NODE_EXIT_OK)
        return code;
    r->highest_ns = td_clock_mono_ns(&r->clock); /* nobody looked meanwhile */
    scenario_look(r);
    scenario_identify(r);
    if (!scenario_proxy_start(&r->proxy, &r->s, &r->net, r->seed))
        return node_cli_fail(&r->cli, r->err, NODE_EXIT_IO, "cannot start the clients' proxy");
    if (!run_commands(r, SCENARIO_SETUP))
        return 128 + SIGINT;
    code = scenario_commands_setup_result(r);
    if (code != NODE_EXIT_OK) {
        scenario_check_commands(r, scenario_add_check(r));
        return code;
    }
    fprintf(r->out, "  after %.1f s every node has two blocks%s; times count from here\n",
            (double)scenario_now_ms(r) / 1000.0,
            r->s.command_count > 0 ? " and the set-up is done" : "");
    r->begin_ns = td_clock_mono_ns(&r->clock);
    r->begin_wall_ms = td_clock_wall_ms(&r->clock);
    r->stall_ns = 0;
    if (r->s.load > 0)
        r->load = start_load(r, load_ms(&r->s));
    code = start_users(r);
    while (!r->stop && code == NODE_EXIT_OK &&
           (scenario_commands_step(r, SCENARIO_TIMELINE) || goes_on(r))) {
        if (r->s.l1)
            scenario_l1_look(r);
        code = scenario_faults_step(r, false);
        scenario_look(r);
        scenario_expect(r, false);
        scenario_wait_step(r);
    }
    if (code == NODE_EXIT_OK)
        code = scenario_faults_step(r, true);
    scenario_end_child(&r->load);
    if (code != NODE_EXIT_OK || r->stop)
        return r->stop ? 128 + SIGINT : code;
    scenario_expect(r, false);
    r->timeline_over = true;
    if (!run_commands(r, SCENARIO_TIMELINE))
        return 128 + SIGINT;
    for (struct scenario_run *chain = r; chain != NULL; chain = chain->second)
        chain->healed_height = chain->highest;
    scenario_try_forbidden(r);
    for (struct scenario_run *chain = r; chain != NULL; chain = chain->second)
        chain->recovered = wait_height(r, chain, chain->highest + 2u, r->s.settle_ms);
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
        scenario_end_child(&r->faults[i].child);
    scenario_end_child(&r->load);
    for (uint32_t i = 0; i < r->s.user_count; i++)
        scenario_end_child(&r->users[i].pid);
    scenario_commands_free(r);
    scenario_proxy_stop(&r->proxy);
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
    const size_t shared_bytes = SCENARIO_USERS_MAX * sizeof *r->user_commands;
    r->user_commands =
        mmap(NULL, shared_bytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    TD_ASSERT(r->user_commands != MAP_FAILED);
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
    }
    if (r->check_count > 0 && !r->stop && (r->junit != NULL || r->report != NULL)) {
        json_t *results = scenario_results(r);
        const int written = scenario_results_write(r, results);
        code = code == NODE_EXIT_OK ? written : code;
        json_decref(results);
    }
    clean_up(r, good && code == NODE_EXIT_OK);
    for (struct scenario_run *chain = r; chain != NULL; chain = chain->second) {
        scenario_watch_free(chain);
        scenario_books_free(chain);
        if (r->s.l1)
            scenario_l1_free(chain);
    }
    (void)munmap(r->user_commands, shared_bytes);
    return code == NODE_EXIT_OK && !good ? NODE_EXIT_CHECK_FAILED : code;
}

static int run(struct scenario_run *r, bool is_virtual)
{
    uint8_t *text;
    size_t len;
    const char *flag = testnet_virtual_flag_given(&r->virtual);
    if (flag != NULL && !is_virtual)
        return node_cli_fail(&r->cli, r->err, NODE_EXIT_USAGE, "%s needs --virtual", flag);
    if (r->base != NULL && is_virtual)
        return node_cli_fail(&r->cli, r->err, NODE_EXIT_USAGE,
                             "--base-port has no effect with --virtual, which has its own ports");
    int code = read_file(r, &text, &len);
    if (code == NODE_EXIT_OK && r->l1_node != NULL && !r->s.l1)
        code = node_cli_fail(&r->cli, r->err, NODE_EXIT_USAGE, "--l1: this scenario has no L1");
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
        {.name = "--virtual", .seen = &is_virtual}, {.name = "--report", .value = &r->report},
        TESTNET_VIRTUAL_FLAGS(&r->virtual),
    };
    const struct node_cli_spec spec = {
        .command = "testnet run",
        .usage =
            "usage: tandem testnet run FILE [--seed N] [--junit OUT] [--dir DIR] "
            "[--base-port P] [--keep]\n"
            "                          [--report OUT] [--l1 anvil|geth] [--virtual [OPTION]…]\n\n"
            "Makes a network, does to it what the scenario says, and checks what must come of "
            "it.  Exit 1\nwhen something does not hold; then, and with --keep, its folders "
            "stay.  FILE may be the name of a scenario that comes with Tandem: kill_all.\n"
            "It may run your own commands as its load; docs/reference/scenarios.md has the "
            "format.\n\n"
            "  --report OUT        the results, and what the run has reached, as JSON\n"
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
    r->seed &= UINT32_MAX; /* `sim rollup` varies a scenario by the other bits */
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
