/* Shared by the files behind chain/state/state.h. */
#pragma once

#include <pthread.h>

#include "chain/state/keys.h"
#include "chain/state/state.h"

#define NODE_TIER_CODE NODE_PAGE_TIERS

/* An entry of the cache: a page, or a code. */
struct node_page {
    uint64_t id;                  /* node_page_id */
    struct node_page *same_hash;  /* next in its bucket */
    struct node_page *younger;    /* next in the queue of eviction */
    struct node_page *next_dirty; /* next in the queue of pages to be written later */
    uint64_t kept_for;            /* stays until the database has this height */
    uint64_t dirty_since;         /* oldest block whose change is in no delta; 0: none */
    uint64_t checkpoint;          /* stays until that many checkpoints are appended */
    uint8_t *bytes;               /* [len] the row of a page of leaves; a code, NULL until read */
    uint32_t len;
    uint32_t known; /* bit i: nodes[i] is filled */
    bool used;      /* since eviction last passed it */
    uint8_t leaf_count;
    uint16_t at[NODE_PAGE_WIDTH + 1u]; /* where each leaf begins in `bytes` */
    union {
        struct td_p2_digest nodes[NODE_PAGE_NODES];
        struct {
            struct td_hash hash;
            struct td_p2_digest digest;
            bool digested;
        } code;
    };
};

/* The key of an account or slot, to save hashing it again. */
struct node_name {
    uint8_t kind; /* 0: unused; 1: account; 2: slot */
    struct td_addr addr;
    struct exec_u256 slot;
    struct td_p2_digest key;
};

/* The leaf that last answered for a key. */
struct node_hint {
    uint32_t tag, index;
};

/* What a block replaced, until the database has it. */
struct node_undo_entry {
    uint64_t place; /* node_page_id(tier, leaf or node of the tier's lowest level) */
    uint32_t len;
    uint8_t bytes[NODE_LEAF_BYTES_MAX];
};
struct node_undo {
    struct node_undo *newer;
    uint64_t height;
    uint32_t count;
    struct node_undo_entry entries[]; /* by place */
};

/* Blocks whose log has not been dropped: more would only make opening slower. */
#define NODE_REDO_BLOCKS 256u
struct node_redo {
    uint64_t height;
    uint32_t entries;
};
/* An entry of a block's log: a node of level 4.  Stored as it lies, little-endian. */
struct node_redo_entry {
    uint32_t index;
    struct td_p2_digest digest;
};

/* How far a run of keys was written with block `height`: the table has the leaves from `first` up
 * to `end` whose prefix is below `prefix`.  Stored as it lies, little-endian. */
#define NODE_ITEM_KEY_RUN 34u
struct node_key_run {
    uint64_t height, prefix;
    uint32_t first, end;
};

#define NODE_EXPECTED_MAX 64u
/* Reads under way at once.  More than a small machine has cores, since they wait for the disk. */
#define NODE_PREFETCH_THREADS 4u

/* An expected account whose page is not known to be in the cache. */
struct node_wanted {
    struct td_p2_digest key;
    uint32_t index; /* of the leaf that probably answers for it; EXEC_TREE_NONE: not known */
};

struct node_state {
    pthread_mutex_t lock; /* of all below, and of the connection */
    struct store_chain_reader *db;
    struct td_arena scratch; /* one row */
    bool history, off;
    struct node_state *attached;
    struct node_state_log *log; /* checkpoint_internal.h; NULL: the state is in rows */
    uint64_t height, durable;   /* newest block; the newest that the database is known to have */
    uint32_t leaf_count;
    bool executing, reading; /* between begin and end; in a transaction */
    uint32_t reads;          /* of that transaction */
    struct node_state_stats stats;

    uint64_t secret[8];
    struct node_page **buckets;
    uint32_t bucket_bits;
    struct node_page *oldest, *youngest;
    size_t bytes, bytes_max, cache_bytes; /* of the entries; their bound; the option */
    struct node_name *names;
    struct node_hint *hints;
    uint32_t name_bits, hint_bits;

    struct node_page *first_dirty, *last_dirty;
    size_t dirty_count;
    struct node_redo redo[NODE_REDO_BLOCKS]; /* oldest first */
    uint32_t redo_count;

    /* The table of keys has the leaves below `indexed`.  Those up to `draining_end` are in
     * `draining`, of which deltas have taken the first `drained`; the rest is in `filling`. */
    struct node_key_list draining, filling;
    uint32_t indexed, draining_end, drained, run_keys;
    uint64_t drained_height; /* the block that took the last of them */

    struct node_undo *undo; /* oldest first */

    /* The executing thread's, without the lock: leaves that `find` named, valued together. */
    uint32_t *found;
    struct exec_tree_leaf *valued;
    uint32_t found_count, found_cap, found_next;
    bool found_valued;
    struct td_addr expected[NODE_EXPECTED_MAX]; /* whose keys are not hashed yet */
    uint32_t expected_count;
    struct node_wanted *wanted; /* [wanted_max] */
    uint32_t wanted_count, wanted_max;
    struct store_chain_reader *prefetch_db[NODE_PREFETCH_THREADS]; /* opened when first needed */
};

static inline uint64_t node_page_id(uint32_t tier, uint32_t number)
{
    return (uint64_t)tier << 32 | number;
}

/* ---- cache.c.  Entries stay valid from lock to unlock, which is when the cache is trimmed. */

/* The part of the cache that is for entries. */
static inline size_t node_cache_room(size_t cache_bytes)
{
    return cache_bytes - cache_bytes / 8u;
}

bool node_cache_init(struct node_state *s, size_t cache_bytes);
void node_cache_free(struct node_state *s);
void node_cache_lock(struct node_state *s);
/* Returns `err`, counted. */
enum td_error node_cache_unlock(struct node_state *s, enum td_error err);
/* The connection, for one more read. */
struct store_chain_reader *node_cache_db(struct node_state *s);

/* NULL: not cached. */
struct node_page *node_cache_find(const struct node_state *s, uint32_t tier, uint32_t number);
/* Has the processor fetch the pages of these nodes at once, not one after the other. */
void node_cache_prefetch(const struct node_state *s, uint32_t level, const uint32_t *indexes,
                         uint32_t count);
/* The same for the bytes of these leaves. */
void node_cache_prefetch_leaves(const struct node_state *s, const uint32_t *indexes,
                                uint32_t count);
/* A page beyond the last leaf is blank, and with `may_lack` so is one that the database lacks. */
TD_MUST_CHECK enum td_error node_cache_page(struct node_state *s, struct node_page **out,
                                            uint32_t tier, uint32_t number, bool may_lack);
/* The same in steps, for a page that is read without the lock.  An empty entry, NULL without
 * memory; its contents from a row; and the cache takes it, unless it has that page by now. */
struct node_page *node_page_new(uint32_t tier, uint32_t number);
TD_MUST_CHECK enum td_error node_page_fill(struct node_page *p, struct td_bytes row);
void node_cache_adopt(struct node_state *s, struct node_page *p);
void node_page_free(struct node_page *p);
/* Room in a page of leaves for a row of `len` bytes; false without memory. */
bool node_cache_reserve_row(struct node_page *p, size_t len);
/* Copies `row` into that room; false: it is no page of leaves. */
bool node_cache_set_row(struct node_state *s, struct node_page *p, const uint8_t *row,
                        uint32_t len);
/* Replaces leaf i of a page, or adds the one after its last, within that room. */
void node_cache_set_leaf(struct node_state *s, struct node_page *p, uint32_t i,
                         struct td_bytes leaf);
void node_cache_dirty(struct node_state *s, struct node_page *p, uint64_t height);
/* A code's entry, perhaps without its bytes; NULL: no memory. */
struct node_page *node_cache_code(struct node_state *s, const struct td_hash *hash);
TD_MUST_CHECK enum td_error node_cache_set_code(struct node_state *s, struct node_page *p,
                                                struct td_bytes code);
/* slot NULL: the account's. */
void node_cache_key(struct node_state *s, struct td_p2_digest *out, const struct td_addr *addr,
                    const struct exec_u256 *slot);
void node_cache_hash_expected(struct node_state *s);
struct node_hint *node_cache_hint(const struct node_state *s, const struct td_p2_digest *key);
/* The leaf that its hint or the map of keys proposes for a key; EXEC_TREE_NONE: there is none. */
uint32_t node_cache_propose(const struct node_state *s, const struct td_p2_digest *key);

/* ---- ports.c */

#define NODE_HASH_LOW_MAX 32u
/* Hashes node indexes[i] of level 0 or 1 for each pages[i] that does not know it yet; count is at
 * most NODE_HASH_LOW_MAX.  TD_E_CORRUPT: a leaf is malformed. */
TD_MUST_CHECK enum td_error node_pages_hash_low(struct node_page *const *pages, uint32_t level,
                                                const uint32_t *indexes, uint32_t count);

/* ---- prefetch.c, by the executing thread */

/* Under the lock: notes the key unless its leaf is cached. */
void node_prefetch_want(struct node_state *s, const struct td_p2_digest *key);
/* Without the lock: brings the pages of the noted keys into the cache. */
void node_prefetch_run(struct node_state *s);
/* The same for the pages from tier `first` upwards above these leaves, which are sorted. */
void node_prefetch_pages(struct node_state *s, uint32_t first, const uint32_t *leaves,
                         uint32_t count);

/* ---- read.c, under the lock */

TD_MUST_CHECK enum td_error node_state_leaf(struct node_state *s, struct node_leaf *out,
                                            const struct node_state_past *when, uint32_t index);
/* The leaf with the greatest key <= *key.  It may give up the lock while it reads the page log. */
TD_MUST_CHECK enum td_error node_state_find(struct node_state *s, struct node_leaf *out,
                                            uint32_t *index, const struct node_state_past *when,
                                            const struct td_p2_digest *key);
/* The record of an account or slot, empty if it has no leaf. */
TD_MUST_CHECK enum td_error node_state_record(struct node_state *s, struct exec_diff_record *out,
                                              const struct node_state_past *when,
                                              const struct td_addr *addr,
                                              const struct exec_u256 *slot);
/* A code's entry with its bytes. */
TD_MUST_CHECK enum td_error node_state_code_page(struct node_state *s, struct node_page **out,
                                                 const struct td_hash *hash);

/* ---- state.c */

/* Sorts and drops repetitions; returns how many are left. */
uint32_t node_indexes_sort(uint32_t *indexes, uint32_t count);
/* NODE_ITEM_STATE.  TD_E_NOTFOUND, TD_E_CORRUPT, TD_E_IO. */
TD_MUST_CHECK enum td_error node_state_item_read(struct store_chain_reader *r, uint64_t *height,
                                                 uint32_t *indexed);
