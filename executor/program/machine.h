/* The RV32IM machine of one frame.  A slice is a run of plain instructions: those that do not
 * fault, divide or call the host.  It changes only pc, registers and memory, whatever the text is.
 */
#pragma once

#include "executor/program/format.h"
#include "executor/rv32/decode.h"

enum { EXEC_REG_TP = 4, EXEC_REG_A0 = 10, EXEC_REG_A7 = 17, EXEC_REG_DISCARD = 32 };

struct exec_machine {
    uint32_t x[EXEC_REG_DISCARD + 1]; /* the last takes writes to x0, and is never read */
    uint32_t pc;
    uint32_t text_bytes, memory_bytes; /* multiples of 4 */
    const uint8_t *text;               /* aligned to 4 in the guest */
    uint8_t *memory;                   /* aligned to 4 */
};

/* Why a slice has ended, before the instruction at pc. */
enum exec_slice_end {
    EXEC_SLICE_LIMIT,
    EXEC_SLICE_DIVISION,
    EXEC_SLICE_HOST_CALL,
    EXEC_SLICE_BAD_PC,
    EXEC_SLICE_BAD_INSTRUCTION,
    EXEC_SLICE_BAD_ACCESS,
};

/* The definition.  Runs at most *left instructions, and counts them off. */
enum exec_slice_end exec_slice_portable(struct exec_machine *m, uint32_t *left);
/* Runs the instruction at pc, after EXEC_SLICE_DIVISION. */
void exec_machine_divide(struct exec_machine *m);

#if __STDC_HOSTED__
/* The same, but faster; it may also end before a jump out of the text.
 *
 * decoded  [text_bytes / 4 + 1]: zeros at first, then a cache for every machine with this text */
void exec_slice_threaded(struct exec_machine *m, struct rv32_insn *decoded, uint32_t *left);
#endif
