/* Which of a node's peers have workers, on the way from the node to `tandem settle`.  [P-14.23]
 *
 *     DIR/claims    for each listed peer: validator 20 | enum node_claim 1
 *
 * 1. A validator that is not listed has no workers, or is not connected.
 * 2. The file decides only who begins a proof first.  A stale or damaged one can make two
 *    validators prove the same batches, and never makes one with workers wait longer than none. */
#pragma once

#include "consensus/validators.h"

/* One for each peer of a node. */
#define NODE_CLAIMS_MAX 512u

enum node_claim {
    NODE_CLAIM_UNKNOWN, /* the peer's release cannot say */
    NODE_CLAIM_WORKERS,
};

struct node_claims {
    uint32_t count;
    struct {
        struct td_addr validator;
        uint8_t claim;
    } list[NODE_CLAIMS_MAX];
};

/* Returns 0, or -1 with errno.  It is not synced, since each start of the node writes it anew. */
int node_claims_put(const char *dir, const struct node_claims *claims);

/* Returns the members of `set` who take the first turns to prove: those who claim workers, and
 * those who cannot say.  `self` counts as claiming unless it is NULL.  It is empty if no member
 * claims any, and if the file is missing or damaged. */
struct bft_bitmap node_claims_provers(const char *dir, const struct bft_set *set,
                                      const struct td_addr *self);
