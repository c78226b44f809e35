#define _GNU_SOURCE /* memmem */
#include "node/rpc/dispatch/stamps.h"

#include <string.h>

#include "node/mempool/arrival.h"
#include "node/rpc/blocks/source.h"

static const char METHOD[] = "eth_sendRawTransaction"; /* also the start of its synchronous form */
/* Ten times what recovering a long batch takes.  An earlier request that needs more has slow calls,
 * and may be anybody's. */
static const struct timeval WAIT_LIMIT = {.tv_sec = 1};

void node_rpc_stamps_reserve(struct node_rpc_request *q)
{
    /* A request that escapes the name is stamped later, on admission. */
    const struct node_rpc_backend *b = &q->rpc->backend;
    if (b->submit_stamped != NULL && q->body.len > 0 &&
        memmem(q->body.ptr, q->body.len, METHOD, sizeof METHOD - 1u) != NULL)
        q->stamp = node_mempool_reserve(b->mempool(b->self), q->rpc->batch_max,
                                        td_clock_mono_ns(&b->clock));
}

bool node_rpc_stamps_forfeited(const struct node_rpc_request *q)
{
    for (uint32_t i = 0; q->stamp != 0 && i < q->count; i++) {
        const struct node_rpc_method *m = q->calls[i].method;
        if (m != NULL && strncmp(m->name, METHOD, sizeof METHOD - 1u) != 0)
            return true;
    }
    return false;
}

void node_rpc_stamps_release(struct node_rpc_request *q)
{
    const struct node_rpc_backend *b = &q->rpc->backend;
    if (q->stamp != 0)
        node_mempool_admitted(b->mempool(b->self), q->stamp);
    q->stamp = 0;
}

/* The first request from `o` back in time, other than q, that is about to hand in transactions.
 * They may have lower nonces: wallets send batches side by side, and workers finish them in any
 * order.  Both searches are cut short, since they run for each transaction. */
static struct node_rpc_request *other_sender(const struct node_rpc_request *q,
                                             struct node_rpc_request *o)
{
    const size_t head_bytes = 4096;
    for (uint32_t seen = 0; o != NULL && seen < 2u * NODE_MEMPOOL_SLACK; o = o->after, seen++)
        if (o != q && !o->finishing && o->body.len > 0 &&
            memmem(o->body.ptr, o->body.len < head_bytes ? o->body.len : head_bytes, METHOD,
                   sizeof METHOD - 1u) != NULL)
            return o;
    return NULL;
}

/* Whether the request begins behind a nonce gap, where the mempool's slack may not hold it. */
static bool may_exceed_slack(const struct node_rpc_request *q)
{
    const struct node_rpc_backend *b = &q->rpc->backend;
    const struct exec_tx *first = NULL;
    struct node_mempool_stats stats;
    for (uint32_t i = 0; i < q->count && first == NULL; i++)
        first = q->calls[i].done ? NULL : q->calls[i].signed_tx;
    if (first == NULL || q->encrypted)
        return false;
    node_mempool_stats(b->mempool(b->self), &stats);
    return stats.queued + q->count > NODE_MEMPOOL_SLACK &&
           first->nonce > node_mempool_nonce(b->mempool(b->self), &first->sender);
}

static void wake_overtakers(struct node_rpc_request *q)
{
    while (q->overtakers != NULL) {
        struct node_rpc_job *job = q->overtakers;
        q->overtakers = job->next;
        node_rpc_pool_return(&q->rpc->pool, job);
    }
}

/* Earlier requests stop waiting too, and go first, since they may have the lower nonces.  A later
 * one that this wakes still has its time, and waits again. */
static void on_wait_limit(evutil_socket_t fd, short what, void *ctx)
{
    struct node_rpc_request *q = ctx, *o = q;
    (void)fd, (void)what;
    while (o->after != NULL)
        o = o->after;
    for (; o != q; o = o->before) {
        if (!o->finishing && o->timer != NULL)
            evtimer_del(o->timer);
        wake_overtakers(o);
    }
}

/* The time runs from the request's first wait.  Without memory for a timer it does not wait. */
static bool has_time(struct node_rpc_request *q)
{
    if (q->timer != NULL)
        return evtimer_pending(q->timer, NULL) != 0;
    q->timer = evtimer_new(q->rpc->base, on_wait_limit, q);
    return q->timer != NULL && evtimer_add(q->timer, &WAIT_LIMIT) == 0;
}

bool node_rpc_stamps_wait(struct node_rpc_request *q)
{
    struct node_rpc_request *earlier = may_exceed_slack(q) ? other_sender(q, q->after) : NULL;
    if (earlier == NULL || !has_time(q))
        return false;
    q->job.next = earlier->overtakers;
    earlier->overtakers = &q->job;
    return true;
}

void node_rpc_stamps_pass(struct node_rpc_request *q)
{
    node_rpc_stamps_release(q);
    if (q->timer != NULL)
        event_free(q->timer);
    q->timer = NULL;
    wake_overtakers(q);
}

enum node_mempool_verdict node_rpc_stamps_submit(struct node_rpc_call *c, const struct exec_tx *tx,
                                                 struct td_bytes raw,
                                                 const struct node_mempool_sender *sender)
{
    const struct node_rpc_backend *b = &c->rpc->backend;
    const struct node_rpc_request *q = c->request;
    struct node_mempool *pool = b->mempool(b->self);
    struct node_mempool_stats stats;
    node_mempool_stats(pool, &stats);
    node_mempool_allow_slack(pool, stats.queued > 0 && other_sender(q, q->rpc->requests) != NULL);
    node_mempool_offer_sender(pool, sender, node_rpc_executed(b));
    const enum node_mempool_verdict v =
        q->stamp == 0 ? b->submit(b->self, tx, raw)
                      : b->submit_stamped(b->self, tx, raw, q->stamp + (uint64_t)(c - q->calls));
    node_mempool_offer_sender(pool, NULL, 0);
    node_mempool_allow_slack(pool, false);
    return v;
}
