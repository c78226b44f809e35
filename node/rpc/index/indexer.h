/* The thread that keeps the address index, in DATABASE.addresses, up to the chain database's head.
 *
 * 1. Execution and consensus never wait for it.  It reads committed blocks, so it has no queue.
 * 2. At its start it drops the segments whose last block the database does not have: after a new
 *    era, a restored backup or a power loss.  The database changes in such ways only between
 * starts.
 * 3. A search waits for the blocks that it asks about, or fails. */
#pragma once

#include "node/index/index.h"
#include "node/rpc/rpc.h"

#define NODE_INDEXER_PROBLEM_BYTES 160u

struct node_rpc_call;

struct node_indexer_status {
    struct node_index_range range;
    char problem[NODE_INDEXER_PROBLEM_BYTES]; /* empty: it is current */
};

/* Sets r->indexer.  TD_E_NOMEM.  Trouble with its files is a problem in its status. */
TD_MUST_CHECK enum td_error node_indexer_start(struct node_rpc *r);
/* After the workers have ended.  Writes what is in memory. */
void node_indexer_stop(struct node_rpc *r);
/* Any thread.  False: there is no index. */
bool node_indexer_status(struct node_rpc *r, struct node_indexer_status *out);
/* node_index_find on a worker, with the heights narrowed to those that users see.  False: answered.
 */
bool node_indexer_find(struct node_rpc_call *c, struct node_index_query *q);
