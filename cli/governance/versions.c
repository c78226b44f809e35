/* No operation may end a protocol version from 2 on.  An escape cannot raise the version, so a
 * chain that has it and loses its validators would lose its funds. */
#include <inttypes.h>

#include "cli/governance/governance_internal.h"
#include "l1/deploy/pending.h"

/* A version, the entry that a call lists or disables, and what pending operations do to them. */
struct listing {
    struct td_addr hub, council;
    uint64_t version, entry;
    bool exists, disabled;
    bool named;           /* one lists the entry for the version */
    struct td_hash after; /* one that adds the entry, or lists another; zero: none */
};

static enum td_error on_table(void *ctx, const struct abi_timelock_call_scheduled_event *call)
{
    struct listing *l = ctx;
    struct abi_council_set_version_args set;
    if (td_addr_eq(&call->target, &l->council) &&
        abi_council_set_version_decode(&set, call->data) && set.version == l->version) {
        l->named |= set.entry == l->entry;
        l->after = call->id;
    }
    return TD_OK;
}

static enum td_error on_hub(void *ctx, const struct abi_timelock_call_scheduled_event *call)
{
    struct listing *l = ctx;
    struct abi_verifier_hub_add_args add;
    struct abi_verifier_hub_disable_args disable;
    if (!td_addr_eq(&call->target, &l->hub))
        return TD_OK;
    if (!l->exists && abi_verifier_hub_add_decode(&add, call->data) && add.version == l->entry) {
        l->exists = true;
        l->after = call->id;
    }
    l->disabled |=
        abi_verifier_hub_disable_decode(&disable, call->data) && disable.version == l->entry;
    return TD_OK;
}

/* Pending operations count, since a replacement may be scheduled in several steps. */
static void apply_pending(struct l1_session *s, const struct node_l1_at *at,
                          node_l1_call_visitor on_event, struct listing *l)
{
    if (node_l1_each_pending(at, &s->chain, 0, on_event, l) != TD_OK)
        node_cli_warn(s->cli, s->err, "not all pending operations were read: %s",
                      l1_rpc_why(s->l1));
}

/* *ends: the version is listed, and in some order of execution `call` leaves it no usable entry. */
static enum td_error check_version(struct l1_session *s, const struct node_l1_at *at,
                                   const struct l1_call *call, struct listing l,
                                   struct td_hash *after, bool *ends)
{
    struct abi_council_set_version_args set;
    struct abi_verifier_hub_disable_args disable;
    struct node_l1_program there = {.disabled = false};
    uint64_t listed;
    enum td_error err = node_l1_view(at, &l.council, abi_council_entry_of(l.version, &listed));
    if (err != TD_OK || listed == 0)
        return err;
    if (abi_verifier_hub_disable_decode(&disable, call->data)) {
        l.entry = disable.version;
        apply_pending(s, at, on_table, &l);
        *ends = l.named;
        if (listed != l.entry)
            return TD_OK;
        /* An operation has one predecessor at most. */
        *ends |=
            td_hash_is_zero(&l.after) || !(td_hash_is_zero(after) || td_hash_eq(after, &l.after));
        *after = l.after;
    } else if (abi_council_set_version_decode(&set, call->data) && set.version == l.version) {
        l.entry = set.entry;
        err = node_l1_read_hub_entry(at, &l.hub, l.entry, &there);
        l.exists = !td_addr_is_zero(&there.verifier);
        l.disabled = there.disabled;
        apply_pending(s, at, on_hub, &l);
        *ends = l.entry <= 1u || !l.exists || l.disabled; /* entry 1 is version 1's */
        *after = l.after;
    }
    return err;
}

bool gov_keeps_versions(struct l1_session *s, const struct l1_call *call, struct td_hash *after)
{
    const bool lists = l1_abi_is_call(&ABI_COUNCIL_SET_VERSION, call->data);
    struct listing l = {.version = 1};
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
        err = check_version(s, &at, call, l, after, &ends);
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
