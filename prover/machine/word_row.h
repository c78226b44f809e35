/* The columns of word.c, and the row that a step becomes. */
#pragma once

#include "prover/machine/step.h"

enum {
    LOAD,
    STORE,
    TS,
    PC,
    RD,
    RS1,
    OFFSET,
    A,
    V = A + 2 /* the word, after */,
    OLD = V + 2 /* of what changes: the register or memory */,
    MEM = OLD + 2 /* before */,
    AT_RS1 = MEM + 2,
    AT_MEM,
    AT_RD = AT_MEM + 2,
    COLUMNS
};

PRV_ROW_FN void fill(uint32_t *cells, size_t stride, const struct prv_step *s)
{
    bool load = s->op == OP_LW;

    cells[LOAD * stride] = load;
    cells[STORE * stride] = !load;
    cells[TS * stride] = s->ts;
    cells[PC * stride] = s->pc;
    cells[RD * stride] = s->rd;
    cells[RS1 * stride] = s->rs1;
    cells[OFFSET * stride] = s->offset;
    put_word(cells, stride, A, s->a);
    put_word(cells, stride, V, s->mem_after);
    put_word(cells, stride, OLD, load ? s->rd_before : s->mem_before);
    put_word(cells, stride, MEM, s->mem_before);
    cells[AT_RS1 * stride] = s->before[0];
    put_access(cells, stride, AT_MEM, s->ts + 2, s->before[2]);
    cells[AT_RD * stride] = s->before[3];
}
