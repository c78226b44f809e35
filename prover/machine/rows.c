#include "prover/machine/rows.h"

#include "base/host/mem.h"
#include "executor/rv32/link.h"
#include "prover/machine/keccak.h"
#include "prover/machine/mulmod.h"
#include "prover/machine/refresh.h"

#define POINT_WORDS (2 * NUMBER_WORDS)

/* The next argument is the address of an operand. */
static void add_operand(struct prv_call_use *use, const struct rv32_machine *m, uint32_t words,
                        bool written)
{
    use->operands[use->operand_count] =
        (struct prv_call_operand){m->x[10 + use->operand_count], words, written};
    use->operand_count++;
}

void prv_call_use(struct prv_call_use *out, const struct rv32_machine *m, uint32_t clocks)
{
    uint32_t number = m->x[17];
    bool path = number == TD_CHIP_P2_PATH, adds = number == TD_CHIP_SECP_ADD;
    struct rv32_modular modular;

    *out = (struct prv_call_use){.operand_count = 0};
    if (number == TD_CHIP_HALT) {
        out->rows[PRV_TABLE_HALT] = RV32_OUTPUT_WORDS;
        add_operand(out, m, RV32_OUTPUT_WORDS, false);
    } else if (number == TD_CHIP_P2_ABSORB || path) {
        out->rows[PRV_TABLE_P2_CALL] = path ? 1 : 3;
        out->rows[PRV_TABLE_P2] = clocks;
        add_operand(out, m, path ? TD_P2_DIGEST : TD_P2_WIDTH, true);
        add_operand(out, m, path ? clocks * TD_P2_DIGEST : m->x[12], false);
    } else if (rv32_modular_of_call(&modular, number)) {
        out->rows[modular.words == MULMOD_WORDS ? PRV_TABLE_MULMOD : PRV_TABLE_MULMOD_WIDE] = 1;
        for (uint32_t i = 0; i < 4; i++)
            add_operand(out, m, modular.words, i == 0);
    } else if (number == TD_CHIP_KECCAKF) {
        out->rows[PRV_TABLE_KECCAK] = KECCAK_ROUNDS;
        out->rows[PRV_TABLE_KECCAK_CALL] = KECCAK_PARTS;
        add_operand(out, m, KECCAK_WORDS, true);
    } else if (number == TD_CHIP_SECP_DOUBLE || adds) {
        out->rows[PRV_TABLE_SECP] = 1;
        add_operand(out, m, POINT_WORDS, true);
        if (adds)
            add_operand(out, m, POINT_WORDS, false);
    } else if (number == TD_CHIP_SECP_ADD_XY || number == TD_CHIP_SECP_SUB_XY) {
        out->rows[PRV_TABLE_SECP] = 1;
        for (uint32_t i = 0; i < 3; i++)
            add_operand(out, m, i == 0 ? POINT_WORDS : NUMBER_WORDS, i == 0);
    }
}

uint32_t prv_table_room(enum prv_riscv_table kind, uint8_t log_rows)
{
    const uint32_t call = kind == PRV_TABLE_KECCAK        ? KECCAK_ROUNDS
                          : kind == PRV_TABLE_KECCAK_CALL ? KECCAK_PARTS
                                                          : 1;
    return log_rows == PRV_ABSENT ? 0 : (UINT32_C(1) << log_rows) / call * call;
}

uint32_t prv_table_capacity(const uint8_t log_rows[PRV_TABLE_COUNT], enum prv_riscv_table kind)
{
    uint32_t rows = 0;
    for (uint32_t t = kind; t < PRV_TABLE_COUNT && !prv_table_is_copy(kind); t = prv_next_copy(t))
        rows += prv_table_room(kind, log_rows[t]);
    return rows;
}

void prv_rows_spread(uint32_t rows[PRV_TABLE_COUNT], const uint8_t log_rows[PRV_TABLE_COUNT])
{
    for (uint32_t kind = 0; kind < PRV_TABLE_COUNT; kind = prv_next_kind(kind)) {
        uint32_t left = rows[kind];
        for (uint32_t t = kind; t < PRV_TABLE_COUNT; t = prv_next_copy(t)) {
            const uint32_t room = prv_table_room(kind, log_rows[t]);
            rows[t] = left < room ? left : room;
            left -= rows[t];
        }
        TD_ASSERT(left == 0);
    }
}

uint32_t prv_table_cells(const struct prv_riscv *machine, enum prv_riscv_table table)
{
    return machine->chips[table].main_count + air_bus_width(&machine->chips[table]);
}

/* ---- a whole run */

#define TREE_BITMAP_BYTES ((size_t)2 * PRV_TREE_LINES / 8)

struct counter {
    uint64_t *rows;
    struct rv32_machine m;
    const struct prv_riscv_watch *watch;
    uint8_t *opened, *written; /* a bit for each index of the tree */
    uint32_t *fetched;         /* codes, by prv_fetch_place */
};

/* Set the bits of a line and its ancestors; returns how many were not set. */
static uint32_t mark(uint8_t *bits, uint32_t line)
{
    uint32_t count = 0;
    for (uint32_t i = PRV_TREE_LINES + line; i > 1 && (bits[i / 8] >> i % 8 & 1) == 0; i /= 2) {
        bits[i / 8] |= (uint8_t)(1u << i % 8);
        count++;
    }
    return count;
}

static void count_line(struct counter *c, uint32_t line, bool written)
{
    uint32_t opened = mark(c->opened, line), changed = written ? mark(c->written, line) : 0;
    if (opened > 0) {
        c->rows[PRV_TABLE_LINE]++;
        c->rows[PRV_TABLE_NODE] += opened - 1;
        c->rows[PRV_TABLE_KEPT] = c->rows[PRV_TABLE_KEPT] + opened - 2;
    }
    if (changed > 0)
        c->rows[PRV_TABLE_NODE] += changed - 1;
}

static void on_row(void *self, const struct rv32_row *row)
{
    struct counter *c = self;
    const uint32_t code = c->m.context.code;
    c->rows[prv_table_of_row(row)]++;
    if (row->user && c->fetched[prv_fetch_place(code, row->pc)] != code) {
        c->fetched[prv_fetch_place(code, row->pc)] = code;
        c->rows[PRV_TABLE_FETCH]++;
        count_line(c, rv32_length_address(code) / PRV_LINE_BYTES, false);
        count_line(c, rv32_text_address(code, row->pc) / PRV_LINE_BYTES, false);
    }
    for (uint32_t i = 0; row->insn.op == RV32_ENTER && i < RV32_CONTEXT_WORDS; i++)
        count_line(c, (c->m.x[EXEC_REG_TP] + 4 * i) / PRV_LINE_BYTES, i < RV32_CONTEXT_WRITTEN);
    if (row->address != 0)
        count_line(c, row->address / PRV_LINE_BYTES, row->insn.op >= RV32_SB);
    if (c->watch != NULL)
        c->watch->row(c->watch->self, &c->m, row, c->rows);
}

static void on_call(void *self, const struct rv32_machine *m, uint32_t number, uint32_t rows,
                    bool done)
{
    struct counter *c = self;
    struct prv_call_use use;

    (void)number;
    if (done)
        return;
    prv_call_use(&use, m, rows);
    for (uint32_t t = 0; t < PRV_TABLE_KINDS; t++)
        c->rows[t] += use.rows[t];
    for (const struct prv_call_operand *o = use.operands; o < use.operands + use.operand_count;
         o++) {
        if (rv32_memory_at(m, o->address, 4 * (uint64_t)o->words, false) == NULL)
            return; /* it traps */
        for (uint32_t i = 0; i < o->words; i++)
            count_line(c, (o->address + 4 * i) / PRV_LINE_BYTES, o->written);
    }
}

static void on_link(void *self, struct rv32_link *link)
{
    struct counter *c = self;
    c->rows[PRV_TABLE_LINKS + link->kind]++;
    for (uint32_t i = 0; i < RV32_ACCESS_COUNTS[link->kind]; i++) {
        if (link->accesses[i].address != 0)
            count_line(c, link->accesses[i].address / PRV_LINE_BYTES, link->accesses[i].written);
    }
}

static enum td_error count_run(struct prv_riscv_count *out, struct counter *c, uint64_t clk_end)
{
    struct rv32_watch watch = {.self = c, .row = on_row, .call = on_call, .link = on_link};

    c->rows[PRV_TABLE_KEPT] = prv_tree_kept_count(0, 0);
    for (uint32_t line = 0; line < PRV_REGISTER_LINES; line++)
        count_line(c, line, true);
    out->stop = rv32_run_watched(&c->m, clk_end, &watch);
    out->stop_pc = c->m.pc;
    out->stop_fault = c->m.fault;
    out->cycles = c->m.clk;
    c->rows[PRV_TABLE_REFRESH] = prv_refresh_rows(c->m.clk - RV32_CLK_FIRST);
    memcpy(out->output, c->m.output, sizeof out->output);
    return out->stop == RV32_STOP_HALT ? TD_OK : TD_E_MALFORMED;
}

enum td_error prv_riscv_count(struct prv_riscv_count *out, const struct rv32_program *program,
                              struct td_bytes input, uint64_t clk_end,
                              const struct prv_riscv_watch *watch)
{
    struct counter c = {.rows = out->rows, .watch = watch};
    size_t footprint = rv32_footprint(program, RV32_RAM_BYTES_MAX);
    struct td_arena scratch;

    *out = (struct prv_riscv_count){.stop = RV32_STOP_COUNT};
    if (td_mem_arena_new(&scratch, 2 * TREE_BITMAP_BYTES + footprint + 2 * input.len + 128) !=
        TD_OK)
        return TD_E_NOMEM;
    c.opened = td_arena_get(&scratch, TREE_BITMAP_BYTES, 64);
    c.written = td_arena_get(&scratch, TREE_BITMAP_BYTES, 64);
    void *memory = td_arena_get(&scratch, footprint, 64);
    uint8_t *own = td_arena_get(&scratch, input.len, 64);
    c.fetched = td_arena_get(&scratch, input.len, 64);
    if (input.len > 0)
        memcpy(own, input.ptr, input.len);
    enum td_error err = rv32_init(&c.m, program, memory, RV32_RAM_BYTES_MAX, own, input.len);
    if (err == TD_OK)
        err = count_run(out, &c, clk_end);
    td_mem_arena_free(&scratch);
    return err;
}
