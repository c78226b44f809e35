/* `tandem da serve` and `tandem attest`. */
#pragma once

#include <stdio.h>

int node_da_run(FILE *out, FILE *err, int argc, char **argv);
int node_attest_run(FILE *out, FILE *err, int argc, char **argv);
