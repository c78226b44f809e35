#define _POSIX_C_SOURCE 200809L
#include "services/signer/server.h"

#include <errno.h>
#include <event2/listener.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "common/codes.h"
#include "node/signer/pace.h"
#include "p2p/channel.h"

/* A few nodes and commands; the rest is room for strangers, which give way. */
#define SESSIONS_MAX 64u
#define ACCEPT_TURN 8u /* then the connections that exist have their turn */
#define ORIGIN_BYTES 16u
#define IDLE_NS (6u * NODE_SIGNER_LEASE_NS)
#define WARN_EVERY_NS UINT64_C(10000000000)

struct session {
    struct node_signer_server *server;
    struct p2p_channel *channel; /* NULL: this place is free */
    char host[64];
    uint8_t origin[ORIGIN_BYTES];
    uint8_t id[P2P_NOISE_KEY_BYTES];
    char id_text[2u * P2P_NOISE_KEY_BYTES + 1u]; /* as signer.nodes takes it */
    bool listed, identified;
    uint64_t heard_ns; /* of the connection's start, until it is identified */
};

struct node_signer_server {
    struct node_signer_server_options o;
    struct evconnlistener *listener;
    struct event *tick, *resume;
    uint32_t accepted; /* since the listener last rested */
    struct session sessions[SESSIONS_MAX], *attached;
    bool failed;
    char halted_by[2u * P2P_NOISE_KEY_BYTES + 1u]; /* a node's id; empty: not halted */
    uint64_t stranger_warned_ns, refusal_warned_ns, pace_warned_ns;
    struct node_signer_pace pace;
    uint8_t frame[NODE_SIGNER_FRAME_BYTES];
};

static uint64_t now_ns(const struct node_signer_server *s)
{
    return td_clock_mono_ns(&s->o.clock);
}

static void end(struct session *c, const char *why)
{
    struct node_signer_server *s = c->server;
    if (s->attached == c) {
        s->attached = NULL;
        TD_LOG(s->o.log, TD_LOG_INFO, "signer", "node detached", TD_LOG_STR("node", c->id_text),
               TD_LOG_STR("why", why));
    }
    p2p_channel_free(c->channel);
    c->channel = NULL;
}

/* ---- requests */

static bool may_warn(const struct node_signer_server *s, uint64_t *last_ns)
{
    if (*last_ns != 0 && now_ns(s) - *last_ns < WARN_EVERY_NS)
        return false;
    *last_ns = now_ns(s);
    return true;
}

static void report_refusal(const struct session *c, enum node_signer_refusal refusal)
{
    struct node_signer_server *s = c->server;
    const struct td_log_field fields[] = {TD_LOG_STR("node", c->id_text),
                                          TD_LOG_STR("host", c->host),
                                          TD_LOG_STR("why", node_signer_refusal_text(refusal))};
    if (refusal == NODE_SIGNER_IN_USE) /* a standby node asks every second */
        return;
    if (!c->identified && may_warn(s, &s->stranger_warned_ns))
        td_log_put(
            s->o.log,
            &(struct td_log_event){
                .level = TD_LOG_WARN,
                .mod = "signer",
                .msg = "a node was refused",
                .code = NODE_T_SIGNER_STRANGER,
                .hint = "if it is yours, list its id in signer.nodes and compare the genesis",
                .fields = fields,
                .field_count = 3});
    if (c->identified && may_warn(s, &s->refusal_warned_ns))
        td_log_put(s->o.log,
                   &(struct td_log_event){.level = TD_LOG_WARN,
                                          .mod = "signer",
                                          .msg = "a signature was refused",
                                          .code = NODE_T_SIGNER_REFUSED,
                                          .hint = "nothing was signed; look at that node's log",
                                          .fields = fields,
                                          .field_count = 3});
}

static void note_pace(struct node_signer_server *s, uint64_t took_ns)
{
    const bool is_slow = node_signer_pace_note(&s->pace, took_ns, s->o.block_interval_ms);
    const struct td_log_field fields[] = {TD_LOG_U64("signature_ms", s->pace.mean_ms),
                                          TD_LOG_U64("limit_ms", s->pace.limit_ms)};
    if (is_slow && may_warn(s, &s->pace_warned_ns))
        td_log_put(s->o.log, &(struct td_log_event){.level = TD_LOG_WARN,
                                                    .mod = "signer",
                                                    .msg = "signing is too slow for this chain",
                                                    .code = NODE_T_SIGNER_SLOW,
                                                    .hint = "use a faster token or disk",
                                                    .fields = fields,
                                                    .field_count = 2});
}

static void stop(struct node_signer_server *s, const struct store_error *error)
{
    const struct td_log_field fields[] = {TD_LOG_STR("why", error->text)};
    s->failed = true;
    td_log_put(s->o.log,
               &(struct td_log_event){.level = TD_LOG_ERROR,
                                      .mod = "signer",
                                      .msg = "the sign guard or the token has failed",
                                      .code = NODE_T_SIGNER_WRITE,
                                      .hint = "check the disk or the token, then start again",
                                      .fields = fields,
                                      .field_count = 1});
    event_base_loopbreak(s->o.base);
}

static bool serves_another(const struct session *c)
{
    const struct node_signer_server *s = c->server;
    return s->attached != NULL && s->attached != c &&
           now_ns(s) - s->attached->heard_ns < NODE_SIGNER_LEASE_NS;
}

/* Whether this connection may put the request to the keeper; if not, *refusal says why. */
static bool may_ask(const struct session *c, enum node_signer_request_kind kind,
                    enum node_signer_refusal *refusal)
{
    *refusal =
        kind == NODE_SIGNER_ATTACH && c->identified ? NODE_SIGNER_IN_USE : NODE_SIGNER_NOT_ATTACHED;
    switch (kind) {
    case NODE_SIGNER_IDENTIFY:
    case NODE_SIGNER_PROBE:
        return true;
    case NODE_SIGNER_ATTACH:
        return c->identified && !serves_another(c);
    case NODE_SIGNER_SIGN:
    case NODE_SIGNER_BATCH:
    case NODE_SIGNER_DISPERSE:
    case NODE_SIGNER_HALT:
        return c->server->attached == c;
    case NODE_SIGNER_REGISTER:
    case NODE_SIGNER_ABSENT:
    case NODE_SIGNER_START_ERA:
    case NODE_SIGNER_RESTART:
    case NODE_SIGNER_ENDORSE:
        return c->identified;
    }
    return false;
}

static void note(struct session *c, const struct node_signer_request *request,
                 struct node_signer_answer *answer)
{
    struct node_signer_server *s = c->server;
    if (answer->kind == NODE_SIGNER_REFUSED) {
        report_refusal(c, answer->refusal);
    } else if (answer->kind == NODE_SIGNER_IDENTITY) {
        c->identified = true;
        answer->in_use = serves_another(c);
    } else if (answer->kind == NODE_SIGNER_ATTACHED) {
        if (s->attached != NULL && s->attached != c)
            end(s->attached, "silent, and another node takes over");
        s->attached = c;
        TD_LOG(s->o.log, TD_LOG_INFO, "signer", "node attached", TD_LOG_STR("node", c->id_text),
               TD_LOG_STR("host", c->host));
    } else if (request->kind == NODE_SIGNER_REGISTER) {
        TD_LOG(s->o.log, TD_LOG_INFO, "signer", "registration signed",
               TD_LOG_STR("node", c->id_text), TD_LOG_ADDR("registry", &request->registry),
               TD_LOG_ADDR("owner", &request->owner));
    } else if (request->kind == NODE_SIGNER_ABSENT) {
        TD_LOG(s->o.log, TD_LOG_INFO, "signer", "eviction signed", TD_LOG_STR("node", c->id_text),
               TD_LOG_ADDR("validator", &request->validator));
    } else if (request->kind == NODE_SIGNER_START_ERA) {
        TD_LOG(s->o.log, TD_LOG_INFO, "signer", "new era signed", TD_LOG_STR("node", c->id_text),
               TD_LOG_U64("era", request->era), TD_LOG_HASH("batch", &request->batch_hash));
    } else if (request->kind == NODE_SIGNER_RESTART) {
        TD_LOG(s->o.log, TD_LOG_INFO, "signer", "new era signed", TD_LOG_STR("node", c->id_text),
               TD_LOG_U64("era", request->era),
               TD_LOG_STR("unproven", request->keep ? "kept" : "discarded"));
    } else if (request->kind == NODE_SIGNER_ENDORSE) {
        TD_LOG(s->o.log, TD_LOG_INFO, "signer", "batch endorsed", TD_LOG_STR("node", c->id_text),
               TD_LOG_U64("era", request->era), TD_LOG_HASH("batch", &request->batch_hash));
        /* Its messages would be signed in the next era's domain. */
        if (s->attached != NULL && s->attached != c)
            end(s->attached, "the key has left its era");
        s->attached = NULL;
    }
    if (c->identified)
        c->heard_ns = now_ns(s);
}

static void on_frame(void *ctx, struct td_bytes body)
{
    struct session *c = ctx;
    struct node_signer_server *s = c->server;
    struct node_signer_request request = {0};
    struct node_signer_answer answer = {.kind = NODE_SIGNER_REFUSED};
    struct store_error error;
    const uint64_t began_ns = now_ns(s);
    if (s->failed || s->halted_by[0] != '\0')
        return;
    if (!c->listed) {
        answer.refusal = NODE_SIGNER_UNKNOWN_NODE;
    } else if (node_signer_request_decode(&request, body) != TD_OK) {
        answer.refusal = NODE_SIGNER_MALFORMED;
    } else if (request.kind == NODE_SIGNER_HALT && may_ask(c, request.kind, &answer.refusal)) {
        memcpy(s->halted_by, c->id_text, sizeof s->halted_by);
        event_base_loopbreak(s->o.base);
        return;
    } else if (may_ask(c, request.kind, &answer.refusal) &&
               node_keeper_decide(s->o.keeper, &answer, &request, c->id,
                                  td_clock_wall_ms(&s->o.clock), &error) != TD_OK) {
        stop(s, &error);
        return;
    }
    if (answer.kind == NODE_SIGNER_SIGNATURE)
        note_pace(s, now_ns(s) - began_ns);
    note(c, &request, &answer);
    p2p_channel_send(c->channel,
                     td_bytes_of(s->frame, node_signer_answer_encode(s->frame, &answer)));
}

/* ---- connections */

static void on_opened(void *ctx, const uint8_t remote[P2P_NOISE_KEY_BYTES])
{
    struct session *c = ctx;
    const struct node_signer_server_options *o = &c->server->o;
    memcpy(c->id, remote, sizeof c->id);
    const enum td_error encoded =
        td_hex_encode(c->id_text, sizeof c->id_text, TD_HEX_BARE, c->id, sizeof c->id);
    TD_ASSERT(encoded == TD_OK);
    for (size_t i = 0; i < o->node_count; i++)
        c->listed = c->listed || memcmp(o->nodes + i * sizeof c->id, remote, sizeof c->id) == 0;
}

static void on_closed(void *ctx, const char *why)
{
    end(ctx, why);
}

/* What one party usually has: an IPv4 address, or the /64 of an IPv6 address. */
static void origin_of(uint8_t out[ORIGIN_BYTES], const struct sockaddr *from)
{
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
    memset(out, 0, ORIGIN_BYTES);
    if (from->sa_family == AF_INET) {
        memcpy(&v4, from, sizeof v4);
        memcpy(out + 12, &v4.sin_addr, 4);
    } else if (from->sa_family == AF_INET6) {
        memcpy(&v6, from, sizeof v6);
        memcpy(out, &v6.sin6_addr, IN6_IS_ADDR_V4MAPPED(&v6.sin6_addr) ? ORIGIN_BYTES : 8u);
    }
}

static uint32_t strangers_from(const struct node_signer_server *s, const uint8_t *origin)
{
    uint32_t count = 0;
    for (const struct session *c = s->sessions; c < s->sessions + SESSIONS_MAX; c++)
        count += c->channel != NULL && !c->listed && memcmp(c->origin, origin, ORIGIN_BYTES) == 0;
    return count;
}

/* A free place, or that of the oldest stranger of the origin that has most; NULL: none for it. */
static struct session *place(struct node_signer_server *s, const uint8_t *origin)
{
    struct session *worst = NULL;
    uint32_t most = 0;
    if (strangers_from(s, origin) >= NODE_SIGNER_STRANGERS_PER_HOST)
        return NULL;
    for (struct session *c = s->sessions; c < s->sessions + SESSIONS_MAX; c++) {
        if (c->channel == NULL)
            return c;
        const uint32_t count = c->listed ? 0 : strangers_from(s, c->origin);
        if (count > most || (count == most && worst != NULL && c->heard_ns < worst->heard_ns)) {
            worst = c;
            most = count;
        }
    }
    if (worst != NULL)
        end(worst, "no room");
    return worst;
}

static void on_resume(evutil_socket_t fd, short what, void *arg)
{
    struct node_signer_server *s = arg;
    (void)fd;
    (void)what;
    s->accepted = 0;
    evconnlistener_enable(s->listener);
}

static void on_accept(struct evconnlistener *listener, evutil_socket_t fd, struct sockaddr *from,
                      int len, void *arg)
{
    struct node_signer_server *s = arg;
    uint8_t origin[ORIGIN_BYTES];
    /* The listener accepts until its queue is empty, and a handshake costs 0.2 ms at its start. */
    if (++s->accepted >= ACCEPT_TURN && event_add(s->resume, &(struct timeval){0}) == 0)
        evconnlistener_disable(listener);
    origin_of(origin, from);
    struct session *c = place(s, origin);
    if (c == NULL) {
        evutil_closesocket(fd);
        return;
    }
    *c = (struct session){.server = s, .heard_ns = now_ns(s)};
    memcpy(c->origin, origin, sizeof origin);
    (void)getnameinfo(from, (socklen_t)len, c->host, sizeof c->host, NULL, 0, NI_NUMERICHOST);
    const struct p2p_channel_options options = {.base = s->o.base,
                                                .secret = s->o.secret,
                                                .prologue = NODE_SIGNER_PROLOGUE,
                                                .frame_bytes_max = NODE_SIGNER_FRAME_BYTES,
                                                .unsent_bytes_max = NODE_SIGNER_UNSENT_BYTES,
                                                .ctx = c,
                                                .opened = on_opened,
                                                .frame = on_frame,
                                                .closed = on_closed};
    c->channel = p2p_channel_accept(&options, fd);
}

/* Out of descriptors the listener stays readable: rest until the next tick. */
static void on_accept_error(struct evconnlistener *listener, void *arg)
{
    (void)arg;
    evconnlistener_disable(listener);
}

static void on_tick(evutil_socket_t fd, short what, void *arg)
{
    struct node_signer_server *s = arg;
    (void)fd;
    (void)what;
    evconnlistener_enable(s->listener);
    for (struct session *c = s->sessions; c < s->sessions + SESSIONS_MAX; c++)
        if (c->channel != NULL &&
            now_ns(s) - c->heard_ns >= (c->identified ? IDLE_NS : NODE_SIGNER_LEASE_NS))
            end(c, "silent for too long");
}

/* ---- life */

static bool listen_on(struct node_signer_server *s, char why[160])
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE};
    struct addrinfo *found = NULL;
    char port[8];
    snprintf(port, sizeof port, "%u", s->o.port);
    if (getaddrinfo(s->o.host, port, &hints, &found) != 0) {
        snprintf(why, 160, "\"%.100s\" is no address of this machine", s->o.host);
        return false;
    }
    s->listener = evconnlistener_new_bind(
        s->o.base, on_accept, s, LEV_OPT_CLOSE_ON_FREE | LEV_OPT_CLOSE_ON_EXEC | LEV_OPT_REUSEABLE,
        (int)SESSIONS_MAX, found->ai_addr, (int)found->ai_addrlen);
    if (s->listener == NULL)
        snprintf(why, 160, "cannot listen: %s", strerror(errno));
    else
        evconnlistener_set_error_cb(s->listener, on_accept_error);
    freeaddrinfo(found);
    return s->listener != NULL;
}

struct node_signer_server *node_signer_server_new(const struct node_signer_server_options *options,
                                                  char why[160])
{
    struct node_signer_server *s = calloc(1, sizeof *s);
    snprintf(why, 160, "out of memory");
    if (s == NULL)
        return NULL;
    s->o = *options;
    s->tick = event_new(options->base, -1, EV_PERSIST, on_tick, s);
    s->resume = evtimer_new(options->base, on_resume, s);
    if (s->tick != NULL && s->resume != NULL &&
        event_add(s->tick, &(struct timeval){.tv_sec = 1}) == 0 && listen_on(s, why))
        return s;
    node_signer_server_free(s);
    return NULL;
}

void node_signer_server_free(struct node_signer_server *server)
{
    if (server == NULL)
        return;
    for (uint32_t i = 0; i < SESSIONS_MAX; i++)
        p2p_channel_free(server->sessions[i].channel);
    if (server->listener != NULL)
        evconnlistener_free(server->listener);
    if (server->tick != NULL)
        event_free(server->tick);
    if (server->resume != NULL)
        event_free(server->resume);
    free(server);
}

bool node_signer_server_failed(const struct node_signer_server *server)
{
    return server->failed;
}

const char *node_signer_server_halted_by(const struct node_signer_server *server)
{
    return server->halted_by[0] != '\0' ? server->halted_by : NULL;
}
