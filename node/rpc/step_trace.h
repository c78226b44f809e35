/* go-ethereum's default tracer ("struct logger"): every instruction of one run, written as it goes.
 *
 *     {"pc":0,"op":"PUSH1","gas":79,"gasCost":3,"depth":1,"stack":[]}
 *
 * What an instruction costs is known when the next one begins: gasCost is written over the blanks
 * that were left for it.  Where one opens a frame its cost has the gas the frame got, as
 * go-ethereum counts; of one that fails it is all the frame had left, not the price it failed at.
 */
#pragma once

#include "node/rpc/trace_run.h"

struct node_step_options {
    bool memory, no_stack, no_storage, return_data;
    uint64_t limit; /* instructions; 0: no such limit */
};

/* The instruction a frame is at. */
struct node_step_open {
    size_t cost_at; /* of its blanks in the text; 0: none */
    int64_t gas;
};

struct node_step_slot;

struct node_step_trace {
    struct node_step_options options;
    struct node_text *out;
    struct td_arena *arena; /* slots seen, and the output */
    struct exec_state *const *state;
    struct td_bytes output; /* of the run, or the code it made */
    uint64_t count;
    struct node_step_slot *slots;
    struct node_step_open open[1025]; /* by depth; EXEC_CALL_DEPTH_MAX and the top */
};

/* A node_tracer; self is a node_step_trace with its options filled. */
struct exec_tracer node_step_trace_begin(void *self, const struct node_trace_run *run);
void node_step_trace_end(void *self, const struct node_trace_run *run);
