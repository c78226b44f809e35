/* A message to L1 and its path in its batch's tree (executor/messages.h), made from receipts: each
 * message has one log of the system contract that sent it. */
#pragma once

#include "node/batch/archive.h"
#include "node/rpc/load.h"

struct node_rpc_message {
    uint32_t index; /* in its batch */
    struct td_addr sender;
    struct td_bytes payload;                  /* in the worker's arena */
    struct td_hash path[EXEC_MESSAGES_DEPTH]; /* siblings, the leaf's first */
};

/* Message `nth` of the transaction `tx` in `batch`; its path was checked against the batch's root.
 * TD_E_NOTFOUND: there is none (not answered); other errors are answered. Cost: the batch's
 * headers, and the receipts of its blocks with messages. */
TD_MUST_CHECK enum td_error node_rpc_message_find(struct node_rpc_call *c,
                                                  struct node_rpc_message *out,
                                                  const struct node_closed *batch,
                                                  const struct td_hash *tx, uint64_t nth);

/* The batch of a pruned transaction that sent a message.  TD_E_NOTFOUND: `tx` is no such one. Other
 * errors are answered. */
TD_MUST_CHECK enum td_error node_rpc_pruned_batch(struct node_rpc_call *c,
                                                  struct node_archive_batch *out,
                                                  const struct td_hash *tx);
