#define _GNU_SOURCE /* memmem */
#include "node/rpc/stamps.h"

#include <string.h>

#include "node/mempool/arrival.h"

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

/* Whether another request is about to hand in transactions, which may have lower nonces: wallets
 * send batches side by side, and workers finish them in any order.  Both searches are cut short,
 * since they run for each transaction. */
static bool others_send(const struct node_rpc_request *q)
{
    const size_t head_bytes = 4096;
    const struct node_rpc_request *o = q->rpc->requests;
    for (uint32_t seen = 0; o != NULL && seen < 2u * NODE_MEMPOOL_SLACK; o = o->after, seen++)
        if (o != q && !o->finishing && o->body.len > 0 &&
            memmem(o->body.ptr, o->body.len < head_bytes ? o->body.len : head_bytes, METHOD,
                   sizeof METHOD - 1u) != NULL)
            return true;
    return false;
}

enum node_mempool_verdict node_rpc_stamps_submit(struct node_rpc_call *c, const struct exec_tx *tx,
                                                 struct td_bytes raw)
{
    const struct node_rpc_backend *b = &c->rpc->backend;
    const struct node_rpc_request *q = c->request;
    struct node_mempool *pool = b->mempool(b->self);
    struct node_mempool_stats stats;
    node_mempool_stats(pool, &stats);
    node_mempool_allow_slack(pool, stats.queued > 0 && others_send(q));
    const enum node_mempool_verdict v =
        q->stamp == 0 ? b->submit(b->self, tx, raw)
                      : b->submit_stamped(b->self, tx, raw, q->stamp + (uint64_t)(c - q->calls));
    node_mempool_allow_slack(pool, false);
    return v;
}
