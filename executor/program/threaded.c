/* The node's interpreter.  An instruction is decoded when it is first reached, so a call of a large
 * program pays only for what it runs. */
#include "executor/program/machine.h"

#define UNDECODED RV32_ILLEGAL
#define STOPS RV32_EBREAK

/* Of a jump, imm becomes the target's index; one that is misaligned lies beyond any text. */
static inline uint32_t index_of(uint32_t pc)
{
    const uint32_t at = pc - EXEC_PROGRAM_TEXT;
    return at >> 2 | at << 30;
}

static void decode(struct rv32_insn *out, const struct exec_machine *m, uint32_t index)
{
    const uint32_t pc = EXEC_PROGRAM_TEXT + 4u * index;
    uint32_t word = 0;
    if (index < m->text_bytes / 4u)
        memcpy(&word, m->text + (size_t)4 * index, sizeof word);
    rv32_decode(out, word);
    if (out->op == RV32_AUIPC)
        out->imm = (int32_t)(pc + (uint32_t)out->imm);
    if (out->op == RV32_JAL || (out->op >= RV32_BEQ && out->op <= RV32_BGEU))
        out->imm = (int32_t)index_of(pc + (uint32_t)out->imm);
    if (out->op == UNDECODED || out->rd == EXEC_REG_TP || out->rs1 == EXEC_REG_TP ||
        out->rs2 == EXEC_REG_TP)
        out->op = STOPS;
    if (out->rd == 0)
        out->rd = EXEC_REG_DISCARD;
}

#define A x[ip->rs1]
#define B x[ip->rs2]
#define IMM ((uint32_t)ip->imm)
#define PC (EXEC_PROGRAM_TEXT + 4u * (uint32_t)(ip - decoded))
#define STOP_IF(condition)                                                                         \
    if (__builtin_expect(condition, 0))                                                            \
    goto stopped
#define GO(next)                                                                                   \
    ip = (next);                                                                                   \
    STOP_IF(--count == 0);                                                                         \
    goto *TARGETS[ip->op]
#define VALUE(name, value)                                                                         \
    op_RV32_##name : x[ip->rd] = (uint32_t)(value);                                                \
    GO(ip + 1)
#define BRANCH(name, taken)                                                                        \
    op_RV32_##name : if (!(taken))                                                                 \
    {                                                                                              \
        GO(ip + 1);                                                                                \
    }                                                                                              \
    STOP_IF(IMM >= words);                                                                         \
    GO(decoded + IMM)
#define JUMP(name, target)                                                                         \
    op_RV32_##name : at = (target);                                                                \
    STOP_IF(at >= words);                                                                          \
    x[ip->rd] = PC + 4u;                                                                           \
    GO(decoded + at)
#define ACCESS(name, type, statement)                                                              \
    op_RV32_##name:                                                                                \
    {                                                                                              \
        typedef __typeof__(type) __attribute__((may_alias)) cell_t;                                \
        at = A + IMM - EXEC_PROGRAM_MEMORY;                                                        \
        STOP_IF(at >= bytes || at % sizeof(cell_t) != 0);                                          \
        cell_t *cell = (void *)(memory + at);                                                      \
        statement;                                                                                 \
    }                                                                                              \
    GO(ip + 1)
#define LOAD(name, type) ACCESS(name, type, x[ip->rd] = (uint32_t)*cell)
#define STORE(name, type) ACCESS(name, type, *cell = (cell_t)B)
#define TARGET(name, text) &&op_##name,

#pragma GCC diagnostic ignored "-Wpedantic" /* labels as values */

void exec_slice_threaded(struct exec_machine *m, struct rv32_insn *decoded, uint32_t *left)
{
    static const void *const TARGETS[] = {RV32_OP_LIST(TARGET)};
    const uint32_t words = m->text_bytes / 4u, bytes = m->memory_bytes;
    uint32_t *const x = m->x, count = *left, at = index_of(m->pc);
    uint8_t *const memory = m->memory;
    if (count == 0 || at >= words)
        return;
    struct rv32_insn *ip = decoded + at;
    goto *TARGETS[ip->op];
op_RV32_ILLEGAL:
    decode(ip, m, (uint32_t)(ip - decoded));
    goto *TARGETS[ip->op];
    JUMP(JAL, IMM);
    JUMP(JALR, index_of((A + IMM) & ~1u));
    /* clang-format off */
    VALUE(LUI, IMM);                        VALUE(AUIPC, IMM);
    BRANCH(BEQ, A == B);                    BRANCH(BNE, A != B);
    BRANCH(BLT, (int32_t)A < (int32_t)B);   BRANCH(BGE, (int32_t)A >= (int32_t)B);
    BRANCH(BLTU, A < B);                    BRANCH(BGEU, A >= B);
    LOAD(LB, int8_t);                       LOAD(LBU, uint8_t);
    LOAD(LH, int16_t);                      LOAD(LHU, uint16_t);
    LOAD(LW, uint32_t);                     STORE(SW, uint32_t);
    STORE(SB, uint8_t);                     STORE(SH, uint16_t);
    VALUE(ADD, A + B);                      VALUE(ADDI, A + IMM);
    VALUE(SLT, (int32_t)A < (int32_t)B);    VALUE(SLTI, (int32_t)A < ip->imm);
    VALUE(SLTU, A < B);                     VALUE(SLTIU, A < IMM);
    VALUE(XOR, A ^ B);                      VALUE(XORI, A ^ IMM);
    VALUE(OR, A | B);                       VALUE(ORI, A | IMM);
    VALUE(AND, A & B);                      VALUE(ANDI, A & IMM);
    VALUE(SLL, A << (B & 31u));             VALUE(SLLI, A << IMM);
    VALUE(SRL, A >> (B & 31u));             VALUE(SRLI, A >> IMM);
    VALUE(SRA, (int32_t)A >> (B & 31u));    VALUE(SRAI, (int32_t)A >> IMM);
    VALUE(SUB, A - B);                      VALUE(MUL, A * B);
    VALUE(MULH, (int64_t)(int32_t)A * (int32_t)B >> 32);
    VALUE(MULHSU, (int64_t)(int32_t)A * (int64_t)B >> 32);
    VALUE(MULHU, (uint64_t)A * B >> 32);
    /* clang-format on */
op_RV32_ECALL:
op_RV32_EBREAK:
stopped:
    m->pc = PC;
    *left = count;
}
