/* Powers of tau, and commitments with them.  [prover]
 *
 *     offset       a set-up file, with n powers and points as blst_p1_serialize writes them
 *     0            log2 n, 4 bytes, little-endian
 *     4            [tau^i] in G1
 *     4 + 96 n     the same in the Lagrange basis; not read, and zeros in the development file
 *     4 + 192 n    [1] and [tau] in G2 */
#pragma once

#include "prover/bls/work.h"
#include "prover/plonk/plonk.h"

enum plonk_ceremony {
    PLONK_UNKNOWN_CEREMONY,
    PLONK_MIDNIGHT,
    PLONK_DEVELOPMENT, /* tau is public, so anybody can forge proofs */
};

struct plonk_setup {
    uint32_t log_powers;
    const blst_p1_affine *powers; /* borrowed; NULL: commitments use the development tau itself */
    uint8_t tau[PLONK_G2_BYTES];  /* as a key has it */
};

blst_fr plonk_development_tau(void);
enum plonk_ceremony plonk_ceremony_of(const uint8_t tau[PLONK_G2_BYTES]);

/* The development set-up, without a file. */
void plonk_setup_development(struct plonk_setup *out, uint32_t log_powers);

size_t plonk_setup_bytes(uint32_t log_powers);
/* The development file.  out: [plonk_setup_bytes].  False: the arena is short of 2 MiB. */
TD_MUST_CHECK bool plonk_setup_write(uint8_t *out, uint32_t log_powers,
                                     const struct bls_work *work);

/* Reads a file's size and its points in G2, and leaves out->powers NULL.  TD_E_TRUNCATED: it has
 * another length; TD_E_MALFORMED. */
TD_MUST_CHECK enum td_error plonk_setup_header(struct plonk_setup *out, struct td_bytes file,
                                               uint32_t log_powers);
/* After that: its powers, into the arena.  TD_E_MALFORMED: one is not on the curve; TD_E_NOMEM. */
TD_MUST_CHECK enum td_error plonk_setup_read(struct plonk_setup *setup, struct td_bytes file,
                                             const struct bls_work *work);
/* Whether the powers lie in the subgroup, begin with the generator, and follow from each other by
 * the tau of G2.  TD_E_MALFORMED, TD_E_NOMEM.  About 0.1 ms a power. */
TD_MUST_CHECK enum td_error plonk_setup_check(const struct plonk_setup *setup,
                                              const struct bls_work *work);

/* count: 2 .. 2^log_powers.  False: the arena is short, as for g1_msm. */
TD_MUST_CHECK bool plonk_commit(uint8_t out[PLONK_POINT_BYTES], const struct plonk_setup *setup,
                                const blst_fr *coefficients, size_t count,
                                const struct bls_work *work);
