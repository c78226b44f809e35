/* What only a chain of release 0.1 needs: it has no council, bridge or factory, its genesis file is
 * not on L1, and its stake lies in a registry that cannot be replaced. */
#include <inttypes.h>
#include <string.h>

#include "cli/deploy/legacy/table_internal.h"

#define OLD_VERSION 1u

enum td_error first_release_survey(struct upgrading *u)
{
    struct node_l1_addresses *at = &u->survey.at;
    u->survey.migrates = true;
    u->outdated.count = 0;
    const enum td_error err =
        node_l1_view(&u->latest, &at->chain, abi_chain_registry(&at->previous_registry));
    return err == TD_OK ? node_l1_view(&u->latest, &at->previous_registry,
                                       abi_registry_stake_unit(&u->in.stake_unit))
                        : err;
}

/* ---- contracts */

void first_release_create_bridge(struct plan_maker *m)
{
    plan_add_l2_code(m);
    plan_add_bridge_code(m);
    plan_add_bridge(m);
    plan_add_rewards(m);
    plan_add_test_token(m);
}

/* Only release 0.2's can carry the old stake. */
void first_release_create_registry(struct plan_maker *m)
{
    if (m->err == TD_OK)
        m->err = node_l1_release_load(m->artifact, m->in->contracts, NODE_L1_RELEASE_0_2,
                                      "Registry", "Registry", NODE_L1_CREATION_CODE, m->text);
    plan_begin_artifact(m);
    plan_end_registry(m);
}

enum td_error upgrade_next_of_genesis_file(struct upgrading *u, uint64_t *since)
{
    const struct node_l1_addresses *at = &u->to;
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
        return upgrade_next_is_call(u, &at->genesis_files, name, text);
    }
    if (err == TD_OK && !listed)
        err = node_l1_read_listed(&u->latest, &at->genesis_files, &u->file, &at->chain, &listed);
    if (err != TD_OK || listed)
        return err;
    node_l1_put_listing(&u->w, &u->file, &at->chain);
    return upgrade_next_is_call(u, &at->genesis_files, "list the genesis",
                                "listing the genesis file");
}

enum td_error upgrade_check_same_bridge(struct upgrading *u, const struct td_addr *owner)
{
    struct td_addr bridge = u->to.bridge;
    const enum td_error err = td_addr_eq(owner, &u->timelock.address)
                                  ? TD_OK
                                  : node_l1_view(&u->latest, owner, abi_factory_bridge(&bridge));
    if (err == TD_OK && !td_addr_eq(&bridge, &u->to.bridge))
        return upgrade_next_is(
            u, STEP_FAIL,
            "an earlier upgrade gives this deployment a bridge, and this chain would get "
            "another\nUpgrade it with the same release first");
    return err == TD_E_NOTFOUND ? TD_OK : err;
}

/* ---- calls */

static bool is_ours(const struct upgrading *u, const struct node_l1_program *entry)
{
    return !entry->disabled && td_addr_eq(&entry->verifier, &u->verifier) &&
           memcmp(&entry->whitelist, &u->in.list, sizeof u->in.list) == 0 &&
           memcmp(&entry->exec_key, &u->in.blocks, sizeof u->in.blocks) == 0;
}

/* The verifier goes into the hub's first free entry from 2 on, unless one before it is that
 * verifier already. */
enum td_error first_release_call_verifier(struct upgrading *u)
{
    struct node_l1_migration *m = &u->migration;
    struct node_l1_program there;
    uint64_t entry = OLD_VERSION;
    enum td_error err;
    do
        err = node_l1_read_hub_entry(&u->latest, &u->hub, ++entry, &there);
    while (err == TD_OK && !td_addr_is_zero(&there.verifier) && !is_ours(u, &there));
    if (err != TD_OK)
        return err;
    if (td_addr_is_zero(&there.verifier))
        node_l1_operation_add(node_l1_migration_add(m), &u->hub, entry, &u->verifier, &u->in.list,
                              &u->in.blocks);
    node_l1_operation_set_version(node_l1_migration_add(m), &u->to.council, OLD_VERSION,
                                  OLD_VERSION);
    for (uint64_t version = NODE_L1_PROVEN_VERSION; version <= EXEC_VERSION_MAX && err == TD_OK;
         version++) {
        uint64_t listed = 0;
        err = node_l1_view(&u->latest, &u->to.council, abi_council_entry_of(version, &listed));
        if (err == TD_OK)
            err = node_l1_read_hub_entry(&u->latest, &u->hub, listed, &there);
        /* A chain that release 0.4 has upgraded shares the council, and may still need its guest.
         */
        if (listed == 0 || there.disabled || td_p2_digest_eq(&there.exec_key, &u->in.blocks))
            node_l1_operation_set_version(node_l1_migration_add(m), &u->to.council, version, entry);
    }
    return err;
}

enum td_error first_release_call_council(struct upgrading *u)
{
    if (u->in.choices.council.count > 0)
        node_l1_migration_add_members(&u->migration, &u->to.council, &u->in.choices.council);
    return TD_OK;
}

enum td_error first_release_call_bridge(struct upgrading *u)
{
    struct td_writer w;
    node_l1_migration_begin(&w, &u->migration, &u->to.bridge);
    node_l1_put_declare(&w, u->c->genesis, &u->to.rewards);
    node_l1_migration_end(&w, &u->migration);
    return TD_OK;
}

/* `migrate` moves the chain's ether to the bridge, and switches to the new registry. */
enum td_error first_release_call_chain(struct upgrading *u)
{
    uint8_t migrate[L1_ABI_SELECTOR + 2u * L1_ABI_WORD];
    struct td_writer w;
    td_writer_init(&w, migrate, sizeof migrate);
    abi_chain_migrate(&w, u->to.registry, u->in.choices.inbox_rate);
    node_l1_migration_add_code(&u->migration, &u->to.chain, &u->to.chain_code,
                               td_bytes_of(migrate, w.len));
    return TD_OK;
}
