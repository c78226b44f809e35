/* Waiting for descriptors.  The kernel is asked without a timeout.  If nothing is ready, the thread
 * enters its descriptors into the epoll set that all processes share, and gives its turn away. */
#define _GNU_SOURCE
#include <poll.h>
#include <sys/epoll.h>
#include <sys/select.h>

#include "testnet/virtual/kernel/kernel_internal.h"

#define RETRY_NS SIMK_MS

/* The set may have one entry for several threads that wait on a file. */
static uint32_t events_of_others(uint64_t key)
{
    uint32_t events = 0;
    for (uint32_t i = 0; i < simk->thread_end; i++) {
        if (simk->waits[i] != SIMK_ON_FILES && i != simk_self())
            continue;
        const struct simk_thread *t = &simk->threads[i];
        for (uint32_t k = 0; k < t->watch_count; k++)
            events |= t->watches[k].key == key ? t->watches[k].events : 0;
    }
    return events;
}

static void watch(int fd, uint32_t events, bool may_differ)
{
    struct simk_thread *self = simk_thread();
    const uint64_t key = simk_descriptor(fd)->key;
    TD_ASSERT(self->watch_count < SIMK_WATCHES_MAX);
    self->watches[self->watch_count++] = (struct simk_watch){key, events};
    struct epoll_event entry = {
        .events = (may_differ ? events_of_others(key) : events) | EPOLLONESHOT, .data.u64 = key};
    if (SYS(epoll_ctl, SIMK_READY_FD, EPOLL_CTL_MOD, fd, &entry) == -ENOENT)
        SYS(epoll_ctl, SIMK_READY_FD, EPOLL_CTL_ADD, fd, &entry);
}

unsigned simk_events(int fd)
{
    struct pollfd file = {.fd = fd, .events = POLLIN | POLLOUT | POLLRDHUP};
    SYS(poll, &file, 1, 0);
    return (uint16_t)file.revents;
}

void simk_wait_for_file(struct simk_call *c, int fd, uint32_t events, uint64_t until_ns)
{
    simk_thread()->watch_count = 0;
    watch(fd, events, true);
    simk_wait(c, SIMK_ON_FILES, until_ns);
}

/* ---- poll and select */

/* A thread with more descriptors than it can watch looks again and again. */
static void wait_for_all(struct simk_call *c, const struct pollfd *files, size_t count,
                         uint64_t until_ns)
{
    simk_thread()->watch_count = 0;
    for (size_t i = 0; i < count && i < SIMK_WATCHES_MAX; i++)
        if (files[i].fd >= 0)
            watch(files[i].fd, (uint16_t)files[i].events, true);
    const bool retries = count > SIMK_WATCHES_MAX && simk->now_ns + RETRY_NS < until_ns;
    simk_wait(c, SIMK_ON_FILES, retries ? simk->now_ns + RETRY_NS : until_ns);
}

static long poll_until(struct simk_call *c, struct pollfd *files, size_t count, uint64_t until_ns)
{
    for (;; wait_for_all(c, files, count, until_ns)) {
        const long ready = SYS(poll, files, count, 0);
        if (ready != 0 || simk->now_ns >= until_ns)
            return ready;
        if (simk_interruption(c, false) != 0)
            return -EINTR;
    }
}

static long wait_in_poll(struct simk_call *c)
{
    return poll_until(c, c->a[0].p, (size_t)c->a[1].n,
                      c->number == SYS_poll ? simk_after_ms((int)c->a[2].n)
                                            : simk_after(c->a[2].p));
}

long simk_call_poll(struct simk_call *c)
{
    return simk_with_mask(c, c->number == SYS_ppoll ? c->a[3].p : NULL, wait_in_poll);
}

static long wait_in_select(struct simk_call *c)
{
    static const short EVENTS[] = {POLLIN, POLLOUT, POLLPRI};
    /* The two calls' timeouts differ only in the unit of the second member. */
    const long unit_ns = c->number == SYS_select ? 1000 : 1;
    struct timespec *timeout = c->a[4].p;
    struct pollfd files[FD_SETSIZE];
    size_t count = 0;
    for (int fd = 0; fd < (int)c->a[0].n; fd++) {
        short events = 0;
        for (size_t i = 0; i < 3; i++) {
            const uint8_t *set = c->a[1u + i].p;
            if (set != NULL && (set[fd / 8] >> fd % 8 & 1) != 0)
                events |= EVENTS[i];
        }
        if (events != 0 && count == FD_SETSIZE)
            simk_stop(SIMK_UNSUPPORTED, "a thread selects more than %d descriptors", FD_SETSIZE);
        if (events != 0)
            files[count++] = (struct pollfd){.fd = fd, .events = events};
    }
    const uint64_t until_ns =
        timeout == NULL
            ? SIMK_NEVER
            : simk_after(&(struct timespec){timeout->tv_sec, timeout->tv_nsec * unit_ns});
    const long ready = poll_until(c, files, count, until_ns);
    if (timeout != NULL) {
        *timeout = simk_timespec(until_ns > simk->now_ns ? until_ns - simk->now_ns : 0);
        timeout->tv_nsec /= unit_ns;
    }
    return ready < 0
               ? ready
               : SYS(select, c->a[0].n, c->a[1].p, c->a[2].p, c->a[3].p, &(struct timeval){0});
}

long simk_call_select(struct simk_call *c)
{
    const uint64_t *const *mask = c->number == SYS_pselect6 ? c->a[5].p : NULL;
    return simk_with_mask(c, mask != NULL ? *mask : NULL, wait_in_select);
}

/* ---- epoll */

static long wait_in_epoll(struct simk_call *c)
{
    const uint64_t until_ns =
        c->number == SYS_epoll_pwait2 ? simk_after(c->a[3].p) : simk_after_ms((int)c->a[3].n);
    for (;;) {
        const long ready = SYS(epoll_wait, c->a[0].n, c->a[1].p, c->a[2].n, 0);
        if (ready != 0 || simk->now_ns >= until_ns)
            return ready;
        if (simk_interruption(c, false) != 0)
            return -EINTR;
        simk_thread()->watch_count = 0;
        watch((int)c->a[0].n, EPOLLIN, false);
        simk_wait(c, SIMK_ON_FILES, until_ns);
    }
}

long simk_call_epoll_wait(struct simk_call *c)
{
    return simk_with_mask(c, c->number != SYS_epoll_wait ? c->a[4].p : NULL, wait_in_epoll);
}
