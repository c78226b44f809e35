#include "node/shell/clock.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "node/shell/sole.h"

#define MS_NS INT64_C(1000000)
/* How far ahead of L1 a batch may end. */
#define L1_ALLOWANCE_MS (2 * SHELL_CLOCK_TOLERANCE_MS)
/* L1 usually answers sooner than this after a start. */
#define L1_WAIT_MS 2000
#define WARN_AGAIN_MS 60000
/* Far beyond any real timestamp; sums of times stay in range. */
#define L1_TIME_MAX_S (UINT64_C(1) << 40)

static int64_t min_of(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static int64_t max_of(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

/* ---- the rule */

int64_t shell_expected_time(const struct shell_expected *e, int64_t wall, int64_t mono)
{
    const int64_t expected = mono + e->offset;
    const bool ahead = wall > expected + SHELL_CLOCK_TOLERANCE_MS;
    const bool behind = e->confirmed && wall < expected - SHELL_CLOCK_TOLERANCE_MS;
    return ahead || behind ? expected : wall;
}

void shell_expected_read(struct shell_expected *e, int64_t l1, int64_t wall, int64_t mono)
{
    int64_t expected = mono + e->offset;
    expected = min_of(max_of(expected, min_of(wall, l1)), max_of(wall, l1)); /* the median */
    if (wall <= l1 + L1_ALLOWANCE_MS) /* L1 takes this time, so a late block confirms it too */
        expected = max_of(expected, min_of(wall, l1 + L1_ALLOWANCE_MS - SHELL_CLOCK_TOLERANCE_MS));
    e->offset = expected - mono;
    e->confirmed = true;
    /* A new block may be as old as the last reading. */
    if (e->l1 != 0 && l1 > e->l1)
        e->l1_lag = shell_expected_time(e, wall, mono) - l1 - (mono - e->l1_mono);
    e->l1 = l1;
    e->l1_mono = mono;
}

void shell_expected_tick(struct shell_expected *e, bool has_l1, int64_t wall, int64_t mono)
{
    const bool differs = shell_expected_time(e, wall, mono) != wall;
    e->differs_mono = !differs ? 0 : e->differs_mono != 0 ? e->differs_mono : mono;
    if (!has_l1 && (!differs || mono - e->differs_mono >= SHELL_CLOCK_PATIENCE_MS))
        e->offset = wall - mono;
}

/* ---- a sole sequencer */

static int64_t wall_of(const struct node_shell *s)
{
    return (int64_t)td_clock_wall_ms(&s->o.clock);
}

static int64_t mono_of(const struct node_shell *s)
{
    return shell_mono(s) / MS_NS;
}

static bool reads_l1(const struct node_shell *s)
{
    return s->o.l1 != NULL && s->o.l1->latest != NULL;
}

uint64_t shell_time_ms(const struct node_shell *s)
{
    const int64_t wall = wall_of(s);
    return (uint64_t)(shell_is_sole(s) ? shell_expected_time(&s->clock.expected, wall, mono_of(s))
                                       : wall);
}

void shell_clock_start(struct node_shell *s)
{
    const int64_t newest = max_of((int64_t)s->head_ts_ms, (int64_t)s->config.genesis.ts_ms);
    s->clock.begun_mono = mono_of(s);
    s->clock.expected =
        (struct shell_expected){.offset = (reads_l1(s) ? newest : wall_of(s)) - s->clock.begun_mono,
                                .confirmed = !reads_l1(s)};
    s->clock.problem[0] = '\0';
}

bool shell_clock_waits(const struct node_shell *s)
{
    const struct shell_clock *c = &s->clock;
    return !c->expected.confirmed && c->expected.differs_mono != 0 &&
           mono_of(s) - c->begun_mono < L1_WAIT_MS;
}

static void describe(struct node_shell *s, int64_t wall, int64_t mono)
{
    struct shell_clock *c = &s->clock;
    const struct shell_expected *e = &c->expected;
    const int64_t l1_lead = e->l1 + (mono - e->l1_mono) - wall;
    c->skew_ms = shell_expected_time(e, wall, mono) - wall;
    c->problem[0] = '\0';
    if (c->skew_ms != 0 && !shell_clock_waits(s)) {
        (void)snprintf(c->problem, sizeof c->problem,
                       "this clock is %" PRId64 " s %s the time that blocks continue with; %s",
                       imaxabs(c->skew_ms) / 1000, c->skew_ms < 0 ? "ahead of" : "behind",
                       !reads_l1(s)   ? "it is used again after five minutes"
                       : e->confirmed ? "L1's latest block does not confirm it"
                                      : "L1 has not answered yet");
    } else if (e->l1 != 0 && l1_lead > L1_ALLOWANCE_MS) {
        c->skew_ms = l1_lead;
        (void)snprintf(c->problem, sizeof c->problem,
                       "this clock, and so the blocks' time, is %" PRId64 " s behind L1's",
                       l1_lead / 1000);
    } else if (e->l1_lag > L1_ALLOWANCE_MS) {
        c->skew_ms = -e->l1_lag;
        (void)snprintf(c->problem, sizeof c->problem,
                       "this clock, and so the blocks' time, is %" PRId64
                       " s ahead of L1's new blocks, unless the endpoints lag",
                       e->l1_lag / 1000);
    }
}

static void report(struct node_shell *s, int64_t mono)
{
    struct shell_clock *c = &s->clock;
    const struct td_log_field why = TD_LOG_STR("why", c->problem);
    if (c->problem[0] == '\0' && c->warned)
        TD_LOG(s->o.log, TD_LOG_INFO, "consensus", "the clock is right again",
               TD_LOG_U64("h", s->final));
    c->warned = c->warned && c->problem[0] != '\0';
    if (c->problem[0] == '\0' || mono < c->warn_mono)
        return;
    c->warned = true;
    c->warn_mono = mono + WARN_AGAIN_MS;
    td_log_put(s->o.log, &(struct td_log_event){
                             .level = TD_LOG_WARN,
                             .mod = "consensus",
                             .msg = "the sole sequencer's clock is in doubt",
                             .code = NODE_T_CLOCK_DOUBTED,
                             .hint = "synchronize the clock; if it is right, check l1.endpoints",
                             .fields = &why,
                             .field_count = 1});
}

void shell_clock_check(struct node_shell *s)
{
    struct shell_clock *c = &s->clock;
    struct node_l1_latest latest = {.readings = c->l1_readings};
    if (!shell_is_sole(s)) {
        shell_clock_start(s); /* it may become so with the next epoch */
        return;
    }
    const int64_t wall = wall_of(s), mono = mono_of(s);
    if (reads_l1(s))
        s->o.l1->latest(s->o.l1->ctx, !c->expected.confirmed || c->expected.differs_mono != 0,
                        &latest);
    if (latest.readings != c->l1_readings && latest.time < L1_TIME_MAX_S)
        shell_expected_read(&c->expected, (int64_t)latest.time * 1000, wall, mono);
    c->l1_readings = latest.readings;
    shell_expected_tick(&c->expected, reads_l1(s), wall, mono);
    describe(s, wall, mono);
    report(s, mono);
}

/* ---- other leaders */

void shell_leaders_see(struct shell_leaders *l, uint64_t ts, uint32_t leader, bool is_own,
                       int64_t wall, int64_t delta)
{
    /* After a leader whose clock is ahead, the next ones can only add a millisecond.  That shows
     * that their clocks are no later, and not that they agree with it. */
    const bool is_forced = ts == l->last_ts + 1u;
    l->last_ts = ts;
    if (!is_forced) {
        l->prior_lead = is_own && l->follows_own ? max_of(l->lead, l->prior_lead) : 0;
        l->lead = 0;
        l->follows_own = is_own;
    }
    if (is_own)
        return;
    int64_t skew = (int64_t)ts - wall;
    if (is_forced && l->follows_own) {
        /* Each such block gives only a bound, which grows until this node leads again. */
        l->lead = max_of(l->lead, -skew);
        skew = -max_of(l->lead, l->prior_lead);
    } else if (is_forced || skew < 0) {
        skew = min_of(0, skew + delta);
    }
    l->samples[l->sample_count++ % SHELL_CLOCK_SAMPLES] = (struct shell_clock_sample){leader, skew};
}

static int ascending(const void *a, const void *b)
{
    const int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return (x > y) - (x < y);
}

static int64_t nearest_zero(int64_t low, int64_t high)
{
    return max_of(low, min_of(0, high));
}

/* Each leader counts once, since one of them may have most of the turns for a while. */
int64_t shell_leaders_skew(const struct shell_leaders *l)
{
    int64_t skews[SHELL_CLOCK_SAMPLES];
    size_t count = 0;
    for (size_t i = 0; i < SHELL_CLOCK_SAMPLES; i++) {
        int64_t low = INT64_MAX, high = INT64_MIN;
        size_t last = i;
        for (size_t k = 0; k < SHELL_CLOCK_SAMPLES; k++) {
            if (l->samples[k].leader != l->samples[i].leader)
                continue;
            low = min_of(low, l->samples[k].skew);
            high = max_of(high, l->samples[k].skew);
            last = k;
        }
        if (last == i)
            skews[count++] = nearest_zero(low, high);
    }
    qsort(skews, count, sizeof skews[0], ascending);
    return nearest_zero(skews[(count - 1u) / 2u], skews[count / 2u]);
}

/* Of final blocks only, whose timestamps a quorum has checked. */
void shell_clock_sample(struct node_shell *s, const struct bft_header *h, int64_t met_ns)
{
    struct shell_clock *c = &s->clock;
    c->live_ts_ms = h->ts_ms;
    c->live_ns = met_ns;
    shell_leaders_see(&c->leaders, h->ts_ms, h->proposer, h->proposer == s->view.signer,
                      wall_of(s) - (shell_mono(s) - met_ns) / MS_NS, s->config.delta_ns / MS_NS);
}

void shell_clock_status(const struct node_shell *s, struct node_shell_status *out)
{
    const struct shell_clock *c = &s->clock;
    const int64_t most_ms = INT64_MAX / MS_NS;
    int64_t skew_ms = c->problem[0] != '\0' ? c->skew_ms : 0;
    out->now_ms = shell_time_ms(s);
    out->clock_problem = c->problem[0] != '\0' ? c->problem : NULL;
    out->clock_known = shell_is_sole(s) ? c->expected.l1 != 0 || out->clock_problem != NULL
                                        : c->leaders.sample_count >= SHELL_CLOCK_SAMPLES;
    if (!shell_is_sole(s))
        skew_ms = shell_leaders_skew(&c->leaders);
    out->clock_skew_ns = max_of(-most_ms, min_of(skew_ms, most_ms)) * MS_NS;
}
