/* The emulator's launches, on what nvcc has made of the kernels. */
#include <stdio.h>
#include <stdlib.h>

#include "tests/prover/cuda/emulator.h"
#include "tests/prover/cuda/ptx/machine.h"

void emulator_launch(const struct gpu_port *port, enum gpu_kernel kernel, struct gpu_grid grid,
                     const void *arguments)
{
    const struct gpu_kernel_info *info = gpu_kernel_info(kernel);
    struct ptx_launch launch = {.arena = (void *)(uintptr_t)port->arena,
                                .arena_bytes = port->arena_bytes,
                                .arguments = arguments,
                                .argument_bytes = info->argument_bytes,
                                .shared_bytes = 4 * grid.shared_words,
                                .grid_x = grid.x,
                                .grid_y = grid.y,
                                .threads = info->threads};
    const char *violation = ptx_run(info->symbol, &launch);
    if (violation != NULL) {
        fprintf(stderr, "%s\nThe PTX is %s.\n", violation, TD_PTX);
        abort();
    }
}
