/* What settling a chain without transactions takes in a day (docs/use/fees.md). */
#pragma once

#include "chain/genesis/genesis.h"

/* Gas, at Osaka's prices. */
struct node_l1_idle_cost {
    uint64_t usual; /* with a proof for each batch */
    uint64_t least; /* with only the proofs that deadlines demand, under a budget */
};

struct node_l1_idle_cost node_l1_idle_cost(const struct node_genesis *g, bool pairing);
