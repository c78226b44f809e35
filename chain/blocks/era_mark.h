/* Which era a chain database belongs to: NODE_ITEM_ERA, u64 era | u8 ended.  [P-18.5] */
#pragma once

#include "storage/chain.h"

struct node_era_mark {
    uint64_t era;
    bool ended; /* that era is closed, and the database stands at its last proven batch */
};

/* Between the writer's begin and commit.  An open era 0 has no item. */
void node_era_mark_put(struct store_chain *writer, const struct node_era_mark *mark);
/* TD_E_CORRUPT, TD_E_IO. */
TD_MUST_CHECK enum td_error node_era_mark_get(struct store_chain_reader *r,
                                              struct node_era_mark *out);
