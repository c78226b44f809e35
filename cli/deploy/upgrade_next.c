#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>
#include <time.h>

#include "base/core/assert.h"
#include "base/core/eip712.h"
#include "base/core/hex.h"
#include "cli/deploy/upgrade_internal.h"
#include "common/config/typed.h"
#include "common/exit_codes.h"
#include "l1/calls/tee.h"
#include "l1/deploy/pending.h"

enum td_error upgrade_next_is(struct upgrading *u, enum step_kind kind, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(u->step.text, sizeof u->step.text, format, args);
    va_end(args);
    u->step.kind = kind;
    return TD_OK;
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

enum td_error upgrade_next_is_call(struct upgrading *u, const struct td_addr *to, const char *name,
                                   const char *text)
{
    TD_ASSERT(u->w.err == TD_OK);
    u->step.call = (struct l1_call){.to = *to, .data = td_bytes_of(u->calldata, u->w.len)};
    snprintf(u->step.name, sizeof u->step.name, "%s", name);
    return upgrade_next_is(u, STEP_SEND, "%s", text);
}

/* `op` NULL: u->migration. */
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
    if (err == TD_OK && u->txmgr.sender != NULL && u->c->cold == NULL)
        err = node_l1_read_may_schedule(&u->latest, &u->timelock.scheduler,
                                        l1_sender_account(u->txmgr.sender), &may);
    if (err != TD_OK)
        return err;
    if (op != NULL)
        node_l1_put_schedule(&u->w, op, delay_s);
    else
        node_l1_migration_put_schedule(&u->w, &u->migration, delay_s);
    snprintf(name, sizeof name, "schedule %s", what);
    (void)upgrade_next_is_call(u, &u->timelock.scheduler, name, "");
    return upgrade_next_is(u, may ? STEP_SEND : STEP_GOVERNOR,
                           "%s %s, with a delay of %" PRIu64 " s",
                           may ? "scheduling" : "the governor has to schedule", what, delay_s);
}

/* A step that fails if the `execute` in u->w still needs the council's approval. */
static enum td_error check_approved(struct upgrading *u, const char *what)
{
    const struct td_hash id = node_l1_operation_id(&u->w);
    char text[TD_HASH_TEXT_BYTES];
    bool needed = false;
    const enum td_error err = node_l1_has_scheduler(&u->timelock)
                                  ? node_l1_view(&u->latest, &u->timelock.scheduler,
                                                 abi_scheduler_needs_approval(id, &needed))
                                  : TD_OK;
    td_hash_print(text, &id);
    return err == TD_OK && needed
               ? upgrade_next_is(
                     u, STEP_FAIL,
                     "NotApproved: %s has waited during an emergency, so nine members "
                     "of the council have to approve it\nBegin with: tandem council new "
                     "approve %s --out FILE",
                     what, text)
               : err;
}

enum td_error upgrade_next_of_operation(struct upgrading *u, const struct node_l1_operation *op,
                                        const char *what, uint64_t due_s)
{
    char name[sizeof u->step.name], text[TEXT_BYTES];
    if (due_s > u->latest.head.time) {
        char when[32] = "";
        struct tm utc;
        if (gmtime_r(&(time_t){(time_t)due_s}, &utc) != NULL)
            strftime(when, sizeof when, "%Y-%m-%d %H:%M:%S UTC", &utc);
        u->step.due_s = due_s;
        return upgrade_next_is(u, STEP_TIMELOCK, "%s waits in the timelock until %s", what, when);
    }
    if (due_s == 0)
        return next_is_schedule(u, op, what);
    if (due_s == NODE_L1_EXECUTED)
        return upgrade_next_is(u, STEP_FAIL,
                               "%s was executed, and governance has undone it\nThe governor has to "
                               "schedule its calls anew",
                               what);
    if (op != NULL)
        node_l1_put_execute(&u->w, op);
    else
        node_l1_migration_put_execute(&u->w, &u->migration);
    const enum td_error err = check_approved(u, what);
    if (!upgrade_is_undecided(u, err))
        return err;
    snprintf(name, sizeof name, "execute %s", what);
    snprintf(text, sizeof text, "executing %s", what);
    return upgrade_next_is_call(u, &u->timelock.scheduler, name, text);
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
        return upgrade_next_is(
            u, STEP_FAIL,
            "this L1 has no CREATE2 deployer at %s\n"
            "Send the deterministic deployment proxy's keyless transaction there first",
            address);
    u->step.call = s->call;
    u->step.deploys = true;
    snprintf(u->step.name, sizeof u->step.name, "create %s", address);
    return upgrade_next_is(u, STEP_SEND, "deploying %s at %s", s->name, address);
}

bool upgrade_find_contracts(struct upgrading *u)
{
    const int code =
        u->contracts[0] == '\0' ? u->c->find_contracts(u->c->ctx, u->contracts) : NODE_EXIT_OK;
    u->in.contracts = u->contracts;
    if (code != NODE_EXIT_OK)
        (void)next_is_exit(u, code);
    return code == NODE_EXIT_OK;
}

static bool same_survey(const struct upgrade_survey *a, const struct upgrade_survey *b)
{
    return memcmp(&a->at, &b->at, sizeof a->at) == 0 &&
           memcmp(&a->delays, &b->delays, sizeof a->delays) == 0 && a->migrates == b->migrates &&
           a->unlisted == b->unlisted && a->old_code == b->old_code &&
           a->old_council == b->old_council && a->old_bridge == b->old_bridge &&
           a->old_chains == b->old_chains && a->old_factory == b->old_factory;
}

/* A step only if it fails. */
static void make_plan(struct upgrading *u)
{
    char text[NODE_L1_PLAN_TEXT_BYTES];
    if (u->plan.count > 0 && same_survey(&u->planned, &u->survey))
        return;
    node_l1_plan_free(&u->plan);
    u->planned = u->survey;
    if (!upgrade_find_contracts(u))
        return;
    if (upgrade_plan_rows(u, text) != TD_OK)
        (void)next_is_exit(u, node_cli_fail(u->c->cli, u->c->err, NODE_EXIT_CONFIG, "%s", text));
    else if (u->survey.migrates && u->file.count == 0)
        fputs("the genesis file is too large to publish: a rebuild from L1 will need a copy\n",
              u->progress);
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

/* Whether u->migration declares the chosen capacity of this chain; if none is chosen, any. */
static bool declares_capacity(const struct upgrading *u)
{
    const struct node_l1_operation *last = &u->migration.calls[u->migration.count - 1u];
    struct abi_chain_set_capacity_args is;
    return abi_chain_set_capacity_decode(&is, td_bytes_of(last->data, last->len)) &&
           td_addr_eq(&last->target, &u->c->genesis->contract) &&
           (!u->c->names_capacity || is.capacity == u->c->choices.capacity);
}

/* The table's calls, and those of the choices. */
static enum td_error make_operation(struct upgrading *u)
{
    const enum td_error err = upgrade_call_rows(u);
    return err == TD_OK ? upgrade_add_governance(u) : err;
}

static enum td_error refuse_capacity(struct upgrading *u, uint64_t declared)
{
    return upgrade_next_is(u, STEP_FAIL,
                           "the chain has declared a capacity of %" PRIu64
                           "\nChange it: tandem gov schedule set-capacity UNITS",
                           declared);
}

/* Of u->migration.  It uses up u->w. */
static void print_id(char out[TD_HASH_TEXT_BYTES], struct upgrading *u)
{
    node_l1_migration_put_execute(&u->w, &u->migration);
    const struct td_hash id = node_l1_operation_id(&u->w);
    td_hash_print(out, &id);
}

/* A step that fails if u->migration gives a role back.  Anybody can execute it after the delay. */
static enum td_error check_grants(struct upgrading *u)
{
    char account[TD_ADDR_TEXT_BYTES], text[TD_HASH_TEXT_BYTES];
    struct td_addr stale = {{0}};
    enum td_error err = TD_OK;
    for (uint32_t i = 0; i < u->migration.count && err == TD_OK && td_addr_is_zero(&stale); i++) {
        const struct node_l1_operation *call = &u->migration.calls[i];
        err = node_l1_read_stale_grant(&u->latest, &u->c->genesis->contract, &call->target,
                                       td_bytes_of(call->data, call->len), &stale);
    }
    if (td_addr_is_zero(&stale))
        return err;
    td_addr_print(account, &stale);
    print_id(text, u);
    return upgrade_next_is(u, STEP_FAIL,
                           "the pending upgrade gives %s a role that it no longer has\nCancel the "
                           "upgrade, and run this command again: tandem gov cancel %.18s",
                           account, text);
}

/* A step that fails if u->migration, which another run may have chosen, overrides --keep-rewards.
 */
static enum td_error check_rewards_kept(struct upgrading *u)
{
    char text[TD_HASH_TEXT_BYTES];
    bool switches = false;
    for (uint32_t i = 0; i < u->migration.count; i++) {
        const struct node_l1_operation *call = &u->migration.calls[i];
        struct abi_bridge_switch_rewards_args is;
        switches |= abi_bridge_switch_rewards_decode(&is, td_bytes_of(call->data, call->len)) &&
                    is.chain_id == u->c->genesis->chain_id;
    }
    if (!switches || !u->c->keeps_rewards)
        return TD_OK;
    print_id(text, u);
    return upgrade_next_is(u, STEP_FAIL,
                           "the pending upgrade switches this chain's rewards\nCancel the "
                           "upgrade, and run this command again: tandem gov cancel %.18s",
                           text);
}

/* The operation with new code, or one with other choices that was scheduled from block `since` on.
 * A capacity that is declared stays, whatever the genesis file says. */
static enum td_error next_of_migration(struct upgrading *u, uint64_t since)
{
    const struct node_genesis *g = u->c->genesis;
    const uint64_t capacity = u->c->choices.capacity;
    uint64_t due_s = 0, declared = 0;
    enum td_error err = node_l1_read_capacity(&u->latest, &g->contract, &declared);
    if (declared != 0 && u->c->names_capacity && declared != capacity)
        return refuse_capacity(u, declared);
    if (err == TD_OK)
        err = make_operation(u);
    if (!upgrade_is_undecided(u, err))
        return err;
    if (declared == 0 && capacity != 0)
        node_l1_operation_set_capacity(node_l1_migration_add(&u->migration), g, capacity);
    err = node_l1_migration_due(&u->migration, &u->latest, &u->timelock.scheduler, &due_s);
    const bool as_chosen = due_s != 0;
    if (err == TD_OK && due_s == 0)
        err =
            node_l1_migration_find(&u->migration, &due_s, &u->latest, &u->to, &u->timelock, since);
    const bool waits = due_s == 0 || due_s > u->latest.head.time;
    if (err == TD_OK && due_s > NODE_L1_EXECUTED)
        err = check_grants(u);
    if (upgrade_is_undecided(u, err))
        err = check_rewards_kept(u);
    if (upgrade_is_undecided(u, err) &&
        !waits) /* another operation may have come during the delay */
        err = upgrade_check_pending(u, PHASE_EXECUTION);
    if (!upgrade_is_undecided(u, err))
        return err;
    if (waits && !u->warned && declared == 0 && !declares_capacity(u) &&
        (u->c->names_capacity || !g->development))
        node_cli_warn(u->c->cli, u->c->err,
                      "the upgrade's operation does not declare %s\nSchedule it %s the upgrade: "
                      "tandem gov schedule set-capacity UNITS",
                      u->c->names_capacity ? "that capacity" : "this chain's capacity",
                      node_l1_has_scheduler(&u->timelock) && u->survey.old_council ? "after"
                                                                                   : "beside");
    if (!u->warned && !as_chosen && due_s != 0 && u->c->choices.proofs != NODE_L1_PROOFS_KEPT)
        node_cli_warn(u->c->cli, u->c->err,
                      "the upgrade was scheduled with other choices; if its kind of proof differs, "
                      "changing that takes a second delay");
    u->warned = true;
    return upgrade_next_of_operation(u, NULL, "the upgrade", due_s);
}

static enum td_error next_of_new_code(struct upgrading *u)
{
    uint64_t since = u->outdated.first_block;
    make_plan(u);
    if (u->step.kind == STEP_FAIL)
        return TD_OK;
    u->to = u->plan.at;
    enum td_error err = upgrade_check_pending(u, PHASE_PREPARATION);
    if (upgrade_is_undecided(u, err))
        err = upgrade_next_of_plan(u, &u->plan);
    if (u->survey.migrates)
        u->verifier = u->to.verifier;
    if (upgrade_is_undecided(u, err) && u->survey.migrates)
        err = upgrade_next_of_genesis_file(u, &since);
    if (upgrade_is_undecided(u, err) && u->survey.migrates)
        err = upgrade_choose_verifier(u);
    return upgrade_is_undecided(u, err) ? next_of_migration(u, since) : err;
}

/* A step, if a version is not listed or governance lacks something. */
static enum td_error next_of_rest(struct upgrading *u)
{
    const char *what = u->survey.unlisted != 0 ? "the new guest"
                       : td_addr_is_zero(&u->relisted[NODE_L1_PROVEN_VERSION].verifier)
                           ? "the change of governance"
                           : "the change of proofs";
    uint64_t due_s;
    u->to = u->survey.at;
    enum td_error err = upgrade_check_pending(u, PHASE_PREPARATION);
    if (upgrade_is_undecided(u, err))
        err = make_operation(u);
    if (!upgrade_is_undecided(u, err) || u->migration.count == 0)
        return err;
    err = node_l1_migration_due(&u->migration, &u->latest, &u->timelock.scheduler, &due_s);
    return err == TD_OK ? upgrade_next_of_operation(u, NULL, what, due_s) : err;
}

/* An attester executes batches with its own release's rules. */
static enum td_error warn_of_attesters(struct upgrading *u)
{
    struct td_addr factor;
    bool required;
    if (u->survey.unlisted == 0 || u->warned_of_attesters)
        return TD_OK;
    const enum td_error err =
        node_l1_tee_required(&u->latest, &u->council, &u->c->genesis->contract, &factor, &required);
    u->warned_of_attesters = err == TD_OK;
    if (required)
        node_cli_warn(u->c->cli, u->c->err,
                      "this chain has the TEE factor, and only this release's attester signs "
                      "batches of version %u\nHave its measurement admitted before you activate "
                      "that: see docs/operate/tee.md",
                      EXEC_VERSION_MAX);
    return err;
}

/* A step, if a row of the table applies or something was chosen that L1 lacks. */
static enum td_error next_of_table(struct upgrading *u)
{
    enum td_error err = upgrade_survey(u);
    if (upgrade_is_undecided(u, err))
        err = warn_of_attesters(u);
    if (!upgrade_is_undecided(u, err))
        return err;
    return upgrade_replaces_code(&u->survey) ? next_of_new_code(u) : next_of_rest(u);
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
        return refuse_capacity(u, declared);
    node_l1_operation_set_capacity(&op, u->c->genesis, u->c->choices.capacity);
    err = node_l1_read_due(&u->latest, &u->timelock.scheduler, &op, &due_s);
    return err == TD_OK ? upgrade_next_of_operation(u, &op, "the capacity", due_s) : err;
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
    err = upgrade_next_is_call(u, &bridge, "pay in", text);
    u->step.call.value = u->unbacked;
    return err;
}

enum td_error upgrade_check_verifier(const struct upgrading *u, const struct node_l1_program *entry,
                                     enum node_l1_verifier *out)
{
    const struct node_l1_keys keys = {entry->whitelist, entry->exec_key, u->c->keys->key_hash};
    return node_l1_check_entry(&u->latest, entry, &keys, out);
}

/* A step that fails, unless the version has a usable entry of a release, or is new and has none. */
static enum td_error check_listed(struct upgrading *u, uint32_t version,
                                  struct node_l1_program *entry)
{
    enum node_l1_verifier is;
    enum td_error err = node_l1_read_entry(&u->latest, &u->c->genesis->contract, version, entry);
    if (err != TD_OK || (version > NODE_L1_PROVEN_VERSION && td_addr_is_zero(&entry->verifier)))
        return err;
    /* An earlier version may pin any image of its guest, since the upgrade needs only its verifier.
     */
    err = version < EXEC_VERSION_MAX ? upgrade_check_verifier(u, entry, &is)
                                     : node_l1_check_entry(&u->latest, entry, u->c->keys, &is);
    if (err != TD_OK || is == NODE_L1_VERIFIER_USABLE)
        return err;
    if (is == NODE_L1_VERIFIER_FOREIGN)
        return upgrade_next_is(
            u, STEP_FAIL,
            "the verifier of version %" PRIu32 " has other keys than this program\nRun the "
            "build, with its tandem-guest.elf, whose `tandem prover keys` L1 pins",
            version);
    return upgrade_next_is(u, STEP_FAIL,
                           "the governor has ended version %" PRIu32
                           "'s verifier\nThe timelock has to add "
                           "another and name it in the version table: see docs/use/governance.md",
                           version);
}

static enum td_error next_with_council(struct upgrading *u)
{
    struct node_l1_program entry;
    enum td_error err = upgrade_next_of_succession(u);
    if (upgrade_is_undecided(u, err))
        err = check_listed(u, NODE_L1_PROVEN_VERSION, &entry);
    if (!upgrade_is_undecided(u, err))
        return err;
    u->verifier = entry.verifier;
    for (uint32_t version = NODE_L1_PROVEN_VERSION + 1u;
         version <= EXEC_VERSION_MAX && upgrade_is_undecided(u, err); version++)
        err = check_listed(u, version, &entry);
    if (upgrade_is_undecided(u, err))
        err = next_of_backing(u);
    if (upgrade_is_undecided(u, err))
        err = upgrade_next_of_proofs(u, &u->council);
    if (upgrade_is_undecided(u, err))
        err = next_of_table(u);
    if (upgrade_is_undecided(u, err))
        err = next_of_capacity(u);
    if (err == TD_OK && u->step.kind == STEP_TIMELOCK)
        return upgrade_next_meanwhile(u);
    return upgrade_is_undecided(u, err) ? upgrade_next_of_version_1(u) : err;
}

enum td_error upgrade_decide(struct upgrading *u)
{
    const struct node_genesis *g = u->c->genesis;
    struct abi_status status;
    struct td_hash there, domain;
    u->step = UPGRADE_UNDECIDED;
    memset(u->relisted, 0, sizeof u->relisted);
    td_writer_init(&u->w, u->calldata, sizeof u->calldata);
    enum td_error err = node_l1_read_status(&u->latest, &g->contract, &status);
    if (err == TD_E_NOTFOUND || (err == TD_OK && status.epochs == 0))
        return upgrade_next_is(u, STEP_FAIL,
                               "the chain is not on L1\n`tandem l1 deploy` puts it there");
    if (err == TD_OK)
        err = node_l1_view(&u->latest, &g->contract, abi_chain_verifier_hub(&u->hub));
    if (err == TD_OK)
        err = node_l1_timelock_read(&u->latest, &g->contract, &u->timelock);
    if (err == TD_OK)
        err = node_l1_read_first_domain(&u->latest, &g->contract, &there);
    if (err == TD_OK)
        err = node_l1_read_council(&u->latest, &g->contract, &u->council);
    if (err != TD_OK)
        return err;
    /* The file's balances are declared for good, so it must be this chain's. */
    td_eip712_domain_tandem(&domain, g->l1_chain_id, &g->contract, g->chain_id, &g->genesis_hash);
    if (!td_hash_eq(&there, &domain))
        return upgrade_next_is(
            u, STEP_FAIL,
            "the contract that the genesis file names serves another chain\nUse the "
            "file that the chain was started with");
    return td_addr_is_zero(&u->council) ? next_of_table(u) : next_with_council(u);
}
