/* An entry of the execution log, and what makes a row of it.  [prover]
 *
 * This file and each table's NAME_row.h are C and CUDA at once: a GPU expands the log with the same
 * text as the CPU (prover/cuda/trace.cuh). */
#pragma once

#include <stddef.h>

#include "base/core/field.h"

/* Arithmetic on canonical words.  A GPU keeps an array in registers only where all loops over it
 * are unrolled. */
#ifdef __CUDACC__
#include "prover/cuda/field.cuh"
#define PRV_ROW_FN GPU_FN
#define PRV_ROW_TABLE static __device__ const
#define PRV_ROW_UNROLLED GPU_UNROLLED
#define PRV_ROW_ROLLED GPU_ROLLED
#define row_add(a, b) kb_add(a, b)
#define row_sub(a, b) kb_sub(a, b)
#define row_mul(a, b) kb_mul(kb_mont(a), b)
#define row_pow(a, e) kb_plain(kb_pow(kb_mont(a), e))
#define row_inverse(a) row_pow(a, TD_KB_P - 2) /* that of 0 is 0 */
#else
#define PRV_ROW_FN static inline
#define PRV_ROW_TABLE static const
#define PRV_ROW_UNROLLED
#define PRV_ROW_ROLLED
#define row_add(a, b) td_kb_raw_add(a, b)
#define row_sub(a, b) td_kb_raw_sub(a, b)
#define row_mul(a, b) td_kb_mul((struct td_kb){.v = (a)}, (struct td_kb){.v = (b)}).v
#define row_pow(a, e) td_kb_pow((struct td_kb){.v = (a)}, e).v
/* Remembers its latest results: a table's rows ask for the same few again and again. */
uint32_t prv_row_inverse(uint32_t a);
#define row_inverse(a) prv_row_inverse(a)
#endif

/* Operations as the program table names them.  One table's are sums of what its flags add, so that
 * a row's number is linear in its flags. */
enum prv_op {
    OP_ADD = 1,
    OP_SUB = 2,
    OP_XOR = 3,
    OP_OR = 4,
    OP_AND = 5,
    OP_SLL = 6,
    OP_SRL = 7,
    OP_SRA = 8,
    OP_SLT = 9,
    OP_BLT = 10,
    OP_BEQ = 11,
    OP_JUMP = 12,
    OP_LW = 14,
    OP_SW = 15,
    OP_LB = 16,
    OP_LH = 17,
    OP_SB = 18,
    OP_SH = 19,
    OP_MUL = 20,
    OP_MULH = 21,
    OP_ECALL = 22,
    OP_ENTER = 23,
    OP_IMMEDIATE = 32, /* the second operand is the immediate */
    OP_NOT = 64,       /* branches: when the comparison fails */
    OP_SIGNED = 128,   /* comparisons, loads, the first factor */
    OP_SIGNED_2 = 256, /* the second factor */
};

/* An executed instruction, with the times its values were written before. */
struct prv_step {
    uint32_t ts, pc;
    uint32_t code, base; /* of a slice's context; 0 for the guest, as `pages` */
    uint32_t pages : 12, op : 20;
    uint32_t rd : 8, rs1 : 8, rs2 : 16, imm; /* as the program table has them, and op */
    uint32_t offset; /* the same: a signed number, as an element of the field */
    uint32_t a, b;   /* register values; b the immediate where that is the operand */
    uint32_t rd_before, rd_after;
    uint32_t address; /* of loads, stores and jumps, unaligned part included */
    uint32_t mem_before, mem_after;
    uint32_t before[4]; /* the times, by sub; 0 without an access */
};

/* A table's part of the execution log: an array of steps, or of what its header says it remembers.
 */
struct prv_records {
    const void *at;
    uint32_t count, each_bytes;
};

/* ---- filling */

PRV_ROW_FN void put_word(uint32_t *cells, size_t stride, uint32_t column, uint32_t value)
{
    cells[column * stride] = value & UINT16_MAX;
    cells[(column + 1) * stride] = value >> 16;
}

/* The two columns of an access to memory at ts with the value written at `before`. */
PRV_ROW_FN void put_access(uint32_t *cells, size_t stride, uint32_t column, uint32_t ts,
                           uint32_t before)
{
    cells[column * stride] = before;
    cells[(column + 1) * stride] = (ts - before - 1) & UINT16_MAX;
}
