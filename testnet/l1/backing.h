/* The ether behind a local network's genesis balances.  On a development L1, the deployer is given
 * that much and pays it into the bridge, so that the development accounts can withdraw. */
#pragma once

#include "testnet/network/network.h"

/* Gives the deployer the backing, unless that is paid in, and returns whether it is to pay: on the
 * network's own L1, and on another that is for development.  `key_file` has the deployer's key.
 * Waits up to a minute for an L1 that is starting.  If that fails, the deployment says in its log
 * that the account cannot pay. */
bool testnet_backing_give(const struct testnet *t, const char *key_file);

/* Contracts, backing, council and delays, for people. */
void testnet_backing_print(FILE *out, const struct testnet *t);
/* Prints only the line about the backing, and only if that is missing. */
void testnet_backing_warn(FILE *out, const struct testnet *t);
