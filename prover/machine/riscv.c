#include "prover/machine/riscv.h"

#include <stdio.h>

#include "base/core/assert.h"
#include "prover/machine/decode.h"
#include "prover/machine/ecall.h"
#include "prover/machine/enter.h"
#include "prover/machine/fetch.h"
#include "prover/machine/keccak.h"
#include "prover/machine/links.h"
#include "prover/machine/memory.h"
#include "prover/machine/mulmod.h"
#include "prover/machine/poseidon2.h"
#include "prover/machine/refresh.h"
#include "prover/machine/secp.h"
#include "prover/machine/segment.h"
#include "prover/machine/tables.h"

enum prv_riscv_table prv_table_kind(enum prv_riscv_table table)
{
#define KIND(kind, count) [PRV_COPIES_##kind... PRV_LAST_##kind] = PRV_TABLE_##kind,
    __extension__ static const uint8_t KINDS[PRV_TABLE_COUNT] = {PRV_COPY_LIST(KIND)};
#undef KIND
    if (table < PRV_TABLE_COPIES)
        return prv_table_is_copy(table) ? table - PRV_TABLE_SECOND : table;
    TD_ASSERT(table < PRV_TABLE_COUNT);
    return KINDS[table];
}

uint32_t prv_next_copy(uint32_t table)
{
#define RUN(kind, count) [PRV_TABLE_##kind] = {PRV_COPIES_##kind, PRV_LAST_##kind},
    static const struct {
        uint8_t first, last;
    } RUNS[PRV_TABLE_COPIES] = {PRV_COPY_LIST(RUN)};
#undef RUN
    const uint32_t kind = prv_table_kind(table);
    if (prv_table_has_second(table))
        return table + PRV_TABLE_SECOND;
    return table < RUNS[kind].first  ? RUNS[kind].first
           : table < RUNS[kind].last ? table + 1
                                     : PRV_TABLE_COUNT;
}

_Static_assert(PRV_TABLE_LINKS + RV32_LINK_KINDS == PRV_TABLE_COPIES, "a table for each kind");

struct entry {
    const char *name;
    void (*describe)(struct air *air);
};

void prv_riscv_init(struct prv_riscv *out, struct td_arena *scratch, struct td_arena *arena)
{
    const struct entry ENTRIES[PRV_TABLE_COUNT] = {
        [PRV_TABLE_PROGRAM] = {"program", prv_describe_program},
        [PRV_TABLE_U16] = {"u16", prv_describe_u16},
        [PRV_TABLE_BYTE] = {"byte", prv_describe_byte},
        [PRV_TABLE_HALT] = {"halt", prv_describe_halt},
        [PRV_TABLE_ECALL] = {"ecall", prv_describe_ecall},
        [PRV_TABLE_REFRESH] = {"refresh", prv_describe_refresh},
        [PRV_TABLE_LINE] = {"line", prv_describe_line},
        [PRV_TABLE_KEPT] = {"kept", prv_describe_kept},
        [PRV_TABLE_NODE] = {"node", prv_describe_node},
        [PRV_TABLE_MULMOD] = {"mulmod", prv_describe_mulmod},
        [PRV_TABLE_SECP] = {"secp", prv_describe_secp},
        [PRV_TABLE_P2_CALL] = {"p2 call", prv_describe_p2_call},
        [PRV_TABLE_P2] = {"poseidon2", prv_describe_p2},
        [PRV_TABLE_KECCAK] = {"keccak", prv_describe_keccak},
        [PRV_TABLE_KECCAK_CALL] = {"keccak call", prv_describe_keccak_call},
        [PRV_TABLE_MULMOD_WIDE] = {"mulmod 384", prv_describe_mulmod_wide},
        [PRV_TABLE_ALU] = {PRV_ALU.name, PRV_ALU.describe},
        [PRV_TABLE_BITWISE] = {PRV_BITWISE.name, PRV_BITWISE.describe},
        [PRV_TABLE_COMPARE] = {PRV_COMPARE.name, PRV_COMPARE.describe},
        [PRV_TABLE_SHIFT] = {PRV_SHIFT.name, PRV_SHIFT.describe},
        [PRV_TABLE_JUMP] = {PRV_JUMP.name, PRV_JUMP.describe},
        [PRV_TABLE_WORD] = {PRV_WORD.name, PRV_WORD.describe},
        [PRV_TABLE_SUBWORD] = {PRV_SUBWORD.name, PRV_SUBWORD.describe},
        [PRV_TABLE_ADDI] = {PRV_ADDI.name, PRV_ADDI.describe},
        [PRV_TABLE_BRANCH] = {PRV_BRANCH.name, PRV_BRANCH.describe},
        [PRV_TABLE_MUL] = {PRV_MUL.name, PRV_MUL.describe},
        [PRV_TABLE_ENTER] = {"enter", prv_describe_enter},
        [PRV_TABLE_FETCH] = {"fetch", prv_describe_fetch},
        [PRV_TABLE_USER_ALU] = {"user alu", PRV_ALU.describe_user},
        [PRV_TABLE_USER_BITWISE] = {"user bitwise", PRV_BITWISE.describe_user},
        [PRV_TABLE_USER_COMPARE] = {"user compare", PRV_COMPARE.describe_user},
        [PRV_TABLE_USER_SHIFT] = {"user shift", PRV_SHIFT.describe_user},
        [PRV_TABLE_USER_JUMP] = {"user jump", PRV_JUMP.describe_user},
        [PRV_TABLE_USER_WORD] = {"user word", PRV_WORD.describe_user},
        [PRV_TABLE_USER_SUBWORD] = {"user subword", PRV_SUBWORD.describe_user},
        [PRV_TABLE_USER_ADDI] = {"user addi", PRV_ADDI.describe_user},
        [PRV_TABLE_USER_BRANCH] = {"user branch", PRV_BRANCH.describe_user},
        [PRV_TABLE_USER_MUL] = {"user mul", PRV_MUL.describe_user},
    };
    for (uint32_t i = 0; i < PRV_TABLE_COUNT; i = prv_next_kind(i)) {
        const struct link_chip *link =
            i >= PRV_TABLE_LINKS ? PRV_LINK_CHIPS[i - PRV_TABLE_LINKS] : NULL;
        const struct entry entry =
            link != NULL ? (struct entry){link->name, link->describe} : ENTRIES[i];
        air_build(&out->chips[i], entry.name, entry.describe, BUS_TUPLE_MAX, scratch, arena);
        for (uint32_t t = prv_next_copy(i), number = 2; t < PRV_TABLE_COUNT; t = prv_next_copy(t)) {
            (void)snprintf(out->names[t], AIR_NAME_BYTES, "%s %u", entry.name, number++);
            out->chips[t] = out->chips[i];
            out->chips[t].name = out->names[t];
        }
    }
    TD_ASSERT(prv_machine_set(NULL)->log_rows_max == PRV_SLOT_LOG_ROWS);
    air_build(&out->edge, "edge", prv_describe_edge, BUS_TUPLE_MAX, scratch, arena);
    out->machine = (struct prv_machine){.name = "rv32",
                                        .chips = out->chips,
                                        .chip_count = PRV_TABLE_COUNT,
                                        .edge = &out->edge,
                                        .public_count = PRV_PUBLIC_COUNT};
    prv_machine_digest(&out->machine.digest, &out->machine);
}

void prv_riscv_drop_user_mode(struct prv_riscv *riscv)
{
    riscv->machine.chip_count = PRV_BASE_TABLES;
    prv_machine_digest(&riscv->machine.digest, &riscv->machine);
}

/* ---- fixed columns */

/* Zeroed columns; NULL when the arena is full. */
static uint32_t *columns_new(struct prv_table *table, uint32_t width, uint8_t log_rows,
                             struct td_arena *arena)
{
    uint32_t *columns =
        td_arena_get_zeroed(arena, ((size_t)width << log_rows) * sizeof *columns, 64);
    *table = (struct prv_table){log_rows, columns};
    return columns;
}

/* A program that was accepted has one executable segment, all of it in the file. */
static const uint8_t *text_of(const struct rv32_program *program)
{
    const struct rv32_segment *s = program->segments;
    while (!s->executable)
        s++;
    return program->elf.ptr + s->file_offset;
}

bool prv_riscv_needs_user_mode(const struct rv32_program *program)
{
    const uint8_t *text = text_of(program);
    for (size_t i = 0; i < program->text_words; i++) {
        if (memcmp(text + 4 * i, &(uint32_t){RV32_ENTER_WORD}, 4) == 0)
            return true;
    }
    return false;
}

static bool load_program(struct prv_table *table, const struct rv32_program *program,
                         uint8_t log_rows, struct td_arena *arena)
{
    const uint8_t *text = text_of(program);
    size_t stride = (size_t)1 << log_rows;
    uint32_t *cells = columns_new(table, PROG_FIXED, log_rows, arena);

    for (uint32_t i = 0; i < program->text_words && cells != NULL; i++, cells++) {
        struct rv32_insn insn;
        struct prv_step step;
        uint32_t pc = program->text_address + 4 * i, word;
        memcpy(&word, text + 4 * (size_t)i, sizeof word);
        rv32_decode(&insn, word);
        prv_decode(&step, &insn, pc);
        cells[PROG_PC * stride] = pc;
        cells[PROG_OP * stride] = step.op;
        cells[PROG_RD * stride] = step.rd;
        cells[PROG_RS1 * stride] = step.rs1;
        cells[PROG_RS2 * stride] = step.rs2;
        put_word(cells, stride, PROG_IMM, step.imm);
        cells[PROG_OFFSET * stride] = step.offset;
    }
    return cells != NULL;
}

static bool load_u16(struct prv_table *table, uint8_t log_rows, struct td_arena *arena)
{
    size_t stride = (size_t)1 << log_rows;
    uint32_t *cells = columns_new(table, U16_FIXED, log_rows, arena);
    for (uint32_t x = 0; x <= UINT16_MAX && cells != NULL; x++, cells++) {
        cells[U16_X * stride] = x;
        cells[U16_IS_14 * stride] = x < 1u << 14;
        cells[U16_IS_13 * stride] = x < 1u << 13;
        cells[U16_TOP * stride] = x < TD_KB_P >> 16 ? 0 : x == TD_KB_P >> 16 ? 1 : 2;
    }
    return cells != NULL;
}

/* Row 256 y + x.  Rows with y > 15 repeat what y = 0 says of shifts. */
static bool load_byte(struct prv_table *table, uint8_t log_rows, struct td_arena *arena)
{
    size_t stride = (size_t)1 << log_rows;
    uint32_t *cells = columns_new(table, BYTE_FIXED, log_rows, arena);
    for (uint32_t row = 0; row <= UINT16_MAX && cells != NULL; row++, cells++) {
        uint32_t x = row & UINT8_MAX, y = row >> 8;
        uint32_t left = y < 16 ? y >> 3 : 0, bits = y < 16 ? y & 7 : 0, up = left ? 8 - bits : bits;
        cells[BYTE_X * stride] = x;
        cells[BYTE_Y * stride] = y;
        cells[BYTE_AND * stride] = x & y;
        cells[BYTE_LEFT * stride] = left;
        cells[BYTE_BITS * stride] = bits;
        cells[BYTE_U * stride] = x >> up;
        cells[BYTE_V * stride] = x << (8 - up) & UINT8_MAX;
    }
    return cells != NULL;
}

static bool load_halt(struct prv_table *table, uint8_t log_rows, struct td_arena *arena)
{
    size_t stride = (size_t)1 << log_rows;
    uint32_t *cells = columns_new(table, HALT_FIXED, log_rows, arena);
    for (uint32_t i = 0; i < RV32_OUTPUT_WORDS && cells != NULL; i++, cells++) {
        cells[HALT_ON * stride] = 1;
        cells[HALT_FIRST * stride] = i == 0;
        cells[HALT_FOLLOWED * stride] = i + 1 < RV32_OUTPUT_WORDS;
        cells[HALT_INDEX * stride] = i;
    }
    return cells != NULL;
}

const char *prv_riscv_refusal(const struct rv32_program *program)
{
    _Static_assert(PRV_PROGRAM_LOG_ROWS == 17 && RV32_IMAGE_BASE == 0x10000, "as the texts say");
    if (program->entry != RV32_IMAGE_BASE)
        return "the entry point is not 0x00010000; link the program with executor/guest/link.ld";
    if (program->text_words > UINT32_C(1) << PRV_PROGRAM_LOG_ROWS)
        return "the text has more than 131,072 instructions (512 KiB), the size of the program "
               "table; build it smaller, or move data out of the executable segment";
    return NULL;
}

enum td_error prv_riscv_load(struct prv_table *fixed, const struct rv32_program *program,
                             struct td_arena *arena)
{
    for (uint32_t i = 0; i < PRV_TABLE_COUNT; i++)
        fixed[i] = (struct prv_table){.log_rows = PRV_ABSENT};
    if (prv_riscv_refusal(program) != NULL)
        return TD_E_RANGE;
    bool fits = load_program(&fixed[PRV_TABLE_PROGRAM], program, PRV_PROGRAM_LOG_ROWS, arena) &&
                load_u16(&fixed[PRV_TABLE_U16], PRV_LOOKUP_LOG_ROWS, arena) &&
                load_byte(&fixed[PRV_TABLE_BYTE], PRV_LOOKUP_LOG_ROWS, arena) &&
                load_halt(&fixed[PRV_TABLE_HALT], PRV_HALT_LOG_ROWS, arena);
    return fits ? TD_OK : TD_E_NOMEM;
}
