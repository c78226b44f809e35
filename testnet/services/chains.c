#define _POSIX_C_SOURCE 200809L
#include "testnet/services/chains.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/host/folder.h"
#include "common/exit_codes.h"
#include "l1/deploy/factory.h"
#include "testnet/l1/l1_node.h"
#include "testnet/network/accounts.h"
#include "testnet/network/process.h"
#include "testnet/network/rpc.h"
#include "testnet/services/filler.h"
#include "testnet/services/launch.h"
#include "testnet/services/services.h"

#define NODES_BELOW 10u             /* room for the first chain's ports, at least */
#define OLD_SECOND_CHAIN_ID 271829u /* where testnet.json names none */
#define RELAYER_PORT 7u
#define RELAYER_NICE 5
#define DEPOSIT "10000ether"
#define WAIT_STEP_NS 100000000L
#define WAIT_STEPS 1200u
#define LOG_LINES 5u

/* ---- places */

static uint32_t second_base(const struct testnet *t)
{
    return t->base_port +
           testnet_port_span(testnet_count(t) > NODES_BELOW ? testnet_count(t) : NODES_BELOW);
}

uint32_t testnet_chains_other_port(const struct testnet *t)
{
    return t->two_chains ? second_base(t) : t->first_base_port;
}

enum td_error testnet_chains_load(struct testnet *second, const struct testnet *t)
{
    memset(second, 0, sizeof *second);
    (void)snprintf(second->dir, sizeof second->dir, "%.4050s/chain2", t->dir);
    return testnet_load(second);
}

uint32_t testnet_chains_ports(const struct testnet *t, const struct testnet_chain_options *o)
{
    struct testnet second;
    uint64_t nodes = NODES_BELOW;
    const uint32_t first = second_base(t) - t->base_port;
    if (!t->two_chains)
        return first;
    if (testnet_chains_load(&second, t) == TD_OK)
        nodes = testnet_count(&second);
    else if (o->nodes != NULL)
        (void)node_cli_number(&nodes, o->nodes, 1, TESTNET_FIRST_NODES);
    return first + testnet_port_span((uint32_t)nodes);
}

static void add_text(struct testnet_words *w, const char *flag, const char *value)
{
    if (value == NULL)
        return;
    testnet_words_add(w, "%s", flag);
    testnet_words_add(w, "%s", value);
}

static void add_number(struct testnet_words *w, const char *flag, uint64_t value)
{
    if (value != 0)
        testnet_words_add(w, "%s=%" PRIu64, flag, value);
}

/* ---- what is wanted */

static int read_first(struct testnet *t, const struct node_cli *cli, FILE *err, const char *dir)
{
    struct testnet *first = malloc(sizeof *first);
    TD_ASSERT(first != NULL);
    int code = testnet_find(first, cli, err, dir);
    if (code == NODE_EXIT_OK && (!first->two_chains || !t->has_l1))
        code = node_cli_fail(cli, err, NODE_EXIT_USAGE, "--behind is for `up --chains 2` to pass");
    if (code == NODE_EXIT_OK && t->mock != first->mock)
        code = node_cli_fail(cli, err, NODE_EXIT_USAGE,
                             "both chains have one verifier, so both have mock proofs or neither");
    t->free_ports = first->free_ports;
    t->first_deployer = first->deployer;
    t->first_base_port = first->base_port;
    free(first);
    return code;
}

/* The second chain's `up` would find these only when the first chain runs.  NULL, or the mistake.
 */
static const char *mistake_about_second(const struct testnet_chain_options *o)
{
    enum node_profile profile = NODE_PROFILE_NONE;
    enum node_ordering ordering;
    uint64_t nodes;
    if (o->profile != NULL && !node_profile_parse(&profile, o->profile))
        return "--second-profile: single, fast or none";
    if (o->ordering != NULL && !node_ordering_parse(&ordering, o->ordering))
        return "--second-ordering: tip or arrival";
    if (o->data != NULL && strcmp(o->data, "rollup") != 0 && strcmp(o->data, "validium") != 0)
        return "--second-data: rollup or validium";
    const uint64_t least = profile == NODE_PROFILE_SINGLE ? 1u : NODE_GENESIS_L1_VALIDATORS_MIN;
    if (o->nodes != NULL && !node_cli_number(&nodes, o->nodes, least, TESTNET_FIRST_NODES))
        return "--second-n: 4 to 64 validators, or fewer with --second-profile single";
    return NULL;
}

int testnet_chains_choose(struct testnet *t, const struct node_cli *cli, FILE *err,
                          const struct testnet_chain_options *o, bool made)
{
    uint64_t count = t->two_chains ? 2 : 1;
    if (o->count != NULL && !node_cli_number(&count, o->count, 1, 2))
        return node_cli_fail(cli, err, NODE_EXIT_USAGE,
                             "--chains: 1 or 2; `tandem chain create` makes more");
    if (made && t->two_chains != (count == 2))
        return node_cli_fail(
            cli, err, NODE_EXIT_CONFIG,
            "%s holds a network of %s\nStart anew: --fresh; or in another folder: --dir", t->dir,
            t->two_chains ? "two chains" : "one chain");
    if (count == 1 &&
        (o->nodes != NULL || o->profile != NULL || o->data != NULL || o->ordering != NULL))
        return node_cli_fail(cli, err, NODE_EXIT_USAGE, "the options --second-… need --chains 2");
    const char *mistake = mistake_about_second(o);
    if (mistake != NULL)
        return node_cli_fail(cli, err, NODE_EXIT_USAGE, "%s", mistake);
    if (count == 2 && !(t->has_l1 && testnet_owns_l1(t)))
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG, "two chains need the network's own L1");
    if (o->behind == NULL && testnet_is_second(t))
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                             "%s holds the second chain of a network\nStart that network", t->dir);
    t->two_chains = count == 2;
    t->is_audited = o->is_audited;
    return o->behind != NULL ? read_first(t, cli, err, o->behind) : NODE_EXIT_OK;
}

/* ---- the second chain's genesis and contracts */

static void place_in_factory(struct node_genesis *g, const struct testnet *t)
{
    struct node_l1_addresses first;
    node_l1_addresses_init(&first, &t->first_deployer, true);
    g->chain_id = t->chain_id != 0 ? t->chain_id : OLD_SECOND_CHAIN_ID;
    g->factory = first.factory;
    g->deployer = t->deployer;
    g->contract = node_l1_chain_address(g);
}

void testnet_chains_genesis(struct node_genesis *g, const struct testnet *t)
{
    if (!testnet_is_second(t))
        return;
    (void)snprintf(g->name, sizeof g->name, "testnet 2");
    g->account_count = 0;
    place_in_factory(g, t);
}

void testnet_contracts(struct node_l1_addresses *out, const struct testnet *t)
{
    node_l1_addresses_init(out, testnet_is_second(t) ? &t->first_deployer : &t->deployer, true);
    /* Its place depends on the release that made the network. */
    out->scheduler = (struct td_addr){{0}};
    if (!testnet_is_second(t))
        return;
    struct node_genesis *g = calloc(1, sizeof *g);
    TD_ASSERT(g != NULL);
    place_in_factory(g, t);
    out->chain = g->contract;
    out->registry = node_l1_registry_address(g);
    free(g);
}

int testnet_chains_create(struct testnet *t, const char *gift, bool bound)
{
    char list[(TESTNET_DEV_ACCOUNTS + 2u) * TD_ADDR_TEXT_BYTES], path[NODE_PATH_BYTES];
    struct testnet_words w = {.count = 0};
    for (uint32_t i = 0; i < TESTNET_DEV_ACCOUNTS + (t->has_filler ? 2u : 1u); i++) {
        const struct td_addr account =
            i < TESTNET_DEV_ACCOUNTS
                ? node_genesis_published(i)
                : testnet_service_account(i == TESTNET_DEV_ACCOUNTS ? TESTNET_RELAYER_ACCOUNT
                                                                    : TESTNET_FILLER_ACCOUNT);
        td_addr_print(list + (size_t)i * TD_ADDR_TEXT_BYTES, &account);
        if (i > 0)
            list[(size_t)i * TD_ADDR_TEXT_BYTES - 1u] = ',';
    }
    /* With PostgreSQL both have one prover.queue, and the link is not used. */
    testnet_path(path, t, 0, "data/jobs.db");
    if (t->proves && symlink("../../../n0/data/jobs.db", path) != 0 && errno != EEXIST)
        return -1;
    add_text(&w, "tandem", "chain");
    add_text(&w, "create", "--wait");
    testnet_words_add(&w, "--sender=%s/l1/deployer", t->dir);
    testnet_words_add(&w, "--home=%s/n0", t->dir);
    add_text(&w, "--fund", gift);
    add_text(&w, "--deposit", DEPOSIT);
    add_text(&w, "--for", list);
    if (t->mock && !t->faults)
        testnet_words_add(&w, TESTNET_HURRY_FLAG);
    if (t->validium)
        add_text(&w, "--data=validium", "--committee=development");
    for (uint32_t i = 0; i < testnet_keyed(t); i++)
        testnet_words_add(&w, "%s/n%" PRIu32, t->dir, i);
    return testnet_launch(t, TESTNET_DEPLOY, &w, RELAYER_NICE, bound);
}

/* ---- the first chain's two further services */

static int start_second(struct testnet *t, const struct testnet_chain_options *o, bool bound)
{
    char l1[TESTNET_URL_BYTES], path[NODE_PATH_BYTES];
    struct testnet_words w = {.count = 0};
    (void)snprintf(path, sizeof path, "%.4050s/chain2/testnet.json", t->dir);
    const bool is_new = access(path, F_OK) != 0;
    testnet_l1_url(l1, t);
    add_text(&w, "tandem", "testnet");
    testnet_words_add(&w, "up");
    testnet_words_add(&w, "--dir=%s/chain2", t->dir);
    testnet_words_add(&w, "--l1-key=%s/l1/creator", t->dir);
    add_text(&w, "--behind", t->dir);
    add_text(&w, "--l1", l1);
    add_number(&w, "--base-port", second_base(t));
    add_text(&w, "-n", o->nodes);
    add_text(&w, "--profile", o->profile);
    add_text(&w, "--data", o->data);
    add_text(&w, "--ordering", o->ordering);
    add_number(&w, "--protocol", t->protocol);
    add_text(&w, "--filler", t->has_filler ? "on" : "off");
    add_text(&w, "--queue", t->queue);
    add_text(&w, "--prover", strcmp(testnet_prover(t), "auto") != 0 ? testnet_prover(t) : NULL);
    add_number(&w, "--chain-id", is_new ? t->chain_id + 1u : 0);
    add_number(&w, "--prover-memory", t->mem_limit >> 30);
    add_number(&w, "--epoch-length", t->epoch_length);
    add_number(&w, "--gas-limit", t->gas_limit);
    if (is_new && (o->profile == NULL || strcmp(o->profile, "single") != 0))
        add_number(&w, "--block-interval", t->interval_ms);
    if (t->faults)
        testnet_words_add(&w, "--faults");
    if (o->restarts)
        testnet_words_add(&w, "--restart");
    if (t->is_audited)
        testnet_words_add(&w, "--audited");
    if (t->no_wait)
        testnet_words_add(&w, "--no-wait");
    if (t->awaited) /* so that it is awaited too */
        testnet_words_add(&w, "--json");
    return testnet_launch(t, TESTNET_SECOND, &w, 0, bound);
}

int testnet_relayer_start(struct testnet *t, bool bound)
{
    char l1[TESTNET_URL_BYTES], home[NODE_PATH_BYTES];
    struct testnet_words w = {.count = 0};
    /* The simulator knows a machine by a home that is there at the start. */
    (void)snprintf(home, sizeof home, "%.4050s/l1/relay", t->dir);
    if (td_folder_make(home, NULL) != 0)
        return -1;
    testnet_l1_url(l1, t);
    add_text(&w, "tandem", "relay");
    testnet_words_add(&w, "http://127.0.0.1:%" PRIu32, t->base_port);
    testnet_words_add(&w, "http://127.0.0.1:%" PRIu32, second_base(t));
    add_text(&w, "--l1", l1);
    testnet_words_add(&w, TESTNET_RESUBMIT_FLAG);
    testnet_words_add(&w, "--sender=%s/l1/relayer", t->dir);
    testnet_words_add(&w, "--home=%s", home);
    testnet_words_add(&w, "--listen=127.0.0.1:%" PRIu32, t->base_port + RELAYER_PORT);
    return testnet_launch(t, TESTNET_RELAYER, &w, RELAYER_NICE, bound);
}

/* It starts its services once it has blocks. */
static bool await_second(const struct testnet *t)
{
    struct testnet *second = calloc(1, sizeof *second);
    bool ready = false;
    TD_ASSERT(second != NULL);
    for (uint32_t i = 0; i < WAIT_STEPS && !ready && testnet_alive(&t->services[TESTNET_SECOND]);
         i++) {
        (void)nanosleep(&(struct timespec){.tv_nsec = WAIT_STEP_NS}, NULL);
        ready = testnet_chains_load(second, t) == TD_OK &&
                testnet_alive(&second->services[TESTNET_SETTLE]);
    }
    free(second);
    return ready;
}

int testnet_chains_start(struct testnet *t, const struct node_cli *cli, FILE *err,
                         const struct testnet_chain_options *o, bool bound)
{
    char log[NODE_PATH_BYTES];
    if (!t->two_chains)
        return NODE_EXIT_OK;
    if (testnet_service_provide(t, "creator") != 0 ||
        testnet_service_provide(t, TESTNET_RELAYER_ACCOUNT) != 0 ||
        start_second(t, o, bound) != 0 || testnet_save(t) != 0)
        return node_cli_fail(cli, err, NODE_EXIT_IO, "cannot start the second chain: %s",
                             strerror(errno));
    if (await_second(t))
        return testnet_relayer_start(t, bound) == 0
                   ? NODE_EXIT_OK
                   : node_cli_fail(cli, err, NODE_EXIT_IO, "cannot start the relayer: %s",
                                   strerror(errno));
    testnet_service_log(log, t, TESTNET_SECOND);
    const int code = node_cli_fail(cli, err, NODE_EXIT_UNAVAILABLE,
                                   "the second chain makes no blocks; its log (%s):", log);
    testnet_tail(err, log, LOG_LINES, "    ");
    return code;
}

static bool takes_transfers(uint32_t port, const struct td_addr *l2_bridge, uint64_t destination)
{
    char url[TESTNET_URL_BYTES];
    bool announced = false;
    (void)snprintf(url, sizeof url, "http://127.0.0.1:%" PRIu32, port);
    return testnet_rpc_view(url, l2_bridge, abi_l2_bridge_announced(destination, &announced)) &&
           announced;
}

bool testnet_chains_connected(const struct testnet *t)
{
    char l1[TESTNET_URL_BYTES];
    struct node_l1_addresses at;
    struct td_addr l2_bridge;
    testnet_l1_url(l1, t);
    testnet_contracts(&at, t);
    return testnet_rpc_view(l1, &at.bridge, abi_bridge_l2_bridge(&l2_bridge)) &&
           takes_transfers(t->base_port, &l2_bridge, t->chain_id + 1u) &&
           takes_transfers(second_base(t), &l2_bridge, t->chain_id);
}

void testnet_chains_print(FILE *out, const struct testnet *t)
{
    if (t->two_chains)
        (void)fprintf(
            out,
            "Second chain: id %" PRIu64 ", rpc http://127.0.0.1:%" PRIu32 ", folder %s/chain2\n"
            "  The first ten accounts get their ether there by deposits.  Transfers open once both "
            "chains have a settled batch:\n  tandem bridge transfer 1ether --chain %" PRIu64
            "; the "
            "relayer: http://127.0.0.1:%" PRIu32 "/metrics\n",
            t->chain_id + 1u, second_base(t), t->dir, t->chain_id + 1u,
            t->base_port + RELAYER_PORT);
}
