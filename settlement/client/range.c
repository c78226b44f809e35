#include "settlement/client/range.h"

/* Successes after which a limit is tested again: it may have been a dense stretch or a bad moment.
 */
#define FORGET_AFTER 32u

void l1_range_init(struct l1_range *r)
{
    *r = (struct l1_range){.blocks = L1_PAGE_BLOCKS};
}

uint32_t l1_range_next(const struct l1_range *r, uint64_t left)
{
    return left < r->blocks ? (uint32_t)left : r->blocks;
}

void l1_range_served(struct l1_range *r, uint32_t blocks)
{
    r->served = blocks;
    if (++r->streak >= FORGET_AFTER)
        r->refused = 0;
    if (r->refused == 0)
        r->blocks = r->blocks < L1_PAGE_BLOCKS_MAX / 2u ? 2u * r->blocks : L1_PAGE_BLOCKS_MAX;
    else if (r->refused > r->blocks + r->blocks / 4u)
        r->blocks += (r->refused - r->blocks) / 2u;
}

void l1_range_failed(struct l1_range *r, uint32_t blocks, bool too_large)
{
    const uint32_t half = blocks > 1 ? blocks / 2u : 1;
    r->blocks = r->served >= half && r->served < blocks ? r->served : half;
    r->served = 0;
    if (too_large) {
        r->refused = blocks;
        r->streak = 0;
    }
}
