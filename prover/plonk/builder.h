/* Writes a circuit into a table: sums of products, ranges and permutations over cells of Fr.
 * [prover]
 *
 * 1. Fixed columns never depend on the value of a cell that is no constant.  Wrong values give rows
 *    that break constraints, and no error.
 * 2. A cell is joined to all its uses by copies.  Constants take no row: they become coefficients.
 * 3. The first error is kept for plonk_builder_close; until then all functions go on working. */
#pragma once

#include "prover/bls/poseidon2.h"
#include "prover/plonk/prove.h"

#define PLONK_TERMS_MAX 64u

struct plonk_cell {
    blst_fr value;
    uint32_t position; /* of its first use, plus 1 */
    bool constant;
};

struct plonk_builder {
    struct plonk_table table;
    uint32_t limb_bits;
    uint32_t row;               /* that is being written; it has no selector yet */
    uint32_t open[PLONK_WIRES]; /* its cells; 0: free */
    struct plonk_cell *cells;   /* numbered from 1 */
    uint32_t cell_count, cell_max;
    uint32_t *copies; /* by position, row * PLONK_WIRES + wire: the next use of the same cell */
    uint32_t zero, one, publics[PLONK_PUBLICS];
    enum td_error error;
};

/* constant + the terms.  Only `count` and `constant` need to begin as zero. */
struct plonk_sum {
    uint32_t count;
    blst_fr constant;
    struct plonk_term {
        blst_fr coefficient;
        uint32_t a, b; /* b = 0: linear */
    } terms[PLONK_TERMS_MAX];
};

/* False: the arena is short of 100 bytes a row.  They may be given back once it is closed.
 *
 * table      all zeros
 * limb_bits  of ranges: a divisor of 32, and log_rows at most */
TD_MUST_CHECK bool plonk_builder_init(struct plonk_builder *b, const struct plonk_table *table,
                                      uint32_t limb_bits, const blst_fr publics[PLONK_PUBLICS],
                                      struct td_arena *arena);
void plonk_builder_fail(struct plonk_builder *b, enum td_error error);
/* Fills the columns of copies and ranges.  TD_E_LIMIT: the table has too few rows. */
TD_MUST_CHECK enum td_error plonk_builder_close(struct plonk_builder *b);

/* A cell that nothing constrains yet. */
uint32_t plonk_cell(struct plonk_builder *b, blst_fr value);
uint32_t plonk_constant(struct plonk_builder *b, blst_fr value);
/* A cell below 2^bits, where bits is a multiple of limb_bits below 255. */
uint32_t plonk_ranged(struct plonk_builder *b, blst_fr value, uint32_t bits);

/* *sum += coefficient x y; y may be b->one. */
void plonk_sum_add(const struct plonk_builder *b, struct plonk_sum *sum, blst_fr coefficient,
                   uint32_t x, uint32_t y);
blst_fr plonk_sum_value(const struct plonk_builder *b, const struct plonk_sum *sum);
/* Rows for sum = 0.  Both functions use the sum up. */
void plonk_require(struct plonk_builder *b, struct plonk_sum *sum);
/* A new cell that equals the sum. */
uint32_t plonk_compute(struct plonk_builder *b, struct plonk_sum *sum);
void plonk_equal(struct plonk_builder *b, uint32_t x, uint32_t y);

/* Replaces the cells by those of their Poseidon2 permutation. */
void plonk_permute(struct plonk_builder *b, uint32_t state[FR_P2_WIDTH]);
