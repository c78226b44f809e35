/* Shared by the files of chain/blocks only. */
#pragma once

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>

#include "base/host/pool.h"
#include "chain/batch/closed.h"
#include "chain/blocks/chain.h"
#include "chain/blocks/committer.h"
#include "chain/blocks/key_cache.h"
#include "chain/blocks/lookup_mark.h"
#include "chain/blocks/pack.h"
#include "chain/blocks/record.h"
#include "executor/shortcuts.h"

/* Keys of the block at hand, in the order in which it will ask. */
struct node_recovered {
    struct node_key *keys; /* [cap] */
    uint32_t count, cap;
    uint32_t next; /* where the search for the next question begins */
    /* Those nobody recovered before: [cap] each. */
    uint32_t *asked;
    struct td_secp_signed *items;
    struct td_secp_signer *signers;
    uint32_t ask_count;
    uint32_t ask_next; /* the first that the block has not passed */
    uint32_t ask_done; /* where the last batch of recoveries ended */
    uint32_t used;
    uint32_t unused; /* recovered, then passed, and not yet regained */
};

struct node_paranoid;

/* ---- the past: values as they were before a block changed them (past.c) */

/* `older`: the link to the entry before this one in its bucket, or 0. */
struct node_past_account {
    uint64_t older;
    struct td_addr addr;
    struct exec_account value;
};
struct node_past_slot {
    uint64_t older;
    struct td_addr addr;
    struct exec_u256 slot, value;
};

/* One block's; `point` is where it began. */
struct node_past_block {
    struct node_chain_point point;
    size_t bytes; /* of all this */
    uint32_t account_count, slot_count;
    struct node_past_account *accounts; /* [account_count], behind this struct */
    struct node_past_slot *slots;       /* [slot_count], behind those */
};

struct node_past {
    struct node_past_block *ring[NODE_PAST_BLOCKS]; /* by height of the block */
    uint32_t count;                                 /* the newest ones */
    size_t bytes;
    uint64_t *buckets; /* links to the newest entry: those of accounts, then those of slots */
    uint64_t secret[8];
};

/* Where the past is written (past_journal.c); the exec thread's. */
struct node_past_journal {
    char *path; /* malloc'ed; NULL: there is none */
    FILE *file; /* NULL: a write has failed, and the next block tries a new file */
    uint32_t blocks;
    size_t bytes;
};
/* Appends the newest block of c->past, if there is a journal. */
void node_past_journal_add(struct node_chain *c);
/* Closes it and frees its path. */
void node_past_journal_close(struct node_past_journal *j);

struct node_chain {
    const struct node_genesis *genesis;
    struct td_pool *pool;
    struct node_ledger ledger; /* executes, over these ports of `state` */
    struct exec_reader reader;
    struct exec_tree_store tree, off_tree;
    struct node_state *state;
    struct node_state *off_state; /* NULL: the node lacks the off-chain tree */
    uint64_t history_from; /* oldest block of the history on disk; UINT64_MAX: none is kept */
    struct node_past past; /* under the lock, too */
    struct node_past_journal journal;
    struct node_lookup_mark lookup;
    pthread_rwlock_t lock;     /* writer-preferring; for writing only while a block is kept */
    pthread_mutex_t admission; /* taken before `lock` (admission.h) */
    _Atomic uint64_t executed;
    struct node_lookahead *lookahead;
    struct node_recovered *recovered; /* of the block at hand; the lookahead's */
    struct node_key_cache *known;
    struct exec_recoverer recoverer;
    struct node_committer *committer; /* NULL: closing blocks hash whole chunks */
    struct node_paranoid *paranoid;   /* NULL: each block runs once */
    const char *archive;              /* as in the options */
    struct node_pack pack;            /* of the archive */
    bool runs;                        /* each block is collected as a run */
    char differs[160];                /* what its second run said; empty: nothing */
    char why[240];                    /* of the exec thread's last error */
};

/* The error's text for a database that has NODE_ITEM_REBUILD. */
extern const char NODE_REBUILD_UNFINISHED[];

/* Reads the stored cursor.  TD_E_NOTFOUND: the database has no state.  TD_E_CORRUPT, TD_E_IO. */
TD_MUST_CHECK enum td_error node_chain_read_point(struct node_chain_point *out,
                                                  struct store_chain_reader *reader);

/* ---- a database without a state: errors as node_chain_open, whose text may be left empty */

TD_MUST_CHECK enum td_error node_chain_first_state(const struct node_genesis *genesis,
                                                   struct store_chain *writer,
                                                   struct store_error *error);
TD_MUST_CHECK enum td_error node_chain_migrate(const struct node_chain_options *options,
                                               const struct exec_cursor *cursor,
                                               struct store_chain *writer,
                                               struct store_chain_reader *reader,
                                               struct store_error *error);

/* ---- second execution in the guest emulator: around node_ledger_execute_as */

TD_MUST_CHECK enum td_error node_paranoid_new(struct node_paranoid **out, const char *path,
                                              struct store_error *error);
void node_paranoid_free(struct node_paranoid *p);
/* The ledger's run holds the block, `count` words.  TD_E_CORRUPT and c->differs: the guest came to
 * something else. */
TD_MUST_CHECK enum td_error node_paranoid_check(struct node_chain *c, size_t count);

/* ---- the past */

/* What the block last executed is about to change; NULL: no memory. */
struct node_past_block *node_past_of_block(const struct node_ledger *l);
/* False without memory. */
bool node_past_init(struct node_past *p);
/* Under the lock for writing: `b` is of block `newest`, which follows those that are there.  NULL:
 * all before it is forgotten. */
void node_past_add(struct node_past *p, uint64_t newest, struct node_past_block *b);
void node_past_free(struct node_past *p);
/* Room for that many changes; NULL: no memory, or more than a link can name. */
struct node_past_block *node_past_block_new(uint32_t accounts, uint32_t slots);
/* The value after block `number`, all later blocks being there.  False: none of them changed it. */
bool node_past_account_at(struct exec_account *out, const struct node_past *p, uint64_t number,
                          const struct td_addr *addr);
bool node_past_slot_at(struct exec_u256 *out, const struct node_past *p, uint64_t number,
                       const struct td_addr *addr, const struct exec_u256 *slot);

/* ---- keys */

/* Makes an empty list with room for `cap` signatures.  False without memory; free it either way. */
bool node_recovered_init(struct node_recovered *r, uint32_t cap);
void node_recovered_reset(struct node_recovered *r);
/* Lists the signatures of a signed transaction, as far as there is room, which there must be for
 * one.  Those that the cache lacks are recovered in batches as the block asks.  Returns the
 * sender's. */
const struct node_key *node_recovered_add(struct node_recovered *r, const struct node_chain *c,
                                          const struct exec_tx *tx);
/* Looks those up again that the cache lacked; before the block runs. */
void node_recovered_recall(struct node_recovered *r, const struct node_chain *c);
/* struct exec_recoverer's, of the block at hand; self is the chain. */
bool node_chain_recovered(void *self, uint8_t out_xy[64], const struct td_hash *digest,
                          const uint8_t r[32], const uint8_t s[32], uint32_t parity);
void node_recovered_free(struct node_recovered *r);

/* ---- changes */

/* What the block last executed, and not kept yet, did.  closed: the batch it ended, or NULL.
 * history: its point is stored.  indexed: it gets all its rows in `txs` and `logs`.  The changes
 * own `delta`, unless they are NULL: no memory. */
struct node_changes *node_changes_of_block(const struct node_ledger *l,
                                           const struct node_record *record,
                                           const struct node_closed *closed,
                                           struct node_state_delta *delta, bool history,
                                           bool indexed);
/* The off-chain tree's delta, which they then own too, and put in the same commit. */
void node_changes_add_off(struct node_changes *c, struct node_state_delta *delta);
/* Room for the bytes of one more row, which the caller fills at once; NULL: no memory. */
uint8_t *node_changes_add_cert(struct node_changes *c, enum node_cert kind, uint64_t number,
                               size_t len);
void node_changes_free(struct node_changes *c);
