/* The part of an upgrade that heeds the timelock's other operations, and moves its roles. */
#include "base/core/hex.h"
#include "cli/deploy/upgrade_internal.h"
#include "l1/deploy/pending.h"

bool upgrade_lacks_events(const struct upgrading *u, enum td_error err)
{
    return err != TD_OK && (err == TD_E_BUSY || l1_rpc_cause(u->c->rpc) == L1_CAUSE_PRUNED);
}

/* Who takes operations after the upgrade. */
static enum td_error read_next_scheduler(const struct upgrading *u, struct td_addr *out)
{
    *out = (struct td_addr){{0}};
    const enum td_error err = node_l1_view(&u->latest, &u->to.council, abi_council_scheduler(out));
    if (td_addr_is_zero(out) || u->survey.old_council)
        *out = td_addr_is_zero(&u->to.scheduler) ? u->timelock.scheduler : u->to.scheduler;
    return err == TD_E_NOTFOUND ? TD_OK : err; /* it is not created yet, or has no scheduler */
}

/* ---- other operations */

struct others {
    struct upgrading *u;
    enum upgrade_phase phase;
    struct td_addr scheduler, hub_owner;
    struct td_addr old_factor; /* the TEE factor, if it is replaced */
    bool moves_roles, frozen;
    /* The operation being read, whose calls follow one another. */
    struct other {
        struct td_hash id;
        bool is_upgrade, installs_other_code, calls_council, changes_roles, repairs, adds_entry;
    } op;
};

static enum td_error warn_of(const struct others *o, const char *id)
{
    const struct upgrading *u = o->u;
    uint64_t due_s = 0;
    /* The timelock knows an operation by this id only if no scheduler has checked it. */
    const enum td_error err =
        node_l1_read_timestamp(&u->latest, &u->timelock.address, &o->op.id, &due_s);
    if (err == TD_OK && due_s != 0)
        node_cli_warn(u->c->cli, u->c->err,
                      "a pending operation will never expire, and may call contracts that the "
                      "upgrade replaces\nExecute it before the upgrade, or cancel it: tandem gov "
                      "cancel %.18s",
                      id);
    else if (err == TD_OK)
        node_cli_warn(u->c->cli, u->c->err,
                      "the upgrade will cancel the pending operation %.18s\nExecute it before the "
                      "upgrade, or schedule it again afterwards",
                      id);
    return err;
}

static enum td_error check_operation(const struct others *o)
{
    struct upgrading *u = o->u;
    char id[TD_HASH_TEXT_BYTES];
    td_hash_print(id, &o->op.id);
    if (o->op.installs_other_code)
        return upgrade_next_is(u, STEP_FAIL,
                               "operation %s upgrades this chain to another release\nFinish it "
                               "with that release, or cancel it",
                               id);
    if (o->op.is_upgrade || td_hash_is_zero(&o->op.id))
        return TD_OK;
    /* After the upgrade, a repair would list its entry in the old table and resume the chains; or
     * anybody could cancel it with the old scheduler's operations, and keep them frozen. */
    const bool needs_replaced = (o->op.calls_council && (o->op.repairs || o->frozen)) ||
                                (o->op.repairs && !td_addr_is_zero(&u->to.previous_scheduler));
    /* Both would add the hub's first free entry, and the second to run would revert. */
    if (needs_replaced || (o->op.repairs && o->op.adds_entry && u->survey.unlisted != 0))
        return upgrade_next_is(
            u, STEP_FAIL,
            "a pending operation needs %s\nDuring a freeze, repair first: tandem gov execute %.18s",
            needs_replaced ? "the council or the scheduler that the upgrade replaces"
                           : "the entry of the hub that the upgrade adds",
            id);
    /* The new scheduler would get the holders from before a change of roles.  And release 0.5 lists
     * its guest in an operation of its own. */
    const bool takes_entry = o->op.adds_entry && u->survey.unlisted != 0 && u->survey.old_bridge;
    if (o->op.calls_council || takes_entry || (o->op.changes_roles && o->moves_roles))
        return upgrade_next_is(u, STEP_FAIL,
                               "a pending operation %s\nExecute it before the upgrade, or cancel "
                               "it: tandem gov cancel %.18s",
                               o->op.calls_council
                                   ? "calls the council or the TEE factor that the upgrade replaces"
                               : takes_entry ? "adds the entry of the hub that the upgrade adds"
                                             : "changes the timelock's roles",
                               id);
    return o->moves_roles && o->phase == PHASE_PREPARATION ? warn_of(o, id) : TD_OK;
}

static bool installs_other_code(const struct upgrading *u, struct td_bytes call)
{
    struct abi_proxy_admin_upgrade_and_call_args is;
    struct abi_factory_upgrade_to_args beacon;
    if (!upgrade_replaces_code(&u->survey))
        return false;
    if (abi_factory_upgrade_to_decode(&beacon, call))
        return u->survey.old_code && !td_addr_eq(&beacon.new_implementation, &u->to.chain_code);
    if (!abi_proxy_admin_upgrade_and_call_decode(&is, call))
        return false;
    if (td_addr_eq(&is.proxy, &u->to.bridge))
        return u->survey.old_bridge && !td_addr_eq(&is.implementation, &u->to.bridge_code);
    return td_addr_eq(&is.proxy, &u->to.chain) &&
           !td_addr_eq(&is.implementation, &u->to.chain_code);
}

static bool installs_bridge(const struct upgrading *u, struct td_bytes call)
{
    struct abi_proxy_admin_upgrade_and_call_args is;
    return abi_proxy_admin_upgrade_and_call_decode(&is, call) && u->survey.old_bridge &&
           td_addr_eq(&is.implementation, &u->to.bridge_code);
}

/* TD_E_EXISTS: u->step is a failure. */
static enum td_error on_call(void *ctx, const struct abi_timelock_call_scheduled_event *call)
{
    struct others *o = ctx;
    struct upgrading *u = o->u;
    const struct td_addr *target = &call->target;
    struct abi_proxy_admin_transfer_ownership_args hub;
    enum td_error err = TD_OK;
    if (!td_hash_eq(&call->id, &o->op.id)) {
        err = check_operation(o);
        o->op = (struct other){.id = call->id};
    }
    o->op.is_upgrade |= installs_bridge(u, call->data) ||
                        (o->moves_roles && td_addr_eq(target, &o->scheduler)) ||
                        (u->survey.old_council && td_addr_eq(target, &u->to.council));
    o->op.installs_other_code |= installs_other_code(u, call->data);
    o->op.calls_council |= u->survey.old_council && (td_addr_eq(target, &u->to.previous_council) ||
                                                     td_addr_eq(target, &o->old_factor));
    o->op.changes_roles |= l1_abi_is_call(&ABI_TIMELOCK_GRANT_ROLE, call->data) ||
                           l1_abi_is_call(&ABI_TIMELOCK_REVOKE_ROLE, call->data);
    o->op.repairs |= l1_abi_is_call(&ABI_CHAIN_RESUME, call->data) ||
                     l1_abi_is_call(&ABI_CHAIN_REVERT_TO, call->data);
    o->op.adds_entry |= l1_abi_is_call(&ABI_VERIFIER_HUB_ADD, call->data);
    if (upgrade_is_undecided(u, err) && u->survey.migrates &&
        td_addr_eq(target, &u->to.message_hub) && td_addr_eq(&o->hub_owner, &u->to.timelock) &&
        abi_proxy_admin_transfer_ownership_decode(&hub, call->data))
        err = upgrade_check_same_bridge(u, &hub.new_owner);
    return u->step.kind == STEP_FAIL ? TD_E_EXISTS : err;
}

static enum td_error read_circumstances(struct others *o)
{
    struct upgrading *u = o->u;
    struct abi_status status = {.frozen = false};
    enum td_error err = read_next_scheduler(u, &o->scheduler);
    o->moves_roles = !td_addr_eq(&o->scheduler, &u->timelock.scheduler);
    if (err == TD_OK && u->survey.old_council)
        err = node_l1_read_status(&u->latest, &u->to.chain, &status);
    if (err == TD_OK && u->survey.old_council)
        err = node_l1_view(&u->latest, &u->to.previous_council,
                           abi_council_tee_factor(&o->old_factor));
    o->frozen = status.frozen;
    if (err != TD_OK || !u->survey.migrates)
        return err;
    err = node_l1_view(&u->latest, &u->to.message_hub, abi_message_hub_owner(&o->hub_owner));
    return err == TD_OK ? upgrade_check_same_bridge(u, &o->hub_owner) : err;
}

enum td_error upgrade_check_pending(struct upgrading *u, enum upgrade_phase phase)
{
    struct others o = {.u = u, .phase = phase};
    if (u->checked_pending >= phase)
        return TD_OK;
    enum td_error err = read_circumstances(&o);
    if (!upgrade_is_undecided(u, err) ||
        !(o.moves_roles || upgrade_replaces_code(&u->survey) || u->survey.unlisted != 0))
        return err;
    err = node_l1_each_pending(&u->latest, &u->to.chain, 0, on_call, &o);
    if (err == TD_OK)
        err = check_operation(&o);
    if (u->step.kind == STEP_FAIL)
        return TD_OK;
    /* Only a council's replacement needs old events. */
    if (upgrade_lacks_events(u, err) && !u->survey.old_council)
        node_cli_warn(u->c->cli, u->c->err,
                      "not all pending operations were checked for another upgrade");
    else if (err != TD_OK)
        return err;
    if (o.frozen && phase == PHASE_PREPARATION)
        node_cli_warn(u->c->cli, u->c->err,
                      "the chain is frozen, and a pending upgrade can exclude its repair\n"
                      "If it needs one, repair first: tandem gov repair");
    u->checked_pending = phase;
    return TD_OK;
}

/* ---- roles */

/* Once, since it reads all events.  Where they are pruned, the timelock's own proposers can stay.
 * An old scheduler cannot: it asks a council that will see no emergency. */
static enum td_error read_grants(struct upgrading *u)
{
    const enum td_error err = node_l1_read_grants(&u->latest, &u->timelock, &u->grants);
    if (err != TD_OK && err != TD_E_RANGE && !upgrade_lacks_events(u, err))
        return err;
    const char *why = err == TD_E_RANGE ? "the timelock has over 12 proposers"
                                        : "this endpoint's events name no proposer";
    if (u->grants.count == 0 && node_l1_has_scheduler(&u->timelock))
        return upgrade_next_is(
            u, STEP_FAIL, "the roles cannot move to the new scheduler, as %s\n%s", why,
            err == TD_E_RANGE ? "Revoke some before the upgrade"
                              : "Use an endpoint that has events back to the deployment");
    if (u->grants.count == 0)
        node_cli_warn(u->c->cli, u->c->err,
                      "the scheduler is left out, as %s: until a later run adds it, operations "
                      "never expire and no proposer can act with the council",
                      why);
    u->read_grants = true;
    return TD_OK;
}

/* A new council is as strict as the one whose state it takes over. */
static enum td_error add_stage(struct upgrading *u)
{
    bool strict = false;
    if (!u->c->choices.stage2)
        return TD_OK;
    const enum td_error err =
        node_l1_view(&u->latest, u->survey.old_council ? &u->to.previous_council : &u->to.council,
                     abi_council_strict(&strict));
    if (err == TD_E_NOTFOUND && !u->survey.old_council) /* a chain with code of its own keeps it */
        return TD_OK;
    if (!strict)
        node_l1_migration_add_stage2(&u->migration, &u->to.timelock, &u->to.council,
                                     node_l1_stage2_delay(u->c->genesis->development));
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

enum td_error upgrade_add_governance(struct upgrading *u)
{
    struct td_addr scheduler;
    enum td_error err = upgrade_add_proofs(u, &u->to.council);
    if (err == TD_OK)
        err = read_next_scheduler(u, &scheduler);
    const bool moves_roles = err == TD_OK && !td_addr_eq(&scheduler, &u->timelock.scheduler);
    if (moves_roles && !u->read_grants)
        err = read_grants(u);
    if (moves_roles && u->grants.count > 0)
        node_l1_migration_add_roles(&u->migration, &u->timelock, &scheduler, &u->grants);
    return err == TD_OK ? add_stage(u) : err;
}
