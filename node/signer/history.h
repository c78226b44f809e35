/* Comparing two histories of one key: for `tandem guard import`, and for a node that meets its
 * remote signer. */
#pragma once

#include "consensus/guard.h"

/* The guard's slot for the last batch signed: u64 era and u64 number, so its bytes ascend. */
#define NODE_GUARD_SLOT_BATCH 5u
#define NODE_GUARD_BATCH_BYTES 16u

void node_guard_batch_encode(uint8_t out[NODE_GUARD_BATCH_BYTES], uint64_t era, uint64_t number);
/* Whether `next` is above `last`, which may be empty. */
bool node_guard_batch_follows(const uint8_t next[NODE_GUARD_BATCH_BYTES], struct td_bytes last);

/* NULL when everything `old` forbids is forbidden by `now` too; else what would be lowered. */
const char *node_guard_lowered(const struct bft_guard *now, const struct bft_guard *old);
