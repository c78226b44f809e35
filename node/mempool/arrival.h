/* First come, first served (docs/use/ordering.md): what a pool with options.by_arrival does besides
 * mempool.h.  In a pool that orders by tip these functions do nothing and return 0 or false.
 *
 *     bytes arrive ─▶ reserve ─▶ recovery, elsewhere ─▶ add_stamped ─▶ admitted
 *
 * 1. Every entry has a stamp.  take returns a prefix of the executable entries in the order of
 *    their stamps, and stops before a reservation that is still open.
 * 2. Executable also means that the fees cover the base fee and the least tip.
 * 3. An entry that becomes executable gets a new stamp: that of the transaction which closed its
 *    gap, else the next free one.  Stamps never fall along a sender's nonces.
 * 4. An executable newcomer evicts the newest entries that are not executable, and nothing else
 *    evicts anything. */
#pragma once

#include "node/mempool/mempool.h"

/* How long an open reservation holds later transactions back: longer than recovering a batch of
 * 1,000 takes, and the most that a slow request can delay others. */
#define NODE_MEMPOOL_RESERVATION_NS UINT64_C(100000000)

/* `count` >= 1 consecutive stamps for bytes that have just arrived; returns the first. */
uint64_t node_mempool_reserve(struct node_mempool *m, uint32_t count, uint64_t now_ns);
/* All transactions of the reservation that begins with `first` are added or refused.  0: none. */
void node_mempool_admitted(struct node_mempool *m, uint64_t first);
/* Whether a reservation holds later transactions back. */
bool node_mempool_expects(const struct node_mempool *m, uint64_t now_ns);

/* As node_mempool_add, with a reserved stamp.  If that is 0, or its reservation has expired or is
 * admitted, the transaction gets the next free one. */
enum node_mempool_verdict node_mempool_add_stamped(struct node_mempool *m, const struct exec_tx *tx,
                                                   struct td_bytes raw, uint64_t stamp,
                                                   uint64_t now_ns);

/* How many of a block's transactions, hashes[count] in its order, overtook one that had been
 * executable here for more than `margin_ns` when they came.  Those that are not executable here
 * came at `seen_ns`.  Call it once, after the parent is settled and before the block is executed.
 * One that a block has had and skipped no longer counts as overtaken, since later leaders took it
 * for included.  Linear in senders and transactions. */
uint32_t node_mempool_inversions(struct node_mempool *m, const struct td_hash *hashes,
                                 uint32_t count, uint64_t seen_ns, uint64_t margin_ns);
