/* A device that computes nothing, and notes what it is asked.  model.py reads the notes. */
#pragma once

#include <stdio.h>

#include "prover/cuda/gpu.h"
#include "tests/prover/cuda/sass/machine.h"

struct card {
    const char *name;
    uint64_t memory_bytes, cache_bytes;
    struct sass_module module;
    struct gpu gpu;
    uint8_t *arena;
    FILE *out;
    /* During a turn: a line for each command, with what some blocks of a launch do in the
     * interpreter; or the host's nanoseconds before each command. */
    enum { CARD_NOTHING, CARD_COMMANDS, CARD_TIMES } notes;
    bool has_turn;
    uint64_t resumed_ns; /* when the host last had an answer */
    uint64_t own_ns;     /* spent in here so far */
};

/* Returns the CPU time of this thread. */
uint64_t card_cpu_ns(void);
/* Opens c->gpu as a worker with default options would, and aborts on errors.  `description` is
 * NAME,MEMORY_BYTES,CACHE_BYTES,SASS_FILE, and is changed and borrowed. */
void card_open(struct card *c, char *description, uint64_t mem_limit_bytes);
/* Notes that a turn on the device begins, or that it ends. */
void card_turn(struct card *c, bool begins);
