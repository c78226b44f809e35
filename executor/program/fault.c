/* Why a program has faulted, for people.  No result depends on it, so the guest lacks it. */
#include "executor/program/frame.h"

#define OPCODE_LOAD 0x03u
#define OPCODE_STORE 0x23u
#define REG_RA 1u
#define REG_SP 2u
/* A member or an element of a null pointer is usually within the first page. */
#define NULL_PAGE_BYTES 4096u

/* The address and alignment of the access at pc, which has not run. */
static uint32_t address_of(const struct exec_machine *m, uint32_t *alignment)
{
    const uint8_t *at = m->text + (m->pc - EXEC_PROGRAM_TEXT);
    const uint32_t w = at[0] | (uint32_t)at[1] << 8 | (uint32_t)at[2] << 16 | (uint32_t)at[3] << 24;
    const uint32_t opcode = w & 0x7fu;
    *alignment = 4u;
    if (opcode != OPCODE_LOAD && opcode != OPCODE_STORE)
        return m->x[EXEC_REG_A0]; /* the operands of a host call */
    const uint32_t offset = opcode == OPCODE_LOAD ? w >> 20 : (w >> 25) << 5 | (w >> 7 & 31u);
    *alignment = 1u << (w >> 12 & 3u);
    return m->x[w >> 15 & 31u] + (offset ^ 0x800u) - 0x800u;
}

struct exec_halt exec_program_halt(const struct exec_frame *f)
{
    const struct exec_machine *m = &f->program->machine;
    struct exec_halt h = {.in_program = true, .pc = m->pc, .return_pc = m->x[REG_RA]};
    uint32_t alignment;
    if (f->status != EXEC_FAULT_ACCESS || m->pc - EXEC_PROGRAM_TEXT >= m->text_bytes)
        return h;
    h.address = address_of(m, &alignment);
    /* The stack lies lowest, and a large frame takes sp below zero.  Without a stack it is 0. */
    const int32_t sp = (int32_t)m->x[REG_SP], address = (int32_t)h.address;
    if (sp != 0 && sp <= address && address < (int32_t)EXEC_PROGRAM_MEMORY)
        h.cause = EXEC_CAUSE_STACK_OVERFLOW;
    else if (h.address < NULL_PAGE_BYTES)
        h.cause = EXEC_CAUSE_NULL_POINTER;
    else
        h.cause = h.address - EXEC_PROGRAM_MEMORY < m->memory_bytes && h.address % alignment != 0
                      ? EXEC_CAUSE_MISALIGNED
                      : EXEC_CAUSE_OUTSIDE;
    return h;
}
