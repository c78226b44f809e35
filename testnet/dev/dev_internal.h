/* What the parts of `tandem dev` share.  Errors are those of chain.h. */
#pragma once

#include "node/rpc/evm/replay.h"
#include "testnet/dev/chain.h"
#include "testnet/dev/numbers.h"
#include "testnet/network/predeploys.h"

#define DEV_ACCOUNTS_MAX 1000u
#define DEV_POOL_TXS TD_TXS_PER_BLOCK_MAX
#define DEV_NOW UINT64_MAX /* for a time that is not given */

/* A transaction whose sender is known, and need not have signed it. */
struct dev_tx {
    struct td_addr sender;
    struct td_bytes raw;
};

/* Copies of the pool's transactions, in one allocation that is the holder's to free. */
struct dev_txs {
    struct dev_tx *items;
    uint32_t count;
};

/* What decides the next block, beside the chain and the pool.  Times are in seconds. */
struct dev_plan {
    struct dev_setting setting;
    int64_t ahead;     /* of the system's clock */
    uint64_t pinned;   /* its time, or DEV_NOW */
    uint64_t interval; /* after its parent, or DEV_NOW */
    bool is_pin_tried; /* a send has been refused at `pinned`, where anvil makes a block */
};

struct dev_snapshot {
    uint64_t id, height;
    uint32_t changes;
    struct exec_u256 base_fee;
    struct dev_plan plan;
    uint64_t taken_s; /* by the system's clock */
    struct dev_txs pool;
};

/* Where a chain begins. */
struct dev_origin {
    const char *url; /* of the forked chain; NULL: a genesis */
    uint64_t height; /* of the fork, or DEV_FORK_LATEST */
};

struct dev {
    /* From the command line. */
    uint64_t chain_id;  /* 0: the forked chain's, or else the local network's */
    uint64_t timestamp; /* of the genesis, or DEV_NOW */
    uint32_t version;   /* of the protocol, unless the chain is forked */
    struct dev_origin origin;
    uint32_t account_count;
    struct td_secp_key keys[DEV_ACCOUNTS_MAX];
    struct td_addr accounts[DEV_ACCOUNTS_MAX];
    struct testnet_predeploys predeploys;

    struct td_secp *secp;
    struct event_base *base;
    struct node_rpc *rpc;
    struct node_rpc_call *call;    /* being served, or NULL */
    json_t *older_fees;            /* of fee_history.c, during that call */
    struct td_arena work;          /* the state of one block */
    struct td_arena frames;        /* of one transaction */
    struct node_mempool_tx *taken; /* [DEV_POOL_TXS] */
    bool quiet;

    struct node_genesis genesis; /* the constants, as node/rpc reads them */
    struct td_hash instance;     /* new with every reset */
    struct dev_chain chain;
    struct node_mempool *pool;
    struct dev_plan plan;
    struct dev_snapshot *snapshots; /* the oldest first */
    uint32_t snapshot_count;
    uint64_t snapshots_taken;

    bool automine;
    uint64_t mining_ms; /* between blocks; 0: no timer runs */
    struct event *timer;
    bool impersonates_all;
    struct td_addr *impersonated;
    uint32_t impersonated_count;
};

static inline struct dev *dev_of(const struct node_rpc_call *c)
{
    return c->rpc->backend.self;
}

/* ---- life.c */

/* Begins a new chain, and forgets the old one with its pool, snapshots and impersonations.  False:
 * `why` says why not, and nothing has changed. */
bool dev_restart(struct dev *d, const struct dev_origin *origin, char why[DEV_WHY_BYTES]);
/* Frees what dev_restart and the snapshots hold. */
void dev_stop(struct dev *d);
/* Takes a snapshot and gives its id. */
TD_MUST_CHECK enum td_error dev_snapshot(struct dev *d, uint64_t *id);
/* Goes back to a snapshot, which is forgotten with all later ones.  False: there is none. */
bool dev_revert(struct dev *d, uint64_t id);
/* Takes back the blocks above `height`, which has a record.  The pool stays. */
TD_MUST_CHECK enum td_error dev_rollback(struct dev *d, uint64_t height);
/* To be called when d->plan or the next base fee has changed. */
void dev_plan_changed(struct dev *d);

/* ---- miner.c */

/* Gives the system's time in seconds. */
uint64_t dev_system_time(void);
/* Gives the time of the newest block in seconds. */
uint64_t dev_head_time(const struct dev *d);
/* Gives the time that a block would get now. */
uint64_t dev_next_time(const struct dev *d);
/* Sets what `setting` decides in *env. */
void dev_setting_apply(const struct dev_setting *setting, struct exec_block_env *env);
/* Mines `count` blocks, the first at `time` and the others `step` seconds apart, none of them after
 * DEV_NUMBER_MAX.  Cost: that of the pool, of a few hundred empty blocks, and of hashing
 * DEV_RUN_HEADERS_MAX headers at most. */
TD_MUST_CHECK enum td_error dev_mine(struct dev *d, uint64_t count, uint64_t time, uint64_t step);
/* Mines as long as a transaction of the pool can run.  If `sent` (or NULL) leaves the pool without
 * a receipt, *verdict says why. */
TD_MUST_CHECK enum td_error dev_mine_pool(struct dev *d, const struct td_hash *sent,
                                          enum exec_tx_verdict *verdict);
/* Adds the next block if it has transactions, and tells nobody: the caller cuts it off again. */
TD_MUST_CHECK enum td_error dev_mine_tentatively(struct dev *d);
/* Runs a block again for the watcher. */
TD_MUST_CHECK enum td_error dev_replay(struct dev *d, const struct node_block *block,
                                       const struct node_rpc_watcher *watcher,
                                       struct exec_result *result);
/* Gives *tx the signature that stands for its sender's, which is impersonated. */
void dev_impersonate(struct exec_tx *tx);

/* ---- pool.c */

/* Makes an empty pool over d's chain; NULL without memory. */
struct node_mempool *dev_pool_new(struct dev *d);
/* Takes a transaction in for d->call, and mines it with automine.  It may answer the call. */
enum node_mempool_verdict dev_submit(void *dev, const struct exec_tx *tx, struct td_bytes raw);
/* Judges an account's transactions anew, after it has changed. */
void dev_pool_review(struct dev *d, const struct td_addr *addr);
/* Drops the transactions that match `hash` and `sender`; NULL matches all.  Returns how many. */
uint32_t dev_pool_drop(struct dev *d, const struct td_hash *hash, const struct td_addr *sender);
/* Copies the pool. */
TD_MUST_CHECK enum td_error dev_pool_save(const struct dev *d, struct dev_txs *out);
/* Replaces the pool by those of `saved` that the newest state admits. */
void dev_pool_restore(struct dev *d, const struct dev_txs *saved);

/* ---- backend.c, fee_history.c, serve.c */

/* Gives the backend, which borrows *d. */
struct node_rpc_backend dev_backend(struct dev *d);
/* As node_rpc_source's `serve`. */
void dev_serve(void *dev, struct node_rpc_call *c, struct node_rpc_worker *w);
/* Serves eth_feeHistory for a chain that is forked. */
void dev_serve_fee_history(struct dev *d, struct node_rpc_call *c, struct node_rpc_worker *w);
/* Runs eth_call or eth_estimateGas for `tx` in the next block, after the pool's transactions.
 * *gas, unless NULL, is the estimate.  False: c has that method's error. */
bool dev_try(struct node_rpc_call *c, const json_t *tx, uint64_t *gas);

/* ---- methods */

/* A test method has three names, since tools differ in their prefix. */
#define DEV_METHOD(suffix, function)                                                               \
    {.name = "anvil_" suffix, .prepare = (function)},                                              \
        {.name = "hardhat_" suffix, .prepare = (function)},                                        \
    {                                                                                              \
        .name = "evm_" suffix, .prepare = (function)                                               \
    }

extern const struct node_rpc_method DEV_CONTROL[], DEV_STATE[], DEV_WALLET[];

/* Tells whether the call has the method's name of this prefix, such as "hardhat_". */
bool dev_called_as(const struct node_rpc_call *c, const char *prefix);
/* Answers a method without a result: with the error, or else as Hardhat or anvil does. */
void dev_answer_done(struct node_rpc_call *c, enum td_error err);
