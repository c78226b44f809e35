#include "services/escape/stage.h"

#include <inttypes.h>

#include "l1/calls/entries.h"
#include "l1/format/when.h"

enum node_escape_stage node_escape_stage_of(const struct node_escape_facts *f,
                                            const struct node_escape_goal *goal)
{
    const struct node_l1_exit *c = &f->chain;
    const uint64_t batches = goal->batches < c->status.proven ? goal->batches : c->status.proven;
    const bool waits = f->proven_requests < goal->requests;
    const bool finalizes = f->final_at != 0 && f->now >= f->final_at;
    if (f->final_requests >= goal->requests && c->status.finalized >= batches)
        return NODE_ESCAPE_REACHED;
    if (c->status.frozen != 0)
        return NODE_ESCAPE_FROZEN;
    if (waits && c->round_time != 0)
        return NODE_ESCAPE_PROVE;
    if (waits && c->overdue_at != 0 && ((c->closed && !c->guarded) || f->now >= c->overdue_at))
        return NODE_ESCAPE_OPEN;
    if (finalizes)
        return NODE_ESCAPE_FINALIZE;
    return waits ? NODE_ESCAPE_NOT_OVERDUE : NODE_ESCAPE_NOT_FINAL;
}

const char *node_escape_stage_name(enum node_escape_stage stage)
{
    static const char *const NAMES[] = {
        [NODE_ESCAPE_FROZEN] = "frozen",       [NODE_ESCAPE_NOT_OVERDUE] = "not_overdue",
        [NODE_ESCAPE_OPEN] = "open",           [NODE_ESCAPE_PROVE] = "prove",
        [NODE_ESCAPE_NOT_FINAL] = "not_final", [NODE_ESCAPE_FINALIZE] = "finalize",
        [NODE_ESCAPE_REACHED] = "done"};
    return NAMES[stage];
}

#define PUT(...) (void)snprintf(out, NODE_ESCAPE_TEXT_BYTES, __VA_ARGS__)

const char *node_escape_stage_text(char out[NODE_ESCAPE_TEXT_BYTES], enum node_escape_stage stage,
                                   const struct node_escape_facts *f)
{
    const struct node_l1_exit *c = &f->chain;
    char when[NODE_ERA_WHEN_BYTES];
    switch (stage) {
    case NODE_ESCAPE_FROZEN:
        PUT("waiting: a fault has frozen the chain, until governance resumes it");
        break;
    case NODE_ESCAPE_NOT_OVERDUE:
        if (c->overdue_at == 0)
            PUT("waiting: request %" PRIu64 " is not on L1", c->requests);
        else
            PUT("waiting: request %" PRIu64 " is overdue at %s, unless validators settle it first",
                f->proven_requests, node_era_when(when, c->overdue_at, f->now));
        break;
    case NODE_ESCAPE_OPEN:
        PUT("request %" PRIu64 " %s: a round can be opened", f->proven_requests,
            c->closed && !c->guarded ? "waits in a closed era" : "is overdue");
        break;
    case NODE_ESCAPE_PROVE:
        PUT("a round is open: batch %" PRIu64 " takes requests %" PRIu64 " to %" PRIu64,
            c->status.proven, f->proven_requests, c->round_limit - 1u);
        break;
    case NODE_ESCAPE_NOT_FINAL:
        PUT("waiting: batch %" PRIu64 " is proven, and can be settled at %s", c->status.finalized,
            node_era_when(when, f->final_at, f->now));
        break;
    case NODE_ESCAPE_FINALIZE:
        PUT("batch %" PRIu64 " can be settled", c->status.finalized);
        break;
    case NODE_ESCAPE_REACHED:
        PUT("settled: %" PRIu64 " batches, which have consumed %" PRIu64 " of %" PRIu64 " requests",
            c->status.finalized, f->final_requests, c->requests);
        break;
    }
    return out;
}

static enum td_error consumed_by(uint64_t *out, const struct node_l1_at *l1,
                                 const struct exec_chain *chain, uint64_t batches)
{
    struct node_l1_committed last = {.block = 0};
    const enum td_error err =
        batches == 0 ? TD_OK : node_l1_committed_read(l1, chain, batches - 1u, &last);
    *out = last.batch.closed.inbox_to;
    return err == TD_E_NOTFOUND ? TD_E_BUSY : err;
}

enum td_error node_escape_facts_read(struct node_escape_facts *f, const struct node_l1_at *l1,
                                     const struct exec_chain *chain)
{
    struct node_escape_facts now = *f;
    const struct abi_status *status = &now.chain.status;
    now.now = l1->head.time;
    now.final_at = 0;
    enum td_error err = node_l1_read_exit(l1, &chain->contract, &now.chain);
    if (err != TD_OK)
        return err;
    /* Events are searched only when the batches have changed. */
    const bool same = td_hash_eq(&now.chain.proven_hash, &f->chain.proven_hash);
    if (!same)
        err = consumed_by(&now.proven_requests, l1, chain, status->proven);
    if (status->finalized == status->proven)
        now.final_requests = now.proven_requests;
    else if (err == TD_OK && (!same || status->finalized != f->chain.status.finalized))
        err = consumed_by(&now.final_requests, l1, chain, status->finalized);
    if (err == TD_OK && status->finalized < status->proven)
        err = node_l1_view(l1, &chain->contract,
                           abi_chain_final_at(status->finalized, &now.final_at));
    if (err == TD_OK)
        *f = now;
    return err;
}
