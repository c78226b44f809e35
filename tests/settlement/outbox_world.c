#include "tests/settlement/outbox_world.h"

#include <criterion/criterion.h>
#include <inttypes.h>
#include <string.h>

/* A failure names its seed. */
#define MUST(condition)                                                                            \
    cr_assert((condition), "L1_SEED=%" PRIu64 ": not so: %s", w->seed, #condition)

#define GWEI UINT64_C(1000000000)
#define MAX_FEE (200 * GWEI)
#define CANCEL_FACTOR 32u
#define RESUBMIT_MS 36000u
#define FINAL_DEPTH 8u
#define STORM_LOOKS 500u
#define CALM_LOOKS 1500u

static bool one_in(struct world *w, uint32_t n)
{
    return !w->calm && td_rng_below(&w->rng, n) == 0;
}

/* ---- chain */

static uint64_t nonce_at(const struct world *w, uint64_t number)
{
    uint64_t nonce = 0;
    for (uint64_t i = 0; i <= number; i++)
        nonce += w->blocks[i].count;
    return nonce;
}

static const struct world_tx *tx_of(const struct world *w, uint64_t nonce, uint64_t *number)
{
    for (*number = 0; *number <= w->head; ++*number)
        for (uint32_t i = 0; i < w->blocks[*number].count; i++)
            if (w->blocks[*number].txs[i].nonce == nonce)
                return &w->blocks[*number].txs[i];
    return NULL;
}

static struct world_tx *pooled(struct world *w, uint64_t nonce)
{
    for (uint32_t i = 0; i < w->pool_count; i++)
        if (w->pool[i].nonce == nonce)
            return &w->pool[i];
    return NULL;
}

static void unpool(struct world *w, struct world_tx *tx)
{
    *tx = w->pool[--w->pool_count];
}

/* geth's rule: both fees a tenth higher, or with blobs all three twice as high. */
static bool replaces(const struct l1_fees *now, const struct l1_fees *before)
{
    const uint64_t part = before->blob != 0 ? 1 : 10;
    return now->cap >= before->cap + before->cap / part && now->cap > before->cap &&
           now->tip >= before->tip + before->tip / part && now->tip > before->tip &&
           now->blob >= 2 * before->blob;
}

/* geth has a pool for blobs and one for the rest, and an account is in only one of them. */
static bool is_reserved(const struct world *w, const struct l1_fees *fees)
{
    return w->pool_count > 0 && (w->pool[0].fees.blob != 0) != (fees->blob != 0);
}

/* The pool for blobs keeps nothing behind a missing nonce. */
static bool is_gapped(struct world *w, const struct world_tx *tx)
{
    for (uint64_t nonce = nonce_at(w, w->head); tx->fees.blob != 0 && nonce < tx->nonce; nonce++)
        if (pooled(w, nonce) == NULL)
            return true;
    return false;
}

static void drop_gapped(struct world *w)
{
    for (uint32_t i = w->pool_count; i-- > 0;)
        if (is_gapped(w, &w->pool[i]))
            unpool(w, &w->pool[i]);
}

static enum l1_verdict offer(struct world *w, const struct world_tx *tx)
{
    drop_gapped(w);
    struct world_tx *there = pooled(w, tx->nonce);
    if (tx->nonce < nonce_at(w, w->head))
        return L1_TX_NONCE_USED;
    if (is_reserved(w, &tx->fees) || is_gapped(w, tx) ||
        (there == NULL && w->pool_count == WORLD_POOL))
        return L1_TX_POOL_FULL;
    if (there == NULL)
        w->pool[w->pool_count++] = *tx;
    else if (replaces(&tx->fees, &there->fees))
        *there = *tx;
    else if (memcmp(&tx->fees, &there->fees, sizeof tx->fees) != 0)
        return L1_TX_OUTBID;
    return L1_TX_ACCEPTED;
}

static void mine(struct world *w)
{
    uint64_t nonce = nonce_at(w, w->head);
    MUST(++w->head < WORLD_BLOCKS);
    struct world_block *b = &w->blocks[w->head];
    b->count = 0;
    while (b->count < WORLD_BLOCK_TXS) {
        struct world_tx *tx = pooled(w, nonce),
                        stranger = {.nonce = nonce, .intent = WORLD_STRANGER};
        if (one_in(w, 400)) {
            b->txs[b->count++] = stranger;
        } else if (tx != NULL && tx->fees.cap >= w->base_fee + w->tip && tx->fees.tip >= w->tip &&
                   (tx->fees.blob == 0 || tx->fees.blob >= w->blob_fee)) {
            b->txs[b->count] = *tx;
            b->txs[b->count++].success = td_rng_below(&w->rng, 12) != 0;
        } else {
            break;
        }
        if (tx != NULL)
            unpool(w, tx);
        nonce++;
    }
    if (w->head > w->final + FINAL_DEPTH)
        w->final = w->head - FINAL_DEPTH;
}

/* Other blocks in place of the newest; what was in them may come back to the pool. */
static void reorg(struct world *w)
{
    uint64_t depth = td_rng_range(&w->rng, 1, FINAL_DEPTH - 1);
    if (w->head - w->final <= depth)
        return;
    struct world_tx back[FINAL_DEPTH * WORLD_BLOCK_TXS];
    uint32_t count = 0;
    for (uint64_t i = 0; i < depth; i++, w->head--)
        for (uint32_t k = 0; k < w->blocks[w->head].count; k++)
            back[count++] = w->blocks[w->head].txs[k];
    bool forgets = one_in(w, 3);
    for (uint32_t i = 0; i < count; i++)
        if (!forgets && td_rng_below(&w->rng, 4) != 0)
            offer(w, &back[i]);
    for (uint64_t i = 0; i <= depth; i++)
        mine(w);
    w->reorgs++;
}

static void market(struct world *w)
{
    if (one_in(w, 300))
        w->dear_until = w->now_ms + td_rng_range(&w->rng, 60000, 1200000);
    uint64_t factor = !w->calm && w->now_ms < w->dear_until ? 50 : 1;
    w->base_fee = td_rng_range(&w->rng, GWEI, 10 * GWEI) * factor;
    w->tip = td_rng_range(&w->rng, GWEI / 10, w->calm ? GWEI / 2 : 3 * GWEI);
    w->blob_fee = td_rng_range(&w->rng, 1, GWEI) * factor;
    if (one_in(w, 100))
        w->blobs_dear_until = w->seed % 5 == 0 ? UINT64_MAX : w->now_ms + 600000;
    if (w->now_ms < w->blobs_dear_until)
        w->blob_fee = td_rng_range(&w->rng, 2 * MAX_FEE, 20 * MAX_FEE);
}

static void pass_time(struct world *w)
{
    w->now_ms += td_rng_range(&w->rng, 2000, 6000);
    while (w->block_ms + 12000 <= w->now_ms) {
        w->block_ms += 12000;
        market(w);
        mine(w);
    }
    if (one_in(w, 20))
        reorg(w);
    if (one_in(w, 30) && w->pool_count > 0)
        unpool(w, &w->pool[td_rng_below(&w->rng, w->pool_count)]);
    if (one_in(w, 200))
        w->pool_count = 0;
    if (one_in(w, 200))
        w->down_until = w->now_ms + td_rng_range(&w->rng, 10000, 600000);
    if (one_in(w, 60))
        offer(w,
              &(struct world_tx){.nonce = nonce_at(w, w->head) + td_rng_below(&w->rng, 2),
                                 .intent = WORLD_STRANGER,
                                 .fees = {.cap = w->base_fee * 2 + w->tip * 4, .tip = w->tip * 4}});
}

/* ---- disk and actions */

static void keep(struct world *w, const struct l1_outbox_action *a)
{
    struct world_kept *k = &w->kept[a->nonce];
    MUST(a->nonce < WORLD_NONCES);
    const uint64_t most = a->cancels ? CANCEL_FACTOR * MAX_FEE : MAX_FEE;
    MUST(a->fees.cap <= most && a->fees.tip <= a->fees.cap && a->fees.blob <= most);
    if (!k->used) {
        MUST(a->variant == 0);
        for (uint32_t i = 0; i < WORLD_NONCES && a->intent != 0; i++)
            MUST(!w->kept[i].used || w->kept[i].intent != a->intent); /* one nonce */
        *k = (struct world_kept){.used = true, .intent = a->intent};
    }
    MUST(k->intent == a->intent && k->variants == a->variant);
    MUST(a->variant < L1_VARIANTS_MAX && (a->cancels || !k->cancels));
    MUST((a->reason != L1_CANCEL_NONE) == (a->cancels && !k->cancels));
    MUST(a->reason != L1_CANCEL_REJECTED || k->rejected);
    w->reasons[a->reason]++;
    k->gas = a->gas;
    k->cancels = a->cancels;
    k->calls += !a->cancels;
    const struct l1_fees *before = &k->fees[a->variant - (a->variant > 0)];
    /* A plain cancellation of what no endpoint is known to have offers the market's fees. */
    if (a->variant > 0 && !k->rejected && (a->fees.blob != 0) == (before->blob != 0) &&
        (a->reason == L1_CANCEL_NONE || a->fees.blob != 0))
        MUST(replaces(&a->fees, before));
    k->fees[k->variants++] = a->fees;
}

static uint64_t gas_needed(const struct world *w, uint64_t intent, bool cancels)
{
    return intent == 0 || cancels ? 21000 : w->gas[intent] << (w->now_ms >= w->repriced_ms);
}

static enum l1_verdict send(struct world *w, const struct l1_outbox_action *a)
{
    struct world_kept *k = &w->kept[a->nonce];
    MUST(k->used && k->variants == a->variant + 1 && k->intent == a->intent);
    const struct l1_fees *fees = &k->fees[a->variant];
    if (w->now_ms < w->down_until)
        return L1_TX_NO_ANSWER;
    const enum l1_verdict rejection =
        w->fee_cap_wei != 0 && k->gas * fees->cap > w->fee_cap_wei ? L1_TX_FEE_CAP
        : w->oversized[a->intent] && !k->cancels                   ? L1_TX_OVERSIZED
        : k->gas < gas_needed(w, a->intent, k->cancels)            ? L1_TX_GAS_LOW
                                                                   : L1_TX_ACCEPTED;
    k->rejected = k->rejected || rejection != L1_TX_ACCEPTED;
    if (rejection != L1_TX_ACCEPTED)
        return rejection;
    if (w->seed % 2 == 0 && fees->cap < w->base_fee)
        return L1_TX_UNDERPRICED; /* some nodes refuse what the next block cannot take */
    const enum l1_verdict verdict =
        offer(w, &(struct world_tx){
                     .nonce = a->nonce, .intent = a->intent, .fees = *fees, .cancels = k->cancels});
    return one_in(w, 10) ? L1_TX_NO_ANSWER : verdict;
}

static void finish(struct world *w, const struct l1_outbox_action *a)
{
    uint64_t number;
    const struct world_tx *tx = a->has_nonce ? tx_of(w, a->nonce, &number) : NULL;
    MUST(w->outcomes[a->intent] == L1_OPEN);
    w->outcomes[a->intent] = a->outcome;
    if (a->has_nonce) {
        MUST(tx != NULL && number <= w->final && tx->intent == a->intent);
        MUST(a->outcome == (tx->cancels ? L1_CANCELLED : tx->success ? L1_DONE : L1_REVERTED));
        w->cancelled += tx->cancels;
        w->kept[a->nonce].used = false;
    } else if (a->outcome == L1_BLOCKED) {
        w->blocked++;
    } else {
        MUST(a->outcome == L1_NOT_NEEDED && w->unneeded[a->intent]);
    }
}

static void free_nonce(struct world *w, const struct l1_outbox_action *a)
{
    uint64_t number;
    const struct world_tx *tx = tx_of(w, a->nonce, &number);
    MUST(tx != NULL && number <= w->final);
    MUST(a->intent == 0 || tx->intent == WORLD_STRANGER);
    w->kept[a->nonce].used = false;
}

static enum l1_need need(struct world *w, uint64_t intent)
{
    if (one_in(w, 40))
        w->unneeded[intent] = true;
    return w->unneeded[intent] ? L1_NEED_NO : one_in(w, 3) ? L1_NEED_LATER : L1_NEED_YES;
}

/* Carry out one action; true with its answer. */
static bool act(struct world *w, const struct l1_outbox_action *a, struct l1_outbox_event *answer)
{
    uint64_t number;
    const struct world_tx *tx;
    *answer = (struct l1_outbox_event){.now_ms = w->now_ms};
    switch (a->kind) {
    case L1_DO_ASK:
        answer->kind = L1_EV_NEED;
        answer->u.need.intent = a->intent;
        answer->u.need.answer = need(w, a->intent);
        answer->u.need.gas = gas_needed(w, a->intent, false);
        return true;
    case L1_DO_ESTIMATE:
        answer->kind = L1_EV_ESTIMATED;
        answer->u.estimated.nonce = a->nonce;
        answer->u.estimated.gas = one_in(w, 5) ? 0 : gas_needed(w, a->intent, a->cancels);
        return true;
    case L1_DO_KEEP:
        keep(w, a);
        return false;
    case L1_DO_SEND:
        answer->kind = L1_EV_SENT;
        answer->u.sent.nonce = a->nonce;
        answer->u.sent.verdict = send(w, a);
        answer->u.sent.conflict = answer->u.sent.verdict == L1_TX_POOL_FULL &&
                                  is_reserved(w, &w->kept[a->nonce].fees[a->variant]);
        answer->u.sent.cap_wei = w->seed % 4 < 2 ? w->fee_cap_wei : 0;
        return true;
    case L1_DO_FIND:
        tx = tx_of(w, a->nonce, &number);
        MUST(tx != NULL);
        if (one_in(w, 10) || (a->final && number > w->final))
            return false;
        /* A node that has not indexed the block yet does not know ours: three times at most. */
        struct world_kept *k = &w->kept[a->nonce];
        k->lies = k->lies < 3 && one_in(w, k->lies > 0 ? 2 : 20) ? k->lies + 1 : 0;
        answer->kind = L1_EV_FOUND;
        answer->u.found.nonce = a->nonce;
        answer->u.found.ours = tx->intent != WORLD_STRANGER && k->lies == 0;
        answer->u.found.cancels = tx->cancels;
        answer->u.found.foreign = a->final && tx->intent == WORLD_STRANGER;
        answer->u.found.success = tx->success;
        return true;
    case L1_DO_FINISH:
        finish(w, a);
        return false;
    case L1_DO_FREE:
        free_nonce(w, a);
        return false;
    }
    return false;
}

/* ---- the process */

static void add_counts(struct world *w)
{
    const struct l1_outbox_counts *c = &w->outbox.counts;
    w->counts.sent += c->sent;
    w->counts.raised += c->raised;
    w->counts.reopened += c->reopened;
    w->counts.stolen += c->stolen;
    w->counts.filled += c->filled;
    w->counts.revised += c->revised;
}

static void start(struct world *w)
{
    struct l1_outbox_actions none;
    add_counts(w);
    l1_outbox_init(&w->outbox, &(struct l1_outbox_config){.max_fee = MAX_FEE,
                                                          .resubmit_ms = RESUBMIT_MS,
                                                          .may_cancel = true,
                                                          .cancel_factor = CANCEL_FACTOR});
    for (uint32_t id = 1; id <= w->added; id++)
        if (w->outcomes[id] == L1_OPEN)
            l1_outbox_step(&w->outbox,
                           &(struct l1_outbox_event){.kind = L1_EV_ADD, .u.add = w->intents[id]},
                           &none);
    for (uint32_t i = 0; i < WORLD_NONCES; i++)
        for (uint32_t v = 0; w->kept[i].used && v < w->kept[i].variants; v++)
            MUST(l1_outbox_restore(&w->outbox, i, w->kept[i].intent, v + 1, &w->kept[i].fees[v],
                                   w->kept[i].gas, v >= w->kept[i].calls));
}

/* False when the process died on the way: before or after an action, at random. */
static bool run(struct world *w, const struct l1_outbox_event *e)
{
    struct l1_outbox_actions actions;
    struct l1_outbox_event answer;
    l1_outbox_step(&w->outbox, e, &actions);
    for (uint32_t i = 0; i < actions.count; i++) {
        if (one_in(w, 40))
            return false;
        if (act(w, &actions.list[i], &answer) && !run(w, &answer))
            return false;
    }
    return true;
}

static void add_intent(struct world *w)
{
    uint64_t id = ++w->added;
    w->intents[id] = (struct l1_outbox_intent){
        .id = id,
        .after = id > 1 && td_rng_below(&w->rng, 2) == 0 ? td_rng_range(&w->rng, 1, id - 1) : 0,
        .blobs = td_rng_below(&w->rng, 6) == 0};
    w->gas[id] = td_rng_range(&w->rng, 50000, 8000000);
    w->oversized[id] = !w->intents[id].blobs && td_rng_below(&w->rng, 20) == 0;
    /* What the shell checks before it adds: what it comes after has not failed already. */
    enum l1_outcome before = w->outcomes[w->intents[id].after];
    if (before == L1_REVERTED || before >= L1_BLOCKED)
        w->intents[id].after = 0;
    run(w,
        &(struct l1_outbox_event){.kind = L1_EV_ADD, .now_ms = w->now_ms, .u.add = w->intents[id]});
}

static void look(struct world *w)
{
    if (w->now_ms < w->down_until && !w->calm)
        return;
    struct l1_outbox_event e = {.kind = L1_EV_LOOK,
                                .now_ms = w->now_ms,
                                .u.look = {.block = w->head,
                                           .nonce = nonce_at(w, w->head),
                                           .nonce_final = nonce_at(w, w->final),
                                           .base_fee = w->base_fee,
                                           .tip = w->tip,
                                           .blob_fee = w->blob_fee}};
    if (one_in(w, 30)) { /* a node that lags */
        e.u.look.nonce = nonce_at(w, w->head - td_rng_below(&w->rng, w->head - w->final + 1));
        e.u.look.nonce_final = nonce_at(w, w->final - td_rng_below(&w->rng, w->final + 1));
    }
    if (!run(w, &e)) {
        w->crashes++;
        start(w);
    }
}

static bool all_finished(const struct world *w)
{
    for (uint32_t id = 1; id <= w->added; id++)
        if (w->outcomes[id] == L1_OPEN)
            return false;
    return true;
}

/* What the chain says about each intent, and what the outbox said. */
static void audit(const struct world *w)
{
    uint32_t seen[WORLD_INTENTS + 1] = {0};
    for (uint64_t i = 0; i <= w->head; i++)
        for (uint32_t k = 0; k < w->blocks[i].count; k++)
            if (w->blocks[i].txs[k].intent != WORLD_STRANGER && !w->blocks[i].txs[k].cancels)
                seen[w->blocks[i].txs[k].intent]++;
    for (uint32_t id = 1; id <= w->added; id++) {
        bool sent = w->outcomes[id] == L1_DONE || w->outcomes[id] == L1_REVERTED;
        MUST(seen[id] == (sent ? 1 : 0));
        const enum l1_outcome before = w->outcomes[w->intents[id].after];
        if (w->outcomes[id] == L1_BLOCKED)
            MUST(before == L1_REVERTED || before >= L1_BLOCKED);
    }
}

void world_run(struct world *w, uint64_t seed)
{
    memset(w, 0, sizeof *w);
    w->seed = seed;
    td_rng_init(&w->rng, seed);
    w->fee_cap_wei = seed % 3 == 0 ? GWEI * GWEI / 4 : 0;
    w->repriced_ms = td_rng_range(&w->rng, 0, 4000000);
    market(w);
    for (uint32_t i = 0; i <= FINAL_DEPTH; i++)
        mine(w);
    start(w);
    for (uint32_t i = 0; i < STORM_LOOKS; i++) {
        pass_time(w);
        if (w->added < WORLD_INTENTS && td_rng_below(&w->rng, 12) == 0)
            add_intent(w);
        look(w);
    }
    w->calm = true;
    w->down_until = 0;
    for (uint32_t i = 0; i < CALM_LOOKS && !all_finished(w); i++) {
        pass_time(w);
        look(w);
    }
    add_counts(w);
    MUST(all_finished(w));
    audit(w);
}
