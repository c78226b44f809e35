/* The emulator's launches, on the machine code in the file that TD_SASS names.  With TD_SASS_PLANT,
 * every kernel adds 1 to what it writes. */
#include <stdio.h>
#include <stdlib.h>

#include "base/core/assert.h"
#include "tests/prover/cuda/emulator.h"
#include "tests/prover/cuda/sass/machine.h"

static void plant(const struct sass_kernel *kernel)
{
    for (struct sass_instruction *i = kernel->code; i < kernel->code + kernel->count; i++) {
        if (i->op >= SASS_STORE && i->op <= SASS_ATOMIC_MIN && !(i->flags & SASS_SHARED))
            i->operands[1].value = 1;
    }
}

static struct sass_module *sass_loaded(void)
{
    static struct sass_module module;
    const char *path = getenv("TD_SASS");
    TD_ASSERT(path != NULL);
    if (module.file != NULL)
        return &module;
    sass_module_load(&module, path);
    for (uint32_t k = 0; k < module.kernel_count && getenv("TD_SASS_PLANT") != NULL; k++)
        plant(&module.kernels[k]);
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
    const char *violation = sass_run(&launch, grid.x, grid.y);
    if (violation != NULL) {
        (void)fprintf(stderr, "%s\n`cuobjdump -sass` lists the code.\n", violation);
        abort();
    }
}
