/* The columns of shift.c, and the row that a step becomes. */
#pragma once

#include "prover/machine/step.h"

enum {
    LEFT,
    RIGHT,
    ARITHMETIC,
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
    A_BYTE = C + 2,
    BYTES = A_BYTE + 2 /* q = 1, 2, 3 */,
    BITS = BYTES + 3,
    U,
    V = U + 4,
    SIGN = V + 4,
    FILL_U,
    FILL_V,
    OLD,
    AT_RS1 = OLD + 2,
    AT_RS2,
    AT_RD,
    COLUMNS
};

PRV_ROW_FN void fill(uint32_t *cells, size_t stride, const struct prv_step *s)
{
    uint32_t kind = s->op & ~(uint32_t)OP_IMMEDIATE, places = s->b >> 3 & 3, bits = s->b & 7;
    bool immediate = (s->op & OP_IMMEDIATE) != 0, sign = kind == OP_SRA && s->a >> 31;
    uint32_t up = kind == OP_SLL ? 8 - bits : bits; /* u = x >> up */

    cells[LEFT * stride] = kind == OP_SLL;
    cells[RIGHT * stride] = kind == OP_SRL;
    cells[ARITHMETIC * stride] = kind == OP_SRA;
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
    cells[A_BYTE * stride] = s->a & UINT8_MAX;
    cells[(A_BYTE + 1) * stride] = s->a >> 16 & UINT8_MAX;
    if (places > 0)
        cells[(BYTES + places - 1) * stride] = 1;
    cells[BITS * stride] = bits;
    for (uint32_t i = 0; i < 4; i++) {
        uint32_t byte = s->a >> 8 * i & UINT8_MAX;
        cells[(U + i) * stride] = byte >> up;
        cells[(V + i) * stride] = byte << (8 - up) & UINT8_MAX;
    }
    cells[SIGN * stride] = sign;
    cells[FILL_U * stride] = sign ? 0xFFu >> up : 0;
    cells[FILL_V * stride] = sign ? 0xFFu << (8 - up) & 0xFFu : 0;
    put_word(cells, stride, OLD, s->rd_before);
    cells[AT_RS1 * stride] = s->before[0];
    cells[AT_RS2 * stride] = s->before[1];
    cells[AT_RD * stride] = s->before[3];
}
