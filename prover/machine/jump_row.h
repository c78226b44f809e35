/* The columns of jump.c, and the row that a step becomes. */
#pragma once

#include "prover/machine/step.h"

enum {
    JAL,
    JALR,
    TS,
    PC,
    RD,
    RS1,
    IMM,
    A = IMM + 2,
    CARRY = A + 2,
    ODD = CARRY + 2,
    WORD,
    TOP,
    NEXT,
    LINK_LO,
    OLD,
    AT_RS1 = OLD + 2,
    AT_RD = AT_RS1 + 2,
    COLUMNS = AT_RD + 2
};

PRV_ROW_FN void fill(uint32_t *cells, size_t stride, const struct prv_step *s)
{
    bool indirect = s->op == OP_JALR;

    cells[JAL * stride] = !indirect;
    cells[JALR * stride] = indirect;
    cells[TS * stride] = s->ts;
    cells[PC * stride] = s->pc;
    cells[RD * stride] = s->rd;
    cells[RS1 * stride] = s->rs1;
    put_word(cells, stride, IMM, s->imm);
    cells[NEXT * stride] = s->next_pc;
    cells[LINK_LO * stride] = (s->pc + 4) & UINT16_MAX;
    put_word(cells, stride, OLD, s->rd_before);
    put_access(cells, stride, AT_RD, s->ts + 3, s->before[3]);
    if (!indirect)
        return;
    uint32_t low = (s->a & UINT16_MAX) + (s->imm & UINT16_MAX), sum = s->a + s->imm;
    put_word(cells, stride, A, s->a);
    cells[CARRY * stride] = low >> 16;
    cells[(CARRY + 1) * stride] = ((s->a >> 16) + (s->imm >> 16) + (low >> 16)) >> 16;
    cells[ODD * stride] = sum & 1;
    cells[WORD * stride] = (sum & UINT16_MAX) >> 2;
    cells[TOP * stride] = sum >> 16;
    put_access(cells, stride, AT_RS1, s->ts, s->before[0]);
}
