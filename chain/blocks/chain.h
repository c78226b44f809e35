/* The chain as this node keeps it: execution over the state in the chain database
 * (chain/state/state.h).
 *
 *     exec thread:    execute(header, payload) ─▶ result ─▶ changes ──┐
 *     writer thread:                                     put(changes) └▶ store_chain (one commit)
 *     any thread:     read_lock ─ account, slot, code, proof ─ unlock;  views through a
 *                     store_chain_reader of its own
 *
 * 1. Blocks are executed in order of height, once each; what `execute` returned is in memory at
 *    once and durable when its changes are put and committed.  After a crash the database says how
 *    far it got and the node executes again from there: same blocks, same results.
 * 2. The state is under a writer-preferring lock: taken for writing only while a block's changes
 *    are taken over, never while it runs.
 * 3. `head` for users is the newest block whose changes are committed (published by the shell), so
 *    that whatever a user was told is on disk. */
#pragma once

#include "chain/genesis/genesis.h"
#include "chain/state/ledger.h"
#include "chain/state/state.h"
#include "storage/chain.h"

/* Items (store_chain_put_item) and kinds (store_chain_put_cert) of the chain database.  Numbers are
 * on disk: never reuse one.  Items 32 and 33 are the state's (chain/state/page.h). */
enum node_item {
    NODE_ITEM_CURSOR = 0,      /* exec cursor and open batch after the last executed block */
    NODE_ITEM_FINAL_PROOF = 1, /* newest BFT_FX_FINAL_PROOF */
    NODE_ITEM_EPOCH = 2,       /* set, seed, exclusions, genesis certificate of the epoch */
    NODE_ITEM_PREV_SET = 3,
    NODE_ITEM_RECORD_SEQUENCE = 4,
    NODE_ITEM_CLOSED = 5,        /* the batch that ended last (chain/batch/closed.h) */
    NODE_ITEM_ERA = 16,          /* era_mark.h */
    NODE_ITEM_RESUME_EPOCH = 20, /* u64: envelopes are refused before it  [P-20.7] */
    /* While the state is ahead of the cursor: l1/rebuild/position.c. */
    NODE_ITEM_REBUILD = 24,
    /* While the database lacks the off-chain tree of its cursor: how far that is rebuilt, in the
     * same form, or one byte for not at all. */
    NODE_ITEM_OFF_REBUILD = 25,
    NODE_ITEM_LOOKUP = 26,      /* lookup_mark.h */
    NODE_ITEM_FIRST_BATCH = 27, /* messages.h */
};
/* Values are whole messages of consensus/message.h, the kind's byte first. */
enum node_cert {
    NODE_CERT_ATTEST = 0,   /* by height */
    NODE_CERT_BATCH = 1,    /* by last height */
    NODE_CERT_PROOF = 2,    /* bft_proof, by height of the block it proves */
    NODE_CERT_EVIDENCE = 3, /* by running number */
    /* These are no messages. */
    NODE_CERT_SET = 4,      /* members of an epoch that differ from those before, by epoch */
    NODE_CERT_MESSAGES = 5, /* of a pruned block (messages.h), by height */
    NODE_CERT_UPGRADE = 6,  /* u64 ms: time of a version's first block, once pruned; by version */
    NODE_CERT_BLOCK_HASH = 16, /* recent.h */
    NODE_CERT_OPEN_CHUNK = 17,
    NODE_CERT_OPEN_PACK = 18, /* pack.h */
    NODE_CERT_OPEN_OFF_CHUNK = 19,
    NODE_CERT_CALLEES = 24, /* chain/state/callees.h */
    NODE_CERT_LEADERS = 25, /* turns.h */
    NODE_CERT_MISSED = 26,
};

struct node_chain;

struct node_chain_options {
    const struct node_genesis *genesis; /* borrowed */
    size_t cache_bytes;                 /* of the state; 0: NODE_STATE_CACHE_BYTES */
    bool keep_history;                  /* an archive node: state history from now on */
    bool drop_history;                  /* without keep_history: remove what there is, not refuse */
    bool keep_callees; /* a row NODE_CERT_CALLEES with each block that has receipts */
    /* Or NULL.  Called now and then while a state of version 1 is converted, last with all. */
    void (*progress)(void *ctx, uint64_t done, uint64_t all);
    void *progress_ctx;
    uint32_t mempool_txs; /* the most that wait for a block: their keys are remembered */
    struct td_pool *pool; /* borrowed; helps the executing thread, and no other; NULL: none */
    bool paranoid;        /* execute twice, the second time in the guest emulator */
    const char *guest;    /* path of its image; needed with paranoid only */
    const char *archive;  /* folder for L1 and provers (chain/batch/archive.h), or NULL; borrowed */
    bool archive_runs;    /* provers, too */
    bool archive_packs;   /* small blocks share files (pack.h) */
    struct node_disk_waiter disk;
};

/* Open the state in the database; through `writer`, first build genesis' or convert one of version
 * 1.  TD_E_CORRUPT when the tree's root is not the stored cursor's; TD_E_RANGE: the database has a
 * state history that the options would neither keep nor drop; and as the stores.  After an error
 * the writer can only be closed. */
TD_MUST_CHECK enum td_error node_chain_open(struct node_chain **out,
                                            const struct node_chain_options *options,
                                            struct store_chain *writer,
                                            struct store_chain_reader *reader,
                                            struct store_error *error);
void node_chain_close(struct node_chain *c);

/* What node_chain_open would say, by the same code; nothing is written.
 * TD_E_CANCELLED: no fault up to where a state would be built or converted.  With `in_use`,
 * when another process writes the database, the state is left out. */
TD_MUST_CHECK enum td_error node_chain_check(const struct node_chain_options *options,
                                             struct store_chain_reader *reader, bool in_use,
                                             struct store_error *error);

/* Whether all leaves in the database hash to its cursor's root (node_state_verify).  A database
 * without a state, or with one of version 1, passes: opening checks that. */
TD_MUST_CHECK enum td_error node_chain_verify(struct store_chain_reader *r,
                                              struct store_error *error);

/* Without the off-chain tree, reads of its slots fail with TD_E_UNSUPPORTED, and so does a block
 * that would run with the storage open.  Neither needs a lock. */
bool node_chain_has_off_tree(const struct node_chain *c);
bool node_chain_lacks_off_tree(struct store_chain_reader *r);
#define NODE_NO_OFF_TREE                                                                           \
    "this node lacks the off-chain storage: add it with `tandem rebuild --from-l1 --da.members "   \
    "URL`, or load a snapshot"

/* For exec_tx_recover_by where transactions come in, any thread: what it finds is remembered for a
 * while, and a block with the same transaction does not recover it again (60 of 75 µs of a
 * transfer). */
struct exec_recoverer node_chain_recoverer(struct node_chain *c);
/* Recover the senders of decoded transactions together, which costs less, so that the recoverer
 * finds them remembered.  Any thread. */
#define NODE_RECOVER_AHEAD_MAX 64u
void node_chain_recover_ahead(struct node_chain *c, const struct exec_tx *const *txs,
                              uint32_t count);

/* ---- execution (one thread) */

/* A payload as it travels and is stored: per entry u32 bytes and the bytes  [P-2.3].  Checks
 * framing and bounds; fills entries[TD_TXS_PER_BLOCK_MAX] with views.  TD_E_MALFORMED, TD_E_LIMIT.
 */
TD_MUST_CHECK enum td_error node_payload_decode(struct td_bytes payload, struct td_bytes *entries,
                                                uint32_t *count);
size_t node_payload_bytes(const struct td_bytes *entries, uint32_t count);
void node_payload_encode(uint8_t *out, const struct td_bytes *entries, uint32_t count);

/* Everything a block's execution yields, copied out of the ledger: malloc'ed, owned by the caller,
 * goes from the exec thread to the writer and the loop. */
struct node_changes;
struct node_executed {
    uint64_t height;
    struct bft_executed core; /* for BFT_EV_EXECUTED */
    struct td_hash execution_hash;
    uint32_t version, tx_count, skipped;
    uint64_t gas_used, native_used;
    uint64_t gas_limits;     /* sum over the entries with receipt */
    uint64_t native_charged; /* native_used without skipped entries: what the base fee sees */
    uint64_t time_uncharged; /* what else the entries that ran took of the threshold */
    uint64_t pubdata_bytes;  /* as they are charged */
    uint64_t took_ns;
    size_t state_bytes;   /* of `changes`, which the cache holds as well until they are written */
    uint64_t batch_first; /* first block of the batch that this one ends; 0: it ends none */
    bool pack_full;       /* node_chain_write_pack has work to do */
    struct exec_u256 base_fee_next;
    uint32_t hash_count, changed_count; /* for the mempool */
    const struct td_hash *hashes;       /* keccak of the entries that are done with: executed, or
                                           skipped for good */
    const struct td_addr *changed;      /* accounts whose nonce, balance or code it changed */
    struct node_changes *changes;
};

/* Run final block `header` (its hash must be of height executed + 1 and follow the cursor; else
 * TD_E_CORRUPT) with its payload.  Fills *out.  TD_E_CORRUPT also when the payload does not fit the
 * header; hashes: keccak of its entries, known to give the header's root, or NULL: that is checked
 * here.  TD_E_LIMIT: the tree has 2^32 - 1 leaves; with paranoid, TD_E_CORRUPT when
 * the guest comes to something else.  After an error the chain is as it was, *out is
 * zero, and node_chain_why says why. */
TD_MUST_CHECK enum td_error
node_chain_execute(struct node_chain *c, const struct bft_header *header, struct td_bytes payload,
                   const struct td_hash *hashes, struct node_executed *out);
/* Between blocks: write the archive's pack if it is full, so that the next block need not. TD_E_IO.
 */
TD_MUST_CHECK enum td_error node_chain_write_pack(struct node_chain *c);
/* The same for the escape block that takes `entry`, the next of the inbox in its payload form;
 * fills *header.  The round's batch has ended when out->batch_first is not 0.  Also the errors of
 * exec_escape_header. */
TD_MUST_CHECK enum td_error node_chain_escape(struct node_chain *c, const struct exec_round *round,
                                              struct td_bytes entry, struct bft_header *header,
                                              struct node_executed *out);
void node_executed_free(struct node_executed *e);

/* What the last node_chain_execute failed for, and what to do; for people. */
const char *node_chain_why(const struct node_chain *c);

/* Write the changes between the writer's begin and commit (put_executed, txs, logs, state, cursor).
 */
void node_changes_put(const struct node_changes *changes, struct store_chain *writer);

/* Would a voter accept this payload under this header: sizes, counts, payload root, entries that
 * are well formed enough, exec_payload_valid for the header's version.  Any thread; no state is
 * looked at.  Entry hashes are filled into hashes[TD_TXS_PER_BLOCK_MAX] when not NULL. */
bool node_chain_payload_valid(const struct node_genesis *g, const struct bft_header *header,
                              struct td_bytes payload, struct td_hash *hashes);

/* The same of a payload whose entries are known to give the header's root. */
bool node_chain_payload_fits(const struct node_genesis *g, const struct bft_header *header,
                             struct td_bytes payload);

/* ---- state as of the newest executed block: between lock and unlock, any thread */

void node_chain_lock(struct node_chain *c);
void node_chain_unlock(struct node_chain *c);
const struct exec_cursor *node_chain_cursor(const struct node_chain *c);
/* TD_E_CORRUPT, TD_E_IO, TD_E_NOMEM; they count in node_state_stats.errors. */
enum td_error node_chain_account(struct node_chain *c, const struct td_addr *addr,
                                 struct exec_account *out);
/* These two need no lock.  A code is copied into the arena; none is ever forgotten. */
TD_MUST_CHECK enum td_error node_chain_code(const struct node_chain *c, const struct td_hash *hash,
                                            struct td_arena *arena, struct td_bytes *out);
void node_chain_state_stats(const struct node_chain *c, struct node_state_stats *out);

/* ---- state after earlier blocks: between lock and unlock, any thread
 *
 * What each block changed is remembered as it was before, in memory:
 *
 *     now ──▶ before block h ──▶ before block g < h ──▶ ..      per account and slot
 *
 * so the state after block n is what stood before the oldest change behind n.  Reaches back to the
 * block the chain was opened at, or to what was saved then; by as many blocks as an hour has at one
 * a second (go-ethereum
 * keeps 128, which are 25 minutes there), and fewer where their changes take more bytes: 6,000
 * accounts of a full block's transfers are 0.8 MiB, so 150 full blocks are always there.  An
 * archive node reads older states from the history in its database. */
#define NODE_PAST_BLOCKS 3600u
#define NODE_PAST_BYTES ((size_t)128 << 20)

/* The oldest block after which the state is known. */
uint64_t node_chain_oldest(const struct node_chain *c);
bool node_chain_is_archive(const struct node_chain *c); /* needs no lock */
/* The oldest one for proofs: the newest executed block, except on an archive node. */
uint64_t node_chain_oldest_proof(const struct node_chain *c);
/* Where the chain stood after block `number`: what the next one is executed from. */
struct node_chain_point {
    struct exec_cursor cursor;
    struct exec_batch batch;
};
/* All three: TD_E_NOTFOUND below node_chain_oldest or above the newest executed block.
 * TD_E_CORRUPT, TD_E_IO, TD_E_NOMEM.  Cost: a step for each later change that is in memory. */
TD_MUST_CHECK enum td_error node_chain_point_at(const struct node_chain *c, uint64_t number,
                                                struct node_chain_point *out);
TD_MUST_CHECK enum td_error node_chain_account_at(const struct node_chain *c, uint64_t number,
                                                  const struct td_addr *addr,
                                                  struct exec_account *out);
TD_MUST_CHECK enum td_error node_chain_slot_at(const struct node_chain *c, uint64_t number,
                                               const struct td_addr *addr,
                                               const struct exec_u256 *slot, struct exec_u256 *out);

/* The leaf of an account's or slot's key, or of its predecessor, with its Merkle proof; `off`: in
 * the off-chain tree.  Errors as above, with node_chain_oldest_proof. */
TD_MUST_CHECK enum td_error node_chain_proof_at(const struct node_chain *c, uint64_t number,
                                                bool off, const struct td_p2_digest *key,
                                                struct exec_tree_place *place,
                                                struct td_p2_digest siblings[EXEC_TREE_DEPTH]);

#define NODE_PAST_JOURNAL_SUFFIX ".window" /* after the database's path */
/* Loads the state of earlier blocks from the journal at `path`, and from then on appends each
 * executed block to it, so that the window outlives a crash (past_journal.c).  It does nothing on
 * an archive of all blocks.  Call it before anything is executed.  Nothing else needs the journal:
 * what cannot be read or written only shortens the window. */
void node_chain_keep_past(struct node_chain *c, const char *path);
/* Removes the journal at `path`, of a chain that is not open. */
void node_chain_remove_past(const char *path);
/* Takes and removes the file in which releases up to 0.3 saved the window (past_file.c).  Call it
 * before node_chain_keep_past.  TD_E_NOTFOUND; TD_E_CORRUPT: damaged, or not of this state;
 * TD_E_NOMEM. */
TD_MUST_CHECK enum td_error node_chain_load_past(struct node_chain *c, const char *path);

/* Newest executed height at open and from then on (atomic; any thread). */
uint64_t node_chain_executed(const struct node_chain *c);

/* ---- stored blocks, decoded: any thread, with its own reader and arena */

struct node_log {
    struct td_addr addr;
    uint32_t topic_count;
    struct td_hash topic[4];
    struct td_bytes data;
};

struct node_receipt {
    uint32_t payload_index; /* entry of the payload */
    uint32_t tx_index;      /* number among those with receipt: what eth_ calls transactionIndex */
    struct td_hash hash;
    uint8_t type;
    bool success;
    bool unminted;   /* as exec_receipt has it; not kept before version 4 */
    uint32_t status; /* enum exec_status */
    uint64_t gas_used, cumulative_gas, native_used, pubdata_bytes;
    struct exec_u256 rebate;        /* wei a gas that the sender got back */
    struct td_addr sender, created; /* created zero: none */
    uint32_t first_log;             /* index of its first log in the block */
    uint32_t log_count;
    const struct node_log *logs;
};

/* A block's execution hash, and the fields of its Ethereum header that follow from nothing else
 * that is stored (executor/ethereum.h).  The roots are zero where the block has no such header. */
struct node_execution {
    struct td_hash hash, parent_hash, state_root, transactions_root;
};

struct node_block {
    struct bft_header header;
    struct td_hash hash;             /* the consensus hash */
    struct node_execution execution; /* once executed; a bare block knows at most its own hash */
    struct bft_chain_state state;
    bool executed;
    bool bare; /* executed by others: this node began with the state after it or a later one, and
                  has neither payload nor receipts, fees or counts */
    bool stand_in; /* rebuilt from L1: the header has height, epoch, version, time and deposits,
                      and names `hash` as its parent, which no real one can */
    struct bft_executed exec;
    uint64_t gas_used, native_used;
    struct exec_u256 base_fee; /* its own */
    uint32_t payload_count;
    const struct td_bytes *payload; /* entries; with `payload` asked */
    uint32_t receipt_count;         /* with `receipts` asked */
    const struct node_receipt *receipts;
};

/* Tells whether an executed block's execution hash is that of an Ethereum header. */
static inline bool node_block_has_eth_header(const struct node_block *b)
{
    return !td_hash_eq(&b->execution.hash, &b->hash);
}

/* TD_E_NOTFOUND (also for parts that are pruned, or came to be before this node's state),
 * TD_E_CORRUPT, TD_E_NOSPACE, TD_E_IO.  Height 0 is genesis. */
TD_MUST_CHECK enum td_error node_block_load(const struct node_genesis *g,
                                            struct store_chain_reader *r, uint64_t height,
                                            bool payload, bool receipts, struct td_arena *arena,
                                            struct node_block *out);
/* Log index key of an address or topic (exec_bloom's input): first 8 bytes of its keccak. */
uint64_t node_log_key(struct td_bytes name);

/* In the transaction that stores a block of `version`. */
static inline void node_chain_note_version(struct store_chain *writer, uint32_t version)
{
    if (td_protocol_has_execution_hash(version))
        store_chain_mark_aliases(writer);
    else if (version >= 3u)
        store_chain_mark_raised(writer);
}
