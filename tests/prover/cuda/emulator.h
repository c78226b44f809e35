/* The device port on the host: prover/cuda's own kernel files, compiled as C.  It takes the
 * liberties that a device may take, so that code which relies on more gives wrong bytes:
 *
 * 1. Nothing runs before somebody waits for it, and each lane runs on the thread that waits.
 * 2. Blocks of a launch, and threads of a phase, run in an order that changes each time.
 * 3. The arena and each block's shared memory begin with garbage, and are exactly as large as
 * asked, for ASan.
 * 4. Launches beyond CUDA's limits, and copies outside the arena, the pinned memory and
 * registered regions, abort.  So do regions that overlap, that are given up before an
 * upload has read them, or that are left at the end.
 *
 * It has no warps, and threads do not interleave within a phase: a missing atomic goes unnoticed.
 * Linked with sass/ instead of kernels.c, it runs the machine code and finds that too. */
#pragma once

#include "prover/cuda/port.h"

struct emulator_settings {
    /* Downloads so far; those numbered from .. end - 1 arrive with every word xor `damage`. */
    _Atomic uint64_t downloads;
    uint64_t damaged_from, damaged_end;
    uint32_t damage;
    uint64_t registrations, in_place_bytes; /* so far; the bytes of uploads that have run */
};

extern struct emulator_settings emulator;

gpu_open_fn emulator_open;

/* One launch, to its end: kernels.c, or sass/launch.c. */
void emulator_launch(const struct gpu_port *port, enum gpu_kernel kernel, struct gpu_grid grid,
                     const void *arguments);
