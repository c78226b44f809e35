/* l1.daily_budget_gwei.  The daemon then works in rounds: it commits all batches that have ended,
 * proves them together, and pauses until the budget has covered the fees.  A deadline ends the
 * pause. */
#include "services/settle/settle_internal.h"

/* No pause lasts a day, so a longer debt would only outlive a change of the option. */
static void account(struct settle *s, const struct l1_sender_state *sender)
{
    struct settle_budget *b = &s->budget;
    const uint64_t now = s->l1.head.time, fees = sender->fees_gwei - b->counted_gwei;
    uint64_t *until = &s->told.budget_until_s;
    if (fees == 0)
        return;
    b->counted_gwei = sender->fees_gwei;
    *until = (*until > now ? *until : now) +
             (fees < b->daily_gwei ? (fees * DAY_S + b->daily_gwei - 1) / b->daily_gwei : DAY_S);
    if (fees > b->daily_gwei || *until > now + DAY_S)
        settle_warn(s, NODE_T_BUDGET_TOO_SMALL, "l1.daily_budget_gwei is too small",
                    "these fees need more than a day of it");
    *until = *until < now + DAY_S ? *until : now + DAY_S;
}

static bool deadline_overrides(struct settle *s, const char *deadline)
{
    if (deadline != NULL) {
        settle_warn(s, NODE_T_BUDGET_EXCEEDED, "l1.daily_budget_gwei is exceeded", deadline);
        s->budget.overruns++;
    }
    return deadline != NULL;
}

void settle_budget_step(struct settle *s)
{
    struct settle_budget *b = &s->budget;
    struct l1_sender_state sender;
    if (b->daily_gwei == 0) {
        b->commit_end = b->prove_end = UINT64_MAX;
        s->told.budget_until_s = 0;
        return;
    }
    l1_sender_state(s->txmgr.sender, &sender);
    account(s, &sender);
    const uint64_t closed = s->told.batches.closed > s->now.committed && s->era.closed == 0
                                ? s->told.batches.closed
                                : s->now.committed;
    /* A new era may have taken batches away. */
    b->commit_end = b->commit_end < closed ? b->commit_end : closed;
    b->prove_end = b->prove_end < closed ? b->prove_end : closed;
    const bool commits = s->now.committed < b->commit_end;
    const bool proves = s->programs != NULL && s->now.proven < b->prove_end;
    /* Fees count once they are final. */
    const bool covered = sender.open == 0 && s->l1.head.time >= s->told.budget_until_s;
    const bool waiting = (s->programs != NULL ? s->now.proven : s->now.committed) < closed;
    if (s->hurry || (waiting && !commits && !proves &&
                     (covered || deadline_overrides(s, settle_proof_deadline(s)))))
        b->commit_end = b->prove_end = closed;
    else if (!commits && s->now.committed < closed &&
             (covered || deadline_overrides(s, settle_commit_deadline(s))))
        b->commit_end = closed;
}

bool settle_budget_proves(struct settle *s)
{
    const struct settle_budget *b = &s->budget;
    /* An urgent proof waits only briefly for the round's commits. */
    return b->daily_gwei == 0 ||
           (s->now.proven < b->prove_end && s->now.committed >= b->prove_end) ||
           (settle_proof_deadline(s) != NULL &&
            node_turn_is_mine(&s->budget.commits, s->now.proven, 10,
                              settle_option_ms(s, NODE_OPT_L1_RESUBMIT_AFTER), settle_now_ms()));
}
