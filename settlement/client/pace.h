/* When to ask L1 for its head again.  The interval follows the block time that the answers show:
 * one request a block on Ethereum, two a second on a local chain.  Pure: the caller gives the time.
 *
 *     if (l1_pace_due(&pace, now)) {
 *         err = l1_rpc_head(rpc, tag, &head);
 *         if (l1_pace_seen(&pace, now, err == TD_OK ? &head : NULL))
 *             ... the head has moved: ask for more ...
 *     } */
#pragma once

#include "settlement/client/rpc.h"

#define L1_PACE_MIN_MS 500u
#define L1_PACE_MAX_MS 12000u /* a slot of Ethereum */

#define L1_PACE_STALE_MS 600000u

/* Zero it first.  Times are monotonic milliseconds. */
struct l1_pace {
    struct l1_head head; /* the highest one seen */
    bool seen;           /* `head` and `moved_ms` are set */
    uint64_t moved_ms;   /* when the head last moved */
    uint64_t block_ms;   /* estimate of the block time; 0: none yet */
    uint64_t due_ms;
    uint32_t failures; /* in a row */
};

static inline bool l1_pace_due(const struct l1_pace *p, uint64_t now_ms)
{
    return now_ms >= p->due_ms;
}

/* Whether the head has not moved for ten minutes: endpoints that answer may still be stuck. */
static inline bool l1_pace_stale(const struct l1_pace *p, uint64_t now_ms)
{
    return p->seen && now_ms - p->moved_ms >= L1_PACE_STALE_MS;
}

/* Record an answer, or a failure as NULL, and schedule the next request.  True: the head is the
 * first one, a higher one, or another block of the same height.  A lower head is that of a lagging
 * endpoint, and counts as no move. */
bool l1_pace_seen(struct l1_pace *p, uint64_t now_ms, const struct l1_head *head);
