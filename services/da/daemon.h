/* `tandem da serve`: a committee member on a home, with its data in HOME/data/da. */
#pragma once

#include "home/options.h"

/* `cli` is loaded.  `key` is a file; NULL: l1.keystore.  Returns an exit code, after a signal or
 * with its reason on `err`. */
int node_da_daemon(const struct node_cli *cli, FILE *err, const char *key);
