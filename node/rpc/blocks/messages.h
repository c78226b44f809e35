/* Messages to L1 and their paths in their batch's tree (executor/messages.h), made from the blocks'
 * lists (chain/blocks/messages.h). */
#pragma once

#include "chain/batch/archive.h"
#include "node/rpc/blocks/load.h"

/* The blocks of one batch, which may still be open. */
struct node_rpc_span {
    uint64_t number, first_block, last_block;
    bool closed;
    struct node_archive_batch batch; /* if closed */
};

struct node_rpc_message {
    uint32_t index; /* in its batch */
    uint64_t height;
    struct td_hash tx; /* zero where the node was rebuilt from L1 */
    struct td_addr sender;
    struct td_bytes payload;
    struct exec_l1_message next; /* the one behind it in its block; zero if there is none */
    /* Only from node_rpc_message_find: */
    uint32_t siblings;                        /* messages of `tx`, this one included */
    struct td_hash path[EXEC_MESSAGES_DEPTH]; /* in a closed batch; the leaf's sibling first */
};

struct node_rpc_message_query {
    bool by_tx;
    struct td_hash tx;
    uint64_t nth; /* of that transaction's messages, or else of the batch's */
};

/* The batch of a transaction or consumed inbox entry; a pruned one is found if it sent a message.
 * A forced transaction's own hash in *tx is replaced by its entry's.  False: answered, with null
 * if the node does not know it. */
bool node_rpc_span_of_tx(struct node_rpc_call *c, struct node_rpc_span *out, struct td_hash *tx);
/* Batch `number`, as of `newest`.  TD_E_NOTFOUND: it has not begun, or this node does not have it.
 * Nothing is answered. */
TD_MUST_CHECK enum td_error node_rpc_span_get(const struct node_rpc_call *c,
                                              struct node_rpc_span *out,
                                              const struct node_chain_point *newest,
                                              uint64_t number);

/* Visit a batch's messages in order; payloads are valid during the visit.  Errors are answered.
 * Cost: the batch's headers, and the receipts of its blocks with messages. */
TD_MUST_CHECK enum td_error
node_rpc_messages_each(struct node_rpc_call *c, const struct node_rpc_span *span,
                       void (*visit)(void *ctx, const struct node_rpc_message *m), void *ctx);

/* One message, with its payloads in the worker's arena; its path was checked against the batch's
 * root.  TD_E_NOTFOUND: there is none (not answered); other errors are answered. */
TD_MUST_CHECK enum td_error node_rpc_message_find(struct node_rpc_call *c,
                                                  struct node_rpc_message *out,
                                                  const struct node_rpc_span *span,
                                                  const struct node_rpc_message_query *query);

/* Members of an open JSON object: the arguments of MessageHub.contains, then the root. */
void node_rpc_put_proof(struct node_rpc_call *c, const struct node_rpc_span *span,
                        const struct node_rpc_message *m);
