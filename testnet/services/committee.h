/* The data committee of a local validium: four `tandem da serve` with the published keys.
 *
 *     DIR/l1/daK/      member K's home: genesis.json, key, data/da
 *
 * Member K listens at the network's base port + 2 + K. */
#pragma once

#include "testnet/network/network.h"

uint16_t testnet_member_port(const struct testnet *t, uint32_t member);

/* Set the mode for `--data MODE` (NULL: not given), once t->has_l1 is known.  `made`: the
 * network is there, and its mode is fixed.  An exit code. */
int testnet_committee_choose(struct testnet *t, const struct node_cli *cli, FILE *err,
                             const char *mode, bool made);
/* A node's section [da]; nothing for a rollup. */
void testnet_committee_print(FILE *f, const struct testnet *t);
/* Nothing for a rollup.  0, or -1 with errno. */
int testnet_committee_start(struct testnet *t, bool bound);
/* Starts one member, with the same result. */
int testnet_member_start(struct testnet *t, uint32_t member, bool bound);
