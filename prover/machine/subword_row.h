/* The columns of subword.c, and the row that a step becomes. */
#pragma once

#include "prover/machine/step.h"

enum {
    LOAD_BYTE,
    LOAD_HALF,
    STORE_BYTE,
    STORE_HALF,
    SIGNED,
    TS,
    PC,
    RD,
    RS1,
    OFFSET,
    A,
    UPPER = A + 2,
    ODD,
    MEM,
    NEW = MEM + 2,
    HALF = NEW + 2,
    FIRST /* its low byte */,
    BYTE,
    STORED /* low byte of the register */,
    PUT /* the half as stored */,
    OTHER /* of the pair with STORED */,
    SIGN,
    EXTENDED,
    REG,
    WAS = REG + 2,
    AT_RS1 = WAS + 2,
    AT_MEM,
    AT_RD = AT_MEM + 2,
    COLUMNS
};

PRV_ROW_FN void fill(uint32_t *cells, size_t stride, const struct prv_step *s)
{
    uint32_t kind = s->op & ~(uint32_t)OP_SIGNED;
    uint32_t upper = s->address >> 1 & 1, odd = s->address & 1;
    uint32_t half = s->mem_before >> 16 * upper & UINT16_MAX, byte = half >> 8 * odd & UINT8_MAX;
    bool load = kind == OP_LB || kind == OP_LH;
    uint32_t wide = kind == OP_LH ? half : kind == OP_LB ? byte << 8 : 0;
    uint32_t put = kind == OP_SH ? s->rd_after & UINT16_MAX
                                 : (half & ~(UINT32_C(0xFF) << 8 * odd)) | (s->rd_after & UINT8_MAX)
                                                                               << 8 * odd;

    cells[LOAD_BYTE * stride] = kind == OP_LB;
    cells[LOAD_HALF * stride] = kind == OP_LH;
    cells[STORE_BYTE * stride] = kind == OP_SB;
    cells[STORE_HALF * stride] = kind == OP_SH;
    cells[SIGNED * stride] = (s->op & OP_SIGNED) != 0;
    cells[TS * stride] = s->ts;
    cells[PC * stride] = s->pc;
    cells[RD * stride] = s->rd;
    cells[RS1 * stride] = s->rs1;
    cells[OFFSET * stride] = s->offset;
    put_word(cells, stride, A, s->a);
    cells[UPPER * stride] = upper;
    cells[ODD * stride] = odd;
    put_word(cells, stride, MEM, s->mem_before);
    put_word(cells, stride, NEW, s->mem_after);
    cells[HALF * stride] = half;
    cells[FIRST * stride] = half & UINT8_MAX;
    cells[BYTE * stride] = byte;
    cells[STORED * stride] = load ? 0 : s->rd_after & UINT8_MAX;
    cells[PUT * stride] = load ? 0 : put;
    cells[OTHER * stride] = (load ? wide >> 8 << 1 : s->rd_after >> 8) & UINT8_MAX;
    cells[SIGN * stride] = wide >> 15;
    cells[EXTENDED * stride] = wide >> 15 && (s->op & OP_SIGNED) != 0;
    put_word(cells, stride, REG, s->rd_after);
    put_word(cells, stride, WAS, s->rd_before);
    cells[AT_RS1 * stride] = s->before[0];
    put_access(cells, stride, AT_MEM, s->ts + 2, s->before[2]);
    cells[AT_RD * stride] = s->before[3];
}
