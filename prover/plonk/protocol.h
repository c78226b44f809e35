/* What prover and verifier share: the transcript and the constraints.  [prover] */
#pragma once

#include "prover/plonk/plonk.h"

#define PLONK_GATES 8u /* the first constraints, which need no challenge */
#define PLONK_CONSTRAINTS 11u

extern const uint8_t PLONK_SHIFTED_COLUMNS[PLONK_SHIFTED];

struct plonk_challenges {
    blst_fr beta, gamma, delta, alpha, z, v, u;
};

/* Each depends only on what precedes it in the proof, so a prover calls this after every item. */
void plonk_challenges_of(struct plonk_challenges *out, const struct plonk_key *key,
                         const struct td_p2_digest *statement, const struct plonk_proof *proof);

void plonk_public_inputs(blst_fr out[PLONK_PUBLICS], const struct td_p2_digest *statement);

/* What the constraints read at a point x. */
struct plonk_frame {
    blst_fr here[PLONK_COLUMNS], next[PLONK_SHIFTED];
    blst_fr x;
    blst_fr lagrange[PLONK_PUBLICS], publics[PLONK_PUBLICS];
};

/* Reads neither x nor the columns of copies and ranges. */
void plonk_gates(blst_fr out[PLONK_GATES], const struct plonk_frame *f);
/* The product column is multiplied by above / below from this row to the next. */
void plonk_copy_ratio(blst_fr *above, blst_fr *below, const struct plonk_frame *f,
                      const struct plonk_challenges *c);
/* The sum column grows by above / below. */
void plonk_range_term(blst_fr *above, blst_fr *below, const struct plonk_frame *f,
                      const struct plonk_challenges *c);
void plonk_constraints(blst_fr out[PLONK_CONSTRAINTS], const struct plonk_frame *f,
                       const struct plonk_challenges *c);
