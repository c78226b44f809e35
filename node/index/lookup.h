/* The lookup index of a converted database: where a transaction is, and which blocks have logs of
 * an address or topic.  It stands in for the rows that chain/blocks/lookup_mark.h says are missing.
 *
 *     committed receipts ─▶ a hashed buffer ─▶ a sorted file ─▶ eight files become one
 *
 * 1. All of it is derived from the receipts, so the database's writer does nothing for it, and no
 *    crash or damaged file loses anything.
 * 2. A search first adds the blocks that were committed since the last one.  So it sees what the
 *    tables would show at that moment.
 * 3. A key is a salted 64-bit hash.  A transaction is therefore confirmed in its block's receipts,
 *    and the search goes on after a false or pruned hit.
 * 4. While blocks are not covered, a search that they could change fails with TD_E_BUSY.
 * 5. One thread calls `work`.  Any thread may search, with a reader and an arena of its own. */
#pragma once

#include "chain/blocks/lookup_mark.h"

/* Either fills a buffer, which is read again after a restart.  With one more block of transfers,
 * the entries still fit a table of 2^19, which takes 12 MiB. */
#define NODE_LOOKUP_ENTRIES 500000u
#define NODE_LOOKUP_BLOCKS (1u << 16)
#define NODE_LOOKUP_PROBLEM_BYTES 160u

struct node_lookup;

struct node_lookup_options {
    const char *database; /* its path */
    struct td_hash genesis;
    struct node_lookup_mark mark;
    /* Or NULL.  Asked often during `work`, which ends early once this returns false. */
    bool (*may_continue)(void *ctx);
    void *ctx;
    /* For tests; 0 gives the two limits above, and keys of 64 bits. */
    uint32_t entries, blocks, key_bits;
};

/* Opens the files and refills the buffer from the receipts.  If more than a few buffers are
 * missing, it leaves the rest to `work`, as it does any trouble with the files.  TD_E_NOMEM, and
 * the errors of store_chain_reader_open. */
TD_MUST_CHECK enum td_error node_lookup_new(struct node_lookup **out,
                                            const struct node_lookup_options *options);
/* Frees it without writing anything.  NULL is allowed. */
void node_lookup_free(struct node_lookup *x);
/* Removes the files of a database that has no mark. */
void node_lookup_remove(const char *database);

/* Does what is due: it adds new blocks, writes full buffers, removes pruned and damaged files,
 * derives what is missing, and merges.  That can take minutes.  Returns false if something failed,
 * which the next call tries again. */
bool node_lookup_work(struct node_lookup *x);
/* Puts off every merge that would leave fewer bytes of the disk free; 0 at first.  Any thread may
 * call it. */
void node_lookup_keep_free(struct node_lookup *x, uint64_t bytes);

struct node_lookup_status {
    uint64_t bytes;                          /* of the files */
    char problem[NODE_LOOKUP_PROBLEM_BYTES]; /* empty: nothing is missing or has failed */
};
/* Fills *out, on any thread. */
void node_lookup_status(struct node_lookup *x, struct node_lookup_status *out);

struct node_lookup_hit {
    uint64_t height;
    uint32_t place; /* as store_chain_tx gives it */
    /* The block's receipts, in the arena, if they were read to confirm the hit; otherwise NULL. */
    const struct node_receipt *receipts;
    uint32_t receipt_count;
};

/* Finds a hash in the index, and then in the table `txs`.  x may be NULL for a database without a
 * mark.  TD_E_NOTFOUND, TD_E_BUSY, TD_E_CORRUPT, TD_E_NOSPACE, TD_E_IO. */
TD_MUST_CHECK enum td_error node_lookup_tx(struct node_lookup *x, struct node_lookup_hit *out,
                                           struct store_chain_reader *r, struct td_arena *arena,
                                           const struct td_hash *hash);
/* Sets bit i of `blocks` if block `from` + i, up to `to`, may have a log with this address or
 * topic.  It leaves out the blocks before the mark, which the table `logs` has.  Errors are as
 * above, but for TD_E_NOTFOUND. */
TD_MUST_CHECK enum td_error node_lookup_logs(struct node_lookup *x, uint64_t *blocks,
                                             struct store_chain_reader *r, struct td_arena *arena,
                                             struct td_bytes name, uint64_t from, uint64_t to);
