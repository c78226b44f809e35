/* The stages of a proof on the CPU.  Files: stages.c trees and folds, quotient.c constraints,
 * open.c openings and deep quotients.  memory.c adds up what they take from the arena. */
#pragma once

#include "prover/stark/prove_internal.h"

/* p->self */
struct prv_cpu {
    const struct prv_table *main;
    const uint32_t *said[AIR_CHIPS_MAX]; /* the main columns, as far as the buses read them */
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

/* A class's columns that are opened at z, or at g z, at any point; `out` is laid out as p->opened.
 */
TD_MUST_CHECK bool prv_open_class(struct prv_ext *out, const struct prv_prover *p, uint32_t class,
                                  bool next, struct prv_ext point);

/* Weights of field/sums.h for each x of shift<g>: those that give a column's value at z; and
 * factor / (x - z). */
TD_MUST_CHECK bool prv_lagrange(uint32_t *out, uint32_t log_rows, struct td_kb shift,
                                struct prv_ext z, const struct prv_job *job);
TD_MUST_CHECK bool prv_inverses(uint32_t *out, uint32_t log_rows, struct td_kb shift,
                                struct prv_ext z, struct prv_ext factor, const struct prv_job *job);

/* ---- open_packed.c: two stages, and prv_deep of all committed columns */

TD_MUST_CHECK bool prv_commit_q(struct prv_prover *p, struct prv_digest *root);
TD_MUST_CHECK bool prv_open_packed(struct prv_prover *p);
uint32_t *prv_deep_packed(const struct prv_prover *p);

/* ---- stages.c: the arguments of prv_prove_by */

extern const struct prv_stages PRV_CPU_STAGES;
void prv_cpu_init(struct prv_cpu *out, const struct prv_program *program,
                  const struct prv_table *main, const struct prv_job *job);
