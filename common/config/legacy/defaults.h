/* Up to release 0.4, `tandem init` wrote every option into tandem.toml, and so did users who saved
 * `tandem config defaults`.  Those values are nobody's choice, and would keep better defaults away.
 * A file of release 0.5 or earlier may also have options that are retired. */
#pragma once

#include "common/config/options.h"

/* Returns such a file with both commented out, each on the line that it had, from malloc.  Returns
 * NULL for any other file, the result included.  A file with a mistake loses only retired options,
 * so that its error names that mistake. */
char *node_config_migrate(struct td_bytes text);
