/* A verifying key as the contracts on L1 read it: the machine's chips as data, so that one contract
 * verifies any machine.  [prover]
 *
 *     offset  what                                                     big-endian
 *     0       set                                                      u32
 *     4       key id                                                   9 words
 *     40      root of the fixed columns' tree                          32 bytes
 *     72      chips, public values, 1 when an edge follows the chips   u8 each
 *     75      records of the chips, then of the edge
 *
 *     record
 *     0       log2 of fixed rows (255: no fixed column), public values, tuple_max, 0     u8 each
 *     4       fixed, main, bus columns; constants; columns opened at g z in the
 *             fixed, main and bus tree; interactions; values in the frame                u16 each
 *     22      bytes of the record                                                        u32
 *     26      0                                                                          6 bytes
 *     32      columns opened at g z, counted within the chip's part of the tree          u16 each
 *             constants                                                                  u32 each
 *             interactions, of an edge only: bus, length of the tuple                    u8 each
 *             operations (settlement/contracts/Air.sol)                                  u64 each
 *
 * The operations are air_program's `asserts`, an edge's `says`.  A product that one sum alone reads
 * is computed with that sum.  Behind the chip's frame lie, for a chip, 0, alpha and the constraints
 * combined so far; for an edge 0, then what it says. */
#pragma once

#include "base/core/arena.h"
#include "base/core/types.h"
#include "prover/stark/machine.h"

/* Fill *out with bytes in `arena`.  TD_E_NOMEM; TD_E_RANGE when the machine does not fit: numbers
 * above their field, more than 32 chips, or a set of another structure than F's or under 128 bits.
 * Also where the contract would check less than prv_verify: an edge with constraints of its own, or
 * so many interactions that heights the set allows could wrap a bus's count. */
TD_MUST_CHECK enum td_error prv_contract_encode(struct td_bytes *out, const struct prv_key *key,
                                                struct td_arena *arena);
