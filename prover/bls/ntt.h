/* Number-theoretic transforms over Fr.  [prover]
 *
 * Arrays have 2^log elements in natural order and do not overlap; w is fr_root_of_unity(log).
 * False: the arena is short of 0.6 MiB. */
#pragma once

#include "prover/bls/fr.h"
#include "prover/bls/work.h"

#define FR_NTT_LOG_MIN 6u
#define FR_NTT_LOG_MAX 20u

/* values[k] = the polynomial at shift w^k. */
TD_MUST_CHECK bool fr_ntt_forward(blst_fr *values, const blst_fr *coefficients, uint32_t log,
                                  blst_fr shift, const struct bls_work *work);
/* The polynomial that is values[k] at w^k. */
TD_MUST_CHECK bool fr_ntt_inverse(blst_fr *coefficients, const blst_fr *values, uint32_t log,
                                  const struct bls_work *work);
