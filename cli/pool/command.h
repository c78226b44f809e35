/* `tandem pool` (docs/use/delegate.md). */
#pragma once

#include <stdio.h>

/* argv[0] is "pool".  Returns an exit code. */
int node_pool_run(FILE *out, FILE *err, int argc, char **argv);
