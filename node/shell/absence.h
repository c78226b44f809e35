/* Evicting absent validators: this node's signatures of Absent, and those of the others.  [P-19]
 *
 *     absent too long, or ordered ─▶ sign ─▶ gossip ─▶ a quorum, the own one included ─▶ data/l1
 *
 * 1. Only signatures over the registry's newest set are kept: one for each pair of members, 5 MiB
 *    at most.  They are forgotten when that set or the day changes, or when their signer stops
 * repeating them.
 * 2. A node that hears from the member again stops sending and withdraws the eviction. */
#pragma once

#include "node/shell/shell_internal.h"

/* kind 1 | set 8, as in bft_digest_absent | validator 20 | signature 64 */
#define SHELL_ABSENT_KIND 35u
#define SHELL_ABSENT_BYTES 93u

/* For a validator that reads L1; for any other node all of these do nothing.  False: no memory. */
bool shell_absence_new(struct node_shell *s);
void shell_absence_free(struct node_shell *s);

/* A verified message; a final block. */
void shell_absence_message(struct node_shell *s, const struct bft_msg *m);
void shell_absence_block(struct node_shell *s, const struct bft_header *h);
/* A frame of SHELL_ABSENT_KIND; takes it. */
void shell_absence_frame(struct node_shell *s, uint32_t peer, uint8_t *frame, size_t len);
/* Sign, send and write what is due.  Looks once a second however often it is called. */
void shell_absence_tick(struct node_shell *s);
