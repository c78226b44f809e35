/* One step of the sender: a look at L1, the outbox's actions, and what stands in the way. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "settlement/client/revert.h"
#include "settlement/client/rpc_internal.h"
#include "settlement/client/sender_internal.h"
#include "settlement/client/sidecar.h"

#define FILLER_GAS_V1 21000u /* in files of version 1 */
#define REFUSED_FIRST_MS 4000u
#define REFUSED_MOST_MS 60000u
/* A revert is reported from this pause on: the first ones are races with other senders. */
#define REFUSED_REPORT_MS 16000u
/* Blocks between steps while transactions only wait for finality. */
#define FINALITY_BLOCKS 4u
/* With the head unchanged, between steps while something is to be sent. */
#define RETRY_MS 12000u
/* The account's next transaction is reported when it has waited for so many blocks, and for a third
 * longer than resubmit_ms. */
#define UNMINED_BLOCKS 4u
/* Times resubmit_ms for which a daemon honours a lock on the account's next nonce while no pool has
 * it.  More than outbox.c takes to cancel blobs. */
#define LOCK_PATIENCE 3u
#define ANCHOR_MS 3600000u
/* In place of an intent, as the owner of a converted sidecar. */
#define EMPTY_BLOB UINT64_MAX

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

/* ---- what L1 would revert */

struct refused *l1_sender_find_refused(struct l1_sender *s, uint64_t intent)
{
    for (uint32_t i = 0; i < s->refused_count; i++)
        if (s->refused[i].intent == intent)
            return &s->refused[i];
    return NULL;
}

static void forget_refused(struct l1_sender *s, uint64_t intent)
{
    struct refused *r = l1_sender_find_refused(s, intent);
    if (r != NULL)
        *r = s->refused[--s->refused_count];
}

static struct refused *remember_refused(struct l1_sender *s, uint64_t intent)
{
    struct refused *r = l1_sender_find_refused(s, intent);
    if (r == NULL) {
        TD_ASSERT(s->refused_count < L1_INTENTS_MAX);
        r = &s->refused[s->refused_count++];
        *r = (struct refused){.intent = intent, .wait_ms = REFUSED_FIRST_MS / 2};
    }
    r->wait_ms = 2 * r->wait_ms < REFUSED_MOST_MS ? 2 * r->wait_ms : REFUSED_MOST_MS;
    r->again_ms = l1_sender_now_ms(s) + r->wait_ms;
    return r;
}

/* ---- transactions */

enum td_error l1_sender_load_call(struct l1_sender *s, uint64_t intent, struct l1_call *out)
{
    struct td_bytes content;
    td_arena_reset(&s->room);
    *out = (struct l1_call){.to = s->account, .gas_limit = FILLER_GAS_V1};
    if (intent == 0)
        return TD_OK;
    enum td_error err = store_outbox_content(s->store, intent, &s->room, &content, &s->error);
    if (err == TD_OK && l1_call_decode(out, content) != TD_OK)
        err = l1_sender_say(s, TD_E_CORRUPT, "an intent on disk is damaged");
    return err;
}

/* What a variant carries: as l1_sender_load_call, unless it `cancels`. */
static enum td_error load_variant(struct l1_sender *s, uint64_t intent, bool cancels,
                                  const struct l1_fees *fees, struct l1_call *out)
{
    struct td_writer w;
    const enum td_error err = l1_sender_load_call(s, cancels ? 0 : intent, out);
    if (!cancels || fees->blob == 0)
        return err;
    td_writer_init(&w, td_arena_get(&s->room, L1_EMPTY_SIDECAR_BYTES, 8), L1_EMPTY_SIDECAR_BYTES);
    out->blob_count = 1;
    out->blobs = l1_sidecar_put_empty(&w);
    TD_ASSERT(w.err == TD_OK);
    out->sidecar = td_bytes_of(w.ptr, w.len);
    return err;
}

/* The last conversion is kept, since it takes as long as the proofs did. */
static enum td_error use_prague_sidecar(struct l1_sender *s, uint64_t intent, struct l1_call *call)
{
    enum td_error err = TD_OK;
    if (s->prague.intent != intent) {
        free(s->prague.sidecar);
        err = l1_sidecar_for_prague(&s->prague.sidecar, &s->prague.len, call->sidecar);
        s->prague.intent = err == TD_OK ? intent : 0;
    }
    call->sidecar = td_bytes_of(s->prague.sidecar, s->prague.len);
    return err == TD_OK ? TD_OK
                        : l1_sender_say(s, err, "cannot convert a sidecar: %s", td_error_text(err));
}

/* Signed bytes in s->room, and the call that they are of.  A new signature is left in *tx. */
static enum td_error sign(struct l1_sender *s, struct store_outbox_tx *tx, bool for_prague,
                          struct td_bytes *out, struct td_hash *hash, struct l1_call *call)
{
    struct td_writer w;
    const struct l1_fees fees = {.cap = tx->cap, .tip = tx->tip, .blob = tx->blob};
    const struct l1_signer by = {.secp = s->secp, .key = &s->key, .chain_id = s->config.chain_id};
    enum td_error err = load_variant(s, tx->intent, tx->cancels, &fees, call);
    if (err == TD_OK && for_prague && call->blob_count > 0)
        err = use_prague_sidecar(s, tx->cancels ? EMPTY_BLOB : tx->intent, call);
    if (err != TD_OK)
        return err;
    if (tx->gas != 0)
        call->gas_limit = tx->gas;
    size_t cap = l1_call_size(call) + L1_TX_OVERHEAD_BYTES;
    td_writer_init(&w, td_arena_get(&s->room, cap, 8), cap);
    TD_ASSERT(w.ptr != NULL);
    err = l1_tx_sign_once(&w, hash, &by, tx->nonce, &fees, call, &tx->signature);
    *out = td_bytes_of(w.ptr, w.len);
    return err == TD_OK ? TD_OK
                        : l1_sender_say(s, TD_E_IO, "cannot sign: %s", td_secp_sign_error(&s->key));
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
    struct l1_call call;
    (void)l1_nonce_lock(s->locks, tx.nonce); /* news only for a filler */
    enum td_error err = sign(s, &tx, false, &bytes, &tx.hash, &call);
    return err == TD_OK ? store_outbox_put_tx(s->store, &tx, &s->error) : err;
}

static enum td_error submit(struct l1_sender *s, const struct store_outbox_tx *tx, bool for_prague,
                            struct l1_outbox_event *answer)
{
    struct l1_call call;
    struct td_bytes bytes;
    struct td_hash hash;
    struct store_outbox_tx again = *tx;
    if (s->key.token != NULL && td_sig_eq(&tx->signature, &(struct td_sig){{0}}))
        return l1_sender_say(s, TD_E_CORRUPT,
                             "an earlier release has signed nonce %" PRIu64
                             " with the key's file; use that file until the transaction is final",
                             tx->nonce);
    enum td_error err = sign(s, &again, for_prague, &bytes, &hash, &call);
    if (err == TD_OK && !td_hash_eq(&hash, &tx->hash))
        err =
            l1_sender_say(s, TD_E_CORRUPT, "a transaction on disk is damaged: its hash is another");
    if (err != TD_OK)
        return err;
    answer->u.sent.verdict = l1_rpc_submit(s->config.rpc, bytes, &answer->u.sent.cap_wei);
    /* That blobs are too much for an endpoint says nothing about its limit on calldata. */
    answer->u.sent.bytes = call.blob_count > 0 ? 0 : call.data.len;
    return TD_OK;
}

/* Clients have no common words for a sidecar of the wrong fork, so after any unknown rejection the
 * other form is tried.  The one that an endpoint understands comes first from then on. */
static enum td_error submit_in_either_form(struct l1_sender *s, const struct store_outbox_tx *tx,
                                           struct l1_outbox_event *answer)
{
    enum td_error err = submit(s, tx, s->prague.preferred, answer);
    if (err != TD_OK || tx->blob == 0 || answer->u.sent.verdict != L1_TX_OTHER)
        return err;
    char first[200];
    snprintf(first, sizeof first, "%s", l1_rpc_why(s->config.rpc));
    err = submit(s, tx, !s->prague.preferred, answer);
    if (answer->u.sent.verdict < L1_TX_OTHER)
        s->prague.preferred = !s->prague.preferred;
    else if (answer->u.sent.verdict == L1_TX_OTHER)
        l1_rpc_say(s->config.rpc, "%s", first);
    return err;
}

/* What was signed for a nonce, the oldest first. */
struct variants {
    size_t count;
    struct store_outbox_tx txs[L1_VARIANTS_MAX];
    struct td_hash hashes[L1_VARIANTS_MAX];
};

static enum td_error load_variants(struct l1_sender *s, uint64_t nonce, struct variants *v)
{
    const enum td_error err =
        store_outbox_txs(s->store, nonce, 0, v->txs, L1_VARIANTS_MAX, &v->count, &s->error);
    while (v->count > 0 && v->txs[v->count - 1].nonce != nonce)
        v->count--;
    for (size_t i = 0; i < v->count; i++)
        v->hashes[i] = v->txs[i].hash;
    return err;
}

/* False, with the verdict, if the pools' transaction with this nonce is or may be another's.
 * *showing as in l1_pool_is_foreign. */
static bool may_replace(struct l1_sender *s, const struct variants *v, bool occupied,
                        uint32_t *showing, enum l1_verdict *verdict)
{
    bool foreign;
    const enum td_error err = l1_pool_is_foreign(s->config.rpc, &s->account, v->txs[0].nonce,
                                                 occupied, v->hashes, v->count, &foreign, showing);
    if (err != TD_OK || foreign)
        *verdict = err != TD_OK ? L1_TX_NO_ANSWER : L1_TX_HELD;
    return err == TD_OK && !foreign;
}

/* The pools are asked right before each submission, since a wallet may send at any time. */
static enum td_error send_variant(struct l1_sender *s, const struct l1_outbox_action *a,
                                  const char *key, struct l1_outbox_event *answer)
{
    struct variants v;
    enum td_error err = load_variants(s, a->nonce, &v);
    if (err == TD_OK && (v.count == 0 || v.txs[v.count - 1].variant != a->variant))
        err = l1_sender_say(s, TD_E_CORRUPT, "a transaction that was signed is not on disk");
    uint32_t showing;
    if (err == TD_OK && may_replace(s, &v, false, &showing, &answer->u.sent.verdict)) {
        l1_rpc_exclude(s->config.rpc, showing);
        err = submit_in_either_form(s, &v.txs[v.count - 1], answer);
        l1_rpc_exclude(s->config.rpc, 0);
    }
    if (err != TD_OK)
        return err;
    char why[200];
    snprintf(why, sizeof why, "%s", l1_rpc_why(s->config.rpc));
    if (answer->u.sent.verdict == L1_TX_OUTBID)
        (void)may_replace(s, &v, true, &showing, &answer->u.sent.verdict);
    const enum l1_verdict verdict = answer->u.sent.verdict;
    const char *name = key[0] != '\0' ? key : "an empty transfer";
    if (verdict == L1_TX_NO_ANSWER)
        obstruct(s, L1_OBSTACLE_ENDPOINT, "cannot send %s: %s", name, why);
    else if (verdict > L1_TX_NONCE_USED)
        snprintf(s->state.rejection, sizeof s->state.rejection, "L1 rejects %.50s: %.130s", name,
                 why);
    const struct l1_slot *slot = l1_outbox_slot(&s->outbox, a->intent);
    if (verdict > L1_TX_NONCE_USED && verdict != L1_TX_NO_ANSWER && s->told != NULL &&
        (slot == NULL || slot->verdict != verdict))
        s->told(s->told_ctx, name, why, false);
    answer->kind = L1_EV_SENT;
    answer->u.sent.nonce = a->nonce;
    answer->u.sent.conflict = verdict == L1_TX_POOL_FULL && l1_is_type_conflict(why);
    return TD_OK;
}

/* ---- questions */

/* The first one of a step counts, as in obstruct. */
static void note_cost(struct l1_sender *s, const struct l1_call *call, uint64_t gas,
                      const struct l1_fees *fees)
{
    if (s->state.poor)
        return;
    s->state.needed = l1_tx_cost(&call->value, gas, call->blob_count, fees);
    s->state.needed_fees = l1_tx_cost(&(struct td_wei){{0}}, gas, call->blob_count, fees);
}

static void report_refused(struct l1_sender *s, const struct refused *r, const char *key)
{
    char text[L1_REVERT_TEXT_BYTES];
    if (r->too_large)
        obstruct(s, L1_OBSTACLE_TOO_LARGE, "%s is too large for L1: %s", key, r->text);
    else if (r->wait_ms >= REFUSED_REPORT_MS)
        obstruct(s, L1_OBSTACLE_REVERTS, "L1 would revert %s: %s", key,
                 l1_revert_text(text, r->reason));
}

/* Whether a call with this estimate may have a nonce now; if not, why is recorded. */
static bool admit(struct l1_sender *s, uint64_t intent, const char *key, const struct l1_call *call,
                  const struct l1_estimate *e)
{
    const char *why = l1_rpc_why(s->config.rpc);
    const enum l1_verdict limit = e->result == L1_ESTIMATE_OK
                                      ? l1_outbox_admits(&s->outbox, e->gas, call->data.len)
                                      : L1_TX_OTHER;
    if (e->result == L1_ESTIMATE_FUNDS) {
        const uint64_t gas = l1_gas_limit(e->gas);
        const struct l1_fees fees =
            l1_outbox_first_fees(&s->outbox, call->blob_count > 0, gas + 1u);
        s->view.has_balance = true;
        s->view.balance = e->balance;
        note_cost(s, call, gas, &fees);
    }
    if (limit == L1_TX_ACCEPTED || limit == L1_TX_FEE_CAP || e->result == L1_ESTIMATE_FUNDS) {
        forget_refused(s, intent);
        if (limit == L1_TX_FEE_CAP)
            obstruct(s, L1_OBSTACLE_FEE_CAP,
                     "%s needs %" PRIu64 " gas, which at this price exceeds the endpoints' fee cap",
                     key, e->gas);
        else if (limit != L1_TX_ACCEPTED)
            obstruct(s, L1_OBSTACLE_FUNDS, "the account cannot pay for %s%s", key,
                     e->gas == 0 ? ", and its gas comes on top" : "");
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

static enum l1_need ask_owner(struct l1_sender *s, const char *key)
{
    return s->config.need == NULL ? L1_NEED_YES : s->config.need(s->config.ctx, key, &s->view.head);
}

static bool read_pool_nonce(struct l1_sender *s, uint64_t *out)
{
    if (l1_pool_nonce(s->config.rpc, &s->account, out) != TD_OK)
        return false;
    s->locked.is = s->locked.is && *out <= s->locked.nonce;
    return true;
}

/* Whether to go on waiting for a nonce that another process has locked and no pool has.  That
 * process may be suspended, or rejected for good, and copes with losing the nonce. */
static bool honours_lock(struct l1_sender *s, uint64_t nonce)
{
    const uint64_t now_ms = l1_sender_now_ms(s);
    if (!s->config.daemon || nonce != s->outbox.look.nonce)
        return true;
    if (!s->locked.is || s->locked.nonce != nonce)
        s->locked.since_ms = now_ms;
    s->locked.is = true;
    s->locked.nonce = nonce;
    return now_ms - s->locked.since_ms < LOCK_PATIENCE * s->config.outbox.resubmit_ms;
}

/* Lock the nonce after the pools' and ours.  One that another process has locked is in no pool yet,
 * and is waited for: a transaction queued behind the gap could keep that process's blobs out.  If
 * nonces are skipped, the owner is asked again, since a deployment's addresses depend on them. */
static enum l1_need take_nonce(struct l1_sender *s, const char *key, uint64_t *nonce)
{
    const uint64_t next = l1_outbox_next_nonce(&s->outbox);
    if (!read_pool_nonce(s, nonce)) {
        obstruct(s, L1_OBSTACLE_ENDPOINT, "no nonce for %s: %s", key, l1_rpc_why(s->config.rpc));
        return L1_NEED_LATER;
    }
    *nonce = *nonce > next ? *nonce : next;
    if (!l1_nonce_lock(s->locks, *nonce) && honours_lock(s, *nonce)) {
        s->state.behind = true;
        s->state.behind_nonce = *nonce;
        return L1_NEED_LATER;
    }
    s->free_nonce = *nonce;
    const enum l1_need need = *nonce == next ? L1_NEED_YES : ask_owner(s, key);
    s->free_nonce = 0;
    if (need != L1_NEED_YES)
        l1_nonce_unlock(s->locks, *nonce);
    return need;
}

static enum td_error is_needed(struct l1_sender *s, const struct l1_outbox_action *a,
                               const char *key, struct l1_outbox_event *answer)
{
    struct l1_call call;
    struct l1_estimate e;
    const struct refused *r = l1_sender_find_refused(s, a->intent);
    answer->kind = L1_EV_NEED;
    answer->u.need.intent = a->intent;
    answer->u.need.answer = ask_owner(s, key);
    if (answer->u.need.answer != L1_NEED_YES)
        return TD_OK;
    answer->u.need.answer = L1_NEED_LATER;
    if (r != NULL && l1_sender_now_ms(s) < r->again_ms) {
        report_refused(s, r, key);
        return TD_OK;
    }
    enum td_error err = l1_sender_load_call(s, a->intent, &call);
    if (err != TD_OK || !l1_outbox_has_nonce(&s->outbox, call.blob_count > 0))
        return err;
    if (call.blob_count > 0 && l1_outbox_blobs_too_dear(&s->outbox)) {
        obstruct(s, L1_OBSTACLE_MAX_FEE, "blob gas on L1 costs more than half of l1.max_fee_gwei");
    } else if (l1_sender_estimate(s, &call, &e) != TD_OK) {
        obstruct(s, L1_OBSTACLE_ENDPOINT, "no gas estimate for %s: %s", key,
                 l1_rpc_why(s->config.rpc));
    } else if (admit(s, a->intent, key, &call, &e)) {
        answer->u.need.answer = take_nonce(s, key, &answer->u.need.nonce);
        answer->u.need.gas = e.gas;
    }
    return TD_OK;
}

static enum td_error estimate_again(struct l1_sender *s, const struct l1_outbox_action *a,
                                    struct l1_outbox_event *answer)
{
    struct l1_call call;
    struct l1_estimate e;
    enum td_error err = l1_sender_load_call(s, a->cancels ? 0 : a->intent, &call);
    answer->kind = L1_EV_ESTIMATED;
    answer->u.estimated.nonce = a->nonce;
    if (err == TD_OK && l1_sender_estimate(s, &call, &e) == TD_OK) {
        answer->u.estimated.gas = e.gas;
        answer->u.estimated.fails =
            e.result == L1_ESTIMATE_REVERTS || e.result == L1_ESTIMATE_TOO_LARGE;
    }
    return err;
}

/* Another transaction in `block` has the nonce.  If it makes the same call, a wallet has sped ours
 * up, and it counts as the first variant.  So may an empty transfer, by which wallets cancel.
 * True: there is an answer. */
static bool find_replacement(struct l1_sender *s, const struct l1_outbox_action *a, uint64_t block,
                             struct l1_outbox_event *answer)
{
    struct l1_call call;
    struct td_hash tx;
    if (l1_sender_load_call(s, a->intent, &call) != TD_OK)
        return false;
    enum td_error err = l1_rpc_block_call(s->config.rpc, block, &s->account, a->nonce, &call, &tx);
    const bool cancels = err == TD_E_NOTFOUND && s->config.heeds_wallet;
    if (cancels)
        err = l1_rpc_block_call(s->config.rpc, block, &s->account, a->nonce,
                                &(struct l1_call){.to = s->account}, &tx);
    if (err == TD_E_NOTFOUND)
        return true;
    if (err != TD_OK || l1_rpc_receipt(s->config.rpc, &tx, &s->receipt, NULL) != TD_OK) {
        obstruct(s, L1_OBSTACLE_ENDPOINT, "the transaction with nonce %" PRIu64 " is not shown: %s",
                 a->nonce, l1_rpc_why(s->config.rpc));
        return false;
    }
    /* One that has failed, as for a lower gas limit, says nothing about the call. */
    if (s->receipt.success != 1 && !cancels)
        return true;
    s->receipt_tx = tx;
    answer->u.found.foreign = false;
    answer->u.found.cancels = cancels;
    answer->u.found.ours = answer->u.found.success = true;
    answer->u.found.block = s->receipt.block;
    return s->receipt.block <= s->view.settled;
}

/* No variant of a final nonce has a receipt: the blocks are asked.  True: there is an answer. */
static bool find_in_blocks(struct l1_sender *s, const struct l1_outbox_action *a,
                           const struct variants *v, struct l1_outbox_event *answer)
{
    const struct l1_slot *slot = l1_outbox_slot(&s->outbox, a->intent);
    enum l1_inclusion is;
    size_t which = 0;
    uint64_t block = 0;
    s->receipt = (struct l1_receipt){.block = 0};
    s->receipt_tx = (struct td_hash){{0}};
    if (s->view.look.nonce <= a->nonce) {
        obstruct(s, L1_OBSTACLE_ENDPOINT, "the endpoints are back at a block before nonce %" PRIu64,
                 a->nonce);
        return false;
    }
    const bool recovered = l1_inclusions_recover(&s->view.inclusions, s->config.rpc, &s->account,
                                                 a->nonce, &s->view.head);
    if (l1_inclusions_find(&s->view.inclusions, s->config.rpc, &s->account, a->nonce, v->hashes,
                           v->count, &is, &which, &block) != TD_OK) {
        obstruct(s, L1_OBSTACLE_ENDPOINT, "no receipt for nonce %" PRIu64 ", and no block: %s",
                 a->nonce, l1_rpc_why(s->config.rpc));
        return false;
    }
    answer->u.found.foreign = is == L1_INCLUSION_ABSENT;
    if (is == L1_INCLUSION_ABSENT && a->intent != 0 && v->txs[0].blob == 0)
        return find_replacement(s, a, block, answer);
    if (is != L1_INCLUSION_FOUND || slot == NULL || recovered)
        return true;
    if (slot->state != L1_SLOT_MINED || slot->mined_block != block) {
        obstruct(s, L1_OBSTACLE_ENDPOINT,
                 "no receipt for nonce %" PRIu64 " of block %" PRIu64
                 ": do the endpoints index transactions?",
                 a->nonce, block);
        return false;
    }
    s->receipt.block = answer->u.found.block = block; /* the receipt that was seen still holds */
    s->receipt_tx = v->hashes[which];
    answer->u.found.ours = true;
    answer->u.found.success = slot->success;
    answer->u.found.variant = v->txs[which].variant;
    answer->u.found.cancels = v->txs[which].cancels;
    return true;
}

/* Which transaction used a nonce: newest variant first.  No answer while L1's nodes differ. */
static enum td_error find(struct l1_sender *s, const struct l1_outbox_action *a, const char *key,
                          bool *found, struct l1_outbox_event *answer)
{
    struct variants v;
    enum td_error err = load_variants(s, a->nonce, &v);
    const struct store_outbox_tx *txs = v.txs;
    size_t count = v.count;
    answer->kind = L1_EV_FOUND;
    answer->u.found.nonce = a->nonce;
    *found = false;
    bool unanswered = false;
    while (err == TD_OK && count-- > 0) {
        enum td_error seen = l1_rpc_receipt(s->config.rpc, &txs[count].hash, &s->receipt, NULL);
        const bool is_pruned = seen != TD_OK && l1_rpc_cause(s->config.rpc) == L1_CAUSE_PRUNED;
        /* A daemon goes on without the receipt.  A command's user can name another endpoint. */
        if (seen == TD_E_NOTFOUND || (is_pruned && s->config.daemon))
            continue;
        s->state.lacks_history |= is_pruned;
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
        return s->receipt.success == 1 || txs[count].cancels || a->intent == 0
                   ? TD_OK
                   : l1_sender_diagnose(s, &txs[count], key);
    }
    if (unanswered)
        obstruct(s, L1_OBSTACLE_ENDPOINT, "no receipt for nonce %" PRIu64 ": %s", a->nonce,
                 l1_rpc_why(s->config.rpc));
    *found = err == TD_OK && !unanswered && (!a->final || find_in_blocks(s, a, &v, answer));
    return err;
}

static enum td_error finish(struct l1_sender *s, const struct l1_outbox_action *a)
{
    struct store_intent in = {.id = a->intent, .outcome = (uint32_t)a->outcome};
    if (a->has_nonce) {
        l1_nonce_unlock(s->locks, a->nonce);
        in.tx = s->receipt_tx;
        in.block = s->receipt.block;
        in.gas = s->receipt.gas_used;
        s->state.fees_gwei += s->receipt.fees_gwei;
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
        return find(s, a, in.key, answered, answer);
    case L1_DO_FINISH:
        return finish(s, a);
    case L1_DO_FREE:
        l1_nonce_unlock(s->locks, a->nonce);
        return store_outbox_free(s->store, a->nonce, &s->error);
    }
    return TD_OK;
}

/* An event, its actions, and their answers; five deep at most: a look, a question, a rejection, an
 * estimate, and the answer to the next variant. */
enum td_error l1_sender_run(struct l1_sender *s, const struct l1_outbox_event *e)
{
    struct l1_outbox_actions actions;
    enum td_error err = TD_OK;
    l1_outbox_step(&s->outbox, e, &actions);
    for (uint32_t i = 0; i < actions.count && err == TD_OK; i++) {
        struct l1_outbox_event answer;
        bool answered;
        memset(&answer, 0, sizeof answer);
        err = act(s, &actions.list[i], &answered, &answer);
        answer.now_ms = l1_sender_now_ms(s);
        if (err == TD_OK && answered)
            err = l1_sender_run(s, &answer);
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
    if (s->anchored_ms != 0 && l1_sender_now_ms(s) - s->anchored_ms < ANCHOR_MS)
        return TD_OK;
    s->anchored_ms = l1_sender_now_ms(s);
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

/* Endpoints may accept a transaction and never pass it on. */
static void watch_pending(struct l1_sender *s)
{
    const struct l1_outbox_look *look = &s->outbox.look;
    const bool is = s->state.behind || l1_outbox_next_nonce(&s->outbox) > look->nonce;
    if (!s->pending.is || s->pending.nonce != look->nonce) {
        s->pending.nonce = look->nonce;
        s->pending.since_ms = l1_sender_now_ms(s);
        s->pending.since_block = look->block;
    }
    s->pending.is = is;
    const uint64_t patience_ms = s->config.outbox.resubmit_ms + s->config.outbox.resubmit_ms / 3;
    if (is && look->block >= s->pending.since_block + UNMINED_BLOCKS &&
        l1_sender_now_ms(s) - s->pending.since_ms >= patience_ms)
        obstruct(s, L1_OBSTACLE_UNMINED,
                 "no block of L1 has taken nonce %" PRIu64 " since block %" PRIu64 "%s",
                 look->nonce, s->pending.since_block,
                 s->state.behind
                     ? ", which another program has sent: speed it up or cancel it there"
                     : "");
}

/* A pool wants the cost of a transaction and of all those ahead of it. */
static void note_pool_cost(struct l1_sender *s, const struct l1_slot *last)
{
    struct td_wei sum = {{0}}, fees = {{0}}, balance;
    struct l1_call call;
    for (const struct l1_slot *slot = s->outbox.slots; slot <= last; slot++) {
        if (slot->nonce < s->outbox.look.nonce ||
            load_variant(s, slot->intent, slot->cancels, &slot->fees, &call) != TD_OK)
            continue;
        (void)!td_wei_add(&call.value, &call.value, &sum);
        sum = l1_tx_cost(&call.value, slot->gas, call.blob_count, &slot->fees);
        fees = l1_tx_cost(&fees, slot->gas, call.blob_count, &slot->fees);
    }
    s->state.needed = sum;
    s->state.needed_fees = fees;
    if (l1_rpc_balance(s->config.rpc, &s->account, &s->view.head, &balance) == TD_OK) {
        s->view.has_balance = true;
        s->view.balance = balance;
    }
}

/* What holds up the transactions that are in no block after a step, and those without a nonce. */
static void find_obstacles(struct l1_sender *s)
{
    const struct l1_outbox *o = &s->outbox;
    bool rejected = false, waiting = false, by_cap;
    if (l1_outbox_is_behind(o, o->look.nonce) && (o->look.held || !o->has_hole)) {
        s->state.behind = true;
        s->state.behind_nonce = o->look.nonce;
    }
    for (uint32_t i = 0; i < o->slot_count; i++) {
        const struct l1_slot *slot = &o->slots[i];
        if (slot->nonce < o->look.nonce)
            continue;
        if (slot->verdict == L1_TX_HELD && !s->state.behind) {
            s->state.behind = true;
            s->state.behind_nonce = slot->nonce;
        }
        const bool refused = slot->verdict > L1_TX_OUTBID && slot->verdict != L1_TX_NO_ANSWER;
        rejected = rejected || refused;
        if (l1_outbox_priced_out(o, slot, &by_cap))
            obstruct(s, by_cap ? L1_OBSTACLE_FEE_CAP : L1_OBSTACLE_MAX_FEE,
                     "gas on L1 costs more than %s allows nonce %" PRIu64 " to offer",
                     by_cap ? "the endpoints' fee cap" : "l1.max_fee_gwei", slot->nonce);
        if (slot->verdict == L1_TX_FUNDS && !s->state.poor)
            note_pool_cost(s, slot);
        if (refused)
            obstruct(s, obstacle_of(slot->verdict), "%s%s",
                     slot->verdict == L1_TX_FUNDS ? "the account cannot pay: " : "",
                     s->state.rejection);
    }
    for (uint32_t i = 0; i < o->intent_count; i++)
        waiting = waiting || !o->intents[i].has_nonce;
    if (waiting && l1_outbox_too_dear(o))
        obstruct(s, L1_OBSTACLE_MAX_FEE, "gas on L1 costs more than half of l1.max_fee_gwei%s",
                 o->look.tip == s->config.min_tip && o->look.base_fee < o->config.max_fee / 2
                     ? ", with the tip of l1.min_tip_gwei"
                     : "");
    if (!rejected)
        s->state.rejection[0] = '\0';
}

static void begin_step(struct l1_sender *s)
{
    s->error.text[0] = s->obstacle[0] = '\0';
    s->state.obstacle = L1_OBSTACLE_NONE;
    s->state.poor = s->state.lacks_history = s->state.behind = s->changed = false;
    s->stepped_ms = l1_sender_now_ms(s);
}

static enum td_error unanswered(struct l1_sender *s, enum td_error err)
{
    const char *behind = l1_rpc_behind(s->config.rpc);
    obstruct(s, behind != NULL ? L1_OBSTACLE_BEHIND : L1_OBSTACLE_ENDPOINT, "%s",
             behind != NULL ? behind : l1_rpc_why(s->config.rpc));
    return s->last = err == TD_E_CANCELLED ? err : TD_E_BUSY;
}

/* Whether another program is using the account's next nonce; without an answer, it may be. */
static bool is_held(struct l1_sender *s, uint64_t nonce)
{
    uint64_t pending;
    return !read_pool_nonce(s, &pending) || pending > nonce ||
           (l1_nonce_is_locked(s->locks, nonce) && honours_lock(s, nonce));
}

/* Whether `head` is seen not to descend from `before`; a gap between them hides that. */
static bool replaces(const struct l1_head *head, const struct l1_head *before)
{
    return !td_hash_eq(&head->hash, &before->hash) && head->number <= before->number + 1 &&
           !td_hash_eq(&head->parent, &before->hash);
}

static enum td_error look(struct l1_sender *s)
{
    struct l1_outbox_event e = {
        .kind = L1_EV_LOOK, .now_ms = l1_sender_now_ms(s), .u.look = s->view.look};
    e.u.look.reorged = s->reorged;
    s->reorged = false;
    return l1_sender_run(s, &e);
}

static enum td_error step_at(struct l1_sender *s, const struct l1_head *newest)
{
    /* A lower head is that of an endpoint that lags, unless it lasts. */
    const bool lags = newest->number < s->view.head.number &&
                      l1_sender_now_ms(s) - s->moved_ms < s->config.outbox.resubmit_ms;
    const struct l1_head head = lags ? s->view.head : *newest;
    s->stepped_block = newest->number;
    enum td_error err = l1_rpc_behind(s->config.rpc) != NULL ? TD_E_BUSY : check_chain(s);
    if (err == TD_OK)
        err = l1_account_update(&s->view, &head, &s->outbox);
    if (err != TD_OK)
        return unanswered(s, err);
    if (!lags)
        s->moved_ms = l1_sender_now_ms(s);
    s->reorged = s->reorged || replaces(&head, &s->state.head);
    s->state.head = head;
    s->state.looked = true;
    s->state.looked_ms = l1_sender_now_ms(s);
    s->view.look.held =
        l1_outbox_is_behind(&s->outbox, s->view.look.nonce) && is_held(s, s->view.look.nonce);
    err = renew_anchor(s);
    if (err == TD_OK)
        err = look(s);
    if (err == TD_OK && l1_outbox_wants_look(&s->outbox))
        err = look(s);
    find_obstacles(s);
    watch_pending(s);
    return s->last = err;
}

enum td_error l1_sender_step(struct l1_sender *s)
{
    struct l1_head head;
    begin_step(s);
    const enum td_error err = l1_rpc_head(s->config.rpc, L1_LATEST, &head);
    (void)l1_pace_seen(&s->pace, l1_sender_now_ms(s), err == TD_OK ? &head : NULL);
    return err == TD_OK ? step_at(s, &head) : unanswered(s, err);
}

/* No step is made: what the last one found still holds, whatever other calls have said since. */
static enum td_error last_result(struct l1_sender *s)
{
    if (s->last == TD_OK || s->last == TD_E_BUSY)
        s->error.text[0] = '\0';
    return s->last;
}

enum td_error l1_sender_poll(struct l1_sender *s)
{
    return s->changed || l1_pace_due(&s->pace, l1_sender_now_ms(s)) ? l1_sender_step(s)
                                                                    : last_result(s);
}

enum td_error l1_sender_follow(struct l1_sender *s, const struct l1_head *head)
{
    const bool moved = !td_hash_eq(&head->hash, &s->view.head.hash);
    const bool urgent = !s->state.looked || s->last != TD_OK ||
                        l1_account_awaits_prices(&s->view) ||
                        l1_outbox_is_sending(&s->outbox, s->outbox.look.nonce);
    const uint64_t blocks = urgent                     ? 1
                            : s->outbox.slot_count > 0 ? FINALITY_BLOCKS
                                                       : L1_SLOW_BLOCKS;
    if (s->state.looked && s->last == TD_OK) {
        if (moved && head->number >= s->state.head.number && replaces(head, &s->state.head))
            s->reorged = s->changed = true;
        s->state.head = *head;
    }
    if (!s->changed && s->stepped_ms != 0 &&
        !(moved && head->number - s->stepped_block >= blocks) &&
        !(urgent && l1_sender_now_ms(s) - s->stepped_ms >= RETRY_MS))
        return last_result(s);
    begin_step(s);
    return step_at(s, head);
}

enum l1_verdict l1_sender_admits(const struct l1_sender *s, uint64_t estimate, uint64_t bytes)
{
    return l1_outbox_admits(&s->outbox, estimate, bytes);
}
