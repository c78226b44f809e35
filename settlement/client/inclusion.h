/* Which transaction used a nonce, from the blocks themselves.  A missing receipt proves nothing:
 * the endpoint may lag, have no index of transactions, or have pruned it.
 *
 *     head 100: nonce 7   head 103: nonce 8    ─▶ nonce 7 is in one of the blocks 101 .. 103
 *
 * Memory: the struct; zero it to begin. */
#pragma once

#include "settlement/client/outbox.h"
#include "settlement/client/rpc.h"
#include "settlement/client/tx.h"

/* The most blocks that are read about one nonce: an outage of 50 minutes. */
#define L1_INCLUSION_BLOCKS_MAX 256u

/* Between which heads the account's nonce rose; the newest L1_SLOTS_MAX such steps. */
struct l1_inclusions {
    uint32_t next; /* to be replaced */
    struct l1_nonce_step {
        uint64_t from, to; /* the nonces from .. to - 1 were used */
        uint64_t before_block, after_block;
        struct td_hash before, after;
        bool recovered;
    } steps[L1_SLOTS_MAX];
};

void l1_inclusions_put(struct l1_inclusions *in, const struct l1_head *before, uint64_t from,
                       const struct l1_head *after, uint64_t to);

/* For a nonce that was used while no heads were followed, as before a restart: search the state
 * below `head` for its block, in about 4 log2(age) requests.  True: the step comes from such a
 * search.  Nothing is added if `head` has not used the nonce, or that state is dropped. */
bool l1_inclusions_recover(struct l1_inclusions *in, struct l1_rpc *rpc,
                           const struct td_addr *account, uint64_t nonce,
                           const struct l1_head *head);

enum l1_inclusion {
    L1_INCLUSION_UNKNOWN, /* the blocks are not known, or not served */
    L1_INCLUSION_FOUND,
    L1_INCLUSION_ABSENT, /* a block has another transaction of the account with the nonce */
};

/* Look for hashes[count] where `nonce` was used.  FOUND: *which of them, in *block.  ABSENT: the
 * other one is in *block.  Errors of rpc.h: ask again later. */
TD_MUST_CHECK enum td_error l1_inclusions_find(const struct l1_inclusions *in, struct l1_rpc *rpc,
                                               const struct td_addr *account, uint64_t nonce,
                                               const struct td_hash *hashes, size_t count,
                                               enum l1_inclusion *out, size_t *which,
                                               uint64_t *block);

/* The hash of the account's transaction with `nonce` in block `number`, if that makes `call` at any
 * fees, as after a wallet's speed-up.  TD_E_NOTFOUND: it makes another. */
TD_MUST_CHECK enum td_error l1_rpc_block_call(struct l1_rpc *rpc, uint64_t number,
                                              const struct td_addr *account, uint64_t nonce,
                                              const struct l1_call *call, struct td_hash *out);

/* Whether block `number` has this transaction.  TD_E_NOTFOUND: there is no such block. */
TD_MUST_CHECK enum td_error l1_rpc_block_has(struct l1_rpc *rpc, uint64_t number,
                                             const struct td_hash *tx, bool *out);
