/* What `tandem prover` does for the proofs of release 0.1. */
#pragma once

#include "cli/prover/subcommands.h"

/* Does `tandem prover verify` for a proof that prv_legacy_is_proof accepts.  An exit code. */
int prover_verify_legacy(struct prover_command *c, struct td_bytes proof);

/* Reads the output that a guest's proof of release 0.1 claims, unchecked; false when it is none. */
TD_MUST_CHECK bool prover_legacy_output(uint32_t output[RV32_OUTPUT_WORDS], struct td_bytes proof);
