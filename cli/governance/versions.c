/* No operation may end a protocol version from 2 on.  An escape cannot raise the version, so a
 * chain that has it and loses its validators would lose its funds. */
#include <inttypes.h>

#include "cli/governance/governance_internal.h"
#include "l1/deploy/pending.h"

/* One version's entry, as calls change it. */
struct listing {
    struct td_addr hub, council;
    uint64_t version, entry;
    bool exists, disabled;
    struct td_hash *after; /* the pending operation on which that depends */
};

static enum td_error see_table(void *ctx, const struct abi_timelock_call_scheduled_event *call)
{
    struct listing *l = ctx;
    struct abi_council_set_version_args set;
    if (td_addr_eq(&call->target, &l->council) &&
        abi_council_set_version_decode(&set, call->data) && set.version == l->version) {
        l->entry = set.entry;
        *l->after = call->id;
    }
    return TD_OK;
}

static enum td_error see_hub(void *ctx, const struct abi_timelock_call_scheduled_event *call)
{
    struct listing *l = ctx;
    struct abi_verifier_hub_add_args add;
    struct abi_verifier_hub_disable_args disable;
    if (!td_addr_eq(&call->target, &l->hub))
        return TD_OK;
    if (!l->exists && abi_verifier_hub_add_decode(&add, call->data) && add.version == l->entry) {
        l->exists = true;
        *l->after = call->id;
    }
    l->disabled |=
        abi_verifier_hub_disable_decode(&disable, call->data) && disable.version == l->entry;
    return TD_OK;
}

/* Pending operations count, since a replacement may be scheduled in several steps. */
static void apply_pending(struct l1_session *s, const struct node_l1_at *at,
                          node_l1_call_visitor see, struct listing *l)
{
    if (node_l1_each_pending(at, &s->chain, 0, see, l) != TD_OK)
        node_cli_warn(s->cli, s->err, "not all pending operations were read: %s",
                      l1_rpc_why(s->l1));
}

/* *ends: the version is listed, and has no usable entry after the pending operations and `call`. */
static enum td_error check_version(struct l1_session *s, const struct node_l1_at *at,
                                   const struct l1_call *call, struct listing l, bool *ends)
{
    struct abi_council_set_version_args set;
    struct abi_verifier_hub_disable_args disable;
    struct node_l1_program there = {.disabled = false};
    enum td_error err = node_l1_view(at, &l.council, abi_council_entry_of(l.version, &l.entry));
    if (err != TD_OK || l.entry == 0)
        return err;
    if (abi_verifier_hub_disable_decode(&disable, call->data)) {
        struct td_hash unrelated;
        l.after = disable.version == l.entry ? l.after : &unrelated;
        apply_pending(s, at, see_table, &l);
        *ends = disable.version == l.entry;
        return TD_OK;
    }
    if (!abi_council_set_version_decode(&set, call->data) || set.version != l.version)
        return TD_OK;
    l.entry = set.entry;
    err = node_l1_read_hub_entry(at, &l.hub, l.entry, &there);
    l.exists = !td_addr_is_zero(&there.verifier);
    l.disabled = there.disabled;
    apply_pending(s, at, see_hub, &l);
    *ends = l.entry == 0 || !l.exists || l.disabled;
    return err;
}

bool gov_keeps_versions(struct l1_session *s, const struct l1_call *call, struct td_hash *after)
{
    const bool lists = l1_abi_is_call(&ABI_COUNCIL_SET_VERSION, call->data);
    struct listing l = {.version = 1, .after = after};
    struct node_l1_at at;
    bool ends = false;
    if (!lists && !l1_abi_is_call(&ABI_VERIFIER_HUB_DISABLE, call->data))
        return true;
    if (!gov_head(s, &at) || !gov_call(s, &s->chain, abi_chain_verifier_hub(&l.hub)))
        return false;
    enum td_error err = node_l1_read_council(&at, &s->chain, &l.council);
    if (err == TD_OK &&
        (td_addr_is_zero(&l.council) || !td_addr_eq(&call->to, lists ? &l.council : &l.hub)))
        return true;
    while (err == TD_OK && !ends && ++l.version <= BFT_VERSION_MAX)
        err = check_version(s, &at, call, l, &ends);
    if (err != TD_OK)
        return session_fail(s, NODE_EXIT_UNAVAILABLE,
                            "cannot check that every protocol version keeps a verifier: %s",
                            l1_rpc_why(s->l1));
    return !ends || session_fail(s, NODE_EXIT_CHECK_FAILED,
                                 "protocol version %" PRIu64
                                 " would have no verifier, and its chains no escape\nSchedule a "
                                 "new entry and its listing first, or use `tandem gov repair`",
                                 l.version);
}
