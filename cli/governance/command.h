/* `tandem council`, `tandem gov` and `tandem rewards` (docs/use/governance.md). */
#pragma once

#include <stdio.h>

/* argv[0] is one of the three words.  Returns an exit code. */
int node_governance_cli_run(FILE *out, FILE *err, int argc, char **argv);
