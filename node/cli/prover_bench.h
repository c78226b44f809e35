/* `tandem prover bench`: one run; or two neighbouring runs and their join.  Each is proven alone,
 * for the times of its stages, and then over and over as a worker would, for the throughput. */
#pragma once

#include "node/cli/prover_internal.h"

struct prover_sample {
    struct node_proof proof; /* the one made alone; no bytes: not part of this bench */
    double seconds;          /* for each of the repeats; without any, of that one */
};

struct prover_figures {
    const struct prv_machine *machine;
    struct prover_sample runs[2], join;
    uint32_t transfers; /* in both runs; 0: not known */
    uint64_t repeats;
    struct gpu_rates rates; /* with a GPU */
};

/* Exit codes. */
int prover_bench(struct prover_command *c);
int prover_figures_print(const struct prover_command *c, const struct prover_figures *f);
