#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>
#include <time.h>

#include "base/core/assert.h"
#include "base/core/eip712.h"
#include "base/core/hex.h"
#include "common/config/typed.h"
#include "common/exit_codes.h"
#include "l1/calls/guest.h"
#include "l1/deploy/pending.h"
#include "l1/deploy/upgrade_internal.h"
#include "l1/session/when.h"

#define OLD_VERSION 1u

static const struct step UNDECIDED = {.kind = STEP_UNDECIDED, .code = NODE_EXIT_CHECK_FAILED};

__attribute__((format(printf, 3, 4))) static enum td_error
next_is(struct upgrading *u, enum step_kind kind, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(u->step.text, sizeof u->step.text, format, args);
    va_end(args);
    u->step.kind = kind;
    return TD_OK;
}

static bool is_undecided(const struct upgrading *u, enum td_error err)
{
    return err == TD_OK && u->step.kind == STEP_UNDECIDED;
}

/* For a failure that has been reported. */
static enum td_error next_is_exit(struct upgrading *u, int code)
{
    u->step = (struct step){.kind = STEP_FAIL, .code = code};
    return TD_OK;
}

static bool has_account(const struct upgrading *u)
{
    return u->c->sender != NULL ||
           node_config_text(&u->c->cli->config, NODE_OPT_L1_KEYSTORE)[0] != '\0';
}

static enum td_error next_is_call(struct upgrading *u, const struct td_addr *to, const char *name,
                                  const char *text)
{
    TD_ASSERT(u->w.err == TD_OK);
    u->step.call = (struct l1_call){.to = *to, .data = td_bytes_of(u->calldata, u->w.len)};
    snprintf(u->step.name, sizeof u->step.name, "%s", name);
    return next_is(u, STEP_SEND, "%s", text);
}

/* `op` NULL, here and below: u->migration. */
static enum td_error next_is_schedule(struct upgrading *u, const struct node_l1_operation *op,
                                      const char *what)
{
    char name[sizeof u->step.name];
    uint64_t delay_s;
    bool may = false;
    int code = has_account(u) ? upgrade_open_sender(u) : NODE_EXIT_OK;
    if (code != NODE_EXIT_OK)
        return next_is_exit(u, code);
    enum td_error err =
        node_l1_view(&u->latest, &u->timelock.scheduler, abi_timelock_get_min_delay_u64(&delay_s));
    if (err == TD_OK && u->txmgr.sender != NULL)
        err = node_l1_read_may_schedule(&u->latest, &u->timelock.scheduler,
                                        l1_sender_account(u->txmgr.sender), &may);
    if (err != TD_OK)
        return err;
    if (op != NULL)
        node_l1_put_schedule(&u->w, op, delay_s);
    else
        node_l1_migration_put_schedule(&u->w, &u->migration, delay_s);
    snprintf(name, sizeof name, "schedule %s", what);
    (void)next_is_call(u, &u->timelock.scheduler, name, "");
    return next_is(u, may ? STEP_SEND : STEP_GOVERNOR, "%s %s, with a delay of %" PRIu64 " s",
                   may ? "scheduling" : "the governor has to schedule", what, delay_s);
}

/* `due_s` as node_l1_read_due has it. */
static enum td_error next_of_operation(struct upgrading *u, const struct node_l1_operation *op,
                                       const char *what, uint64_t due_s)
{
    char name[sizeof u->step.name], text[TEXT_BYTES];
    if (due_s > u->latest.head.time) {
        char when[32] = "";
        struct tm utc;
        if (gmtime_r(&(time_t){(time_t)due_s}, &utc) != NULL)
            strftime(when, sizeof when, "%Y-%m-%d %H:%M:%S UTC", &utc);
        u->step.due_s = due_s;
        return next_is(u, STEP_TIMELOCK, "%s waits in the timelock until %s", what, when);
    }
    if (due_s == 0)
        return next_is_schedule(u, op, what);
    if (due_s == NODE_L1_EXECUTED)
        return next_is(u, STEP_FAIL,
                       "%s was executed, and governance has undone it\nThe governor has to "
                       "schedule its calls anew",
                       what);
    if (op != NULL)
        node_l1_put_execute(&u->w, op);
    else
        node_l1_migration_put_execute(&u->w, &u->migration);
    snprintf(name, sizeof name, "execute %s", what);
    snprintf(text, sizeof text, "executing %s", what);
    return next_is_call(u, &u->timelock.scheduler, name, text);
}

enum td_error upgrade_has_code(struct upgrading *u, const struct td_addr *at, bool *out)
{
    size_t len = 0;
    enum td_error err = l1_rpc_code(u->c->rpc, at, &u->latest.head, u->code, sizeof u->code, &len);
    *out = len > 0;
    return err;
}

static enum td_error next_is_deployment(struct upgrading *u, const struct node_l1_step *s)
{
    char address[TD_ADDR_TEXT_BYTES];
    bool there;
    enum td_error err = upgrade_has_code(u, &NODE_L1_CREATE2_DEPLOYER, &there);
    td_addr_print(address, there ? &s->created : &NODE_L1_CREATE2_DEPLOYER);
    if (err != TD_OK)
        return err;
    if (!there)
        return next_is(u, STEP_FAIL,
                       "this L1 has no CREATE2 deployer at %s\n"
                       "Send the deterministic deployment proxy's keyless transaction there first",
                       address);
    u->step.call = s->call;
    u->step.deploys = true;
    snprintf(u->step.name, sizeof u->step.name, "create %s", address);
    return next_is(u, STEP_SEND, "deploying %s at %s", s->name, address);
}

static enum td_error read_old(struct upgrading *u, struct node_l1_addresses *old)
{
    *old = (struct node_l1_addresses){
        .timelock = u->timelock.address, .verifier_hub = u->hub, .chain = u->c->genesis->contract};
    enum td_error err =
        node_l1_view(&u->latest, &old->chain, abi_chain_message_hub(&old->message_hub));
    if (err == TD_OK)
        err = node_l1_view(&u->latest, &old->chain, abi_chain_registry(&old->previous_registry));
    if (err == TD_OK)
        err = node_l1_view(&u->latest, &old->previous_registry,
                           abi_registry_stake_unit(&u->in.stake_unit));
    return err;
}

/* A step only if it fails. */
static enum td_error make_plan(struct upgrading *u, bool replaces)
{
    char contracts[NODE_PATH_BYTES], text[NODE_L1_PLAN_TEXT_BYTES];
    struct node_l1_addresses old;
    struct abi_delays delays = {.overdue = 0};
    if (u->plan.count > 0)
        node_l1_plan_free(&u->plan);
    u->replaces = replaces;
    enum td_error err = replaces ? upgrade_read_constants(u, &old, &delays) : read_old(u, &old);
    const int code = err == TD_OK ? u->c->find_contracts(u->c->ctx, contracts) : NODE_EXIT_OK;
    if (err != TD_OK || code != NODE_EXIT_OK)
        return err != TD_OK ? err : next_is_exit(u, code);
    u->in.contracts = contracts;
    err = replaces ? node_l1_plan_replacement(&u->plan, &u->in, &old, delays, text)
                   : node_l1_plan_upgrade(&u->plan, &u->in, &old, text);
    u->in.contracts = NULL;
    if (err != TD_OK)
        return next_is_exit(u, node_cli_fail(u->c->cli, u->c->err, NODE_EXIT_CONFIG, "%s", text));
    if (!replaces && u->file.count == 0)
        fputs("the genesis file is too large to publish: a rebuild from L1 will need a copy\n",
              u->progress);
    return TD_OK;
}

enum td_error upgrade_next_of_plan(struct upgrading *u, const struct node_l1_plan *plan)
{
    enum td_error err = TD_OK;
    for (uint32_t i = 0; i < plan->count && err == TD_OK; i++) {
        bool there;
        err = upgrade_has_code(u, &plan->steps[i].created, &there);
        if (err == TD_OK && !there)
            return next_is_deployment(u, &plan->steps[i]);
    }
    return err;
}

static enum td_error next_of_contracts(struct upgrading *u, bool replaces)
{
    const enum td_error err =
        u->plan.count > 0 && u->replaces == replaces ? TD_OK : make_plan(u, replaces);
    return err == TD_OK ? upgrade_next_of_plan(u, &u->plan) : err;
}

/* A step, unless the file is on L1.  *since: then the block of its first part. */
static enum td_error next_of_genesis_file(struct upgrading *u, uint64_t *since)
{
    const struct node_l1_addresses *at = &u->plan.at;
    bool listed = u->file.count == 0;
    enum td_error err = TD_OK;
    *since = 0;
    for (uint32_t i = 0; i < u->file.count && err == TD_OK; i++) {
        char name[sizeof u->step.name], text[TEXT_BYTES];
        uint64_t block;
        err = node_l1_read_part_block(&u->latest, &at->genesis_files, &u->file.parts[i], &block);
        *since = err == TD_OK && i == 0 ? block : *since;
        if (err != TD_OK || block != 0)
            continue;
        node_l1_put_part(&u->w, &u->file, i);
        snprintf(name, sizeof name, "publish part %" PRIu32, i);
        snprintf(text, sizeof text, "publishing the genesis file, part %" PRIu32 " of %" PRIu32,
                 i + 1u, u->file.count);
        return next_is_call(u, &at->genesis_files, name, text);
    }
    if (err == TD_OK && !listed)
        err = node_l1_read_listed(&u->latest, &at->genesis_files, &u->file, &at->chain, &listed);
    if (err != TD_OK || listed)
        return err;
    node_l1_put_listing(&u->w, &u->file, &at->chain);
    return next_is_call(u, &at->genesis_files, "list the genesis", "listing the genesis file");
}

/* Whether u->migration declares the chosen capacity of this chain; if none is chosen, any. */
static bool declares_capacity(const struct upgrading *u)
{
    const struct node_l1_operation *last = &u->migration.calls[u->migration.count - 1u];
    struct abi_chain_set_capacity_args is;
    return abi_chain_set_capacity_decode(&is, td_bytes_of(last->data, last->len)) &&
           td_addr_eq(&last->target, &u->c->genesis->contract) &&
           (!u->c->names_capacity || is.capacity == u->c->choices.capacity);
}

/* u->migration, or one with other choices that was scheduled from block `since` on. */
static enum td_error next_of_migration(struct upgrading *u, uint64_t since)
{
    uint64_t due_s = 0;
    enum td_error err = upgrade_add_governance(u, &u->plan.at.council);
    node_l1_migration_add_capacity(&u->migration, &u->in);
    if (err == TD_OK)
        err = node_l1_migration_due(&u->migration, &u->latest, &u->timelock.scheduler, &due_s);
    const bool as_chosen = due_s != 0;
    if (err == TD_OK && due_s == 0)
        err = node_l1_migration_find(&u->migration, &due_s, &u->latest, &u->plan.at, &u->timelock,
                                     since);
    if (!is_undecided(u, err))
        return err;
    const bool waits = due_s == 0 || due_s > u->latest.head.time;
    if (waits && !u->warned && !declares_capacity(u) &&
        (u->c->names_capacity || !u->c->genesis->development))
        node_cli_warn(u->c->cli, u->c->err,
                      "the upgrade's operation does not declare %s\nSchedule it beside the "
                      "upgrade: tandem gov schedule set-capacity UNITS",
                      u->c->names_capacity ? "that capacity" : "this chain's capacity");
    if (!u->warned && !as_chosen && due_s != 0 && u->c->choices.proofs != NODE_L1_PROOFS_KEPT)
        node_cli_warn(u->c->cli, u->c->err,
                      "the upgrade was scheduled with other choices; if its kind of proof differs, "
                      "changing that takes a second delay");
    u->warned = true;
    return next_of_operation(u, NULL, "the upgrade", due_s);
}

/* `owner`: that of the message hub, now or after a pending operation. */
static enum td_error check_same_bridge(struct upgrading *u, const struct td_addr *owner)
{
    struct td_addr bridge = u->plan.at.bridge;
    const enum td_error err = td_addr_eq(owner, &u->timelock.address)
                                  ? TD_OK
                                  : node_l1_view(&u->latest, owner, abi_factory_bridge(&bridge));
    if (err == TD_OK && !td_addr_eq(&bridge, &u->plan.at.bridge))
        return next_is(
            u, STEP_FAIL,
            "an earlier upgrade gives this deployment a bridge, and this chain would get "
            "another\nUpgrade it with the same release first");
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

static enum td_error see_other_upgrade(void *ctx,
                                       const struct abi_timelock_call_scheduled_event *call)
{
    struct upgrading *u = ctx;
    struct abi_proxy_admin_upgrade_and_call_args is;
    struct abi_proxy_admin_transfer_ownership_args to;
    char id[TD_HASH_TEXT_BYTES];
    if (td_addr_eq(&call->target, &u->plan.at.message_hub) &&
        td_addr_eq(&u->hub_owner, &u->timelock.address) &&
        abi_proxy_admin_transfer_ownership_decode(&to, call->data))
        return check_same_bridge(u, &to.new_owner);
    if (!abi_proxy_admin_upgrade_and_call_decode(&is, call->data) ||
        !td_addr_eq(&is.proxy, &u->plan.at.chain) ||
        td_addr_eq(&is.implementation, &u->plan.at.chain_code))
        return TD_OK;
    td_hash_print(id, &call->id);
    return next_is(u, STEP_FAIL,
                   "operation %s upgrades this chain to another release\nFinish it with that "
                   "release, or cancel it",
                   id);
}

/* A step that fails if release 0.2 has begun this upgrade, whose contracts have other addresses. */
static enum td_error check_not_begun(struct upgrading *u)
{
    enum td_error err =
        node_l1_view(&u->latest, &u->plan.at.message_hub, abi_message_hub_owner(&u->hub_owner));
    if (err == TD_OK)
        err = check_same_bridge(u, &u->hub_owner);
    if (err != TD_OK || u->checked_pending)
        return err;
    /* The upgrade itself needs no old events, so an endpoint without them does not stop it. */
    if (node_l1_each_pending(&u->latest, &u->plan.at.chain, PENDING_PAGES, see_other_upgrade, u) !=
        TD_OK)
        node_cli_warn(u->c->cli, u->c->err,
                      "not all pending operations were checked for another upgrade");
    u->checked_pending = u->step.kind != STEP_FAIL;
    return TD_OK;
}

static enum td_error next_from_release_0_1(struct upgrading *u)
{
    uint64_t since = 0;
    enum td_error err = next_of_contracts(u, false);
    u->verifier = u->plan.at.verifier;
    if (err == TD_OK && u->step.kind != STEP_FAIL)
        err = check_not_begun(u);
    if (is_undecided(u, err))
        err = next_of_genesis_file(u, &since);
    if (is_undecided(u, err))
        err = upgrade_choose_verifier(u);
    struct node_l1_addresses to = u->plan.at;
    to.verifier = u->verifier;
    if (is_undecided(u, err))
        err = node_l1_migration_init(&u->migration, &u->latest, &to, &u->in);
    return is_undecided(u, err) ? next_of_migration(u, since) : err;
}

/* A step, if anything runs the code of release 0.2.  Its operation begins with u->migration. */
static enum td_error next_from_release_0_2(struct upgrading *u)
{
    enum td_error err = node_l1_read_outdated(&u->latest, &u->c->genesis->contract, &u->outdated);
    if (err == TD_E_RANGE)
        return next_is(
            u, STEP_FAIL,
            "more than %u proxies run the code of release 0.2, too many for one operation",
            NODE_L1_OUTDATED_MAX);
    if (err != TD_OK || u->outdated.count == 0)
        return err;
    err = next_of_contracts(u, true);
    if (!is_undecided(u, err))
        return err;
    err = node_l1_migration_add_replacement(&u->migration, &u->latest, &u->outdated, &u->plan.at);
    return err == TD_OK ? next_of_migration(u, u->outdated.first_block) : err;
}

/* A step, if u->migration lists a version or governance lacks something. */
static enum td_error next_of_rest(struct upgrading *u, const struct td_addr *council)
{
    const char *what = u->migration.count > 0 ? "the verifier of version 3"
                       : td_addr_is_zero(&u->relisted[NODE_L1_PROVEN_VERSION].verifier)
                           ? "the change of governance"
                           : "the change of proofs";
    uint64_t due_s;
    enum td_error err = upgrade_add_governance(u, council);
    if (!is_undecided(u, err) || u->migration.count == 0)
        return err;
    err = node_l1_migration_due(&u->migration, &u->latest, &u->timelock.scheduler, &due_s);
    return err == TD_OK ? next_of_operation(u, NULL, what, due_s) : err;
}

/* A step, if a capacity is named that the chain does not have. */
static enum td_error next_of_capacity(struct upgrading *u)
{
    struct node_l1_operation op;
    uint64_t declared, due_s;
    if (!u->c->names_capacity)
        return TD_OK;
    enum td_error err =
        node_l1_view(&u->latest, &u->c->genesis->contract, abi_chain_proving_capacity(&declared));
    if (err != TD_OK || declared == u->c->choices.capacity)
        return err;
    if (declared != 0)
        return next_is(u, STEP_FAIL,
                       "the chain has declared a capacity of %" PRIu64
                       "\nChange it: tandem gov schedule set-capacity UNITS",
                       declared);
    node_l1_operation_set_capacity(&op, u->c->genesis, u->c->choices.capacity);
    err = node_l1_read_due(&u->latest, &u->timelock.scheduler, &op, &due_s);
    return err == TD_OK ? next_of_operation(u, &op, "the capacity", due_s) : err;
}

/* A step, if the backing is wanted and some is missing. */
static enum td_error next_of_backing(struct upgrading *u)
{
    const struct node_genesis *g = u->c->genesis;
    char amount[NODE_AMOUNT_TEXT_BYTES], text[TEXT_BYTES];
    struct td_addr bridge;
    enum td_error err = node_l1_view(&u->latest, &g->contract, abi_chain_bridge(&bridge));
    if (err == TD_OK)
        err = node_l1_view(&u->latest, &bridge, abi_bridge_unbacked(g->chain_id, &u->unbacked));
    if (err != TD_OK)
        return err;
    if (!u->c->choices.back || td_wei_is_zero(&u->unbacked))
        return TD_OK;
    node_amount_print(amount, &u->unbacked);
    snprintf(text, sizeof text, "paying the backing of %s into the bridge", amount);
    abi_bridge_pay_in(&u->w, g->chain_id);
    err = next_is_call(u, &bridge, "pay in", text);
    u->step.call.value = u->unbacked;
    return err;
}

/* `due_s`: of the end of version 1. */
static enum td_error next_is_activation(struct upgrading *u, const struct td_addr *behind,
                                        uint64_t due_s)
{
    char address[TD_ADDR_TEXT_BYTES], when[NODE_ERA_WHEN_BYTES];
    struct abi_status status;
    td_addr_print(address, behind);
    u->step.due_s = due_s;
    const char *from = due_s != 0 ? node_era_when(when, due_s, u->latest.head.time)
                       : u->ending_waits
                           ? "one delay after all of the hub's chains are seen upgraded"
                           : "one delay after the governor sends the call below";
    if (!td_addr_eq(behind, &u->c->genesis->contract))
        return next_is(u, STEP_CHAINS,
                       "the chain at %s shares the hub and has not finalized a batch of version "
                       "2\nAnybody can end version 1 from %s",
                       address, from);
    enum td_error err = node_l1_read_status(&u->latest, behind, &status);
    if (err != TD_OK)
        return err;
    u->step.height = status.last_block + 1u;
    return next_is(u, STEP_ACTIVATE,
                   "L1 takes version 2.  When every node runs this release, restart each validator "
                   "with this setting, or a later height:\n\n"
                   "    [upgrade]\n    version = 2\n    height = %" PRIu64 "\n\n"
                   "Anybody can end version 1 from %s.\n"
                   "Once a batch of version 2 is finalized, run this command again to end it.",
                   u->step.height, from);
}

/* An entry that also proves version 2 must stay, so then version 1 leaves the table. */
static enum td_error read_ending(struct upgrading *u, struct node_l1_operation *op)
{
    uint64_t entries[NODE_L1_PROVEN_VERSION + 1u] = {0};
    struct td_addr council;
    enum td_error err =
        node_l1_view(&u->latest, &u->c->genesis->contract, abi_chain_council(&council));
    for (uint64_t v = OLD_VERSION; v <= NODE_L1_PROVEN_VERSION && err == TD_OK; v++)
        err = node_l1_view(&u->latest, &council, abi_council_entry_of(v, &entries[v]));
    if (err == TD_OK && entries[OLD_VERSION] == entries[NODE_L1_PROVEN_VERSION])
        node_l1_operation_set_version(op, &council, OLD_VERSION, 0);
    else
        node_l1_operation_disable(op, &u->hub, entries[OLD_VERSION]);
    return err;
}

/* The end is scheduled at once, so that no quorum can keep version 1 and withhold its data.  But
 * dropped batches have to be committed again, so this command executes it only when no chain can
 * need that. */
static enum td_error next_of_version_1(struct upgrading *u)
{
    const struct td_addr *chain = &u->c->genesis->contract;
    struct node_l1_at final = {.rpc = u->c->rpc};
    struct node_l1_program old, settled = {.disabled = false};
    struct node_l1_operation op;
    struct td_addr behind = {{0}};
    uint64_t due_s;
    enum td_error err = node_l1_read_entry(&u->latest, chain, OLD_VERSION, &old);
    if (err == TD_OK && (old.disabled || td_addr_is_zero(&old.verifier)))
        return next_is(u, STEP_DONE,
                       "nothing to do: L1 takes version 2 and no older one, and version 3");
    if (err == TD_OK)
        err = l1_rpc_head(final.rpc, node_l1_final(&u->c->cli->config), &final.head);
    if (err == TD_OK)
        err = node_l1_read_entry(&final, chain, NODE_L1_PROVEN_VERSION, &settled);
    if (err == TD_E_NOTFOUND || (err == TD_OK && td_addr_is_zero(&settled.verifier)))
        return next_is(u, STEP_FINALITY,
                       "the contracts are upgraded, in a block that is not final yet");
    if (err == TD_OK)
        err = read_ending(u, &op);
    if (err == TD_OK)
        err = node_l1_read_due(&u->latest, &u->timelock.scheduler, &op, &due_s);
    if (err == TD_OK && (!u->raised || due_s <= u->latest.head.time))
        err = node_l1_find_chain_behind(&u->latest, &final, chain, NODE_L1_PROVEN_VERSION, &behind);
    if (err != TD_OK)
        return err;
    u->raised = td_addr_is_zero(&behind);
    /* A chain of release 0.1 could not raise in time.  That waits for the governor, not a quorum.
     */
    struct td_addr unmigrated = {{0}};
    u->ending_waits =
        !u->raised && due_s == 0 &&
        (node_l1_find_chain_behind(&u->latest, NULL, chain, 0, &unmigrated) != TD_OK ||
         !td_addr_is_zero(&unmigrated));
    if (u->raised || (due_s == 0 && !u->ending_waits))
        err = next_of_operation(u, &op, "the end of version 1", due_s);
    if (err != TD_OK || u->raised || u->step.kind == STEP_SEND || u->step.kind == STEP_FAIL)
        return err;
    return next_is_activation(u, &behind, due_s);
}

/* While u->step waits in the timelock, the end of version 1 need not. */
static enum td_error next_meanwhile(struct upgrading *u)
{
    const struct step waiting = u->step;
    u->step = UNDECIDED;
    const enum td_error err = next_of_version_1(u);
    if (u->step.kind == STEP_DONE)
        u->step = waiting;
    else
        memcpy(u->step.meanwhile, waiting.text, sizeof waiting.text);
    return err;
}

/* A step that fails, unless the version has a usable entry of a release, or is new and has none. */
static enum td_error check_listed(struct upgrading *u, uint32_t version,
                                  struct node_l1_program *entry)
{
    struct node_l1_keys keys = *u->c->keys;
    enum node_l1_verifier is;
    enum td_error err = node_l1_read_entry(&u->latest, &u->c->genesis->contract, version, entry);
    if (err != TD_OK || (version > NODE_L1_PROVEN_VERSION && td_addr_is_zero(&entry->verifier)))
        return err;
    /* Release 0.2's image depended on the compiler, and the upgrade needs only its verifier. */
    if (version == NODE_L1_PROVEN_VERSION && node_guest_of(&entry->whitelist) == NODE_GUEST_0_2)
        keys = (struct node_l1_keys){entry->whitelist, entry->exec_key, keys.key_hash};
    err = node_l1_judge_entry(&u->latest, entry, &keys, &is);
    if (err != TD_OK || is == NODE_L1_VERIFIER_USABLE)
        return err;
    if (is == NODE_L1_VERIFIER_FOREIGN)
        return next_is(u, STEP_FAIL,
                       "the verifier of version %" PRIu32
                       " has other keys than this program\nRun the "
                       "build, with its tandem-guest.elf, whose `tandem prover keys` L1 pins",
                       version);
    return next_is(u, STEP_FAIL,
                   "the governor has ended version %" PRIu32 "'s verifier\nThe timelock has to add "
                   "another and name it in the version table: see docs/use/governance.md",
                   version);
}

static enum td_error next_after_upgrade(struct upgrading *u, const struct td_addr *council)
{
    struct node_l1_program entry, newest;
    enum td_error err = check_listed(u, NODE_L1_PROVEN_VERSION, &entry);
    if (!is_undecided(u, err))
        return err;
    u->verifier = entry.verifier;
    u->migration.count = 0;
    err = check_listed(u, EXEC_VERSION_MAX, &newest);
    if (is_undecided(u, err))
        err = next_of_backing(u);
    if (is_undecided(u, err))
        err = upgrade_next_of_proofs(u, council);
    if (is_undecided(u, err) && td_addr_is_zero(&newest.verifier))
        err = node_l1_migration_init_listing(&u->migration, &u->latest, &u->c->genesis->contract,
                                             &u->verifier, u->c->keys);
    if (is_undecided(u, err))
        err = next_from_release_0_2(u);
    if (is_undecided(u, err))
        err = next_of_rest(u, council);
    if (is_undecided(u, err))
        err = next_of_capacity(u);
    if (err == TD_OK && u->step.kind == STEP_TIMELOCK)
        return next_meanwhile(u);
    return is_undecided(u, err) ? next_of_version_1(u) : err;
}

enum td_error upgrade_decide(struct upgrading *u)
{
    const struct node_genesis *g = u->c->genesis;
    struct abi_status status;
    struct td_hash there, domain;
    struct td_addr council;
    u->step = UNDECIDED;
    memset(u->relisted, 0, sizeof u->relisted);
    td_writer_init(&u->w, u->calldata, sizeof u->calldata);
    enum td_error err = node_l1_read_status(&u->latest, &g->contract, &status);
    if (err == TD_E_NOTFOUND || (err == TD_OK && status.epochs == 0))
        return next_is(u, STEP_FAIL, "the chain is not on L1\n`tandem l1 deploy` puts it there");
    if (err == TD_OK)
        err = node_l1_view(&u->latest, &g->contract, abi_chain_verifier_hub(&u->hub));
    if (err == TD_OK)
        err = node_l1_timelock_read(&u->latest, &g->contract, &u->timelock);
    if (err == TD_OK)
        err = node_l1_read_first_domain(&u->latest, &g->contract, &there);
    if (err == TD_OK)
        err = node_l1_read_council(&u->latest, &g->contract, &council);
    if (err != TD_OK)
        return err;
    const bool upgraded = !td_addr_is_zero(&council);
    /* The file's balances are declared for good, so it must be this chain's. */
    td_eip712_domain_tandem(&domain, g->l1_chain_id, &g->contract, g->chain_id, &g->genesis_hash);
    if (!td_hash_eq(&there, &domain))
        return next_is(u, STEP_FAIL,
                       "the contract that the genesis file names serves another chain\nUse the "
                       "file that the chain was started with");
    return upgraded ? next_after_upgrade(u, &council) : next_from_release_0_1(u);
}
