/* The shell of a validator whose key is at a remote signer.  [P-10.8]
 *
 *     core: SIGN ─▶ signer: guard, key, fsync ─▶ SIGNED ─▶ PERSIST (signing.c) ─▶ SEND
 *
 * 1. The core is attached, with the signer's guard as its mirror, only while the signer serves this
 *    connection.  Whatever ends the connection detaches it; the node then follows.
 * 2. The node introduces itself to peers as the validator only while it is attached.  Connections
 *    that it made as a follower are made anew before the core is attached, because a Status sent to
 *    a follower lists none of the key's messages [P-10.4].
 * 3. The guard file of the home is this node's copy of what it has sent.  A signer whose guard
 *    forbids less than that copy has lost history, and is not used.
 * 4. Nothing is asked while the epoch is not on this node's disk: after a crash it would be in an
 *    epoch in which the signer signs nothing any more. */
#pragma once

#include "node/shell/shell_internal.h"
#include "node/signer/client.h"
#include "node/signer/home.h"

/* Before the stores are opened: make the guard file of a home that has none. */
TD_MUST_CHECK enum td_error shell_remote_prepare(const struct node_shell *s,
                                                 struct store_error *error);
/* False without memory.  Both do nothing for a node without a remote signer. */
bool shell_remote_start(struct node_shell *s);
void shell_remote_free(struct node_shell *s);

/* The effect SIGN. */
void shell_remote_sign(struct node_shell *s, const struct bft_effect *fx);
/* s->written has grown: send what waited for that. */
void shell_remote_release(struct node_shell *s);
/* Notes that a frame has come from this peer. */
void shell_remote_frame(struct node_shell *s, uint32_t peer);
/* After every step of the core. */
void shell_remote_stepped(struct node_shell *s);
/* Have the shards of an own proposal signed; as node_signer_client_ask. */
bool shell_remote_disperse(struct node_shell *s, const struct node_relay_plan *plan,
                           const struct td_hash *root, node_signer_done done, void *ctx);
/* Any other request for a signature; likewise. */
bool shell_remote_ask(struct node_shell *s, const struct node_signer_request *request,
                      node_signer_done done, void *ctx);
/* Makes the signer halt too, or a standby would go on with the key.  It obeys only the attached
 * node: a standby's own trouble must not stop a healthy validator. */
void shell_remote_halt(struct node_shell *s);
/* Fills the members about the remote signer. */
void shell_remote_status(const struct node_shell *s, struct node_shell_status *out);
