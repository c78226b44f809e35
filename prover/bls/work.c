#include "prover/bls/work.h"

#include <stdatomic.h>

struct run {
    void (*task)(void *ctx, size_t index, void *scratch);
    void *ctx, *scratch[TD_POOL_THREADS_MAX + 1];
    size_t count;
    _Atomic size_t next;
};

size_t bls_work_threads(const struct bls_work *work)
{
    return work->pool == NULL ? 1 : td_pool_threads(work->pool) + 1;
}

static void take_tasks(void *ctx, size_t thread)
{
    struct run *r = ctx;
    for (size_t index = r->next++; index < r->count; index = r->next++)
        r->task(r->ctx, index, r->scratch[thread]);
}

bool bls_work_run(const struct bls_work *work, void (*task)(void *ctx, size_t index, void *scratch),
                  void *ctx, size_t count, size_t bytes)
{
    const struct td_arena_mark mark = td_arena_mark(work->arena);
    struct run r = {.task = task, .ctx = ctx, .count = count};
    size_t threads = 0;
    while (threads < bls_work_threads(work) &&
           (r.scratch[threads] = td_arena_get(work->arena, bytes, 64)) != NULL)
        threads++;
    td_pool_run(work->pool, take_tasks, &r, threads);
    td_arena_rewind(work->arena, mark);
    return threads > 0;
}
