/* The last part of an upgrade, while L1 takes the protocol version of release 0.1. */
#include <inttypes.h>
#include <string.h>

#include "base/core/hex.h"
#include "cli/deploy/upgrade_internal.h"
#include "l1/format/when.h"

#define OLD_VERSION 1u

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
        return upgrade_next_is(
            u, STEP_CHAINS,
            "the chain at %s shares the hub and has not settled a batch of version "
            "2\nAnybody can end version 1 from %s",
            address, from);
    enum td_error err = node_l1_read_status(&u->latest, behind, &status);
    if (err != TD_OK)
        return err;
    u->step.height = status.last_block + 1u;
    return upgrade_next_is(
        u, STEP_ACTIVATE,
        "L1 takes version 2.  When every node runs this release, restart each validator "
        "with this setting, or a later height:\n\n"
        "    [upgrade]\n    version = 2\n    height = %" PRIu64 "\n\n"
        "Anybody can end version 1 from %s.\n"
        "Once a batch of version 2 is settled, run this command again to end it.",
        u->step.height, from);
}

/* An entry that also proves version 2 must stay, so then version 1 leaves the table. */
static enum td_error read_ending(struct upgrading *u, struct node_l1_operation *op)
{
    uint64_t entries[NODE_L1_PROVEN_VERSION + 1u] = {0};
    enum td_error err = TD_OK;
    for (uint64_t v = OLD_VERSION; v <= NODE_L1_PROVEN_VERSION && err == TD_OK; v++)
        err = node_l1_view(&u->latest, &u->council, abi_council_entry_of(v, &entries[v]));
    if (err == TD_OK && entries[OLD_VERSION] == entries[NODE_L1_PROVEN_VERSION])
        node_l1_operation_set_version(op, &u->council, OLD_VERSION, 0);
    else
        node_l1_operation_disable(op, &u->hub, entries[OLD_VERSION]);
    return err;
}

/* The end is scheduled at once, so that no quorum can keep version 1 and withhold its data.  But
 * dropped batches have to be committed again, so this command executes it only when no chain can
 * need that. */
enum td_error upgrade_next_of_version_1(struct upgrading *u)
{
    const struct td_addr *chain = &u->c->genesis->contract;
    struct node_l1_at final = {.rpc = u->c->rpc};
    struct node_l1_program old, settled = {.disabled = false};
    struct node_l1_operation op;
    struct td_addr behind = {{0}};
    uint64_t due_s;
    enum td_error err = node_l1_read_entry(&u->latest, chain, OLD_VERSION, &old);
    if (err == TD_OK && (old.disabled || td_addr_is_zero(&old.verifier)))
        return upgrade_next_is(
            u, STEP_DONE,
            "nothing to do: L1 takes version 2 and no older one, and versions 3 and 4");
    if (err == TD_OK)
        err = l1_rpc_head(final.rpc, node_l1_final(&u->c->cli->config), &final.head);
    if (err == TD_OK)
        err = node_l1_read_entry(&final, chain, NODE_L1_PROVEN_VERSION, &settled);
    if (err == TD_E_NOTFOUND || (err == TD_OK && td_addr_is_zero(&settled.verifier)))
        return upgrade_next_is(u, STEP_FINALITY,
                               "the contracts are upgraded, in a block that is not finalized yet");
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
        err = upgrade_next_of_operation(u, &op, "the end of version 1", due_s);
    if (err != TD_OK || u->raised || u->step.kind == STEP_SEND || u->step.kind == STEP_FAIL)
        return err;
    return next_is_activation(u, &behind, due_s);
}

enum td_error upgrade_next_meanwhile(struct upgrading *u)
{
    const struct step waiting = u->step;
    struct node_l1_operation ending;
    enum td_error err = read_ending(u, &ending);
    /* The upgrade would cancel it with the old scheduler's operations, or leave it the old table.
     */
    if (err != TD_OK || (u->survey.old_council && (node_l1_has_scheduler(&u->timelock) ||
                                                   td_addr_eq(&ending.target, &u->council))))
        return err;
    u->step = UPGRADE_UNDECIDED;
    err = upgrade_next_of_version_1(u);
    if (u->step.kind == STEP_DONE)
        u->step = waiting;
    else
        memcpy(u->step.meanwhile, waiting.text, sizeof waiting.text);
    return err;
}
