/* `tandem rebuild`. */
#pragma once

#include <stdio.h>

int node_rebuild_run(FILE *out, FILE *err, int argc, char **argv);
