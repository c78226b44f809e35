/* Decides when transactions wait for L1.  [P-7.7, P-17.4]
 *
 *     unproven work over a quarter of its bound  ─▶  leaders ask a tip (backlog_tip.h)
 *     over the bound (consensus/backlog.h)       ─▶  no votes for transactions
 *     that, or too many blocks unsettled         ─▶  the mempool takes no new ones
 *
 * Executed blocks are counted as they come, and earlier batches are read back from the database as
 * far as they are unproven.  Until L1 has ever been read, no batch counts as proven.  All on the
 * loop; without an L1 nothing is counted, and everything is admitted. */
#pragma once

#include "node/shell/shell_internal.h"

/* After the restore, before anything is executed.  False: no memory.  s->backlog is malloc'ed. */
bool shell_backlog_new(struct node_shell *s);

/* Counts the block, and retries the votes that waited for it. */
void shell_backlog_executed(struct node_shell *s, const struct bft_header *h, uint64_t units);

/* Whether this node may now vote for transactions in block `height`. */
bool shell_backlog_admits(struct node_shell *s, uint64_t height);
/* Whether it may propose them, when a quorum has reached block `l1_number` of L1. */
bool shell_backlog_admits_own(struct node_shell *s, uint64_t height, uint64_t l1_number);

/* Gives the native units of the blocks behind the first `proven` batches.  It reads a bounded
 * number of batches a call, so after a start a long backlog takes several calls to be counted. */
uint64_t shell_backlog_units(struct node_shell *s, uint64_t proven);
/* Gives the tip, in wei a gas, below which transactions wait now; usually 0. */
uint64_t shell_backlog_tip_asked(const struct node_shell *s);
