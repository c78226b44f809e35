#include "consensus/backlog.h"

#include "base/core/assert.h"
#include "consensus/plant.h"

#define HEIGHTS (TD_EXEC_LAG + 1u)
#define BATCHES BFT_BACKLOG_BATCHES_MAX

uint64_t bft_backlog_bound(uint64_t capacity, uint64_t limit)
{
    const uint64_t bound =
        capacity > INT64_MAX / BFT_BACKLOG_SECONDS ? INT64_MAX : capacity * BFT_BACKLOG_SECONDS;
    return bound == 0 || (limit != 0 && limit < bound) ? limit : bound;
}

void bft_backlog_init(struct bft_backlog *b, uint64_t height, uint64_t open, uint64_t units)
{
    b->height = height;
    b->open = b->oldest = open;
    b->start[open % BATCHES] = 0;
    for (uint32_t i = 0; i < HEIGHTS; i++)
        b->after[i] = units;
}

void bft_backlog_append(struct bft_backlog *b, uint64_t units, bool ends_batch)
{
    const uint64_t total = b->after[b->height % HEIGHTS] + units;
    b->after[++b->height % HEIGHTS] = total;
    if (!ends_batch)
        return;
    b->start[++b->open % BATCHES] = total;
    if (b->open - b->oldest == BATCHES)
        b->oldest++;
}

bool bft_backlog_wants_older(const struct bft_backlog *b, uint64_t proven)
{
    return proven < b->oldest && b->open - b->oldest + 1u < BATCHES;
}

void bft_backlog_prepend(struct bft_backlog *b, uint64_t units)
{
    TD_ASSERT(bft_backlog_wants_older(b, 0));
    const uint64_t end = b->start[b->oldest % BATCHES];
    b->start[--b->oldest % BATCHES] = end - units;
}

/* L1 may have proven more than the blocks up to `height`, or than this node has executed. */
static uint64_t units_up_to(const struct bft_backlog *b, uint64_t height, uint64_t proven)
{
    TD_ASSERT(b->height - height < HEIGHTS);
    if (proven > b->open)
        return 0;
    const uint64_t first = proven > b->oldest ? proven : b->oldest;
    const uint64_t units = b->after[height % HEIGHTS] - b->start[first % BATCHES];
    return units > INT64_MAX ? 0 : units;
}

uint64_t bft_backlog_units(const struct bft_backlog *b, uint64_t proven)
{
    return units_up_to(b, b->height, proven);
}

enum bft_backlog_verdict bft_backlog_check(const struct bft_backlog *b, uint64_t height,
                                           uint64_t proven, uint64_t bound)
{
    if (bound == 0 || BFT_PLANT(BFT_PLANT_BACKLOG_UNCHECKED))
        return BFT_BACKLOG_WITHIN;
    /* No vote for an executed height matters any more. */
    const uint64_t judged = height > b->height ? height : b->height;
    const uint64_t last = judged > TD_EXEC_LAG ? judged - TD_EXEC_LAG : 0;
    if (last > b->height)
        return BFT_BACKLOG_UNEXECUTED;
    if (units_up_to(b, last, proven) > bound || (proven < b->open && b->open - proven >= BATCHES))
        return BFT_BACKLOG_OVER;
    return proven < b->oldest ? BFT_BACKLOG_UNCOUNTED : BFT_BACKLOG_WITHIN;
}
