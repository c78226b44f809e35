/* Starts a program so that the library is loaded into it. */
#pragma once

#include "testnet/virtual/kernel/state.h"

/* Returns why the program at `path`, or a script's interpreter, cannot run in the simulator, such
 * as "is set-uid".  Returns NULL if it can, or if execve will fail anyway.  Fills the absolute path
 * of a static program, and else "". */
const char *simk_executable_problem(char static_path[SIMK_PATH_BYTES], const char *path);
/* Makes the call execve, once the above has filled simk->static_program.  Returns its error. */
long simk_execute(const char *path, char *const *argv, const char *const *variables);
