/* A scenario's network.  Its keys become the options of `tandem testnet up`, whose code chooses and
 * makes it, and which it is started like; but the contracts come before the first block. */
#define _XOPEN_SOURCE 700
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/host/file.h"
#include "common/exit_codes.h"
#include "home/ports.h"
#include "testnet/commands/up_internal.h"
#include "testnet/faults/links.h"
#include "testnet/l1/mock.h"
#include "testnet/network/accounts.h"
#include "testnet/network/folder.h"
#include "testnet/network/ports.h"
#include "testnet/network/process.h"
#include "testnet/runner/scenario_run.h"
#include "testnet/services/filler.h"
#include "testnet/services/signers.h"

#define DEPLOY_MS 900000 /* compiling the contracts takes a minute on an idle machine */
#define ARCHIVE_FLAG "--storage.archive=true\n"
#define NUMBER_BYTES 24u

#define FAIL(r, ...) node_cli_fail(&(r)->cli, (r)->err, __VA_ARGS__)

/* What `up` borrows for as long as the run lasts. */
struct scenario_up {
    struct up up;
    char numbers[6][NUMBER_BYTES];
    char paths[SCENARIO_OPTIONS][NODE_PATH_BYTES];
};

void scenario_path(char out[NODE_PATH_BYTES], const struct scenario_run *r, const char *written)
{
    (void)snprintf(out, NODE_PATH_BYTES, "%.3000s%s%.1000s", written[0] == '/' ? "" : r->folder,
                   written[0] == '/' ? "" : "/", written);
}

static bool is_relative(const char *written)
{
    return written[0] != '\0' && written[0] != '/';
}

bool scenario_needs_folder(const struct scenario *s)
{
    bool needs = s->command_count > 0;
    for (size_t i = 0; i < SCENARIO_OPTIONS; i++)
        needs |= scenario_option_keys[i].is_path && is_relative(s->options[i].text);
    for (size_t i = 0; i < SCENARIO_NODES_MAX; i++)
        needs |= is_relative(s->settings[i].program);
    for (size_t i = 0; i < s->fault_count; i++)
        needs |= is_relative(s->faults[i].program);
    return needs;
}

/* ---- choosing */

static const char *number_text(char out[NUMBER_BYTES], uint64_t number)
{
    (void)snprintf(out, NUMBER_BYTES, "%" PRIu64, number);
    return out;
}

static void fill_options(struct scenario_run *r)
{
    const struct scenario *s = &r->s;
    struct up *u = &r->up->up;
    char(*numbers)[NUMBER_BYTES] = r->up->numbers;
    const char **const places[SCENARIO_OPTIONS] = {
#define PLACE(key, flag, member, is_path) &u->member,
        SCENARIO_OPTION_LIST(PLACE)};
    u->stake = "1";
    u->accounts =
        s->user_count > 0 ? number_text(numbers[0], TESTNET_DEV_ACCOUNTS + s->user_count) : NULL;
    for (size_t i = 0; i < SCENARIO_OPTIONS; i++) {
        if (s->options[i].line == 0)
            continue;
        scenario_path(r->up->paths[i], r, s->options[i].text);
        *places[i] = scenario_option_keys[i].is_path ? r->up->paths[i] : s->options[i].text;
    }
    u->nodes = number_text(numbers[1], s->nodes);
    u->followers = number_text(numbers[2], s->followers);
    u->spares = number_text(numbers[3], s->spares);
    u->epoch = s->epoch != 0 ? number_text(numbers[4], s->epoch) : NULL;
    u->interval = s->has_interval ? number_text(numbers[5], (uint64_t)s->interval_ms) : NULL;
    u->profile = testnet_profile(s->l1_profile)->name;
    u->prover = s->prover_mode[0] != '\0' ? s->prover_mode : NULL;
    u->l1 = !s->l1                                         ? "off"
            : r->l1_node != NULL                           ? r->l1_node
            : s->l1_node[0] != '\0'                        ? s->l1_node
            : testnet_profile(s->l1_profile)->node != NULL ? testnet_profile(s->l1_profile)->node
                                                           : TESTNET_ANVIL;
    u->dir = r->dir != NULL ? r->dir : "/nonexistent"; /* a temporary one is made later */
    u->fresh = u->faults = true;
    u->chains.restarts = s->restarts;
}

/* A complaint about a flag of `up` becomes one about its key in the file. */
static int report_complaint(struct scenario_run *r, int code, const char *complaint)
{
    for (size_t i = 0; i < SCENARIO_OPTIONS && code == NODE_EXIT_USAGE; i++) {
        const struct scenario_option *o = &r->s.options[i];
        const char *flag = scenario_option_keys[i].flag, *at = strstr(complaint, flag);
        if (o->line == 0 || at == NULL || strchr(": ", at[strlen(flag)]) == NULL)
            continue;
        const char *why =
            at[strlen(flag)] == ':' ? at + strlen(flag) + 2 : strstr(complaint, ": ") + 2;
        return FAIL(r, NODE_EXIT_CONFIG, "%s:%" PRIu32 ":%" PRIu32 ": %s: %.*s", r->file, o->line,
                    o->column, scenario_option_keys[i].key, (int)strcspn(why, "\n"), why);
    }
    fputs(complaint, r->err);
    return code;
}

static int check_program(struct scenario_run *r, const char *written, uint32_t line)
{
    char path[NODE_PATH_BYTES];
    scenario_path(path, r, written);
    return written[0] == '\0' || access(path, X_OK) == 0
               ? NODE_EXIT_OK
               : FAIL(r, NODE_EXIT_CONFIG, "%s:%" PRIu32 ": program: %s: %s", r->file, line, path,
                      strerror(errno));
}

/* Returns how many nodes of the second chain a fault can name. */
static uint32_t second_count(const struct scenario_run *r)
{
    const struct testnet_chain_options *o = &r->up->up.chains;
    uint64_t count = o->profile != NULL && strcmp(o->profile, "single") == 0 ? 1 : 4;
    if (o->nodes != NULL && !node_cli_number(&count, o->nodes, 1, SCENARIO_NODES_MAX))
        count = SCENARIO_NODES_MAX;
    return r->net.two_chains ? (uint32_t)count : 0;
}

/* What only the chosen network can tell. */
static int check_steps(struct scenario_run *r, bool is_virtual)
{
    char home[NODE_PATH_BYTES];
    int code = NODE_EXIT_OK;
    for (uint32_t i = 0; i < testnet_count(&r->net) && code == NODE_EXIT_OK; i++)
        code = check_program(r, r->s.settings[i].program, r->s.settings[i].line);
    for (const struct scenario_fault *f = r->s.faults;
         f < r->s.faults + r->s.fault_count && code == NODE_EXIT_OK; f++) {
        const uint32_t service = testnet_service_find(&r->net, f->fault.service);
        if (testnet_is_machine_fault(&f->fault) && !is_virtual)
            return FAIL(r, NODE_EXIT_USAGE,
                        "%s:%" PRIu32 ": the fault %s needs the simulator\nAdd --virtual", r->file,
                        f->line, testnet_fault_name(f->fault.kind));
        if (f->fault.service[0] != '\0' &&
            (service == TESTNET_SERVICES_MAX ||
             !testnet_daemon_home(home, &r->net, testnet_service_daemon(service))))
            return FAIL(r, NODE_EXIT_CONFIG,
                        "%s:%" PRIu32
                        ": service: this network has no %s; expected " TESTNET_SERVICE_WORDS,
                        r->file, f->line, f->fault.service);
        if (f->hits_second && f->fault.a >> second_count(r) != 0)
            return FAIL(r, NODE_EXIT_CONFIG, "%s:%" PRIu32 ": chain: %s", r->file, f->line,
                        r->net.two_chains ? "the second chain has no such node"
                                          : "expected chains = 2 in [network]");
        code = check_program(r, f->program, f->line);
    }
    for (const struct scenario_user *u = r->s.users;
         u < r->s.users + r->s.user_count && code == NODE_EXIT_OK; u++) {
        const char *needs = scenario_user_lacks(u, &r->net);
        if (needs != NULL)
            return FAIL(r, NODE_EXIT_CONFIG, "%s:%" PRIu32 ": this user needs %s in [network]",
                        r->file, u->line, needs);
    }
    return code;
}

int scenario_network_choose(struct scenario_run *r, bool is_virtual)
{
    char *complaint = NULL;
    size_t len;
    r->up = calloc(1, sizeof *r->up);
    TD_ASSERT(r->up != NULL);
    struct up *u = &r->up->up;
    u->cli.spec = r->cli.spec;
    u->out = r->out;
    u->err = open_memstream(&complaint, &len);
    TD_ASSERT(u->err != NULL);
    fill_options(r);
    int code = up_choose(u);
    const bool closed = fclose(u->err) == 0;
    TD_ASSERT(closed); /* memory only */
    u->err = r->err;
    code = report_complaint(r, code, complaint);
    free(complaint);
    r->net = u->net;
    r->net.batch_blocks = r->s.batch;
    r->net.lag_blocks = r->s.max_lag;
    r->net.awaited = r->net.is_audited = true;
    return code == NODE_EXIT_OK ? check_steps(r, is_virtual) : code;
}

void scenario_network_free(struct scenario_run *r)
{
    if (r->up != NULL)
        testnet_inputs_free(&r->up->up.inputs);
    free(r->up);
    free(r->second);
}

/* ---- making */

static bool ports_free(const struct testnet *t)
{
    for (uint32_t i = 0; i < testnet_count(t); i++)
        if (!node_port_free("127.0.0.1", testnet_http_port(t, i)) ||
            !node_port_free("127.0.0.1", testnet_ws_port(t, i)) ||
            !node_port_free("127.0.0.1", testnet_ops_port(t, i)) ||
            !node_port_free("127.0.0.1", testnet_p2p_port(t, i)) ||
            (t->has_l1 && !node_port_free("127.0.0.1", testnet_gateway_port(t, i))))
            return false;
    return !t->has_l1 || (node_port_free("127.0.0.1", testnet_l1_port(t)) &&
                          node_port_free("127.0.0.1", testnet_l1_control_port(t)));
}

static int choose_ports(struct scenario_run *r)
{
    /* Each node has ten, and L1 has one of the second ten. */
    const uint32_t span = r->net.two_chains ? testnet_chains_ports(&r->net, &r->up->up.chains)
                                            : 10u * (testnet_count(&r->net) + 1u);
    uint64_t base = 0;
    if (r->base != NULL && !node_cli_number(&base, r->base, 1, TESTNET_BASE_PORT_MAX))
        return FAIL(r, NODE_EXIT_USAGE, "--base-port: 1 to %u", TESTNET_BASE_PORT_MAX);
    r->net.base_port = (uint32_t)base;
    /* Reserved, since they look free to another scenario while this one's nodes are down. */
    if (r->base == NULL)
        return testnet_ports_pick(&r->net, &r->cli, r->out, r->err, span);
    return ports_free(&r->net)
               ? NODE_EXIT_OK
               : FAIL(r, NODE_EXIT_UNAVAILABLE,
                      "ports from %" PRIu32 " are in use\nChoose others: --base-port",
                      r->net.base_port);
}

int scenario_temporary_folder(struct scenario_run *r)
{
    const char *tmp = getenv("TMPDIR");
    char made[256];
    (void)snprintf(made, sizeof made, "%s/tandem-run.XXXXXX",
                   tmp != NULL && strlen(tmp) < 200 ? tmp : P_tmpdir);
    return mkdtemp(made) != NULL /* absolute, for commands in another folder */
               ? testnet_dir(r->net.dir, &r->cli, r->err, made)
               : FAIL(r, NODE_EXIT_CANT_CREATE, "%s: %s", made, strerror(errno));
}

static int write_in_home(const struct scenario_run *r, uint32_t node, const char *name,
                         const char *text)
{
    char path[NODE_PATH_BYTES];
    const struct td_bytes content = td_bytes_of_text(text);
    testnet_path(path, &r->net, node, name);
    return td_file_replace(path, 0600, &content, 1);
}

/* The check of balances needs the traces of all blocks.  Returns the first node that prunes none.
 */
static uint32_t archive_node(const struct scenario *s)
{
    uint32_t node = s->user_count > 0 ? 0 : SCENARIO_NODES_MAX;
    while (node < SCENARIO_NODES_MAX && strstr(s->settings[node].flags, "--storage.prune=") != NULL)
        node++;
    return node;
}

static int prepare_home(struct scenario_run *r, uint32_t node)
{
    const struct scenario_settings *own = &r->s.settings[node];
    char program[NODE_PATH_BYTES], flags[sizeof own->flags + sizeof ARCHIVE_FLAG];
    (void)snprintf(flags, sizeof flags, "%s%s", node == archive_node(&r->s) ? ARCHIVE_FLAG : "",
                   own->flags);
    scenario_path(program, r, own->program);
    return (flags[0] == '\0' || write_in_home(r, node, TESTNET_FLAGS_FILE, flags) == 0) &&
                   testnet_set_program(&r->net, node, own->program[0] != '\0' ? program : NULL) == 0
               ? NODE_EXIT_OK
               : FAIL(r, NODE_EXIT_CANT_CREATE, "%s/n%" PRIu32 ": %s", r->net.dir, node,
                      strerror(errno));
}

int scenario_network_make(struct scenario_run *r)
{
    int code = choose_ports(r);
    if (code == NODE_EXIT_OK && r->dir == NULL)
        code = scenario_temporary_folder(r);
    if (code == NODE_EXIT_OK)
        code = testnet_create(&r->net, &r->cli, r->err, true);
    for (uint32_t i = 0; i < testnet_count(&r->net) && code == NODE_EXIT_OK; i++)
        code = prepare_home(r, i);
    return code;
}

/* ---- starting */

static int fail_to_start(struct scenario_run *r, const char *what)
{
    return FAIL(r, NODE_EXIT_IO, "cannot start %s: %s", what, strerror(errno));
}

/* The contracts come before the first block, so that a scenario meets the same chain every time.
 * The mock takes the verifier's place before any `tandem settle` looks at that. */
static int start_l1(struct scenario_run *r)
{
    struct testnet *t = &r->net;
    int status = -1;
    if (testnet_save(t) != 0 || testnet_l1_start(t, true) != 0 ||
        testnet_deploy_start(t, true) != 0 || (!t->mock && testnet_daemons_start(t, true) != 0))
        return fail_to_start(r, "L1 and what serves it");
    fputs("  the contracts are being put on L1\n", r->out);
    r->begin_ns = td_clock_mono_ns(&r->clock);
    while (!r->stop && scenario_now_ms(r) < DEPLOY_MS &&
           waitpid(t->services[TESTNET_DEPLOY].pid, &status, WNOHANG) == 0) {
        scenario_l1_skip_finality(r);
        scenario_wait_step(r);
    }
    if (status != 0)
        return r->stop ? 128 + SIGINT
                       : FAIL(r, NODE_EXIT_UNAVAILABLE,
                              "the contracts did not get there\nWhy: %s/l1/deploy.log", t->dir);
    const int code = t->mock ? testnet_mock_install(t, &r->cli, r->err) : NODE_EXIT_OK;
    return code == NODE_EXIT_OK && t->mock && testnet_daemons_start(t, true) != 0
               ? fail_to_start(r, "what serves L1")
               : code;
}

static int save(struct scenario_run *r)
{
    return testnet_save(&r->net) == 0
               ? NODE_EXIT_OK
               : FAIL(r, NODE_EXIT_CANT_CREATE, "%s/testnet.json: %s", r->net.dir, strerror(errno));
}

int scenario_network_start(struct scenario_run *r)
{
    int code = testnet_links_start(&r->net, &r->cli, r->err, true, r->seed);
    testnet_process_of(&r->net.supervisor, getpid());
    if (code == NODE_EXIT_OK && testnet_signers_start(&r->net, true) != 0)
        code = fail_to_start(r, "a signer");
    if (code == NODE_EXIT_OK && r->s.l1)
        code = start_l1(r);
    for (uint32_t i = 0; i < testnet_count(&r->net) && code == NODE_EXIT_OK; i++)
        if (testnet_spawn(&r->net, i, true) != 0)
            code = fail_to_start(r, "a node");
    return code == NODE_EXIT_OK ? save(r) : code;
}

void scenario_second_refresh(struct scenario_run *r)
{
    if (r->second == NULL)
        return;
    struct testnet now;
    if (testnet_chains_load(&now, &r->net) == TD_OK) /* it is replaced whole, or not at all */
        r->second->net = now;
}

static int watch_second(struct scenario_run *r)
{
    struct scenario_run *second = r->second = calloc(1, sizeof *second);
    TD_ASSERT(second != NULL);
    second->first = r;
    second->cli.spec = r->cli.spec;
    second->out = r->out;
    second->err = r->err;
    second->clock = r->clock;
    second->s.l1 = true;
    scenario_second_refresh(r);
    scenario_watch_init(second);
    return scenario_l1_init(second);
}

int scenario_network_complete(struct scenario_run *r)
{
    struct testnet *t = &r->net;
    struct up *u = &r->up->up;
    if (!t->mock && !t->two_chains && !t->has_filler && !t->volition && r->s.user_count == 0)
        return NODE_EXIT_OK;
    int code = testnet_chains_start(t, &r->cli, r->err, &u->chains, true);
    if (code == NODE_EXIT_OK && testnet_filler_start(t, true) != 0)
        code = fail_to_start(r, "the filler");
    if (code == NODE_EXIT_OK)
        code = save(r);
    if (code != NODE_EXIT_OK)
        return code;
    u->net = *t;
    u->signals = r->signals;
    u->reaps_nothing = true;
    code = up_wait_features(u);
    r->stop |= u->stop;
    return code == NODE_EXIT_OK && t->two_chains ? watch_second(r) : code;
}
