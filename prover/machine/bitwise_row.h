/* The columns of bitwise.c, and the row that a step becomes. */
#pragma once

#include "prover/machine/step.h"

enum {
    XOR,
    OR,
    AND,
    IMMEDIATE,
    TS,
    PC,
    RD,
    RS1,
    RS2,
    IMM,
    A = IMM + 2,
    B = A + 2,
    C = B + 2,
    A_BYTE = C + 2, /* bytes 0 and 2; 1 and 3 follow */
    B_BYTE = A_BYTE + 2,
    BOTH = B_BYTE + 2,
    OLD = BOTH + 4,
    AT_RS1 = OLD + 2,
    AT_RS2,
    AT_RD,
    COLUMNS
};

PRV_ROW_FN void fill(uint32_t *cells, size_t stride, const struct prv_step *s)
{
    uint32_t kind = s->op & ~(uint32_t)OP_IMMEDIATE, both = s->a & s->b;
    bool immediate = (s->op & OP_IMMEDIATE) != 0;

    cells[XOR * stride] = kind == OP_XOR;
    cells[OR * stride] = kind == OP_OR;
    cells[AND * stride] = kind == OP_AND;
    cells[IMMEDIATE * stride] = immediate;
    cells[TS * stride] = s->ts;
    cells[PC * stride] = s->pc;
    cells[RD * stride] = s->rd;
    cells[RS1 * stride] = s->rs1;
    cells[RS2 * stride] = s->rs2;
    put_word(cells, stride, IMM, s->imm);
    put_word(cells, stride, A, s->a);
    put_word(cells, stride, B, s->b);
    put_word(cells, stride, C, s->rd_after);
    for (uint32_t i = 0; i < 2; i++) {
        cells[(A_BYTE + i) * stride] = s->a >> 16 * i & UINT8_MAX;
        cells[(B_BYTE + i) * stride] = s->b >> 16 * i & UINT8_MAX;
    }
    for (uint32_t i = 0; i < 4; i++)
        cells[(BOTH + i) * stride] = both >> 8 * i & UINT8_MAX;
    put_word(cells, stride, OLD, s->rd_before);
    cells[AT_RS1 * stride] = s->before[0];
    cells[AT_RS2 * stride] = s->before[1];
    cells[AT_RD * stride] = s->before[3];
}
