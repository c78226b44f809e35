/* How far proofs are behind: what `tandem settle` finds out, and a node's pages show. */
#pragma once

#include <stdint.h>

#include "base/core/types.h"

/* Times are seconds since 1970.  All is zero until L1 has been read. */
struct node_proof_lag {
    uint64_t l1_time_s;    /* of L1's newest block */
    uint64_t proven_s;     /* when L1 accepted its newest proof; 0: never, or not found */
    uint64_t batch;        /* the oldest without a proof on L1 */
    uint64_t ended_s;      /* of its last block; 0: it is still open */
    uint64_t late_after_s; /* the age from which it is late */
    bool is_committed;     /* else nobody can prove it yet */
    struct td_addr turn;   /* the validator who has stepped in last; zero: any prover may */
};
