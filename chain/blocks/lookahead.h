/* Prepares final blocks (prepare.h) on a thread of its own, while earlier ones execute.
 *
 *     event loop:  announce h ── announce h + 1
 *     thread:         ╰─ prepare h ──╰─ prepare h + 1
 *     execution:                 ╰─ take h ─ run ─ release ─ take h + 1 ─ …
 *
 * 1. There are two slots, for even and for odd heights.  An announcement for a slot that is in use
 *    is ignored, and may be repeated later.
 * 2. Execution takes a prepared block only if it has the announced bytes at the same address.  It
 *    prepares any other payload itself. */
#pragma once

#include "chain/blocks/blob.h"

/* A block with fewer entries is prepared sooner than two threads hand it over. */
#define NODE_LOOKAHEAD_ENTRIES_MIN 128u

struct node_chain;
struct node_lookahead;
struct node_prepared;

/* Says that block `height` will soon be executed with this payload, of which it takes a reference.
 * Any thread may call it.  It does not wait for the work, which is left out if no thread can be
 * started. */
void node_chain_announce(struct node_chain *c, uint64_t height, struct node_blob *payload);

/* ---- for chain/blocks */

/* Borrows the chain, whose constants must be set.  Returns NULL without memory. */
struct node_lookahead *node_lookahead_new(const struct node_chain *c);
/* Stops the thread and frees all; NULL is allowed. */
void node_lookahead_free(struct node_lookahead *l);
/* Returns the prepared form of `payload`, and waits for the thread if that is making it.  It is the
 * caller's until node_lookahead_release. */
struct node_prepared *node_lookahead_take(struct node_lookahead *l, uint64_t height,
                                          struct td_bytes payload);
/* Gives back the slot that was taken for `height`. */
void node_lookahead_release(struct node_lookahead *l, uint64_t height);
/* Counts the blocks that execution did not have to prepare itself. */
uint64_t node_lookahead_hits(struct node_lookahead *l);
