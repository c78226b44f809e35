/* The parts of the lookup index, each with the entries of a range of blocks.
 *
 *     oldest   [ 64 buffers' file ][ file ]  a gap  [ file ][ closed buffer ][ open buffer ]
 *
 * 1. Parts never overlap.  Blocks from `first` on that no sound part covers are a gap, and a scan
 *    that crosses a gap says so.
 * 2. A file is named by its first and last height, and appears whole.  A merged file appears before
 *    its inputs go, so after a crash the widest file counts.
 * 3. One thread changes the list.  Any thread may call scan, open_head, extend and bytes.
 *
 * An entry's value is its height, followed by NODE_INDEX_DATA_BITS of data.  Errors are those of
 * segment.h. */
#pragma once

#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>

#include "node/index/buffer.h"
#include "node/index/index.h"

struct node_part {
    struct node_segment segment; /* without a directory until it is written */
    struct node_buffer buffer;   /* empty from then on */
    atomic_bool damaged;         /* a read of its file failed its check */
};

struct node_parts {
    char folder[PATH_MAX];
    uint64_t full_entries, full_blocks; /* either fills a buffer */
    pthread_rwlock_t lock;              /* the list's thread reads `closed` and `first` without */
    uint64_t first;
    struct node_part *closed; /* [count], oldest first */
    size_t count;
    struct node_part open;
};

/* Makes *p empty, with an open buffer that begins at block `first`. */
void node_parts_init(struct node_parts *p, const char *folder, const uint8_t salt[16],
                     uint64_t first, uint64_t full_entries, uint64_t full_blocks);
/* Frees its memory.  The files stay, and the buffers are lost. */
void node_parts_reset(struct node_parts *p);
/* Takes in the folder's files, and begins the open buffer behind them.  It removes drafts, and
 * files that are damaged, have another salt, or are refused by `is_canonical`.  A file that cannot
 * be read is left as a gap.  Call it once, before anything is added. */
void node_parts_load(struct node_parts *p,
                     bool (*is_canonical)(void *ctx, const struct node_segment_head *head),
                     void *ctx);
/* Removes the files of a folder that is not in use, and the folder if nothing else is in it. */
void node_parts_remove(const char *folder);

/* Returns the head of the open buffer as it is now. */
struct node_segment_head node_parts_open_head(struct node_parts *p);
/* Returns whether a buffer with this head is full that many times. */
bool node_parts_is_full(const struct node_parts *p, const struct node_segment_head *head,
                        uint32_t times);
/* Adds the entries of block `height` to the open buffer, if that is its next block. */
TD_MUST_CHECK enum td_error node_parts_extend(struct node_parts *p, uint64_t height,
                                              const struct node_segment_entry *entries,
                                              size_t count);
/* Closes the open buffer.  The next one begins behind it, and not below block `next`. */
TD_MUST_CHECK enum td_error node_parts_turn(struct node_parts *p, uint64_t next);

/* Finds the first gap at or above block *first and below the open buffer.  False: there is none. */
bool node_parts_gap(const struct node_parts *p, uint64_t *first, uint64_t *last);
/* Adds a closed buffer that lies within a gap.  It takes *buffer, also after an error. */
TD_MUST_CHECK enum td_error node_parts_insert(struct node_parts *p, struct node_buffer *buffer,
                                              uint64_t first, uint64_t last);
/* Writes the closed buffers, each with the hash that `hash_of` gives for its last block.  After an
 * error they are still there. */
TD_MUST_CHECK enum td_error node_parts_write(struct node_parts *p,
                                             struct td_hash (*hash_of)(void *ctx, uint64_t height),
                                             void *ctx);
/* Stops covering the blocks below `first`, and removes the parts that are then useless or are
 * damaged. */
void node_parts_drop(struct node_parts *p, uint64_t first);
/* Returns whether a part waits to be dropped for damage. */
bool node_parts_has_damage(const struct node_parts *p);
/* Merges eight neighbouring files of one size, with `may_continue` as in node_segment_merge, which
 * may turn and write but not insert or drop.  TD_E_NOTFOUND: no merge is due.  TD_E_CORRUPT marks
 * the damaged part.  TD_E_NOSPACE: it would leave less than `keep_free` bytes of the disk. */
TD_MUST_CHECK enum td_error node_parts_merge(struct node_parts *p, uint64_t keep_free,
                                             bool (*may_continue)(void *ctx), void *ctx);

/* Visits the matching entries from the greatest value down, until `each` has enough; it must not
 * block.  TD_E_BUSY: a gap was crossed before that. */
TD_MUST_CHECK enum td_error node_parts_scan(struct node_parts *p,
                                            const struct node_segment_scan *scan);
/* Returns the size of the files. */
uint64_t node_parts_bytes(struct node_parts *p);
