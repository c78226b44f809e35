/* Which certificates a sender leaves out of a timeout or a Status.  [P-5.2, P-11.2]
 *
 * In a large set, certificates are nearly all of both messages.  A shell notes what each peer's own
 * messages show of its progress, and asks here before it encodes a message for that peer.  The
 * receiver's counterpart is bft_strip_processed (replica.h).
 *
 * Invariants
 *  1. A bft_wire_peer describes one connection.  The shell zeroes it for each new one, because a
 *     peer that has restarted may be behind what it showed before.
 *  2. A peer's claims are not checked.  One that lies only deprives itself of certificates. */
#pragma once

#include "consensus/message.h"

/* What a peer has shown on its current connection. */
struct bft_wire_peer {
    struct bft_commit committed; /* its last commit vote */
    struct bft_slot slot;        /* of its last Status or timeout */
    struct bft_slot lock;        /* of its last timeout */
};

/* Records what `m`, which came from the peer, shows of its progress.  Only a Status, a commit vote
 * and a timeout show anything. */
void bft_wire_peer_note(struct bft_wire_peer *p, const struct bft_msg *m);

/* Returns whether the peer has the lock QC of `t` and has reached its round, so that it needs only
 * the short form.  [P-5.2] */
bool bft_wire_timeout_may_shorten(const struct bft_wire_peer *p, const struct bft_timeout_msg *t);

/* Returns the short form of `t`, which is the signed timeout without any certificate. */
struct bft_msg bft_wire_timeout_shorten(const struct bft_timeout_msg *t);

/* Removes from `status` the certificates that the peer does not need, and an entry certificate that
 * repeats the highest QC.  [P-11.2] */
void bft_wire_status_shorten(const struct bft_wire_peer *p, struct bft_status *status);
