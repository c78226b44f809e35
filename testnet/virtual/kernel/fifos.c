/* Opening a named pipe, which waits for its other end. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <poll.h>

#include "testnet/virtual/kernel/kernel_internal.h"

/* A pipe without bytes reads as ended only while it has no writer. */
static bool has_had_writer(int fd)
{
    char none;
    return (simk_events(fd) & (POLLIN | POLLHUP)) != 0 || SYS(read, fd, &none, 1) == -EAGAIN;
}

static void wake_openers(void)
{
    for (uint32_t i = 0; i < simk->thread_end; i++)
        if (simk->waits[i] == SIMK_ON_FIFO)
            simk_wake(i);
}

long simk_open_fifo(struct simk_call *c, int folder, const char *path, long flags)
{
    const bool waits = (flags & (O_NONBLOCK | O_PATH)) == 0,
               reads = (flags & O_ACCMODE) == O_RDONLY;
    for (long fd = -ENXIO, interrupted;; simk_wait(c, SIMK_ON_FIFO, SIMK_NEVER)) {
        if (fd < 0 && (fd = SYS(openat, folder, path, flags | O_NONBLOCK, 0)) >= 0)
            wake_openers();
        if (!waits || (fd < 0 && fd != -ENXIO))
            return fd;
        if (fd >= 0 && (!reads || has_had_writer((int)fd))) {
            SYS(fcntl, fd, F_SETFL, flags);
            return fd;
        }
        if ((interrupted = simk_interruption(c, true)) != 0) {
            SYS(close, fd);
            return interrupted;
        }
    }
}
