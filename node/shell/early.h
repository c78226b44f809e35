/* One write of the sign guard for each block of a sole sequencer, in place of three.  [P-10.1]
 *
 * In a set of one, the vote waits for nothing but the own proposal, and the commit vote for nothing
 * but the own vote.  So the core is told at once that those two are durable, and all three go into
 * one put.  Until that put has returned, the shell withholds every output that could depend on
 * them:
 *
 *     propose ─▶ vote ─▶ commit vote ─▶ [one put] ─▶ frames leave, the database is written,
 *     ╰────────────── output is withheld ────────╯   final blocks execute, the next payload is made
 *
 * 1. To everybody else, a crash in between looks like one before the proposal was signed.
 * 2. A message counts early only if its put waits for no write of the chain database, since those
 *    are withheld.
 * 3. The core runs ahead by one round at most, so every round's output is released.
 *
 * All on the loop.  Only with a pacer (pacing.h) and a local key. */
#pragma once

#include "node/shell/shell_internal.h"

/* A PERSIST has been queued; `ready`: neither it nor an earlier one waits for the database. */
void shell_early_persist(struct node_shell *s, const struct bft_effect *fx, bool ready);
/* The guard has everything up to this id on disk.  Releases what was withheld for it. */
void shell_early_durable(struct node_shell *s, uint64_t id);

/* Whether the core has counted a signature that is not durable. */
static inline bool shell_withholds(const struct node_shell *s)
{
    return s->early.id != 0;
}

/* Sends the frame now or once it may leave, to a peer or with BFT_NO_PEER to all.  Takes `body`. */
void shell_frame_send(struct node_shell *s, uint32_t peer, enum p2p_class class, uint64_t key,
                      struct p2p_body *body);
void shell_early_free(struct node_shell *s);
