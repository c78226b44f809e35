/* Native programs from words of RV32IM. */
#pragma once

#include "base/core/rng.h"
#include "executor/evm/opcodes.h"
#include "executor/program/format.h"
#include "executor/u256.h"

enum { TP = 4, T0 = 5, T1 = 6, A0 = 10, A7 = 17 };

#define I_TYPE(opcode, funct3, rd, rs1, imm)                                                       \
    ((uint32_t)(imm) << 20 | (uint32_t)(rs1) << 15 | (uint32_t)(funct3) << 12 |                    \
     (uint32_t)(rd) << 7 | (opcode))
#define R_TYPE(funct7, funct3, rd, rs1, rs2) I_TYPE(0x33, funct3, rd, rs1, (funct7) << 5 | (rs2))
#define ADDI(rd, rs1, imm) I_TYPE(0x13, 0, rd, rs1, imm)
#define LUI(rd, value) ((uint32_t)(value) | (uint32_t)(rd) << 7 | 0x37)
#define LW(rd, rs1, imm) I_TYPE(0x03, 2, rd, rs1, imm)
#define SW(rs2, rs1, imm) I_TYPE(0x23, 2, (imm) % 32, rs1, (imm) / 32 * 32 | (rs2))
#define JALR(rs1, imm) I_TYPE(0x67, 0, 0, rs1, imm)
#define ECALL 0x73u
/* Four instructions.  The operands begin at this word of the data. */
#define HOST_NUMBER(number, word)                                                                  \
    LUI(A0, EXEC_PROGRAM_MEMORY), ADDI(A0, A0, 32 * (word)), ADDI(A7, 0, number), ECALL
#define HOST(name, word) HOST_NUMBER(EXEC_OP_##name, word)
#define WORD_AT(word) (EXEC_PROGRAM_MEMORY + 32 * (word))
/* Two instructions: the constructor stops there. */
#define NO_CONSTRUCTOR I_TYPE(0x63, 0, 8, A0, 0), ECALL

#define TEXT(...)                                                                                  \
    (const uint32_t[]){__VA_ARGS__}, sizeof(uint32_t[])                                            \
    {                                                                                              \
        __VA_ARGS__                                                                                \
    }
#define DATA(...) (const uint64_t[]){__VA_ARGS__}, sizeof(uint64_t[]){__VA_ARGS__} / 8

/* assemble(1, TEXT(…), DATA(…)).  Each number becomes a word of 32 bytes, from the memory's start.
 * Zeros follow the code up to 128 KiB; it lives for 15 more calls, and may be changed. */
struct td_bytes assemble(uint32_t pages, const uint32_t *text, size_t text_bytes,
                         const uint64_t *data, size_t count);

static inline struct exec_program_header *header_of(struct td_bytes code)
{
    return (void *)(uintptr_t)code.ptr;
}

/* Mostly legal.  T0 is never written, and is the base of loads and stores. */
uint32_t random_instruction(struct td_rng *rng);
