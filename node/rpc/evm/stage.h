/* What a run that is no transaction is given: its arguments read, the block it pretends to be in,
 * the state that stood there. */
#pragma once

#include "node/rpc/blocks/state.h"
#include "node/rpc/evm/failure.h"
#include "node/rpc/evm/precompiles.h"

struct node_rpc_stage {
    struct exec_tx tx;
    bool pending; /* its block is the next one */
    struct exec_block_env env;
    struct exec_call_at at; /* borrows the rest, and the worker's state_arena and vm_arena */
    struct node_rpc_overrides overrides;
    struct node_rpc_overridden overridden;
    struct node_rpc_precompiles precompiles;
    const struct exec_tracer *watcher; /* or NULL */
    struct exec_tracer hooks;          /* at.tracer */
    struct node_failure failure;       /* of the last run's top frame */
    struct node_rpc_state state;
    struct exec_reader reader;
    struct td_hash parent; /* of the block after the state */
};

/* An argument, or a member of one. */
struct node_rpc_value {
    size_t argument;
    const json_t *v; /* NULL: left out */
};

/* Argument 0 is the call, argument 1 its block.  False: answered. */
bool node_rpc_stage_init(struct node_rpc_stage *out, struct node_rpc_call *c,
                         struct node_rpc_value state_overrides,
                         struct node_rpc_value block_overrides);
/* The same with the block in another argument; the caller fills out->tx. */
bool node_rpc_stage_init_at(struct node_rpc_stage *out, struct node_rpc_call *c,
                            size_t block_argument, struct node_rpc_value state_overrides,
                            struct node_rpc_value block_overrides);
/* Let `watcher`, which is borrowed, follow the runs. */
void node_rpc_stage_watch(struct node_rpc_stage *s, const struct exec_tracer *watcher);
/* Answer what exec_call and its like could not do; TD_OK does nothing. */
void node_rpc_fail_stage(struct node_rpc_call *c, enum td_error err);
