/* go-ethereum's erc7562Tracer: the tree of calls, and for each frame what a bundler needs to check
 * the validation rules of ERC-7562. */
#pragma once

#include "node/rpc/tracers/call_trace.h"
#include "node/rpc/tracers/preimage_trace.h"

struct node_erc7562_trace {
    struct node_call_trace calls;
    struct node_trace_fan fan;
    bool ignored[256]; /* opcodes that are not counted */
    struct node_preimage_trace preimages;
    uint8_t last_opcode;
    struct td_addr last_account; /* that it named */
};

/* A node_tracer; self is a zeroed node_erc7562_trace that has read its options from `own`, the
 * tracerConfig of argument i. */
void node_erc7562_trace_read(void *self, struct node_rpc_call *c, size_t i, const json_t *own);
struct exec_tracer node_erc7562_trace_begin(void *self, const struct node_trace_run *run);
void node_erc7562_trace_end(void *self, const struct node_trace_run *run);
