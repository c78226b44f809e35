/* The access list of a call (EIP-2930), found as go-ethereum finds it.
 *
 * It has every account and slot that an instruction names, even one that then runs out of gas: that
 * is the instruction which the list is to make cheaper.  The sender, the recipient, authorities and
 * precompiles are listed only for their slots. */
#pragma once

#include "node/rpc/evm/stage.h"

struct node_access_list {
    uint32_t count;
    const struct exec_access *entries; /* in the worker's arena; addresses and slots ascend */
    bool settled;                      /* a run with this list names nothing else */
    struct exec_call_result call;      /* with the list, whose price is in its gas; no views */
};

/* Runs stage->tx with its own list, and again while that grows.  It runs as a transaction would,
 * unless it needs more gas than one may have.  If call.verdict is not OK there is no list.  False:
 * answered. */
bool node_access_list_find(struct node_access_list *out, struct node_rpc_call *c,
                           struct node_rpc_stage *stage);
