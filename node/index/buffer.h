/* The entries of a segment that is not written yet, with a hash table over their keys.  Keys are
 * salted hashes, so their low bits choose the bucket.  It takes 24 bytes an entry. */
#pragma once

#include "node/index/segment.h"

/* A zeroed one is empty. */
struct node_buffer {
    struct node_segment_entry *entries; /* [cap], in the order of add */
    uint32_t *newest;                   /* [cap], by bucket: one more than an entry's index, or 0 */
    uint32_t *older;                    /* [cap], by entry: the same for the next in its bucket */
    size_t count, cap;
};

/* Appends entries, whose values must not descend from those before; duplicates count once.  After
 * TD_E_NOMEM the buffer is as it was. */
TD_MUST_CHECK enum td_error node_buffer_add(struct node_buffer *b,
                                            const struct node_segment_entry *entries, size_t count);
/* Visits the matching entries, always from the greatest value down. */
void node_buffer_scan(const struct node_buffer *b, const struct node_segment_scan *scan);
/* Frees its memory, and leaves it empty. */
void node_buffer_reset(struct node_buffer *b);
