/* `tandem encrypt`: an envelope made on the sender's own machine. */
#pragma once

#include <stdio.h>

int node_encrypt_run(FILE *out, FILE *err, int argc, char **argv);
