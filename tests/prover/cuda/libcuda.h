/* A stand-in for libcuda.so.1 over the emulator: two devices, one open at a time.  It aborts on a
 * handle that is not alive and on a call without a current context.  Tests find `standin` with
 * dlsym; for other processes cuInit reads free_bytes from TD_STANDIN_FREE. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

struct standin {
    unsigned calls;   /* so far, of those that may fail */
    unsigned fail_at; /* this one fails, from 1, and all others until the context is released */
    unsigned alive;   /* handles and allocations */
    int major;
    size_t free_bytes;
};

#define STANDIN_FATBIN_MAGIC 0xBA55ED50u
