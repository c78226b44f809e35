/* Ethereum's RLP forms of headers, blocks, transactions and receipts.
 *
 * Headers and deposits are encoded by executor/ethereum.h.
 *
 * Results are in `arena`.  Their ptr is NULL when it has no room. */
#pragma once

#include "node/rpc/blocks/format.h"

struct td_bytes node_rpc_raw_header(const struct exec_eth_header *h, struct td_arena *arena);
struct td_bytes node_rpc_raw_tx(const struct exec_tx *tx, struct td_arena *arena);
struct td_bytes node_rpc_raw_receipt(const struct node_receipt *r, struct td_arena *arena);
/* `header` and txs[count] are results of the functions above. */
struct td_bytes node_rpc_raw_block(struct td_bytes header, const struct td_bytes *txs,
                                   uint32_t count, struct td_arena *arena);

/* Returns the bytes that an encoded transaction, which is not empty, takes in a block's list. */
uint64_t node_rpc_listed_tx_bytes(struct td_bytes tx);
/* Returns a block's `size`: its bytes on Ethereum under Osaka's rules, where `tx_bytes` is the sum
 * of the above. */
uint64_t node_rpc_block_size(const struct exec_eth_header *h, uint64_t tx_bytes);
