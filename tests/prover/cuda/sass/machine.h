/* An interpreter of the machine code that a card would run, a warp at a time.  NVIDIA does not
 * document that code, so an instruction's meaning is confirmed only by giving the CPU's bytes.  A
 * launch is refused for:
 *
 * 1. An access that is misaligned, or outside the arena, the block's shared memory, the arguments
 *    or the module's constants.
 * 2. A read of shared memory that the block has not written.
 * 3. A race: two threads at one word, not both reading nor both atomic, without a barrier of their
 *    common block in between.  It is found whichever of them runs first.
 * 4. A non-coherent read of a word that the launch writes, earlier or later.
 * 5. A jump out of the code, or lanes that wait for each other for ever.
 *
 * 2 to 4 look at words of four bytes, and take three times the arena's memory.  Not thread-safe. */
#pragma once

#include "tests/prover/cuda/sass/module.h"

#define SASS_LANES 32u

enum sass_access { SASS_READ, SASS_WRITE, SASS_ATOMIC, SASS_READ_NON_COHERENT };

/* One warp's access to global or shared memory. */
struct sass_request {
    enum sass_access access;
    bool is_shared;
    uint32_t bytes, count;
    uint64_t addresses[SASS_LANES]; /* of the `count` active lanes */
};

struct sass_launch {
    const struct sass_module *module;
    const struct sass_kernel *kernel;
    void *arena; /* the kernel gets the host's addresses */
    uint64_t arena_bytes;
    struct td_bytes arguments;
    uint32_t threads, shared_bytes;
    /* Gets each request, and returns its latency in cycles.  With it, 2 to 4 are not checked. */
    uint32_t (*observe)(void *self, const struct sass_request *request);
    void *self;
};

/* Of one block.  An instruction counts once for each warp. */
struct sass_counts {
    uint64_t instructions[SASS_PIPES];
    uint64_t cycles; /* if it had a multiprocessor to itself, and no warp waited for a unit */
};

/* Runs all blocks of a grid.  Returns NULL, or the first violation with its kernel, instruction and
 * thread, in a text that is valid until the next call. */
const char *sass_run(const struct sass_launch *launch, uint32_t grid_x, uint32_t grid_y);
/* The same for the block (x, y) alone. */
const char *sass_sample(struct sass_counts *out, const struct sass_launch *launch, uint32_t x,
                        uint32_t y);
