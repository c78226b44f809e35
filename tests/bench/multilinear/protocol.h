/* A prototype of the multilinear argument for one table, to compare with the product's bus and
 * quotient stages (docs/adr/0044-univariate-prover-stays.md).  Nothing in the product links it.
 *
 *     buses        LogUp-GKR: each interaction's fractions m / d are added up in a binary tree, and
 *                  a sumcheck for each level leads from the root to the columns at one point
 *     constraints  a zerocheck: one sumcheck of eq(w, x) times the combined constraints
 *
 * 1. A column is the multilinear polynomial of its rows; variable 0 is the row's top bit.
 * 2. Both arguments end with the values of the columns at a point.  There is no commitment here:
 *    the verifier compares these values with the columns themselves.
 * 3. A sumcheck's round leaves out the factor eq and sends g(0), g(2) .. g(degree); g(1) follows
 *    from the claim.
 * Sources: Papini, Habock, "Improving logarithmic derivative lookups using GKR" (eprint 2023/1284);
 * Gruen, "Some improvements for the PIOP for ZeroCheck" (eprint 2024/108). */
#pragma once

#include "base/core/arena.h"
#include "prover/air/rows.h"
#include "prover/stark/transcript.h"

#define ML_DEGREE_MAX 4u /* a constraint's 3, and the factor of air_transition */
#define ML_LOG_ROWS_MIN 7u
#define ML_LOG_ROWS_MAX 21u

/* A table of at least 2^ML_LOG_ROWS_MIN rows, without fixed columns. */
struct ml_table {
    struct air_rows rows; /* with the buses' challenges */
    uint32_t degree;      /* of its own constraints; at least 2 */
    /* The main columns, then those of the next row and the selectors: the words of each, and its
     * place in the chip's frame. */
    uint32_t width;
    const uint32_t **columns;
    uint16_t *places;
};

/* The prover appends to it, the verifier reads it. */
struct ml_proof {
    struct prv_ext *values;
    size_t count, capacity;
};

/* What both sides keep while they go through a proof. */
struct ml_channel {
    struct prv_transcript transcript;
    struct ml_proof *proof;
    size_t read;
};

/* ---- common to both sides.  Running out of memory or proof aborts. */

void *ml_room(struct td_arena *arena, size_t count, size_t size);
void ml_table_init(struct ml_table *out, const struct air_rows *rows, struct td_arena *arena);

void ml_channel_init(struct ml_channel *out, struct ml_proof *proof);
void ml_send(struct ml_channel *c, const struct prv_ext *values, uint32_t count);
const struct prv_ext *ml_receive(struct ml_channel *c, uint32_t count);
struct prv_ext ml_draw(struct ml_channel *c);

/* a + r (b - a) */
struct prv_ext ml_between(struct prv_ext a, struct prv_ext b, struct prv_ext r);

/* ---- the prover; its work is given back to the arena */

void ml_prove_buses(struct ml_channel *c, const struct ml_table *t, struct td_arena *arena);
void ml_prove_constraints(struct ml_channel *c, const struct ml_table *t, struct td_arena *arena);

/* ---- the verifier, in scalar arithmetic */

/* *sum: of all the table's fractions. */
TD_MUST_CHECK bool ml_verify_buses(struct ml_channel *c, const struct ml_table *t,
                                   struct prv_ext *sum, struct td_arena *arena);
TD_MUST_CHECK bool ml_verify_constraints(struct ml_channel *c, const struct ml_table *t,
                                         struct td_arena *arena);
