/* The columns of word.c, and the row that a step becomes. */
#pragma once

#include "prover/machine/step.h"

enum {
    LOAD,
    STORE,
    TS,
    PC,
    RD,
    RS1,
    IMM,
    A = IMM + 2,
    CARRY = A + 2,
    V = CARRY + 2 /* the word, after */,
    OLD = V + 2 /* of what changes: the register or memory */,
    MEM = OLD + 2 /* before */,
    AT_RS1 = MEM + 2,
    AT_MEM = AT_RS1 + 2,
    AT_RD = AT_MEM + 2,
    COLUMNS = AT_RD + 2
};

PRV_ROW_FN void fill(uint32_t *cells, size_t stride, const struct prv_step *s)
{
    bool load = s->op == OP_LW;
    uint32_t low = (s->a & UINT16_MAX) + (s->imm & UINT16_MAX);

    cells[LOAD * stride] = load;
    cells[STORE * stride] = !load;
    cells[TS * stride] = s->ts;
    cells[PC * stride] = s->pc;
    cells[RD * stride] = s->rd;
    cells[RS1 * stride] = s->rs1;
    put_word(cells, stride, IMM, s->imm);
    put_word(cells, stride, A, s->a);
    cells[CARRY * stride] = low >> 16;
    cells[(CARRY + 1) * stride] = ((s->a >> 16) + (s->imm >> 16) + (low >> 16)) >> 16;
    put_word(cells, stride, V, s->mem_after);
    put_word(cells, stride, OLD, load ? s->rd_before : s->mem_before);
    put_word(cells, stride, MEM, s->mem_before);
    put_access(cells, stride, AT_RS1, s->ts, s->before[0]);
    put_access(cells, stride, AT_MEM, s->ts + 2, s->before[2]);
    put_access(cells, stride, AT_RD, s->ts + 3, s->before[3]);
}
