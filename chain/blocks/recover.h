/* Bounds on the work that a node spends on a payload's signatures ahead of execution. */
#pragma once

#include <stdint.h>

#include "base/core/limits.h"

/* Signatures that each thread recovers at once: about 5 ms.  No more are recovered in vain in one
 * block, since no native units pay for them. */
#define NODE_RECOVER_BATCH 128u
/* But for one more after so many that the block used, with which batches grow again. */
#define NODE_RECOVER_REGAIN 16u

/* Entries and signatures to list: twice the transactions that a block can run.  Any beyond are
 * recovered singly when the block asks, and it asks only for what its units pay for. */
static inline uint32_t node_recover_list_max(uint64_t gas_limit)
{
    const uint64_t txs = gas_limit / 21000u;
    return 2u * (txs < TD_TXS_PER_BLOCK_MAX ? (uint32_t)txs : TD_TXS_PER_BLOCK_MAX);
}
