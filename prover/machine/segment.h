/* A segment: a piece of a run that is proven by itself, and its trace.  [prover]
 *
 *     image + struct prv_segment ─prv_segment_trace─▶ tables and public values ─prv_prove─▶ proof
 *
 * 1. A segment starts at clock RV32_CLK_FIRST, whatever came before, and ends between two
 *    instructions of the guest or with the call halt.
 * 2. The next segment goes on where pc_in, low_in and input_in equal this one's pc_out, low_out and
 *    input_out.  The first has pc_in = RV32_IMAGE_BASE and the image root as low_in.
 * 3. The constraints hold `halted` to 0 or 1, and to zero what has no meaning: pc_out and ts_out
 *    after a halt, the output before. */
#pragma once

#include "prover/machine/riscv.h"
#include "prover/machine/tree.h"

/* Indices of the public values. */
enum prv_segment_public {
    PRV_PUBLIC_PC_IN,
    PRV_PUBLIC_PC_OUT,
    PRV_PUBLIC_TS_OUT, /* 4 (RV32_CLK_FIRST + clocks) */
    PRV_PUBLIC_HALTED,
    PRV_PUBLIC_LOW_IN,
    PRV_PUBLIC_INPUT_IN = PRV_PUBLIC_LOW_IN + TD_P2_DIGEST,
    PRV_PUBLIC_LOW_OUT = PRV_PUBLIC_INPUT_IN + TD_P2_DIGEST,
    PRV_PUBLIC_INPUT_OUT = PRV_PUBLIC_LOW_OUT + TD_P2_DIGEST,
    PRV_PUBLIC_OUTPUT = PRV_PUBLIC_INPUT_OUT + TD_P2_DIGEST, /* nine words, low limb first */
    PRV_PUBLIC_COUNT = PRV_PUBLIC_OUTPUT + 2 * RV32_OUTPUT_WORDS
};

/* Everything is borrowed, and none of it is trusted. */
struct prv_segment {
    uint8_t log_rows[PRV_TABLE_COUNT]; /* its shape; PRV_ABSENT where a table is not there */
    uint32_t pc_in;
    uint32_t clocks;      /* to run, exactly; a call takes 1 + its rows, a halt 2 */
    uint32_t input_bytes; /* of the whole run: what lies behind is unmapped */
    /* The opened lines with their first words, ascending: the PRV_REGISTER_LINES lines of the
     * registers, and every line with a word that is read or written.  A call touches the whole of
     * each operand, and evm_run whatever decides where it stops.  Fetching an instruction touches
     * nothing, but in a slice. */
    const struct prv_line *lines;
    const struct td_p2_digest *kept; /* in the order of prv_tree_kept */
    uint32_t line_count, kept_count;
    bool free_heights; /* it is not of the base machine */
};

#define PRV_TRACE_TEXT_BYTES 160u

struct prv_riscv_trace {
    struct prv_table main[PRV_TABLE_COUNT];
    struct td_kb publics[PRV_PUBLIC_COUNT];
    uint32_t output[RV32_OUTPUT_WORDS]; /* zero unless it halted */
    uint32_t rows[PRV_TABLE_COUNT];     /* used, of each table; 0 of program, u16 and byte */
    char text[PRV_TRACE_TEXT_BYTES];    /* after an error: what is wrong, for people */
};

/* The execution log: of the tables that are logged and have rows; else empty. */
struct prv_riscv_log {
    struct prv_records tables[PRV_TABLE_COUNT];
};

/* Run a segment and fill its tables.
 *
 * log    NULL; or for a GPU, which expands the log and counts lookups itself: the tables in the log
 *        and those that count (program, u16, byte) then get their heights, but no columns
 * fixed  from prv_riscv_load
 * arena  keeps the main columns, four bytes a cell, and the log: about 80 bytes for each row of an
 *        instruction.  Without `log`, that room is given back.  It need not hold zeros.  The
 *        guest's touched pages are mapped beside it during the call
 * Returns TD_E_MALFORMED when the segment is not one of this program (its lines, kept nodes, pc,
 * clocks or heights are impossible, or it traps), TD_E_LIMIT when a table has more rows than its
 * height allows, TD_E_NOMEM; each with out->text.  Wrong words or digests that make sense give the
 * trace of a segment with other roots: the caller compares the public values. */
TD_MUST_CHECK enum td_error
prv_segment_trace(struct prv_riscv_trace *out, struct prv_riscv_log *log,
                  const struct prv_riscv *machine, const struct rv32_program *program,
                  const struct prv_table *fixed, const struct prv_segment *segment,
                  struct td_pool *pool, struct td_arena *arena);
