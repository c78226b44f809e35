/* Columns of the tables that other tables look things up in, for riscv.c and lookups.c, which fill
 * them. */
#pragma once

#include "prover/machine/cpu.h"

enum prv_program_column {
    PROG_PC,
    PROG_OP,
    PROG_RD,
    PROG_RS1,
    PROG_RS2,
    PROG_IMM,
    PROG_OFFSET = PROG_IMM + 2,
    PROG_FIXED
};

/* U16_TOP: 1 for a field element's greatest high limb, 0 below, 2 above. */
enum prv_u16_fixed { U16_X, U16_IS_14, U16_IS_13, U16_TOP, U16_FIXED };
enum prv_u16_column { U16_USES, U16_USES_14, U16_USES_13, U16_USES_TOP, U16_COLUMNS };

enum prv_byte_fixed { BYTE_X, BYTE_Y, BYTE_AND, BYTE_LEFT, BYTE_BITS, BYTE_U, BYTE_V, BYTE_FIXED };
enum prv_byte_column { BYTE_USES_AND, BYTE_USES_PAIR, BYTE_USES_SHIFT, BYTE_COLUMNS };
