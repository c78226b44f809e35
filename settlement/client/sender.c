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
#include "settlement/client/rpc_internal.h"

#define FILLER_GAS 21000u
/* A call's content, and the bytes signed of it. */
#define ROOM_BYTES (2 * (size_t)STORE_OUTBOX_CONTENT_BYTES + 4096u)
#define REFUSED_FIRST_MS 4000u
#define REFUSED_MOST_MS 60000u
/* With nothing to send L1 is still to be seen on the operator's pages. */
#define IDLE_LOOK_MS 12000u
#define PAGE 32u

/* An intent that L1 would revert. */
struct refused {
    uint64_t intent, wait_ms, again_ms;
    uint8_t reason[4];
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

const char *l1_sender_why(const struct l1_sender *s)
{
    return s->error.text;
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

static void remember_refused(struct l1_sender *s, uint64_t intent, const uint8_t reason[4])
{
    struct refused *r = find_refused(s, intent);
    if (r == NULL) {
        TD_ASSERT(s->refused_count < L1_INTENTS_MAX);
        r = &s->refused[s->refused_count++];
        *r = (struct refused){.intent = intent, .wait_ms = REFUSED_FIRST_MS / 2};
    }
    r->wait_ms = 2 * r->wait_ms < REFUSED_MOST_MS ? 2 * r->wait_ms : REFUSED_MOST_MS;
    r->again_ms = now_ms(s) + r->wait_ms;
    memcpy(r->reason, reason, 4);
}

/* ---- transactions */

/* The call of an intent, in s->room; of none: the account pays itself nothing. */
static enum td_error load_call(struct l1_sender *s, uint64_t intent, struct l1_call *out)
{
    struct td_bytes content;
    td_arena_reset(&s->room);
    *out = (struct l1_call){.to = s->account, .gas_limit = FILLER_GAS};
    if (intent == 0)
        return TD_OK;
    enum td_error err = store_outbox_content(s->store, intent, &s->room, &content, &s->error);
    if (err == TD_OK && l1_call_decode(out, content) != TD_OK)
        err = say(s, TD_E_CORRUPT, "an intent on disk is damaged");
    return err;
}

/* Signed bytes in s->room. */
static enum td_error sign(struct l1_sender *s, const struct store_outbox_tx *tx,
                          struct td_bytes *out, struct td_hash *hash)
{
    struct l1_call call;
    struct td_writer w;
    const struct l1_fees fees = {.cap = tx->cap, .tip = tx->tip, .blob = tx->blob};
    const struct l1_signer by = {.secp = s->secp, .key = &s->key, .chain_id = s->config.chain_id};
    enum td_error err = load_call(s, tx->intent, &call);
    if (err != TD_OK)
        return err;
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
                                 .blob = a->fees.blob};
    enum td_error err = sign(s, &tx, &bytes, &tx.hash);
    return err == TD_OK ? store_outbox_put_tx(s->store, &tx, &s->error) : err;
}

static enum td_error send_variant(struct l1_sender *s, const struct l1_outbox_action *a,
                                  struct l1_outbox_event *answer)
{
    struct store_outbox_tx tx;
    struct td_bytes bytes;
    struct td_hash hash;
    size_t count;
    enum td_error err = store_outbox_txs(s->store, a->nonce, a->variant, &tx, 1, &count, &s->error);
    if (err == TD_OK && (count == 0 || tx.nonce != a->nonce || tx.variant != a->variant))
        err = say(s, TD_E_CORRUPT, "a transaction that was signed is not on disk");
    if (err == TD_OK)
        err = sign(s, &tx, &bytes, &hash);
    if (err == TD_OK && !td_hash_eq(&hash, &tx.hash))
        err = say(s, TD_E_CORRUPT, "a transaction on disk is damaged: its hash is another");
    if (err != TD_OK)
        return err;
    enum l1_sent sent = l1_rpc_send(s->config.rpc, bytes);
    s->state.poor = sent == L1_SENT_POOR || (s->state.poor && sent != L1_SENT_TAKEN);
    if (sent != L1_SENT_TAKEN)
        say(s, TD_OK, "%s", l1_rpc_why(s->config.rpc));
    answer->kind = L1_EV_SENT;
    answer->u.sent.nonce = a->nonce;
    answer->u.sent.taken = sent == L1_SENT_TAKEN;
    return TD_OK;
}

/* ---- questions */

static enum td_error is_needed(struct l1_sender *s, const struct l1_outbox_action *a,
                               const char *key, struct l1_outbox_event *answer)
{
    struct l1_call call;
    bool reverted;
    uint8_t reason[4];
    const struct refused *r = find_refused(s, a->intent);
    answer->kind = L1_EV_NEED;
    answer->u.need.intent = a->intent;
    answer->u.need.answer =
        s->config.need == NULL ? L1_NEED_YES : s->config.need(s->config.ctx, key, &s->state.head);
    if (answer->u.need.answer != L1_NEED_YES)
        return TD_OK;
    answer->u.need.answer = L1_NEED_LATER;
    if (r != NULL && now_ms(s) < r->again_ms)
        return TD_OK;
    enum td_error err = load_call(s, a->intent, &call);
    if (err != TD_OK || !l1_outbox_has_nonce(&s->outbox, call.blob_count > 0))
        return err;
    const struct l1_rpc_call try = {.from = s->account,
                                    .to = call.to,
                                    .create = call.create,
                                    .value = call.value,
                                    .gas = call.gas_limit,
                                    .data = call.data};
    /* A contract that looks at blobs cannot be asked without them. */
    if (call.blob_count > 0) {
        answer->u.need.answer = L1_NEED_YES;
    } else if (l1_rpc_try(s->config.rpc, &try, &s->state.head, &reverted, reason) != TD_OK) {
        say(s, TD_OK, "%s", l1_rpc_why(s->config.rpc));
    } else if (reverted) {
        remember_refused(s, a->intent, reason);
    } else {
        forget_refused(s, a->intent);
        answer->u.need.answer = L1_NEED_YES;
    }
    return TD_OK;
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
    while (err == TD_OK && count-- > 0) {
        enum td_error seen = l1_rpc_receipt(s->config.rpc, &txs[count].hash, &s->receipt, NULL);
        if (seen == TD_E_NOTFOUND)
            continue;
        if (seen != TD_OK) {
            say(s, TD_OK, "%s", l1_rpc_why(s->config.rpc));
            return TD_OK;
        }
        s->receipt_tx = txs[count].hash;
        answer->u.found.ours = true;
        answer->u.found.success = s->receipt.success == 1;
        answer->u.found.variant = txs[count].variant;
        *found = !a->final || s->receipt.block <= s->state.final.number;
        return TD_OK;
    }
    *found = true;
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
        return send_variant(s, a, answer);
    case L1_DO_FIND:
        return find(s, a, answered, answer);
    case L1_DO_FINISH:
        return finish(s, a);
    case L1_DO_FREE:
        return store_outbox_free(s->store, a->nonce, &s->error);
    }
    return TD_OK;
}

/* An event, its actions, and their answers; three deep at most: a look, a question, what follows.
 */
static enum td_error run(struct l1_sender *s, const struct l1_outbox_event *e)
{
    struct l1_outbox_actions actions;
    enum td_error err = TD_OK;
    l1_outbox_step(&s->outbox, e, &actions);
    for (uint32_t i = 0; i < actions.count && err == TD_OK; i++) {
        struct l1_outbox_event answer = {.kind = L1_EV_NEED};
        bool answered;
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

static enum td_error look(struct l1_sender *s, struct l1_outbox_look *out)
{
    struct l1_rpc *rpc = s->config.rpc;
    struct l1_head head, final;
    struct l1_prices prices;
    enum td_error err = check_chain(s);
    if (err == TD_OK)
        err = l1_rpc_head(rpc, L1_LATEST, &head);
    if (err == TD_OK)
        err = l1_rpc_head(rpc, s->config.final, &final);
    if (err == TD_OK)
        err = l1_rpc_nonce(rpc, &s->account, &head, &out->nonce);
    if (err == TD_OK)
        err = l1_rpc_nonce(rpc, &s->account, &final, &out->nonce_final);
    if (err == TD_OK)
        err = l1_rpc_prices(rpc, &head, &prices);
    if (err != TD_OK)
        return err;
    out->block = head.number;
    out->base_fee = prices.base_fee;
    out->tip = prices.tip;
    out->blob_fee = prices.blob_fee;
    s->state.head = head;
    s->state.final = final;
    s->state.fee = prices.base_fee + prices.tip;
    s->state.looked = true;
    s->state.looked_ms = now_ms(s);
    return TD_OK;
}

enum td_error l1_sender_step(struct l1_sender *s)
{
    struct l1_outbox_event e = {.kind = L1_EV_LOOK};
    s->error.text[0] = '\0';
    if (s->outbox.intent_count == 0 && s->outbox.slot_count == 0 && s->state.looked &&
        now_ms(s) - s->state.looked_ms < IDLE_LOOK_MS)
        return TD_OK;
    enum td_error err = look(s, &e.u.look);
    if (err != TD_OK) {
        say(s, err, "%s", l1_rpc_why(s->config.rpc));
        return err == TD_E_CANCELLED ? err : TD_E_BUSY;
    }
    e.now_ms = now_ms(s);
    return run(s, &e);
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
        if (err == TD_OK && (before.outcome == L1_REVERTED || before.outcome == L1_BLOCKED))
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

enum td_error l1_sender_try(struct l1_sender *s, const char *name, const struct l1_call *call)
{
    char key[STORE_OUTBOX_KEY_BYTES];
    struct l1_progress last = {.stage = L1_STAGE_FINISHED};
    enum td_error err = walk_tries(s, name, key, &last);
    if (err != TD_OK && err != TD_E_NOTFOUND)
        return err;
    return last.stage == L1_STAGE_FINISHED ? l1_sender_add(s, key, NULL, call) : TD_E_EXISTS;
}

enum td_error l1_sender_resubmit(struct l1_sender *s)
{
    s->refused_count = 0;
    return run(s, &(struct l1_outbox_event){.kind = L1_EV_RESUBMIT, .now_ms = now_ms(s)});
}

/* ---- opening */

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
            const struct l1_fees fees = {.cap = last.cap, .tip = last.tip, .blob = last.blob};
            bool ends = i < count ? page[i].nonce != last.nonce : count < PAGE;
            if (some && ends &&
                !l1_outbox_restore(&s->outbox, last.nonce, last.intent, last.variant + 1, &fees))
                return say(s, TD_E_CORRUPT, "transactions on disk contradict each other");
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
        memcpy(out->reason, r->reason, sizeof out->reason);
    }
    if (slot == NULL)
        return TD_OK;
    bool mined = slot->state == L1_SLOT_MINED;
    out->stage = mined ? L1_STAGE_MINED : L1_STAGE_SENT;
    out->success = mined && slot->success;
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
}
