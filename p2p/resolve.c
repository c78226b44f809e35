#define _GNU_SOURCE 1 /* getaddrinfo, inet_aton */
#include "p2p/resolve.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/host/scheduling.h"

#define NAME_BYTES 254u

/* Shared by the loop and the thread; whichever lets go last frees it. */
struct p2p_lookup {
    struct p2p_lookup_options options;
    char host[NAME_BYTES];
    atomic_int holders;
    int wake_fd;
    struct event *wake; /* the loop's */
    atomic_uint count;  /* stored after `found` is complete */
    struct p2p_address found[P2P_RESOLVED_MAX];
};

/* ---- addresses */

bool p2p_address_parse(struct p2p_address *out, const char *host, uint16_t port)
{
    struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = htons(port)};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
    memset(out, 0, sizeof *out);
    if (inet_pton(AF_INET, host, &v4.sin_addr) == 1) {
        memcpy(&out->storage, &v4, sizeof v4);
        out->len = sizeof v4;
    } else if (inet_pton(AF_INET6, host, &v6.sin6_addr) == 1) {
        memcpy(&out->storage, &v6, sizeof v6);
        out->len = sizeof v6;
    }
    return out->len != 0;
}

/* All of 0.0.0.0/8 means "this host" (RFC 1122) and is no destination. */
static enum p2p_scope scope_v4(uint8_t first_byte)
{
    if (first_byte == 0)
        return P2P_SCOPE_NONE;
    return first_byte == 127 ? P2P_SCOPE_LOOPBACK : P2P_SCOPE_ANY;
}

static enum p2p_scope scope_v6(const struct in6_addr *a)
{
    if (IN6_IS_ADDR_V4MAPPED(a))
        return scope_v4(a->s6_addr[12]);
    if (IN6_IS_ADDR_UNSPECIFIED(a))
        return P2P_SCOPE_NONE;
    return IN6_IS_ADDR_LOOPBACK(a) ? P2P_SCOPE_LOOPBACK : P2P_SCOPE_ANY;
}

/* Whether the last label of `host` is `label`; a final dot is ignored. */
static bool is_under(const char *host, const char *label)
{
    size_t len = strlen(host), n = strlen(label);
    if (len > 0 && host[len - 1u] == '.')
        len--;
    return len >= n && strncasecmp(host + len - n, label, n) == 0 &&
           (len == n || host[len - n - 1u] == '.');
}

enum p2p_scope p2p_host_scope(const char *host)
{
    struct in_addr v4;
    struct in6_addr v6;
    if (inet_aton(host, &v4) != 0) /* takes "0" and "0x0", as getaddrinfo does */
        return scope_v4((uint8_t)(ntohl(v4.s_addr) >> 24));
    if (inet_pton(AF_INET6, host, &v6) == 1)
        return scope_v6(&v6);
    if (is_under(host, "invalid")) /* RFC 6761, as the next */
        return P2P_SCOPE_NONE;
    return is_under(host, "localhost") ? P2P_SCOPE_LOOPBACK : P2P_SCOPE_ANY;
}

/* Filtering resolvers answer with 0.0.0.0, which would lead to this machine. */
static bool is_destination(const struct p2p_address *a)
{
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
    memcpy(&v4, &a->storage, sizeof v4);
    memcpy(&v6, &a->storage, sizeof v6);
    if (a->storage.ss_family == AF_INET)
        return scope_v4((uint8_t)(ntohl(v4.sin_addr.s_addr) >> 24)) != P2P_SCOPE_NONE;
    return a->storage.ss_family == AF_INET6 && scope_v6(&v6.sin6_addr) != P2P_SCOPE_NONE;
}

/* ---- the thread */

static uint32_t system_resolver(const char *host, uint16_t port, struct p2p_address *out)
{
    const struct addrinfo hints = {
        .ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
    struct addrinfo *list = NULL;
    char service[8];
    uint32_t count = 0;
    snprintf(service, sizeof service, "%u", port);
    if (p2p_host_scope(host) == P2P_SCOPE_NONE || getaddrinfo(host, service, &hints, &list) != 0)
        return 0;
    for (const struct addrinfo *at = list; at != NULL && count < P2P_RESOLVED_MAX;
         at = at->ai_next) {
        memcpy(&out[count].storage, at->ai_addr, at->ai_addrlen);
        out[count++].len = at->ai_addrlen;
    }
    freeaddrinfo(list);
    return count;
}

static void unref(struct p2p_lookup *l)
{
    if (atomic_fetch_sub(&l->holders, 1) > 1)
        return;
    close(l->wake_fd);
    free(l);
}

static void *resolve(void *arg)
{
    struct p2p_lookup *l = arg;
    td_thread_name("resolve");
    uint32_t kept = 0, count = l->options.resolver(l->host, l->options.port, l->found);
    for (uint32_t i = 0; i < count; i++)
        if (is_destination(&l->found[i]))
            l->found[kept++] = l->found[i];
    atomic_store(&l->count, kept);
    (void)eventfd_write(l->wake_fd, 1); /* the counter is at zero, so there is room */
    unref(l);
    return NULL;
}

/* Detached, and deaf to the signals that the loop handles. */
static bool start_thread(struct p2p_lookup *l)
{
    pthread_t thread;
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    bool started = pthread_create(&thread, NULL, resolve, l) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (started)
        pthread_detach(thread);
    return started;
}

/* ---- the loop */

static void on_wake(evutil_socket_t fd, short what, void *arg)
{
    struct p2p_lookup *l = arg;
    const struct p2p_lookup_options o = l->options;
    const uint32_t count = atomic_load(&l->count);
    const struct p2p_address found = l->found[count == 0 ? 0 : o.attempt % count];
    (void)fd;
    (void)what;
    if (o.resolved != NULL && count > 0)
        o.resolved(o.ctx, l->found, count);
    p2p_lookup_cancel(l);
    o.done(o.ctx, count == 0 ? NULL : &found);
}

struct p2p_lookup *p2p_lookup_new(const struct p2p_lookup_options *options)
{
    struct p2p_lookup *l = calloc(1, sizeof *l);
    if (l == NULL)
        return NULL;
    l->options = *options;
    if (l->options.resolver == NULL)
        l->options.resolver = system_resolver;
    snprintf(l->host, sizeof l->host, "%s", options->host);
    atomic_init(&l->holders, 2);
    atomic_init(&l->count, 0);
    l->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (l->wake_fd >= 0)
        l->wake = event_new(options->base, l->wake_fd, EV_READ, on_wake, l);
    if (l->wake != NULL && event_add(l->wake, NULL) == 0 && start_thread(l))
        return l;
    if (l->wake != NULL)
        event_free(l->wake);
    if (l->wake_fd >= 0)
        close(l->wake_fd);
    free(l);
    return NULL;
}

void p2p_lookup_cancel(struct p2p_lookup *lookup)
{
    if (lookup == NULL)
        return;
    event_free(lookup->wake);
    unref(lookup);
}
