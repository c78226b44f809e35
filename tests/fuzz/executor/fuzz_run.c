/* The whole proven program on honest runs with changed words (tests/executor/block/changed_run.h),
 * with guards between the allocations of its arenas (arena_guards.h).
 *
 * Nothing may crash, and no run with the honest chain, start and headers may state another end. */
#include <stdlib.h>

#include "base/core/assert.h"
#include "base/host/mem.h"
#include "tests/executor/block/changed_run.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

bool guards_on;

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    static struct td_arena memory;
    const struct td_bytes script = td_bytes_of(data, len);
    struct exec_statement statement;
    size_t count;
    if (memory.base == NULL) {
        enum td_error err = td_mem_arena_new(&memory, (size_t)496 << 20);
        TD_ASSERT(err == TD_OK);
        changed_run_open(true);
        guards_on = true;
    }
    uint32_t *words = changed_run_words(&count, script);
    if (exec_run(&statement, words, count, &memory) == TD_OK)
        TD_ASSERT(changed_run_may_state(script, words, &statement));
    free(words);
    return 0;
}
