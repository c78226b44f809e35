/* The KZG commitment of the open chunk, computed on a thread of its own while the chunk grows.
 *
 *     execution: block ─▶ feed ─▶ block ─▶ feed ─▶ … ─▶ closing block ─▶ versioned hash
 *     thread:              add the new coefficients          ╰─ adds only what the thread has not
 *
 * A commitment is a sum over the chunk's coefficients, so the block that closes a chunk waits for
 * its last few instead of all 4,096.  The hash depends on the chunk alone: a sum over other bytes
 * is dropped.  A large block brings most of its chunk itself, and a pool can share that.  One
 * thread calls these functions. */
#pragma once

#include "base/core/error.h"
#include "base/core/types.h"
#include "base/host/pool.h"

struct node_committer;

/* Borrows `pool`, which may be NULL.  Returns NULL without memory or a thread. */
struct node_committer *node_committer_new(struct td_pool *pool);
/* NULL is allowed. */
void node_committer_free(struct node_committer *c);

/* The open chunk after a block: what the last call had, and more.  Copies the new bytes. */
void node_committer_feed(struct node_committer *c, struct td_bytes open);
/* For struct exec_kzg, with the committer as `self`; errors of settlement/client/kzg.h.  The next
 * feed begins a new chunk. */
enum td_error node_committer_hash(void *self, struct td_bytes chunk, struct td_hash *out);

/* Bytes of the open chunk that the thread has summed. */
size_t node_committer_done_bytes(struct node_committer *c);
