/* Requests for data that was sent to L1: transactions' calldata and blobs.  Threads and errors as
 * in rpc.h. */
#pragma once

#include "settlement/client/rpc.h"

struct l1_sent {
    struct td_addr from, to; /* `to` is zero for a creation */
    struct td_wei value;
    struct td_bytes data;
};

/* A list of transactions; the caller frees `bytes`, also after an error. */
struct l1_sent_list {
    uint8_t *bytes;
    size_t len, at;
};
/* The next one, a view into the list; false at the end. */
bool l1_sent_next(struct l1_sent_list *list, struct l1_sent *out);

/* A list of one, or an empty one if the endpoints do not know the transaction. */
TD_MUST_CHECK enum td_error l1_rpc_sent(struct l1_rpc *r, const struct td_hash *tx,
                                        struct l1_sent_list *out);
/* All transactions of a block; none if the endpoints do not have it. */
TD_MUST_CHECK enum td_error l1_rpc_sent_in_block(struct l1_rpc *r, uint64_t block,
                                                 struct l1_sent_list *out);

/* The versioned hash of a block's first blob.  TD_E_NOTFOUND: it has none. */
TD_MUST_CHECK enum td_error l1_rpc_first_blob(struct l1_rpc *r, uint64_t block,
                                              struct td_hash *out);
/* Reads the beacon chain's slot of `block` (EIP-7843).  TD_E_NOTFOUND: the block names none. */
TD_MUST_CHECK enum td_error l1_rpc_slot(struct l1_rpc *r, uint64_t block, uint64_t *out);
/* The root of the beacon block that carried `block`, which the next block names (EIP-4788).  Under
 * ePBS (EIP-7732) that may be a later beacon block without a payload, so use the slot there.
 * TD_E_NOTFOUND: there is no next block, or it names none. */
TD_MUST_CHECK enum td_error l1_rpc_beacon_root(struct l1_rpc *r, uint64_t block,
                                               struct td_hash *out);
/* The first block below `end` whose time is `time_s` or later; `end` without one.  A block that the
 * endpoints have pruned counts as earlier.  It takes log2(end) requests. */
TD_MUST_CHECK enum td_error l1_rpc_block_since(struct l1_rpc *r, uint64_t time_s, uint64_t end,
                                               uint64_t *out);

/* A method that takes a hash and returns bytes or null, such as anvil_getBlobByHash: fills exactly
 * out[len].  TD_E_NOTFOUND: null, or another length. */
TD_MUST_CHECK enum td_error l1_rpc_bytes_by_hash(struct l1_rpc *r, const char *method,
                                                 const struct td_hash *hash, uint8_t *out,
                                                 size_t len);
