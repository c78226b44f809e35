/* Cells of Fr as integers that stand for their residues modulo p.  [prover]
 *
 * 1. Each has an upper bound that the rows enforce, whatever the prover does.  No bound reaches
 *    2^250, so no equation holds modulo r alone.  Operands are reduced in time; where that cannot
 *    help, the builder fails with TD_E_RANGE.
 * 2. Every integer that the prover chooses comes from wrap_supplied, which checks its range. */
#pragma once

#include "prover/plonk/builder.h"

#define WRAP_WORD_BITS 32u

/* What a prover chooses. */
enum wrap_advice {
    WRAP_WORD, /* an element of F_p: of the proof or the statement, or of a quotient in the field */
    WRAP_REMAINDER,
    WRAP_QUOTIENT, /* by p */
    WRAP_CHUNK,    /* of a draw */
    WRAP_SLACK,    /* between a draw's top chunk and that of r */
    WRAP_BIT,      /* of a chunk */
    WRAP_REST,     /* above those bits */
    WRAP_DIGEST,   /* no integer: any element of Fr */
};

struct wrap_integer {
    blst_fr bound;    /* the greatest value */
    uint32_t reduced; /* a cell of WRAP_WORD_BITS with the same residue; or 0 */
    uint16_t bits;    /* of the bound */
    bool bounded;     /* false: the cell is no integer */
    bool chunk;
};

struct wrap_integers {
    struct plonk_builder rows;
    struct wrap_integer *of; /* by cell */
    blst_fr p, inverse_of_p;
    /* For tests: what a cheating prover puts in the place of an honest value.  NULL after init. */
    blst_fr (*cheat)(void *self, enum wrap_advice advice, blst_fr honest);
    void *self;
};

/* Zeroed at first. */
struct wrap_sum {
    struct plonk_sum terms;
    blst_fr added, subtracted; /* bounds */
};

/* As plonk_builder_init, with 180 bytes a row. */
TD_MUST_CHECK bool wrap_integers_init(struct wrap_integers *z, const struct plonk_table *table,
                                      uint32_t limb_bits, const blst_fr publics[PLONK_PUBLICS],
                                      struct td_arena *arena);

blst_fr wrap_advised(const struct wrap_integers *z, enum wrap_advice advice, blst_fr honest);
/* A new cell below 2^bits: 1, or a multiple of limb_bits. */
uint32_t wrap_supplied(struct wrap_integers *z, enum wrap_advice advice, blst_fr honest,
                       uint32_t bits);
uint32_t wrap_constant(struct wrap_integers *z, struct td_kb value);
struct td_kb wrap_residue(const struct wrap_integers *z, uint32_t cell);
/* Fails the builder unless the rows keep the cell below 2^bits. */
void wrap_expect_bits(struct wrap_integers *z, uint32_t cell, uint32_t bits);

/* A cell of WRAP_WORD_BITS with the same residue.  It need not be below p. */
uint32_t wrap_reduce(struct wrap_integers *z, uint32_t cell);

/* *sum += x y, or -= ; y may be rows.one. */
void wrap_sum_add(struct wrap_integers *z, struct wrap_sum *sum, bool subtract, uint32_t x,
                  uint32_t y);
/* A cell with the sum's residue.  Both functions use the sum up. */
uint32_t wrap_compute(struct wrap_integers *z, struct wrap_sum *sum);
/* Rows for sum = 0 modulo p. */
void wrap_require(struct wrap_integers *z, struct wrap_sum *sum);
