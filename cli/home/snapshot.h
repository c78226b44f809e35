/* `tandem snapshot`: the state of a chain as a file that anybody can check, and a new node out of
 * it. */
#pragma once

#include <stdio.h>

/* Run `tandem snapshot ARG…` (argv[0] is "snapshot").  out, err: borrowed.  Returns an exit code of
 * common/exit_codes.h: NO_INPUT no database, file or genesis; CANT_CREATE it is there already;
 * CORRUPT no snapshot of this chain; CHECK_FAILED no snapshot can be made now; RUNNING; IO. */
int node_snapshot_run(FILE *out, FILE *err, int argc, char **argv);
