/* The columns of alu.c, and the row that a step becomes. */
#pragma once

#include "prover/machine/step.h"

enum {
    ADD,
    SUB,
    TS,
    PC,
    RD,
    RS1,
    RS2,
    A,
    B = A + 2,
    C = B + 2,
    CARRY = C + 2,
    OLD = CARRY + 2,
    AT_RS1 = OLD + 2,
    AT_RS2,
    AT_RD,
    COLUMNS
};

PRV_ROW_FN void fill(uint32_t *cells, size_t stride, const struct prv_step *s)
{
    bool sub = s->op == OP_SUB;
    uint32_t x = sub ? s->rd_after : s->a; /* x + b carries */
    uint32_t low = (x & UINT16_MAX) + (s->b & UINT16_MAX);

    cells[ADD * stride] = !sub;
    cells[SUB * stride] = sub;
    cells[TS * stride] = s->ts;
    cells[PC * stride] = s->pc;
    cells[RD * stride] = s->rd;
    cells[RS1 * stride] = s->rs1;
    cells[RS2 * stride] = s->rs2;
    put_word(cells, stride, A, s->a);
    put_word(cells, stride, B, s->b);
    put_word(cells, stride, C, s->rd_after);
    cells[CARRY * stride] = low >> 16;
    cells[(CARRY + 1) * stride] = ((x >> 16) + (s->b >> 16) + (low >> 16)) >> 16;
    put_word(cells, stride, OLD, s->rd_before);
    cells[AT_RS1 * stride] = s->before[0];
    cells[AT_RS2 * stride] = s->before[1];
    cells[AT_RD * stride] = s->before[3];
}
