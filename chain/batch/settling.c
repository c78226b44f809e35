#define _POSIX_C_SOURCE 200809L
#include "chain/batch/settling.h"

#include <inttypes.h>
#include <jansson.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/host/file.h"
#include "common/json/json.h"

static bool number(uint64_t *out, const json_t *object, const char *name)
{
    const json_t *v = json_object_get(object, name);
    if (!json_is_integer(v) || json_integer_value(v) < 0)
        return false;
    *out = (uint64_t)json_integer_value(v);
    return true;
}

static bool counts(struct node_settled *out, const json_t *from)
{
    return number(&out->committed, from, "committed") && number(&out->proven, from, "proven") &&
           number(&out->finalized, from, "finalized") && number(&out->closed, from, "closed");
}

static bool proving(struct node_settling *out, const json_t *from)
{
    const json_t *batches = json_object_get(from, "batches"), *first, *last;
    const char *stage = json_string_value(json_object_get(from, "stage"));
    double left = json_number_value(json_object_get(from, "secondsLeft"));
    first = json_array_get(batches, 0);
    last = json_array_get(batches, 1);
    out->proves = json_is_object(from);
    if (!out->proves)
        return json_is_null(from);
    out->first = (uint64_t)json_integer_value(first);
    out->last = (uint64_t)json_integer_value(last);
    (void)number(&out->segments_done, json_object_get(from, "segments"), "done");
    (void)number(&out->segments, json_object_get(from, "segments"), "total");
    out->part = json_number_value(json_object_get(from, "part"));
    out->seconds_left = left > 0 && left < 1e9 ? (uint64_t)left : 0;
    snprintf(out->stage, sizeof out->stage, "%s", stage == NULL ? "" : stage);
    return stage != NULL && json_is_integer(first) && json_is_integer(last);
}

static struct node_proof_lag lag_of(const json_t *from)
{
    const char *turn = json_string_value(json_object_get(from, "turn"));
    const char *reason = json_string_value(json_object_get(from, "reason"));
    struct node_proof_lag lag = {.is_committed = json_is_true(json_object_get(from, "committed"))};
    (void)number(&lag.l1_time_s, from, "l1Time");
    (void)number(&lag.proven_s, from, "provenAt");
    (void)number(&lag.batch, from, "batch");
    (void)number(&lag.ended_s, from, "endedAt");
    (void)number(&lag.late_after_s, from, "lateAfter");
    if (!number(&lag.due_s, from, "dueAt")) /* release 0.5 proves each batch at once */
        lag.due_s = lag.ended_s;
    lag.has_budget = json_is_true(json_object_get(from, "budget"));
    for (enum node_due_reason i = 0; reason != NULL && i < NODE_DUE_REASONS; i++)
        lag.reason = strcmp(reason, node_due_name(i)) == 0 ? i : lag.reason;
    if (turn == NULL || td_addr_parse(&lag.turn, turn, strlen(turn)) != TD_OK)
        lag.turn = (struct td_addr){{0}};
    return lag;
}

static bool amount(struct td_wei *out, const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text != NULL && td_wei_parse(out, text, strlen(text)) == TD_OK;
}

static struct node_money money_of(const json_t *from)
{
    const char *why = json_string_value(json_object_get(from, "notRefunded"));
    struct node_money m = {};
    m.has_earned = amount(&m.earned, from, "earned");
    m.has_refunds = amount(&m.uncovered, from, "uncovered") && amount(&m.credit, from, "credit");
    snprintf(m.not_refunded, sizeof m.not_refunded, "%s", why == NULL ? "" : why);
    return m;
}

static struct node_quota quota_of(const json_t *pair)
{
    return (struct node_quota){.day = (uint64_t)json_integer_value(json_array_get(pair, 0)),
                               .used = (uint64_t)json_integer_value(json_array_get(pair, 1))};
}

void node_settling_spend(struct node_settling *s, uint64_t day, uint64_t gwei)
{
    if (s->spent_count == 0 || day > s->spent[s->spent_count - 1u].day) {
        if (s->spent_count == NODE_SETTLING_DAYS)
            memmove(s->spent, s->spent + 1, --s->spent_count * sizeof s->spent[0]);
        s->spent[s->spent_count].day = day;
        s->spent[s->spent_count++].gwei = 0;
    }
    s->spent[s->spent_count - 1u].gwei += gwei;
}

enum td_error node_settling_decode(struct node_settling *out, const json_t *root)
{
    const json_t *blocks = json_object_get(root, "lastBlock");
    const char *waits = json_string_value(json_object_get(root, "waits"));
    const char *state = json_string_value(json_object_get(root, "finalState"));
    const char *fallback = json_string_value(json_object_get(root, "dataFallback"));
    const char *unprovable = json_string_value(json_object_get(root, "unprovable"));
    *out = (struct node_settling){.lag = lag_of(json_object_get(root, "lag"))};
    snprintf(out->unprovable, sizeof out->unprovable, "%s", unprovable == NULL ? "" : unprovable);
    out->mock_proofs = json_is_true(json_object_get(root, "mockProofs"));
    (void)number(&out->fault_since_s, root, "faultSince");
    snprintf(out->data_fallback, sizeof out->data_fallback, "%s", fallback == NULL ? "" : fallback);
    (void)number(&out->data_fallbacks, root, "dataFallbacks");
    (void)number(&out->wrap_fallbacks, root, "wrapFallbacks");
    (void)number(&out->budget_overruns, root, "budgetOverruns");
    (void)number(&out->budget_until_s, root, "budgetUntil");
    snprintf(out->waits, sizeof out->waits, "%s", waits == NULL ? "" : waits);
    (void)number(&out->proof_block, blocks, "proof");
    (void)number(&out->safe_block, blocks, "safe");
    (void)number(&out->sure_block, blocks, "sure");
    (void)number(&out->time_ms, root, "timeMs");
    (void)number(&out->day_units, root, "dayUnits");
    out->urgent_proofs = quota_of(json_object_get(root, "urgentProofs"));
    out->pool_gas = quota_of(json_object_get(root, "poolGas"));
    out->money = money_of(json_object_get(root, "money"));
    const json_t *spent = json_object_get(root, "spent"), *pair;
    for (size_t i = 0; (pair = json_array_get(spent, i)) != NULL; i++)
        node_settling_spend(out, (uint64_t)json_integer_value(json_array_get(pair, 0)),
                            (uint64_t)json_integer_value(json_array_get(pair, 1)));
    bool good =
        counts(&out->batches, root) && counts(&out->last_block, blocks) &&
        proving(out, json_object_get(root, "proving")) &&
        (state == NULL || td_hex_decode_fixed(out->final_state.b, sizeof out->final_state.b,
                                              TD_HEX_PREFIXED, state, strlen(state)) == TD_OK);
    return good ? TD_OK : TD_E_MALFORMED;
}

enum td_error node_settling_read(struct node_settling *out, const char *path)
{
    json_t *root = node_json_load_file(path, 0, NULL);
    enum td_error err = node_settling_decode(out, root);
    json_decref(root);
    return err != TD_OK && td_file_is_missing(path) ? TD_E_NOTFOUND : err;
}

void node_settling_print(const struct node_settling *s, FILE *out)
{
    fprintf(out, "batch %" PRIu64, s->first);
    if (s->last != s->first)
        fprintf(out, "–%" PRIu64, s->last);
    fprintf(out, ", %s", s->stage);
    if (s->segments > 0)
        fprintf(out, ", %" PRIu64 " of %" PRIu64 " segment%s", s->segments_done, s->segments,
                s->segments == 1 ? "" : "s");
    fprintf(out, ", %.0f %%", 100 * s->part);
    if (s->seconds_left >= 7200)
        fprintf(out, ", %.1f h left", (double)s->seconds_left / 3600);
    else if (s->seconds_left >= 120)
        fprintf(out, ", %" PRIu64 " min left", (s->seconds_left + 59u) / 60u);
    else if (s->seconds_left > 0)
        fprintf(out, ", %" PRIu64 " s left", s->seconds_left);
}
