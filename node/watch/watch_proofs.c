#include "l1/calls/calls.h"
#include "node/watch/watch_internal.h"

#define AGAIN_MS 2000u

void watch_proofs_step(struct node_l1_watch *w)
{
    struct watch_proofs *p = &w->proofs;
    const struct node_l1_at at = {w->config.rpc, w->inputs.head};
    pthread_mutex_lock(&w->mutex);
    const bool wanted = p->wanted;
    pthread_mutex_unlock(&w->mutex);
    if (!wanted || w->started == 0 || w->origin_failures > 0 || p->read_at == at.head.number ||
        watch_now_ms(w) < p->again_ms)
        return;
    const struct node_l1_proofs last = p->changes[(p->count - 1u) % WATCH_PROOF_CHANGES].proofs;
    struct node_l1_proofs now = last;
    struct abi_status status;
    const enum td_error err = node_l1_read_status(&at, &w->config.contract, &status);
    /* An endpoint that lacks the block's state may answer with no bytes, which the origin reports.
     */
    watch_outcome(w, WATCH_PROOFS, err == TD_E_NOTFOUND ? TD_OK : err);
    if (err != TD_OK) {
        p->again_ms = watch_now_ms(w) + (err == TD_E_NOTFOUND ? w->pace.block_ms : 0) + AGAIN_MS;
        return;
    }
    p->read_at = at.head.number;
    now.proven = status.proven;
    if (p->count > 0 && now.proven == last.proven && now.capacity == last.capacity)
        return;
    pthread_mutex_lock(&w->mutex);
    p->changes[p->count++ % WATCH_PROOF_CHANGES] = (struct watch_proof_change){at.head.number, now};
    pthread_mutex_unlock(&w->mutex);
}

bool watch_proofs_at(void *ctx, uint64_t most, struct node_l1_proofs *out)
{
    struct node_l1_watch *w = ctx;
    struct watch_proofs *p = &w->proofs;
    bool known = false;
    pthread_mutex_lock(&w->mutex);
    p->wanted = true;
    for (uint64_t back = 1; !known && back <= p->count && back <= WATCH_PROOF_CHANGES; back++) {
        const struct watch_proof_change *c = &p->changes[(p->count - back) % WATCH_PROOF_CHANGES];
        known = c->block <= most;
        if (known)
            *out = c->proofs;
    }
    pthread_mutex_unlock(&w->mutex);
    return known;
}
