/* The columns of addi.c, and the row that a step becomes. */
#pragma once

#include "prover/machine/step.h"

enum {
    ON,
    TS,
    PC,
    RD,
    RS1,
    IMM,
    A = IMM + 2,
    CARRY = A + 2,
    OLD = CARRY + 2,
    AT_RS1 = OLD + 2,
    AT_RD,
    COLUMNS
};

PRV_ROW_FN void fill(uint32_t *cells, size_t stride, const struct prv_step *s)
{
    uint32_t low = (s->a & UINT16_MAX) + (s->imm & UINT16_MAX);

    cells[ON * stride] = 1;
    cells[TS * stride] = s->ts;
    cells[PC * stride] = s->pc;
    cells[RD * stride] = s->rd;
    cells[RS1 * stride] = s->rs1;
    put_word(cells, stride, IMM, s->imm);
    put_word(cells, stride, A, s->a);
    cells[CARRY * stride] = low >> 16;
    cells[(CARRY + 1) * stride] = ((s->a >> 16) + (s->imm >> 16) + (low >> 16)) >> 16;
    put_word(cells, stride, OLD, s->rd_before);
    cells[AT_RS1 * stride] = s->before[0];
    cells[AT_RD * stride] = s->before[3];
}
