/* Sponges of at most two blocks that wait to be permuted together, which vector units do several
 * times faster.  `out` is written by the flush, which a full queue does itself. */
#pragma once

#include "executor/tree.h"

#define EXEC_HASH_QUEUE_MAX 64u

struct exec_hash_queue {
    const struct exec_tree_hasher *hasher;
    uint32_t count;
    struct td_p2_digest *out[EXEC_HASH_QUEUE_MAX];
    bool two[EXEC_HASH_QUEUE_MAX];
    struct td_kb states[EXEC_HASH_QUEUE_MAX][TD_P2_WIDTH];
    struct td_kb rest[EXEC_HASH_QUEUE_MAX][TD_P2_RATE]; /* the second block, zero-padded */
};

void exec_hash_flush(struct exec_hash_queue *q);

/* exec_key_account and so on, by way of the queue unless it is NULL. */
void exec_key_account_by(struct exec_hash_queue *q, struct td_p2_digest *out,
                         const struct td_addr *addr);
void exec_key_slot_by(struct exec_hash_queue *q, struct td_p2_digest *out,
                      const struct td_addr *addr, const struct exec_u256 *slot);
enum td_error exec_account_value_by(struct exec_hash_queue *q, struct td_p2_digest *out,
                                    const struct exec_account *account,
                                    const struct td_p2_digest *code_digest);

void exec_tree_leaf_hash_by(struct exec_hash_queue *q, struct td_p2_digest *out,
                            const struct exec_tree_leaf *leaf);
