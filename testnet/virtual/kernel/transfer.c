/* Reading and writing, on files and on streams. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include "testnet/virtual/kernel/tcp.h"

/* The buffers of a call, in whichever form it takes them. */
struct buffers {
    struct iovec one;
    struct iovec *list;
    size_t count;
};

static void buffers_of(struct buffers *out, const struct simk_call *c)
{
    const long n = c->number;
    const struct msghdr *message = c->a[1].p;
    out->one = (struct iovec){c->a[1].p, (size_t)c->a[2].n};
    out->list = &out->one;
    out->count = 1;
    if (n == SYS_readv || n == SYS_writev || n == SYS_preadv || n == SYS_pwritev) {
        out->list = c->a[1].p;
        out->count = (uint32_t)c->a[2].n;
    } else if (n == SYS_recvmsg || n == SYS_sendmsg) {
        out->list = message->msg_iov;
        out->count = message->msg_iovlen;
    }
}

static size_t total_len(const struct buffers *b)
{
    size_t len = 0;
    for (size_t i = 0; i < b->count; i++)
        len += b->list[i].iov_len;
    return len;
}

static long socket_flags(const struct simk_call *c)
{
    return c->number == SYS_recvfrom || c->number == SYS_sendto   ? c->a[3].n
           : c->number == SYS_recvmsg || c->number == SYS_sendmsg ? c->a[2].n
                                                                  : 0;
}

/* ---- streams */

uint64_t simk_socket_deadline(int fd, uint32_t events)
{
    struct timeval limit = {0};
    socklen_t len = sizeof limit;
    SYS(getsockopt, fd, SOL_SOCKET, events == EPOLLOUT ? SO_SNDTIMEO : SO_RCVTIMEO, &limit, &len);
    return limit.tv_sec == 0 && limit.tv_usec == 0
               ? SIMK_NEVER
               : simk_after(&(struct timespec){limit.tv_sec, limit.tv_usec * 1000});
}

bool simk_would_wait(int fd, long flags)
{
    return (flags & MSG_DONTWAIT) == 0 && (SYS(fcntl, fd, F_GETFL) & O_NONBLOCK) == 0;
}

long simk_attempt(struct simk_call *c)
{
    const long fd = c->a[0].n, status = SYS(fcntl, fd, F_GETFL);
    if (status < 0 || (status & O_NONBLOCK) != 0)
        return simk_call_pass(c);
    /* Nobody else runs meanwhile, so nobody sees the changed flag. */
    SYS(fcntl, fd, F_SETFL, status | O_NONBLOCK);
    const long result = simk_call_pass(c);
    SYS(fcntl, fd, F_SETFL, status);
    return result;
}

long simk_stream_call(struct simk_call *c, uint32_t events, long flags,
                      long (*attempt)(struct simk_call *c))
{
    const int fd = (int)c->a[0].n;
    for (uint64_t until_ns = 0;; simk_wait_for_file(c, fd, events, until_ns)) {
        long result = attempt(c);
        if (result != -EAGAIN || !simk_would_wait(fd, flags))
            return result;
        if (until_ns == 0)
            until_ns = simk_socket_deadline(fd, events);
        if (simk->now_ns >= until_ns)
            return -EAGAIN;
        if ((result = simk_interruption(c, until_ns == SIMK_NEVER)) != 0)
            return result;
    }
}

static long attempt_transfer(struct simk_call *c)
{
    const long n = c->number;
    const int fd = (int)c->a[0].n;
    const enum simk_protocol protocol = simk_descriptor(fd)->protocol;
    const bool sends = n == SYS_write || n == SYS_writev || n == SYS_sendto || n == SYS_sendmsg;
    const bool receives = n == SYS_read || n == SYS_readv || n == SYS_recvfrom || n == SYS_recvmsg;
    if (protocol == SIMK_UDP && sends) {
        simk_udp_prepare(fd);
        const long sent = simk_attempt(c);
        simk_udp_deliver();
        return sent;
    }
    struct buffers b;
    buffers_of(&b, c);
    if (protocol != SIMK_TCP || (!sends && (!receives || total_len(&b) == 0)))
        return simk_attempt(c);
    struct msghdr message = {.msg_iov = b.list, .msg_iovlen = b.count};
    simk->may_be_ready = true;
    if (sends)
        return simk_tcp_send(fd, &message, total_len(&b), socket_flags(c));
    const long len = simk_tcp_receive(fd, n == SYS_recvmsg ? c->a[1].p : &message, socket_flags(c));
    if (len >= 0 && n == SYS_recvfrom && c->a[4].p != NULL)
        *(socklen_t *)c->a[5].p = 0;
    return len;
}

/* A blocking write returns only when all is written, and so does a read with MSG_WAITALL. */
static long transfer_rest(struct simk_call *c, const struct buffers *b, uint32_t events,
                          size_t done)
{
    const long flags = socket_flags(c);
    if (done >= total_len(b) || !simk_would_wait((int)c->a[0].n, flags))
        return (long)done;
    simk_block_signals(c);
    struct simk_call rest = *c;
    rest.number = events == EPOLLIN ? SYS_recvfrom : flags != 0 ? SYS_sendto : SYS_write;
    rest.a[3].n = flags;
    rest.a[4].n = rest.a[5].n = 0;
    for (size_t i = 0, end = 0; i < b->count; i++) {
        for (end += b->list[i].iov_len; done < end;) {
            rest.a[1].p = (char *)b->list[i].iov_base + b->list[i].iov_len - (end - done);
            rest.a[2].n = (long)(end - done);
            const long len = simk_stream_call(&rest, events, flags, attempt_transfer);
            if (len <= 0)
                return (long)done;
            done += (size_t)len;
        }
    }
    return (long)done;
}

static long transfer(struct simk_call *c, const struct buffers *b, uint32_t events)
{
    const long flags = socket_flags(c), len = simk_stream_call(c, events, flags, attempt_transfer);
    const bool is_whole =
        events == EPOLLOUT || ((flags & (MSG_WAITALL | MSG_PEEK)) == MSG_WAITALL &&
                               simk_socket_option((int)c->a[0].n, SO_TYPE) == SOCK_STREAM);
    return len > 0 && is_whole ? transfer_rest(c, b, events, (size_t)len) : len;
}

static void sum_buffers(struct simk_call *c, const struct buffers *b, long result)
{
    for (size_t i = 0, left = result > 0 ? (size_t)result : 0; left > 0 && i < b->count; i++) {
        const size_t len = b->list[i].iov_len < left ? b->list[i].iov_len : left;
        simk_sum(c, b->list[i].iov_base, len);
        left -= len;
    }
}

/* ---- the calls */

long simk_call_read(struct simk_call *c)
{
    const struct simk_descriptor d = *simk_descriptor((int)c->a[0].n);
    struct buffers b;
    buffers_of(&b, c);
    if (d.kind == SIMK_STREAM)
        return transfer(c, &b, EPOLLIN);
    if (d.kind == SIMK_RANDOM) {
        for (size_t i = 0; i < b.count; i++)
            (void)simk_fill_random(b.list[i].iov_base, b.list[i].iov_len);
        return (long)total_len(&b);
    }
    const long failed =
        d.is_fragile ? simk_fault_at(c, SIMK_AT_READ, simk->inodes[d.inode].pattern, false) : 0;
    const long len = failed != 0 ? failed : simk_call_quiet(c);
    if (d.inode == 0 && c->number != SYS_getdents64) /* the host's files are inputs of the run */
        sum_buffers(c, &b, len);
    return len;
}

static long write_file(struct simk_call *c, const struct simk_descriptor *d, size_t len)
{
    const bool has_offset = c->number == SYS_pwrite64 || c->number == SYS_pwritev;
    const struct simk_inode *file = &simk->inodes[d->inode];
    /* The supervisor copies the two files in turn, and must keep the order of their lines. */
    if (d->kind == SIMK_OUTPUT && simk->last_output != d->inode) {
        simk_ask(c, SIMK_FLUSH);
        simk->last_output = d->inode;
    }
    if (d->is_fragile) {
        const long failed = simk_fault_at(c, SIMK_AT_WRITE, file->pattern, true);
        if (failed != 0)
            return failed;
        simk_before_write((int)c->a[0].n, has_offset ? c->a[3].n : -1, len);
        if (c->a[0].n > STDERR_FILENO)
            memcpy(simk_process()->written, file->pattern, SIMK_FILE_BYTES);
    }
    const long written = simk_call_pass(c);
    if (written > 0)
        simk_touch(d->inode);
    if (d->is_synchronous)
        simk_file_synced(d->inode);
    return written;
}

/* Others now know what the process has done, so whatever it has not synced is missed most. */
static void fault_after_send(struct simk_call *c)
{
    char pattern[SIMK_FILE_BYTES];
    memcpy(pattern, simk_process()->written, sizeof pattern);
    simk_process()->written[0] = '\0';
    if (pattern[0] != '\0')
        (void)simk_fault_at(c, SIMK_AT_SEND, pattern, false);
}

long simk_call_write(struct simk_call *c)
{
    const struct simk_descriptor d = *simk_descriptor((int)c->a[0].n);
    struct buffers b;
    buffers_of(&b, c);
    if (simk_sends_outside(c))
        return -ENOENT;
    const long written =
        d.kind == SIMK_STREAM ? transfer(c, &b, EPOLLOUT) : write_file(c, &d, total_len(&b));
    sum_buffers(c, &b, written);
    if (written > 0 && d.protocol == SIMK_TCP)
        fault_after_send(c);
    return written;
}
