/* The columns of compare.c, and the row that a step becomes. */
#pragma once

#include "prover/machine/step.h"

enum {
    SET,
    BRANCH,
    NOT,
    SIGNED,
    IMMEDIATE,
    TS,
    PC,
    RD,
    RS1,
    RS2,
    IMM,
    OFFSET = IMM + 2,
    A,
    B = A + 2,
    BORROW = B + 2,
    BELOW,
    TOP_A,
    TOP_B,
    JUMP,
    OLD,
    AT_RS1 = OLD + 2,
    AT_RS2,
    AT_RD,
    COLUMNS
};

PRV_ROW_FN void fill(uint32_t *cells, size_t stride, const struct prv_step *s)
{
    bool set = s->op % OP_IMMEDIATE == OP_SLT, negated = (s->op & OP_NOT) != 0;
    uint32_t turn = (s->op & OP_SIGNED) != 0 ? UINT32_C(1) << 31 : 0;
    bool below = (s->a ^ turn) < (s->b ^ turn);

    cells[SET * stride] = set;
    cells[BRANCH * stride] = !set;
    cells[NOT * stride] = negated;
    cells[SIGNED * stride] = turn >> 31;
    cells[IMMEDIATE * stride] = (s->op & OP_IMMEDIATE) != 0;
    cells[TS * stride] = s->ts;
    cells[PC * stride] = s->pc;
    cells[RD * stride] = s->rd;
    cells[RS1 * stride] = s->rs1;
    cells[RS2 * stride] = s->rs2;
    put_word(cells, stride, IMM, s->imm);
    cells[OFFSET * stride] = s->offset;
    put_word(cells, stride, A, s->a);
    put_word(cells, stride, B, s->b);
    cells[BORROW * stride] = (s->a & UINT16_MAX) < (s->b & UINT16_MAX);
    cells[BELOW * stride] = below;
    cells[TOP_A * stride] = (s->a & turn) >> 31;
    cells[TOP_B * stride] = (s->b & turn) >> 31;
    cells[JUMP * stride] = below != negated ? s->offset : 0;
    put_word(cells, stride, OLD, set ? s->rd_before : 0);
    cells[AT_RS1 * stride] = s->before[0];
    cells[AT_RS2 * stride] = s->before[1];
    cells[AT_RD * stride] = s->before[3];
}
