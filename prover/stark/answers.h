/* What queries take from a commitment.  False means that job->arena is full.  [prover] */
#pragma once

#include "prover/stark/commit.h"
#include "prover/stark/opening.h"

/* Of a matrix that keeps coefficients: up to so many cosets are made again for its rows, with more
 * its polynomials are evaluated, in pieces of so many coefficients. */
#define PRV_LOG_FEW_COSETS 2u
#define PRV_LOG_PIECE 10u

/* The rows at the spots, into out[spot][m->width]. */
TD_MUST_CHECK bool prv_matrix_rows(struct td_kb *out, const struct prv_matrix *m,
                                   const struct prv_spots *spots, const struct prv_job *job);

/* Siblings of the spots from the leaves up, into out[spot][spots->log]. */
TD_MUST_CHECK bool prv_paths(struct prv_digest *out, const struct prv_commitment *c,
                             const struct prv_spots *spots, const struct prv_job *job);
