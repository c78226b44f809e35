/* The blocks and all states of `tandem dev`, in memory.
 *
 *     a read after block n:  `changes` up to n ─▶ `known` ─▶ the forked chain, or else nothing
 *
 * 1. records[0] is the genesis, or the block at which the chain was forked.
 * 2. What a test sets belongs to the state after the newest block.
 * 3. Errors: TD_E_NOMEM; TD_E_IO, which fork.why explains. */
#pragma once

#include "testnet/dev/fork.h"
#include "testnet/dev/store.h"

/* What tests may choose for a block, and a real chain fixes. */
struct dev_setting {
    struct td_addr coinbase;
    uint64_t gas_limit;
    bool has_randao; /* otherwise it follows from the parent's hash */
    struct exec_u256 randao;
};

/* Each Ethereum header names the hash of the one before, so a run's hashes cannot be skipped.  Only
 * so many of its last blocks get such a header; the others are served like escape blocks. */
#define DEV_RUN_HEADERS_MAX 65536u

/* A block, or a run of empty blocks that differ only in number, time and hashes. */
struct dev_record {
    struct node_block block;  /* the first; without `receipts` */
    struct exec_cursor after; /* it */
    struct dev_setting setting;
    uint64_t last;        /* number of the last block */
    uint64_t step_ms;     /* between the blocks of a run */
    uint64_t hashed_from; /* first of the run's later blocks that has an Ethereum header, or 0 */
    /* In `memory`, as is the payload. */
    const struct td_hash *run_hashes; /* the execution hashes from that block on */
    const struct td_hash *hashes;     /* of the transactions */
    struct td_bytes receipts;         /* as chain/blocks/record.h encodes them */
    void *memory;                     /* owned */
};

struct dev_chain {
    struct dev_record *records;
    uint32_t count, cap;
    struct dev_store changes; /* accounts and slots */
    struct dev_store known;   /* codes, and all that came from the forked chain */
    bool forked;
    struct dev_fork fork;
    /* Accounts of the forked chain that count as having `funds`; borrowed. */
    const struct td_addr *funded;
    uint32_t funded_count;
    struct exec_u256 funds;
};

/* The state after one block. */
struct dev_view {
    struct dev_chain *chain;
    uint64_t number;
};

/* Frees all, and leaves a zeroed chain. */
void dev_chain_reset(struct dev_chain *c);

/* ---- blocks */

/* Gives the number of the newest block. */
uint64_t dev_chain_head(const struct dev_chain *c);
/* Tells whether only the forked chain has the transactions of this block. */
bool dev_chain_is_forked(const struct dev_chain *c, uint64_t height);
/* Finds the record of a block; NULL before the first and after the newest. */
struct dev_record *dev_chain_record(const struct dev_chain *c, uint64_t height);
/* Gives the cursor after a block that has a record. */
struct exec_cursor dev_chain_cursor(const struct dev_chain *c, uint64_t height);
/* Loads a block, with its receipts unless `arena` is NULL.  Also TD_E_NOTFOUND, TD_E_NOSPACE. */
TD_MUST_CHECK enum td_error dev_chain_block(struct dev_chain *c, uint64_t height,
                                            struct td_arena *arena, struct node_block *out);
/* Finds a block by either hash.  Also TD_E_NOTFOUND. */
TD_MUST_CHECK enum td_error dev_chain_height(struct dev_chain *c, const struct td_hash *hash,
                                             uint64_t *height);
/* Finds a transaction among those that have a record. */
bool dev_chain_tx(const struct dev_chain *c, const struct td_hash *hash, uint64_t *height,
                  uint32_t *place);
/* Gives the first block from `height` on whose record has transactions, or UINT64_MAX. */
uint64_t dev_chain_next_filled(const struct dev_chain *c, uint64_t height);
/* Completes the first block of a record, whose consensus hash, parents and roots are set, and the
 * cursor after it: both get their hashes and commitments. */
void dev_record_seal(struct dev_record *r, const struct exec_bloom *bloom);
/* Makes the newest record, which is one empty block, a run with `more` blocks after that. */
TD_MUST_CHECK enum td_error dev_chain_repeat(struct dev_chain *c, uint64_t more, uint64_t step_ms);
/* Appends a record and takes its memory, also after an error. */
TD_MUST_CHECK enum td_error dev_chain_add(struct dev_chain *c, const struct dev_record *record);
/* Forgets the blocks above `height`, which has a record, and changes beyond the first `changes`. */
void dev_chain_cut(struct dev_chain *c, uint64_t height, uint32_t changes);

/* ---- state */

/* Gives a reader, which borrows *view.  Its codes stay valid until the chain is reset. */
struct exec_reader dev_view_reader(struct dev_view *view);
/* Reads a slot of EIP-2935's ring as block `number` sees it.  False: it is no block's. */
bool dev_chain_ring_slot(struct dev_chain *c, uint64_t number, const struct exec_u256 *slot,
                         struct exec_u256 *out, enum td_error *err);
/* Sets an account after the newest block; with its code, unless that is NULL. */
TD_MUST_CHECK enum td_error dev_chain_put_account(struct dev_chain *c, const struct td_addr *addr,
                                                  struct exec_account account,
                                                  const struct td_bytes *code);
/* Sets a slot after the newest block. */
TD_MUST_CHECK enum td_error dev_chain_put_slot(struct dev_chain *c, const struct td_addr *addr,
                                               const struct exec_u256 *slot,
                                               const struct exec_u256 *value);
/* Sets all that `state` has changed.  After an error some of it is set. */
TD_MUST_CHECK enum td_error dev_chain_put_state(struct dev_chain *c,
                                                const struct exec_state *state);
