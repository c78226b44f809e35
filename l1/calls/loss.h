/* Recognizes value that is about to go where nobody can get it back (docs/use/other-rollups.md).
 * JSON-RPC and the bridge's commands refuse it; blocks do not, so it is no rule of consensus.
 *
 * 1. Only addresses that are known to have no owner count: those of chain/genesis/reserved.h, the
 *    chain's own contracts, and the off-chain twins.  Advance and Lockbox count except in the
 *    movements that they account for (docs/internals/transfers.md).
 * 2. Functions are pure but for the reader, take any input, and read at most four accounts.  An
 *    account that cannot be read counts as one with code of its own. */
#pragma once

#include "chain/genesis/reserved.h"
#include "executor/tx.h"
#include "executor/types.h"
#include "l1/calls/l1.h"
#include "settlement/bindings.h"

/* What is known of a chain.  Zero addresses are unknown. */
struct node_loss_chain {
    struct td_addr contract; /* on L1; zero: it has none, so a withdrawal cannot be claimed */
    struct node_l1_contracts l1;
    bool development;
    const struct exec_reader *state; /* of L2; only `account` is called, and `code` if it is set */
};

struct node_loss {
    struct td_addr addr;
    const char *what;   /* fits "ADDRESS is ..."; static, like `advice` */
    const char *advice; /* a sentence without its stop */
};

/* Could anybody repeat this transaction on every chain where its sender has the same nonce?
 * Creations do not count, since keyless deployments rely on that. */
static inline bool node_loss_by_replay(const struct exec_tx *tx)
{
    return tx->type == 0 && !tx->has_chain_id && !tx->is_create;
}
/* It begins with geth's words, which clients match. */
#define NODE_LOSS_BY_REPLAY                                                                        \
    "only replay-protected (EIP-155) transactions allowed over RPC: sign with the chain's id"

/* Would ether or a token that is credited to `to` be lost?  *out is valid if so. */
bool node_loss_on_l2(struct node_loss *out, const struct node_loss_chain *chain,
                     const struct td_addr *to);
bool node_loss_on_l1(struct node_loss *out, const struct node_loss_chain *chain,
                     const struct td_addr *to);

/* The same for an asset that a bridge credits to its own twin or to ether's, on any chain or on L1.
 * Ether's twin credits its sender, which is then the bridge, and a token's twin credits nobody.
 * `token` is the address on L1, or zero for ether. */
bool node_loss_at_twin(struct node_loss *out, const struct td_addr *l2_bridge,
                       const struct td_addr *token, const struct td_addr *to);
/* The same for an order's recipient, who is paid on L1 or on a chain.  Also true if the fee leaves
 * nothing for that recipient. */
bool node_loss_of_order(struct node_loss *out, const struct node_loss_chain *chain,
                        const struct abi_order *order, bool on_l1);
/* The same for the transfer between chains with this payload, if it or its order pays a twin,
 * Advance or Lockbox.  Of `contracts` it reads only those two and the L2 bridge.  `redirect`
 * replaces the recipient, unless it is NULL. */
bool node_loss_of_delivery(struct node_loss *out, const struct node_l1_contracts *contracts,
                           struct td_bytes payload, const struct td_addr *redirect);

/* The same for a call on L2: for its ether, and for the recipient that a token transfer, a
 * withdrawal or an order names.  Also true for calldata that a missing bridge would take without
 * effect. */
bool node_loss_of_call(struct node_loss *out, const struct node_loss_chain *chain,
                       const struct td_addr *to, bool has_value, struct td_bytes data);
/* Lists the addresses that node_loss_of_call refuses unless they have code, and at which a chain
 * may well have some.  They do not depend on the call, so asking a node about all shows it nothing.
 */
#define NODE_LOSS_LANDMARKS_MAX (NODE_PREDEPLOYS_MAX + 6u)
uint32_t node_loss_landmarks(struct td_addr out[NODE_LOSS_LANDMARKS_MAX],
                             const struct node_l1_contracts *contracts);
/* As node_loss_of_call, for ether that a contract has left at `to` in a run that succeeded.  A
 * contract may burn at a precompile's address, and calls that succeed may leave ether in any
 * contract. */
bool node_loss_of_payment(struct node_loss *out, const struct node_loss_chain *chain,
                          const struct td_addr *to);
/* The same for contracts' ERC-20 and ERC-721 transfers, withdrawals, transfers to other chains and
 * orders, by all the logs of a transaction.  It reads at most four accounts for each. */
bool node_loss_of_logs(struct node_loss *out, const struct node_loss_chain *chain,
                       const struct exec_log *logs, uint32_t count);
