/* The interpreter itself: real kernels with arguments that a card would not forgive. */
#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "prover/cuda/port.h"
#include "tests/prover/cuda/sass/machine.h"

static _Alignas(256) uint32_t arena[16384];
static struct sass_module module;

static void load(void)
{
    sass_module_load(&module, getenv("TD_SASS"));
}

TestSuite(gpu_interpreter, .init = load);

static uint64_t word(uint32_t index)
{
    return (uintptr_t)(arena + index);
}

/* Runs two blocks, and expects that violation, or none for NULL. */
static void expect(enum gpu_kernel kernel, const void *arguments, uint32_t shared_words,
                   const char *violation)
{
    const struct gpu_kernel_info *info = gpu_kernel_info(kernel);
    const struct sass_launch launch = {.module = &module,
                                       .kernel = sass_module_find(&module, info->symbol),
                                       .arena = arena,
                                       .arena_bytes = sizeof arena,
                                       .arguments = td_bytes_of(arguments, info->argument_bytes),
                                       .threads = info->threads,
                                       .shared_bytes = 4 * shared_words};
    const char *found = sass_run(&launch, 2, 1);
    cr_expect(violation == NULL ? found == NULL : found != NULL && strstr(found, violation) != NULL,
              "%s", found != NULL ? found : "no violation");
}

Test(gpu_interpreter, accesses_are_aligned_and_in_bounds)
{
    expect(GPU_SPLIT, &(struct gpu_split){.at = word(16384 - 600), .words = 300}, 0, NULL);
    expect(GPU_SPLIT, &(struct gpu_split){.at = word(16384 - 599), .words = 300}, 0,
           "out of bounds");
    expect(GPU_SPLIT, &(struct gpu_split){.at = word(0) - 4, .words = 300}, 0, "out of bounds");
    expect(GPU_SPLIT, &(struct gpu_split){.at = word(0) + 2, .words = 300}, 0, "misaligned");
}

Test(gpu_interpreter, shared_memory_ends_where_the_launch_says)
{
    const struct gpu_scan scan = {word(0), word(9000), 2 * GPU_SCAN_TILE, 2};
    expect(GPU_SCAN, &scan, GPU_SCAN_SHARED, NULL);
    expect(GPU_SCAN, &scan, 256, "shared write is out of bounds");
}

Test(gpu_interpreter, threads_must_not_race)
{
    struct gpu_fold fold = {.out = word(0), .from = word(0), .log_rows = 9};
    expect(GPU_FOLD, &fold, 0, NULL);
    fold.from = word(1);
    expect(GPU_FOLD, &fold, 0, "races with");
}
