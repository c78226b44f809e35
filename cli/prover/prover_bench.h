/* `tandem prover bench`: one run; or two neighbouring runs, the leaves of their segments and a
 * join. Each is proven alone, for the times of its stages, and then over and over as a worker
 * would, for the throughput.  A full block of transfers is only planned: with these times it tells
 * what a gas rate needs.  Planned loops tell the proving capacity. */
#pragma once

#include "base/core/versions.h"
#include "cli/prover/subcommands.h"

#define PROVER_BENCH_TRANSFER_GAS 21000u
#define PROVER_BENCH_LOOPS 6u

/* Sums over proofs of one kind. */
struct prover_sample {
    struct node_proof proof; /* figures of those made alone, without bytes */
    uint32_t count;          /* 0: not part of this bench */
    double seconds;          /* in each of the repeats; without any, alone */
    double core_seconds;     /* alone, of all threads */
};

/* The plan of a block of transfers, or of a loop's full segments. */
struct prover_block {
    uint32_t transfers; /* 0: not planned; the image is not this release's guest */
    uint32_t segments;
    uint64_t cells, cells_used;
    double plan_seconds; /* of a core, to plan it */
    const char *name;    /* of a loop; static */
    uint64_t units;      /* native, of a loop */
};

struct prover_figures {
    const struct prv_machine *machine, *circuits;
    struct prover_sample runs[2], leaves, join;
    struct prover_block block, loops[PROVER_BENCH_LOOPS];
    uint32_t transfers; /* in both runs; 0: not known */
    uint64_t repeats;
    uint64_t gas_rate;      /* per second */
    struct gpu_rates rates; /* with a GPU */
};

/* Fills f->block and f->loops, which are zeroed.  Resets `arena`.  After an error `text` says why.
 */
TD_MUST_CHECK enum td_error prover_bench_plan(struct prover_figures *f, const struct node_prover *p,
                                              struct td_arena *arena,
                                              char text[NODE_PROVER_TEXT_BYTES]);

/* Exit codes. */
int prover_bench(struct prover_command *c);
int prover_figures_print(const struct prover_command *c, const struct prover_figures *f);

/* Returns the protocol version of the transfers that measure this prover. */
static inline uint32_t prover_sample_version(const struct node_prover *p)
{
    return p->knows_version_4 ? TD_PROTOCOL_EXECUTION_HASH : TD_PROTOCOL_CHUNKS;
}
