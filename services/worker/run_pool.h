/* Works on consecutive runs of blocks in parallel, and delivers the results in order.
 *
 *                 ╭─▶ thread: run 3 ─▶ results ─╮
 *     source ─────┼─▶ thread: run 1 ─▶ results ─┼─▶ the caller's thread ─▶ sink: of run 1, 2, 3
 *                 ╰─▶ thread: run 2 ─▶ results ─╯
 *
 * 1. The sink gets the same results, and the caller the same error, with any number of threads.
 * 2. The results of the oldest run reach the sink while that run is still being worked on.
 * 3. A thread waits while NODE_RUN_HELD_BYTES or more of its results have not passed the sink.
 * 4. There is one witness in memory for each thread, and one more.
 * 5. The threads have a lower priority than the caller. */
#pragma once

#include "services/worker/prover.h"

/* This is as much as the largest witness of a run, so a thread can usually finish its run. */
#define NODE_RUN_HELD_BYTES ((size_t)64 << 20)

struct node_run {
    struct td_bytes witness;     /* the guest's input region, its length first; from malloc */
    uint64_t first, last;        /* the source's name for it, such as the heights of its blocks */
    const struct td_hash *after; /* NULL; or the state after it, if the source knows that */
};

struct node_run_source {
    /* Fills the zeroed *out with the next run, whose witness the pool frees, or leaves it without a
     * witness at the end.  An error comes with `text` and without a witness.  Calls come from any
     * thread, one at a time, and none follows the end or an error. */
    enum td_error (*next)(void *self, struct node_run *out, char text[NODE_PROVER_TEXT_BYTES]);
    void *self;
};

struct node_run_work {
    /* Writes the results of one run to `out`, and returns any error of that.  `after` is the state
     * in which the next run claims to begin, or without a readable one the source's.  Other errors
     * come with `text`.  Several threads call it at once. */
    enum td_error (*run)(const void *self, struct td_bytes witness, const struct td_hash *after,
                         const struct node_sink *out, char text[NODE_PROVER_TEXT_BYTES]);
    const void *self;
};

struct node_run_failure {
    bool unread;          /* the error is the source's */
    uint64_t first, last; /* of the run at which it occurred, as the source named it */
};

/* Works on all runs of the source with up to `threads` (1 or more) new threads, which have ended
 * when it returns.  Only the caller's thread calls sink->write, with bytes that are aligned to
 * words.  Returns the first error of source, work or sink in the order of the runs, or TD_E_NOMEM;
 * *failure and `text` then describe it, and the sink has had all results that precede it. */
TD_MUST_CHECK enum td_error node_run_pool_map(struct node_run_failure *failure,
                                              const struct node_sink *sink,
                                              struct node_run_source source,
                                              struct node_run_work work, uint32_t threads,
                                              char text[NODE_PROVER_TEXT_BYTES]);
