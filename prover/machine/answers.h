/* The tables that answer calls, by the call's number and by table: what the recorder needs to know
 * of them all.  A new chip is a line in each of answers.c's two lists, and a case in rows.c.
 * [prover] */
#pragma once

#include "prover/machine/calls.h"
#include "prover/machine/riscv.h"

struct prv_answers {
    void *traces[PRV_TABLE_COUNT]; /* by a chip's first table */
};

/* Take room for `capacity` rows of each table from the arena; false when it has too little. */
TD_MUST_CHECK bool prv_answers_start(struct prv_answers *a,
                                     const uint32_t capacity[PRV_TABLE_COUNT],
                                     struct td_arena *arena);

/* Remember a call that the emulator is about to run: it knows none that has no table.  False when a
 * table is full. */
TD_MUST_CHECK bool prv_answers_record(struct prv_answers *a, const struct rv32_machine *m,
                                      uint32_t ts, uint32_t rows, const struct prv_touch *touch);

/* 0 for tables that answer no call. */
uint32_t prv_answers_rows(const struct prv_answers *a, enum prv_riscv_table table);
void prv_answers_fill(struct prv_records records, enum prv_riscv_table table, uint32_t *cells,
                      size_t stride, struct td_pool *pool);
/* Of a table that has rows. */
struct prv_records prv_answers_records(const struct prv_answers *a, enum prv_riscv_table table);
