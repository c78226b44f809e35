/* go-ethereum's prestateTracer: the accounts and slots that one transaction touches, as they were
 * before it, or with `diff` what it changed of them.
 *
 * An account or slot is recorded when it is first named, which is before anything changes it.  The
 * sender, the recipient, the coinbase and the authorities are recorded before the run. */
#pragma once

#include "node/rpc/tracers/trace_map.h"

struct node_prestate_options {
    bool diff, no_code, no_storage, with_empty;
};

struct node_prestate_trace {
    struct node_prestate_options options;
    const struct node_trace_run *run;
    struct node_trace_map accounts;
};

/* A node_tracer; self is a node_prestate_trace with its options filled. */
struct exec_tracer node_prestate_trace_begin(void *self, const struct node_trace_run *run);
void node_prestate_trace_end(void *self, const struct node_trace_run *run);
/* In place of `end`: the changes as Parity's stateDiff. */
void node_prestate_trace_put_state_diff(struct node_text *out, const struct node_prestate_trace *t);
