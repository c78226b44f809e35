/* `tandem doctor`: whether a home will work, or, beside its running node, whether it does.  One
 * line a check: ✓ passed, ! works but deserves a look, ✗ failed, with what to do.  Exit 1 when one
 * failed.  It changes nothing. */
#pragma once

#include <stdio.h>

/* argv[0] is "doctor".  Returns an exit code of common/exit_codes.h. */
int node_doctor_run(FILE *out, FILE *err, int argc, char **argv);
