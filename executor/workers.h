/* The port through which native code spreads independent work over the caller's threads.  The
 * executor itself has none, and no result depends on how many there are. */
#pragma once

#include <stddef.h>

struct exec_workers {
    void *self;
    /* Calls fn(ctx, i) once for each i < count, in any order and on any threads, and returns when
     * all calls have returned and their writes are visible. */
    void (*run)(void *self, void (*fn)(void *ctx, size_t index), void *ctx, size_t count);
};

/* Fewer parts are done sooner than another thread wakes, if each takes about 100 microseconds. */
#define EXEC_WORKERS_PARTS_MIN 4u

/* Runs the parts by `workers`, or on this thread if they are few or `workers` is NULL. */
static inline void exec_workers_run(const struct exec_workers *workers,
                                    void (*fn)(void *ctx, size_t index), void *ctx, size_t count)
{
    if (workers != NULL && count >= EXEC_WORKERS_PARTS_MIN) {
        workers->run(workers->self, fn, ctx, count);
        return;
    }
    for (size_t i = 0; i < count; i++)
        fn(ctx, i);
}

/* Returns how many parts of `size` items hold `total` items. */
static inline size_t exec_part_count(size_t total, size_t size)
{
    return (total + size - 1u) / size;
}

/* Returns where part `index` of those ends; it begins at index * size. */
static inline size_t exec_part_end(size_t total, size_t size, size_t index)
{
    return (index + 1u) * size < total ? (index + 1u) * size : total;
}
