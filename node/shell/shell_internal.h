/* Inside of the shell. */
#pragma once

#include <stdatomic.h>

#include "chain/batch/due.h"
#include "chain/blocks/encode.h"
#include "common/codes.h"
#include "common/exit_codes.h"
#include "consensus/sigcache.h"
#include "consensus/wire.h"
#include "node/shell/catchup.h"
#include "node/shell/clock.h"
#include "node/shell/shell.h"
#include "node/shell/table.h"
#include "node/shell/thread.h"
#include "storage/guard.h"

/* Frames between arrival and bft_step.  A validator of 256 sends at most a handful a round; twice
 * the peers covers one message of each and the certificates among them. */
#define NODE_INBOUND_MAX 2048u
#define NODE_INBOUND_BYTES ((size_t)32u << 20)
/* ... of one peer, so that no few of them can fill it: two of the largest frames, and many times
 * the small ones that an honest peer has under way. */
#define NODE_INBOUND_PEER_MAX 256u
#define NODE_INBOUND_PEER_BYTES ((size_t)8u << 20)
/* Signatures that wait for the verify thread, 400 bytes each: 250 full certificates nobody has
 * seen. */
#define NODE_INBOUND_CHECKS 65536u
/* ... of one peer, a quarter of a second of the thread's time; and how many it may cause by the
 * second and at once.  An honest peer's are its own messages, four a round, and what nobody had
 * sent before of its certificates, which come sixteen a second while this node syncs.  Old
 * certificates are good for ever and news to nobody: without this, repeating them would cost others
 * their votes. */
#define NODE_INBOUND_PEER_CHECKS 8192u
#define NODE_VERIFY_RATE INT64_C(4096)
#define NODE_VERIFY_BURST INT64_C(16384)
#define NODE_SERVE_MAX 64u
#define NODE_TX_MAX 32768u
#define NODE_TX_BYTES ((size_t)32u << 20)
/* ... of one peer, a second's worth of recovering senders: a queue full of its own must not be what
 * others' transactions are dropped for. */
#define NODE_TX_PEER_MAX (NODE_TX_MAX / 4u)
#define NODE_TX_PEER_BYTES (NODE_TX_BYTES / 4u)
/* How long transactions of peers are collected at most before their senders are recovered. */
#define NODE_TX_PAUSE_NS (INT64_C(60) * 1000000)
/* Transactions that entered here and are sent again while no block has them: as many as the
 * default mempool holds, since on a follower one that is forgotten blocks its sender's later ones.
 * A block takes one within a second or two where all is well.  The rate, all copies counted, is
 * 3 Mbit/s: what each sends when all pools are full, and what it gets. */
#define NODE_ENTERED_MAX 65536u
#define NODE_AGAIN_NS (INT64_C(5000) * 1000000)
#define NODE_AGAIN_RATE (INT64_C(384) << 10)
/* Bytes on their way to the disk at which peers' messages no longer reach the core: a minute of
 * full blocks.  Sync pauses at half of it. */
#define NODE_WRITE_BYTES ((size_t)128u << 20)
/* Executed blocks whose changes are not on disk yet. */
#define NODE_CHANGES_MAX 8u
/* Payloads in memory: every unfinal height a window may hold at 2 MiB would be 30 MiB. */
#define NODE_PAYLOADS_BYTES ((size_t)64u << 20)
/* Headers by hash: the core's unfinal ones and final ones waiting for execution. */
#define NODE_BLOCKS_MAX (2u * TD_UNFINAL_HEADERS_MAX)
/* Proposals further above the newest final block are not collected for: the attestation window ends
 * at 12, and a leader's word for a height must not outlive everybody else's payloads. */
#define NODE_HEIGHTS_AHEAD 64u
/* What one peer is answered in bytes, by the second and at once: what it may itself send (p2p).  No
 * answer counts as less than the least, for the work of finding it. */
#define NODE_SERVE_RATE ((int64_t)64 << 20)
#define NODE_SERVE_BURST ((int64_t)128 << 20)
#define NODE_SERVE_LEAST ((int64_t)16 << 10)
/* Answers of one peer that may be on their way: not every question gets one. */
#define NODE_ASKED_MAX 64u
/* A transaction's gossip and the proposal that names it come over different connections. */
#define NODE_FETCH_PATIENCE_NS (INT64_C(5) * 1000000)
#define NODE_FETCH_RETRY_NS (INT64_C(250) * 1000000)

/* Slots of the sign guard's file. */
enum shell_guard_slot {
    SHELL_GUARD_RECORD = 0,
    SHELL_GUARD_LOCK = 1,
    SHELL_GUARD_ENTRY = 2,
    SHELL_GUARD_REDO = 3, /* signing.c */
};
#define SHELL_GUARD_SLOTS 4u

/* A header or small payload that own signatures stand on and the chain database has not on disk
 * yet. The list has the headers of a few rounds, 460 bytes each, and payloads of up to 70
 * transfers; larger ones are waited for.  A slot of the guard holds 64 KiB. */
#define SHELL_REDO_MAX 32u
#define SHELL_REDO_BYTES ((size_t)48u << 10)
#define SHELL_REDO_PAYLOAD ((size_t)8u << 10)
#define SHELL_REDO_HEAD 53u /* bytes of an entry's own */
struct shell_redo {
    struct td_hash key; /* block hash, or payload root */
    bool payload;
    uint64_t number, round; /* epoch and round; of a payload its height and nothing */
    uint64_t serial;        /* of a payload: the chain job that writes it */
    struct node_blob *bytes;
};

/* A header the shell has met and may need again. */
struct shell_block {
    struct td_hash hash; /* first: node_table */
    struct bft_header header;
    struct bft_chain_state state; /* final ones */
    int64_t met_ns;               /* when it came into the table */
    bool proposed;                /* the core waits for its payload's verdict */
    bool told;                    /* ... and has it */
    bool final;
    bool held;    /* the mempool holds its transactions */
    bool asks_l1; /* the core waits for a verdict on its origin */
};

/* A payload by its root. */
struct shell_payload {
    struct td_hash root;     /* first: node_table */
    struct node_blob *bytes; /* NULL: being put together or fetched */
    uint64_t height;         /* newest block that names it */
    uint64_t written;        /* height it went to the writer with */
    uint64_t serial;         /* ... as this job */
    size_t cost;             /* counted in payload_bytes: all that is held for it */
    uint32_t count;
    struct td_hash *hashes;   /* [count] of its entries, from proposal or bytes; NULL: unknown */
    uint32_t root_version;    /* a protocol version in which `hashes` give the root */
    struct node_blob **parts; /* [count] while being put together */
    uint32_t missing;
    struct node_table absent; /* into `hashes`: the parts that are missing */
    int64_t patient_ns;       /* until then gossip may bring them, and nobody is asked */
    size_t parts_bytes;
    uint64_t gas; /* expected of it (shell_gas_expected) where known, else the block's limit */
    bool whole;   /* ask for it by root: entries cannot be told apart or are too many */
    uint32_t tries, source; /* peer that surely has it, or BFT_NO_PEER */
    int64_t asked_ns;
};

/* Tells whether a whole payload, found by this header's root, has that root in the header's version
 * too.  A leader may name the other form, which no executor takes. */
static inline bool shell_payload_matches(const struct shell_payload *p, const struct bft_header *h)
{
    return td_protocol_has_flat_payload_root(p->root_version) ==
           td_protocol_has_flat_payload_root(bft_header_version(h));
}

/* A frame on its way to the core. */
struct shell_inbound {
    struct shell_inbound *next;
    uint32_t peer;
    uint64_t peer_serial;
    uint8_t *frame;
    size_t len;
    uint32_t blame;        /* who pays for what is wrong; BFT_NO_PEER: nobody here */
    struct node_blob *txs; /* came with a proposal in shards; NULL: none */
    void *memory;          /* of arena */
    struct td_arena arena;
    struct bft_msg msg;
    uint32_t check_count;         /* signatures that the cache did not know when it came */
    uint32_t needed, checked;     /* ... and still does not; ... until a piece had a bad one */
    struct bft_sig_check *checks; /* [needed] */
    struct td_secp_item *items;
    struct td_secp_pub *pubs;  /* of the items: the node's tables change with the epoch */
    struct node_blob **tables; /* of the items, each with a count; NULL: none */
    bool *ok;
    bool failed, verified;
};

struct shell_peer {
    uint64_t lacks_block; /* it said that it has not the block of this height; 0: nothing */
    bool up;
    uint64_t serial; /* of the connection: answers to a gone one are dropped */
    struct td_addr addr;
    uint64_t final_height;
    bool has_status;           /* it has told that height */
    int64_t status_ns;         /* ... last at this time */
    uint32_t serving;          /* requests of it under way */
    uint32_t asked;            /* questions to it for payloads and transactions, unanswered */
    int64_t served, served_ns; /* bytes answered, less what time has forgiven since */
    uint32_t in_count;         /* frames of it in the inbound queue */
    uint32_t in_checks;        /* ... and their signatures to check */
    size_t in_bytes;
    int64_t checked, checked_ns; /* signatures of it, less what time has forgiven since */
    uint32_t tx_count;           /* transactions of it at the tx thread */
    size_t tx_bytes;
    uint64_t last_vote_round;
    struct bft_wire_peer wire;
    struct shell_inbound *surplus[2]; /* its newest vote and commit vote, unverified; or NULL */
};

/* Transactions that entered here, a ring in the order they were last sent. */
struct shell_entered {
    uint32_t first, count;
    int64_t used, used_ns; /* bytes sent again, less what time has forgiven since */
    struct td_hash hash[NODE_ENTERED_MAX];
    int64_t sent_ns[NODE_ENTERED_MAX];
};

/* Something this node owes its own core. */
struct shell_local {
    struct shell_local *next;
    enum bft_event_kind kind;
    uint64_t parent_round; /* SIGNED: of a vote's block */
    union {
        struct bft_signed msg;
        struct {
            struct td_hash hash;
            bool valid;
        } verdict;
        struct bft_payload_built built;
        uint64_t persist_id;
    } u;
};

/* A block's four frames, and a Status or an answer for each peer. */
#define SHELL_WITHHELD_FRAMES_MAX (4u + BFT_PEERS_MAX)
/* early.h */
struct shell_early {
    uint64_t id;       /* the newest PERSIST that has counted and is not durable; 0: none */
    bool flush_wanted; /* of the chain database */
    uint32_t frame_count;
    struct shell_withheld {
        uint32_t peer;
        enum p2p_class class;
        uint64_t peer_serial, key;
        struct p2p_body *body;
    } frames[SHELL_WITHHELD_FRAMES_MAX];
};

struct shell_keys {
    uint64_t epoch;
    bool known;
    uint32_t count;
    struct td_secp_pub pub[BFT_SIGNERS_MAX];
};

/* A member's table for quick verification (base/host/secp.h); 13 MiB for a set of 256. */
struct shell_key_table {
    struct td_secp_pub pub;
    struct node_blob *memory; /* NULL: not made yet */
    const struct td_secp_table *table;
};

/* What a look at a stored final block found damaged. */
#define SHELL_ROT_BLOCK 1u /* header and what the core keeps beside it, or the record */
#define SHELL_ROT_PAYLOAD 2u
#define SHELL_ROT_CERT 4u  /* of its attestation */
#define SHELL_ROT_PROOF 8u /* of finality: as good as a certificate, and of no use beside it */
#define SHELL_ROT_OWN 16u  /* receipts: no peer's business */
struct shell_look {
    uint64_t from, head; /* heights: where to begin; newest on disk */
    uint32_t count;      /* heights looked at, unless one is damaged */
    uint32_t bytes;      /* of their payloads */
    struct td_hash head_hash;
    bool done;
    uint32_t damage;           /* SHELL_ROT_*; 0: all well */
    uint64_t height;           /* of the damaged one */
    struct td_hash hash, root; /* of block and payload, as far as they are known */
};

/* The damaged block that is being fetched again. */
struct shell_mend {
    uint64_t next, height; /* where to look next; 0: none is damaged */
    uint64_t head;         /* newest executed height at the last look */
    uint32_t damage, tries, peer;
    struct td_hash hash, root;
    int64_t asked_ns, looked_ns;
    bool looking;
};

/* What the transactions of the last executed blocks of version 2 used.  [P-17.2] */
#define SHELL_BOOKING_BLOCKS 16u
struct shell_usage {
    uint64_t gas_used, gas_limits, units, time_units, bytes;
};
struct shell_booking {
    struct shell_usage recent[SHELL_BOOKING_BLOCKS]; /* by height */
};
struct shell_rates {
    struct node_mempool_booking booking;
    uint64_t bytes_per_gas;   /* published; fixed-point like the others */
    uint64_t charged_per_gas; /* the booked units that move the base fee */
};

/* A sole sequencer's check of the inbox entries that it has read against L1's hash of them. */
struct shell_inbox {
    uint64_t checked; /* entries below this index have passed */
    uint64_t next;    /* `acc` is of the entries below this one */
    struct td_hash acc;
    uint64_t refused; /* the count at which the hash differed; 0: it did not */
};

/* What a leader waits for before it makes its payload. */
enum shell_late {
    SHELL_LATE_NONE,
    SHELL_LATE_CLOCK,
    SHELL_LATE_PARENT,
    SHELL_LATE_ENTRIES,
    SHELL_LATE_OPENING
};
/* Blocks that are final sooner than this are bound by processors and disks, not by distance. */
#define SHELL_SHORT_ROUND_NS (INT64_C(10) * 1000000)

/* This node's newest turns to lead, until final blocks show what became of them. */
#define SHELL_TURNS 64u
struct shell_turns {
    struct shell_turn {
        struct bft_slot slot;
        int64_t entered_ns, proposed_ns, left_ns; /* 0: not yet */
        bool is_starting, can_sign;               /* when it was entered */
    } list[SHELL_TURNS];                          /* by `count` modulo its size */
    uint64_t count;
    int64_t started_ns; /* 0: the core has made no step */
    struct bft_slot at; /* after the last step, as is `signer` */
    uint16_t signer;
    bool is_counting; /* a block that was made since the start has become final */
};

/* batch_end.h */
struct shell_batch_end {
    struct node_open_batch open;
    struct node_quota ends; /* early ones, since this node's start */
    bool has_looked;        /* at a block, after which the next request was: */
    uint64_t inbox_index;
};

struct node_shell {
    struct node_shell_options o;
    struct td_addr self;
    struct bft_config config;
    struct bft_replica *replica;
    void *region;
    struct bft_effects *fx;
    struct bft_view view;
    bool stepping, halted;
    int exit_code;
    struct shell_local *local_first, **local_end;

    struct shell_catchup catchup;
    struct shell_clock clock;

    struct event *timer, *fetch_timer, *catchup_timer;
    struct node_mailbox *mailbox;
    struct node_thread *verify, *signer, *writer, *exec, *serve, *tx;

    /* signing */
    struct shell_remote *remote; /* remote.c; NULL: the key is here, or there is none */
    bool has_guard;
    struct bft_guard guard;                  /* all that was signed: judges the next one */
    struct bft_guard given;                  /* ... and given to the core: goes to the file */
    struct store_guard *guard_file;          /* signer thread once running */
    struct node_job *sign_first, **sign_end; /* wait for the chain database */
    int64_t signed_ns;                       /* last put */
    struct event *sign_timer;
    struct shell_redo redo[SHELL_REDO_MAX];
    uint32_t redo_count;
    size_t redo_bytes;
    bool redo_new; /* differs from what the last job brought to the guard */
    struct {       /* what durability.c has last seen in the guard's file */
        struct node_blob *redo;
        struct td_hash vote, proposal;
        uint64_t proof_epoch, proof_round; /* of the proof of finality that the start has found */
    } audited;
    struct shell_early early;

    /* chain database: jobs are numbered, and end in that order */
    uint64_t chain_serial, written;            /* last made; last on disk */
    uint64_t written_epoch, written_round;     /* slot of the newest final block on disk */
    uint64_t payload_serial, epoch_serial;     /* last ones of their kind */
    struct node_job *write_first, **write_end; /* held back for a common commit */
    uint32_t write_count;
    int64_t flushed_ns;
    struct event *flush_timer;
    struct store_chain *database; /* writer thread once running */
    struct store_chain_reader *reader, *serve_reader;
    _Atomic uint32_t disk_full;      /* SHELL_WAITS_*: threads that wait for space */
    _Atomic uint64_t reusable_bytes; /* in the database, after its last commit */
    _Atomic bool pruning;            /* the pruner has work that frees more */
    _Atomic bool closing;            /* ... no longer */
    bool gave_up;                    /* writer thread: a batch was not written, none may follow */

    /* verification */
    struct p2p_net *net;
    struct shell_peer peers[BFT_PEERS_MAX];
    uint64_t peer_serial;
    struct shell_inbound *in_first, **in_end;
    uint32_t in_count, in_checks;
    bool in_burst; /* the queue was long since it was last empty */
    size_t in_bytes;
    bool verifying;
    struct bft_sigcache cache;
    void *cache_region;
    struct shell_keys keys[3];
    struct shell_key_table key_tables[BFT_SIGNERS_MAX]; /* by index in the current set */
    uint32_t tabled;                                    /* members below this index have theirs */
    struct event *table_timer;
    struct bft_verify_ctx verify_ctx;
    struct bft_sig_check *scratch; /* [BFT_SIG_CHECKS_MAX] */

    /* blocks and payloads */
    struct node_table blocks, payloads;
    size_t payload_bytes;
    uint32_t assembling; /* payloads that are being put together from parts */
    int64_t fetch_at_ns; /* when fetch_timer fires, while it is pending */
    uint64_t executed, final,
        submitted;              /* heights: executed; newest FINALIZE; at the exec thread */
    struct td_hash *final_hash; /* ring [NODE_BLOCKS_MAX] by height */
    bool executing;
    uint32_t changes_waiting;
    size_t write_bytes;
    int64_t behind_quiet_until_ns; /* no further T1203 before */
    _Atomic uint64_t head;
    uint64_t head_ts_ms;
    struct td_hash *built_hashes; /* [TD_TXS_PER_BLOCK_MAX] scratch */
    struct td_bytes *built_entries;
    struct td_hash built_root; /* of the payload that this node built last */
    uint32_t built_unpooled;   /* its first entries, the inbox's, control entries, plaintexts */
    struct node_mempool_tx *taken;
    uint64_t native_per_gas_milli; /* lately, in version 1; execution.c */
    struct shell_booking booking;
    struct bft_effect late; /* MAKE_PAYLOAD that waits */
    enum shell_late late_for;
    int64_t final_took_ns; /* from meeting the newest final block's header to its finality */
    struct event *make_timer;
    struct event *l1_timer; /* NULL: nobody reads L1 */
    struct td_hash l1_set;  /* registry hash of members that the core waits for; zero: none */
    uint64_t l1_head, l1_consumed; /* newest block told to the core; entries the chain has taken */
    int64_t off_chain_offer_ns;    /* no offer to open off-chain storage before this  [P-17.9] */
    uint64_t l1_started; /* the last final origin that names a set of the registry; 0: none */
    struct shell_inbox inbox;
    struct node_mempool *mempool;
    struct node_chain *chain;

    struct bft_readiness ready;     /* as told to the core */
    uint32_t final_version;         /* protocol version of the newest final block */
    enum node_l1_verifier verifier; /* L1's entry for version 2, as last looked at */
    struct shell_batch_end batch_end;
    struct shell_backlog *backlog; /* backlog.h; NULL: the chain has no L1 */

    struct shell_opening *opening;  /* opening.h */
    struct envelope_list *key_list; /* key_list.h; valid as stats.envelopes.offer says */
    uint64_t key_list_epoch;

    struct shell_prune *prune; /* prune.c; NULL: all history is kept */
    uint64_t lowest;           /* the lowest height with a header on disk */
    _Atomic uint64_t oldest;   /* node_shell_oldest */
    uint64_t lacked;           /* the next block, once a peer has said that it lacks it */
    int64_t lacked_ns;         /* ... and since when */
    uint64_t gone_told;        /* the block that was last reported as pruned by all peers */

    struct shell_absence *absence; /* absence.c; NULL: this node evicts nobody */
    struct shell_mend mend;
    struct shell_pacer *pacer;         /* pacing.h; NULL: none */
    struct shell_sole *sole;           /* sole.h; NULL: this node has no key */
    struct shell_snapshots *snapshots; /* node/shell/snapshot.h; NULL: none are made or fetched */
    struct shell_relay *relay;         /* relaying.c */
    bool relay_mute;                   /* tests: a validator that passes no shard on */

    /* transactions */
    uint32_t tx_waiting;
    size_t tx_bytes;
    struct node_job *tx_first, **tx_end; /* collected for the tx thread */
    uint32_t tx_collected;
    int64_t tx_released_ns;
    struct event *tx_timer;
    struct shell_entered entered;
    struct shell_gossip *gossip; /* gossip.c */
    uint64_t evidence_number;
    uint32_t evidence_of[BFT_SIGNERS_MAX];             /* proofs, by index in the current set */
    struct node_shell_slots slots_of[BFT_SIGNERS_MAX]; /* likewise */
    struct shell_turns turns;
    struct node_shell_status stats;
};

/* ---- shell.c */
enum bft_verdict shell_step(struct node_shell *s, struct bft_event *ev);
/* Queue for the core: delivered before the step under way ends, or by shell_local_run. */
void shell_local_put(struct node_shell *s, struct shell_local *l);
/* Deliver what is queued, unless a step is under way. */
void shell_local_run(struct node_shell *s);
/* End the loop so that the shell is opened again, on other files. */
void shell_again(struct node_shell *s, const char *why);
/* End the process: logs, sets the exit code, breaks the loop. */
void shell_stop(struct node_shell *s, int exit_code, enum node_code code, const char *what,
                const char *hint);
/* The same, for memory that the system refused. */
void shell_no_memory(struct node_shell *s);
int64_t shell_mono(const struct node_shell *s);

/* ---- inbound.c */
void shell_frame(void *ctx, uint32_t peer, uint8_t *body, size_t len);
void shell_verify_run(void *ctx, struct node_job *jobs);
void shell_table_tick(evutil_socket_t fd, short what, void *arg);
void shell_epoch_keys(struct node_shell *s);
/* NULL: unknown epoch or signer. */
const struct td_secp_pub *shell_key_of(const struct node_shell *s, uint64_t epoch, uint16_t signer);
/* Verify and deliver the peer's surplus votes now.  Not within a step.  [P-13.5] */
void shell_surplus_deliver(struct node_shell *s, uint32_t peer);
void shell_inbound_clear(struct node_shell *s);

/* ---- effects.c */
void shell_effects(struct node_shell *s);
void shell_send(struct node_shell *s, uint32_t peer, const struct bft_msg *m);
bool shell_parity_fix(struct node_shell *s, struct bft_evidence *e);

/* ---- signing.c */
void shell_guard_run(void *ctx, struct node_job *jobs);
void shell_persist(struct node_shell *s, const struct bft_effect *fx);
/* A Certificate message of the one that is not NULL; NULL without memory. */
struct node_blob *shell_encode_certificate(const struct bft_qc *qc, const struct bft_tc *tc);
/* Hand what may go to the signer thread; what one event asked for shares a put. */
void shell_sign_release(struct node_shell *s);
void shell_sign_tick(evutil_socket_t fd, short what, void *arg);
/* s->written has grown. */
void shell_redo_written(struct node_shell *s);
/* A final block, or filler, of this slot is on disk. */
void shell_redo_final(struct node_shell *s, uint64_t epoch, uint64_t round);
/* At start: what the guard's file holds goes into the database.  TD_E_CORRUPT, TD_E_IO. */
TD_MUST_CHECK enum td_error shell_redo_restore(struct node_shell *s, struct store_error *error);
/* Reads one entry of an encoded redo list, and returns a view of its bytes. */
struct td_bytes shell_redo_decode(struct shell_redo *out, struct td_reader *r);
void shell_redo_free(struct node_shell *s);

/* ---- persist.c: jobs of the writer thread */
/* Commits follow each other no faster: at a block a second each job has its own at once, at a
 * hundred they share it, and with it most of the pages it writes. */
#define SHELL_FLUSH_NS (INT64_C(10) * 1000000)
#define SHELL_FLUSH_JOBS 256u /* ... unless so many wait */
struct shell_write {
    struct node_job job; /* first */
    struct node_shell *s;
    enum shell_write_kind {
        SHELL_WRITE_HEADER,
        SHELL_WRITE_PAYLOAD,
        SHELL_WRITE_BLOCK,
        SHELL_WRITE_CERT,
        SHELL_WRITE_EPOCH,
        SHELL_WRITE_PROOF,
        SHELL_WRITE_CHANGES,
        SHELL_WRITE_RESUME_EPOCH,
        SHELL_WRITE_MEND,
        SHELL_WRITE_PRUNE, /* `number` blocks from `id` on; a: rows of messages */
    } kind;
    uint64_t serial;
    uint64_t id;     /* CERT: number; BLOCK, PAYLOAD, CHANGES, PROOF: height */
    uint32_t number; /* CERT: kind; MEND: SHELL_ROT_* */
    bool drops;      /* PROOF: of a filler; headers up to its (epoch, round) go */
    bool keeps_cert; /* PRUNE */
    struct td_hash hash, root;
    uint64_t epoch, round;
    struct node_blob *a, *b, *c;
    size_t bytes; /* of these */
    struct node_executed *executed;
    uint64_t took_ns; /* of the whole commit, in its first job */
    bool failed, corrupt;
};
void shell_writer_run(void *ctx, struct node_job *jobs);
/* Say what failed, any thread; and on the loop, that the node ends for it. */
void shell_write_error(struct node_shell *s, const struct store_error *error);
void shell_write_stop(struct node_shell *s, bool corrupt);
/* Now, not with the next common commit. */
void shell_write_flush(struct node_shell *s);
void shell_flush_tick(evutil_socket_t fd, short what, void *arg);
/* Owns `bytes`.  Returns its serial. */
uint64_t shell_write_header(struct node_shell *s, const struct td_hash *hash,
                            const struct bft_header *h, struct node_blob *bytes);
void shell_write_payload(struct node_shell *s, struct shell_payload *p);
void shell_write_block(struct node_shell *s, const struct shell_block *b);
void shell_write_cert(struct node_shell *s, enum node_cert kind, uint64_t number,
                      struct node_blob *bytes);
/* The epoch just entered, and the set of the one left; NULL: there was none. */
void shell_write_epoch(struct node_shell *s, struct node_blob *epoch, struct node_blob *prev);
/* The newest proof of finality; `tip` NULL: not known. */
void shell_write_proof(struct node_shell *s, uint64_t height, struct node_blob *bytes,
                       const struct bft_header *tip);
void shell_write_changes(struct node_shell *s, struct node_executed *e);
void shell_write_resume_epoch(struct node_shell *s, uint64_t epoch);
/* Over what is damaged.  Takes the blobs; NULL: this part is not to be had. */
void shell_write_mend(struct node_shell *s, const struct shell_mend *m, const struct bft_header *h,
                      struct node_blob *header, struct node_blob *state, struct node_blob *cert);
/* Encodings kept on disk. */
struct node_blob *shell_encode_header(const struct bft_header *h);

/* ---- mend.c */
/* Look at the next old blocks, unless that is under way. */
void shell_look_next(struct node_shell *s);
/* On the serve thread. */
void shell_look_run(struct node_shell *s, struct shell_look *k, struct td_arena *arena);
void shell_looked(struct node_shell *s, const struct shell_look *k);
/* True: this answers a question of mend.c.  Not `verified`: its signatures count for nothing. */
bool shell_mend_arrived(struct node_shell *s, uint32_t peer, const struct bft_blocks *b,
                        bool verified);

/* ---- space.c */
/* Any thread. */
bool shell_disk_full(const struct node_shell *s);
/* [loop] More than NODE_WRITE_BYTES wait for the writer. */
bool shell_disk_behind(const struct node_shell *s);
/* [loop] write_bytes has grown: warns, once a minute, if the disk is behind. */
void shell_disk_queued(struct node_shell *s);
/* Whether what the operator wants kept free is. */
bool shell_disk_has_room(const struct node_shell *s);
/* Converts the database to the page log before its chain is opened.  As node_convert_to_log. */
TD_MUST_CHECK enum td_error shell_form_convert(const struct node_shell *s,
                                               struct store_error *error);
/* [loop] At height 0 and then rarely, warns if a large database is in rows. */
void shell_form_advise(const struct node_shell *s, uint64_t height);
#define SHELL_WAITS_WRITER 1u
#define SHELL_WAITS_SIGNER 2u
#define SHELL_WAITS_PAGES 4u
/* Writer or signer thread: wait before another try; false: the node stops instead. */
bool shell_disk_wait(struct node_shell *s, uint32_t who);
void shell_disk_written(struct node_shell *s, uint32_t who);
/* Both, for the thread of the page log. */
struct node_disk_waiter shell_disk_waiter(struct node_shell *s);

/* ---- restore.c */
bool shell_restore(struct node_shell *s, struct node_shell_error *error);

/* ---- payloads.c */
struct shell_block *shell_block_add(struct node_shell *s, const struct td_hash *hash,
                                    const struct bft_header *h);
struct shell_payload *shell_payload_of(struct node_shell *s, const struct td_hash *root);
/* `txs`: some of its transactions, framed as in a payload and in its order; NULL: none came along.
 */
void shell_proposal_seen(struct node_shell *s, uint32_t peer, const struct bft_proposal *p,
                         const struct node_blob *txs);
/* Bytes of a payload are here, from wherever; checked against the root and counted for the table.
 * False: not that payload. */
bool shell_payload_arrived(struct node_shell *s, struct shell_payload *p, struct node_blob *bytes);
/* Tell the core what the payloads of proposed blocks are worth, if they are here and nothing
 * defers the vote any more. */
void shell_payloads_retry(struct node_shell *s);
void shell_payload_want(struct node_shell *s, const struct shell_block *b, uint32_t source);
void shell_objects_arrived(struct node_shell *s, uint32_t peer, const struct bft_by_hash *m);
/* One of the peers that are up, each in its turn; BFT_NO_PEER: none is. */
uint32_t shell_peer_pick(const struct node_shell *s, uint64_t turn);
/* The disk has lost it: from memory or from a peer, once. */
void shell_payload_again(struct node_shell *s, const struct td_hash *root);
void shell_fetch_tick(evutil_socket_t fd, short what, void *arg);
void shell_payloads_drop(struct node_shell *s);
void shell_tx_arrived(struct node_shell *s, const struct td_hash *hash, struct td_bytes raw);
void shell_payloads_free(struct node_shell *s);
/* Own payload, made here. */
struct shell_payload *shell_payload_own(struct node_shell *s, const struct td_hash *root,
                                        struct node_blob *bytes, const struct td_hash *hashes,
                                        uint32_t count, uint32_t version, uint64_t gas);

/* ---- execution.c */
void shell_final(struct node_shell *s, const struct bft_effect *fx);
void shell_exec_next(struct node_shell *s);
/* Have the archive's full pack written before the next block comes. */
void shell_exec_write_pack(struct node_shell *s);
void shell_exec_run(void *ctx, struct node_job *jobs);

/* ---- l1_inputs.c */
#define SHELL_L1_TICK_MS 250
void shell_l1_tick(evutil_socket_t fd, short what, void *arg);
/* CHECK_ORIGIN. */
void shell_l1_check(struct node_shell *s, const struct bft_effect *fx);
/* FETCH of a validator set; and one that came from L1, or from a peer that reads it. */
void shell_l1_want_set(struct node_shell *s, const struct td_hash *registry_hash);
void shell_l1_set_arrived(struct node_shell *s, struct td_bytes members);
/* The origin for a block of this node's own: MAKE_PAYLOAD. */
void shell_l1_origin(struct node_shell *s, const struct bft_effect *fx, struct bft_origin *out);
/* Are the inbox entries that this payload brings those of L1, and may it bring more? */
enum node_l1_answer shell_l1_payload(struct node_shell *s, const struct bft_header *h,
                                     struct td_bytes payload);
/* May a block of this node's own, whose origin counts so many entries, have transactions? */
bool shell_l1_admits(struct node_shell *s, uint64_t deposit_count);
/* The next entry's index after this payload, if `next` is the one before it. */
uint64_t shell_l1_after(struct td_bytes payload, uint64_t next);
/* The origin's entries from this index on that have `room` with 4 bytes of framing each, as many as
 * a block takes; views. */
uint32_t shell_l1_take(struct node_shell *s, uint64_t from, const struct bft_origin *origin,
                       size_t room, struct td_bytes *out);

/* ---- upgrade.c */
/* Look at what readiness rests on, and tell core and operator what changed.  Not within a step. */
void shell_upgrade_look(struct node_shell *s);
/* A block became final. */
void shell_upgrade_final(struct node_shell *s, const struct bft_header *h);

/* ---- era.c */
/* After s->config and s->verify_ctx are made. */
void shell_era_configure(struct node_shell *s);
/* Empties a guard of an earlier era, or if `dry` closes it.  False: it is of a later one, or cannot
 * be written. */
bool shell_era_guard(struct node_shell *s, bool dry, struct node_shell_error *error);
/* False: the database is of another era. */
bool shell_era_database(const struct node_shell *s, struct node_shell_error *error);

/* ---- slots.c */
/* Notes the node's own turns and each epoch's leaders, after a step of the core. */
void shell_slots_stepped(struct node_shell *s);
/* A block became final. */
void shell_slots_note(struct node_shell *s, const struct bft_header *h);
/* An epoch begins: those who stay keep their counts, perhaps at another index. */
void shell_slots_move(struct node_shell *s, const struct bft_set *left,
                      const struct bft_set *entered);

/* ---- inversions.c */
/* Final block b is executed next; `p`: its payload, or NULL. */
void shell_inversions_note(struct node_shell *s, const struct shell_block *b,
                           const struct shell_payload *p);

/* ---- booking.c */
void shell_booking_note(struct shell_booking *k, const struct node_executed *x);
struct shell_rates shell_booking_rates(const struct shell_booking *k);
/* The units a gas to book against this native threshold, since time units may have a higher one. */
uint64_t shell_booking_units(const struct shell_rates *rates, uint64_t threshold);
/* Gas that a transaction is expected to use in a block of this version: its limit in version 1. */
static inline uint64_t shell_gas_expected(const struct shell_rates *rates, uint32_t version,
                                          const struct node_mempool_tx *tx)
{
    return version == 1
               ? tx->gas_limit
               : node_mempool_booked_gas(&rates->booking, tx->gas_limit, tx->intrinsic_gas);
}

/* ---- building.c */
void shell_make_payload(struct node_shell *s, const struct bft_effect *fx);
/* The payload that was put off, now. */
void shell_make_tick(evutil_socket_t fd, short what, void *arg);
/* An entry has come, or a block has become final. */
void shell_make_wake(struct node_shell *s, enum shell_late what);
/* Make it at once.  False: it would be empty, and `wait` says to put it off. */
bool shell_make_now(struct node_shell *s, const struct bft_effect *fx, bool wait);
/* Native units that any block of version 1 has for its entries. */
uint64_t shell_block_native(const struct exec_chain *chain);

/* ---- serving.c */
/* What a peer has used up since *at_ns, less `rate` a second. */
void shell_forgive(int64_t *used, int64_t *at_ns, int64_t rate, int64_t now_ns);
bool shell_serve(struct node_shell *s, uint32_t peer, const struct bft_msg *m);
/* Have shell_look_run done there; takes k. */
void shell_serve_look(struct node_shell *s, struct shell_look *k);
void shell_serve_run(void *ctx, struct node_job *jobs);
/* Whether this peer may have another answer now; and send it one, counted.  NULL: nothing. */
bool shell_may_serve(struct node_shell *s, uint32_t peer);
void shell_send_blob(struct node_shell *s, uint32_t peer, struct node_blob *blob);

/* ---- transactions.c */
void shell_tx_frame(struct node_shell *s, uint32_t peer, uint8_t *frame, size_t len);
/* Hand what was collected to the tx thread. */
void shell_tx_release(struct node_shell *s);
void shell_tx_tick(evutil_socket_t fd, short what, void *arg);
void shell_tx_run(void *ctx, struct node_job *jobs);
/* A block was executed: what it should have had, perhaps, goes out again. */
void shell_tx_again(struct node_shell *s);

/* ---- gossip.c, beside gossip.h */
bool shell_is_validator(const struct node_shell *s, const struct td_addr *addr);
/* Validators to whom a follower hands a transaction, any of those connected: nobody gets more of
 * them by coming first.  All of them faulty: once in 6,561, with a third of the validators. */
#define SHELL_TX_ENTRIES 8u
uint32_t shell_tx_entries(const struct node_shell *s, uint32_t except, uint64_t seed,
                          uint32_t out[SHELL_TX_ENTRIES]);
