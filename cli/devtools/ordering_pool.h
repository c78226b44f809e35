/* The mempool of `tandem bench ordering`: opaque entries of one size, taken first come first
 * served. It is a node_shell_source (node/shell/shell.h).  One thread; lack of memory aborts. */
#pragma once

#include "node/shell/shell.h"

/* Entries held at a time: a second of them at the highest rates. */
#define BENCH_POOL_MAX (1u << 18)

struct bench_pool;

/* Called once for each entry of bench_pool_submit when a block with it is final. */
typedef void (*bench_pool_final)(void *ctx, struct td_bytes entry, uint64_t arrived_ns);

struct bench_pool *bench_pool_new(uint32_t entry_bytes, bench_pool_final final, void *ctx);
void bench_pool_free(struct bench_pool *p);
/* Valid as long as the pool. */
const struct node_shell_source *bench_pool_source(const struct bench_pool *p);

/* A new entry from this node's client, copied.  False: the pool is full. */
bool bench_pool_submit(struct bench_pool *p, const struct td_hash *hash, struct td_bytes entry,
                       uint64_t arrived_ns);
