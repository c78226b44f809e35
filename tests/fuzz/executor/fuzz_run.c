/* The whole proven program on honest runs with changed words (tests/executor/block/changed_run.h),
 * with guards between the allocations of its arenas (arena_guards.h).
 *
 * Nothing may crash, and no run with the honest chain, start and headers may state another end.
 * Each is also given to exec_run_rewrite. */
#include "base/core/assert.h"
#include "base/host/mem.h"
#include "tests/executor/block/changed_run.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

bool guards_on;

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    static struct td_arena memory;
    const struct td_bytes script = td_bytes_of(data, len);
    bool accepted;
    if (memory.base == NULL) {
        enum td_error err = td_mem_arena_new(&memory, (size_t)496 << 20);
        TD_ASSERT(err == TD_OK);
        changed_run_open(true);
        guards_on = true;
    }
    for (uint32_t variant = 0; variant < CHANGED_RUN_VARIANTS; variant++) {
        changed_run_choose(variant);
        const char *fault = changed_run_natively(&accepted, script, &memory);
        TD_ASSERT(fault == NULL);
    }
    return 0;
}
