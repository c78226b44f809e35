/* The local network's filler of fast transfers.  Its service waits for the chains, equips them, and
 * then becomes `tandem fill`.
 *
 *     DIR/l1/filler        its key
 *     DIR/l1/fill/         its home, with offers.toml, which is written once
 *
 * It serves offers, health and metrics at the base port + 6. */
#pragma once

#include "testnet/network/network.h"

#define TESTNET_FILLER_ACCOUNT "filler"

/* Sets t->has_filler for `--filler`, which is NULL if left out, once t->has_l1 is known.  `made`:
 * the network is there, and has a filler only if it was made with one.  Returns an exit code. */
int testnet_filler_choose(struct testnet *t, const struct node_cli *cli, FILE *err,
                          const char *wanted, bool made);
/* Returns the port of the filler, which the first chain runs for both. */
uint16_t testnet_filler_port(const struct testnet *t);
/* Starts the service if this network runs one.  Returns 0, or -1 with errno. */
int testnet_filler_start(struct testnet *t, bool bound);
/* Returns whether the filler is healthy, which it is not before all chains are equipped. */
bool testnet_filler_is_ready(const struct testnet *t);
