/* The development node that is a local network's own L1, anvil, Hardhat or geth: its command line
 * for a profile, and the blocks that it is told to make. */
#pragma once

#include "testnet/network/rpc.h"

#define TESTNET_L1_ARGS_MAX 32u
/* With this, a deployment on an L1 that hurries waits neither for finality nor between steps. */
#define TESTNET_HURRY_FLAG "--l1.confirmations=latest"

/* argv points into the struct, which must not be copied. */
struct testnet_l1_command {
    char program[NODE_PATH_BYTES];
    char *argv[TESTNET_L1_ARGS_MAX + 1u];
    char paths[2][NODE_PATH_BYTES], numbers[7][24];
};

/* `anvil`: the program's path. */
void testnet_l1_anvil_command(struct testnet_l1_command *out, const struct testnet *t,
                              const char *anvil);
/* False when Hardhat is not installed in a checkout (`make npm-hardhat`). */
bool testnet_l1_hardhat_command(struct testnet_l1_command *out, const struct testnet *t);
/* The command is the tests' driver, which runs geth and stands in for its consensus client.  False
 * outside a checkout, or when geth is neither at $GETH nor in build-tools/bin. */
bool testnet_l1_geth_command(struct testnet_l1_command *out, const struct testnet *t);

/* Waits a minute at most for the network's own L1 to answer.  False also if it has ended. */
bool testnet_l1_await(const struct testnet *t, struct node_http_client *l1);

/* Give a new L1 the backlog of its profile.  False while the node does not answer; call again. */
bool testnet_l1_prepare(const struct testnet *t, struct node_http_client *l1);

/* While t->hurries, and with mock proofs but no faults, such an L1 also mines each transaction as
 * it arrives.  A deployment has a dozen steps that would each wait for a block. */
bool testnet_l1_can_hurry(const struct testnet *t);
/* If t->hurries: mine until the newest block is finalized, without moving the clock. */
void testnet_l1_finalize(const struct testnet *t);
/* The same, and clear t->hurries: from then on L1 keeps the pace of its profile. */
void testnet_l1_end_hurry(struct testnet *t);

/* Mine `blocks` at once, `seconds` apart by their timestamps.  False with l1->why. */
bool testnet_l1_mine(struct node_http_client *l1, uint32_t blocks, uint32_t seconds);
