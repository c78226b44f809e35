/* Which of a node's peers have workers or need a proof, on the way from the node to `tandem
 * settle`.  [P-14.23]
 *
 *     DIR/claims    for each listed peer: validator 20 | enum node_claim 1
 *
 * 1. A validator that is not listed has no workers, or is not connected.
 * 2. The file decides only when a proof begins, and who is first.  A stale or damaged one can make
 *    two validators prove the same batches, and never makes one with workers wait longer than none.
 */
#pragma once

#include "consensus/validators.h"

/* One for each peer of a node, and its own. */
#define NODE_CLAIMS_MAX 513u

enum node_claim {
    NODE_CLAIM_UNKNOWN, /* the peer's release cannot say */
    NODE_CLAIM_WORKERS,
    NODE_CLAIM_LACKING, /* unproven blocks, so it votes for no transactions [P-7.7] */
    NODE_CLAIM_STANDBY, /* of this node itself: another one has the key, and so its turns */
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

struct node_claims_summary {
    /* The members who take the first turns to prove: those who claim workers, and those who cannot
     * say.  It is empty if no member claims any. */
    struct bft_bitmap provers;
    /* Turns that can come before that of a prover, and whose members claim no workers. */
    uint32_t unsure_turns;
    bool is_lacking; /* any listed peer, since it may have joined after `set` */
    bool is_standby;
};

/* `self` counts as claiming workers unless it is NULL.  With a missing or damaged file, nobody
 * does. */
struct node_claims_summary node_claims_read(const char *dir, const struct bft_set *set,
                                            const struct td_addr *self);
