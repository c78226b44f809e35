#define _POSIX_C_SOURCE 200809L
#include "common/http/service.h"

#include <signal.h>
#include <stdio.h>

enum { INTERRUPT, TERMINATE, TIMER, EVENTS };

struct loop {
    const struct node_http_service *service;
    struct event *events[EVENTS];
};

static void on_signal(evutil_socket_t number, short what, void *base)
{
    (void)number;
    (void)what;
    (void)event_base_loopbreak(base);
}

static void on_timer(evutil_socket_t fd, short what, void *arg)
{
    const struct loop *l = arg;
    (void)fd;
    (void)what;
    const uint32_t ms = l->service->tick(l->service->http.ctx);
    (void)event_base_update_cache_time(event_get_base(l->events[TIMER]));
    (void)event_add(l->events[TIMER], &(struct timeval){ms / 1000u, (long)(ms % 1000u) * 1000});
}

static void on_closed(void *ctx, uint64_t conn)
{
    (void)ctx;
    (void)conn;
}

static bool add_events(struct loop *l, struct event_base *base)
{
    l->events[INTERRUPT] = evsignal_new(base, SIGINT, on_signal, base);
    l->events[TERMINATE] = evsignal_new(base, SIGTERM, on_signal, base);
    l->events[TIMER] = evtimer_new(base, on_timer, l);
    for (uint32_t i = 0; i < EVENTS; i++)
        if (l->events[i] == NULL ||
            event_add(l->events[i], i == TIMER ? &(struct timeval){0, 0} : NULL) != 0)
            return false;
    return true;
}

enum td_error node_http_serve(const struct node_http_service *service, char why[160])
{
    static const char *const ANY_HOST[] = {"*"};
    struct node_http_options options = service->http;
    struct loop l = {.service = service};
    struct node_http *http = NULL;
    enum td_error err = TD_E_NOMEM;
    (void)signal(SIGPIPE, SIG_IGN);
    (void)snprintf(why, 160, "out of memory");
    options.base = event_base_new();
    options.hosts = ANY_HOST;
    options.host_count = 1;
    options.closed = on_closed;
    if (options.base != NULL && add_events(&l, options.base))
        err = node_http_new(&http, &options, why);
    if (err == TD_OK) {
        TD_LOG(options.log, TD_LOG_INFO, service->name, "listening",
               TD_LOG_STR("host", options.host), TD_LOG_U64("port", node_http_port(http)));
        service->listening();
        (void)event_base_dispatch(options.base);
        node_http_free(http);
    }
    for (uint32_t i = 0; i < EVENTS; i++)
        if (l.events[i] != NULL)
            event_free(l.events[i]);
    if (options.base != NULL)
        event_base_free(options.base);
    return err;
}
