/* The emulator's launches, on the machine code in the file that TD_SASS names. */
#include "tests/prover/cuda/sass/launch.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/core/assert.h"
#include "prover/cuda/host.h"
#include "tests/prover/cuda/emulator.h"

enum gpu_kernel sass_only = GPU_KERNEL_COUNT;

struct sass_module *sass_loaded(void)
{
    static struct sass_module module;
    const char *path = getenv("TD_SASS");
    TD_ASSERT(path != NULL);
    if (module.file == NULL)
        sass_module_load(&module, path);
    return &module;
}

void emulator_launch(const struct gpu_port *port, enum gpu_kernel kernel, struct gpu_grid grid,
                     const void *arguments)
{
    const struct gpu_kernel_info *info = gpu_kernel_info(kernel);
    const struct sass_launch launch = {.module = sass_loaded(),
                                       .kernel = sass_module_find(sass_loaded(), info->symbol),
                                       .arena = (void *)(uintptr_t)port->arena,
                                       .arena_bytes = port->arena_bytes,
                                       .arguments = td_bytes_of(arguments, info->argument_bytes),
                                       .threads = info->threads,
                                       .shared_bytes = 4 * grid.shared_words};
    if (sass_only != GPU_KERNEL_COUNT && kernel != sass_only) {
        TD_ASSERT(gpu_host_launch(kernel, grid, arguments, 0));
        return;
    }
    const char *violation = sass_run(&launch, grid.x, grid.y);
    if (violation != NULL) {
        (void)fprintf(stderr, "%s\n`cuobjdump -sass` lists the code.\n", violation);
        abort();
    }
}
