/* `tandem l1`: a chain's contracts on L1, deployed and looked at. */
#pragma once

#include <stdio.h>

int node_l1_run(FILE *out, FILE *err, int argc, char **argv);
/* `tandem chain`. */
int node_chain_cli_run(FILE *out, FILE *err, int argc, char **argv);
