#include "prover/legacy/image.h"

#include "executor/rv32/decode.h"

#define REGISTERS 33u       /* the last one takes the writes to x0 */
#define LOG_LOOKUP_ROWS 16u /* of the tables u16 and byte */
#define LOG_ROWS_MAX 21u
#define OUTPUT_WORDS 9u

/* The machine's first tables, all of one height; the others have no fixed columns. */
enum table { PROGRAM, IMAGE, U16, BYTE, HALT, FIXED_TABLES };
static const uint8_t WIDTHS[FIXED_TABLES] = {7, 5, 4, 7, 4};

/* Operations as the program table numbers them; 0: not executable. */
static const uint16_t OPS[RV32_OP_COUNT] = {
    [RV32_LUI] = 33,   [RV32_AUIPC] = 33, [RV32_ADDI] = 33,  [RV32_ADD] = 1,    [RV32_SUB] = 2,
    [RV32_XORI] = 35,  [RV32_ORI] = 36,   [RV32_ANDI] = 37,  [RV32_XOR] = 3,    [RV32_OR] = 4,
    [RV32_AND] = 5,    [RV32_SLLI] = 38,  [RV32_SRLI] = 39,  [RV32_SRAI] = 40,  [RV32_SLL] = 6,
    [RV32_SRL] = 7,    [RV32_SRA] = 8,    [RV32_SLTI] = 169, [RV32_SLTIU] = 41, [RV32_SLT] = 137,
    [RV32_SLTU] = 9,   [RV32_BEQ] = 11,   [RV32_BNE] = 75,   [RV32_BLT] = 138,  [RV32_BGE] = 202,
    [RV32_BLTU] = 10,  [RV32_BGEU] = 74,  [RV32_JAL] = 12,   [RV32_JALR] = 13,  [RV32_LW] = 14,
    [RV32_SW] = 15,    [RV32_LB] = 144,   [RV32_LBU] = 16,   [RV32_LH] = 145,   [RV32_LHU] = 17,
    [RV32_SB] = 18,    [RV32_SH] = 19,    [RV32_MUL] = 20,   [RV32_MULH] = 405, [RV32_MULHSU] = 149,
    [RV32_MULHU] = 21, [RV32_ECALL] = 22};

static void put_row(const struct prv_table *fixed, enum table table, uint32_t row,
                    const uint32_t *cells)
{
    for (size_t i = 0; i < WIDTHS[table]; i++)
        fixed[table].columns[(i << fixed[table].log_rows) + row] = cells[i];
}

/* pc, operation, rd, rs1, rs2, the immediate in two limbs.  Targets are absolute, and a store names
 * the register that it reads in rd's place. */
static void put_instruction(const struct prv_table *fixed, uint32_t row, uint32_t pc, uint32_t word)
{
    struct rv32_insn insn;
    rv32_decode(&insn, word);
    if (OPS[insn.op] == 0) {
        put_row(fixed, PROGRAM, row, (uint32_t[7]){pc});
        return;
    }
    bool store = insn.op == RV32_SB || insn.op == RV32_SH || insn.op == RV32_SW;
    bool branch = insn.op >= RV32_BEQ && insn.op <= RV32_BGEU;
    bool relative = branch || insn.op == RV32_AUIPC || insn.op == RV32_JAL;
    uint32_t imm = (uint32_t)insn.imm + (relative ? pc : 0);
    uint32_t rd = insn.rd == 0 ? REGISTERS - 1 : insn.rd;
    if (store || branch || insn.op == RV32_ECALL)
        rd = store ? insn.rs2 : 0;
    put_row(fixed, PROGRAM, row,
            (uint32_t[]){pc, OPS[insn.op], rd, insn.rs1, store ? 0 : insn.rs2, imm & UINT16_MAX,
                         imm >> 16});
}

/* u16: x, whether it has 14 bits, 13 bits, and how it compares with p's high limb.
 * byte: x, y, x & y, then a shift's direction, distance and two parts. */
static void put_lookups(const struct prv_table *fixed, uint32_t row)
{
    const uint32_t top = TD_KB_P >> 16, x = row & UINT8_MAX, y = row >> 8;
    const uint32_t left = y < 16 ? y >> 3 : 0, bits = y < 16 ? y & 7 : 0;
    const uint32_t up = left ? 8 - bits : bits, order = row < top ? 0 : row == top ? 1 : 2;
    put_row(fixed, U16, row, (uint32_t[]){row, row < 1u << 14, row < 1u << 13, order});
    put_row(fixed, BYTE, row,
            (uint32_t[]){x, y, x & y, left, bits, x >> up, x << (8 - up) & UINT8_MAX});
}

/* The image's words as the machine sees them at the start; NULL when the arena is full. */
static uint32_t *words_of(const struct rv32_program *program, struct td_arena *arena)
{
    uint32_t *words = TD_ARENA_NEW(arena, uint32_t, program->image_bytes / 4);
    for (uint32_t i = 0; i < program->segment_count && words != NULL; i++) {
        const struct rv32_segment *s = &program->segments[i];
        if (s->file_bytes != 0)
            memcpy((uint8_t *)words + (s->address - RV32_IMAGE_BASE),
                   program->elf.ptr + s->file_offset, s->file_bytes);
    }
    return words;
}

enum td_error prv_legacy_fixed(struct prv_table *fixed, const struct rv32_program *program,
                               uint8_t log_rows_min, struct td_arena *arena)
{
    const uint32_t count = program->image_bytes / 4;
    uint8_t log = log_rows_min > LOG_LOOKUP_ROWS ? log_rows_min : LOG_LOOKUP_ROWS;
    if (program->entry != RV32_IMAGE_BASE || count + REGISTERS > UINT32_C(1) << LOG_ROWS_MAX)
        return TD_E_RANGE;
    while (UINT32_C(1) << log < count + REGISTERS)
        log++;
    const uint32_t *words = words_of(program, arena);
    if (words == NULL)
        return TD_E_NOMEM;
    for (uint32_t t = 0; t < AIR_CHIPS_MAX; t++)
        fixed[t] = (struct prv_table){.log_rows = PRV_ABSENT};
    for (enum table t = 0; t < FIXED_TABLES; t++) {
        fixed[t] = (struct prv_table){log, TD_ARENA_NEW(arena, uint32_t, (size_t)WIDTHS[t] << log)};
        if (fixed[t].columns == NULL)
            return TD_E_NOMEM;
    }

    for (uint32_t i = 0, pc = program->text_address; i < program->text_words; i++, pc += 4)
        put_instruction(fixed, i, pc, words[(pc - RV32_IMAGE_BASE) / 4]);
    /* image: used, space, address, the value in two limbs. */
    for (uint32_t i = 0; i < REGISTERS; i++)
        put_row(fixed, IMAGE, i, (uint32_t[]){1, 0, i, 0, 0});
    for (uint32_t i = 0; i < count; i++)
        put_row(fixed, IMAGE, REGISTERS + i,
                (uint32_t[]){1, 1, RV32_IMAGE_BASE + 4 * i, words[i] & UINT16_MAX, words[i] >> 16});
    for (uint32_t row = 0; row < 1u << LOG_LOOKUP_ROWS; row++)
        put_lookups(fixed, row);
    /* halt: used, first, followed by another, index of the output word. */
    for (uint32_t i = 0; i < OUTPUT_WORDS; i++)
        put_row(fixed, HALT, i, (uint32_t[]){1, i == 0, i + 1 < OUTPUT_WORDS, i});
    return TD_OK;
}
