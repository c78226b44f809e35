/* What the JSON-RPC methods need of a running node.  The node fills it; tests fill it with a chain
 * of their own.
 *
 * Threads: methods run on RPC worker threads, each with its own reader and arenas.  Functions
 * marked [loop] must be called on the loop's thread (the dispatcher does: they are quick); all
 * others are safe from any thread. */
#pragma once

#include "base/host/clock.h"
#include "chain/blocks/chain.h"
#include "l1/calls/l1.h"
#include "node/mempool/mempool.h"

#define NODE_RPC_GAS_CAP_DEFAULT UINT64_C(50000000) /* as go-ethereum */
#define NODE_RPC_ANSWER_BYTES_DEFAULT (16u << 20)

/* Where a height stands with users: latest = final by quorum and executed here; safe and finalized
 * need L1 (0 until then: genesis). */
struct node_rpc_heads {
    uint64_t latest, safe, finalized;
    uint64_t earliest; /* the oldest block kept; 0: all are.  It rises before blocks go. */
};

struct node_rpc_peer_count {
    uint32_t in, out;
};

struct node_rpc_status {
    struct bft_view view;
    uint64_t highest_known; /* of any peer */
    uint64_t head_age_ms;
    struct node_rpc_peer_count peers;
    bool syncing;
    bool is_stalled; /* it has had no block for ten intervals */
    const char *name;
};

struct node_rpc_validator {
    struct td_addr addr;
    uint64_t stake;
    bool online, self;
    uint64_t last_vote_round;
    uint64_t rtt_ns;
};

struct envelope_offer;
struct node_rpc_source;

/* [loop] The functions of node/payer/payer.h, for the path /encrypted. */
struct node_rpc_payer {
    struct node_payer *self; /* NULL: none */
    const char *(*submit)(struct node_payer *self, const struct exec_tx *tx, struct td_bytes raw,
                          uint64_t client);
    bool (*find)(const struct node_payer *self, const struct td_hash *hash,
                 struct node_mempool_tx *out);
    uint64_t (*nonce)(const struct node_payer *self, const struct td_addr *sender, uint64_t nonce);
};

struct node_rpc_backend {
    void *self;
    const struct node_genesis *genesis;
    struct node_chain *chain;
    const char *database;           /* path, for readers */
    const char *archive;            /* chain/batch/archive.h; NULL: none */
    const struct node_shell_l1 *l1; /* [loop], but for op_*, contracts, progress; or NULL */
    const struct td_secp *secp;
    const char *js_program; /* path of tandem-js; NULL: JavaScript tracers are off */
    struct td_clock clock;
    uint64_t sync_timeout_ms; /* of eth_sendRawTransactionSync, unless the call has one; 0: 20 s */
    uint64_t gas_cap;         /* of a call or simulated transaction; 0: NODE_RPC_GAS_CAP_DEFAULT */
    size_t answer_bytes_max;  /* of a request; 0: NODE_RPC_ANSWER_BYTES_DEFAULT, the least */
    uint64_t tx_fee_cap_wei;  /* the most that a transaction may pay above what all must; 0: any */
    struct node_rpc_heads (*heads)(void *self);
    /* As node_shell_backlog_tip; NULL: leaders ask none. */
    uint64_t (*backlog_tip)(void *self);
    /* [loop] */
    struct node_mempool *(*mempool)(void *self);
    /* [loop] Hand in a raw transaction that was decoded and recovered; gossips it when it is new.
     */
    enum node_mempool_verdict (*submit)(void *self, const struct exec_tx *tx, struct td_bytes raw);
    /* [loop] The same under a reserved stamp (node/mempool/arrival.h).  NULL: the pool orders by
     * tip. */
    enum node_mempool_verdict (*submit_stamped)(void *self, const struct exec_tx *tx,
                                                struct td_bytes raw, uint64_t stamp);
    /* [loop] */
    void (*status)(void *self, struct node_rpc_status *out);
    /* [loop] Fills out[cap], returns how many there are. */
    uint32_t (*validators)(void *self, struct node_rpc_validator *out, uint32_t cap);
    /* [loop] As node_shell_offer; may be NULL. */
    const char *(*offer)(void *self, struct envelope_offer *out);
    struct node_rpc_payer payer;
    bool address_index; /* keep one beside the database (indexer.h) */
    /* In the place of `chain` and `database` (source.h); NULL in a node. */
    const struct node_rpc_source *source;
};

/* Gives the tip, in wei a gas, that gets a transaction past the backlog of proofs; usually 0. */
static inline uint64_t node_rpc_backlog_tip(const struct node_rpc_backend *b)
{
    return b->backlog_tip != NULL ? b->backlog_tip(b->self) : 0;
}
