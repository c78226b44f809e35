/* The calls on sockets.  TCP is imitated.  Unix sockets and UDP are the kernel's, in a network
 * namespace that has only the loopback device. */
#define _GNU_SOURCE
#include <linux/netlink.h>
#include <netinet/in.h>
#include <poll.h>
#include <string.h>
#include <sys/un.h>

#include "testnet/virtual/kernel/tcp.h"

#define CONNECT_RETRY_NS (10u * SIMK_MS)
#define SOCKET_TYPE_MASK 0xF
#define OWN_HOST 0x7FFFFFFEu /* 127.255.255.254 */

int simk_socket_option(int fd, int name)
{
    int value = 0;
    socklen_t len = sizeof value;
    SYS(getsockopt, fd, SOL_SOCKET, name, &value, &len);
    return value;
}

enum simk_protocol simk_protocol_of(int fd)
{
    struct simk_tcp tcp;
    return simk_tcp_load(&tcp, fd)                              ? SIMK_TCP
           : simk_socket_option(fd, SO_PROTOCOL) == IPPROTO_UDP ? SIMK_UDP
                                                                : SIMK_OTHER;
}

static enum simk_protocol protocol(const struct simk_call *c)
{
    return simk_descriptor((int)c->a[0].n)->protocol;
}

long simk_call_socket(struct simk_call *c)
{
    const int domain = (int)c->a[0].n, type = (int)c->a[1].n & SOCKET_TYPE_MASK;
    const int number = (int)c->a[2].n;
    if (domain == AF_UNIX || (domain == AF_NETLINK && number == NETLINK_ROUTE))
        return simk_call_quiet(c);
    if (domain != AF_INET && domain != AF_INET6)
        return -EAFNOSUPPORT;
    if (type == SOCK_STREAM && (number == 0 || number == IPPROTO_TCP))
        return simk_tcp_socket(domain, (int)c->a[1].n);
    return type == SOCK_DGRAM && (number == 0 || number == IPPROTO_UDP) ? simk_call_quiet(c)
                                                                        : -EPROTONOSUPPORT;
}

/* ---- UDP */

/* The kernel would pick a port at random.  Both families have it at the same offset. */
static long bind_to_free_port(int fd, struct sockaddr_in6 *address, socklen_t len)
{
    long result = -EADDRINUSE;
    for (uint32_t tries = 0; result == -EADDRINUSE && tries < SIMK_PORTS; tries++) {
        address->sin6_port = simk_port_next();
        result = SYS(bind, fd, address, len);
    }
    return result;
}

void simk_udp_prepare(int fd)
{
    struct sockaddr_in6 own = {0};
    socklen_t len = sizeof own;
    if (SYS(getsockname, fd, &own, &len) == 0 && own.sin6_port == 0)
        (void)bind_to_free_port(fd, &own, len);
}

/* A busy kernel delivers later, but in order.  So what was sent has arrived once a datagram behind
 * it has, and the refusal of it after a second one. */
void simk_udp_deliver(void)
{
    struct sockaddr_in own = {.sin_family = AF_INET, .sin_addr = {__builtin_bswap32(OWN_HOST)}};
    socklen_t len = sizeof own;
    const long fd = SYS(socket, AF_INET, SOCK_DGRAM, 0);
    SYS(bind, fd, &own, len);
    SYS(getsockname, fd, &own, &len);
    for (int round = 0; round < 2 && SYS(sendto, fd, "", 0, 0, &own, len) == 0; round++)
        SYS(recvfrom, fd, 0, 0);
    SYS(close, fd);
}

/* ---- Unix sockets */

/* A socket among the host's files leads out of the simulation, even on a read-only mount. */
static bool leads_outside(const struct sockaddr_un *to, size_t len)
{
    char path[sizeof to->sun_path + 1u] = "";
    struct stat about;
    if (len > offsetof(struct sockaddr_un, sun_path) && len <= sizeof *to &&
        to->sun_family == AF_UNIX)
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

/* ---- the calls */

long simk_call_bind(struct simk_call *c)
{
    struct sockaddr_in6 address = {0};
    const socklen_t given = (socklen_t)c->a[2].n,
                    len = given < sizeof address ? given : sizeof address;
    if (protocol(c) != SIMK_UDP)
        return protocol(c) == SIMK_TCP ? simk_tcp_bind(c) : simk_call_pass(c);
    memcpy(&address, c->a[1].p, len);
    return address.sin6_port == 0 ? bind_to_free_port((int)c->a[0].n, &address, len)
                                  : simk_call_quiet(c);
}

long simk_call_listen(struct simk_call *c)
{
    return protocol(c) == SIMK_TCP ? simk_tcp_listen(c) : simk_call_pass(c);
}

/* Room in the queue of a Unix socket shows in no event, so the thread tries again and again. */
long simk_call_connect(struct simk_call *c)
{
    const int fd = (int)c->a[0].n;
    if (protocol(c) == SIMK_TCP)
        return simk_tcp_connect(c);
    if (protocol(c) == SIMK_UDP)
        simk_udp_prepare(fd);
    if (leads_outside(c->a[1].p, (socklen_t)c->a[2].n))
        return -ENOENT;
    for (const uint64_t until_ns = simk_socket_deadline(fd, POLLOUT);;) {
        long result = simk_attempt(c);
        if (result != -EAGAIN || !simk_would_wait(fd, 0) || simk->now_ns >= until_ns ||
            (result = simk_interruption(c, until_ns == SIMK_NEVER)) != 0)
            return result;
        simk_wait(c, SIMK_SLEEPS, simk->now_ns + CONNECT_RETRY_NS);
    }
}

/* A server may shut its listener down to wake the thread that accepts. */
static long try_accept(struct simk_call *c)
{
    const long fd = protocol(c) == SIMK_TCP ? simk_tcp_accept(c) : simk_attempt(c);
    return fd == -EAGAIN && (simk_events((int)c->a[0].n) & POLLRDHUP) != 0 ? -EINVAL : fd;
}

long simk_call_accept(struct simk_call *c)
{
    static const char NO_FILE[SIMK_FILE_BYTES] = {};
    const long failed = simk_fault_at(c, SIMK_AT_ACCEPT, NO_FILE, false);
    return failed != 0 ? failed : simk_stream_call(c, POLLIN, 0, try_accept);
}

long simk_call_shutdown(struct simk_call *c)
{
    return protocol(c) == SIMK_TCP ? simk_tcp_shutdown(c) : simk_call_pass(c);
}

long simk_call_socket_name(struct simk_call *c)
{
    return protocol(c) == SIMK_TCP
               ? simk_tcp_name((int)c->a[0].n, c->number == SYS_getpeername, c->a[1].p, c->a[2].p)
               : simk_call_quiet(c);
}

long simk_call_socket_option(struct simk_call *c)
{
    const int name = (int)c->a[1].n == SOL_SOCKET ? (int)c->a[2].n : 0;
    if (protocol(c) == SIMK_TCP)
        return simk_tcp_option(c);
    if (name == SO_MAX_PACING_RATE) /* it would make the socket pass for TCP's */
        return -ENOPROTOOPT;
    if (name == SO_REUSEPORT && protocol(c) == SIMK_UDP) /* it would pick a receiver at random */
        c->a[2].n = SO_REUSEADDR;
    return simk_call_pass(c);
}
