/* Prices of native programs. */
#pragma once

enum exec_program_cost {
    EXEC_INSTRUCTIONS_PER_GAS = 16,
    EXEC_GAS_SLOW_INSTRUCTION = 12,
    EXEC_GAS_PAGE = 128,
    EXEC_LONG_CODE_BYTES_PER_GAS = 8,

    EXEC_NATIVE_INSTRUCTION = 2,          /* of a program */
    EXEC_NATIVE_SLOW_INSTRUCTION = 384,   /* in all: a division, or a host call beside its opcode */
    EXEC_NATIVE_PAGE = 4000,              /* in each frame */
    EXEC_NATIVE_TEXT_WORD = 2,            /* four bytes of its text, in each frame */
    EXEC_NATIVE_PAGE_REOPEN = 2048,       /* a page, after a host call that may fill a segment */
    EXEC_NATIVE_LONG_HOST_CALL = 1048576, /* such a call; a shorter one pays in proportion */
};
