/* Sends to L1 what shall happen there, once: the shell around outbox.h, with L1's nodes (rpc.h),
 * the account's key and the file that remembers (storage/outbox.h).
 *
 *     add("commit 12", call) ─▶ file ─▶ step ─▶ step ─▶ ... ─▶ get("commit 12"): done in block 1234
 *                                        │
 *                                        ╰─▶ need("commit 12")?  yes, later, or no longer
 *
 * 1. add returns once the intent is on disk; a key that is there is the same intent, whoever adds
 * it again after a restart.
 * 2. Right before an intent gets its nonce, its owner is asked, and L1 estimates its gas: what
 * would revert or is too large waits, costs nothing, and says so (L1_STAGE_REFUSED).  A call that
 * can only be estimated once another is in a block comes `after` that one.
 * 3. After an error other than TD_E_BUSY the file may not say what was sent: close, and open anew
 * in a new process.
 * 4. Other programs may use the account (nonces.h).  A new transaction queues behind theirs, and
 * nothing is sent while one of theirs has its nonce.  A nonce that they took is given up when that
 * is final, and the call gets another, unless their transaction has made that very call, or with
 * heeds_wallet has cancelled it.
 * 5. A call that reverts in its block is run again to find out why.  Unless the contract gives a
 * reason, later calls of that function get more gas.
 * 6. Nothing is signed or sent while l1_rpc_behind holds.
 *
 * Threads: one at a time.  Calls take as long as L1's nodes; the node's event loop is no place. */
#pragma once

#include "settlement/client/freshness.h"
#include "settlement/client/submit.h"
#include "settlement/client/tx.h"
#include "storage/outbox.h"

struct l1_sender_config {
    struct l1_rpc *rpc;        /* borrowed */
    const char *path;          /* of the file, made when there is none */
    const char *locks;         /* the account's file of nonce locks; NULL: none */
    struct td_secp_key secret; /* of the account; the caller wipes its copy */
    uint64_t chain_id;         /* L1's; checked at the first look */
    enum l1_tag final;         /* which blocks end an intent */
    uint64_t min_tip;          /* wei per gas */
    bool daemon;               /* it waits only so long for a nonce that is locked and in no pool */
    bool heeds_wallet; /* another program's empty transfer to the account ends the nonce's intent */
    /* Estimates get only the gas that a call's gas_max allows, for calls whose callee may be slow
     * on purpose.  One that needs more may then count as reverting, not as too large.  Reverts add
     * gas (invariant 5) only to calls with needs_reserve. */
    bool caps_estimates;
    struct l1_outbox_config outbox;
    /* `key` is about to be sent.  Look at L1 as it is `at` this block.  NULL: always needed. */
    enum l1_need (*need)(void *ctx, const char *key, const struct l1_head *at);
    /* Before an action is carried out: for logs.  key: "" for a filler.  May be NULL. */
    void (*trace)(void *ctx, const struct l1_outbox_action *action, const char *key);
    void *ctx;
};

struct l1_sender;

/* As store_outbox_open; TD_E_RANGE, too, for what is no secret key. */
TD_MUST_CHECK enum td_error l1_sender_open(struct l1_sender **out,
                                           const struct l1_sender_config *config,
                                           struct store_error *error);
/* What that would say of the owner's file, but for its lock; nothing is changed.  TD_E_NOTFOUND: it
 * would be made. */
TD_MUST_CHECK enum td_error l1_sender_check(const char *path,
                                            const struct store_outbox_owner *owner,
                                            struct store_error *error);
/* NULL is allowed.  The key is wiped. */
void l1_sender_close(struct l1_sender *s);

/* TD_E_EXISTS: there is one of this key.  TD_E_LIMIT: too many open ones.  TD_E_NOTFOUND: `after`
 * (the key of another; NULL: none) is unknown, or was reverted.  TD_E_MALFORMED: no node would take
 * such a call (l1_call_flaw).  Others: invariant 3.  l1_sender_why says it in words. */
TD_MUST_CHECK enum td_error l1_sender_add(struct l1_sender *s, const char *key, const char *after,
                                          const struct l1_call *call);

/* Look at L1 and do what is due.  TD_E_BUSY: L1's nodes do not answer or do not agree; nothing is
 * lost.  TD_E_CANCELLED.  Others: invariant 3. */
TD_MUST_CHECK enum td_error l1_sender_step(struct l1_sender *s);
/* For loops: a step about once per block of L1, and at once after an intent was added.  Otherwise
 * it makes no request and returns the last result. */
TD_MUST_CHECK enum td_error l1_sender_poll(struct l1_sender *s);
/* The same for a caller that follows the head itself.  With nothing to send it steps only every few
 * blocks. */
TD_MUST_CHECK enum td_error l1_sender_follow(struct l1_sender *s, const struct l1_head *head);

/* Sets *out to the gas of a new storage slot, which is measured after a step and again every hour,
 * or to 0 without a measurement in the last three hours.  TD_E_BUSY, TD_E_IO: the endpoints have
 * never answered. */
TD_MUST_CHECK enum td_error l1_sender_slot_gas(struct l1_sender *s, uint64_t *out);

/* What the limits learned from rejections say to a call: l1_outbox_admits. */
enum l1_verdict l1_sender_admits(const struct l1_sender *s, uint64_t estimate, uint64_t bytes);

/* Have `told` called when every endpoint rejects a transaction for a new reason, with their words,
 * and when one has `reverted` in a block, with the cause. */
void l1_sender_on_failure(struct l1_sender *s,
                          void (*told)(void *ctx, const char *key, const char *text, bool reverted),
                          void *ctx);

/* Why the last call failed; after a step that did not, what was wrong on the way, or "". */
const char *l1_sender_why(const struct l1_sender *s);
const struct td_addr *l1_sender_account(const struct l1_sender *s);

enum l1_stage {
    L1_STAGE_WAITING, /* for what it comes after, its owner, a nonce, or cheaper gas */
    L1_STAGE_REFUSED, /* for L1, which would revert it as things stand; tried again ever more seldom
                       */
    L1_STAGE_SENT,
    L1_STAGE_MINED, /* in a block that may still be undone */
    L1_STAGE_FINISHED,
};

struct l1_progress {
    enum l1_stage stage;
    enum l1_outcome outcome;         /* FINISHED */
    uint8_t reason[L1_REVERT_BYTES]; /* REFUSED: zeros when the contract gives none */
    bool success;                    /* MINED: not reverted */
    struct td_hash tx;   /* SENT: the newest variant; MINED and FINISHED, unless nothing was sent */
    uint64_t block, gas; /* FINISHED; the block also when MINED */
    bool blobs;          /* not FINISHED: the call has some */
    bool too_large;      /* REFUSED: for its gas or bytes, not by the contract */
    bool cancelled;      /* SENT, MINED: an empty transfer has taken its place */
    bool nonce_used;     /* SENT: by a transaction in a block that is not known to be this one */
    enum l1_verdict verdict; /* SENT: what endpoints last said to it */
    uint32_t reverts;        /* of all tries of its name; set by l1_sender_last_try only */
};
/* TD_E_NOTFOUND: no such key, or finished long ago. */
TD_MUST_CHECK enum td_error l1_sender_get(struct l1_sender *s, const char *key,
                                          struct l1_progress *out);

/* Why a call has reverted in its block. */
struct l1_failure {
    char key[STORE_OUTBOX_KEY_BYTES];
    bool by_contract; /* else it lacked gas, or may have */
    bool out_of_gas;  /* it did */
    char text[L1_REVERT_TEXT_BYTES];
};
/* The newest of the intent with the key `name`, or of a try of that name; valid until the next
 * step. NULL without one: only this process's last few are kept. */
const struct l1_failure *l1_sender_failure(const struct l1_sender *s, const char *name);

/* The call of an open intent, valid until `s` is used again.  TD_E_NOTFOUND: no such key, or
 * finished. */
TD_MUST_CHECK enum td_error l1_sender_call(struct l1_sender *s, const char *key,
                                           struct l1_call *out);

/* What may take several tries has a name, and its keys are "NAME, try 1", "NAME, try 2", ….
 * The newest try that was needed; TD_E_NOTFOUND when there is none. */
TD_MUST_CHECK enum td_error l1_sender_last_try(struct l1_sender *s, const char *name,
                                               struct l1_progress *out);
/* Add the next try, unless one is open: TD_E_EXISTS.  One that was cancelled in a block, or
 * reverted L1_PRESUMED_DEPTH blocks ago, is not waited for; with may_cancel, neither is the first
 * that reverted with gas to spare.  Other errors as l1_sender_add. */
TD_MUST_CHECK enum td_error l1_sender_try(struct l1_sender *s, const char *name,
                                          const struct l1_call *call);

/* Whether l1_sender_try would add one. */
bool l1_sender_may_try(struct l1_sender *s, const char *name);

/* Keys and ids of up to `cap` open intents, the oldest first. */
TD_MUST_CHECK enum td_error l1_sender_list(struct l1_sender *s, struct store_intent *out,
                                           size_t cap, size_t *count);

/* Without waiting: what is in no block goes out again, with higher fees where that can help and
 * the limits allow, and what L1 refused is tried at the next step.  Errors: invariant 3. */
TD_MUST_CHECK enum td_error l1_sender_resubmit(struct l1_sender *s);

/* What keeps transactions from L1 until somebody acts or L1 changes. */
enum l1_obstacle {
    L1_OBSTACLE_NONE,
    L1_OBSTACLE_ENDPOINT,  /* too few answer: nonce, estimate, submission or receipt */
    L1_OBSTACLE_FUNDS,     /* the account cannot pay */
    L1_OBSTACLE_FEE_CAP,   /* at this price the fee exceeds the endpoints' cap */
    L1_OBSTACLE_MAX_FEE,   /* the price exceeds what max_fee allows */
    L1_OBSTACLE_TOO_LARGE, /* more gas or bytes than L1 or the endpoints allow */
    L1_OBSTACLE_REJECTED,  /* by the pools, for any other reason */
    L1_OBSTACLE_REVERTS,   /* again and again, in estimates */
    L1_OBSTACLE_UNMINED,   /* endpoints accept it, and no block takes it */
    L1_OBSTACLE_BEHIND,    /* the endpoints' head is stale or rewound (freshness.h) */
    L1_OBSTACLES,
};

struct l1_sender_state {
    bool looked;                     /* the two below are known */
    struct l1_head head, final;      /* at the last good look */
    uint64_t looked_ms;              /* when that was, on the monotonic clock */
    uint32_t open, waiting, refused; /* intents; those without a nonce; those L1 would revert */
    uint32_t nonces;                 /* that are not final */
    uint32_t cancelling;             /* of those, cancellations that are in no block */
    uint64_t fee;                    /* wei per gas that a transaction now costs */
    bool lacks_history;  /* a command's endpoints have pruned the block of its transaction */
    bool too_dear, poor; /* more than half of max_fee; the account cannot pay */
    uint64_t blob_fee;   /* wei per blob gas; 0: the endpoints name none */
    bool blobs_too_dear; /* more than half of max_fee */
    struct l1_outbox_counts counts;
    uint64_t finished[L1_OUTCOMES]; /* since opening, by outcome */
    uint64_t fees_gwei;             /* that those have cost */
    uint64_t next_nonce;            /* that an intent would get */
    bool awaits_prices;             /* fee history has not been read yet, and is asked for again */
    bool behind;                    /* another program's transaction must go first ... */
    uint64_t behind_nonce;          /* ... which has this nonce */
    bool has_balance;
    struct td_wei balance;
    struct td_wei needed, needed_fees; /* if poor: the balance that would do; of that, for gas */
    enum l1_obstacle obstacle;         /* at the last step; l1_sender_why has it in words */
    char rejection[200];               /* the last one, for people; empty once all are accepted */
};
void l1_sender_state(const struct l1_sender *s, struct l1_sender_state *out);
