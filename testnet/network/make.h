/* Making the folders of a local network: keys, one genesis, one tandem.toml per node. */
#pragma once

#include "testnet/network/network.h"

/* Make everything in t->dir, where no network may be.  Returns an exit code; on one other than
 * NODE_EXIT_OK a complaint is on `err`. */
int testnet_make(struct testnet *t, const struct node_cli *cli, FILE *err);

/* Fill the members of `t` that its genesis file decides.  Returns an exit code. */
int testnet_read_genesis(struct testnet *t, const struct node_cli *cli, FILE *err);

/* The same, and write the nodes' tandem.toml again, for other ports than they were made with. */
int testnet_configure(struct testnet *t, const struct node_cli *cli, FILE *err);
