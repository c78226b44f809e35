#define _POSIX_C_SOURCE 200809L
#include "tests/prover/cuda/emulator.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"

#define QUEUE 1024u
#define ARGUMENT_BYTES_MAX 4096u
#define GRID_Y_MAX 65535u
#define REGIONS_MAX 128u

#define CACHE_BYTES (UINT64_C(56) << 20) /* such that the tests' largest transforms go in steps */

struct emulator_settings emulator;
static pthread_mutex_t regions_lock = PTHREAD_MUTEX_INITIALIZER;

/* The first so many commands of a stream. */
struct mark {
    enum gpu_stream stream;
    uint64_t count;
};

struct pending {
    struct gpu_command command;
    struct mark awaited;
    uint64_t arguments[ARGUMENT_BYTES_MAX / 8];
};

struct device {
    struct gpu_port port;
    struct mark events[GPU_EVENTS];
    uint64_t submitted[GPU_STREAMS], done[GPU_STREAMS];
    struct region {
        uintptr_t base, end;
    } regions[REGIONS_MAX];
    uint32_t region_count;
    struct pending queues[GPU_STREAMS][QUEUE];
};

static uint32_t *inside(uint64_t at, uint64_t bytes, uint64_t base, uint64_t size)
{
    TD_ASSERT(at % 4 == 0 && bytes % 4 == 0 && at >= base && at - base + bytes <= size);
    return (uint32_t *)(uintptr_t)at;
}

static uint32_t *on_device(const struct device *d, uint64_t at, uint64_t bytes)
{
    return inside(at, bytes, d->port.arena, d->port.arena_bytes);
}

static uint32_t *pinned(const struct device *d, const struct gpu_command *c)
{
    return inside((uintptr_t)c->host, c->bytes, (uintptr_t)d->port.pinned,
                  GPU_EVENTS * GPU_BUFFER_BYTES);
}

static const void *source(const struct device *d, const struct gpu_command *c)
{
    const void *from = NULL;
    pthread_mutex_lock(&regions_lock);
    for (const struct region *r = d->regions; r < d->regions + d->region_count; r++) {
        if ((uintptr_t)c->host >= r->base && (uintptr_t)c->host < r->end) {
            emulator.in_place_bytes += c->bytes;
            from = inside((uintptr_t)c->host, c->bytes, r->base, r->end - r->base);
        }
    }
    pthread_mutex_unlock(&regions_lock);
    return from != NULL ? from : pinned(d, c);
}

static void download(uint32_t *to, const uint32_t *from, uint64_t words)
{
    uint64_t number = emulator.downloads++;
    bool damaged = number >= emulator.damaged_from && number < emulator.damaged_end;
    for (uint64_t i = 0; i < words; i++)
        to[i] = from[i] ^ (damaged ? emulator.damage : 0);
}

static void fill(uint32_t *to, uint32_t word, uint64_t words)
{
    for (uint64_t i = 0; i < words; i++)
        to[i] = word;
}

static void run_to(struct device *d, struct mark mark)
{
    while (d->done[mark.stream] < mark.count) {
        const struct pending *p = &d->queues[mark.stream][d->done[mark.stream]++ % QUEUE];
        const struct gpu_command *c = &p->command;
        switch (c->verb) {
        case GPU_UPLOAD:
            memcpy(on_device(d, c->to, c->bytes), source(d, c), c->bytes);
            break;
        case GPU_DOWNLOAD:
            download(pinned(d, c), on_device(d, c->from, c->bytes), c->bytes / 4);
            break;
        case GPU_COPY:
            memcpy(on_device(d, c->to, c->bytes), on_device(d, c->from, c->bytes), c->bytes);
            break;
        case GPU_FILL:
            fill(on_device(d, c->to, c->bytes), c->word, c->bytes / 4);
            break;
        case GPU_LAUNCH:
            emulator_launch(&d->port, c->kernel, c->grid, p->arguments);
            break;
        case GPU_WAIT:
            run_to(d, p->awaited);
            break;
        case GPU_RECORD:
        case GPU_AWAIT:
            break;
        }
    }
}

static bool submit(void *self, const struct gpu_command *c, char text[GPU_TEXT_BYTES])
{
    struct device *d = self;
    (void)text;
    if (d->submitted[c->stream] - d->done[c->stream] == QUEUE)
        run_to(d, (struct mark){c->stream, d->done[c->stream] + 1});
    struct pending *p = &d->queues[c->stream][d->submitted[c->stream]++ % QUEUE];
    struct mark now = {c->stream, d->submitted[c->stream]};
    p->command = *c;
    p->awaited = d->events[c->event];
    if (c->verb == GPU_LAUNCH) {
        uint32_t bytes = gpu_kernel_info(c->kernel)->argument_bytes;
        TD_ASSERT(c->grid.x > 0 && c->grid.y > 0 && c->grid.y <= GRID_Y_MAX);
        TD_ASSERT(c->grid.shared_words <= GPU_SHARED_WORDS_MAX && bytes <= ARGUMENT_BYTES_MAX);
        memcpy(p->arguments, c->arguments, bytes);
    }
    if (c->verb == GPU_RECORD)
        d->events[c->event] = now;
    if (c->verb == GPU_AWAIT)
        run_to(d, p->awaited);
    if (c->stream == GPU_TRANSFER && emulator.eager_transfers)
        run_to(d, now);
    return true;
}

static bool register_host(void *self, const void *host, size_t bytes, char text[GPU_TEXT_BYTES])
{
    struct device *d = self;
    const struct region added = {(uintptr_t)host, (uintptr_t)host + bytes};
    (void)text;
    pthread_mutex_lock(&regions_lock);
    TD_ASSERT(bytes > 0 && d->region_count < REGIONS_MAX);
    for (const struct region *r = d->regions; r < d->regions + d->region_count; r++)
        TD_ASSERT(added.end <= r->base || r->end <= added.base);
    d->regions[d->region_count++] = added;
    emulator.registrations++;
    pthread_mutex_unlock(&regions_lock);
    return true;
}

static void unregister_host(void *self, const void *host)
{
    struct device *d = self;
    struct region *r = d->regions;
    run_to(d, (struct mark){GPU_TRANSFER, d->submitted[GPU_TRANSFER]});
    while (r < d->regions + d->region_count && r->base != (uintptr_t)host)
        r++;
    TD_ASSERT(r < d->regions + d->region_count);
    *r = d->regions[--d->region_count];
}

static bool release(void *self)
{
    struct device *d = self;
    TD_ASSERT(d->region_count == 0);
    free((void *)(uintptr_t)d->port.arena);
    free(d->port.pinned);
    free(d);
    return true;
}

enum td_error emulator_open(struct gpu_port *out, uint32_t ordinal, uint64_t bytes_max,
                            char text[GPU_TEXT_BYTES])
{
    struct device *d = malloc(sizeof *d);
    uint8_t *buffers = malloc(GPU_EVENTS * GPU_BUFFER_BYTES);
    void *arena;
    (void)ordinal;
    (void)text;
    TD_ASSERT(d != NULL && buffers != NULL && posix_memalign(&arena, 256, bytes_max) == 0);
    memset(d, 0, offsetof(struct device, queues));
    memset(arena, 0xA5, bytes_max);
    *out = d->port =
        (struct gpu_port){d,         submit,      release,    (uintptr_t)arena, bytes_max,
                          bytes_max, buffers,     "emulator", register_host,    unregister_host,
                          0,         CACHE_BYTES, false};
    return TD_OK;
}
