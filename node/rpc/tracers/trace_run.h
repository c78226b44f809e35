/* Runs the transactions of a stored block, or a call, under a tracer.
 *
 * Everything happens on a worker.  A tracer that fails answers the call, which ends the run.
 * Results go to a text of their own, so that other tracers cannot write behind that error. */
#pragma once

#include "node/rpc/evm/stage.h"

/* One transaction or call, as its tracer sees it. */
struct node_trace_run {
    struct node_rpc_call *c;
    struct node_text *out;    /* the tracer's */
    struct td_arena *arena;   /* rewound after each transaction of a whole block */
    const struct exec_tx *tx; /* sender and authorities filled */
    /* *state is NULL until a call begins. */
    struct exec_state *const *state;
    struct exec_reader before;           /* the state that the block or call starts from */
    const struct node_rpc_state *source; /* has the deadline */
    uint64_t number;                     /* of the block */
    uint32_t upgrades;                   /* protocol version - 1 */
    struct td_addr coinbase;
    struct exec_u256 base_fee;
    const struct td_hash *block_hash;   /* NULL for a call */
    const struct node_receipt *receipt; /* likewise */
    /* The rest is valid when the run has ended. */
    uint64_t gas, gas_used; /* the limit, and all that was paid for */
    enum exec_status status;
    struct td_addr created; /* or zero */
};

struct node_tracer {
    void *self;
    struct node_text *out; /* of node_trace_text */
    /* Returns the hooks for one run; *run stays valid until `end` returns. */
    struct exec_tracer (*begin)(void *self, const struct node_trace_run *run);
    /* Writes the result to run->out.  Not called once the call is answered. */
    void (*end)(void *self, const struct node_trace_run *run);
};

/* An empty text with the room that the call's answer has. */
struct node_text node_trace_text(const struct node_rpc_call *c);
/* Answers with `result` unless there is an answer already, and frees it. */
void node_trace_answer(struct node_rpc_call *c, struct node_text *result);

/* Traces `only`, or if that is NULL every transaction of `block`, which has payload and receipts.
 * Each gets timeout_ns; all together get that or node_rpc_block_ns, whichever is more.  False:
 * answered. */
bool node_rpc_trace_block(struct node_rpc_call *c, const struct node_block *block,
                          const struct node_receipt *only, struct node_tracer tracer,
                          uint64_t timeout_ns);
/* Traces stage->tx within the stage's deadline.  Afterwards stage->reader shows the state that it
 * left.  False: answered. */
bool node_rpc_trace_call(struct node_rpc_call *c, struct node_rpc_stage *stage,
                         struct node_tracer tracer);
/* Traces it just before transaction `index` of the stage's block, and answers the call. */
void node_rpc_trace_midway(struct node_rpc_call *c, struct node_rpc_stage *stage,
                           struct node_tracer tracer, uint64_t timeout_ns, uint64_t index);

/* ---- for tracers */

/* Zeroed memory of the worker's arena; NULL: answered. */
void *node_trace_alloc(struct node_rpc_call *c, size_t bytes);
/* An account's code, without charging the run's memory meter.  Empty if that fails: answered. */
struct td_bytes node_trace_code(const struct node_trace_run *run,
                                const struct exec_account *account);

/* A member whose value is a JSON number. */
void node_trace_put_number(struct node_text *out, const char *name, uint64_t v);

/* Several tracers of one run; enough for every built-in tracer and a script. */
#define NODE_TRACE_FAN_MAX 8u
struct node_trace_fan {
    uint32_t count;
    struct exec_tracer hooks[NODE_TRACE_FAN_MAX];
};
/* Hooks that call those of *fan in order, and borrow it. */
struct exec_tracer node_trace_fan_hooks(struct node_trace_fan *fan);
