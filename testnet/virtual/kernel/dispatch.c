/* The way of every call: it may lose the turn, costs virtual time, is answered, and is recorded. */
#define _GNU_SOURCE
#include <nmmintrin.h>
#include <string.h>

#include "testnet/virtual/kernel/kernel_internal.h"

/* Without a cost, a loop that polls would never reach its deadline. */
#define CALL_NS 1000u
#define YIELD_ONE_IN 50u

#define ENTRY(call, function) [SYS_##call] = simk_call_##function,
static long (*const ANSWERS[])(struct simk_call *c) = {SIMK_CALLS(ENTRY)};

long simk_call_quiet(struct simk_call *c)
{
    return simk_raw(c->number, c->a[0].n, c->a[1].n, c->a[2].n, c->a[3].n, c->a[4].n, c->a[5].n);
}

long simk_call_pass(struct simk_call *c)
{
    simk->may_be_ready = true;
    return simk_call_quiet(c);
}

long simk_call_succeed(struct simk_call *c)
{
    (void)c;
    return 0;
}

long simk_call_refuse(struct simk_call *c)
{
    (void)c;
    return -EPERM;
}

long simk_call_absent(struct simk_call *c)
{
    (void)c;
    return -ENOSYS;
}

__attribute__((target("sse4.2"))) void simk_sum(struct simk_call *c, const void *bytes, size_t len)
{
    const uint8_t *at = bytes;
    uint64_t sum = c->checksum, word;
    for (; len >= sizeof word; at += sizeof word, len -= sizeof word) {
        memcpy(&word, at, sizeof word);
        sum = _mm_crc32_u64(sum, word);
    }
    for (; len > 0; at++, len--)
        sum = _mm_crc32_u8((uint32_t)sum, *at);
    c->checksum = (uint32_t)sum;
}

void simk_sum_text(struct simk_call *c, const char *text)
{
    if (text != NULL)
        simk_sum(c, text, strlen(text) + 1u);
}

void simk_record(struct simk_call *c, long result)
{
    const int tid = simk_thread()->tid;
    const uint64_t what = (uint64_t)tid << 42 | (uint64_t)c->number << 32 | c->checksum;
    simk->digest = simk_mix(simk_mix(simk->digest, simk->now_ns) + what, (uint64_t)result);
    simk_process()->last_call = ++simk->calls;
    if (simk->settings.traces) {
        struct simk_record *r = &simk->records[simk->record_count++];
        *r = (struct simk_record){.time_ns = simk->now_ns,
                                  .result = result,
                                  .checksum = c->checksum,
                                  .tid = tid,
                                  .call = (uint32_t)c->number};
        memcpy(r->process, simk_process()->name, sizeof r->process);
        if (simk->record_count == SIMK_RECORDS_MAX)
            simk_ask(c, SIMK_FLUSH);
    }
    if (simk->settings.stops)
        simk_maybe_break(c);
}

long simk_answer(struct simk_call *c)
{
    simk_assert_turn();
    if ((unsigned long)c->number >= sizeof ANSWERS / sizeof ANSWERS[0] ||
        ANSWERS[c->number] == NULL)
        simk_stop(SIMK_UNSUPPORTED, "system call %ld is not simulated", c->number);
    if (c->number != SYS_exit) /* Go has given the thread's stack away by then */
        simk_maybe_yield(c, YIELD_ONE_IN);
    simk->now_ns += CALL_NS;
    simk_process()->cpu_ns += CALL_NS;
    if (simk->now_ns >= simk_next_timer_ns)
        simk_timers_expire(c);
    const long result = ANSWERS[c->number](c);
    simk_record(c, result);
    if (simk_thread()->signalled || simk_thread()->kill_pending)
        simk_take_fatal_signal(c);
    return result;
}
