/* Whether this node does a validator's work.  Health says whether the process serves requests,
 * which one whose key has left the set still does, and a sound standby does not. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "node/ops/ops_internal.h"

enum state { FOLLOWER, NOT_IN_SET, STANDBY, SIGNING, SLOW, NOT_SIGNING, STATES };

static const char *const NAMES[STATES] = {"follower", "not_in_set", "standby",
                                          "signing",  "slow",       "not_signing"};

struct duty {
    enum state state;
    char reason[NODE_REASON_BYTES]; /* why it signs late or not at all; else empty */
    struct node_ops_validator own;  /* zero unless it is a member */
    struct node_ops_online online;
};

static void explain(struct duty *d, const struct node_ops_view *v)
{
    const char *own = v->signer_error != NULL       ? v->signer_error
                      : v->storage_error != NULL    ? v->storage_error
                      : v->sync == NODE_SYNC_BEHIND ? "this node is catching up"
                                                    : NULL;
    if (own == NULL && node_ops_cause(v, d->reason))
        return;
    if (own == NULL)
        own = v->core.mode == BFT_MODE_STARTING ? "it waits for a quorum's Status before it signs"
              : !v->has_voted && v->uptime_ns < node_ops_stopped_after(v)
                  ? "it has just started"
                  : "blocks come without its votes: check its clock, its L1 endpoints and its log";
    (void)snprintf(d->reason, sizeof d->reason, "%s", own);
}

static void read_duty(struct duty *d, const struct node_ops_view *v)
{
    *d = (struct duty){.state = FOLLOWER};
    node_ops_online(v, &d->online);
    for (uint32_t i = 0; i < v->validator_count; i++)
        d->own = v->validators[i].self ? v->validators[i] : d->own;
    if (strcmp(v->role, "validator") != 0)
        return;
    /* A node that is behind knows an old set, and one that has never met its signer no key. */
    const bool knows_membership = v->sync == NODE_SYNC_CURRENT && v->signer_error == NULL;
    if (v->is_standby)
        d->state = STANDBY;
    else if (!d->own.self && knows_membership)
        d->state = NOT_IN_SET;
    else if (v->core.mode == BFT_MODE_ACTIVE && v->signer_error == NULL &&
             v->storage_error == NULL && v->has_voted && v->vote_age_ns < node_ops_stopped_after(v))
        d->state = v->slow_signature_ms > 0 ? SLOW : SIGNING;
    else
        d->state = NOT_SIGNING;
    if (d->state == NOT_SIGNING)
        explain(d, v);
    if (d->state == SLOW)
        (void)snprintf(d->reason, sizeof d->reason,
                       "a signature takes %" PRIu64 " ms, which is too long for this chain",
                       v->slow_signature_ms);
}

static bool chain_needs_node(const struct duty *d, const struct node_ops_view *v)
{
    return d->own.self && d->state != STANDBY &&
           d->online.stake - (d->own.online ? d->own.stake : 0) < v->quorum_stake;
}

static void number_or_null(struct node_ops_text *t, const char *key, bool is_known, uint64_t value)
{
    if (is_known)
        node_ops_print(t, ",\"%s\":%" PRIu64, key, value);
    else
        node_ops_print(t, ",\"%s\":null", key);
}

void node_ops_duty_status(struct node_ops_text *t, const struct node_ops_view *v)
{
    struct duty d;
    read_duty(&d, v);
    const bool has_balance = v->l1 != NULL && v->l1->balance_known;
    node_ops_print(t, ",\"duty\":{\"state\":\"%s\",\"reason\":", NAMES[d.state]);
    node_ops_json_string(t, d.reason[0] != '\0' ? d.reason : NULL);
    node_ops_print(
        t,
        ",\"in_set\":%s,\"stake\":%" PRIu64 ",\"total_stake\":%" PRIu64
        ",\"blocks_proposed\":%" PRIu64 ",\"missed_slots\":%" PRIu64 ",\"chain_needs_node\":%s",
        d.own.self ? "true" : "false", d.own.stake, d.online.stake_all, d.own.blocks_proposed,
        d.own.missed_slots, chain_needs_node(&d, v) ? "true" : "false");
    number_or_null(t, "last_vote_age_ms", v->has_voted, v->vote_age_ns / 1000000u);
    number_or_null(t, "l1_balance_gwei", has_balance, has_balance ? v->l1->balance_gwei : 0);
    node_ops_append(t, "}", 1);
}

void node_ops_duty_metrics(struct node_ops_text *t, const struct node_ops_view *v)
{
    struct duty d;
    read_duty(&d, v);
    node_ops_family(t, "duty", "gauge", "1 for what this node does as a validator.");
    for (uint32_t i = 0; i < STATES; i++)
        node_ops_print(t, "tandem_duty{state=\"%s\"} %d\n", NAMES[i], i == d.state);
    node_ops_family(t, "duty_stake", "gauge", "Its key's stake in this epoch's set.");
    node_ops_print(t, "tandem_duty_stake %" PRIu64 "\n", d.own.stake);
    node_ops_family(t, "duty_chain_needs_node", "gauge",
                    "1: the others that are online are no quorum.");
    node_ops_print(t, "tandem_duty_chain_needs_node %d\n", chain_needs_node(&d, v));
    node_ops_family(t, "duty_last_vote_age_seconds", "gauge",
                    "Time since its last vote, or its start.");
    node_ops_print(t, "tandem_duty_last_vote_age_seconds ");
    node_ops_seconds(t, (int64_t)(v->has_voted ? v->vote_age_ns : v->uptime_ns));
    node_ops_append(t, "\n", 1);
}
