/* One flag names the operation, and so fixes opcode and function codes.  There is none for ecall,
 * enter or a division, and no register is tp.
 *
 * A row reads two words and puts each back one unit of time later.  Such reads cannot answer each
 * other in a circle, which would take p of them; so each sees a value that the word had in this
 * segment, and times stay below 2^30, as say_gap needs.  Which value is the prover's choice: code
 * must lie in memory that nobody writes.  `enter` checks `code`; a row with another serves nobody.
 */
#include "prover/machine/fetch.h"

#include "base/core/assert.h"
#include "executor/rv32/slice.h"
#include "prover/machine/calls.h"
#include "prover/machine/decode.h"
#include "prover/machine/mode.h"

/* Bits, so that they make sets.  The first three have no funct3, and the last two have a funct7. */
enum format {
    LUI = 1,
    AUIPC = 2,
    JAL = 4,
    JALR = 8,
    BRANCH = 16,
    LOAD = 32,
    STORE = 64,
    IMMEDIATE = 128,
    SHIFT = 256,
    REGISTER = 512,
    ANY = 1023
};

/* Source: The RISC-V Instruction Set Manual, volume I, 20191213, chapter 24. */
static const struct encoding {
    enum format format;
    uint8_t opcode, funct3, funct7;
} ENCODINGS[RV32_ECALL] = {
    /* clang-format off */
    [RV32_LUI] = {LUI, 0x37, 0, 0},               [RV32_AUIPC] = {AUIPC, 0x17, 0, 0},
    [RV32_JAL] = {JAL, 0x6f, 0, 0},               [RV32_JALR] = {JALR, 0x67, 0, 0},
    [RV32_BEQ] = {BRANCH, 0x63, 0, 0},            [RV32_BNE] = {BRANCH, 0x63, 1, 0},
    [RV32_BLT] = {BRANCH, 0x63, 4, 0},            [RV32_BGE] = {BRANCH, 0x63, 5, 0},
    [RV32_BLTU] = {BRANCH, 0x63, 6, 0},           [RV32_BGEU] = {BRANCH, 0x63, 7, 0},
    [RV32_LB] = {LOAD, 0x03, 0, 0},               [RV32_LH] = {LOAD, 0x03, 1, 0},
    [RV32_LW] = {LOAD, 0x03, 2, 0},               [RV32_LBU] = {LOAD, 0x03, 4, 0},
    [RV32_LHU] = {LOAD, 0x03, 5, 0},              [RV32_SB] = {STORE, 0x23, 0, 0},
    [RV32_SH] = {STORE, 0x23, 1, 0},              [RV32_SW] = {STORE, 0x23, 2, 0},
    [RV32_ADDI] = {IMMEDIATE, 0x13, 0, 0},        [RV32_SLTI] = {IMMEDIATE, 0x13, 2, 0},
    [RV32_SLTIU] = {IMMEDIATE, 0x13, 3, 0},       [RV32_XORI] = {IMMEDIATE, 0x13, 4, 0},
    [RV32_ORI] = {IMMEDIATE, 0x13, 6, 0},         [RV32_ANDI] = {IMMEDIATE, 0x13, 7, 0},
    [RV32_SLLI] = {SHIFT, 0x13, 1, 0},            [RV32_SRLI] = {SHIFT, 0x13, 5, 0},
    [RV32_SRAI] = {SHIFT, 0x13, 5, 32},           [RV32_ADD] = {REGISTER, 0x33, 0, 0},
    [RV32_SLL] = {REGISTER, 0x33, 1, 0},          [RV32_SLT] = {REGISTER, 0x33, 2, 0},
    [RV32_SLTU] = {REGISTER, 0x33, 3, 0},         [RV32_XOR] = {REGISTER, 0x33, 4, 0},
    [RV32_SRL] = {REGISTER, 0x33, 5, 0},          [RV32_OR] = {REGISTER, 0x33, 6, 0},
    [RV32_AND] = {REGISTER, 0x33, 7, 0},          [RV32_SUB] = {REGISTER, 0x33, 0, 32},
    [RV32_SRA] = {REGISTER, 0x33, 5, 32},         [RV32_MUL] = {REGISTER, 0x33, 0, 1},
    [RV32_MULH] = {REGISTER, 0x33, 1, 1},         [RV32_MULHSU] = {REGISTER, 0x33, 2, 1},
    [RV32_MULHU] = {REGISTER, 0x33, 3, 1},
    /* clang-format on */
};

/* 1 where the operation has one of these formats. */
static struct air_x is(const struct air_x *x, unsigned formats)
{
    struct air_x sum = air_constant(x->air, 0);
    for (uint32_t i = 0; i < FETCH_OPS; i++) {
        if ((ENCODINGS[RV32_LUI + i].format & formats) != 0)
            sum = x_add(sum, x[FETCH_OP + i]);
    }
    return sum;
}

static struct air_x when(const struct air_x *x, unsigned formats, struct air_x value)
{
    return x_mul(is(x, formats), value);
}

/* The word's bits from `low` to `high`, moved so that the lowest is bit `to`. */
static struct air_x bits(const struct air_x *x, uint32_t low, uint32_t high, uint32_t to)
{
    struct air_x sum = air_constant(x->air, 0);
    TD_ASSERT(low >= FETCH_OPCODE_BITS && high < 32);
    for (uint32_t i = low; i <= high; i++)
        sum = x_add(sum, x_times(x[FETCH_BIT + i - FETCH_OPCODE_BITS], 1u << (i - low + to)));
    return sum;
}

/* Returns the operation's number on PROG. */
static struct air_x describe_word(const struct air_x *x, struct word *word)
{
    struct air_x op = air_constant(x->air, 0), opcode = op, funct3 = op, funct7 = op;
    for (uint32_t i = 0; i < FETCH_OPS; i++) {
        const struct encoding *e = &ENCODINGS[RV32_LUI + i];
        struct prv_step step;
        prv_decode(&step, &(struct rv32_insn){.op = (uint8_t)(RV32_LUI + i)}, 0);
        op = x_add(op, x_times(x[FETCH_OP + i], step.op));
        opcode = x_add(opcode, x_times(x[FETCH_OP + i], e->opcode));
        funct3 = x_add(funct3, x_times(x[FETCH_OP + i], e->funct3));
        funct7 = x_add(funct7, x_times(x[FETCH_OP + i], e->funct7));
    }
    for (uint32_t i = FETCH_OP; i < FETCH_COLUMNS; i++)
        air_boolean(i < FETCH_BIT ? "flag" : "bit", x[i]);
    air_boolean("one of them", is(x, ANY));
    air_equal("funct3", funct3, when(x, ANY - LUI - AUIPC - JAL, bits(x, 12, 14, 0)));
    air_equal("funct7", funct7, when(x, SHIFT | REGISTER, bits(x, 25, 31, 0)));
    *word = (struct word){x_add(opcode, bits(x, 7, 15, 7)), bits(x, 16, 31, 0)};
    return op;
}

static void describe_registers(const struct air_x *x, struct air_x on)
{
    const struct air_x rd = bits(x, 7, 11, 0), rs2 = bits(x, 20, 24, 0);
    const struct air_x written = x_add(rd, x_times(x[FETCH_X0], REGISTER_SINK));
    air_zero("x0", x_mul(rd, x[FETCH_X0]));
    air_equal("not x0", x_sub(on, x[FETCH_X0]), x_mul(rd, x[FETCH_NOT_X0]));
    air_equal("rd", x[FETCH_RD],
              x_add(when(x, ANY - BRANCH - STORE, written), when(x, STORE, rs2)));
    air_equal("rs1", x[FETCH_RS1], when(x, ANY - LUI - AUIPC - JAL, bits(x, 15, 19, 0)));
    air_equal("rs2", x[FETCH_RS2], when(x, BRANCH | REGISTER, rs2));
    air_equal("tp as rd", on, x_mul(x_minus(x[FETCH_RD], EXEC_REG_TP), x[FETCH_RD_NOT_TP]));
    air_equal("tp as a source", on,
              x_mul(x_mul(x_minus(x[FETCH_RS1], EXEC_REG_TP), x_minus(x[FETCH_RS2], EXEC_REG_TP)),
                    x[FETCH_RS_NOT_TP]));
}

/* Only auipc can carry. */
static void describe_immediate(const struct air_x *x, struct air_x on, struct word pc)
{
    const struct air_x sign = bits(x, 31, 31, 0);
    struct word sum = {when(x, AUIPC | JAL | JALR, pc.lo), when(x, AUIPC | JAL | JALR, pc.hi)};
    sum.lo = x_add(sum.lo, x_times(is(x, JAL | JALR), 4));
    sum.lo = x_add(sum.lo, when(x, LUI | AUIPC, bits(x, 12, 15, 12)));
    sum.hi = x_add(sum.hi, when(x, LUI | AUIPC, bits(x, 16, 31, 0)));
    sum.lo = x_add(sum.lo, when(x, IMMEDIATE, x_add(bits(x, 20, 30, 0), x_times(sign, 0xF800))));
    sum.hi = x_add(sum.hi, when(x, IMMEDIATE, x_times(sign, UINT16_MAX)));
    sum.lo = x_add(sum.lo, when(x, SHIFT, bits(x, 20, 24, 0)));
    for (uint32_t i = 0; i < 2; i++) {
        air_boolean("carry", x[FETCH_CARRY + i]);
        air_equal("imm", x_add(x[FETCH_IMM + i], x_times(x[FETCH_CARRY + i], 1u << 16)),
                  i == 0 ? sum.lo : x_add(sum.hi, x[FETCH_CARRY]));
        say_range(on, BUS_U16, x[FETCH_IMM + i]);
    }
}

static void describe_offset(const struct air_x *x, struct air_x pc)
{
    const struct air_x i = x_sub(bits(x, 20, 30, 0), bits(x, 31, 31, 11));
    const struct air_x s = x_add(x_sub(i, bits(x, 20, 24, 0)), bits(x, 7, 11, 0));
    const struct air_x b = x_add(x_add(bits(x, 8, 11, 1), bits(x, 25, 30, 5)),
                                 x_sub(bits(x, 7, 7, 11), bits(x, 31, 31, 12)));
    const struct air_x j = x_add(x_add(bits(x, 21, 30, 1), bits(x, 20, 20, 11)),
                                 x_sub(bits(x, 12, 19, 12), bits(x, 31, 31, 20)));
    air_equal("offset", x[FETCH_OFFSET],
              x_add(x_add(when(x, JALR | LOAD, i), when(x, STORE, s)),
                    x_add(when(x, BRANCH, x_minus(b, 4)), when(x, JAL, x_add(pc, j)))));
}

static void say_read(struct air_x on, struct air_x address, struct air_x then, struct word value)
{
    say_move(on, SPACE_MEMORY, address, x_plus(then, 1), then, value, value);
}

void prv_describe_fetch(struct air *air)
{
    static const char *const NAMES[FETCH_OP] = {
        "uses",     "code",     "index", "length", "length before", "word before",
        "rd",       "rs1",      "rs2",   "imm lo", "imm hi",        "offset",
        "carry lo", "carry hi", "x0",    "not x0", "rd not tp",     "rs not tp"};
    struct air_x x[FETCH_COLUMNS];
    struct word word;
    air_mains(air, x, NAMES, FETCH_OP);
    for (uint32_t i = 0; i < FETCH_OPS; i++)
        x[FETCH_OP + i] = air_main(air, rv32_op_name(RV32_LUI + i));
    air_numbered(air, x + FETCH_BIT, "bit 7 +", FETCH_COLUMNS - FETCH_BIT);
    const struct air_x on = is(x, ANY), zero = air_constant(air, 0), code = x[FETCH_CODE];
    const struct air_x mode[USER_BLOCK] = {[USER_CODE] = code}, op = describe_word(x, &word);
    const struct word pc = {x_times(x[FETCH_INDEX], 4), air_constant(air, EXEC_PROGRAM_TEXT >> 16)};

    describe_registers(x, on);
    describe_immediate(x, on, pc);
    describe_offset(x, word_value(pc));
    air_zero("unused row", x_mul(x[FETCH_USES], x_not(on)));
    say_range(on, BUS_U14, x[FETCH_INDEX]);
    say_range(on, BUS_U14, x_shift_down(x_sub(x[FETCH_LENGTH], x_plus(pc.lo, 4)), 2));
    say_read(on, x_plus(code, rv32_length_address(0)), x[FETCH_AT_LENGTH],
             (struct word){x[FETCH_LENGTH], zero});
    say_read(on, x_add(code, x_plus(pc.lo, EXEC_PROGRAM_HEADER_BYTES)), x[FETCH_AT_WORD], word);
    say_prog(mode, x_sub(zero, x[FETCH_USES]), word_value(pc), op,
             (struct operands){x[FETCH_RD], x[FETCH_RS1], x[FETCH_RS2], word_at(x, FETCH_IMM),
                               x[FETCH_OFFSET]});
}

static void fill(uint32_t *cells, size_t stride, const struct prv_fetch *f)
{
    const uint32_t rd = f->word >> FETCH_OPCODE_BITS & 31u;
    struct rv32_insn insn;
    struct prv_step s;
    rv32_decode(&insn, f->word);
    prv_decode(&s, &insn, f->pc);
    TD_ASSERT(insn.op >= RV32_LUI && insn.op < RV32_ECALL);
    const uint32_t values[FETCH_OP] = {
        [FETCH_USES] = f->uses,
        [FETCH_CODE] = f->code,
        [FETCH_INDEX] = (f->pc - EXEC_PROGRAM_TEXT) / 4,
        [FETCH_LENGTH] = f->length,
        [FETCH_AT_LENGTH] = f->length_before,
        [FETCH_AT_WORD] = f->word_before,
        [FETCH_RD] = s.rd,
        [FETCH_RS1] = s.rs1,
        [FETCH_RS2] = s.rs2,
        [FETCH_IMM] = s.imm & UINT16_MAX,
        [FETCH_IMM + 1] = s.imm >> 16,
        [FETCH_OFFSET] = s.offset,
        [FETCH_CARRY] = insn.op == RV32_AUIPC && (uint16_t)s.imm < (uint16_t)f->pc,
        [FETCH_CARRY + 1] = insn.op == RV32_AUIPC && s.imm < f->pc,
        [FETCH_X0] = rd == 0,
        [FETCH_NOT_X0] = row_inverse(rd),
        [FETCH_RD_NOT_TP] = row_inverse(row_sub(s.rd, EXEC_REG_TP)),
        [FETCH_RS_NOT_TP] =
            row_inverse(row_mul(row_sub(s.rs1, EXEC_REG_TP), row_sub(s.rs2, EXEC_REG_TP)))};
    for (uint32_t i = 0; i < FETCH_OP; i++)
        put_cell(cells, stride, i, values[i]);
    put_cell(cells, stride, FETCH_OP + insn.op - RV32_LUI, 1);
    for (uint32_t i = FETCH_OPCODE_BITS; i < 32; i++)
        put_cell(cells, stride, FETCH_BIT + i - FETCH_OPCODE_BITS, f->word >> i & 1u);
}

void prv_fetches_fill(const void *rows, uint32_t *tile, size_t stride, uint32_t first,
                      uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        fill(tile + i, stride, (const struct prv_fetch *)rows + first + i);
}
