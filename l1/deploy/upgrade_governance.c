/* The part of an upgrade that replaces council and factory, and puts the scheduler in place. */
#include "base/core/hex.h"
#include "l1/deploy/pending.h"
#include "l1/deploy/upgrade_internal.h"

/* Replaces a council or factory by the one of release 0.2 that it succeeds, if it is a successor.
 */
static enum td_error to_previous(const struct node_l1_at *at, struct td_addr *contract,
                                 struct l1_view (*getter)(struct td_addr *out))
{
    struct td_addr previous;
    const enum td_error err = node_l1_view(at, contract, getter(&previous));
    if (err == TD_OK)
        *contract = previous;
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

enum td_error upgrade_read_constants(struct upgrading *u, struct node_l1_addresses *old,
                                     struct abi_delays *delays)
{
    const struct node_l1_at *at = &u->latest;
    *old = (struct node_l1_addresses){
        .timelock = u->timelock.address, .verifier_hub = u->hub, .chain = u->c->genesis->contract};
    const struct {
        const struct td_addr *contract;
        struct l1_view view;
    } questions[] = {{&old->chain, abi_chain_message_hub(&old->message_hub)},
                     {&old->chain, abi_chain_council(&old->previous_council)},
                     {&old->chain, abi_chain_bridge(&old->bridge)},
                     {&old->chain, abi_chain_delays(delays)},
                     {&old->bridge, abi_bridge_l2_code(&old->l2_code)},
                     {&old->previous_council, abi_council_genesis_files(&old->genesis_files)},
                     {&old->message_hub, abi_message_hub_owner(&old->previous_factory)}};
    enum td_error err = TD_OK;
    for (size_t i = 0; i < sizeof questions / sizeof questions[0] && err == TD_OK; i++)
        err = node_l1_view(at, questions[i].contract, questions[i].view);
    if (err == TD_OK)
        err = to_previous(at, &old->previous_council, abi_council_previous);
    if (err != TD_OK)
        return err;
    err = node_l1_view(at, &old->previous_factory, abi_factory_rewards(&old->rewards));
    if (err == TD_OK)
        return to_previous(at, &old->previous_factory, abi_factory_previous);
    old->previous_factory = (struct td_addr){{0}};
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

/* An operation's calls follow one another. */
struct leftovers {
    struct upgrading *u;
    bool changes_roles;
    struct td_hash id; /* of the one being read; zero if that is an upgrade */
    struct td_addr scheduler;
};

static void report_leftover(const struct leftovers *l)
{
    char id[TD_HASH_TEXT_BYTES];
    td_hash_print(id, &l->id);
    if (td_hash_is_zero(&l->id))
        return;
    if (l->changes_roles) { /* the scheduler would get the holders from before it */
        l->u->step.kind = STEP_FAIL;
        snprintf(l->u->step.text, sizeof l->u->step.text,
                 "a pending operation changes the timelock's roles\nExecute it before the upgrade, "
                 "or cancel it: tandem gov cancel %.18s",
                 id);
        return;
    }
    node_cli_warn(l->u->c->cli, l->u->c->err,
                  "a pending operation will never expire, and may call contracts that the upgrade "
                  "replaces\nExecute it before the upgrade, or cancel it: tandem gov cancel %.18s",
                  id);
}

static enum td_error see_leftover(void *ctx, const struct abi_timelock_call_scheduled_event *call)
{
    struct leftovers *l = ctx;
    if (td_wei_is_zero(&call->index)) {
        report_leftover(l);
        l->id = call->id;
        l->changes_roles = false;
    }
    l->changes_roles |= l1_abi_is_call(&ABI_TIMELOCK_GRANT_ROLE, call->data) ||
                        l1_abi_is_call(&ABI_TIMELOCK_REVOKE_ROLE, call->data);
    if (td_addr_eq(&call->target, &l->scheduler))
        l->id = (struct td_hash){{0}};
    return TD_OK;
}

/* Once, since it reads all of the timelock's events.  Where they are pruned, the rest of the
 * upgrade goes on. */
static enum td_error read_grants(struct upgrading *u, const struct td_addr *scheduler)
{
    struct leftovers l = {.u = u, .scheduler = *scheduler};
    enum td_error err = node_l1_read_grants(&u->latest, &u->timelock.address, &u->grants);
    if (err == TD_OK)
        err = node_l1_each_pending(&u->latest, &u->c->genesis->contract, 0, see_leftover, &l);
    report_leftover(&l);
    if (err != TD_OK && err != TD_E_RANGE && err != TD_E_BUSY &&
        l1_rpc_cause(u->c->rpc) != L1_CAUSE_PRUNED)
        return err;
    if (u->grants.count == 0)
        node_cli_warn(u->c->cli, u->c->err,
                      "the scheduler is left out, as %s: until a later run adds it, operations "
                      "never expire and no proposer can act with the council",
                      err == TD_E_RANGE ? "the timelock has over 12 proposers"
                                        : "this endpoint's events name no proposer");
    u->read_grants = true;
    return TD_OK;
}

enum td_error upgrade_add_governance(struct upgrading *u, const struct td_addr *council)
{
    struct node_l1_timelock next = u->timelock;
    const bool lacks_roles = !node_l1_has_scheduler(&u->timelock);
    bool strict = true;
    enum td_error err = upgrade_add_proofs(u, council);
    if (err == TD_OK)
        err = node_l1_view(&u->latest, council, abi_council_scheduler(&next.scheduler));
    if (err == TD_E_NOTFOUND) /* the chain has code of its own, with the old council */
        return TD_OK;
    if (err == TD_OK && lacks_roles && !u->read_grants)
        err = read_grants(u, &next.scheduler);
    if (lacks_roles && u->grants.count > 0)
        node_l1_migration_add_roles(&u->migration, &next, &u->grants);
    if (err == TD_OK && u->c->choices.stage2)
        err = node_l1_view(&u->latest, council, abi_council_strict(&strict));
    if (!strict)
        node_l1_migration_add_stage2(&u->migration, &next.address, council,
                                     node_l1_stage2_delay(u->c->genesis->development));
    return err;
}
