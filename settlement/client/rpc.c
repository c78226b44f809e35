#define _POSIX_C_SOURCE 200809L
#include "settlement/client/rpc.h"

#include <curl/curl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/host/checksum.h"
#include "base/host/clock.h"
#include "base/host/json_cost.h"
#include "base/host/log.h"
#include "settlement/client/rpc_internal.h"

#define REST_FIRST_MS 500u
#define REST_MOST_MS 30000u
#define GRACE_MS 500u
#define POLL_MS 200
#define RETRY_AFTER_MOST_S 300
/* Failures in a row after which a rest is no longer taken for the fault of single requests. */
#define OWN_FAILURES_MAX 3u
#define BEHIND_RETRIES 2u
#define BEHIND_WAIT_MS 100u
#define REFUSAL_BYTES 400u

struct endpoint {
    CURL *easy;
    char *url;
    struct l1_endpoint seen;
    uint32_t failures; /* in a row */
    uint64_t failed;   /* the last of them, as l1_rpc.question has it */
    uint64_t rest_until_ms;
    char error[CURL_ERROR_SIZE];
    /* the question under way */
    bool tried;                /* in any attempt */
    bool wanted, asked, ended; /* in this one */
    struct l1_buffer body, answer;
    bool has_answer, too_long;
};

struct l1_rpc {
    struct td_clock clock;
    CURLM *multi;
    struct curl_slist *headers;
    uint32_t count, quorum, timeout_ms;
    uint64_t id;
    uint64_t question; /* a checksum of the one under way */
    atomic_bool stopping;
    bool by_number; /* the endpoints do not take a block's hash as a parameter */
    bool skipped;   /* `cause` is that of a resting endpoint, which was not asked */
    enum l1_cause cause;
    char why[240];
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

static size_t on_body(char *bytes, size_t one, size_t len, void *ctx)
{
    struct endpoint *e = ctx;
    (void)one; /* 1 */
    if (l1_buffer_put(&e->body, bytes, len, L1_ANSWER_BYTES_MAX))
        return len;
    e->too_long = true;
    return 0;
}

/* A proxy from the environment is for the outside. */
static bool is_loopback(const char *url)
{
    const char *host = strstr(url, "://");
    return host != NULL &&
           (strncmp(host + 3, "127.", 4) == 0 || strncmp(host + 3, "[::1]", 5) == 0 ||
            strncmp(host + 3, "localhost", 9) == 0);
}

/* Two keys at one provider look alike once redacted, and metrics need labels that differ. */
static void name_endpoint(struct l1_rpc *r, struct endpoint *e, const char *url)
{
    const size_t len =
        td_url_redact(e->seen.name, sizeof e->seen.name - 16u, td_bytes_of_text(url));
    for (const struct endpoint *other = r->endpoints; other < e; other++)
        if (strcmp(other->seen.name, e->seen.name) == 0)
            snprintf(e->seen.name + len, 16, " #%d", (int)(e - r->endpoints) + 1);
}

bool l1_http_set_up(void *easy, const char *url)
{
    const char *authorities = getenv("SSL_CERT_FILE");
    CURLcode c = curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
    c |= curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    c |= curl_easy_setopt(easy, CURLOPT_USERAGENT, "tandem");
    if (is_loopback(url))
        c |= curl_easy_setopt(easy, CURLOPT_PROXY, "");
    if (authorities != NULL)
        c |= curl_easy_setopt(easy, CURLOPT_CAINFO, authorities);
    return c == CURLE_OK;
}

static bool set_up(struct l1_rpc *r, struct endpoint *e, const char *url)
{
    name_endpoint(r, e, url);
    e->url = strdup(url);
    e->easy = curl_easy_init();
    if (e->url == NULL || e->easy == NULL)
        return false;
    CURLcode c = curl_easy_setopt(e->easy, CURLOPT_URL, e->url);
    c |= curl_easy_setopt(e->easy, CURLOPT_POST, 1L);
    c |= curl_easy_setopt(e->easy, CURLOPT_HTTPHEADER, r->headers);
    c |= curl_easy_setopt(e->easy, CURLOPT_TIMEOUT_MS, (long)r->timeout_ms);
    c |= curl_easy_setopt(e->easy, CURLOPT_ERRORBUFFER, e->error);
    c |= curl_easy_setopt(e->easy, CURLOPT_WRITEFUNCTION, on_body);
    c |= curl_easy_setopt(e->easy, CURLOPT_WRITEDATA, e);
    c |= curl_easy_setopt(e->easy, CURLOPT_PRIVATE, e);
    return c == CURLE_OK && l1_http_set_up(e->easy, url);
}

static bool is_url(const char *url)
{
    return strncmp(url, "http://", 7) == 0 || strncmp(url, "https://", 8) == 0;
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
    for (uint32_t i = 0; i < config->count; i++)
        if (!is_url(config->urls[i])) {
            char name[80];
            td_url_redact(name, sizeof name, td_bytes_of_text(config->urls[i]));
            snprintf(why, 160, "not an address such as https://example.org: %s", name);
            return TD_E_RANGE;
        }
    struct l1_rpc *r = calloc(1, sizeof *r);
    if (r == NULL || curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        free(r);
        return TD_E_NOMEM;
    }
    r->clock = td_clock_system();
    r->multi = curl_multi_init();
    r->headers = curl_slist_append(NULL, "Content-Type: application/json");
    if (r->headers != NULL) /* else a long request waits a second for "100 Continue" */
        curl_slist_append(r->headers, "Expect:");
    r->count = config->count;
    r->quorum = config->quorum == 0 ? config->count / 2 + 1 : config->quorum;
    r->timeout_ms = config->timeout_ms;
    bool good = r->multi != NULL && r->headers != NULL;
    for (uint32_t i = 0; i < r->count && good; i++)
        good = set_up(r, &r->endpoints[i], config->urls[i]);
    if (!good) {
        l1_rpc_free(r);
        return TD_E_NOMEM;
    }
    *out = r;
    return TD_OK;
}

void l1_rpc_free(struct l1_rpc *r)
{
    if (r == NULL)
        return;
    for (uint32_t i = 0; i < r->count; i++) {
        struct endpoint *e = &r->endpoints[i];
        curl_easy_cleanup(e->easy);
        free(e->url);
        free(e->body.ptr);
        free(e->answer.ptr);
    }
    curl_multi_cleanup(r->multi);
    curl_slist_free_all(r->headers);
    curl_global_cleanup();
    free(r);
}

void l1_rpc_stop(struct l1_rpc *r)
{
    atomic_store(&r->stopping, true);
    curl_multi_wakeup(r->multi);
}

void l1_rpc_wake(struct l1_rpc *r)
{
    for (uint32_t i = 0; i < r->count; i++)
        if (r->endpoints[i].seen.cause != L1_CAUSE_BUSY)
            r->endpoints[i].rest_until_ms = 0;
}

uint32_t l1_rpc_endpoints(struct l1_rpc *r, struct l1_endpoint out[L1_ENDPOINTS_MAX])
{
    for (uint32_t i = 0; i < r->count; i++) {
        out[i] = r->endpoints[i].seen;
        out[i].resting = now_ms(r) < r->endpoints[i].rest_until_ms;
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
    for (char *at = e->seen.why; *at != '\0'; at++) /* it ends up on terminals */
        if (*at < ' ' || *at > '~')
            *at = ' ';
    e->seen.troubles[what]++;
    e->seen.cause = cause;
}

/* Leave it alone for a while, and for `asked_s` seconds at least. */
static void rest(struct l1_rpc *r, struct endpoint *e, int64_t asked_s)
{
    uint64_t ms = (uint64_t)REST_FIRST_MS << (e->failures < 10 ? e->failures : 10);
    ms = ms < REST_MOST_MS ? ms : REST_MOST_MS;
    asked_s = asked_s < RETRY_AFTER_MOST_S ? asked_s : RETRY_AFTER_MOST_S;
    if (asked_s > 0 && (uint64_t)asked_s * 1000u > ms)
        ms = (uint64_t)asked_s * 1000u;
    e->failures++;
    e->failed = r->question;
    e->rest_until_ms = now_ms(r) + ms;
}

/* Seconds that the endpoint asks for: HTTP's Retry-After, or Infura's member of the error. */
static int64_t retry_after(const struct endpoint *e, const json_t *error)
{
    const json_t *data = json_object_get(error, "data"), *rate = json_object_get(data, "rate");
    const json_t *backoff = json_object_get(rate != NULL ? rate : data, "backoff_seconds");
    curl_off_t seconds = 0;
    curl_easy_getinfo(e->easy, CURLINFO_RETRY_AFTER, &seconds);
    return seconds > 0 ? seconds : json_integer_value(backoff);
}

static bool is_of_logs(const struct l1_question *q)
{
    return strcmp(q->method, "eth_getLogs") == 0;
}

/* Gateways in front of a node refuse with JSON of their own, or with plain text. */
static void refusal_text(char out[REFUSAL_BYTES], const struct endpoint *e, const json_t *root)
{
    const json_t *error = json_object_get(root, "error");
    const json_t *holder = json_is_object(error) ? error : root;
    const char *message = json_string_value(json_object_get(holder, "message"));
    const char *data = json_string_value(json_object_get(holder, "data"));
    if (message == NULL)
        message = json_string_value(error);
    if (message != NULL)
        snprintf(out, REFUSAL_BYTES, "%s%s%s", message, data != NULL ? ": " : "",
                 data != NULL ? data : "");
    else if (root == NULL && e->body.len > 0 && e->body.ptr[0] != '<')
        snprintf(out, REFUSAL_BYTES, "%.*s", (int)e->body.len, (const char *)e->body.ptr);
    else
        out[0] = '\0';
}

static void read_refusal(struct l1_rpc *r, struct endpoint *e, const struct l1_question *q,
                         long status, const json_t *root)
{
    char text[REFUSAL_BYTES];
    const json_t *error = json_object_get(root, "error");
    refusal_text(text, e, root);
    const int64_t wait_s = retry_after(e, error);
    enum l1_cause cause =
        l1_cause_of(&(struct l1_refusal){.status = status,
                                         .code = json_integer_value(json_object_get(error, "code")),
                                         .text = text,
                                         .of_logs = is_of_logs(q)});
    if (cause == L1_CAUSE_OTHER && wait_s > 0)
        cause = L1_CAUSE_BUSY;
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
    const struct td_bytes body = td_bytes_of(e->body.ptr, e->body.len);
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
        e->failures = 0;
        e->seen.cause = L1_CAUSE_NONE;
    }
    json_decref(root);
}

static void on_end(struct l1_rpc *r, struct endpoint *e, CURLcode code, const struct l1_question *q)
{
    long status = 0;
    e->ended = true;
    curl_easy_getinfo(e->easy, CURLINFO_RESPONSE_CODE, &status);
    if (code == CURLE_OK) {
        read_answer(r, e, q, status);
        return;
    }
    if (e->too_long)
        trouble(e, L1_TROUBLE_TOO_LONG, L1_CAUSE_TOO_LARGE, "%s: an answer of more than %u MiB",
                q->method, L1_ANSWER_BYTES_MAX >> 20);
    else if (code == CURLE_OPERATION_TIMEDOUT)
        trouble(e, L1_TROUBLE_LATE, is_of_logs(q) ? L1_CAUSE_TOO_LARGE : L1_CAUSE_UNREACHABLE,
                "%s: no answer in %" PRIu32 " s", q->method, r->timeout_ms / 1000);
    else
        trouble(e, L1_TROUBLE_UNREACHABLE, L1_CAUSE_UNREACHABLE, "%.120s",
                e->error[0] != '\0' ? e->error : curl_easy_strerror(code));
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

static uint32_t begin(struct l1_rpc *r, const char *request)
{
    uint32_t asked = 0;
    for (uint32_t i = 0; i < r->count; i++) {
        struct endpoint *e = &r->endpoints[i];
        e->asked = e->wanted && now_ms(r) >= e->rest_until_ms;
        if (!e->asked)
            continue;
        e->tried = true;
        e->ended = e->too_long = false;
        e->body.len = e->answer.len = 0;
        e->error[0] = '\0';
        curl_easy_setopt(e->easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)strlen(request));
        curl_easy_setopt(e->easy, CURLOPT_POSTFIELDS, request);
        TD_ASSERT(curl_multi_add_handle(r->multi, e->easy) == CURLM_OK);
        e->seen.asked++;
        asked++;
    }
    return asked;
}

static uint32_t take_ended(struct l1_rpc *r, const struct l1_question *q)
{
    CURLMsg *m;
    int left;
    uint32_t ended = 0;
    while ((m = curl_multi_info_read(r->multi, &left)) != NULL) {
        struct endpoint *e = NULL;
        if (m->msg != CURLMSG_DONE)
            continue;
        curl_easy_getinfo(m->easy_handle, CURLINFO_PRIVATE, &e);
        on_end(r, e, m->data.result, q);
        ended++;
    }
    return ended;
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
        int running;
        if (curl_multi_perform(r->multi, &running) != CURLM_OK)
            break;
        uint32_t ended = take_ended(r, q);
        asked -= ended;
        if (ended > 0 && until == UINT64_MAX && enough(r, vote))
            until = 2 * now_ms(r) - begun + GRACE_MS;
        if (ended == 0)
            curl_multi_poll(r->multi, NULL, 0, POLL_MS, NULL);
    }
}

static void clean_up(struct l1_rpc *r, const struct l1_question *q)
{
    for (uint32_t i = 0; i < r->count; i++) {
        struct endpoint *e = &r->endpoints[i];
        if (!e->asked)
            continue;
        curl_multi_remove_handle(r->multi, e->easy);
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
            e->failures <= (e->seen.cause == L1_CAUSE_UNREACHABLE ? 1 : OWN_FAILURES_MAX);
        const bool busy = e->seen.cause == L1_CAUSE_BUSY || excused;
        const uint64_t at = busy ? e->rest_until_ms : now_ms(r) + BEHIND_WAIT_MS;
        e->wanted = !e->has_answer && (busy || (also_behind && e->seen.cause == L1_CAUSE_BEHIND));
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
        if (!e->has_answer && (worst == NULL || (e->tried && e->seen.cause == L1_CAUSE_TOO_LARGE)))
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
        r->endpoints[i].wanted = true;
        r->endpoints[i].has_answer = r->endpoints[i].tried = false;
    }
    r->question = td_checksum(td_bytes_of_text(strstr(request, "\"method\"")));
    const uint64_t deadline = now_ms(r) + r->timeout_ms;
    for (uint32_t retries = 0; !atomic_load(&r->stopping); retries++) {
        wait_for_answers(r, q, begin(r, request), vote);
        clean_up(r, q);
        const uint64_t at = plan_retry(r, vote && retries < BEHIND_RETRIES);
        if (enough(r, vote) || at > deadline)
            break;
        for (uint64_t now; (now = now_ms(r)) < at && !atomic_load(&r->stopping);)
            curl_multi_poll(r->multi, NULL, 0, (int)(at - now), NULL);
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
