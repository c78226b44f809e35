/* `tandem settle`: takes a node's batches to L1 (docs/internals/settlement.md, "Client"). */
#pragma once

#include <stdio.h>

int node_settle_run(FILE *out, FILE *err, int argc, char **argv);
