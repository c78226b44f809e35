#include "chain/batch/lag.h"

#include <inttypes.h>
#include <stdio.h>

#define SPAN_BYTES 32u

static const char *span(char out[SPAN_BYTES], uint64_t from_s, uint64_t to_s)
{
    const uint64_t s = to_s > from_s ? to_s - from_s : 0;
    if (s < 120u)
        (void)snprintf(out, SPAN_BYTES, "%" PRIu64 " s", s);
    else if (s < 3600u)
        (void)snprintf(out, SPAN_BYTES, "%" PRIu64 " min", s / 60u);
    else
        (void)snprintf(out, SPAN_BYTES, "%" PRIu64 " h %" PRIu64 " min", s / 3600u, s / 60u % 60u);
    return out;
}

bool node_proof_lag_next(char out[NODE_LAG_TEXT_BYTES], const struct node_proof_lag *lag,
                         uint64_t now_s)
{
    char time[SPAN_BYTES];
    const bool is_early = now_s < lag->due_s;
    if (lag->due_s == 0)
        return false;
    (void)(is_early ? span(time, now_s, lag->due_s) : span(time, lag->due_s, now_s));
    if (lag->ended_s == 0)
        (void)snprintf(out, NODE_LAG_TEXT_BYTES, "batch %" PRIu64 " is open, and %s %s%s",
                       lag->batch, is_early ? "ends within" : "should have ended", time,
                       is_early ? "" : " ago");
    else if (lag->has_budget && is_early)
        (void)snprintf(out, NODE_LAG_TEXT_BYTES,
                       "the daily budget may hold batch %" PRIu64 " back for up to %s", lag->batch,
                       time);
    else if (!lag->is_committed)
        (void)snprintf(out, NODE_LAG_TEXT_BYTES,
                       "batch %" PRIu64 " ended %s ago, and waits for its commit", lag->batch,
                       span(time, lag->ended_s, now_s));
    else
        (void)snprintf(out, NODE_LAG_TEXT_BYTES, "the proof of batch %" PRIu64 " %s %s: %s",
                       lag->batch, is_early ? "is due in" : "has been due for", time,
                       node_due_text(lag->reason));
    return true;
}
