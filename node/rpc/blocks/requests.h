/* What a stored block tells about its inbox entries beyond their receipts: the other hashes that
 * clients know them by, and the ether that they minted.
 *
 * A block lists an entry under the entry's hash, and so does every answer.  An alias only finds
 * it, so that a client who credits each transaction hash once credits a payment once. */
#pragma once

#include "executor/inbox.h"
#include "node/index/lookup.h"
#include "node/rpc/rpc_internal.h"

/* Sets *out to the alias of a payload entry, and returns the name of its member in a receipt:
 * "signedHash" for a forced transaction, or "opHash" for a deposit that node/watch/op_hashes.h
 * still knows.  Returns NULL if the entry has no alias. */
const char *node_rpc_request_alias(const struct node_rpc_backend *b, struct td_hash *out,
                                   struct td_bytes entry);

/* Looks up a hash, an alias or a key of chain/blocks/requests.h in the index of transactions, with
 * the outputs and errors of node_lookup_tx; only TD_E_BUSY is answered.  An OP Stack hash is not in
 * the index, so *key is then replaced by the key of the entry's index. */
TD_MUST_CHECK enum td_error node_rpc_request_find(struct node_rpc_call *c,
                                                  struct node_lookup_hit *out, struct td_hash *key);
/* Does the same, and leaves nothing in the worker's arena. */
TD_MUST_CHECK enum td_error node_rpc_request_locate(struct node_rpc_call *c, struct td_hash *key,
                                                    uint64_t *height, uint32_t *place);

/* Returns whether the block, loaded with receipts, asks L1 to refund the entry `hash`.  If the
 * database fails, the call is answered. */
bool node_rpc_request_is_refunded(struct node_rpc_call *c, const struct node_block *block,
                                  const struct td_hash *hash);

/* Returns whether the deposit with this receipt minted its value.  Receipts before version 4 do
 * not say, and a mint that would have overflowed the balance counts there. */
bool node_rpc_deposit_minted(const struct node_block *block, const struct exec_inbox_op *op,
                             const struct node_receipt *receipt);

/* Ether that came with forced transactions.  It goes to whoever made the request on L1, even if
 * the transaction is skipped, so no transaction of the block shows it. */
struct node_rpc_mints {
    uint32_t count;
    struct node_rpc_mint {
        struct td_hash entry;
        struct td_addr to;
        struct exec_u256 wei;
    } items[EXEC_INBOX_PER_BLOCK_MAX];
};

/* Lists those of a block that was loaded with receipts; without its payload there are none.
 * Returns false if the database failed and the call is answered. */
bool node_rpc_block_mints(struct node_rpc_call *c, struct node_rpc_mints *out,
                          const struct node_block *block);
