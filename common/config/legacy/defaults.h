/* Up to release 0.4, `tandem init` wrote every option into tandem.toml, and so did users who saved
 * `tandem config defaults`.  Those values are nobody's choice, and would keep better defaults away.
 */
#pragma once

#include "common/config/options.h"

/* Returns such a file with its defaults commented out, each on the line that it had, from malloc.
 * Returns NULL for any other file, a malformed one and the result included. */
char *node_config_migrate(struct td_bytes text);
