/* The state of a converted database: its pages are in the page log, and the nodes from level 4 up
 * in memory (docs/adr/0084-page-log.md).
 *
 *     begin:  copy the changed pages ─▶ [thread: append, clean, sync] ─▶ a later begin: release
 *                                                          them ─▶ that block's delta has the list
 *
 * 1. A changed page stays in the cache until that version is appended.  So a page that the cache
 *    lacks is up to date in the log.
 * 2. One checkpoint runs at a time.  If the next is due, begin waits for it.
 * 3. None begins before a block of this process is in the database (storage/files.h, rule 3). */
#pragma once

#include "chain/state/key_map.h"
#include "chain/state/page_log_internal.h"
#include "chain/state/state_internal.h"
#include "chain/state/view.h"

struct node_state_log {
    struct node_page_log *pages;
    /* Under the state's lock.  Each level from 4 up has its nodes that have a leaf below them. */
    struct td_p2_digest *nodes[EXEC_TREE_DEPTH];
    uint32_t pages_max;            /* room in level 4 */
    struct node_key_map *keys;     /* NULL: there is none */
    uint64_t keys_leaves_max;      /* with more leaves, the next block renews it */
    struct store_error damage;     /* of the last read that failed (damage.h) */
    _Atomic uint64_t damage_count; /* any thread may read it */
    uint64_t damage_reported;      /* node_state_new_damage's own */

    /* The executing thread's: what has changed since the last checkpoint began, and its bounds. */
    uint64_t opened_height, blocks, changes, blocks_max, changes_max;
    size_t dirty_bytes, appending_bytes; /* of the cache; changed under the state's lock */
    struct store_list ready;             /* for the next delta; count 0: there is none */
    enum td_error failed;

    /* The checkpoint, which is the thread's from its start until it is joined. */
    bool running;
    pthread_t thread;
    atomic_bool done;
    struct node_page_batch batch;
    struct store_list list;
    _Atomic enum td_error result; /* any thread may read it, and `why` once it is an error */
    struct store_error why;
};

/* ---- logged.c */

/* Takes the log out of a loaded view, and applies its changes.  TD_E_CORRUPT also when the result
 * does not hash to `root`.  *error says why. */
TD_MUST_CHECK enum td_error node_logged_open(struct node_state *s, struct node_state_view *v,
                                             const struct node_state_options *options,
                                             const struct td_p2_digest *root,
                                             struct store_error *error);
/* Abandons a running checkpoint. */
void node_logged_close(struct node_state *s);

/* A node of level 4 or above. */
static inline const struct td_p2_digest *node_logged_node(const struct node_state *s,
                                                          uint32_t level, uint32_t index)
{
    return index <= (s->leaf_count - 1u) >> level ? &s->log->nodes[level][index]
                                                  : exec_tree_empty(level);
}
/* Under the lock: makes room for the nodes above that many leaves.  False: no memory. */
bool node_logged_reserve(struct node_state *s, uint32_t leaf_count);
/* Under the lock: the page has changed in block `height`. */
void node_logged_dirty(struct node_state *s, struct node_page *p, uint64_t height);

/* Fills an empty entry from the log; any thread, without the lock.  Unless it `waits`, a page that
 * must come from the disk is TD_E_BUSY. */
TD_MUST_CHECK enum td_error node_logged_read(const struct node_state *s, struct node_page *p,
                                             bool waits);
/* While the nodes stand still: frees the entries whose top nodes do not hash to theirs, and leaves
 * NULL for them.  Some may be NULL already. */
void node_logged_check(const struct node_state *s, struct node_page **pages, uint32_t count);
/* Under the lock: reads and checks an empty entry, which it frees after an error.  It notes the
 * damage, which the other reads leave to it. */
TD_MUST_CHECK enum td_error node_logged_load(struct node_state *s, struct node_page *p);
/* Under the lock, which it gives up while it reads: brings a page into the cache, if it can. */
void node_logged_fetch(struct node_state *s, uint32_t number);

/* ---- checkpoint.c, by the executing thread without the lock */

/* Before a block: ends the checkpoint that is done, and begins the one that is due. */
TD_MUST_CHECK enum td_error node_checkpoint_turn(struct node_state *s);
/* Waits for the running checkpoint, if there is one, and ends it. */
void node_checkpoint_wait(struct node_state *s);
