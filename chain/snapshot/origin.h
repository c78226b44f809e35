/* When a block's L1 origin was first named, found from the headers below it.  [P-7.4, P-15.6]
 *
 * Validators refuse transactions once that time is four hours ago, so a node that starts from a
 * snapshot must know it, and no certificate states it. */
#pragma once

#include "chain/genesis/genesis.h"

struct node_origin_search {
    struct bft_origin origin;
    uint64_t block_ms; /* timestamp of the block in question */
    /* Once `done`: the timestamp of the first block with this origin, or if that is too long ago to
     * matter, of a later one that is too. */
    uint64_t since_ms;
    bool done;
};

void node_origin_search_init(struct node_origin_search *s, const struct node_genesis *genesis,
                             const struct bft_header *block);
/* The next header, going down from the block.  Does nothing once s->done. */
void node_origin_search_step(struct node_origin_search *s, const struct bft_header *h);
