/* Transactions on their way to peers, collected so that many share a frame and a system call.
 *
 *     admitted ─▶ bundle ─▶ end of this turn of the loop, or the rest of a pause ─▶ peers
 *
 * 1. After a quiet time a transaction leaves in the same turn of the loop.  On a chain with a block
 *    interval, bundles are a thirty-second of it apart, at most SHELL_GOSSIP_PAUSE_NS.
 * 2. A bundle is one Transactions frame [P-14.20], and a lone transaction a Tx frame [P-14.18].
 * 3. A validator sends to every peer, a follower to SHELL_TX_ENTRIES validators. */
#pragma once

#include "node/shell/shell_internal.h"

#define NODE_BUNDLE_KIND 40u
/* With the kind byte; a frame of this size is sealed in one piece. */
#define NODE_BUNDLE_BYTES_MAX 65000u
#define NODE_BUNDLE_TXS_MAX 512u
#define SHELL_GOSSIP_PAUSE_NS (INT64_C(10) * 1000000)

/* False: no memory. */
bool shell_gossip_new(struct node_shell *s);
void shell_gossip_free(struct node_shell *s);

/* Copies `raw`, which goes to all but `except` (P2P_NO_PEER: to all), and counts its copies in
 * stats.tx_copies. */
void shell_gossip_put(struct node_shell *s, uint32_t except, struct td_bytes raw);
/* Nanoseconds between bundles. */
int64_t shell_gossip_pause(const struct node_shell *s);
/* Queue what has been collected for the sockets now. */
void shell_gossip_flush(struct node_shell *s);

/* Views of the transactions in a Tx or Transactions frame; returns their count, or 0 if the frame
 * is malformed. */
uint32_t shell_gossip_decode(struct td_bytes out[NODE_BUNDLE_TXS_MAX], struct td_bytes frame);
