/* What the tables make of an instruction. It is inline, so that little is left of it where the
 * operation is a constant.  [prover] */
#pragma once

#include "prover/machine/cpu.h"
#include "prover/machine/riscv.h"

struct prv_form {
    uint16_t op;
    bool has_imm; /* as the immediate or the offset */
};

static const struct prv_form PRV_FORMS[RV32_OP_COUNT] = {
    [RV32_LUI] = {OP_ADD + OP_IMMEDIATE, true},
    [RV32_AUIPC] = {OP_ADD + OP_IMMEDIATE, true},
    [RV32_ADDI] = {OP_ADD + OP_IMMEDIATE, true},
    [RV32_ADD] = {OP_ADD, false},
    [RV32_SUB] = {OP_SUB, false},
    [RV32_XORI] = {OP_XOR + OP_IMMEDIATE, true},
    [RV32_ORI] = {OP_OR + OP_IMMEDIATE, true},
    [RV32_ANDI] = {OP_AND + OP_IMMEDIATE, true},
    [RV32_XOR] = {OP_XOR, false},
    [RV32_OR] = {OP_OR, false},
    [RV32_AND] = {OP_AND, false},
    [RV32_SLLI] = {OP_SLL + OP_IMMEDIATE, true},
    [RV32_SRLI] = {OP_SRL + OP_IMMEDIATE, true},
    [RV32_SRAI] = {OP_SRA + OP_IMMEDIATE, true},
    [RV32_SLL] = {OP_SLL, false},
    [RV32_SRL] = {OP_SRL, false},
    [RV32_SRA] = {OP_SRA, false},
    [RV32_SLTI] = {OP_SLT + OP_SIGNED + OP_IMMEDIATE, true},
    [RV32_SLTIU] = {OP_SLT + OP_IMMEDIATE, true},
    [RV32_SLT] = {OP_SLT + OP_SIGNED, false},
    [RV32_SLTU] = {OP_SLT, false},
    [RV32_BEQ] = {OP_BEQ, true},
    [RV32_BNE] = {OP_BEQ + OP_NOT, true},
    [RV32_BLT] = {OP_BLT + OP_SIGNED, true},
    [RV32_BGE] = {OP_BLT + OP_SIGNED + OP_NOT, true},
    [RV32_BLTU] = {OP_BLT, true},
    [RV32_BGEU] = {OP_BLT + OP_NOT, true},
    [RV32_JAL] = {OP_JUMP, true},
    [RV32_JALR] = {OP_JUMP, true},
    [RV32_LW] = {OP_LW, true},
    [RV32_SW] = {OP_SW, true},
    [RV32_LB] = {OP_LB + OP_SIGNED, true},
    [RV32_LBU] = {OP_LB, true},
    [RV32_LH] = {OP_LH + OP_SIGNED, true},
    [RV32_LHU] = {OP_LH, true},
    [RV32_SB] = {OP_SB, true},
    [RV32_SH] = {OP_SH, true},
    [RV32_MUL] = {OP_MUL, false},
    [RV32_MULH] = {OP_MULH + OP_SIGNED + OP_SIGNED_2, false},
    [RV32_MULHSU] = {OP_MULH + OP_SIGNED, false},
    [RV32_MULHU] = {OP_MULH, false},
    [RV32_ECALL] = {OP_ECALL, false},
    [RV32_ENTER] = {OP_ENTER, false},
};

static inline bool prv_op_is_branch(uint8_t op)
{
    return op >= RV32_BEQ && op <= RV32_BGEU;
}

/* The program table's view of an instruction at pc; op 0 where it cannot be executed. */
static inline __attribute__((always_inline)) void
prv_decode(struct prv_step *out, const struct rv32_insn *insn, uint32_t pc)
{
    const struct prv_form *form = &PRV_FORMS[insn->op];
    const uint32_t kind = form->op % OP_IMMEDIATE;
    bool store = insn->op >= RV32_SB && insn->op <= RV32_SW;

    *out = (struct prv_step){.pc = pc, .op = form->op};
    if (form->op == 0)
        return;
    int32_t imm = form->has_imm ? insn->imm : 0, offset = 0;
    if (insn->op == RV32_JAL)
        offset = imm + (int32_t)pc;
    else if (prv_op_is_branch(insn->op))
        offset = imm - 4;
    else if (insn->op == RV32_JALR || (kind >= OP_LW && kind <= OP_SH))
        offset = imm;
    else
        out->imm = (uint32_t)imm + (insn->op == RV32_AUIPC ? pc : 0);
    if (kind == OP_JUMP)
        out->imm = pc + 4;
    out->offset = (uint32_t)offset + (offset < 0 ? TD_KB_P : 0);
    out->rs1 = insn->rs1;
    out->rs2 = store ? 0 : insn->rs2;
    /* A store reads the register in rd's place; ecall, enter and a branch write none. */
    if (store)
        out->rd = insn->rs2;
    else if (insn->op < RV32_ECALL && !prv_op_is_branch(insn->op))
        out->rd = insn->rd | (insn->rd == 0) * REGISTER_SINK;
}

/* The table in which an instruction (enum rv32_op) has its one row; PRV_TABLE_COUNT when it cannot
 * be executed. */
static inline enum prv_riscv_table prv_table_of_op(unsigned op)
{
    /* The program table, 0, stands for none. */
    static const uint8_t TABLES[RV32_OP_COUNT] = {
        [RV32_LUI] = PRV_TABLE_ADDI,      [RV32_AUIPC] = PRV_TABLE_ADDI,
        [RV32_ADDI] = PRV_TABLE_ADDI,     [RV32_ADD] = PRV_TABLE_ALU,
        [RV32_SUB] = PRV_TABLE_ALU,       [RV32_XORI] = PRV_TABLE_BITWISE,
        [RV32_ORI] = PRV_TABLE_BITWISE,   [RV32_ANDI] = PRV_TABLE_BITWISE,
        [RV32_XOR] = PRV_TABLE_BITWISE,   [RV32_OR] = PRV_TABLE_BITWISE,
        [RV32_AND] = PRV_TABLE_BITWISE,   [RV32_SLLI] = PRV_TABLE_SHIFT,
        [RV32_SRLI] = PRV_TABLE_SHIFT,    [RV32_SRAI] = PRV_TABLE_SHIFT,
        [RV32_SLL] = PRV_TABLE_SHIFT,     [RV32_SRL] = PRV_TABLE_SHIFT,
        [RV32_SRA] = PRV_TABLE_SHIFT,     [RV32_SLTI] = PRV_TABLE_COMPARE,
        [RV32_SLTIU] = PRV_TABLE_COMPARE, [RV32_SLT] = PRV_TABLE_COMPARE,
        [RV32_SLTU] = PRV_TABLE_COMPARE,  [RV32_BEQ] = PRV_TABLE_BRANCH,
        [RV32_BNE] = PRV_TABLE_BRANCH,    [RV32_BLT] = PRV_TABLE_COMPARE,
        [RV32_BGE] = PRV_TABLE_COMPARE,   [RV32_BLTU] = PRV_TABLE_COMPARE,
        [RV32_BGEU] = PRV_TABLE_COMPARE,  [RV32_JAL] = PRV_TABLE_JUMP,
        [RV32_JALR] = PRV_TABLE_JUMP,     [RV32_LW] = PRV_TABLE_WORD,
        [RV32_SW] = PRV_TABLE_WORD,       [RV32_LB] = PRV_TABLE_SUBWORD,
        [RV32_LBU] = PRV_TABLE_SUBWORD,   [RV32_LH] = PRV_TABLE_SUBWORD,
        [RV32_LHU] = PRV_TABLE_SUBWORD,   [RV32_SB] = PRV_TABLE_SUBWORD,
        [RV32_SH] = PRV_TABLE_SUBWORD,    [RV32_MUL] = PRV_TABLE_MUL,
        [RV32_MULH] = PRV_TABLE_MUL,      [RV32_MULHSU] = PRV_TABLE_MUL,
        [RV32_MULHU] = PRV_TABLE_MUL,     [RV32_ECALL] = PRV_TABLE_ECALL,
        [RV32_ENTER] = PRV_TABLE_ENTER};
    return op < RV32_OP_COUNT && TABLES[op] != 0 ? TABLES[op] : PRV_TABLE_COUNT;
}
