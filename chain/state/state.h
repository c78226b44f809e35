/* The chain's state in the chain database, behind a cache of a given size
 * (docs/internals/state.md).
 *
 *     address ─hash─▶ key ─index of keys─▶ leaf number ─▶ page of leaves ─▶ pages of nodes ─▶ root
 *
 *     executing thread:  begin ─▶ reads ─▶ stage ─▶ apply ─▶ end
 *     writing thread:                        └─ delta ─▶ delta_put, in the commit of its block
 *
 * 1. Pages of leaves (page.h) and codes are written with the block that changes them, so the
 *    database always has the whole state of one block.
 * 2. Pages of nodes are written later.  Each block logs the roots of its pages of leaves, and
 *    opening replays the log.  The index of keys is written later too, in sorted runs, and opening
 *    reads the missing keys from the newest leaves.  Both backlogs are bounded.
 * 3. What the database does not have yet stays in the cache, beyond its size if need be.
 * 4. The index only proposes a leaf.  The answer is the leaf with key <= wanted < next.
 * 5. Any thread may read, but not during apply: that is the caller's lock.  One thread at a time
 *    calls what is marked "executing".
 * 6. A converted database has its pages of leaves in the page log instead (page_file.h), and all
 *    nodes above them in memory.  A block then writes only the leaves that it changed.
 *
 * Errors of all that read: TD_E_CORRUPT, TD_E_IO, TD_E_NOMEM. */
#pragma once

#include "chain/state/page.h"
#include "executor/state.h"

#define NODE_STATE_CACHE_BYTES ((size_t)256 << 20)

struct node_state;
struct node_state_delta;

/* What the thread that appends to the page log does about a full disk.  Zeroed, it fails. */
struct node_disk_waiter {
    bool (*wait)(void *ctx);      /* returns true to have the write tried again */
    void (*written)(void *ctx);   /* that write has succeeded */
    uint64_t (*spare)(void *ctx); /* free bytes that commits do not need; NULL: no bound */
    void *ctx;
};

struct node_state_options {
    size_t cache_bytes; /* 0: NODE_STATE_CACHE_BYTES */
    bool history;       /* deltas also carry what the block replaced */
    /* The off-chain tree, which has only slots.  It needs no rows until it has a second leaf. */
    bool off;
    struct node_disk_waiter disk;
};

/* Opens a connection of its own to the database of `like`.  TD_E_NOTFOUND: it has no state
 * (build.h).  TD_E_CORRUPT also when its tree is not `head`. */
TD_MUST_CHECK enum td_error node_state_open(struct node_state **out,
                                            const struct node_state_options *options,
                                            const struct store_chain_reader *like,
                                            const struct exec_tree_head *head,
                                            struct store_error *error);
/* NULL is allowed. */
void node_state_close(struct node_state *s);

struct node_state_stats {
    uint64_t leaves, cache_bytes;
    uint64_t hits, misses; /* of pages and codes */
    uint64_t errors;       /* reads that failed */
    /* Of the page log: those appended, and those that execution had to wait for. */
    uint64_t checkpoints, checkpoint_waits;
    enum td_error checkpoint_error; /* of the one that failed, or TD_OK */
    bool reading_keys;              /* a thread is still filling the map of keys */
};
void node_state_stats(struct node_state *s, struct node_state_stats *out);

/* ---- reading */

/* Which state: NULL for the newest, or an earlier one of which the database has the history. */
struct node_state_past {
    uint64_t height;
    struct exec_tree_head head;
};

TD_MUST_CHECK enum td_error node_state_account(struct node_state *s, struct exec_account *out,
                                               const struct node_state_past *when,
                                               const struct td_addr *addr);
TD_MUST_CHECK enum td_error node_state_slot(struct node_state *s, struct exec_u256 *out,
                                            const struct node_state_past *when,
                                            const struct td_addr *addr,
                                            const struct exec_u256 *slot);
/* A copy in the arena.  TD_E_NOTFOUND, TD_E_NOSPACE. */
TD_MUST_CHECK enum td_error node_state_code(struct node_state *s, struct td_bytes *out,
                                            const struct td_hash *hash, struct td_arena *arena);
/* The leaf of `key` or of its predecessor, and the siblings on its way to the root. */
TD_MUST_CHECK enum td_error node_state_proof(struct node_state *s, struct exec_tree_place *out,
                                             struct td_p2_digest siblings[EXEC_TREE_DEPTH],
                                             const struct node_state_past *when,
                                             const struct td_p2_digest *key);
/* store_chain_point, by the state's connection. */
TD_MUST_CHECK enum td_error node_state_point(struct node_state *s, struct td_bytes *out,
                                             uint64_t height, struct td_arena *arena);

/* ---- executing: the ports work between begin and end, and codes are borrowed until then */

/* May wait for a checkpoint of the page log, so the caller holds no lock.  Once a checkpoint has
 * failed, every begin returns its error. */
TD_MUST_CHECK enum td_error node_state_begin(struct node_state *s);
/* Says why that checkpoint failed; otherwise it is "".  Any thread may ask, and takes no lock. */
const char *node_state_why(const struct node_state *s);
/* After every begin, failed or not. */
void node_state_end(struct node_state *s);

/* The block is likely to touch this account: its key is hashed and its pages are read with
 * others, which is several times cheaper than alone.  The next read of an account does that. */
void node_state_expect(struct node_state *s, const struct td_addr *addr);

struct exec_reader node_state_reader(struct node_state *s);
/* That reader takes off-chain slots from `off`, which is borrowed.  Until then: TD_E_UNSUPPORTED.
 */
void node_state_attach(struct node_state *s, struct node_state *off);
struct exec_tree_store node_state_tree(struct node_state *s);
struct exec_diff_base node_state_diff_base(struct node_state *s);
/* For struct exec_witness_source, of an account that the reader has read; self is the state. */
enum td_error node_state_code_digest(void *self, const struct td_hash *hash,
                                     struct td_p2_digest *out);

/* The rows that take the database to the state after `update`, which was made with
 * node_state_tree from the accesses of `block` (executor/witness.h), or from diffs.  Heights
 * increase.  Changes nothing; *out is the caller's, NULL after an error. */
TD_MUST_CHECK enum td_error node_state_stage(struct node_state *s, struct node_state_delta **out,
                                             uint64_t height, const struct exec_tree_update *update,
                                             const struct exec_state *block);
TD_MUST_CHECK enum td_error node_state_stage_diff(struct node_state *s,
                                                  struct node_state_delta **out, uint64_t height,
                                                  const struct exec_diff_applied *diff);
/* The delta last staged becomes the newest state; its update is still in its arena. */
void node_state_apply(struct node_state *s, struct node_state_delta *delta);

/* ---- writing: deltas that were applied, in their order; any thread */

void node_state_delta_put(const struct node_state_delta *delta, struct store_chain *writer);
size_t node_state_delta_bytes(const struct node_state_delta *delta);
/* NULL is allowed. */
void node_state_delta_free(struct node_state_delta *delta);

/* Appends all changed pages to the page log, waits for that, and has the writer's open transaction
 * list them in place of the change rows.  It does nothing in rows.  The executing thread calls it
 * between blocks, once all deltas are put and the writer has committed before (storage/files.h,
 * rule 3).  Errors are those of node_state_begin. */
TD_MUST_CHECK enum td_error node_state_checkpoint(struct node_state *s, struct store_chain *writer);
