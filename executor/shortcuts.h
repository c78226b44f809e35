/* What a node may do for exec_block ahead of time or on other threads.  The guest has none of it.
 *
 * 1. A block has the same result with and without each shortcut.
 * 2. A decoded transaction is a hint.  It stands for an entry only if it was made from the very
 *    bytes of that entry, and its sender counts only if the recoverer then answers with its key.
 * 3. Blocks of version 1 use no decoded transactions. */
#pragma once

#include "executor/block.h"
#include "executor/workers.h"

/* A transaction without access list or authorizations, for which exec_tx_decode_hashed returned
 * EXEC_TX_OK under the chain's id. */
struct exec_decoded {
    struct td_bytes bytes; /* what was decoded; empty: this is no hint */
    const uint8_t *key;    /* the 64 bytes of which tx.sender is the address, or NULL */
    struct exec_tx tx;
};

struct exec_shortcuts {
    const struct exec_decoded *decoded; /* [decoded_count], by payload index */
    uint32_t decoded_count;
    const struct exec_workers *workers; /* or NULL */
    /* Stands in for exec_receipts_root, with the same root and errors. */
    enum td_error (*receipts_root)(struct td_hash *out, struct exec_bloom *bloom,
                                   const struct exec_result *r, uint32_t payload_count,
                                   const struct exec_workers *workers, struct td_arena *arena);
    /* Stands in for td_trie_list_root likewise. */
    enum td_error (*list_root)(struct td_hash *out, const struct td_bytes *items, size_t count,
                               const struct exec_workers *workers, struct td_arena *arena);
};
