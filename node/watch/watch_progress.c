#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "chain/batch/archive.h"
#include "chain/batch/mark.h"
#include "chain/batch/settling.h"
#include "l1/calls/calls.h"
#include "node/watch/watch_internal.h"

/* Where blocks are slower than this, requests are usually metered, and every other one is read. */
#define SLOW_BLOCK_MS 3000u
#define NUMBERS NODE_PROGRESS_NUMBERS

enum whose { OURS, FOREIGN, UNKNOWN };

static void flatten(uint64_t out[NUMBERS], const struct node_l1_progress *p)
{
    const uint64_t numbers[NUMBERS] = {p->committed,       p->proven,     p->finalized,
                                       p->committed_block, p->safe_block, p->final_block,
                                       p->settled_block};
    memcpy(out, numbers, sizeof numbers);
}

bool watch_progress_init(struct node_l1_watch *w)
{
    struct watch_progress *p = &w->progress;
    struct node_settling s;
    char path[sizeof p->path];
    uint64_t n[NUMBERS];
    if (w->config.folder == NULL)
        return true;
    (void)snprintf(p->path, sizeof p->path, "%.4000s/progress", w->config.folder);
    (void)snprintf(path, sizeof path, "%.4000s/" NODE_SETTLING_FILE, w->config.folder);
    if (node_mark_read(p->path, &w->config.contract, n, NUMBERS))
        p->is = (struct node_l1_progress){true, n[0], n[1], n[2], n[3], n[4], n[5], n[6], false};
    else if (errno == EIO || errno == ENFILE || errno == EMFILE || errno == ENOMEM)
        return false;
    else if (node_settling_read(&s, path) == TD_OK) /* where releases up to 0.3 kept it */
        p->is = (struct node_l1_progress){.known = true,
                                          .committed = s.batches.committed,
                                          .proven = s.batches.proven,
                                          .finalized = s.batches.finalized,
                                          .committed_block = s.last_block.committed,
                                          .safe_block = s.safe_block,
                                          .final_block = s.sure_block};
    return true;
}

/* Compares L1's first `count` batches with this node's, by the last one's hash, which covers all.
 * If they are the same, raises *last_block to their end. */
static enum whose compare(const struct node_l1_watch *w, const struct node_l1_at *at,
                          uint64_t count, uint64_t *last_block)
{
    struct node_archive_batch own;
    struct td_hash theirs;
    if (count == 0)
        return OURS;
    if (node_archive_batch(w->config.folder, count - 1u, &own) != TD_OK ||
        node_l1_view(at, &w->config.contract, abi_chain_batch_hash(count - 1u, &theirs)) != TD_OK ||
        td_hash_is_zero(&theirs)) /* an endpoint that lags, or a reorg */
        return UNKNOWN;
    if (!td_hash_eq(&theirs, &own.hash))
        return FOREIGN;
    if (last_block != NULL && own.closed.last_block > *last_block)
        *last_block = own.closed.last_block;
    return OURS;
}

static void read_latest(struct node_l1_watch *w, const struct node_l1_at *at,
                        struct node_l1_progress *now)
{
    struct abi_status s;
    if (td_hash_eq(&at->head.hash, &w->progress.latest_read))
        return;
    const enum td_error err = node_l1_read_status(at, &w->config.contract, &s);
    if (err == TD_E_NOTFOUND) /* this block has no such contract */
        w->progress.latest_read = at->head.hash;
    if (err != TD_OK)
        return;
    now->known = true;
    /* A node that lacks the batch, as after a snapshot, must not take L1 for lagging. */
    if (s.committed == now->committed || compare(w, at, s.committed, NULL) != FOREIGN) {
        now->committed = s.committed;
        now->committed_block = s.last_block;
    }
    if (s.proven != now->proven && compare(w, at, s.proven, &now->safe_block) == OURS)
        now->proven = s.proven;
    if (s.finalized != now->finalized && compare(w, at, s.finalized, NULL) == OURS)
        now->finalized = s.finalized;
    if (now->proven != s.proven || now->finalized != s.finalized)
        return;
    l1_checkpoints_put(&w->progress.counts, &at->head, s.proven, s.finalized);
    if (now->committed == s.committed)
        w->progress.latest_read = at->head.hash;
}

/* By the state of L1's finalized block, or where endpoints have dropped that, by what was read
 * before it.  Then hashes are compared in the latest block, whose state they all have. */
static void read_final(struct node_l1_watch *w, const struct node_l1_at *latest,
                       struct node_l1_progress *now)
{
    struct watch_progress *p = &w->progress;
    struct node_l1_at at = {w->config.rpc, w->inputs.head};
    const struct node_l1_at *hashes = &at;
    struct l1_checkpoint seen;
    struct abi_status s;
    if ((p->final_proven == now->proven && p->final_finalized == now->finalized) ||
        (w->config.final != L1_FINALIZED && l1_rpc_head(at.rpc, L1_FINALIZED, &at.head) != TD_OK) ||
        td_hash_eq(&at.head.hash, &p->final_read))
        return;
    if (node_l1_read_status(&at, &w->config.contract, &s) != TD_OK) {
        if (l1_checkpoints_take(&p->counts, &seen, at.rpc, at.head.number) != TD_OK)
            return;
        s = (struct abi_status){.proven = seen.values[0], .finalized = seen.values[1]};
        hashes = latest;
    }
    /* After a revert, the latest block may have other batches of those numbers, without proofs. */
    if (s.proven != p->final_proven && s.proven <= now->proven &&
        compare(w, hashes, s.proven, &now->final_block) == OURS)
        p->final_proven = s.proven;
    if (s.finalized != p->final_finalized && s.finalized <= now->finalized &&
        compare(w, hashes, s.finalized, &now->settled_block) == OURS)
        p->final_finalized = s.finalized;
    if (p->final_proven == s.proven && p->final_finalized == s.finalized)
        p->final_read = at.head.hash;
    if (now->final_block > now->safe_block)
        now->safe_block = now->final_block;
}

void watch_progress_step(struct node_l1_watch *w)
{
    struct watch_progress *p = &w->progress;
    struct node_l1_at at = {.rpc = w->config.rpc};
    uint64_t before[NUMBERS], after[NUMBERS];
    pthread_mutex_lock(&w->mutex);
    const bool wanted = p->wanted;
    pthread_mutex_unlock(&w->mutex);
    if (!wanted || p->path[0] == '\0' || !l1_pace_due(&p->pace, watch_now_ms(w)))
        return;
    const bool answered = l1_rpc_head(at.rpc, L1_LATEST, &at.head) == TD_OK;
    const bool moved = l1_pace_seen(&p->pace, watch_now_ms(w), answered ? &at.head : NULL);
    if (moved && p->pace.block_ms >= SLOW_BLOCK_MS)
        p->pace.due_ms += p->pace.block_ms;
    if (!moved && p->pace.block_ms == 0) { /* it may be slow: back off faster than the inbox does */
        const uint64_t still_ms = watch_now_ms(w) - p->pace.moved_ms;
        p->pace.due_ms += still_ms < SLOW_BLOCK_MS ? still_ms : SLOW_BLOCK_MS;
    }
    /* An L1 that mines on demand stands still while this node executes what it has proven. */
    if (!answered || at.head.number < p->pace.head.number ||
        (!moved && p->pace.block_ms >= SLOW_BLOCK_MS))
        return;
    struct node_l1_progress now = p->is;
    read_latest(w, &at, &now);
    read_final(w, &at, &now);
    flatten(before, &p->is);
    flatten(after, &now);
    /* Before users see it.  The inbox's position reports a folder that cannot be written. */
    if (now.is_unsaved || now.known != p->is.known || memcmp(before, after, sizeof after) != 0)
        now.is_unsaved = !node_mark_write(p->path, &w->config.contract, after, NUMBERS);
    pthread_mutex_lock(&w->mutex);
    p->is = now;
    pthread_mutex_unlock(&w->mutex);
}

struct node_l1_progress watch_progress(void *ctx)
{
    struct node_l1_watch *w = ctx;
    pthread_mutex_lock(&w->mutex);
    w->progress.wanted = true;
    const struct node_l1_progress is = w->progress.is;
    pthread_mutex_unlock(&w->mutex);
    return is;
}
