/* The relayer's options, its layers, and its loop. */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/host/list.h"
#include "base/host/secret.h"
#include "common/keys/keystore.h"
#include "home/argument.h"
#include "home/home.h"
#include "home/log.h"
#include "home/notify.h"
#include "services/relayer/relayer_internal.h"

#define TIMEOUT_MS 10000u
#define MAX_GAS_DEFAULT 2000000u
#define MAX_GAS_MIN 300000u
#define MAX_GAS_MAX (1u << 24)
#define MAX_FEE_DEFAULT "0.05ether"
/* Between rounds while deliveries are under way; otherwise a block of L1, within bounds. */
#define HURRY_NS 250000000L
#define PAUSE_MAX_S 12u
/* Trouble that lasts is logged again after this time. */
#define REPEAT_MS 300000u

#define FAIL(r, ...) node_cli_fail((r)->cli, (r)->err, __VA_ARGS__)

static volatile sig_atomic_t stopping;

static void on_signal(int signal)
{
    (void)signal;
    stopping = 1;
}

/* ---- options */

static int read_tokens(struct relayer *r, const char *list)
{
    char word[2u * TD_ADDR_TEXT_BYTES];
    for (; td_list_next(word, sizeof word, &list, TD_LIST_WORDS); r->token_count++) {
        if (r->token_count == RELAYER_TOKENS_MAX)
            return FAIL(r, NODE_EXIT_USAGE, "--tokens: at most %u", RELAYER_TOKENS_MAX);
        const int code =
            strcmp(word, "ether") == 0
                ? NODE_EXIT_OK
                : node_cli_address(r->cli, r->err, "--tokens", word, &r->tokens[r->token_count]);
        if (code != NODE_EXIT_OK)
            return code;
    }
    /* An empty filter would stand for all tokens. */
    return list == NULL || r->token_count > 0 ? NODE_EXIT_OK
                                              : FAIL(r, NODE_EXIT_USAGE, "--tokens: none is named");
}

static int connect_all(struct relayer *r, const char *l1)
{
    char why[160];
    if (l1 == NULL && node_config_count(&r->cli->config, NODE_OPT_L1_ENDPOINTS) == 0)
        return FAIL(r, NODE_EXIT_USAGE, "no node of L1 is named\nAdd --l1 URL");
    snprintf(r->l1.name, sizeof r->l1.name, "L1");
    for (; r->count < r->cli->word_count; r->count++) {
        struct relayer_chain *chain = &r->chains[r->count];
        const char *url = r->cli->words[r->count];
        const struct l1_rpc_config config = {.urls = &url, .count = 1, .timeout_ms = TIMEOUT_MS};
        snprintf(chain->at.name, sizeof chain->at.name, "URL %" PRIu32, r->count + 1u);
        chain->barrier = UINT64_MAX;
        if (l1_rpc_new(&chain->at.rpc, &config, why) != TD_OK)
            return FAIL(r, NODE_EXIT_USAGE, "%s: %s", chain->at.name, why);
    }
    return node_l1_connect(r->cli, r->err, l1, &r->l1.rpc);
}

static int configure(struct relayer *r, const struct node_relayer_options *o)
{
    char folder[NODE_PATH_BYTES];
    r->max_gas = MAX_GAS_DEFAULT;
    if (o->max_gas != NULL && !node_cli_number(&r->max_gas, o->max_gas, MAX_GAS_MIN, MAX_GAS_MAX))
        return FAIL(r, NODE_EXIT_USAGE, "--max-gas: %u to %u", MAX_GAS_MIN, MAX_GAS_MAX);
    int code = node_cli_amount(r->cli, r->err, "--max-fee",
                               o->max_fee != NULL ? o->max_fee : MAX_FEE_DEFAULT, &r->max_fee);
    if (code == NODE_EXIT_OK)
        code = read_tokens(r, o->tokens);
    if (code == NODE_EXIT_OK)
        code = connect_all(r, o->l1);
    /* A node's [l1] keystore belongs to its `tandem settle`. */
    if (code == NODE_EXIT_OK && o->sender == NULL)
        return FAIL(r, NODE_EXIT_USAGE,
                    "no account is named\nAdd --sender FILE, a keystore or a hex key");
    if (code == NODE_EXIT_OK)
        code = node_l1_secret(r->cli, r->err, o->sender, r->secret);
    if (code == NODE_EXIT_OK && !node_key_address(&r->account, NULL, r->secret))
        return FAIL(r, NODE_EXIT_CONFIG, "--sender: not a secret key of secp256k1");
    node_cli_home_path(folder, r->cli, "relay");
    if (code == NODE_EXIT_OK)
        code = node_home_folder(r->cli, r->err, folder, NULL);
    return code == NODE_EXIT_OK && o->listen != NULL ? relayer_ops_start(r, o->listen) : code;
}

/* ---- layers.  Each function returns an exit code: what cannot pass by itself ends the process. */

/* `id`: the chain's, or 0 for L1. */
static int open_layer(struct relayer *r, struct relayer_layer *at, uint64_t id)
{
    const struct l1_txmgr_config config = {.cli = r->cli,
                                           .err = r->err,
                                           .role = L1_ROLE_RELAY,
                                           .rpc = at->rpc,
                                           .l2_chain_id = id,
                                           .secret = r->secret,
                                           .need = relayer_need,
                                           .ctx = at};
    const int code = l1_txmgr_open(&at->txmgr, &config);
    if (code == NODE_EXIT_UNAVAILABLE)
        (void)relayer_trouble(
            at, "%s%s",
            l1_rpc_cause(at->rpc) == L1_CAUSE_BEHIND ? "" : "no answer: ", at->txmgr.error);
    return code == NODE_EXIT_OK || code == NODE_EXIT_UNAVAILABLE
               ? NODE_EXIT_OK
               : FAIL(r, code, "%s", at->txmgr.error);
}

/* Ask the node which chain it serves, and L1 about that chain.  False: not known yet. */
static bool ask_identity(struct relayer *r, struct relayer_chain *chain, struct td_addr *bridge,
                         uint64_t *id)
{
    json_t *contracts = NULL, *block = NULL;
    chain->at.up = true;
    const bool answered =
        relayer_ask(&chain->at, &contracts, "tandem_l1Contracts", "[]") &&
        relayer_ask(&chain->at, &block, "eth_getBlockByNumber", "[\"0x0\",false]");
    const bool named =
        answered &&
        session_get_fixed(chain->contract.b, TD_ADDR_BYTES, json_object_get(contracts, "chain")) &&
        session_get_fixed(chain->genesis.b, TD_HASH_BYTES, json_object_get(block, "hash"));
    json_decref(contracts);
    json_decref(block);
    chain->at.up = false;
    if (!named)
        return relayer_trouble(&chain->at, "the node names no contract on L1");
    if (!relayer_read(&r->l1, &chain->contract, abi_chain_bridge(bridge)) ||
        !relayer_read(&r->l1, &chain->contract, abi_chain_chain_id(id)) || *id == 0)
        return relayer_trouble(&chain->at, "its chain is not started on this L1, or not upgraded");
    return relayer_read(&r->l1, bridge, abi_bridge_l2_bridge(&r->l2_bridge));
}

static int identify(struct relayer *r, struct relayer_chain *chain)
{
    struct td_addr bridge = {{0}};
    uint64_t id = 0;
    if (!ask_identity(r, chain, &bridge, &id))
        return NODE_EXIT_OK;
    if (!td_addr_is_zero(&r->bridge) && !td_addr_eq(&r->bridge, &bridge))
        return FAIL(r, NODE_EXIT_CONFIG,
                    "%s serves a chain behind another bridge\nSeparate deployments do not exchange "
                    "transfers: name chains of one",
                    chain->at.name);
    for (uint32_t i = 0; i < r->count; i++)
        if (r->chains[i].id == id)
            return FAIL(r, NODE_EXIT_USAGE,
                        "two URLs serve chain %" PRIu64 "\nName each chain once", id);
    for (uint32_t i = 0; i < r->count; i++) /* their scans have skipped transfers to this chain */
        r->chains[i].scanning = false;
    r->bridge = bridge;
    chain->id = id;
    snprintf(chain->at.name, sizeof chain->at.name, "chain %" PRIu64, id);
    return NODE_EXIT_OK;
}

/* ---- rounds */

static void log_trouble(struct relayer *r, struct relayer_layer *at)
{
    const struct td_log_field fields[] = {TD_LOG_STR("layer", at->name),
                                          TD_LOG_STR("reason", at->trouble)};
    const bool troubled = at->trouble[0] != '\0';
    const uint64_t now = relayer_now_ms();
    if (strcmp(at->trouble, at->logged) == 0 && (!troubled || now - at->logged_ms < REPEAT_MS))
        return;
    memcpy(at->logged, at->trouble, sizeof at->logged);
    at->logged_ms = now;
    td_log_put(&r->log,
               &(struct td_log_event){
                   .level = troubled ? TD_LOG_WARN : TD_LOG_INFO,
                   .mod = "relay",
                   .msg = troubled ? "the relayer waits" : "the relayer continues",
                   .code = troubled ? NODE_T_RELAYER_WAITS : 0,
                   .hint = troubled ? "nothing is lost; it continues when that ends" : NULL,
                   .fields = fields,
                   .field_count = troubled ? 2 : 1});
}

static int look_at_all(struct relayer *r)
{
    r->l1.trouble[0] = '\0';
    int code = r->l1.txmgr.sender == NULL ? open_layer(r, &r->l1, 0) : NODE_EXIT_OK;
    if (r->l1.txmgr.sender != NULL)
        relayer_look(r, &r->l1);
    for (uint32_t i = 0; i < r->count && code == NODE_EXIT_OK; i++) {
        struct relayer_chain *chain = &r->chains[i];
        chain->at.trouble[0] = '\0';
        if (chain->id == 0 && r->l1.up)
            code = identify(r, chain);
        if (code == NODE_EXIT_OK && chain->id != 0 && chain->at.txmgr.sender == NULL)
            code = open_layer(r, &chain->at, chain->id);
        if (chain->at.txmgr.sender != NULL)
            relayer_look(r, &chain->at);
    }
    return code;
}

/* *troubled: the first layer on which something stops work, or NULL. */
static int run_round(struct relayer *r, const struct relayer_layer **troubled)
{
    r->busy = r->hurry = false;
    const int code = look_at_all(r);
    if (code != NODE_EXIT_OK)
        return code;
    for (uint32_t i = 0; i < r->count; i++)
        if (r->chains[i].id != 0)
            relayer_scan(r, &r->chains[i]);
    for (uint32_t i = 0; i < r->count; i++)
        relayer_deliver(r, i);
    relayer_work_on_l1(r);
    *troubled = NULL;
    for (uint32_t i = 0; i <= r->count; i++) {
        struct relayer_layer *at = i < r->count ? &r->chains[i].at : &r->l1;
        (void)l1_pace_seen(&at->pace, relayer_now_ms(), at->up ? &at->head : NULL);
        if (l1_pace_stale(&at->pace, relayer_now_ms()))
            (void)relayer_trouble(at, "no new block for ten minutes; check its endpoints");
        log_trouble(r, at);
        *troubled = *troubled == NULL && at->trouble[0] != '\0' ? at : *troubled;
    }
    relayer_ops_publish(r);
    return NODE_EXIT_OK;
}

static void pause_round(const struct relayer *r)
{
    const struct l1_sender_state s = r->l1.txmgr.state;
    uint64_t seconds = 1;
    if (s.looked && s.head.number > s.final.number && s.head.time > s.final.time)
        seconds = (s.head.time - s.final.time) / (s.head.number - s.final.number);
    seconds = seconds < 1u ? 1u : seconds > PAUSE_MAX_S ? PAUSE_MAX_S : seconds;
    nanosleep(r->hurry ? &(struct timespec){.tv_nsec = HURRY_NS}
                       : &(struct timespec){.tv_sec = (time_t)seconds},
              NULL);
}

static int run(struct relayer *r, bool once)
{
    const struct td_log_field account[] = {TD_LOG_ADDR("account", &r->account)};
    const struct sigaction action = {.sa_handler = on_signal};
    stopping = 0;
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
    signal(SIGPIPE, SIG_IGN);
    td_log_put(&r->log, &(struct td_log_event){.level = TD_LOG_INFO,
                                               .mod = "relay",
                                               .msg = "the relayer starts",
                                               .fields = account,
                                               .field_count = 1});
    node_notify_ready();
    while (!stopping) {
        node_notify_alive();
        const struct relayer_layer *troubled;
        const int code = run_round(r, &troubled);
        if (code != NODE_EXIT_OK)
            return code;
        if (once && !r->busy && troubled != NULL)
            return FAIL(r, troubled->up ? NODE_EXIT_CHECK_FAILED : NODE_EXIT_UNAVAILABLE,
                        "%s: %s\nRun this again: it continues", troubled->name, troubled->trouble);
        if (once && !r->busy)
            break;
        pause_round(r);
    }
    node_notify_stopping();
    return NODE_EXIT_OK;
}

int node_relayer_run(const struct node_relayer_options *options, const struct node_cli *cli,
                     FILE *err)
{
    struct relayer *r = calloc(1, sizeof *r);
    if (r == NULL)
        return node_cli_fail(cli, err, NODE_EXIT_INTERNAL, "out of memory");
    r->cli = cli;
    r->err = err;
    node_log_init(&r->log, &cli->config, node_log_sink_stream(err));
    int code = configure(r, options);
    if (code == NODE_EXIT_OK)
        code = run(r, options->once);
    relayer_ops_stop(r);
    for (uint32_t i = 0; i <= r->count; i++) {
        struct relayer_layer *at = i < r->count ? &r->chains[i].at : &r->l1;
        l1_txmgr_close(&at->txmgr);
        l1_rpc_free(at->rpc);
    }
    td_secret_wipe(r->secret, sizeof r->secret);
    free(r);
    return code;
}
