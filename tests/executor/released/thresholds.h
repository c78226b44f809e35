/* Blocks at the threshold of each meter.  A statement does not show time units or memory, so guests
 * that count them differently disagree only on such blocks.
 *
 * Before a random block runs, entries are appended that bring one meter to one below its threshold,
 * to it, and to one above.  A last entry, the probe, must be held back exactly from the threshold
 * on, and every image must state what the node does.  Then the chain goes on as it was. */
#pragma once

#include "tests/executor/block/chain.h"
#include "tests/executor/evm/world.h"

/* Puts the accounts that this needs into the chain's genesis. */
void thresholds_put(struct chain *c, struct world *assembler);
/* From here on, each meter is tried in one block of each version.  Those whose blocks take long are
 * tried only for one seed in four.  One chain at a time. */
void thresholds_begin(struct chain *c, uint64_t seed);
/* Returns whether all trials have held since then.  One that fails prints why. */
bool thresholds_hold(void);
