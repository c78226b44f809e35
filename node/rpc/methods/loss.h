/* Estimates and transactions are refused if they would lose their value (l1/calls/loss.h).  On a
 * worker; a refusal answers the call. */
#pragma once

#include "node/rpc/rpc_internal.h"

/* By what the transaction says, on the newest state.  False: answered. */
bool node_rpc_loss_check_tx(struct node_rpc_call *c, const struct exec_tx *tx);
/* The same on the state of a call, with its overrides.  It also sets at->inspect, so that
 * exec_estimate answers the call if the contracts that it runs lose something. */
bool node_rpc_loss_check_estimate(struct node_rpc_call *c, struct exec_call_at *at,
                                  const struct exec_tx *tx);
