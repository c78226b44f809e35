/* Questions about what contracts do not say themselves: their storage, and the code that created
 * them.  Quorum and errors as in rpc.h. */
#pragma once

#include "settlement/client/rpc.h"

/* A slot of a contract's storage after a block. */
TD_MUST_CHECK enum td_error l1_rpc_storage(struct l1_rpc *r, const struct td_addr *contract,
                                           const struct td_hash *slot, const struct l1_head *at,
                                           struct td_hash *out);

/* A transaction without a recipient. */
struct l1_creation {
    struct td_addr from;
    uint64_t nonce;
    struct td_bytes code; /* with the constructor's arguments; valid during `see` */
};

/* Call `see` for each of a block's.  TD_E_NOTFOUND: the endpoints do not have the block.
 * TD_E_LIMIT: it is larger than L1_ANSWER_BYTES_MAX. */
TD_MUST_CHECK enum td_error l1_rpc_creations(struct l1_rpc *r, uint64_t block,
                                             void (*see)(void *ctx, const struct l1_creation *c),
                                             void *ctx);
