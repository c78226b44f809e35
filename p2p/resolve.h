/* Host names, resolved without blocking the event loop.
 *
 * Each lookup calls getaddrinfo(3) on a thread of its own.  Nothing is cached, so a change of DNS,
 * /etc/hosts or /etc/resolv.conf counts from the next lookup on.  A lookup lasts as long as the
 * system's resolver takes; the caller bounds how many it has under way. */
#pragma once

#include <event2/event.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>

#define P2P_RESOLVED_MAX 8u /* addresses of one name that are tried */

struct p2p_address {
    struct sockaddr_storage storage;
    socklen_t len;
};

/* Where a host can be dialled from. */
enum p2p_scope {
    P2P_SCOPE_NONE,     /* nowhere: 0.0.0.0 or :: in any spelling, or a name under .invalid */
    P2P_SCOPE_LOOPBACK, /* its own machine only */
    P2P_SCOPE_ANY,
};
/* Judged by the text alone, without a lookup.  IPv6 addresses have no brackets. */
enum p2p_scope p2p_host_scope(const char *host);

/* Fills out[P2P_RESOLVED_MAX] and returns the count; 0: not found.  May block. */
typedef uint32_t (*p2p_resolver)(const char *host, uint16_t port, struct p2p_address *out);

struct p2p_lookup_options {
    struct event_base *base;
    p2p_resolver resolver; /* NULL: the system's */
    const char *host;      /* copied; at most 253 bytes */
    uint16_t port;
    uint32_t attempt; /* selects among several addresses, in rotation */
    void *ctx;
    /* Called once from the loop; the lookup is freed by then.  `found` NULL: no usable address. */
    void (*done)(void *ctx, const struct p2p_address *found);
    /* Unless it is NULL, this is called before `done` with all addresses, if there are any. */
    void (*resolved)(void *ctx, const struct p2p_address *all, uint32_t count);
};

struct p2p_lookup;

/* NULL when the system refuses memory, a descriptor or a thread. */
struct p2p_lookup *p2p_lookup_new(const struct p2p_lookup_options *options);
/* Give up before `done`, which is then never called.  Does not wait.  NULL is allowed. */
void p2p_lookup_cancel(struct p2p_lookup *lookup);

/* Fills *out and returns true if `host` is an IPv4 or IPv6 address and needs no lookup. */
bool p2p_address_parse(struct p2p_address *out, const char *host, uint16_t port);
