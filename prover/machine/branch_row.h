/* The columns of branch.c, and the row that a step becomes. */
#pragma once

#include "prover/machine/step.h"

enum {
    ON,
    NOT,
    TS,
    PC,
    RS1,
    RS2,
    OFFSET,
    A,
    B = A + 2,
    DIFFERS = B + 2,
    INVERSE,
    JUMP,
    AT_RS1,
    AT_RS2,
    COLUMNS
};

PRV_ROW_FN void fill(uint32_t *cells, size_t stride, const struct prv_step *s)
{
    bool negated = (s->op & OP_NOT) != 0, differs = s->a != s->b;
    uint32_t lo = row_sub(s->a & UINT16_MAX, s->b & UINT16_MAX),
             hi = row_sub(s->a >> 16, s->b >> 16);

    cells[ON * stride] = 1;
    cells[NOT * stride] = negated;
    cells[TS * stride] = s->ts;
    cells[PC * stride] = s->pc;
    cells[RS1 * stride] = s->rs1;
    cells[RS2 * stride] = s->rs2;
    cells[OFFSET * stride] = s->offset;
    put_word(cells, stride, A, s->a);
    put_word(cells, stride, B, s->b);
    cells[DIFFERS * stride] = differs;
    if (differs)
        cells[INVERSE * stride] =
            row_inverse(row_sub(row_mul(lo, lo), row_mul(row_mul(hi, hi), TD_KB_GENERATOR)));
    cells[JUMP * stride] = differs == negated ? s->offset : 0;
    cells[AT_RS1 * stride] = s->before[0];
    cells[AT_RS2 * stride] = s->before[1];
}
