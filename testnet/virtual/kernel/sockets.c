/* The network.  TCP has timers of its own, so each TCP socket is an abstract Unix socket whose name
 * holds its address.  Only IPv4's loopback addresses exist. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/un.h>

#include "testnet/virtual/kernel/kernel_internal.h"

#define FIRST_PORT 32768u /* Linux's range for outgoing connections */
#define PORTS 28232u
#define CONNECT_RETRY_NS (10u * SIMK_MS)
#define CONNECT_NS (127u * SIMK_SECOND)
#define SOCKET_TYPE_MASK 0xF

/* As with SO_REUSEADDR, only a socket that listens holds its port.  So any number may be bound to
 * one address, and a serial number keeps their names apart. */
struct name {
    sa_family_t family;
    char abstract, mark;
    uint32_t host, serial; /* `host` and `port` in network order */
    uint16_t port, padding;
};

static struct name name_of(uint32_t host, uint16_t port, uint32_t serial)
{
    return (struct name){
        .family = AF_UNIX, .mark = 'T', .host = host, .serial = serial, .port = port};
}

static bool is_name(const struct name *name, socklen_t len)
{
    return len == sizeof *name && name->abstract == '\0' && name->mark == 'T';
}

static uint32_t loopback(void)
{
    return __builtin_bswap32(INADDR_LOOPBACK);
}

/* Returns the address's slot, which is free if nobody has ever listened there. */
static struct simk_listener *listener_at(uint32_t host, uint16_t port)
{
    for (uint64_t i = simk_mix(host, port);; i++) {
        struct simk_listener *l = &simk->listeners[i % SIMK_LISTENERS_MAX];
        if (l->serial == 0 || (l->host == host && l->port == port))
            return l;
    }
}

/* The kernel knows whether the last listener's socket is still open. */
static bool is_listening(uint32_t host, uint16_t port)
{
    const struct name name = name_of(host, port, listener_at(host, port)->serial);
    if (name.serial == 0)
        return false;
    const long probe = SYS(socket, AF_UNIX, SOCK_STREAM, 0);
    const long bound = SYS(bind, probe, &name, sizeof name);
    SYS(close, probe);
    return bound == -EADDRINUSE;
}

static bool is_taken(uint32_t host, uint16_t port)
{
    return is_listening(host, port) ||
           is_listening(host == INADDR_ANY ? loopback() : INADDR_ANY, port);
}

static bool is_local(uint32_t host)
{
    return host == INADDR_ANY || __builtin_bswap32(host) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
}

static long bind_to(int fd, uint32_t host, uint16_t port)
{
    const bool picks = port == 0;
    for (uint32_t tries = 0; tries < (picks ? PORTS : 1u); tries++) {
        if (picks)
            port = __builtin_bswap16((uint16_t)(FIRST_PORT + simk->next_port++ % PORTS));
        if (is_taken(host, port))
            continue;
        const struct name name = name_of(host, port, ++simk->socket_serial);
        return SYS(bind, fd, &name, sizeof name);
    }
    return -EADDRINUSE;
}

/* ---- listening and connecting */

long simk_call_socket(struct simk_call *c)
{
    const int domain = (int)c->a[0].n, type = (int)c->a[1].n;
    if (domain == AF_INET && (type & SOCKET_TYPE_MASK) == SOCK_STREAM)
        return SYS(socket, AF_UNIX, type, 0);
    return domain == AF_UNIX ? simk_call_quiet(c) : -EAFNOSUPPORT;
}

long simk_call_bind(struct simk_call *c)
{
    const struct sockaddr_in *to = c->a[1].p;
    if (to->sin_family != AF_INET)
        return simk_call_pass(c);
    return is_local(to->sin_addr.s_addr)
               ? bind_to((int)c->a[0].n, to->sin_addr.s_addr, to->sin_port)
               : -EADDRNOTAVAIL;
}

long simk_call_listen(struct simk_call *c)
{
    struct name name = {0};
    socklen_t len = sizeof name;
    if (SYS(getsockname, c->a[0].n, &name, &len) != 0 || !is_name(&name, len))
        return simk_call_pass(c);
    struct simk_listener *l = listener_at(name.host, name.port);
    if (l->serial != name.serial && is_taken(name.host, name.port))
        return -EADDRINUSE;
    if (l->serial == 0 && ++simk->listener_count == SIMK_LISTENERS_MAX)
        simk_stop(SIMK_UNSUPPORTED, "more than %u addresses were listened on", SIMK_LISTENERS_MAX);
    *l = (struct simk_listener){.host = name.host, .serial = name.serial, .port = name.port};
    return simk_call_pass(c);
}

/* A listener's queue may be full.  Its room shows in no event, so a thread that may wait tries
 * again and again. */
static long connect_to(struct simk_call *c, const void *name, size_t len)
{
    const long fd = (int)c->a[0].n, status = SYS(fcntl, fd, F_GETFL);
    for (const uint64_t until_ns = simk->now_ns + CONNECT_NS;;) {
        SYS(fcntl, fd, F_SETFL, status | O_NONBLOCK);
        const long result = SYS(connect, fd, name, len);
        SYS(fcntl, fd, F_SETFL, status);
        simk->may_be_ready = true;
        if (result != -EAGAIN)
            return result;
        if ((status & O_NONBLOCK) != 0 || simk->now_ns >= until_ns)
            return -ETIMEDOUT;
        if (simk_interruption(c, false) != 0)
            return -EINTR;
        simk_wait(c, SIMK_SLEEPS, simk->now_ns + CONNECT_RETRY_NS);
    }
}

/* A socket among the host's files leads out of the simulation, even on a read-only mount. */
static bool leads_outside(const struct sockaddr_un *to, size_t len)
{
    char path[sizeof to->sun_path + 1u] = "";
    struct stat about;
    if (len > offsetof(struct sockaddr_un, sun_path) && len <= sizeof *to)
        memcpy(path, to->sun_path, len - offsetof(struct sockaddr_un, sun_path));
    return path[0] != '\0' && SYS(stat, path, &about) == 0 && simk_inode_of(&about) == 0;
}

bool simk_sends_outside(const struct simk_call *c)
{
    const struct msghdr *message = c->a[1].p;
    if (c->number == SYS_sendto && c->a[4].p != NULL)
        return leads_outside(c->a[4].p, (socklen_t)c->a[5].n);
    return c->number == SYS_sendmsg && message->msg_name != NULL &&
           leads_outside(message->msg_name, message->msg_namelen);
}

long simk_call_connect(struct simk_call *c)
{
    const struct sockaddr_in *to = c->a[1].p;
    const size_t len = (socklen_t)c->a[2].n;
    if (to->sin_family != AF_INET)
        return leads_outside(c->a[1].p, len) ? -ENOENT : connect_to(c, to, len);
    if (!is_local(to->sin_addr.s_addr))
        return -ENETUNREACH;
    uint32_t host = to->sin_addr.s_addr == INADDR_ANY ? loopback() : to->sin_addr.s_addr;
    if (is_listening(INADDR_ANY, to->sin_port))
        host = INADDR_ANY;
    const struct name name = name_of(host, to->sin_port, listener_at(host, to->sin_port)->serial);
    (void)bind_to((int)c->a[0].n, loopback(), 0); /* it fails if the program has bound it */
    return connect_to(c, &name, sizeof name);
}

/* ---- names and options */

/* Makes a call whose second and third arguments take an address, and gives it TCP's form. */
static long with_address(struct simk_call *c, bool waits)
{
    void *out = c->a[1].p;
    socklen_t *room = c->a[2].p;
    union {
        struct sockaddr_un any;
        struct name name;
        struct sockaddr_in tcp;
    } got = {0};
    socklen_t len = sizeof got.any;
    c->a[1].p = &got;
    c->a[2].p = &len;
    const long result = waits ? simk_stream_call(c, EPOLLIN, 0) : simk_call_quiet(c);
    c->a[1].p = out;
    c->a[2].p = room;
    if (result < 0 || out == NULL)
        return result;
    if (is_name(&got.name, len)) {
        const struct name name = got.name;
        got.tcp =
            (struct sockaddr_in){.sin_family = AF_INET,
                                 .sin_port = name.port,
                                 .sin_addr = {name.host != INADDR_ANY ? name.host : loopback()}};
        len = sizeof got.tcp;
    }
    memcpy(out, &got, len < *room ? len : *room);
    *room = len;
    return result;
}

long simk_call_accept(struct simk_call *c)
{
    return with_address(c, true);
}

long simk_call_socket_name(struct simk_call *c)
{
    return with_address(c, false);
}

/* The options of TCP and IP are accepted, and read as zero. */
long simk_call_socket_option(struct simk_call *c)
{
    if ((int)c->a[1].n == SOL_SOCKET && (int)c->a[2].n != SO_REUSEPORT)
        return simk_call_pass(c);
    if (c->number == SYS_getsockopt)
        memset(c->a[3].p, 0, *(const socklen_t *)c->a[4].p);
    return 0;
}
