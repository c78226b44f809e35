/* What settling a chain without transactions takes in a day (docs/use/fees.md). */
#pragma once

#include "chain/genesis/genesis.h"

/* What forks of L1 reprice, in gas. */
struct node_l1_repriced {
    uint64_t slot;          /* a new one of storage */
    uint64_t calldata_byte; /* the least that a transaction pays for one */
};

/* Gas. */
struct node_l1_idle_cost {
    uint64_t usual; /* with a proof for each batch */
    uint64_t least; /* with only the proofs that deadlines demand, under a budget */
};

/* Returns the gas at Osaka's prices, plus what `prices` charge beyond those. */
struct node_l1_idle_cost node_l1_idle_cost(const struct node_genesis *g, bool pairing,
                                           const struct node_l1_repriced *prices);
