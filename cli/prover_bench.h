/* `tandem prover bench`: one run; or two neighbouring runs, the leaves of their segments and a
 * join. Each is proven alone, for the times of its stages, and then over and over as a worker
 * would, for the throughput.  A full block of transfers is only planned: with these times it tells
 * what a gas rate needs. */
#pragma once

#include "cli/prover_internal.h"

#define PROVER_BENCH_TRANSFER_GAS 21000u

/* Sums over proofs of one kind. */
struct prover_sample {
    struct node_proof proof; /* figures of those made alone, without bytes */
    uint32_t count;          /* 0: not part of this bench */
    double seconds;          /* in each of the repeats; without any, alone */
    double core_seconds;     /* alone, of all threads */
};

/* The plan of a block of transfers. */
struct prover_block {
    uint32_t transfers; /* 0: not planned; the image is not this release's guest */
    uint32_t segments;
    uint64_t cells, cells_used;
};

struct prover_figures {
    const struct prv_machine *machine, *circuits;
    struct prover_sample runs[2], leaves, join;
    struct prover_block block;
    uint32_t transfers; /* in both runs; 0: not known */
    uint64_t repeats;
    uint64_t gas_rate;      /* per second */
    struct gpu_rates rates; /* with a GPU */
};

/* Exit codes. */
int prover_bench(struct prover_command *c);
int prover_figures_print(const struct prover_command *c, const struct prover_figures *f);
