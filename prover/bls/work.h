/* What the bulk operations over BLS12-381 work with.  Results depend on none of it.  [prover] */
#pragma once

#include "base/core/arena.h"
#include "base/host/pool.h"
#include "prover/field/path.h"

struct bls_work {
    enum prv_path path;     /* a usable one */
    struct td_pool *pool;   /* NULL: one thread */
    struct td_arena *arena; /* scratch is given back */
};

size_t bls_work_threads(const struct bls_work *work);

/* td_pool_run, where each call has `bytes` of scratch, aligned to 64, that no concurrent one has.
 * Where the arena is short, fewer threads work.  False: it has room for none, and nothing ran. */
bool bls_work_run(const struct bls_work *work, void (*task)(void *ctx, size_t index, void *scratch),
                  void *ctx, size_t count, size_t bytes);
