/* The tree of calls of one run, and go-ethereum's callTracer and 4byteTracer, which show it.
 *
 *     tracer: enter, step, leave ─▶ frames in an arena ─▶ put: JSON
 *
 * Spec: go-ethereum, "Built-in tracers", callTracer; its figures at the top are the transaction's:
 * gas limit, and all gas that was paid for. */
#pragma once

#include "node/rpc/tracers/trace_opcode.h"

struct node_call_log;

/* A call, a creation or a SELFDESTRUCT. */
struct node_call_frame {
    struct node_call_frame *parent, *first, *last, *next;
    uint32_t depth;
    uint8_t opcode;   /* EXEC_OP_CALL and its like */
    const char *type; /* its name */
    struct td_addr from, to;
    bool has_value, creation;
    bool hidden; /* by `shows`: it has no output, and of its input only the length and this: */
    uint8_t selector[4];
    struct exec_u256 value;
    uint64_t gas, gas_used; /* the EVM's: at the top without intrinsic gas and refund */
    enum exec_status status;
    struct td_bytes input, output; /* a creation's output is the code */
    struct node_failure failure;
    struct node_call_log *logs, *last_log;
    uint32_t calls; /* children so far */
    void *extra;    /* for the tracer that sets put_extra */
};

struct node_call_trace {
    /* Options. */
    bool only_top, with_log;
    /* Or NULL.  Writes further members of a frame. */
    void (*put_extra)(struct node_text *out, const struct node_call_frame *f);
    /* Or NULL for all.  Tells, once for each frame as it begins, whether its bytes will be printed.
     * Only those count towards the answer's limit. */
    bool (*shows)(struct node_call_trace *t, const struct node_call_frame *f);
    /* Of the run. */
    const struct node_trace_run *run;
    size_t left; /* characters the answer may still have; then `full` */
    bool full;
    struct node_call_frame *top, *at;
};

/* Fills what `msg` says of its frame; the input is borrowed. */
void node_call_frame_describe(struct node_call_frame *f, const struct exec_message *msg);
/* Returns why a frame failed; the text lives as long as the frame. */
static inline const char *node_call_frame_error(const struct node_call_frame *f)
{
    return node_failure_text(&f->failure, f->status);
}
/* The frame that began next, or NULL. */
const struct node_call_frame *node_call_frame_next(const struct node_call_frame *f);

/* A node_tracer's `begin`; self is a node_call_trace with its options filled. */
struct exec_tracer node_call_trace_begin(void *self, const struct node_trace_run *run);
/* The tree after the run; where nothing ran there is only the top.  NULL: answered. */
struct node_call_frame *node_call_trace_finish(struct node_call_trace *t);
/* The `end` of callTracer; `begin` and `end` of 4byteTracer. */
void node_call_trace_end(void *self, const struct node_trace_run *run);
struct exec_tracer node_call_trace_begin_selectors(void *self, const struct node_trace_run *run);
void node_call_trace_end_selectors(void *self, const struct node_trace_run *run);

/* Frames whose input and output a tree has. */
enum node_call_bytes { NODE_CALL_BYTES_ALL, NODE_CALL_BYTES_TOP, NODE_CALL_BYTES_NONE };
/* The tree of one transaction, in the worker's arena; `block` with payload.  NULL: answered. */
const struct node_call_frame *node_rpc_call_tree(struct node_rpc_call *c,
                                                 const struct node_block *block,
                                                 const struct node_receipt *receipt,
                                                 enum node_call_bytes bytes);
