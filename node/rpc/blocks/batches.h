/* Batches for a call, out of the node's archive (chain/batch/archive.h).
 *
 * 1. Users see no batch that ends above heads.latest.
 * 2. False: the call is answered, with null where the batch has not ended yet. */
#pragma once

#include "chain/batch/archive.h"
#include "node/rpc/blocks/load.h"

/* Cursor and open batch after the newest block that users know. */
bool node_rpc_newest_point(struct node_rpc_call *c, struct node_chain_point *out);
bool node_rpc_keeps_batches(struct node_rpc_call *c);
/* Counts the batches that L1's contract has finalized; 0 if L1 was never read. */
uint64_t node_rpc_batches_finalized(const struct node_rpc_call *c);

/* Argument i: a batch's number, a recent one's hash, "latest", or one of its blocks as an object of
 * EIP-1898. */
bool node_rpc_param_batch(struct node_rpc_call *c, size_t i, struct node_archive_batch *out);
/* Cost: a file for each halving of the number of batches. */
bool node_rpc_batch_of(struct node_rpc_call *c, uint64_t height, struct node_archive_batch *out);

/* Its certificate, in the worker's arena; TD_E_NOTFOUND, and as the database.  Nothing is answered.
 */
TD_MUST_CHECK enum td_error node_rpc_batch_cert(struct node_rpc_call *c,
                                                const struct node_archive_batch *b,
                                                struct bft_batch_cert *out);
/* "closed", "certified"; and by L1's newest block that was read, "committed", "proven",
 * "finalized". */
const char *node_rpc_batch_stage(struct node_rpc_call *c, const struct node_archive_batch *b);
