/* `tandem signer`: the validator key of a home, for a node elsewhere (services/signer/daemon.h). */
#pragma once

#include <stdio.h>

/* argv[0] is "signer".  Returns an exit code of common/exit_codes.h. */
int node_signer_run(FILE *out, FILE *err, int argc, char **argv);
