/* The columns of jump.c, and the row that a step becomes. */
#pragma once

#include "prover/machine/step.h"

enum {
    ON,
    TS,
    PC,
    RD,
    RS1,
    OFFSET,
    LINK,
    A = LINK + 2,
    ODD = A + 2,
    OLD,
    AT_RS1 = OLD + 2,
    AT_RD,
    COLUMNS
};

PRV_ROW_FN void fill(uint32_t *cells, size_t stride, const struct prv_step *s)
{
    cells[ON * stride] = 1;
    cells[TS * stride] = s->ts;
    cells[PC * stride] = s->pc;
    cells[RD * stride] = s->rd;
    cells[RS1 * stride] = s->rs1;
    cells[OFFSET * stride] = s->offset;
    put_word(cells, stride, LINK, s->imm);
    put_word(cells, stride, A, s->a);
    cells[ODD * stride] = s->address & 1;
    put_word(cells, stride, OLD, s->rd_before);
    cells[AT_RS1 * stride] = s->before[0];
    cells[AT_RD * stride] = s->before[3];
}
