#include "settlement/client/sender.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/host/clock.h"
#include "base/host/mem.h"
#include "settlement/client/sender_internal.h"

/* A call's content, and the bytes signed of it. */
#define ROOM_BYTES (2 * (size_t)STORE_OUTBOX_CONTENT_BYTES + 4096u)
#define PAGE 32u

enum td_error l1_sender_say(struct l1_sender *s, enum td_error err, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(s->error.text, sizeof s->error.text, format, args);
    va_end(args);
    return err;
}

const char *l1_sender_why(const struct l1_sender *s)
{
    return s->error.text[0] != '\0' ? s->error.text : s->obstacle;
}

void l1_sender_on_failure(struct l1_sender *s,
                          void (*told)(void *ctx, const char *key, const char *text, bool reverted),
                          void *ctx)
{
    s->told = told;
    s->told_ctx = ctx;
}

const struct td_addr *l1_sender_account(const struct l1_sender *s)
{
    return &s->account;
}

/* ---- adding */

static enum td_error put_intent(struct l1_sender *s, const struct store_intent *in,
                                const struct l1_call *call)
{
    struct td_writer w;
    uint64_t id;
    size_t cap = l1_call_size(call);
    if (cap > STORE_OUTBOX_CONTENT_BYTES)
        return l1_sender_say(s, TD_E_MALFORMED, "%s: more than %u bytes", in->key,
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
        .now_ms = l1_sender_now_ms(s),
        .u.add = {.id = id, .after = in->after, .blobs = call->blob_count > 0}};
    return l1_sender_run(s, &e);
}

enum td_error l1_sender_add(struct l1_sender *s, const char *key, const char *after,
                            const struct l1_call *call)
{
    struct store_intent in = {.kind = call->blob_count > 0}, before;
    const char *flaw = l1_call_flaw(call);
    if (flaw != NULL || key[0] == '\0' || strlen(key) >= sizeof in.key)
        return l1_sender_say(s, TD_E_MALFORMED, "%.60s: %s", key,
                             flaw == NULL ? "no such key" : flaw);
    snprintf(in.key, sizeof in.key, "%s", key);
    enum td_error err = store_outbox_find(s->store, key, &before, &s->error);
    if (err != TD_E_NOTFOUND)
        return err == TD_OK ? l1_sender_say(s, TD_E_EXISTS, "%s: there is one already", key) : err;
    if (!l1_outbox_has_room(&s->outbox))
        return l1_sender_say(s, TD_E_LIMIT, "%s: %u intents are open", key, L1_INTENTS_MAX);
    if (after != NULL) {
        err = store_outbox_find(s->store, after, &before, &s->error);
        if (err == TD_OK && (before.outcome == L1_REVERTED || before.outcome == L1_BLOCKED ||
                             before.outcome == L1_CANCELLED))
            err = TD_E_NOTFOUND;
        if (err == TD_E_NOTFOUND)
            return l1_sender_say(s, err, "%s: nothing to come after: %s", key, after);
        if (err != TD_OK)
            return err;
        in.after = before.outcome == L1_OPEN ? before.id : 0;
    }
    return put_intent(s, &in, call);
}

enum td_error l1_sender_call(struct l1_sender *s, const char *key, struct l1_call *out)
{
    struct store_intent intent;
    const enum td_error err = store_outbox_find(s->store, key, &intent, &s->error);
    return err == TD_OK ? l1_sender_load_call(s, intent.id, out) : err;
}

/* Fills the first key of this name that is unused, and *last as l1_sender_last_try does. */
static enum td_error walk_tries(struct l1_sender *s, const char *name,
                                char key[STORE_OUTBOX_KEY_BYTES], struct l1_progress *last)
{
    enum td_error found = TD_E_NOTFOUND;
    uint32_t reverts = 0;
    for (uint32_t try = 1;; try++) {
        struct l1_progress is;
        snprintf(key, STORE_OUTBOX_KEY_BYTES, "%.60s, try %" PRIu32, name, try);
        enum td_error err = l1_sender_get(s, key, &is);
        if (err != TD_OK)
            return err == TD_E_NOTFOUND ? found : err;
        if (is.outcome != L1_NOT_NEEDED) {
            reverts += is.outcome == L1_REVERTED ||
                       (is.stage == L1_STAGE_MINED && !is.success && !is.cancelled);
            *last = is;
            last->reverts = reverts;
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
 * a revert bounds what a call costs that passes its estimate and fails in every block.  One revert
 * may be a reorg's doing, so an owner that builds its calls from L1's state goes on at once. */
static bool is_over(const struct l1_sender *s, const char *name, const struct l1_progress *try)
{
    const struct l1_failure *failure = l1_sender_failure(s, name);
    const bool excused = try->cancelled || (s->config.outbox.may_cancel && try->reverts == 1 &&
                                            failure != NULL && !failure->out_of_gas);
    return try->stage == L1_STAGE_FINISHED ||
           (try->stage == L1_STAGE_MINED && !try->success &&
            (excused || s->view.head.number >= try->block + L1_PRESUMED_DEPTH));
}

bool l1_sender_may_try(struct l1_sender *s, const char *name)
{
    struct l1_progress last;
    return l1_sender_last_try(s, name, &last) != TD_OK || is_over(s, name, &last);
}

enum td_error l1_sender_try(struct l1_sender *s, const char *name, const struct l1_call *call)
{
    char key[STORE_OUTBOX_KEY_BYTES];
    struct l1_progress last = {.stage = L1_STAGE_FINISHED};
    enum td_error err = walk_tries(s, name, key, &last);
    if (err != TD_OK && err != TD_E_NOTFOUND)
        return err;
    return is_over(s, name, &last) ? l1_sender_add(s, key, NULL, call) : TD_E_EXISTS;
}

enum td_error l1_sender_resubmit(struct l1_sender *s)
{
    s->refused_count = 0;
    s->changed = true;
    if (l1_rpc_behind(s->config.rpc) != NULL)
        return TD_OK;
    return l1_sender_run(
        s, &(struct l1_outbox_event){.kind = L1_EV_RESUBMIT, .now_ms = l1_sender_now_ms(s)});
}

/* ---- opening */

static enum td_error restore_tx(struct l1_sender *s, const struct store_outbox_tx *tx)
{
    const struct l1_fees fees = {.cap = tx->cap, .tip = tx->tip, .blob = tx->blob};
    struct l1_call call = {.gas_limit = tx->gas};
    enum td_error err = tx->gas == 0 ? l1_sender_load_call(s, tx->intent, &call) : TD_OK;
    if (err != TD_OK && err != TD_E_NOTFOUND)
        return err;
    (void)l1_nonce_lock(s->locks, tx->nonce); /* if it is taken, the pools decide */
    return err == TD_OK && l1_outbox_restore(&s->outbox, tx->nonce, tx->intent, tx->variant + 1,
                                             &fees, call.gas_limit, tx->cancels)
               ? TD_OK
               : l1_sender_say(s, TD_E_CORRUPT, "transactions on disk contradict each other");
}

static enum td_error restore_txs(struct l1_sender *s)
{
    struct store_outbox_tx page[PAGE];
    uint64_t nonce = 0;
    uint32_t variant = 0;
    size_t count = PAGE;
    enum td_error err = TD_OK;
    while (err == TD_OK && count == PAGE) {
        err = store_outbox_txs(s->store, nonce, variant, page, PAGE, &count, &s->error);
        for (size_t i = 0; err == TD_OK && i < count; i++) {
            err = restore_tx(s, &page[i]);
            nonce = page[i].nonce;
            variant = page[i].variant + 1;
        }
    }
    return err;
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
                return l1_sender_say(s, TD_E_CORRUPT, "intents on disk contradict each other");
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
    s->key = s->config.secret;
    if (s->key.token == NULL && td_secp_key_init(s->secp, &s->key, s->key.secret) != TD_OK) {
        snprintf(error->text, sizeof error->text, "not a secret key of secp256k1");
        return TD_E_RANGE;
    }
    td_secp_key_pub(s->secp, &pub, &s->key);
    td_secp_pub_addr(s->secp, &s->account, &pub);
    const struct store_outbox_owner owner = {.account = s->account, .chain_id = s->config.chain_id};
    err = store_outbox_open(&s->store, s->config.path, &owner, error);
    if (err != TD_OK)
        return err;
    /* Without the file, which another user may own, the pools still keep processes apart. */
    s->locks = s->config.locks != NULL ? l1_nonce_locks_open(s->config.locks) : -1;
    s->view = (struct l1_account){.rpc = s->config.rpc,
                                  .address = s->account,
                                  .tag = s->config.final,
                                  .min_tip = s->config.min_tip};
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
    s->locks = -1;
    s->clock = td_clock_system();
    enum td_error err = set_up(s, error);
    s->config.path = s->config.locks = NULL; /* the caller's */
    td_secp_key_reset(&s->config.secret);
    if (err == TD_OK)
        *out = s;
    else
        l1_sender_close(s);
    return err;
}

enum td_error l1_sender_check(const char *path, const struct store_outbox_owner *owner,
                              struct store_error *error)
{
    struct l1_sender *s = calloc(1, sizeof *s);
    (void)snprintf(error->text, sizeof error->text, "out of memory");
    if (s == NULL)
        return TD_E_NOMEM;
    s->locks = -1;
    enum td_error err = td_mem_arena_new(&s->room, ROOM_BYTES);
    if (err == TD_OK)
        err = store_outbox_open_copy(&s->store, path, owner, error);
    if (err == TD_OK) {
        l1_outbox_init(&s->outbox, &(struct l1_outbox_config){.max_fee = 1});
        err = restore(s);
        *error = s->error;
    }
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
    if (s->locks >= 0)
        close(s->locks);
    free(s->prague.sidecar);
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
    out->blobs = in.kind != 0;
    const struct refused *r = l1_sender_find_refused(s, in.id);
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
    out->nonce_used = slot->state == L1_SLOT_TAKEN;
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
    for (uint32_t i = 0; i < s->outbox.slot_count; i++)
        out->cancelling += s->outbox.slots[i].cancels && s->outbox.slots[i].state == L1_SLOT_OPEN;
    out->refused = s->refused_count;
    out->nonces = s->outbox.slot_count;
    out->too_dear = s->state.looked && l1_outbox_too_dear(&s->outbox);
    out->counts = s->outbox.counts;
    out->final = s->view.final;
    out->fee = s->view.look.base_fee + s->view.look.tip;
    out->blob_fee = s->view.look.blob_fee;
    out->blobs_too_dear = s->state.looked && l1_outbox_blobs_too_dear(&s->outbox);
    out->next_nonce = s->free_nonce != 0 ? s->free_nonce : l1_outbox_next_nonce(&s->outbox);
    out->awaits_prices = l1_account_awaits_prices(&s->view);
    out->has_balance = s->view.has_balance;
    out->balance = s->view.balance;
}
