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

bool settle_is_late(const struct settle *s, const struct node_archive_batch *b)
{
    return s->l1.head.time >= b->closed.last_time + late_s(s);
}

uint32_t settle_leader_of(const struct node_archive_batch *b)
{
    struct bft_header header;
    struct td_reader r;
    td_reader_init(&r, b->header, sizeof b->header);
    bft_header_decode(&r, &header);
    return header.proposer;
}

static bool find_place(struct settle *s, const struct node_archive_batch *b, uint32_t *place)
{
    if ((s->signers.count == 0 || s->signers.epoch != b->closed.epoch) &&
        !settle_answered(s, node_l1_read_signers(&s->l1, &s->config.genesis->contract,
                                                 b->closed.epoch, &s->signers))) {
        s->signers.count = 0;
        return false;
    }
    *place = s->hurry ? 0
             : settle_claims(s, &s->signers).is_standby
                 ? s->signers.count
                 : node_turn_place(&s->signers, settle_leader_of(b), &s->config.validator);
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
    s->deadlines.took_over =
        settle_is_late(s, b) && (s->deadlines.took_over || (mine && place > 0));
    return mine || s->deadlines.took_over;
}

static const char *urgency_of(struct settle *s)
{
    struct settle_deadlines *d = &s->deadlines;
    struct node_l1_delays delays;
    if (!settle_is_stale(s, d->read_block) && d->proven == s->now.proven)
        return d->urgency;
    settle_read_limits(s);
    node_l1_delays(&delays, s->config.genesis->development);
    const uint64_t bound =
        node_capacity_bound(s->due.capacity, node_capacity_limit(s->config.options));
    const uint64_t units = bound > 0 ? settle_plan_units(s, s->now.proven, UINT64_MAX) : 0;
    d->proven = s->now.proven;
    d->read_block = s->l1.head.number;
    d->nears_tip = bound > 0 && units >= node_capacity_tip_start(bound) / 2u;
    d->urgency = bound > 0 && units >= bound / 2u ? "unproven work is at half its bound"
                 : node_due_request_s(&s->due.l1, delays.overdue) <= s->l1.head.time
                     ? node_due_text(NODE_DUE_REQUEST)
                     : NULL;
    return d->urgency;
}

bool settle_is_my_proof(struct settle *s, struct node_turn *turn,
                        const struct node_archive_batch *b)
{
    uint32_t place;
    if (!find_place(s, b, &place))
        return false;
    place = s->hurry ? 0 : settle_prover_place(s, &s->signers, b);
    return node_turn_is_mine(turn, b->closed.number, place,
                             settle_option_ms(s, NODE_OPT_PROVER_TAKEOVER_AFTER),
                             settle_now_ms()) ||
           s->l1.head.time >= b->closed.last_time + 2u * late_s(s) || urgency_of(s) != NULL;
}

static const char *deadline_of(const struct settle *s, uint64_t batch, uint64_t pause_s,
                               enum node_option max_lag)
{
    const uint64_t blocks = (uint64_t)node_config_number(s->config.options, max_lag);
    struct node_archive_batch b;
    if (node_archive_batch(s->config.archive, batch, &b) != TD_OK)
        return NULL;
    if (s->l1.head.time >= b.closed.last_time + pause_s)
        return "a batch has waited as long as it may";
    return blocks != 0 && s->told.last_block.closed >= b.closed.first_block + blocks / 2u
               ? "the node would stop taking transactions (max_lag_blocks)"
               : NULL;
}

/* A budget yields sooner than the rotation, which costs nothing while its first prover works. */
static const char *budget_urgency_of(struct settle *s)
{
    const char *why = urgency_of(s);
    return why == NULL && s->deadlines.nears_tip ? "leaders would soon ask a tip for unproven work"
                                                 : why;
}

/* An hour before the batch is late, which leaves time for taking turns.  An urgent proof may need
 * a batch that is not committed yet. */
const char *settle_commit_deadline(struct settle *s)
{
    if (s->round.due > 0)
        return "an escape round is open";
    const char *why =
        deadline_of(s, s->now.committed, late_s(s) * 5u / 6u, NODE_OPT_L1_MAX_LAG_BLOCKS);
    return why != NULL ? why : budget_urgency_of(s);
}
