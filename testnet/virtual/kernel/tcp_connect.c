/* How TCP sockets get their addresses, and find each other. */
#define _GNU_SOURCE
#include <netinet/in.h>
#include <poll.h>
#include <string.h>

#include "testnet/virtual/kernel/tcp.h"

#define CONNECT_NS (127u * SIMK_SECOND) /* until Linux has sent its last SYN */
#define MAPPED_PREFIX_BYTES 12u

union address {
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

static const uint8_t MAPPED_PREFIX[MAPPED_PREFIX_BYTES] = {[10] = 0xFF, 0xFF};

/* ---- addresses */

/* Fills the host and port.  Returns -EADDRNOTAVAIL for another machine's address. */
static long read_address(struct simk_binding *out, const struct simk_call *c, unsigned flags)
{
    const union address *a = c->a[1].p;
    const bool is_v6 = (flags & SIMK_TCP_IPV6) != 0, is_only = (flags & SIMK_TCP_IPV6_ONLY) != 0;
    if ((socklen_t)c->a[2].n <
        (is_v6 ? offsetof(struct sockaddr_in6, sin6_scope_id) : sizeof a->v4))
        return -EINVAL;
    if (a->v4.sin_family != (is_v6 ? AF_INET6 : AF_INET))
        return -EAFNOSUPPORT;
    const struct in6_addr *v6 = &a->v6.sin6_addr;
    out->port = a->v4.sin_port;
    if (is_v6 && (is_only || memcmp(v6, MAPPED_PREFIX, MAPPED_PREFIX_BYTES) != 0)) {
        out->host = IN6_IS_ADDR_LOOPBACK(v6) ? SIMK_LOOPBACK_6
                    : is_only                ? SIMK_ANY_6
                                             : SIMK_ANY_BOTH;
        return IN6_IS_ADDR_LOOPBACK(v6) || IN6_IS_ADDR_UNSPECIFIED(v6) ? 0 : -EADDRNOTAVAIL;
    }
    out->host = __builtin_bswap32(is_v6 ? v6->s6_addr32[3] : a->v4.sin_addr.s_addr);
    return out->host == SIMK_ANY_4 || out->host >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET
               ? 0
               : -EADDRNOTAVAIL;
}

static void write_address(void *out, socklen_t *room, unsigned flags, uint32_t host, uint16_t port)
{
    union address a = {.v4 = {AF_INET, port, {__builtin_bswap32(host)}, {0}}};
    socklen_t len = sizeof a.v4;
    if ((flags & SIMK_TCP_IPV6) != 0) {
        a.v6 = (struct sockaddr_in6){.sin6_family = AF_INET6, .sin6_port = port};
        len = sizeof a.v6;
        if (simk_is_ipv4(host)) {
            memcpy(&a.v6.sin6_addr, MAPPED_PREFIX, MAPPED_PREFIX_BYTES);
            a.v6.sin6_addr.s6_addr32[3] = __builtin_bswap32(host);
        } else {
            a.v6.sin6_addr.s6_addr[15] = host == SIMK_LOOPBACK_6;
        }
    }
    memcpy(out, &a, len < *room ? len : *room);
    *room = len;
}

static struct simk_name name_of(int fd, bool of_peer)
{
    struct simk_name name = {0};
    socklen_t len = sizeof name;
    (void)SIMK_RAW6(of_peer ? SYS_getpeername : SYS_getsockname, fd, &name, &len, 0, 0, 0, 0);
    return name;
}

static uint32_t loopback_like(uint32_t host)
{
    return simk_is_ipv4(host) ? SIMK_LOOPBACK_4 : SIMK_LOOPBACK_6;
}

static uint32_t any_host(unsigned flags)
{
    return (flags & SIMK_TCP_IPV6) == 0        ? SIMK_ANY_4
           : (flags & SIMK_TCP_IPV6_ONLY) != 0 ? SIMK_ANY_6
                                               : SIMK_ANY_BOTH;
}

/* An accepted socket has its listener's name, so the client's says which host was asked for. */
long simk_tcp_name(int fd, bool of_peer, void *out, socklen_t *room)
{
    const unsigned flags = simk_tcp_change(fd, 0, 0);
    const bool is_accepted = (flags & SIMK_TCP_ACCEPTED) != 0;
    if ((flags & SIMK_TCP_CONNECTED) == 0) {
        const struct simk_name own = name_of(fd, false);
        if (!of_peer)
            write_address(out, room, flags, own.serial != 0 ? own.host : any_host(flags), own.port);
        return of_peer ? -ENOTCONN : 0;
    }
    struct simk_name client = name_of(fd, is_accepted), server = name_of(fd, !is_accepted);
    if (simk_is_wildcard(server.host))
        server.host = client.to != 0
                          ? client.to
                          : loopback_like(server.host == SIMK_ANY_BOTH ? client.host : server.host);
    if (simk_is_wildcard(client.host))
        client.host = loopback_like(server.host);
    const struct simk_name *name = of_peer == is_accepted ? &client : &server;
    write_address(out, room, flags, name->host, name->port);
    return 0;
}

uint32_t simk_tcp_end(int fd, bool of_peer)
{
    const bool is_accepted = (simk_tcp_change(fd, 0, 0) & SIMK_TCP_ACCEPTED) != 0;
    return name_of(fd, is_accepted).serial * 2u + (of_peer == is_accepted);
}

/* ---- servers */

static void read_options(struct simk_binding *out, int fd, unsigned flags)
{
    out->reuses_address = simk_socket_option(fd, SO_REUSEADDR) != 0;
    out->reuses_port = (flags & SIMK_TCP_REUSES_PORT) != 0;
}

long simk_tcp_bind(struct simk_call *c)
{
    const int fd = (int)c->a[0].n;
    const unsigned flags = simk_tcp_change(fd, 0, 0);
    struct simk_binding wanted = {0};
    struct simk_name name;
    const long result = read_address(&wanted, c, flags);
    read_options(&wanted, fd, flags);
    return result != 0                      ? result
           : name_of(fd, false).serial != 0 ? -EINVAL
                                            : simk_port_bind(&name, fd, wanted, 0);
}

/* The kernel's queue is as long as it can be, and the program's limit is kept here. */
long simk_tcp_listen(struct simk_call *c)
{
    const int fd = (int)c->a[0].n;
    const unsigned flags = simk_tcp_change(fd, 0, 0);
    struct simk_name name = name_of(fd, false);
    if (name.serial == 0 &&
        simk_port_bind(&name, fd, (struct simk_binding){.host = any_host(flags)}, 0) != 0)
        return -EADDRINUSE;
    struct simk_binding *b = simk_port_find(&name);
    if (b == NULL || (flags & SIMK_TCP_CONNECTED) != 0)
        return -EINVAL;
    read_options(b, fd, flags);
    if (!b->listens && simk_port_is_taken(b))
        return -EADDRINUSE;
    b->listens = true;
    b->backlog = (uint32_t)c->a[1].n;
    (void)simk_tcp_change(fd, 0, SIMK_TCP_LISTENS);
    return SYS(listen, fd, INT32_MAX);
}

/* ---- a full queue.  A client is connected once its socket is writable, which a Unix socket is
 * while less than a quarter of its buffer is used.  So one that must wait sends that much ballast,
 * and accept takes it away. */

struct ballast {
    char mark[24];
    uint64_t len; /* behind this header */
};

static const struct ballast BALLAST = {"\0tandem-sim: no SYN-ACK", 0};
static uint8_t ballast_bytes[1 << 14];

static void move_ballast(long number, int fd, uint64_t left)
{
    for (long len = 1; left > 0 && len > 0; left -= (uint64_t)len)
        len = SIMK_RAW6(number, fd, ballast_bytes,
                        left < sizeof ballast_bytes ? left : sizeof ballast_bytes, MSG_DONTWAIT, 0,
                        0, 0);
}

static void add_ballast(int fd)
{
    struct ballast header = BALLAST;
    header.len = (uint64_t)simk_socket_option(fd, SO_SNDBUF) / 4u;
    SYS(sendto, fd, &header, sizeof header, MSG_DONTWAIT);
    move_ballast(SYS_sendto, fd, header.len);
}

/* Returns false if the client has given up while it waited. */
static bool drop_ballast(int fd)
{
    struct ballast header;
    if (SYS(recvfrom, fd, &header, sizeof header, MSG_PEEK | MSG_DONTWAIT) != sizeof header ||
        memcmp(header.mark, BALLAST.mark, sizeof header.mark) != 0)
        return true;
    move_ballast(SYS_recvfrom, fd, sizeof header + header.len);
    return (simk_events(fd) & POLLHUP) == 0;
}

long simk_tcp_accept(struct simk_call *c)
{
    struct simk_call bare = {.number = c->number, .a = {c->a[0], [3] = c->a[3]}};
    struct simk_tcp tcp;
    int fd;
    while ((fd = (int)simk_attempt(&bare)) >= 0) {
        const struct simk_name name = name_of(fd, false);
        struct simk_binding *listener = simk_port_find(&name);
        if (listener != NULL)
            listener->queued--;
        if (drop_ballast(fd))
            break;
        SYS(close, fd);
    }
    if (fd < 0)
        return fd;
    (void)simk_tcp_load(&tcp, (int)c->a[0].n);
    tcp.flags &= (uint16_t) ~(SIMK_TCP_LISTENS | SIMK_TCP_SIZED);
    tcp.flags |= SIMK_TCP_CONNECTED | SIMK_TCP_ACCEPTED;
    simk_tcp_store(fd, tcp);
    if (c->a[1].p != NULL)
        (void)simk_tcp_name(fd, true, c->a[1].p, c->a[2].p);
    return fd;
}

/* ---- clients */

static long enqueue(int fd, uint32_t host, uint16_t port)
{
    struct simk_name own = name_of(fd, false);
    if (own.serial == 0 &&
        simk_port_bind(&own, fd, (struct simk_binding){.host = loopback_like(host)}, host) != 0)
        return -EADDRNOTAVAIL;
    for (struct simk_binding *b; (b = simk_port_listener(host, port, own.serial)) != NULL;) {
        struct simk_name name = simk_name_of(b);
        const long result = simk_attempt(
            &(struct simk_call){.number = SYS_connect, .a = {{fd}, {.p = &name}, {sizeof name}}});
        if (result == 0 && b->queued++ > b->backlog)
            add_ballast(fd);
        if (result != -ECONNREFUSED)
            return result == -EAGAIN ? -ETIMEDOUT : result;
        *b = (struct simk_binding){0};
    }
    return -ECONNREFUSED;
}

static long await_accept(struct simk_call *c, int fd)
{
    const uint64_t given_up_ns = simk->now_ns + CONNECT_NS,
                   own_ns = simk_socket_deadline(fd, POLLOUT);
    long result = 0;
    while ((simk_events(fd) & POLLOUT) == 0) {
        if (!simk_would_wait(fd, 0))
            return -EALREADY;
        if (simk->now_ns >= own_ns)
            return -EINPROGRESS;
        if (simk->now_ns >= given_up_ns) {
            SYS(shutdown, fd, SHUT_RDWR);
            return -ETIMEDOUT;
        }
        if ((result = simk_interruption(c, own_ns == SIMK_NEVER)) != 0)
            return result;
        simk_wait_for_file(c, fd, POLLOUT, own_ns < given_up_ns ? own_ns : given_up_ns);
    }
    (void)simk_tcp_change(fd, SIMK_TCP_IN_PROGRESS, 0);
    return simk_socket_option(fd, SO_ERROR) != 0 ? -ECONNREFUSED : 0;
}

long simk_tcp_connect(struct simk_call *c)
{
    const int fd = (int)c->a[0].n;
    const unsigned flags = simk_tcp_change(fd, SIMK_TCP_REFUSED, 0);
    struct simk_binding to = {0};
    if ((flags & SIMK_TCP_REFUSED) != 0)
        return -ECONNREFUSED;
    if ((flags & SIMK_TCP_IN_PROGRESS) != 0)
        return await_accept(c, fd);
    if ((flags & (SIMK_TCP_CONNECTED | SIMK_TCP_LISTENS)) != 0)
        return -EISCONN;
    long result = read_address(&to, c, flags);
    if (result != 0)
        return result == -EADDRNOTAVAIL ? -ENETUNREACH : result;
    result = enqueue(fd, simk_is_wildcard(to.host) ? loopback_like(to.host) : to.host, to.port);
    const bool waits = simk_would_wait(fd, 0);
    if (result != 0 && (waits || result != -ECONNREFUSED))
        return result;
    (void)simk_tcp_change(
        fd, 0, result != 0 ? SIMK_TCP_REFUSED : SIMK_TCP_CONNECTED | SIMK_TCP_IN_PROGRESS);
    return waits ? await_accept(c, fd) : -EINPROGRESS;
}
