/* `tandem genesis new|add-account|add-validator|check`: the arguments of cli/found/draft.h. */
#pragma once

#include <stdio.h>

/* argv[0] is "genesis".  Returns an exit code of common/exit_codes.h. */
int node_genesis_run(FILE *out, FILE *err, int argc, char **argv);
