/* How far L1 is.  An idle round costs a request for the head about once per block, and one for the
 * contract's status when the head has moved; the rest is asked for every few blocks. */
#include <inttypes.h>
#include <string.h>

#include "services/settle/settle_internal.h"

/* Blocks between two requests for what changes seldom: on a local chain, and on one with blocks of
 * more than FAST_BLOCK_MS. */
#define STALE_BLOCKS_FAST 4u
#define STALE_BLOCKS 8u
#define FAST_BLOCK_MS 3000u
/* ... and between comparisons of an unchanged last batch. */
#define COMPARE_BLOCKS 32u
/* A lower head is that of an endpoint that lags, until it has lasted this long. */
#define LAG_MS 30000u
/* Batches that one look at L1 may count, or whose blocks it may remove. */
#define FORGET_MAX 1024u

bool settle_is_stale(const struct settle *s, uint64_t block)
{
    return block == 0 ||
           s->l1.head.number - block >=
               (s->view.pace.block_ms < FAST_BLOCK_MS ? STALE_BLOCKS_FAST : STALE_BLOCKS);
}

/* Are L1's first `count` batches this chain's?  The last one's hash covers all; fills *b with it.
 */
static enum settle_whose compare_batches(const struct settle *s, const struct node_l1_at *at,
                                         uint64_t count, struct node_archive_batch *b)
{
    const uint64_t number = count - 1;
    struct td_hash there;
    if (count == 0) {
        b->closed = (struct node_closed){.post_state = s->config.genesis->state_commitment};
        return SETTLE_OURS;
    }
    if (node_archive_batch(s->config.archive, number, b) != TD_OK ||
        node_l1_view(at, &s->config.genesis->contract, abi_chain_batch_hash(number, &there)) !=
            TD_OK ||
        td_hash_is_zero(&there)) /* an endpoint that lags, or a reorg */
        return SETTLE_UNKNOWN;
    return td_hash_eq(&there, &b->hash) ? SETTLE_OURS : SETTLE_FOREIGN;
}

/* L1's `count` of batches, or as many as a node that catches up has closed; it has closed `known`.
 * Waiting for all of them would keep the files of its whole history until then. */
static uint64_t closed_here(const struct settle *s, uint64_t count, uint64_t known)
{
    struct node_archive_batch b;
    if (count <= known || node_archive_batch(s->config.archive, count - 1, &b) == TD_OK)
        return count;
    const uint64_t end = count - known < FORGET_MAX ? count : known + FORGET_MAX;
    while (known < end && node_archive_batch(s->config.archive, known, &b) == TD_OK)
        known++;
    return known;
}

static void raise_to(uint64_t *height, uint64_t to)
{
    *height = to > *height ? to : *height;
}

/* Users are told only of batches that this node has executed to the same hash. */
static void follow(struct settle *s)
{
    struct node_settling *t = &s->told;
    struct settle_view *v = &s->view;
    struct node_archive_batch b;
    /* In this order, since the node may close a batch in between. */
    const uint64_t finalized = closed_here(s, s->now.finalized, t->batches.finalized);
    const uint64_t proven = closed_here(s, s->now.proven, t->batches.proven);
    if (proven != t->batches.proven && compare_batches(s, &s->l1, proven, &b) == SETTLE_OURS) {
        t->batches.proven = proven;
        t->last_block.proven = b.closed.last_block;
        raise_to(&t->safe_block, b.closed.last_block);
    }
    if (finalized != t->batches.finalized &&
        compare_batches(s, &s->l1, finalized, &b) == SETTLE_OURS) {
        t->batches.finalized = finalized;
        t->last_block.finalized = b.closed.last_block;
        t->final_state = b.closed.post_state;
    }
    if (v->committed == SETTLE_UNKNOWN || s->l1.head.number - v->compared_block >= COMPARE_BLOCKS ||
        (v->committed == SETTLE_FOREIGN && s->era.number > 0 &&
         settle_is_stale(s, v->compared_block))) {
        v->committed = compare_batches(s, &s->l1, s->now.committed, &b);
        v->compared_block = s->l1.head.number;
    }
    if (v->committed != SETTLE_FOREIGN) {
        t->batches.committed = s->now.committed;
        t->last_block.committed = s->now.last_block;
    }
    if (t->batches.proven == s->now.proven)
        l1_checkpoints_put(&v->counts, &s->l1.head, s->now.proven, s->now.finalized);
}

/* The counts in L1's finalized block: from its state, or else as they were read before it. */
static void read_final_counts(struct settle *s)
{
    struct settle_view *v = &s->view;
    struct node_l1_at at = {.rpc = s->l1.rpc};
    struct node_archive_batch b;
    struct abi_status sure;
    struct l1_checkpoint seen;
    if (l1_rpc_head(at.rpc, L1_FINALIZED, &at.head) != TD_OK ||
        td_hash_eq(&at.head.hash, &v->final_read))
        return;
    if (node_l1_read_status(&at, &s->config.genesis->contract, &sure) == TD_OK) {
        const uint64_t proven = closed_here(s, sure.proven, s->told.batches.proven);
        /* The batch that the node has just closed may not be in its database yet. */
        const uint64_t most = proven < sure.proven && proven > 0 ? proven - 1 : proven;
        const uint64_t finalized = sure.finalized < most ? sure.finalized : most;
        if ((proven != v->sure_proven || finalized != v->sure_finalized) &&
            compare_batches(s, &at, proven, &b) != SETTLE_OURS)
            return;
        if (proven == sure.proven)
            v->final_read = at.head.hash;
        v->sure_proven = proven;
        v->sure_finalized = finalized;
    } else if (l1_checkpoints_take(&v->counts, &seen, at.rpc, at.head.number) == TD_OK) {
        raise_to(&v->sure_proven, seen.values[0]);
        raise_to(&v->sure_finalized, seen.values[1]);
    }
}

/* What L1 has finalized: users are told of it, and its blocks are forgotten here. */
static void follow_finality(struct settle *s)
{
    struct settle_view *v = &s->view;
    struct node_archive_batch b;
    v->final_block = s->l1.head.number;
    read_final_counts(s);
    if (v->sure_proven > 0 &&
        node_archive_batch(s->config.archive, v->sure_proven - 1, &b) == TD_OK) {
        raise_to(&s->told.sure_block, b.closed.last_block);
        raise_to(&s->told.safe_block, b.closed.last_block);
    }
    const bool backfills = settle_is_upgraded(s) && s->config.secret != NULL;
    for (uint32_t i = 0; i < FORGET_MAX && s->forgotten < v->sure_finalized; i++, s->forgotten++) {
        if (node_archive_batch(s->config.archive, s->forgotten, &b) != TD_OK)
            continue;
        if (backfills && s->forgotten >= s->backfill.next &&
            !td_protocol_has_chunks(b.closed.version))
            return;
        node_archive_drop(s->config.archive, &b);
    }
}

/* An upgrade may replace the council. */
static enum td_error read_era(struct settle *s, const struct node_l1_at *at)
{
    const struct td_addr *chain = &s->config.genesis->contract;
    struct abi_era era = {.number = 0};
    struct abi_round round = {.time = 0};
    struct td_addr council;
    enum td_error err = node_l1_read_council(at, chain, &council);
    if (err == TD_OK && settle_is_upgraded(s) && td_addr_is_zero(&council))
        err = TD_E_NOTFOUND;
    if (err == TD_OK && !td_addr_is_zero(&council))
        err = node_l1_view(at, chain, abi_chain_current_era(&era));
    if (err == TD_OK && !td_addr_is_zero(&council) && s->programs != NULL)
        err = node_l1_view(at, chain, abi_chain_round(&round));
    if (err == TD_E_NOTFOUND) /* a reorg took the upgrade back */
        s->council = (struct td_addr){{0}};
    if (err != TD_OK)
        return err;
    if (era.number != s->era.number || !td_addr_eq(&council, &s->council)) {
        s->signers.count = 0;
        s->registry = (struct settle_registry){.known = false};
        s->view.committed = SETTLE_UNKNOWN;
    }
    s->council = council;
    s->era = era;
    s->round = round;
    s->view.era_block = at->head.number;
    return TD_OK;
}

static void poll_head(struct settle *s)
{
    struct settle_view *v = &s->view;
    struct node_l1_at at = {.rpc = s->l1.rpc};
    struct abi_status now;
    v->trouble[0] = '\0';
    v->has_head = settle_answered(s, l1_rpc_head(at.rpc, L1_LATEST, &at.head));
    const bool moved = l1_pace_seen(&v->pace, settle_now_ms(), v->has_head ? &at.head : NULL);
    if (v->has_head && (moved || !v->has_status || settle_now_ms() - v->pace.moved_ms >= LAG_MS))
        v->head = at.head;
    v->has_status = v->has_status && v->has_head && td_hash_eq(&v->head.hash, &s->l1.head.hash);
    if (!v->has_head || v->has_status)
        return;
    at.head = v->head;
    v->has_status =
        settle_answered(s, node_l1_read_status(&at, &s->config.genesis->contract, &now));
    const size_t unpadded = offsetof(struct abi_status, frozen) + sizeof now.frozen;
    const bool changed = v->has_status && memcmp(&now, &s->now, unpadded) != 0;
    if (v->has_status && (changed || settle_is_stale(s, v->era_block)))
        v->has_status = settle_answered(s, read_era(s, &at));
    if (!v->has_status)
        return;
    if (changed)
        v->committed = SETTLE_UNKNOWN;
    s->l1 = at;
    s->now = now;
}

bool settle_follow(struct settle *s)
{
    struct settle_view *v = &s->view;
    v->polled = l1_pace_due(&v->pace, settle_now_ms());
    if (v->polled)
        poll_head(s);
    else if (v->trouble[0] != '\0')
        settle_wait(s, "%s", v->trouble);
    if (!v->has_head && l1_rpc_behind(s->l1.rpc) != NULL)
        settle_obstruct(s, L1_OBSTACLE_BEHIND, "L1: %s", l1_rpc_behind(s->l1.rpc));
    if (!v->has_status)
        return false;
    if (s->now.epochs == 0)
        settle_wait(s, "the chain's contract on L1 was not started yet");
    else if (s->now.frozen != 0)
        settle_wait(s, "the chain is frozen on L1 until governance resumes it");
    else if (s->era.closed != 0)
        settle_wait(s,
                    "era %" PRIu64 " is closed on L1: `tandem validator restart` begins the next",
                    s->era.number);
    if (s->now.epochs == 0 || (s->now.frozen != 0 && !settle_is_upgraded(s)))
        return false;
    if (v->polled)
        follow(s);
    if (v->polled && settle_is_stale(s, v->final_block))
        follow_finality(s);
    return true;
}
