/* What the address index (node/index/index.h) holds of a block. */
#pragma once

#include "node/index/index.h"
#include "node/rpc/rpc_internal.h"

/* Kinds of keys; the numbers are on disk.  The data is a transaction's index, but for the last. */
enum node_index_kind {
    NODE_INDEX_TOUCHED = 0, /* sender, recipient or callee */
    NODE_INDEX_NONCE = 1,   /* number: the nonce that the sender signed */
    NODE_INDEX_CREATED = 2,
    NODE_INDEX_CREATOR = 3, /* number: an even offset in the creator's address; data: two bytes */
};

/* Add block `height`, the next of the index.  Its callees come from their row, or else from running
 * it again, which sets *replayed.  TD_E_RANGE: neither is possible, or the block is not kept.  Any
 * other error may pass. */
TD_MUST_CHECK enum td_error node_rpc_index_block(struct node_index *x, bool *replayed,
                                                 struct node_rpc_worker *w, uint64_t height);
