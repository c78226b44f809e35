/* A request's place in the order of arrival (node/mempool/arrival.h): taken on the loop when its
 * body is complete, before a worker parses it and recovers its senders. */
#pragma once

#include "node/rpc/rpc_internal.h"

/* [loop] Reserve a stamp for each call that q may have, if it sends transactions. */
void node_rpc_stamps_reserve(struct node_rpc_request *q);
/* [worker] Whether the parsed request has stamps and calls another method, which may take long. */
bool node_rpc_stamps_forfeited(const struct node_rpc_request *q);
/* [loop] It needs its stamps no more, or has forfeited them. */
void node_rpc_stamps_release(struct node_rpc_request *q);
/* [loop] Whether the prepared request must wait for an earlier one, since the mempool might refuse
 * its transactions for the gap.  If so, it keeps its stamps, and comes to the loop again after
 * that one's node_rpc_stamps_pass.  All its waits together end after a second. */
bool node_rpc_stamps_wait(struct node_rpc_request *q);
/* [loop] Its loop parts have run: those that waited for it go on. */
void node_rpc_stamps_pass(struct node_rpc_request *q);
/* [loop] Hand in the call's transaction under the call's stamp, with its sender's account. */
enum node_mempool_verdict node_rpc_stamps_submit(struct node_rpc_call *c, const struct exec_tx *tx,
                                                 struct td_bytes raw,
                                                 const struct node_mempool_sender *sender);
