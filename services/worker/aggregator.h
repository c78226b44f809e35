/* Proving the circuits of aggregation (prover/circuit/aggregate.h) with a prover's threads, memory
 * and GPU.
 *
 * 1. A circuit's fixed columns are committed on first use and compared with the checked-in root.
 * 2. Commitments are kept while they fit into the prover's memory_bytes beside a proof on the CPU,
 *    if there is one; the one that was unused for longest goes first.
 * 3. Threads may share one struct.  It must not be moved: keys point into it. */
#pragma once

#include <pthread.h>

#include "prover/circuit/aggregate.h"
#include "services/worker/prover.h"

struct node_commitment {
    struct prv_program program;
    struct td_arena memory; /* capacity 0: not committed */
    uint32_t users;
    uint64_t last_use;
};

struct node_aggregator {
    const struct node_prover *prover; /* borrowed: of the guest whose segments are aggregated */
    struct prv_aggregation circuits;  /* their keys, and W */
    struct td_p2_digest program;      /* the guest, as statements and L1 name it */
    const struct node_setup *setup;   /* borrowed, for wraps; NULL after init */
    struct td_arena keep;
    pthread_mutex_t lock; /* of what follows */
    struct node_commitment commitments[PRV_CIRCUIT_COUNT];
    uint64_t uses;
    uint64_t resident_bytes; /* of the prover's arena, at most */
};

/* Milliseconds.  TD_E_NOMEM, and nothing to free. */
TD_MUST_CHECK enum td_error node_aggregator_init(struct node_aggregator *a,
                                                 const struct node_prover *prover);
void node_aggregator_free(struct node_aggregator *a);

/* Drop commitments until a proof that takes `bytes` of the prover's arena fits beside the rest. */
void node_aggregator_make_room(struct node_aggregator *a, uint64_t bytes);
/* For a task: the same, once it is known that the CPU makes the proof. */
struct node_room node_aggregator_room(struct node_aggregator *a, uint64_t bytes);

/* What one circuit verifies; all is borrowed and none of it trusted. */
struct node_circuit_input {
    uint32_t circuit;                /* enum prv_circuit; a leaf's is its segment's shape */
    struct prv_leaf leaf;            /* of a leaf */
    struct exec_statement statement; /* of last and final */
    /* Only a join has more than one, and only a join reads their spans. */
    struct prv_span_proof children[PRV_JOIN_CHILDREN];
    uint32_t child_count;
    bool is_verified; /* a leaf's child, by this process: never true for a proof from a store */
    struct prv_tape *tape; /* of that verification, or NULL */
};

/* TD_E_SIGNATURE: child *bad_child is no proof of what is claimed for it.  TD_E_RANGE: the claims
 * do not fit together, or this build's keys are out of date.  Otherwise as node_prover_prove_task.
 */
TD_MUST_CHECK enum td_error node_aggregator_prove(struct node_proof *out, uint32_t *bad_child,
                                                  struct node_aggregator *a,
                                                  const struct node_circuit_input *in,
                                                  const struct node_prover_watch *watch,
                                                  char text[NODE_PROVER_TEXT_BYTES]);
