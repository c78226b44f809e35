/* The state after one block, for a run that takes long: read under the chain's lock one value at a
 * time, so that no call keeps a block from being taken over.  Later blocks change nothing of it
 * (chain/blocks/chain.h, "state after earlier blocks"). */
#pragma once

#include "node/rpc/blocks/load.h"

struct node_rpc_state {
    const struct node_rpc_backend *backend;
    struct td_arena *arena; /* codes are copied into it */
    struct td_clock clock;
    uint64_t deadline_ns; /* of the clock: TD_E_LIMIT from then on */
    uint64_t number;
};

/* `arena`: of a worker, borrowed; the deadline is NODE_RPC_CALL_NS from now. */
void node_rpc_state_init(struct node_rpc_state *s, const struct node_rpc_backend *b,
                         struct td_arena *arena, uint64_t number);
/* Borrows *s.  TD_E_NOTFOUND: the state was forgotten while the run went on. */
struct exec_reader node_rpc_state_reader(struct node_rpc_state *s);
/* Is the call's time over?  self: a struct node_rpc_state. */
bool node_rpc_state_late(void *self);
