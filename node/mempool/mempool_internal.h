/* Inside the mempool: the records, the indexes, and who may call what.
 *
 *     by_hash ──▶ entry ◀── account.tx[] (nonces ascending) ◀── by_addr
 *                   │
 *                   ├─ executable, not held ─▶ pay[]: heap, stalled, then least paying first
 *                   └─ queued, not held ─────▶ list, since ascending      (held: in neither)
 *     accounts[slot] ∥ heads[slot]: first transaction that take may pick, dense for scanning
 *
 * 1. entry.executable <=> its nonce is below account.next, the end of the run that starts at the
 *    account's nonce, has no gap, and whose summed costs the balance covers (held ones: always).
 * 2. An entry below its account's nonce is held (executed, not settled yet); others are gone.
 * 3. Whoever changes an account's transactions marks it dirty; node_mempool_flush restores 1, 2 and
 *    4 and the heads, and frees accounts without transactions.  It walks from the lowest nonce that
 *    changed, so a change at the end of a long run is cheap.
 * 4. entry.stalled <=> it is executable, and it or a predecessor underpays (held ones do not
 *    count).  By arrival none is: the run ends there. */
#pragma once

#include "base/core/limits.h"
#include "base/core/types.h"
#include "node/mempool/mempool.h"

/* Blocks held at a time: ordering runs 3 heights ahead of execution, each with the proposals of a
 * few rounds.  Beyond, the oldest is forgotten.  Memory: this times TD_TXS_PER_BLOCK_MAX hashes =
 * 16 MiB, and as much again in marks when none of them is known here. */
#define NODE_MEMPOOL_HOLDS_MAX 32u

/* ---- index.c: open addressing, keyed by a salted hash of bytes inside the record */

struct mempool_slot {
    uint64_t key;
    void *record; /* NULL: free */
};
struct mempool_index {
    struct mempool_slot *slots;
    uint32_t mask, count;
    size_t name_offset, name_bytes; /* of the name within a record; 20 or 32 bytes */
    uint64_t salt[4];               /* else peers could choose names that collide */
};
bool node_mempool_index_init(struct mempool_index *x, uint32_t capacity, size_t name_offset,
                             size_t name_bytes);
void node_mempool_index_free(struct mempool_index *x);
void *node_mempool_index_find(const struct mempool_index *x, const void *name);
/* Not there yet.  False: no memory to grow (never while count < capacity). */
bool node_mempool_index_put(struct mempool_index *x, void *record);
void node_mempool_index_remove(struct mempool_index *x, const void *name);

/* ---- records */

#define MEMPOOL_NOWHERE UINT32_MAX

struct mempool_account;
struct mempool_entry {
    /* What a block's choice copies, together: it reads thousands of these, each from memory. */
    struct td_hash hash;
    struct td_addr sender;
    uint32_t raw_len, holds; /* holds: blocks under way that have it */
    bool executable, listed; /* listed: in the list of queued ones */
    bool in_block,
        skipped; /* for node_mempool_inversions: in the block at hand; in an earlier one */
    uint64_t nonce, gas_limit, intrinsic_gas, arrival;
    struct exec_u256 fee_cap, tip_cap, value;
    /* The rest. */
    struct exec_u256 cost, pays; /* pays: a gas, at the pool's priced_at */
    struct mempool_account *account;
    uint64_t since_ns;   /* when it came, or became queued */
    uint64_t ready_ns;   /* by arrival: when it became executable */
    uint32_t heap_index; /* in pay[]; MEMPOOL_NOWHERE: not there */
    bool stalled;
    struct mempool_entry *prev, *next;
    uint8_t raw[];
};

/* An exact sum of wei: carries * 2^256 + low. */
struct mempool_sum {
    struct exec_u256 low;
    uint64_t carries;
};

static inline void mempool_sum_add(struct mempool_sum *s, const struct exec_u256 *wei)
{
    s->carries += exec_u256_add(&s->low, &s->low, wei) ? 1u : 0u;
}

static inline void mempool_sum_sub(struct mempool_sum *s, const struct exec_u256 *wei)
{
    s->carries -= exec_u256_sub(&s->low, &s->low, wei) ? 1u : 0u;
}

static inline bool mempool_sum_within(const struct mempool_sum *s, const struct exec_u256 *wei)
{
    return s->carries == 0 && exec_u256_cmp(&s->low, wei) <= 0;
}

struct mempool_account {
    struct td_addr addr;
    uint32_t slot; /* in accounts[] and heads[] */
    uint32_t start, count, cap;
    struct mempool_entry **tx; /* tx[start .. start + count) */
    uint64_t nonce;            /* as last asked */
    struct exec_u256 balance;
    uint64_t next;                 /* end of the executable run */
    struct mempool_sum cost;       /* of all from `nonce` on */
    uint64_t bytes, waiting_bytes; /* raw: of all; of the queued and the stalled ones */
    uint64_t dirty_from;           /* if dirty: nothing below this nonce has changed */
    bool dirty;
    bool stalled; /* the run's last is */
    struct mempool_account *next_dirty;
};

/* Amounts saturated to 64 bits, so that the rare bigger ones alone need a look at the entry. */
struct mempool_head {
    const struct mempool_entry *entry; /* NULL: nothing to take */
    uint64_t tip_cap, fee_cap, arrival;
    uint32_t index; /* in account.tx, from start */
    bool alone;     /* nothing of the account can follow it */
};
struct mempool_pay {
    uint64_t pays;
    struct mempool_entry *entry;
};
struct mempool_pick { /* a sender in take's heap */
    uint64_t tip, arrival;
    const struct mempool_entry *entry;
    uint32_t slot, index;
};

struct mempool_mark { /* a held hash that is not in the pool */
    struct td_hash hash;
    uint32_t holds;
};
struct mempool_hold {
    struct td_hash block;
    struct td_hash *hashes;
    uint32_t count;
};

/* Twice the requests that may wait for an RPC worker.  Beyond, the oldest holds nothing back. */
#define MEMPOOL_RESERVATIONS_MAX 4096u
struct mempool_reservation {
    uint64_t first, since_ns;
    bool open;
};
/* Of a pool that orders by arrival; else zero. */
struct mempool_arrivals {
    struct mempool_reservation ring[MEMPOOL_RESERVATIONS_MAX];
    uint32_t oldest, count;
    const struct mempool_entry *newcomer; /* while it is being added */
};

struct node_mempool {
    struct node_mempool_options options;
    bool paused, slack;
    const struct node_mempool_sender *offered; /* NULL: none */
    bool offered_is_old;                       /* a block was executed since it was read */
    struct exec_u256 base_fee, priced_at;      /* of the next block; when room was last made */
    uint64_t tip_min;                          /* that leaders ask, in wei a gas */
    struct exec_u256 price_min;                /* base_fee and tip_min */
    struct exec_u256 cap_below, cap_above;     /* no fee cap lies between these; price_min does */
    struct mempool_index by_hash, by_addr, marks;
    struct mempool_account **accounts;
    struct mempool_head *heads;
    uint32_t account_count;
    struct mempool_pay *pay;
    uint32_t pay_count;
    struct mempool_entry *oldest, *newest; /* the list of queued ones */
    struct mempool_pick *picks;            /* take's memory: one per account */
    struct mempool_account *dirty;
    struct mempool_hold holds[NODE_MEMPOOL_HOLDS_MAX]; /* oldest first */
    uint32_t hold_count;
    uint64_t now_ns, arrivals;
    uint64_t steps; /* entries visited to add, refresh and make room; tests bound it */
    struct mempool_arrivals arrival;
    struct node_mempool_stats stats;
};

/* Rule 8 of mempool.h: how many of a sender's transactions may wait at the very most. */
static inline uint32_t mempool_loose(const struct node_mempool *m)
{
    return m->options.per_account + NODE_MEMPOOL_SLACK;
}

static inline bool mempool_below_price(const struct node_mempool *m, const struct exec_u256 *cap)
{
    return exec_u256_cmp(cap, &m->price_min) < 0;
}

/* Tells whether these fees fall short of the base fee and the least tip. */
static inline bool mempool_underpays(const struct node_mempool *m, const struct exec_u256 *fee_cap,
                                     const struct exec_u256 *tip_cap)
{
    return mempool_below_price(m, fee_cap) || exec_u256_u64_or_max(tip_cap) < m->tip_min;
}

/* ---- account.c */

struct mempool_account *node_mempool_account_find(const struct node_mempool *m,
                                                  const struct td_addr *addr);
/* Ask the port; NULL without memory. */
struct mempool_account *node_mempool_account_new(struct node_mempool *m, const struct td_addr *addr,
                                                 uint64_t nonce, const struct exec_u256 *balance);
/* Index from start of the first nonce >= `nonce`. */
uint32_t node_mempool_account_position(const struct mempool_account *a, uint64_t nonce);
/* How many of its transactions come after the first missing nonce. */
uint32_t node_mempool_account_gapped(const struct mempool_account *a);
bool node_mempool_account_reserve(struct mempool_account *a);
/* Make room first.  The account becomes dirty. */
void node_mempool_account_insert(struct node_mempool *m, struct mempool_account *a,
                                 struct mempool_entry *e);
/* Evict the highest nonces, up to a held one, until at most `most` are behind a gap. */
void node_mempool_account_trim(struct node_mempool *m, struct mempool_account *a, uint32_t most);
void node_mempool_dirty(struct node_mempool *m, struct mempool_account *a);
/* Bring every dirty account in order; `ask`: about nonces and balances first; `drop`: what the
 * balance does not cover leaves. */
void node_mempool_flush(struct node_mempool *m, bool ask, bool drop);
/* Whether a replacement for `old`, which is affordable and would be `stalled` or not, can change
 * the state of none but the account's last mempool_loose transactions, which `old` is not among. */
bool node_mempool_account_can_swap(const struct node_mempool *m, const struct mempool_entry *old,
                                   bool stalled);
/* After that replacement `e` is inserted: leaves only those last ones dirty. */
void node_mempool_account_swapped(struct node_mempool *m, struct mempool_entry *e, bool stalled);
/* Out of every structure, and freed; the account becomes dirty. */
void node_mempool_drop(struct node_mempool *m, struct mempool_entry *e);

/* ---- order.c: the heap and the list that room is made from */

uint64_t node_mempool_saturate(const struct exec_u256 *v);
/* min(tip cap, fee cap - base fee); false: the fee cap is below the base fee. */
bool node_mempool_tip(const struct mempool_entry *e, const struct exec_u256 *base_fee,
                      struct exec_u256 *tip);
/* Sets `pays`. */
void node_mempool_price(const struct node_mempool *m, struct mempool_entry *e);
/* Put the entry where it belongs by `executable` and `holds`. */
void node_mempool_place(struct node_mempool *m, struct mempool_entry *e);
void node_mempool_unplace(struct node_mempool *m, struct mempool_entry *e);

struct mempool_newcomer {
    struct mempool_entry *entry; /* not in the pool yet: pays, nonce, raw_len */
    const struct td_addr *sender;
    const struct mempool_entry *replaced; /* leaves anyway; NULL: none */
    bool runs;                            /* executable, and not stalled */
};
/* Evict what rule 1 of mempool.h allows until the newcomer fits; false: it cannot, and nothing
 * changed.  Accounts become dirty. */
bool node_mempool_make_room(struct node_mempool *m, const struct mempool_newcomer *n);

/* ---- arrival.c */

/* Whether `stamp`, which is 0 or was reserved, belongs to a reservation that is still open. */
bool node_mempool_is_reserved(const struct node_mempool *m, uint64_t stamp);
/* The first stamp of the oldest open reservation; UINT64_MAX: there is none. */
uint64_t node_mempool_barrier(const struct node_mempool *m, uint64_t now_ns);
/* Whether these fees make a transaction executable.  By tip, all do. */
bool node_mempool_covers(const struct node_mempool *m, const struct exec_u256 *fee_cap,
                         const struct exec_u256 *tip_cap);
/* An entry with this fee cap is in the pool. */
void node_mempool_note_cap(struct node_mempool *m, const struct exec_u256 *fee_cap);
/* Rule 3 of arrival.h for an entry of the run, before it is marked executable.  `before`: its
 * predecessor or NULL; `behind_newcomer`: it, or an entry before it, is being added. */
void node_mempool_restamp(struct node_mempool *m, struct mempool_entry *e,
                          const struct mempool_entry *before, bool behind_newcomer);

/* ---- hold.c */

/* Holds waiting for this hash, which now count on the entry. */
uint32_t node_mempool_mark_take(struct node_mempool *m, const struct td_hash *hash);
void node_mempool_holds_free(struct node_mempool *m);
