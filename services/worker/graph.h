/* From runs of blocks to the jobs of one proof for L1 (services/worker/job.h).
 *
 *     run ─plan─▶ segment ─╮
 *                 segment ─┤
 *     run ─plan─▶ segment ─┼─▶ join ─╮
 *                 segment ─╯         ├─▶ join ─▶ last ─▶ final
 *                 segment ───────────╯
 *
 * 1. A job is handed over as soon as it is known, behind all that it needs: workers begin while
 *    the rest is planned, and memory does not grow with the number of runs.
 * 2. n segments take ceil((n - 1) / 3) joins, the least there can be.
 * 3. Equal runs and budgets give equal jobs in equal order, however many threads plan them. */
#pragma once

#include "services/worker/run_plan.h"
#include "services/worker/run_pool.h"

/* Subtrees that wait for a join: three of each depth, and 4^16 segments are never reached. */
#define NODE_GRAPH_OPEN_MAX (3u * 16u + 1u)

struct node_graph_sink {
    /* Take a job and name it in *id.  An error, with `text`, ends the graph.
     *
     * input  the job's, borrowed; begins with *job
     * needs  [job->need_count], ids that earlier calls gave */
    enum td_error (*add)(void *self, uint64_t *id, const struct node_job *job,
                         struct td_bytes input, const uint64_t *needs,
                         char text[NODE_PROVER_TEXT_BYTES]);
    void *self;
};

struct node_subtree {
    uint64_t id;
    uint32_t depth;
    struct td_p2_digest from, to;
};

struct node_graph {
    const struct node_aggregator *aggregator;
    struct node_graph_sink sink;
    uint64_t budget_bytes;
    const struct plonk_key *wrap_key; /* borrowed; NULL after init, or a wrap takes final's place */
    struct exec_statement statement;  /* of all runs so far */
    uint64_t runs, segments;
    struct node_subtree open[NODE_GRAPH_OPEN_MAX];
    uint32_t open_count;
};

/* budget_bytes: the least prover.mem_limit among the workers. */
void node_graph_init(struct node_graph *g, const struct node_aggregator *a,
                     struct node_graph_sink sink, uint64_t budget_bytes);

/* Plan the next run on this thread and hand over its jobs.  Errors of node_run_plan and of the
 * sink; TD_E_RANGE when it does not begin where the one before it ends.  After an error the graph
 * is of no more use. */
TD_MUST_CHECK enum td_error node_graph_add_run(struct node_graph *g, struct td_bytes witness,
                                               char text[NODE_PROVER_TEXT_BYTES]);
/* Does the same for all runs of a source, which `threads` other threads plan; only this one calls
 * the sink.  Unless a run fails, only the last is executed natively.  The source's errors come on
 * top, and *failure says which run an error is about. */
TD_MUST_CHECK enum td_error node_graph_add_runs(struct node_graph *g,
                                                struct node_run_failure *failure,
                                                struct node_run_source source, uint32_t threads,
                                                char text[NODE_PROVER_TEXT_BYTES]);

/* Hand over the remaining joins, last and final, whose id is *final.  After a run at least. */
TD_MUST_CHECK enum td_error node_graph_finish(struct node_graph *g, uint64_t *final,
                                              char text[NODE_PROVER_TEXT_BYTES]);
/* Only the final job of g->statement.  *id is that of last before the call. */
TD_MUST_CHECK enum td_error node_graph_add_final(struct node_graph *g, uint64_t *id,
                                                 char text[NODE_PROVER_TEXT_BYTES]);
