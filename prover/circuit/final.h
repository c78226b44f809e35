/* The last proof: that the last join's proof was verified, by a circuit made for its key and shape
 * alone.  [prover]
 *
 *     key of the last join, PRV_LAST_LOG_ROWS ─init─▶ circuit, its key ──prove(proof)──▶ set F
 *
 * A general machine opens columns for all that any program may do; a circuit has the columns of
 * what a verifier does, a fifth as many.  Its public values are the nine words of the digest that
 * the last join put out. */
#pragma once

#include "prover/circuit/tables.h"
#include "prover/machine/riscv.h"
#include "prover/stark/prove.h"

/* Heights of the last join's tables, whatever it verifies: one proof that was made at set B takes
 * three quarters of them. */
extern const uint8_t PRV_LAST_LOG_ROWS[PRV_TABLE_COUNT];

struct prv_final {
    struct circuit_machine machine;
    struct prv_key child;
    struct prv_table fixed[CIRCUIT_TABLES];
    uint32_t rows[CIRCUIT_TABLES]; /* used */
    uint8_t log_rows[AIR_CHIPS_MAX];
};

/* The circuit for proofs of `child` with tables of these heights, for prv_program_init: out->fixed
 * lies in job->arena.  TD_E_NOMEM; TD_E_RANGE: heights that the key refuses. */
TD_MUST_CHECK enum td_error prv_final_init(struct prv_final *out, const struct prv_key *child,
                                           const uint8_t *log_rows, const struct prv_job *job);

/* Prove that `child_proof` is valid for these public values.  One that is not gives a proof that is
 * not: verify before.
 *
 * publics  filled: the digest
 * program  of the circuit */
TD_MUST_CHECK enum td_error prv_final_prove(struct td_bytes *proof,
                                            struct td_kb publics[CIRCUIT_PUBLICS],
                                            const struct prv_final *f,
                                            const struct prv_program *program,
                                            const struct td_kb *child_publics,
                                            struct td_bytes child_proof, const struct prv_job *job);

/* Its first half: the tables, in `arena`, for whoever proves them. */
TD_MUST_CHECK enum td_error prv_final_trace(struct prv_table main[CIRCUIT_TABLES],
                                            struct td_kb publics[CIRCUIT_PUBLICS],
                                            const struct prv_final *f,
                                            const struct td_kb *child_publics,
                                            struct td_bytes child_proof, struct td_arena *arena);
