/* A stored block run once more, from the state before it, for those who want to watch.
 *
 *     chain: state after block h-1 ──┐
 *     database: header, payload ─────┴─▶ exec_block ─▶ the same receipts; nothing is kept
 *
 * Cost: that of the block, up to the deadline; on the caller's thread, which is a worker's.
 */
#pragma once

#include "node/rpc/blocks/state.h"

#define NODE_RPC_TRACE_LATE                                                                        \
    "execution timeout: the option timeout gives a trace up to 30 s, and a higher "                \
    "rpc.max_answer_bytes on the node gives a block more"

struct node_rpc_watcher {
    void *self;
    struct node_rpc_state *before; /* the block; the watcher may move its deadline */
    /* Entry `index` of the payload runs next; NULL: unwatched.  After the last entry it is called
     * once more, with the number of entries. */
    const struct exec_tracer *(*next)(void *self, uint32_t index, struct exec_state *const *state);
};

/* `block` with payload, height at least 1.  False: answered; so it is where the run does not use
 * the gas the block used.  An answer that the watcher gave stays. */
bool node_rpc_replay(struct node_rpc_call *c, const struct node_block *block,
                     const struct node_rpc_watcher *watcher);
