/* A chain with random limits whose blocks are of every kind: those of random.h, and random EVM
 * code, transfers, precompiles, envelopes, twins, long messages, requests, escapes, eras and
 * raises.  It begins in protocol version 1 or 2.  Everything follows from the seed. */
#pragma once

#include "tests/executor/block/random.h"

struct random_chain {
    struct random_blocks r;
    struct exec_round round; /* open while its limit is above the cursor's inbox index */
    uint64_t epoch;
    bool escaped;          /* and no era has started since */
    bool raises_by_escape; /* from version 1 */
    uint32_t drawn;        /* a bit for each kind of block; none recurs before all have come */
    uint32_t precompile;   /* the next to be called */
};

/* random_blocks_free(&chain->r) ends it. */
void random_chain_init(struct random_chain *chain, uint64_t seed);
/* Make one block, and count in reached.h what it has.  Below `version`, the chain is raised as soon
 * as it can be. */
void random_chain_block(struct random_chain *chain, uint32_t version);
