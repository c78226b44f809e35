/* Futexes, on which locks, condition variables and joins wait. */
#define _GNU_SOURCE
#include <linux/futex.h>

#include "testnet/virtual/kernel/kernel_internal.h"

/* Another process may have mapped the word at another address.  So all that could be waiting for it
 * are woken, which every user of a futex must tolerate. */
static void wake_other_processes(uintptr_t address)
{
    for (uint32_t i = 0; i < simk->thread_end; i++) {
        const struct simk_thread *t = &simk->threads[i];
        if (simk->waits[i] == SIMK_ON_FUTEX && t->futex_shared &&
            t->process != simk_thread()->process &&
            t->futex % SIMK_PAGE_BYTES == address % SIMK_PAGE_BYTES)
            simk_wake(i);
    }
}

static long wait_on(struct simk_call *c, uint32_t bits, uint64_t until_ns)
{
    struct simk_thread *self = simk_thread();
    if (*(volatile uint32_t *)c->a[0].p != (uint32_t)c->a[2].n)
        return -EAGAIN;
    self->futex = (uintptr_t)c->a[0].p;
    self->futex_bits = bits;
    self->futex_shared = (c->a[1].n & FUTEX_PRIVATE_FLAG) == 0;
    self->futex_since = simk->calls;
    for (;;) {
        const long interrupted = simk_interruption(c, c->a[3].p == NULL);
        if (interrupted != 0)
            return interrupted;
        simk_wait(c, SIMK_ON_FUTEX, until_ns);
        if (self->woken)
            return 0;
        if (simk->now_ns >= until_ns)
            return -ETIMEDOUT;
    }
}

static long wake(struct simk_call *c, uint32_t bits)
{
    const uintptr_t address = (uintptr_t)c->a[0].p;
    if ((c->a[1].n & FUTEX_PRIVATE_FLAG) == 0)
        wake_other_processes(address);
    return simk_wake_futex(simk_thread()->process, address, bits, (int)c->a[2].n);
}

long simk_call_futex(struct simk_call *c)
{
    const int operation = (int)c->a[1].n & FUTEX_CMD_MASK;
    const clockid_t clock =
        (c->a[1].n & FUTEX_CLOCK_REALTIME) != 0 ? CLOCK_REALTIME : CLOCK_MONOTONIC;
    switch (operation) {
    case FUTEX_WAIT:
        return wait_on(c, FUTEX_BITSET_MATCH_ANY, simk_after(c->a[3].p));
    case FUTEX_WAIT_BITSET:
        return wait_on(c, (uint32_t)c->a[5].n, simk_at(clock, c->a[3].p));
    case FUTEX_WAKE:
        return wake(c, FUTEX_BITSET_MATCH_ANY);
    case FUTEX_WAKE_BITSET:
        return wake(c, (uint32_t)c->a[5].n);
    case FUTEX_REQUEUE: /* musl's waiters look at their word again, and then wait on the other */
        c->a[2].n = INT32_MAX;
        return wake(c, FUTEX_BITSET_MATCH_ANY);
    default:
        simk_stop(SIMK_UNSUPPORTED, "futex operation %d is not simulated", operation);
    }
}
