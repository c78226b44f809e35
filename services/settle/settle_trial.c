/* Gas estimates of the calls that a round builds, remembered while L1's head stays. */
#include <string.h>

#include "base/core/keccak.h"
#include "services/settle/settle_internal.h"

/* Errors that only time ends. */
#define SLOW                                                                                       \
    "DelayNotOver|TooEarly|Unchanged|CouncilFrozen|PayoutsFrozen|Unbacked|InsufficientBacking"

static bool holds(const struct settle *s, const struct settle_trial *t)
{
    if (s->hurry || t->unanswered > 0)
        return !s->hurry && !s->view.polled;
    return td_hash_eq(&t->at, &s->l1.head.hash) ||
           (t->estimate.result == L1_ESTIMATE_REVERTS && !settle_is_stale(s, t->block) &&
            l1_revert_is(t->estimate.reason, SLOW));
}

static enum td_error estimate(struct settle *s, struct l1_estimate *out, const struct l1_call *call)
{
    const struct l1_rpc_call request = {.from = *l1_sender_account(s->txmgr.sender),
                                        .to = call->to,
                                        .data = call->data,
                                        .blob_count = call->blob_count,
                                        .blobs = call->blobs};
    return l1_rpc_estimate(s->l1.rpc, &request, &s->l1.head, out);
}

uint64_t settle_gas_of(struct settle *s, const struct l1_call *call)
{
    struct l1_estimate e;
    return estimate(s, &e, call) == TD_OK && e.result == L1_ESTIMATE_OK &&
                   l1_sender_admits(s->txmgr.sender, e.gas, call->data.len) == L1_TX_ACCEPTED
               ? e.gas
               : 0;
}

const struct settle_trial *settle_try(struct settle *s, const char *name,
                                      const struct l1_call *call)
{
    struct settle_trial *t = NULL;
    struct td_keccak k;
    struct td_hash id;
    td_keccak_init(&k);
    td_keccak_update(&k, call->to.b, sizeof call->to.b);
    td_keccak_update(&k, call->data.ptr, call->data.len);
    td_keccak_final(&k, &id);
    for (uint32_t i = 0; i < SETTLE_TRIALS && t == NULL; i++)
        if (td_hash_eq(&s->trials[i].call, &id))
            t = &s->trials[i];
    if (t == NULL || !holds(s, t)) {
        const uint32_t unanswered = t != NULL ? t->unanswered : 0;
        if (t == NULL) {
            t = &s->trials[s->trial_next];
            s->trial_next = (s->trial_next + 1u) % SETTLE_TRIALS;
        }
        *t = (struct settle_trial){.call = id, .at = s->l1.head.hash, .block = s->l1.head.number};
        if (estimate(s, &t->estimate, call) != TD_OK)
            t->unanswered = unanswered + 1u;
        t->cause = l1_rpc_cause(s->l1.rpc);
        snprintf(t->why, sizeof t->why, "%s", l1_rpc_why(s->l1.rpc));
    }
    if (t->unanswered > 0)
        settle_obstruct(s, L1_OBSTACLE_ENDPOINT, "L1: no gas estimate for %s: %s", name, t->why);
    return t;
}
