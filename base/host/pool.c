#include "base/host/pool.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>

#include "base/core/assert.h"
#include "base/host/limits.h"
#include "base/host/scheduling.h"

struct td_pool {
    pthread_mutex_t turn; /* held by the thread whose run is in progress */
    pthread_mutex_t lock; /* guards everything below except `next` */
    pthread_cond_t work;  /* a run wants workers, or stop */
    pthread_cond_t done;  /* busy fell to 0 */
    size_t wanted;        /* workers that may still join the current run */
    size_t busy;          /* workers that have joined it and not finished */
    bool stop;

    /* The current run; constant while workers are wanted or busy. */
    void (*fn)(void *ctx, size_t index);
    void *ctx;
    size_t count;
    atomic_size_t next; /* next index to hand out; may pass count */

    const char *name; /* NULL: that of the thread that made the pool */
    size_t thread_count;
    pthread_t threads[];
};

/* The pool whose function this thread is executing: detects a run from inside a run. */
static _Thread_local const struct td_pool *inside;

static void drain(struct td_pool *pool)
{
    inside = pool;
    for (;;) {
        size_t i = atomic_fetch_add_explicit(&pool->next, 1, memory_order_relaxed);
        if (i >= pool->count)
            break;
        pool->fn(pool->ctx, i);
    }
    inside = NULL;
}

static void *worker(void *arg)
{
    struct td_pool *pool = arg;
    if (pool->name != NULL)
        td_thread_name(pool->name);
    pthread_mutex_lock(&pool->lock);
    for (;;) {
        while (!pool->stop && pool->wanted == 0)
            pthread_cond_wait(&pool->work, &pool->lock);
        if (pool->stop)
            break;
        pool->wanted--;
        pool->busy++;
        pthread_mutex_unlock(&pool->lock);
        drain(pool);
        pthread_mutex_lock(&pool->lock);
        pool->wanted = 0; /* no index is left */
        if (--pool->busy == 0)
            pthread_cond_signal(&pool->done);
    }
    pthread_mutex_unlock(&pool->lock);
    return NULL;
}

size_t td_processor_count(void)
{
    const uint32_t count = td_limits_read().processors;
    return count > TD_POOL_THREADS_MAX ? TD_POOL_THREADS_MAX + 1u : count;
}

struct td_pool *td_pool_new(size_t threads)
{
    return td_pool_new_named(threads, NULL);
}

struct td_pool *td_pool_new_named(size_t threads, const char *name)
{
    if (threads > TD_POOL_THREADS_MAX)
        return NULL;
    struct td_pool *pool = calloc(1, sizeof *pool + threads * sizeof pool->threads[0]);
    if (pool == NULL)
        return NULL;
    pthread_mutex_init(&pool->turn, NULL);
    pthread_mutex_init(&pool->lock, NULL);
    pthread_cond_init(&pool->work, NULL);
    pthread_cond_init(&pool->done, NULL);
    atomic_init(&pool->next, 0);
    pool->name = name;
    while (pool->thread_count < threads) {
        if (pthread_create(&pool->threads[pool->thread_count], NULL, worker, pool) != 0) {
            td_pool_free(pool);
            return NULL;
        }
        pool->thread_count++;
    }
    return pool;
}

void td_pool_free(struct td_pool *pool)
{
    if (pool == NULL)
        return;
    pthread_mutex_lock(&pool->lock);
    TD_ASSERT(pool->busy == 0);
    pool->stop = true;
    pthread_cond_broadcast(&pool->work);
    pthread_mutex_unlock(&pool->lock);
    for (size_t i = 0; i < pool->thread_count; i++)
        pthread_join(pool->threads[i], NULL);
    pthread_cond_destroy(&pool->done);
    pthread_cond_destroy(&pool->work);
    pthread_mutex_destroy(&pool->lock);
    pthread_mutex_destroy(&pool->turn);
    free(pool);
}

size_t td_pool_threads(const struct td_pool *pool)
{
    return pool->thread_count;
}

void td_pool_run(struct td_pool *pool, void (*fn)(void *ctx, size_t index), void *ctx, size_t count)
{
    if (pool == NULL) {
        for (size_t i = 0; i < count; i++)
            fn(ctx, i);
        return;
    }
    TD_ASSERT(inside != pool);
    pthread_mutex_lock(&pool->turn);
    pthread_mutex_lock(&pool->lock);
    pool->fn = fn;
    pool->ctx = ctx;
    pool->count = count;
    atomic_store_explicit(&pool->next, 0, memory_order_relaxed);
    const size_t others = count > 0 ? count - 1u : 0;
    pool->wanted = others < pool->thread_count ? others : pool->thread_count;
    pthread_mutex_unlock(&pool->lock);
    if (others >= pool->thread_count)
        pthread_cond_broadcast(&pool->work);
    else
        for (size_t i = 0; i < others; i++)
            pthread_cond_signal(&pool->work);

    drain(pool);

    pthread_mutex_lock(&pool->lock);
    pool->wanted = 0; /* a worker that wakes late must not look at this run */
    while (pool->busy > 0)
        pthread_cond_wait(&pool->done, &pool->lock);
    pthread_mutex_unlock(&pool->lock);
    pthread_mutex_unlock(&pool->turn);
}
