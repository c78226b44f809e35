/* A map from keys to the blocks that have them, with 24 bits of data for each occurrence.
 *
 *     add .. end_block ─▶ a buffer in memory ─▶ flush ─▶ a segment file, named by its first height
 *
 * 1. It covers one unbroken range of blocks.  A crash loses the buffer, never a part of a segment.
 * 2. A key is kept as a 64-bit hash under a secret salt, so nobody can aim at a collision.
 * 3. One thread writes; any thread may call find and range.
 *
 * Errors are those of segment.h. */
#pragma once

#include "base/core/error.h"
#include "base/core/types.h"

#define NODE_INDEX_DATA_BITS 24u

struct node_index;

struct node_index_key {
    uint32_t kind;
    struct td_addr addr;
    uint64_t number;
};

struct node_index_range {
    uint64_t first, last;     /* heights; empty: last + 1 == first */
    struct td_hash last_hash; /* unless it is empty */
    uint64_t bytes;           /* on disk */
};

struct node_index_hit {
    uint64_t height;
    uint32_t data;
};

struct node_index_query {
    struct node_index_key key;
    uint64_t first, last; /* heights; find raises `first` to the oldest that is covered */
    bool descending;
    uint32_t want, cap;          /* after `want` hits, the rest of that block, up to `cap` in all */
    struct node_index_hit *hits; /* [cap] */
    /* Results. */
    uint32_t count;
    bool more;
};

/* Empty, before block 1.  NULL: no memory. */
struct node_index *node_index_new(const char *folder);
/* Does not flush.  Allows NULL. */
void node_index_free(struct node_index *x);
/* Before any other writing: make the folder and open its segments.  Removes them from the first one
 * that is damaged or does not follow the one before.  May be repeated after an error. */
TD_MUST_CHECK enum td_error node_index_load(struct node_index *x);

/* To the next block.  Within a block, a key's data must not descend; duplicates count once. */
void node_index_add(struct node_index *x, const struct node_index_key *key, uint32_t data);
/* Publish what was added, or with a NULL hash discard it.  TD_E_NOMEM discards it too. */
enum td_error node_index_end_block(struct node_index *x, const struct td_hash *hash);
/* Write the buffer if it is full, or `now`.  After an error it is still there. */
TD_MUST_CHECK enum td_error node_index_flush(struct node_index *x, bool now);
/* Cover nothing below `height`, which may lie beyond the last block. */
void node_index_drop_before(struct node_index *x, uint64_t height);
/* Forget the buffer, and the segments that reach `height`. */
void node_index_drop_from(struct node_index *x, uint64_t height);
/* Forget a segment that find saw damaged, and all after it.  False: there is none. */
bool node_index_drop_damaged(struct node_index *x);

struct node_index_range node_index_range(struct node_index *x);
/* Scans the buffer, and reads a page of each segment until it has enough.  TD_E_BUSY: q->last is
 * not covered yet. */
TD_MUST_CHECK enum td_error node_index_find(struct node_index *x, struct node_index_query *q);
