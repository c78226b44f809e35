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
    IMM,
    A = IMM + 2,
    CARRY = A + 2,
    UPPER = CARRY + 2,
    ODD,
    MEM,
    NEW = MEM + 2,
    HALF = NEW + 2,
    FIRST /* its low byte */,
    BYTE,
    STORED /* low byte of the register */,
    PUT /* the half as stored */,
    WIDE /* value, left
aligned in 16 bits */
    ,
    SIGN,
    EXTENDED,
    REG,
    WAS = REG + 2,
    AT_RS1 = WAS + 2,
    AT_MEM = AT_RS1 + 2,
    AT_RD = AT_MEM + 2,
    COLUMNS = AT_RD + 2
};

PRV_ROW_FN void fill(uint32_t *cells, size_t stride, const struct prv_step *s)
{
    uint32_t kind = s->op & ~(uint32_t)OP_SIGNED, low = (s->a & UINT16_MAX) + (s->imm & UINT16_MAX);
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
    put_word(cells, stride, IMM, s->imm);
    put_word(cells, stride, A, s->a);
    cells[CARRY * stride] = low >> 16;
    cells[(CARRY + 1) * stride] = ((s->a >> 16) + (s->imm >> 16) + (low >> 16)) >> 16;
    cells[UPPER * stride] = upper;
    cells[ODD * stride] = odd;
    put_word(cells, stride, MEM, s->mem_before);
    put_word(cells, stride, NEW, s->mem_after);
    cells[HALF * stride] = half;
    cells[FIRST * stride] = half & UINT8_MAX;
    cells[BYTE * stride] = byte;
    cells[STORED * stride] = load ? 0 : s->rd_after & UINT8_MAX;
    cells[PUT * stride] = load ? 0 : put;
    cells[WIDE * stride] = wide;
    cells[SIGN * stride] = wide >> 15;
    cells[EXTENDED * stride] = wide >> 15 && (s->op & OP_SIGNED) != 0;
    put_word(cells, stride, REG, s->rd_after);
    put_word(cells, stride, WAS, s->rd_before);
    put_access(cells, stride, AT_RS1, s->ts, s->before[0]);
    put_access(cells, stride, AT_MEM, s->ts + 2, s->before[2]);
    put_access(cells, stride, AT_RD, s->ts + 3, s->before[3]);
}
