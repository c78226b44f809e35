/* Columns of the ecall and halt tables, for trace.c, which fills them. */
#pragma once

#include "prover/machine/cpu.h"

enum prv_ecall_column {
    ECALL_ON,
    ECALL_HALT,
    ECALL_TS,
    ECALL_PC,
    ECALL_NUMBER,
    ECALL_ROWS,
    ECALL_ARGUMENTS,
    ECALL_AT_NUMBER = ECALL_ARGUMENTS + 8,
    ECALL_AT_ARGUMENTS,
    ECALL_COLUMNS = ECALL_AT_ARGUMENTS + 4
};

/* Fixed, then main. */
enum prv_halt_fixed { HALT_ON, HALT_FIRST, HALT_FOLLOWED, HALT_INDEX, HALT_FIXED };
enum prv_halt_column {
    HALT_TS,
    HALT_ADDRESS,
    HALT_LOW,
    HALT_V,
    HALT_AT = HALT_V + 2,
    HALT_COLUMNS = HALT_AT + 2
};
