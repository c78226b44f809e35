/* What a batch publishes, in pieces: for when it is more than its `commit` can carry.  Each piece
 * is the calldata of a transaction to the chain's data address, which has neither code nor key.
 *
 *     offset size field
 *          0   32 batchHash
 *         32    4 where the piece begins in the batch's data      numbers are big-endian
 *         36    4 bytes of all of it
 *         40      the piece
 *
 * 1. Every node cuts alike, so pieces of several senders fit together.
 * 2. No contract looks at them, and anybody can send any: the right ones hash to the batch's daOn.
 */
#pragma once

#include "node/batch/archive.h"
#include "settlement/client/tx.h"

/* Below L1_TX_BYTES_MAX with head and signature; 4.9 million gas at most (EIP-7623). */
#define NODE_L1_PIECE_BYTES (120u << 10)

struct node_l1_data {
    struct td_hash batch_hash;
    uint8_t *bytes; /* malloc'ed: the version, then each block's part */
    size_t len;
    uint32_t piece_count;
};

/* The caller frees out->bytes whatever the result.  Errors of node_archive_block; TD_E_CORRUPT,
 * too, when it does not hash to daOn; TD_E_NOMEM. */
TD_MUST_CHECK enum td_error node_l1_data_read(struct node_l1_data *out, const char *archive,
                                              const struct node_archive_batch *b);

/* Piece i < piece_count for the chain of this contract; out->data is a view of `room`. */
void node_l1_data_piece(const struct node_l1_data *d, struct l1_call *out,
                        uint8_t room[L1_TX_BYTES_MAX], const struct td_addr *chain, uint32_t i);
