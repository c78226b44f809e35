/* `tandem bridge` and `tandem force`: the arguments of cli/bridge/bridge.h.  argv[0] is the
 * command's name; both return an exit code. */
#pragma once

#include <stdio.h>

int node_bridge_cli_run(FILE *out, FILE *err, int argc, char **argv);
int node_force_run(FILE *out, FILE *err, int argc, char **argv);
int node_volition_run(FILE *out, FILE *err, int argc, char **argv);
/* `tandem relay`. */
int node_relay_cli_run(FILE *out, FILE *err, int argc, char **argv);
/* `tandem fill`. */
int node_fill_cli_run(FILE *out, FILE *err, int argc, char **argv);
