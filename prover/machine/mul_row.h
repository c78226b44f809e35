/* The columns of mul.c, and the row that a step becomes. */
#pragma once

#include "prover/machine/step.h"

enum {
    LOW,
    HIGH,
    SIGNED_A,
    SIGNED_B,
    TS,
    PC,
    RD,
    RS1,
    RS2,
    A,
    B = A + 2,
    A_BYTE = B + 2,
    B_BYTE = A_BYTE + 2,
    R = B_BYTE + 2,
    C = R + 2,
    CARRY = C + 2,
    TOP_A = CARRY + 4,
    TOP_B,
    MINUS_A,
    MINUS_B,
    OLD,
    AT_RS1 = OLD + 2,
    AT_RS2,
    AT_RD,
    COLUMNS
};

/* t_i of the drawing in mul.c. */
PRV_ROW_FN int64_t product_part(uint32_t a, uint32_t b, uint32_t part)
{
    int64_t sum = 0;
    for (uint32_t i = 0; i < 4; i++) {
        for (uint32_t k = 0; k < 4; k++) {
            if ((i + k) / 2 == part)
                sum += (int64_t)((a >> 8 * i & UINT8_MAX) * (b >> 8 * k & UINT8_MAX))
                       << 8 * ((i + k) % 2);
        }
    }
    return sum;
}

PRV_ROW_FN void fill_product(uint32_t *cells, size_t stride, const struct prv_step *s, bool minus_a,
                             bool minus_b)
{
    uint32_t low = s->a * s->b;
    int64_t t0 = product_part(s->a, s->b, 0), c0 = t0 >> 16;
    int64_t c1 = (product_part(s->a, s->b, 1) + c0) >> 16;

    put_word(cells, stride, R, low);
    cells[CARRY * stride] = (uint32_t)c0;
    cells[(CARRY + 1) * stride] = (uint32_t)c1;
    if (s->op == OP_MUL)
        return;
    int64_t less_lo = (minus_a ? s->b & UINT16_MAX : 0) + (minus_b ? s->a & UINT16_MAX : 0);
    int64_t less_hi = (minus_a ? s->b >> 16 : 0) + (minus_b ? s->a >> 16 : 0);
    int64_t h0 = s->rd_after & UINT16_MAX, h1 = s->rd_after >> 16;
    int64_t c2 = (product_part(s->a, s->b, 2) + c1 - less_lo - h0) / (1 << 16);
    int64_t c3 = (product_part(s->a, s->b, 3) + c2 - less_hi - h1) / (1 << 16);
    cells[(CARRY + 2) * stride] = (uint32_t)(c2 + 2);
    cells[(CARRY + 3) * stride] = (uint32_t)(c3 + 3);
}

PRV_ROW_FN void fill(uint32_t *cells, size_t stride, const struct prv_step *s)
{
    bool high = s->op != OP_MUL;
    bool minus_a = (s->op & OP_SIGNED) != 0 && s->a >> 31;
    bool minus_b = (s->op & OP_SIGNED_2) != 0 && s->b >> 31;

    cells[LOW * stride] = !high;
    cells[HIGH * stride] = high;
    cells[SIGNED_A * stride] = (s->op & OP_SIGNED) != 0;
    cells[SIGNED_B * stride] = (s->op & OP_SIGNED_2) != 0;
    cells[TS * stride] = s->ts;
    cells[PC * stride] = s->pc;
    cells[RD * stride] = s->rd;
    cells[RS1 * stride] = s->rs1;
    cells[RS2 * stride] = s->rs2;
    put_word(cells, stride, A, s->a);
    put_word(cells, stride, B, s->b);
    for (uint32_t i = 0; i < 2; i++) {
        cells[(A_BYTE + i) * stride] = s->a >> 16 * i & UINT8_MAX;
        cells[(B_BYTE + i) * stride] = s->b >> 16 * i & UINT8_MAX;
    }
    put_word(cells, stride, C, s->rd_after);
    fill_product(cells, stride, s, minus_a, minus_b);
    if (high) {
        cells[TOP_A * stride] = s->a >> 31;
        cells[TOP_B * stride] = s->b >> 31;
    }
    cells[MINUS_A * stride] = minus_a;
    cells[MINUS_B * stride] = minus_b;
    put_word(cells, stride, OLD, s->rd_before);
    cells[AT_RS1 * stride] = s->before[0];
    cells[AT_RS2 * stride] = s->before[1];
    cells[AT_RD * stride] = s->before[3];
}
