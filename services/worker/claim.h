/* What the proof of a run has to show, found without its proof: so that one from anybody's worker
 * can be checked against it. */
#pragma once

#include "executor/statement.h"
#include "services/worker/prover.h"

/* A guest's output: it is run in the emulator, a few nanoseconds for each cycle.  input as in
 * node_prover_prove.  TD_E_MALFORMED when it does not halt within more cycles than the proofs of
 * one job can have, TD_E_NOMEM, TD_E_RANGE; `text` explains. */
TD_MUST_CHECK enum td_error node_claim_guest(uint32_t output[RV32_OUTPUT_WORDS],
                                             const struct rv32_program *program,
                                             struct td_bytes input,
                                             char text[NODE_PROVER_TEXT_BYTES]);

/* What a run of blocks states, by executing it natively.  witness: the guest's input region, its
 * length first, aligned to words.  TD_E_MALFORMED, TD_E_NOMEM. */
TD_MUST_CHECK enum td_error node_claim_run(struct exec_statement *out, struct td_bytes witness);

/* Reads all of that but `after`, which stays zero, from the run's start, and executes nothing.
 * TD_E_MALFORMED means that the witness has no such start. */
TD_MUST_CHECK enum td_error node_claim_start(struct exec_statement *out, struct td_bytes witness);
