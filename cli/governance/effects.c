/* What an action of the council would do, checked before nine members spend their time on it. */
#include <inttypes.h>

#include "cli/governance/governance_internal.h"
#include "l1/deploy/pending.h"

/* A repair is urgent, and needs no old events itself. */
static void warn_unless_read(struct l1_session *s, enum td_error err)
{
    if (err != TD_OK)
        node_cli_warn(s->cli, s->err, "not all pending operations were checked for conflicts: %s",
                      l1_rpc_why(s->l1));
}

static bool check_conflict(struct l1_session *s, enum node_l1_conflict conflict,
                           const struct td_hash *upgrade)
{
    char id[TD_HASH_TEXT_BYTES];
    td_hash_print(id, upgrade);
    if (conflict == NODE_L1_CANCELLABLE)
        node_cli_warn(
            s->cli, s->err,
            "anybody can cancel this operation once the pending upgrade has run\nIf it is "
            "urgent, cancel the upgrade: tandem gov cancel %.18s",
            id);
    /* A refusal would let a lost or hostile proposer keep the members from a repair. */
    if (conflict == NODE_L1_HELD_BACK)
        node_cli_warn(
            s->cli, s->err,
            "the pending upgrade %.18s could make this operation useless\nThe members must "
            "not approve the upgrade before this has run",
            id);
    return conflict != NODE_L1_EXCLUDED ||
           session_fail(
               s, NODE_EXIT_CHECK_FAILED,
               "a pending upgrade replaces council, TEE factor and scheduler, and moves the roles, "
               "so this operation could be lost\nSchedule it after the upgrade, or cancel that "
               "first: tandem gov cancel %.18s",
               id);
}

bool gov_check_targets(struct l1_session *s, const struct node_l1_at *at,
                       const struct td_addr *targets, size_t count)
{
    enum node_l1_conflict conflict;
    struct td_hash upgrade;
    warn_unless_read(
        s, node_l1_review_against_upgrade(at, &s->chain, targets, count, &conflict, &upgrade));
    return check_conflict(s, conflict, &upgrade);
}

/* ---- lift */

static enum td_error warn_of_revert(void *ctx, const struct abi_timelock_call_scheduled_event *call)
{
    struct l1_session *s = ctx;
    char id[TD_HASH_TEXT_BYTES];
    td_hash_print(id, &call->id);
    if (td_addr_eq(&call->target, &s->chain) && l1_abi_is_call(&ABI_CHAIN_REVERT_TO, call->data))
        node_cli_warn(s->cli, s->err,
                      "the pending operation %.18s drops batches that settle after a lift, "
                      "and then it drops none",
                      id);
    return TD_OK;
}

static bool check_lift(struct l1_session *s, const struct node_l1_at *at,
                       const struct td_addr *council)
{
    enum node_l1_freeze freeze;
    struct abi_status status;
    if (!gov_answered(s, node_l1_read_freeze(at, council, &s->chain, &freeze)) ||
        !gov_answered(s, node_l1_read_status(at, &s->chain, &status)))
        return false;
    if (freeze == NODE_L1_FREEZE_OLD_COUNCIL)
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "this council cannot lift a freeze before `tandem l1 upgrade`, and "
                            "afterwards only a new one\nA proposer ends it: tandem gov schedule "
                            "resume");
    if (!status.frozen)
        return session_fail(s, NODE_EXIT_CHECK_FAILED, "the chain is in no fault freeze");
    if (freeze != NODE_L1_FREEZE_IMPOSED)
        return session_fail(s, NODE_EXIT_CHECK_FAILED,
                            "the chain has recorded a fault, or was frozen before this council\n"
                            "Only the timelock ends that freeze: see `tandem gov repair`");
    warn_unless_read(s, node_l1_each_pending(at, &s->chain, 0, warn_of_revert, s));
    return true;
}

/* ---- revert-to */

static bool check_revert(struct l1_session *s, const struct node_l1_at *at,
                         const struct gov_proposal *p)
{
    char why[80];
    enum node_l1_freeze freeze;
    struct abi_era era;
    uint64_t fault_since_s;
    if (!gov_answered(s, node_l1_read_freeze(at, &p->council, &s->chain, &freeze)))
        return false;
    if (freeze == NODE_L1_FREEZE_OLD_COUNCIL)
        return true;
    if (!gov_call(s, &p->council, abi_council_fault_since(&fault_since_s)) ||
        !gov_call(s, &s->chain, abi_chain_current_era(&era)))
        return false;
    if (fault_since_s != 0 || (!era.closed && p->count >= era.batches))
        return true;
    if (era.closed)
        snprintf(why, sizeof why, "era %" PRIu64 " is closed", era.number);
    else
        snprintf(why, sizeof why, "era %" PRIu64 " began after %" PRIu64 " batches", era.number,
                 era.batches);
    return session_fail(s, NODE_EXIT_CHECK_FAILED,
                        "%s, so the dropped batches could not be committed again\nWithout a proven "
                        "fault only the timelock may do that: tandem gov schedule revert-to",
                        why);
}

/* ---- approve and authorize */

/* What was scheduled beside an upgrade that lacked approval relies on that.  One that lacks it too
 * is no obstacle, or a proposer could block the upgrade. */
static bool check_excluded(struct l1_session *s, const struct node_l1_at *at,
                           const struct gov_proposal *p)
{
    char id[TD_HASH_TEXT_BYTES];
    struct node_l1_excluded other;
    warn_unless_read(s, node_l1_find_excluded(at, &s->chain, &p->operation, &other));
    td_hash_print(id, &other.id);
    if (other.held_back)
        node_cli_warn(s->cli, s->err,
                      "the members must not approve the pending operation %.18s after this "
                      "upgrade, which could make it useless",
                      id);
    return td_hash_is_zero(&other.id) || other.held_back ||
           session_fail(s, NODE_EXIT_CHECK_FAILED,
                        "this upgrade could make the pending operation %.18s useless\nApprove the "
                        "upgrade after that has run, or has been cancelled",
                        id);
}

struct authorized {
    struct l1_session *s;
    const struct node_l1_at *at;
    struct td_hash id;
    bool pending;
};

static enum td_error on_authorized(void *ctx, const struct abi_timelock_call_scheduled_event *call)
{
    struct authorized *a = ctx;
    if (!td_hash_eq(&call->id, &a->id) || a->s->code != NODE_EXIT_OK)
        return TD_OK;
    a->pending = true;
    (void)gov_check_targets(a->s, a->at, &call->target, 1);
    return TD_OK;
}

/* An id shows its calls only if a proposer has scheduled it.  Any other is checked by whoever
 * schedules it: a refusal here would let a proposer block the council by a pending upgrade. */
static bool check_approval(struct l1_session *s, const struct node_l1_at *at,
                           const struct gov_proposal *p)
{
    enum node_l1_conflict conflict;
    struct td_hash upgrade;
    struct authorized a = {.s = s, .at = at, .id = p->operation};
    warn_unless_read(
        s, node_l1_review_against_upgrade(at, &s->chain, &p->council, 1, &conflict, &upgrade));
    if (conflict == NODE_L1_NO_CONFLICT)
        return true;
    if (!check_excluded(s, at, p))
        return false;
    if (td_hash_eq(&upgrade, &p->operation))
        return true;
    if (conflict == NODE_L1_HELD_BACK)
        return check_conflict(s, conflict, &upgrade);
    warn_unless_read(s, node_l1_each_pending(at, &s->chain, 0, on_authorized, &a));
    if (!a.pending)
        node_cli_warn(s->cli, s->err,
                      "an upgrade is pending, so this operation must not call the council, as a "
                      "repair does");
    return s->code == NODE_EXIT_OK;
}

bool gov_check_action(struct l1_session *s, const struct gov_proposal *p)
{
    struct node_l1_at at;
    return gov_head(s, &at) && (p->action != GOV_LIFT || check_lift(s, &at, &p->council)) &&
           (p->action != GOV_REVERT_TO || check_revert(s, &at, p)) &&
           ((p->action != GOV_APPROVE && p->action != GOV_AUTHORIZE) || check_approval(s, &at, p));
}
