#define _POSIX_C_SOURCE 200809L
#include "testnet/services/services.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/host/secret.h"
#include "common/exit_codes.h"
#include "home/anvil.h"
#include "home/assets.h"
#include "home/home.h"
#include "home/l1_client.h"
#include "home/npm.h"
#include "home/scope.h"
#include "l1/deploy/plan.h"
#include "testnet/l1/backing.h"
#include "testnet/l1/l1_node.h"
#include "testnet/network/accounts.h"
#include "testnet/network/process.h"
#include "testnet/services/chains.h"
#include "testnet/services/committee.h"
#include "testnet/services/signers.h"
#include "testnet/virtual/kernel/control.h"

#define ANVIL_CHAIN_ID 31337u
/* The last one: people play with the first ones, and contracts' addresses hang on its nonces. */
#define DEPLOYER (TESTNET_DEV_ACCOUNTS - 1u)
/* Wei for each validator's account: ten ETH, hundreds of proofs at a gwei. */
#define GIFT "10000000000000000000"
/* As NODE_GENESIS_L1_VALIDATORS_MIN. */
#define VALIDATORS_MIN 4u

/* Nodes are at 0.  A third of their share is enough to be on L1 soon. */
#define SERVICE_NICE 5
/* Seconds until a dead prover's job is taken over: nobody who kills one wants to wait a minute. */
#define LEASE "60"
#define FAULTS_LEASE "20"
#define STARVED "--prover.mem_limit=67108864"

/* ---- names */

void testnet_service_name(char out[TESTNET_SERVICE_NAME_BYTES], uint32_t service)
{
    static const char *const names[] = {"l1", "deploy", "prover", "gateway", "hung"};
    if (service < TESTNET_SETTLE)
        snprintf(out, TESTNET_SERVICE_NAME_BYTES, "%s", names[service]);
    else if (service >= TESTNET_SIGNER)
        snprintf(out, TESTNET_SERVICE_NAME_BYTES, "signer%" PRIu32, service - TESTNET_SIGNER);
    else if (service >= TESTNET_LATER_SETTLE)
        snprintf(out, TESTNET_SERVICE_NAME_BYTES, "settle%" PRIu32,
                 service - TESTNET_LATER_SETTLE + TESTNET_FIRST_NODES);
    else if (service == TESTNET_FILLER)
        snprintf(out, TESTNET_SERVICE_NAME_BYTES, "fill");
    else if (service >= TESTNET_SECOND)
        snprintf(out, TESTNET_SERVICE_NAME_BYTES, service == TESTNET_SECOND ? "chain2" : "relay");
    else if (service >= TESTNET_MEMBER)
        snprintf(out, TESTNET_SERVICE_NAME_BYTES, "da%" PRIu32, service - TESTNET_MEMBER);
    else
        snprintf(out, TESTNET_SERVICE_NAME_BYTES, "settle%" PRIu32, service - TESTNET_SETTLE);
}

bool testnet_has_service(const struct testnet *t, uint32_t service)
{
    if (service >= TESTNET_SIGNER)
        return testnet_has_signer(t, service - TESTNET_SIGNER);
    if (t->l1[0] == '\0')
        return false;
    if (service < TESTNET_MEMBER || service >= TESTNET_LATER_SETTLE)
        return service <= testnet_settle_service(testnet_count(t) - 1u);
    if (service == TESTNET_FILLER)
        return testnet_runs_filler(t);
    return service >= TESTNET_SECOND ? t->two_chains : testnet_has_committee(t);
}

uint32_t testnet_service_find(const struct testnet *t, const char *name)
{
    char known[TESTNET_SERVICE_NAME_BYTES];
    for (uint32_t i = 0; i < TESTNET_SERVICES_MAX; i++) {
        testnet_service_name(known, i);
        if (testnet_has_service(t, i) && strcmp(known, name) == 0)
            return i;
    }
    return TESTNET_SERVICES_MAX;
}

static void l1_path(char out[NODE_PATH_BYTES], const struct testnet *t, const char *name)
{
    int len = snprintf(out, NODE_PATH_BYTES, "%s/l1/%s", t->dir, name);
    TD_ASSERT(len > 0 && (size_t)len < NODE_PATH_BYTES); /* testnet_dir left room */
}

void testnet_service_log(char out[NODE_PATH_BYTES], const struct testnet *t, uint32_t service)
{
    char name[TESTNET_SERVICE_NAME_BYTES], file[TESTNET_SERVICE_NAME_BYTES + 4u];
    testnet_service_name(name, service);
    snprintf(file, sizeof file, "%s.log", name);
    if (service >= TESTNET_SIGNER)
        testnet_path(out, t, service - TESTNET_SIGNER, TESTNET_SIGNER_HOME "/log");
    else
        l1_path(out, t, file);
}

void testnet_l1_url(char out[TESTNET_URL_BYTES], const struct testnet *t)
{
    if (testnet_owns_l1(t))
        snprintf(out, TESTNET_URL_BYTES, "http://127.0.0.1:%u", (unsigned)testnet_l1_port(t));
    else
        memcpy(out, t->l1, sizeof t->l1);
}

/* ---- what is wanted, and possible */

/* Whether there are contracts, or what compiles them. */
static bool has_contracts(void)
{
    char path[NODE_PATH_BYTES], forge[NODE_PATH_BYTES];
    if (node_npm_root(path) && node_npm_program(forge, path, "forge"))
        return true;
    return node_asset_find(path, NODE_ASSET_CONTRACTS, NULL);
}

static int ask_chain_id(struct testnet *t, const struct node_cli *cli, FILE *err)
{
    struct l1_rpc *rpc;
    int code = strpbrk(t->l1, "\"\\ ") != NULL
                   ? node_cli_fail(cli, err, NODE_EXIT_USAGE, "--l1: not an address")
                   : node_l1_connect(cli, err, t->l1, &rpc);
    if (code != NODE_EXIT_OK)
        return code;
    if (l1_rpc_chain_id(rpc, &t->l1_chain_id) != TD_OK)
        code =
            node_cli_fail(cli, err, NODE_EXIT_UNAVAILABLE, "--l1: no answer: %s", l1_rpc_why(rpc));
    l1_rpc_free(rpc);
    return code;
}

/* Why this network cannot have an L1; NULL when it can. */
static const char *obstacle(const struct testnet *t, const char *l1, FILE *progress,
                            char why[NODE_ANVIL_WHY_BYTES])
{
    char image[NODE_PATH_BYTES];
    struct testnet_l1_command command;
    const bool has_image = node_asset_find(image, NODE_ASSET_IMAGE, "tandem-guest.elf");
    if (t->validators < VALIDATORS_MIN && t->profile != NODE_PROFILE_SINGLE)
        return "a chain on L1 starts with four validators, or with --profile single";
    if (node_is_installed() && !(has_image && has_contracts()))
        return "the guest image or the compiled contracts are missing: install Tandem again";
    if (strcmp(l1, TESTNET_ANVIL) == 0 && !node_anvil_provide(progress, why))
        return why;
    if (strcmp(l1, TESTNET_HARDHAT) == 0 && !testnet_l1_hardhat_command(&command, t))
        return "Hardhat is missing: run `make npm npm-hardhat` in a checkout, and use its "
               "build/tandem";
    if (strcmp(l1, TESTNET_GETH) == 0 && !testnet_l1_geth_command(&command, t))
        return "geth is missing: run tools/geth.sh in a checkout, and use its build/tandem";
    if (!has_contracts())
        return "its contracts are not compiled: make npm, then tandem l1 build";
    if (!has_image)
        return "tandem-guest.elf, whose key its contracts pin, is not beside this program: make "
               "deps build";
    return NULL;
}

/* Whether the L1 that is asked for fits the profile, and the network that is there. */
static int check_l1_node(const struct testnet *t, const struct node_cli *cli, FILE *err,
                         const char *wanted, bool made)
{
    const struct testnet_profile *p = testnet_profile(t->l1_profile);
    const bool off = strcmp(wanted, "off") == 0;
    if (p->node != NULL && strcmp(wanted, p->node) != 0 && !(made && off))
        return node_cli_fail(cli, err, NODE_EXIT_USAGE,
                             "the L1 profile %s runs on %s: leave --l1 out", p->name, p->node);
    if (made && !off && (strcmp(wanted, TESTNET_HARDHAT) == 0 || testnet_l1_is(t, TESTNET_HARDHAT)))
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                             "%s holds a network already, and Hardhat keeps no chain between runs\n"
                             "Start anew: --fresh; or go on without L1: --l1 off",
                             t->dir);
    if (made && !off && (strcmp(wanted, TESTNET_GETH) == 0) != testnet_l1_is(t, TESTNET_GETH))
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                             "%s holds a network on another L1\nStart anew: --fresh", t->dir);
    return NODE_EXIT_OK;
}

int testnet_services_choose(struct testnet *t, const struct node_cli *cli, FILE *out, FILE *err,
                            const char *l1, const char *prover, bool made)
{
    if (prover != NULL && strcmp(prover, "cpu") != 0 && strcmp(prover, "cuda") != 0 &&
        strcmp(prover, "off") != 0)
        return node_cli_fail(cli, err, NODE_EXIT_USAGE, "--prover: cuda, cpu, mock or off");
    if (t->queue != NULL &&
        (strncmp(t->queue, "postgres", 8) != 0 || strpbrk(t->queue, "\"\\\n") != NULL))
        return node_cli_fail(cli, err, NODE_EXIT_USAGE,
                             "--queue: a postgresql:// address, percent-encoded");
    if (l1 != NULL && (l1[0] == '\0' || strlen(l1) >= sizeof t->l1))
        return node_cli_fail(cli, err, NODE_EXIT_USAGE,
                             "--l1: anvil, hardhat, geth, an address, or off");
    if (l1 == NULL) /* a profile is as good as asking for its node */
        l1 = testnet_profile(t->l1_profile)->node;
    if (made && t->l1[0] == '\0' && l1 != NULL && strcmp(l1, "off") != 0)
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                             "%s holds a network without L1\nStart anew: --fresh", t->dir);
    bool off = l1 != NULL ? strcmp(l1, "off") == 0 : made && t->l1[0] == '\0';
    const char *wanted = l1 != NULL ? l1 : made ? t->l1 : TESTNET_ANVIL;
    int code = check_l1_node(t, cli, err, wanted, made);
    if (code != NODE_EXIT_OK)
        return code;
    char text[NODE_ANVIL_WHY_BYTES];
    const char *why = off ? NULL : obstacle(t, wanted, cli->json ? err : out, text);
    if (why != NULL && l1 != NULL)
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG, "no L1: %s", why);
    if (why != NULL)
        fprintf(out, "– no L1: %s\n", why);
    if (why == text && !made)
        fprintf(out,
                "  after that, `tandem testnet up --fresh --dir %s` makes a network with an L1\n",
                t->dir);
    t->has_l1 = !off && why == NULL;
    t->proves = t->has_l1 && (prover == NULL || strcmp(prover, "off") != 0);
    t->prover_mode = prover != NULL ? prover : "auto";
    if (!t->has_l1)
        return NODE_EXIT_OK;
    if (wanted != t->l1)
        snprintf(t->l1, sizeof t->l1, "%s", wanted);
    t->l1_chain_id = ANVIL_CHAIN_ID;
    return testnet_owns_l1(t) ? NODE_EXIT_OK : ask_chain_id(t, cli, err);
}

int testnet_services_make(struct testnet *t, const struct node_cli *cli, FILE *err,
                          const char *file, const struct td_secp *secp, struct td_addr *contract)
{
    char path[NODE_PATH_BYTES], text[2u * NODE_SECRET_BYTES + 1u];
    struct node_keystore_error why;
    struct td_secp_key key;
    struct td_secp_pub pub;
    struct td_addr addr;
    l1_path(path, t, "");
    path[strlen(path) - 1u] = '\0';
    int code = node_home_folder(cli, err, path, NULL);
    testnet_dev_key(secp, &key, &addr, DEPLOYER);
    if (code == NODE_EXIT_OK && file != NULL)
        code = node_l1_secret(cli, err, file, &key);
    if (code == NODE_EXIT_OK && key.token != NULL)
        code = node_cli_fail(cli, err, NODE_EXIT_USAGE,
                             "a local network copies its deployer's key, so name a file");
    if (code != NODE_EXIT_OK)
        return code;
    td_secp_key_pub(secp, &pub, &key);
    td_secp_pub_addr(secp, &addr, &pub);
    t->deployer = addr;
    node_l1_created(contract, &addr, NODE_L1_CHAIN_NONCE);
    TD_ASSERT(td_hex_encode(text, sizeof text, TD_HEX_BARE, key.secret, sizeof key.secret) ==
              TD_OK);
    l1_path(path, t, "deployer");
    if (node_keystore_write(path, text, strlen(text), &why) != TD_OK)
        code = node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE, "%s: %s", path, why.text);
    td_secp_key_reset(&key);
    td_secret_wipe(text, sizeof text);
    return code;
}

/* ---- processes */

static int start(struct testnet *t, uint32_t service, const char *path, char *const *argv,
                 bool bound)
{
    char log[NODE_PATH_BYTES];
    testnet_service_log(log, t, service);
    const bool urgent = service == TESTNET_L1 || service == TESTNET_GATEWAY ||
                        (service == TESTNET_DEPLOY && t->hurries);
    const bool last =
        service == TESTNET_PROVER || (testnet_is_large(t) && service != TESTNET_DEPLOY);
    const int nice = urgent ? 0 : last ? TESTNET_NICE_MAX : SERVICE_NICE;
    const struct testnet_program p = {
        .path = path, .argv = argv, .log = log, .bound = bound, .nice = nice};
    return testnet_run_program(&t->services[service], &p);
}

int testnet_l1_start(struct testnet *t, bool bound)
{
    char anvil[NODE_PATH_BYTES];
    struct testnet_l1_command command;
    if (!t->has_l1 || !testnet_owns_l1(t))
        return 0;
    if (testnet_l1_is(t, TESTNET_ANVIL)  ? !node_anvil_find(anvil)
        : testnet_l1_is(t, TESTNET_GETH) ? !testnet_l1_geth_command(&command, t)
                                         : !testnet_l1_hardhat_command(&command, t))
        return -1;
    if (testnet_l1_is(t, TESTNET_ANVIL))
        testnet_l1_anvil_command(&command, t, anvil);
    char program[NODE_PATH_BYTES],
        *gateway[] = {"tandem", "testnet", "gateway", "--dir", t->dir, NULL};
    if (testnet_own_program(program, "") != 0 ||
        (testnet_has_gateway(t) && start(t, TESTNET_GATEWAY, program, gateway, bound) != 0))
        return -1;
    /* geth checks origins itself, and no page reaches into the simulator. */
    if (testnet_l1_is(t, TESTNET_GETH) ||
        strncmp(t->dir, SIMK_DISK "/", strlen(SIMK_DISK "/")) == 0)
        return start(t, TESTNET_L1, command.program, command.argv, bound);
    char port[8],
        *door[5u + TESTNET_L1_ARGS_MAX + 1u] = {"tandem", "testnet", "door", port, command.program};
    snprintf(port, sizeof port, "%u", (unsigned)testnet_l1_port(t));
    memcpy(door + 5, command.argv, sizeof command.argv);
    return start(t, TESTNET_L1, program, door, bound);
}

static int start_deploy(struct testnet *t, const char *program, bool bound)
{
    char key[NODE_PATH_BYTES];
    char(*homes)[NODE_PATH_BYTES] = calloc(testnet_keyed(t), sizeof *homes);
    char *argv[22u + TESTNET_NODES_MAX] = {"tandem", "l1",        "deploy",      "--sender",
                                           key,      "--fund",    GIFT,          "--home",
                                           homes[0], "--council", "development", "--test-token"};
    size_t n = 12;
    TD_ASSERT(homes != NULL);
    l1_path(key, t, "deployer");
    t->backs = testnet_backing_give(t, key);
    if (t->backs)
        argv[n++] = "--back";
    if (testnet_has_committee(t)) {
        argv[n++] = t->volition ? "--data=volition" : "--data=validium";
        argv[n++] = "--committee=development";
    }
    if (t->pairing && !t->upgrades)
        argv[n++] = "--proofs=pairing";
    if (t->hurries)
        argv[n++] = TESTNET_HURRY_FLAG;
    if (t->upgrades) /* the deployer is the governor */
        argv[n++] = "--upgrade";
    for (uint32_t i = 0; i < testnet_keyed(t); i++) {
        testnet_path(homes[i], t, i, NULL);
        argv[n++] = homes[i];
    }
    int failed = start(t, TESTNET_DEPLOY, program, argv, bound);
    free(homes);
    return failed;
}

static void add_prover_options(struct testnet_words *w, const struct testnet *t,
                               const char *command)
{
    const struct node_cli *cli = t->up_cli;
    for (size_t i = 0; cli != NULL && i < cli->setting_count && w->count < TESTNET_WORDS_MAX; i++)
        if (node_scope_has(command, cli->settings[i].name))
            testnet_words_add(w, "--%s=%s", cli->settings[i].name, cli->settings[i].value);
}

int testnet_settle_start(struct testnet *t, uint32_t node, bool bound)
{
    char program[NODE_PATH_BYTES];
    struct testnet_words w = {.count = 0};
    int result = testnet_node_command(program, &w, t, node, "settle");
    if (node == 0) /* it plans for the prover */
        add_prover_options(&w, t, "settle");
    if (result == 0)
        result = start(t, testnet_settle_service(node), program, w.argv, bound);
    testnet_words_free(&w);
    return result;
}

int testnet_prover_start(struct testnet *t, enum testnet_prover how, bool bound)
{
    char program[NODE_PATH_BYTES], home[NODE_PATH_BYTES];
    const char *const honest[] = {
        "tandem", "prover", "work", "--home", home, "--lease", t->faults ? FAULTS_LEASE : LEASE};
    char *liar[] = {"tandem-byz", "bad-proof", "--home", home, NULL};
    const bool lies = how == TESTNET_PROVER_LIES;
    struct testnet_words w = {.count = 0};
    testnet_path(home, t, 0, NULL);
    for (size_t i = 0; i < sizeof honest / sizeof honest[0]; i++)
        testnet_words_add(&w, "%s", honest[i]);
    add_prover_options(&w, t, "prover work");
    if (how == TESTNET_PROVER_STARVED)
        testnet_words_add(&w, STARVED);
    const int result = testnet_own_program(program, lies ? "-byz" : "") == 0
                           ? start(t, TESTNET_PROVER, program, lies ? liar : w.argv, bound)
                           : -1;
    testnet_words_free(&w);
    return result;
}

int testnet_deploy_start(struct testnet *t, bool bound)
{
    char program[NODE_PATH_BYTES];
    if (!t->has_l1)
        return 0;
    if (testnet_is_second(t))
        return testnet_chains_create(t, GIFT, bound);
    return testnet_own_program(program, "") == 0 ? start_deploy(t, program, bound) : -1;
}

int testnet_daemons_start(struct testnet *t, bool bound)
{
    if (!t->has_l1)
        return 0;
    if (testnet_committee_start(t, bound) != 0)
        return -1;
    for (uint32_t i = 0; i < testnet_count(t); i++)
        if (testnet_settle_start(t, i, bound) != 0)
            return -1;
    return t->proves && !testnet_is_second(t)
               ? testnet_prover_start(t, TESTNET_PROVER_HONEST, bound)
               : 0;
}
