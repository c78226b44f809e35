#include "node/shell/catchup.h"

#include <stdlib.h>

#include "base/core/assert.h"
#include "node/shell/sole.h"

#define MS_NS INT64_C(1000000)
/* Between a block's certificate and the disk there are at most this many on a node that keeps up.
 * Fast chains pass it in a hiccup, so the head must be old as well. */
#define LAG_BLOCKS ((uint64_t)TD_ATTEST_SLOTS)
#define LAG_MS 2000u
/* Any block that is known for so long and not executed is a lag. */
#define OVERDUE_NS (5000 * MS_NS)
/* As long as health waits for a block. */
#define RECENT_MS 10000u
#define RECENT_INTERVALS 10u

static uint64_t max_of(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

void shell_catchup_step(struct shell_catchup *c, const struct shell_catchup_input *in)
{
    const bool was_current = c->begun && c->state == NODE_SYNC_CURRENT;
    TD_ASSERT(in->certified >= in->final);
    if (!c->begun)
        *c = (struct shell_catchup){.begun = true,
                                    .start_final = in->final,
                                    .begun_ns = in->now_ns,
                                    .final_ns = in->now_ns};
    if (in->final > c->final)
        c->final_ns = in->now_ns;
    c->final = in->final;
    c->known = max_of(max_of(in->certified, in->claimed), in->head);
    if (in->head >= c->goal || c->known < c->goal) {
        c->goal = c->known;
        c->goal_ns = in->now_ns;
    }
    const bool far = c->known - in->head > LAG_BLOCKS;
    const bool overdue = in->head < c->goal && in->now_ns - c->goal_ns >= OVERDUE_NS;
    const bool lags = was_current ? far && in->head_age_ms >= LAG_MS
                                  : far || in->head < max_of(in->claimed, c->start_final);
    c->state = lags || overdue ? NODE_SYNC_BEHIND
               : in->confirmed ? NODE_SYNC_CURRENT
                               : NODE_SYNC_UNCONFIRMED;
}

/* ---- what peers claim */

struct claim {
    uint64_t height;
    const struct td_addr *addr;
};

static int highest_first(const void *a, const void *b)
{
    const uint64_t x = ((const struct claim *)a)->height, y = ((const struct claim *)b)->height;
    return (x < y) - (x > y);
}

/* Counted from the arrival of a proposal where possible: the leaders' time may lag this clock. */
static uint64_t age_ms(const struct node_shell *s, uint64_t ts_ms)
{
    const struct shell_clock *c = &s->clock;
    const uint64_t now = c->live_ts_ms != 0
                             ? c->live_ts_ms + (uint64_t)((shell_mono(s) - c->live_ns) / MS_NS)
                             : shell_time_ms(s);
    return now > ts_ms ? now - ts_ms : 0;
}

static void read_claims(const struct node_shell *s, struct shell_catchup_input *in)
{
    const uint64_t recent_ms =
        max_of(RECENT_MS, RECENT_INTERVALS * s->o.genesis->block_interval_ms);
    const bool recent = age_ms(s, s->head_ts_ms) < recent_ms;
    const bool live = s->clock.live_ts_ms != 0 && age_ms(s, s->clock.live_ts_ms) < recent_ms;
    /* A dead connection stays up for a while. */
    const int64_t heard_since_ns = in->now_ns - 2 * bft_status_interval_ns(s->replica);
    const struct bft_set *set = s->verify_ctx.sets.cur;
    struct claim claims[BFT_PEERS_MAX];
    struct bft_bitmap who = {{0}};
    uint32_t count = 0;
    uint64_t stake = 0;
    for (uint32_t i = 0; i < BFT_PEERS_MAX; i++) {
        const struct shell_peer *p = &s->peers[i];
        if (p->up && p->has_status && (recent || p->status_ns > heard_since_ns))
            claims[count++] = (struct claim){p->final_height, &p->addr};
    }
    qsort(claims, count, sizeof claims[0], highest_first);
    for (uint32_t i = 0; i < count; i++) {
        const uint16_t signer = bft_set_find(set, claims[i].addr);
        if (signer == BFT_NO_SIGNER || bft_bitmap_has(&who, signer))
            continue;
        bft_bitmap_add(&who, signer);
        stake += set->v[signer].stake;
        if (stake >= set->weak) {
            in->claimed = claims[i].height;
            in->confirmed = true;
            return;
        }
    }
    in->claimed = count > 0 ? claims[live ? count - 1u : count / 2u].height : 0;
    in->confirmed = count > 0 && recent;
}

struct shell_catchup shell_catchup_now(const struct node_shell *s)
{
    struct shell_catchup c = s->catchup;
    struct shell_catchup_input in = {
        .now_ns = shell_mono(s),
        .head = node_shell_head(s),
        .head_age_ms =
            age_ms(s, s->stats.recent_count > 0 ? s->stats.recent[0].ts_ms : s->head_ts_ms),
        .final = s->final,
        .certified = max_of(s->final, s->view.attested_height)};
    if (s->o.genesis->era.read_only || (shell_is_sole(s) && s->view.mode == BFT_MODE_ACTIVE))
        in.confirmed = true;
    else
        read_claims(s, &in);
    shell_catchup_step(&c, &in);
    return c;
}

void shell_catchup_status(const struct node_shell *s, struct node_shell_status *out)
{
    const struct shell_catchup c = shell_catchup_now(s);
    const int64_t now_ns = shell_mono(s);
    const uint64_t running_ms = (uint64_t)((now_ns - c.begun_ns) / MS_NS);
    const uint64_t by_stamp_ms = age_ms(s, s->head_ts_ms);
    out->sync = c.state;
    out->highest_known = c.known;
    /* By timestamps alone, a clock that is behind would hide that blocks have stopped. */
    out->head_age_ns = max_of((by_stamp_ms < running_ms ? by_stamp_ms : running_ms) * MS_NS,
                              (uint64_t)(now_ns - c.final_ns));
}
