/* The tree of calls as a flat list: Parity's traces, and go-ethereum's flatCallTracer. */
#pragma once

#include "node/rpc/tracers/call_trace.h"

struct node_flat_trace {
    struct node_call_trace calls; /* first, so that its hooks find the whole */
    /* Parity's rules: a call to a precompile is listed if it has value, and a reverted creation
     * keeps its address. */
    bool parity;
    bool parity_errors, with_precompiles;
    bool bare; /* without the block and the transaction */
    /* Or NULL.  Is the frame at address[f->depth] to be written?  Only for stored blocks. */
    bool (*wanted)(void *self, const struct node_call_frame *f, const uint32_t *address);
    void *self;
    uint32_t address[EXEC_CALL_DEPTH_MAX + 2u]; /* of a frame; the deepest may destroy itself */
};

/* A node_tracer's `begin`; self is a node_flat_trace with its options filled. */
struct exec_tracer node_flat_trace_begin(void *self, const struct node_trace_run *run);
/* After the run: writes the frames as elements of an open array. */
void node_flat_trace_put(void *self, const struct node_trace_run *run);
/* The `end` of flatCallTracer. */
void node_flat_trace_end(void *self, const struct node_trace_run *run);
