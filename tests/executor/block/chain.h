/* A ledger (chain/state/ledger.h) with keys, fees and a clock for tests.
 *
 * 1. Blocks are final as soon as they are made; headers are consensus' own encoding.
 * 2. Whatever goes wrong in here fails the test that uses it. */
#pragma once

#include "chain/state/ledger.h"

#define CHAIN_KEYS 8u

struct chain {
    struct node_ledger l;
    struct td_secp_key key[CHAIN_KEYS];
    struct td_addr addr[CHAIN_KEYS];
    uint64_t inbox_ready;  /* depositCount of the next header */
    const uint64_t *epoch; /* of the next header, instead of its height / 64 */
    uint32_t version;      /* of the next header; 0: the cursor's */
    bool every_epoch;      /* each header begins an epoch and announces the next set */
    bool every_set;        /* each header states another next set, in whatever epoch */
    bool era_start;        /* the next header has that flag */
    uint8_t hint_salt;     /* versioned hashes are made up from the chunk and this */
    bool running;          /* blocks are collected into a run */
    /* Or NULL.  chain_block calls it first, when the payload is complete. */
    void (*before_block)(struct chain *c);
};

struct chain *chain_new(void);
/* Of protocol version 2, with a new chain's prices and targets. */
struct chain *chain_new_v2(void);
/* The same, but of this version from its genesis on, without what a raising block writes. */
struct chain *chain_new_at(uint32_t version);
void chain_free(struct chain *c);

/* Before the first block. */
void chain_put(struct chain *c, const struct td_addr *addr, uint64_t ether, struct td_bytes code);
void chain_put_slot(struct chain *c, const struct td_addr *addr, uint64_t slot, uint64_t value);
void chain_genesis(struct chain *c);
/* The same, however unfit for a chain that wants to live. */
void chain_genesis_any(struct chain *c);

/* After genesis: spread its leaves over a tree of `leaf_count`, in which each lies alone.  What
 * blocks do to that tree is forgotten: the chain is good for one block, or for blocks that write no
 * leaf that a later one reads.  One chain at a time. */
void chain_scatter(struct chain *c, uint32_t leaf_count);
/* Instead of that, the off-chain tree, after a batch that has read it. */
void chain_scatter_off(struct chain *c, uint32_t leaf_count);

/* ---- payload of the next block; bytes live as long as the chain */

/* Fills nonce-independent defaults (type 2, fees, gas 1,000,000), signs with key `from`. */
struct exec_tx chain_tx(struct chain *c, uint32_t from, uint64_t nonce);
void chain_sign(struct chain *c, struct exec_tx *tx, uint32_t from);
void chain_sign_authorization(struct chain *c, struct exec_authorization *a, uint32_t from);
void chain_add(struct chain *c, const struct exec_tx *signed_tx);
void chain_add_bytes(struct chain *c, struct td_bytes bytes);
void chain_add_inbox(struct chain *c, const struct exec_inbox_op *op);
struct td_bytes chain_tx_bytes(struct chain *c, const struct exec_tx *signed_tx);
uint64_t chain_nonce(struct chain *c, uint32_t key);

/* Make, execute and keep the block; the payload is empty again.  `end_batch` is the header's; the
 * last of an epoch's 64 heights ends a batch in any case. */
void chain_block(struct chain *c, bool end_batch);
/* The same, but an error is returned, and then the chain is of no further use. */
enum td_error chain_try(struct chain *c, bool end_batch);
/* The same two for the escape block that takes `op`. */
void chain_escape(struct chain *c, const struct exec_round *round, const struct exec_inbox_op *op);
enum td_error chain_try_escape(struct chain *c, const struct exec_round *round,
                               const struct exec_inbox_op *op);

/* ---- runs */

/* From here on blocks are collected into a run. */
void chain_run_begin(struct chain *c);
/* The run's input words so far; *count of them. */
const uint32_t *chain_run_words(struct chain *c, size_t *count);
/* The same words after exec_run_rewrite; the caller frees them. */
uint32_t *chain_run_rewritten(struct chain *c, size_t *count, bool always_batch);
/* Does the same for any words, or returns NULL if they are no run. */
uint32_t *chain_rewrite(const uint32_t *words, size_t *count, bool always_batch);
/* What the run must state. */
struct exec_statement chain_run_statement(struct chain *c);

const struct exec_account *chain_account(const struct chain *c, const struct td_addr *addr);
struct exec_u256 chain_slot(const struct chain *c, const struct td_addr *addr, uint64_t slot);
