/* Chip calls as the emulator performs them.  [prover]
 *
 * | a7 | call        | a0               | a1           | a2          | a3          | rows r       |
 * | -- | ----------- | ---------------- | ------------ | ----------- | ----------- | ------------ |
 * | 0  | halt        | in: 9 words      |              |             |             | 1            |
 * | 1  | p2_absorb   | in-out: 24 words | in: a2 words | count       |             | a2 / 15, up  |
 * | 2  | p2_path     | in-out: 9 words  | in: 9 r      | index       | levels      | levels       |
 * | 5  | u256_mulmod | out: 8 words     | in: 8 words  | in: 8 words | in: 8 words | 1            |
 * | 6  | keccakf     | in-out: 50 words |              |             |             | 24           |
 * | 7  | secp_add    | in-out: 16 words | in: 16 words |             |             | 1            |
 * | 8  | secp_double | in-out: 16 words |              |             |             | 1            |
 * | 9  | u256_muladd | in-out: 8 words  | in: 8 words  | in: 8 words | in: 8 words | 1            |
 * | 10 | u256_mulsub | in-out: 8 words  | in: 8 words  | in: 8 words | in: 8 words | 1            |
 * | 14 | u256_muldiv | out: 8 words     | in: 8 words  | in: 8 words | in: 8 words | 1            |
 * | 15 | secp_add_xy | in-out: 16 words | in: 8 words  | in: 8 words |             | 1            |
 * | 16 | secp_sub_xy | in-out: 16 words | in: 8 words  | in: 8 words |             | 1            |
 * | 17 | evm_run     | see evm_run.h    |              |             |             | 1 + steps    |
 * | 18 | bytes_copy  | out: a2 bytes    | in: a2 bytes | length      |             | 1 to 62      |
 * | 19 | bytes_clear | out: a2 bytes    |              | length      |             | 1 to 62      |
 * | 20 | bytes_xor   | in-out: a2 bytes | in: a2 bytes | length      |             | 1 to 62      |
 *
 * The modular calls give a1 a2, a0 + a1 a2 and a0 - a1 a2, modulo a3; a modulus of 0 stands for
 * 2^256.  11, 12 and 13 are u384_mulmod, u384_muladd and u384_mulsub: the same with 12 words.
 * u256_muldiv gives the lowest 256 bits of a1 a2 / a3, rounded down.  secp_add_xy and secp_sub_xy
 * add and subtract the point with x at a1 and y at a2.
 *
 * A call traps unless
 *     p2_absorb    0 < count <= 945; data and state[15 ..] < p: the words before are only written
 *     p2_path      0 < levels <= 32, index < 2^30, all words < p
 *     mulsub       a0 < modulus
 *     secp sums    coordinates < field prime, unequal x
 *     secp_double  coordinates < field prime, y > 0
 *     bytes        length <= 960, and not a1 < a0 < a1 + length; any alignment will do
 *
 * 1. r is the number of table rows with a clk of their own: one per permutation, per tree level,
 * per keccak round, per modular product, per curve operation.  This table is the only place.
 *    r is at most RV32_CALL_ROWS_MAX, so that a segment has room for any one call.
 * 2. A call reads all its inputs, then writes its output: operands may overlap in any way.
 * 3. Every pointer is a multiple of 4; an operand lies in one region; outputs not in the text. */
#pragma once

#include "executor/rv32/machine.h"

static inline bool rv32_call_has_links(uint32_t number)
{
    return number >= TD_CHIP_EVM_RUN && number < RV32_CALL_COUNT;
}

static inline bool rv32_call_has_points(uint32_t number)
{
    return number == TD_CHIP_SECP_ADD || number == TD_CHIP_SECP_DOUBLE ||
           number == TD_CHIP_SECP_ADD_XY || number == TD_CHIP_SECP_SUB_XY;
}

/* Rows of the call in m->x (a7 = x17, a0.. = x10..); 0 and m->stop, m->fault set when there is no
 * such call or its count is refused. */
uint32_t rv32_call_rows(struct rv32_machine *m);

/* Perform it; true when the machine goes on.  Otherwise m->stop (RV32_STOP_HALT included) and
 * m->fault are set, and after a trap nothing was written.  The caller advances clk and pc.
 * A call with links raises *rows from 1 to its own.  Links and points go to w, which may be NULL.
 */
bool rv32_call_run(struct rv32_machine *m, const struct rv32_watch *w, uint32_t *rows);
