/* `tandem testnet up`.
 *
 *     prepare ──▶ ports ──▶ folders ──▶ spawn ──▶ wait for blocks ──▶ table ──┬─▶ live line … stop
 *                                                                   --detach └─▶ wait for contracts
 *
 * 1. Whatever ends this process ends the nodes: Ctrl-C and SIGTERM by asking them, a kill by the
 *    kernel's signal to children whose parent died.  Not with --detach.
 * 2. A node that dies is said with the end of its log; the others go on. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "common/exit_codes.h"
#include "home/argument.h"
#include "home/home.h"
#include "home/ports.h"
#include "l1/calls/calls.h"
#include "l1/deploy/plan.h"
#include "l1/session/client.h"
#include "testnet/accounts.h"
#include "testnet/backing.h"
#include "testnet/chains.h"
#include "testnet/commands.h"
#include "testnet/committee.h"
#include "testnet/fault.h"
#include "testnet/links.h"
#include "testnet/live.h"
#include "testnet/make.h"
#include "testnet/process.h"
#include "testnet/services.h"

#define FOUNDER_STAKE_MAX 9u /* ether, of the ten that each validator gets on L1 */
#define NODES_DEFAULT 4u
#define INTERVAL_MS_MAX 3600000u
/* A block of one transfer's worth would do; the genesis refuses what its prices cannot fill. */
#define GAS_LIMIT_MIN 10000000u
#define GAS_LIMIT_MAX 2000000000u
#define EPOCH_LENGTH_MAX 1000000u
/* The least under which every run has a plan. */
#define MEMORY_GIB_MIN 3u
#define MEMORY_GIB_MAX 1024u
#define LOG_LINES 5u
/* The first blocks come within ten seconds on an idle machine; a loaded one gets six times that. */
#define FIRST_BLOCK_MS 60000u
#define WAIT_STEP_MS 100
/* Compiling the contracts takes minutes.  Another's L1 may make blocks only when it is told to. */
#define CONTRACTS_MS 900000u
#define RAISE_MS 180000u /* a leader tries again after two minutes  [P-16.4] */
#define PROGRESS_NS UINT64_C(2000000000)
#define LINE_MS 2000     /* without a terminal */
#define TERMINAL_MS 1000 /* with one */
#define COLUMNS 80u      /* of one that does not say */
#define RPC_TIMEOUT_MS 1000u

struct up {
    struct node_cli cli;
    struct testnet net;
    FILE *out, *err;
    const char *dir, *nodes, *followers, *spares, *stake, *epoch, *base, *interval, *gas, *l1,
        *prover, *data, *memory, *profile, *chain_profile, *ordering, *protocol, *proofs;
    struct testnet_chain_options chains;
    bool detach, no_wait, fresh, existing, faults;
    int signals; /* signalfd */
    bool stop;   /* asked to */
    bool reaped[TESTNET_NODES_MAX], service_reaped[TESTNET_SERVICES_MAX];
    bool deploy_failed;
    uint32_t living;
    bool terminal;
};

/* ---- what is wanted */

static bool option(uint32_t *out, const char *text, uint32_t initial, uint64_t least, uint64_t most)
{
    uint64_t v = initial;
    if (text != NULL && !node_cli_number(&v, text, least, most))
        return false;
    *out = (uint32_t)v;
    return true;
}

static int wanted(struct up *u)
{
    struct testnet *t = &u->net;
    if (u->chain_profile != NULL && !node_profile_parse(&t->profile, u->chain_profile))
        return node_cli_fail(&u->cli, u->err, NODE_EXIT_USAGE, "--profile: single or none");
    if (u->ordering != NULL && !node_ordering_parse(&t->ordering, u->ordering))
        return node_cli_fail(&u->cli, u->err, NODE_EXIT_USAGE, "--ordering: tip or arrival");
    const bool single = t->profile == NODE_PROFILE_SINGLE;
    if (!option(&t->validators, u->nodes, single ? 1u : NODES_DEFAULT, 1, TESTNET_NODES_MAX) ||
        !option(&t->followers, u->followers, 0, 0, TESTNET_NODES_MAX - t->validators) ||
        !option(&t->spares, u->spares, 0, 0, TESTNET_NODES_MAX - t->validators - t->followers))
        return node_cli_fail(&u->cli, u->err, NODE_EXIT_USAGE,
                             "-n, --spare and --follower: 1 to %u nodes together",
                             TESTNET_NODES_MAX);
    /* A newcomer has no envelope key yet, so its one unit must be at most a tenth of the set. */
    const uint32_t stake = t->spares > 0 && t->validators > 1 ? 8u / t->validators + 1u : 1u;
    if (!option(&t->founder_stake, u->stake, stake, 1, FOUNDER_STAKE_MAX))
        return node_cli_fail(&u->cli, u->err, NODE_EXIT_USAGE, "--stake: 1 to %u ether",
                             FOUNDER_STAKE_MAX);
    if (!option(&t->base_port, u->base, TESTNET_BASE_PORT, 1, TESTNET_BASE_PORT_MAX))
        return node_cli_fail(&u->cli, u->err, NODE_EXIT_USAGE,
                             "--base-port: 1 to %u; nodes use it and ports 22000 above",
                             TESTNET_BASE_PORT_MAX);
    uint64_t interval = single ? 0 : 1000;
    if (single && u->interval != NULL)
        return node_cli_fail(&u->cli, u->err, NODE_EXIT_USAGE,
                             "--profile single has no --block-interval");
    if (u->interval != NULL &&
        !node_cli_duration(&interval, u->interval, NODE_CLI_SECOND_NS / 1000, 0, INTERVAL_MS_MAX))
        return node_cli_fail(&u->cli, u->err, NODE_EXIT_USAGE,
                             "--block-interval: 0 to %u milliseconds", INTERVAL_MS_MAX);
    t->interval_ms = (uint32_t)interval;
    if (u->gas != NULL && !node_cli_number(&t->gas_limit, u->gas, GAS_LIMIT_MIN, GAS_LIMIT_MAX))
        return node_cli_fail(&u->cli, u->err, NODE_EXIT_USAGE, "--gas-limit: %u to %u",
                             GAS_LIMIT_MIN, GAS_LIMIT_MAX);
    if (u->epoch != NULL &&
        !node_cli_number(&t->epoch_length, u->epoch, TD_EPOCH_BLOCKS_MIN, EPOCH_LENGTH_MAX))
        return node_cli_fail(&u->cli, u->err, NODE_EXIT_USAGE, "--epoch-length: %u to %u blocks",
                             TD_EPOCH_BLOCKS_MIN, EPOCH_LENGTH_MAX);
    uint32_t version;
    if (!option(&version, u->protocol, EXEC_VERSION_MAX, 2, EXEC_VERSION_MAX))
        return node_cli_fail(&u->cli, u->err, NODE_EXIT_USAGE, "--protocol: 2 or %u",
                             EXEC_VERSION_MAX);
    t->raises = version == EXEC_VERSION_MAX;
    t->faults = u->faults;
    if (u->profile != NULL && !testnet_profile_find(&t->l1_profile, u->profile))
        return node_cli_fail(&u->cli, u->err, NODE_EXIT_USAGE,
                             "--l1-profile: " TESTNET_PROFILE_NAMES);
    if (u->memory != NULL &&
        !node_cli_size(&t->mem_limit, u->memory, INT64_C(1) << 30, MEMORY_GIB_MIN, MEMORY_GIB_MAX))
        return node_cli_fail(&u->cli, u->err, NODE_EXIT_USAGE, "--prover-memory: %u to %u GiB",
                             MEMORY_GIB_MIN, MEMORY_GIB_MAX);
    t->mem_limit <<= 30;
    return NODE_EXIT_OK;
}

static bool any_alive(const struct testnet *t)
{
    bool alive = testnet_alive(&t->supervisor) || testnet_alive(&t->links);
    for (uint32_t i = 0; i < testnet_count(t); i++)
        alive |= testnet_alive(&t->nodes[i]);
    for (uint32_t i = 0; i < TESTNET_SERVICES_MAX; i++)
        alive |= testnet_alive(&t->services[i]);
    return alive;
}

/* A network that is there already goes on, if it is the one that is asked for. */
static int settle(struct up *u)
{
    struct testnet old;
    memset(&old, 0, sizeof old);
    memcpy(old.dir, u->net.dir, sizeof old.dir);
    enum td_error e = testnet_load(&old);
    if (e == TD_OK && any_alive(&old))
        return node_cli_fail(
            &u->cli, u->err, NODE_EXIT_RUNNING,
            "the network in %s runs already\nStop it: tandem testnet down --dir %s", old.dir,
            old.dir);
    if (u->fresh)
        return testnet_remove(&u->net, &u->cli, u->err);
    if (e == TD_E_NOTFOUND)
        return NODE_EXIT_OK;
    if (e != TD_OK)
        return node_cli_fail(
            &u->cli, u->err, NODE_EXIT_CONFIG,
            "%s/testnet.json cannot be read\nStart anew: tandem testnet up --fresh --dir %s",
            old.dir, old.dir);
    if ((u->nodes != NULL && old.validators != u->net.validators) ||
        (u->followers != NULL && old.followers != u->net.followers) ||
        (u->spares != NULL && old.spares != u->net.spares) ||
        (u->interval != NULL && old.interval_ms != u->net.interval_ms))
        return node_cli_fail(&u->cli, u->err, NODE_EXIT_CONFIG,
                             "%s holds a network of %" PRIu32 " + %" PRIu32 " nodes, %" PRIu64
                             " ms a block\nStart anew: --fresh; or in another folder: --dir",
                             old.dir, old.validators, old.spares + old.followers, old.interval_ms);
    if (u->profile != NULL && old.l1_profile != u->net.l1_profile)
        return node_cli_fail(&u->cli, u->err, NODE_EXIT_CONFIG,
                             "%s holds a network with the L1 profile %s\nStart anew: --fresh; or "
                             "in another folder: --dir",
                             old.dir, testnet_profile(old.l1_profile)->name);
    if ((u->chain_profile != NULL && old.profile != u->net.profile) ||
        (u->ordering != NULL && old.ordering != u->net.ordering))
        return node_cli_fail(&u->cli, u->err, NODE_EXIT_CONFIG,
                             "%s holds a network with another profile or ordering\nStart anew: "
                             "--fresh; or in another folder: --dir",
                             old.dir);
    if (u->protocol != NULL && old.raises != u->net.raises)
        return node_cli_fail(&u->cli, u->err, NODE_EXIT_CONFIG,
                             "%s holds a network of another protocol version\nStart anew: "
                             "--fresh; or in another folder: --dir",
                             old.dir);
    u->net.raises = old.raises;
    u->net.validium = old.validium;
    u->net.volition = old.volition;
    u->net.pairing = old.pairing;
    u->net.two_chains = old.two_chains;
    u->net.first_deployer = old.first_deployer;
    u->net.profile = old.profile;
    u->net.ordering = old.ordering;
    u->net.l1_profile = old.l1_profile;
    u->net.validators = old.validators;
    u->net.followers = old.followers;
    u->net.spares = old.spares;
    u->net.interval_ms = old.interval_ms;
    u->net.deployer = old.deployer;
    memcpy(u->net.l1, old.l1, sizeof old.l1);
    if (u->base == NULL)
        u->net.base_port = old.base_port;
    u->existing = true;
    return NODE_EXIT_OK;
}

static int check_port(struct up *u, uint16_t port, const char *whose)
{
    char holder[NODE_PORT_HOLDER_BYTES];
    if (node_port_free("127.0.0.1", port))
        return NODE_EXIT_OK;
    const char *problem = strerror(errno);
    bool named = node_port_holder(holder, port);
    return node_cli_fail(&u->cli, u->err, NODE_EXIT_UNAVAILABLE,
                         "port %u of %s: %s%s\nStop that, or choose other ports: --base-port",
                         (unsigned)port, whose, named ? "held by " : problem, named ? holder : "");
}

static int check_ports(struct up *u)
{
    char name[16];
    for (uint32_t i = 0; i < testnet_count(&u->net); i++) {
        const uint16_t ports[] = {testnet_http_port(&u->net, i), testnet_ws_port(&u->net, i),
                                  testnet_ops_port(&u->net, i), testnet_p2p_port(&u->net, i),
                                  testnet_gateway_port(&u->net, i)};
        snprintf(name, sizeof name, "n%" PRIu32, i);
        for (size_t k = 0; k < (testnet_has_gateway(&u->net) ? 5u : 4u); k++) {
            int code = check_port(u, ports[k], name);
            if (code != NODE_EXIT_OK)
                return code;
        }
    }
    for (uint32_t i = 0; testnet_has_committee(&u->net) && i < TESTNET_MEMBERS; i++) {
        const int code = check_port(u, testnet_member_port(&u->net, i), "the committee");
        if (code != NODE_EXIT_OK)
            return code;
    }
    if (!u->net.has_l1 || !testnet_owns_l1(&u->net))
        return NODE_EXIT_OK;
    const int code = check_port(u, testnet_l1_port(&u->net), "L1");
    return code == NODE_EXIT_OK ? check_port(u, testnet_l1_control_port(&u->net), "L1") : code;
}

static int make_folders(struct up *u)
{
    if (u->existing)
        return testnet_configure(&u->net, &u->cli, u->err);
    int code = node_home_folder(&u->cli, u->err, u->net.dir, NULL);
    if (code == NODE_EXIT_OK)
        code = testnet_make(&u->net, &u->cli, u->err);
    return code;
}

static int save(struct up *u)
{
    return testnet_save(&u->net) == 0
               ? NODE_EXIT_OK
               : node_cli_fail(&u->cli, u->err, NODE_EXIT_CANT_CREATE, "%s/testnet.json: %s",
                               u->net.dir, strerror(errno));
}

/* ---- signals */

static int catch_signals(struct up *u)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGINT);
    sigaddset(&set, SIGTERM);
    sigaddset(&set, SIGHUP);
    sigaddset(&set, SIGCHLD);
    if (sigprocmask(SIG_BLOCK, &set, NULL) == 0)
        u->signals = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
    return u->signals >= 0
               ? NODE_EXIT_OK
               : node_cli_fail(&u->cli, u->err, NODE_EXIT_IO, "signals: %s", strerror(errno));
}

/* Say which nodes ended, once each. */
static void reap(struct up *u)
{
    char text[64], log[NODE_PATH_BYTES];
    int status;
    for (uint32_t i = 0; i < testnet_count(&u->net); i++) {
        pid_t pid = u->net.nodes[i].pid;
        if (u->reaped[i] || pid <= 0 || waitpid(pid, &status, WNOHANG) != pid)
            continue;
        u->reaped[i] = true;
        u->living--;
        if (u->stop)
            continue;
        testnet_end_text(text, status);
        testnet_path(log, &u->net, i, "log");
        fprintf(u->err, "%s✗ n%" PRIu32 " ended: %s; its log (%s):\n",
                u->terminal ? "\r\033[J" : "", i, text, log);
        testnet_tail(u->err, log, LOG_LINES, "    ");
    }
}

/* And of what runs beside them; the contracts' deployment may end. */
static void reap_services(struct up *u)
{
    char text[64], name[TESTNET_SERVICE_NAME_BYTES], log[NODE_PATH_BYTES];
    int status;
    for (uint32_t i = 0; i < TESTNET_SERVICES_MAX; i++) {
        pid_t pid = u->net.services[i].pid;
        if (u->service_reaped[i] || pid <= 0 || waitpid(pid, &status, WNOHANG) != pid)
            continue;
        u->service_reaped[i] = true;
        u->deploy_failed = u->deploy_failed || (i == TESTNET_DEPLOY && status != 0);
        if (u->stop || (i == TESTNET_DEPLOY && status == 0))
            continue;
        testnet_end_text(text, status);
        testnet_service_name(name, i);
        testnet_service_log(log, &u->net, i);
        fprintf(u->err, "%s✗ %s ended: %s; its log (%s):\n", u->terminal ? "\r\033[J" : "", name,
                text, log);
        testnet_tail(u->err, log, LOG_LINES, "    ");
    }
}

/* Nodes that `tandem testnet fault` started again are others than those this process began with. */
static void follow_faults(struct up *u)
{
    struct testnet now = u->net;
    if (testnet_load(&now) != TD_OK || testnet_count(&now) != testnet_count(&u->net))
        return;
    reap(u);
    for (uint32_t i = 0; i < testnet_count(&now); i++) {
        if (now.nodes[i].pid == u->net.nodes[i].pid)
            continue;
        u->living += u->reaped[i] ? 1 : 0;
        u->reaped[i] = false;
        u->net.nodes[i] = now.nodes[i];
    }
    reap_services(u);
    for (uint32_t i = 0; i < TESTNET_SERVICES_MAX; i++)
        if (now.services[i].pid != 0)
            u->net.services[i] = now.services[i];
}

/* Wait for a signal, at most so long; takes in what there is. */
static void wait_signals(struct up *u, int timeout_ms)
{
    struct pollfd p = {.fd = u->signals, .events = POLLIN};
    struct signalfd_siginfo info;
    (void)poll(&p, 1, timeout_ms);
    while (read(u->signals, &info, sizeof info) == (ssize_t)sizeof info)
        if (info.ssi_signo != (uint32_t)SIGCHLD)
            u->stop = true;
    reap(u);
    reap_services(u);
}

/* ---- start */

static int spawn_all(struct up *u)
{
    struct td_clock clock = td_clock_system();
    struct testnet_faults none = {.next = 1};
    testnet_process_of(&u->net.supervisor, getpid());
    /* What was done to a network before it stopped is over. */
    if ((u->net.faults || testnet_has_gateway(&u->net)) &&
        testnet_faults_save(&none, u->net.dir) != 0)
        return node_cli_fail(&u->cli, u->err, NODE_EXIT_CANT_CREATE, "%s/faults.json: %s",
                             u->net.dir, strerror(errno));
    if (u->net.faults) {
        int code =
            testnet_links_start(&u->net, &u->cli, u->err, !u->detach, td_clock_mono_ns(&clock));
        if (code != NODE_EXIT_OK)
            return code;
    }
    if (testnet_l1_start(&u->net, !u->detach) != 0)
        return node_cli_fail(&u->cli, u->err, NODE_EXIT_IO, "cannot start L1: %s", strerror(errno));
    for (uint32_t i = 0; i < testnet_count(&u->net); i++) {
        if (testnet_spawn(&u->net, i, !u->detach) != 0)
            return node_cli_fail(&u->cli, u->err, NODE_EXIT_IO, "cannot start n%" PRIu32 ": %s", i,
                                 strerror(errno));
        u->living++;
    }
    return save(u);
}

/* With the first blocks there, the machine has time for L1. */
static int start_services(struct up *u)
{
    if (testnet_services_start(&u->net, !u->detach) != 0)
        return node_cli_fail(&u->cli, u->err, NODE_EXIT_IO, "cannot start what serves L1: %s",
                             strerror(errno));
    const int code = testnet_chains_start(&u->net, &u->cli, u->err, &u->chains, !u->detach);
    return code == NODE_EXIT_OK ? save(u) : code;
}

static bool all_above(const struct testnet_live *l, uint64_t height)
{
    bool good = true;
    for (uint32_t i = 0; i < testnet_count(l->t); i++)
        good = good && l->answers[i] && l->heights[i] > height;
    return good;
}

/* Until every node has a block that was not there before. */
static int wait_blocks(struct up *u, struct testnet_live *l)
{
    uint64_t begin = td_clock_mono_ns(&l->clock), told = begin, before = UINT64_MAX;
    uint32_t all = testnet_count(&u->net);
    while (!u->stop && u->living == all) {
        wait_signals(u, WAIT_STEP_MS);
        testnet_live_look(l);
        if (l->faults == 0 && before == UINT64_MAX)
            before = u->existing ? l->final : 0;
        if (before != UINT64_MAX && all_above(l, before))
            return NODE_EXIT_OK;
        uint64_t now = td_clock_mono_ns(&l->clock);
        if (now - begin > FIRST_BLOCK_MS * UINT64_C(1000000))
            return node_cli_fail(&u->cli, u->err, NODE_EXIT_UNAVAILABLE,
                                 "no block on every node after %u s; %" PRIu32 " of %" PRIu32
                                 " nodes answer\nTheir logs: %s/nK/log",
                                 FIRST_BLOCK_MS / 1000u, all - l->faults, all, u->net.dir);
        if (now - told >= PROGRESS_NS) {
            told = now;
            fprintf(u->out, "… %" PRIu32 " of %" PRIu32 " nodes answer, height %" PRIu64 "\n",
                    all - l->faults, all, l->final);
            fflush(u->out);
        }
    }
    return u->stop ? NODE_EXIT_OK : NODE_EXIT_UNAVAILABLE;
}

/* Whether L1 takes requests for the chain.  Its deployment then still waits for L1's finality. */
static bool is_started(const struct testnet *t)
{
    char url[TESTNET_URL_BYTES], why[160];
    struct node_l1_addresses contracts;
    struct node_l1_at at = {.rpc = NULL};
    uint64_t epochs = 0;
    testnet_l1_url(url, t);
    testnet_contracts(&contracts, t);
    const bool read = node_l1_rpc_new(&at.rpc, NULL, url, why) == TD_OK &&
                      l1_rpc_head(at.rpc, L1_LATEST, &at.head) == TD_OK &&
                      node_l1_view(&at, &contracts.chain, abi_chain_epochs(&epochs)) == TD_OK;
    l1_rpc_free(at.rpc);
    return read && epochs > 0;
}

/* For the contracts of `t`, this network or its second chain: whoever gets the prompt back may
 * deposit.  A chain of release 0.1 has a bridge only when its upgrade has ended. */
static int wait_deployment(struct up *u, const struct testnet *t)
{
    const struct td_clock clock = td_clock_system();
    const uint64_t begin = td_clock_mono_ns(&clock);
    char log[NODE_PATH_BYTES];
    testnet_service_log(log, t, TESTNET_DEPLOY);
    for (uint64_t told = begin; !u->stop && testnet_alive(&t->services[TESTNET_DEPLOY]);) {
        const uint64_t now = td_clock_mono_ns(&clock);
        if (u->service_reaped[TESTNET_L1])
            return node_cli_fail(&u->cli, u->err, NODE_EXIT_UNAVAILABLE,
                                 "L1 ended before the contracts were there");
        if (now - begin > CONTRACTS_MS * UINT64_C(1000000)) {
            node_cli_warn(&u->cli, u->err, "the contracts are not on L1 yet; progress is in %s",
                          log);
            break;
        }
        if (now - told >= PROGRESS_NS) {
            told = now;
            if (!t->upgrades && is_started(t))
                break;
            fputs("… contracts: ", u->out);
            testnet_last_line(u->out, log);
            fputc('\n', u->out);
            fflush(u->out);
        }
        wait_signals(u, WAIT_STEP_MS);
    }
    reap_services(u);
    /* A network that has run before may well have its contracts. */
    return u->deploy_failed && !u->existing
               ? node_cli_fail(&u->cli, u->err, NODE_EXIT_UNAVAILABLE,
                               "the contracts did not get to L1; %s says why", log)
               : NODE_EXIT_OK;
}

/* Validators raise once L1 has finalized the contracts, which is too long to wait for with
 * checkpoints. */
static void wait_raise(struct up *u, const struct testnet *t)
{
    struct node_http_client rpc;
    uint64_t version = 0;
    if (testnet_profile(u->net.l1_profile)->checkpoints)
        return;
    testnet_rpc_init(&rpc, t, 0, RPC_TIMEOUT_MS);
    for (uint32_t ms = 0; ms < RAISE_MS && version != EXEC_VERSION_MAX && !u->stop;
         ms += WAIT_STEP_MS) {
        wait_signals(u, WAIT_STEP_MS);
        json_t *protocol = testnet_rpc_call(&rpc, "tandem_getProtocol", "[]");
        (void)testnet_quantity(&version, json_object_get(protocol, "protocolVersion"));
        json_decref(protocol);
    }
    node_http_client_free(&rpc);
    if (version != EXEC_VERSION_MAX && !u->stop)
        node_cli_warn(&u->cli, u->err,
                      "the version is not raised yet; `protocol` in `tandem status --json --home "
                      "%s/n0` says why",
                      t->dir);
}

static void wait_off_chain(struct up *u)
{
    struct node_http_client rpc;
    bool open = false;
    testnet_rpc_init(&rpc, &u->net, 0, RPC_TIMEOUT_MS);
    for (uint32_t ms = 0; ms < RAISE_MS && !open && !u->stop; ms += WAIT_STEP_MS) {
        wait_signals(u, WAIT_STEP_MS);
        json_t *status = testnet_rpc_call(&rpc, "tandem_status", "[]");
        open = json_is_true(json_object_get(json_object_get(status, "volition"), "open"));
        json_decref(status);
    }
    node_http_client_free(&rpc);
    if (!open && !u->stop)
        node_cli_warn(&u->cli, u->err,
                      "off-chain storage is not open yet; see docs/operate/volition.md");
}

static int wait_contracts(struct up *u)
{
    struct testnet second;
    int code = wait_deployment(u, &u->net);
    memset(&second, 0, sizeof second);
    snprintf(second.dir, sizeof second.dir, "%.4050s/chain2", u->net.dir);
    if (code == NODE_EXIT_OK && u->net.two_chains && testnet_load(&second) == TD_OK)
        code = wait_deployment(u, &second);
    if (code == NODE_EXIT_OK && u->net.raises)
        wait_raise(u, &u->net);
    if (code == NODE_EXIT_OK && u->net.volition)
        wait_off_chain(u);
    if (code == NODE_EXIT_OK && second.raises)
        wait_raise(u, &second);
    return code;
}

/* ---- what the person sees */

static void print_table(const struct up *u)
{
    const struct testnet *t = &u->net;
    struct td_secp *secp = td_secp_new();
    struct td_secp_key key;
    struct td_addr addr;
    char text[TD_ADDR_TEXT_BYTES], url[TESTNET_URL_BYTES];
    fprintf(u->out, "✓ ports free (base %" PRIu32 ")  ✓ %" PRIu32 " validators", t->base_port,
            t->validators);
    if (t->followers > 0)
        fprintf(u->out, ", %" PRIu32 " followers", t->followers);
    if (t->has_l1)
        fprintf(u->out, "  ✓ L1 (%s)  %s", testnet_owns_l1(t) ? t->l1 : "elsewhere",
                t->proves ? "✓ prover" : "– prover off");
    fprintf(u->out, "\n  node  rpc                     p2p     ops     role\n");
    for (uint32_t i = 0; i < testnet_count(t); i++)
        fprintf(u->out, "  n%-4" PRIu32 " http://127.0.0.1:%-6u  %-6u  %-6u  %s\n", i,
                (unsigned)testnet_http_port(t, i), (unsigned)testnet_p2p_port(t, i),
                (unsigned)testnet_ops_port(t, i), testnet_role(t, i));
    testnet_l1_url(url, t);
    if (t->has_l1)
        fprintf(u->out, "  L1    %-38s chain id %" PRIu64 "\n", url, t->l1_chain_id);
    for (uint32_t i = 0; t->has_l1 && testnet_has_committee(t) && i < TESTNET_MEMBERS; i++)
        fprintf(u->out, "  da%-3" PRIu32 " http://127.0.0.1:%-21u member of the %s committee\n", i,
                (unsigned)testnet_member_port(t, i), t->volition ? "volition" : "validium's");
    if (t->has_l1 && t->l1_profile != TESTNET_PROFILE_DEV)
        fprintf(u->out, "  L1    http://127.0.0.1:%-21u as n0 sees it, with the profile %s\n",
                (unsigned)testnet_gateway_port(t, 0), testnet_profile(t->l1_profile)->name);
    if (t->has_l1 && testnet_profile(t->l1_profile)->checkpoints)
        fprintf(u->out,
                "L1 finalizes a block after 13 to 19 minutes; skip that: tandem testnet fault l1 "
                "mine 96 --dir %s\n",
                t->dir);
    if (t->upgrades)
        fprintf(u->out,
                "Its genesis has protocol version 1; every validator is ready for version 2%s\n",
                t->l1[0] != '\0' ? " once L1 takes it" : "");
    if (t->raises)
        fprintf(u->out, "It raises to protocol version %u at the end of a batch\n",
                EXEC_VERSION_MAX);
    if (t->validators > 1)
        fprintf(u->out, "Encrypted RPC http://127.0.0.1:%u/encrypted, %s\n",
                (unsigned)testnet_http_port(t, 0),
                testnet_has_payer(t) ? "from the epoch after the raise"
                                     : "on a network made with --protocol 3");
    if (t->has_l1)
        testnet_backing_print(u->out, t);
    testnet_chains_print(u->out, t);
    fprintf(u->out, "Portal for wallets http://127.0.0.1:%u/portal\n",
            (unsigned)testnet_ops_port(t, 0));
    fprintf(u->out, "Accounts (%u × 10000 ETH, development only — never fund):\n",
            TESTNET_DEV_ACCOUNTS);
    TD_ASSERT(secp != NULL);
    for (uint32_t i = 0; i < TESTNET_DEV_ACCOUNTS; i++) {
        testnet_dev_key(secp, &key, &addr, i);
        td_addr_print(text, &addr);
        fprintf(u->out, "  %s key 0x%s\n", text, testnet_dev_key_text(i));
    }
    td_secp_free(secp);
    fprintf(u->out,
            "Chain id %" PRIu64 "   Dashboard http://127.0.0.1:%u   Try: cast block-number -r "
            "http://127.0.0.1:%u\n",
            t->chain_id, (unsigned)testnet_ops_port(t, 0), (unsigned)testnet_http_port(t, 0));
    fflush(u->out);
}

/* As much of each line as the terminal is wide: one that wraps could not be drawn over. */
static void put_cut(FILE *out, const char *text)
{
    struct winsize size;
    uint32_t column = 0;
    uint32_t width =
        ioctl(fileno(out), TIOCGWINSZ, &size) == 0 && size.ws_col > 1 ? size.ws_col : COLUMNS;
    for (; *text != '\0'; text++) {
        if (*text == '\n')
            column = 0;
        else if (((unsigned char)*text & 0xC0u) != 0x80u) /* a letter begins */
            column++;
        if (column < width)
            fputc(*text, out);
    }
}

static void show_live(struct up *u, struct testnet_live *l, uint32_t turn)
{
    static const char *const wheel[] = {"⠧", "⠏", "⠛", "⠹", "⠼", "⠶"};
    char *text = NULL;
    size_t len;
    testnet_live_look(l);
    FILE *f = open_memstream(&text, &len);
    TD_ASSERT(f != NULL);
    if (u->terminal)
        fprintf(f, "%s ", wheel[turn % 6u]);
    testnet_live_print(l, f);
    if (u->net.has_l1) {
        fputs("\n  ", f);
        testnet_live_l1(&u->net, f);
    }
    TD_ASSERT(fclose(f) == 0); /* memory only */
    if (u->terminal) {
        fputs("\r\033[J", u->out);
        put_cut(u->out, text);
        fputs(u->net.has_l1 ? "\r\033[A" : "", u->out);
    } else {
        fprintf(u->out, "%s\n", text);
    }
    fflush(u->out);
    free(text);
}

static int run_live(struct up *u, struct testnet_live *l)
{
    for (uint32_t turn = 0; !u->stop && (u->living > 0 || u->net.faults); turn++) {
        follow_faults(u);
        show_live(u, l, turn);
        wait_signals(u, u->terminal ? TERMINAL_MS : LINE_MS);
    }
    if (u->terminal)
        fputs(u->net.has_l1 ? "\n\n" : "\n", u->out);
    return u->stop ? NODE_EXIT_OK : NODE_EXIT_CHECK_FAILED;
}

static void stop_all(struct up *u)
{
    u->stop = true;
    follow_faults(u);
    uint32_t killed = testnet_stop_nodes(&u->net);
    reap(u);
    memset(&u->net.supervisor, 0, sizeof u->net.supervisor);
    memset(&u->net.links, 0, sizeof u->net.links);
    memset(u->net.nodes, 0, sizeof u->net.nodes);
    memset(u->net.services, 0, sizeof u->net.services);
    (void)save(u);
    if (killed > 0)
        fprintf(u->err, "%" PRIu32 " nodes did not end in %u s and were killed\n", killed,
                TESTNET_GRACE_MS / 1000u);
    else
        fprintf(u->out, "stopped\n");
}

static int choose_proofs(struct up *u)
{
    const bool pairing = strcmp(u->proofs, "pairing") == 0;
    if (pairing ? !u->net.has_l1 : strcmp(u->proofs, "hash") != 0)
        return node_cli_fail(&u->cli, u->err, NODE_EXIT_USAGE,
                             "--proofs: hash, or with an L1 pairing");
    if (u->existing && pairing != u->net.pairing)
        return node_cli_fail(&u->cli, u->err, NODE_EXIT_CONFIG,
                             "%s was made with the other kind of proof\nStart anew: --fresh",
                             u->net.dir);
    u->net.pairing = pairing;
    return NODE_EXIT_OK;
}

static int run(struct up *u)
{
    struct testnet_live live;
    int code = testnet_dir(u->net.dir, &u->cli, u->err, u->dir);
    if (code == NODE_EXIT_OK)
        code = wanted(u);
    if (code == NODE_EXIT_OK)
        code = settle(u);
    if (code == NODE_EXIT_OK)
        code = testnet_services_choose(&u->net, &u->cli, u->out, u->err, u->l1, u->prover,
                                       u->existing);
    if (code == NODE_EXIT_OK)
        code = testnet_committee_choose(&u->net, &u->cli, u->err, u->data, u->existing);
    if (code == NODE_EXIT_OK && u->proofs != NULL)
        code = choose_proofs(u);
    if (code == NODE_EXIT_OK)
        code = testnet_chains_choose(&u->net, &u->cli, u->err, &u->chains, u->existing);
    if (code == NODE_EXIT_OK)
        code = check_ports(u);
    if (code == NODE_EXIT_OK)
        code = make_folders(u);
    if (code == NODE_EXIT_OK)
        code = save(u);
    if (code == NODE_EXIT_OK)
        code = catch_signals(u);
    if (code != NODE_EXIT_OK)
        return code;
    testnet_live_init(&live, &u->net, RPC_TIMEOUT_MS);
    code = spawn_all(u);
    if (code == NODE_EXIT_OK)
        code = wait_blocks(u, &live);
    if (code == NODE_EXIT_OK && !u->stop)
        code = start_services(u);
    if (code == NODE_EXIT_OK && !u->stop)
        print_table(u);
    if (code == NODE_EXIT_OK && u->detach && !u->no_wait)
        code = wait_contracts(u);
    if (code == NODE_EXIT_OK && !u->stop && u->detach) {
        memset(&u->net.supervisor, 0, sizeof u->net.supervisor);
        code = save(u);
        fprintf(u->out, "Running; stop it with: tandem testnet down --dir %s\n", u->net.dir);
    } else {
        live.look_count = 0; /* rates from here on */
        if (code == NODE_EXIT_OK)
            code = run_live(u, &live);
        stop_all(u);
    }
    testnet_live_free(&live);
    return code;
}

int testnet_up(FILE *out, FILE *err, int argc, char **argv)
{
    struct up *u = calloc(1, sizeof *u);
    TD_ASSERT(u != NULL);
    const struct node_cli_flag flags[] = {
        {.name = "-n", .value = &u->nodes},
        {.name = "--dir", .value = &u->dir},
        {.name = "--base-port", .value = &u->base},
        {.name = "--block-interval", .value = &u->interval},
        {.name = "--profile", .value = &u->chain_profile},
        {.name = "--ordering", .value = &u->ordering},
        {.name = "--protocol", .value = &u->protocol},
        {.name = "--chains", .value = &u->chains.count},
        {.name = "--second-n", .value = &u->chains.nodes},
        {.name = "--second-profile", .value = &u->chains.profile},
        {.name = "--second-data", .value = &u->chains.data},
        {.name = "--second-ordering", .value = &u->chains.ordering},
        {.name = "--behind", .value = &u->chains.behind},
        {.name = "--follower", .value = &u->followers},
        {.name = "--spare", .value = &u->spares},
        {.name = "--stake", .value = &u->stake},
        {.name = "--epoch-length", .value = &u->epoch},
        {.name = "--gas-limit", .value = &u->gas},
        {.name = "--l1", .value = &u->l1},
        {.name = "--l1-profile", .value = &u->profile},
        {.name = "--l1-key", .value = &u->net.l1_key},
        {.name = "--data", .value = &u->data},
        {.name = "--proofs", .value = &u->proofs},
        {.name = "--prover", .value = &u->prover},
        {.name = "--prover-memory", .value = &u->memory},
        {.name = "--queue", .value = &u->net.queue},
        {.name = "--detach", .seen = &u->detach},
        {.name = "--no-wait", .seen = &u->no_wait},
        {.name = "--fresh", .seen = &u->fresh},
        {.name = "--faults", .seen = &u->faults},
    };
    const struct node_cli_spec spec = {
        .command = "testnet up",
        .usage =
            "usage: tandem testnet up [-n 4] [--dir DIR] [--base-port 8645] [--detach] "
            "[--fresh]\n\n"
            "Makes keys and genesis, starts the nodes, waits for blocks, and runs until "
            "Ctrl-C.  A network\nthat the folder holds already goes on where it was; one of "
            "release 0.1 is upgraded.\n\n"
            "  -n N                 validators\n"
            "  --profile single     one sequencer, with a block every 5 ms under load\n"
            "  --ordering HOW       tip, or arrival: first come, first served\n"
            "  --chains 2           a second chain behind the same bridge, and a relayer; for it:\n"
            "                       --second-n, --second-profile, --second-data, "
            "--second-ordering\n"
            "  --behind DIR         be the second chain of the network in DIR; --chains passes it\n"
            "  --follower K         and K nodes that do not sign\n"
            "  --spare K            and K that can: tandem validator join\n"
            "  --stake N            each founder's, in ether: 1, or with spares 9 together\n"
            "  --epoch-length N     blocks, when the network is made; 600 with an L1, 120 with "
            "/encrypted\n"
            "  --block-interval MS  1000; 0: as fast as possible\n"
            "  --gas-limit GAS      of a block, when the network is made; 30000000\n"
            "  --l1 L1              anvil: one of its own (if npm's packages are there); "
            "hardhat,\n"
            "                       geth: the same with that node; the address of another; off\n"
            "  --l1-profile NAME    of its own L1, when the network is made.  dev: 1 s blocks, no "
            "limits;\n"
            "                       mainnet: 12 s blocks, real finality, pruning, a provider's "
            "limits;\n"
            "                       glamsterdam: the gas prices of EIP-8037 and EIP-7976, on "
            "Hardhat\n"
            "  --l1-key FILE        who deploys there: 64 hex digits; else a development account\n"
            "  --data MODE          rollup; or validium or volition, with a committee of four\n"
            "  --proofs KIND        hash, or pairing with the development set-up\n"
            "  --protocol VERSION   3, or 2 to stay there; when the network is made\n"
            "  --prover HOW         cuda, cpu or off; of n0, with the time that nodes leave\n"
            "  --prover-memory GIB  its prover.mem_limit; less memory means more segments\n"
            "  --queue URL          its jobs on PostgreSQL, so that other machines can help\n"
            "  --base-port P        node i: HTTP P+10i, WS P+1+10i, ops P+1000+10i, p2p "
            "P+22000+10i\n"
            "  --detach             return once the contracts are on L1; `tandem testnet down` "
            "stops it\n"
            "  --no-wait            with --detach: return at the first blocks\n"
            "  --faults             links pass through a proxy, and nodes take faults: `tandem "
            "testnet fault`\n"
            "  --fresh              remove the network that the folder holds first",
        .flags = flags,
        .flag_count = sizeof flags / sizeof flags[0],
    };
    u->out = out;
    u->err = err;
    u->signals = -1;
    int code = node_cli_parse(&u->cli, &spec, out, err, argc, argv);
    u->terminal = u->cli.color;
    if (code == NODE_EXIT_OK && !u->cli.help)
        code = run(u);
    if (u->signals >= 0)
        close(u->signals);
    free(u);
    return code;
}
