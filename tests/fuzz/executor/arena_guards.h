/* Included before every source of fuzz_executor_run: AddressSanitizer sees one block where an arena
 * has many, so each allocation gets poisoned bytes before it.
 *
 * Allocations of alignment 1 get none: frames grow their memory and keep return data with them, in
 * place.  Memory stays readable after a rewind, as the runner needs it. */
#pragma once

#include <sanitizer/asan_interface.h>
#include <stdbool.h>
#include <string.h>

#include "base/core/arena.h"

#define GUARD_BYTES 64u
/* Of a larger allocation only so much is cleared of earlier guards: it is an arena itself, or the
 * rest of one taken as a buffer. */
#define GUARD_CLEAR_BYTES_MAX ((size_t)8 << 20)

/* Off while the ledger makes the honest runs: it is compiled without guards, and would not clear
 * them. */
extern bool guards_on;

static inline void *guarded_get(struct td_arena *a, size_t bytes, size_t align)
{
    size_t used = a->used;
    void *guard = guards_on && align > 1 ? td_arena_get(a, GUARD_BYTES, 8) : NULL;
    void *at = td_arena_get(a, bytes, align);
    if (at == NULL) {
        a->used = used;
        return NULL;
    }
    if (guard != NULL)
        ASAN_POISON_MEMORY_REGION(guard, GUARD_BYTES);
    ASAN_UNPOISON_MEMORY_REGION(at, bytes < GUARD_CLEAR_BYTES_MAX ? bytes : GUARD_CLEAR_BYTES_MAX);
    return at;
}

static inline void *guarded_get_zeroed(struct td_arena *a, size_t bytes, size_t align)
{
    void *at = guarded_get(a, bytes, align);
    return at == NULL ? NULL : memset(at, 0, bytes);
}

static inline void *guarded_get_array(struct td_arena *a, size_t count, size_t size, size_t align)
{
    size_t bytes;
    return __builtin_mul_overflow(count, size, &bytes) ? NULL : guarded_get_zeroed(a, bytes, align);
}

#define td_arena_get guarded_get
#define td_arena_get_zeroed guarded_get_zeroed
#define td_arena_get_array guarded_get_array
