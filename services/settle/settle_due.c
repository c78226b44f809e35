/* Gathers what chain/batch/due.h needs to say when a proof is due. */
#include <stdlib.h>

#include "chain/genesis/capacity.h"
#include "executor/inbox.h"
#include "executor/messages.h"
#include "l1/calls/entries.h"
#include "l1/deploy/governance.h"
#include "services/settle/settle_internal.h"

/* Batches that one look at L1 adds.  Behind so many, a proof has long been due. */
#define BATCHES_MAX 256u
/* Requests of a batch that are read, with up to 16 KiB each.  More may hide a forced one. */
#define REQUESTS_MAX 1024u
/* Requests that L1 does not show so many times count as deposits, until it does. */
#define TRIES_MAX 3u

/* Stored proofs go on as they do in the freeze, and release 0.1's contracts cannot say when a
 * request is overdue. */
static void read_policy(struct settle *s, uint32_t unsure_turns)
{
    const struct node_genesis *g = s->config.genesis;
    const struct node_config *c = s->config.options;
    struct settle_due *d = &s->due;
    struct node_l1_delays delays;
    node_l1_delays(&delays, g->development);
    const uint64_t bound = node_capacity_bound(d->capacity, node_capacity_limit(c));
    const uint64_t tip_start = node_capacity_tip_start(bound), day = settle_prover_day_units(s);
    d->policy = (struct node_due_policy){
        .within_s =
            settle_holds_proofs(s) || !settle_is_upgraded(s) ? 0 : node_profile_proven_within_s(g),
        .urgent_per_day = (uint64_t)node_config_number(c, NODE_OPT_PROVER_URGENT_PER_DAY),
        .batch_min_s = g->batch_blocks_min * node_profile_idle_gap_ms(g) / 1000u,
        .pause_s = node_l1_proof_pause(g->development),
        .turns_s = s->mock.on
                       ? 0
                       : unsure_turns * settle_option_ms(s, NODE_OPT_PROVER_TAKEOVER_AFTER) / 1000u,
        .overdue_s = delays.overdue,
        .capacity = d->capacity,
        .blocks_max = (uint64_t)node_config_number(c, NODE_OPT_PROVER_MAX_LAG_BLOCKS),
        .units_max = day != 0 && day < tip_start ? day : tip_start}; /* [P-17.4] */
}

/* Without an answer the batches' age still ends the wait. */
void settle_read_limits(struct settle *s)
{
    const struct node_genesis *g = s->config.genesis;
    struct settle_due *d = &s->due;
    uint64_t capacity = g->proving_capacity, overdue_at_s = 0;
    d->capacity = d->capacity != 0 ? d->capacity : capacity;
    d->l1.overdue_at_s = 0;
    d->has_limits = false;
    if (node_l1_read_capacity(&s->l1, &g->contract, &capacity) != TD_OK)
        return;
    d->capacity = capacity;
    if (node_l1_view(&s->l1, &g->contract, abi_chain_overdue_at(&overdue_at_s)) != TD_OK)
        return;
    d->l1.overdue_at_s = overdue_at_s;
    d->has_limits = true;
    d->read_committed = s->now.committed;
    d->read_proven = s->now.proven;
}

/* Raises *demand to that of these requests.  False: L1 does not show them. */
static bool read_requests(struct settle *s, uint64_t from, uint64_t to, enum node_demand *demand)
{
    const uint64_t count = to - from;
    struct exec_inbox_op op;
    if (count > REQUESTS_MAX)
        *demand = NODE_DEMAND_FORCED;
    if (count == 0 || count > REQUESTS_MAX)
        return true;
    struct td_bytes *entries = calloc(count, sizeof *entries);
    if (entries == NULL)
        return false;
    enum td_error err =
        node_l1_entries_read(&s->l1, &s->config.genesis->contract, from, to, entries);
    for (uint64_t i = 0; i < count && err == TD_OK; i++) {
        err = exec_inbox_decode(&op, entries[i]);
        if (err == TD_OK && node_demand_of_request(op.kind) > *demand)
            *demand = node_demand_of_request(op.kind);
    }
    node_l1_entries_free(entries, count);
    free(entries);
    return err == TD_OK;
}

/* False: try again at the next look.  Kinds of requests matter only while the proof may wait. */
static bool find_demand(struct settle *s, struct settle_unproven *u, const struct node_closed *c,
                        enum node_demand *out)
{
    const struct settle_due *d = &s->due;
    const bool is_due = node_due_deadline(&u->sum, &d->policy, &d->l1).at_s <= s->l1.head.time;
    *out = !td_hash_eq(&c->messages, &EXEC_MESSAGES_EMPTY[EXEC_MESSAGES_DEPTH])
               ? NODE_DEMAND_MESSAGE
           : c->tx_count > 0 ? NODE_DEMAND_USER
                             : NODE_DEMAND_NONE;
    if (*out == NODE_DEMAND_MESSAGE || u->sum.urgent.at_s != NODE_DUE_NEVER || is_due ||
        read_requests(s, c->inbox_from, c->inbox_to, out))
        return true;
    *out = *out == NODE_DEMAND_NONE ? NODE_DEMAND_USER : *out;
    if (++u->tries < TRIES_MAX)
        return false;
    if (u->unread_from == u->unread_to) {
        u->unread_from = c->inbox_from;
        u->unread_to = c->inbox_to;
        settle_warn(s, NODE_T_REQUESTS_UNREAD, "a batch's requests cannot be read from L1",
                    l1_rpc_why(s->l1.rpc));
    }
    return true;
}

static bool read_burned(const struct settle *s, uint64_t number, struct exec_u256 *out)
{
    uint8_t bytes[NODE_ARCHIVE_CURSOR_BYTES_MAX];
    struct node_archive_batch b;
    struct exec_cursor cursor;
    size_t len;
    if (node_archive_batch(s->config.archive, number, &b) != TD_OK ||
        node_archive_cursor(s->config.archive, &b, bytes, &len) != TD_OK ||
        exec_cursor_decode(&cursor, td_bytes_of(bytes, len)) != TD_OK)
        return false;
    *out = cursor.burned;
    return true;
}

/* Returns 0 where a cursor is missing. */
static uint64_t fees_of(const struct settle *s, uint64_t number)
{
    struct exec_u256 before = exec_u256_of(0), after, fees;
    if (!read_burned(s, number, &after) || (number > 0 && !read_burned(s, number - 1u, &before)) ||
        exec_u256_cmp(&after, &before) < 0)
        return 0;
    (void)exec_u256_sub(&fees, &after, &before);
    return exec_u256_u64_or_max(&fees);
}

static uint64_t proof_wei(struct settle *s, uint32_t version)
{
    const uint64_t tip = (uint64_t)node_config_number(s->config.options, NODE_OPT_L1_MIN_TIP);
    const struct plonk_key *key = NULL;
    struct node_l1_program entry;
    uint64_t wei;
    const bool wraps =
        node_l1_read_entry(&s->l1, &s->config.genesis->contract, version, &entry) == TD_OK &&
        node_l1_program_usable(&entry) && settle_wrap_key(s, &entry.verifier, &key) && key != NULL;
    return __builtin_add_overflow(s->l1.head.base_fee, tip, &wei) ||
                   __builtin_mul_overflow(wei, wraps ? NODE_WRAP_PROOF_GAS : NODE_HASH_PROOF_GAS,
                                          &wei)
               ? UINT64_MAX
               : wei;
}

static bool add_batch(struct settle *s, struct settle_unproven *u)
{
    struct node_archive_batch b;
    if (node_archive_batch(s->config.archive, u->sum.end, &b) != TD_OK)
        return false;
    const struct node_closed *c = &b.closed;
    struct node_due_batch facts = {.first_s = c->first_time,
                                   .last_s = c->last_time,
                                   .blocks = c->last_block - c->first_block + 1u,
                                   .units = b.native_used};
    if (u->defers && !find_demand(s, u, c, &facts.demand))
        return false;
    if (u->defers && u->sum.paid.at_s == NODE_DUE_NEVER && facts.demand != NODE_DEMAND_NONE &&
        (facts.fees_wei = fees_of(s, c->number)) > 0)
        facts.proof_wei = proof_wei(s, c->version);
    node_unproven_add(&u->sum, &s->due.policy, &facts);
    u->last_hash = b.hash;
    u->tries = 0;
    return true;
}

/* Makes *u the batches from `first` on.  A new era may have put others in their place. */
static struct node_due update(struct settle *s, struct settle_unproven *u, uint64_t first,
                              const struct node_quota *proofs)
{
    const bool defers = s->due.policy.within_s != 0;
    struct node_archive_batch last;
    enum node_demand demand = NODE_DEMAND_NONE;
    if (!u->is_begun || u->sum.first != first || u->defers != defers ||
        (u->unread_from != u->unread_to &&
         read_requests(s, u->unread_from, u->unread_to, &demand)) ||
        (u->sum.end > first &&
         (node_archive_batch(s->config.archive, u->sum.end - 1u, &last) != TD_OK ||
          !td_hash_eq(&last.hash, &u->last_hash)))) {
        *u = (struct settle_unproven){.is_begun = true, .defers = defers};
        node_unproven_init(&u->sum, first);
    }
    for (uint32_t i = 0; i < BATCHES_MAX && add_batch(s, u); i++)
        continue;
    return node_due_proof(&u->sum, &s->due.policy, &s->due.l1, proofs);
}

void settle_due_step(struct settle *s)
{
    struct settle_due *d = &s->due;
    if (d->unproven.is_begun && !s->view.polled)
        return;
    if (d->unproven.is_begun && s->now.proven > d->unproven.sum.first) {
        node_due_count_proof(&s->told.urgent_proofs, &d->proof, s->l1.head.time);
        d->proof_seen_s = s->l1.head.time;
        d->l1.lacked_s = 0;
    }
    const bool are_limits_read =
        d->has_limits && d->read_committed == s->now.committed && d->read_proven == s->now.proven;
    if (!are_limits_read && settle_is_upgraded(s) &&
        (node_profile_proven_within_s(s->config.genesis) != 0 || s->budget.daily_gwei != 0))
        settle_read_limits(s);
    const struct node_claims_summary claims = settle_claims(s, &s->lag.signers);
    read_policy(s, claims.unsure_turns);
    node_due_note_claim(&d->l1, claims.is_lacking, d->proof_seen_s, s->l1.head.time);
    d->l1.committed = s->now.committed;
    d->l1.is_escaping = s->round.due > 0 || s->era.closed != 0;
    d->proof = update(s, &d->unproven, s->now.proven, &s->told.urgent_proofs);
    d->deadline = node_due_deadline(&d->unproven.sum, &d->policy, &d->l1);
}

bool settle_is_due(const struct settle *s, uint64_t last)
{
    return s->hurry || !settle_defers(s) || node_due_wants(&s->due.proof, last, s->l1.head.time);
}

bool settle_is_due_after(struct settle *s, uint64_t last, bool *skips_turn)
{
    struct settle_due *d = &s->due;
    struct node_quota proofs = s->told.urgent_proofs;
    const struct node_due_l1 l1 = d->l1;
    if (!s->view.polled)
        return false;
    node_due_count_proof(&proofs, &d->proof, s->l1.head.time);
    d->l1.overdue_at_s = d->l1.lacked_s = 0; /* the proof before may well see to both */
    const struct node_due due = update(s, &d->following, last + 1u, &proofs);
    d->l1 = l1;
    *skips_turn = node_due_skips_turn(&due, &d->unproven.sum, &d->policy);
    return node_due_wants(&due, s->now.committed - 1u, s->l1.head.time);
}

const char *settle_proof_deadline(const struct settle *s)
{
    const struct settle_due *d = &s->due;
    return d->l1.is_escaping                     ? node_due_text(NODE_DUE_ESCAPE)
           : d->deadline.at_s <= s->l1.head.time ? node_due_text(d->deadline.reason)
                                                 : NULL;
}
