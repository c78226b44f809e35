/* `tandem escape`. */
#pragma once

#include <stdio.h>

int node_escape_command(FILE *out, FILE *err, int argc, char **argv);
