/* The validator sets that sign a snapshot, followed from the genesis set.  [P-15.5]
 *
 * With an L1 the head lists every change of the members, oldest first:
 *
 *     u32 length | AttestCert of an epoch's last block | u32 length | members of the next epoch
 *
 * The members before the change sign the certificate, and its nextSetHash names the members after
 * it.  Members are encoded as in consensus/validators.h.  Without an L1 the list is empty and the
 * genesis schedule gives the sets. */
#pragma once

#include "base/host/secp.h"
#include "consensus/message.h"
#include "consensus/replica.h"
#include "storage/chain.h"

struct node_set_change {
    struct td_bytes cert, members; /* views */
};
/* The next change of a list.  False: the list has ended, or `list` holds an error. */
bool node_set_change_next(struct td_reader *list, struct node_set_change *out);

struct node_sets {
    const struct bft_config *config; /* borrowed, as is secp */
    const struct td_secp *secp;
    uint64_t first;       /* epoch of at[0] */
    struct bft_set at[3]; /* the snapshot's epoch and its neighbours */
};

/* Verifies `changes` and fills s->at for a snapshot in `epoch` whose newest header is in epoch
 * `last`, which is `epoch` or the next one.  NULL, or what is wrong. */
const char *node_sets_follow(struct node_sets *s, struct td_bytes changes, uint64_t epoch,
                             uint64_t last);
/* The set of an epoch that s->at covers. */
const struct bft_set *node_sets_at(const struct node_sets *s, uint64_t epoch);

/* Whether a quorum of `set` signed `cert`, an AttestCert or BatchCert.  False without memory. */
bool node_sets_signed(const struct node_sets *s, const struct bft_set *set, struct bft_msg *cert);

/* The stored changes up to epoch `last` as a list in room[size]; *out is a view of it.  TD_E_LIMIT:
 * they do not fit.  TD_E_NOTFOUND: a certificate is missing.  Else as storage/chain.h. */
TD_MUST_CHECK enum td_error node_sets_read(struct td_bytes *out, uint8_t *room, size_t size,
                                           struct store_chain_reader *r, struct bft_epochs epochs,
                                           uint64_t last, struct td_arena *scratch);
