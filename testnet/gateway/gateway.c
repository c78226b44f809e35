/* `tandem testnet gateway`: an L1 endpoint for each node, so that each can have limits and faults
 * of its own.  One request at a time: L1 is on this machine.
 *
 *     node i ──▶ base + 10 i + 8 ──profile and faults.json──▶ anvil, Hardhat or geth
 *
 * A GET of an endpoint returns its counts of requests and of refusals, and how many blocks its
 * `finalized` is behind its head. */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/host/clock.h"
#include "common/exit_codes.h"
#include "common/http/server.h"
#include "testnet/commands/commands.h"
#include "testnet/gateway/gateway_endpoint.h"
#include "testnet/l1/l1_node.h"
#include "testnet/network/rpc.h"

#define TICK_US 100000
#define CONNS_MAX 64u
#define BODY_BYTES_MAX (4u << 20) /* six blobs in hex */
#define GWEI UINT64_C(1000000000)
#define JSON "application/json"

struct gateway {
    struct node_cli cli;
    struct testnet net;
    struct testnet_faults faults;
    struct td_clock clock;
    struct node_http_client l1, control;
    bool ready;      /* L1 has the blocks that its profile begins with */
    bool head_fresh; /* read since the last tick */
    uint64_t head;
    struct door {
        struct gateway *g;
        struct node_http *http;
        struct gateway_endpoint endpoint;
        uint64_t requests;
    } doors[TESTNET_NODES_MAX];
};

static json_t *forward(void *ctx, const json_t *request)
{
    struct gateway *g = ctx;
    char *text = json_dumps(request, JSON_COMPACT | JSON_ENCODE_ANY);
    const bool answered = text != NULL && node_http_post(&g->l1, td_bytes_of_text(text)) == TD_OK;
    free(text);
    return answered ? json_loadb(g->l1.body, g->l1.body_len, JSON_ALLOW_NUL, NULL) : NULL;
}

static bool read_head(struct gateway *g)
{
    g->head_fresh = g->head_fresh || testnet_rpc_number(&g->head, &g->l1, "eth_blockNumber", "[]");
    return g->head_fresh;
}

/* Takes `body`. */
static void reply(struct node_http_request *q, int status, json_t *body)
{
    char *text = json_is_string(body) ? NULL : json_dumps(body, JSON_COMPACT);
    if (text != NULL)
        node_http_reply(q, status, JSON, td_bytes_of_text(text));
    else
        node_http_reply(q, status, "text/plain",
                        td_bytes_of(json_string_value(body), json_string_length(body)));
    free(text);
    json_decref(body);
}

static json_t *counts(const struct door *d)
{
    struct gateway_view view;
    gateway_view_init(&view, &d->endpoint.rules, d->g->head, d->endpoint.stalled_head, 0);
    return json_pack("{s:I,s:I,s:I}", "requests", (json_int_t)d->requests, "refused",
                     (json_int_t)d->endpoint.refused, "unfinalized",
                     (json_int_t)(view.head - view.finalized));
}

static void on_request(void *ctx, struct node_http_request *q, enum node_http_kind kind,
                       const char *path, struct td_bytes body)
{
    struct door *d = ctx;
    struct gateway *g = d->g;
    /* Hardhat calls its head finalized: there the tags are always the gateway's. */
    const bool reads = d->endpoint.rules.any || testnet_l1_is(&g->net, TESTNET_HARDHAT);
    const bool up = g->ready && (!reads || read_head(g));
    (void)path;
    if (kind != NODE_HTTP_POST) {
        (void)read_head(g);
        reply(q, 200, counts(d));
        return;
    }
    json_t *answer,
        *request = up && reads ? json_loadb((const char *)body.ptr, body.len, 0, NULL) : NULL;
    d->requests += json_is_array(request) ? json_array_size(request) : 1u;
    if (request != NULL) {
        d->endpoint.head = g->head;
        const int status = gateway_endpoint_answer(&d->endpoint, &answer, request,
                                                   td_clock_mono_ns(&g->clock) / 1000000u);
        reply(q, status, answer);
    } else if (up && node_http_post(&g->l1, body) == TD_OK) {
        node_http_reply(q, 200, JSON, td_bytes_of(g->l1.body, g->l1.body_len));
    } else {
        reply(q, 503, json_string("L1 is down\n"));
    }
    json_decref(request);
}

static void on_closed(void *ctx, uint64_t conn)
{
    (void)ctx;
    (void)conn;
}

static void update_rules(struct gateway *g, uint32_t node)
{
    struct gateway_endpoint *e = &g->doors[node].endpoint;
    const bool stalled = e->rules.stall_finality;
    gateway_rules_init(&e->rules, testnet_profile(g->net.l1_profile), &g->faults, node);
    if (e->rules.stall_finality && !stalled) {
        e->rules.stall_finality = read_head(g);
        e->stalled_head = g->head;
    }
}

static void on_tick(evutil_socket_t fd, short what, void *arg)
{
    struct gateway *g = arg;
    uint32_t gwei = 0;
    (void)fd;
    (void)what;
    g->head_fresh = false;
    g->ready = g->ready || testnet_l1_prepare(&g->net, &g->control);
    if (!g->ready || testnet_faults_load(&g->faults, g->net.dir) != TD_OK)
        return;
    for (uint32_t i = 0; i < testnet_count(&g->net); i++) {
        update_rules(g, i);
        gwei = gwei > 0 ? gwei : g->doors[i].endpoint.rules.gas_gwei;
    }
    /* Each empty block lowers the base fee by an eighth: a high one has to be held up.  anvil has
     * this method under Hardhat's name too. */
    if (gwei > 0)
        (void)testnet_rpc_do(&g->control, "hardhat_setNextBlockBaseFeePerGas",
                             "[\"0x%" PRIx64 "\"]", gwei * GWEI);
}

/* Until a signal. */
static int serve(struct gateway *g, FILE *err)
{
    char why[160];
    int code = NODE_EXIT_OK;
    struct event_base *base = event_base_new();
    struct event *tick = base == NULL ? NULL : event_new(base, -1, EV_PERSIST, on_tick, g);
    TD_ASSERT(tick != NULL);
    const bool added = event_add(tick, &(struct timeval){.tv_usec = TICK_US}) == 0;
    TD_ASSERT(added);
    signal(SIGPIPE, SIG_IGN);
    g->clock = td_clock_system();
    node_http_client_init(&g->l1, "127.0.0.1", testnet_l1_port(&g->net), TESTNET_L1_TIMEOUT_MS);
    testnet_rpc_init_l1(&g->control, &g->net);
    for (uint32_t i = 0; i < testnet_count(&g->net) && code == NODE_EXIT_OK; i++) {
        g->doors[i] = (struct door){.g = g, .endpoint = {.forward = forward, .ctx = g, .draws = i}};
        g->doors[i].endpoint.takes_overrides = testnet_l1_is(&g->net, TESTNET_ANVIL);
        update_rules(g, i);
        const struct node_http_options o = {.base = base,
                                            .host = "127.0.0.1",
                                            .port = testnet_gateway_port(&g->net, i),
                                            .max_conns = CONNS_MAX,
                                            .max_body_bytes = BODY_BYTES_MAX,
                                            .refuses_strangers = true,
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
                 "network's L1, as its profile and\n`tandem testnet fault l1` say.",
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
