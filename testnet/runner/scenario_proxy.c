#define _GNU_SOURCE /* memmem, MAP_ANONYMOUS */
#include <event2/buffer.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "common/http/server.h"
#include "testnet/runner/scenario_proxy_internal.h"
#include "testnet/runner/scenario_run.h"

constexpr uint32_t CONNS_MAX = 1024; /* one address gets a quarter */
constexpr uint64_t REQUEST_BYTES_MAX = 8u << 20;
constexpr int SILENCE_S = 60; /* of a node, after which a load balancer gives up */

/* ---- which fault hits */

static bool names_method(struct td_bytes text, const char *method)
{
    char quoted[NODE_TOML_NAME_MAX + 3u];
    const size_t len = (size_t)snprintf(quoted, sizeof quoted, "\"%s\"", method);
    return method[0] == '\0' || (text.len > 0 && memmem(text.ptr, text.len, quoted, len) != NULL);
}

static const struct scenario_fault *draw(const struct proxy_door *door, struct td_bytes text,
                                         bool is_routing)
{
    struct proxy *p = door->proxy;
    for (uint32_t i = 0; i < p->s->fault_count; i++) {
        const struct scenario_fault *f = &p->s->faults[i];
        const bool covers = door->node == SCENARIO_PROXY_L1
                                ? f->answers.hits_l1
                                : is_routing || testnet_nodes_have(f->fault.a, door->node);
        if (p->board->is_active[i] && covers && (f->answers.what == SCENARIO_STALE) == is_routing &&
            names_method(text, f->answers.method) &&
            td_rng_chance_ppm(&p->rng, f->answers.share_ppm)) {
            p->board->hits[i]++;
            return f;
        }
    }
    return NULL;
}

uint32_t proxy_route(const struct proxy_door *door, struct td_bytes request)
{
    const struct scenario_fault *f = draw(door, request, true);
    uint32_t node = door->node;
    if (f != NULL)
        do
            node = (uint32_t)td_rng_below(&door->proxy->rng, SCENARIO_NODES_MAX);
        while (!testnet_nodes_have(f->fault.a, node));
    return node;
}

const struct scenario_answers *proxy_draw(const struct proxy_door *door, struct td_bytes text)
{
    const struct scenario_fault *f = draw(door, text, false);
    return f != NULL ? &f->answers : NULL;
}

struct bufferevent *proxy_dial(struct proxy *p, uint16_t port)
{
    const struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    struct bufferevent *bev =
        bufferevent_socket_new(p->base, -1, BEV_OPT_CLOSE_ON_FREE | BEV_OPT_DEFER_CALLBACKS);
    TD_ASSERT(bev != NULL);
    bufferevent_setwatermark(bev, EV_READ, 0, PROXY_ANSWER_BYTES_MAX);
    (void)bufferevent_enable(bev, EV_READ);
    if (bufferevent_socket_connect(bev, (const struct sockaddr *)&address, sizeof address) != 0)
        bufferevent_trigger_event(bev, BEV_EVENT_ERROR, BEV_TRIG_DEFER_CALLBACKS);
    return bev;
}

struct timeval proxy_delay(const struct scenario_answers *a)
{
    return (struct timeval){a->delay_ms / 1000, a->delay_ms % 1000 * 1000L};
}

/* ---- HTTP.  Each request has a connection of its own to its node, whose end ends the answer. */

struct exchange {
    struct proxy *proxy;
    struct node_http_request *request;
    const char *verb, *path;
    struct td_bytes body;
    uint16_t port;
    const struct scenario_answers *fault; /* NULL: none */
    struct bufferevent *node;
};

static bool is(const struct exchange *x, enum scenario_mishap what)
{
    return x->fault != NULL && x->fault->what == what;
}

static void answer(evutil_socket_t, short, void *exchange)
{
    struct exchange *x = exchange;
    struct evbuffer *in = bufferevent_get_input(x->node);
    const struct evbuffer_ptr gap = evbuffer_search(in, "\r\n\r\n", 4, NULL);
    const uint8_t *bytes = evbuffer_pullup(in, -1);
    if (is(x, SCENARIO_LOST))
        node_http_reply(x->request, 504, "text/plain", td_bytes_of_text("Gateway Timeout\n"));
    else if (gap.pos < (ev_ssize_t)sizeof "HTTP/1.1 200")
        node_http_reply(x->request, 502, "text/plain", td_bytes_of_text("Bad Gateway\n"));
    else
        node_http_reply(
            x->request, (int)strtol((const char *)bytes + strlen("HTTP/1.1"), NULL, 10),
            "application/json",
            td_bytes_of(bytes + gap.pos + 4, evbuffer_get_length(in) - (size_t)gap.pos - 4u));
    bufferevent_free(x->node);
    free(x);
}

static void forward(struct exchange *x);

static void on_node_event(struct bufferevent *node, short events, void *exchange)
{
    struct exchange *x = exchange;
    if (events == BEV_EVENT_CONNECTED)
        return;
    bufferevent_setcb(node, NULL, NULL, NULL, NULL);
    if (is(x, SCENARIO_REPEATED)) {
        x->fault = NULL;
        bufferevent_free(node);
        forward(x);
        return;
    }
    const struct timeval delay = x->fault != NULL ? proxy_delay(x->fault) : (struct timeval){};
    const int result = event_base_once(x->proxy->base, -1, EV_TIMEOUT, answer, x, &delay);
    TD_ASSERT(result == 0);
}

static void forward(struct exchange *x)
{
    x->node = proxy_dial(x->proxy, x->port);
    bufferevent_setcb(x->node, NULL, NULL, on_node_event, x);
    (void)bufferevent_set_timeouts(x->node, &(struct timeval){.tv_sec = SILENCE_S}, NULL);
    (void)evbuffer_add_printf(bufferevent_get_output(x->node),
                              "%s %s HTTP/1.0\r\nHost: 127.0.0.1\r\n"
                              "Content-Type: application/json\r\nContent-Length: %zu\r\n\r\n",
                              x->verb, x->path, x->body.len);
    (void)bufferevent_write(x->node, x->body.ptr, x->body.len);
}

static void on_request(void *ctx, struct node_http_request *request, enum node_http_kind kind,
                       const char *path, struct td_bytes body)
{
    const struct proxy_door *door = ctx;
    struct exchange *x = malloc(sizeof *x);
    TD_ASSERT(x != NULL);
    *x = (struct exchange){.proxy = door->proxy,
                           .request = request,
                           .verb = kind == NODE_HTTP_POST ? "POST" : "GET",
                           .path = path,
                           .body = body,
                           .port = door->proxy->behind.http[proxy_route(door, body)]};
    x->fault = proxy_draw(door, body);
    forward(x);
}

static void on_closed(void *, uint64_t)
{
}

static uint16_t listen_for_http(struct proxy_door *door)
{
    struct node_http *http;
    char why[160];
    const struct node_http_options options = {.base = door->proxy->base,
                                              .host = "127.0.0.1",
                                              .max_conns = CONNS_MAX,
                                              .max_body_bytes = REQUEST_BYTES_MAX,
                                              .max_answer_bytes = PROXY_ANSWER_BYTES_MAX,
                                              .refuses_strangers = true,
                                              .keep_query = true,
                                              .ctx = door,
                                              .request = on_request,
                                              .closed = on_closed};
    return node_http_new(&http, &options, why) == TD_OK ? node_http_port(http) : 0;
}

/* ---- the process */

/* Tells its ports to `told`, and serves until it is killed. */
[[noreturn]] static void serve(struct proxy *p, int told)
{
    struct scenario_ports ports = {};
    bool listens = (p->base = event_base_new()) != NULL;
    (void)signal(SIGPIPE, SIG_IGN);
    for (uint32_t i = 0; i <= SCENARIO_PROXY_L1 && listens; i++) {
        p->doors[i] = (struct proxy_door){p, i};
        if (p->behind.http[i] != 0)
            listens =
                (ports.http[i] = listen_for_http(&p->doors[i])) != 0 &&
                (i == SCENARIO_PROXY_L1 || (ports.ws[i] = proxy_ws_listen(&p->doors[i])) != 0);
    }
    if (listens && write(told, &ports, sizeof ports) == sizeof ports)
        (void)event_base_dispatch(p->base);
    _exit(1);
}

bool scenario_proxy_start(struct scenario_proxy *p, const struct scenario *s,
                          const struct testnet *t, uint64_t seed)
{
    bool is_needed = false;
    int told[2];
    for (uint32_t i = 0; i < testnet_count(t); i++) {
        p->ports.http[i] = testnet_http_port(t, i);
        p->ports.ws[i] = testnet_ws_port(t, i);
    }
    p->ports.http[SCENARIO_PROXY_L1] = t->has_l1 && testnet_owns_l1(t) ? testnet_l1_port(t) : 0;
    for (uint32_t i = 0; i < s->fault_count; i++)
        is_needed |= s->faults[i].victim == SCENARIO_ANSWERS;
    if (!is_needed || pipe(told) != 0)
        return !is_needed;
    p->board =
        mmap(NULL, sizeof *p->board, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    TD_ASSERT(p->board != MAP_FAILED);
    if ((p->pid = scenario_fork()) == 0) {
        struct proxy proxy = {.s = s, .board = p->board, .behind = p->ports};
        td_rng_init(&proxy.rng, seed);
        serve(&proxy, told[1]);
    }
    (void)close(told[1]);
    const bool listens = read(told[0], &p->ports, sizeof p->ports) == sizeof p->ports;
    (void)close(told[0]);
    return listens;
}

void scenario_proxy_stop(struct scenario_proxy *p)
{
    scenario_end_child(&p->pid);
    if (p->board != NULL)
        (void)munmap(p->board, sizeof *p->board);
}

void scenario_proxy_l1_url(char out[TESTNET_URL_BYTES], const struct scenario_proxy *p,
                           const struct testnet *t)
{
    if (p->ports.http[SCENARIO_PROXY_L1] == 0)
        testnet_l1_url(out, t);
    else
        (void)snprintf(out, TESTNET_URL_BYTES, "http://127.0.0.1:%u",
                       p->ports.http[SCENARIO_PROXY_L1]);
}
