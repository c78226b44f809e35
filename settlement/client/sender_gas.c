/* The gas that a call gets: its estimate, a reserve at L1's own prices, and what reverts of such
 * calls have taught. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "settlement/client/rpc_internal.h"
#include "settlement/client/sender_internal.h"

/* Reverts add at most so many times the estimate, since a recipient can burn gas on purpose. */
#define EXTRA_FACTOR_MAX 3u
/* Callers compute fees from a slot's price, so one that a fork may have outdated is withheld. */
#define SLOT_AGE_MS_MAX (UINT64_C(3) * L1_LIMITS_MS)

static enum td_error estimate_at(struct l1_sender *s, const struct l1_call *call,
                                 const struct l1_head *at, struct l1_estimate *out)
{
    const bool capped = s->config.caps_estimates && call->gas_max != 0;
    const struct l1_rpc_call try = {.from = s->account,
                                    .to = call->to,
                                    .create = call->create,
                                    .value = call->value,
                                    .gas = capped ? l1_gas_limit(call->gas_max) : 0,
                                    .data = call->data,
                                    .blob_count = call->blob_count,
                                    .blobs = call->blobs};
    return l1_rpc_estimate(s->config.rpc, &try, at, out);
}

/* Of target and selector: calls that are alike in these run the same code. */
static struct td_hash function_of(const struct l1_call *call)
{
    struct td_hash id = {{0}};
    memcpy(id.b, call->to.b, TD_ADDR_BYTES);
    if (call->data.len >= 4)
        memcpy(id.b + TD_ADDR_BYTES, call->data.ptr, 4);
    return id;
}

/* A callee that may fail on purpose must not win more gas for its next call. */
static bool learns_gas(const struct l1_sender *s, const struct l1_call *call)
{
    return !s->config.caps_estimates || call->needs_reserve;
}

static uint64_t learned_gas(const struct l1_sender *s, const struct l1_call *call,
                            uint64_t estimate)
{
    const struct td_hash function = function_of(call);
    uint64_t most = 0;
    for (const struct failure *f = s->failures; f < s->failures + FAILURES_MAX; f++)
        if (f->extra_gas > most && td_hash_eq(&f->function, &function) &&
            l1_sender_now_ms(s) - f->at_ms < L1_LIMITS_MS)
            most = f->extra_gas;
    return most < EXTRA_FACTOR_MAX * estimate ? most : EXTRA_FACTOR_MAX * estimate;
}

/* Measured again now and then, for the next fork.  Where that fails the last price stays, and
 * without one there is no reserve. */
static enum td_error measure_slot(struct l1_sender *s)
{
    if (s->slot_ms != 0 && l1_sender_now_ms(s) - s->slot_ms < L1_LIMITS_MS)
        return TD_OK;
    uint64_t gas = 0; /* it stays so at an endpoint that gives every call the same estimate */
    const enum td_error err = l1_rpc_slot_gas(s->config.rpc, &s->account, &s->view.head, &gas);
    const enum l1_cause cause = l1_rpc_cause(s->config.rpc);
    if (gas != 0) {
        s->slot_gas = gas;
        s->slot_ms = l1_sender_now_ms(s);
    }
    const bool passing = cause == L1_CAUSE_BUSY || cause == L1_CAUSE_UNREACHABLE;
    return passing && s->slot_ms == 0 ? err : TD_OK;
}

enum td_error l1_sender_slot_gas(struct l1_sender *s, uint64_t *out)
{
    const enum td_error err = measure_slot(s);
    *out = l1_sender_now_ms(s) - s->slot_ms < SLOT_AGE_MS_MAX ? s->slot_gas : 0;
    return err;
}

/* An estimate knows nothing of the gas that is added to it, and a pool's rejection comes only after
 * the call has taken a nonce. */
static void check_balance(struct l1_sender *s, const struct l1_call *call, struct l1_estimate *e)
{
    const uint64_t limit = l1_gas_limit(e->gas);
    const struct l1_fees fees = l1_outbox_first_fees(&s->outbox, call->blob_count > 0, limit);
    const struct td_wei cost = l1_tx_cost(&call->value, limit, call->blob_count, &fees);
    if (s->view.has_balance && td_wei_cmp(&s->view.balance, &cost) >= 0)
        return;
    if (l1_rpc_balance(s->config.rpc, &s->account, &s->view.head, &e->balance) == TD_OK &&
        td_wei_cmp(&e->balance, &cost) < 0)
        e->result = L1_ESTIMATE_FUNDS;
}

enum td_error l1_sender_estimate(struct l1_sender *s, const struct l1_call *call,
                                 struct l1_estimate *out)
{
    enum td_error err = call->needs_reserve ? measure_slot(s) : TD_OK;
    if (err == TD_OK)
        err = estimate_at(s, call, &s->view.head, out);
    if (err != TD_OK || out->gas == 0)
        return err;
    const uint64_t most = call->gas_max != 0 ? call->gas_max : UINT64_MAX;
    if (out->gas > most) {
        l1_rpc_say(s->config.rpc, "it needs %" PRIu64 " gas, and may have %" PRIu64, out->gas,
                   most);
        *out = (struct l1_estimate){.result = L1_ESTIMATE_TOO_LARGE};
        return TD_OK;
    }
    uint64_t extra = learns_gas(s, call) ? learned_gas(s, call, out->gas) : 0;
    extra += call->needs_reserve ? L1_RESERVE_SLOTS * s->slot_gas : 0;
    extra = extra < most - out->gas ? extra : most - out->gas;
    while (extra > 0 && l1_outbox_admits(&s->outbox, out->gas + extra, 0) != L1_TX_ACCEPTED)
        extra /= 2;
    out->gas += extra;
    if (extra > 0 && out->result == L1_ESTIMATE_OK)
        check_balance(s, call, out);
    return TD_OK;
}

/* ---- after a revert */

/* A receipt has no reason, so the call is run again after its block, with that block's fees. */
static bool replay(struct l1_sender *s, const struct l1_call *call, struct l1_estimate *out)
{
    struct l1_head block;
    return (s->receipt.block != s->view.head.number &&
            l1_rpc_block(s->config.rpc, s->receipt.block, &block) == TD_OK &&
            estimate_at(s, call, &block, out) == TD_OK) ||
           estimate_at(s, call, &s->view.head, out) == TD_OK;
}

static void explain(struct l1_sender *s, struct l1_failure *out, const struct l1_call *call,
                    uint64_t limit)
{
    struct l1_estimate e;
    const bool answered = replay(s, call, &e);
    const char *remedy = learns_gas(s, call) ? "; the next such call gets more" : "";
    /* Each frame keeps a 64th back, so a call through proxies does not use quite all. */
    const bool exhausted = s->receipt.gas_used >= limit - limit / 16;
    out->by_contract = answered && e.result == L1_ESTIMATE_REVERTS &&
                       (l1_revert_has_reason(e.reason) || !exhausted);
    out->out_of_gas = !out->by_contract && (exhausted || (answered && e.gas > limit));
    if (out->by_contract)
        l1_revert_text(out->text, e.reason);
    else if (out->out_of_gas)
        snprintf(out->text, sizeof out->text, "out of gas at a limit of %" PRIu64 "%s", limit,
                 remedy);
    else
        snprintf(out->text, sizeof out->text, "it used %" PRIu64 " of %" PRIu64 " gas, and %s%s",
                 s->receipt.gas_used, limit,
                 answered ? "does not fail when it is run again" : "no endpoint says why", remedy);
}

enum td_error l1_sender_diagnose(struct l1_sender *s, const struct store_outbox_tx *tx,
                                 const char *key)
{
    struct l1_call call;
    for (const struct failure *f = s->failures; f < s->failures + FAILURES_MAX; f++)
        if (f->intent == tx->intent && f->block == s->receipt.block)
            return TD_OK;
    const enum td_error err = l1_sender_load_call(s, tx->intent, &call);
    if (err != TD_OK)
        return err;
    const uint64_t limit = tx->gas != 0 ? tx->gas : call.gas_limit;
    struct failure *f = &s->failures[s->failure_count++ % FAILURES_MAX];
    *f = (struct failure){.intent = tx->intent,
                          .block = s->receipt.block,
                          .at_ms = l1_sender_now_ms(s),
                          .function = function_of(&call)};
    snprintf(f->is.key, sizeof f->is.key, "%s", key);
    explain(s, &f->is, &call, limit);
    f->extra_gas = f->is.by_contract ? 0 : limit;
    if (s->told != NULL)
        s->told(s->told_ctx, key, f->is.text, true);
    return TD_OK;
}

const struct l1_failure *l1_sender_failure(const struct l1_sender *s, const char *name)
{
    const size_t len = strlen(name);
    for (uint64_t age = 1; age <= FAILURES_MAX && age <= s->failure_count; age++) {
        const struct l1_failure *f = &s->failures[(s->failure_count - age) % FAILURES_MAX].is;
        if (strncmp(f->key, name, len) == 0 && (f->key[len] == '\0' || f->key[len] == ','))
            return f;
    }
    return NULL;
}
