/* A stored block run once more, from the state before it, for those who want to watch.
 *
 *     chain: state after block h-1 ──┐
 *     database: header, payload ─────┴─▶ exec_block ─▶ the same receipts; nothing is kept
 *
 * Cost: that of the block, at most NODE_RPC_CALL_NS; on the caller's thread, which is a worker's.
 */
#pragma once

#include "node/rpc/state.h"

struct node_rpc_watcher {
    void *self;
    /* Entry `index` of the payload runs next; NULL: unwatched.  After the last entry it is called
     * once more, with the number of entries. */
    const struct exec_tracer *(*next)(void *self, uint32_t index, struct exec_state *const *state);
};

/* `block` with payload, height at least 1.  False: answered; so it is where the run does not use
 * the gas the block used. */
bool node_rpc_replay(struct node_rpc_call *c, const struct node_block *block,
                     const struct node_rpc_watcher *watcher);
