#include "node/shell/backlog.h"

#include <stdlib.h>

#include "base/core/assert.h"
#include "chain/genesis/capacity.h"
#include "consensus/backlog.h"
#include "executor/rules.h"
#include "node/shell/backlog_tip.h"

/* Batches read back at a time, two rows each: some milliseconds of the loop, for four hours or more
 * of production's batches. */
#define READS_MAX 256u
#define RECORD_ROOM 4096u /* a header, its state and its record take 721 bytes */
/* A node has read L1 and counted its batches well within this time of its start. */
#define GRACE_NS INT64_C(10000000000)
/* Wallets are told the tip for a backlog that is larger by this part of the bound: five minutes of
 * the capacity. */
#define QUOTE_MARGIN_PARTS 64u

struct shell_backlog {
    struct bft_backlog count;
    uint64_t older_end; /* the last block before the counted batches */
    bool lacking;       /* the batch that it ends could not be read */
    bool deferred;      /* a vote waits for a block to be executed */
    int64_t open_ns;    /* when transactions were last admitted, or the start */
    enum node_backlog_state logged;
    bool paused;
    uint64_t tip;                /* asked now */
    _Atomic uint64_t quoted_tip; /* read by any thread */
};

bool shell_backlog_new(struct node_shell *s)
{
    if (!s->config.has_l1 || s->chain == NULL)
        return true;
    struct shell_backlog *b = s->backlog = calloc(1, sizeof *b);
    struct node_chain_point at;
    node_chain_lock(s->chain);
    const enum td_error err = node_chain_point_at(s->chain, s->executed, &at);
    node_chain_unlock(s->chain);
    if (b == NULL || err != TD_OK)
        return false;
    bft_backlog_init(&b->count, s->executed, at.batch.number,
                     at.batch.open ? at.batch.native_used : 0);
    b->older_end = at.batch.open ? at.batch.first_block - 1u : s->executed;
    b->open_ns = shell_mono(s);
    return true;
}

/* Only the members that are no views are valid afterwards. */
static bool load(struct node_shell *s, uint64_t height, struct node_block *out)
{
    uint64_t room[RECORD_ROOM / sizeof(uint64_t)];
    struct td_arena arena;
    td_arena_init(&arena, room, sizeof room);
    return node_block_load(s->o.genesis, s->reader, height, false, false, &arena, out) == TD_OK;
}

/* A batch's last block has its units, and the block before that its length.  False: it is pruned,
 * precedes this node's snapshot, or is damaged until mend.c repairs it. */
static bool count_older_batch(struct node_shell *s)
{
    struct shell_backlog *b = s->backlog;
    struct node_block last, previous;
    if (b->older_end == 0 || !load(s, b->older_end, &last) || !last.executed || last.bare ||
        last.stand_in || !load(s, b->older_end - 1u, &previous) ||
        previous.state.batch_count >= b->older_end)
        return false;
    bft_backlog_prepend(&b->count, last.exec.batch_native);
    b->older_end -= previous.state.batch_count + UINT64_C(1);
    return true;
}

static void count_back_to(struct node_shell *s, uint64_t proven)
{
    struct shell_backlog *b = s->backlog;
    b->lacking = false;
    for (uint32_t i = 0; i < READS_MAX && !b->lacking && bft_backlog_wants_older(&b->count, proven);
         i++)
        b->lacking = !count_older_batch(s);
}

/* For block `height`, by L1's final blocks up to `l1_number`. */
static struct node_backlog backlog_at(struct node_shell *s, uint64_t height, uint64_t l1_number)
{
    const struct node_shell_l1 *l1 = s->o.l1;
    struct shell_backlog *b = s->backlog;
    struct node_l1_proofs proofs = {0};
    struct node_backlog is = {.state = NODE_BACKLOG_OPEN};
    is.known = l1 != NULL && l1->proofs != NULL && l1->proofs(l1->ctx, l1_number, &proofs);
    is.capacity = proofs.capacity > 0 ? proofs.capacity : s->o.genesis->proving_capacity;
    is.bound = node_capacity_bound(is.capacity, s->o.max_lag_units);
    /* Without a reading, this would go through the chain's whole history. */
    if (is.known || bft_backlog_check(&b->count, height, 0, is.bound) == BFT_BACKLOG_UNCOUNTED)
        count_back_to(s, proofs.proven);
    is.units = bft_backlog_units(&b->count, proofs.proven);
    const enum bft_backlog_verdict verdict =
        bft_backlog_check(&b->count, height, proofs.proven, is.bound);
    b->deferred = b->deferred || verdict == BFT_BACKLOG_UNEXECUTED;
    /* A development chain may never be proven, and its new validators must vote all the same. */
    if (verdict == BFT_BACKLOG_WITHIN ||
        (verdict == BFT_BACKLOG_UNCOUNTED && b->lacking && s->o.genesis->development))
        return is;
    is.state = !is.known                     ? NODE_BACKLOG_L1_UNREAD
               : verdict == BFT_BACKLOG_OVER ? NODE_BACKLOG_FULL
                                             : NODE_BACKLOG_UNCOUNTED;
    return is;
}

bool shell_backlog_admits(struct node_shell *s, uint64_t height)
{
    return s->backlog == NULL || backlog_at(s, height, UINT64_MAX).state == NODE_BACKLOG_OPEN;
}

/* A later block of L1 may be the stricter one: governance can revert proofs and lower the capacity.
 */
bool shell_backlog_admits_own(struct node_shell *s, uint64_t height, uint64_t l1_number)
{
    return shell_backlog_admits(s, height) &&
           (s->backlog == NULL || backlog_at(s, height, l1_number).state == NODE_BACKLOG_OPEN);
}

static void set_tip(struct node_shell *s, const struct node_backlog *is)
{
    struct shell_backlog *b = s->backlog;
    const uint64_t per_gas = exec_chain_prices(&s->o.genesis->params, 2).native_per_gas;
    /* A development chain may never be proven, unless it has named a bound. */
    const bool has_named = is->capacity > 0 || s->o.max_lag_units != NODE_LAG_UNITS_UNSET;
    const bool asks = is->known && (has_named || !s->o.genesis->development);
    const uint64_t bound = asks ? is->bound : 0;
    b->tip = shell_backlog_tip(is->units, bound, per_gas);
    atomic_store(&b->quoted_tip,
                 shell_backlog_tip(is->units + bound / QUOTE_MARGIN_PARTS, bound, per_gas));
    if (s->mempool != NULL)
        node_mempool_set_tip_min(s->mempool, b->tip, (uint64_t)shell_mono(s));
}

uint64_t shell_backlog_tip_asked(const struct node_shell *s)
{
    return s->backlog == NULL ? 0 : s->backlog->tip;
}

uint64_t node_shell_backlog_tip(const struct node_shell *s)
{
    return s->backlog == NULL ? 0 : atomic_load(&s->backlog->quoted_tip);
}

void shell_backlog_executed(struct node_shell *s, const struct bft_header *h, uint64_t units)
{
    struct shell_backlog *b = s->backlog;
    if (b == NULL)
        return;
    bft_backlog_append(&b->count, units, h->end_batch);
    TD_ASSERT(b->count.height == h->height);
    if (s->o.l1 != NULL && h->tx_count > 0) {
        const struct node_backlog is = backlog_at(s, h->height + 1u, UINT64_MAX);
        set_tip(s, &is);
    }
    if (!b->deferred)
        return;
    b->deferred = false;
    shell_payloads_retry(s);
}

static void log_change(struct node_shell *s, const struct node_backlog *is)
{
    struct shell_backlog *b = s->backlog;
    const bool open = is->state == NODE_BACKLOG_OPEN;
    if (open)
        b->open_ns = shell_mono(s);
    if (is->state == b->logged || (!open && shell_mono(s) - b->open_ns < GRACE_NS))
        return;
    b->logged = is->state;
    const struct td_log_field fields[] = {TD_LOG_STR("why", node_backlog_text(is->state)),
                                          TD_LOG_U64("units", is->units),
                                          TD_LOG_U64("bound", is->bound)};
    if (open)
        TD_LOG(s->o.log, TD_LOG_INFO, "l1", "transactions are ordered again", fields[1], fields[2]);
    else
        td_log_put(s->o.log, &(struct td_log_event){.level = TD_LOG_WARN,
                                                    .mod = "l1",
                                                    .msg = "transactions wait for proofs",
                                                    .code = NODE_T_BACKLOG,
                                                    .hint = "see docs/operate/capacity.md",
                                                    .fields = fields,
                                                    .field_count = 3});
}

uint64_t shell_backlog_units(struct node_shell *s, uint64_t proven)
{
    count_back_to(s, proven);
    return bft_backlog_units(&s->backlog->count, proven);
}

static bool lags(const struct node_shell *s, uint64_t height, uint64_t most_blocks)
{
    return most_blocks > 0 && node_shell_head(s) > height + most_blocks;
}

/* What L1 has not got rests on the quorum alone, so it must not grow without end. */
static void apply_backpressure(struct node_shell *s, struct node_backlog *is, uint64_t day_units)
{
    const struct node_shell_l1 *l1 = s->o.l1;
    struct shell_backlog *b = s->backlog;
    const struct node_l1_progress p = l1 != NULL && l1->progress != NULL
                                          ? l1->progress(l1->ctx)
                                          : (struct node_l1_progress){.known = false};
    if (!p.known && day_units == 0)
        return;
    /* Of blocks before its snapshot a node cannot tell whether L1 has proven them. */
    const uint64_t oldest = node_shell_oldest(s);
    const uint64_t proven = oldest > p.safe_block ? oldest - 1u : p.safe_block;
    const uint64_t counted = shell_backlog_units(s, p.proven);
    const uint64_t units = is->known && is->units < counted ? is->units : counted;
    /* `lacking` is by the count above, so this ends before the proof is final. */
    is->needs_proof = is->state == NODE_BACKLOG_UNCOUNTED && b->lacking;
    is->committed = p.committed_block;
    is->unproven_units = units;
    is->paused = (is->bound > 0 && (units > is->bound || (day_units > 0 && units > day_units))) ||
                 lags(s, p.committed_block, s->o.max_uncommitted_blocks) ||
                 lags(s, proven, s->o.max_unproven_blocks);
    if (is->paused != b->paused)
        TD_LOG(s->o.log, TD_LOG_INFO, "l1",
               b->paused ? "L1 has caught up: transactions are taken again"
                         : "L1 is too far behind: no new transactions are taken",
               TD_LOG_U64("committed", p.committed_block), TD_LOG_U64("safe", p.safe_block),
               TD_LOG_U64("unproven_units", units));
}

struct node_backlog node_shell_backlog(struct node_shell *s, uint64_t day_units)
{
    const bool follower = td_addr_is_zero(&s->self);
    if (s->backlog == NULL || (follower && s->o.l1 == NULL))
        return (struct node_backlog){.state = NODE_BACKLOG_OPEN};
    struct node_backlog is = backlog_at(s, s->executed + 1u, UINT64_MAX);
    if (follower && is.state != NODE_BACKLOG_FULL) /* what it cannot tell holds up nobody */
        is.state = NODE_BACKLOG_OPEN;
    log_change(s, &is);
    set_tip(s, &is);
    is.tip = s->backlog->tip;
    apply_backpressure(s, &is, day_units);
    s->backlog->paused = is.paused;
    node_mempool_pause(s->mempool, is.paused || s->o.genesis->era.read_only);
    return is;
}
