/* go-ethereum's default tracer ("struct logger"): every instruction of one run, written as it goes.
 *
 *     {"pc":0,"op":"PUSH1","gas":79,"gasCost":3,"depth":1,"stack":[]}
 *
 * A step has `error` only if its instruction cannot begin, for lack of operands or gas. */
#pragma once

#include "node/rpc/tracers/trace_run.h"

struct node_step_options {
    bool memory, no_stack, no_storage, return_data;
    uint64_t limit; /* no step follows once the steps have more bytes; 0: no such limit */
};

struct node_step_slot;

struct node_step_trace {
    struct node_step_options options;
    struct node_text *out;
    struct td_arena *arena; /* slots seen, and the output */
    const struct node_trace_run *run;
    struct td_bytes output; /* of the run, or the code it made */
    uint64_t bytes;         /* of the steps so far */
    struct node_step_slot *slots;
};

/* A node_tracer; self is a node_step_trace with its options filled. */
struct exec_tracer node_step_trace_begin(void *self, const struct node_trace_run *run);
void node_step_trace_end(void *self, const struct node_trace_run *run);
