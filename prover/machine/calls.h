/* What the tables that answer ecalls have in common.  [prover]
 *
 *     ecall row ─CALL─▶ the call's table: once per call; it checks what the emulator checks
 *                       (executor/rv32/calls.h), for `rows` too, and reads and writes memory
 *
 * 1. Row i of a call acts at ts + 4 (1 + i); operands by their argument's number as sub; outputs at
 *    the last row, sub 3, so that every input is read before.
 * 2. A chip's rows end when the call says so: were `rows` free, a run could go back in time. */
#pragma once

#include "base/core/arena.h"
#include "base/host/pool.h"
#include "prover/machine/cpu.h"

/* Aligned and below 2^30. */
void say_pointer(struct air_x on, struct word pointer);

/* w < p, with a column of its own: `top` is 1 where w.hi = 0x7F00, and w.lo must then be 0.  Checks
 * hi's range, not lo's. */
void say_field(struct air_x on, struct word w, struct air_x top);

/* A new word of memory that is a field element. */
void say_new_field(struct air_x on, struct word w, struct air_x top);

/* `count` columns "name 0", "name 1", .. */
void air_numbered(struct air *air, struct air_x *out, const char *name, uint32_t count);

/* ---- recording */

/* Remembers that `count` words from `address` on are read or written at ts, and gives the times at
 * which they were written before. */
struct prv_touch {
    void *self;
    void (*words)(void *self, uint32_t *before, uint32_t address, uint32_t count, uint32_t ts);
};

static inline void prv_touch_words(const struct prv_touch *touch, uint32_t *before,
                                   uint32_t address, uint32_t count, uint32_t ts)
{
    touch->words(touch->self, before, address, count, ts);
}

/* Copy an operand; false when the emulator is about to refuse it. */
TD_MUST_CHECK bool prv_operand(uint32_t *out, const struct rv32_machine *m, uint32_t address,
                               uint32_t words);

/* What the recorder asks of the tables that answer a call; `table` counts the chip's own. */
struct call_chip {
    /* What it remembers of a run, from the arena, which may hold anything; NULL: no memory. */
    void *(*start)(uint32_t rows_max, struct td_arena *arena);
    /* Remember a call that is about to run: m as it is before, at ts.  False when a table is full.
     * A call that the emulator will refuse leaves nothing. */
    bool (*record)(void *trace, const struct rv32_machine *m, uint32_t ts, uint32_t rows,
                   const struct prv_touch *touch);
    uint32_t (*rows)(const void *trace, uint32_t table);
    /* What the rows follow from; it lives as long as the trace. */
    struct prv_records (*records)(const void *trace, uint32_t table);
    /* From some of these.  Cells are zero before. */
    void (*fill)(struct prv_records records, uint32_t table, uint32_t *cells, size_t stride,
                 struct td_pool *pool);
};

PRV_ROW_FN void put_cell(uint32_t *cells, size_t stride, uint32_t column, uint32_t value)
{
    cells[column * stride] = value;
}

/* -p < v < p */
PRV_ROW_FN uint32_t put_signed(int64_t v)
{
    return (uint32_t)(v < 0 ? v + TD_KB_P : v);
}

/* w^i for w = 3^((p - 1) / 8), of order 8. */
PRV_ROW_TABLE uint32_t EIGHTH_ROOTS[8] = {0x00000001, 0x6832FE4A, 0x7E010002, 0x174E3650,
                                          0x7F000000, 0x16CD01B7, 0x00FEFFFF, 0x67B1C9B1};
