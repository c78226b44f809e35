/* `tandem top`: /status of a running node as a picture, again every second.  Without a terminal one
 * picture, in plain text.  Exit 69 when no node answers at first; later it waits for it. */
#pragma once

#include <stdio.h>

/* argv[0] is "top".  Returns an exit code of common/exit_codes.h. */
int node_top_run(FILE *out, FILE *err, int argc, char **argv);
