#include "settlement/client/outbox.h"

#include <string.h>

#include "base/core/assert.h"
#include "settlement/client/outbox_fees_internal.h"

#define NO_INDEX UINT32_MAX
/* The default fee cap of geth, reth and Erigon: the first guess where an endpoint names none. */
#define ETHER UINT64_C(1000000000000000000)
/* Times resubmit_ms for which an unrecognized rejection lasts before the call is cancelled. */
#define CANCEL_AFTER 10u
#define CANCEL_BLOBS_AFTER 2u /* calldata can take their place */
/* Blocks after which a pool that is reserved for plain transactions is not merely slow to drop one
 * that was mined. */
#define RESERVED_BLOCKS 2u
/* Looks at final blocks without a receipt before its intent ends as unknown. */
#define MISSES_MIN 4u

/* ---- tables */

static uint32_t find_intent(const struct l1_outbox *o, uint64_t id)
{
    for (uint32_t i = 0; i < o->intent_count; i++)
        if (o->intents[i].what.id == id)
            return i;
    return NO_INDEX;
}

static void remove_intent(struct l1_outbox *o, uint32_t i)
{
    o->intent_count--;
    memmove(&o->intents[i], &o->intents[i + 1], (o->intent_count - i) * sizeof o->intents[0]);
}

static struct l1_slot *find_slot(struct l1_outbox *o, uint64_t nonce)
{
    for (uint32_t i = 0; i < o->slot_count; i++)
        if (o->slots[i].nonce == nonce)
            return &o->slots[i];
    return NULL;
}

/* o->slots keeps its order; there is room. */
static struct l1_slot *add_slot(struct l1_outbox *o, uint64_t nonce)
{
    uint32_t i = o->slot_count;
    TD_ASSERT(i < L1_SLOTS_MAX);
    for (; i > 0 && o->slots[i - 1].nonce > nonce; i--)
        o->slots[i] = o->slots[i - 1];
    o->slot_count++;
    o->slots[i] = (struct l1_slot){.nonce = nonce, .verdict = L1_TX_NO_ANSWER};
    return &o->slots[i];
}

static void remove_slot(struct l1_outbox *o, const struct l1_slot *s)
{
    uint32_t i = (uint32_t)(s - o->slots);
    o->slot_count--;
    memmove(&o->slots[i], &o->slots[i + 1], (o->slot_count - i) * sizeof o->slots[0]);
}

const struct l1_slot *l1_outbox_slot(const struct l1_outbox *o, uint64_t intent)
{
    for (uint32_t i = 0; i < o->slot_count; i++)
        if (o->slots[i].intent == intent && intent != 0)
            return &o->slots[i];
    return NULL;
}

bool l1_outbox_is_sending(const struct l1_outbox *o, uint64_t nonce)
{
    for (uint32_t i = 0; i < o->intent_count; i++)
        if (!o->intents[i].has_nonce)
            return true;
    for (uint32_t i = 0; i < o->slot_count; i++)
        if (o->slots[i].nonce >= nonce || o->slots[i].state != L1_SLOT_MINED)
            return true;
    return false;
}

bool l1_outbox_is_behind(const struct l1_outbox *o, uint64_t nonce)
{
    for (uint32_t i = 0; i < o->slot_count; i++)
        if (o->slots[i].nonce >= nonce)
            return o->slots[i].nonce > nonce;
    return false;
}

uint64_t l1_outbox_next_nonce(const struct l1_outbox *o)
{
    return most_of(o->look.nonce, o->slot_count == 0 ? 0 : o->slots[o->slot_count - 1].nonce + 1);
}

bool l1_outbox_has_room(const struct l1_outbox *o)
{
    return o->intent_count < L1_INTENTS_MAX;
}

static struct l1_outbox_action *put(struct l1_outbox_actions *out, enum l1_outbox_action_kind kind)
{
    TD_ASSERT(out->count < L1_ACTIONS_MAX);
    struct l1_outbox_action *a = &out->list[out->count++];
    *a = (struct l1_outbox_action){.kind = kind};
    return a;
}

/* ---- one slot */

static void keep(struct l1_slot *s, struct l1_outbox_actions *out)
{
    struct l1_outbox_action *a = put(out, L1_DO_KEEP);
    a->intent = s->intent;
    a->nonce = s->nonce;
    a->variant = s->variants++;
    a->fees = s->fees;
    a->gas = s->gas;
    a->cancels = s->cancels;
    s->again = s->taken = false;
    if (!s->cancels)
        s->offered = outbox_highest_fees(s->offered, s->fees);
}

static void send_newest(struct l1_outbox *o, struct l1_slot *s, struct l1_outbox_actions *out)
{
    struct l1_outbox_action *a = put(out, L1_DO_SEND);
    a->intent = s->intent;
    a->nonce = s->nonce;
    a->variant = s->variants - 1;
    s->again = s->taken;
    s->taken = false;
    o->counts.sent++;
}

/* A rejection that a higher fee may cure, though it does not say so. */
static bool is_vague(enum l1_verdict v)
{
    return v == L1_TX_POOL_FULL || v == L1_TX_OTHER;
}

/* What a node has is given time, and blocks: an L1 that stands still is no reason to pay more. */
static bool has_waited(const struct l1_outbox *o, const struct l1_slot *s, uint64_t now_ms)
{
    if (s->taken)
        return now_ms - s->sent_ms >= o->config.resubmit_ms && o->look.block >= s->block + 2;
    return is_vague(s->verdict) &&
           now_ms - most_of(s->sent_ms, s->rejected_ms) >= o->config.resubmit_ms;
}

/* Invariant 8.  Sent now, it could reserve a pool against the one that has to go first.  A plain
 * call's cancellation is exempt, for invariant 9. */
static bool follows_other_kind(const struct l1_outbox *o, const struct l1_slot *s)
{
    if (s->cancels && s->offered.blob == 0)
        return false;
    for (const struct l1_slot *before = o->slots; before < s; before++)
        if (before->nonce >= o->look.nonce && before->blobs != s->blobs)
            return true;
    return false;
}

/* In no block.  What no node has is sent at every look. */
static void tend(struct l1_outbox *o, struct l1_slot *s, uint64_t now_ms,
                 struct l1_outbox_actions *out)
{
    if (follows_other_kind(o, s) || (s->taken && !has_waited(o, s, now_ms)))
        return;
    bool next = s->nonce == o->look.nonce, paid = outbox_pays(o, s),
         usual = s->fees.tip / TIP_FACTOR_MAX < most_of(o->look.tip, 1);
    bool cheap = !paid || s->verdict == L1_TX_UNDERPRICED;
    /* A full pool rejects its cheapest transaction, in whatever words. */
    bool evicted = !s->taken && has_waited(o, s, now_ms) &&
                   (!paid || (s->verdict == L1_TX_POOL_FULL && next && usual));
    if ((evicted || (s->taken && (cheap || (next && s->again && usual)))) &&
        outbox_raise_fees(o, s)) {
        s->sent_ms = now_ms;
        keep(s, out);
        o->counts.raised++;
    }
    send_newest(o, s, out);
}

/* A new slot, on disk and sent. */
static void open_slot(struct l1_outbox *o, uint64_t nonce, const struct l1_outbox_intent *what,
                      uint64_t gas, struct l1_outbox_actions *out)
{
    struct l1_slot *s = add_slot(o, nonce);
    s->intent = what == NULL ? 0 : what->id;
    s->blobs = what != NULL && what->blobs;
    s->gas = gas;
    s->fees = l1_outbox_first_fees(o, s->blobs, gas);
    s->builds_below = o->look.nonce;
    keep(s, out);
    send_newest(o, s, out);
}

static void sign_again(struct l1_outbox *o, struct l1_slot *s, uint64_t gas, struct l1_fees fees,
                       struct l1_outbox_actions *out)
{
    fees.cap = least_of(fees.cap, outbox_capped_fee(o, gas));
    fees.tip = least_of(fees.tip, fees.cap);
    s->gas = gas;
    s->fees = fees;
    o->counts.revised++;
    keep(s, out);
    send_newest(o, s, out);
}

/* ---- cancelling */

static bool may_cancel(const struct l1_outbox *o, const struct l1_slot *s)
{
    return o->config.may_cancel && !s->cancels && s->intent != 0 && s->nonce >= o->look.nonce &&
           s->variants < L1_VARIANTS_MAX && s->verdict != L1_TX_HELD;
}

static void sign_cancellation(struct l1_outbox *o, struct l1_slot *s, bool blob,
                              struct l1_outbox_actions *out)
{
    struct l1_fees fees = outbox_least_cancel_fees(o, s, blob);
    if (blob)
        fees.blob = most_of(fees.blob, times(outbox_agreed_blob_fee(o), 2));
    if (fees.blob > outbox_cancel_fee_max(o, s) / 2)
        fees.blob = outbox_cancel_fee_max(o, s);
    fees = outbox_with_headroom(o, s, fees);
    s->blobs = blob;
    s->cancels = s->revised = true;
    s->verdict = L1_TX_NO_ANSWER;
    sign_again(o, s, TRANSFER_GAS, fees, out);
}

/* `reserved`: the pools hold the account's plain transactions, and so none of its blobs. */
static void cancel_now(struct l1_outbox *o, struct l1_slot *s, bool reserved,
                       struct l1_outbox_actions *out)
{
    const uint32_t kept = out->count;
    const bool refused = s->due == L1_CANCEL_REJECTED;
    o->counts.blobs_cancelled += s->blobs && refused;
    sign_cancellation(o, s, s->accepted && !reserved && !refused && outbox_may_cancel_by_blob(o, s),
                      out);
    out->list[kept].reason = s->due;
    s->due = L1_CANCEL_NONE;
}

/* A cancellation that no pool is known to have, as after a restart, has not replaced its call. */
static bool is_dependent(const struct l1_outbox *o, const struct l1_slot *s,
                         const struct l1_slot *on)
{
    return s->builds_below > on->nonce && (may_cancel(o, s) || (s->cancels && !s->taken));
}

/* False where the slot has to keep its call.  With dependents it waits for the next look: the shell
 * may not have carried out what the last one said about them. */
static bool cancel(struct l1_outbox *o, struct l1_slot *s, enum l1_cancel_reason reason,
                   struct l1_outbox_actions *out)
{
    if (!may_cancel(o, s))
        return false;
    s->due = reason;
    for (uint32_t i = 0; i < o->slot_count; i++)
        if (is_dependent(o, &o->slots[i], s))
            return true;
    cancel_now(o, s, reason == L1_CANCEL_RESERVED, out);
    return true;
}

bool l1_outbox_wants_look(const struct l1_outbox *o)
{
    for (uint32_t i = 0; i < o->slot_count; i++)
        if (o->slots[i].due != L1_CANCEL_NONE)
            return true;
    return false;
}

/* Whether no fee that it may offer gets it into a block, while a plain call could take its place.
 */
static bool should_give_way(const struct l1_outbox *o, const struct l1_slot *s)
{
    const struct l1_outbox_look *l = &o->look;
    struct l1_slot raised = *s;
    /* The pools may keep an earlier variant that a fee cap leaves no room to replace. */
    const bool outbid = !outbox_raise_fees(o, &raised) && s->verdict == L1_TX_OUTBID;
    return outbox_holds_up_plain(o, s) &&
           (outbid || raised.fees.cap < l->base_fee ||
            (s->blobs &&
             (raised.fees.blob < outbox_agreed_blob_fee(o) || raised.fees.tip < l->tip)));
}

/* From the highest nonce down (invariant 9).  After a crash on the way, the reason is still there.
 */
static void cancel_what_is_due(struct l1_outbox *o, uint64_t now_ms, struct l1_outbox_actions *out)
{
    const struct l1_slot *first = NULL;
    for (struct l1_slot *s = o->slots; s < o->slots + o->slot_count; s++) {
        if (!may_cancel(o, s))
            s->due = L1_CANCEL_NONE;
        else if (first != NULL && is_dependent(o, s, first))
            s->due = L1_CANCEL_DEPENDS;
        else if (s->due == L1_CANCEL_NONE && has_waited(o, s, now_ms) && should_give_way(o, s))
            s->due = L1_CANCEL_PRICED_OUT;
        if (first == NULL && s->due != L1_CANCEL_NONE)
            first = s;
    }
    const bool reserved = first != NULL && (first->due == L1_CANCEL_RESERVED || !first->blobs);
    for (uint32_t i = o->slot_count; i-- > 0;)
        if (o->slots[i].due != L1_CANCEL_NONE)
            cancel_now(o, &o->slots[i], reserved, out);
}

/* ---- a look at L1 */

static void find(const struct l1_slot *s, bool final, struct l1_outbox_actions *out)
{
    struct l1_outbox_action *a = put(out, L1_DO_FIND);
    a->intent = s->intent;
    a->nonce = s->nonce;
    a->final = final;
}

/* Pools drop blobs behind a gap, so all that follows an undone transaction is in doubt too. */
static void reopen_slots(struct l1_outbox *o)
{
    bool undone = false;
    for (struct l1_slot *s = o->slots; s < o->slots + o->slot_count; s++) {
        if (s->nonce >= o->look.nonce && s->state != L1_SLOT_OPEN) {
            o->counts.reopened++;
            s->state = L1_SLOT_OPEN;
            s->misses = 0;
            undone = true;
        }
        s->taken = s->taken && !undone;
        s->revised = false;
    }
}

static void look_at_slots(struct l1_outbox *o, uint64_t now_ms, struct l1_outbox_actions *out)
{
    reopen_slots(o);
    cancel_what_is_due(o, now_ms, out);
    for (uint32_t i = 0; i < o->slot_count; i++) {
        struct l1_slot *s = &o->slots[i];
        if (s->nonce < o->look.nonce_final) {
            find(s, true, out);
        } else if (s->nonce < o->look.nonce) {
            if (s->state != L1_SLOT_MINED || o->look.reorged) /* a receipt may be late, or undone */
                find(s, false, out);
        } else if (!s->revised) {
            tend(o, s, now_ms, out);
        }
    }
}

/* A nonce below ours that nobody uses holds up all above it.  Whoever left it may still send: it is
 * filled when it has been there as long as a transaction of ours may wait. */
static void look_for_hole(struct l1_outbox *o, uint64_t now_ms, struct l1_outbox_actions *out)
{
    const uint64_t hole = o->look.nonce;
    const bool above = !o->look.held && l1_outbox_is_behind(o, hole);
    if (!above || !o->has_hole || o->hole != hole) {
        o->has_hole = above;
        o->hole = hole;
        o->hole_ms = now_ms;
    } else if (now_ms - o->hole_ms >= o->config.resubmit_ms && o->slot_count < L1_SLOTS_MAX) {
        open_slot(o, hole, NULL, TRANSFER_GAS, out);
        o->has_hole = false;
        o->counts.filled++;
    }
}

/* What it comes after is in a block, or done. */
static bool may_start(const struct l1_outbox *o, const struct l1_outbox_intent *what)
{
    if (find_intent(o, what->after) == NO_INDEX)
        return true;
    const struct l1_slot *s = l1_outbox_slot(o, what->after);
    return s != NULL && s->state == L1_SLOT_MINED && s->success;
}

/* Pools keep transactions with blobs and those without apart, and take one kind of a sender at a
 * time.  Some slots are left to fillers. */
bool l1_outbox_has_nonce(const struct l1_outbox *o, bool blobs)
{
    uint32_t open = 0;
    for (uint32_t i = 0; i < o->slot_count; i++) {
        if (o->slots[i].nonce < o->look.nonce)
            continue;
        if (o->slots[i].blobs != blobs)
            return false;
        open++;
    }
    return open < L1_OPEN_MAX && o->slot_count < L1_SLOTS_MAX - L1_OPEN_MAX;
}

/* What is final stays so, whatever a node that lags says.  But what L1 says for as long as a
 * transaction may wait is so: nonces that it does not have cannot be built upon. */
static void take_look(struct l1_outbox *o, const struct l1_outbox_look *look, uint64_t now_ms)
{
    uint64_t final = o->look.nonce_final;
    bool lower = o->looked && look->nonce_final < final;
    if (lower && !o->lower)
        o->lower_ms = now_ms;
    o->lower = lower;
    o->look = *look;
    o->looked = true;
    if (lower && now_ms - o->lower_ms < o->config.resubmit_ms)
        o->look.nonce_final = final;
    o->look.nonce = most_of(o->look.nonce, o->look.nonce_final);
}

static void on_look(struct l1_outbox *o, const struct l1_outbox_event *e,
                    struct l1_outbox_actions *out)
{
    take_look(o, &e->u.look, e->now_ms);
    if (e->now_ms - o->limits.learned_ms >= L1_LIMITS_MS)
        o->limits = (struct l1_limits){.fee_wei = 0};
    look_at_slots(o, e->now_ms, out);
    look_for_hole(o, e->now_ms, out);
    if (l1_outbox_too_dear(o))
        return;
    for (uint32_t i = 0; i < o->intent_count; i++)
        if (!o->intents[i].has_nonce && may_start(o, &o->intents[i].what) &&
            l1_outbox_has_nonce(o, o->intents[i].what.blobs))
            put(out, L1_DO_ASK)->intent = o->intents[i].what.id;
}

/* ---- ends */

static void finish_one(struct l1_outbox *o, uint32_t i, enum l1_outcome outcome,
                       const struct l1_slot *s, struct l1_outbox_actions *out)
{
    struct l1_outbox_action *a = put(out, L1_DO_FINISH);
    a->intent = o->intents[i].what.id;
    a->outcome = outcome;
    a->has_nonce = s != NULL;
    a->nonce = s != NULL ? s->nonce : 0;
    remove_intent(o, i);
}

/* Mark what waits for intent `id`, directly or not.  Ids grow along `after`: one pass does. */
static void mark_waiting(const struct l1_outbox *o, uint64_t id, bool marked[L1_INTENTS_MAX])
{
    for (uint32_t i = 0; i < o->intent_count; i++) {
        const struct l1_outbox_intent *what = &o->intents[i].what;
        uint32_t before = find_intent(o, what->after);
        marked[i] =
            !o->intents[i].has_nonce && before != NO_INDEX && (what->after == id || marked[before]);
    }
}

/* The last of those that waited for it comes first: after a crash between two, the rest follows. */
static void finish(struct l1_outbox *o, uint64_t id, enum l1_outcome outcome,
                   const struct l1_slot *s, struct l1_outbox_actions *out)
{
    bool marked[L1_INTENTS_MAX];
    if (outcome == L1_REVERTED || outcome == L1_CANCELLED) {
        mark_waiting(o, id, marked);
        for (uint32_t i = o->intent_count; i-- > 0;)
            if (marked[i])
                finish_one(o, i, L1_BLOCKED, NULL, out);
    }
    finish_one(o, find_intent(o, id), outcome, s, out);
}

static void free_slot(struct l1_outbox *o, const struct l1_slot *s, struct l1_outbox_actions *out)
{
    struct l1_outbox_action *a = put(out, L1_DO_FREE);
    a->intent = s->intent;
    a->nonce = s->nonce;
    if (s->intent != 0) {
        o->intents[find_intent(o, s->intent)].has_nonce = false;
        o->counts.stolen++;
    }
    remove_slot(o, s);
}

/* No variant has a receipt.  An endpoint that lags or is still indexing says the same: it takes
 * several looks, over some time, to give up asking. */
static void on_missing(struct l1_outbox *o, struct l1_slot *s, bool foreign, uint64_t now_ms,
                       struct l1_outbox_actions *out)
{
    if (s->state == L1_SLOT_OPEN)
        s->state = L1_SLOT_TAKEN;
    if (s->nonce >= o->look.nonce_final)
        return;
    if (s->misses == 0)
        s->missed_ms = now_ms;
    s->misses += s->misses < MISSES_MIN;
    const bool hopeless = s->misses == MISSES_MIN && now_ms - s->missed_ms >= o->config.resubmit_ms;
    if (foreign || (hopeless && s->intent == 0)) {
        free_slot(o, s, out);
    } else if (hopeless) {
        finish(o, s->intent, L1_UNKNOWN, s, out);
        remove_slot(o, s);
    }
}

static void on_found(struct l1_outbox *o, const struct l1_outbox_event *e,
                     struct l1_outbox_actions *out)
{
    struct l1_slot *s = find_slot(o, e->u.found.nonce);
    if (s == NULL || s->nonce >= o->look.nonce)
        return;
    if (!e->u.found.ours) {
        on_missing(o, s, e->u.found.foreign, e->now_ms, out);
        return;
    }
    s->state = L1_SLOT_MINED;
    s->misses = 0;
    s->mined_block = e->u.found.block;
    s->cancelled = e->u.found.cancels;
    s->success = e->u.found.success && !s->cancelled;
    s->variant = e->u.found.variant;
    if (s->nonce >= o->look.nonce_final)
        return;
    if (s->intent == 0) {
        free_slot(o, s, out);
        return;
    }
    finish(o, s->intent, s->success ? L1_DONE : s->cancelled ? L1_CANCELLED : L1_REVERTED, s, out);
    remove_slot(o, s);
}

/* ---- rejections */

static void lower_to(uint64_t *limit, uint64_t to)
{
    *limit = *limit == 0 ? to : least_of(*limit, to);
}

static void learn(struct l1_outbox *o, const struct l1_slot *s, const struct l1_outbox_event *e)
{
    const uint64_t offered = times(s->gas, s->fees.cap), stated = e->u.sent.cap_wei,
                   guess = offered > ETHER ? ETHER : most_of(offered - offered / 4, 1);
    if (s->verdict == L1_TX_FEE_CAP)
        lower_to(&o->limits.fee_wei, stated != 0 && stated < offered ? stated : guess);
    else if (s->verdict == L1_TX_GAS_HIGH)
        lower_to(&o->limits.gas, s->gas);
    else if (s->verdict == L1_TX_OVERSIZED && e->u.sent.bytes > 0)
        lower_to(&o->limits.bytes, e->u.sent.bytes);
    else
        return;
    o->limits.learned_ms = e->now_ms;
}

/* Why no pool will take the blobs of the account's next transaction, if that is so.  After a reorg
 * a pool may hold a later one without blobs, ours or another program's, and then refuses the blobs
 * for as long as it does. */
static enum l1_cancel_reason why_blobs_are_stuck(const struct l1_outbox *o, const struct l1_slot *s,
                                                 bool conflict, uint64_t now_ms)
{
    const bool lasts = now_ms - s->rejected_ms >= times(o->config.resubmit_ms, CANCEL_BLOBS_AFTER);
    if (!s->blobs || s->nonce != o->look.nonce || !is_vague(s->verdict))
        return L1_CANCEL_NONE;
    const bool mixed = outbox_precedes_plain(o, s);
    if (conflict ? mixed || lasts || o->look.block >= s->rejected_block + RESERVED_BLOCKS
                 : mixed && lasts)
        return L1_CANCEL_RESERVED;
    return s->verdict == L1_TX_OTHER && lasts ? L1_CANCEL_REJECTED : L1_CANCEL_NONE;
}

/* Answers a rejection that is about the kind of transaction; false if it is not.  Only the pools
 * know whether they have the call's blobs, so a cancellation may have to change its kind. */
static bool change_kind(struct l1_outbox *o, struct l1_slot *s, const struct l1_outbox_event *e,
                        struct l1_outbox_actions *out)
{
    const enum l1_cancel_reason stuck = why_blobs_are_stuck(o, s, e->u.sent.conflict, e->now_ms);
    if (!s->cancels)
        return stuck != L1_CANCEL_NONE && cancel(o, s, stuck, out);
    const bool needs_blob = !s->blobs && s->nonce == o->look.nonce &&
                            outbox_may_cancel_by_blob(o, s) &&
                            (e->u.sent.conflict || s->verdict == L1_TX_OUTBID);
    if (s->revised || s->variants == L1_VARIANTS_MAX || (stuck == L1_CANCEL_NONE && !needs_blob))
        return false;
    sign_cancellation(o, s, needs_blob, out);
    return true;
}

static void on_sent(struct l1_outbox *o, const struct l1_outbox_event *e,
                    struct l1_outbox_actions *out)
{
    const enum l1_verdict v = e->u.sent.verdict;
    struct l1_slot *s = find_slot(o, e->u.sent.nonce);
    if (s == NULL)
        return;
    if (v != s->verdict) {
        s->rejected_ms = e->now_ms;
        s->rejected_block = o->look.block;
    }
    s->verdict = v;
    s->accepted = s->accepted || v <= L1_TX_OUTBID;
    o->counts.rejected += v > L1_TX_NONCE_USED && v != L1_TX_NO_ANSWER;
    /* One that needs a higher fee gets it at the pace of one that waits in a pool. */
    if (v == L1_TX_ACCEPTED || v == L1_TX_OUTBID || v == L1_TX_UNDERPRICED) {
        s->taken = true;
        s->sent_ms = e->now_ms;
        s->block = o->look.block;
    }
    learn(o, s, e);
    if (change_kind(o, s, e, out))
        return;
    if (v < L1_TX_FUNDS || v == L1_TX_NO_ANSWER || s->revised || s->variants == L1_VARIANTS_MAX)
        return;
    s->revised = true;
    /* What one backend has accepted, another one's size limit does not undo at once. */
    const bool stuck = (v == L1_TX_OTHER || v == L1_TX_OVERSIZED) && s->nonce == o->look.nonce &&
                       e->now_ms - s->rejected_ms >= times(o->config.resubmit_ms, CANCEL_AFTER);
    if (((v == L1_TX_OVERSIZED && !s->accepted) || stuck) && cancel(o, s, L1_CANCEL_REJECTED, out))
        return;
    struct l1_outbox_action *a = put(out, L1_DO_ESTIMATE);
    a->intent = s->intent;
    a->nonce = s->nonce;
    a->cancels = s->cancels;
}

/* The gas limit of the variant that answers the slot's rejection. */
static uint64_t revised_gas(const struct l1_outbox *o, const struct l1_slot *s, uint64_t estimate)
{
    const uint64_t gas = estimate == 0 ? s->gas : outbox_limit_for(o, estimate);
    if (s->verdict == L1_TX_GAS_LOW) /* a pool may apply the rules of the next fork */
        return gas > s->gas || estimate == 0 ? gas : plus(s->gas, s->gas / 4);
    if (s->verdict == L1_TX_GAS_HIGH)
        return least_of(gas, s->gas);
    /* Estimates vary a little, and that is no reason for a variant. */
    return estimate > s->gas || gas < s->gas - s->gas / 8 ? gas : s->gas;
}

/* The account cannot pay for the empty blob.  Large steps down spare the variants. */
static void cheapen_cancellation(struct l1_outbox *o, struct l1_slot *s,
                                 struct l1_outbox_actions *out)
{
    const struct l1_fees least = outbox_with_headroom(o, s, outbox_least_cancel_fees(o, s, true));
    const bool lowest = least.blob == outbox_replacement(s->offered.blob, true);
    if (!outbox_may_cancel_by_blob(o, s))
        sign_cancellation(o, s, false, out);
    else if (least.blob <= s->fees.blob / 8 * 5 || (lowest && least.blob < s->fees.blob))
        sign_again(o, s, s->gas, least, out);
}

static void on_estimated(struct l1_outbox *o, const struct l1_outbox_event *e,
                         struct l1_outbox_actions *out)
{
    const uint64_t estimate = e->u.estimated.gas;
    struct l1_slot *s = find_slot(o, e->u.estimated.nonce);
    if (s == NULL || s->taken || s->variants == L1_VARIANTS_MAX)
        return;
    /* The call of a later nonce may fail only because the earlier ones are in no block yet. */
    const bool futile = (e->u.estimated.fails && s->nonce == o->look.nonce) ||
                        (s->verdict == L1_TX_GAS_HIGH && estimate >= s->gas);
    if (futile && cancel(o, s, e->u.estimated.fails ? L1_CANCEL_FAILS : L1_CANCEL_REJECTED, out))
        return;
    if (s->verdict == L1_TX_FUNDS && s->cancels && s->blobs) {
        cheapen_cancellation(o, s, out);
        return;
    }
    const uint64_t gas = revised_gas(o, s, estimate);
    const struct l1_fees market = l1_outbox_first_fees(o, s->blobs, gas);
    if (s->verdict == L1_TX_FUNDS && market.cap < s->fees.cap - s->fees.cap / 4)
        sign_again(o, s, gas, market, out);
    else if (gas != s->gas || s->fees.cap > outbox_capped_fee(o, gas))
        sign_again(o, s, gas, s->fees, out);
}

/* ---- other events */

static void on_add(struct l1_outbox *o, const struct l1_outbox_intent *what)
{
    uint32_t n = o->intent_count;
    TD_ASSERT(l1_outbox_has_room(o) && what->id > what->after);
    TD_ASSERT(n == 0 || o->intents[n - 1].what.id < what->id);
    o->intents[n].what = *what;
    o->intents[n].has_nonce = false;
    o->intent_count++;
}

static void on_need(struct l1_outbox *o, const struct l1_outbox_event *e,
                    struct l1_outbox_actions *out)
{
    uint32_t i = find_intent(o, e->u.need.intent);
    if (i == NO_INDEX || o->intents[i].has_nonce || !o->looked)
        return;
    const struct l1_outbox_intent *what = &o->intents[i].what;
    if (e->u.need.answer == L1_NEED_NO) {
        finish(o, what->id, L1_NOT_NEEDED, NULL, out);
    } else if (e->u.need.answer == L1_NEED_YES && l1_outbox_has_nonce(o, what->blobs)) {
        TD_ASSERT(e->u.need.gas > 0);
        o->intents[i].has_nonce = true;
        open_slot(o, most_of(l1_outbox_next_nonce(o), e->u.need.nonce), what,
                  outbox_limit_for(o, e->u.need.gas), out);
    }
}

/* Higher fees help only what is in a pool or underpriced; any other rejection they make worse.
 * Limits are forgotten, since the operator may just have lifted them; but the fee cap stays while
 * it leaves room for the present price, so that a raise does not run into it. */
static void on_resubmit(struct l1_outbox *o, struct l1_outbox_actions *out)
{
    bool binds = true;
    for (uint32_t i = 0; i < o->slot_count; i++)
        if (o->slots[i].nonce >= o->look.nonce)
            binds = binds &&
                    outbox_capped_fee(o, o->slots[i].gas) < plus(o->look.base_fee, o->look.tip);
    o->limits.gas = o->limits.bytes = 0;
    if (binds)
        o->limits.fee_wei = 0;
    for (uint32_t i = 0; i < o->slot_count && o->looked; i++) {
        struct l1_slot *s = &o->slots[i];
        if (s->nonce < o->look.nonce || follows_other_kind(o, s))
            continue;
        s->revised = false;
        if ((s->taken || (is_vague(s->verdict) && !outbox_pays(o, s))) && outbox_raise_fees(o, s)) {
            keep(s, out);
            o->counts.raised++;
        }
        send_newest(o, s, out);
    }
}

/* ---- the outside */

void l1_outbox_init(struct l1_outbox *o, const struct l1_outbox_config *config)
{
    TD_ASSERT(config->max_fee > 0);
    memset(o, 0, sizeof *o);
    o->config = *config;
}

bool l1_outbox_restore(struct l1_outbox *o, uint64_t nonce, uint64_t intent, uint32_t variants,
                       const struct l1_fees *fees, uint64_t gas, bool cancels)
{
    uint32_t i = find_intent(o, intent);
    struct l1_slot *s = find_slot(o, nonce);
    const bool fits = s != NULL ? s->intent == intent && s->variants < variants
                                : o->slot_count < L1_SLOTS_MAX &&
                                      (intent == 0 || (i != NO_INDEX && !o->intents[i].has_nonce));
    if (!fits || variants == 0 || variants > L1_VARIANTS_MAX || gas == 0)
        return false;
    if (s == NULL)
        s = add_slot(o, nonce);
    if (!cancels)
        s->offered = outbox_highest_fees(s->offered, *fees);
    s->builds_below = nonce; /* the disk does not say */
    s->intent = intent;
    s->variants = variants;
    s->fees = *fees;
    s->gas = gas;
    s->cancels = cancels;
    s->accepted = true;
    if (intent != 0) {
        o->intents[i].has_nonce = true;
        s->blobs = o->intents[i].what.blobs && (!cancels || fees->blob != 0);
    }
    return true;
}

void l1_outbox_step(struct l1_outbox *o, const struct l1_outbox_event *e,
                    struct l1_outbox_actions *out)
{
    out->count = 0;
    switch (e->kind) {
    case L1_EV_ADD:
        on_add(o, &e->u.add);
        return;
    case L1_EV_LOOK:
        on_look(o, e, out);
        return;
    case L1_EV_NEED:
        on_need(o, e, out);
        return;
    case L1_EV_FOUND:
        on_found(o, e, out);
        return;
    case L1_EV_SENT:
        on_sent(o, e, out);
        return;
    case L1_EV_ESTIMATED:
        on_estimated(o, e, out);
        return;
    case L1_EV_RESUBMIT:
        on_resubmit(o, out);
        return;
    }
}
