/* The columns of compare.c, and the row that a step becomes. */
#pragma once

#include "prover/machine/step.h"

enum {
    SET,
    BRANCH_LESS,
    BRANCH_EQUAL,
    NOT,
    SIGNED,
    IMMEDIATE,
    TS,
    PC,
    RD,
    RS1,
    RS2,
    IMM,
    A = IMM + 2,
    B = A + 2,
    D = B + 2,
    BORROW = D + 2,
    TOP_A = BORROW + 2,
    TOP_B,
    EQUAL,
    INVERSE,
    HOLDS,
    TAKEN,
    JUMP,
    OLD,
    AT_RS1 = OLD + 2,
    AT_RS2 = AT_RS1 + 2,
    AT_RD = AT_RS2 + 2,
    COLUMNS = AT_RD + 2
};

PRV_ROW_FN void fill_difference(uint32_t *cells, size_t stride, const struct prv_step *s,
                                bool is_signed)
{
    uint32_t turn = is_signed ? UINT32_C(1) << 31 : 0, a = s->a ^ turn, b = s->b ^ turn, d = a - b;
    uint32_t sum = (d & UINT16_MAX) + (d >> 16);

    put_word(cells, stride, D, d);
    cells[BORROW * stride] = (a & UINT16_MAX) < (b & UINT16_MAX);
    cells[(BORROW + 1) * stride] = a < b;
    cells[TOP_A * stride] = is_signed && s->a >> 31;
    cells[TOP_B * stride] = is_signed && s->b >> 31;
    cells[EQUAL * stride] = d == 0;
    cells[INVERSE * stride] = row_inverse(sum);
}

PRV_ROW_FN void fill(uint32_t *cells, size_t stride, const struct prv_step *s)
{
    uint32_t kind = s->op % OP_IMMEDIATE;
    bool immediate = (s->op & OP_IMMEDIATE) != 0, negated = (s->op & OP_NOT) != 0;

    cells[SET * stride] = kind == OP_SLT;
    cells[BRANCH_LESS * stride] = kind == OP_BLT;
    cells[BRANCH_EQUAL * stride] = kind == OP_BEQ;
    cells[NOT * stride] = negated;
    cells[SIGNED * stride] = (s->op & OP_SIGNED) != 0;
    cells[IMMEDIATE * stride] = immediate;
    cells[TS * stride] = s->ts;
    cells[PC * stride] = s->pc;
    cells[RD * stride] = s->rd;
    cells[RS1 * stride] = s->rs1;
    cells[RS2 * stride] = s->rs2;
    put_word(cells, stride, IMM, s->imm);
    put_word(cells, stride, A, s->a);
    put_word(cells, stride, B, s->b);
    fill_difference(cells, stride, s, (s->op & OP_SIGNED) != 0);
    bool holds = kind == OP_BEQ ? cells[EQUAL * stride] : cells[(BORROW + 1) * stride];
    bool taken = holds != negated;
    cells[HOLDS * stride] = holds;
    cells[TAKEN * stride] = taken;
    if (kind != OP_SLT && taken)
        cells[JUMP * stride] = row_sub(s->imm % TD_KB_P, s->pc + 4);
    put_access(cells, stride, AT_RS1, s->ts, s->before[0]);
    if (!immediate)
        put_access(cells, stride, AT_RS2, s->ts + 1, s->before[1]);
    if (kind == OP_SLT) {
        put_word(cells, stride, OLD, s->rd_before);
        put_access(cells, stride, AT_RD, s->ts + 3, s->before[3]);
    }
}
