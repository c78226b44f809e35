/* Between sender.c (opening, intents, their progress), sender_step.c (what is done on L1) and
 * sender_gas.c (estimates and reverts). */
#pragma once

#include "base/host/clock.h"
#include "settlement/client/account.h"
#include "settlement/client/nonces.h"
#include "settlement/client/pace.h"
#include "settlement/client/sender.h"

/* An intent that L1 would revert. */
struct refused {
    uint64_t intent, wait_ms, again_ms;
    uint8_t reason[L1_REVERT_BYTES];
    bool too_large;
    char text[160]; /* for people */
};

/* As many as can be in one block. */
#define FAILURES_MAX L1_OPEN_MAX

struct failure {
    struct l1_failure is;
    uint64_t intent, block, at_ms;
    struct td_hash function; /* whose calls get ... */
    uint64_t extra_gas;      /* ... this much beyond their estimate */
};

struct l1_sender {
    struct l1_sender_config config;
    struct td_clock clock;
    struct store_outbox *store;
    struct store_error error;
    int locks;           /* nonces.h */
    uint64_t free_nonce; /* while the owner is asked about it; else 0 */
    struct td_secp *secp;
    struct td_secp_key key;
    struct td_addr account;
    struct td_arena room;
    bool checked; /* L1 is the one that is meant */
    struct l1_account view;
    struct l1_pace pace;
    void (*told)(void *ctx, const char *key, const char *text, bool reverted);
    void *told_ctx;
    bool changed;       /* by the owner, since the last step */
    bool reorged;       /* since the last look */
    enum td_error last; /* result of the last step */
    uint64_t stepped_ms, stepped_block, anchored_ms, moved_ms;
    struct {
        bool is; /* a transaction with this nonce is the next, and in no block */
        uint64_t nonce, since_ms, since_block;
    } pending;
    struct {
        bool is; /* the account's next nonce was found locked, and in no pool */
        uint64_t nonce, since_ms;
    } locked;
    char obstacle[sizeof(struct store_error)];
    struct l1_sender_state state;
    struct l1_receipt receipt; /* of the last nonce that was found out, and its transaction */
    struct td_hash receipt_tx;
    struct {
        bool preferred;   /* the endpoints take sidecars in that fork's form */
        uint64_t intent;  /* whose sidecar was converted last; 0: none */
        uint8_t *sidecar; /* malloc'ed */
        size_t len;
    } prague;
    uint64_t slot_gas, slot_ms; /* l1_rpc_slot_gas, and when it was measured; 0: never */
    uint64_t failure_count;
    struct failure failures[FAILURES_MAX]; /* the newest, by their number modulo this */
    uint32_t refused_count;
    struct refused refused[L1_INTENTS_MAX];
    struct l1_outbox outbox;
};

static inline uint64_t l1_sender_now_ms(const struct l1_sender *s)
{
    return td_clock_mono_ns(&s->clock) / 1000000u;
}

/* Sets what l1_sender_why says, and returns `err`. */
enum td_error l1_sender_say(struct l1_sender *s, enum td_error err, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* NULL unless the intent's last estimate failed. */
struct refused *l1_sender_find_refused(struct l1_sender *s, uint64_t intent);
/* The call of an intent, in s->room until the next one; of intent 0, an empty transfer.  Errors of
 * store_outbox_content. */
TD_MUST_CHECK enum td_error l1_sender_load_call(struct l1_sender *s, uint64_t intent,
                                                struct l1_call *out);
/* l1_rpc_estimate at the head, with the gas that the call gets beyond it, as far as the known
 * limits and call->gas_max admit.  L1_ESTIMATE_FUNDS also if the account cannot pay for that. */
TD_MUST_CHECK enum td_error l1_sender_estimate(struct l1_sender *s, const struct l1_call *call,
                                               struct l1_estimate *out);
/* Find out, once, why `tx` has reverted as s->receipt says.  Errors of l1_sender_load_call. */
TD_MUST_CHECK enum td_error l1_sender_diagnose(struct l1_sender *s,
                                               const struct store_outbox_tx *tx, const char *key);
/* Give the outbox an event and carry out what follows.  Errors: invariant 3 of sender.h. */
TD_MUST_CHECK enum td_error l1_sender_run(struct l1_sender *s, const struct l1_outbox_event *e);
