#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/core/limits.h"
#include "node/ops/ops_internal.h"

#define SECOND_NS UINT64_C(1000000000)
#define LOOP_MAX_NS (5u * SECOND_NS)
/* Blocks count as stopped after this many intervals, and not before 10 s; as late at a third: view
 * changes take up to three timeouts of about a second. */
#define STOPPED_INTERVALS 10u
#define STOPPED_MIN_NS (10u * SECOND_NS)
/* Others' clocks may be this far off before timestamps become a matter of taste. */
#define SKEW_AFFECTED_NS (500u * UINT64_C(1000000))
#define SKEW_NOT_READY_NS (10u * SECOND_NS)
/* `tandem settle` speaks every second, unless it waits for L1's nodes or makes jobs. */
#define SETTLE_SILENT_MS 45000u
/* Ethereum finalizes every 6.4 minutes; blocks are empty from TD_ORIGIN_STALE_MS_MAX on. */
#define ORIGIN_LATE_MS (30u * 60000u)

const char *node_health_text(enum node_health h)
{
    switch (h) {
    case NODE_READY:
        return "ready";
    case NODE_AFFECTED:
        return "affected";
    case NODE_NOT_READY:
        return "not_ready";
    case NODE_SHUTTING_DOWN:
        return "shutting_down";
    }
    return "unknown";
}

const char *node_component_text(enum node_component c)
{
    switch (c) {
    case NODE_COMPONENT_LOOP:
        return "loop";
    case NODE_COMPONENT_CONSENSUS:
        return "consensus";
    case NODE_COMPONENT_NETWORK:
        return "network";
    case NODE_COMPONENT_EXECUTION:
        return "execution";
    case NODE_COMPONENT_STORAGE:
        return "storage";
    case NODE_COMPONENT_SIGNER:
        return "signer";
    case NODE_COMPONENT_CLOCK:
        return "clock";
    case NODE_COMPONENT_MEMPOOL:
        return "mempool";
    case NODE_COMPONENT_SETTLEMENT:
        return "settlement";
    case NODE_COMPONENT_L1:
        return "l1";
    case NODE_COMPONENT_COUNT:
        break;
    }
    return "unknown";
}

const char *node_ops_mode(enum bft_mode mode)
{
    switch (mode) {
    case BFT_MODE_STARTING:
        return "starting";
    case BFT_MODE_ACTIVE:
        return "active";
    case BFT_MODE_PASSIVE:
        return "passive";
    case BFT_MODE_FOLLOWER:
        return "follower";
    case BFT_MODE_HALTED:
        return "halted";
    }
    return "unknown";
}

static const char *halt_text(enum bft_halt_reason why)
{
    switch (why) {
    case BFT_HALT_NONE:
        return "no reason given";
    case BFT_HALT_TWO_QCS:
        return "two certified blocks in one round: a third of the stake misbehaves";
    case BFT_HALT_TWO_FINALS:
        return "a proof contradicts a block that is final here";
    case BFT_HALT_DOPPELGANGER:
        return "another node signs with this validator's key";
    case BFT_HALT_GUARD:
        return "the sign guard refused a signature";
    case BFT_HALT_VERSION:
        return "the chain's protocol version needs a newer release";
    }
    return "no reason given";
}

const char *node_upgrade_text(enum node_upgrade u)
{
    switch (u) {
    case NODE_UPGRADE_NONE:
        break;
    case NODE_UPGRADE_UNSET:
        return "upgrade.version is not set";
    case NODE_UPGRADE_L1_UNKNOWN:
        return "L1 has not said whether it has a verifier for the next version";
    case NODE_UPGRADE_L1_MISSING:
        return "finalized L1 has no verifier for the next version: see `tandem l1 upgrade`";
    case NODE_UPGRADE_L1_DISABLED:
        return "L1's verifier for the next version is disabled";
    case NODE_UPGRADE_L1_FOREIGN:
        return "L1's verifier for the next version has other keys than this build of tandem";
    case NODE_UPGRADE_HEIGHT:
        return "the chain has not reached upgrade.height";
    case NODE_UPGRADE_READY:
        return "a new batch and a quorum of ready validators";
    }
    return NULL;
}

void node_ops_online(const struct node_ops_view *v, struct node_ops_online *out)
{
    bool equal = true;
    *out = (struct node_ops_online){.all = v->validator_count};
    for (uint32_t i = 0; i < v->validator_count; i++) {
        const struct node_ops_validator *x = &v->validators[i];
        out->stake_all += x->stake;
        out->stake += x->online ? x->stake : 0;
        out->count += x->online ? 1u : 0u;
        out->single_key = out->single_key || x->stake >= v->quorum_stake;
        equal = equal && x->stake == v->validators[0].stake;
    }
    uint64_t each = v->validator_count > 0 ? v->validators[0].stake : 0;
    if (equal && each > 0)
        out->needed = (uint32_t)(v->quorum_stake / each + (v->quorum_stake % each > 0 ? 1u : 0u));
}

uint64_t node_ops_patience_ns(uint64_t block_interval_ns)
{
    uint64_t limit = block_interval_ns > UINT64_MAX / STOPPED_INTERVALS
                         ? UINT64_MAX
                         : STOPPED_INTERVALS * block_interval_ns;
    return limit > STOPPED_MIN_NS ? limit : STOPPED_MIN_NS;
}

uint64_t node_ops_stopped_after(const struct node_ops_view *v)
{
    return node_ops_patience_ns(v->block_interval_ns);
}

__attribute__((format(printf, 3, 4))) static void
say(struct node_component_health *h, enum node_health health, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)vsnprintf(h->reason, sizeof h->reason, format, args);
    va_end(args);
    h->health = health;
}

/* "2 of 4 online, need 3"; false: enough. */
static bool too_few(const struct node_ops_view *v, char out[NODE_REASON_BYTES])
{
    struct node_ops_online on;
    node_ops_online(v, &on);
    if (on.all == 0 || on.stake >= v->quorum_stake)
        return false;
    if (on.needed > 0)
        (void)snprintf(out, NODE_REASON_BYTES, "%" PRIu32 " of %" PRIu32 " online, need %" PRIu32,
                       on.count, on.all, on.needed);
    else
        (void)snprintf(out, NODE_REASON_BYTES,
                       "%" PRIu32 " of %" PRIu32 " online with %" PRIu64 " of %" PRIu64
                       " stake, need %" PRIu64,
                       on.count, on.all, on.stake, on.stake_all, v->quorum_stake);
    return true;
}

static void leader_name(const struct node_ops_view *v, char *out, size_t size)
{
    if (v->core.leader >= v->validator_count)
        (void)snprintf(out, size, "validator %u", v->core.leader);
    else if (v->validators[v->core.leader].name != NULL)
        (void)snprintf(out, size, "%.64s", v->validators[v->core.leader].name);
    else
        (void)snprintf(out, size, "0x%02x%02x%02x%02x..", v->validators[v->core.leader].addr.b[0],
                       v->validators[v->core.leader].addr.b[1],
                       v->validators[v->core.leader].addr.b[2],
                       v->validators[v->core.leader].addr.b[3]);
}

/* Is there no quorum of those online without this node? */
static bool votes_needed(const struct node_ops_view *v)
{
    struct node_ops_online on;
    uint64_t own = 0;
    node_ops_online(v, &on);
    for (uint32_t i = 0; i < v->validator_count; i++)
        own += v->validators[i].self && v->validators[i].online ? v->validators[i].stake : 0;
    return own > 0 && on.stake - own < v->quorum_stake;
}

const char *node_ops_what_stopped(const struct node_ops_view *v)
{
    if (v->shutting_down || v->core.mode == BFT_MODE_HALTED || v->diverged ||
        v->storage_error != NULL || v->read_only || v->history_gone || v->sync == NODE_SYNC_BEHIND)
        return "node";
    const bool is_the_chain = v->validator_count == 1 && v->validators[0].self;
    return v->peer_count == 0 && !is_the_chain ? "unknown" : "chain";
}

/* The first that applies: what stops this node comes before what stops all. */
bool node_ops_cause(const struct node_ops_view *v, char out[NODE_REASON_BYTES])
{
    char leader[80], few[NODE_REASON_BYTES];
    out[0] = '\0';
    if (v->shutting_down)
        (void)snprintf(out, NODE_REASON_BYTES, "this node is shutting down");
    else if (v->core.mode == BFT_MODE_HALTED)
        (void)snprintf(out, NODE_REASON_BYTES, "this node has halted: %s", halt_text(v->core.halt));
    else if (v->diverged)
        (void)snprintf(out, NODE_REASON_BYTES,
                       "this node's results differ from the certified ones; it must not go on");
    else if (v->storage_error != NULL)
        (void)snprintf(out, NODE_REASON_BYTES, "this node cannot write: %.120s", v->storage_error);
    else if (v->read_only)
        (void)snprintf(
            out, NODE_REASON_BYTES,
            "this node only answers requests: its era is over, or it was rebuilt from L1");
    else if (v->start_error != NULL)
        (void)snprintf(out, NODE_REASON_BYTES, "the sequencer does not sign: %.150s",
                       v->start_error);
    else if (v->head_age_ns < node_ops_stopped_after(v))
        return false;
    else if (too_few(v, few)) /* a node that is cut off takes all others for absent */
        (void)snprintf(out, NODE_REASON_BYTES, "%.150s%s", few,
                       v->peer_count == 0 ? "; this node has no peers" : "");
    else if (v->sync == NODE_SYNC_BEHIND)
        (void)snprintf(out, NODE_REASON_BYTES, "this node catches up: at %" PRIu64 " of %" PRIu64,
                       v->latest, v->highest_known);
    else if (v->peer_count == 0 && v->validator_count > 1)
        (void)snprintf(out, NODE_REASON_BYTES, "this node has no peers");
    else if (v->remote_signer && !v->signer_attached && votes_needed(v))
        (void)snprintf(out, NODE_REASON_BYTES,
                       "this node is without its remote signer, and the others are too few");
    else if (v->core.mode == BFT_MODE_PASSIVE && votes_needed(v))
        (void)snprintf(out, NODE_REASON_BYTES,
                       "this node signs nothing until the next epoch, and the others are too few");
    else if (v->lacks_next_set)
        (void)snprintf(out, NODE_REASON_BYTES,
                       "the validators change with this epoch's end, and neither L1 nor a peer has "
                       "told their list");
    else if (v->envelopes.due > 0)
        (void)snprintf(out, NODE_REASON_BYTES,
                       "the next block must open %" PRIu32 " envelopes; after 64 rounds they lapse",
                       v->envelopes.due);
    else {
        leader_name(v, leader, sizeof leader);
        (void)snprintf(out, NODE_REASON_BYTES,
                       "enough validators are online, but round %" PRIu64
                       " brings no block; its leader is %s",
                       v->core.round, leader);
    }
    return true;
}

static void consensus(const struct node_ops_view *v, struct node_component_health *h)
{
    char cause[NODE_REASON_BYTES];
    uint64_t limit = node_ops_stopped_after(v);
    if (v->core.mode == BFT_MODE_HALTED)
        say(h, NODE_NOT_READY, "halted: %s", halt_text(v->core.halt));
    else if (v->start_error != NULL)
        say(h, NODE_NOT_READY, "the sequencer does not sign: %.150s", v->start_error);
    else if (v->history_gone)
        say(h, NODE_NOT_READY,
            "every peer has pruned block %" PRIu64
            ": add one that has it, or start from a snapshot",
            v->core.final_height + 1u);
    else if (v->sync == NODE_SYNC_BEHIND)
        say(h, NODE_NOT_READY, "catching up: at %" PRIu64 " of %" PRIu64, v->latest,
            v->highest_known);
    else if (v->head_age_ns >= limit && node_ops_cause(v, cause))
        say(h, NODE_NOT_READY, "no block for %" PRIu64 " s: %.150s", v->head_age_ns / SECOND_NS,
            cause);
    else if (v->sync == NODE_SYNC_UNCONFIRMED)
        say(h, NODE_NOT_READY, "peers have not confirmed that block %" PRIu64 " is the head",
            v->latest);
    else if (v->head_age_ns >= limit / 3)
        say(h, NODE_AFFECTED, "no block for %" PRIu64 " s", v->head_age_ns / SECOND_NS);
    else if (v->core.mode == BFT_MODE_PASSIVE)
        say(h, NODE_AFFECTED, "signs nothing until the next epoch");
    else if (v->core.mode == BFT_MODE_STARTING && !v->core.detached)
        say(h, NODE_AFFECTED, "asks the others where they are before it signs");
    else if (v->upgrade == NODE_UPGRADE_L1_DISABLED || v->upgrade == NODE_UPGRADE_L1_FOREIGN)
        say(h, NODE_AFFECTED, "cannot become ready for protocol version %u: %s",
            (unsigned)v->core.version + 1u, node_upgrade_text(v->upgrade));
}

static void network(const struct node_ops_view *v, struct node_component_health *h)
{
    char text[NODE_REASON_BYTES];
    struct node_ops_online on;
    node_ops_online(v, &on);
    if (too_few(v, text))
        say(h, NODE_NOT_READY, "%s", text);
    else if (v->peer_count == 0 && v->validator_count > 1)
        say(h, NODE_NOT_READY, "no peers");
    else if (on.count < on.all && on.stake - v->quorum_stake < on.stake_all / on.all)
        say(h, NODE_AFFECTED, "%" PRIu32 " of %" PRIu32 " online: one more loss stops blocks",
            on.count, on.all);
}

static void storage(const struct node_ops_view *v, struct node_component_health *h)
{
    if (v->storage_error != NULL)
        say(h, NODE_NOT_READY, "%.180s", v->storage_error);
    else if (v->disk_known && v->disk_free_bytes < v->disk_min_bytes)
        say(h, NODE_NOT_READY, "%" PRIu64 " MiB of disk left, need %" PRIu64,
            v->disk_free_bytes >> 20, v->disk_min_bytes >> 20);
    else if (v->disk_known && v->disk_free_bytes / 2u < v->disk_min_bytes)
        say(h, NODE_AFFECTED, "%" PRIu64 " MiB of disk left, at %" PRIu64 " it stops signing",
            v->disk_free_bytes >> 20, v->disk_min_bytes >> 20);
    else if (!v->disk_known)
        say(h, NODE_AFFECTED, "free space is unknown: is the chain database still in its place?");
    else if (v->off_chain_missing)
        say(h, NODE_AFFECTED,
            "the off-chain storage is missing: add it with `tandem rebuild --from-l1 --da.members "
            "URL`");
    else if (v->index.problem != NULL)
        say(h, NODE_AFFECTED, "address index: %.160s", v->index.problem);
    else if (v->lookup.problem != NULL)
        say(h, NODE_AFFECTED, "lookup index: %.160s", v->lookup.problem);
}

static void clock_skew(const struct node_ops_view *v, struct node_component_health *h)
{
    int64_t ns = v->clock_skew_ns;
    uint64_t size = ns < 0 ? 0 - (uint64_t)ns : (uint64_t)ns;
    struct node_ops_online on;
    node_ops_online(v, &on);
    if (v->clock_problem != NULL) /* blocks continue, with a time that L1 takes */
        say(h, NODE_AFFECTED, "%.190s", v->clock_problem);
    else if (v->clock_known && size >= SKEW_AFFECTED_NS && on.single_key)
        say(h, NODE_AFFECTED,
            "this clock is %" PRIu64 " ms %s the sequencer's; either may be wrong", size / 1000000u,
            ns < 0 ? "ahead of" : "behind");
    else if (v->clock_known && size >= SKEW_AFFECTED_NS)
        say(h, size >= SKEW_NOT_READY_NS ? NODE_NOT_READY : NODE_AFFECTED,
            "this clock is %" PRIu64 " ms %s the others'", size / 1000000u,
            ns < 0 ? "ahead of" : "behind");
}

const char *node_offer_text(enum node_offer offer)
{
    static const char *const TEXT[] = {
        [NODE_OFFER_VERSION] = "encryption needs protocol version 3",
        [NODE_OFFER_UNKNOWN] = "encryption waits until this node has caught up",
        [NODE_OFFER_FEW_KEYS] = "encryption is off in this epoch: under 90 % of the stake had keys",
        [NODE_OFFER_CONCENTRATED] = "encryption is off: one validator could decrypt alone",
        [NODE_OFFER_LAPSED] = "encryption is off until the next epoch: envelopes have lapsed",
        [NODE_OFFER_OPEN] = "encryption is on",
    };
    return TEXT[offer];
}

static void mempool(const struct node_ops_view *v, struct node_component_health *h)
{
    const struct node_envelopes *e = &v->envelopes;
    if (e->offer != NODE_OFFER_CONCENTRATED && /* as with one sequencer: the key has no use */
        (e->key == NODE_OWN_KEY_DIFFERS || e->key == NODE_OWN_KEY_UNREADABLE))
        say(h, NODE_AFFECTED, "keys/envelope.key is %s: see docs/use/encrypted.md",
            e->key == NODE_OWN_KEY_DIFFERS ? "not the registered key" : "unusable");
    else if (e->key_replaced)
        say(h, NODE_AFFECTED, "the new envelope key counts from the next epoch");
    else if (e->offer == NODE_OFFER_LAPSED ||
             (e->was_offered && e->offer != NODE_OFFER_OPEN && e->offer != NODE_OFFER_UNKNOWN))
        say(h, NODE_AFFECTED, "%s", node_offer_text(e->offer));
    else if (e->payer_error != NULL)
        say(h, NODE_AFFECTED, "cannot send envelopes: %s", e->payer_error);
    if ((v->mempool_max_txs > 0 &&
         v->mempool.txs >= v->mempool_max_txs - v->mempool_max_txs / 20) ||
        (v->mempool_max_bytes > 0 &&
         v->mempool.bytes >= v->mempool_max_bytes - v->mempool_max_bytes / 20))
        say(h, NODE_AFFECTED, "full: cheap transactions are turned away");
}

bool node_ops_settle_problem(const struct node_ops_settling *s, char out[NODE_REASON_BYTES])
{
    if (s->age_ms >= SETTLE_SILENT_MS)
        (void)snprintf(out, NODE_REASON_BYTES,
                       "`tandem settle` has said nothing for %" PRIu64 " s: does it run?",
                       s->age_ms / 1000u);
    else
        (void)snprintf(out, NODE_REASON_BYTES, "%.190s", s->waits);
    return out[0] != '\0';
}

const char *node_backlog_text(enum node_backlog_state state)
{
    static const char *const TEXT[] = {
        [NODE_BACKLOG_OPEN] = "unproven work is within its bound",
        [NODE_BACKLOG_FULL] = "unproven work is over its bound, until L1 has finalized a proof",
        [NODE_BACKLOG_UNCOUNTED] = "this node lacks unproven blocks, until L1 has proven them",
        [NODE_BACKLOG_L1_UNREAD] = "this node has not read from L1 what is proven"};
    return TEXT[state];
}

static void settlement(const struct node_ops_view *v, struct node_component_health *h)
{
    const struct node_ops_settling *s = v->settling;
    char problem[NODE_REASON_BYTES];
    if (v->backlog.state != NODE_BACKLOG_OPEN)
        say(h, NODE_AFFECTED, "transactions wait: %s", node_backlog_text(v->backlog.state));
    const bool held = s != NULL && node_ops_settle_problem(s, problem);
    if (held)
        say(h, v->backlog.paused ? NODE_NOT_READY : NODE_AFFECTED, "%s", problem);
    else if (s != NULL && v->backlog.state == NODE_BACKLOG_OPEN && node_ops_proofs_late(s, problem))
        say(h, NODE_AFFECTED, "%s", problem);
    else if (s != NULL && s->data_fallback[0] != '\0')
        say(h, NODE_AFFECTED, "the committee is absent, so data goes to L1: %.140s",
            s->data_fallback);
    if (s != NULL && s->age_ms < SETTLE_SILENT_MS && s->unprovable[0] != '\0')
        say(h, NODE_AFFECTED, "the guest cannot prove %.160s", s->unprovable);
    if (s != NULL && s->age_ms < SETTLE_SILENT_MS && s->fault_stands)
        say(h, NODE_AFFECTED,
            "a fault stands in this deployment: its verifier accepts false proofs");
    if (v->backlog.paused && (s == NULL || s->age_ms < SETTLE_SILENT_MS))
        say(h, NODE_NOT_READY,
            "no transactions are taken until L1 catches up: of %" PRIu64 " blocks it has %" PRIu64
            ", and %" PRIu64 " proven; %" PRIu64 " native units are unproven",
            v->latest, v->backlog.committed, v->safe, v->backlog.unproven_units);
}

/* A node that cannot read L1 still serves wallets, until blocks are empty for it. */
static void l1(const struct node_ops_view *v, struct node_component_health *h)
{
    const struct node_l1_reading *r = v->reading;
    const bool empty = v->origin_age_ms > TD_ORIGIN_STALE_MS_MAX;
    const bool behind = v->sync == NODE_SYNC_BEHIND;
    if (!v->has_l1)
        return;
    if (v->inbox_refused)
        say(h, NODE_AFFECTED,
            "the requests read from L1 do not have L1's hash, and are left out: name other "
            "l1.endpoints");
    else if (r != NULL && r->cause != NULL)
        say(h, empty && !behind ? NODE_NOT_READY : NODE_AFFECTED,
            "cannot read L1 for %" PRIu64 " s: %s", r->problem_ms / 1000u, r->problem);
    else if (r == NULL && strcmp(v->role, "validator") == 0)
        say(h, NODE_AFFECTED, "this validator does not read L1: set l1.endpoints");
    else if (v->origin_age_ms >= ORIGIN_LATE_MS && !behind)
        say(h, NODE_AFFECTED,
            "the L1 origin has not advanced for %" PRIu64 " min%s: do the validators read L1?",
            v->origin_age_ms / 60000u, empty ? ", so blocks are empty" : "");
    else if (r != NULL && r->block == 0)
        say(h, NODE_AFFECTED, "no finalized block of L1 has been read yet");
}

enum node_health node_ops_health(const struct node_ops_view *v,
                                 struct node_component_health out[NODE_COMPONENT_COUNT])
{
    enum node_health worst = NODE_READY;
    memset(out, 0, NODE_COMPONENT_COUNT * sizeof out[0]);
    if (v->loop_age_ns >= LOOP_MAX_NS)
        say(&out[NODE_COMPONENT_LOOP], NODE_NOT_READY, "stuck for %" PRIu64 " s",
            v->loop_age_ns / SECOND_NS);
    consensus(v, &out[NODE_COMPONENT_CONSENSUS]);
    network(v, &out[NODE_COMPONENT_NETWORK]);
    if (v->diverged)
        say(&out[NODE_COMPONENT_EXECUTION], NODE_NOT_READY,
            "results differ from the certified ones");
    storage(v, &out[NODE_COMPONENT_STORAGE]);
    if (v->signer_error != NULL)
        say(&out[NODE_COMPONENT_SIGNER], NODE_NOT_READY, "%.180s", v->signer_error);
    clock_skew(v, &out[NODE_COMPONENT_CLOCK]);
    mempool(v, &out[NODE_COMPONENT_MEMPOOL]);
    settlement(v, &out[NODE_COMPONENT_SETTLEMENT]);
    l1(v, &out[NODE_COMPONENT_L1]);
    for (uint32_t i = 0; i < NODE_COMPONENT_COUNT; i++) {
        if (v->shutting_down)
            say(&out[i], NODE_SHUTTING_DOWN, "shutting down");
        worst = out[i].health > worst ? out[i].health : worst;
    }
    return worst;
}
