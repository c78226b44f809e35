/* What depends on the protocol version, as functions of chain and cursor: voters, leaders and RPC
 * ask here what the executor will do.  The numbers are in executor/limits.h.
 *
 *     version 1 blocks ... endBatch │ version 2 blocks ...
 *                                   └ the first block of a batch may raise the version by one
 *
 * 1. A block runs by its header's version: the block that raises it runs by the new rules.
 * 2. Version 1's prices, limits and encodings are frozen.
 * 3. `version` is 1 .. EXEC_VERSION_MAX everywhere. */
#pragma once

#include "base/core/versions.h"
#include "executor/chain.h"
#include "executor/limits.h"

/* May a header of `version` follow one of `parent`? */
static inline bool exec_version_follows(uint32_t parent, uint32_t version, bool first_of_batch)
{
    return version == parent ||
           (first_of_batch && version == parent + 1u && version <= EXEC_VERSION_MAX);
}

/* Make a cursor of version 1 one of version 2, without excess: for a new genesis. */
void exec_cursor_start_v2(struct exec_cursor *c, uint64_t native_target, uint64_t data_target);
/* Raise the version by one, as a raising block does first.  From version 1 that sets the targets
 * with which an upgraded chain starts. */
void exec_cursor_upgrade(struct exec_cursor *c, const struct exec_chain *chain);

static inline bool exec_native_target_valid(uint64_t units)
{
    return units >= EXEC_NATIVE_TARGET_MIN && units <= EXEC_TARGET_MAX;
}

static inline bool exec_data_target_valid(uint64_t bytes)
{
    return bytes >= EXEC_DATA_TARGET_MIN && bytes <= EXEC_TARGET_MAX;
}

/* The prices in force: in version 2 clamped to their bounds, with its cap of native units. */
struct exec_prices exec_chain_prices(const struct exec_chain *chain, uint32_t version);

/* The greatest gas limit of a transaction. */
static inline uint64_t exec_tx_gas_max(const struct exec_chain *chain, uint32_t version)
{
    return td_protocol_has_targets(version) && chain->gas_limit > EXEC_TX_GAS_MAX
               ? EXEC_TX_GAS_MAX
               : chain->gas_limit;
}

static inline uint64_t exec_env_gas_max(const struct exec_block_env *env)
{
    return env->upgrades > 0 && env->gas_limit > EXEC_TX_GAS_MAX ? EXEC_TX_GAS_MAX : env->gas_limit;
}

/* Native units from which a block starts no further entry; for a cursor of version 2. */
static inline uint64_t exec_native_threshold(const struct exec_cursor *c)
{
    uint64_t twice = 2u * c->native_target;
    return twice > EXEC_NATIVE_THRESHOLD_MIN ? twice : EXEC_NATIVE_THRESHOLD_MIN;
}

/* What a block used, its own work included and skipped entries left out. */
struct exec_usage {
    uint64_t gas, native, bytes;
};

/* Advance the cursor's base fee, and in version 2 its excesses, over a block.  Version 1:
 * exec_base_fee_next.  Version 2, for native units and for bytes:
 *
 *     excess' = max(0, excess + used - target)
 *     step    = min(1/8, (used - target) / (8 L))      L: threshold + cap; gas limit / 16
 *
 * and the fee is the greatest of EIP-1559's and, for each with excess' > 0, base fee * (1 + step)
 * rounded up; at least the cursor's floor and at most 2^128.  As in EIP-1559 a rise is at least
 * 1 wei, also from 0. */
void exec_fee_advance(struct exec_cursor *c, const struct exec_chain *chain,
                      const struct exec_usage *used);

/* The base fee at which a published byte pays twice `byte_price`, L1's in wei: rounded up, at most
 * 2^128, and 0 on a chain that charges nothing for bytes. */
void exec_fee_floor(struct exec_u256 *out, const struct exec_chain *chain,
                    const struct exec_u256 *byte_price);
