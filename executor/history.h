/* Block hashes in protocol version 2 (docs/adr/0038-block-hashes-outside-the-tree.md).
 *
 * BLOCKHASH and EIP-2935's contract read the 8,191 slots of a ring.  Version 1 keeps them in the
 * state tree, and so publishes each hash.  Version 2 keeps a hash chain in the cursor instead:
 *
 *     root' = Node(root, the hash as nine limbs), from zero
 *
 *     block     0 ........ tree_end ........... from ........... cursor's number - 1
 *     its hash  in the state tree | reads as zero | under the root
 *
 * The hashes are execution hashes (executor/ethereum.h).  A block that reads the hash at depth d is
 * proven with the d newest hashes and the root before them.  Nobody learns hashes from L1, so an
 * escape batch and an era forget the chain. */
#pragma once

#include "executor/chain.h"

#define EXEC_HISTORY_WINDOW 8191u

enum exec_history_place { EXEC_HISTORY_TREE, EXEC_HISTORY_FORGOTTEN, EXEC_HISTORY_CHAIN };

/* Where the value of the ring's `slot` is kept once the hashes of all blocks below `end` are in
 * it.  *number: whose hash that is, unless the answer is EXEC_HISTORY_TREE. */
enum exec_history_place exec_history_find(const struct exec_cursor *c, uint64_t end,
                                          const struct exec_u256 *slot, uint64_t *number);

void exec_history_limbs(struct td_p2_digest *out, const struct td_hash *hash);
void exec_history_add(struct td_p2_digest *root, const struct td_hash *hash);
/* Do these hashes, as limbs and oldest first, lead from *before to the cursor's root? */
bool exec_history_holds(const struct exec_cursor *c, const struct td_p2_digest *before,
                        const struct td_p2_digest *hashes, uint32_t count);
