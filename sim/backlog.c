/* An overloaded chain, with production's delays on L1 and the least proving capacity.  [P-7.7]
 *
 *     honest leaders fill the target ───────╮
 *     under a third ignore the bound, and ──┼─▶ batches ─▶ provers at half ─▶ L1 ─▶ final on L1
 *       propose the largest blocks          │              of the capacity     │         │
 *     the inbox is flooded ─────────────────╯         escape, once overdue ◀───╯      voters
 *
 * A payload stands for transactions.  Requests are no entries here: the block that advances the
 * origin is charged for all of them. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/core/assert.h"
#include "common/exit_codes.h"
#include "consensus/backlog.h"
#include "sim/run.h"

#define HOUR_S UINT64_C(3600)
#define DAY_S (24u * HOUR_S)
#define L1_BLOCK_S ((uint64_t)(SIM_L1_BLOCK_NS / SIM_SEC))
#define L1_FINALITY_S (96u * L1_BLOCK_S)
#define L1_PROOF_S (5u * L1_BLOCK_S) /* a proof's transactions */
#define OVERDUE_S (4u * DAY_S)

#define CAPACITY UINT64_C(640000)
/* A block's threshold and one entry's cap in version 3. */
#define BLOCK_UNITS_MAX ((UINT64_C(1) << 26) + (UINT64_C(1) << 29))
/* Once the backlog is full, the flooder buys six hours of the inbox's rate at once.  The surcharge
 * is then e^10 gwei a gas. */
#define BURST_AT_S (DAY_S / 2u)
#define BURST_S (6u * HOUR_S)
/* What the manual promises. */
#define BACKLOG_S_MAX (10u * HOUR_S)
#define REQUEST_S_MAX (2u * DAY_S)

struct batch {
    uint64_t last_block;
    uint64_t total;    /* units of the chain up to its end */
    uint64_t inbox_s;  /* it has the requests up to this time */
    uint64_t proven_s; /* when L1 accepts its proof */
};

struct voter {
    struct bft_backlog backlog;
    const struct sim_block *deferred; /* whose vote waits; NULL: none */
};

struct overload {
    struct sim_overload *out;
    struct voter *voters;  /* owned; by node */
    struct batch *batches; /* owned; entry 0 is genesis, entry n ends n batches */
    uint64_t count, cap;   /* batches that have ended; entries */
    uint64_t total;        /* units of all final blocks */
    uint64_t busy_ms;      /* until when the provers have work */
};

static bool is_byzantine(const struct sim_world *w, uint32_t node)
{
    return node < (w->node_count - 1u) / 3u;
}

static uint64_t l1_time_s(uint64_t number)
{
    return number > SIM_L1_START ? (number - SIM_L1_START) * L1_BLOCK_S : 0;
}

static uint64_t inbox_units(const struct bft_header *h)
{
    const uint64_t time_s = l1_time_s(h->origin.number);
    return (time_s + (time_s >= BURST_AT_S ? BURST_S : 0)) * (CAPACITY / 4u);
}

static uint64_t units_of(const struct sim_world *w, uint64_t height)
{
    const struct sim_block *b = w->chain.final[height].block;
    const struct bft_header *parent =
        height == 1 ? &w->base.genesis : &w->chain.final[height - 1u].block->header;
    const uint64_t interval = CAPACITY * (uint64_t)(w->cfg.interval_ns / SIM_MS) / 1000u;
    const uint64_t own = b->payload == NULL                    ? interval / 8u
                         : is_byzantine(w, b->payload->author) ? BLOCK_UNITS_MAX
                                                               : interval / 2u;
    return own + inbox_units(&b->header) - inbox_units(parent);
}

/* Batches that L1 has proven at this time. */
static uint64_t proven_at(const struct overload *o, uint64_t time_s)
{
    uint64_t low = 0, high = o->count;
    while (low < high) {
        const uint64_t middle = high - (high - low) / 2u;
        if (o->batches[middle].proven_s <= time_s)
            low = middle;
        else
            high = middle - 1u;
    }
    return low;
}

/* ---- validators */

static bool admits(const struct sim_world *w, const struct sim_node *n, uint64_t height,
                   uint64_t l1_number)
{
    const struct overload *o = w->hook;
    const uint64_t time_s = l1_time_s(l1_number);
    const uint64_t proven = time_s > L1_FINALITY_S ? proven_at(o, time_s - L1_FINALITY_S) : 0;
    return is_byzantine(w, n->id) ||
           bft_backlog_check(&o->voters[n->id].backlog, height, proven,
                             bft_backlog_bound(CAPACITY, 0)) == BFT_BACKLOG_WITHIN;
}

static bool may_fill(struct sim_world *w, struct sim_node *n, const struct bft_effect *fx)
{
    return admits(w, n, fx->u.make.height, n->l1_head) &&
           admits(w, n, fx->u.make.height, fx->u.make.origin_max);
}

static bool may_vote(struct sim_world *w, struct sim_node *n, const struct sim_block *b)
{
    const struct overload *o = w->hook;
    const bool now = admits(w, n, b->header.height, n->l1_head);
    o->voters[n->id].deferred = now ? NULL : b;
    return now;
}

static void on_progress(struct sim_world *w, struct sim_node *n)
{
    const struct overload *o = w->hook;
    struct voter *v = &o->voters[n->id];
    const struct sim_block *b = v->deferred;
    for (uint64_t h = v->backlog.height + 1u; h <= n->disk.live.executed_height; h++)
        bft_backlog_append(&v->backlog, units_of(w, h), w->chain.final[h].block->header.end_batch);
    if (b == NULL || !may_vote(w, n, b))
        return;
    struct bft_event ev = {.kind = BFT_EV_PAYLOAD_READY, .peer = BFT_NO_PEER};
    ev.u.verdict.hash = b->hash;
    ev.u.verdict.valid = true;
    sim_node_step(w, n, &ev);
}

/* ---- provers and L1 */

static void end_batch(struct overload *o, const struct bft_header *h, uint64_t now_s)
{
    if (o->count + 1u == o->cap) {
        struct batch *more = realloc(o->batches, 2u * o->cap * sizeof *more);
        TD_ASSERT(more != NULL);
        o->batches = more;
        o->cap *= 2u;
    }
    const uint64_t committed_ms = (now_s + L1_BLOCK_S) * 1000u;
    const uint64_t takes_ms = (o->total - o->batches[o->count].total) * 1000u / (CAPACITY / 2u);
    o->busy_ms = (o->busy_ms > committed_ms ? o->busy_ms : committed_ms) + takes_ms;
    o->batches[++o->count] = (struct batch){.last_block = h->height,
                                            .total = o->total,
                                            .inbox_s = l1_time_s(h->origin.number),
                                            .proven_s = o->busy_ms / 1000u + L1_PROOF_S};
}

static void check_l1(struct sim_world *w, uint32_t node)
{
    const struct overload *o = w->hook;
    struct sim_overload *out = o->out;
    const uint64_t now_s = (uint64_t)(w->now_ns / SIM_SEC);
    const struct batch *proven = &o->batches[proven_at(o, now_s)];
    const uint64_t backlog_s = (o->total - proven->total) / CAPACITY;
    /* Origins are final blocks, so a request is that much older than the first one that counts it.
     */
    const uint64_t request_s = now_s + L1_FINALITY_S - proven->inbox_s;
    out->backlog_s = backlog_s > out->backlog_s ? backlog_s : out->backlog_s;
    out->request_s = request_s > out->request_s ? request_s : out->request_s;
    if (request_s < OVERDUE_S)
        return;
    out->blocks_dropped = out->blocks - proven->last_block;
    sim_violate(w, node, "finality",
                "a request is overdue, and an escape drops %" PRIu64 " final blocks",
                out->blocks_dropped);
}

static void on_final(struct sim_world *w, uint32_t node, uint64_t height)
{
    struct overload *o = w->hook;
    const struct bft_header *h = &w->chain.final[height].block->header;
    if (height <= o->out->blocks)
        return;
    o->out->blocks = height;
    o->out->blocks_filled += h->tx_count > 0;
    o->total += units_of(w, height);
    if (h->end_batch)
        end_batch(o, h, (uint64_t)(w->now_ns / SIM_SEC));
    check_l1(w, node);
}

void sim_run_overloaded(const struct sim_config *cfg, struct sim_overload *out)
{
    struct sim_config quiet = *cfg;
    quiet.quiet = quiet.with_l1 = true;
    quiet.faults = 0;
    struct sim_world *w = sim_world_new(&quiet);
    struct overload o = {.out = out,
                         .voters = calloc(w->node_count, sizeof *o.voters),
                         .batches = calloc(1, sizeof *o.batches),
                         .cap = 1};
    TD_ASSERT(o.voters != NULL && o.batches != NULL);
    *out = (struct sim_overload){.blocks = 0};
    for (uint32_t i = 0; i < w->node_count; i++)
        bft_backlog_init(&o.voters[i].backlog, 0, 0, 0);
    w->hook = &o;
    w->may_fill = may_fill;
    w->may_vote = may_vote;
    w->on_progress = on_progress;
    w->on_final = on_final;
    sim_world_boot(w);
    sim_world_run(w, cfg->duration_ns);
    check_l1(w, 0); /* in case blocks have stopped */
    if (out->backlog_s > BACKLOG_S_MAX || out->request_s > REQUEST_S_MAX)
        sim_violate(w, 0, "backlog",
                    "it reached %" PRIu64 " hours, and a request waited for %" PRIu64,
                    out->backlog_s / HOUR_S, out->request_s / HOUR_S);
    out->timeouts = w->node[0].view.rounds_entered_tc;
    out->violation = w->violation;
    sim_world_free(w);
    free(o.voters);
    free(o.batches);
}

int sim_backlog(const struct sim_options *o)
{
    struct sim_overload r;
    sim_run_overloaded(&o->cfg, &r);
    printf(o->json ? "{\"blocks\":%" PRIu64 ",\"blocks_with_transactions\":%" PRIu64
                     ",\"timeouts\":%" PRIu64 ",\"backlog_hours\":%.1f,\"request_hours\":%.1f,"
                     "\"blocks_dropped\":%" PRIu64 "}\n"
                   : "final blocks      %" PRIu64 ", %" PRIu64 " with transactions\n"
                     "rounds timed out  %" PRIu64 "\n"
                     "largest backlog   %.1f hours of the capacity\n"
                     "slowest request   proven after %.1f hours\n"
                     "blocks dropped    %" PRIu64 "\n",
           r.blocks, r.blocks_filled, r.timeouts, (double)r.backlog_s / HOUR_S,
           (double)r.request_s / HOUR_S, r.blocks_dropped);
    if (!r.violation.set)
        return NODE_EXIT_OK;
    (void)fprintf(stderr, "seed %" PRIu64 ": %s: %s\n", o->cfg.seed, r.violation.property,
                  r.violation.text);
    return NODE_EXIT_CHECK_FAILED;
}
