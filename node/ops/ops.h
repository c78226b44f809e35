/* What a person and a monitor see of a running node: bodies of /livez, /readyz, /healthz, /status,
 * /metrics and of the dashboard at "/".  Pure formatting; the shell fills a view and serves.
 *
 *     loop ──fills──▶ node_ops_view ──node_ops_page──▶ status code, type, body
 *     loop ──observes▶ node_histogram ┘ (borrowed)
 *
 * 1. Every page is made of the view alone; the same view makes the same bytes.
 * 2. Ready is not "the process answers" but "it has executed up to a head that peers confirm, and
 *    blocks come": head age, quorum, disk, clock, signer.
 * 3. Nothing is reported of batches and proofs unless `tandem settle` has said it.
 * 4. Texts from outside (names, hosts, reasons) are escaped for JSON and for the exposition
 *    format; bytes that are not UTF-8 are replaced.
 * 5. One thread; histograms too: other threads hand their durations to the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/core/types.h"
#include "chain/batch/lag.h"
#include "chain/batch/money.h"
#include "consensus/replica.h"
#include "l1/calls/l1.h"
#include "node/mempool/mempool.h"

/* ---- histograms: integers only until they are printed */

#define NODE_HISTOGRAM_BUCKETS 16u
/* Upper bounds, inclusive, 100 us to 10 s; greater ones are in no bucket but count (+Inf). */
extern const uint64_t node_histogram_bounds_ns[NODE_HISTOGRAM_BUCKETS];
struct node_histogram {
    uint64_t count, sum_ns;
    uint64_t bucket[NODE_HISTOGRAM_BUCKETS]; /* each by itself, not cumulated */
};
void node_histogram_observe(struct node_histogram *h, uint64_t duration_ns);

/* ---- the view: everything is borrowed for the call */

/* One labelled value; labels differ within an array.  Arrays without elements leave their metric
 * out, as nothing is known of it yet. */
struct node_ops_count {
    const char *label;
    uint64_t value;
};
struct node_ops_counts {
    const struct node_ops_count *items;
    uint32_t count;
};
struct node_ops_method {
    const char *name;
    const struct node_histogram *seconds;
};

struct node_ops_validator {
    struct td_addr addr;
    const char *name;                        /* NULL: unknown */
    uint64_t stake, last_vote_round, rtt_ns; /* rtt 0: not measured */
    uint64_t blocks_proposed, missed_slots;  /* its turns to lead since this node started */
    uint64_t order_inversions;               /* transactions of its blocks that overtook others */
    uint32_t evidence;                       /* proofs that it signed against the rules */
    bool online, self;                       /* online: connected and heard of, or self */
};
struct node_ops_peer {
    const char *host; /* the address as connected */
    uint16_t port;
    struct td_addr validator; /* zero: follower */
    bool outgoing;
    uint64_t since_ns, rtt_ns, bytes_in, bytes_out; /* since_ns: how long ago it came up */
    int32_t score;
};
struct node_ops_block {
    uint64_t height, round, age_ns, gas_used;
    struct td_hash hash;
    uint32_t txs;
    const char *leader; /* NULL: unknown */
};

/* L1 as this node's client of it sees it (node/watch/page.h). */
struct node_ops_endpoint {
    const char *name;
    struct node_ops_counts troubles; /* by reason */
    uint64_t requests;
};
struct node_ops_l1 {
    bool looked; /* the next four are known */
    uint64_t head, final, head_age_ns, fee_wei;
    uint64_t waiting, refused, unfinal; /* intents without a nonce; of them, what L1 would revert;
                                           nonces that are not final */
    uint64_t reorgs;                    /* transactions that lost their block */
    uint64_t raised;                    /* ... that were replaced by one with higher fees */
    struct node_ops_counts finished;    /* by outcome */
    const struct node_ops_endpoint *endpoints;
    uint32_t endpoint_count;
    bool balance_known;
    uint64_t balance_gwei; /* of the account that sends */
    uint64_t rejected;     /* transactions sent that no endpoint took */
    const char *rejection; /* why the last one was not taken; NULL: it was */
};

/* What `tandem settle` said last of the way to L1. */
#define NODE_OPS_LIST_BYTES 4096u /* a dozen transactions */
struct node_ops_settling {
    struct td_addr contract;
    uint64_t age_ms;            /* since it was said */
    uint64_t committed;         /* last block that L1 has under a quorum's signatures */
    uint64_t proven;            /* ... that there is a proof of, here or on L1 */
    uint64_t final_block;       /* ... that the contract has finalized */
    struct td_hash final_state; /* after that one */
    uint64_t batch_lag;         /* batches that have ended and are not committed */
    char stages[NODE_OPS_LIST_BYTES], transactions[NODE_OPS_LIST_BYTES]; /* JSON arrays, or empty */
    char spent[NODE_OPS_LIST_BYTES];                                     /* likewise */
    bool proving;
    char stage[64];                   /* of the proof being made */
    double part;                      /* of its work that is done, 0 to 1 */
    uint64_t segments_done, segments; /* of that proof */
    int64_t seconds_left;             /* -1: not known yet */
    char data_fallback[240];          /* why a validium's data goes to L1; empty: it does not */
    uint64_t data_fallbacks;          /* batches that went there */
    uint64_t wrap_fallbacks, budget_overruns, budget_until_s;
    bool mock_proofs;     /* L1's verifier accepts every batch without a proof */
    bool fault_stands;    /* on any chain of the deployment */
    char unprovable[240]; /* why the guest cannot prove a batch; empty: it can */
    char waits[240];      /* why nothing goes on; empty: it does */
    struct node_proof_lag lag;
    struct node_money money;
    uint64_t now_s; /* by this node's clock, or by L1's if that is ahead */
};

/* Whether this node votes for transactions, by the bound on unproven work.  [P-7.7] */
enum node_backlog_state {
    NODE_BACKLOG_OPEN,
    NODE_BACKLOG_FULL,
    NODE_BACKLOG_UNCOUNTED, /* it lacks unproven blocks, or is still counting them */
    NODE_BACKLOG_L1_UNREAD,
};
/* The same for people; static. */
const char *node_backlog_text(enum node_backlog_state state);

struct node_backlog {
    enum node_backlog_state state;
    bool known;        /* L1 has been read; until then `units` includes proven blocks */
    uint64_t units;    /* native units that L1's final block has not proven */
    uint64_t bound;    /* 0: none */
    uint64_t capacity; /* native units a second; 0: the chain has none */
    uint64_t tip;      /* wei a gas that leaders ask for `units` */
    /* By L1's latest block.  [P-17.4] */
    bool needs_proof;        /* it lacks blocks that are unproven there too */
    uint64_t committed;      /* the last block that it has under a quorum's signatures */
    uint64_t unproven_units; /* of the blocks whose proof it has not accepted */
    bool paused;             /* it is so far behind that the mempool takes no transactions */
};

/* What the next protocol version waits for at this node.  [P-16.3] */
enum node_upgrade {
    NODE_UPGRADE_NONE,       /* the chain has the newest version of this release */
    NODE_UPGRADE_UNSET,      /* no height is configured */
    NODE_UPGRADE_L1_UNKNOWN, /* these four: enum node_l1_verifier of l1/calls/l1.h */
    NODE_UPGRADE_L1_MISSING,
    NODE_UPGRADE_L1_DISABLED,
    NODE_UPGRADE_L1_FOREIGN,
    NODE_UPGRADE_HEIGHT, /* the configured height is ahead */
    NODE_UPGRADE_READY,  /* this node is ready, and a quorum has not raised the version yet */
};
/* The same for people; static, NULL for NODE_UPGRADE_NONE. */
const char *node_upgrade_text(enum node_upgrade u);

/* Whether the chain offers the encrypted mempool, or why not.  [P-20] */
enum node_offer {
    NODE_OFFER_VERSION,
    NODE_OFFER_UNKNOWN,
    NODE_OFFER_FEW_KEYS,
    NODE_OFFER_CONCENTRATED,
    NODE_OFFER_LAPSED,
    NODE_OFFER_OPEN,
};
/* The same for people; static. */
const char *node_offer_text(enum node_offer offer);

/* A validator's envelope key against the chain's. */
enum node_own_key {
    NODE_OWN_KEY_UNUSED,
    NODE_OWN_KEY_WAITING, /* for a turn to lead */
    NODE_OWN_KEY_REGISTERED,
    NODE_OWN_KEY_DIFFERS,
    NODE_OWN_KEY_UNREADABLE,
};

struct node_envelopes {
    enum node_offer offer;
    enum node_own_key key;
    uint64_t keyed_stake; /* of this epoch's members who have a key in it */
    bool key_replaced;    /* registered, but this epoch's envelopes are for the earlier key */
    bool was_offered;     /* in some epoch since the start */
    uint32_t due;         /* after the newest executed block */
    uint64_t opened, voided, lapsed; /* since the start; the last two not while it syncs */
    struct td_addr payer;            /* zero: none, nor the rest */
    uint32_t held;
    uint64_t dropped;
    const char *payer_error; /* static; NULL: its last envelope was sent */
};

/* Where a node stands against the chain (node/shell/catchup.h). */
enum node_sync {
    NODE_SYNC_CURRENT,
    NODE_SYNC_BEHIND,
    NODE_SYNC_UNCONFIRMED, /* too few peers have reported their head */
};

/* The address index (node/rpc/index/indexer.h). */
struct node_ops_index {
    bool on;
    uint64_t first, last; /* blocks that it covers */
    uint64_t bytes;       /* on disk */
    const char *problem;  /* NULL: it is current */
};

struct node_ops_view {
    const char *name, *role, *version, *commit;      /* role: "validator" or "follower" */
    uint64_t chain_id, uptime_ns, block_interval_ns; /* interval 0: as fast as possible */
    bool shutting_down;
    uint64_t loop_age_ns; /* since the loop last ticked */

    struct bft_view core;
    uint64_t latest, safe, finalized; /* what the tags name */
    enum node_sync sync;
    uint64_t highest_known; /* certified, or confirmed by peers */
    uint64_t head_age_ns;   /* since the newest block, or the start */
    uint64_t quorum_stake;  /* least stake that certifies */
    bool diverged;          /* a certified result differs from this node's */
    enum node_upgrade upgrade;

    const struct node_ops_validator *validators;
    uint32_t validator_count;
    const struct node_ops_peer *peers;
    uint32_t peer_count;
    const struct node_ops_block *blocks; /* newest first */
    uint32_t block_count;

    struct node_envelopes envelopes;
    struct node_mempool_stats mempool;
    bool by_arrival; /* the mempool's order */
    uint32_t mempool_max_txs;
    uint64_t mempool_max_bytes;

    const char *storage_error; /* NULL: none */
    const char *signer_error;  /* why this validator does not sign; NULL: it does, or is none */
    const char *start_error;   /* why a sole sequencer does not sign yet; NULL: none */
    bool remote_signer, signer_attached;
    bool is_standby;            /* that signer serves another node */
    bool has_voted;             /* since the start, */
    uint64_t vote_age_ns;       /* last so long ago */
    uint64_t signer_losses;     /* attachments to the remote signer that ended */
    uint64_t slow_signature_ms; /* what one takes, if that is too long for the chain; else 0 */
    bool disk_known, clock_known;
    uint64_t disk_free_bytes, disk_min_bytes, db_bytes;
    int64_t clock_skew_ns;     /* of the others' clocks against this one */
    const char *clock_problem; /* why a sole sequencer doubts its clock; NULL: it does not */

    /* Totals since the start. */
    uint64_t rows_mended;
    uint64_t state_leaves, state_oldest, state_cache_bytes, state_hits, state_misses, state_errors;
    uint64_t checkpoints, checkpoint_waits; /* of the page log */
    bool off_chain_open, off_chain_missing; /* the storage; this node lacks its tree */
    uint64_t oldest;                        /* block kept in full; 0: all since genesis */
    const char *prune_held;                 /* why it is not pruned; plain ASCII, or NULL */
    bool read_only;      /* no validators continue its blocks (chain/genesis/era.h) */
    bool history_gone;   /* no peer has this node's next block any more */
    bool lacks_next_set; /* the members that L1 has named for the next epoch */
    struct node_ops_index index;
    struct node_ops_index lookup; /* node/index/lookup.h, without a range */
    uint64_t missed_leader_slots, equivocations_seen, gas_used, p2p_bytes_in, p2p_bytes_out;
    struct node_ops_counts proposals, votes;              /* by result */
    struct node_ops_counts frames_rejected, sign_refused; /* by reason */
    struct node_ops_counts relay_proposals, relay_shards; /* by result */
    struct node_ops_counts relay_silence_s;               /* by address in p2p.relays */
    struct node_ops_counts rpc_errors;                    /* by code */
    struct node_ops_counts faults;                        /* by kind: how many are active now */
    /* NULL: not measured. */
    const struct node_histogram *commit_latency, *exec, *db_fsync, *p2p_rtt;
    const struct node_ops_method *rpc;
    uint32_t rpc_count;
    bool has_l1;            /* the chain has a contract there: the next two are set */
    uint64_t origin;        /* the L1 block that the newest block names */
    uint64_t origin_age_ms; /* since a block last advanced it, or since genesis  [P-7.4] */
    bool inbox_refused;     /* the requests that were read do not have L1's hash */
    struct node_backlog backlog;
    const struct node_l1_reading *reading;    /* NULL: this node does not read L1 */
    const struct node_l1_standing *standing;  /* NULL: it has not read the contracts */
    const struct node_ops_l1 *l1;             /* NULL: this node has no client of L1 */
    const struct node_ops_settling *settling; /* NULL: nothing was said */
};

/* ---- pages */

/* 512 peers, 128 validators, 64 methods and 32 blocks need less than 256 KiB. */
#define NODE_OPS_BYTES_MAX (4u << 20)

/* Grows with malloc; zero it first, free `data` at the end. */
struct node_ops_text {
    char *data; /* not terminated */
    size_t len, cap;
    bool failed; /* no memory, or over NODE_OPS_BYTES_MAX: the page is useless */
};

/* Append the page of `path` (without query) and return the HTTP status; *type is its content type,
 * static.  An unknown path is a 404 that lists the pages; a failed text is a 500 without body.
 * `dashboard` and `metrics`: whether the options let them be served. */
int node_ops_page(struct node_ops_text *out, const struct node_ops_view *view, const char *path,
                  bool dashboard, bool metrics, const char **type);

enum node_health { NODE_READY, NODE_AFFECTED, NODE_NOT_READY, NODE_SHUTTING_DOWN };
const char *node_health_text(enum node_health h);

enum node_component {
    NODE_COMPONENT_LOOP,
    NODE_COMPONENT_CONSENSUS,
    NODE_COMPONENT_NETWORK,
    NODE_COMPONENT_EXECUTION,
    NODE_COMPONENT_STORAGE,
    NODE_COMPONENT_SIGNER,
    NODE_COMPONENT_CLOCK,
    NODE_COMPONENT_MEMPOOL,
    NODE_COMPONENT_SETTLEMENT,
    NODE_COMPONENT_L1,
    NODE_COMPONENT_COUNT
};
const char *node_component_text(enum node_component c);

#define NODE_REASON_BYTES 192u
struct node_component_health {
    enum node_health health;
    char reason[NODE_REASON_BYTES]; /* empty when ready */
};
/* Fills all; the worst is returned. */
enum node_health node_ops_health(const struct node_ops_view *view,
                                 struct node_component_health out[NODE_COMPONENT_COUNT]);
/* Why batches or proofs do not get to L1, by what `tandem settle` reports; false: they do. */
bool node_ops_settle_problem(const struct node_ops_settling *s, char out[NODE_REASON_BYTES]);
/* Why blocks have stopped, in a person's words ("2 of 4 online, need 3"); false: they come. */
bool node_ops_cause(const struct node_ops_view *view, char out[NODE_REASON_BYTES]);

/* Returns the nanoseconds without a block after which such a chain's blocks count as stopped. */
uint64_t node_ops_patience_ns(uint64_t block_interval_ns);

/* Returns the mode's name, which is the same in /status and JSON-RPC. */
const char *node_ops_mode(enum bft_mode mode);
