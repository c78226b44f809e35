#include "cli/devtools/ordering_pool.h"

#include <stdlib.h>
#include <sys/queue.h>

#include "base/core/assert.h"
#include "base/host/secret.h"
#include "node/shell/table.h"

/* Entries between a prefetch and its use. */
#define AHEAD 8u

/* It waits for a block while it is here, unheld and unsettled.  A block may name it before its
 * gossip arrives; it is forgotten when both have happened. */
struct entry {
    struct td_hash hash; /* first: node_table */
    TAILQ_ENTRY(entry) link;
    uint64_t arrived_ns;
    uint32_t holds;
    bool here, settled;
    bool awaited; /* by this node's client */
    uint8_t bytes[];
};

struct block {
    struct td_hash hash; /* first: node_table */
    uint32_t count;
    struct entry *entries[];
};

struct bench_pool {
    struct node_shell_source source;
    uint32_t entry_bytes;
    bench_pool_final final;
    void *ctx;
    struct node_table entries, blocks;
    TAILQ_HEAD(, entry) waiting;
    struct entry *expected; /* waits behind the last one looked up; or NULL */
};

static bool waits(const struct entry *e)
{
    return e->here && e->holds == 0 && !e->settled;
}

/* Blocks name entries mostly in the order in which they came. */
static struct entry *look_up(struct bench_pool *p, const struct td_hash *hash)
{
    struct entry *e = p->expected != NULL && td_hash_eq(&p->expected->hash, hash)
                          ? p->expected
                          : node_table_find(&p->entries, hash);
    p->expected = e != NULL && waits(e) ? TAILQ_NEXT(e, link) : NULL;
    __builtin_prefetch(p->expected);
    return e;
}

static struct entry *entry_new(struct bench_pool *p, const struct td_hash *hash)
{
    struct entry *e = malloc(sizeof *e + p->entry_bytes);
    TD_ASSERT(e != NULL);
    *e = (struct entry){.hash = *hash};
    const bool stored = node_table_put(&p->entries, e);
    TD_ASSERT(stored);
    return e;
}

static void forget_if_done(struct bench_pool *p, struct entry *e)
{
    if (e->holds > 0 || e->here != e->settled)
        return;
    node_table_remove(&p->entries, &e->hash);
    free(e);
}

static bool put(struct bench_pool *p, const struct td_hash *hash, struct td_bytes raw,
                uint64_t arrived_ns, bool own)
{
    struct entry *e = node_table_find(&p->entries, hash);
    if (raw.len != p->entry_bytes || (e == NULL ? p->entries.count >= BENCH_POOL_MAX : e->here))
        return false;
    if (e == NULL)
        e = entry_new(p, hash);
    memcpy(e->bytes, raw.ptr, raw.len);
    e->here = true;
    e->arrived_ns = arrived_ns;
    e->awaited = own;
    if (waits(e))
        TAILQ_INSERT_TAIL(&p->waiting, e, link);
    forget_if_done(p, e);
    return true;
}

bool bench_pool_submit(struct bench_pool *p, const struct td_hash *hash, struct td_bytes entry,
                       uint64_t arrived_ns)
{
    return put(p, hash, entry, arrived_ns, true);
}

/* ---- the source */

static void add(void *ctx, const struct td_hash *hashes, const struct td_bytes *raws,
                uint32_t count)
{
    struct bench_pool *p = ctx;
    const struct td_clock clock = td_clock_system();
    const uint64_t now_ns = td_clock_mono_ns(&clock);
    for (uint32_t i = 0; i < count; i++)
        node_table_prefetch(&p->entries, &hashes[i]);
    for (uint32_t i = 0; i < count; i++)
        (void)put(p, &hashes[i], raws[i], now_ns, false);
}

static void show(const struct bench_pool *p, const struct entry *e, struct node_mempool_tx *out)
{
    out->hash = e->hash;
    out->since_ns = e->arrived_ns;
    out->raw = td_bytes_of(e->bytes, p->entry_bytes);
}

static bool find(void *ctx, const struct td_hash *hash, struct node_mempool_tx *out)
{
    struct bench_pool *p = ctx;
    const struct entry *e = look_up(p, hash);
    if (e == NULL || !e->here)
        return false;
    show(p, e, out);
    return true;
}

static uint32_t take(void *ctx, uint32_t count, size_t bytes, struct node_mempool_tx *out)
{
    const struct bench_pool *p = ctx;
    const size_t fit = bytes / (p->entry_bytes + 4u);
    uint32_t n = 0;
    for (const struct entry *e = TAILQ_FIRST(&p->waiting); e != NULL && n < count && n < fit;
         e = TAILQ_NEXT(e, link))
        show(p, e, &out[n++]);
    return n;
}

static void hold(void *ctx, const struct td_hash *block, const struct td_hash *hashes,
                 uint32_t count)
{
    struct bench_pool *p = ctx;
    if (node_table_find(&p->blocks, block) != NULL)
        return;
    struct block *b = malloc(sizeof *b + count * sizeof(struct entry *));
    TD_ASSERT(b != NULL);
    *b = (struct block){.hash = *block, .count = count};
    const bool stored = node_table_put(&p->blocks, b);
    TD_ASSERT(stored);
    for (uint32_t i = 0; i < count; i++) {
        struct entry *e = look_up(p, &hashes[i]);
        b->entries[i] = e = e != NULL ? e : entry_new(p, &hashes[i]);
        if (waits(e))
            TAILQ_REMOVE(&p->waiting, e, link);
        e->holds++;
    }
}

static void final(void *ctx, const struct td_hash *block)
{
    struct bench_pool *p = ctx;
    const struct block *b = node_table_find(&p->blocks, block);
    for (uint32_t i = 0; b != NULL && i < b->count; i++) {
        struct entry *e = b->entries[i];
        if (e->awaited)
            p->final(p->ctx, td_bytes_of(e->bytes, p->entry_bytes), e->arrived_ns);
        e->awaited = false;
    }
}

static void end_hold(struct bench_pool *p, const struct td_hash *block, bool settled)
{
    struct block *b = node_table_find(&p->blocks, block);
    if (b == NULL)
        return;
    for (uint32_t i = b->count; i-- > 0;) {
        struct entry *e = b->entries[i];
        if (i >= 2 * AHEAD) {
            __builtin_prefetch(b->entries[i - 2 * AHEAD]);
            node_table_prefetch(&p->entries, &b->entries[i - AHEAD]->hash);
        }
        e->holds--;
        e->settled |= settled;
        if (waits(e))
            TAILQ_INSERT_HEAD(&p->waiting, e, link);
        forget_if_done(p, e);
    }
    node_table_remove(&p->blocks, block);
    free(b);
}

static void release(void *ctx, const struct td_hash *block)
{
    end_hold(ctx, block, false);
}

static void settle(void *ctx, const struct td_hash *block)
{
    final(ctx, block); /* its payload may have come after its finality */
    end_hold(ctx, block, true);
}

/* ---- life */

struct bench_pool *bench_pool_new(uint32_t entry_bytes, bench_pool_final on_final, void *ctx)
{
    struct bench_pool *p = calloc(1, sizeof *p);
    uint64_t secret;
    TD_ASSERT(p != NULL);
    td_secret_random(&secret, sizeof secret);
    p->source = (struct node_shell_source){p, add, find, take, hold, release, final, settle};
    p->entry_bytes = entry_bytes;
    p->final = on_final;
    p->ctx = ctx;
    node_table_init(&p->entries, secret);
    node_table_init(&p->blocks, secret);
    TAILQ_INIT(&p->waiting);
    return p;
}

static void free_all(struct node_table *t)
{
    uint32_t at = 0;
    for (void *item; (item = node_table_next(t, &at)) != NULL;)
        free(item);
    node_table_free(t);
}

void bench_pool_free(struct bench_pool *p)
{
    free_all(&p->entries);
    free_all(&p->blocks);
    free(p);
}

const struct node_shell_source *bench_pool_source(const struct bench_pool *p)
{
    return &p->source;
}
