/* Whether the ports of a local network are free, and a search for some that are.  Both functions
 * return an exit code, whose reason is on `err`. */
#pragma once

#include "testnet/network/network.h"

/* Fails with the holder's name if a port that the network needs is in use. */
int testnet_ports_check(const struct testnet *t, const struct node_cli *cli, FILE *err);

/* Sets t->base_port to the start of `span` free ports, with those 1000 and 22000 above them.  It
 * keeps one that is set if it can, and says on `out` if not.  No other network is given these ports
 * while this process or one of its descendants lives. */
int testnet_ports_pick(struct testnet *t, const struct node_cli *cli, FILE *out, FILE *err,
                       uint32_t span);
