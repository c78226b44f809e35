/* The part of an upgrade that changes between hash and pairing proofs.  Each listed entry gets a
 * new one with the same keys.  The old one stays usable, but is not listed again: the operation
 * would then have the id of an earlier one. */
#include <string.h>

#include "base/core/hex.h"
#include "cli/deploy/upgrade_internal.h"
#include "common/exit_codes.h"
#include "l1/calls/wrap.h"
#include "l1/deploy/pending.h"

static enum td_error fail(struct upgrading *u, int code, const char *text)
{
    u->step = (struct step){.kind = STEP_FAIL, .code = code};
    snprintf(u->step.text, sizeof u->step.text, "%s", text);
    return TD_OK;
}

/* A step, unless a verifier of wraps stands in front of *verifier, which then becomes that. */
static enum td_error next_of_wrap(struct upgrading *u, struct td_addr *verifier)
{
    char text[NODE_L1_PLAN_TEXT_BYTES];
    struct node_l1_addresses old = {.verifier = *verifier, .verifier_hub = u->hub};
    enum td_error err =
        node_l1_view(&u->latest, &u->c->genesis->contract, abi_chain_message_hub(&old.message_hub));
    if (err != TD_OK)
        return err;
    if (!upgrade_find_contracts(u))
        return TD_OK;
    node_l1_plan_free(&u->wrap_plan);
    if (node_l1_plan_wrap(&u->wrap_plan, &u->in, &old, text) != TD_OK)
        return fail(u, NODE_EXIT_CONFIG, text);
    *verifier = u->wrap_plan.at.verifier;
    return upgrade_next_of_plan(u, &u->wrap_plan);
}

static enum td_error next_of_version(struct upgrading *u, uint64_t version, bool strict)
{
    const struct node_l1_choices *chosen = &u->c->choices;
    struct node_l1_program entry;
    struct node_l1_wrap now;
    enum td_error err = node_l1_read_hub_entry(&u->latest, &u->hub, u->listed[version], &entry);
    if (err != TD_OK || u->listed[version] == 0 || !node_l1_program_usable(&entry))
        return err;
    err = node_l1_read_wrap(&u->latest, &entry.verifier, &now);
    const bool wraps =
        chosen->proofs == NODE_L1_PROOFS_KEPT ? now.present : chosen->proofs == NODE_L1_PAIRING;
    if (err == TD_OK && wraps && strict)
        return fail(u, NODE_EXIT_CONFIG, NODE_L1_STRICT_RULE);
    if (err != TD_OK || chosen->proofs == NODE_L1_PROOFS_KEPT ||
        (wraps ? now.present && memcmp(&now.key, u->in.wrap_key, sizeof now.key) == 0
               : !now.present))
        return err;
    entry.verifier = now.hash_verifier;
    if (wraps)
        err = next_of_wrap(u, &entry.verifier);
    u->relisted[version] = entry;
    if (version == NODE_L1_PROVEN_VERSION)
        u->verifier = entry.verifier;
    return err;
}

static enum td_error on_contrary_call(void *ctx,
                                      const struct abi_timelock_call_scheduled_event *call)
{
    struct upgrading *u = ctx;
    struct abi_verifier_hub_add_args add;
    struct abi_council_set_strict_args set;
    struct node_l1_wrap wrap = {0};
    char id[TD_HASH_TEXT_BYTES], text[TEXT_BYTES];
    const bool wraps = u->c->choices.proofs == NODE_L1_PAIRING;
    enum td_error err = TD_OK;
    if (!wraps && abi_verifier_hub_add_decode(&add, call->data))
        err = node_l1_read_wrap(&u->latest, &add.verifier, &wrap);
    if (err != TD_OK ||
        !(wraps ? abi_council_set_strict_decode(&set, call->data) && set.strict : wrap.present))
        return err;
    td_hash_print(id, &call->id);
    snprintf(text, sizeof text,
             "a pending operation brings %s, which contradicts this choice\nCancel it first: "
             "tandem gov cancel %.18s",
             wraps ? "stage 2" : "pairing proofs", id);
    return fail(u, NODE_EXIT_CONFIG, text);
}

static bool has_choice(const struct upgrading *u)
{
    return u->c->choices.proofs != NODE_L1_PROOFS_KEPT || u->c->choices.stage2;
}

/* Anybody can execute an operation, so one that contradicts the choice is a failing step. */
static void check_pending(struct upgrading *u)
{
    if (!has_choice(u) || u->checked_proofs)
        return;
    if (node_l1_each_pending(&u->latest, &u->c->genesis->contract, PENDING_PAGES, on_contrary_call,
                             u) != TD_OK)
        node_cli_warn(u->c->cli, u->c->err,
                      "not all pending operations were checked for another kind of proof");
    u->checked_proofs = u->step.kind != STEP_FAIL;
}

/* Whether the council is strict, or is chosen to be. */
static enum td_error read_strict(struct upgrading *u, const struct td_addr *council, bool *out)
{
    const enum td_error err = node_l1_view(&u->latest, council, abi_council_strict(out));
    *out = u->c->choices.stage2 || (err == TD_OK && *out);
    return err == TD_E_NOTFOUND ? TD_OK : err; /* a council without faults is never strict */
}

enum td_error upgrade_choose_verifier(struct upgrading *u)
{
    const struct td_addr *council = &u->to.council;
    struct node_l1_program entry;
    struct node_l1_wrap wrap;
    enum node_l1_verifier is = NODE_L1_VERIFIER_MISSING;
    uint64_t listed = 0;
    bool strict;
    enum td_error err = read_strict(u, council, &strict);
    if (err == TD_OK && u->c->choices.proofs == NODE_L1_PROOFS_KEPT)
        err = node_l1_view(&u->latest, council,
                           abi_council_entry_of(NODE_L1_PROVEN_VERSION, &listed));
    if (err == TD_OK)
        err = node_l1_read_hub_entry(&u->latest, &u->hub, listed, &entry);
    if (err == TD_OK && listed != 0)
        err = upgrade_check_verifier(u, &entry, &is);
    if (err == TD_OK && is == NODE_L1_VERIFIER_USABLE)
        u->verifier = entry.verifier;
    if (err == TD_OK)
        err = node_l1_read_wrap(&u->latest, &u->verifier, &wrap);
    if (err != TD_OK)
        return err;
    check_pending(u);
    return wrap.present && strict ? fail(u, NODE_EXIT_CONFIG, NODE_L1_STRICT_RULE) : TD_OK;
}

enum td_error upgrade_next_of_proofs(struct upgrading *u, const struct td_addr *council)
{
    bool strict;
    if (!has_choice(u))
        return TD_OK;
    check_pending(u);
    enum td_error err = read_strict(u, council, &strict);
    for (uint64_t v = 1; v <= EXEC_VERSION_MAX && err == TD_OK && u->step.kind == STEP_UNDECIDED;
         v++) {
        err = node_l1_view(&u->latest, council, abi_council_entry_of(v, &u->listed[v]));
        if (err == TD_OK && v >= NODE_L1_PROVEN_VERSION)
            err = next_of_version(u, v, strict);
    }
    return err;
}

/* Whether the operation lists an entry for the version already, or else adds this entry. */
static bool is_taken(const struct node_l1_migration *m, uint64_t version, uint64_t entry)
{
    for (const struct node_l1_operation *call = m->calls; call < m->calls + m->count; call++) {
        const struct td_bytes data = td_bytes_of(call->data, call->len);
        struct abi_council_set_version_args set;
        if (abi_council_set_version_decode(&set, data) &&
            (set.version == version || set.entry == entry))
            return true;
    }
    return false;
}

enum td_error upgrade_add_proofs(struct upgrading *u, const struct td_addr *council)
{
    struct node_l1_migration *m = &u->migration;
    for (uint64_t v = NODE_L1_PROVEN_VERSION; v <= EXEC_VERSION_MAX; v++) {
        const struct node_l1_program *next = &u->relisted[v];
        struct node_l1_program there;
        uint64_t entry = u->listed[v];
        if (td_addr_is_zero(&next->verifier) || is_taken(m, v, 0))
            continue;
        do {
            const enum td_error err = node_l1_read_hub_entry(&u->latest, &u->hub, ++entry, &there);
            if (err != TD_OK)
                return err;
        } while (!td_addr_is_zero(&there.verifier) || is_taken(m, 0, entry));
        node_l1_operation_add(node_l1_migration_add(m), &u->hub, entry, &next->verifier,
                              &next->whitelist, &next->exec_key);
        /* Version 1 may end meanwhile, and must not come back. */
        for (uint64_t same = v; same <= EXEC_VERSION_MAX; same++) {
            if (u->listed[same] == u->listed[v] && !is_taken(m, same, 0))
                node_l1_operation_set_version(node_l1_migration_add(m), council, same, entry);
        }
    }
    return TD_OK;
}
