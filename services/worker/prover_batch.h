/* The jobs of a proof for L1 (services/worker/graph.h) in the job store: adding them, and proving
 * one.
 */
#pragma once

#include "services/worker/graph.h"
#include "services/worker/prover_programs.h"

/* Add the jobs for the runs in these files, each of which begins where the one before ends. */
int prover_batch(struct node_worker *c, const char *const *paths, size_t count);

/* A graph whose jobs go into the store and are named on config.out, or in the log.  It must not
 * be moved. */
struct prover_adding {
    struct node_worker *c;
    const struct prover_programs *programs;
    struct store_jobs *jobs;
    struct node_graph graph;
    struct td_hash claim;     /* Keccak-256 of the latest job's input: the final one's in the end */
    enum td_error store_err;  /* what ended the graph, if the store did */
    const _Atomic bool *stop; /* ends it with TD_E_CANCELLED; NULL after init */
    _Atomic uint64_t *segments; /* counts those added, for other threads; NULL after init */
    bool unprovable;            /* a run has ended it: its witness is wrong, or the guest fails */
};

/* Segments are planned for c's prover.mem_limit. */
void prover_adding_init(struct prover_adding *out, struct node_worker *c,
                        const struct prover_programs *programs, struct store_jobs *jobs);

/* Adds the jobs of the archive's blocks `first` to `last`, for a proof that names this beneficiary.
 * Errors are those of node_runs_next and node_graph_add_runs; `text` explains, and names the blocks
 * if they are the cause. */
TD_MUST_CHECK enum td_error prover_adding_add_blocks(struct prover_adding *a, const char *archive,
                                                     uint64_t first, uint64_t last,
                                                     const struct td_addr *beneficiary,
                                                     char text[NODE_PROVER_TEXT_BYTES]);

/* How many others a job of a batch needs at least. */
uint32_t prover_batch_need_count(const struct store_job *job);

/* Prove a leased job of a batch.  TD_E_RANGE: it is of other programs, or none of ours;
 * TD_E_NOTFOUND: a proof that it needs is not there, or was bad and is thrown away; otherwise as
 * node_job_prove.  `text` says why. */
TD_MUST_CHECK enum td_error
prover_batch_prove(struct node_proof *out, struct node_worker *c, struct prover_programs *programs,
                   struct store_jobs *jobs, const struct store_job *job, struct td_bytes input,
                   const struct node_job_watch *watch, char text[NODE_PROVER_TEXT_BYTES]);
