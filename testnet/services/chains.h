/* Two chains on one local L1 (`tandem testnet up --chains 2`).
 *
 *     DIR/chain2/        the second chain: a network like the first, which runs as one of its
 * services DIR/l1/creator     key of the account that creates it in the first one's factory
 *     DIR/l1/relayer     key of `tandem relay`, whose home is DIR/l1/relay
 *
 * 1. The second chain has the next chain id, and no allocations.  Its creator deposits for the
 *    first ten development accounts.
 * 2. It has no prover of its own: its job store is the first chain's.
 * 3. Its ports begin 100 above the first's, or behind the first's nodes if there are more than ten.
 *    The relayer serves health and metrics at the base port + 7. */
#pragma once

#include "chain/genesis/genesis.h"
#include "l1/deploy/plan.h"
#include "testnet/network/network.h"

#define TESTNET_RELAYER_ACCOUNT "relayer"

/* As typed; NULL where left out. */
struct testnet_chain_options {
    const char *count;                             /* --chains */
    const char *nodes, *profile, *data, *ordering; /* of the second chain */
    const char *behind; /* for that chain itself: the first one's folder */
    bool is_audited;    /* likewise: the first one is */
    bool restarts;      /* --restart */
};

/* Set t->two_chains and t->first_deployer, once t->has_l1 is known.  `made`: the network is there,
 * and both are fixed.  An exit code. */
int testnet_chains_choose(struct testnet *t, const struct node_cli *cli, FILE *err,
                          const struct testnet_chain_options *o, bool made);

/* The other chain's base port; 0 with one chain. */
uint32_t testnet_chains_other_port(const struct testnet *t);

/* How many ports from the base port on the network takes, with those of a second chain. */
uint32_t testnet_chains_ports(const struct testnet *t, const struct testnet_chain_options *o);
/* testnet_load for the second chain of `t`. */
TD_MUST_CHECK enum td_error testnet_chains_load(struct testnet *second, const struct testnet *t);
/* Whether both chains of `t` take transfers to the other. */
bool testnet_chains_connected(const struct testnet *t);

/* Make a new genesis that of the second chain, if `t` is one. */
void testnet_chains_genesis(struct node_genesis *g, const struct testnet *t);
/* The contracts of the network's chain; t->deployer is not zero. */
void testnet_contracts(struct node_l1_addresses *out, const struct testnet *t);

/* For the first chain, after its own services: start the second chain and the relayer, and wait
 * for blocks.  Nothing with one chain.  An exit code. */
int testnet_chains_start(struct testnet *t, const struct node_cli *cli, FILE *err,
                         const struct testnet_chain_options *o, bool bound);
/* Starts the relayer alone.  Returns 0, or -1 with errno. */
int testnet_relayer_start(struct testnet *t, bool bound);
void testnet_chains_print(FILE *out, const struct testnet *t);

/* For the second chain, in place of the deployment.  0, or -1 with errno. */
int testnet_chains_create(struct testnet *t, const char *gift, bool bound);
