/* Calls that wait for a block.  A waiting request sits on the loop and holds no worker thread.
 *
 *     loop part ─▶ node_rpc_wait ─▶ parked ─▶ block or deadline ─▶ finish part ─▶ reply
 *                                     ▲                              │ not answered
 *                                     └──────────────────────────────┘
 *
 * The mempool drops a transaction when its block is executed, and users see that block only once it
 * is on disk.  So a wait for a transaction ends when the pool has lost it and the head has reached
 * the block that was executed by then. */
#pragma once

#include "node/rpc/rpc_internal.h"

/* A full block of transfers is 1,400 transactions; three of them are ordered ahead of execution. */
#define NODE_RPC_WAITING_MAX 8192u

/* [loop] Whether another call may wait. */
bool node_rpc_may_wait(const struct node_rpc *r);
/* [loop] Delay c's finish part until transaction `hash` could have a receipt, at most `timeout_ns`.
 * The finish part must answer if c->wait.expired; otherwise it may raise c->wait.height and return
 * without an answer. */
void node_rpc_wait(struct node_rpc_call *c, const struct td_hash *hash, uint64_t timeout_ns);

/* [loop] Hand q to a worker for its finish parts: now, or when none of its calls waits any more. */
void node_rpc_wait_schedule(struct node_rpc_request *q);
/* [loop] Look at the parked requests again: there is a new block, or a connection closed. */
void node_rpc_wait_wake(struct node_rpc *r);
