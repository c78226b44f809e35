/* The core of sending to L1: which transaction of one account is built, sent, raised, sent again
 * and finally done.  A pure step function, as consensus is: the shell (sender.h) owns clock,
 * network, key and disk, the simulator (tests/settlement) puts others in their place.
 *
 *     added, a look at L1, answers ──▶ l1_outbox_step(outbox, event) ──▶ actions, in order
 *
 * An intent is something that shall happen on L1 once.  It gets a nonce when it is its turn; from
 * then on that nonce's slot goes its way:
 *
 *              ASK: yes         on disk         a node has it
 *     waiting ─────────▶ KEEP ─────────▶ SEND ───────────────▶ open ─▶ in no block: SEND again,
 *        ▲                                                      │ ▲    or KEEP with higher fees
 *        │                        nonce used: FIND out by whom  ▼ │ a reorg
 *        ╰──────── FREE ◀── final ── taken by a stranger ◀── in a block ── ours, final ─▶ FINISH
 *
 * Invariants
 *  1. An intent has at most one nonce, and a nonce one call: variants differ in fees and gas limit
 *     only, or cancel the call.  As L1 takes a nonce once, an intent is carried out at most once.
 *  2. It gets another nonce only after FREE: a block that cannot be undone gave the first one to a
 *     transaction made elsewhere with the same key.  A missing receipt is no evidence of that:
 * where there is none either way, the intent ends as L1_UNKNOWN and its owner decides.
 *  3. KEEP comes before the first SEND of what it keeps.  The shell stops at an action that fails
 *     and starts anew from its disk, which holds all that matters.
 *  4. No fee of a call is above max_fee, a first one not above half of it.  A variant that follows
 *     one which an endpoint accepted satisfies the pools' rules for replacement, and for that a
 *     cancellation may offer up to cancel_factor times max_fee while a plain call waits for it.
 *  5. A new nonce is the lowest above ours that no other program is using.  Where that program's
 *     transaction vanishes and the gap lasts, an empty transfer to the account itself fills it.
 *  6. A variant that every endpoint rejects for its fee or gas limit is estimated and signed again,
 *     at most once per look.  If no variant can pass, and the owner allows it, an empty transfer
 *     replaces the call so that later nonces go on.  Rejected variants stay on disk, since an
 *     endpoint that did not answer may have one.
 *  7. A nonce that another program's transaction holds (L1_TX_HELD) is never outbid or cancelled.
 *  8. A pool holds an account's transactions with blobs or those without, never both.  So nothing
 *     is sent behind an open transaction of the other kind, and blobs that a pool has are cancelled
 *     by a transfer with one empty blob.
 *  9. A call builds on those that were in a block when it was estimated.  If one of them is
 *     cancelled after a reorg, so is the call, and first, before it can run and revert.
 *
 * Final means what the looks call so.  Where they call the newest block final, a reorg can undo
 * what was finished; the outbox then goes on from there, and does not repeat it.
 *
 * A transaction that L1 reverted is done too, with that outcome: the nonce is spent, and whether to
 * try again, under another key, is for whoever wanted it.  Memory: struct l1_outbox, nothing else.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* A batch takes some ten transactions; this is room for every unproven batch of three days. */
#define L1_INTENTS_MAX 256u
/* Nonces not final yet.  Finality takes 13 minutes: one every 6 seconds. */
#define L1_SLOTS_MAX 128u
/* Of them in no block yet: what pools keep of one sender when they are full. */
#define L1_OPEN_MAX 16u
/* Variants of one nonce.  Raises, most of them by a quarter, end at L1_RAISES_MAX, which is a
 * factor of 6,000; the rest is left for answers to rejections. */
#define L1_VARIANTS_MAX 64u
#define L1_RAISES_MAX 40u
/* How long a limit that was learned from a rejection is believed: an operator may lift it. */
#define L1_LIMITS_MS 3600000u

/* What endpoints say to a transaction, from the best answer to the worst. */
enum l1_verdict {
    L1_TX_ACCEPTED,    /* now or before */
    L1_TX_HELD,        /* the sender's own finding: another program's transaction has the nonce */
    L1_TX_NONCE_USED,  /* by a transaction in a block */
    L1_TX_OUTBID,      /* the pool keeps another transaction with this nonce */
    L1_TX_UNDERPRICED, /* below the base fee or the pool's minimum */
    L1_TX_POOL_FULL,   /* also: too many of this account, or a lower nonce is missing */
    L1_TX_FUNDS,       /* the balance does not cover gas limit times fee, plus value */
    L1_TX_FEE_CAP,     /* gas limit times fee exceeds the endpoint's cap */
    L1_TX_GAS_LOW,     /* below the intrinsic gas or the calldata floor */
    L1_TX_GAS_HIGH,    /* above the limit of a transaction or block */
    L1_TX_OVERSIZED,   /* too many bytes */
    L1_TX_OTHER,       /* an error that is not recognized */
    L1_TX_NO_ANSWER,
};

/* Why an empty transfer takes the place of a call. */
enum l1_cancel_reason {
    L1_CANCEL_NONE,
    L1_CANCEL_REJECTED,   /* no endpoint takes it */
    L1_CANCEL_FAILS,      /* ... and it would fail by now */
    L1_CANCEL_RESERVED,   /* a later transaction without blobs keeps its blobs out of the pools */
    L1_CANCEL_PRICED_OUT, /* it may not offer what blocks take */
    L1_CANCEL_DEPENDS,    /* invariant 9 */
    L1_CANCEL_REASONS,
};

/* Wei per gas. */
struct l1_fees {
    uint64_t cap;  /* maxFeePerGas */
    uint64_t tip;  /* maxPriorityFeePerGas, <= cap */
    uint64_t blob; /* maxFeePerBlobGas; 0 without blobs */
};

struct l1_outbox_config {
    uint64_t max_fee; /* wei per gas, >= 1; of blob gas too */
    uint64_t
        resubmit_ms; /* what a node has for so long and no block took is sent again, or raised */
    bool may_cancel; /* invariant 6; not where addresses depend on nonces */
    uint32_t cancel_factor; /* invariant 4; 0 counts as 1 */
    bool blobs_only;        /* calldata may not take the place of blobs */
    uint64_t max_cost;      /* wei: the most that gas limit times fee may be; 0: any */
};

/* ---- events */

enum l1_outbox_event_kind {
    L1_EV_ADD,       /* an intent that is on disk */
    L1_EV_LOOK,      /* L1 as it is now */
    L1_EV_NEED,      /* answer to ASK */
    L1_EV_FOUND,     /* answer to FIND; nothing when it could not be found out */
    L1_EV_SENT,      /* answer to SEND */
    L1_EV_ESTIMATED, /* answer to ESTIMATE */
    L1_EV_RESUBMIT,  /* a person has lost patience: raise and send what is in no block, now */
};

enum l1_need {
    L1_NEED_LATER, /* not its turn, or L1 would refuse it as things stand: asked again at every look
                    */
    L1_NEED_YES,
    L1_NEED_NO, /* it has happened without us, or need not happen */
};

struct l1_outbox_intent {
    uint64_t id;    /* > 0, above those before: the order of sending */
    uint64_t after; /* not before this intent is in a block; 0, or one that is done: at once */
    bool blobs;     /* carries blobs: fees double from one variant to the next */
};

struct l1_outbox_look {
    uint64_t block;       /* number of the newest block */
    uint64_t nonce;       /* the account's next one there */
    uint64_t nonce_final; /* its next one at the newest block that counts as final */
    uint64_t base_fee;    /* of the next block, wei per gas */
    uint64_t tip;         /* that gets a transaction in now */
    uint64_t blob_fee;    /* as base_fee, for blob gas */
    uint64_t blob_spread; /* how much of blob_fee only half of the endpoints report */
    bool held;            /* where l1_outbox_is_behind: another program is using `nonce` */
    bool reorged;         /* a block of an earlier look was replaced: receipts are read again */
};

struct l1_outbox_event {
    enum l1_outbox_event_kind kind;
    uint64_t now_ms; /* never steps back */
    union {
        struct l1_outbox_intent add;
        struct l1_outbox_look look;
        struct {
            uint64_t intent;
            enum l1_need answer;
            uint64_t gas;   /* YES: the estimate, > 0 */
            uint64_t nonce; /* YES: lower ones are in use */
        } need;
        struct {
            uint64_t nonce;
            bool ours;        /* one of this nonce's variants */
            bool foreign;     /* else: the blocks show a stranger's; neither: no receipt, no more */
            uint32_t variant; /* ours */
            bool success;     /* ours: not reverted */
            bool cancels;     /* ours: a variant without the call */
            uint64_t block;   /* ours: its number */
        } found;
        struct {
            uint64_t nonce;
            enum l1_verdict verdict;
            uint64_t bytes;   /* of the call's data */
            uint64_t cap_wei; /* FEE_CAP: as the endpoint states it; 0: it does not */
            bool conflict;    /* POOL_FULL: it has the account's transactions of another type */
        } sent;
        struct {
            uint64_t nonce;
            uint64_t gas; /* 0: unknown, or it fails */
            bool fails;   /* it reverts, or needs more gas than L1 allows */
        } estimated;
    } u;
};

/* ---- actions */

enum l1_outbox_action_kind {
    L1_DO_ASK,      /* whoever added it: is `intent` still needed?  Answer with NEED */
    L1_DO_KEEP,     /* sign variant `variant` of `nonce` with `fees` and `gas`, put it on disk */
    L1_DO_ESTIMATE, /* the gas of what `nonce` carries; answer with ESTIMATED */
    L1_DO_SEND,     /* variant `variant` of `nonce`, to every node; answer with SENT */
    L1_DO_FIND,   /* which transaction used `nonce`?  `final`: and is its block final?  Answer with
                     FOUND, or not at all */
    L1_DO_FINISH, /* put `outcome` of `intent` on disk and drop what is kept of `nonce` */
    L1_DO_FREE, /* drop what is kept of `nonce`: a stranger's, or a filler.  Its intent waits again
                 */
};

enum l1_outcome {
    L1_OPEN,       /* not finished */
    L1_DONE,       /* in a final block */
    L1_REVERTED,   /* ... where it had no effect */
    L1_NOT_NEEDED, /* nothing was sent */
    L1_BLOCKED,    /* nothing was sent: what it came after was reverted */
    L1_CANCELLED,  /* an empty transfer used its nonce */
    L1_UNKNOWN,    /* its nonce is used for good, and L1 no longer tells by what */
    L1_OUTCOMES,
};

struct l1_outbox_action {
    enum l1_outbox_action_kind kind;
    uint64_t intent; /* KEEP, FREE: 0 for a filler */
    uint64_t nonce;
    bool has_nonce; /* FINISH */
    bool final;
    uint32_t variant;
    struct l1_fees fees; /* KEEP */
    uint64_t gas;        /* KEEP: the limit */
    bool cancels;        /* KEEP, ESTIMATE: an empty transfer in place of the intent's call */
    enum l1_cancel_reason reason; /* KEEP of the first variant that cancels */
    enum l1_outcome outcome;
};

/* Two for each slot and the filler, a question or an end for each intent. */
#define L1_ACTIONS_MAX (2u * L1_SLOTS_MAX + 2u + L1_INTENTS_MAX)
struct l1_outbox_actions {
    uint32_t count;
    struct l1_outbox_action list[L1_ACTIONS_MAX];
};

/* ---- state */

enum l1_slot_state {
    L1_SLOT_OPEN,  /* in no block that we know of */
    L1_SLOT_MINED, /* ours is in a block */
    L1_SLOT_TAKEN, /* one is in a block that is not known to be ours */
};

struct l1_slot {
    uint64_t nonce;
    uint64_t intent; /* 0: a filler */
    enum l1_slot_state state;
    bool blobs;       /* the newest variant has some */
    bool success;     /* MINED */
    uint32_t variant; /* MINED: which */
    bool taken;       /* a node took the newest variant since it was last in doubt */
    bool again;       /* ... and got it a second time */
    uint32_t variants;
    struct l1_fees fees;       /* of the newest */
    uint64_t sent_ms, block;   /* when that was, and the newest block then */
    uint64_t gas;              /* limit of the newest */
    enum l1_verdict verdict;   /* on the newest */
    uint64_t rejected_ms;      /* since when every answer was that one */
    uint64_t rejected_block;   /* ... and the newest block then */
    struct l1_fees offered;    /* the highest of the variants that have the call */
    uint64_t builds_below;     /* the call builds on the nonces below this */
    enum l1_cancel_reason due; /* it is to be cancelled at the next look */
    bool accepted;             /* some variant was, or may have been before a restart */
    bool revised;              /* since the last look */
    bool cancels;              /* the newest variant is an empty transfer */
    bool cancelled;            /* MINED: such a variant is */
    uint64_t mined_block;      /* MINED */
    uint32_t misses;           /* final looks in a row that found no variant in a block */
    uint64_t missed_ms;        /* the first of them */
};

struct l1_outbox_counts {
    uint64_t sent, raised, reopened /* by reorgs */, stolen, filled;
    uint64_t rejected, revised;
    uint64_t blobs_cancelled; /* transactions with blobs that no endpoint would take */
};

/* Learned from rejections.  0: none is known. */
struct l1_limits {
    uint64_t fee_wei;    /* the most that gas limit times fee may be */
    uint64_t gas, bytes; /* the least that was too much */
    uint64_t learned_ms;
};

struct l1_outbox {
    struct l1_outbox_config config;
    struct l1_outbox_look look;
    bool looked;
    uint32_t intent_count, slot_count;
    struct {
        struct l1_outbox_intent what;
        bool has_nonce;
    } intents[L1_INTENTS_MAX];          /* by id */
    struct l1_slot slots[L1_SLOTS_MAX]; /* by nonce */
    uint64_t hole, hole_ms; /* the account's next nonce, if unused below ours; since when */
    bool has_hole;
    uint64_t lower_ms; /* since when looks have shown less to be final than before */
    bool lower;
    struct l1_limits limits;
    struct l1_outbox_counts counts;
};

void l1_outbox_init(struct l1_outbox *o, const struct l1_outbox_config *config);

/* After init and the ADD of every open intent: each variant that is on disk, the oldest first;
 * `variants` counts it too.  intent 0: a filler.  False when it contradicts what is there: a
 * damaged disk. */
bool l1_outbox_restore(struct l1_outbox *o, uint64_t nonce, uint64_t intent, uint32_t variants,
                       const struct l1_fees *fees, uint64_t gas, bool cancels);

/* Overwrites *out.  An event that fits nothing (a late answer, an unknown nonce) changes nothing.
 * ADD is a bug when the outbox is full: see l1_outbox_has_room. */
void l1_outbox_step(struct l1_outbox *o, const struct l1_outbox_event *e,
                    struct l1_outbox_actions *out);

bool l1_outbox_has_room(const struct l1_outbox *o);

/* Whether a cancellation waits for the next look, which should then follow at once. */
bool l1_outbox_wants_look(const struct l1_outbox *o);

/* Whether a YES would get a nonce now: no use in finding out what takes long, if not. */
bool l1_outbox_has_nonce(const struct l1_outbox *o, bool blobs);

/* The slot of an intent; NULL while it waits. */
const struct l1_slot *l1_outbox_slot(const struct l1_outbox *o, uint64_t intent);

/* Whether a new transaction would cost more than half of max_fee: then none is begun. */
bool l1_outbox_too_dear(const struct l1_outbox *o);

/* The same of blob gas: then the shell begins no transaction with blobs. */
bool l1_outbox_blobs_too_dear(const struct l1_outbox *o);

/* Whether the known limits admit a call with this estimate and so many bytes of data at the present
 * price: L1_TX_ACCEPTED, or FEE_CAP, GAS_HIGH or OVERSIZED. */
enum l1_verdict l1_outbox_admits(const struct l1_outbox *o, uint64_t estimate, uint64_t bytes);

/* Whether the slot pays less than the next block takes and cannot be raised.  *by_cap: the
 * endpoints' fee cap is the reason, not max_fee. */
bool l1_outbox_priced_out(const struct l1_outbox *o, const struct l1_slot *s, bool *by_cap);

/* What a new transaction with this gas limit, > 0, would offer now. */
struct l1_fees l1_outbox_first_fees(const struct l1_outbox *o, bool blobs, uint64_t gas);

/* The most that the base fee can be one block later (EIP-1559). */
uint64_t l1_next_base_fee_max(uint64_t base_fee);

/* The first offer for blob gas at this price. */
uint64_t l1_blob_fee_offer(uint64_t blob_fee);

/* The gas limit for an estimate: a twelfth more, for state that changes before the block. */
uint64_t l1_gas_limit(uint64_t estimate);

/* Whether an intent waits, or a transaction is not known to be in a block, when the account's next
 * nonce is this. */
bool l1_outbox_is_sending(const struct l1_outbox *o, uint64_t nonce);

/* Whether `nonce` is not ours, and a higher one is. */
bool l1_outbox_is_behind(const struct l1_outbox *o, uint64_t nonce);

/* The nonce that the next intent would get if no other program used the account. */
uint64_t l1_outbox_next_nonce(const struct l1_outbox *o);
