/* Values that were read at L1's head, kept until their blocks are final.  A full node drops the
 * state of a block after 128 or fewer others, and the finalized block may be older than that; its
 * header stays, and tells whether what was read there still holds.
 *
 *     put(block 100: 7)   put(block 130: 8)   …   take(final block 120) ─▶ 7, if 100 is canonical
 *
 * Values are counters that grow along a chain.  Memory: the struct; zero it to begin. */
#pragma once

#include "settlement/client/rpc.h"

/* When all are in use the newest is replaced, which delays a value and loses none. */
#define L1_CHECKPOINTS_MAX 128u

struct l1_checkpoint {
    uint64_t number; /* of the block */
    struct td_hash hash;
    uint64_t values[2];
};

struct l1_checkpoints {
    uint32_t count;
    struct l1_checkpoint list[L1_CHECKPOINTS_MAX]; /* by number */
};

/* Record what was read at a block, unless an earlier one has the same.  Checkpoints of later blocks
 * or with higher values were reorganized away, and are dropped. */
void l1_checkpoints_put(struct l1_checkpoints *c, const struct l1_head *at, uint64_t first,
                        uint64_t second);

/* Remove the checkpoints up to block `number`, and fill *out with the newest of them that is
 * canonical.  TD_E_NOTFOUND: there is none.  Other errors are l1_rpc_block's: ask again later. */
TD_MUST_CHECK enum td_error l1_checkpoints_take(struct l1_checkpoints *c, struct l1_checkpoint *out,
                                                struct l1_rpc *rpc, uint64_t number);
