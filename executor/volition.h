/* Volition: from protocol version 3 on, a contract can keep its storage off chain
 * (docs/internals/volition.md).
 *
 * 1. A contract has da_off exactly if its creator has.  The first is the factory below.
 * 2. Its slots are in the cursor's off_tree, whose diffs form the batch's second stream
 *    (executor/data.h).  Its account, ether and code are published like any other.
 * 3. While the storage is closed no block reads that tree.  Escape blocks and the first block of an
 *    era close it, so L1's data is enough for both. */
#pragma once

#include "executor/chain.h"
#include "executor/state.h"

/* 0x..8004.  Calldata: salt 32 | init code.  It returns the 20 bytes of the new address. */
extern const struct td_addr EXEC_OFF_FACTORY_ADDRESS;
#define EXEC_OFF_FACTORY_CODE_BYTES 34u
extern const uint8_t EXEC_OFF_FACTORY_CODE[EXEC_OFF_FACTORY_CODE_BYTES];

#if __STDC_HOSTED__
/* That address, for calldata of at least 32 bytes. */
struct td_addr exec_off_factory_creates(struct td_bytes calldata);
#endif

/* Between transactions.  Ether at the address stays. */
void exec_off_factory_put(struct exec_state *state);

/* Sets env->off_chain and off_tree_full for what runs at this cursor. */
void exec_off_chain_env(struct exec_block_env *env, const struct exec_cursor *cursor);

/* In wei a gas, for the block after `cursor`: min(7/8 of the fee floor, base fee - its minimum). */
struct exec_u256 exec_rebate(const struct exec_cursor *cursor, const struct exec_chain *chain);
