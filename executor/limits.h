/* The numbers from protocol version 2 on (docs/internals/executor.md); executor/rules.h applies
 * them.
 *
 *     meter                  a block starts no entry at or above    one entry may use
 *     native units           exec_native_threshold                  exec_entry_native_max
 *     guest memory           EXEC_MEMORY_THRESHOLD                  EXEC_ENTRY_MEMORY_MAX
 *     messages of the batch  EXEC_MESSAGES_THRESHOLD                under 2^11, by gas
 *
 * All are part of the protocol: other numbers are another version. */
#pragma once

#include <stdint.h>

#include "base/core/versions.h"

/* ---- a transaction */

#define EXEC_TX_GAS_MAX (UINT64_C(1) << 24) /* EIP-7825; a deposit's gas is clipped to it */

/* Bounds on the two prices.  Within them 21,000 gas pay for a plain transfer (executor/tx/apply.c
 * asserts it); a chain that began in version 1 has its prices clamped. */
#define EXEC_NATIVE_PER_GAS_MIN 20u
#define EXEC_GAS_PER_BYTE_MAX 100u
#define EXEC_NATIVE_PER_GAS_DEFAULT 32u
#define EXEC_GAS_PER_BYTE_DEFAULT 16u

/* ---- the three meters */

/* Version 3's is what EXEC_TX_GAS_MAX buys at the default price.  The guest's meter has 31 bits. */
static inline uint32_t exec_entry_native_max(uint32_t version)
{
    return td_protocol_has_full_native_cap(version) ? UINT32_C(1) << 29 : UINT32_C(1) << 28;
}

/* Of native programs, whose units do not bound the node's time (ADR 66). */
#define EXEC_ENTRY_INSTRUCTIONS_MAX (1 << 24)
/* Likewise, of KZG point evaluations (ADR 72).  Version 2's cap on units allows 178. */
#define EXEC_ENTRY_EVALUATIONS_MAX 180
/* Time units of version 3: they count toward the threshold, and cost no gas.  They bring ecrecover,
 * KZG and BLS12-381 to so many units a gas, and are added for a skipped transaction's signature. */
#define EXEC_TIME_UNITS_PER_GAS 32u
/* 30 M gas of skipped transfers stay below the threshold.  Version 4 adds what the signature's
 * native units lost. */
#define EXEC_TIME_UNITS_SKIPPED 85000u
#define EXEC_TIME_UNITS_SKIPPED_V4 100000u
static inline uint32_t exec_time_units_skipped(uint32_t version)
{
    if (td_protocol_has_signature_batches(version))
        return EXEC_TIME_UNITS_SKIPPED_V4;
    return td_protocol_has_time_units(version) ? EXEC_TIME_UNITS_SKIPPED : 0u;
}
/* With time units the threshold is at least this: a low target means slow provers, not slow nodes.
 */
#define EXEC_TIME_THRESHOLD_MIN UINT64_C(160000000)
#define EXEC_NATIVE_THRESHOLD_MIN (UINT64_C(1) << 26)

#define EXEC_ENTRY_MEMORY_MAX (UINT64_C(64) << 20)
#define EXEC_MEMORY_THRESHOLD (UINT64_C(128) << 20)

#define EXEC_ENTRY_MESSAGES_MAX (1u << 11)
#define EXEC_MESSAGES_THRESHOLD ((1u << 16) - EXEC_ENTRY_MESSAGES_MAX)

/* ---- targets of the base fee, per block */

#define EXEC_NATIVE_TARGET_MIN (UINT64_C(1) << 17) /* above what an empty block uses */
#define EXEC_DATA_TARGET_MIN (UINT64_C(1) << 10)   /* likewise */
#define EXEC_TARGET_MAX (UINT64_C(1) << 40)        /* no sum or product of the rules wraps */
#define EXEC_DATA_TARGET_UPGRADED (UINT64_C(32) << 10)
/* A new chain's: 1,000 plain transfers to new accounts (at most 28,000 units, 132 bytes) stay below
 * both, and so do 40 Uniswap swaps; 30 M gas of transfers stay below the threshold. */
#define EXEC_NATIVE_TARGET_DEFAULT UINT64_C(80000000)
#define EXEC_DATA_TARGET_DEFAULT (UINT64_C(192) << 10)

/* ---- the state tree, which holds 2^32 - 1 leaves: by its leaves at the start of a block */

/* Transactions add no leaf.  The memory meter lets one block add fewer than 2^17. */
#define EXEC_LEAVES_FULL (UINT32_MAX - (UINT32_C(1) << 28) + 1u)
/* Nor do mints.  The rest is for the blocks' own writes, which name 8,194 leaves in all. */
#define EXEC_LEAVES_LAST (UINT32_MAX - (UINT32_C(1) << 20) + 1u)
