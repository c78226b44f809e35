/* The proxy's side for WebSockets.  What a client sends passes as it is.  What its node sends is
 * cut into frames, of which each text is a whole message (RFC 6455, section 5.2). */
#include <event2/buffer.h>
#include <event2/listener.h>
#include <netinet/in.h>
#include <stdlib.h>

#include "base/core/assert.h"
#include "common/http/ws_frame.h"
#include "testnet/runner/scenario_proxy_internal.h"

struct tunnel {
    const struct proxy_door *door;
    struct bufferevent *client, *node;
    struct event *timer;
    bool has_shaken_hands;
    bool is_first_drawn; /* the first frame has been late, and is now due */
    bool has_node_ended;
};

static void close_tunnel(struct tunnel *t)
{
    bufferevent_free(t->client);
    bufferevent_free(t->node);
    event_free(t->timer);
    free(t);
}

/* Returns the length of the first frame, or 0 unless all of it is there. */
static size_t frame_bytes(struct evbuffer *in)
{
    uint8_t head[10] = {};
    (void)evbuffer_copyout(in, head, sizeof head);
    const size_t more = head[1] == 126 ? 2 : head[1] == 127 ? 8 : 0;
    size_t len = more == 0 ? head[1] : 0;
    for (size_t i = 0; i < more; i++)
        len = len << 8 | head[2u + i];
    return evbuffer_get_length(in) >= 2u + more + len ? 2u + more + len : 0;
}

/* A late message holds up those behind it. */
static void pass_frames(struct tunnel *t, struct evbuffer *in, struct evbuffer *out)
{
    for (size_t len; !evtimer_pending(t->timer, NULL) && (len = frame_bytes(in)) > 0;) {
        const struct td_bytes frame = td_bytes_of(evbuffer_pullup(in, (ev_ssize_t)len), len);
        const bool is_drawn = t->is_first_drawn || (frame.ptr[0] & 0x0F) != NODE_WS_TEXT;
        const struct scenario_answers *fault = is_drawn ? NULL : proxy_draw(t->door, frame);
        t->is_first_drawn = fault != NULL && fault->what == SCENARIO_LATE;
        if (t->is_first_drawn) {
            const struct timeval delay = proxy_delay(fault);
            (void)evtimer_add(t->timer, &delay);
            return;
        }
        for (int copies = fault == NULL ? 1 : fault->what == SCENARIO_LOST ? 0 : 2; copies-- > 0;)
            (void)evbuffer_add(out, frame.ptr, len);
        (void)evbuffer_drain(in, len);
    }
}

/* Also ends the tunnel once the client has all that its node sent, or if it takes too little. */
static void pass(struct bufferevent *, void *tunnel)
{
    struct tunnel *t = tunnel;
    struct evbuffer *in = bufferevent_get_input(t->node), *out = bufferevent_get_output(t->client);
    (void)bufferevent_write_buffer(t->node, bufferevent_get_input(t->client));
    if (!t->has_shaken_hands) {
        const struct evbuffer_ptr gap = evbuffer_search(in, "\r\n\r\n", 4, NULL);
        t->has_shaken_hands = gap.pos >= 0;
        (void)evbuffer_remove_buffer(in, out, gap.pos >= 0 ? (size_t)gap.pos + 4u : 0);
    }
    if (t->has_shaken_hands)
        pass_frames(t, in, out);
    const size_t unsent = evbuffer_get_length(out);
    if ((t->has_node_ended && unsent == 0 && !evtimer_pending(t->timer, NULL)) ||
        unsent + evbuffer_get_length(bufferevent_get_output(t->node)) > PROXY_ANSWER_BYTES_MAX)
        close_tunnel(t);
}

static void on_timer(evutil_socket_t, short, void *tunnel)
{
    pass(NULL, tunnel);
}

static void on_event(struct bufferevent *side, short events, void *tunnel)
{
    struct tunnel *t = tunnel;
    if (side == t->client) {
        close_tunnel(t);
    } else if (events != BEV_EVENT_CONNECTED) {
        t->has_node_ended = true;
        pass(NULL, t);
    }
}

static void on_accept(struct evconnlistener *, evutil_socket_t fd, struct sockaddr *, int,
                      void *ctx)
{
    const struct proxy_door *door = ctx;
    struct proxy *p = door->proxy;
    struct tunnel *t = malloc(sizeof *t);
    TD_ASSERT(t != NULL);
    *t = (struct tunnel){.door = door,
                         .client = bufferevent_socket_new(p->base, fd, BEV_OPT_CLOSE_ON_FREE),
                         .node =
                             proxy_dial(p, p->behind.ws[proxy_route(door, td_bytes_of(NULL, 0))]),
                         .timer = evtimer_new(p->base, on_timer, t)};
    TD_ASSERT(t->client != NULL && t->timer != NULL);
    bufferevent_setcb(t->client, pass, pass, on_event, t);
    bufferevent_setcb(t->node, pass, NULL, on_event, t);
    (void)bufferevent_enable(t->client, EV_READ);
}

uint16_t proxy_ws_listen(struct proxy_door *door)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t len = sizeof address;
    struct evconnlistener *listener =
        evconnlistener_new_bind(door->proxy->base, on_accept, door, LEV_OPT_CLOSE_ON_FREE, -1,
                                (struct sockaddr *)&address, sizeof address);
    return listener != NULL && getsockname(evconnlistener_get_fd(listener),
                                           (struct sockaddr *)&address, &len) == 0
               ? ntohs(address.sin_port)
               : 0;
}
