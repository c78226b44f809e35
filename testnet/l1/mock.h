/* A local network that settles without proofs (docs/adr/0081-mock-proofs.md).  Its contracts are
 * deployed as always; then its own L1 is told to replace the verifier's code by that of
 * l1/calls/mock.h, which `tandem settle` recognizes.  The functions return an exit code. */
#pragma once

#include "testnet/network/network.h"

/* Blocks take in requests from L1 at every 16th height, so quick ones shorten a deposit. */
#define TESTNET_MOCK_BLOCK_MS 250u

/* Refuses an L1 that is not the network's own anvil or Hardhat.  `l1` is the value of --l1, or NULL
 * for that of the folder or the L1 profile.  A network that is `made` may go on without any. */
int testnet_mock_check(const struct testnet *t, const struct node_cli *cli, FILE *err,
                       const char *l1, bool made);

/* Replaces the verifier of the deployed chain.  Doing so again changes nothing. */
int testnet_mock_install(const struct testnet *t, const struct node_cli *cli, FILE *err);

/* `tandem testnet mock`: the same for a development chain that no `up` has made. */
int testnet_mock(FILE *out, FILE *err, int argc, char **argv);
