/* What takes the contracts of releases 0.1 to 0.5 to this one's.  The rows that apply make
 * one plan and one operation, in this order, so every release arrives after one delay. */
#include <string.h>

#include "cli/deploy/legacy/table_internal.h"
#include "common/exit_codes.h"

/* ---- conditions */

static bool migrates(const struct upgrade_survey *s)
{
    return s->migrates;
}

static bool lacks_version(const struct upgrade_survey *s)
{
    return s->unlisted != 0;
}

static bool needs_council(const struct upgrade_survey *s)
{
    return s->migrates || s->old_council;
}

static bool has_old_council(const struct upgrade_survey *s)
{
    return s->old_council;
}

static bool has_old_bridge(const struct upgrade_survey *s)
{
    return s->old_bridge;
}

static bool needs_rewards(const struct upgrade_survey *s)
{
    return s->old_bridge || s->old_factory;
}

static bool needs_chain_code(const struct upgrade_survey *s)
{
    return s->migrates || s->old_council || s->old_chains;
}

static bool needs_factory(const struct upgrade_survey *s)
{
    return s->migrates || s->old_factory;
}

/* ---- contracts */

static void create_council(struct plan_maker *m)
{
    plan_add_council(m, 0);
    plan_add_scheduler(m, &(struct td_addr){{0}});
}

static void create_chain_code(struct plan_maker *m)
{
    plan_add_libraries(m, 0, NODE_L1_LIBRARIES);
    plan_add_chain_code(m);
}

/* The registry that it clones serves no chain itself. */
static void create_factory(struct plan_maker *m)
{
    plan_begin_contract(m, "Registry", "Registry");
    abi_registry_constructor(&m->w, (struct abi_registry_config){.stake_unit = td_wei_of_u64(1),
                                                                 .validators_max = 1,
                                                                 .refill_time = 1});
    m->p->at.registry_code = plan_end_creation(m, "registries' code", false, PLAN_STANDS_ALONE);
    plan_add_factory(m);
}

/* ---- calls */

/* In the chain's present table, which a new council then copies. */
static enum td_error call_listing(struct upgrading *u)
{
    struct node_l1_program there;
    uint64_t entry = NODE_L1_PROVEN_VERSION;
    enum td_error err;
    do
        err = node_l1_read_hub_entry(&u->latest, &u->hub, ++entry, &there);
    while (err == TD_OK && !td_addr_is_zero(&there.verifier));
    node_l1_operation_add(node_l1_migration_add(&u->migration), &u->hub, entry, &u->verifier,
                          &u->c->keys->whitelist, &u->c->keys->program);
    for (uint32_t version = 0; version <= EXEC_VERSION_MAX; version++)
        if ((u->survey.unlisted >> version & 1u) != 0)
            node_l1_operation_set_version(node_l1_migration_add(&u->migration), &u->council,
                                          version, entry);
    return err;
}

static void call_with(struct upgrading *u, const struct td_addr *target,
                      void (*put)(struct td_writer *w, struct td_addr argument),
                      const struct td_addr *argument)
{
    struct td_writer w;
    node_l1_migration_begin(&w, &u->migration, target);
    put(&w, *argument);
    node_l1_migration_end(&w, &u->migration);
}

/* The council is in office already if another chain's upgrade has brought it. */
static enum td_error call_companions(struct upgrading *u)
{
    struct td_addr scheduler;
    const enum td_error err =
        node_l1_view(&u->latest, &u->to.council, abi_council_scheduler(&scheduler));
    if (err != TD_OK || (u->survey.migrates && !td_addr_is_zero(&scheduler)))
        return err;
    call_with(u, &u->to.council, abi_council_set_scheduler, &u->to.scheduler);
    call_with(u, &u->to.council, abi_council_set_tee_factor, &u->to.tee_factor);
    return TD_OK;
}

static enum td_error call_bridge(struct upgrading *u)
{
    node_l1_migration_add_code(&u->migration, &u->to.bridge, &u->to.bridge_code,
                               td_bytes_of(NULL, 0));
    return TD_OK;
}

/* Only together with the bridge's code.  So a chain that was left out, on purpose or because the
 * upgrade came from another's home, is switched by no later run. */
static enum td_error call_rewards(struct upgrading *u)
{
    struct td_writer w;
    if (!u->survey.old_rewards || u->c->keeps_rewards)
        return TD_OK;
    node_l1_migration_begin(&w, &u->migration, &u->to.bridge);
    abi_bridge_switch_rewards(&w, u->c->genesis->chain_id, u->to.rewards);
    node_l1_migration_end(&w, &u->migration);
    return TD_OK;
}

static enum td_error call_chains(struct upgrading *u)
{
    for (uint32_t i = 0; i < u->outdated.count; i++) {
        const struct node_l1_proxy *p = &u->outdated.items[i];
        if (p->beacon)
            call_with(u, &p->address, abi_factory_upgrade_to, &u->to.chain_code);
        else if (p->kind == NODE_L1_CHAIN)
            node_l1_migration_add_code(&u->migration, &p->address, &u->to.chain_code,
                                       td_bytes_of(NULL, 0));
    }
    return TD_OK;
}

/* Another chain's upgrade may have given the message hub away. */
static enum td_error call_factory(struct upgrading *u)
{
    struct td_addr owner;
    const enum td_error err =
        node_l1_view(&u->latest, &u->to.message_hub, abi_message_hub_owner(&owner));
    if (err == TD_OK && u->survey.old_factory)
        call_with(u, &owner, abi_factory_release_hub, &u->to.factory);
    else if (err == TD_OK && td_addr_eq(&owner, &u->to.timelock))
        call_with(u, &u->to.message_hub, abi_message_hub_transfer_ownership, &u->to.factory);
    return err;
}

/* ---- the table */

static const struct row {
    bool (*applies)(const struct upgrade_survey *s);
    void (*create)(struct plan_maker *m);       /* may be NULL */
    enum td_error (*call)(struct upgrading *u); /* likewise */
} ROWS[] = {
    /* the verifier */
    {migrates, plan_add_verifier, first_release_call_verifier},
    {lacks_version, NULL, call_listing},
    /* the council, with its scheduler and the TEE factor, which names it */
    {migrates, plan_add_genesis_files, first_release_call_council},
    {has_old_council, NULL, succession_call_council},
    {needs_council, create_council, NULL},
    {needs_council, plan_add_tee_factor, call_companions},
    /* the bridge */
    {migrates, first_release_create_bridge, first_release_call_bridge},
    {has_old_bridge, plan_add_bridge_code, call_bridge},
    {needs_rewards, plan_add_rewards, NULL},
    {has_old_bridge, NULL, call_rewards},
    /* the chains */
    {needs_chain_code, create_chain_code, call_chains},
    {migrates, first_release_create_registry, first_release_call_chain},
    /* the factory; the first one stays the beacon */
    {needs_factory, create_factory, call_factory},
};
#define ROWS_END (ROWS + sizeof ROWS / sizeof ROWS[0])

enum td_error upgrade_plan_rows(struct upgrading *u, char text[NODE_L1_PLAN_TEXT_BYTES])
{
    const struct upgrade_survey *s = &u->survey;
    struct plan_maker m;
    plan_start(&m, &u->plan, &u->in, text);
    plan_require_own_contracts(&m);
    m.by_deployer = true;
    u->plan.at = s->at;
    if (!s->migrates) {
        m.delays.overdue = s->delays.overdue;
        m.delays.escape_finality = s->delays.escape_finality;
        m.delays.halt = s->delays.halt;
    }
    for (const struct row *row = ROWS; row < ROWS_END; row++)
        if (row->create != NULL && row->applies(s))
            row->create(&m);
    return plan_finish(&m);
}

enum td_error upgrade_call_rows(struct upgrading *u)
{
    enum td_error err = TD_OK;
    u->migration.count = 0;
    for (const struct row *row = ROWS; row < ROWS_END && err == TD_OK; row++)
        if (row->call != NULL && row->applies(&u->survey))
            err = row->call(u);
    return err;
}

/* ---- what L1 has */

/* A step only if it fails. */
static enum td_error read_outdated(struct upgrading *u)
{
    const struct td_addr *chain = &u->c->genesis->contract;
    char text[NODE_L1_ARTIFACT_TEXT_BYTES];
    enum td_error err = node_l1_read_outdated(&u->latest, NULL, chain, &u->outdated, text);
    if (text[0] != '\0' && upgrade_find_contracts(u))
        err = node_l1_read_outdated(&u->latest, u->contracts, chain, &u->outdated, text);
    if (u->step.kind == STEP_FAIL)
        return TD_OK;
    if (text[0] != '\0') {
        u->step.code = NODE_EXIT_CONFIG;
        return upgrade_next_is(u, STEP_FAIL, "%s\nInstall Tandem again", text);
    }
    return err != TD_E_RANGE
               ? err
               : upgrade_next_is(
                     u, STEP_FAIL,
                     "more than %u proxies run the code of an earlier release, too many "
                     "for one operation",
                     NODE_L1_OUTDATED_MAX);
}

static enum td_error survey_council(struct upgrading *u)
{
    struct upgrade_survey *s = &u->survey;
    bool current;
    enum td_error err = node_l1_is_current_council(&u->latest, &s->at.council, &current);
    if (err != TD_OK || current)
        return err;
    if (!s->old_bridge)
        return upgrade_next_is(
            u, STEP_FAIL,
            "the bridge runs code of no release, or has another owner, and would "
            "stay with the old council\n`tandem l1 verify` says which");
    s->old_council = true;
    s->at.previous_council = s->at.council;
    err =
        node_l1_view(&u->latest, &s->at.council, abi_council_scheduler(&s->at.previous_scheduler));
    return err == TD_E_NOTFOUND ? TD_OK : err; /* release 0.2's has none */
}

static enum td_error is_old_rewards(const struct upgrading *u, const struct td_addr *rewards,
                                    bool *out)
{
    struct td_addr pools;
    const enum td_error err = node_l1_view(&u->latest, rewards, abi_rewards_pools(&pools));
    *out = err == TD_E_NOTFOUND;
    return *out ? TD_OK : err;
}

/* If the timelock has taken the message hub back, no factory gets it. */
static enum td_error survey_factory(struct upgrading *u)
{
    struct upgrade_survey *s = &u->survey;
    struct td_addr owner;
    enum td_error err = node_l1_view(&u->latest, &s->at.message_hub, abi_message_hub_owner(&owner));
    if (err != TD_OK)
        return err;
    err = node_l1_view(&u->latest, &owner, abi_factory_rewards(&s->at.rewards));
    if (err == TD_OK) {
        s->at.previous_factory = owner;
        err = is_old_rewards(u, &s->at.rewards, &s->old_factory);
    }
    if (err == TD_OK) /* the same from every chain's home */
        err = node_l1_view(&u->latest, &owner, abi_factory_implementation(&s->at.chain_code));
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

static enum td_error survey_old_code(struct upgrading *u)
{
    struct upgrade_survey *s = &u->survey;
    struct node_l1_addresses *at = &s->at;
    const struct {
        const struct td_addr *contract;
        struct l1_view view;
    } questions[] = {{&at->chain, abi_chain_bridge(&at->bridge)},
                     {&at->chain, abi_chain_delays(&s->delays)},
                     {&at->bridge, abi_bridge_l2_code(&at->l2_code)},
                     {&at->bridge, abi_bridge_council(&at->council)},
                     {&at->council, abi_council_genesis_files(&at->genesis_files)}};
    enum td_error err = TD_OK;
    s->old_code = true;
    for (uint32_t i = 0; i < u->outdated.count; i++) {
        s->old_bridge |= u->outdated.items[i].kind == NODE_L1_BRIDGE;
        s->old_chains |= u->outdated.items[i].kind == NODE_L1_CHAIN;
    }
    for (size_t i = 0; i < sizeof questions / sizeof questions[0] && err == TD_OK; i++)
        err = node_l1_view(&u->latest, questions[i].contract, questions[i].view);
    if (err == TD_OK)
        err = survey_council(u);
    return err == TD_OK ? survey_factory(u) : err;
}

enum td_error upgrade_survey(struct upgrading *u)
{
    struct upgrade_survey *s = &u->survey;
    memset(s, 0, sizeof *s);
    s->at.timelock = u->timelock.address;
    s->at.verifier_hub = u->hub;
    s->at.chain = u->c->genesis->contract;
    s->at.council = u->council;
    enum td_error err =
        node_l1_view(&u->latest, &s->at.chain, abi_chain_message_hub(&s->at.message_hub));
    if (err != TD_OK || td_addr_is_zero(&u->council))
        return err == TD_OK ? first_release_survey(u) : err;
    for (uint32_t version = NODE_L1_PROVEN_VERSION + 1u;
         version <= EXEC_VERSION_MAX && err == TD_OK; version++) {
        struct node_l1_program entry;
        err = node_l1_read_entry(&u->latest, &s->at.chain, version, &entry);
        if (err == TD_OK && td_addr_is_zero(&entry.verifier))
            s->unlisted |= UINT32_C(1) << version;
    }
    struct td_addr rewards;
    if (err == TD_OK)
        err = node_l1_view(&u->latest, &s->at.chain, abi_chain_rewards(&rewards));
    if (err == TD_OK)
        err = is_old_rewards(u, &rewards, &s->old_rewards);
    if (err == TD_OK)
        err = read_outdated(u);
    return upgrade_is_undecided(u, err) && u->outdated.count > 0 ? survey_old_code(u) : err;
}
