/* The proof machine: its tables, a program's key, and the trace of a run.  [prover]
 *
 *     ELF ─rv32_program_decode─▶ rv32_program ─prv_riscv_load─▶ program (key)
 *                                     │                            │
 *                      input ─────────┴─prv_riscv_run─▶ tables ────┴─prv_prove─▶ proof of its
 * output
 *
 * 1. Public values: the nine output words as 18 limbs, low limb first.
 * 2. The program starts at RV32_IMAGE_BASE, with all registers zero.
 * 3. A run that the emulator stops for another reason than halt has no trace. */
#pragma once

#include "executor/rv32/machine.h"
#include "prover/machine/step.h"
#include "prover/stark/prove.h"

#define PRV_RISCV_PUBLIC (2 * RV32_OUTPUT_WORDS)

/* The order of the chips is part of the machine's digest. */
enum prv_riscv_table {
    PRV_TABLE_PROGRAM,
    PRV_TABLE_IMAGE,
    PRV_TABLE_U16,
    PRV_TABLE_BYTE,
    PRV_TABLE_HALT,
    PRV_TABLE_MEMORY,
    PRV_TABLE_ECALL,
    PRV_TABLE_MULMOD,
    PRV_TABLE_SECP,
    PRV_TABLE_P2_CALL,
    PRV_TABLE_P2,
    PRV_TABLE_DOT,
    PRV_TABLE_KECCAK,
    PRV_TABLE_ALU,
    PRV_TABLE_BITWISE,
    PRV_TABLE_COMPARE,
    PRV_TABLE_SHIFT,
    PRV_TABLE_JUMP,
    PRV_TABLE_WORD,
    PRV_TABLE_SUBWORD,
    PRV_TABLE_MUL,
    PRV_TABLE_COUNT,
};

struct prv_riscv {
    struct prv_machine machine;
    struct air_chip chips[PRV_TABLE_COUNT];
    struct air_chip edge;
};

/* Describe the machine; everything lies in `arena` (about 1 MiB).  scratch: AIR_BUILD_BYTES. */
void prv_riscv_init(struct prv_riscv *out, struct td_arena *scratch, struct td_arena *arena);

/* The program's fixed columns into `fixed` [PRV_TABLE_COUNT], in `arena`: then prv_program_init
 * makes the key.  They have 2^log_rows_min rows or more.  TD_E_RANGE when the program does not
 * start at RV32_IMAGE_BASE or is too large, TD_E_NOMEM. */
TD_MUST_CHECK enum td_error prv_riscv_load(struct prv_table *fixed,
                                           const struct rv32_program *program, uint8_t log_rows_min,
                                           struct td_arena *arena);

struct prv_riscv_trace {
    struct prv_table main[PRV_TABLE_COUNT];
    struct td_kb publics[PRV_RISCV_PUBLIC];
    uint32_t output[RV32_OUTPUT_WORDS];
    enum rv32_stop stop; /* RV32_STOP_HALT, or why there is no trace */
    uint32_t stop_pc, stop_fault;
    uint64_t cycles;                /* clk at the end */
    uint32_t rows[PRV_TABLE_COUNT]; /* used, of each table */
    enum prv_riscv_table full;      /* after TD_E_LIMIT: the table that ran over */
};

/* Run and record.
 *
 * fixed   from prv_riscv_load
 * input   borrowed during the call; a multiple of 4 bytes
 * log_rows  [PRV_TABLE_COUNT], the tables' heights; NULL: those with the fewest cells
 * arena   keeps the columns; about 500 bytes for each instruction, most of it given back
 * Returns TD_E_MALFORMED when the run does not halt (see out->stop), TD_E_LIMIT when it needs a
 * table of more than 2^log_rows_max rows, or than log_rows says. */
TD_MUST_CHECK enum td_error prv_riscv_run(struct prv_riscv_trace *out,
                                          const struct prv_riscv *machine,
                                          const struct rv32_program *program,
                                          const struct prv_table *fixed, struct td_bytes input,
                                          uint32_t log_rows_max, const uint8_t *log_rows,
                                          struct td_pool *pool, struct td_arena *arena);

/* The execution log: of the tables of calls and of instructions that have rows; else empty. */
struct prv_riscv_log {
    struct prv_records tables[PRV_TABLE_COUNT];
    struct td_arena memory; /* mapped; the caller's to free, after a failure too */
};

/* As prv_riscv_run, for a GPU, which expands the log and counts lookups itself: tables in
 * the log and those that count (program, u16, byte) get their heights, but no columns. */
TD_MUST_CHECK enum td_error prv_riscv_record(struct prv_riscv_trace *out, struct prv_riscv_log *log,
                                             const struct prv_riscv *machine,
                                             const struct rv32_program *program,
                                             const struct prv_table *fixed, struct td_bytes input,
                                             uint32_t log_rows_max, const uint8_t *log_rows,
                                             struct td_pool *pool, struct td_arena *arena);

/* After each instruction, with the rows of each table so far: for whoever wants to know where they
 * come from.  m: its calls, not its clock, are up to date. */
struct prv_riscv_watch {
    void *self;
    void (*row)(void *self, const struct rv32_machine *m, const struct rv32_row *row,
                const uint32_t rows[PRV_TABLE_COUNT]);
};

/* Run and count: of a trace only the stop, cycles, output and rows.  log_rows_max may be beyond
 * what a proof can have, up to 24; watch may be NULL.  Errors as above. */
TD_MUST_CHECK enum td_error prv_riscv_count(struct prv_riscv_trace *out,
                                            const struct rv32_program *program,
                                            struct td_bytes input, uint32_t log_rows_max,
                                            const struct prv_riscv_watch *watch);
