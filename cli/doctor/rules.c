#define _POSIX_C_SOURCE 200809L
#include "cli/doctor/rules.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "cli/found/check.h"
#include "cli/found/settings.h"
#include "common/config/typed.h"
#include "common/exit_codes.h"
#include "common/keys/token.h"
#include "home/home.h"
#include "home/ports.h"
#include "l1/data/fetch.h"
#include "node/rpc/rpc.h"
#include "node/run/page_files.h"
#include "settlement/client/rpc.h"

#define COUNT(list) (sizeof(list) / sizeof(list)[0])
#define PROVER_BYTES_MIN (INT64_C(3) << 30) /* docs/operate/hardware.md */

struct rules {
    const struct node_cli *cli;
    const struct node_config *c;
    void (*mistake)(void *ctx, const char *text);
    void *ctx;
    uint32_t count;
};

__attribute__((format(printf, 3, 4))) static void refuse(struct rules *r, enum node_option option,
                                                         const char *format, ...)
{
    const struct node_option_info *o = node_option_info(option);
    const struct node_option_value *v = &r->c->values[option];
    char place[256] = "", what[512], text[1024];
    va_list args;
    va_start(args, format);
    vsnprintf(what, sizeof what, format, args);
    va_end(args);
    if (v->origin == NODE_ORIGIN_FILE)
        snprintf(place, sizeof place, "%.200s:%u:%u: ", r->c->file, v->line, v->column);
    snprintf(text, sizeof text, "%s%s.%s: %s", place, o->section, o->key, what);
    r->mistake(r->ctx, text);
    r->count++;
}

static const char *text_of(const struct rules *r, enum node_option option)
{
    return node_config_text(r->c, option);
}

/* ---- addresses */

static bool is_unspecified(const char *host)
{
    return strcmp(host, "0.0.0.0") == 0 || host[strspn(host, "0:")] == '\0';
}

static bool overlap(const char *a, const char *b)
{
    char x[256], y[256];
    uint16_t p, q;
    if (!node_socket_split(x, sizeof x, &p, a) || !node_socket_split(y, sizeof y, &q, b) || p != q)
        return false;
    return is_unspecified(x) || is_unspecified(y) ||
           strcasecmp(strcasecmp(x, "localhost") == 0 ? "127.0.0.1" : x,
                      strcasecmp(y, "localhost") == 0 ? "127.0.0.1" : y) == 0;
}

static void check_dialable(struct rules *r, enum node_option option)
{
    for (uint32_t i = 0; i < r->c->values[option].count; i++) {
        const char *text = r->c->values[option].items[i].text, *at = strchr(text, '@');
        char host[256];
        uint16_t port;
        if (node_socket_split(host, sizeof host, &port, at == NULL ? text : at + 1) &&
            is_unspecified(host))
            refuse(r, option, "%s cannot be dialled; name the machine's address", host);
    }
}

static void check_addresses(struct rules *r)
{
    static const enum node_option LISTENERS[] = {NODE_OPT_P2P_LISTEN, NODE_OPT_RPC_HTTP,
                                                 NODE_OPT_RPC_WS, NODE_OPT_OPS_LISTEN};
    static const enum node_option DIALLED[] = {NODE_OPT_P2P_EXTERNAL_ADDRESS, NODE_OPT_P2P_PEERS,
                                               NODE_OPT_P2P_SEEDS, NODE_OPT_SIGNER_REMOTE,
                                               NODE_OPT_TEE_ATTESTER};
    for (size_t i = 0; i < COUNT(LISTENERS); i++) {
        for (size_t k = 0; k < i; k++) {
            const struct node_option_info *other = node_option_info(LISTENERS[k]);
            if (overlap(text_of(r, LISTENERS[i]), text_of(r, LISTENERS[k])))
                refuse(r, LISTENERS[i], "%s is the port of %s.%s too; each needs its own",
                       text_of(r, LISTENERS[i]), other->section, other->key);
        }
    }
    for (size_t i = 0; i < COUNT(DIALLED); i++)
        check_dialable(r, DIALLED[i]);
}

/* ---- sections */

static void check_namespaces(struct rules *r)
{
    for (uint32_t i = 0; i < node_config_count(r->c, NODE_OPT_RPC_NAMESPACES); i++) {
        const char *name = node_config_item(r->c, NODE_OPT_RPC_NAMESPACES, i)->text;
        if (!node_rpc_has_namespace(name))
            refuse(r, NODE_OPT_RPC_NAMESPACES,
                   "there is no namespace \"%.60s\"; there are eth, net, web3, tandem, txpool, "
                   "debug, trace, ots and erigon",
                   name);
    }
}

/* `noun` names the items; `twice` says what a repeated one would do. */
static void check_urls(struct rules *r, enum node_option option, uint32_t most, const char *noun,
                       const char *twice)
{
    const uint32_t count = node_config_count(r->c, option);
    if (count > most)
        refuse(r, option, "%" PRIu32 " %s; at most %" PRIu32, count, noun, most);
    for (uint32_t i = 0; i < count && i < most; i++) {
        const char *url = node_config_item(r->c, option, i)->text;
        const struct l1_rpc_config one = {.urls = &url, .count = 1, .timeout_ms = 1};
        struct l1_rpc *rpc;
        char why[160];
        if (l1_rpc_new(&rpc, &one, why) == TD_E_RANGE)
            refuse(r, option, "no http:// or https:// URL: %s", why);
        l1_rpc_free(rpc);
        for (uint32_t k = 0; k < i; k++)
            if (strcmp(url, node_config_item(r->c, option, k)->text) == 0)
                refuse(r, option, "numbers %" PRIu32 " and %" PRIu32 " are the same, and %s",
                       k + 1u, i + 1u, twice);
    }
}

static void check_endpoints(struct rules *r)
{
    const uint32_t count = node_config_count(r->c, NODE_OPT_L1_ENDPOINTS);
    const int64_t quorum = node_config_number(r->c, NODE_OPT_L1_QUORUM);
    if (count > 0 && quorum > count)
        refuse(r, NODE_OPT_L1_QUORUM,
               "%" PRId64 " of %" PRIu32 " endpoints can never agree; name more, or lower it",
               quorum, count);
    check_urls(r, NODE_OPT_L1_ENDPOINTS, L1_ENDPOINTS_MAX, "endpoints", "would vote twice");
    check_urls(r, NODE_OPT_DA_MEMBERS, NODE_L1_MEMBER_URLS_MAX, "members",
               "give only one signature");
    check_urls(r, NODE_OPT_L1_BEACON, L1_BLOB_SOURCES_MAX, "sources", "would be asked twice");
}

static void check_prover(struct rules *r)
{
    const char *queue = text_of(r, NODE_OPT_PROVER_QUEUE);
    if (strcmp(queue, "sqlite") != 0 && strncmp(queue, "postgresql://", 13) != 0 &&
        strncmp(queue, "postgres://", 11) != 0)
        refuse(r, NODE_OPT_PROVER_QUEUE, "is neither \"sqlite\" nor a postgresql:// address");
    if (strcmp(text_of(r, NODE_OPT_PROVER_MODE), "off") != 0 &&
        node_config_number(r->c, NODE_OPT_PROVER_MEM_LIMIT) < PROVER_BYTES_MIN)
        refuse(r, NODE_OPT_PROVER_MEM_LIMIT,
               "a proof needs at least %" PRId64 " bytes; raise it, or set prover.mode = \"off\"",
               PROVER_BYTES_MIN);
}

/* Every visitor gets these URLs, and no browser fetches one that has a password. */
static void check_portal(struct rules *r)
{
    static const enum node_option URLS[] = {NODE_OPT_PORTAL_RPC, NODE_OPT_PORTAL_L1_RPC,
                                            NODE_OPT_PORTAL_DESTINATIONS};
    for (size_t i = 0; i < COUNT(URLS) && node_config_boolean(r->c, NODE_OPT_PORTAL_ENABLED); i++)
        for (uint32_t k = 0; k < r->c->values[URLS[i]].count; k++) {
            const char *host = strstr(r->c->values[URLS[i]].items[k].text, "://");
            if (host != NULL && memchr(host, '@', 3u + strcspn(host + 3, "/?#")) != NULL)
                refuse(r, URLS[i], "has a user or password, which the portal would publish");
        }
}

static void check_paths(struct rules *r)
{
    char database[NODE_PATH_BYTES], guard[NODE_PATH_BYTES], log[NODE_PATH_BYTES];
    node_cli_path(database, r->cli, NODE_OPT_STORAGE_PATH, "data/chain.db");
    node_cli_path(log, r->cli, NODE_OPT_LOG_FILE, "logs/tandem.log");
    node_home_guard_path(guard, r->cli);
    if (strcmp(database, guard) == 0)
        refuse(r, NODE_OPT_SIGNER_GUARD_DB, "is the same file as storage.path");
    if (strcmp(log, database) == 0 || strcmp(log, guard) == 0)
        refuse(r, NODE_OPT_LOG_FILE, "is the chain database or the sign guard");
}

/* The rules that `tandem start` has, whose complaint becomes a sentence. */
static void check_start_rules(struct rules *r)
{
    char text[1024] = "";
    FILE *err = fmemopen(text, sizeof text - 1u, "w");
    TD_ASSERT(err != NULL);
    struct node_page_files files = {0};
    int code = node_home_options(r->cli, err);
    if (code == NODE_EXIT_OK)
        code = node_page_files_load(&files, r->cli, err);
    node_page_files_reset(&files);
    fclose(err);
    if (code == NODE_EXIT_OK)
        return;
    text[strlen(text) - 1u] = '\0';
    r->mistake(r->ctx, strstr(text, ": ") + 2);
    r->count++;
}

static void check_chain(struct rules *r, const struct node_genesis *g)
{
    const bool l1 = !td_addr_is_zero(&g->contract);
    const bool validator = strcmp(text_of(r, NODE_OPT_NODE_ROLE), "validator") == 0;
    if (node_config_boolean(r->c, NODE_OPT_FAULT_ENABLED) && !g->development)
        refuse(r, NODE_OPT_FAULT_ENABLED, "this chain is not one for development");
    if (strcmp(text_of(r, NODE_OPT_L1_CONFIRMATIONS), "latest") == 0 && !g->development)
        refuse(r, NODE_OPT_L1_CONFIRMATIONS, "\"latest\" is for development chains");
    if (l1 && validator && node_config_count(r->c, NODE_OPT_L1_ENDPOINTS) == 0 &&
        node_config_count(r->c, NODE_OPT_SIGNER_NODES) == 0)
        refuse(r, NODE_OPT_L1_ENDPOINTS,
               "no endpoint, so this validator cannot vote for blocks that bring deposits or a new "
               "validator set; name one: tandem init --l1 URL");
}

uint32_t node_rules_check(const struct node_cli *cli, const struct node_genesis *g,
                          void (*mistake)(void *ctx, const char *text), void *ctx)
{
    struct rules r = {.cli = cli, .c = &cli->config, .mistake = mistake, .ctx = ctx};
    check_start_rules(&r);
    check_endpoints(&r);
    check_addresses(&r);
    check_namespaces(&r);
    check_prover(&r);
    check_paths(&r);
    check_portal(&r);
    if (g != NULL)
        check_chain(&r, g);
    return r.count;
}

/* ---- for commands */

struct complaints {
    const struct node_cli *cli;
    FILE *err;
};

static void complain(void *ctx, const char *text)
{
    const struct complaints *to = ctx;
    (void)node_cli_fail(to->cli, to->err, NODE_EXIT_CONFIG, "%s", text);
}

int node_rules_enforce(const struct node_cli *cli, const struct node_genesis *g, FILE *err)
{
    struct complaints to = {cli, err};
    return node_rules_check(cli, g, complain, &to) == 0 ? NODE_EXIT_OK : NODE_EXIT_CONFIG;
}

int node_rules_enforce_unnoticed(const struct node_cli *cli, FILE *err)
{
    struct complaints to = {cli, err};
    struct rules r = {.cli = cli, .c = &cli->config, .mistake = complain, .ctx = &to};
    check_namespaces(&r);
    check_paths(&r);
    check_portal(&r);
    return r.count == 0 ? NODE_EXIT_OK : NODE_EXIT_CONFIG;
}

static void check_named_files(struct rules *r)
{
    static const enum node_option FILES[] = {NODE_OPT_SIGNER_KEYSTORE,
                                             NODE_OPT_SIGNER_PASSWORD_FILE, NODE_OPT_L1_KEYSTORE,
                                             NODE_OPT_L1_PASSWORD_FILE};
    char path[NODE_PATH_BYTES];
    for (size_t i = 0; i < COUNT(FILES); i++) {
        node_cli_path(path, r->cli, FILES[i], "");
        if (text_of(r, FILES[i])[0] != '\0' && !node_token_is_uri(path) && access(path, R_OK) != 0)
            refuse(r, FILES[i], "%.300s: %s", path, strerror(errno));
    }
}

static bool serves(const struct rules *r, const char *name)
{
    for (uint32_t i = 0; i < node_config_count(r->c, NODE_OPT_RPC_NAMESPACES); i++)
        if (strcmp(node_config_item(r->c, NODE_OPT_RPC_NAMESPACES, i)->text, name) == 0)
            return true;
    return false;
}

/* These are no mistakes: whoever turns a feature off for a while keeps its settings. */
static void warn_of_idle_options(const struct rules *r, const struct node_genesis *g, FILE *err)
{
    const bool portal = node_config_boolean(r->c, NODE_OPT_PORTAL_ENABLED);
    const bool remote = text_of(r, NODE_OPT_SIGNER_REMOTE)[0] != '\0';
    const bool validator = strcmp(text_of(r, NODE_OPT_NODE_ROLE), "validator") == 0;
    const bool unpaced = g == NULL || g->block_interval_ms == 0;
    const struct {
        enum node_option first, last;
        bool has_effect;
        const char *when;
    } rows[] = {
        {NODE_OPT_MEMPOOL_IDLE_WAIT, NODE_OPT_MEMPOOL_IDLE_WAIT, unpaced, "with a block interval"},
        {NODE_OPT_SEQUENCER_BLOCK_GAP, NODE_OPT_SEQUENCER_GAS_PER_SECOND, unpaced,
         "with a block interval"},
        {NODE_OPT_SEQUENCER_BLOCK_GAP, NODE_OPT_SEQUENCER_FOLLOWERS, validator, "on a follower"},
        {NODE_OPT_RPC_JS_TRACERS, NODE_OPT_RPC_JS_TRACERS, serves(r, "debug"),
         "without the namespace debug"},
        {NODE_OPT_RPC_ENVELOPE_PASSWORD_FILE, NODE_OPT_RPC_ENVELOPES_PER_MINUTE,
         text_of(r, NODE_OPT_RPC_ENVELOPE_PAYER)[0] != '\0', "without rpc.envelope_payer"},
        {NODE_OPT_OPS_TRACES, NODE_OPT_OPS_ABIS, node_config_boolean(r->c, NODE_OPT_OPS_DASHBOARD),
         "without ops.dashboard"},
        {NODE_OPT_PORTAL_RPC, NODE_OPT_PORTAL_TOKENS, portal, "without portal.enabled"},
        {NODE_OPT_PORTAL_NAME, NODE_OPT_PORTAL_L1_EXPLORER, portal, "without portal.enabled"},
        {NODE_OPT_STORAGE_DROP_ARCHIVE, NODE_OPT_STORAGE_DROP_ARCHIVE,
         !node_config_boolean(r->c, NODE_OPT_STORAGE_ARCHIVE), "with storage.archive"},
        {NODE_OPT_STORAGE_ADDRESS_INDEX, NODE_OPT_STORAGE_ADDRESS_INDEX, serves(r, "ots"),
         "without the namespace ots"},
        {NODE_OPT_UPGRADE_HEIGHT, NODE_OPT_UPGRADE_HEIGHT,
         node_config_number(r->c, NODE_OPT_UPGRADE_VERSION) > 0, "without upgrade.version"},
        {NODE_OPT_SIGNER_KEYSTORE, NODE_OPT_SIGNER_KEYSTORE, !remote, "with signer.remote"},
        {NODE_OPT_SIGNER_YIELD, NODE_OPT_SIGNER_YIELD, remote, "without signer.remote"},
        {NODE_OPT_LOG_ROTATE_BYTES, NODE_OPT_LOG_ROTATE_BYTES,
         text_of(r, NODE_OPT_LOG_FILE)[0] != '\0', "without log.file"},
    };
    struct node_config defaults;
    node_config_init(&defaults);
    for (size_t i = 0; i < COUNT(rows); i++)
        for (enum node_option o = rows[i].first; !rows[i].has_effect && o <= rows[i].last; o++)
            if (!node_config_same(r->c, &defaults, o))
                node_cli_warn(r->cli, err, "%s.%s has no effect %s", node_option_info(o)->section,
                              node_option_info(o)->key, rows[i].when);
    node_config_reset(&defaults);
}

int node_rules_report(const struct node_cli *cli, FILE *out, FILE *err)
{
    struct complaints to = {cli, err};
    struct rules r = {.cli = cli, .c = &cli->config, .mistake = complain, .ctx = &to};
    char path[NODE_PATH_BYTES];
    node_cli_home_path(path, cli, "genesis.json");
    struct node_checked *c = node_checked_read(path, NODE_GENESIS_NO_STATE);
    const bool has_genesis = c->report.err == TD_OK;
    r.count = node_rules_check(cli, has_genesis ? &c->genesis : NULL, complain, &to);
    warn_of_idle_options(&r, has_genesis ? &c->genesis : NULL, err);
    node_checked_free(c);
    if (has_genesis)
        check_named_files(&r);
    if (r.count > 0)
        return NODE_EXIT_CONFIG;
    fprintf(out, "%s: good\n", r.c->file == NULL ? "no file, defaults only" : r.c->file);
    return NODE_EXIT_OK;
}
