#define _XOPEN_SOURCE 700
#include "testnet/network/make.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/host/file.h"
#include "base/host/secret.h"
#include "common/exit_codes.h"
#include "common/fault/fault.h"
#include "home/home.h"
#include "l1/deploy/governance.h"
#include "testnet/faults/links.h"
#include "testnet/network/genesis.h"
#include "testnet/services/chains.h"
#include "testnet/services/committee.h"
#include "testnet/services/filler.h"
#include "testnet/services/services.h"
#include "testnet/services/signers.h"

/* So that a development network goes on where a laptop's disk is nearly full. */
#define MIN_FREE_BYTES (256u << 20)

/* While a large network starts, its nodes make tens of thousands of handshakes on one machine.
 * Peers may then also be silent for twice as long. */
#define LARGE_HANDSHAKE_S 60u

#define PAYER_OPTIONS "envelope_payer = \"" TESTNET_PAYER_FILE "\"\nenvelopes_per_minute = 0\n"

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

static struct node_cli *signer_home_of(const struct testnet *t, const struct node_cli *cli,
                                       uint32_t node)
{
    struct node_cli *home = home_of(t, cli, node);
    testnet_path(home->home, t, node, TESTNET_SIGNER_HOME);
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
                          const struct td_secp *secp, struct bft_validator *out, uint32_t node)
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
    out->stake = t->stakes[node] > 0 ? t->stakes[node] : 1u;
    if (!t->has_l1)
        return NODE_EXIT_OK;
    node_cli_home_path(path, home, "l1");
    code = node_home_folder(home, err, path, NULL);
    node_cli_home_path(path, home, "l1/key.json");
    return code == NODE_EXIT_OK ? make_key(home, err, secp, &password, path, &pub) : code;
}

static int begin_signatures(const struct node_cli *home, FILE *err)
{
    char path[NODE_PATH_BYTES];
    const struct td_bytes nothing = td_bytes_of_text("");
    node_cli_home_path(path, home, "fault");
    const int code = node_home_folder(home, err, path, NULL);
    node_cli_home_path(path, home, "fault/" NODE_FAULT_SIGNED);
    return code != NODE_EXIT_OK || td_file_replace(path, 0600, &nothing, 1) == 0
               ? code
               : node_cli_fail(home, err, NODE_EXIT_CANT_CREATE, "%s: %s", path, strerror(errno));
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
    if (code == NODE_EXIT_OK && t->is_audited)
        code = begin_signatures(home, err);
    if (code == NODE_EXIT_OK)
        code = node_home_transport_new(home, err, &made);
    if (code == NODE_EXIT_OK)
        code = node_home_transport(home, err, secret);
    if (code != NODE_EXIT_OK)
        return code;
    node_transport_public(out->transport, secret);
    td_secret_wipe(secret, sizeof secret);
    snprintf(out->name, sizeof out->name, "n%" PRIu32, node);
    /* No hint where links have faults, since every way to a node leads through them, nor where the
     * ports may be another network's next time. */
    if (!t->faults && !t->free_ports) {
        snprintf(out->host, sizeof out->host, "127.0.0.1");
        out->port = testnet_p2p_port(t, node);
    }
    return node < testnet_keyed(t) ? make_validator(t, home, err, secp, &out->member, node)
                                   : NODE_EXIT_OK;
}

/* ---- genesis and guards */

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

static int make_signer(const struct testnet *t, const struct node_cli *cli, FILE *err,
                       const struct td_addr *validator, const struct td_hash *genesis,
                       uint32_t node)
{
    struct node_cli *home = signer_home_of(t, cli, node);
    struct store_error why;
    char path[NODE_PATH_BYTES];
    bool made;
    node_cli_home_path(path, home, "keys");
    int code = node_home_folder(home, err, path, NULL);
    if (code == NODE_EXIT_OK)
        code = node_home_transport_new(home, err, &made);
    if (code == NODE_EXIT_OK && testnet_signer_furnish(t, node) != 0)
        code =
            node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE, "%s: %s", home->home, strerror(errno));
    node_cli_home_path(path, home, "guard.db");
    if (code == NODE_EXIT_OK && node_home_guard_new(path, validator, genesis, &why) != TD_OK)
        code = node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE, "%s: %s", path, why.text);
    home_free(home);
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
        if (code == NODE_EXIT_OK && testnet_has_signer(t, i))
            code = make_signer(t, cli, err, &validators[i].member.addr, &g->genesis_hash, i);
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
    fprintf(f, "explorer = \"" LOOPBACK_URL "%u/#\"\n", (unsigned)testnet_ops_port(t, 0));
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
    if (t->has_filler)
        fprintf(f, "fillers = [\"" LOOPBACK_URL "%u\"]\n", (unsigned)testnet_filler_port(t));
}

static void print_config(FILE *f, const struct testnet *t, const char (*ids)[65], uint32_t node,
                         const char *signer_id)
{
    char url[TESTNET_URL_BYTES];
    fprintf(f,
            "# Written by each `tandem testnet up`.\n"
            "[node]\nname = \"n%" PRIu32 "\"\nrole = \"%s\"\n%s\n[p2p]\nlisten = \"127.0.0.1:%u\"\n"
            "peers = [",
            node, node < testnet_keyed(t) ? "validator" : "follower",
            testnet_is_large(t) ? "admission_threads = 1\nexecution_threads = 1\n" : "",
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
    fputs("]\n", f);
    if (testnet_is_large(t))
        fprintf(f, "max_peers = %u\nhandshake_timeout = \"%us\"\n", 2u * TESTNET_NODES_MAX,
                LARGE_HANDSHAKE_S);
    fprintf(f,
            "\n[rpc]\nhttp = \"127.0.0.1:%u\"\n"
            "ws = \"127.0.0.1:%u\"\nnamespaces = [\"eth\", \"net\", \"web3\", \"tandem\", "
            "\"txpool\", \"debug\", \"trace\", \"ots\", \"erigon\"]\n"
            "js_tracers = true\nrate_per_ip = 0\n"
            "%s%s\n[ops]\nlisten = \"127.0.0.1:%u\"\n%s\n"
            "[storage]\nmin_free_bytes = %u\n%s%s\n[prover]\nmode = \"%s\"\n",
            (unsigned)testnet_http_port(t, node), (unsigned)testnet_ws_port(t, node),
            testnet_is_large(t) ? "threads = 2\n" : "",
            node == 0 && testnet_has_payer(t) ? PAYER_OPTIONS : "",
            (unsigned)testnet_ops_port(t, node), node == 0 ? "traces = true\n" : "", MIN_FREE_BYTES,
            node == 0 && t->profile != NODE_PROFILE_SINGLE ? "address_index = true\n" : "",
            node == 0 && t->is_audited && testnet_is_second(t) ? "archive = true\n" : "",
            t->proves && node == 0 ? t->prover_mode : "off");
    if (t->proves &&
        node == 0) /* the only prover waits for nobody, and catches up in long strides */
        fputs("takeover_after = \"0s\"\nbatch_blocks = 600\n", f);
    if (t->mem_limit != 0)
        fprintf(f, "mem_limit = %" PRIu64 "\n", t->mem_limit);
    if (t->queue != NULL && node == 0)
        fprintf(f, "queue = \"%s\"\n", t->queue);
    if (t->upgrades || testnet_raises(t))
        fprintf(f, "\n[upgrade]\nversion = %" PRIu32 "\n", t->protocol);
    print_portal(f, t);
    testnet_committee_print(f, t);
    if (t->faults)
        fprintf(f, "\n[fault]\nenabled = true\n");
    if (node < testnet_keyed(t))
        fprintf(f, "\n[signer]\npassword_file = \"password\"\n");
    if (testnet_has_signer(t, node))
        fprintf(f, "remote = \"%s@127.0.0.1:%u\"\n", signer_id,
                (unsigned)testnet_signer_port(t, node));
    if (t->has_l1) {
        testnet_l1_url(url, t);
        if (testnet_has_gateway(t))
            snprintf(url, sizeof url, "http://127.0.0.1:%u",
                     (unsigned)testnet_gateway_port(t, node));
        /* On a busy CI runner, daemons that step in early would only repeat each other's calls. */
        fprintf(f, "\n[l1]\nendpoints = [\"%s\"]\nresubmit_after = \"%s\"\n", url,
                t->mock && !t->faults ? "15s" : "5s");
        if (testnet_l1_is(t, TESTNET_GETH))
            fprintf(f, "beacon = [\"http://127.0.0.1:%u\"]\n",
                    (unsigned)testnet_l1_control_port(t));
        if (t->mock) /* a blob takes its sender and L1 seconds */
            fputs("data = \"calldata\"\n", f);
        if (t->lag_blocks != 0)
            fprintf(f, "max_lag_blocks = %" PRIu32 "\n", t->lag_blocks);
    }
    if (t->has_l1 && node < testnet_keyed(t))
        fprintf(f, "keystore = \"l1/key.json\"\n");
}

/* Frees the home. */
static int read_transport_id(char out[65], struct node_cli *home, FILE *err)
{
    uint8_t secret[32], public[32];
    const int code = node_home_transport(home, err, secret);
    home_free(home);
    node_transport_public(public, secret);
    td_secret_wipe(secret, sizeof secret);
    TD_ASSERT(td_hex_encode(out, 65, TD_HEX_BARE, public, sizeof public) == TD_OK);
    return code;
}

static int write_config(const struct testnet *t, const struct node_cli *cli, FILE *err,
                        const char (*ids)[65], uint32_t node)
{
    char path[NODE_PATH_BYTES], signer_id[65] = "";
    if (testnet_has_signer(t, node)) {
        const int code = read_transport_id(signer_id, signer_home_of(t, cli, node), err);
        if (code != NODE_EXIT_OK)
            return code;
        if (testnet_signer_configure(t, node, ids[node]) != 0)
            return node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE,
                                 "%s/n%" PRIu32 "/" TESTNET_SIGNER_HOME ": %s", t->dir, node,
                                 strerror(errno));
    }
    testnet_path(path, t, node, "tandem.toml");
    FILE *f = fopen(path, "we");
    bool good = f != NULL;
    if (good) {
        print_config(f, t, ids, node, signer_id);
        good = !ferror(f);
    }
    if (f != NULL && fclose(f) != 0)
        good = false;
    return good ? NODE_EXIT_OK
                : node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE, "%s: %s", path, strerror(errno));
}

int testnet_read_genesis(struct testnet *t, const struct node_cli *cli, FILE *err)
{
    struct node_genesis *g;
    const int code = read_genesis(t, cli, err, &g);
    if (code != NODE_EXIT_OK)
        return code;
    t->upgrades = g->version == 1;
    t->contract = g->contract;
    t->chain_id = g->chain_id;
    t->l1_chain_id = g->l1_chain_id;
    (void)node_l1_genesis_ether(&t->backing, g); /* `l1 deploy` refuses a sum that overflows */
    node_genesis_free(g);
    free(g);
    return NODE_EXIT_OK;
}

int testnet_configure(struct testnet *t, const struct node_cli *cli, FILE *err)
{
    char ids[TESTNET_NODES_MAX][65];
    int code = testnet_read_genesis(t, cli, err);
    for (uint32_t i = 0; i < testnet_count(t) && code == NODE_EXIT_OK; i++)
        code = read_transport_id(ids[i], home_of(t, cli, i), err);
    for (uint32_t i = 0; i < testnet_count(t) && code == NODE_EXIT_OK; i++)
        code = write_config(t, cli, err, (const char(*)[65])ids, i);
    return code;
}

int testnet_make(struct testnet *t, const struct node_cli *cli, FILE *err)
{
    struct node_genesis_validator *nodes = calloc(testnet_count(t), sizeof *nodes);
    struct td_secp *secp = td_secp_new();
    struct td_addr contract = {{0}};
    int code = NODE_EXIT_OK;
    TD_ASSERT(nodes != NULL && secp != NULL);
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
    if (code == NODE_EXIT_OK)
        code = testnet_write_genesis(t, cli, err, nodes, &contract);
    if (code == NODE_EXIT_OK)
        code = make_guards(t, cli, err, nodes);
    if (code == NODE_EXIT_OK)
        code = testnet_configure(t, cli, err);
    td_secp_free(secp);
    free(nodes);
    return code;
}
