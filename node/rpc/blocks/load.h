/* Stored blocks for a call: found by what its arguments named, read through the worker's own
 * connection into its arena.  Users see nothing above heads.latest. */
#pragma once

#include "node/rpc/dispatch/params.h"

/* Height of the block named; TD_E_NOTFOUND: there is none (not answered).  Anything else but TD_OK
 * is answered. */
TD_MUST_CHECK enum td_error node_rpc_height(struct node_rpc_call *c,
                                            const struct node_rpc_block_ref *ref, uint64_t *height);
/* The same for what it holds. */
TD_MUST_CHECK enum td_error node_rpc_load(struct node_rpc_call *c, uint64_t height, bool payload,
                                          bool receipts, struct node_block *out);
TD_MUST_CHECK enum td_error node_rpc_load_ref(struct node_rpc_call *c,
                                              const struct node_rpc_block_ref *ref, bool payload,
                                              bool receipts, struct node_block *out);

/* Where a transaction with receipt is: *block with payload and receipts, its receipt in it.
 * TD_E_NOTFOUND also for one that was ordered but invalid.  An inbox entry is also found by its
 * alias (requests.h), but *receipt has the entry's hash. */
TD_MUST_CHECK enum td_error node_rpc_find_tx(struct node_rpc_call *c, const struct td_hash *hash,
                                             struct node_block *block,
                                             const struct node_receipt **receipt);
/* Does the same, but keeps the block for the worker's next such call, since wallets ask for one
 * block's receipts at about the same time.  The results are valid until that call.  It may exchange
 * the worker's arena, so the caller must hold no mark of it. */
TD_MUST_CHECK enum td_error node_rpc_find_tx_cached(struct node_rpc_call *c,
                                                    const struct td_hash *hash,
                                                    struct node_block *block,
                                                    const struct node_receipt **receipt);

/* ---- state */

/* Number of the block after which `ref` wants the state: pending and, where the chain is ahead of
 * what users were told, nobody else gets the newest executed one.  False: answered, since there is
 * no such block or its state is not kept. */
bool node_rpc_state_number(struct node_rpc_call *c, const struct node_rpc_block_ref *ref,
                           uint64_t *number);
/* The same for a proof of state, which only an archive node has of earlier blocks. */
bool node_rpc_proof_number(struct node_rpc_call *c, const struct node_rpc_block_ref *ref,
                           uint64_t *number);

/* Answers that the block of this height is no longer kept. */
void node_rpc_fail_pruned(struct node_rpc_call *c, uint64_t height);
/* What this node keeps, for an error that goes on "only what stood after ..". */
const char *node_rpc_keeps(const struct node_rpc_call *c);
