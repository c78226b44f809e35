/* What a local network offers, for people and for scripts: the output of `up` and `status`.  All
 * functions need what testnet_read_genesis fills. */
#pragma once

#include "testnet/network/network.h"

/* Prints nodes, contracts and accounts. */
void testnet_status_print(FILE *out, const struct testnet *t);
/* Prints what a newcomer needs, in at most 14 lines: addresses, one key, warnings and the next
 * step.  `dir` is the --dir that the user typed, or NULL. */
void testnet_status_print_brief(FILE *out, const struct testnet *t, const char *dir);
/* Prints all of it as one line of JSON (docs/start/local-network.md).  Returns an exit code. */
int testnet_status_print_json(FILE *out, const struct testnet *t, const struct node_cli *cli,
                              FILE *err);
