/* Makes a chain database from what L1 holds (docs/operate/rebuild.md).
 *
 *     genesis ─▶ for each batch:  its data ─▶ diffs, messages, cursor ─┬─▶ postState ─▶ commit
 *                                 escape: its entries ─▶ executed ─────┘
 *
 * 1. It goes on from an empty database, from one that stands at the end of one of L1's batches, or
 *    from where it was interrupted.
 * 2. Afterwards the database has the state after the last batch, its cursor, all chunks and
 *    messages, and the blocks of escape batches.  Of the other blocks L1 knows nothing: the last
 * one is bare and has a stand-in header (node_block.stand_in).  The archive has each batch's file.
 * 3. Memory: the state's cache, one batch's data and 64 MiB of rows.
 * 4. The off-chain tree follows in a second pass, and the rebuild succeeds even if that fails. */
#pragma once

#include "chain/genesis/genesis.h"
#include "l1/data/fetch.h"
#include "storage/chain.h"

/* Where batches come from; errors as in l1/data/fetch.h.  Nothing that it says is trusted but the
 * hashes of batches. */
struct node_rebuild_source {
    void *self;
    enum td_error (*commit)(void *self, uint64_t number, struct node_l1_fetched *out);
    enum td_error (*data)(void *self, struct node_l1_fetched *to);
    enum td_error (*cursor)(void *self, struct node_l1_fetched *to); /* of version 1 */
    /* Fills out[inbox_to - inbox_from] with the batch's entries, each malloc'ed. */
    enum td_error (*entries)(void *self, const struct node_l1_fetched *batch, struct td_bytes *out);
    const char *(*why)(void *self);
};

/* L1 as a source; it borrows `config`, and `chunks` (may be NULL) as in the options below.  Close
 * it after any result.  Errors of node_l1_fetch_new. */
TD_MUST_CHECK enum td_error node_rebuild_l1_open(struct node_rebuild_source *out,
                                                 const struct node_l1_fetch_config *config,
                                                 struct store_chain_reader *chunks);
void node_rebuild_l1_close(struct node_rebuild_source *source);

struct node_rebuild_progress {
    uint64_t batches; /* that the database has */
    uint64_t height;  /* their last block */
    uint64_t leaves;  /* of the state tree */
    /* Of this call. */
    uint64_t slots;     /* accounts and slots written from diffs */
    uint64_t bytes;     /* of published data */
    uint64_t escapes;   /* batches executed */
    uint64_t unchecked; /* version 1 batches without a cursor, which a later postState covers */
};

struct node_rebuild_options {
    const struct node_genesis *genesis;
    const char *database; /* path; made if there is none */
    const char *archive;  /* folder (chain/batch/archive.h) */
    size_t cache_bytes;   /* of the state; 0: the default */
    bool drop_history;    /* an archive node's, which would have a gap; else TD_E_RANGE */
    bool durable;         /* sync each commit, so that a power loss takes none back */
    bool without_chunks;  /* the caller keeps them elsewhere */
    uint64_t batches;     /* how many the database is to have; at most those committed */
    struct node_l1_fetch_config l1;
    /* Another database of the chain, whose chunks are taken before `l1` is asked, and its
     * off-chain tree if that is the wanted one.  May be NULL. */
    struct store_chain_reader *chunks;
    const struct node_rebuild_source *source;              /* NULL: `l1` */
    struct node_rebuild_snapshot *snapshot, *off_snapshot; /* NULL; only snapshot.h sets them */
    /* The second pass alone, with its errors.  A database with a cursor gets that cursor's tree,
     * and TD_E_EXISTS if it has it.  One without, a committee member's, follows all batches. */
    bool only_off_chain;
    bool without_off_chain; /* no second pass */
    /* Called after each commit to the database; false stops with TD_E_CANCELLED.  May be NULL. */
    bool (*progress)(void *ctx, const struct node_rebuild_progress *p);
    void (*before_off_chain)(void *ctx); /* between the two passes; may be NULL */
    void *ctx;
    size_t commit_bytes; /* rows after which a batch is committed in part; 0: 64 MiB */
};

struct node_rebuild_result {
    struct node_rebuild_progress at;
    char why[NODE_L1_FETCH_WHY_BYTES + 32u]; /* after an error: what happened and what to do */
    bool unanswered;     /* with TD_E_IO: L1 or a source of data was busy or away */
    bool went_on;        /* with TD_E_EXISTS: the database is within a batch, or has more of them */
    bool lacks_off_tree; /* with TD_OK; `why` says why */
    bool off_transient;  /* with that: L1 or this machine failed, and not the committee */
};

/* TD_E_EXISTS: the database has other blocks than L1's, or more, and is left as it is.  TD_E_BUSY:
 * a node has it open.  TD_E_NOTFOUND: no source has some data.  TD_E_CORRUPT: a batch does not lead
 * to its postState.  TD_E_IO, TD_E_NOMEM; others: L1 does not answer.  What was committed stays. */
TD_MUST_CHECK enum td_error node_rebuild(const struct node_rebuild_options *options,
                                         struct node_rebuild_result *out);

/* How far the second pass has come. */
struct node_rebuild_off_tip {
    uint64_t batches;
    struct td_hash batch_hash; /* of the last of them */
    bool in_batch;             /* `tree` has a part of the next */
    struct exec_tree_head tree;
};
/* TD_E_NOTFOUND: no pass is under way.  TD_E_CORRUPT, TD_E_IO. */
TD_MUST_CHECK enum td_error node_rebuild_off_tip(struct node_rebuild_off_tip *out,
                                                 struct store_chain_reader *r);
