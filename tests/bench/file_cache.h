/* Puts a chain database and its page log into the system's file cache, or out of it. */
#pragma once

#include <stdbool.h>

/* Warm files are locked into memory, since a virtual machine may drop idle pages within seconds.
 * A later call, for the same path, catches up with files that grew, came or went.  Exits if the
 * system refuses. */
void file_cache_set(const char *path, bool warm);
