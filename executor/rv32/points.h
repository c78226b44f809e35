/* The operands of the calls on points of secp256k1 (calls.h), for the emulator and the prover. */
#pragma once

#include "executor/rv32/machine.h"

/* Which point makes a call trap. */
enum rv32_points_fault { RV32_POINTS_NONE, RV32_POINTS_FIRST, RV32_POINTS_SECOND };

/* Where the y of the second point lies, for the call that m is about to run. */
static inline uint32_t rv32_points_y2_address(const struct rv32_machine *m)
{
    return m->x[17] >= TD_CHIP_SECP_ADD_XY ? m->x[12] : m->x[11] + 32u;
}

/* p, q: x and y, eight words each.  A doubling does not read q. */
enum rv32_points_fault rv32_points_refused(uint32_t number, const uint32_t p[16],
                                           const uint32_t q[16]);
