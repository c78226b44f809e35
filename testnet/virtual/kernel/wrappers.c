/* The C library's commonest calls, answered without a trap, which costs several times as much.  All
 * else about them is the same, so a call that goes past a wrapper is still simulated. */
#define _GNU_SOURCE
#undef _FORTIFY_SOURCE
#undef _FILE_OFFSET_BITS
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/uio.h>
#include <unistd.h>

#include "testnet/virtual/kernel/kernel_internal.h"

#define EXPORTED __attribute__((visibility("default")))
#define LOCK_YIELD_ONE_IN 200u
#define ERRNO_MAX 4095

static long answer(long number, long a, long b, long c, long d, long e, long f)
{
    long result;
    do {
        struct simk_call call = {.number = number, .a = {{a}, {b}, {c}, {d}, {e}, {f}}};
        result = simk != NULL ? simk_answer(&call) : simk_call_quiet(&call);
        simk_unblock_signals(&call);
    } while (result == SIMK_RESTART);
    if (result >= 0 || result < -ERRNO_MAX)
        return result;
    errno = (int)-result;
    return -1;
}

#define ANSWER6(number, a, b, c, d, e, f, ...)                                                     \
    answer(number, (long)(a), (long)(b), (long)(c), (long)(d), (long)(e), (long)(f))
#define ANSWER(name, ...) ANSWER6(SYS_##name, __VA_ARGS__, 0, 0, 0, 0, 0, 0)

/* So the C library lets pthread_cancel end a wait. */
static long await(long number, long a, long b, long c, long d)
{
    int type;
    (void)pthread_setcanceltype(PTHREAD_CANCEL_ASYNCHRONOUS, &type); /* NOLINT */
    const long result = answer(number, a, b, c, d, 0, 0);
    (void)pthread_setcanceltype(type, NULL);
    return result;
}

EXPORTED ssize_t read(int fd, void *out, size_t len)
{
    return await(SYS_read, fd, (long)out, (long)len, 0);
}

EXPORTED ssize_t readv(int fd, const struct iovec *list, int count)
{
    return await(SYS_readv, fd, (long)list, count, 0);
}

EXPORTED ssize_t pread64(int fd, void *out, size_t len, off64_t offset)
{
    return ANSWER(pread64, fd, out, len, offset);
}

EXPORTED ssize_t recv(int fd, void *out, size_t len, int flags)
{
    return await(SYS_recvfrom, fd, (long)out, (long)len, flags);
}

EXPORTED ssize_t write(int fd, const void *bytes, size_t len)
{
    return ANSWER(write, fd, bytes, len);
}

EXPORTED ssize_t writev(int fd, const struct iovec *list, int count)
{
    return ANSWER(writev, fd, list, count);
}

EXPORTED ssize_t pwrite64(int fd, const void *bytes, size_t len, off64_t offset)
{
    return ANSWER(pwrite64, fd, bytes, len, offset);
}

EXPORTED ssize_t send(int fd, const void *bytes, size_t len, int flags)
{
    return ANSWER(sendto, fd, bytes, len, flags);
}

EXPORTED ssize_t sendmsg(int fd, const struct msghdr *message, int flags)
{
    return ANSWER(sendmsg, fd, message, flags);
}

EXPORTED int stat64(const char *path, struct stat64 *out)
{
    return (int)ANSWER(stat, path, out);
}

EXPORTED int fstat64(int fd, struct stat64 *out)
{
    return (int)ANSWER(fstat, fd, out);
}

EXPORTED int fdatasync(int fd)
{
    return (int)ANSWER(fdatasync, fd);
}

EXPORTED int close(int fd)
{
    return (int)ANSWER(close, fd);
}

EXPORTED int timerfd_settime(int fd, int flags, const struct itimerspec *wanted,
                             struct itimerspec *old)
{
    return (int)ANSWER(timerfd_settime, fd, flags, wanted, old);
}

EXPORTED int poll(struct pollfd *files, nfds_t count, int timeout_ms)
{
    return (int)await(SYS_poll, (long)files, (long)count, timeout_ms, 0);
}

EXPORTED int epoll_wait(int fd, struct epoll_event *events, int count, int timeout_ms)
{
    return (int)await(SYS_epoll_wait, fd, (long)events, count, timeout_ms);
}

EXPORTED int epoll_ctl(int set, int operation, int fd, struct epoll_event *event)
{
    return (int)ANSWER(epoll_ctl, set, operation, fd, event);
}

EXPORTED int fcntl64(int fd, int command, ...)
{
    va_list args;
    va_start(args, command);
    const long argument = va_arg(args, long);
    va_end(args);
    return (int)ANSWER(fcntl, fd, command, argument);
}

EXPORTED int ioctl(int fd, unsigned long request, ...)
{
    va_list args;
    va_start(args, request);
    const long argument = va_arg(args, long);
    va_end(args);
    return (int)ANSWER(ioctl, fd, request, argument);
}

/* A free lock makes no system call, so no other thread would ever come between two of them.  The
 * timed function is the C library's, and does the same when its time is never. */
EXPORTED int pthread_mutex_lock(pthread_mutex_t *mutex)
{
    static const struct timespec NEVER = {.tv_sec = INT64_MAX};
    if (simk != NULL)
        simk_preempt(LOCK_YIELD_ONE_IN);
    return pthread_mutex_timedlock(mutex, &NEVER);
}
