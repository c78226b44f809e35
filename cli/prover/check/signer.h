/* Signs the transactions of a ledger's next block on all cores, and tells the ledger whose they
 * are.  Signing and recovering one after another would be four fifths of making a workload.
 *
 * What it allocates lasts until the process ends. */
#pragma once

#include "chain/state/ledger.h"

#define CHECK_ENTRY_BYTES 128u /* of a signed transaction, at most, beside its data */

struct check_sender {
    struct td_secp_key key;
    uint8_t xy[64]; /* the public key */
    struct td_addr address;
    uint64_t nonce;
};

struct check_signer {
    struct node_ledger *ledger;
    struct exec_recoverer recoverer;
    struct td_pool *pool;
    struct td_arena arena;
    struct check_draft *drafts; /* [count] of TD_TXS_PER_BLOCK_MAX */
    uint32_t count, recovered;
};

TD_MUST_CHECK enum td_error check_sender_init(struct check_sender *out, const struct td_secp *secp,
                                              uint32_t secret);

/* It becomes the ledger's recoverer, so it must not be moved, and no contract may call ecrecover.
 */
TD_MUST_CHECK enum td_error check_signer_init(struct check_signer *out, struct node_ledger *ledger);
/* Begins another block. */
void check_signer_reset(struct check_signer *s);
/* Takes a copy of a transaction without lists.  *data is the copy's, and may be changed until it is
 * signed.  `from` is borrowed. */
TD_MUST_CHECK enum td_error check_signer_add(struct check_signer *s, uint8_t **data,
                                             const struct exec_tx *tx,
                                             const struct check_sender *from);
/* Makes all that were added the ledger's payload. */
TD_MUST_CHECK enum td_error check_signer_sign(struct check_signer *s);
/* node_ledger_execute, for that payload or its beginning. */
TD_MUST_CHECK enum td_error check_signer_execute(struct check_signer *s, struct bft_header *h);
