/* Whether this node has executed up to a head that its peers confirm.
 *
 *     UNCONFIRMED ──peers report a height──▶ BEHIND ──executed up to it──▶ CURRENT
 *          ▲                                    ▲                             │
 *          ╰────────── nobody reports ──────────┴───────── it lags ───────────╯
 *
 * 1. A Status is only a claim.  The height that counts is the highest that validators with over a
 *    third of the stake claim, so one of them is honest.  Where fewer report, it is the lower
 *    median of all peers, and confirms only while the newest block is recent.  While proposals
 *    arrive and become final here, it is the lowest, so one honest peer is enough.
 * 2. A sole sequencer that has passed its start check (sole.h) is its own confirmation.
 * 3. A current node stays so through the lag of a busy pipeline, so that health does not flap.
 *
 * Block sync does not depend on this: it follows any claim (consensus/sync.c).  All on the loop. */
#pragma once

#include "node/shell/shell.h"

/* Zeroed at the start. */
struct shell_catchup {
    enum node_sync state;
    bool begun;
    uint64_t known;       /* the highest height that is certified or confirmed */
    uint64_t start_final; /* the final height at the start */
    uint64_t goal;        /* `known` when the last goal was reached, at goal_ns */
    uint64_t final;       /* the final height, which last rose at final_ns */
    int64_t begun_ns, goal_ns, final_ns;
};

struct shell_catchup_input {
    int64_t now_ns;
    uint64_t head;        /* executed and on disk */
    uint64_t head_age_ms; /* by its timestamp */
    uint64_t final;
    uint64_t certified; /* the highest height with a certificate here; at least `final` */
    uint64_t claimed;   /* by peers, as in 1 */
    bool confirmed;
};

/* Pure. */
void shell_catchup_step(struct shell_catchup *c, const struct shell_catchup_input *in);

/* s->catchup, one step on. */
struct shell_catchup shell_catchup_now(const struct node_shell *s);
/* Fills sync, highest_known and head_age_ns. */
void shell_catchup_status(const struct node_shell *s, struct node_shell_status *out);
