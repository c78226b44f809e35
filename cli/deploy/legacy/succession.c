/* The replacement of the council of release 0.2 or 0.3 by one at another address
 * (docs/operate/upgrade.md).  upgrade_pending.c keeps other operations from calling the old one. */
#include <inttypes.h>

#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "cli/deploy/legacy/table_internal.h"
#include "l1/deploy/pending.h"

/* Hashes of a text, so that nobody has their keys. */
static void make_keyless(struct node_l1_council *out)
{
    char text[] = "TandemReplacedCouncil";
    for (out->count = 0; out->count < NODE_L1_COUNCIL_MEMBERS; out->count++) {
        struct td_hash hash;
        text[sizeof text - 1u] = (char)out->count;
        td_keccak256(&hash, text, sizeof text);
        out->members[out->count] = l1_abi_addr_of_word(&hash);
    }
}

/* The old members lose their seats, since Rewards still obeys their freezes.  But under a council
 * without members, release 0.3's scheduler waives all approvals, and an operation that the members
 * have refused could run before it is cancelled. */
enum td_error succession_call_council(struct upgrading *u)
{
    struct node_l1_council left = {.count = 0};
    struct td_writer w;
    node_l1_migration_begin(&w, &u->migration, &u->to.council);
    abi_council_take_over(&w);
    node_l1_migration_end(&w, &u->migration);
    if (!td_addr_is_zero(&u->to.previous_scheduler))
        make_keyless(&left);
    node_l1_migration_add_members(&u->migration, &u->to.previous_council, &left);
    return TD_OK;
}

/* ---- afterwards.  A visitor that has found a step ends its search with TD_E_EXISTS. */

static enum td_error on_operation(void *ctx, const struct abi_timelock_call_scheduled_event *call)
{
    struct upgrading *u = ctx;
    char id[TD_HASH_TEXT_BYTES], name[sizeof u->step.name], text[TEXT_BYTES];
    struct node_l1_scheduled is;
    const enum td_error err = node_l1_read_scheduled(&u->latest, &u->timelock, &call->id, &is);
    if (err != TD_OK || td_hash_is_zero(&is.previous_id))
        return err;
    td_hash_print(id, &is.previous_id);
    snprintf(name, sizeof name, "cancel %.34s", id);
    snprintf(text, sizeof text, "cancelling the old scheduler's operation %s", id);
    abi_scheduler_cancel_previous(&u->w, is.previous_id);
    (void)upgrade_next_is_call(u, &u->timelock.scheduler, name, text);
    return TD_E_EXISTS;
}

struct freezes {
    struct upgrading *u;
    struct td_addr message_hub;
};

static enum td_error on_chain(void *ctx, const struct td_addr *chain)
{
    const struct freezes *f = ctx;
    struct upgrading *u = f->u;
    char name[sizeof u->step.name], text[TEXT_BYTES];
    struct abi_status status;
    struct td_addr enrolled;
    uint64_t id;
    uint8_t noted;
    enum td_error err = node_l1_read_status(&u->latest, chain, &status);
    if (err == TD_OK && !status.frozen)
        return TD_OK;
    if (err == TD_OK)
        err = node_l1_view(&u->latest, &u->council, abi_council_freeze_of(*chain, &noted));
    if (err == TD_OK)
        err = node_l1_view(&u->latest, chain, abi_chain_chain_id(&id));
    if (err == TD_OK)
        err = node_l1_view(&u->latest, &f->message_hub, abi_message_hub_chains(id, &enrolled));
    if (err != TD_OK || noted != 0 || !td_addr_eq(&enrolled, chain))
        return err == TD_E_NOTFOUND ? TD_OK : err; /* a contract of another kind */
    snprintf(name, sizeof name, "note freeze %" PRIu64, id);
    snprintf(text, sizeof text, "telling the new council that chain %" PRIu64 " is frozen", id);
    abi_council_note_freeze(&u->w, id);
    (void)upgrade_next_is_call(u, &u->council, name, text);
    return TD_E_EXISTS;
}

static enum td_error find_leftover(struct upgrading *u)
{
    const struct td_addr *chain = &u->c->genesis->contract;
    struct freezes f = {.u = u};
    uint64_t first_block;
    enum td_error err = node_l1_each_pending(&u->latest, chain, 0, on_operation, u);
    if (err == TD_OK)
        err = node_l1_view(&u->latest, chain, abi_chain_message_hub(&f.message_hub));
    if (err == TD_OK) /* it needs no events */
        err = on_chain(&f, chain);
    return err == TD_OK ? node_l1_each_chain(&u->latest, &f.message_hub, on_chain, &f, &first_block)
                        : err;
}

enum td_error upgrade_next_of_succession(struct upgrading *u)
{
    struct td_addr previous = {{0}};
    bool current;
    enum td_error err = node_l1_is_current_council(&u->latest, &u->council, &current);
    if (err == TD_OK && current)
        err = node_l1_view(&u->latest, &u->council, abi_council_previous(&previous));
    if (err != TD_OK)
        return err;
    u->succeeded = u->succeeded && current; /* a reorg may undo the upgrade */
    if (u->succeeded || td_addr_is_zero(&previous))
        return TD_OK;
    err = find_leftover(u);
    if (u->step.kind == STEP_SEND)
        return TD_OK;
    if (upgrade_lacks_events(u, err))
        node_cli_warn(u->c->cli, u->c->err,
                      "old operations and frozen chains were not all found\nRun this again with an "
                      "endpoint that has events back to the deployment");
    else if (err != TD_OK)
        return err;
    u->succeeded = true;
    return TD_OK;
}
