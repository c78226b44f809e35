/* `tandem testnet gateway`: each node's own way to the network's L1, so that they can see different
 * ones.  One request at a time: L1 is on this machine.
 *
 *     node i ──▶ base + 10 i + 8 ──what faults.json says of node i──▶ anvil */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "node/exit_codes.h"
#include "node/http/server.h"
#include "testnet/commands.h"
#include "testnet/fault.h"
#include "testnet/rpc.h"

#define TICK_US 100000
#define CONNS_MAX 64u
#define BODY_BYTES_MAX (4u << 20) /* six blobs in hex */
#define GWEI UINT64_C(1000000000)
#define JSON "application/json"

struct gateway {
    struct node_cli cli;
    struct testnet net;
    struct testnet_faults faults;
    struct node_http_client l1;
    struct door {
        struct gateway *g;
        struct node_http *http;
        uint32_t node;
    } doors[TESTNET_NODES_MAX];
};

static const struct testnet_fault *active(const struct door *d, const char *word)
{
    for (uint32_t i = d->g->faults.count; i-- > 0;) {
        const struct testnet_fault *f = &d->g->faults.list[i];
        if (f->kind == TESTNET_FAULT_L1 && strcmp(f->word, word) == 0 &&
            testnet_fault_hits(f, d->node))
            return f;
    }
    return NULL;
}

static const char *text_at(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

/* The block that `tag` named so many blocks ago. */
static json_t *earlier_block(struct gateway *g, const char *tag, uint32_t blocks)
{
    char params[64];
    uint64_t number = 0;
    snprintf(params, sizeof params, "[\"%.16s\",false]", tag);
    json_t *now = testnet_rpc_call(&g->l1, "eth_getBlockByNumber", params);
    (void)testnet_quantity(&number, json_object_get(now, "number"));
    json_decref(now);
    snprintf(params, sizeof params, "[\"0x%" PRIx64 "\",false]",
             number > blocks ? number - blocks : 0);
    return testnet_rpc_call(&g->l1, "eth_getBlockByNumber", params);
}

static bool asks_origin(const json_t *call)
{
    char selector[TD_HASH_TEXT_BYTES];
    struct td_hash hash;
    td_keccak256(&hash, "origin()", 8);
    td_hash_print(selector, &hash);
    return strncmp(text_at(call, "data"), selector, 10) == 0 ||
           strncmp(text_at(call, "input"), selector, 10) == 0;
}

/* What the node is told in L1's place; NULL: L1 answers. */
static json_t *made_up(const struct door *d, const json_t *request)
{
    const char *method = text_at(request, "method");
    const json_t *first = json_array_get(json_object_get(request, "params"), 0);
    const char *tag = json_string_value(first);
    const struct testnet_fault *lag = active(d, "lag");
    if (strcmp(method, "eth_sendRawTransaction") == 0 && active(d, "drop-tx") != NULL)
        return json_sprintf("0x%064x", 1u);
    if (strcmp(method, "eth_getBlockByNumber") == 0 && lag != NULL && tag != NULL && tag[0] != '0')
        return earlier_block(d->g, tag, lag->amount);
    if (strcmp(method, "eth_call") == 0 && active(d, "lie") != NULL && asks_origin(first))
        return json_sprintf("0x%064x%064x%064x", 1000000u, 0xbadu, 0xbadu);
    return NULL;
}

static void on_request(void *ctx, struct node_http_request *q, enum node_http_kind kind,
                       const char *path, struct td_bytes body)
{
    const struct door *d = ctx;
    struct node_http_client *l1 = &d->g->l1;
    const bool up = kind == NODE_HTTP_POST && active(d, "outage") == NULL;
    (void)path;
    json_t *request =
        up && d->g->faults.count > 0 ? json_loadb((const char *)body.ptr, body.len, 0, NULL) : NULL;
    json_t *answer = json_pack("{s:s,s:O,s:o}", "jsonrpc", "2.0", "id",
                               json_object_get(request, "id"), "result", made_up(d, request));
    char *text = json_dumps(answer, JSON_COMPACT);
    if (text != NULL)
        node_http_reply(q, 200, JSON, td_bytes_of_text(text));
    else if (up && node_http_post(l1, body) == TD_OK)
        node_http_reply(q, 200, JSON, td_bytes_of(l1->body, l1->body_len));
    else
        node_http_reply(q, 503, "text/plain", td_bytes_of_text("L1 is down\n"));
    free(text);
    json_decref(answer);
    json_decref(request);
}

static void on_closed(void *ctx, uint64_t conn)
{
    (void)ctx;
    (void)conn;
}

/* Each empty block lowers the base fee by an eighth: a high one has to be held up. */
static void on_tick(evutil_socket_t fd, short what, void *arg)
{
    struct gateway *g = arg;
    (void)fd;
    (void)what;
    if (testnet_faults_load(&g->faults, g->net.dir) != TD_OK)
        return;
    const struct testnet_fault *gas = active(&g->doors[0], "gas");
    if (gas != NULL)
        (void)testnet_rpc_do(&g->l1, "anvil_setNextBlockBaseFeePerGas", "[\"0x%" PRIx64 "\"]",
                             gas->amount * GWEI);
}

/* Until a signal. */
static int serve(struct gateway *g, FILE *err)
{
    char why[160];
    int code = NODE_EXIT_OK;
    struct event_base *base = event_base_new();
    struct event *tick = base == NULL ? NULL : event_new(base, -1, EV_PERSIST, on_tick, g);
    TD_ASSERT(tick != NULL && event_add(tick, &(struct timeval){.tv_usec = TICK_US}) == 0);
    signal(SIGPIPE, SIG_IGN);
    testnet_rpc_init_l1(&g->l1, &g->net);
    for (uint32_t i = 0; i < testnet_count(&g->net) && code == NODE_EXIT_OK; i++) {
        g->doors[i] = (struct door){.g = g, .node = i};
        const struct node_http_options o = {.base = base,
                                            .host = "127.0.0.1",
                                            .port = testnet_gateway_port(&g->net, i),
                                            .max_conns = CONNS_MAX,
                                            .max_body_bytes = BODY_BYTES_MAX,
                                            .ctx = &g->doors[i],
                                            .request = on_request,
                                            .closed = on_closed};
        if (node_http_new(&g->doors[i].http, &o, why) != TD_OK)
            code = node_cli_fail(&g->cli, err, NODE_EXIT_UNAVAILABLE, "port %u: %s",
                                 (unsigned)o.port, why);
    }
    if (code == NODE_EXIT_OK)
        event_base_dispatch(base);
    for (uint32_t i = 0; i < TESTNET_NODES_MAX && g->doors[i].http != NULL; i++)
        node_http_free(g->doors[i].http);
    event_free(tick);
    event_base_free(base);
    return code;
}

int testnet_gateway(FILE *out, FILE *err, int argc, char **argv)
{
    const char *dir = NULL;
    const struct node_cli_flag flag = {.name = "--dir", .value = &dir};
    const struct node_cli_spec spec = {
        .command = "testnet gateway",
        .usage = "usage: tandem testnet gateway [--dir DIR]\n\nCarries nodes' requests to the "
                 "network's L1, as `tandem testnet fault l1` says.",
        .flags = &flag,
        .flag_count = 1};
    struct gateway *g = calloc(1, sizeof *g);
    TD_ASSERT(g != NULL);
    int code = node_cli_parse(&g->cli, &spec, out, err, argc, argv);
    if (code == NODE_EXIT_OK && !g->cli.help)
        code = testnet_find(&g->net, &g->cli, err, dir);
    if (code == NODE_EXIT_OK && !g->cli.help)
        code = serve(g, err);
    free(g);
    return code;
}
