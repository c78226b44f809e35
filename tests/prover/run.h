/* Runs of small programs on the proof machine, for tests. */
#pragma once

#include "prover/segment/planner.h"
#include "tests/executor/rv32/random.h"

struct run {
    struct td_arena arena; /* mapped; run_free gives it back */
    uint8_t *elf;          /* NULL when it is the caller's */
    struct rv32_program program;
    struct prv_table fixed[PRV_TABLE_COUNT];
    struct prv_planner *planner;
    /* The latest segment, in the lowest tables that hold it, and its trace. */
    struct prv_planned planned;
    struct prv_segment segment;
    struct prv_riscv_trace trace;
};

/* Described once for the process. */
const struct prv_riscv *run_machine(void);

/* Run the words with an input, a multiple of 4 bytes, as one segment; `data_bytes` of image lie at
 * BOX_DATA.
 *
 * Returns TD_E_MALFORMED when it traps (prv_planner_machine says why), TD_E_LIMIT when tables of
 * 2^17 rows are too small; run_free in any case. */
TD_MUST_CHECK enum td_error run_words(struct run *out, const uint32_t *words, size_t count,
                                      uint32_t data_bytes, struct td_bytes input);
/* The same for a guest's image, borrowed until run_free. */
TD_MUST_CHECK enum td_error run_elf(struct run *out, struct td_bytes elf, struct td_bytes input);
void run_free(struct run *r);

/* As run_words, but nothing runs yet: each run_next traces a segment of at most `clocks`, or of one
 * instruction.  Earlier segments and traces stay in the arena. */
void run_open(struct run *out, const uint32_t *words, size_t count, uint32_t data_bytes,
              struct td_bytes input, uint32_t clocks);
TD_MUST_CHECK enum td_error run_next(struct run *r);

/* Trace r->segment again, after a change of it; log as in prv_segment_trace. */
TD_MUST_CHECK enum td_error run_trace(struct run *r, struct prv_riscv_trace *out,
                                      struct prv_riscv_log *log);

/* Fill the arena's next bytes with garbage, as an earlier proof leaves them. */
void run_soil(const struct td_arena *arena, size_t bytes);

/* A whole file; aborts when it cannot be read.  The caller frees its bytes. */
struct td_bytes run_read(const char *path);

/* The program's text in its image. */
const uint8_t *run_text(const struct run *r);

/* Append an end: halt with the nine words at `output`. */
void run_emit_halt(struct random_program *p, uint32_t output);
