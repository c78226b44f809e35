/* The inputs of KECCAK256 in one run: go-ethereum's keccak256PreimageTracer, and a part of its
 * erc7562Tracer. */
#pragma once

#include "node/rpc/tracers/trace_map.h"

struct node_preimage {
    struct node_trace_entry entry; /* keyed by the hash */
    struct td_bytes bytes;
};

struct node_preimage_trace {
    const struct node_trace_run *run;
    struct node_trace_map map; /* of node_preimage, in the run's arena */
    size_t count;
    uint64_t unpaid_bytes; /* hashed for instructions that lacked the gas */
    size_t chars;          /* that they will take in the answer, which bounds their memory */
};

/* These two are a node_tracer whose self is a node_preimage_trace.  The run's text fails when the
 * inputs exceed its room. */
struct exec_tracer node_preimage_trace_begin(void *self, const struct node_trace_run *run);
void node_preimage_trace_end(void *self, const struct node_trace_run *run);
