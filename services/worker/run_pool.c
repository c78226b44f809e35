#define _GNU_SOURCE /* nice, pthread_setname_np */
#include "services/worker/run_pool.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "services/worker/claim.h"

/* Runs differ in length, so a thread may finish a few while an older one is still under way. */
#define SLOTS_PER_THREAD 4u
/* Below the node and the daemon's own loop, but above the provers, who wait for the results. */
#define NICENESS 5

struct result {
    struct result *next;
    size_t len;
    uint8_t bytes[];
};

/* A run from its start until the sink has had its results.  A free slot is zero. */
struct slot {
    struct thread *thread;
    struct result *oldest, *newest;
    bool ended;
    bool is_end; /* there was no further run: the source has ended or failed */
    uint64_t first, last;
    enum td_error err;
    char text[NODE_PROVER_TEXT_BYTES];
};

/* What the source gave. */
struct item {
    struct node_run run;
    enum td_error err;
    char text[NODE_PROVER_TEXT_BYTES];
};

struct thread {
    struct pool *pool;
    pthread_t id;
    struct slot *slot; /* of the run that it works on */
    size_t held_bytes; /* under the pool's lock */
};

struct pool {
    struct node_run_source source;
    struct node_run_work work;
    pthread_mutex_t reading; /* of the source and `ahead`; taken before `lock` */
    struct item ahead;       /* the run that is begun next */
    pthread_mutex_t lock;    /* of all that follows */
    pthread_cond_t news;     /* the caller waits for a result or the end of a run */
    pthread_cond_t room;     /* threads wait for a slot, or until they hold less */
    struct slot *slots;      /* a ring */
    size_t slot_count;
    uint64_t begun, delivered; /* runs */
    bool closed;               /* no further run is begun */
    bool cancelled;            /* no further result is wanted */
};

static enum td_error no_memory(char text[NODE_PROVER_TEXT_BYTES])
{
    (void)snprintf(text, NODE_PROVER_TEXT_BYTES,
                   "no memory or thread to plan with; lower prover.plan_threads");
    return TD_E_NOMEM;
}

static void read_ahead(struct pool *p)
{
    p->ahead = (struct item){.err = TD_OK};
    p->ahead.err = p->source.next(p->source.self, &p->ahead.run, p->ahead.text);
    TD_ASSERT(p->ahead.err == TD_OK || p->ahead.run.witness.ptr == NULL);
}

/* ---- a thread */

static enum td_error hold(void *self, struct td_bytes bytes, char text[NODE_PROVER_TEXT_BYTES])
{
    struct thread *t = self;
    struct pool *p = t->pool;
    struct result *result = malloc(sizeof *result + bytes.len);
    if (result == NULL)
        return no_memory(text);
    *result = (struct result){.len = bytes.len};
    memcpy(result->bytes, bytes.ptr, bytes.len);

    pthread_mutex_lock(&p->lock);
    *(t->slot->oldest == NULL ? &t->slot->oldest : &t->slot->newest->next) = result;
    t->slot->newest = result;
    t->held_bytes += bytes.len;
    pthread_cond_signal(&p->news);
    /* No deadlock: all that the oldest run's thread holds is of that run, and is being taken. */
    while (!p->cancelled && t->held_bytes >= NODE_RUN_HELD_BYTES)
        pthread_cond_wait(&p->room, &p->lock);
    const bool cancelled = p->cancelled;
    pthread_mutex_unlock(&p->lock);
    return cancelled ? TD_E_CANCELLED : TD_OK;
}

/* Gives the thread a slot for p->ahead, unless the pool is closed.  The caller holds `reading`. */
static bool take_slot(struct thread *t)
{
    struct pool *p = t->pool;
    pthread_mutex_lock(&p->lock);
    while (!p->closed && p->begun - p->delivered == p->slot_count)
        pthread_cond_wait(&p->room, &p->lock);
    const bool taken = !p->closed;
    if (taken) {
        t->slot = &p->slots[p->begun++ % p->slot_count];
        t->slot->thread = t;
        t->slot->first = p->ahead.run.first;
        t->slot->last = p->ahead.run.last;
        p->closed = t->slot->is_end = p->ahead.run.witness.ptr == NULL;
    }
    pthread_mutex_unlock(&p->lock);
    return taken;
}

static void end_slot(struct thread *t, const struct item *item)
{
    struct pool *p = t->pool;
    pthread_mutex_lock(&p->lock);
    t->slot->ended = true;
    t->slot->err = item->err;
    memcpy(t->slot->text, item->text, sizeof item->text);
    p->closed = p->closed || item->err != TD_OK;
    pthread_cond_signal(&p->news);
    pthread_mutex_unlock(&p->lock);
}

/* Returns false when there was no run left to begin. */
static bool work_on_next(struct thread *t)
{
    struct pool *p = t->pool;
    struct exec_statement next;

    pthread_mutex_lock(&p->reading);
    const bool taken = take_slot(t);
    struct item item = p->ahead;
    const struct td_hash *after = item.run.after;
    const bool has_run = taken && item.run.witness.ptr != NULL;
    if (has_run) {
        read_ahead(p);
        if (node_claim_start(&next, p->ahead.run.witness) == TD_OK)
            after = &next.before;
    }
    pthread_mutex_unlock(&p->reading);
    if (has_run) {
        item.err = p->work.run(p->work.self, item.run.witness, after,
                               &(struct node_sink){.write = hold, .self = t}, item.text);
        free((void *)(uintptr_t)item.run.witness.ptr);
    }
    if (taken)
        end_slot(t, &item);
    return has_run;
}

static void *run_thread(void *self)
{
    (void)pthread_setname_np(pthread_self(), "plan");
    /* On Linux this applies to the calling thread alone.  A refusal does no harm. */
    (void)!nice(NICENESS);
    while (work_on_next(self))
        continue;
    return NULL;
}

/* ---- the caller's thread */

/* Is called and returns with the lock, which it releases while it waits or the sink works. */
static enum td_error deliver_run(struct pool *p, struct slot *slot, const struct node_sink *sink,
                                 char text[NODE_PROVER_TEXT_BYTES])
{
    for (;;) {
        while (slot->oldest == NULL && !slot->ended)
            pthread_cond_wait(&p->news, &p->lock);
        struct result *result = slot->oldest;
        if (result == NULL)
            break;
        const size_t len = result->len;
        slot->oldest = result->next;
        pthread_mutex_unlock(&p->lock);
        const enum td_error err = sink->write(sink->self, td_bytes_of(result->bytes, len), text);
        free(result);
        pthread_mutex_lock(&p->lock);
        if (err != TD_OK)
            return err;
        slot->thread->held_bytes -= len;
        pthread_cond_broadcast(&p->room);
    }
    if (slot->err != TD_OK)
        memcpy(text, slot->text, sizeof slot->text);
    return slot->err;
}

static enum td_error deliver(struct pool *p, struct node_run_failure *failure,
                             const struct node_sink *sink, char text[NODE_PROVER_TEXT_BYTES])
{
    enum td_error err;
    pthread_mutex_lock(&p->lock);
    for (;; p->delivered++) {
        struct slot *slot = &p->slots[p->delivered % p->slot_count];
        err = deliver_run(p, slot, sink, text);
        if (err != TD_OK)
            *failure = (struct node_run_failure){slot->is_end, slot->first, slot->last};
        if (err != TD_OK || slot->is_end)
            break;
        *slot = (struct slot){.thread = NULL};
        pthread_cond_broadcast(&p->room);
    }
    p->closed = p->cancelled = true;
    pthread_cond_broadcast(&p->room);
    pthread_mutex_unlock(&p->lock);
    return err;
}

static void free_pool(struct pool *p)
{
    for (size_t i = 0; p->slots != NULL && i < p->slot_count; i++) {
        for (struct result *next, *result = p->slots[i].oldest; result != NULL; result = next) {
            next = result->next;
            free(result);
        }
    }
    free(p->slots);
    free((void *)(uintptr_t)p->ahead.run.witness.ptr);
    pthread_cond_destroy(&p->news);
    pthread_cond_destroy(&p->room);
}

enum td_error node_run_pool_map(struct node_run_failure *failure, const struct node_sink *sink,
                                struct node_run_source source, struct node_run_work work,
                                uint32_t threads, char text[NODE_PROVER_TEXT_BYTES])
{
    TD_ASSERT(threads > 0);
    struct pool p = {.source = source,
                     .work = work,
                     .reading = PTHREAD_MUTEX_INITIALIZER,
                     .lock = PTHREAD_MUTEX_INITIALIZER,
                     .news = PTHREAD_COND_INITIALIZER,
                     .room = PTHREAD_COND_INITIALIZER,
                     .slot_count = (size_t)SLOTS_PER_THREAD * threads};
    struct thread *all = calloc(threads, sizeof *all);
    uint32_t started = 0;

    p.slots = calloc(p.slot_count, sizeof *p.slots);
    read_ahead(&p);
    *failure = (struct node_run_failure){false, p.ahead.run.first, p.ahead.run.last};
    /* Fewer threads than were asked for give the same results. */
    for (; all != NULL && p.slots != NULL && started < threads; started++) {
        all[started].pool = &p;
        if (pthread_create(&all[started].id, NULL, run_thread, &all[started]) != 0)
            break;
    }
    const enum td_error err = started > 0 ? deliver(&p, failure, sink, text) : no_memory(text);
    for (uint32_t i = 0; i < started; i++)
        pthread_join(all[i].id, NULL);
    free_pool(&p);
    free(all);
    return err;
}
