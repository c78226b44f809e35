/* The table of this process's descriptors, and the calls that close, copy and lock them.  The table
 * is a cache: fork copies it, and execve empties it. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <sys/sysmacros.h>

#include "testnet/virtual/kernel/tcp.h"

#define DESCRIPTORS_MAX 65536u /* the supervisor's limit on open files */
#define LOCK_RETRY_NS (5u * SIMK_MS)
#define KEY_OF_OBJECT (UINT64_C(1) << 63)

static struct simk_descriptor table[DESCRIPTORS_MAX];
static uint32_t table_end;

static bool has_table(void)
{
    return !simk_thread()->is_vforked;
}

static enum simk_kind kind_of(const struct stat *about, uint32_t inode)
{
    const uint32_t *outputs = simk->settings.output_inodes;
    if (S_ISCHR(about->st_mode))
        return about->st_rdev == makedev(1, 8) || about->st_rdev == makedev(1, 9) ? SIMK_RANDOM
                                                                                  : SIMK_PLAIN;
    if (inode == outputs[0] || inode == outputs[1])
        return SIMK_OUTPUT;
    return S_ISREG(about->st_mode) || S_ISDIR(about->st_mode) ? SIMK_PLAIN : SIMK_STREAM;
}

struct simk_descriptor *simk_descriptor_opened(int fd, struct stat *about)
{
    static struct simk_descriptor uncached;
    if ((unsigned)fd >= DESCRIPTORS_MAX || SYS(fstat, fd, about) != 0) {
        uncached = (struct simk_descriptor){0};
        return &uncached;
    }
    const uint32_t inode = simk_inode_of(about);
    /* A pipe or socket may be shared by processes.  All eventfds and the like have one inode. */
    const bool has_own_inode = S_ISFIFO(about->st_mode) || S_ISSOCK(about->st_mode);
    struct simk_descriptor *d = has_table() ? &table[fd] : &uncached;
    *d = (struct simk_descriptor){
        .kind = kind_of(about, inode),
        .protocol = S_ISSOCK(about->st_mode) ? simk_protocol_of(fd) : SIMK_OTHER,
        .inode = inode,
        .key = has_own_inode
                   ? about->st_dev << 32 ^ about->st_ino
                   : KEY_OF_OBJECT | (uint64_t)simk_thread()->process << 32 | (uint32_t)fd};
    if ((uint32_t)fd >= table_end)
        table_end = (uint32_t)fd + 1u;
    return d;
}

struct simk_descriptor *simk_descriptor(int fd)
{
    struct stat about;
    return (unsigned)fd < DESCRIPTORS_MAX && table[fd].kind != SIMK_UNKNOWN && has_table()
               ? &table[fd]
               : simk_descriptor_opened(fd, &about);
}

static void forget(uint32_t first, uint32_t last)
{
    if (!has_table())
        return;
    simk_timers_forget(first, last);
    for (uint32_t fd = first; fd <= last && fd < table_end; fd++)
        table[fd] = (struct simk_descriptor){0};
}

static bool is_simulators(long fd)
{
    return (int)fd == SIMK_READY_FD || (int)fd == SIMK_STATE_FD;
}

long simk_call_close(struct simk_call *c)
{
    if (is_simulators(c->a[0].n))
        return -EBADF;
    if (simk->may_abort && simk_descriptor((int)c->a[0].n)->protocol == SIMK_TCP)
        simk_tcp_close((int)c->a[0].n);
    forget((uint32_t)c->a[0].n, (uint32_t)c->a[0].n);
    return simk_call_pass(c);
}

long simk_call_close_range(struct simk_call *c)
{
    const uint32_t first = (uint32_t)c->a[0].n, last = (uint32_t)c->a[1].n;
    long result = first > last ? -EINVAL : 0;
    if (c->a[2].n == 0)
        forget(first, last);
    simk->may_be_ready = true;
    if (result == 0 && first < SIMK_READY_FD)
        result =
            SYS(close_range, first, last < SIMK_READY_FD ? last : SIMK_READY_FD - 1, c->a[2].n);
    if (result == 0 && last > SIMK_STATE_FD)
        result =
            SYS(close_range, first > SIMK_STATE_FD ? first : SIMK_STATE_FD + 1, last, c->a[2].n);
    return result;
}

static long copy(struct simk_call *c)
{
    const struct simk_descriptor from = *simk_descriptor((int)c->a[0].n);
    const long fd = simk_call_pass(c);
    struct stat about;
    if (fd < 0)
        return fd;
    if (fd != (int)c->a[0].n)
        forget((uint32_t)fd, (uint32_t)fd);
    struct simk_descriptor *to = simk_descriptor_opened((int)fd, &about);
    /* Logs come to descriptors 1 and 2, and stay whole for the reader of a failure. */
    to->is_fragile = from.is_fragile && fd > 2;
    to->is_synchronous = from.is_synchronous;
    return fd;
}

long simk_call_dup(struct simk_call *c)
{
    if (c->number != SYS_dup && is_simulators(c->a[1].n))
        simk_stop(SIMK_UNSUPPORTED, "descriptors %d and %d are the simulator's", SIMK_READY_FD,
                  SIMK_STATE_FD);
    return copy(c);
}

/* The kernel tells nobody of a lock's release, so the thread tries again and again. */
static long await_lock(struct simk_call *c)
{
    for (;;) {
        long result = simk_call_quiet(c);
        if (result != -EAGAIN || (result = simk_interruption(c, true)) != 0)
            return result;
        simk_wait(c, SIMK_ON_LOCK, simk->now_ns + LOCK_RETRY_NS);
    }
}

long simk_call_flock(struct simk_call *c)
{
    if ((c->a[1].n & LOCK_NB) != 0)
        return simk_call_quiet(c);
    c->a[1].n |= LOCK_NB;
    return await_lock(c);
}

long simk_call_fcntl(struct simk_call *c)
{
    const int command = (int)c->a[1].n;
    if (is_simulators(c->a[0].n))
        return -EBADF;
    if (command == F_DUPFD || command == F_DUPFD_CLOEXEC)
        return copy(c);
    if (command != F_SETLKW && command != F_OFD_SETLKW)
        return simk_call_quiet(c);
    c->a[1].n = command == F_SETLKW ? F_SETLK : F_OFD_SETLK;
    return await_lock(c);
}
