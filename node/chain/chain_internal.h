/* Shared by the files of node/chain only. */
#pragma once

#include <pthread.h>
#include <stdatomic.h>

#include "base/host/pool.h"
#include "node/batch/closed.h"
#include "node/chain/chain.h"
#include "node/chain/record.h"

/* A question that was asked, and its answer. */
struct node_key {
    bool used, found;
    uint32_t parity;
    struct td_hash digest;
    uint8_t r[32], s[32], xy[64];
};

/* Keys that somebody recovered lately: two blocks of the greatest size, 6 MiB when full. */
#define NODE_KEY_WAYS 4u
#define NODE_KEY_SETS (2u * TD_TXS_PER_BLOCK_MAX / NODE_KEY_WAYS)
struct node_key_cache {
    pthread_mutex_t lock;
    struct node_key (*sets)[NODE_KEY_WAYS]; /* [NODE_KEY_SETS] */
    uint32_t turn;                          /* which way goes next */
};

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
};

struct node_paranoid;

/* ---- the past: values as they were before a block changed them (past.c) */

struct node_past_account {
    struct exec_account value;
    uint64_t older; /* as in the ledger's items: where the value before this one is, or 0 */
};
struct node_past_slot {
    struct exec_u256 value;
    uint64_t older;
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
};

struct node_chain {
    const struct node_genesis *genesis;
    struct td_pool *pool;
    struct node_ledger ledger;
    struct node_past past; /* under the lock, too */
    pthread_rwlock_t lock; /* writer-preferring; for writing only while a block is kept */
    _Atomic uint64_t executed;
    struct node_recovered recovered;
    struct node_key_cache known;
    struct exec_recoverer recoverer;
    struct node_paranoid *paranoid; /* NULL: each block runs once */
    const char *archive;            /* as in the options */
    bool runs;                      /* each block is collected as a run */
    char differs[160];              /* what its second run said; empty: nothing */
    char why[240];                  /* of the exec thread's last error */
};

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
/* Under the lock for writing, once the ledger has kept that block: it becomes the newest.  NULL:
 * all before it is forgotten. */
void node_past_add(struct node_past *p, const struct node_ledger *l, struct node_past_block *b);
void node_past_free(struct node_past *p);
/* Room for that many changes; NULL: no memory, or more than a link can name. */
struct node_past_block *node_past_block_new(uint32_t accounts, uint32_t slots);
/* Where an older value is: the block that replaced it, and its number there. */
uint64_t node_past_link(uint64_t block, uint32_t entry);
uint64_t node_past_link_block(uint64_t link);
const struct node_past_account *node_past_account(const struct node_past *p, uint64_t link);
const struct node_past_slot *node_past_slot(const struct node_past *p, uint64_t link);

/* ---- keys */

/* False without memory. */
bool node_key_cache_init(struct node_key_cache *k);
void node_key_cache_free(struct node_key_cache *k);

/* Find the keys that `entries` are signed with; what is left out is recovered when asked for.
 * TD_E_NOMEM, TD_E_NOSPACE. */
TD_MUST_CHECK enum td_error node_chain_recover(struct node_chain *c, const struct td_bytes *entries,
                                               uint32_t count);
/* struct exec_recoverer's, of the block at hand; self is the chain. */
bool node_chain_recovered(void *self, uint8_t out_xy[64], const struct td_hash *digest,
                          const uint8_t r[32], const uint8_t s[32], uint32_t parity);
void node_recovered_free(struct node_recovered *r);

/* ---- changes */

/* All of a ledger's state, for an empty database. */
struct node_changes *node_changes_of_state(const struct node_ledger *l);
/* What the block last executed, and not kept yet, did.  closed: the batch it ended, or NULL.  NULL:
 * no memory. */
struct node_changes *node_changes_of_block(const struct node_ledger *l,
                                           const struct node_record *record,
                                           const struct node_closed *closed);
void node_changes_free(struct node_changes *c);
