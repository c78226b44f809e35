/* Transactions that wait for a block.
 *
 *     raw ─decode, recover (elsewhere)─▶ add ─▶ per sender: nonce n, n+1, n+2 | gap | n+5
 *                                                 └── executable ──┘     └ queued ┘
 *     take ─▶ payload for the next block            settle ◀─ block executed
 *
 * 1. Bounds: txs and bytes (options).  When full, room is made for an executable one by the newest
 *    queued ones, then by the newest stalled ones (rule 3), then by the executable ones that pay
 *    less than it, least first, newest among equals.  A queued or stalled one displaces only the
 *    newest queued ones that pay less, so that what cannot run never drives out what can.  What is
 *    "paid" here is the gas price at the current base fee, or the fee cap if that is lower.  A
 *    refused one displaces nobody, and nobody displaces its own predecessor: it is refused if more
 *    than per_account of its sender's would have to be passed over.
 * 2. A nonce is replaced by a transaction whose fee cap and tip cap are both at least 10 % higher
 *    (rounded up), as go-ethereum's pool has it.  It may leave per_account + NODE_MEMPOOL_SLACK of
 *    its successors without funds, and no more.
 * 3. take orders by effective tip at the given base fee, first come first served among equal tips,
 *    nonces of one sender in order.  One that pays less than the base fee and the least tip waits,
 *    and so do its successors: these are stalled, though they count as executable.  Where one came
 * back from a block and its successor is still held, the sender's later ones wait too: that
 * successor will be skipped, and so would they.
 * 4. What is in a block proposed and not yet executed is held: neither taken nor evicted nor
 *    replaced, and `pending` nonces count it.  Ordering runs up to 3 heights ahead of execution.
 * 5. One thread.  Accounts are asked of the caller's port, never cached beyond settle.
 * 6. Wei sums that overflow count as too much; nothing here asserts about transactions.
 * 7. With options.by_arrival, the rules of arrival.h replace 1 and 3 where they differ.
 * 8. A sender's consecutive nonces may take seven eighths of max_txs, up to a block's worth, since
 *    they will be paid for.  Of those behind a gap it may have per_account; the same holds for all
 *    of a sender with code (EIP-7702), whose balance any call can spend.  Those that may have
 *    overtaken others, and runs that wait for the base fee, get NODE_MEMPOOL_SLACK more.  At a
 *    sender's limit a lower nonce displaces its highest, so the limit never keeps a gap open.
 * 9. A queued or stalled newcomer is refused if it takes the bytes of its sender's queued and
 *    stalled ones beyond per_account transactions of the largest size.  For a sender with code all
 *    count, and only the account's own nonce is exempt. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "executor/tx.h"

/* What a transaction costs in memory besides its raw bytes, at most: its own record, an account of
 * its own, a pointer in it (doubled, as arrays grow by doubling) and what malloc adds to each of
 * the three.  mempool.c asserts it. */
#define NODE_MEMPOOL_TX_BYTES 608u

/* Two bundles of gossip, or one JSON-RPC batch: by so much a sender's transactions may overtake
 * each other on different paths.  It is small because a change may walk so many entries, and
 * what cannot run costs its sender nothing. */
#define NODE_MEMPOOL_SLACK 1024u
/* After this long the gap is no accident of delivery: peers have sent everything several times. */
#define NODE_MEMPOOL_SLACK_NS UINT64_C(30000000000)

struct node_mempool;

struct node_mempool_options {
    uint32_t max_txs, per_account;
    uint64_t max_bytes;
    uint64_t chain_id, block_gas;
    uint32_t payload_bytes; /* of a block, with 4 before each transaction; 0: no bound */
    uint32_t version;       /* protocol version whose caps apply; 0: 1 */
    uint64_t block_native;  /* version 1: units that a block has for its entries; 0: no bound */
    uint64_t tx_native_max, native_per_gas; /* as in struct exec_prices; used with block_native */
    struct exec_u256 base_fee_min;          /* fee caps below it are refused */
    uint64_t ttl_ns; /* queued (not executable) ones are dropped after this; 0: 3 h */
    bool by_arrival; /* order by arrival instead of by tip */
    void *accounts_self;
    /* At the newest executed block.  False: it cannot be read, and the outputs are untouched. */
    bool (*account)(void *self, const struct td_addr *addr, uint64_t *nonce,
                    struct exec_u256 *balance);
    /* Asked only about a sender that has per_account transactions here.  NULL: none has code. */
    bool (*has_code)(void *self, const struct td_addr *addr);
};

enum node_mempool_verdict {
    NODE_MEMPOOL_OK,     /* executable */
    NODE_MEMPOOL_QUEUED, /* held back by a nonce gap */
    NODE_MEMPOOL_KNOWN,  /* "already known" */
    NODE_MEMPOOL_NONCE_LOW,
    NODE_MEMPOOL_NONCE_FAR,   /* behind a gap, and beyond the longest run of rule 8 */
    NODE_MEMPOOL_UNDERPRICED, /* pool full, or below the base fee's minimum */
    NODE_MEMPOOL_REPLACE_UNDERPRICED,
    NODE_MEMPOOL_FUNDS, /* gas_limit * fee_cap + value of it and its predecessors > balance */
    NODE_MEMPOOL_GAS,   /* above the block's limit, in gas or in native units */
    NODE_MEMPOOL_ACCOUNT_LIMIT,
    NODE_MEMPOOL_HELD, /* its nonce is in a block under way */
    NODE_MEMPOOL_NOMEM,
    NODE_MEMPOOL_PAUSED,
    NODE_MEMPOOL_GAS_CAP,    /* version 2: gas limit above EXEC_TX_GAS_MAX */
    NODE_MEMPOOL_SIZE,       /* encoding or calldata above the version's cap, or the payload's */
    NODE_MEMPOOL_UNREADABLE, /* the sender's account cannot be read */
    NODE_MEMPOOL_FULL,       /* by arrival: no room, whatever it pays */
    NODE_MEMPOOL_COUNT
};
/* geth's texts, which wallets match on; static, never NULL. */
const char *node_mempool_text(enum node_mempool_verdict v);

/* Native units that a block spends on a transaction before it runs, whether it then does or not. */
uint64_t node_mempool_native_before(struct td_bytes raw, uint32_t auth_count);

/* NULL without memory. */
struct node_mempool *node_mempool_new(const struct node_mempool_options *options);
void node_mempool_free(struct node_mempool *m);

/* `tx` was decoded from `raw` and recovered, and exec_tx_check passed; both are copied (of tx only
 * what ordering needs).  base_fee_min refuses what could never be taken. */
enum node_mempool_verdict node_mempool_add(struct node_mempool *m, const struct exec_tx *tx,
                                           struct td_bytes raw, uint64_t now_ns);

/* Whether transactions added from now on may have overtaken their predecessors (rule 8): they come
 * from a peer, from a file, or beside other requests.  Initially false. */
void node_mempool_allow_slack(struct node_mempool *m, bool allowed);

/* A sender's account as another thread has read it, after block `height` or a later one. */
struct node_mempool_sender {
    uint64_t height, nonce;
    struct exec_u256 balance;
};
/* Lends the pool the account of the transaction that is added next, until a call with NULL.  It
 * then asks options.account only if that might tell it something new.  `executed`: the newest
 * executed block, which is not below any that was settled. */
void node_mempool_offer_sender(struct node_mempool *m, const struct node_mempool_sender *sender,
                               uint64_t executed);

/* The base fee of the next block.  Looks at all entries only if it passes somebody's fee cap. */
void node_mempool_set_base_fee(struct node_mempool *m, const struct exec_u256 *base_fee,
                               uint64_t now_ns);

/* Sets the tip, in wei a gas, below which transactions wait.  A change looks at all entries. */
void node_mempool_set_tip_min(struct node_mempool *m, uint64_t wei, uint64_t now_ns);

/* Counts one that the caller refused without offering it. */
void node_mempool_count_refused(struct node_mempool *m, enum node_mempool_verdict v);

/* The chain has raised its protocol version: its caps apply from now on, also to what waits.
 * Returns how many transactions were dropped for them; held ones are left to their block.
 * [P-17.1] */
uint32_t node_mempool_upgrade(struct node_mempool *m, uint32_t version);

/* Back-pressure: while paused every add is refused; what waits already is taken as ever. */
void node_mempool_pause(struct node_mempool *m, bool paused);
bool node_mempool_is_paused(const struct node_mempool *m);

/* One transaction as the pool has it; views until the next call that changes the pool. */
struct node_mempool_tx {
    struct td_hash hash;
    struct td_addr sender;
    uint64_t nonce, gas_limit, arrival; /* arrival: a counter */
    uint64_t intrinsic_gas; /* the least it can use: with the calldata floor of EIP-7623 */
    struct exec_u256 fee_cap, tip_cap, value;
    struct td_bytes raw;
    bool executable, held;
    uint64_t since_ns; /* when it came, or became queued; 0 from take, which does not look */
};
bool node_mempool_find(const struct node_mempool *m, const struct td_hash *hash,
                       struct node_mempool_tx *out);

/* Finds the sender's transaction with this nonce; false if the pool has none. */
bool node_mempool_find_nonce(const struct node_mempool *m, const struct td_addr *sender,
                             uint64_t nonce, struct node_mempool_tx *out);
/* Tells whether `tx` pays enough to replace a transaction with these fees (rule 2). */
bool node_mempool_outbids(const struct exec_tx *tx, const struct exec_u256 *fee_cap,
                          const struct exec_u256 *tip_cap);

/* Next nonce of an account counting what waits executable or is held (beyond a gap, too: who made
 * the block knows what fills it): eth_getTransactionCount "pending".  If the account cannot
 * be read, this is what the pool alone knows. */
uint64_t node_mempool_nonce(const struct node_mempool *m, const struct td_addr *addr);

/* How a block of version 2 is booked [P-17.2].  Ratios are fixed-point numbers. */
#define NODE_MEMPOOL_RATIO_ONE (UINT64_C(1) << 20)
#define NODE_MEMPOOL_RATIO_MAX (NODE_MEMPOOL_RATIO_ONE << 12)
struct node_mempool_booking {
    uint64_t used_per_limit; /* gas used by gas limit; at most NODE_MEMPOOL_RATIO_ONE */
    uint64_t units_per_gas;  /* at most NODE_MEMPOOL_RATIO_MAX */
};

/* amount * ratio, rounded down; amount < 2^50, ratio <= NODE_MEMPOOL_RATIO_MAX. */
static inline uint64_t node_mempool_scale(uint64_t amount, uint64_t ratio)
{
    return amount / NODE_MEMPOOL_RATIO_ONE * ratio +
           amount % NODE_MEMPOOL_RATIO_ONE * ratio / NODE_MEMPOOL_RATIO_ONE;
}

/* The gas booked for a transaction: from intrinsic_gas to gas_limit. */
static inline uint64_t node_mempool_booked_gas(const struct node_mempool_booking *b,
                                               uint64_t gas_limit, uint64_t intrinsic_gas)
{
    const uint64_t expected = node_mempool_scale(gas_limit, b->used_per_limit);
    const uint64_t least = intrinsic_gas < gas_limit ? intrinsic_gas : gas_limit;
    return expected > least ? expected : least;
}

struct node_mempool_want {
    struct exec_u256 base_fee;
    /* Not NULL: a transaction is taken if its whole gas limit fits behind the gas booked, and the
     * units booked are below `native`; `cost` is not used. */
    const struct node_mempool_booking *booking;
    uint64_t gas;    /* sum of gas limits */
    uint64_t native; /* sum of min(tx_native_max, gas_limit * native_per_gas) + per-byte cost; the
                        caller computes through `cost`; NULL: not bounded */
    uint64_t bytes;  /* sum of raw sizes and of the 4 bytes each that a payload puts in front */
    uint32_t count;
    uint64_t gas_budget; /* not 0: nothing more is taken once this much gas is booked */
    uint64_t now_ns;     /* by arrival: the time, for open reservations */
    void *cost_self;
    uint64_t (*cost)(void *self, uint64_t raw_bytes, uint64_t gas_limit);
    /* Unless NULL, asked before each is booked.  False: it and its sender's later ones stay. */
    void *admits_self;
    bool (*admits)(void *self, struct td_bytes raw);
};
/* Fill out[want->count] with the best set; returns how many.  Does not hold them. */
uint32_t node_mempool_take(const struct node_mempool *m, const struct node_mempool_want *want,
                           struct node_mempool_tx *out);

/* A block on the way names these; unknown hashes are remembered so that a later add of one is held
 * at once.  `block`: the block's hash; hold again is harmless. */
void node_mempool_hold(struct node_mempool *m, const struct td_hash *block,
                       const struct td_hash *hashes, uint32_t count);
/* The block will not become final. */
void node_mempool_release(struct node_mempool *m, const struct td_hash *block);
/* The block was executed: its transactions leave, and those of the accounts that it `changed` are
 * judged anew (nonce too low or no longer affordable: dropped; gap closed or paid for: executable).
 * Also releases it. */
void node_mempool_settle(struct node_mempool *m, const struct td_hash *block,
                         const struct td_hash *hashes, uint32_t count,
                         const struct td_addr *changed, uint32_t changed_count, uint64_t now_ns);

struct node_mempool_stats {
    uint32_t txs, executable, queued, held, senders;
    uint64_t bytes; /* raw bytes and NODE_MEMPOOL_TX_BYTES each: what max_bytes bounds */
    uint64_t added, replaced, evicted, expired;
    uint64_t refused[NODE_MEMPOOL_COUNT];
};
void node_mempool_stats(const struct node_mempool *m, struct node_mempool_stats *out);

/* For txpool_content: all transactions, sender by sender, nonces ascending; stops when `each`
 * returns false. */
void node_mempool_each(const struct node_mempool *m,
                       bool (*each)(void *ctx, const struct node_mempool_tx *tx), void *ctx);
/* Drop queued transactions past their time, and those that have outstayed the slack. */
void node_mempool_expire(struct node_mempool *m, uint64_t now_ns);
