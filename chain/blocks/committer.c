#define _GNU_SOURCE /* pthread_setname_np */
#include "chain/blocks/committer.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/host/scheduling.h"
#include "settlement/client/kzg.h"

/* Shorter sums cost more for each coefficient, and a closing block waits for the one under way. */
#define STEP_BYTES_MIN ((size_t)64 * L1_KZG_COEFFICIENT_BYTES)
#define STEP_BYTES_MAX ((size_t)1024 * L1_KZG_COEFFICIENT_BYTES)
/* Of a closing block's bytes, for the pool; a whole chunk has 256 coefficients for each. */
#define PARTS_MAX 16u

struct node_committer {
    struct td_pool *pool;
    pthread_t thread;
    pthread_mutex_t
        mutex; /* of all below; while `busy`, the thread reads bytes[0 .. len) without */
    pthread_cond_t changed;
    bool stop, busy;
    struct l1_kzg_sum sum;
    size_t len;
    uint8_t bytes[L1_CHUNK_BYTES];
};

static size_t next_step(const struct node_committer *c)
{
    const size_t left = c->len > c->sum.bytes ? c->len - c->sum.bytes : 0;
    if (left < STEP_BYTES_MIN)
        return 0;
    return left < STEP_BYTES_MAX ? left - left % L1_KZG_COEFFICIENT_BYTES : STEP_BYTES_MAX;
}

static void *work(void *arg)
{
    struct node_committer *c = arg;
    td_schedule_as_batch(); /* the block that feeds it has receipts waiting */
    pthread_mutex_lock(&c->mutex);
    while (!c->stop) {
        const size_t step = next_step(c);
        if (step == 0) {
            pthread_cond_wait(&c->changed, &c->mutex);
            continue;
        }
        struct l1_kzg_sum sum = c->sum;
        c->busy = true;
        pthread_mutex_unlock(&c->mutex);
        const enum td_error err = l1_kzg_sum_add(&sum, td_bytes_of(c->bytes + sum.bytes, step));
        pthread_mutex_lock(&c->mutex);
        c->busy = false;
        c->sum = sum;
        pthread_cond_broadcast(&c->changed);
        if (err != TD_OK && !c->stop) /* no memory: the next feed tries again */
            pthread_cond_wait(&c->changed, &c->mutex);
    }
    pthread_mutex_unlock(&c->mutex);
    return NULL;
}

static void destroy(struct node_committer *c)
{
    pthread_cond_destroy(&c->changed);
    pthread_mutex_destroy(&c->mutex);
    free(c);
}

struct node_committer *node_committer_new(struct td_pool *pool)
{
    struct node_committer *c = calloc(1, sizeof *c);
    if (c == NULL)
        return NULL;
    c->pool = pool;
    pthread_mutex_init(&c->mutex, NULL);
    pthread_cond_init(&c->changed, NULL);
    if (pthread_create(&c->thread, NULL, work, c) != 0) {
        destroy(c);
        return NULL;
    }
    pthread_setname_np(c->thread, "kzg");
    return c;
}

void node_committer_free(struct node_committer *c)
{
    if (c == NULL)
        return;
    pthread_mutex_lock(&c->mutex);
    c->stop = true;
    pthread_cond_broadcast(&c->changed);
    pthread_mutex_unlock(&c->mutex);
    pthread_join(c->thread, NULL);
    destroy(c);
}

void node_committer_feed(struct node_committer *c, struct td_bytes open)
{
    pthread_mutex_lock(&c->mutex);
    if (open.len > c->len && open.len <= sizeof c->bytes) {
        memcpy(c->bytes + c->len, open.ptr + c->len, open.len - c->len);
        c->len = open.len;
    }
    if (next_step(c) > 0)
        pthread_cond_broadcast(&c->changed);
    pthread_mutex_unlock(&c->mutex);
}

struct closing {
    struct td_bytes chunk;
    size_t part_bytes;
    struct l1_kzg_sum parts[PARTS_MAX];
    enum td_error errors[PARTS_MAX];
};

static void sum_part(void *ctx, size_t i)
{
    struct closing *g = ctx;
    const size_t at = g->parts[i].bytes, left = g->chunk.len - at;
    g->errors[i] = l1_kzg_sum_add(
        &g->parts[i], td_bytes_of(g->chunk.ptr + at, left < g->part_bytes ? left : g->part_bytes));
}

/* Adds what *sum lacks of the chunk, in at most one part for each thread. */
static enum td_error sum_rest(struct td_pool *pool, struct l1_kzg_sum *sum, struct td_bytes chunk)
{
    const size_t threads = pool == NULL ? 1u : 1u + td_pool_threads(pool);
    const size_t share = ((chunk.len - sum->bytes) / L1_KZG_COEFFICIENT_BYTES / threads + 1u) *
                         L1_KZG_COEFFICIENT_BYTES;
    struct closing g = {.chunk = chunk, .part_bytes = L1_CHUNK_BYTES / PARTS_MAX};
    size_t count = 0;
    if (share > g.part_bytes)
        g.part_bytes = share;
    for (size_t at = sum->bytes; at < chunk.len; at += g.part_bytes)
        g.parts[count++].bytes = at;
    td_pool_run(pool, sum_part, &g, count);
    for (size_t i = 0; i < count; i++) {
        if (g.errors[i] != TD_OK)
            return g.errors[i];
        l1_kzg_sum_join(sum, &g.parts[i]);
    }
    return TD_OK;
}

enum td_error node_committer_hash(void *self, struct td_bytes chunk, struct td_hash *out)
{
    struct node_committer *c = self;
    pthread_mutex_lock(&c->mutex);
    c->len = 0; /* no further step begins */
    while (c->busy)
        pthread_cond_wait(&c->changed, &c->mutex);
    struct l1_kzg_sum sum = c->sum;
    c->sum = (struct l1_kzg_sum){.bytes = 0};
    pthread_mutex_unlock(&c->mutex);
    if (chunk.len == 0 || chunk.len > L1_CHUNK_BYTES)
        return TD_E_RANGE;
    if (sum.bytes > chunk.len || memcmp(c->bytes, chunk.ptr, sum.bytes) != 0)
        sum = (struct l1_kzg_sum){.bytes = 0};
    const enum td_error err = sum_rest(c->pool, &sum, chunk);
    if (err == TD_OK)
        l1_kzg_sum_versioned_hash(out, &sum);
    return err;
}

size_t node_committer_done_bytes(struct node_committer *c)
{
    pthread_mutex_lock(&c->mutex);
    const size_t bytes = c->sum.bytes;
    pthread_mutex_unlock(&c->mutex);
    return bytes;
}
