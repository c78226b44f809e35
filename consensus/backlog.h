/* The bound on unproven work.  [P-7.7]
 *
 * An escape drops what is unproven, so validators order no transactions while the provers are too
 * far behind.  This keeps the running total of native units by which they decide:
 *
 *     batch     oldest          proven                   open
 *             ──┬───────┬───────┬───────┬───────┬───────┬────────▶ executed blocks
 *     prepend ◀─╯               ╰─────── backlog ─────────╯  ╰─▶ append
 *                                                       h - 3
 *
 * 1. Totals count from an arbitrary start, modulo 2^64; only their differences mean anything.
 * 2. open - oldest < BFT_BACKLOG_BATCHES_MAX.
 * 3. Every function takes constant time. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/core/limits.h"

/* The bound, in seconds of the proving capacity. */
#define BFT_BACKLOG_SECONDS UINT64_C(21600)
/* So many unproven batches count as over the bound: 45 days of production's shortest. */
#define BFT_BACKLOG_BATCHES_MAX 65536u

struct bft_backlog {
    uint64_t height;                         /* of the newest executed block */
    uint64_t open;                           /* the batch that the next block belongs to */
    uint64_t oldest;                         /* the first batch that is counted */
    uint64_t after[TD_EXEC_LAG + 1u];        /* total after a block, by height */
    uint64_t start[BFT_BACKLOG_BATCHES_MAX]; /* total before a batch, by number */
};

enum bft_backlog_verdict {
    BFT_BACKLOG_WITHIN,
    BFT_BACKLOG_OVER,
    BFT_BACKLOG_UNEXECUTED, /* block h - 3 has not been appended */
    BFT_BACKLOG_UNCOUNTED,  /* within the bound, but earlier batches are unproven too */
};

/* Native units; 0: there is no bound.  `capacity` is in units a second and `limit` in units, and
 * either is 0 if there is none. */
uint64_t bft_backlog_bound(uint64_t capacity, uint64_t limit);

/* After block `height`, with `units` in the open batch so far.  That block's total also stands for
 * its predecessors', which errs towards waiting. */
void bft_backlog_init(struct bft_backlog *b, uint64_t height, uint64_t open, uint64_t units);
/* The next executed block. */
void bft_backlog_append(struct bft_backlog *b, uint64_t units, bool ends_batch);
/* Whether batch oldest - 1 is needed when `proven` batches are proven, and has room. */
bool bft_backlog_wants_older(const struct bft_backlog *b, uint64_t proven);
/* That batch's units. */
void bft_backlog_prepend(struct bft_backlog *b, uint64_t units);

/* Units of the counted blocks behind the first `proven` batches. */
uint64_t bft_backlog_units(const struct bft_backlog *b, uint64_t proven);
/* Whether block `height` may have transactions.  Any height is allowed. */
enum bft_backlog_verdict bft_backlog_check(const struct bft_backlog *b, uint64_t height,
                                           uint64_t proven, uint64_t bound);
