/* What a node keeps of recent blocks beside the state, because the cursor and the open batch hold
 * only hashes of it: block hashes (executor/history.h) and the open chunk (executor/data.h).  Not
 * in the guest, whose input carries what a block needs of both.  A zeroed one knows nothing. */
#pragma once

#include "executor/block.h"
#include "executor/history.h"

/* The window of the newest block, and of as many before it for calls in the past. */
#define EXEC_RECENT_HASHES 16384u

struct exec_recent_hash {
    uint64_t next; /* number of the block + 1; 0: none */
    struct td_hash hash;
    struct td_p2_digest before; /* the history's root without it */
};

struct exec_recent {
    struct exec_recent_hash hashes[EXEC_RECENT_HASHES]; /* by number, in a ring */
    uint8_t chunk[EXEC_CHUNK_BYTES];                    /* the open batch says how many bytes */
    uint8_t off_chunk[EXEC_CHUNK_BYTES];
};

/* NULL: not known. */
const struct exec_recent_hash *exec_recent_find(const struct exec_recent *recent, uint64_t number);
void exec_recent_put(struct exec_recent *recent, const struct exec_recent_hash *entry);

/* For a reader of the state that stands at `cursor`.  False: the slot is in the state tree.  True:
 * *out is its value, or *err is TD_E_NOTFOUND because that hash is not known. */
bool exec_recent_slot(const struct exec_recent *recent, const struct exec_cursor *cursor,
                      const struct td_addr *addr, const struct exec_u256 *slot,
                      struct exec_u256 *out, enum td_error *err);

/* What a block of version 2 with this result, which began at `before`, adds to the history. */
struct exec_recent_hash exec_recent_added(const struct exec_cursor *before,
                                          const struct exec_result *result);
/* Take over both; the result is of a block run with ports.results. */
void exec_recent_keep(struct exec_recent *recent, const struct exec_cursor *before,
                      const struct exec_batch *after, const struct exec_result *result);
