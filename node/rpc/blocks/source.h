/* Where the methods read state and blocks: the node's chain and its database, or the source that
 * the backend names instead.  Only `tandem dev` has a source (testnet/dev/dev.h).
 *
 * 1. With a source there are no threads.  The loop does the workers' jobs, and runs the calls of a
 *    batch one after the other, so the source may change its chain in any call.
 * 2. Errors are those of chain/blocks/chain.h and storage/chain.h. */
#pragma once

#include "node/rpc/rpc_internal.h"

struct node_lookup_hit;   /* node/index/lookup.h */
struct node_rpc_criteria; /* logs.h */
struct node_rpc_watcher;  /* replay.h */

/* `self` is the backend's.  Views are valid during the call of a method. */
struct node_rpc_source {
    /* Tables of further methods, up to a NULL.  They replace the node's of the same name. */
    const struct node_rpc_method *const *tables;
    /* Answers a call, most often by node_rpc_call_whole. */
    void (*serve)(void *self, struct node_rpc_call *c, struct node_rpc_worker *w);
    enum td_error (*account)(void *self, uint64_t number, const struct td_addr *addr,
                             struct exec_account *out);
    enum td_error (*slot)(void *self, uint64_t number, const struct td_addr *addr,
                          const struct exec_u256 *slot, struct exec_u256 *out);
    enum td_error (*code)(void *self, const struct td_hash *hash, struct td_bytes *out);
    enum td_error (*cursor)(void *self, uint64_t number, struct exec_cursor *out);
    /* Loads a block with its payload and receipts. */
    enum td_error (*block)(void *self, uint64_t height, struct td_arena *arena,
                           struct node_block *out);
    enum td_error (*block_height)(void *self, const struct td_hash *hash, uint64_t *height);
    enum td_error (*tx)(void *self, const struct td_hash *hash, uint64_t *height, uint32_t *place);
    /* Gives the first block from `height` on that has transactions, or UINT64_MAX. */
    uint64_t (*next_filled)(void *self, uint64_t height);
    /* Adds to c->out the logs in [from, to] of the blocks that next_filled does not know. */
    void (*older_logs)(void *self, struct node_rpc_call *c, const struct node_rpc_criteria *k,
                       uint64_t from, uint64_t to);
    /* Sets coinbase, gas limit and PREVRANDAO as block env->number has them. */
    void (*amend)(void *self, struct exec_block_env *env);
    /* Runs the block again for the watcher, and fills *result. */
    enum td_error (*replay)(void *self, const struct node_block *block,
                            const struct node_rpc_watcher *watcher, struct exec_result *result);
    /* Explains its last TD_E_IO to people. */
    const char *(*why)(void *self);
};

/* ---- state: any thread.  Each takes the chain's lock for itself. */

/* Gives the cursor after the newest executed block. */
struct exec_cursor node_rpc_cursor(const struct node_rpc_backend *b);
/* Gives that block's number. */
uint64_t node_rpc_executed(const struct node_rpc_backend *b);
/* Gives the oldest block after which the state is known. */
uint64_t node_rpc_oldest(const struct node_rpc_backend *b);
/* Tells whether the off-chain storage can be read. */
bool node_rpc_has_off_tree(const struct node_rpc_backend *b);
/* Reads where the chain stood after block `number`.  A source has no batches. */
TD_MUST_CHECK enum td_error node_rpc_point_at(const struct node_rpc_backend *b, uint64_t number,
                                              struct node_chain_point *out);
/* Reads an account after the newest executed block. */
TD_MUST_CHECK enum td_error node_rpc_account(const struct node_rpc_backend *b,
                                             const struct td_addr *addr, struct exec_account *out);
/* Reads an account after block `number`. */
TD_MUST_CHECK enum td_error node_rpc_account_at(const struct node_rpc_backend *b, uint64_t number,
                                                const struct td_addr *addr,
                                                struct exec_account *out);
/* Reads a slot after block `number`. */
TD_MUST_CHECK enum td_error node_rpc_slot_at(const struct node_rpc_backend *b, uint64_t number,
                                             const struct td_addr *addr,
                                             const struct exec_u256 *slot, struct exec_u256 *out);
/* Reads a code, which may be copied into the arena. */
TD_MUST_CHECK enum td_error node_rpc_code(const struct node_rpc_backend *b,
                                          const struct td_hash *hash, struct td_arena *arena,
                                          struct td_bytes *out);
/* Gives the recoverer for transactions that come in; it borrows *b. */
struct exec_recoverer node_rpc_recoverer(const struct node_rpc_backend *b);
/* Lets a source correct *env, which the chain's constants have filled. */
void node_rpc_amend(const struct node_rpc_backend *b, struct exec_block_env *env);
/* Gives coinbase, gas limit and PREVRANDAO of the block with this number and parent. */
struct exec_block_env node_rpc_block_setting(const struct node_rpc_backend *b, uint64_t number,
                                             const struct td_hash *parent);

/* ---- blocks: through a worker's connection, into its arena */

/* As node_block_load. */
TD_MUST_CHECK enum td_error node_rpc_block_load(struct node_rpc_worker *w, uint64_t height,
                                                bool payload, bool receipts,
                                                struct node_block *out);
/* As store_chain_block_height. */
TD_MUST_CHECK enum td_error node_rpc_block_height(struct node_rpc_worker *w,
                                                  const struct td_hash *hash, uint64_t *height);
/* As node_lookup_tx, with the worker's arena. */
TD_MUST_CHECK enum td_error node_rpc_tx_place(struct node_rpc_worker *w, const struct td_hash *hash,
                                              struct node_lookup_hit *out);
