/* anvil, the L1 of a local network.  A checkout has it among npm's packages.  The tarball and
 * the package tandem-anvil have it in lib/tandem.  Any other installed program keeps it in the
 * user's cache, $XDG_CACHE_HOME/tandem/anvil-VERSION (default: ~/.cache), where `npm ci` puts the
 * version and hash that the installed lock file pins. */
#pragma once

#include <stdbool.h>

#include "home/options.h"

#define NODE_ANVIL_WHY_BYTES 512u

/* The program's path; false when it is not there. */
bool node_anvil_find(char out[NODE_PATH_BYTES]);

/* Make node_anvil_find succeed: an installed program fetches anvil if it must, and says so on
 * `progress`.  False: `why` has one line with the cause and the command that helps.  The cache
 * gets a whole copy or none, also when several processes fetch at once. */
bool node_anvil_provide(FILE *progress, char why[NODE_ANVIL_WHY_BYTES]);
