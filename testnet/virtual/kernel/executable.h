/* Tells the programs apart that cannot be simulated, because the library is not loaded into them or
 * because they use signals and threads behind its back. */
#pragma once

/* Returns why the program at `path`, or a script's interpreter, cannot run in the simulator, such
 * as "is linked statically".  Returns NULL if it can, or if execve will fail anyway. */
const char *simk_executable_problem(const char *path);
