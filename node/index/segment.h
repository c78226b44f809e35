/* An immutable file of sorted entries, for a range of blocks.
 *
 *     head | directory: per page its first entry and checksum | pages of 1,024 entries
 *
 * Numbers are in the machine's byte order: a file from another kind fails its checks, like a
 * damaged one.  Errors: TD_E_CORRUPT, also for a missing file; TD_E_IO with errno; TD_E_NOMEM. */
#pragma once

#include "base/core/error.h"
#include "base/core/types.h"

struct node_segment_entry {
    uint64_t key, value;
};

struct node_segment_head {
    uint64_t checksum, magic, directory_checksum; /* filled by write */
    uint64_t first, last;                         /* heights */
    uint64_t count;                               /* entries */
    struct td_hash last_hash;
    uint8_t salt[16]; /* of its keys */
};

struct node_segment {
    struct node_segment_head head;
    struct node_segment_page *directory; /* the owner frees it; NULL after an error */
};

/* The entries of one key, with values from `low` to `high`. */
struct node_segment_scan {
    uint64_t key, low, high;
    bool descending;
    bool (*each)(void *ctx, uint64_t value); /* false: enough */
    void *ctx;
};

#define NODE_SEGMENT_MERGED 8u

struct node_segment_merge {
    struct node_segment inputs[NODE_SEGMENT_MERGED]; /* borrowed; they share a salt */
    const char *paths[NODE_SEGMENT_MERGED];
    bool (*may_continue)(
        void *ctx); /* asked at the first page and every 8 MiB; false: TD_E_CANCELLED */
    void *ctx;
    size_t last_read; /* after TD_E_CORRUPT, the input that is damaged */
};

/* Atomic and synced.  entries[s->head.count] are in any order. */
TD_MUST_CHECK enum td_error node_segment_write(struct node_segment *s, const char *path,
                                               const struct node_segment_entry *entries);
/* Writes the entries of all inputs in the same way, with a page of each in memory.  It sets
 * s->head.count. */
TD_MUST_CHECK enum td_error node_segment_merge(struct node_segment *s, const char *path,
                                               struct node_segment_merge *m);
TD_MUST_CHECK enum td_error node_segment_open(struct node_segment *out, const char *path);
/* Reads one page, and more only where the key has more. */
TD_MUST_CHECK enum td_error node_segment_scan(const struct node_segment *s, const char *path,
                                              const struct node_segment_scan *scan);
/* The same over entries in memory, whose values ascend within the key.  False: `each` had enough.
 */
bool node_segment_scan_entries(const struct node_segment_scan *scan,
                               const struct node_segment_entry *entries, size_t count);
uint64_t node_segment_bytes(const struct node_segment *s);
