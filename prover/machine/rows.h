/* The rows that a run adds to each table, counted without a trace.  [prover]
 *
 * Counts are by kind, [PRV_TABLE_COUNT]: a table has those of its copies.  tree.h has the rows
 * of line, kept and node, refresh.h those of refresh; the tables with fixed columns always have
 * room. */
#pragma once

#include "executor/rv32/slice.h"
#include "prover/machine/decode.h"
#include "prover/machine/riscv.h"

static inline enum prv_riscv_table prv_table_of_row(const struct rv32_row *row)
{
    return (enum prv_riscv_table)(prv_table_of_op(row->insn.op) + (row->user ? PRV_TABLE_USER : 0));
}

/* The place of a slice's instruction in an array that has one for each word of the input.  It needs
 * a new row of fetch unless the latest that was fetched there in the segment had the same `code`.
 */
static inline uint32_t prv_fetch_place(uint32_t code, uint32_t pc)
{
    return (rv32_text_address(code, pc) - RV32_INPUT_BASE) / 4;
}

/* An operand of a call: every word of it is touched. */
struct prv_call_operand {
    uint32_t address, words;
    bool written;
};

struct prv_call_use {
    uint32_t rows[PRV_TABLE_KINDS]; /* the ecall's own row not included */
    struct prv_call_operand operands[4];
    uint32_t operand_count;
};

/* What the call that m is about to run uses beside its links: for rv32_watch's `call` with
 * done = false, whose `rows` is `clocks` here.  Of a call that then traps, nothing is to be relied
 * on. */
void prv_call_use(struct prv_call_use *out, const struct rv32_machine *m, uint32_t clocks);

/* Rows that one table can use: those of a call that read each other lie in one table. */
uint32_t prv_table_room(enum prv_riscv_table kind, uint8_t log_rows);

/* Rows that a shape has for a kind, all copies together; 0 for a copy. */
uint32_t prv_table_capacity(const uint8_t log_rows[PRV_TABLE_COUNT], enum prv_riscv_table kind);

/* From rows by kind, which fit, to rows by table: each is filled before its next copy. */
void prv_rows_spread(uint32_t rows[PRV_TABLE_COUNT], const uint8_t log_rows[PRV_TABLE_COUNT]);

/* Cells of a row, as docs/reference/benchmarks.md counts them: main columns and five for each bus
 * column. */
uint32_t prv_table_cells(const struct prv_riscv *machine, enum prv_riscv_table table);

/* ---- a whole run as if it were one segment, of any length */

struct prv_riscv_count {
    enum rv32_stop stop;
    uint32_t stop_pc, stop_fault;
    uint64_t cycles; /* clk at the end */
    uint32_t output[RV32_OUTPUT_WORDS];
    uint64_t rows[PRV_TABLE_COUNT]; /* a line that is written counts as one that changes */
};

/* After each instruction, with the rows so far: for whoever wants to know where they come from.
 * m: its calls, not its clock, are up to date. */
struct prv_riscv_watch {
    void *self;
    void (*row)(void *self, const struct rv32_machine *m, const struct rv32_row *row,
                const uint64_t rows[PRV_TABLE_COUNT]);
};

/* input: a multiple of 4 bytes; watch may be NULL.  Returns TD_E_MALFORMED when the run does not
 * halt before clk_end (see out->stop), TD_E_RANGE for such an input as rv32_init refuses,
 * TD_E_NOMEM. */
TD_MUST_CHECK enum td_error prv_riscv_count(struct prv_riscv_count *out,
                                            const struct rv32_program *program,
                                            struct td_bytes input, uint64_t clk_end,
                                            const struct prv_riscv_watch *watch);
