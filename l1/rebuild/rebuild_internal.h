/* Shared by the files of l1/rebuild only. */
#pragma once

#include "chain/blocks/chain.h"
#include "l1/rebuild/rebuild.h"

/* How far the database is.  Where no cursor says so (within a batch, or behind one of version 1
 * whose cursor is unknown), NODE_ITEM_REBUILD does, and no node opens the database. */
struct rebuild_position {
    uint64_t batch;             /* the next to be finished */
    struct td_hash parent;      /* the hash of the one before */
    struct td_hash state;       /* ... its postState */
    uint64_t messages;          /* ... and the messages up to it */
    struct td_hash begun;       /* the next one's hash, if some of its diffs are applied; or zero */
    uint64_t height;            /* the last block applied */
    struct exec_tree_head tree; /* after it */
    bool has_cursor;            /* the database's cursor is of that block */
    bool in_escape;             /* and its open batch an escape batch */
};

struct rebuild {
    const struct node_rebuild_options *options;
    struct node_rebuild_source source;
    struct node_rebuild_result *out;
    struct store_chain *writer;
    struct store_chain_reader *reader;
    struct rebuild_position at;
    bool off;             /* in the second pass, `at` and `state` are of the off-chain tree */
    bool off_unavailable; /* it has stopped between two commits, for lack of a batch or its data */
    bool off_withheld;    /* ... which only the committee could supply */
    /* At most one is open: diffs go to the state, escape blocks to the chain. */
    struct node_state *state;
    struct node_chain *chain;
    struct td_arena arena;
    size_t row_bytes;   /* of the state, put since the last commit */
    bool all_committed; /* this run has made a commit, and begun none since */
};

/* Each returns `err` and leaves its reason in r->out->why. */
__attribute__((format(printf, 3, 4))) enum td_error
rebuild_fail(struct rebuild *r, enum td_error err, const char *format, ...);
enum td_error rebuild_fail_source(struct rebuild *r, enum td_error err, uint64_t batch);
/* TD_E_CORRUPT, and how to get the state before that batch. */
enum td_error rebuild_fail_false(struct rebuild *r, const struct node_closed *batch,
                                 const char *what);
enum td_error rebuild_fail_database(struct rebuild *r, enum td_error err, const char *text);

TD_MUST_CHECK enum td_error rebuild_open_state(struct rebuild *r);
TD_MUST_CHECK enum td_error rebuild_open_chain(struct rebuild *r);
TD_MUST_CHECK enum td_error rebuild_begin(struct rebuild *r);
/* The state's cache holds on to all that is not committed, so a large batch is committed in parts.
 */
bool rebuild_commit_due(const struct rebuild *r);
/* Commit what was put, with r->at, and tell the caller's progress. */
TD_MUST_CHECK enum td_error rebuild_commit(struct rebuild *r);

/* ---- position.c */

/* Fills r->at; writes the genesis state into an empty database. */
TD_MUST_CHECK enum td_error rebuild_position_read(struct rebuild *r);
/* NODE_ITEM_OFF_REBUILD.  TD_E_NOTFOUND; *out stays as it is then, and if the item is one byte. */
TD_MUST_CHECK enum td_error rebuild_position_read_off(struct rebuild_position *out,
                                                      struct store_chain_reader *r);
/* With a cursor, it removes the item. */
void rebuild_position_put(const struct rebuild_position *at, enum node_item which,
                          struct store_chain *writer);
void rebuild_position_of(struct rebuild_position *out, const struct exec_cursor *cursor,
                         const struct exec_batch *batch);

/* ---- snapshot.c */

/* Write the snapshot's leaves and codes as the state at r->at, between begin and commit. */
TD_MUST_CHECK enum td_error rebuild_snapshot_state(struct rebuild *r);

/* ---- one batch, which follows r->at */

TD_MUST_CHECK enum td_error rebuild_published(struct rebuild *r, struct node_l1_fetched *batch);
TD_MUST_CHECK enum td_error rebuild_escape(struct rebuild *r, const struct node_l1_fetched *batch);

/* Fills *out with the next batch, if it follows r->at.  Free it after any result. */
TD_MUST_CHECK enum td_error rebuild_next_commit(struct rebuild *r, struct node_l1_fetched *out);
/* One block's diff into r->state, unless that has it from before an interruption. */
TD_MUST_CHECK enum td_error rebuild_block_diff(struct rebuild *r,
                                               const struct node_archive_batch *batch,
                                               uint64_t height, struct td_bytes diff);
TD_MUST_CHECK enum td_error rebuild_put_chunks(struct rebuild *r, const struct node_l1_fetched *f);

/* ---- off_chain.c */

/* In the first commit of a batch with a second stream: the off-chain tree stays behind at r->at. */
TD_MUST_CHECK enum td_error rebuild_leave_off_tree(struct rebuild *r);
/* The second pass; neither state nor chain is open. */
TD_MUST_CHECK enum td_error rebuild_off_tree(struct rebuild *r);
