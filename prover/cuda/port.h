/* All that the prover asks of a device.  Two implementations: NVIDIA's driver (driver.h), and the
 * kernels compiled for the host (tests/prover/cuda/emulator.h).  [prover]
 *
 * 1. Commands of one lane run in order, at any time before the lane is awaited.  Between lanes
 * there is no order.
 * 2. The host's side of a copy lies in the lane's pinned memory, or for an upload within one
 * registered region, and is the device's until then.
 * 3. A failure may be reported by any later call, in any lane.  After it only `close` is of use.
 * 4. One thread at a time in each lane, not always the same, and one for the regions. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/core/error.h"
#include "prover/cuda/kernels.h"

#define GPU_TEXT_BYTES 200u
/* A CUDA stream each; by default the driver has as many queues to a device. */
#define GPU_LANES 8u
/* Pinned, for each lane: some 0.2 ms on PCIe 4, beside which starting a copy costs little. */
#define GPU_BUFFER_BYTES ((size_t)4 << 20)

enum gpu_verb {
    GPU_UPLOAD,   /* to, host, bytes */
    GPU_DOWNLOAD, /* host, from, bytes */
    GPU_COPY,     /* to, from, bytes */
    GPU_FILL,     /* to, word, bytes */
    GPU_LAUNCH,   /* kernel, grid, arguments: read during the call */
    GPU_AWAIT,    /* the caller waits for the lane, and fails after `word` milliseconds */
};

struct gpu_grid {
    uint32_t x, y; /* blocks */
    uint32_t shared_words;
};

struct gpu_command {
    enum gpu_verb verb;
    uint32_t lane;
    uint64_t to, from, bytes;
    void *host;
    uint32_t word;
    enum gpu_kernel kernel;
    struct gpu_grid grid;
    const void *arguments;
};

struct gpu_port {
    void *self; /* NULL: closed */
    bool (*submit)(void *self, const struct gpu_command *command, char text[GPU_TEXT_BYTES]);
    /* Wait for all lanes, after a failure too.  False: the device hangs, and is of no more use. */
    bool (*drain)(void *self);
    void (*close)(void *self);   /* after `drain`; one that hangs is held until the process ends */
    uint64_t arena, arena_bytes; /* the one allocation on the device, aligned to 256 bytes */
    uint64_t
        used_bytes; /* of the device once it is open: with the driver's own, and other processes' */
    uint8_t *pinned; /* [GPU_LANES][GPU_BUFFER_BYTES] */
    char name[128];  /* for people */
    /* Let uploads read a region of the caller's memory, which overlaps no other.  A refusal, with
     * `text`, is no failure of the device.  NULL: this port registers nothing. */
    bool (*register_host)(void *self, const void *host, size_t bytes, char text[GPU_TEXT_BYTES]);
    /* Undo that, once no upload reads there.  Due before `close`, after a failure too. */
    void (*unregister_host)(void *self, const void *host);
    uint64_t free_bytes; /* what the arena could have had more */
    bool is_full;        /* it did not open because other processes have its memory */
};

/* Open a device with an arena of bytes_max, or of what is free.  After a failure nothing is held,
 * *out is closed, and `text` says why. */
typedef enum td_error gpu_open_fn(struct gpu_port *out, uint32_t ordinal, uint64_t bytes_max,
                                  char text[GPU_TEXT_BYTES]);

struct gpu_kernel_info {
    const char *symbol;
    uint32_t argument_bytes, threads, phases;
};

static inline const struct gpu_kernel_info *gpu_kernel_info(enum gpu_kernel kernel)
{
#define GPU_KERNEL_INFO(name, function, arguments, threads, phases)                                \
    {"td_" #function, sizeof(struct arguments), threads, phases},
    static const struct gpu_kernel_info INFOS[] = {GPU_KERNEL_LIST(GPU_KERNEL_INFO)};
#undef GPU_KERNEL_INFO
    return &INFOS[kernel];
}
