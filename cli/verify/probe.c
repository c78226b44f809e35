#include "cli/verify/probe.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "base/host/clock.h"
#include "base/host/log.h"
#include "home/l1_client.h"
#include "l1/calls/calls.h"
#include "settlement/client/any_method.h"
#include "settlement/client/range.h"
#include "settlement/client/submit.h"

#define TIMEOUT_MS 10000u
#define TEXT_BYTES 600u
#define HEAD_OLD_S 120u /* ten missed slots in a row */
/* A day of Ethereum: a node that was down for that long looks so far back. */
#define HISTORY_BLOCKS 7200u

struct trial {
    const struct node_l1_probe *probe;
    struct l1_rpc *rpc; /* of this endpoint alone */
    char name[L1_NAME_BYTES];
    struct l1_head latest, final;
    bool has_final, stalled;
    uint64_t chain_id;
    uint32_t range; /* blocks of eth_getLogs that it served */
    bool failed, contract_missing, history_missing;
};

__attribute__((format(printf, 3, 4))) static void add_line(struct trial *t, bool ok,
                                                           const char *format, ...)
{
    char text[TEXT_BYTES];
    va_list args;
    const size_t len = (size_t)snprintf(text, sizeof text, "%s: ", t->name);
    va_start(args, format);
    (void)vsnprintf(text + len, sizeof text - len, format, args);
    va_end(args);
    t->failed = t->failed || !ok;
    t->probe->report(t->probe->ctx, ok, text);
}

/* Reports `what` as missing unless the request worked. */
static bool serves(struct trial *t, const char *what, enum td_error err)
{
    struct l1_endpoint seen[L1_ENDPOINTS_MAX];
    const enum l1_cause cause = l1_rpc_cause(t->rpc);
    if (err == TD_OK)
        return true;
    (void)l1_rpc_endpoints(t->rpc, seen);
    const char *why = seen[0].cause != L1_CAUSE_NONE ? seen[0].why
                      : cause != L1_CAUSE_NONE       ? l1_rpc_why(t->rpc)
                                                     : td_error_text(err);
    const char *hint = l1_failure_hint(cause, why);
    const bool has_hint = hint[0] != '\0' && hint != l1_cause_hint(L1_CAUSE_OTHER);
    add_line(t, false, "no %s (%s)%s%s", what, why, has_hint ? "; " : "", has_hint ? hint : "");
    /* One refusal must not make the next check fail unasked. */
    l1_rpc_wake(t->rpc);
    return false;
}

/* False: nothing else is worth trying. */
static bool try_heads(struct trial *t)
{
    static const char *const BLOCKS[] = {[L1_FINALIZED] = "`finalized` block",
                                         [L1_SAFE] = "`safe` block",
                                         [L1_LATEST] = "`latest` block"};
    const enum l1_tag tag = node_l1_final(t->probe->config);
    const struct td_clock clock = td_clock_system();
    if (!serves(t, "answer", l1_rpc_chain_id(t->rpc, &t->chain_id)))
        return false;
    if (t->probe->chain_id != 0 && t->chain_id != t->probe->chain_id) {
        add_line(t, false, "it is of chain %" PRIu64 ", genesis wants %" PRIu64, t->chain_id,
                 t->probe->chain_id);
        return false;
    }
    if (!serves(t, BLOCKS[L1_LATEST], l1_rpc_head(t->rpc, L1_LATEST, &t->latest)))
        return false;
    const uint64_t now_s = td_clock_wall_ms(&clock) / 1000u;
    if (now_s > HEAD_OLD_S && t->latest.time < now_s - HEAD_OLD_S)
        add_line(t, false, "it is behind: its newest block, %" PRIu64 ", is %" PRIu64 " s old; %s",
                 t->latest.number, now_s - t->latest.time, l1_cause_hint(L1_CAUSE_BEHIND));
    else if (l1_rpc_behind(t->rpc) != NULL)
        add_line(t, false, "%s; %s", l1_rpc_behind(t->rpc), l1_cause_hint(L1_CAUSE_BEHIND));
    t->has_final = serves(t, BLOCKS[tag], l1_rpc_head(t->rpc, tag, &t->final));
    t->stalled = t->has_final && t->latest.number > t->final.number + L1_UNFINALIZED_MAX;
    if (t->stalled)
        add_line(t, false,
                 "L1's finality is stalled at block %" PRIu64 ", %" PRIu64
                 " behind its head (not_finalizing); " L1_UNFINALIZED_HINT,
                 t->final.number, t->latest.number - t->final.number);
    return true;
}

static void try_state(struct trial *t)
{
    struct abi_chain_origin_result origin;
    char what[96];
    const enum td_error err =
        l1_view_read(t->rpc, &t->final, &t->probe->contract, abi_chain_origin(&origin));
    (void)snprintf(what, sizeof what, "state at the finalized block, %" PRIu64 " behind its head",
                   t->latest.number > t->final.number ? t->latest.number - t->final.number : 0);
    if (serves(t, what, l1_view_rejected(err) ? TD_OK : err))
        t->contract_missing = err == TD_E_NOTFOUND && !td_addr_is_zero(&t->probe->contract);
}

static enum td_error ask_logs(struct trial *t, uint64_t last, uint32_t blocks)
{
    struct l1_logs events;
    enum td_error err = l1_rpc_logs(t->rpc, &t->probe->contract, last + 1u - blocks, last, &events);
    l1_logs_free(&events);
    return err;
}

static void try_logs(struct trial *t)
{
    const uint64_t last = t->final.number > 0 ? t->final.number : t->latest.number;
    enum td_error err;
    t->range = last < L1_PAGE_BLOCKS ? (uint32_t)last + 1u : L1_PAGE_BLOCKS;
    while ((err = ask_logs(t, last, t->range)) == TD_E_LIMIT && t->range > 1)
        t->range /= 2u;
    if (!serves(t, "logs", err) || last <= HISTORY_BLOCKS)
        return;
    t->history_missing = ask_logs(t, last - HISTORY_BLOCKS, 1) != TD_OK;
    l1_rpc_wake(t->rpc);
}

/* An empty call between two accounts that nobody owns. */
static const struct l1_rpc_call EMPTY_CALL = {.from.b = {0x7a, 1}, .to.b = {0x7a, 2}};

static void try_estimates(struct trial *t)
{
    struct l1_estimate estimate;
    if (serves(t, "gas estimates", l1_rpc_estimate(t->rpc, &EMPTY_CALL, &t->latest, &estimate)) &&
        estimate.gas == 0)
        add_line(t, false, "no gas estimates (eth_estimateGas refuses an empty transfer)");
}

/* A transfer of zeros without a signature: a node rejects it, and a filter refuses the method. */
static void try_submitting(struct trial *t)
{
    static const char UNSIGNED[] = "[\"0x02cc8080808080808080c0808080\"]";
    json_t *answer;
    if (!serves(t, "sending", l1_rpc_any(t->rpc, "eth_sendRawTransaction", UNSIGNED, &answer)))
        return;
    const json_t *error = json_object_get(answer, "error");
    const char *text = json_string_value(json_object_get(error, "message"));
    const struct l1_refusal refusal = {.code = json_integer_value(json_object_get(error, "code")),
                                       .text = text != NULL ? text : ""};
    if (l1_cause_of(&refusal) == L1_CAUSE_UNSUPPORTED)
        add_line(t, false, "no sending (eth_sendRawTransaction: %.120s); %s", refusal.text,
                 l1_cause_hint(L1_CAUSE_UNSUPPORTED));
    json_decref(answer);
}

static void try_sending(struct trial *t)
{
    const struct td_hash unknown = {{0x7a}};
    struct l1_receipt receipt;
    uint64_t nonce;
    (void)serves(t, "nonces", l1_rpc_nonce(t->rpc, &EMPTY_CALL.from, &t->latest, &nonce));
    const enum td_error err = l1_rpc_receipt(t->rpc, &unknown, &receipt, NULL);
    (void)serves(t, "receipts", err == TD_E_NOTFOUND ? TD_OK : err);
    try_submitting(t);
}

static void warn_unless(struct trial *t, bool served, const char *lack)
{
    char text[TEXT_BYTES];
    (void)snprintf(text, sizeof text, "%s: %s", t->name, lack);
    if (!served)
        t->probe->warn(t->probe->ctx, text);
    l1_rpc_wake(t->rpc);
}

static bool has_result(struct trial *t, const char *method, const char *params)
{
    json_t *answer;
    const bool has = l1_rpc_any(t->rpc, method, params, &answer) == TD_OK &&
                     json_object_get(answer, "result") != NULL;
    json_decref(answer);
    return has;
}

/* What a sender can do without, at a price. */
static void try_extras(struct trial *t)
{
    const struct td_hash blob = {{1}};
    struct l1_rpc_call call = EMPTY_CALL;
    struct l1_estimate estimate;
    struct l1_prices prices;
    char account[64], hash[80];
    (void)snprintf(account, sizeof account, "[\"0x7a%038d\",\"pending\"]", 0);
    (void)snprintf(hash, sizeof hash, "[\"0x7a%062d\"]", 0);
    warn_unless(t,
                has_result(t, "eth_getTransactionCount", account) &&
                    has_result(t, "eth_getTransactionByHash", hash),
                "it does not show its pool, so no other program should send from the account");
    const bool priced = l1_rpc_prices(t->rpc, &t->latest, &prices) == TD_OK;
    warn_unless(t, priced, "no eth_feeHistory, so tips are guessed and data goes as calldata");
    call.blob_count = 1;
    call.blobs = &blob;
    if (priced)
        warn_unless(t,
                    prices.blob_fee != 0 &&
                        l1_rpc_estimate(t->rpc, &call, &t->latest, &estimate) == TD_OK,
                    "it does not price or estimate blobs, so data goes as calldata");
}

/* With the first endpoint that has a final block, at the lower of their two. */
static void compare(struct trial *t, struct trial *first)
{
    struct trial *higher = t->final.number > first->final.number ? t : first;
    const struct l1_head *lower = higher == t ? &first->final : &t->final;
    struct l1_head block;
    if (l1_rpc_block(higher->rpc, lower->number, &block) == TD_OK &&
        !td_hash_eq(&block.hash, &lower->hash))
        add_line(t, false, "its finalized block %" PRIu64 " differs from that of %s", lower->number,
                 first->name);
}

static void try_endpoint(struct trial *t, struct trial *first)
{
    if (!try_heads(t))
        return;
    if (t->has_final && !t->stalled) /* no full node has that state then */
        try_state(t);
    try_logs(t);
    try_estimates(t);
    if (t->probe->sends)
        try_sending(t);
    if (t->probe->sends && !t->failed)
        try_extras(t);
    if (t->final.number > 0 && first->rpc != NULL)
        compare(t, first);
    if (!t->failed)
        add_line(t, true,
                 "chain %" PRIu64 ", block %" PRIu64
                 " is finalized; serves its state, gas estimates, and logs "
                 "over %" PRIu32 " blocks%s%s",
                 t->chain_id, t->final.number, t->range,
                 t->history_missing ? ", but none of a day ago" : "",
                 t->contract_missing ? "; the chain's contract has not started in that block" : "");
}

void node_l1_probe(const struct node_l1_probe *probe)
{
    struct trial first = {.rpc = NULL};
    for (uint32_t i = 0; i < node_config_count(probe->config, NODE_OPT_L1_ENDPOINTS); i++) {
        const char *url = node_config_item(probe->config, NODE_OPT_L1_ENDPOINTS, i)->text;
        const struct l1_rpc_config one = {.urls = &url, .count = 1, .timeout_ms = TIMEOUT_MS};
        struct trial t = {.probe = probe};
        char why[160];
        (void)td_url_redact(t.name, sizeof t.name, td_bytes_of_text(url));
        if (l1_rpc_new(&t.rpc, &one, why) != TD_OK) {
            add_line(&t, false, "%s", why[0] != '\0' ? why : "out of memory");
            continue;
        }
        if (probe->freshness != NULL)
            *l1_rpc_freshness(t.rpc) = *probe->freshness;
        try_endpoint(&t, &first);
        if (first.rpc == NULL && t.final.number > 0)
            first = t;
        else
            l1_rpc_free(t.rpc);
    }
    l1_rpc_free(first.rpc);
}
