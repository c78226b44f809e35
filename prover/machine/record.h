/* Running a segment and keeping its execution log, for trace.c.  [prover] */
#pragma once

#include "executor/rv32/link.h"
#include "prover/machine/answers.h"
#include "prover/machine/enter.h"
#include "prover/machine/fetch.h"
#include "prover/machine/memory.h"
#include "prover/machine/refresh.h"
#include "prover/machine/segment.h"

struct prv_ecall {
    uint32_t ts, pc, number, rows, arguments[4];
    uint32_t before[5]; /* a7, a0 .. a3 */
};

/* Starts as zeros, but for `machine`, `text` and `is_plain`. */
struct prv_recorder {
    const struct prv_riscv *machine;
    char *text;          /* [PRV_TRACE_TEXT_BYTES]: of the first error */
    bool is_plain;       /* for tests: all rows come from rv32_run_watched */
    enum td_error error; /* the first */

    struct rv32_machine m; /* its memory is gone once the run has ended */
    uint32_t *fetched;     /* in that memory, by prv_fetch_place: 1 + its latest row; 0: none */
    uint32_t *places;      /* there too, by a line's number: its place in `lines`, or 0 */
    uint64_t clk_end;
    uint32_t sink; /* register 32 before the instruction at hand, in a watched run */
    uint32_t rows[PRV_TABLE_COUNT], capacity[PRV_TABLE_COUNT];

    /* The log, in the caller's arena. */
    struct prv_step *steps[PRV_TABLE_COUNT];
    uint8_t *links[RV32_LINK_KINDS]; /* rv32_link_bytes for each row */
    struct prv_ecall *ecalls;
    struct prv_enter *enters;
    struct prv_fetch *fetches;
    struct prv_refresh *refreshes;
    uint32_t periods[REGISTERS]; /* of each register's next refresh */
    uint32_t times[REGISTERS];   /* of its last access */
    struct prv_answers answers;
    uint32_t output_before[RV32_OUTPUT_WORDS];
    struct prv_line_row *lines; /* as the segment has them */
};

/* Check the segment but for its kept nodes, before anything is sized by it.  Errors as
 * prv_segment_trace. */
TD_MUST_CHECK enum td_error prv_record_check(struct prv_recorder *r,
                                             const struct rv32_program *program,
                                             const struct prv_segment *segment);

/* Run a segment that has passed the check.  The log stays in `arena`, whose memory need not be
 * zero. Errors as prv_segment_trace. */
TD_MUST_CHECK enum td_error prv_record(struct prv_recorder *r, const struct rv32_program *program,
                                       const struct prv_segment *segment, struct td_arena *arena);

/* Count rows; false, and TD_E_LIMIT, when the shape has no room for them. */
TD_MUST_CHECK bool prv_record_rows(struct prv_recorder *r, enum prv_riscv_table kind,
                                   uint32_t count);

/* Keep an error and its text, unless there is one already; returns the first. */
enum td_error prv_record_fail(struct prv_recorder *r, enum td_error error, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
