#include "settlement/client/rpc.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/host/checksum.h"
#include "base/host/clock.h"
#include "base/host/json_cost.h"
#include "base/host/log.h"
#include "common/http/client.h"
#include "common/http/redact.h"
#include "settlement/client/freshness.h"
#include "settlement/client/rpc_internal.h"

#define GRACE_MS 500u
#define POLL_MS 200
/* Failures in a row after which a rest is no longer taken for the fault of single requests. */
#define OWN_FAILURES_MAX 3u
#define BEHIND_RETRIES 2u
#define BEHIND_WAIT_MS 100u
#define REFUSAL_BYTES 400u

struct endpoint {
    struct node_http_client http; /* first: the group hands this back */
    struct l1_endpoint seen;
    uint64_t failed; /* its last failure, as l1_rpc.question has it */
    /* the question under way */
    bool excluded;             /* l1_rpc_exclude */
    bool tried;                /* in any attempt */
    bool wanted, asked, ended; /* in this one */
    struct l1_buffer answer;
    bool has_answer;
};

struct l1_rpc {
    struct td_clock clock;
    struct node_http_group *group;
    uint32_t count, quorum, timeout_ms;
    uint64_t id;
    uint64_t question; /* a checksum of the one under way */
    atomic_bool stopping;
    bool by_number; /* the endpoints do not take a block's hash as a parameter */
    bool skipped;   /* `cause` is that of a resting endpoint, which was not asked */
    enum l1_cause cause;
    char why[240];
    struct l1_freshness freshness;
    struct endpoint endpoints[L1_ENDPOINTS_MAX];
};

const char *l1_trouble_text(enum l1_trouble t)
{
    static const char *const TEXTS[L1_TROUBLES] = {
        [L1_TROUBLE_UNREACHABLE] = "unreachable", [L1_TROUBLE_LATE] = "late",
        [L1_TROUBLE_STATUS] = "status",           [L1_TROUBLE_TOO_LONG] = "too_long",
        [L1_TROUBLE_GARBAGE] = "garbage",         [L1_TROUBLE_REFUSED] = "refused",
        [L1_TROUBLE_OUTVOTED] = "outvoted"};
    return t < L1_TROUBLES ? TEXTS[t] : "unknown";
}

bool l1_buffer_put(struct l1_buffer *b, const void *bytes, size_t len, size_t limit)
{
    if (len > limit || b->len > limit - len)
        return false;
    if (b->len + len > b->cap || b->ptr == NULL) {
        size_t cap = b->cap == 0 ? 256 : b->cap;
        while (cap < b->len + len)
            cap *= 2;
        uint8_t *more = realloc(b->ptr, cap);
        if (more == NULL)
            return false;
        b->ptr = more;
        b->cap = cap;
    }
    if (len > 0)
        memcpy(b->ptr + b->len, bytes, len);
    b->len += len;
    return true;
}

void l1_rpc_say(struct l1_rpc *r, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(r->why, sizeof r->why, format, args);
    va_end(args);
}

void l1_rpc_fail(struct l1_rpc *r, enum l1_cause cause, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(r->why, sizeof r->why, format, args);
    va_end(args);
    r->cause = cause;
}

enum l1_cause l1_rpc_cause(const struct l1_rpc *r)
{
    return r->cause;
}

const char *l1_rpc_why(const struct l1_rpc *r)
{
    return r->why;
}

struct l1_freshness *l1_rpc_freshness(struct l1_rpc *r)
{
    return &r->freshness;
}

uint32_t l1_rpc_quorum(const struct l1_rpc *r)
{
    return r->quorum;
}

uint32_t l1_rpc_count(const struct l1_rpc *r)
{
    return r->count;
}

static uint64_t now_ms(const struct l1_rpc *r)
{
    return td_clock_mono_ns(&r->clock) / 1000000u;
}

/* ---- setting up */

/* Two keys at one provider look alike once redacted, and metrics need labels that differ. */
static void name_endpoint(struct l1_rpc *r, struct endpoint *e, const char *url)
{
    const size_t len =
        td_url_redact(e->seen.name, sizeof e->seen.name - 16u, td_bytes_of_text(url));
    for (const struct endpoint *other = r->endpoints; other < e; other++)
        if (strcmp(other->seen.name, e->seen.name) == 0)
            snprintf(e->seen.name + len, 16, " #%d", (int)(e - r->endpoints) + 1);
}

enum td_error l1_rpc_new(struct l1_rpc **out, const struct l1_rpc_config *config, char why[160])
{
    *out = NULL;
    why[0] = '\0';
    if (config->count == 0 || config->count > L1_ENDPOINTS_MAX || config->quorum > config->count) {
        snprintf(why, 160,
                 "%" PRIu32 " of %" PRIu32 " L1 endpoints cannot agree: 1 to %u are named",
                 config->quorum, config->count, L1_ENDPOINTS_MAX);
        return TD_E_RANGE;
    }
    struct l1_rpc *r = calloc(1, sizeof *r);
    if (r == NULL)
        return TD_E_NOMEM;
    r->clock = td_clock_system();
    r->group = node_http_group_new();
    r->count = config->count;
    r->quorum = config->quorum == 0 ? config->count / 2 + 1 : config->quorum;
    r->timeout_ms = config->timeout_ms;
    enum td_error err = r->group != NULL ? TD_OK : TD_E_NOMEM;
    for (uint32_t i = 0; i < r->count && err == TD_OK; i++) {
        struct endpoint *e = &r->endpoints[i];
        name_endpoint(r, e, config->urls[i]);
        err = node_http_client_open(&e->http, config->urls[i], r->timeout_ms, L1_ANSWER_BYTES_MAX);
        if (err == TD_E_RANGE)
            snprintf(why, 160, "not an address such as https://example.org: %.80s", e->seen.name);
    }
    if (err == TD_OK)
        *out = r;
    else
        l1_rpc_free(r);
    return err;
}

void l1_rpc_free(struct l1_rpc *r)
{
    if (r == NULL)
        return;
    for (uint32_t i = 0; i < r->count; i++) {
        node_http_client_free(&r->endpoints[i].http);
        free(r->endpoints[i].answer.ptr);
    }
    node_http_group_free(r->group);
    free(r);
}

void l1_rpc_stop(struct l1_rpc *r)
{
    atomic_store(&r->stopping, true);
    node_http_group_wake(r->group);
}

void l1_rpc_wake(struct l1_rpc *r)
{
    for (uint32_t i = 0; i < r->count; i++)
        if (r->endpoints[i].seen.cause != L1_CAUSE_BUSY)
            r->endpoints[i].http.resume_ms = 0;
}

void l1_rpc_exclude(struct l1_rpc *r, uint32_t endpoints)
{
    for (uint32_t i = 0; i < r->count; i++)
        r->endpoints[i].excluded = (endpoints >> i & 1u) != 0;
}

uint32_t l1_rpc_endpoints(struct l1_rpc *r, struct l1_endpoint out[L1_ENDPOINTS_MAX])
{
    for (uint32_t i = 0; i < r->count; i++) {
        out[i] = r->endpoints[i].seen;
        out[i].resting = now_ms(r) < r->endpoints[i].http.resume_ms;
    }
    return r->count;
}

/* ---- one answer */

__attribute__((format(printf, 4, 5))) static void
trouble(struct endpoint *e, enum l1_trouble what, enum l1_cause cause, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(e->seen.why, sizeof e->seen.why, format, args);
    va_end(args);
    e->seen.troubles[what]++;
    e->seen.cause = cause;
}

/* Leave it alone for a while, and for `asked_s` seconds at least. */
static void rest(struct l1_rpc *r, struct endpoint *e, int64_t asked_s)
{
    node_http_back_off(&e->http, asked_s);
    e->failed = r->question;
}

/* Seconds that the endpoint asks for: HTTP's Retry-After, or Infura's member of the error. */
static int64_t retry_after(const struct endpoint *e, const json_t *error)
{
    const json_t *data = json_object_get(error, "data"), *rate = json_object_get(data, "rate");
    const json_t *backoff = json_object_get(rate != NULL ? rate : data, "backoff_seconds");
    return e->http.retry_after_s > 0 ? e->http.retry_after_s : json_integer_value(backoff);
}

static bool is_of_logs(const struct l1_question *q)
{
    return strcmp(q->method, "eth_getLogs") == 0;
}

/* Gateways in front of a node refuse with JSON of their own, or with plain text. */
static void refusal_text(char out[REFUSAL_BYTES], const struct endpoint *e, const json_t *root,
                         const char *secrets)
{
    const json_t *error = json_object_get(root, "error");
    const json_t *holder = json_is_object(error) ? error : root;
    const char *message = json_string_value(json_object_get(holder, "message"));
    const char *data = json_string_value(json_object_get(holder, "data"));
    if (message == NULL)
        message = json_string_value(error);
    if (root == NULL && e->http.body[0] != '<')
        message = e->http.body;
    node_http_redact(out, REFUSAL_BYTES - 2u, secrets, message != NULL ? message : "");
    if (message != NULL && data != NULL) {
        const size_t len = strlen(out) + 2u;
        out[len - 2u] = ':';
        out[len - 1u] = ' ';
        node_http_redact(out + len, REFUSAL_BYTES - len, secrets, data);
    }
}

/* Adds the copy of an error that readers may show.  What a call returned stays whole. */
static void redact_error(const struct endpoint *e, json_t *error)
{
    json_object_del(error, L1_REDACTED);
    json_t *copy = json_deep_copy(error);
    char redacted[REFUSAL_BYTES];
    const char *key, *returned;
    json_t *value;
    (void)l1_revert_data(error, &returned);
    json_object_foreach(copy, key, value)
    {
        const char *text = json_string_value(value);
        const char *bytes = text != NULL && strncmp(text, "Reverted ", 9) == 0 ? text + 9 : text;
        if (text == NULL ||
            (returned != NULL && strcmp(key, "data") == 0 && strncmp(bytes, "0x", 2) == 0 &&
             bytes[2u + strspn(bytes + 2, "0123456789abcdefABCDEF")] == '\0'))
            continue;
        /* What does not fit has not been searched. */
        if (node_http_redact(redacted, sizeof redacted, e->http.secrets, text) ||
            strlen(text) >= sizeof redacted)
            json_string_set(value, redacted);
    }
    json_object_set_new(error, L1_REDACTED, copy);
}

static void read_refusal(struct l1_rpc *r, struct endpoint *e, const struct l1_question *q,
                         long status, const json_t *root)
{
    char text[REFUSAL_BYTES];
    json_t *error = json_object_get(root, "error");
    refusal_text(text, e, root, NULL);
    const int64_t wait_s = retry_after(e, error);
    enum l1_cause cause =
        l1_cause_of(&(struct l1_refusal){.status = status,
                                         .code = json_integer_value(json_object_get(error, "code")),
                                         .text = text,
                                         .of_logs = is_of_logs(q)});
    if (cause == L1_CAUSE_OTHER && wait_s > 0)
        cause = L1_CAUSE_BUSY;
    refusal_text(text, e, root, e->http.secrets);
    redact_error(e, error);
    /* An error of the node itself may be the answer: a revert, a refused transaction. */
    const bool from_node =
        json_is_object(error) && cause != L1_CAUSE_BUSY && cause != L1_CAUSE_DENIED;
    if (from_node && q->read(&e->answer, NULL, error)) {
        e->has_answer = true;
        return;
    }
    if (status == 200)
        trouble(e, L1_TROUBLE_REFUSED, cause, "%s: %.120s", q->method,
                text[0] == '\0' ? "an error without a message" : text);
    else
        trouble(e, L1_TROUBLE_STATUS, cause, "%s: HTTP status %ld%s%.110s", q->method, status,
                text[0] == '\0' ? "" : ": ", text);
    /* What is wrong with this request alone does not hold up the next one. */
    const bool its_own = from_node || is_of_logs(q) || cause == L1_CAUSE_TOO_LARGE ||
                         cause == L1_CAUSE_PRUNED || cause == L1_CAUSE_BEHIND;
    if (cause == L1_CAUSE_BUSY || !its_own)
        rest(r, e, wait_s);
}

static void read_answer(struct l1_rpc *r, struct endpoint *e, const struct l1_question *q,
                        long status)
{
    const struct td_bytes body = td_bytes_of(e->http.body, e->http.body_len);
    json_t *root = td_json_affordable(body)
                       ? json_loadb((const char *)body.ptr, body.len, JSON_ALLOW_NUL, NULL)
                       : NULL;
    const json_t *error = json_object_get(root, "error"), *result = json_object_get(root, "result");
    const bool ours = json_integer_value(json_object_get(root, "id")) == (json_int_t)r->id;
    if (status != 200 || (error != NULL && !json_is_null(error))) {
        read_refusal(r, e, q, status, root);
    } else if (ours && result != NULL && q->read(&e->answer, result, NULL)) {
        e->has_answer = true;
    } else if (ours && json_is_null(result)) { /* Besu, for state that it lacks */
        trouble(e, L1_TROUBLE_REFUSED, L1_CAUSE_BEHIND, "%s: no data for that block", q->method);
    } else {
        trouble(e, L1_TROUBLE_GARBAGE, L1_CAUSE_OTHER, "%s: %s", q->method,
                ours && result != NULL ? "not what was asked for" : "no answer in JSON-RPC");
        rest(r, e, 0);
    }
    if (e->has_answer) {
        e->http.failures = 0;
        e->seen.cause = L1_CAUSE_NONE;
    }
    json_decref(root);
}

static void on_end(struct l1_rpc *r, struct endpoint *e, const struct l1_question *q)
{
    e->ended = true;
    switch (e->http.outcome) {
    case NODE_HTTP_ANSWERED:
        read_answer(r, e, q, e->http.status);
        return;
    case NODE_HTTP_TOO_LARGE:
        trouble(e, L1_TROUBLE_TOO_LONG, L1_CAUSE_TOO_LARGE, "%s: an answer of more than %zu MiB",
                q->method, e->http.body_max >> 20);
        break;
    case NODE_HTTP_TIMED_OUT:
        trouble(e, L1_TROUBLE_LATE, is_of_logs(q) ? L1_CAUSE_TOO_LARGE : L1_CAUSE_UNREACHABLE,
                "%s: no answer in %" PRIu32 " s", q->method, r->timeout_ms / 1000);
        break;
    case NODE_HTTP_FAILED:
        trouble(e, L1_TROUBLE_UNREACHABLE, L1_CAUSE_UNREACHABLE, "%s", e->http.why);
        break;
    }
    if (!is_of_logs(q) || e->seen.cause != L1_CAUSE_TOO_LARGE)
        rest(r, e, 0);
}

/* ---- all answers */

static bool same(const struct endpoint *a, const struct endpoint *b)
{
    return a->has_answer && b->has_answer && a->answer.len == b->answer.len &&
           memcmp(a->answer.ptr, b->answer.ptr, a->answer.len) == 0;
}

/* An endpoint that says what most of them say, `quorum` at least; NULL without one.  In a tie the
 * longer answer wins: the shorter one is a lagging endpoint's null, or its shorter list. */
static struct endpoint *winner(struct l1_rpc *r, uint32_t *votes)
{
    struct endpoint *best = NULL;
    *votes = r->quorum - 1;
    for (uint32_t i = 0; i < r->count; i++) {
        uint32_t alike = 0;
        for (uint32_t k = 0; k < r->count; k++)
            alike += same(&r->endpoints[i], &r->endpoints[k]);
        if (alike > *votes ||
            (alike == *votes && best != NULL && r->endpoints[i].answer.len > best->answer.len)) {
            *votes = alike;
            best = &r->endpoints[i];
        }
    }
    return best;
}

static uint32_t begin(struct l1_rpc *r, const struct l1_question *q, const char *request)
{
    const bool is_whole = strcmp(q->method, "eth_getBlockByNumber") == 0 ||
                          strcmp(q->method, "eth_getTransactionReceipt") == 0;
    uint32_t asked = 0;
    for (uint32_t i = 0; i < r->count; i++) {
        struct endpoint *e = &r->endpoints[i];
        e->asked = e->wanted && now_ms(r) >= e->http.resume_ms;
        if (!e->asked)
            continue;
        e->tried = true;
        e->ended = false;
        e->answer.len = 0;
        e->http.body_max = is_whole ? L1_WHOLE_BYTES_MAX : L1_ANSWER_BYTES_MAX;
        e->seen.asked++;
        if (node_http_group_post(r->group, &e->http, td_bytes_of_text(request)))
            asked++;
        else
            on_end(r, e, q);
    }
    return asked;
}

/* Whether those still missing can be done without. */
static bool enough(struct l1_rpc *r, bool vote)
{
    uint32_t answers = 0, votes;
    for (uint32_t i = 0; i < r->count; i++)
        answers += r->endpoints[i].has_answer;
    return vote ? winner(r, &votes) != NULL : answers >= r->quorum;
}

/* Until all have ended, or enough of them have and the others had their time. */
static void wait_for_answers(struct l1_rpc *r, const struct l1_question *q, uint32_t asked,
                             bool vote)
{
    uint64_t begun = now_ms(r), until = UINT64_MAX;
    while (asked > 0 && now_ms(r) < until && !atomic_load(&r->stopping)) {
        struct node_http_client *ended;
        if (!node_http_group_wait(r->group, &ended, POLL_MS))
            break;
        if (ended == NULL)
            continue;
        on_end(r, (struct endpoint *)ended, q);
        asked--;
        if (until == UINT64_MAX && enough(r, vote))
            until = 2 * now_ms(r) - begun + GRACE_MS;
    }
}

static void clean_up(struct l1_rpc *r, const struct l1_question *q)
{
    for (uint32_t i = 0; i < r->count; i++) {
        struct endpoint *e = &r->endpoints[i];
        if (!e->asked)
            continue;
        node_http_group_cancel(r->group, &e->http);
        if (!e->ended && !atomic_load(&r->stopping)) {
            trouble(e, L1_TROUBLE_LATE, L1_CAUSE_UNREACHABLE, "%s: the others were faster by far",
                    q->method);
            rest(r, e, 0);
        }
    }
}

/* Marks the endpoints that may answer if asked again, and returns when; UINT64_MAX: none. */
static uint64_t plan_retry(struct l1_rpc *r, bool also_behind)
{
    uint64_t first = UINT64_MAX;
    for (uint32_t i = 0; i < r->count; i++) {
        struct endpoint *e = &r->endpoints[i];
        /* It may have failed at one request only, which its caller can do without. */
        const bool excused =
            !e->tried && e->failed != r->question &&
            e->http.failures <= (e->seen.cause == L1_CAUSE_UNREACHABLE ? 1 : OWN_FAILURES_MAX);
        const bool busy = e->seen.cause == L1_CAUSE_BUSY || excused;
        const uint64_t at = busy ? e->http.resume_ms : now_ms(r) + BEHIND_WAIT_MS;
        e->wanted = !e->has_answer && !e->excluded &&
                    (busy || (also_behind && e->seen.cause == L1_CAUSE_BEHIND));
        if (e->wanted && at < first)
            first = at;
    }
    return first;
}

/* Of the endpoints without an answer, one that a smaller request would satisfy says most. */
static void explain(struct l1_rpc *r)
{
    const struct endpoint *worst = NULL;
    for (uint32_t i = 0; i < r->count; i++) {
        const struct endpoint *e = &r->endpoints[i];
        if (!e->has_answer && !e->excluded &&
            (worst == NULL || (e->tried && e->seen.cause == L1_CAUSE_TOO_LARGE)))
            worst = e;
    }
    r->cause = L1_CAUSE_NONE;
    r->skipped = worst != NULL && !worst->tried;
    if (worst != NULL)
        l1_rpc_fail(r, worst->seen.cause, "%s: %s", worst->seen.name, worst->seen.why);
}

static enum td_error ask_all(struct l1_rpc *r, const struct l1_question *q, bool vote)
{
    size_t cap = strlen(q->method) + strlen(q->params) + 96;
    char *request = malloc(cap);
    if (request == NULL)
        return TD_E_NOMEM;
    snprintf(request, cap,
             "{\"jsonrpc\":\"2.0\",\"id\":%" PRIu64 ",\"method\":\"%s\",\"params\":%s}", ++r->id,
             q->method, q->params);
    for (uint32_t i = 0; i < r->count; i++) {
        r->endpoints[i].wanted = !r->endpoints[i].excluded;
        r->endpoints[i].has_answer = r->endpoints[i].tried = false;
    }
    r->question = td_checksum(td_bytes_of_text(strstr(request, "\"method\"")));
    const uint64_t deadline = now_ms(r) + r->timeout_ms;
    for (uint32_t retries = 0; !atomic_load(&r->stopping); retries++) {
        wait_for_answers(r, q, begin(r, q, request), vote);
        clean_up(r, q);
        const uint64_t at = plan_retry(r, vote && retries < BEHIND_RETRIES);
        if (enough(r, vote) || at > deadline)
            break;
        struct node_http_client *none;
        for (uint64_t now; (now = now_ms(r)) < at && !atomic_load(&r->stopping);)
            node_http_group_wait(r->group, &none, (int)(at - now));
    }
    explain(r);
    free(request);
    return atomic_load(&r->stopping) ? TD_E_CANCELLED : TD_OK;
}

/* The owner of `b` is the caller from now on. */
static struct l1_buffer hand_over(struct l1_buffer *b)
{
    struct l1_buffer out = *b;
    *b = (struct l1_buffer){.ptr = NULL};
    return out;
}

enum td_error l1_rpc_ask(struct l1_rpc *r, const struct l1_question *q, struct l1_buffer *out)
{
    uint32_t answers = 0, votes;
    *out = (struct l1_buffer){.ptr = NULL};
    enum td_error err = ask_all(r, q, true);
    if (err != TD_OK)
        return err;
    struct endpoint *best = winner(r, &votes);
    for (uint32_t i = 0; i < r->count; i++)
        answers += r->endpoints[i].has_answer;
    /* Of two that differ nobody knows which is wrong. */
    for (uint32_t i = 0; i < r->count && best != NULL && 2 * votes > answers; i++)
        if (r->endpoints[i].has_answer && !same(&r->endpoints[i], best))
            trouble(&r->endpoints[i], L1_TROUBLE_OUTVOTED, L1_CAUSE_DISAGREE,
                    "%s: it says something else than the others", q->method);
    if (best != NULL) {
        r->cause = L1_CAUSE_NONE;
        *out = hand_over(&best->answer);
        return TD_OK;
    }
    if (answers >= r->quorum) {
        l1_rpc_fail(r, L1_CAUSE_DISAGREE,
                    "%s: %" PRIu32 " endpoints answer, no %" PRIu32 " of them alike", q->method,
                    answers, r->quorum);
        return TD_E_BUSY;
    }
    if (r->skipped && r->cause != L1_CAUSE_UNREACHABLE)
        return TD_E_BUSY;
    return r->cause == L1_CAUSE_TOO_LARGE ? TD_E_LIMIT : TD_E_IO;
}

enum td_error l1_rpc_ask_at(struct l1_rpc *r, const char *method, const char *first,
                            const struct l1_head *at, l1_reader read, struct l1_buffer *out)
{
    char hash[TD_HASH_TEXT_BYTES];
    const size_t cap = strlen(first) + sizeof hash + 32u;
    char *params = malloc(cap);
    const struct l1_question q = {method, params, read};
    enum td_error err = TD_E_NOMEM;
    *out = (struct l1_buffer){.ptr = NULL};
    if (params == NULL)
        return err;
    if (!r->by_number) {
        td_hash_print(hash, &at->hash);
        snprintf(params, cap, "[%s,{\"blockHash\":\"%s\"}]", first, hash);
        err = l1_rpc_ask(r, &q, out);
    }
    if (r->by_number ||
        (err == TD_E_IO && (r->cause == L1_CAUSE_INVALID || r->cause == L1_CAUSE_UNSUPPORTED))) {
        snprintf(params, cap, "[%s,\"0x%" PRIx64 "\"]", first, at->number);
        err = l1_rpc_ask(r, &q, out);
        r->by_number = r->by_number || err == TD_OK;
    }
    free(params);
    return err;
}

enum td_error l1_rpc_ask_each(struct l1_rpc *r, const struct l1_question *q,
                              struct l1_buffer out[L1_ENDPOINTS_MAX])
{
    memset(out, 0, L1_ENDPOINTS_MAX * sizeof out[0]);
    enum td_error err = ask_all(r, q, false);
    for (uint32_t i = 0; i < r->count && err == TD_OK; i++)
        if (r->endpoints[i].has_answer)
            out[i] = hand_over(&r->endpoints[i].answer);
    return err;
}
