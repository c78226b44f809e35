#include "prover/cuda/driver.h"

#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "prover/cuda/driver_internal.h"

#define SPARE_BYTES                                                                                \
    ((size_t)256 << 20) /* left to the driver, which loads kernels when first used */

struct driver {
#define MEMBER(name, version, parameters) unsigned(*name) parameters;
    GPU_CU_LIST(MEMBER)
#undef MEMBER
    int device;
    struct CUctx_st *context;
    struct CUmod_st *module;
    struct CUfunc_st *functions[GPU_KERNEL_COUNT];
    struct CUstream_st *streams[GPU_STREAMS];
    struct CUevent_st *events[GPU_EVENTS];
    unsigned long long arena;
    void *pinned;
};

static bool check(const struct driver *d, unsigned result, const char *what, char *text)
{
    const char *why = NULL;
    if (result == 0)
        return true;
    if (d->GetErrorString(result, &why) != 0 || why == NULL)
        why = "unknown";
    snprintf(text, GPU_TEXT_BYTES, "%s: CUDA error %u, %s", what, result, why);
    return false;
}

#define CU(name, ...) check(d, d->name(__VA_ARGS__), "cu" #name, text)

static bool launch(const struct driver *d, const struct gpu_command *c, char *text)
{
    const struct gpu_kernel_info *info = gpu_kernel_info(c->kernel);
    void *arguments[] = {(void *)c->arguments};
    unsigned result =
        d->LaunchKernel(d->functions[c->kernel], c->grid.x, c->grid.y, 1, info->threads, 1, 1,
                        4 * c->grid.shared_words, d->streams[c->stream], arguments, NULL);
    return check(d, result, info->symbol, text);
}

static bool submit(void *self, const struct gpu_command *c, char text[GPU_TEXT_BYTES])
{
    const struct driver *d = self;
    struct CUstream_st *stream = d->streams[c->stream];
    if (!CU(CtxSetCurrent, d->context))
        return false;
    switch (c->verb) {
    case GPU_UPLOAD:
        return CU(MemcpyHtoDAsync, c->to, c->host, c->bytes, stream);
    case GPU_DOWNLOAD:
        return CU(MemcpyDtoHAsync, c->host, c->from, c->bytes, stream);
    case GPU_COPY:
        return CU(MemcpyDtoDAsync, c->to, c->from, c->bytes, stream);
    case GPU_FILL:
        return CU(MemsetD32Async, c->to, c->word, c->bytes / 4, stream);
    case GPU_LAUNCH:
        return launch(d, c, text);
    case GPU_RECORD:
        return CU(EventRecord, d->events[c->event], stream);
    case GPU_WAIT:
        return CU(StreamWaitEvent, stream, d->events[c->event], 0);
    case GPU_AWAIT:
        return CU(EventSynchronize, d->events[c->event]);
    }
    return false;
}

/* Errors are not looked at: after a fault every call repeats it. */
static void release(void *self)
{
    struct driver *d = self;
    if (d->context != NULL)
        d->CtxSetCurrent(d->context);
    for (uint32_t i = 0; i < GPU_STREAMS && d->streams[i] != NULL; i++) {
        d->StreamSynchronize(d->streams[i]);
        d->StreamDestroy(d->streams[i]);
    }
    for (uint32_t i = 0; i < GPU_EVENTS && d->events[i] != NULL; i++)
        d->EventDestroy(d->events[i]);
    if (d->pinned != NULL)
        d->MemFreeHost(d->pinned);
    if (d->arena != 0)
        d->MemFree(d->arena);
    if (d->module != NULL)
        d->ModuleUnload(d->module);
    if (d->context != NULL) {
        d->CtxSetCurrent(NULL);
        d->DevicePrimaryCtxRelease(d->device);
    }
    free(d);
}

/* ---- opening */

/* The library stays loaded: it has threads of its own. */
static bool bind(struct driver *d, const char *name, char *text)
{
#define SYMBOL(name, version, parameters) {"cu" #name #version, &d->name},
    const struct {
        const char *name;
        void *to;
    } symbols[] = {GPU_CU_LIST(SYMBOL)};
#undef SYMBOL
    void *library = dlopen(name, RTLD_NOW | RTLD_LOCAL);
    if (library == NULL) {
        snprintf(text, GPU_TEXT_BYTES, "no NVIDIA driver (%s)", dlerror());
        return false;
    }
    for (size_t i = 0; i < sizeof symbols / sizeof symbols[0]; i++) {
        void *address = dlsym(library, symbols[i].name);
        if (address == NULL) {
            snprintf(text, GPU_TEXT_BYTES, "%s lacks %s; update the NVIDIA driver", name,
                     symbols[i].name);
            return false;
        }
        memcpy(symbols[i].to, &address, sizeof address);
    }
    return true;
}

static bool identify(struct driver *d, struct gpu_port *port, uint32_t ordinal, char *text)
{
    char name[64] = "";
    int version, major, minor;
    if (!CU(Init, 0) || !CU(DriverGetVersion, &version) ||
        !CU(DeviceGet, &d->device, (int)ordinal) ||
        !CU(DeviceGetName, name, (int)sizeof name - 1, d->device) ||
        !CU(DeviceGetAttribute, &major, GPU_CU_MAJOR, d->device) ||
        !CU(DeviceGetAttribute, &minor, GPU_CU_MINOR, d->device))
        return false;
    snprintf(port->name, sizeof port->name, "%s, sm_%d%d, CUDA %d.%d", name, major, minor,
             version / 1000, version % 1000 / 10);
    if (major < 8)
        snprintf(text, GPU_TEXT_BYTES, "%s is too old: sm_80 or later is needed", port->name);
    return major >= 8;
}

static bool load(struct driver *d, const void *fatbin, char *text)
{
    bool good = CU(DevicePrimaryCtxRetain, &d->context, d->device) &&
                CU(CtxSetCurrent, d->context) && CU(ModuleLoadData, &d->module, fatbin);
    for (enum gpu_kernel k = 0; k < GPU_KERNEL_COUNT && good; k++)
        good = CU(ModuleGetFunction, &d->functions[k], d->module, gpu_kernel_info(k)->symbol);
    for (uint32_t i = 0; i < GPU_STREAMS && good; i++)
        good = CU(StreamCreate, &d->streams[i], GPU_CU_NON_BLOCKING);
    for (uint32_t i = 0; i < GPU_EVENTS && good; i++)
        good = CU(EventCreate, &d->events[i], GPU_CU_NO_TIMING);
    return good;
}

static bool allocate(struct driver *d, struct gpu_port *port, uint64_t bytes_max, char *text)
{
    size_t left, all;
    if (!CU(MemGetInfo, &left, &all))
        return false;
    if (left < 2 * SPARE_BYTES) {
        snprintf(text, GPU_TEXT_BYTES,
                 "only %zu of %zu MiB are free; nvidia-smi shows who has the rest", left >> 20,
                 all >> 20);
        return false;
    }
    port->arena_bytes = left - SPARE_BYTES < bytes_max ? left - SPARE_BYTES : bytes_max;
    if (!CU(MemAlloc, &d->arena, port->arena_bytes) ||
        !CU(MemAllocHost, &d->pinned, GPU_EVENTS * GPU_BUFFER_BYTES))
        return false;
    port->arena = d->arena;
    port->pinned = d->pinned;
    return true;
}

enum td_error gpu_driver_open_with(struct gpu_port *out, const char *library, const void *fatbin,
                                   uint32_t ordinal, uint64_t bytes_max, char text[GPU_TEXT_BYTES])
{
    *out = (struct gpu_port){.submit = submit, .close = release};
    if (fatbin == NULL) {
        snprintf(text, GPU_TEXT_BYTES, "this program was built without CUDA");
        return TD_E_UNSUPPORTED;
    }
    struct driver *d = calloc(1, sizeof *d);
    if (d == NULL) {
        snprintf(text, GPU_TEXT_BYTES, "%s", td_error_text(TD_E_NOMEM));
        return TD_E_NOMEM;
    }
    bool bound = bind(d, library, text);
    if (!bound || !identify(d, out, ordinal, text) || !load(d, fatbin, text) ||
        !allocate(d, out, bytes_max, text)) {
        release(d);
        return bound ? TD_E_IO : TD_E_NOTFOUND;
    }
    out->self = d;
    return TD_OK;
}

#ifdef GPU_FATBIN
extern const unsigned long long GPU_FATBIN[];
#else
#define GPU_FATBIN NULL
#endif

enum td_error gpu_driver_open(struct gpu_port *out, uint32_t ordinal, uint64_t bytes_max,
                              char text[GPU_TEXT_BYTES])
{
    return gpu_driver_open_with(out, "libcuda.so.1", GPU_FATBIN, ordinal, bytes_max, text);
}
