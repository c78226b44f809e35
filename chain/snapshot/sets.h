/* The validator sets that sign a snapshot, followed from the genesis set.  [P-15.5]
 *
 * With an L1 a snapshot lists every change of the members, oldest first, in parts of
 * NODE_SET_CHANGES and the rest in its head:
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

/* With 256 validators they take 2 MiB. */
#define NODE_SET_CHANGES 64u

struct node_set_change {
    struct td_bytes cert, members; /* views */
};
/* The next change of a list.  False: the list has ended, or `list` holds an error. */
bool node_set_change_next(struct td_reader *list, struct node_set_change *out);

struct node_sets {
    const struct bft_config *config; /* borrowed, as is secp */
    const struct td_secp *secp;
    uint64_t last;        /* epoch of the newest header */
    struct bft_set now;   /* after the changes so far */
    uint64_t first;       /* epoch of at[0] */
    struct bft_set at[3]; /* the snapshot's epoch and its neighbours */
};

/* For a snapshot in `epoch` whose newest header is in epoch `last`, which is `epoch` or the next.
 */
void node_sets_begin(struct node_sets *s, uint64_t epoch, uint64_t last);
/* Verifies the next `changes`, and brings s->at up to date.  NULL, or what is wrong. */
const char *node_sets_follow(struct node_sets *s, struct td_bytes changes);
/* The set of an epoch that s->at covers. */
const struct bft_set *node_sets_at(const struct node_sets *s, uint64_t epoch);

/* Whether a quorum of `set` signed `cert`, an AttestCert or BatchCert.  False without memory. */
bool node_sets_signed(const struct node_sets *s, const struct bft_set *set, struct bft_msg *cert);

/* The epochs above `after` and up to `last` that began with a stored change, ascending; malloc'ed.
 * TD_E_NOMEM, or as storage/chain.h. */
TD_MUST_CHECK enum td_error node_sets_list(uint64_t **epochs, size_t *count,
                                           struct store_chain_reader *r, uint64_t after,
                                           uint64_t last);
/* Appends their changes.  TD_E_LIMIT: they do not fit.  TD_E_NOTFOUND: a certificate is missing. */
TD_MUST_CHECK enum td_error node_sets_read(struct td_writer *out, struct store_chain_reader *r,
                                           struct bft_epochs era, const uint64_t *epochs,
                                           size_t count, struct td_arena *scratch);
