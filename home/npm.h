/* Programs that npm installs for development: anvil, an L1 of one's own, and forge, the compiler of
 * the contracts.  Nothing of a node needs them. */
#pragma once

#include <stdbool.h>

#include "home/options.h"

/* The checkout they are in: the one this program was built in, or the current folder.  False when
 * neither has any, and for an installed program, which runs nothing that it merely finds. */
bool node_npm_root(char out[NODE_PATH_BYTES]);

/* ROOT/node_modules/…/NAME; false when this machine cannot run it. */
bool node_npm_program(char out[NODE_PATH_BYTES], const char *root, const char *name);
