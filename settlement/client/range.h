/* How many blocks one eth_getLogs covers.  Endpoints limit the range, the number of results, the
 * response size or the time, and few say which.  So the range halves on any failure, down to one
 * block, closes in on a limit by bisection, and tries above it again from time to time.  Pure. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* The first range; the widest one, a year of Ethereum in 161 requests. */
#define L1_PAGE_BLOCKS 4096u
#define L1_PAGE_BLOCKS_MAX 16384u

struct l1_range {
    uint32_t blocks;  /* of the next request, 1 .. L1_PAGE_BLOCKS_MAX */
    uint32_t served;  /* the last range that worked; 0: none since the last failure */
    uint32_t refused; /* the narrowest one that was too large; 0: none */
    uint32_t streak;  /* successes since then */
};

void l1_range_init(struct l1_range *r);
/* Blocks of the next request when `left` are still to be read; left >= 1. */
uint32_t l1_range_next(const struct l1_range *r, uint64_t left);
/* The outcome of a request for `blocks`.  `too_large`: TD_E_LIMIT, as against a passing failure. */
void l1_range_served(struct l1_range *r, uint32_t blocks);
void l1_range_failed(struct l1_range *r, uint32_t blocks, bool too_large);
