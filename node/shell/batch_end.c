#include "node/shell/batch_end.h"

#include "executor/inbox.h"

#define AWAITED_UNPROVEN_MAX 2u /* batches before the one that ends early */

static bool read_batch(struct node_shell *s, struct node_chain_point *at, uint64_t *inbox_index)
{
    node_chain_lock(s->chain);
    const bool known = node_chain_point_at(s->chain, node_chain_executed(s->chain), at) == TD_OK;
    *inbox_index = node_chain_cursor(s->chain)->inbox_index;
    node_chain_unlock(s->chain);
    return known;
}

static void raise_to(struct node_open_batch *open, enum node_demand demand)
{
    open->demand = demand > open->demand ? demand : open->demand;
}

/* Only entries that the block consumed count: voters have compared no others with L1. */
static void note_requests(struct node_open_batch *open, struct td_bytes payload, uint64_t from,
                          uint64_t to)
{
    struct exec_inbox_op op;
    struct td_reader r;
    td_reader_init(&r, payload.ptr, payload.len);
    while (from < to && td_reader_left(&r) > 0) {
        const struct td_bytes entry = td_get_view(&r, td_get_u32(&r));
        if (r.err != TD_OK || entry.len == 0 || entry.ptr[0] != EXEC_TX_DEPOSIT)
            return;
        if (exec_inbox_decode(&op, entry) == TD_OK && op.index >= from && op.index < to)
            raise_to(open, node_demand_of_request(op.kind));
    }
}

void shell_batch_end_executed(struct node_shell *s, const struct bft_header *h,
                              struct td_bytes payload)
{
    struct shell_batch_end *c = &s->batch_end;
    struct node_chain_point at;
    uint64_t inbox_index;
    if (!s->config.has_l1)
        return;
    c->open.last_s = h->ts_ms / 1000u;
    if ((h->tx_count > 0 || !c->has_looked) && read_batch(s, &at, &inbox_index)) {
        if (!h->end_batch) { /* else `at` has the next one */
            /* Of requests from before this node's start, the kinds are not known. */
            const bool has_unknown = !c->has_looked && at.batch.inbox_to > at.batch.inbox_from;
            c->open.first_s = at.batch.first_time;
            note_requests(&c->open, payload, c->inbox_index, inbox_index);
            raise_to(&c->open, at.batch.messages.count > 0               ? NODE_DEMAND_MESSAGE
                               : at.batch.l2_tx_count > 0 || has_unknown ? NODE_DEMAND_USER
                                                                         : NODE_DEMAND_NONE);
        }
        c->inbox_index = inbox_index;
        c->has_looked = true;
    }
    if (h->end_batch) {
        node_due_count_batch(&c->ends, &c->open, node_profile_proven_within_s(s->o.genesis));
        c->open.demand = NODE_DEMAND_NONE;
    }
}

/* On a development chain whose batches may have one block, somebody waits for each transaction to
 * settle.  The bound keeps batches from queueing up where L1 or the prover is slow. */
static bool is_awaited(const struct node_shell *s, const struct exec_batch *batch)
{
    const struct node_shell_l1 *l1 = s->o.l1;
    struct node_l1_proofs proofs;
    return node_profile_proven_within_s(s->o.genesis) == 0 && s->o.genesis->batch_blocks_min == 1 &&
           batch->open && (batch->l2_tx_count > 0 || batch->inbox_to > batch->inbox_from) &&
           l1 != NULL && l1->proofs != NULL && l1->proofs(l1->ctx, UINT64_MAX, &proofs) &&
           batch->number <= proofs.proven + AWAITED_UNPROVEN_MAX;
}

/* Whether the batch that execution has open ends with `prev` or one of its parents. */
static bool ends_ahead(struct node_shell *s, const struct td_hash *prev)
{
    const struct shell_block *b = node_table_find(&s->blocks, prev);
    for (; b != NULL && b->header.height > s->executed;
         b = node_table_find(&s->blocks, &b->header.prev_hash))
        if (b->header.end_batch)
            return true;
    return false;
}

/* A chain's first batch ends as soon as it may, so that L1 hears of it soon.  A message tree that
 * is half full would soon hold transactions back. */
bool shell_batch_end_wanted(struct node_shell *s, const struct td_hash *prev)
{
    const struct shell_batch_end *c = &s->batch_end;
    struct node_chain_point at;
    uint64_t inbox_index;
    return read_batch(s, &at, &inbox_index) &&
           (at.batch.number == 0 || exec_batch_half_full(&at.batch) || is_awaited(s, &at.batch) ||
            node_due_ends_batch(&c->open, &c->ends, node_profile_proven_within_s(s->o.genesis),
                                s->o.urgent_per_day)) &&
           !ends_ahead(s, prev);
}
