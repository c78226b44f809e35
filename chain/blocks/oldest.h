/* Where the history in a chain database begins. */
#pragma once

#include "chain/blocks/chain.h"

struct node_history {
    uint64_t header; /* the lowest height above genesis with a header */
    uint64_t block;  /* the lowest one with payload and receipts too */
};

/* By bisection up to `executed`, the newest executed height; `executed` + 1 where there is none.  A
 * damaged block counts as present.  TD_E_NOMEM, TD_E_IO. */
TD_MUST_CHECK enum td_error node_history_find(struct node_history *out,
                                              const struct node_genesis *genesis,
                                              struct store_chain_reader *r, uint64_t executed);

/* The time of the first block of protocol `version`; 0 if the genesis has that version already, or
 * block `height` not yet.  TD_E_NOTFOUND: this node has neither that block nor a note of its time.
 */
TD_MUST_CHECK enum td_error node_history_upgrade_ms(uint64_t *out,
                                                    const struct node_genesis *genesis,
                                                    struct store_chain_reader *r, uint64_t height,
                                                    uint32_t version);
