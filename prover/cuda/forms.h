/* From a chip's interactions to the terms of bus.cuh.  [prover]
 *
 *     says ─gpu_forms_read─▶ monomials ─gpu_forms_weigh (challenges)─▶ terms of the denominators
 *                                      ─gpu_forms_count─────────────▶ terms of the rows looked up
 *
 * Like a program (program.h), the interactions of a short table are cut into chunks. */
#pragma once

#include "prover/cuda/program.h"
#include "prover/field/ext.h"

/* A multiple of one cell or selector, or with GPU_IMMEDIATE a constant. */
struct gpu_monomial {
    uint32_t operand;
    struct td_kb factor;
    uint16_t interaction;
    uint16_t entry; /* 0: the multiplicity; then those of the tuple */
};

struct gpu_says {
    const struct air_chip *chip;
    const struct gpu_monomial *monomials; /* by interaction and entry */
    uint32_t count;
    bool has_selectors;
};

/* Returns the most terms that a chip may have. */
uint32_t gpu_forms_terms_max(const struct air_chip *chip);

/* Leaves the monomials in `arena`.  Returns TD_E_NOMEM, or TD_E_LIMIT for too many of them. */
TD_MUST_CHECK enum td_error gpu_forms_read(struct gpu_says *out, const struct air_chip *chip,
                                           const struct td_kb *publics, struct td_arena *arena);

struct gpu_weighing {
    struct prv_ext base, gamma; /* the challenges a and g */
    /* NULL, or 1, alpha, ..: each pair's first denominator then takes its constraint's. */
    const struct prv_ext *alphas;
    bool plain; /* the cells */
};

/* These two write the terms to `terms`, and return their number.  They fill *out but for its
 * address. */
uint32_t gpu_forms_weigh(struct gpu_forms *out, struct gpu_term *terms, const struct gpu_says *says,
                         uint32_t log_rows, const struct gpu_weighing *weighing);
uint32_t gpu_forms_count(struct gpu_forms *out, struct gpu_term *terms, const struct gpu_says *says,
                         uint32_t log_rows);
