#define _POSIX_C_SOURCE 200809L
#include "services/multichain/multichain.h"

#include <inttypes.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/host/file.h"
#include "common/http/client.h"
#include "common/keys/keystore.h"
#include "home/argument.h"
#include "home/home.h"
#include "home/log.h"
#include "home/notify.h"

#define TIMEOUT_MS 10000u
/* An error that lasts is logged again after this time. */
#define REPEAT_MS 300000u

#define FAIL(m, ...) node_cli_fail((m)->cli, (m)->err, __VA_ARGS__)

/* ---- options */

void multichain_init(struct multichain *m, const struct multichain_kind *kind,
                     const struct node_cli *cli, FILE *err)
{
    TD_ASSERT(cli->word_count <= MULTICHAIN_CHAINS_MAX);
    m->kind = kind;
    m->cli = cli;
    m->err = err;
    m->count = (uint32_t)cli->word_count;
    node_log_init(&m->log, &cli->config, node_log_sink_stream(err));
    snprintf(m->l1.name, sizeof m->l1.name, "L1");
}

int multichain_connect(const struct multichain *m, struct layer *at, uint32_t index)
{
    char why[160];
    const struct l1_rpc_config config = {
        .urls = &m->cli->words[index], .count = 1, .timeout_ms = TIMEOUT_MS};
    snprintf(at->name, sizeof at->name, "URL %" PRIu32, index + 1u);
    return l1_rpc_new(&at->rpc, &config, why) == TD_OK
               ? NODE_EXIT_OK
               : FAIL(m, NODE_EXIT_USAGE, "%s: %s", at->name, why);
}

/* A remote node could name a contract of its own, and with it a bridge that keeps what it gets. */
static int find_known(struct multichain *m, const char *contract)
{
    char path[NODE_PATH_BYTES];
    uint32_t local = 0;
    if (contract != NULL)
        return node_cli_address(m->cli, m->err, "--contract", contract, &m->known);
    while (local < m->count && node_http_is_loopback(m->cli->words[local]))
        local++;
    if (local == m->count)
        return NODE_EXIT_OK;
    node_cli_home_path(path, m->cli, "genesis.json");
    int code = NODE_EXIT_OK;
    if (!td_file_is_missing(path)) {
        struct node_genesis *g = malloc(sizeof *g);
        code = g == NULL ? NODE_EXIT_INTERNAL : node_home_genesis(m->cli, m->err, g);
        if (code == NODE_EXIT_OK) {
            m->known = g->contract;
            node_genesis_free(g);
        }
        free(g);
    }
    return code != NODE_EXIT_OK || !td_addr_is_zero(&m->known)
               ? code
               : FAIL(
                     m, NODE_EXIT_USAGE,
                     "a remote node is not trusted to name the chain's contract\nAdd --contract "
                     "ADDRESS, as the chain's founders publish it, or use a home with its genesis");
}

int multichain_configure(struct multichain *m, const char *l1, const char *sender,
                         const char *contract)
{
    char folder[NODE_PATH_BYTES];
    int code = NODE_EXIT_OK;
    if (l1 == NULL && node_config_count(&m->cli->config, NODE_OPT_L1_ENDPOINTS) == 0)
        return FAIL(m, NODE_EXIT_USAGE, "no node of L1 is named\nAdd --l1 URL");
    for (uint32_t i = 0; i < m->count && code == NODE_EXIT_OK; i++)
        code = multichain_connect(m, m->chains[i], i);
    if (code == NODE_EXIT_OK)
        code = node_l1_connect(m->cli, m->err, l1, &m->l1.rpc);
    /* A node's [l1] keystore belongs to its `tandem settle`. */
    if (code == NODE_EXIT_OK && sender == NULL)
        return FAIL(m, NODE_EXIT_USAGE,
                    "no account is named\nAdd --sender FILE, a keystore or a hex key");
    if (code == NODE_EXIT_OK)
        code = find_known(m, contract);
    if (code == NODE_EXIT_OK)
        code = node_l1_secret(m->cli, m->err, sender, &m->secret);
    if (code == NODE_EXIT_OK)
        m->account = node_key_account(&m->secret);
    node_cli_home_path(folder, m->cli, m->kind->command);
    return code == NODE_EXIT_OK ? node_home_folder(m->cli, m->err, folder, NULL) : code;
}

void multichain_reset(struct multichain *m)
{
    for (uint32_t i = 0; i < m->count; i++)
        layer_close(m->chains[i]);
    layer_close(&m->l1);
    td_secp_key_reset(&m->secret);
}

/* ---- layers */

/* What is signed goes on by itself.  What is not, and was planned earlier, is planned anew. */
static enum l1_need need(void *ctx, const char *key, const struct l1_head *head)
{
    const struct layer *at = ctx;
    (void)head;
    return at->wanted[0] != '\0' && strncmp(key, at->wanted, strlen(at->wanted)) == 0 ? L1_NEED_YES
                                                                                      : L1_NEED_NO;
}

static bool is_remote(const struct multichain *m, const struct layer *at)
{
    for (uint32_t i = 0; i < m->count; i++)
        if (m->chains[i] == at)
            return !node_http_is_loopback(m->cli->words[i]);
    return false;
}

int multichain_open(const struct multichain *m, struct layer *at)
{
    if (at->txmgr.sender != NULL)
        return NODE_EXIT_OK;
    const struct l1_txmgr_config config = {.cli = m->cli,
                                           .err = m->err,
                                           .role = m->kind->role,
                                           .rpc = at->rpc,
                                           .l2_chain_id = at->id,
                                           .max_cost = is_remote(m, at) ? m->remote_max_cost : 0,
                                           .secret = &m->secret,
                                           .need = need,
                                           .ctx = at};
    const int code = l1_txmgr_open(&at->txmgr, &config);
    if (code == NODE_EXIT_UNAVAILABLE)
        (void)layer_fail(at, "%s%s", l1_rpc_cause(at->rpc) == L1_CAUSE_BEHIND ? "" : "no answer: ",
                         at->txmgr.error);
    return code == NODE_EXIT_OK || code == NODE_EXIT_UNAVAILABLE
               ? NODE_EXIT_OK
               : FAIL(m, code, "%s", at->txmgr.error);
}

static bool is_behind_known_bridge(struct multichain *m, const struct td_addr *contract,
                                   uint64_t id)
{
    struct td_addr hub, enrolled;
    return layer_read(&m->l1, &m->known, abi_chain_message_hub(&hub)) &&
           layer_read(&m->l1, &hub, abi_message_hub_chains(id, &enrolled)) &&
           td_addr_eq(&enrolled, contract);
}

/* False: not known yet. */
static bool ask_identity(struct multichain *m, struct layer *chain, struct td_addr *bridge,
                         uint64_t *id)
{
    json_t *contracts = NULL, *block = NULL;
    chain->up = true;
    const bool answered = layer_ask(chain, &contracts, "tandem_l1Contracts", "[]") &&
                          layer_ask(chain, &block, "eth_getBlockByNumber", "[\"0x0\",false]");
    const bool named =
        answered &&
        session_get_fixed(chain->contract.b, TD_ADDR_BYTES, json_object_get(contracts, "chain")) &&
        session_get_fixed(chain->genesis.b, TD_HASH_BYTES, json_object_get(block, "hash"));
    json_decref(contracts);
    json_decref(block);
    chain->up = false;
    if (!named)
        return layer_fail(chain, "the node names no contract on L1");
    if (!layer_read(&m->l1, &chain->contract, abi_chain_bridge(bridge)) ||
        !layer_read(&m->l1, &chain->contract, abi_chain_chain_id(id)) || *id == 0)
        return layer_fail(chain, "its chain is not started on this L1, or not upgraded");
    return td_addr_is_zero(&m->known) || is_behind_known_bridge(m, &chain->contract, *id) ||
           layer_fail(chain, "the contract that the node names is not behind the known bridge");
}

int multichain_identify(struct multichain *m, struct layer *chain)
{
    struct td_addr bridge = {{0}};
    uint64_t id = 0;
    if (!ask_identity(m, chain, &bridge, &id))
        return NODE_EXIT_OK;
    if (!td_addr_is_zero(&m->bridge) && !td_addr_eq(&m->bridge, &bridge))
        return FAIL(m, NODE_EXIT_CONFIG,
                    "%s serves a chain behind another bridge\nSeparate deployments do not exchange "
                    "transfers: name chains of one",
                    chain->name);
    for (uint32_t i = 0; i < m->count; i++)
        if (m->chains[i]->id == id)
            return FAIL(m, NODE_EXIT_USAGE,
                        "two URLs serve chain %" PRIu64 "\nName each chain once", id);
    /* Written once, so that other threads may read both after the first identification. */
    if (td_addr_is_zero(&m->bridge)) {
        if (!layer_read(&m->l1, &bridge, abi_bridge_l2_bridge(&m->l2_bridge)))
            return NODE_EXIT_OK;
        m->bridge = bridge;
    }
    chain->id = id;
    snprintf(chain->name, sizeof chain->name, "chain %" PRIu64, id);
    return NODE_EXIT_OK;
}

/* ---- rounds */

static void log_error(const struct multichain *m, struct layer *at)
{
    const struct td_log_field fields[] = {TD_LOG_STR("layer", at->name),
                                          TD_LOG_STR("reason", at->error)};
    const bool blocked = at->error[0] != '\0';
    const uint64_t now = layer_now_ms();
    if (strcmp(at->error, at->logged) == 0 && (!blocked || now - at->logged_ms < REPEAT_MS))
        return;
    memcpy(at->logged, at->error, sizeof at->logged);
    at->logged_ms = now;
    td_log_put(&m->log, &(struct td_log_event){.level = blocked ? TD_LOG_WARN : TD_LOG_INFO,
                                               .mod = m->kind->command,
                                               .msg = blocked ? m->kind->waits : m->kind->continues,
                                               .code = blocked ? m->kind->waits_code : 0,
                                               .hint = blocked ? m->kind->waits_hint : NULL,
                                               .fields = fields,
                                               .field_count = blocked ? 2 : 1});
}

const struct layer *multichain_report(struct multichain *m)
{
    const struct layer *blocked = NULL;
    for (uint32_t i = 0; i <= m->count; i++) {
        struct layer *at = i < m->count ? m->chains[i] : &m->l1;
        if (l1_pace_stale(&at->pace, layer_now_ms()))
            (void)layer_fail(at, "no new block for ten minutes; check its endpoints");
        log_error(m, at);
        blocked = blocked == NULL && at->error[0] != '\0' ? at : blocked;
    }
    return blocked;
}

/* ---- signals */

static atomic_bool stopping;

static void on_signal(int signal)
{
    (void)signal;
    atomic_store(&stopping, true);
}

void multichain_start(const struct multichain *m)
{
    const struct sigaction action = {.sa_handler = on_signal};
    atomic_store(&stopping, false);
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
    signal(SIGPIPE, SIG_IGN);
    TD_LOG(&m->log, TD_LOG_INFO, m->kind->command, m->kind->starts,
           TD_LOG_ADDR("account", &m->account));
    node_notify_ready();
}

bool multichain_stopping(void)
{
    return atomic_load(&stopping);
}
