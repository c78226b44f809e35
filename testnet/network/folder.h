/* The files of a network in its folder, which may also hold others: removing and replacing them. */
#pragma once

#include "testnet/network/network.h"

/* Returns whether any process that `t` records still runs. */
bool testnet_any_alive(const struct testnet *t);

/* Removes what testnet_make and the nodes put into t->dir: DIR/nK, DIR/l1 and the files beside
 * them.  Returns an exit code; an error is described on `err`. */
int testnet_remove(const struct testnet *t, const struct node_cli *cli, FILE *err);

/* Makes a new network in t->dir, and creates that folder.  With `replace`, a stopped network there
 * is removed once the new one is complete; a running one, and files without a testnet.json, are
 * refused.  Returns an exit code; after an error, which `err` describes, the folder has what it had
 * before. */
int testnet_create(struct testnet *t, const struct node_cli *cli, FILE *err, bool replace);

/* Returns NODE_EXIT_OK if t->dir has no network or a stopped one, and else complains as
 * testnet_create does. */
int testnet_may_clear(const struct testnet *t, const struct node_cli *cli, FILE *err);
/* After that, creates the folder or removes its network.  Returns an exit code. */
int testnet_clear(const struct testnet *t, const struct node_cli *cli, FILE *err);
