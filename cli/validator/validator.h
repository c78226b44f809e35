/* `tandem validator info`: the validator of this home, from its files and from the running node. */
#pragma once

#include <stdio.h>

/* argv[0] is "validator".  Returns an exit code of common/exit_codes.h. */
int node_validator_run(FILE *out, FILE *err, int argc, char **argv);
/* `tandem pool create`; argv[0] is that last word. */
int node_pool_create_run(FILE *out, FILE *err, int argc, char **argv);
