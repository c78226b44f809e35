/* Calls that stand for several reads and writes.  They are made as those, so that faults, power
 * cuts and the digest see them. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "testnet/virtual/kernel/kernel_internal.h"

#define CHUNK_BYTES (1u << 16)
#define COPY_BYTES_MAX 0x7FFFF000u /* as in Linux */

struct end {
    int fd;
    int64_t *offset; /* NULL: the file's position */
};

static long part(struct simk_call *c, long (*answer)(struct simk_call *c), long number, int fd,
                 void *bytes, long third, long fourth)
{
    struct simk_call call = *c;
    call.number = number;
    call.a[0].n = fd;
    call.a[1].p = bytes;
    call.a[2].n = third;
    call.a[3].n = fourth;
    const long result = answer(&call);
    c->checksum = call.checksum;
    return result;
}

/* ---- from one descriptor to another */

static int64_t position(struct end e)
{
    return e.offset != NULL ? *e.offset : SYS(lseek, e.fd, 0, SEEK_CUR);
}

static long write_to(struct simk_call *c, struct end to, void *bytes, long len)
{
    if (to.offset == NULL)
        return part(c, simk_call_write, SYS_write, to.fd, bytes, len, 0);
    len = part(c, simk_call_write, SYS_pwrite64, to.fd, bytes, len, *to.offset);
    *to.offset += len > 0 ? len : 0;
    return len;
}

static long copy_file(struct simk_call *c, struct end to, struct end from, void *chunk, size_t len)
{
    const int64_t begin = position(from);
    long done = 0, got = 0, put = 0;
    for (size_t left = len; left > 0 && put == got; left -= (size_t)put, done += put) {
        got = part(c, simk_call_read, SYS_pread64, from.fd, chunk,
                   left < CHUNK_BYTES ? (long)left : CHUNK_BYTES, begin + done);
        if ((put = got > 0 ? write_to(c, to, chunk, got) : got) <= 0)
            break;
    }
    if (from.offset != NULL)
        *from.offset = begin + done;
    else
        SYS(lseek, from.fd, begin + done, SEEK_SET);
    return done > 0 ? done : put;
}

/* What is read from a stream cannot be put back, so `to` must be a file, which takes all. */
static long copy_stream(struct simk_call *c, struct end to, int from, void *chunk, size_t len)
{
    const long got = part(c, simk_call_read, SYS_read, from, chunk,
                          len < CHUNK_BYTES ? (long)len : CHUNK_BYTES, 0);
    return got > 0 ? write_to(c, to, chunk, got) : got;
}

static long copy(struct simk_call *c, struct end to, struct end from, size_t len)
{
    const union simk_argument chunk = {
        SYS(mmap, 0, CHUNK_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)};
    if (chunk.n < 0)
        return chunk.n;
    const long result =
        simk_descriptor(from.fd)->kind == SIMK_STREAM
            ? copy_stream(c, to, from.fd, chunk.p, len)
            : copy_file(c, to, from, chunk.p, len < COPY_BYTES_MAX ? len : COPY_BYTES_MAX);
    SYS(munmap, chunk.p, CHUNK_BYTES);
    return result;
}

/* Limits a copy to what its source has now, since that may be its target too. */
static long len_without_overlap(struct end to, struct end from, size_t len)
{
    struct stat source = {0};
    SYS(fstat, from.fd, &source);
    const int64_t begin = position(from), distance = position(to) - begin;
    const int64_t left = source.st_size > begin ? source.st_size - begin : 0;
    const int64_t count = (size_t)left < len ? left : (int64_t)len;
    const bool is_same = simk_inode_of(&source) == simk_descriptor(to.fd)->inode;
    return is_same && distance < count && -distance < count ? -EINVAL : count;
}

/* In the next two, the kernel checks the arguments of a copy of no bytes. */
long simk_call_sendfile(struct simk_call *c)
{
    const struct end to = {(int)c->a[0].n, NULL}, from = {(int)c->a[1].n, c->a[2].p};
    /* To a program, the run's output is no file that is open for appending. */
    const long checked = simk_descriptor(to.fd)->kind == SIMK_OUTPUT
                             ? 0
                             : SYS(sendfile, to.fd, from.fd, from.offset, 0);
    if (checked != 0 && checked != -EAGAIN)
        return checked;
    return simk_descriptor(from.fd)->kind == SIMK_STREAM ? -EINVAL
                                                         : copy(c, to, from, (size_t)c->a[3].n);
}

long simk_call_copy_file_range(struct simk_call *c)
{
    const struct end from = {(int)c->a[0].n, c->a[1].p}, to = {(int)c->a[2].n, c->a[3].p};
    const long checked = SYS(copy_file_range, from.fd, from.offset, to.fd, to.offset, 0, c->a[5].n);
    const long len = checked != 0 && checked != -EXDEV
                         ? checked
                         : len_without_overlap(to, from, (size_t)c->a[4].n);
    return len <= 0 ? len : copy(c, to, from, (size_t)len);
}

/* One end is a pipe, which the flag covers, and the other may be a socket. */
static long splice_streams(struct simk_call *c, int to, int from, union simk_argument *flags)
{
    const bool may_wait = (flags->n & SPLICE_F_NONBLOCK) == 0;
    flags->n |= SPLICE_F_NONBLOCK;
    for (;;) {
        const long status = SYS(fcntl, to, F_GETFL);
        SYS(fcntl, to, F_SETFL, status | O_NONBLOCK);
        long result = simk_attempt(c);
        SYS(fcntl, to, F_SETFL, status);
        if (result != -EAGAIN)
            return result;
        const bool has_bytes = (simk_events(from) & (POLLIN | POLLHUP)) != 0;
        if (!may_wait || !simk_would_wait(has_bytes ? to : from, 0) ||
            (result = simk_interruption(c, true)) != 0)
            return result;
        simk_wait_for_file(c, has_bytes ? to : from, has_bytes ? POLLOUT : POLLIN, SIMK_NEVER);
    }
}

long simk_call_tee(struct simk_call *c)
{
    return splice_streams(c, (int)c->a[1].n, (int)c->a[0].n, &c->a[3]);
}

long simk_call_splice(struct simk_call *c)
{
    const struct end from = {(int)c->a[0].n, c->a[1].p}, to = {(int)c->a[2].n, c->a[3].p};
    const bool fills = simk_descriptor(from.fd)->kind != SIMK_STREAM;
    if (!fills && simk_descriptor(to.fd)->kind == SIMK_STREAM)
        return splice_streams(c, to.fd, from.fd, &c->a[5]);
    const struct end pipe = fills ? to : from;
    const long room = SYS(fcntl, pipe.fd, F_GETPIPE_SZ);
    if (room < 0 || pipe.offset != NULL)
        return room < 0 ? -EINVAL : -ESPIPE;
    if ((c->a[5].n & SPLICE_F_NONBLOCK) != 0 &&
        (simk_events(pipe.fd) & (fills ? POLLOUT | POLLERR : POLLIN | POLLHUP)) == 0)
        return -EAGAIN;
    /* The call fills a pipe only as far as that needs no wait. */
    int used = 0;
    SYS(ioctl, pipe.fd, FIONREAD, &used);
    const size_t most = fills && used > 0 ? SIMK_PAGE_BYTES : (size_t)room;
    return copy(c, to, from, (size_t)c->a[4].n < most ? (size_t)c->a[4].n : most);
}

/* ---- sendmmsg and recvmmsg */

long simk_call_messages(struct simk_call *c)
{
    const bool sends = c->number == SYS_sendmmsg;
    const uint64_t until_ns = sends ? SIMK_NEVER : simk_after(c->a[4].p);
    struct mmsghdr *messages = c->a[1].p;
    long flags = (int)c->a[3].n & ~MSG_WAITFORONE, count = 0;
    for (; count < (uint32_t)c->a[2].n && (count == 0 || simk->now_ns < until_ns); count++) {
        const long len =
            part(c, sends ? simk_call_write : simk_call_read, sends ? SYS_sendmsg : SYS_recvmsg,
                 (int)c->a[0].n, &messages[count].msg_hdr, flags, 0);
        if (len < 0)
            return count > 0 ? count : len;
        messages[count].msg_len = (unsigned)len;
        flags |= (c->a[3].n & MSG_WAITFORONE) != 0 ? MSG_DONTWAIT : 0;
    }
    return count;
}
