#include "cli/verify/probe.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "base/host/clock.h"
#include "base/host/log.h"
#include "l1/calls/calls.h"
#include "l1/session/client.h"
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
    struct l1_head latest, final; /* final.number 0: not known */
    uint64_t chain_id;
    uint32_t range; /* blocks of eth_getLogs that it served */
    bool failed, contract_missing, history_missing;
};

__attribute__((format(printf, 3, 4))) static void say(struct trial *t, bool ok, const char *format,
                                                      ...)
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
    const bool has_hint = cause != L1_CAUSE_NONE && cause != L1_CAUSE_OTHER;
    say(t, false, "no %s (%s)%s%s", what, why, has_hint ? "; " : "",
        has_hint ? l1_cause_hint(cause) : "");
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
    struct l1_head final;
    if (!serves(t, "answer", l1_rpc_chain_id(t->rpc, &t->chain_id)))
        return false;
    if (t->probe->chain_id != 0 && t->chain_id != t->probe->chain_id) {
        say(t, false, "it is of chain %" PRIu64 ", genesis wants %" PRIu64, t->chain_id,
            t->probe->chain_id);
        return false;
    }
    if (!serves(t, BLOCKS[L1_LATEST], l1_rpc_head(t->rpc, L1_LATEST, &t->latest)))
        return false;
    const uint64_t now_s = td_clock_wall_ms(&clock) / 1000u;
    if (now_s > HEAD_OLD_S && t->latest.time < now_s - HEAD_OLD_S)
        say(t, false, "its newest block, %" PRIu64 ", is %" PRIu64 " s old; %s", t->latest.number,
            now_s - t->latest.time, l1_cause_hint(L1_CAUSE_BEHIND));
    if (serves(t, BLOCKS[tag], l1_rpc_head(t->rpc, tag, &final)))
        t->final = final;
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
static void try_sending(struct trial *t)
{
    const struct l1_rpc_call call = {.from.b = {0x7a, 1}, .to.b = {0x7a, 2}};
    const struct td_hash unknown = {{0x7a}};
    struct l1_estimate estimate;
    struct l1_receipt receipt;
    uint64_t nonce;
    if (serves(t, "gas estimates", l1_rpc_estimate(t->rpc, &call, &t->latest, &estimate)) &&
        estimate.gas == 0)
        say(t, false, "no gas estimates (eth_estimateGas refuses an empty transfer)");
    if (node_config_text(t->probe->config, NODE_OPT_L1_KEYSTORE)[0] == '\0')
        return;
    (void)serves(t, "nonces", l1_rpc_nonce(t->rpc, &call.from, &t->latest, &nonce));
    const enum td_error err = l1_rpc_receipt(t->rpc, &unknown, &receipt, NULL);
    (void)serves(t, "receipts", err == TD_E_NOTFOUND ? TD_OK : err);
}

/* With the first endpoint that has a final block, at the lower of their two. */
static void compare(struct trial *t, struct trial *first)
{
    struct trial *higher = t->final.number > first->final.number ? t : first;
    const struct l1_head *lower = higher == t ? &first->final : &t->final;
    struct l1_head block;
    if (l1_rpc_block(higher->rpc, lower->number, &block) == TD_OK &&
        !td_hash_eq(&block.hash, &lower->hash))
        say(t, false, "its final block %" PRIu64 " differs from that of %s", lower->number,
            first->name);
}

static void try_endpoint(struct trial *t, struct trial *first)
{
    if (!try_heads(t))
        return;
    if (t->final.number > 0)
        try_state(t);
    try_logs(t);
    try_sending(t);
    if (t->final.number > 0 && first->rpc != NULL)
        compare(t, first);
    if (!t->failed)
        say(t, true,
            "chain %" PRIu64 ", block %" PRIu64
            " is final; serves its state, gas estimates, and logs "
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
            say(&t, false, "%s", why[0] != '\0' ? why : "out of memory");
            continue;
        }
        try_endpoint(&t, &first);
        if (first.rpc == NULL && t.final.number > 0)
            first = t;
        else
            l1_rpc_free(t.rpc);
    }
    l1_rpc_free(first.rpc);
}
