/* Parity's vmTrace: each instruction with its effects, nested by frame and written as the run goes.
 *
 *     {"code":"0x..","ops":[{"pc":0,"op":"PUSH1","cost":3,"sub":null,
 *                            "ex":{"used":97,"push":["0x1"],"mem":null,"store":null}}]}
 *
 * `used` is the gas left afterwards.  `ex` is null for the instruction at which a frame halts. */
#pragma once

#include "node/rpc/tracers/trace_opcode.h"

/* The instruction whose effects the frame's next one will show. */
struct node_vm_pending {
    bool open, has_sub;
    uint8_t opcode;
    uint64_t cost;     /* with the gas that it passes on */
    uint64_t gas_left; /* once it is paid for */
    struct node_step_range memory;
    struct exec_u256 slot, value; /* of an SSTORE */
};

struct node_vm_trace {
    const struct node_trace_run *run;
    bool entered;
    struct node_vm_pending pending[EXEC_CALL_DEPTH_MAX + 2u]; /* by depth */
};

/* The hooks borrow *t.  Nobody else may write to run->out until node_vm_trace_end. */
struct exec_tracer node_vm_trace_begin(struct node_vm_trace *t, const struct node_trace_run *run);
void node_vm_trace_end(const struct node_vm_trace *t);
