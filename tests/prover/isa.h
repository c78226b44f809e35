/* What one instruction does, for judging rows of the proof machine: neither the emulator's way nor
 * the tables'.  test_machine.c compares it with the emulator.
 * Source: The RISC-V Instruction Set Manual, volume I, 20191213, chapters 2 and 7. */
#pragma once

#include <stdbool.h>

#include "executor/rv32/decode.h"

struct isa_operands {
    uint32_t pc, a, b; /* registers rs1 and rs2 */
    uint32_t word;     /* of memory, at the aligned address */
};

struct isa_effect {
    bool legal;       /* false: no row may go on from here */
    uint32_t next_pc; /* may lie outside the text */
    uint32_t value;   /* of rd */
    uint32_t address; /* loads and stores: of the aligned word */
    uint32_t word;    /* that word, afterwards */
};

/* Which operands take part. */
bool isa_reads_rs2(uint8_t op);
bool isa_writes_rd(uint8_t op);
bool isa_loads(uint8_t op);
bool isa_stores(uint8_t op);

void isa_execute(struct isa_effect *out, const struct rv32_insn *insn,
                 const struct isa_operands *in);
