/* Whose turn it is, and when L1's deadlines leave no time for taking turns.  A chain without a
 * new batch for a day counts as halted, and an overdue request lets an escape drop final blocks. */
#include "chain/genesis/capacity.h"
#include "l1/deploy/governance.h"
#include "services/settle/settle_internal.h"

/* Six hours in production: a batch is late after that, and a whole rotation takes no longer. */
static uint64_t late_s(const struct settle *s)
{
    struct node_l1_delays delays;
    node_l1_delays(&delays, s->config.genesis->development);
    return delays.halt / 4u;
}

static bool find_place(struct settle *s, const struct node_archive_batch *b, uint32_t *place)
{
    struct bft_header header;
    struct td_reader r;
    if ((s->signers.count == 0 || s->signers.epoch != b->closed.epoch) &&
        !settle_answered(s, node_l1_read_signers(&s->l1, &s->config.genesis->contract,
                                                 b->closed.epoch, &s->signers))) {
        s->signers.count = 0;
        return false;
    }
    td_reader_init(&r, b->header, sizeof b->header);
    bft_header_decode(&r, &header);
    *place = s->hurry ? 0 : node_turn_place(&s->signers, header.proposer, &s->config.validator);
    return true;
}

/* If all sent late batches at once, each would pay for all data after an outage of L1.  So only a
 * node that had to take over goes on without waiting. */
bool settle_is_my_turn(struct settle *s, struct node_turn *turn, const struct node_archive_batch *b)
{
    uint32_t place;
    if (!find_place(s, b, &place))
        return false;
    const uint64_t wanted_ms = settle_option_ms(s, NODE_OPT_L1_RESUBMIT_AFTER),
                   most_ms = late_s(s) * 1000u / (s->signers.count + 1u);
    const bool mine = node_turn_is_mine(turn, b->closed.number, place,
                                        wanted_ms < most_ms ? wanted_ms : most_ms, settle_now_ms());
    if (turn != &s->turns[NODE_L1_COMMIT])
        return mine;
    s->deadlines.took_over = s->l1.head.time >= b->closed.last_time + late_s(s) &&
                             (s->deadlines.took_over || (mine && place > 0));
    return mine || s->deadlines.took_over;
}

/* Without an answer the rotation holds, until the batch is late. */
static bool is_proof_urgent(struct settle *s)
{
    const struct node_genesis *g = s->config.genesis;
    struct node_l1_delays delays;
    uint64_t overdue_at = 0, capacity = g->proving_capacity;
    if (node_l1_read_capacity(&s->l1, &g->contract, &capacity) != TD_OK)
        return false;
    node_l1_delays(&delays, g->development);
    const uint64_t bound = node_capacity_bound(
        capacity, (uint64_t)node_config_number(s->config.options, NODE_OPT_PROVER_MAX_LAG_UNITS));
    if (bound > 0 && settle_plan_units(s, s->now.proven, UINT64_MAX) >= bound / 2u)
        return true;
    /* A quarter of the delay has passed: a day in production. */
    return node_l1_view(&s->l1, &g->contract, abi_chain_overdue_at(&overdue_at)) == TD_OK &&
           overdue_at != 0 && s->l1.head.time + (uint64_t)delays.overdue / 4u * 3u >= overdue_at;
}

bool settle_is_my_proof(struct settle *s, struct node_turn *turn,
                        const struct node_archive_batch *b)
{
    struct settle_deadlines *d = &s->deadlines;
    uint32_t place;
    if (!find_place(s, b, &place))
        return false;
    if (node_turn_is_mine(turn, b->closed.number, place,
                          settle_option_ms(s, NODE_OPT_PROVER_TAKEOVER_AFTER), settle_now_ms()) ||
        s->l1.head.time >= b->closed.last_time + 2u * late_s(s))
        return true;
    if (settle_is_stale(s, d->read_block)) {
        d->read_block = s->l1.head.number;
        d->proof_urgent = is_proof_urgent(s);
    }
    return d->proof_urgent;
}
