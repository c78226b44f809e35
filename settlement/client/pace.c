#include "settlement/client/pace.h"

/* Below this block time the chain is a local one, where latency matters and requests are free. */
#define LOCAL_BLOCK_MS 3000u

static uint64_t min_of(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* Timestamps are exact, but jump when a local chain was paused; the time that has passed here
 * bounds them. */
static uint64_t block_time(const struct l1_pace *p, uint64_t now_ms, const struct l1_head *head)
{
    const uint64_t seconds = head->time > p->head.time ? head->time - p->head.time : 0;
    return min_of(min_of(seconds, UINT32_MAX) * 1000u, 2u * (now_ms - p->moved_ms)) /
           (head->number - p->head.number);
}

bool l1_pace_seen(struct l1_pace *p, uint64_t now_ms, const struct l1_head *head)
{
    const bool moved =
        head != NULL &&
        (!p->seen || head->number > p->head.number ||
         (head->number == p->head.number && !td_hash_eq(&head->hash, &p->head.hash)));
    if (moved) {
        /* The estimate at most doubles, so that one late block does not hide the next ones. */
        const uint64_t most_ms = p->block_ms == 0 ? UINT64_MAX : 2u * p->block_ms;
        if (p->seen && head->number > p->head.number)
            p->block_ms = min_of(block_time(p, now_ms, head), most_ms);
        p->head = *head;
        p->seen = true;
        p->moved_ms = now_ms;
    }
    uint64_t wait = p->block_ms < LOCAL_BLOCK_MS ? p->block_ms / 2u : p->block_ms;
    if (head == NULL)
        wait = (uint64_t)L1_PACE_MIN_MS << min_of(p->failures, 5);
    else if ((now_ms - p->moved_ms) / 3u > wait) /* a head that stands still is asked for less */
        wait = (now_ms - p->moved_ms) / 3u;
    p->failures = head == NULL ? p->failures + 1u : 0;
    p->due_ms = now_ms + (wait < L1_PACE_MIN_MS ? L1_PACE_MIN_MS : min_of(wait, L1_PACE_MAX_MS));
    return moved;
}
