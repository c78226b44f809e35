/* Precompiles that state overrides replace or move.
 *
 * The executor, whose code is proven, has no table of precompiles to change.  It picks what to run
 * by a message's code_addr after the tracer has seen the message, so a tracer redirects that. */
#pragma once

#include "executor/precompiles.h"
#include "node/rpc/evm/arguments.h"

#define NODE_RPC_PRECOMPILES EXEC_PRECOMPILE_P256 /* the highest index */

struct node_rpc_precompile {
    bool replaced; /* its address is an ordinary account */
    bool moved;    /* it answers at `to` */
    struct td_addr to;
};

struct node_rpc_precompiles {
    bool any; /* is replaced */
    uint32_t upgrades;
    struct node_rpc_precompile at[NODE_RPC_PRECOMPILES]; /* by index - 1 */
};

/* What `o` does to the precompiles of protocol version upgrades + 1.  Code or a move replaces one,
 * and with `by_any` every override of its account does.  False: answered. */
bool node_rpc_precompiles_init(struct node_rpc_precompiles *out, struct node_rpc_call *c,
                               const struct node_rpc_overrides *o, uint32_t upgrades, bool by_any);
/* Also replaces those whose balance `o` sets, as go-ethereum's calls and traces do.  One that is
 * funded as the call's `sender` goes on working, since clients use 0x01 as a stand-in sender. */
void node_rpc_precompiles_replace_funded(struct node_rpc_precompiles *p,
                                         const struct node_rpc_overrides *o,
                                         const struct td_addr *sender);
/* Where the caller must put the code of the replaced at[i]: an address nobody has a key of. */
struct td_addr node_rpc_precompile_stand_in(uint32_t i);
/* From a tracer's `enter`; changes *msg, which is the runner's own. */
void node_rpc_precompiles_redirect(const struct node_rpc_precompiles *p,
                                   const struct exec_message *msg);
