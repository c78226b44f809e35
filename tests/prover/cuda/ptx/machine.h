/* Runs kernels that translate.py has made of PTX, and checks what compute-sanitizer would.  Blocks
 * run one after the other, and a thread until it has to wait for others.  A launch is refused for:
 *
 * 1. Arguments or a block of another size than the kernel was compiled for.
 * 2. An access that is misaligned, or outside the arena, the block's shared memory, the
 * arguments or a table of the module; a write to one of the last two.
 * 3. A read of shared memory that the block has not written.
 * 4. A race: two threads at one word, not both reading nor both atomic, without a barrier of their
 * common block in between.  It is found whichever of them runs first.
 * 5. ld.global.nc of a word that the launch writes, earlier or later.
 * 6. A barrier that not all threads of the block reach; a match that not all its lanes reach.
 * 7. A trap, or a division by zero.
 *
 * 3 to 5 look at words of four bytes, not at their parts.  The arena's shadow takes three times its
 * memory, and is kept for the next launch.  Not thread-safe. */
#pragma once

#include <stdint.h>

#define PTX_THREADS_MAX 1024u /* of a block */
#define PTX_SAVED_MAX 256u    /* registers that outlive a wait: a device has no more */

/* No address is valid in two state spaces, so that a missing cvta shows.  The generic address is
 * that within the space plus PTX_WINDOW; global ones are the host's. */
enum ptx_space { PTX_GLOBAL, PTX_SHARED, PTX_PARAM, PTX_GENERIC };
#define PTX_WINDOW(space) ((uint64_t)(space) << 60)
#define PTX_SHARED_BASE 0x400u
#define PTX_PARAM_BASE 0x100000u
#define PTX_TABLES_BASE (UINT64_C(1) << 59) /* global, above all of the host's */

enum ptx_access { PTX_READ, PTX_WRITE, PTX_ATOMIC, PTX_READ_NC };
enum ptx_state { PTX_READY, PTX_AT_BARRIER, PTX_AT_ACTIVEMASK, PTX_AT_MATCH, PTX_EXITED };

struct ptx_launch {
    void *arena;
    uint64_t arena_bytes;
    const void *arguments;
    uint32_t argument_bytes, shared_bytes;
    uint32_t grid_x, grid_y, threads;
};

struct ptx_thread {
    const struct ptx_launch *launch;
    uint32_t x, y, id;
    enum ptx_state state;
    uint32_t resume, line; /* the instruction at which it waits, 0 at first; its line in the PTX */
    uint32_t mask, answer; /* lanes: those of its match; the result of that or of activemask */
    uint64_t value;        /* to match */
    uint64_t saved[PTX_SAVED_MAX];
};

struct ptx_kernel {
    const char *symbol;
    enum ptx_state (*run)(struct ptx_thread *t); /* until the thread waits or exits */
    uint32_t argument_bytes, threads;
};

/* An initialised array of the module. */
struct ptx_table {
    uint64_t address, bytes;
    const uint64_t *words;
};

/* Generated; the last of each is zero. */
extern const struct ptx_table PTX_TABLES[];
extern const struct ptx_kernel PTX_KERNELS[];

/* One launch, to its end: NULL.  Or to its first violation: a text with kernel, line of the PTX and
 * thread, valid until the next call. */
const char *ptx_run(const char *symbol, const struct ptx_launch *launch);

/* ---- for kernels; after a violation these do not return */

/* Where the host has these bytes, a power of two of them. */
void *ptx_at(enum ptx_space space, enum ptx_access access, uint64_t address, uint32_t bytes,
             uint32_t line);
_Noreturn void ptx_refuse(uint32_t line, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
