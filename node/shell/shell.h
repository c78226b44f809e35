/* A running validator or follower: the shell around the pure core.
 *
 *     p2p ─frame─▶ inbound: decode, collect, [verify thread] ─▶ bft_step ─▶ effects ─┐
 *      ▲                                                          ▲                   │
 *      │                           EV_SIGNED, EV_PERSISTED,       │                   ▼
 *      │                           EV_PAYLOAD_*, EV_EXECUTED ─────┘   SIGN: guard, key
 *      └──────────────── SEND ◀──────────────────────────────────── PERSIST: [signer thread]
 *                                                                     FINALIZE: [exec thread]
 *
 * Who talks to whom, and how much may wait (everything else happens at once on the loop):
 *
 *     from, to        what                   bound
 *     p2p, inbound    frames to verify       NODE_INBOUND_*: frames, bytes, signatures, per peer
 *     inbound, verify signature checks       one batch under way
 *     core, signer    guard records          one per message of the core's own (BFT_OWN_MAX)
 *     core, writer    blocks, certificates   NODE_WRITE_BYTES, then the core gets no messages
 *     core, writer    synced blocks          no more are taken at NODE_BLOCKS_MAX jobs, or with
 *                                            execution half of that behind
 *     core, exec      final blocks           one under way; far behind they are read back
 *     exec, writer    changes of blocks      exec waits at NODE_CHANGES_MAX
 *     peers, serve    blocks, payloads       NODE_SERVE_MAX, and bytes a second (NODE_SERVE_RATE);
 *                                            more is not answered
 *     loop, serve     a look at two old blocks     one under way (mend.c)
 *     peers, tx       transactions           NODE_TX_*: count, bytes, per peer; then dropped
 *     pool, peers     own transactions       one bundle (gossip.h)
 *     peers, relay    shards of proposals    NODE_RELAY_WAITING_BYTES, one a peer and round
 *     peers, cipher   decryption shares      one a validator and height; one job under way
 *
 * 1. bft_step is called from the loop only, and effects are carried out before the next event.
 * 2. Nothing signed leaves before the signer has said that record, certificates, header and payload
 *    are on disk (the core waits for BFT_EV_PERSISTED; signing.c).  [P-10.1]
 * 3. Any failed write ends the process with NODE_EXIT_IO, but for one that finds the disk full:
 *    then the node signs nothing, serves reads and goes on once there is space (space.c).  A
 *    refusing guard ends it with NODE_EXIT_SAFETY_HALT. */
#pragma once

#include "base/host/clock.h"
#include "base/host/log.h"
#include "chain/blocks/chain.h"
#include "consensus/replica.h"
#include "l1/calls/l1.h"
#include "node/mempool/mempool.h"
#include "node/ops/ops.h"
#include "node/shards/relay.h"
#include "p2p/net.h"

struct node_shell;
struct node_signer_remote;
struct envelope_key;
struct envelope_offer;

/* Stands in for the mempool where entries are opaque bytes, without signature, nonce or fee
 * (`tandem bench ordering`).  Gossip, proposals and the assembly of payloads are the same as for
 * transactions.  All on the loop; the functions are those of node/mempool/mempool.h, and of a
 * node_mempool_tx they fill `hash`, `raw` and `since_ns`. */
struct node_shell_source {
    void *ctx;
    /* From a peer. */
    void (*add)(void *ctx, const struct td_hash *hashes, const struct td_bytes *raws,
                uint32_t count);
    bool (*find)(void *ctx, const struct td_hash *hash, struct node_mempool_tx *out);
    /* Up to `count` that have, with 4 bytes of framing each, up to `bytes`. */
    uint32_t (*take)(void *ctx, uint32_t count, size_t bytes, struct node_mempool_tx *out);
    void (*hold)(void *ctx, const struct td_hash *block, const struct td_hash *hashes,
                 uint32_t count);
    void (*release)(void *ctx, const struct td_hash *block);
    void (*final)(void *ctx, const struct td_hash *block);
    void (*settle)(void *ctx, const struct td_hash *block);
};

struct node_shell_follower {
    uint8_t id[32]; /* its transport key */
};

struct node_shell_options {
    struct event_base *base; /* borrowed, as all below */
    const struct node_genesis *genesis;
    const struct td_secp *secp;
    const struct td_secp_key *key; /* NULL: follower, or the key is at `remote` */
    /* NULL: none.  Else net.self is a follower's record with this node's address (remote.h). */
    const struct node_signer_remote *remote;
    const struct envelope_key *envelope_key; /* NULL: it registers none, and sends no shares */
    bool replace_envelope_key;               /* register it although the chain has another */
    const char *guard_path;                  /* with key or remote */
    const char *database_path;
    bool create;                /* make the database where there is none */
    bool page_log;              /* convert it if it is in rows */
    bool sync_normal;           /* power loss may take its newest commits: never with key */
    uint64_t min_free_bytes;    /* with less free disk nothing is written */
    struct p2p_net_options net; /* base, chain, secp, self, frame_* and log filled here */
    struct node_mempool_options mempool; /* chain's members filled here */
    size_t cache_bytes;                  /* these three: struct node_chain_options */
    bool keep_history, drop_history, keep_callees;
    /* Where blocks follow each other at once (block interval 0), how long a leader whose pool is
     * empty waits for a transaction; at most the genesis' delta, so that nobody's timer fires. */
    int64_t idle_wait_ns;
    const struct node_shell_source *source;      /* NULL: the pool */
    int64_t block_gap_ns;                        /* these two: pacing.h; 0: no limit */
    uint64_t gas_per_second;                     /* at most 2^40 */
    const struct node_shell_follower *followers; /* these two: sole.h */
    uint32_t follower_count;
    /* A snapshot for new nodes about every so many blocks; and who has fewer of them and is twice
     * as many behind fetches one.  0: neither. */
    uint64_t snapshot_blocks;
    uint64_t prune; /* so many of the newest blocks are kept at least (prune.h); 0: all */
    const struct node_shell_l1 *l1; /* NULL: no chain on L1, or nobody here reads it */
    uint64_t max_lag_units;         /* as node_capacity_bound takes it */
    uint64_t max_uncommitted_blocks, max_unproven_blocks; /* 0: no limit  [P-17.4] */
    uint64_t urgent_per_day;                              /* early batch ends  [P-17.3] */
    struct bft_readiness upgrade; /* as configured; zero: never ready  [P-16.3] */
    const char *archive;          /* folder for L1 and provers (chain/batch/archive.h), or NULL */
    bool archive_runs;            /* provers, too */
    const char *guest;            /* the image in which each block runs again, or NULL */
    /* Helpers of the tx and exec threads; NULL: none.  Runs of one pool queue up, so with a common
     * one a flood of transactions would delay blocks. */
    struct td_pool *admission_pool, *execution_pool;
    const char *name;
    const struct td_log *log;
    struct td_clock clock;
    size_t relay_saved_min; /* bytes that shards must spare a leader; 0: what relaying.h derives */
    /* [loop] Blocks up to height are final, executed and on disk. */
    void *ctx;
    void (*on_block)(void *ctx, uint64_t height);
    /* [loop] A transaction entered the pool. */
    void (*on_pending)(void *ctx, const struct td_hash *hash);
};

struct node_shell_error {
    char text[320];
    int exit_code; /* of common/exit_codes.h */
};

/* Open everything, restore, start threads, listen, begin.  NULL: *error says why. */
struct node_shell *node_shell_new(const struct node_shell_options *options,
                                  struct node_shell_error *error);
/* Whether node_shell_new would take the files, by the same code; nothing on disk changes.  Of the
 * options it needs genesis, paths, those of the chain, log and clock.  `reader` is of
 * store_chain_inspect.  With `signer`, its sign guard is checked too, if that opens.  `in_use`: a
 * node is writing the database, so only its options and era are checked. */
bool node_shell_check(const struct node_shell_options *options, struct store_chain_reader *reader,
                      const struct td_addr *signer, bool in_use, struct node_shell_error *error);
/* Finish what is being written, stop threads, close. */
void node_shell_free(struct node_shell *s);

/* [loop] An entry has come into the source at this node: it goes to the peers. */
void node_shell_announce(struct node_shell *s, struct td_bytes raw);

/* Exit code once the shell has broken the loop by itself; 0 before.  NODE_SHELL_AGAIN: free it and
 * make it anew, with the same options: it has got itself another database (node/shell/snapshot.h),
 * has learnt its validator address from a remote signer, or has synced to its sign guard's epoch.
 */
#define NODE_SHELL_AGAIN (-1)
/* In node_shell_error: the sign guard is of a later era than the genesis is in. */
#define NODE_SHELL_LATER_GUARD (-2)
int node_shell_exit_code(const struct node_shell *s);

struct node_chain *node_shell_chain(struct node_shell *s);
struct node_mempool *node_shell_mempool(struct node_shell *s);
struct p2p_net *node_shell_net(struct node_shell *s);
const char *node_shell_database(const struct node_shell *s);
/* Newest height that users may be told; any thread. */
uint64_t node_shell_head(const struct node_shell *s);
/* The oldest block that this node has in full; 0 if it has all since genesis.  Any thread. */
uint64_t node_shell_oldest(const struct node_shell *s);

/* [loop] Hand in a transaction that was decoded and recovered. */
enum node_mempool_verdict node_shell_submit(struct node_shell *s, const struct exec_tx *tx,
                                            struct td_bytes raw);

/* [loop] The same under a stamp that was reserved (node/mempool/arrival.h). */
enum node_mempool_verdict node_shell_submit_stamped(struct node_shell *s, const struct exec_tx *tx,
                                                    struct td_bytes raw, uint64_t stamp);

/* [loop] Decides whether transactions wait for L1, and at which tip (backlog.h): pauses or resumes
 * the mempool, and logs what has changed.  `day_units`: the native units that this node's provers
 * do in a day, or 0 if that is not known.  Call it about once a second. */
struct node_backlog node_shell_backlog(struct node_shell *s, uint64_t day_units);
/* Gives the tip, in wei a gas, with which a transaction that is sent now gets past the backlog even
 * if that grows a little; usually 0.  Any thread. */
uint64_t node_shell_backlog_tip(const struct node_shell *s);

/* [loop] Why the chain takes no envelopes now, a static text.  NULL: it does, and *out is valid
 * until the loop turns. */
const char *node_shell_offer(struct node_shell *s, struct envelope_offer *out);

/* An executed block, for the pages that show the newest. */
#define NODE_SHELL_RECENT 32u
struct node_shell_block {
    uint64_t height, round, ts_ms, gas_used;
    struct td_hash hash;
    uint32_t txs;
    struct td_addr proposer; /* zero: of a set left behind */
};

/* Big proposals as shards. */
struct node_shell_relay {
    uint64_t made, whole;                 /* proposals: own, others' put together */
    uint64_t complete;                    /* own ones with all their transactions */
    uint64_t passed;                      /* shards sent on */
    uint64_t shards[NODE_RELAY_VERDICTS]; /* shards received */
};

struct node_shell_status {
    struct bft_view view;
    uint64_t head, head_ts_ms;
    enum node_sync sync;    /* these three: catchup.h */
    uint64_t highest_known; /* certified, or confirmed by peers */
    uint64_t head_age_ns;   /* since the newest final block, or the start */
    uint64_t now_ms;        /* these four: clock.h; the time to compare timestamps with */
    bool clock_known;
    int64_t clock_skew_ns;     /* of the others' clocks against this one */
    const char *clock_problem; /* of a sole sequencer; NULL: none */
    bool inbox_refused;        /* a sole sequencer has read entries that do not have L1's hash */
    uint64_t oldest;           /* node_shell_oldest */
    uint64_t origin, origin_ts_ms; /* of the newest final block; when it advanced, 0: never */
    uint64_t steps, messages, refused, verified, verify_batches;
    uint64_t commits, fsync_ns; /* writer: group commits and time in them */
    uint64_t exec_blocks, exec_ns, gas_used, txs_executed, txs_skipped;
    uint64_t proposals_made, evidence_seen;
    uint64_t proposals_received, votes_received, votes_cast;
    struct {
        uint64_t conflict, old, locked;
    } sign_refused; /* by a remote signer's guard; a refusal by the own one ends the process */
    uint64_t rows_mended; /* damaged blocks on disk that are whole again */
    uint64_t tx_copies;   /* sent to peers, one transaction to one peer */
    uint32_t payloads_held;
    struct node_shell_relay relay;
    struct node_envelopes envelopes;
    bool diverged;
    enum node_upgrade upgrade;
    const char *storage_error;
    const char *prune_held; /* why blocks beyond options.prune are kept; static, or NULL */
    bool history_gone;      /* no peer has the next block any more */
    bool lacks_next_set;    /* the members that L1 has named for the next epoch [P-8.1] */
    bool remote_signer;
    const char *signer_error;   /* why the remote signer does not serve this node; NULL: it does */
    const char *start_error;    /* why a sole sequencer does not sign yet (sole.h); NULL: none */
    bool is_standby;            /* it serves another node */
    int64_t voted_ns;           /* monotonic, of its last vote for another's block; 0: none */
    uint64_t signer_losses;     /* attachments that ended */
    uint64_t slow_signature_ms; /* what one takes, if that is too long for the chain; else 0 */
    uint64_t missed_leader_slots; /* own, by rounds that timed out */
    struct node_histogram commit_latency, exec_seconds, fsync_seconds, rtt_seconds;
    uint32_t recent_count;
    struct node_shell_block recent[NODE_SHELL_RECENT]; /* newest first */
};
void node_shell_status(const struct node_shell *s, struct node_shell_status *out);

/* A validator's turns to lead, in the blocks that became final since the start of this node. */
struct node_shell_slots {
    uint64_t proposed, missed;
    uint64_t inversions; /* transactions of its blocks that overtook others  [P-17.7] */
};

struct node_shell_validator {
    struct node_shell_slots slots;
    struct td_addr addr;
    uint64_t stake, last_vote_round, rtt_ns;
    uint32_t evidence; /* proofs against it since the start of this node */
    bool online, self;
};
uint32_t node_shell_validators(const struct node_shell *s, struct node_shell_validator *out,
                               uint32_t cap);
