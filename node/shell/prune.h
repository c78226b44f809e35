/* Pruning of this node's history (chain/snapshot/prune.h), and what it does when its peers have
 * pruned what it needs.  On the loop.
 *
 *     timer ─▶ how far? ─▶ [prune thread] plan a step ─▶ [writer] part of a commit ─▶ timer
 *
 * One step is under way at a time. */
#pragma once

#include "chain/snapshot/prune.h"
#include "node/shell/shell_internal.h"

/* Does nothing if options.prune is 0.  False: no memory, thread or descriptor. */
bool shell_prune_new(struct node_shell *s);
void shell_prune_stop(struct node_shell *s); /* its thread, before the mailbox goes */
void shell_prune_free(struct node_shell *s);

/* persist.c; takes step->rows. */
void shell_write_prune(struct node_shell *s, const struct node_prune_step *step);

/* A peer has answered a request for blocks. */
void shell_history_answered(struct node_shell *s, uint32_t peer, const struct bft_blocks *answer);
/* Whether every peer that is far ahead has said that it lacks this node's next block, and
 * nobody else has brought it for some seconds. */
bool shell_history_gone(const struct node_shell *s);
