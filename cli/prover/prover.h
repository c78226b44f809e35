/* `tandem prover`: proofs of guest programs, from the command line.
 *
 * `tandem prover --help` lists the commands: proofs in files, proofs for L1, and the job store
 * HOME/data/proofs.db with its workers.
 *
 * A worker may be killed at any time: its job is taken over when the lease runs out. */
#pragma once

#include <stdio.h>

/* argv[0] is "prover".  Returns an exit code of common/exit_codes.h. */
int node_prover_run(FILE *out, FILE *err, int argc, char **argv);
