/* What L1 says about a chain, for the reasons to stop. */
#include <inttypes.h>
#include <string.h>

#include "services/filler/filler_internal.h"

/* A reading takes a dozen requests, so it is made once in a slot of Ethereum. */
#define READING_S 12u
/* Of the timelock's events in one reading, so that the first ones do not hold up L1's thread. */
#define EVENT_PAGES 16u
/* The delay of stage 2, and the time for which an operation stays ready. */
#define HISTORY_S (UINT64_C(45) * 86400u + NODE_L1_GRACE_S)

/* For the check of recipients only, so an upgrade that replaces one of them does no harm. */
static bool read_contracts(struct filler *f, struct filler_worker *w)
{
    struct layer *l1 = &f->base.l1;
    const struct td_addr *chain = &w->probe.contract;
    struct node_l1_contracts c = {
        .bridge = f->base.bridge,
        .l2_bridge = f->base.l2_bridge,
        .advance = f->network.advance,
        .lockbox = node_pinned_address(NODE_PINNED_LOCKBOX, f->network.l1_id, &f->base.bridge)};
    if (!layer_read(l1, chain, abi_chain_registry(&c.registry)) ||
        !layer_read(l1, chain, abi_chain_verifier_hub(&c.verifier_hub)) ||
        !layer_read(l1, chain, abi_chain_message_hub(&c.message_hub)) ||
        !layer_read(l1, chain, abi_chain_governor(&c.timelock)) ||
        !layer_read(l1, chain, abi_chain_council(&c.council)) ||
        !layer_read(l1, chain, abi_chain_rewards(&c.rewards)))
        return false;
    w->contracts = c;
    return true;
}

/* The chain is asked for the address each time, since an upgrade can replace the council. */
static bool read_council(struct layer *l1, const struct td_addr *chain, struct filler_standing *out)
{
    struct td_addr council;
    uint64_t fault_s;
    bool answered;
    if (!layer_read(l1, chain, abi_chain_council(&council)))
        return false;
    if (td_addr_is_zero(&council))
        return true;
    if (!layer_read(l1, &council, abi_council_frozen(&out->payouts_frozen)) ||
        !layer_try_read(l1, &council, abi_council_fault_since(&fault_s), &answered))
        return false;
    if (!answered)
        return layer_fail(l1, "the council does not answer faultSince(); if its contract is old, "
                              "run `tandem l1 upgrade`");
    out->fault = fault_s != 0;
    return true;
}

/* A node enters an era only once L1 has finalized it, and goes on with dropped blocks until then.
 * The era in its `rollup` is L1's, and says nothing about that. */
static bool read_node_era(struct layer *node, uint64_t era, struct filler_standing *out)
{
    json_t *status;
    uint64_t own;
    if (!layer_ask(node, &status, "tandem_status", "[]"))
        return false;
    out->old_era = !session_get_number(&own, status, "era") || own != era;
    json_decref(status);
    return true;
}

static bool read_last_proven(struct layer *node, const struct abi_status *status,
                             const struct abi_era *era, uint64_t *block)
{
    json_t *batch;
    *block = status->proven == era->batches ? era->last_block : status->last_block;
    if (status->proven == era->batches || status->proven == status->committed)
        return true;
    *block = 0;
    if (status->proven == 0)
        return true;
    if (!layer_ask(node, &batch, "tandem_getBatch", "[\"0x%" PRIx64 "\"]", status->proven - 1u))
        return false;
    const bool good = session_get_number(block, batch, "lastBlock");
    json_decref(batch);
    return good || layer_fail(node, "the node lacks batch %" PRIu64 ", which is proven",
                              status->proven - 1u);
}

/* L1 knows nothing of blocks that are not committed, so the node tells this time. */
static bool read_unproven(struct filler_worker *w, const struct abi_status *status,
                          const struct abi_era *era, struct filler_standing *out)
{
    struct layer *node = &w->probe;
    struct l1_head first;
    uint64_t proven;
    if (!read_last_proven(node, status, era, &proven))
        return false;
    if (l1_rpc_head(node->rpc, L1_LATEST, &node->head) != TD_OK)
        return layer_unreachable(node);
    if (node->head.number <= proven)
        return true;
    if (l1_rpc_block(node->rpc, proven + 1u, &first) != TD_OK)
        return layer_fail(node, "the node does not show block %" PRIu64 ", the first unproven one",
                          proven + 1u);
    out->unproven_s = first.time;
    return true;
}

/* The chain is asked for the address each time, since an operation can replace the registry. */
static bool read_vacancy(struct layer *l1, const struct td_addr *chain, struct filler_standing *out)
{
    struct td_addr registry;
    struct abi_registry_active_result active;
    if (!layer_read(l1, chain, abi_chain_registry(&registry)) ||
        !layer_read(l1, &registry, abi_registry_active(&active)))
        return false;
    out->vacant = td_wei_is_zero(&active.count);
    return true;
}

static bool is_accepted(const struct filler *f, const struct td_hash *id)
{
    for (uint32_t i = 0; i < f->accepted_count; i++)
        if (td_hash_eq(&f->accepted[i], id))
            return true;
    return false;
}

static bool read_events(struct filler *f, struct filler_worker *w)
{
    const struct node_l1_at at = {f->base.l1.rpc, f->base.l1.head};
    const char *const unread = FILLER_STOP_WORDS[FILLER_UNREAD].text;
    struct node_l1_operations *r = &w->operations;
    (void)node_l1_operations_update(r, &at, &w->probe.contract, EVENT_PAGES);
    if (r->overflowed)
        return layer_fail(&w->probe, "%s: its timelock has too many pending operations", unread);
    if (!r->is_current)
        return layer_fail(&w->probe,
                          "%s: its timelock's new events are not read; last error: %.200s", unread,
                          l1_rpc_why(at.rpc));
    /* An older operation has expired, unless its proposer chose a longer delay than any stage's. */
    if ((r->pruned && f->accepts_pruned) ||
        node_l1_operations_reach(r, &at, &w->probe.contract, HISTORY_S))
        return true;
    if (!r->pruned)
        return layer_fail(&w->probe,
                          "%s: its timelock's events before block %" PRIu64 " are not read yet",
                          unread, r->past.end);
    r->pruned = false; /* another backend may have them */
    return layer_fail(&w->probe,
                      "%s: L1's events before block %" PRIu64
                      " are pruned, and may hide an operation; "
                      "use another endpoint, or add --accept-operations pruned",
                      unread, r->past.end);
}

/* Anybody can execute an operation that is ready, and so choose which blocks it drops. */
static bool read_operations(struct filler *f, struct filler_worker *w, struct filler_standing *out)
{
    const struct node_l1_operations *pending = &w->operations;
    if (!read_events(f, w))
        return false;
    for (const struct node_l1_pending *p = pending->list; p < pending->list + pending->count; p++) {
        if (is_accepted(f, &p->id) || (out->operation_s != 0 && out->operation_s <= p->ready_time))
            continue;
        out->operation_s = p->ready_time;
        out->operation = p->id;
    }
    return true;
}

static bool read_standing(struct filler *f, struct filler_worker *w, struct filler_standing *out,
                          struct abi_era *era)
{
    struct layer *l1 = &f->base.l1;
    const struct td_addr *chain = &w->probe.contract;
    struct abi_status status;
    struct abi_delays delays;
    struct td_wei unbacked;
    uint64_t overdue_s;
    if ((td_addr_is_zero(&w->contracts.bridge) && !read_contracts(f, w)) ||
        !read_council(l1, chain, out) || !read_vacancy(l1, chain, out) ||
        !layer_read(l1, chain, abi_chain_status(&status)) ||
        !layer_read(l1, chain, abi_chain_current_era(era)) ||
        !layer_read(l1, chain, abi_chain_halted(&out->halted)) ||
        !layer_read(l1, &f->base.bridge, abi_bridge_unbacked(w->probe.id, &unbacked)) ||
        !layer_read(l1, chain, abi_chain_overdue_at(&overdue_s)) ||
        (overdue_s != 0 && !layer_read(l1, chain, abi_chain_delays(&delays))))
        return layer_fail(&w->probe, "%s: %.300s", FILLER_STOP_WORDS[FILLER_UNREAD].text,
                          l1->error);
    out->frozen = status.frozen;
    out->closed = era->closed;
    out->unbacked = !td_wei_is_zero(&unbacked);
    out->request_s = overdue_s != 0 ? overdue_s - delays.overdue : 0;
    w->finalized = status.finalized;
    return (era->number == 0 || read_node_era(&w->probe, era->number, out)) &&
           read_unproven(w, &status, era, out) && read_operations(f, w, out);
}

void filler_watch(struct filler *f, struct filler_worker *w)
{
    const struct layer *l1 = &f->base.l1;
    const struct filler_standing *last = &w->standing; /* which only this thread writes */
    struct filler_standing next = {.read_ms = layer_now_ms(), .time_s = l1->head.time};
    struct abi_era era = {0};
    if (l1->up && last->known && next.time_s < last->time_s + READING_S &&
        next.read_ms < last->read_ms + READING_S * UINT64_C(1000))
        return;
    w->probe.error[0] = '\0';
    w->probe.up = true;
    next.known = !l1_pace_stale(&l1->pace, next.read_ms) && read_standing(f, w, &next, &era);
    memcpy(w->watch_error, w->probe.error, sizeof w->watch_error);
    pthread_mutex_lock(&f->lock);
    w->standing = next;
    if (next.known && !next.old_era)
        w->era = era.number;
    pthread_mutex_unlock(&f->lock);
}
