/* How far proofs are behind: what `tandem settle` finds out, and a node's pages show. */
#pragma once

#include <stdint.h>

#include "base/core/types.h"
#include "chain/batch/due.h"

#define NODE_LAG_TEXT_BYTES 160u

/* Times are seconds since 1970.  All is zero until L1 has been read. */
struct node_proof_lag {
    uint64_t l1_time_s; /* of L1's newest block */
    uint64_t proven_s;  /* when L1 accepted its newest proof; 0: never, or not found */
    uint64_t batch;     /* the oldest without a proof on L1 */
    uint64_t ended_s;   /* of its last block; 0: it is still open */
    /* When its next step is due: its end at the latest, its commit, or its proof.  0: not known. */
    uint64_t due_s;
    enum node_due_reason reason; /* of a proof */
    bool has_budget;             /* then due_s is the deadline that the daily budget yields to */
    uint64_t late_after_s;       /* counted from due_s */
    bool is_committed;           /* else nobody can prove it yet */
    struct td_addr turn;         /* the validator who has stepped in last; zero: any prover may */
};

/* Says what the next step waits for, and until when.  False: that is not known. */
bool node_proof_lag_next(char out[NODE_LAG_TEXT_BYTES], const struct node_proof_lag *lag,
                         uint64_t now_s);
