#include "tests/prover/isa.h"

bool isa_loads(uint8_t op)
{
    return op >= RV32_LB && op <= RV32_LHU;
}

bool isa_stores(uint8_t op)
{
    return op >= RV32_SB && op <= RV32_SW;
}

static bool is_branch(uint8_t op)
{
    return op >= RV32_BEQ && op <= RV32_BGEU;
}

bool isa_reads_rs2(uint8_t op)
{
    return is_branch(op) || isa_stores(op) || (op >= RV32_ADD && op <= RV32_MULHU);
}

bool isa_writes_rd(uint8_t op)
{
    return !is_branch(op) && !isa_stores(op);
}

static uint32_t compute(uint8_t op, uint32_t a, uint32_t b)
{
    int64_t signed_a = (int32_t)a, signed_b = (int32_t)b;
    switch (op) {
    case RV32_ADD:
    case RV32_ADDI:
        return a + b;
    case RV32_SUB:
        return a - b;
    case RV32_XOR:
    case RV32_XORI:
        return a ^ b;
    case RV32_OR:
    case RV32_ORI:
        return a | b;
    case RV32_AND:
    case RV32_ANDI:
        return a & b;
    case RV32_SLL:
    case RV32_SLLI:
        return a << (b % 32);
    case RV32_SRL:
    case RV32_SRLI:
        return a >> (b % 32);
    case RV32_SRA:
    case RV32_SRAI:
        return (uint32_t)(signed_a >> (b % 32));
    case RV32_SLT:
    case RV32_SLTI:
        return signed_a < signed_b;
    case RV32_SLTU:
    case RV32_SLTIU:
        return a < b;
    case RV32_MUL:
        return a * b;
    case RV32_MULH:
        return (uint32_t)((signed_a * signed_b) >> 32);
    case RV32_MULHSU:
        return (uint32_t)((signed_a * (int64_t)b) >> 32);
    case RV32_MULHU:
        return (uint32_t)(((uint64_t)a * b) >> 32);
    default:
        return 0;
    }
}

static bool is_taken(uint8_t op, uint32_t a, uint32_t b)
{
    switch (op) {
    case RV32_BEQ:
        return a == b;
    case RV32_BNE:
        return a != b;
    case RV32_BLT:
        return (int32_t)a < (int32_t)b;
    case RV32_BGE:
        return (int32_t)a >= (int32_t)b;
    case RV32_BLTU:
        return a < b;
    case RV32_BGEU:
        return a >= b;
    default:
        return false;
    }
}

/* Bytes that the access touches. */
static uint32_t width_of(uint8_t op)
{
    if (op == RV32_LW || op == RV32_SW)
        return 4;
    return op == RV32_LH || op == RV32_LHU || op == RV32_SH ? 2 : 1;
}

static void reach_memory(struct isa_effect *out, const struct rv32_insn *insn,
                         const struct isa_operands *in)
{
    uint32_t address = in->a + (uint32_t)insn->imm, width = width_of(insn->op);
    uint32_t at = 8 * (address % 4), mask = width == 4 ? UINT32_MAX : (1u << 8 * width) - 1;

    out->address = address - address % 4;
    out->word = in->word;
    out->legal = address % width == 0 && address < UINT32_C(1) << 30;
    if (!out->legal)
        return;
    if (isa_stores(insn->op)) {
        out->word = (in->word & ~(mask << at)) | (in->b & mask) << at;
        return;
    }
    out->value = in->word >> at & mask;
    if (insn->op == RV32_LB)
        out->value = (uint32_t)(int8_t)out->value;
    if (insn->op == RV32_LH)
        out->value = (uint32_t)(int16_t)out->value;
}

void isa_execute(struct isa_effect *out, const struct rv32_insn *insn,
                 const struct isa_operands *in)
{
    uint32_t imm = (uint32_t)insn->imm;
    *out = (struct isa_effect){.legal = true, .next_pc = in->pc + 4};
    if (insn->op == RV32_LUI) {
        out->value = imm;
    } else if (insn->op == RV32_AUIPC) {
        out->value = in->pc + imm;
    } else if (insn->op == RV32_JAL) {
        out->value = in->pc + 4;
        out->next_pc = in->pc + imm;
    } else if (insn->op == RV32_JALR) {
        out->value = in->pc + 4;
        out->next_pc = (in->a + imm) & ~UINT32_C(1);
    } else if (is_branch(insn->op)) {
        out->next_pc = is_taken(insn->op, in->a, in->b) ? in->pc + imm : in->pc + 4;
    } else if (isa_loads(insn->op) || isa_stores(insn->op)) {
        reach_memory(out, insn, in);
    } else if (insn->op >= RV32_ADDI && insn->op <= RV32_MULHU) {
        out->value = compute(insn->op, in->a, isa_reads_rs2(insn->op) ? in->b : imm);
    } else {
        out->legal = false; /* illegal, ebreak; an ecall is not the processor's */
    }
    if (out->next_pc % 4 != 0)
        out->legal = false;
}
