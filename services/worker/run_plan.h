/* From one run of blocks to the jobs of its segments (services/worker/job.h).  A witness is the
 * guest's input region, its length first, of any protocol version from TD_PROTOCOL_FIRST on.
 * Threads may call these functions at once. */
#pragma once

#include "services/worker/job.h"

/* Finds what a run states by executing it natively.  Errors are TD_E_MALFORMED and TD_E_NOMEM, with
 * `text`. */
TD_MUST_CHECK enum td_error node_run_statement(struct exec_statement *out,
                                               const struct node_aggregator *a,
                                               struct td_bytes witness,
                                               char text[NODE_PROVER_TEXT_BYTES]);

/* Cuts a run into segments for workers with budget_bytes of memory, and writes the input of each
 * job to `out`, aligned to words.
 *
 * Every job names the state after the run.  That is *after, where the next run begins; if it is
 * NULL, the run is first executed natively.  Either way the last job is written only if the guest's
 * output confirms that state, but the jobs before it may have been written by then.
 *
 * Errors are those of node_run_statement, of the planner and of `out`, and TD_E_RANGE when the run
 * does not end in *after; `text` explains. */
TD_MUST_CHECK enum td_error node_run_plan(const struct node_sink *out,
                                          const struct node_aggregator *a, struct td_bytes witness,
                                          const struct td_hash *after, uint64_t budget_bytes,
                                          char text[NODE_PROVER_TEXT_BYTES]);
