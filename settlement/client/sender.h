/* Sends to L1 what shall happen there, once: the shell around outbox.h, with L1's nodes (rpc.h),
 * the account's key and the file that remembers (storage/outbox.h).
 *
 *     add("commit 12", call) ─▶ file ─▶ step ─▶ step ─▶ ... ─▶ get("commit 12"): done in block 1234
 *                                        │
 *                                        ╰─▶ need("commit 12")?  yes, later, or no longer
 *
 * 1. add returns once the intent is on disk; a key that is there is the same intent, whoever adds
 * it again after a restart.
 * 2. Right before an intent gets its nonce, its owner is asked, and L1 whether it would go through:
 * what would revert waits, costs nothing, and says so (L1_STAGE_REFUSED).
 * 3. After an error other than TD_E_BUSY the file may not say what was sent: close, and open anew
 * in a new process.
 * 4. One account serves one sender.  Whoever uses its key beside it costs time, not money: a nonce
 * that was taken is given up when that is final.
 *
 * Threads: one at a time.  Calls take as long as L1's nodes; the node's event loop is no place. */
#pragma once

#include "settlement/client/rpc.h"
#include "settlement/client/tx.h"
#include "storage/outbox.h"

struct l1_sender_config {
    struct l1_rpc *rpc; /* borrowed */
    const char *path;   /* of the file, made when there is none */
    uint8_t secret[32]; /* of the account; the caller wipes its copy */
    uint64_t chain_id;  /* L1's; checked at the first look */
    enum l1_tag final;  /* which blocks end an intent */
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
/* NULL is allowed.  The key is wiped. */
void l1_sender_close(struct l1_sender *s);

/* TD_E_EXISTS: there is one of this key.  TD_E_LIMIT: too many open ones.  TD_E_NOTFOUND: `after`
 * (the key of another; NULL: none) is unknown, or was reverted.  TD_E_MALFORMED: no node would take
 * such a call (l1_call_flaw).  Others: invariant 3.  l1_sender_why says it in words. */
TD_MUST_CHECK enum td_error l1_sender_add(struct l1_sender *s, const char *key, const char *after,
                                          const struct l1_call *call);

/* Look at L1 and do what is due; every few seconds.  Without anything open it looks once a slot of
 * L1. TD_E_BUSY: L1's nodes do not answer or do not agree; nothing is lost.  TD_E_CANCELLED.
 * Others: invariant 3. */
TD_MUST_CHECK enum td_error l1_sender_step(struct l1_sender *s);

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
    enum l1_outcome outcome; /* FINISHED */
    uint8_t reason[4];       /* REFUSED: how the contract says why, zeros when it does not */
    bool success;            /* MINED: not reverted */
    struct td_hash tx;   /* SENT: the newest variant; MINED and FINISHED, unless nothing was sent */
    uint64_t block, gas; /* FINISHED */
};
/* TD_E_NOTFOUND: no such key, or finished long ago. */
TD_MUST_CHECK enum td_error l1_sender_get(struct l1_sender *s, const char *key,
                                          struct l1_progress *out);

/* What may take several tries has a name, and its keys are "NAME, try 1", "NAME, try 2", ….
 * The newest try that was needed; TD_E_NOTFOUND when there is none. */
TD_MUST_CHECK enum td_error l1_sender_last_try(struct l1_sender *s, const char *name,
                                               struct l1_progress *out);
/* Add the next try, unless one is open: TD_E_EXISTS.  Other errors as l1_sender_add. */
TD_MUST_CHECK enum td_error l1_sender_try(struct l1_sender *s, const char *name,
                                          const struct l1_call *call);

/* Keys and ids of up to `cap` open intents, the oldest first. */
TD_MUST_CHECK enum td_error l1_sender_list(struct l1_sender *s, struct store_intent *out,
                                           size_t cap, size_t *count);

/* Without waiting: what is in no block goes out again, with higher fees where the limit allows, and
 * what L1 refused is tried at the next step.  Errors: invariant 3. */
TD_MUST_CHECK enum td_error l1_sender_resubmit(struct l1_sender *s);

struct l1_sender_state {
    bool looked;                     /* the two below are known */
    struct l1_head head, final;      /* at the last good look */
    uint64_t looked_ms;              /* when that was, on the monotonic clock */
    uint32_t open, waiting, refused; /* intents; those without a nonce; those L1 would revert */
    uint32_t nonces;                 /* that are not final */
    uint64_t fee;                    /* wei per gas that a transaction now costs */
    bool too_dear, poor;             /* more than half of max_fee; the account cannot pay */
    struct l1_outbox_counts counts;
    uint64_t finished[L1_BLOCKED + 1]; /* since opening, by outcome */
};
void l1_sender_state(const struct l1_sender *s, struct l1_sender_state *out);
