/* Precompiled contracts.  `upgrades` is the protocol version - 1.
 *
 * Version 1 has 0x01-0x09 at Prague rules: ecrecover, SHA-256, RIPEMD-160, identity, modexp
 * (EIP-2565), bn254 add, mul (EIP-196, EIP-1108) and pairing (EIP-197), blake2f (EIP-152).
 * 0x0a-0x11 are known addresses (warm) that fail there.
 *
 * Version 2 has all of Osaka's: also the KZG point evaluation (EIP-4844), BLS12-381 (EIP-2537) and
 * P256VERIFY (EIP-7951), and modexp by EIP-7823 and EIP-7883. */
#pragma once

#include "base/core/arena.h"
#include "base/core/types.h"

#define EXEC_PRECOMPILE_ECRECOVER 0x01u
#define EXEC_PRECOMPILE_KZG 0x0au  /* those of BLS12-381 follow */
#define EXEC_PRECOMPILE_P256 0x12u /* the index of 0x100; every other index is its address */

/* Indices from 1 to this one run. */
static inline uint32_t exec_precompile_count(uint32_t upgrades)
{
    return upgrades > 0 ? EXEC_PRECOMPILE_P256 : 9u;
}

enum exec_pre_result {
    EXEC_PRE_OK,
    EXEC_PRE_FAIL, /* bad input, or not covered: the call fails and takes its gas */
    EXEC_PRE_OUT_OF_GAS,
    EXEC_PRE_NATIVE, /* native units do not suffice */
    EXEC_PRE_MEMORY, /* arena exhausted */
};

/* Index of a precompile address, or 0; and the reverse. */
uint32_t exec_precompile_index(const struct td_addr *a, uint32_t upgrades);
struct td_addr exec_precompile_address(uint32_t index);

/* Charges *gas and *native first, then works.  Output is in `arena` (or a view of the input).
 * Input of any length, any content. */
enum exec_pre_result exec_precompile_run(uint32_t index, uint32_t upgrades, struct td_bytes input,
                                         int64_t *gas, int64_t *native, struct td_arena *arena,
                                         struct td_bytes *output);
