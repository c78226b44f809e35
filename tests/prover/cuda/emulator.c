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

struct emulator_settings emulator;
static pthread_mutex_t regions_lock = PTHREAD_MUTEX_INITIALIZER;

struct pending {
    struct gpu_command command;
    uint64_t arguments[ARGUMENT_BYTES_MAX / 8];
};

struct device {
    struct gpu_port port;
    struct lane {
        pthread_mutex_t lock; /* against `drain` */
        uint64_t submitted, done;
    } lanes[GPU_LANES];
    struct region {
        uintptr_t base, end;
        uint32_t uploads; /* that have yet to read it */
    } regions[REGIONS_MAX];
    uint32_t region_count;
    struct pending queues[GPU_LANES][QUEUE];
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
    return inside((uintptr_t)c->host, c->bytes,
                  (uintptr_t)d->port.pinned + c->lane * GPU_BUFFER_BYTES, GPU_BUFFER_BYTES);
}

/* An upload comes here twice: when it is submitted, and when it runs. */
static const void *source(struct device *d, const struct gpu_command *c, bool runs)
{
    const void *from = NULL;
    pthread_mutex_lock(&regions_lock);
    for (struct region *r = d->regions; r < d->regions + d->region_count; r++) {
        if ((uintptr_t)c->host >= r->base && (uintptr_t)c->host < r->end) {
            emulator.in_place_bytes += runs ? c->bytes : 0;
            r->uploads = runs ? r->uploads - 1 : r->uploads + 1;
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

/* With the lane's lock. */
static void run_lane(struct device *d, uint32_t index)
{
    struct lane *lane = &d->lanes[index];
    while (lane->done < lane->submitted) {
        const struct pending *p = &d->queues[index][lane->done++ % QUEUE];
        const struct gpu_command *c = &p->command;
        switch (c->verb) {
        case GPU_UPLOAD:
            memcpy(on_device(d, c->to, c->bytes), source(d, c, true), c->bytes);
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
        case GPU_AWAIT:
            break;
        }
    }
}

static bool submit(void *self, const struct gpu_command *c, char text[GPU_TEXT_BYTES])
{
    struct device *d = self;
    struct lane *lane = &d->lanes[c->lane];
    (void)text;
    TD_ASSERT(c->lane < GPU_LANES);
    pthread_mutex_lock(&lane->lock);
    struct pending *p = &d->queues[c->lane][lane->submitted++ % QUEUE];
    p->command = *c;
    if (c->verb == GPU_UPLOAD)
        source(d, c, false);
    if (c->verb == GPU_LAUNCH) {
        uint32_t bytes = gpu_kernel_info(c->kernel)->argument_bytes;
        TD_ASSERT(c->grid.x > 0 && c->grid.y > 0 && c->grid.y <= GRID_Y_MAX);
        TD_ASSERT(c->grid.shared_words <= GPU_SHARED_WORDS_MAX && bytes <= ARGUMENT_BYTES_MAX);
        memcpy(p->arguments, c->arguments, bytes);
    }
    if (c->verb == GPU_AWAIT || lane->submitted - lane->done == QUEUE)
        run_lane(d, c->lane);
    pthread_mutex_unlock(&lane->lock);
    return true;
}

static bool drain(void *self)
{
    struct device *d = self;
    for (uint32_t i = 0; i < GPU_LANES; i++) {
        pthread_mutex_lock(&d->lanes[i].lock);
        run_lane(d, i);
        pthread_mutex_unlock(&d->lanes[i].lock);
    }
    return true;
}

static bool register_host(void *self, const void *host, size_t bytes, char text[GPU_TEXT_BYTES])
{
    struct device *d = self;
    const struct region added = {(uintptr_t)host, (uintptr_t)host + bytes, 0};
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
    pthread_mutex_lock(&regions_lock);
    while (r < d->regions + d->region_count && r->base != (uintptr_t)host)
        r++;
    TD_ASSERT(r < d->regions + d->region_count && r->uploads == 0);
    *r = d->regions[--d->region_count];
    pthread_mutex_unlock(&regions_lock);
}

static void release(void *self)
{
    struct device *d = self;
    TD_ASSERT(d->region_count == 0);
    free((void *)(uintptr_t)d->port.arena);
    free(d->port.pinned);
    free(d);
}

enum td_error emulator_open(struct gpu_port *out, uint32_t ordinal, uint64_t bytes_max,
                            char text[GPU_TEXT_BYTES])
{
    struct device *d = malloc(sizeof *d);
    uint8_t *buffers = malloc(GPU_LANES * GPU_BUFFER_BYTES);
    void *arena;
    (void)ordinal;
    (void)text;
    TD_ASSERT(d != NULL && buffers != NULL && posix_memalign(&arena, 256, bytes_max) == 0);
    memset(d, 0, offsetof(struct device, queues));
    memset(arena, 0xA5, bytes_max);
    for (uint32_t i = 0; i < GPU_LANES; i++)
        pthread_mutex_init(&d->lanes[i].lock, NULL);
    *out = d->port = (struct gpu_port){.self = d,
                                       .submit = submit,
                                       .drain = drain,
                                       .close = release,
                                       .arena = (uintptr_t)arena,
                                       .arena_bytes = bytes_max,
                                       .used_bytes = bytes_max,
                                       .pinned = buffers,
                                       .name = "emulator",
                                       .register_host = register_host,
                                       .unregister_host = unregister_host};
    return TD_OK;
}
