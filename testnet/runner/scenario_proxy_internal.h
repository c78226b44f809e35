/* What the proxy's sides for HTTP and for WebSockets share. */
#pragma once

#include <event2/bufferevent.h>

#include "base/core/rng.h"
#include "testnet/runner/scenario_proxy.h"

/* Of one answer or message, as a node sends at most. */
#define PROXY_ANSWER_BYTES_MAX ((size_t)64 << 20)

struct proxy {
    const struct scenario *s;
    struct scenario_board *board;
    struct scenario_ports behind;
    struct event_base *base;
    struct td_rng rng;
    struct proxy_door {
        struct proxy *proxy;
        uint32_t node; /* or SCENARIO_PROXY_L1 */
    } doors[SCENARIO_PROXY_L1 + 1u];
};

/* Returns the node that gets a request or connection: the door's, or one that is behind. */
uint32_t proxy_route(const struct proxy_door *door, struct td_bytes request);
/* Returns the fault that hits the answer to this request, or this message; NULL if none does. */
const struct scenario_answers *proxy_draw(const struct proxy_door *door, struct td_bytes text);
/* Begins to connect to a port of this machine.  A failure is an event of the result. */
struct bufferevent *proxy_dial(struct proxy *p, uint16_t port);
struct timeval proxy_delay(const struct scenario_answers *a);

/* Returns the port on which the door takes WebSockets, or 0. */
uint16_t proxy_ws_listen(struct proxy_door *door);
