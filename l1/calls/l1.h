/* What L1 says to a chain that has a contract there: origins of headers [P-7], and entries of its
 * inbox.  Whoever reads L1 gives this to the shell; the loop calls it, and nothing here may wait.
 */
#pragma once

#include "consensus/validators.h"

enum node_l1_answer {
    NODE_L1_YES,
    NODE_L1_NO,
    NODE_L1_LATER, /* nobody has said yet */
};

/* Lookups are kept apart by this: peers may ask for anything. */
enum node_l1_asker { NODE_L1_FOR_SELF, NODE_L1_FOR_PEER, NODE_L1_ASKERS };

/* Whom the chain's contract names. */
struct node_l1_contracts {
    struct td_addr registry, verifier_hub, message_hub, timelock;
    struct td_addr council, bridge, rewards, l2_bridge; /* zero with contracts of release 0.1 */
    struct td_addr advance, lockbox; /* follow from `bridge` (pinned.h), and may have no code */
};

#define NODE_L1_UPGRADES_MAX 8u
#define NODE_L1_COMMITTEE_MAX 16u      /* Committees.sol */
#define NODE_L1_CALLS_TEXT_BYTES 1536u /* two calls that name sixteen members, or ten others */

/* An operation that the timelock has scheduled, and neither executed nor cancelled. */
struct node_l1_pending {
    struct td_hash id;
    uint64_t ready_time; /* from which it may be executed */
    uint32_t call_count;
    /* A line of ASCII for each call, "TARGET WORDS\n"; cut off if there is no room. */
    char calls[NODE_L1_CALLS_TEXT_BYTES];
};

/* Era, freezes, backing and pending upgrades, for status pages.  Times are L1's, in seconds. */
struct node_l1_standing {
    bool known;           /* false: nothing has been read yet */
    uint64_t block, time; /* of L1, where it was read */
    bool fault_frozen;
    bool upgrades_complete; /* false: there may be more than these */
    uint32_t upgrade_count;
    struct node_l1_pending upgrades[NODE_L1_UPGRADES_MAX];

    bool upgraded; /* false: the contracts are release 0.1's, and the rest is zero */
    uint64_t era;
    bool era_closed, escape_open;
    uint64_t committee; /* its number; 0: the chain is a rollup */
    uint32_t committee_members, committee_quorum;
    uint64_t volition_committee; /* its number, or 0; the two above are then about it */
    struct td_addr members[NODE_L1_COMMITTEE_MAX];
    bool tee_required;
    uint64_t escape_time, escape_limit; /* of the open round */
    uint64_t council_frozen_until;      /* 0: no freeze is in force */
    struct td_wei backing_owed;         /* genesis ether that nobody has paid in yet */
    struct td_wei bridge_balance;       /* the chain's ether in the bridge */
};

/* What the hub in L1's newest final block has for a protocol version.  [P-16.3] */
enum node_l1_verifier {
    NODE_L1_VERIFIER_UNKNOWN,  /* L1 has not answered yet */
    NODE_L1_VERIFIER_MISSING,  /* no entry, or contracts that cannot settle this version */
    NODE_L1_VERIFIER_DISABLED, /* an entry that takes no proofs */
    NODE_L1_VERIFIER_FOREIGN,  /* an entry with other keys than this node's */
    NODE_L1_VERIFIER_USABLE,   /* an entry that takes this node's proofs */
};

#define NODE_L1_ENDPOINTS_MAX 16u

/* How reading goes, for the operator's pages.  Labels are static strings. */
struct node_l1_reading {
    uint64_t block, block_time; /* the newest final block that was read, seconds; 0: none yet */
    uint64_t missing;           /* requests that L1 counts and whose events are not found yet */
    const char *cause;          /* label of what keeps the node from reading; NULL: nothing does */
    char problem[280];          /* the same for people */
    uint64_t problem_ms;        /* how long it has lasted */
    uint32_t endpoint_count;
    struct node_l1_reading_endpoint {
        char name[128];
        const char *cause; /* label of why its last request failed; NULL: that was answered */
        uint64_t requests;
    } endpoints[NODE_L1_ENDPOINTS_MAX];
};

/* The registry's newest set in L1's newest final block.  [P-19.2] */
struct node_l1_newest {
    uint64_t number;
    uint64_t absence_ms; /* after which a member is evicted */
    struct bft_set set;  /* without members: not known, or the registry cannot evict */
    struct td_addr registry;
    uint64_t dated; /* with BFT_ABSENT_DATED, that block's day; 0: the registry is a Registry2 */
};

/* The `set` of bft_digest_absent. */
static inline uint64_t node_l1_absence_scope(const struct node_l1_newest *newest)
{
    return newest->dated != 0 ? newest->dated : newest->number;
}

/* The era in that block.  [P-18.5] */
struct node_l1_era_news {
    uint64_t number;
    bool ended;      /* closed, and no batch awaits a proof */
    uint64_t proven; /* batches, if it has ended */
};

/* L1's latest block, final or not. */
struct node_l1_latest {
    uint64_t readings; /* how often it was read; 0: `time` is unknown */
    uint64_t time;     /* its timestamp at the last reading, seconds */
};

/* How far proofs have come in a final block.  [P-7.7] */
struct node_l1_proofs {
    uint64_t proven;   /* batches */
    uint64_t capacity; /* native units a second; 0: none is declared */
};

/* How far L1 has settled the batches that this node has executed to the same hashes. */
struct node_l1_progress {
    bool known;                            /* false: nothing was ever read, and the rest is 0 */
    uint64_t committed, proven, finalized; /* batches in L1's latest block; a reorg lowers them */
    uint64_t committed_block;              /* the last block of those that are committed */
    /* These never fall.  The last block that is proven in L1's latest block, the same in its
     * finalized block, and the last one that the contract has finalized there. */
    uint64_t safe_block, final_block, settled_block;
    bool is_unsaved; /* a write has failed, so a restart would lower them after all */
};

/* So many entries beyond those consumed are read before reading waits for the chain. */
#define NODE_L1_ENTRIES_AHEAD 768u

struct node_shell_l1 {
    void *ctx;
    /* The newest final block of L1 that is known here, at or below number `most`. */
    bool (*newest)(void *ctx, uint64_t most, struct bft_origin *out);
    /* Is that what L1 says of the block of this number?  Who asks makes it find out. */
    enum node_l1_answer (*is)(void *ctx, const struct bft_origin *origin);
    /* Entry `index` of the inbox in its payload form (executor/inbox.h), a view until `consumed`
     * passes it; false: not known here. */
    bool (*entry)(void *ctx, uint64_t index, struct td_bytes *out);
    /* The registry's members of this hash, encoded as in consensus/validators.h; a view until the
     * next call.  False: not known here; who asks makes it find out. */
    bool (*set)(void *ctx, enum node_l1_asker asker, const struct td_hash *registry_hash,
                struct td_bytes *out);
    /* Entries below `index` are of no use any more. */
    void (*consumed)(void *ctx, uint64_t index);
    /* Timestamps of L1 in seconds, 0: not known here.  Of the block of an origin that `newest` or
     * `is` knew; of the block that has an entry. */
    uint64_t (*origin_time)(void *ctx, uint64_t number);
    uint64_t (*entry_time)(void *ctx, uint64_t index);
    /* Zeros until the chain has started on L1. */
    void (*contracts)(void *ctx, struct node_l1_contracts *out);
    /* The hub's entry for `version`, as last read.  NULL counts as NODE_L1_VERIFIER_UNKNOWN. */
    enum node_l1_verifier (*verifier)(void *ctx, uint32_t version);
    /* NULL: nothing is reported. */
    void (*reading)(void *ctx, struct node_l1_reading *out);
    /* A final block of the chain has an origin at this block of L1 in which the contract answered,
     * so it answers in all later ones.  Called before `consumed`, if there is one.  May be NULL. */
    void (*started)(void *ctx, uint64_t number);
    /* As last read; who asks keeps it up to date.  May be NULL. */
    void (*standing)(void *ctx, struct node_l1_standing *out);
    /* The entry that an OP Stack client knows by this hash.  From any thread; may be NULL. */
    bool (*op_deposit)(void *ctx, const struct td_hash *hash, uint64_t *index);
    /* The reverse of op_deposit, under the same rules. */
    bool (*op_hash)(void *ctx, uint64_t index, struct td_hash *hash);
    /* Both may be NULL, and are read from the first question on.  True: *known was out of date and
     * is replaced. */
    bool (*newest_set)(void *ctx, struct node_l1_newest *known);
    /* False: not read yet. */
    bool (*era)(void *ctx, struct node_l1_era_news *out);
    /* The last block of the last committed batch in L1's latest block, final or not; 0 without one.
     * Who asks has it read again.  False: not read yet.  May be NULL.  [P-10.9] */
    bool (*committed)(void *ctx, uint64_t *last_block);
    /* Who asks has it read once a minute, or if `urgent` every few seconds.  May be NULL.
     * [P-10.10] */
    void (*latest)(void *ctx, bool urgent, struct node_l1_latest *out);
    /* As last read at or below block `most`, or else the oldest reading that is kept.  Read from
     * the first question on.  False, and *out stays: there is none.  May be NULL. */
    bool (*proofs)(void *ctx, uint64_t most, struct node_l1_proofs *out);
    /* The declared capacity in final block `number`, or 0.  False: not known here.  May be NULL. */
    bool (*capacity)(void *ctx, uint64_t number, uint64_t *out);
    /* Whether a final block has shown a volition committee.  Read from the first question on.  May
     * be NULL. */
    bool (*volition)(void *ctx);
    /* Gives the last reading, also one from before a restart.  L1 is read from the first question
     * on.  From any thread; may be NULL. */
    struct node_l1_progress (*progress)(void *ctx);
};
