#include "settlement/client/sender.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "base/host/clock.h"
#include "base/host/mem.h"
#include "base/host/secret.h"
#include "settlement/client/account.h"
#include "settlement/client/pace.h"
#include "settlement/client/rpc_internal.h"

#define FILLER_GAS_V1 21000u /* in files of version 1 */
/* A call's content, and the bytes signed of it. */
#define ROOM_BYTES (2 * (size_t)STORE_OUTBOX_CONTENT_BYTES + 4096u)
#define REFUSED_FIRST_MS 4000u
#define REFUSED_MOST_MS 60000u
/* A revert is reported from this pause on: the first ones are races with other senders. */
#define REFUSED_TOLD_MS 16000u
/* Blocks between steps while transactions only wait for finality. */
#define FINALITY_BLOCKS 4u
/* With the head unchanged, between steps while something is to be sent. */
#define RETRY_MS 12000u
#define ANCHOR_MS 3600000u
#define PAGE 32u

/* An intent that L1 would revert. */
struct refused {
    uint64_t intent, wait_ms, again_ms;
    uint8_t reason[4];
    bool too_large;
    char text[160]; /* for people */
};

struct l1_sender {
    struct l1_sender_config config;
    struct td_clock clock;
    struct store_outbox *store;
    struct store_error error;
    struct td_secp *secp;
    struct td_secp_key key;
    struct td_addr account;
    struct td_arena room;
    bool checked; /* L1 is the one that is meant */
    struct l1_account view;
    struct l1_pace pace;
    void (*told)(void *ctx, const char *key, const char *text);
    void *told_ctx;
    bool changed;       /* by the owner, since the last step */
    enum td_error last; /* result of the last step */
    uint64_t stepped_ms, stepped_block, anchored_ms, moved_ms;
    char obstacle[sizeof(struct store_error)];
    struct l1_sender_state state;
    struct l1_receipt receipt; /* of the last nonce that was found out, and its transaction */
    struct td_hash receipt_tx;
    uint32_t refused_count;
    struct refused refused[L1_INTENTS_MAX];
    struct l1_outbox outbox;
};

static uint64_t now_ms(const struct l1_sender *s)
{
    return td_clock_mono_ns(&s->clock) / 1000000u;
}

__attribute__((format(printf, 3, 4))) static enum td_error
say(struct l1_sender *s, enum td_error err, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(s->error.text, sizeof s->error.text, format, args);
    va_end(args);
    return err;
}

/* The first one of a step counts. */
__attribute__((format(printf, 3, 4))) static void obstruct(struct l1_sender *s, enum l1_obstacle by,
                                                           const char *format, ...)
{
    va_list args;
    s->state.poor = s->state.poor || by == L1_OBSTACLE_FUNDS;
    if (s->state.obstacle != L1_OBSTACLE_NONE)
        return;
    s->state.obstacle = by;
    va_start(args, format);
    vsnprintf(s->obstacle, sizeof s->obstacle, format, args);
    va_end(args);
}

const char *l1_sender_why(const struct l1_sender *s)
{
    return s->error.text[0] != '\0' ? s->error.text : s->obstacle;
}

void l1_sender_on_rejection(struct l1_sender *s,
                            void (*told)(void *ctx, const char *key, const char *text), void *ctx)
{
    s->told = told;
    s->told_ctx = ctx;
}

const struct td_addr *l1_sender_account(const struct l1_sender *s)
{
    return &s->account;
}

/* ---- what L1 would revert */

static struct refused *find_refused(struct l1_sender *s, uint64_t intent)
{
    for (uint32_t i = 0; i < s->refused_count; i++)
        if (s->refused[i].intent == intent)
            return &s->refused[i];
    return NULL;
}

static void forget_refused(struct l1_sender *s, uint64_t intent)
{
    struct refused *r = find_refused(s, intent);
    if (r != NULL)
        *r = s->refused[--s->refused_count];
}

static struct refused *remember_refused(struct l1_sender *s, uint64_t intent)
{
    struct refused *r = find_refused(s, intent);
    if (r == NULL) {
        TD_ASSERT(s->refused_count < L1_INTENTS_MAX);
        r = &s->refused[s->refused_count++];
        *r = (struct refused){.intent = intent, .wait_ms = REFUSED_FIRST_MS / 2};
    }
    r->wait_ms = 2 * r->wait_ms < REFUSED_MOST_MS ? 2 * r->wait_ms : REFUSED_MOST_MS;
    r->again_ms = now_ms(s) + r->wait_ms;
    return r;
}

/* ---- transactions */

/* The call of an intent, in s->room; of none: the account pays itself nothing. */
static enum td_error load_call(struct l1_sender *s, uint64_t intent, struct l1_call *out)
{
    struct td_bytes content;
    td_arena_reset(&s->room);
    *out = (struct l1_call){.to = s->account, .gas_limit = FILLER_GAS_V1};
    if (intent == 0)
        return TD_OK;
    enum td_error err = store_outbox_content(s->store, intent, &s->room, &content, &s->error);
    if (err == TD_OK && l1_call_decode(out, content) != TD_OK)
        err = say(s, TD_E_CORRUPT, "an intent on disk is damaged");
    return err;
}

/* Signed bytes in s->room. */
static enum td_error sign(struct l1_sender *s, const struct store_outbox_tx *tx,
                          struct td_bytes *out, struct td_hash *hash, size_t *data_len)
{
    struct l1_call call;
    struct td_writer w;
    const struct l1_fees fees = {.cap = tx->cap, .tip = tx->tip, .blob = tx->blob};
    const struct l1_signer by = {.secp = s->secp, .key = &s->key, .chain_id = s->config.chain_id};
    enum td_error err = load_call(s, tx->cancels ? 0 : tx->intent, &call);
    if (err != TD_OK)
        return err;
    if (tx->gas != 0)
        call.gas_limit = tx->gas;
    *data_len = call.data.len;
    size_t cap = l1_call_size(&call) + L1_TX_OVERHEAD_BYTES;
    td_writer_init(&w, td_arena_get(&s->room, cap, 8), cap);
    TD_ASSERT(w.ptr != NULL);
    err = l1_tx_sign(&w, hash, &by, tx->nonce, &fees, &call);
    *out = td_bytes_of(w.ptr, w.len);
    return err == TD_OK ? TD_OK : say(s, err, "cannot sign: %s", td_error_text(err));
}

static enum td_error keep(struct l1_sender *s, const struct l1_outbox_action *a)
{
    struct td_bytes bytes;
    struct store_outbox_tx tx = {.nonce = a->nonce,
                                 .variant = a->variant,
                                 .intent = a->intent,
                                 .cap = a->fees.cap,
                                 .tip = a->fees.tip,
                                 .blob = a->fees.blob,
                                 .gas = a->gas,
                                 .cancels = a->cancels};
    size_t data_len;
    enum td_error err = sign(s, &tx, &bytes, &tx.hash, &data_len);
    return err == TD_OK ? store_outbox_put_tx(s->store, &tx, &s->error) : err;
}

static enum td_error send_variant(struct l1_sender *s, const struct l1_outbox_action *a,
                                  const char *key, struct l1_outbox_event *answer)
{
    struct store_outbox_tx tx;
    struct td_bytes bytes;
    struct td_hash hash;
    size_t count, data_len = 0;
    enum td_error err = store_outbox_txs(s->store, a->nonce, a->variant, &tx, 1, &count, &s->error);
    if (err == TD_OK && (count == 0 || tx.nonce != a->nonce || tx.variant != a->variant))
        err = say(s, TD_E_CORRUPT, "a transaction that was signed is not on disk");
    if (err == TD_OK)
        err = sign(s, &tx, &bytes, &hash, &data_len);
    if (err == TD_OK && !td_hash_eq(&hash, &tx.hash))
        err = say(s, TD_E_CORRUPT, "a transaction on disk is damaged: its hash is another");
    if (err != TD_OK)
        return err;
    const enum l1_verdict verdict = l1_rpc_submit(s->config.rpc, bytes, &answer->u.sent.cap_wei);
    const char *name = key[0] != '\0' ? key : "an empty transfer", *why = l1_rpc_why(s->config.rpc);
    if (verdict == L1_TX_NO_ANSWER)
        obstruct(s, L1_OBSTACLE_ENDPOINT, "cannot send %s: %s", name, why);
    else if (verdict > L1_TX_NONCE_USED)
        snprintf(s->state.rejection, sizeof s->state.rejection, "L1 rejects %.50s: %.130s", name,
                 why);
    const struct l1_slot *slot = l1_outbox_slot(&s->outbox, a->intent);
    if (verdict > L1_TX_NONCE_USED && verdict != L1_TX_NO_ANSWER && s->told != NULL &&
        (slot == NULL || slot->verdict != verdict))
        s->told(s->told_ctx, name, why);
    answer->kind = L1_EV_SENT;
    answer->u.sent.nonce = a->nonce;
    answer->u.sent.verdict = verdict;
    answer->u.sent.bytes = data_len;
    return TD_OK;
}

/* ---- questions */

static enum td_error estimate(struct l1_sender *s, const struct l1_call *call,
                              struct l1_estimate *out)
{
    const struct l1_rpc_call try = {.from = s->account,
                                    .to = call->to,
                                    .create = call->create,
                                    .value = call->value,
                                    .data = call->data};
    /* A contract that looks at blobs cannot be asked without them. */
    *out = (struct l1_estimate){.result = L1_ESTIMATE_OK, .gas = call->gas_limit};
    return call->blob_count > 0 ? TD_OK : l1_rpc_estimate(s->config.rpc, &try, &s->view.head, out);
}

static void report_refused(struct l1_sender *s, const struct refused *r, const char *key)
{
    if (r->too_large)
        obstruct(s, L1_OBSTACLE_TOO_LARGE, "%s is too large for L1: %s", key, r->text);
    else if (r->wait_ms >= REFUSED_TOLD_MS)
        obstruct(s, L1_OBSTACLE_REVERTS, "L1 would revert %s (error 0x%02x%02x%02x%02x)", key,
                 r->reason[0], r->reason[1], r->reason[2], r->reason[3]);
}

/* Whether a call with this estimate may have a nonce now; if not, why is recorded. */
static bool admit(struct l1_sender *s, uint64_t intent, const char *key, size_t bytes,
                  const struct l1_estimate *e)
{
    const char *why = l1_rpc_why(s->config.rpc);
    const enum l1_verdict limit =
        e->result == L1_ESTIMATE_OK ? l1_outbox_admits(&s->outbox, e->gas, bytes) : L1_TX_OTHER;
    if (limit == L1_TX_ACCEPTED || limit == L1_TX_FEE_CAP || e->result == L1_ESTIMATE_FUNDS) {
        forget_refused(s, intent);
        if (limit == L1_TX_FEE_CAP)
            obstruct(s, L1_OBSTACLE_FEE_CAP,
                     "%s needs %" PRIu64 " gas, which at this price exceeds the endpoints' fee cap",
                     key, e->gas);
        else if (limit != L1_TX_ACCEPTED)
            obstruct(s, L1_OBSTACLE_FUNDS, "the account cannot pay for %s: %s", key, why);
        return limit == L1_TX_ACCEPTED;
    }
    struct refused *r = remember_refused(s, intent);
    r->too_large = e->result != L1_ESTIMATE_REVERTS;
    memcpy(r->reason, e->reason, sizeof r->reason);
    snprintf(r->text, sizeof r->text, "%s",
             e->result == L1_ESTIMATE_OK ? "the endpoints rejected one of this size" : why);
    report_refused(s, r, key);
    return false;
}

static enum td_error is_needed(struct l1_sender *s, const struct l1_outbox_action *a,
                               const char *key, struct l1_outbox_event *answer)
{
    struct l1_call call;
    struct l1_estimate e;
    const struct refused *r = find_refused(s, a->intent);
    answer->kind = L1_EV_NEED;
    answer->u.need.intent = a->intent;
    answer->u.need.answer =
        s->config.need == NULL ? L1_NEED_YES : s->config.need(s->config.ctx, key, &s->view.head);
    if (answer->u.need.answer != L1_NEED_YES)
        return TD_OK;
    answer->u.need.answer = L1_NEED_LATER;
    if (r != NULL && now_ms(s) < r->again_ms) {
        report_refused(s, r, key);
        return TD_OK;
    }
    enum td_error err = load_call(s, a->intent, &call);
    if (err != TD_OK || !l1_outbox_has_nonce(&s->outbox, call.blob_count > 0))
        return err;
    if (estimate(s, &call, &e) != TD_OK) {
        obstruct(s, L1_OBSTACLE_ENDPOINT, "no gas estimate for %s: %s", key,
                 l1_rpc_why(s->config.rpc));
    } else if (admit(s, a->intent, key, call.data.len, &e)) {
        answer->u.need.answer = L1_NEED_YES;
        answer->u.need.gas = e.gas;
    }
    return TD_OK;
}

static enum td_error estimate_again(struct l1_sender *s, const struct l1_outbox_action *a,
                                    struct l1_outbox_event *answer)
{
    struct l1_call call;
    struct l1_estimate e;
    enum td_error err = load_call(s, a->cancels ? 0 : a->intent, &call);
    answer->kind = L1_EV_ESTIMATED;
    answer->u.estimated.nonce = a->nonce;
    if (err == TD_OK && estimate(s, &call, &e) == TD_OK) {
        answer->u.estimated.gas = e.result == L1_ESTIMATE_OK ? e.gas : 0;
        answer->u.estimated.fails =
            e.result == L1_ESTIMATE_REVERTS || e.result == L1_ESTIMATE_TOO_LARGE;
    }
    return err;
}

/* Which transaction used a nonce: newest variant first.  No answer while L1's nodes differ. */
static enum td_error find(struct l1_sender *s, const struct l1_outbox_action *a, bool *found,
                          struct l1_outbox_event *answer)
{
    struct store_outbox_tx txs[L1_VARIANTS_MAX];
    size_t count;
    enum td_error err =
        store_outbox_txs(s->store, a->nonce, 0, txs, L1_VARIANTS_MAX, &count, &s->error);
    while (count > 0 && txs[count - 1].nonce != a->nonce)
        count--;
    answer->kind = L1_EV_FOUND;
    answer->u.found.nonce = a->nonce;
    *found = false;
    bool unanswered = false;
    while (err == TD_OK && count-- > 0) {
        enum td_error seen = l1_rpc_receipt(s->config.rpc, &txs[count].hash, &s->receipt, NULL);
        if (seen == TD_E_NOTFOUND)
            continue;
        if (seen != TD_OK) {
            /* An endpoint that is still indexing says so of every hash that it lacks. */
            unanswered = true;
            if (l1_rpc_cause(s->config.rpc) == L1_CAUSE_BEHIND)
                continue;
            break;
        }
        s->receipt_tx = txs[count].hash;
        answer->u.found.ours = true;
        answer->u.found.success = s->receipt.success == 1;
        answer->u.found.variant = txs[count].variant;
        answer->u.found.cancels = txs[count].cancels;
        answer->u.found.block = s->receipt.block;
        *found = !a->final || s->receipt.block <= s->view.settled;
        return TD_OK;
    }
    if (unanswered)
        obstruct(s, L1_OBSTACLE_ENDPOINT, "no receipt for nonce %" PRIu64 ": %s", a->nonce,
                 l1_rpc_why(s->config.rpc));
    *found = !unanswered;
    return err;
}

static enum td_error finish(struct l1_sender *s, const struct l1_outbox_action *a)
{
    struct store_intent in = {.id = a->intent, .outcome = (uint32_t)a->outcome};
    if (a->has_nonce) {
        in.tx = s->receipt_tx;
        in.block = s->receipt.block;
        in.gas = s->receipt.gas_used;
    }
    forget_refused(s, a->intent);
    s->state.finished[a->outcome]++;
    return store_outbox_finish(s->store, &in, a->has_nonce ? &a->nonce : NULL, &s->error);
}

/* ---- steps */

static enum td_error act(struct l1_sender *s, const struct l1_outbox_action *a, bool *answered,
                         struct l1_outbox_event *answer)
{
    struct store_intent in = {.key = ""};
    *answered = false;
    if (a->intent != 0) {
        enum td_error err = store_outbox_get(s->store, a->intent, &in, &s->error);
        if (err != TD_OK)
            return err;
    }
    if (s->config.trace != NULL)
        s->config.trace(s->config.ctx, a, in.key);
    switch (a->kind) {
    case L1_DO_ASK:
        *answered = true;
        return is_needed(s, a, in.key, answer);
    case L1_DO_KEEP:
        return keep(s, a);
    case L1_DO_SEND:
        *answered = true;
        return send_variant(s, a, in.key, answer);
    case L1_DO_ESTIMATE:
        *answered = true;
        return estimate_again(s, a, answer);
    case L1_DO_FIND:
        return find(s, a, answered, answer);
    case L1_DO_FINISH:
        return finish(s, a);
    case L1_DO_FREE:
        return store_outbox_free(s->store, a->nonce, &s->error);
    }
    return TD_OK;
}

/* An event, its actions, and their answers; five deep at most: a look, a question, a rejection, an
 * estimate, and the answer to the next variant. */
static enum td_error run(struct l1_sender *s, const struct l1_outbox_event *e)
{
    struct l1_outbox_actions actions;
    enum td_error err = TD_OK;
    l1_outbox_step(&s->outbox, e, &actions);
    for (uint32_t i = 0; i < actions.count && err == TD_OK; i++) {
        struct l1_outbox_event answer;
        bool answered;
        memset(&answer, 0, sizeof answer);
        err = act(s, &actions.list[i], &answered, &answer);
        answer.now_ms = now_ms(s);
        if (err == TD_OK && answered)
            err = run(s, &answer);
    }
    return err;
}

static enum td_error check_chain(struct l1_sender *s)
{
    uint64_t id;
    if (s->checked)
        return TD_OK;
    enum td_error err = l1_rpc_chain_id(s->config.rpc, &id);
    if (err != TD_OK)
        return err;
    s->checked = id == s->config.chain_id;
    if (!s->checked)
        l1_rpc_say(s->config.rpc, "the endpoints are of chain %" PRIu64 ", not %" PRIu64, id,
                   s->config.chain_id);
    return s->checked ? TD_OK : TD_E_BUSY;
}

/* A finalized block tells this L1 from others with its chain id (outbox_file.h). */
static enum td_error renew_anchor(struct l1_sender *s)
{
    struct l1_head final = s->view.final;
    if (s->anchored_ms != 0 && now_ms(s) - s->anchored_ms < ANCHOR_MS)
        return TD_OK;
    s->anchored_ms = now_ms(s);
    if ((s->config.final != L1_FINALIZED || td_hash_is_zero(&final.hash)) &&
        l1_rpc_head(s->config.rpc, L1_FINALIZED, &final) != TD_OK)
        return TD_OK;
    const struct store_outbox_anchor anchor = {final.number, final.time, final.hash};
    return store_outbox_put_anchor(s->store, &anchor, &s->error);
}

static enum l1_obstacle obstacle_of(enum l1_verdict v)
{
    return v == L1_TX_FUNDS                              ? L1_OBSTACLE_FUNDS
           : v == L1_TX_FEE_CAP                          ? L1_OBSTACLE_FEE_CAP
           : v == L1_TX_GAS_HIGH || v == L1_TX_OVERSIZED ? L1_OBSTACLE_TOO_LARGE
                                                         : L1_OBSTACLE_REJECTED;
}

/* What holds up the transactions that are in no block after a step, and those without a nonce. */
static void find_obstacles(struct l1_sender *s)
{
    const struct l1_outbox *o = &s->outbox;
    bool rejected = false, waiting = false, by_cap;
    for (uint32_t i = 0; i < o->slot_count; i++) {
        const struct l1_slot *slot = &o->slots[i];
        if (slot->nonce < o->look.nonce)
            continue;
        const bool refused = slot->verdict > L1_TX_OUTBID && slot->verdict != L1_TX_NO_ANSWER;
        rejected = rejected || refused;
        if (l1_outbox_priced_out(o, slot, &by_cap))
            obstruct(s, by_cap ? L1_OBSTACLE_FEE_CAP : L1_OBSTACLE_MAX_FEE,
                     "gas on L1 costs more than %s allows nonce %" PRIu64 " to offer",
                     by_cap ? "the endpoints' fee cap" : "l1.max_fee_gwei", slot->nonce);
        if (refused)
            obstruct(s, obstacle_of(slot->verdict), "%s%s",
                     slot->verdict == L1_TX_FUNDS ? "the account cannot pay: " : "",
                     s->state.rejection);
    }
    for (uint32_t i = 0; i < o->intent_count; i++)
        waiting = waiting || !o->intents[i].has_nonce;
    if (waiting && l1_outbox_too_dear(o))
        obstruct(s, L1_OBSTACLE_MAX_FEE, "gas on L1 costs more than half of l1.max_fee_gwei");
    if (!rejected)
        s->state.rejection[0] = '\0';
}

static void begin_step(struct l1_sender *s)
{
    s->error.text[0] = s->obstacle[0] = '\0';
    s->state.obstacle = L1_OBSTACLE_NONE;
    s->state.poor = s->changed = false;
    s->stepped_ms = now_ms(s);
}

static enum td_error unanswered(struct l1_sender *s, enum td_error err)
{
    obstruct(s, L1_OBSTACLE_ENDPOINT, "%s", l1_rpc_why(s->config.rpc));
    return s->last = err == TD_E_CANCELLED ? err : TD_E_BUSY;
}

static enum td_error step_at(struct l1_sender *s, const struct l1_head *newest)
{
    /* A lower head is that of an endpoint that lags, unless it lasts. */
    const bool lags = newest->number < s->view.head.number &&
                      now_ms(s) - s->moved_ms < s->config.outbox.resubmit_ms;
    const struct l1_head head = lags ? s->view.head : *newest;
    s->stepped_block = newest->number;
    enum td_error err = check_chain(s);
    if (err == TD_OK)
        err = l1_account_update(&s->view, &head, &s->outbox);
    if (err != TD_OK)
        return unanswered(s, err);
    if (!lags)
        s->moved_ms = now_ms(s);
    s->state.head = head;
    s->state.looked = true;
    s->state.looked_ms = now_ms(s);
    err = renew_anchor(s);
    if (err == TD_OK)
        err = run(s, &(struct l1_outbox_event){
                         .kind = L1_EV_LOOK, .now_ms = now_ms(s), .u.look = s->view.look});
    find_obstacles(s);
    return s->last = err;
}

enum td_error l1_sender_step(struct l1_sender *s)
{
    struct l1_head head;
    begin_step(s);
    const enum td_error err = l1_rpc_head(s->config.rpc, L1_LATEST, &head);
    (void)l1_pace_seen(&s->pace, now_ms(s), err == TD_OK ? &head : NULL);
    return err == TD_OK ? step_at(s, &head) : unanswered(s, err);
}

/* No step is made: what the last one found still holds, whatever other calls have said since. */
static enum td_error as_before(struct l1_sender *s)
{
    if (s->last == TD_OK || s->last == TD_E_BUSY)
        s->error.text[0] = '\0';
    return s->last;
}

enum td_error l1_sender_poll(struct l1_sender *s)
{
    return s->changed || l1_pace_due(&s->pace, now_ms(s)) ? l1_sender_step(s) : as_before(s);
}

enum td_error l1_sender_follow(struct l1_sender *s, const struct l1_head *head)
{
    const bool moved = !td_hash_eq(&head->hash, &s->view.head.hash);
    const bool urgent = !s->state.looked || s->last != TD_OK ||
                        l1_outbox_is_sending(&s->outbox, s->outbox.look.nonce);
    const uint64_t blocks = urgent                     ? 1
                            : s->outbox.slot_count > 0 ? FINALITY_BLOCKS
                                                       : L1_SLOW_BLOCKS;
    if (s->state.looked && s->last == TD_OK)
        s->state.head = *head;
    if (!s->changed && s->stepped_ms != 0 &&
        !(moved && head->number - s->stepped_block >= blocks) &&
        !(urgent && now_ms(s) - s->stepped_ms >= RETRY_MS))
        return as_before(s);
    begin_step(s);
    return step_at(s, head);
}

enum l1_verdict l1_sender_admits(const struct l1_sender *s, uint64_t estimate, uint64_t bytes)
{
    return l1_outbox_admits(&s->outbox, estimate, bytes);
}

/* ---- adding */

static enum td_error put_intent(struct l1_sender *s, const struct store_intent *in,
                                const struct l1_call *call)
{
    struct td_writer w;
    uint64_t id;
    size_t cap = l1_call_size(call);
    if (cap > STORE_OUTBOX_CONTENT_BYTES)
        return say(s, TD_E_MALFORMED, "%s: more than %u bytes", in->key,
                   STORE_OUTBOX_CONTENT_BYTES);
    td_arena_reset(&s->room);
    td_writer_init(&w, td_arena_get(&s->room, cap, 8), cap);
    l1_call_encode(&w, call);
    TD_ASSERT(w.err == TD_OK);
    enum td_error err = store_outbox_add(s->store, in, td_bytes_of(w.ptr, w.len), &id, &s->error);
    if (err != TD_OK)
        return err;
    s->changed = true;
    const struct l1_outbox_event e = {
        .kind = L1_EV_ADD,
        .now_ms = now_ms(s),
        .u.add = {.id = id, .after = in->after, .blobs = call->blob_count > 0}};
    return run(s, &e);
}

enum td_error l1_sender_add(struct l1_sender *s, const char *key, const char *after,
                            const struct l1_call *call)
{
    struct store_intent in = {.kind = call->blob_count > 0}, before;
    const char *flaw = l1_call_flaw(call);
    if (flaw != NULL || key[0] == '\0' || strlen(key) >= sizeof in.key)
        return say(s, TD_E_MALFORMED, "%.60s: %s", key, flaw == NULL ? "no such key" : flaw);
    snprintf(in.key, sizeof in.key, "%s", key);
    enum td_error err = store_outbox_find(s->store, key, &before, &s->error);
    if (err != TD_E_NOTFOUND)
        return err == TD_OK ? say(s, TD_E_EXISTS, "%s: there is one already", key) : err;
    if (!l1_outbox_has_room(&s->outbox))
        return say(s, TD_E_LIMIT, "%s: %u intents are open", key, L1_INTENTS_MAX);
    if (after != NULL) {
        err = store_outbox_find(s->store, after, &before, &s->error);
        if (err == TD_OK && (before.outcome == L1_REVERTED || before.outcome >= L1_BLOCKED))
            err = TD_E_NOTFOUND;
        if (err == TD_E_NOTFOUND)
            return say(s, err, "%s: nothing to come after: %s", key, after);
        if (err != TD_OK)
            return err;
        in.after = before.outcome == L1_OPEN ? before.id : 0;
    }
    return put_intent(s, &in, call);
}

/* Fills the first key of this name that is unused, and *last as l1_sender_last_try does. */
static enum td_error walk_tries(struct l1_sender *s, const char *name,
                                char key[STORE_OUTBOX_KEY_BYTES], struct l1_progress *last)
{
    enum td_error found = TD_E_NOTFOUND;
    for (uint32_t try = 1;; try++) {
        struct l1_progress is;
        snprintf(key, STORE_OUTBOX_KEY_BYTES, "%.60s, try %" PRIu32, name, try);
        enum td_error err = l1_sender_get(s, key, &is);
        if (err != TD_OK)
            return err == TD_E_NOTFOUND ? found : err;
        if (is.outcome != L1_NOT_NEEDED) {
            *last = is;
            found = TD_OK;
        }
    }
}

enum td_error l1_sender_last_try(struct l1_sender *s, const char *name, struct l1_progress *out)
{
    char key[STORE_OUTBOX_KEY_BYTES];
    return walk_tries(s, name, key, out);
}

/* A failed try need not be final for the next to begin, since finality may stall.  The pause after
 * a revert bounds what a call costs that passes its estimate and fails in every block. */
static bool is_over(const struct l1_sender *s, const struct l1_progress *try)
{
    return try->stage == L1_STAGE_FINISHED ||
           (try->stage == L1_STAGE_MINED && !try->success &&
            (try->cancelled || s->view.head.number >= try->block + L1_PRESUMED_DEPTH));
}

bool l1_sender_may_try(struct l1_sender *s, const char *name)
{
    struct l1_progress last;
    return l1_sender_last_try(s, name, &last) != TD_OK || is_over(s, &last);
}

enum td_error l1_sender_try(struct l1_sender *s, const char *name, const struct l1_call *call)
{
    char key[STORE_OUTBOX_KEY_BYTES];
    struct l1_progress last = {.stage = L1_STAGE_FINISHED};
    enum td_error err = walk_tries(s, name, key, &last);
    if (err != TD_OK && err != TD_E_NOTFOUND)
        return err;
    return is_over(s, &last) ? l1_sender_add(s, key, NULL, call) : TD_E_EXISTS;
}

enum td_error l1_sender_resubmit(struct l1_sender *s)
{
    s->refused_count = 0;
    s->changed = true;
    return run(s, &(struct l1_outbox_event){.kind = L1_EV_RESUBMIT, .now_ms = now_ms(s)});
}

/* ---- opening */

/* A nonce's newest variant. */
static enum td_error restore_tx(struct l1_sender *s, const struct store_outbox_tx *tx)
{
    const struct l1_fees fees = {.cap = tx->cap, .tip = tx->tip, .blob = tx->blob};
    struct l1_call call = {.gas_limit = tx->gas};
    enum td_error err = tx->gas == 0 ? load_call(s, tx->intent, &call) : TD_OK;
    if (err != TD_OK && err != TD_E_NOTFOUND)
        return err;
    return err == TD_OK && l1_outbox_restore(&s->outbox, tx->nonce, tx->intent, tx->variant + 1,
                                             &fees, call.gas_limit, tx->cancels)
               ? TD_OK
               : say(s, TD_E_CORRUPT, "transactions on disk contradict each other");
}

static enum td_error restore_txs(struct l1_sender *s)
{
    struct store_outbox_tx page[PAGE], last = {.nonce = 0};
    size_t count = PAGE;
    bool some = false;
    while (count == PAGE) {
        enum td_error err = store_outbox_txs(s->store, last.nonce, some ? last.variant + 1 : 0,
                                             page, PAGE, &count, &s->error);
        if (err != TD_OK)
            return err;
        for (size_t i = 0; i <= count; i++) {
            bool ends = i < count ? page[i].nonce != last.nonce : count < PAGE;
            if (some && ends && (err = restore_tx(s, &last)) != TD_OK)
                return err;
            if (i < count)
                last = page[i];
            some = some || i < count;
        }
    }
    return TD_OK;
}

static enum td_error restore(struct l1_sender *s)
{
    struct store_intent page[PAGE];
    uint64_t above = 0;
    size_t count = PAGE;
    while (count == PAGE) {
        enum td_error err =
            store_outbox_open_intents(s->store, above, page, PAGE, &count, &s->error);
        if (err != TD_OK)
            return err;
        for (size_t i = 0; i < count; i++) {
            const struct l1_outbox_event e = {
                .kind = L1_EV_ADD,
                .u.add = {.id = page[i].id, .after = page[i].after, .blobs = page[i].kind != 0}};
            struct l1_outbox_actions none;
            if (!l1_outbox_has_room(&s->outbox) || page[i].after >= page[i].id)
                return say(s, TD_E_CORRUPT, "intents on disk contradict each other");
            l1_outbox_step(&s->outbox, &e, &none);
            above = page[i].id;
        }
    }
    return restore_txs(s);
}

static enum td_error set_up(struct l1_sender *s, struct store_error *error)
{
    struct td_secp_pub pub;
    enum td_error err = td_mem_arena_new(&s->room, ROOM_BYTES);
    s->secp = td_secp_new();
    if (err != TD_OK || s->secp == NULL)
        return TD_E_NOMEM;
    if (td_secp_key_init(s->secp, &s->key, s->config.secret) != TD_OK) {
        snprintf(error->text, sizeof error->text, "not a secret key of secp256k1");
        return TD_E_RANGE;
    }
    td_secp_key_pub(s->secp, &pub, &s->key);
    td_secp_pub_addr(s->secp, &s->account, &pub);
    const struct store_outbox_owner owner = {.account = s->account, .chain_id = s->config.chain_id};
    err = store_outbox_open(&s->store, s->config.path, &owner, error);
    if (err != TD_OK)
        return err;
    s->view =
        (struct l1_account){.rpc = s->config.rpc, .address = s->account, .tag = s->config.final};
    l1_outbox_init(&s->outbox, &s->config.outbox);
    err = restore(s);
    *error = s->error;
    return err;
}

enum td_error l1_sender_open(struct l1_sender **out, const struct l1_sender_config *config,
                             struct store_error *error)
{
    struct l1_sender *s = calloc(1, sizeof *s);
    *out = NULL;
    error->text[0] = '\0';
    if (s == NULL)
        return TD_E_NOMEM;
    s->config = *config;
    s->clock = td_clock_system();
    enum td_error err = set_up(s, error);
    s->config.path = NULL; /* the caller's */
    td_secret_wipe(s->config.secret, sizeof s->config.secret);
    if (err == TD_OK)
        *out = s;
    else
        l1_sender_close(s);
    return err;
}

void l1_sender_close(struct l1_sender *s)
{
    if (s == NULL)
        return;
    td_secp_key_reset(&s->key);
    td_secp_free(s->secp);
    td_mem_arena_free(&s->room);
    store_outbox_close(s->store);
    free(s);
}

/* ---- telling */

enum td_error l1_sender_get(struct l1_sender *s, const char *key, struct l1_progress *out)
{
    struct store_intent in;
    struct store_outbox_tx tx;
    size_t count;
    *out = (struct l1_progress){.stage = L1_STAGE_WAITING};
    enum td_error err = store_outbox_find(s->store, key, &in, &s->error);
    if (err != TD_OK)
        return err;
    if (in.outcome != L1_OPEN) {
        *out = (struct l1_progress){.stage = L1_STAGE_FINISHED,
                                    .outcome = (enum l1_outcome)in.outcome,
                                    .tx = in.tx,
                                    .block = in.block,
                                    .gas = in.gas};
        return TD_OK;
    }
    const struct refused *r = find_refused(s, in.id);
    const struct l1_slot *slot = l1_outbox_slot(&s->outbox, in.id);
    if (r != NULL) {
        out->stage = L1_STAGE_REFUSED;
        out->too_large = r->too_large;
        memcpy(out->reason, r->reason, sizeof out->reason);
    }
    if (slot == NULL)
        return TD_OK;
    bool mined = slot->state == L1_SLOT_MINED;
    out->stage = mined ? L1_STAGE_MINED : L1_STAGE_SENT;
    out->success = mined && slot->success;
    out->cancelled = mined ? slot->cancelled : slot->cancels;
    out->block = mined ? slot->mined_block : 0;
    out->verdict = slot->verdict;
    err = store_outbox_txs(s->store, slot->nonce, mined ? slot->variant : slot->variants - 1, &tx,
                           1, &count, &s->error);
    if (err == TD_OK && count == 1)
        out->tx = tx.hash;
    return err;
}

enum td_error l1_sender_list(struct l1_sender *s, struct store_intent *out, size_t cap,
                             size_t *count)
{
    return store_outbox_open_intents(s->store, 0, out, cap, count, &s->error);
}

void l1_sender_state(const struct l1_sender *s, struct l1_sender_state *out)
{
    *out = s->state;
    out->open = s->outbox.intent_count;
    out->waiting = 0;
    for (uint32_t i = 0; i < s->outbox.intent_count; i++)
        out->waiting += !s->outbox.intents[i].has_nonce;
    out->refused = s->refused_count;
    out->nonces = s->outbox.slot_count;
    out->too_dear = s->state.looked && l1_outbox_too_dear(&s->outbox);
    out->counts = s->outbox.counts;
    out->final = s->view.final;
    out->fee = s->view.look.base_fee + s->view.look.tip;
    out->next_nonce = l1_outbox_next_nonce(&s->outbox);
    out->has_balance = s->view.has_balance;
    out->balance = s->view.balance;
}
