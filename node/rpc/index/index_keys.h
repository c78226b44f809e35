/* What the address index (node/index/index.h) holds of a block. */
#pragma once

#include "node/index/index.h"
#include "node/rpc/rpc_internal.h"

/* Kinds of keys; the numbers are on disk.  The data is a transaction's index, unless noted. */
enum node_index_kind {
    NODE_INDEX_TOUCHED = 0, /* sender, recipient or callee */
    NODE_INDEX_NONCE = 1,   /* number: the nonce that the sender signed */
    NODE_INDEX_CREATED = 2,
    NODE_INDEX_CREATOR = 3, /* number: an even offset in the creator's address; data: two bytes */
    NODE_INDEX_INCOMPLETE = 4, /* the block's callees are lost; address and data are zero */
};

/* Where a block's callees came from. */
enum node_index_source {
    NODE_INDEX_STORED,
    NODE_INDEX_REPLAYED,
    NODE_INDEX_LOST, /* their row is damaged, and the block cannot run again */
};

/* Add block `height`, the next of the index.  TD_E_RANGE: it is not kept, or has no row of callees
 * and cannot run again.  Any other error may pass. */
TD_MUST_CHECK enum td_error node_rpc_index_block(struct node_index *x,
                                                 enum node_index_source *source,
                                                 struct node_rpc_worker *w, uint64_t height);
