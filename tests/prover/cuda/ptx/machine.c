#include "tests/prover/cuda/ptx/machine.h"

#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LANES 32u
#define SHARED_WORDS 12288u

/* A stamp says who made an access, and when.  Each interval between a block's barriers takes a
 * stamp for each thread, and one that stands for several of them:
 *
 *     earlier launches | earlier blocks | earlier intervals | several, thread 0, thread 1, ..
 *                      ^ launch         ^ block             ^ interval
 *
 * The launch's own stamp marks ld.global.nc, and so races with every write. */
struct stamps {
    uint32_t launch, block, interval, thread;
};

struct shadow {
    uint32_t by[PTX_ATOMIC + 1];
};

static struct {
    const char *symbol;
    struct ptx_launch launch;
    struct ptx_thread threads[PTX_THREADS_MAX], *current;
    struct stamps now;
    uint32_t next_stamp;
    _Alignas(uint64_t) uint32_t shared[SHARED_WORDS];
    struct shadow shared_shadow[SHARED_WORDS], *arena_shadow;
    uint64_t shadowed_bytes, random;
    jmp_buf refused;
    char text[300];
} m;

static const char *const SPACES[] = {"global", "shared", "param"};
static const char *const ACCESSES[] = {"read", "write", "atomic", "non-coherent read"};

void ptx_refuse(uint32_t line, const char *format, ...)
{
    char what[160];
    va_list list;
    va_start(list, format);
    vsnprintf(what, sizeof what, format, list);
    va_end(list);
    if (line == 0)
        snprintf(m.text, sizeof m.text, "%s: %s", m.symbol, what);
    else
        snprintf(m.text, sizeof m.text, "%s, PTX line %u, block (%u, %u), thread %u: %s", m.symbol,
                 line, m.current->x, m.current->y, m.current->id, what);
    longjmp(m.refused, 1);
}

/* ---- memory */

/* Nothing orders that access and the running thread's. */
static bool concurrent(uint32_t stamp)
{
    return stamp >= m.now.launch &&
           (stamp < m.now.block || (stamp >= m.now.interval && stamp != m.now.thread));
}

/* Notes an access to a word; returns what is wrong with it, or NULL. */
static const char *note(struct shadow *word, enum ptx_space space, enum ptx_access access)
{
    uint32_t *by = word->by;
    if (access == PTX_READ_NC) {
        bool written = by[PTX_WRITE] >= m.now.launch || by[PTX_ATOMIC] >= m.now.launch;
        by[PTX_READ] = m.now.launch;
        return written ? "follows a write of this launch" : NULL;
    }
    if (space == PTX_SHARED && access != PTX_WRITE && by[PTX_WRITE] == 0)
        return "finds nothing written";
    if (concurrent(by[PTX_WRITE]))
        return "races with a write";
    if (access != PTX_ATOMIC && concurrent(by[PTX_ATOMIC]))
        return "races with an atomic";
    if (access != PTX_READ && concurrent(by[PTX_READ]))
        return by[PTX_READ] == m.now.launch ? "follows a non-coherent read" : "races with a read";
    if (!concurrent(by[access]))
        by[access] = m.now.thread;
    else if (by[access] >= m.now.block) /* an earlier block's stays: no barrier will order it */
        by[access] = m.now.interval;
    return NULL;
}

struct region {
    uint64_t base, bytes;
    uint8_t *host;
    struct shadow *shadow; /* NULL: read-only */
};

static struct region region_of(enum ptx_space space, uint64_t address)
{
    const struct ptx_launch *l = &m.launch;
    if (space == PTX_PARAM)
        return (struct region){PTX_PARAM_BASE, l->argument_bytes, (uint8_t *)l->arguments, NULL};
    if (space == PTX_SHARED)
        return (struct region){PTX_SHARED_BASE, l->shared_bytes, (uint8_t *)m.shared,
                               m.shared_shadow};
    for (const struct ptx_table *t = PTX_TABLES; address >= PTX_TABLES_BASE && t->bytes > 0; t++) {
        if (address >> 32 == t->address >> 32)
            return (struct region){t->address, t->bytes, (uint8_t *)t->words, NULL};
    }
    return (struct region){(uintptr_t)l->arena, l->arena_bytes, l->arena, m.arena_shadow};
}

void *ptx_at(enum ptx_space space, enum ptx_access access, uint64_t address, uint32_t bytes,
             uint32_t line)
{
    if (space == PTX_GENERIC) {
        uint64_t window = address / PTX_WINDOW(1);
        space = window < PTX_GENERIC ? (enum ptx_space)window : PTX_GLOBAL;
        address -= PTX_WINDOW(space);
    }
    struct region r = region_of(space, address);
    uint64_t at = address - r.base;
    const char *wrong = NULL;

    if (at > r.bytes || bytes > r.bytes - at)
        wrong = "is out of bounds";
    else if (((address | at) & (bytes - 1)) != 0)
        wrong = "is misaligned";
    else if (r.shadow == NULL && (access == PTX_WRITE || access == PTX_ATOMIC))
        wrong = "changes a constant";
    for (uint32_t i = 0; r.shadow != NULL && i < bytes && wrong == NULL; i += 4)
        wrong = note(&r.shadow[(at + i) / 4], space, access);
    if (wrong != NULL)
        ptx_refuse(line, "%s %s %s (%u bytes at %" PRId64 " of %" PRIu64 ")", SPACES[space],
                   ACCESSES[access], wrong, bytes, (int64_t)at, r.bytes);
    return r.host + at;
}

/* ---- warps */

static uint32_t next_random(void)
{
    m.random = m.random * UINT64_C(6364136223846793005) + 1;
    return (uint32_t)(m.random >> 32);
}

static bool wait_together(const struct ptx_thread *a, const struct ptx_thread *b)
{
    return a->state == b->state && a->resume == b->resume;
}

/* Nothing promises that lanes at one instruction are converged: half of the time only some are. */
static void answer_activemask(struct ptx_thread *warp, uint32_t lane)
{
    uint32_t active = next_random() >> 31 ? UINT32_MAX : next_random() | 1u << lane;
    for (uint32_t i = 0; i < LANES; i++) {
        if (!wait_together(&warp[i], &warp[lane]))
            active &= ~(1u << i);
    }
    for (uint32_t i = 0; i < LANES; i++) {
        if (active >> i & 1) {
            warp[i].answer = active;
            warp[i].state = PTX_READY;
        }
    }
}

/* Once all lanes of the mask have come with the same mask, or exited. */
static void answer_match(struct ptx_thread *warp, uint32_t lane)
{
    uint32_t mask = warp[lane].mask, come = 0;
    if ((mask >> lane & 1) == 0)
        ptx_refuse(warp[lane].line, "match with a mask that lacks its own lane");
    for (uint32_t i = 0; i < LANES; i++) {
        if ((mask >> i & 1) == 0 || warp[i].state == PTX_EXITED)
            continue;
        if (warp[i].state != PTX_AT_MATCH || warp[i].mask != mask)
            return;
        come |= 1u << i;
    }
    for (uint32_t i = 0; i < LANES; i++) {
        if ((come >> i & 1) == 0)
            continue;
        warp[i].answer = 0;
        for (uint32_t k = 0; k < LANES; k++)
            warp[i].answer |= (uint32_t)(warp[k].value == warp[i].value) << k & come;
        warp[i].state = PTX_READY;
    }
}

/* Until no lane can go on without other warps. */
static void run_warp(const struct ptx_kernel *kernel, struct ptx_thread *warp)
{
    for (bool ready = true; ready;) {
        for (m.current = warp; m.current < warp + LANES; m.current++) {
            m.now.thread = m.now.interval + 1 + m.current->id;
            if (m.current->state == PTX_READY)
                m.current->state = kernel->run(m.current);
        }
        ready = false;
        for (uint32_t lane = 0; lane < LANES; lane++) {
            m.current = &warp[lane];
            if (warp[lane].state == PTX_AT_ACTIVEMASK)
                answer_activemask(warp, lane);
            else if (warp[lane].state == PTX_AT_MATCH)
                answer_match(warp, lane);
            ready |= warp[lane].state == PTX_READY;
        }
    }
}

/* ---- blocks */

/* False when all threads have exited. */
static bool pass_barrier(void)
{
    struct ptx_thread *end = m.threads + m.launch.threads, *waiting = NULL;
    for (m.current = m.threads; m.current < end; m.current++) {
        if (m.current->state == PTX_AT_MATCH)
            ptx_refuse(m.current->line, "match that not all lanes of %#x reach", m.current->mask);
        if (m.current->state == PTX_AT_BARRIER)
            waiting = m.current;
    }
    m.current = waiting;
    for (const struct ptx_thread *t = m.threads; t < end && waiting != NULL; t++) {
        if (!wait_together(t, waiting))
            ptx_refuse(waiting->line, "barrier that thread %u does not reach", t->id);
    }
    return waiting != NULL;
}

static uint32_t take_stamps(uint32_t count)
{
    if (count > UINT32_MAX - m.next_stamp)
        ptx_refuse(0, "too many threads and barriers in one launch to tell them apart");
    m.next_stamp += count;
    return m.next_stamp - count;
}

static void run_block(const struct ptx_kernel *kernel, uint32_t x, uint32_t y)
{
    memset(m.shared_shadow, 0, (m.launch.shared_bytes + 3) / 4 * sizeof(struct shadow));
    for (uint32_t id = 0; id < kernel->threads; id++) {
        struct ptx_thread *t = &m.threads[id];
        t->launch = &m.launch;
        t->x = x;
        t->y = y;
        t->id = id;
        t->resume = 0;
    }
    m.now.block = m.next_stamp;
    do {
        m.now.interval = take_stamps(1 + kernel->threads);
        for (uint32_t id = 0; id < kernel->threads; id++)
            m.threads[id].state = PTX_READY;
        for (uint32_t id = 0; id < kernel->threads; id += LANES)
            run_warp(kernel, &m.threads[id]);
    } while (pass_barrier());
}

/* ---- launches */

static const struct ptx_kernel *find_kernel(const struct ptx_launch *l)
{
    const struct ptx_kernel *k = PTX_KERNELS;
    while (k->symbol != NULL && strcmp(k->symbol, m.symbol) != 0)
        k++;
    if (k->symbol == NULL)
        ptx_refuse(0, "the PTX has no such entry");
    if (k->argument_bytes != l->argument_bytes)
        ptx_refuse(0, "takes %u bytes of arguments, not %u", k->argument_bytes, l->argument_bytes);
    if (k->threads != l->threads)
        ptx_refuse(0, "is compiled for %u threads, not %u", k->threads, l->threads);
    if (l->threads % LANES != 0 || l->threads > PTX_THREADS_MAX ||
        l->shared_bytes > sizeof m.shared)
        ptx_refuse(0, "a block is up to 32 whole warps, with up to 48 KiB");
    return k;
}

static void run_grid(const struct ptx_kernel *kernel)
{
    /* Old stamps mean nothing, so one shadow serves all arenas until stamps run short. */
    if (m.arena_shadow == NULL || m.shadowed_bytes < m.launch.arena_bytes ||
        m.next_stamp > UINT32_MAX / 2) {
        free(m.arena_shadow);
        m.shadowed_bytes = m.launch.arena_bytes;
        m.arena_shadow = calloc(m.shadowed_bytes / 4 + 1, sizeof(struct shadow));
        m.next_stamp = 1;
    }
    if (m.arena_shadow == NULL)
        ptx_refuse(0, "no memory for the arena's shadow");
    m.now.launch = take_stamps(1);
    for (uint32_t y = 0; y < m.launch.grid_y; y++) {
        for (uint32_t x = 0; x < m.launch.grid_x; x++)
            run_block(kernel, x, y);
    }
}

const char *ptx_run(const char *symbol, const struct ptx_launch *launch)
{
    m.symbol = symbol;
    m.launch = *launch;
    if (setjmp(m.refused) != 0)
        return m.text;
    run_grid(find_kernel(&m.launch));
    return NULL;
}
