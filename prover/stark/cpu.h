/* The stages of a proof on the CPU.  Files: stages.c trees and folds, quotient.c constraints,
 * open.c openings and deep quotients.  memory.c adds up what they take from the arena. */
#pragma once

#include "prover/stark/prove_internal.h"

/* p->self */
struct prv_cpu {
    const struct prv_table *main;
    bool keeps_extension;
    /* Numbered as in struct prv_stages; the fixed one is the program's. */
    struct prv_commitment trees[PRV_TREE_COUNT + PRV_LOG_ROWS_MAX];
    uint32_t first[PRV_TREE_COUNT][AIR_CHIPS_MAX]; /* of a table's columns in its matrix */
    uint32_t *folded; /* FRI's polynomial: five columns of bit-reversed coefficients */
};

static inline const struct prv_matrix *prv_cpu_matrix(const struct prv_prover *p,
                                                      enum prv_tree tree, uint32_t log_rows)
{
    const struct prv_cpu *cpu = p->self;
    return prv_matrix_of(&cpu->trees[tree], log_rows);
}

/* At rate 1/2 the extension is worth keeping: twice the memory of coefficients, and half the
 * transforms. */
static inline bool prv_may_keep_extension(const struct prv_set *set)
{
    return set->log_blowup == 1;
}

#define PRV_OPEN_TASKS 64u /* that share the rows of a matrix, each with sums of its own */

/* Fill the matrices of the quotients. */
TD_MUST_CHECK bool prv_quotients(const struct prv_prover *p,
                                 const struct prv_commitment *quotients);

/* Evaluate every column where it is opened, into p->opened. */
TD_MUST_CHECK bool prv_open(struct prv_prover *p);

/* The class's deep quotient D(3 X), in new room: five columns of bit-reversed coefficients. */
uint32_t *prv_deep(const struct prv_prover *p, uint32_t class);
