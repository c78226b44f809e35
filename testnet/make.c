#define _XOPEN_SOURCE 700 /* nftw */
#include "testnet/make.h"

#include <errno.h>
#include <ftw.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/host/clock.h"
#include "base/host/file.h"
#include "base/host/secret.h"
#include "common/exit_codes.h"
#include "home/home.h"
#include "l1/deploy/governance.h"
#include "testnet/accounts.h"
#include "testnet/chains.h"
#include "testnet/committee.h"
#include "testnet/links.h"
#include "testnet/predeploys.h"
#include "testnet/services.h"

#define REMOVE_FILES 16 /* open at once while a tree is walked */

/* So that a development network goes on where a laptop's disk is nearly full. */
#define MIN_FREE_BYTES (256u << 20)

#define PAYER_FILE "keys/payer.key"
#define PAYER_OPTIONS "envelope_payer = \"" PAYER_FILE "\"\nenvelopes_per_minute = 0\n"
/* Envelope keys count from the epoch after their registration. */
#define PAYER_EPOCH_BLOCKS 120u

/* A home that home/home.h can write to, without a command line behind it. */
static struct node_cli *home_of(const struct testnet *t, const struct node_cli *cli, uint32_t node)
{
    struct node_cli *home = calloc(1, sizeof *home);
    TD_ASSERT(home != NULL);
    home->spec = cli->spec;
    testnet_path(home->home, t, node, NULL);
    node_config_init(&home->config);
    home->loaded = true;
    return home;
}

static void home_free(struct node_cli *home)
{
    node_cli_free(home);
    free(home);
}

/* ---- keys */

static int write_password(const struct node_cli *home, FILE *err, struct node_password *out)
{
    uint8_t random[16];
    char path[NODE_PATH_BYTES];
    struct node_keystore_error why;
    td_secret_random(random, sizeof random);
    TD_ASSERT(td_hex_encode(out->text, sizeof out->text, TD_HEX_BARE, random, sizeof random) ==
              TD_OK);
    out->len = 2u * sizeof random;
    node_cli_home_path(path, home, "password");
    return node_keystore_write(path, out->text, out->len, &why) == TD_OK
               ? NODE_EXIT_OK
               : node_cli_fail(home, err, NODE_EXIT_CANT_CREATE, "%s: %s", path, why.text);
}

/* A new key in a keystore at `path`. */
static int make_key(const struct node_cli *home, FILE *err, const struct td_secp *secp,
                    const struct node_password *password, const char *path, struct td_secp_pub *pub)
{
    struct td_secp_key key;
    struct td_addr addr;
    struct node_keystore_error why;
    char json[NODE_KEYSTORE_BYTES_MAX];
    size_t len = 0;
    int code = NODE_EXIT_OK;
    td_secp_key_new(secp, &key);
    td_secp_key_pub(secp, pub, &key);
    td_secp_pub_addr(secp, &addr, pub);
    if (node_keystore_encode(json, &len, key.secret, &addr,
                             td_bytes_of(password->text, password->len),
                             NODE_SCRYPT_LOG_N_LIGHT) != TD_OK)
        code = node_cli_fail(home, err, NODE_EXIT_IO, "no memory to encrypt a key");
    td_secp_key_reset(&key);
    if (code == NODE_EXIT_OK && node_keystore_write(path, json, len, &why) != TD_OK)
        code = node_cli_fail(home, err, NODE_EXIT_CANT_CREATE, "%s: %s", path, why.text);
    return code;
}

/* Two keys: what a validator signs with, and an account on L1, if there is any. */
static int make_validator(const struct testnet *t, const struct node_cli *home, FILE *err,
                          const struct td_secp *secp, struct bft_validator *out)
{
    struct td_secp_pub pub;
    struct node_password password;
    char path[NODE_PATH_BYTES];
    int code = write_password(home, err, &password);
    node_home_key_path(path, home, "validator");
    if (code == NODE_EXIT_OK)
        code = make_key(home, err, secp, &password, path, &pub);
    if (code != NODE_EXIT_OK)
        return code;
    td_secp_pub_encode(secp, &out->key, &pub);
    td_secp_pub_addr(secp, &out->addr, &pub);
    out->stake = t->founder_stake > 0 ? t->founder_stake : 1u;
    if (!t->has_l1)
        return NODE_EXIT_OK;
    node_cli_home_path(path, home, "l1");
    code = node_home_folder(home, err, path, NULL);
    node_cli_home_path(path, home, "l1/key.json");
    return code == NODE_EXIT_OK ? make_key(home, err, secp, &password, path, &pub) : code;
}

static int make_node(const struct testnet *t, const struct node_cli *home, FILE *err,
                     const struct td_secp *secp, struct node_genesis_validator *out, uint32_t node)
{
    static const char *const folders[] = {"keys", "data", "logs"};
    char path[NODE_PATH_BYTES];
    uint8_t secret[32];
    bool made;
    int code = NODE_EXIT_OK;
    for (size_t i = 0; i < 3 && code == NODE_EXIT_OK; i++) {
        node_cli_home_path(path, home, folders[i]);
        code = node_home_folder(home, err, path, NULL);
    }
    if (code == NODE_EXIT_OK)
        code = node_home_transport_new(home, err, &made);
    if (code == NODE_EXIT_OK)
        code = node_home_transport(home, err, secret);
    if (code != NODE_EXIT_OK)
        return code;
    node_transport_public(out->transport, secret);
    td_secret_wipe(secret, sizeof secret);
    snprintf(out->name, sizeof out->name, "n%" PRIu32, node);
    /* No hint where links have faults: every way to a node leads through them. */
    if (!t->faults) {
        snprintf(out->host, sizeof out->host, "127.0.0.1");
        out->port = testnet_p2p_port(t, node);
    }
    return node < testnet_keyed(t) ? make_validator(t, home, err, secp, &out->member)
                                   : NODE_EXIT_OK;
}

bool testnet_has_payer(const struct testnet *t)
{
    return t->raises && t->validators > 1 && !testnet_is_second(t); /* whose genesis has no ether */
}

/* The account of n0's path /encrypted, as rich as the development accounts. */
static int make_payer(const struct testnet *t, const struct node_cli *cli, FILE *err,
                      struct node_genesis *g)
{
    char path[NODE_PATH_BYTES];
    uint8_t secret[32];
    struct node_keystore_error why;
    testnet_path(path, t, 0, PAYER_FILE);
    if (node_home_hex_key_new(path, secret, &why) != TD_OK)
        return node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE, "%s: %s", path, why.text);
    g->accounts[g->account_count] = g->accounts[0];
    TD_ASSERT(node_key_address(&g->accounts[g->account_count++].addr, NULL, secret));
    td_secret_wipe(secret, sizeof secret);
    return NODE_EXIT_OK;
}

/* ---- genesis and guards */

/* Batches as L1 and one prover take them: the leader ends the first one as soon as it may
 * (node/shell/building.c), so that something is proven soon; later ones take five minutes, which is
 * what proving them takes. */
static void settle_genesis(struct node_genesis *g, const struct testnet *t,
                           const struct td_addr *contract)
{
    g->l1_chain_id = t->l1_chain_id;
    g->contract = *contract;
    g->epoch_length = 600;
    g->batch_blocks_min = 30;
    g->batch_blocks_max = t->batch_blocks != 0 ? t->batch_blocks : 300;
    g->batch_ms_max = 300000;
}

static void fill_genesis(struct node_genesis *g, const struct testnet *t,
                         const struct node_genesis_validator *validators,
                         struct node_genesis_account *accounts,
                         const struct testnet_predeploys *predeploys, const struct td_secp *secp)
{
    struct td_clock clock = td_clock_system();
    struct td_wei balance = {{UINT64_C(10000000000000000000), 0, 0, 0}};
    TD_ASSERT(td_wei_mul_u64(&balance, &balance, 1000, 0) == TD_OK); /* 10,000 ETH */
    node_genesis_defaults(g);
    snprintf(g->name, sizeof g->name, "testnet");
    g->development = true;
    g->timestamp_ms = td_clock_wall_ms(&clock);
    g->block_interval_ms = t->interval_ms;
    if (t->gas_limit != 0) {
        /* The base fee's other targets keep their proportion to it. */
        g->native_target = g->native_target * t->gas_limit / g->params.gas_limit;
        g->data_target = g->data_target * t->gas_limit / g->params.gas_limit;
        g->params.gas_limit = t->gas_limit;
    }
    g->validator_count = t->validators;
    for (uint32_t i = 0; i < t->validators; i++)
        g->validators[i] = validators[i];
    for (uint32_t i = 0; i < TESTNET_DEV_ACCOUNTS; i++) {
        struct td_secp_key key;
        memset(&accounts[i], 0, sizeof accounts[i]);
        testnet_dev_key(secp, &key, &accounts[i].addr, i);
        memcpy(accounts[i].balance.w, balance.limb, sizeof accounts[i].balance.w);
    }
    memcpy(accounts + TESTNET_DEV_ACCOUNTS, predeploys->accounts,
           predeploys->count * sizeof *accounts);
    g->accounts = accounts;
    g->account_count = TESTNET_DEV_ACCOUNTS + predeploys->count;
}

static int write_genesis(const struct testnet *t, const struct node_cli *cli, FILE *err,
                         const struct node_genesis *g)
{
    char *text = NULL, path[NODE_PATH_BYTES];
    size_t len = 0;
    int code = NODE_EXIT_OK;
    FILE *f = open_memstream(&text, &len);
    TD_ASSERT(f != NULL);
    int failed = node_genesis_write(g, f);
    TD_ASSERT(fclose(f) == 0 && failed == 0); /* memory only */
    for (uint32_t i = 0; i < testnet_count(t) && code == NODE_EXIT_OK; i++) {
        testnet_path(path, t, i, "genesis.json");
        if (node_home_write(path, text, len, 0644) != TD_OK)
            code = node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE, "%s: %s", path, strerror(errno));
    }
    free(text);
    return code;
}

/* As nodes will read it.  After NODE_EXIT_OK the caller frees *out and what it holds. */
static int read_genesis(const struct testnet *t, const struct node_cli *cli, FILE *err,
                        struct node_genesis **out)
{
    struct node_cli *home = home_of(t, cli, 0);
    *out = calloc(1, sizeof **out);
    TD_ASSERT(*out != NULL);
    int code = node_home_genesis(home, err, *out);
    home_free(home);
    if (code != NODE_EXIT_OK)
        free(*out);
    return code;
}

static int make_guards(const struct testnet *t, const struct node_cli *cli, FILE *err,
                       const struct node_genesis_validator *validators)
{
    struct node_genesis *g;
    struct store_error why;
    char path[NODE_PATH_BYTES];
    int code = read_genesis(t, cli, err, &g);
    if (code != NODE_EXIT_OK)
        return code;
    for (uint32_t i = 0; i < testnet_keyed(t) && code == NODE_EXIT_OK; i++) {
        testnet_path(path, t, i, "guard.db");
        if (node_home_guard_new(path, &validators[i].member.addr, &g->genesis_hash, &why) != TD_OK)
            code = node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE, "%s: %s", path, why.text);
    }
    node_genesis_free(g);
    free(g);
    return code;
}

/* ---- tandem.toml */

/* Users' defaults, except where one machine runs everything: all clients and load generators share
 * one address, and all nodes one disk. */
#define LOOPBACK_URL "http://127.0.0.1:"

static void print_portal(FILE *f, const struct testnet *t)
{
    char url[TESTNET_URL_BYTES], token[TD_ADDR_TEXT_BYTES];
    struct node_l1_addresses at;
    fputs("\n[portal]\nenabled = true\n", f);
    if (!t->has_l1 || td_addr_is_zero(&t->deployer))
        return;
    testnet_contracts(&at, t);
    td_addr_print(token, &at.test_token);
    fprintf(f, "tokens = [\"%s\"]\n", token);
    testnet_l1_url(url, t);
    /* Any website can read these settings, and a provider's URL may hold an API key. */
    if (strncmp(url, LOOPBACK_URL, sizeof LOOPBACK_URL - 1u) == 0)
        fprintf(f, "l1_rpc = \"%s\"\n", url);
    if (testnet_chains_other_port(t) != 0)
        fprintf(f, "destinations = [\"" LOOPBACK_URL "%" PRIu32 "\"]\n",
                testnet_chains_other_port(t));
}

#define FEE_CAP_OPTION "tx_fee_cap_gwei = " NODE_TX_FEE_CAP_NEW_GWEI "\n"

/* A new home does; one whose file at `path` is without it goes on taking any fee. */
static bool gets_fee_cap(const char *path)
{
    size_t len;
    char *before = (char *)td_file_read(path, NODE_TOML_BYTES_MAX, &len);
    const bool gets = before == NULL || strstr(before, "\n" FEE_CAP_OPTION) != NULL;
    free(before);
    return gets;
}

static void print_config(FILE *f, const struct testnet *t, const char (*ids)[65], uint32_t node,
                         bool fee_cap)
{
    char url[TESTNET_URL_BYTES];
    fprintf(f,
            "# Written by each `tandem testnet up`.\n"
            "[node]\nname = \"n%" PRIu32 "\"\nrole = \"%s\"\n\n[p2p]\nlisten = \"127.0.0.1:%u\"\n"
            "peers = [",
            node, node < testnet_keyed(t) ? "validator" : "follower",
            (unsigned)testnet_p2p_port(t, node));
    for (uint32_t i = 0, shown = 0; i < testnet_keyed(t); i++) {
        char host[16] = "127.0.0.1";
        if (i == node)
            continue;
        if (t->faults)
            testnet_link_host(host, node, i);
        fprintf(f, "%s\"%s@%s:%u\"", shown++ == 0 ? "" : ", ", ids[i], host,
                (unsigned)testnet_p2p_port(t, i));
    }
    fprintf(f,
            "]\n\n[rpc]\nhttp = \"127.0.0.1:%u\"\n"
            "ws = \"127.0.0.1:%u\"\nnamespaces = [\"eth\", \"net\", \"web3\", \"tandem\", "
            "\"txpool\", \"debug\", \"trace\", \"ots\", \"erigon\"]\n"
            "js_tracers = true\nrate_per_ip = 0\n"
            "%s%s\n[ops]\nlisten = \"127.0.0.1:%u\"\n%s\n"
            "[storage]\nmin_free_bytes = %u\n%s\n[prover]\nmode = \"%s\"\n",
            (unsigned)testnet_http_port(t, node), (unsigned)testnet_ws_port(t, node),
            fee_cap ? FEE_CAP_OPTION : "", node == 0 && testnet_has_payer(t) ? PAYER_OPTIONS : "",
            (unsigned)testnet_ops_port(t, node), node == 0 ? "traces = true\n" : "", MIN_FREE_BYTES,
            node == 0 && t->profile != NODE_PROFILE_SINGLE ? "address_index = true\n" : "",
            t->proves && node == 0 ? t->prover_mode : "off");
    if (t->proves &&
        node == 0) /* the only prover waits for nobody, and catches up in long strides */
        fputs("takeover_after = \"0s\"\nbatch_blocks = 600\n", f);
    if (t->mem_limit != 0)
        fprintf(f, "mem_limit = %" PRIu64 "\n", t->mem_limit);
    if (t->queue != NULL && node == 0)
        fprintf(f, "queue = \"%s\"\n", t->queue);
    if (t->upgrades || t->raises)
        fprintf(f, "\n[upgrade]\nversion = %u\n", t->raises ? EXEC_VERSION_MAX : 2u);
    print_portal(f, t);
    testnet_committee_print(f, t);
    if (t->faults)
        fprintf(f, "\n[fault]\nenabled = true\n");
    if (node < testnet_keyed(t))
        fprintf(f, "\n[signer]\npassword_file = \"password\"\n");
    if (t->has_l1) {
        testnet_l1_url(url, t);
        if (testnet_has_gateway(t))
            snprintf(url, sizeof url, "http://127.0.0.1:%u",
                     (unsigned)testnet_gateway_port(t, node));
        fprintf(f, "\n[l1]\nendpoints = [\"%s\"]\nresubmit_after = \"5s\"\n", url);
        if (testnet_l1_is(t, TESTNET_GETH))
            fprintf(f, "beacon = [\"http://127.0.0.1:%u\"]\n",
                    (unsigned)testnet_l1_control_port(t));
        if (t->lag_blocks != 0)
            fprintf(f, "max_lag_blocks = %" PRIu32 "\n", t->lag_blocks);
    }
    if (t->has_l1 && node < testnet_keyed(t))
        fprintf(f, "keystore = \"l1/key.json\"\n");
}

static int write_config(const struct testnet *t, const struct node_cli *cli, FILE *err,
                        const char (*ids)[65], uint32_t node)
{
    char path[NODE_PATH_BYTES];
    testnet_path(path, t, node, "tandem.toml");
    const bool fee_cap = gets_fee_cap(path);
    FILE *f = fopen(path, "we");
    bool good = f != NULL;
    if (good) {
        print_config(f, t, ids, node, fee_cap);
        good = !ferror(f);
    }
    if (f != NULL && fclose(f) != 0)
        good = false;
    return good ? NODE_EXIT_OK
                : node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE, "%s: %s", path, strerror(errno));
}

int testnet_configure(struct testnet *t, const struct node_cli *cli, FILE *err)
{
    char ids[TESTNET_NODES_MAX][65];
    uint8_t secret[32], public[32];
    struct node_genesis *g;
    int code = read_genesis(t, cli, err, &g);
    if (code != NODE_EXIT_OK)
        return code;
    t->upgrades = g->version == 1;
    t->contract = g->contract;
    t->chain_id = g->chain_id;
    (void)node_l1_genesis_ether(&t->backing, g); /* `l1 deploy` refuses a sum that overflows */
    node_genesis_free(g);
    free(g);
    for (uint32_t i = 0; i < testnet_count(t) && code == NODE_EXIT_OK; i++) {
        struct node_cli *home = home_of(t, cli, i);
        code = node_home_transport(home, err, secret);
        home_free(home);
        node_transport_public(public, secret);
        td_secret_wipe(secret, sizeof secret);
        TD_ASSERT(td_hex_encode(ids[i], sizeof ids[i], TD_HEX_BARE, public, sizeof public) ==
                  TD_OK);
    }
    for (uint32_t i = 0; i < testnet_count(t) && code == NODE_EXIT_OK; i++)
        code = write_config(t, cli, err, (const char(*)[65])ids, i);
    return code;
}

int testnet_make(struct testnet *t, const struct node_cli *cli, FILE *err)
{
    struct node_genesis_validator *nodes = calloc(testnet_count(t), sizeof *nodes);
    struct node_genesis *g = calloc(1, sizeof *g);
    struct node_genesis_account accounts[TESTNET_DEV_ACCOUNTS + TESTNET_PREDEPLOYS_MAX + 2u];
    struct testnet_predeploys *predeploys = malloc(sizeof *predeploys);
    struct td_secp *secp = td_secp_new();
    struct td_addr contract;
    TD_ASSERT(nodes != NULL && g != NULL && secp != NULL && predeploys != NULL);
    int code = testnet_predeploys_read(predeploys, cli, err);
    for (uint32_t i = 0; i < testnet_count(t) && code == NODE_EXIT_OK; i++) {
        struct node_cli *home = home_of(t, cli, i);
        code = make_node(t, home, err, secp, &nodes[i], i);
        home_free(home);
    }
    if (code == NODE_EXIT_OK && t->has_l1) {
        struct node_cli *home = home_of(t, cli, 0); /* opening --l1-key reads options */
        code = testnet_services_make(t, home, err, t->l1_key, secp, &contract);
        home_free(home);
    }
    if (code == NODE_EXIT_OK) {
        fill_genesis(g, t, nodes, accounts, predeploys, secp);
        if (t->has_l1)
            settle_genesis(g, t, &contract);
        testnet_chains_genesis(g, t);
        node_profile_apply(g, t->profile);
        g->ordering = t->ordering;
        if (t->epoch_length != 0)
            g->epoch_length = t->epoch_length;
        else if (testnet_has_payer(t) && t->interval_ms > 0)
            g->epoch_length = PAYER_EPOCH_BLOCKS;
        if (testnet_has_payer(t))
            code = make_payer(t, cli, err, g);
    }
    if (code == NODE_EXIT_OK)
        code = write_genesis(t, cli, err, g);
    if (code == NODE_EXIT_OK)
        code = make_guards(t, cli, err, nodes);
    if (code == NODE_EXIT_OK)
        code = testnet_configure(t, cli, err);
    td_secp_free(secp);
    free(predeploys);
    free(nodes);
    free(g);
    return code;
}

/* ---- removal */

static int remove_one(const char *path, const struct stat *st, int kind, struct FTW *at)
{
    (void)st;
    (void)kind;
    (void)at;
    return remove(path);
}

int testnet_remove(const struct testnet *t, const struct node_cli *cli, FILE *err)
{
    char path[NODE_PATH_BYTES];
    for (uint32_t i = 0; i <= TESTNET_NODES_MAX + 1u; i++) {
        if (i < TESTNET_NODES_MAX)
            testnet_path(path, t, i, NULL);
        else
            snprintf(path, sizeof path, "%.4000s/%s", t->dir,
                     i == TESTNET_NODES_MAX ? "l1" : "chain2");
        if (nftw(path, remove_one, REMOVE_FILES, FTW_DEPTH | FTW_PHYS) != 0 && errno != ENOENT)
            return node_cli_fail(cli, err, NODE_EXIT_IO, "cannot remove %s: %s", path,
                                 strerror(errno));
    }
    static const char *const files[] = {"faults.json", "links.log", "testnet.json"};
    for (size_t i = 0; i < 3; i++) {
        int len = snprintf(path, sizeof path, "%s/%s", t->dir, files[i]);
        TD_ASSERT(len > 0 && (size_t)len < sizeof path);
        if (unlink(path) != 0 && errno != ENOENT)
            return node_cli_fail(cli, err, NODE_EXIT_IO, "cannot remove %s: %s", path,
                                 strerror(errno));
    }
    return NODE_EXIT_OK;
}
