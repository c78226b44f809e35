#define _GNU_SOURCE /* memmem */
#include "node/rpc/stamps.h"

#include <string.h>

#include "node/mempool/arrival.h"
#include "node/rpc/source.h"

static const char METHOD[] = "eth_sendRawTransaction"; /* also the start of its synchronous form */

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

bool node_rpc_stamps_wait(struct node_rpc_request *q)
{
    struct node_rpc_request *earlier = may_exceed_slack(q) ? other_sender(q, q->after) : NULL;
    if (earlier == NULL)
        return false;
    node_rpc_stamps_release(q); /* behind a gap they are of no use */
    q->job.next = earlier->overtakers;
    earlier->overtakers = &q->job;
    return true;
}

void node_rpc_stamps_pass(struct node_rpc_request *q)
{
    node_rpc_stamps_release(q);
    while (q->overtakers != NULL) {
        struct node_rpc_job *job = q->overtakers;
        q->overtakers = job->next;
        node_rpc_pool_return(&q->rpc->pool, job);
    }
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
