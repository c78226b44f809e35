#include "tests/prover/cuda/libcuda.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "prover/cuda/driver_internal.h"
#include "tests/prover/cuda/emulator.h"
#include "tests/prover/cuda/fatbin.h"

#define DECLARE(name, version, parameters) unsigned cu##name##version parameters;
GPU_CU_LIST(DECLARE)

enum {
    BAD_VALUE = 1,
    NO_MEMORY = 2,
    NO_DEVICE = 100,
    BAD_DEVICE = 101,
    BAD_IMAGE = 200,
    NOT_FOUND = 500,
    NO_RESOURCES = 701,
    FAULT = 719
};

#define HANDLE(type)                                                                               \
    static struct type {                                                                           \
        bool alive;                                                                                \
    }
HANDLE(CUctx_st) context;
HANDLE(CUmod_st) module;
HANDLE(CUfunc_st) functions[GPU_KERNEL_COUNT];
HANDLE(CUstream_st) streams[GPU_LANES];

struct standin standin = {.block_registers = 65536,
                          .major = 9,
                          .free_bytes = (size_t)8 << 30, /* the emulator fills what is taken */
                          .lockable_bytes = SIZE_MAX};
static _Thread_local struct CUctx_st *current;
static _Atomic bool spoiled;
static bool initialised, has_arena, has_pinned;
static struct gpu_port port;
static struct fatbin_needs needs[GPU_KERNEL_COUNT];
static const void *loaded;

static bool fails(void)
{
    bool now = ++standin.calls == standin.fail_at || spoiled;
    TD_ASSERT(initialised);
    if (now)
        spoiled = context.alive || standin.sticky;
    return now;
}

static bool fails_in_context(void)
{
    TD_ASSERT(current == &context && context.alive);
    return fails();
}

static unsigned born(bool *alive)
{
    TD_ASSERT(!*alive);
    *alive = true;
    standin.alive++;
    return 0;
}

static unsigned ended(bool *alive)
{
    TD_ASSERT(*alive && context.alive && !standin.hangs);
    *alive = false;
    standin.alive--;
    return spoiled ? FAULT : 0;
}

/* ---- devices */

unsigned cuGetErrorString(unsigned error, const char **text)
{
    *text = error == FAULT        ? "injected fault"
            : error == BAD_DEVICE ? "invalid device ordinal"
                                  : NULL;
    return *text == NULL;
}

unsigned cuInit(unsigned flags)
{
    const char *left = getenv("TD_STANDIN_FREE");
    const char *gone = getenv("TD_STANDIN_GONE");
    TD_ASSERT(flags == 0);
    if (left != NULL)
        standin.free_bytes = strtoul(left, NULL, 10);
    initialised = true;
    if (standin.no_device)
        return NO_DEVICE;
    return fails() || (gone != NULL && access(gone, F_OK) == 0) ? FAULT : 0;
}

unsigned cuDriverGetVersion(int *version)
{
    *version = 13010;
    return fails() ? FAULT : 0;
}

unsigned cuDeviceGet(int *device, int ordinal)
{
    *device = 100 + ordinal;
    return fails() ? FAULT : ordinal > 1 ? BAD_DEVICE : 0;
}

unsigned cuDeviceGetName(char *name, int cap, int device)
{
    snprintf(name, (size_t)cap, "Stand-in %d", device - 100);
    return fails() ? FAULT : 0;
}

unsigned cuDeviceGetAttribute(int *value, unsigned attribute, int device)
{
    TD_ASSERT(device >= 100);
    *value = attribute == GPU_CU_MAJOR ? standin.major : 0;
    return fails() ? FAULT : 0;
}

unsigned cuDevicePrimaryCtxRetain(struct CUctx_st **out, int device)
{
    TD_ASSERT(device >= 100);
    return fails() ? FAULT : born(&(*out = &context)->alive);
}

unsigned cuDevicePrimaryCtxRelease_v2(int device)
{
    TD_ASSERT(device >= 100);
    spoiled = spoiled && standin.sticky;
    return ended(&context.alive);
}

unsigned cuCtxSetCurrent(struct CUctx_st *to)
{
    current = to;
    return fails() ? FAULT : 0;
}

/* ---- what a context holds */

unsigned cuModuleLoadData(struct CUmod_st **out, const void *image)
{
    if ((uintptr_t)image % 8 != 0 || memcmp(image, &(uint32_t){STANDIN_FATBIN_MAGIC}, 4) != 0)
        return BAD_IMAGE;
    loaded = image;
    for (enum gpu_kernel k = 0; k < GPU_KERNEL_COUNT; k++)
        needs[k] = fatbin_needs_of(image, gpu_kernel_info(k)->symbol);
    return fails_in_context() ? FAULT : born(&(*out = &module)->alive);
}

unsigned cuModuleGetFunction(struct CUfunc_st **out, struct CUmod_st *of, const char *name)
{
    TD_ASSERT(of->alive);
    for (enum gpu_kernel k = 0; k < GPU_KERNEL_COUNT; k++) {
        *out = &functions[k];
        if (strcmp(name, gpu_kernel_info(k)->symbol) == 0)
            return fails_in_context() ? FAULT : 0;
    }
    return NOT_FOUND;
}

unsigned cuModuleUnload(struct CUmod_st *of)
{
    return ended(&of->alive);
}

unsigned cuMemGetInfo_v2(size_t *left, size_t *all)
{
    *left = standin.free_bytes;
    *all = (size_t)80 << 30;
    return fails_in_context() ? FAULT : 0;
}

unsigned cuMemAlloc_v2(unsigned long long *out, size_t bytes)
{
    char text[GPU_TEXT_BYTES];
    if (fails_in_context())
        return FAULT;
    standin.free_bytes -= standin.snatched_bytes;
    standin.snatched_bytes = 0;
    if (bytes > standin.free_bytes || emulator_open(&port, 0, bytes, text) != TD_OK)
        return NO_MEMORY;
    *out = port.arena;
    return born(&has_arena);
}

unsigned cuMemFree_v2(unsigned long long at)
{
    TD_ASSERT(at == port.arena);
    port.close(port.self);
    return ended(&has_arena);
}

unsigned cuMemAllocHost_v2(void **out, size_t bytes)
{
    TD_ASSERT(has_arena && bytes == GPU_LANES * GPU_BUFFER_BYTES);
    if (fails_in_context())
        return FAULT;
    *out = port.pinned;
    return born(&has_pinned);
}

unsigned cuMemFreeHost(void *at)
{
    TD_ASSERT(at == port.pinned);
    return ended(&has_pinned);
}

unsigned cuMemHostRegister_v2(void *at, size_t bytes, unsigned flags)
{
    char text[GPU_TEXT_BYTES];
    TD_ASSERT(has_arena && flags == 0);
    if (fails_in_context())
        return FAULT;
    standin.registrations++;
    if (bytes > standin.lockable_bytes || !port.register_host(port.self, at, bytes, text))
        return NO_MEMORY;
    standin.alive++;
    return 0;
}

unsigned cuMemHostUnregister(void *at)
{
    TD_ASSERT(current == &context);
    if (spoiled) /* a fault has ended all uploads */
        port.drain(port.self);
    port.unregister_host(port.self, at);
    return ended(&(bool){true});
}

unsigned cuStreamCreate(struct CUstream_st **out, unsigned flags)
{
    TD_ASSERT(flags == GPU_CU_NON_BLOCKING);
    if (fails_in_context())
        return FAULT;
    for (*out = streams; (*out)->alive; ++*out)
        TD_ASSERT(*out + 1 < streams + GPU_LANES);
    return born(&(*out)->alive);
}

unsigned cuStreamDestroy_v2(struct CUstream_st *stream)
{
    return ended(&stream->alive);
}

/* ---- commands */

static unsigned submit(struct CUstream_st *stream, struct gpu_command c)
{
    char text[GPU_TEXT_BYTES];
    TD_ASSERT(stream->alive && has_arena);
    c.lane = (uint32_t)(stream - streams);
    return fails_in_context() || !port.submit(port.self, &c, text) ? FAULT : 0;
}

/* Never ready when first asked. */
unsigned cuStreamQuery(struct CUstream_st *stream)
{
    static _Thread_local bool asked;
    asked = !asked;
    if (asked || standin.hangs)
        return GPU_CU_NOT_READY;
    return submit(stream, (struct gpu_command){.verb = GPU_AWAIT});
}

unsigned cuMemcpyHtoDAsync_v2(unsigned long long to, const void *from, size_t bytes,
                              struct CUstream_st *stream)
{
    struct gpu_command c = {.verb = GPU_UPLOAD, .to = to, .host = (void *)from, .bytes = bytes};
    return submit(stream, c);
}

unsigned cuMemcpyDtoHAsync_v2(void *to, unsigned long long from, size_t bytes,
                              struct CUstream_st *stream)
{
    struct gpu_command c = {.verb = GPU_DOWNLOAD, .host = to, .from = from, .bytes = bytes};
    return submit(stream, c);
}

unsigned cuMemcpyDtoDAsync_v2(unsigned long long to, unsigned long long from, size_t bytes,
                              struct CUstream_st *stream)
{
    struct gpu_command c = {.verb = GPU_COPY, .to = to, .from = from, .bytes = bytes};
    return submit(stream, c);
}

unsigned cuMemsetD32Async(unsigned long long to, unsigned word, size_t words,
                          struct CUstream_st *stream)
{
    struct gpu_command c = {.verb = GPU_FILL, .to = to, .word = word, .bytes = 4 * words};
    return submit(stream, c);
}

/* The limits of every device from sm_80 on, which gives a thread registers in eights. */
static unsigned refusal(const struct gpu_command *c)
{
    const struct gpu_kernel_info *info = gpu_kernel_info(c->kernel);
    const struct fatbin_needs *n = &needs[c->kernel];
    /* The driver copies as many bytes as the machine code has, whatever the caller gives. */
    TD_ASSERT(n->registers == 0 || n->argument_bytes == info->argument_bytes);
    if (c->grid.x == 0 || c->grid.x > INT32_MAX || c->grid.y == 0 || c->grid.y > UINT16_MAX ||
        c->grid.shared_words > (48u << 10) / 4 || info->threads > 1024 ||
        info->argument_bytes > 4096)
        return BAD_VALUE;
    return (n->registers + 7) / 8 * 8 * info->threads > standin.block_registers ? NO_RESOURCES : 0;
}

static bool is_named(enum gpu_kernel kernel, const char *variable)
{
    const char *name = getenv(variable);
    return name != NULL && strcmp(name, gpu_kernel_info(kernel)->symbol) == 0 &&
           !fatbin_has_option(loaded, "-O 1");
}

unsigned cuLaunchKernel(struct CUfunc_st *function, unsigned x, unsigned y, unsigned z,
                        unsigned threads_x, unsigned threads_y, unsigned threads_z,
                        unsigned shared_bytes, struct CUstream_st *stream, void **arguments,
                        void **extra)
{
    struct gpu_command c = {.verb = GPU_LAUNCH,
                            .kernel = (enum gpu_kernel)(function - functions),
                            .grid = {x, y, shared_bytes / 4},
                            .arguments = arguments[0]};
    TD_ASSERT(module.alive && threads_x == gpu_kernel_info(c.kernel)->threads);
    TD_ASSERT(z == 1 && threads_y == 1 && threads_z == 1 && extra == NULL);
    if (refusal(&c) != 0 || is_named(c.kernel, "TD_STANDIN_IDLE"))
        return refusal(&c);
    if (is_named(c.kernel, "TD_STANDIN_FAULT"))
        spoiled = standin.sticky = true;
    return submit(stream, c);
}
