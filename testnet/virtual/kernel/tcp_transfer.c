/* The bytes of a TCP connection, and its end. */
#define _GNU_SOURCE
#include <poll.h>

#include "testnet/virtual/kernel/tcp.h"

/* Linux doubles this, to what TCP's buffer grows to on the loopback device. */
#define GROWN_BUFFER_BYTES (1280 * 1024)
#define SEGMENT_BYTES 65536u

static uint32_t *abort_slot(uint32_t end)
{
    return &simk->aborted[end % SIMK_COUNTERS];
}

void simk_tcp_close(int fd)
{
    struct linger linger = {0};
    socklen_t len = sizeof linger;
    SYS(getsockopt, fd, SOL_SOCKET, SO_LINGER, &linger, &len);
    if (linger.l_onoff != 0 && linger.l_linger == 0) {
        const uint32_t end = simk_tcp_end(fd, false);
        *abort_slot(end) = end;
    }
}

static bool has_peer_aborted(int fd)
{
    if (!simk->may_abort || (simk_events(fd) & POLLHUP) == 0)
        return false;
    const uint32_t end = simk_tcp_end(fd, true);
    return *abort_slot(end) == end;
}

static long unconnected(int fd, long otherwise)
{
    const unsigned flags = simk_tcp_change(fd, SIMK_TCP_REFUSED, 0);
    return (flags & SIMK_TCP_REFUSED) != 0     ? -ECONNREFUSED
           : (flags & SIMK_TCP_CONNECTED) != 0 ? -EINVAL
                                               : otherwise;
}

long simk_tcp_receive(int fd, struct msghdr *message, long flags)
{
    struct msghdr bare = {.msg_iov = message->msg_iov, .msg_iovlen = message->msg_iovlen};
    long len = SYS(recvmsg, fd, &bare, flags | MSG_DONTWAIT);
    if (len == -EINVAL)
        return unconnected(fd, -ENOTCONN);
    if (len == -ECONNRESET || (len == 0 && has_peer_aborted(fd)))
        len = (simk_tcp_change(fd, 0, SIMK_TCP_RESET) & SIMK_TCP_RESET) == 0 ? -ECONNRESET : 0;
    if (len >= 0) {
        message->msg_namelen = 0;
        message->msg_controllen = 0;
        message->msg_flags = bare.msg_flags;
    }
    return len;
}

/* TCP learns that its peer has closed only from the reset that answers the next segment. */
static long send_to_closed(int fd, size_t len)
{
    if ((simk_tcp_change(fd, 0, 0) & (SIMK_TCP_SHUT_DOWN | SIMK_TCP_RESET)) != 0)
        return -EPIPE;
    if ((simk_events(fd) & POLLHUP) != 0)
        (void)simk_tcp_change(fd, 0, SIMK_TCP_RESET);
    return simk_socket_option(fd, SO_ERROR) != 0 || has_peer_aborted(fd)
               ? -ECONNRESET
               : (long)(len < SEGMENT_BYTES ? len : SEGMENT_BYTES);
}

long simk_tcp_send(int fd, const struct msghdr *message, size_t len, long flags)
{
    const struct msghdr bare = {.msg_iov = message->msg_iov, .msg_iovlen = message->msg_iovlen};
    long sent = SYS(sendmsg, fd, &bare, flags | MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent == -EAGAIN && (simk_tcp_change(fd, 0, SIMK_TCP_SIZED) & SIMK_TCP_SIZED) == 0) {
        SYS(setsockopt, fd, SOL_SOCKET, SO_SNDBUF, &(int){GROWN_BUFFER_BYTES}, sizeof(int));
        return simk_tcp_send(fd, message, len, flags);
    }
    if (sent == -ENOTCONN)
        return unconnected(fd, -EPIPE);
    if (sent == -EPIPE && (sent = send_to_closed(fd, len)) == -EPIPE)
        SYS(sendmsg, fd, &bare, flags | MSG_DONTWAIT); /* for its SIGPIPE */
    return sent;
}

long simk_tcp_shutdown(struct simk_call *c)
{
    const int fd = (int)c->a[0].n;
    const unsigned flags = simk_tcp_change(fd, 0, 0);
    if ((flags & (SIMK_TCP_CONNECTED | SIMK_TCP_LISTENS)) == 0 || (flags & SIMK_TCP_RESET) != 0)
        return -ENOTCONN;
    const long result = simk_call_pass(c);
    if (result == 0 && (int)c->a[1].n != SHUT_RD)
        (void)simk_tcp_change(fd, 0, SIMK_TCP_SHUT_DOWN);
    return result;
}
