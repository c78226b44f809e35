/* The time that the core is told, and what is known about this machine's clock.  [P-10.10]
 *
 * Timestamps never fall, and L1 takes no batch that ends over 60 s ahead of it.  In a set, the
 * others refuse a block from the future.  A sole sequencer has nobody to do that, so it keeps an
 * expected time, which runs with the monotonic clock, and uses it in place of a wall clock that is
 * more than SHELL_CLOCK_TOLERANCE_MS away.  Blocks continue meanwhile.
 *
 * With an L1 the expected time begins at the newest block, and moves to the median of itself, the
 * wall clock and L1's latest block, so no one of the three decides.  Without an L1 it begins at the
 * wall clock, and follows one that stays away for five minutes.
 *
 * Both clocks running fast together look the same as an endpoint that falls behind.  That is
 * reported and not corrected: L1 alone must never hold the time back.
 *
 * Other nodes use the wall clock, and compare it with the leaders'.  All on the loop. */
#pragma once

#include "node/shell/shell.h"

/* Half of what L1 allows, and more than its latest block is usually old. */
#define SHELL_CLOCK_TOLERANCE_MS INT64_C(30000)
#define SHELL_CLOCK_PATIENCE_MS INT64_C(300000)
#define SHELL_CLOCK_SAMPLES 16u

/* ---- the rule: pure.  All times are in ms; an offset is Unix time less monotonic time. */

struct shell_expected {
    int64_t offset;
    bool confirmed;       /* false: it is only a lower bound */
    int64_t l1, l1_mono;  /* L1's time at the last reading, and when that was; 0: none */
    int64_t l1_lag;       /* the least by which L1's last new block was behind the time to sign */
    int64_t differs_mono; /* since when the wall clock is not used; 0: it is */
};

/* The time to sign. */
int64_t shell_expected_time(const struct shell_expected *e, int64_t wall, int64_t mono);
/* L1's latest block has this timestamp. */
void shell_expected_read(struct shell_expected *e, int64_t l1, int64_t wall, int64_t mono);
/* Call it regularly. */
void shell_expected_tick(struct shell_expected *e, bool has_l1, int64_t wall, int64_t mono);

/* What the final blocks' timestamps show of the other leaders' clocks.  Zero it first. */
struct shell_leaders {
    struct shell_clock_sample {
        uint32_t leader;
        int64_t skew;               /* its clock less this one */
    } samples[SHELL_CLOCK_SAMPLES]; /* a ring */
    uint64_t sample_count;
    uint64_t last_ts;
    bool follows_own;         /* the last timestamp that a leader could choose was this node's */
    int64_t lead, prior_lead; /* the least by which it was ahead then, and at its turn before */
};

/* Takes the next final block, whose proposal arrived when this node's clock showed `wall`, after a
 * way of at most `delta`. */
void shell_leaders_see(struct shell_leaders *l, uint64_t ts, uint32_t leader, bool is_own,
                       int64_t wall, int64_t delta);
/* Returns their clocks less this one, as far as a majority of the recent leaders agree on it. */
int64_t shell_leaders_skew(const struct shell_leaders *l);

/* ---- in the shell */

struct shell_clock {
    struct shell_expected expected;
    uint64_t l1_readings; /* those that were taken */
    int64_t begun_mono, warn_mono;
    bool warned;
    char problem[NODE_REASON_BYTES]; /* empty: none */
    int64_t skew_ms;                 /* with a problem: the right time less the wall clock */
    struct shell_leaders leaders;
    uint64_t live_ts_ms; /* of the newest final block that came as a proposal; 0: none */
    int64_t live_ns;     /* ... and when that arrived */
};

/* Unix time in ms for all that is signed or compared with a block's timestamp. */
uint64_t shell_time_ms(const struct node_shell *s);

/* After the restore, before the core starts. */
void shell_clock_start(struct node_shell *s);
/* Call it regularly: it takes L1's time, and logs. */
void shell_clock_check(struct node_shell *s);
/* Whether a sole sequencer should wait a moment longer for L1's time before its first block. */
bool shell_clock_waits(const struct node_shell *s);
/* A block became final whose proposal arrived at monotonic time met_ns. */
void shell_clock_sample(struct node_shell *s, const struct bft_header *h, int64_t met_ns);
/* Fills now_ms and the members on the clock. */
void shell_clock_status(const struct node_shell *s, struct node_shell_status *out);
