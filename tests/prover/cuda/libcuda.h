/* A stand-in for libcuda.so.1 over the emulator: two devices, one open at a time.  It aborts on a
 * handle that is not alive and on a call without a current context.  Tests find `standin` with
 * dlsym; for other processes cuInit reads free_bytes from TD_STANDIN_FREE, and fails while the file
 * TD_STANDIN_GONE exists.  Outside the plain fatbin, the kernel named in TD_STANDIN_FAULT has a
 * sticky fault, and that in TD_STANDIN_IDLE does nothing.  Launches have a real driver's limits.
 * An upload reads the host's memory only once somebody waits for it. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

struct standin {
    _Atomic unsigned calls; /* so far, of those that may fail */
    unsigned fail_at; /* this one fails, from 1, and all others until the context is released */
    unsigned alive;   /* handles and allocations */
    bool sticky; /* releasing the context does not help, as with the real driver after a kernel's
                    fault */
    bool hangs;  /* nothing is ever ready */
    bool no_device;
    size_t snatched_bytes; /* by another process, just before the next allocation */
    unsigned block_registers;
    int major;
    size_t free_bytes;
    size_t lockable_bytes;  /* a larger region is refused */
    unsigned registrations; /* so far, refused ones included */
};

#define STANDIN_FATBIN_MAGIC 0xBA55ED50u
