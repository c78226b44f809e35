#include "node/rpc/dispatch/wait.h"

#include "node/rpc/blocks/source.h"

bool node_rpc_may_wait(const struct node_rpc *r)
{
    return r->waiting_calls < NODE_RPC_WAITING_MAX;
}

void node_rpc_wait(struct node_rpc_call *c, const struct td_hash *hash, uint64_t timeout_ns)
{
    c->rpc->waiting_calls++;
    c->wait = (struct node_rpc_wait){.on = true,
                                     .pooled = true,
                                     .hash = *hash,
                                     .deadline_ns =
                                         td_clock_mono_ns(&c->rpc->backend.clock) + timeout_ns};
}

static bool is_waiting(struct node_rpc_call *c, uint64_t now_ns)
{
    const struct node_rpc_backend *b = &c->rpc->backend;
    struct node_rpc_wait *w = &c->wait;
    struct node_mempool_tx tx;
    if (c->done || !w->on)
        return false;
    w->expired = w->expired || c->request->gone || now_ns >= w->deadline_ns;
    if (w->pooled && !node_mempool_find(b->mempool(b->self), &w->hash, &tx)) {
        w->pooled = false;
        w->height = node_rpc_executed(b);
    }
    return !w->expired && (w->pooled || b->heads(b->self).latest < w->height);
}

/* The loop's timer and the backend's clock need not agree: the deadline has passed. */
static void on_deadline(evutil_socket_t fd, short what, void *ctx)
{
    struct node_rpc_request *q = ctx;
    (void)fd, (void)what;
    for (uint32_t i = 0; i < q->count; i++)
        q->calls[i].wait.expired |= q->calls[i].wait.deadline_ns <= q->timer_ns;
    node_rpc_wait_schedule(q);
}

static bool arm(struct node_rpc_request *q, uint64_t deadline_ns, uint64_t now_ns)
{
    if (q->parked && q->timer_ns == deadline_ns)
        return true;
    const uint64_t us = (deadline_ns - now_ns) / 1000u;
    const struct timeval in = {.tv_sec = (time_t)(us / 1000000u),
                               .tv_usec = (suseconds_t)(us % 1000000u)};
    if (q->timer == NULL)
        q->timer = evtimer_new(q->rpc->base, on_deadline, q);
    q->timer_ns = deadline_ns;
    return q->timer != NULL && evtimer_add(q->timer, &in) == 0;
}

void node_rpc_wait_schedule(struct node_rpc_request *q)
{
    const uint64_t now_ns = td_clock_mono_ns(&q->rpc->backend.clock);
    uint64_t deadline_ns = UINT64_MAX;
    for (uint32_t i = 0; i < q->count; i++)
        if (is_waiting(&q->calls[i], now_ns) && q->calls[i].wait.deadline_ns < deadline_ns)
            deadline_ns = q->calls[i].wait.deadline_ns;
    q->parked = deadline_ns != UINT64_MAX && arm(q, deadline_ns, now_ns);
    if (q->parked)
        return;
    for (uint32_t i = 0; deadline_ns != UINT64_MAX && i < q->count; i++)
        q->calls[i].wait.expired = true; /* no memory for a timer */
    if (q->timer != NULL)
        evtimer_del(q->timer);
    (void)node_rpc_pool_add(&q->rpc->pool, &q->job, true);
}

void node_rpc_wait_wake(struct node_rpc *r)
{
    for (struct node_rpc_request *q = r->requests; q != NULL && r->waiting_calls > 0; q = q->after)
        if (q->parked)
            node_rpc_wait_schedule(q);
}
