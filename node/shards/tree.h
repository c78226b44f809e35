/* The keccak tree over the shards of one content, as arrays that both halves of the relay use. */
#pragma once

#include "node/shards/relay.h"

/* node[1] is the root, node[width + i] leaf i. */
struct relay_tree {
    uint32_t width; /* a power of two */
    struct td_hash node[512];
};

uint32_t relay_depth(uint32_t count);
void relay_leaf(struct td_hash *out, struct td_bytes shard);
/* Leaves 0 .. count - 1 stand in `node` from `width` on: fill up and hash. */
void relay_tree_close(struct relay_tree *t, uint32_t count);
/* The siblings from leaf to root, 32 bytes each. */
void relay_tree_branch(const struct relay_tree *t, uint32_t index, uint8_t *out);
/* The root that this leaf and branch have. */
void relay_branch_root(struct td_hash *out, const struct td_hash *leaf, uint32_t index,
                       struct td_bytes branch);

/* Head and branch of a frame; its shard is there already, its signature may come later. */
void relay_frame_head(uint8_t *frame, const struct node_relay_plan *plan, uint32_t index,
                      const struct td_hash *root, const struct td_sig *sig);

/* The code by itself: rows [first, first + rows) of parity from all data shards, `bytes` each.
 * False: no memory. */
bool relay_parity(const struct node_relay_plan *plan, uint8_t *const *data, uint32_t first,
                  uint32_t rows, uint8_t *const *out);
/* Data shards that are missing, from any `needed` shards: have[i] is shard index[i].  lost[i] names
 * the data shard that goes to out[i].  False: no memory. */
bool relay_recover(const struct node_relay_plan *plan, const uint8_t *index, uint8_t *const *have,
                   const uint8_t *lost, uint32_t lost_count, uint8_t *const *out);
