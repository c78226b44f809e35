/* What a local network offers, for people and for scripts: the output of `up` and `status`.  Both
 * functions need what testnet_read_genesis fills. */
#pragma once

#include "testnet/network/network.h"

/* Prints nodes, contracts and accounts. */
void testnet_status_print(FILE *out, const struct testnet *t);
/* Prints the same as one line of JSON (docs/start/local-network.md).  Returns an exit code. */
int testnet_status_print_json(FILE *out, const struct testnet *t, const struct node_cli *cli,
                              FILE *err);
