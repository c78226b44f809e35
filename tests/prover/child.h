/* The tables of a final circuit, for whoever needs a proof such as L1 verifies without the minutes
 * that segments, leaves and last take.  In place of last it verifies a circuit that only publishes
 * nine words, at the tests' twin of set S. */
#pragma once

#include "prover/circuit/aggregate.h"

struct child {
    struct prv_aggregation aggregation; /* has the machine */
    struct prv_table fixed[CIRCUIT_TABLES];
    struct prv_circuit_trace trace;
    struct td_arena arena;
};

/* Aborts when anything fails.
 *
 * small  tables as low as will do; otherwise this release's, on which size and gas depend */
void child_init(struct child *out, bool small);
void child_free(struct child *c);

/* Prove any nine words with a circuit that verifies nothing, of a layer's shape and set.  The proof
 * and *program lie in the arena. */
struct td_bytes child_prove_anything(struct prv_program *program, const struct prv_aggregation *a,
                                     enum prv_layer layer, const struct td_p2_digest *publics,
                                     struct td_arena *arena);
