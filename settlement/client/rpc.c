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
#include "base/host/clock.h"
#include "base/host/log.h"
#include "settlement/client/rpc_internal.h"

#define REST_FIRST_MS 500u
#define REST_MOST_MS 30000u
#define GRACE_MS 500u
#define POLL_MS 200

struct endpoint {
    CURL *easy;
    char *url;
    struct l1_endpoint seen;
    uint32_t failures; /* in a row */
    uint64_t rest_until_ms;
    char error[CURL_ERROR_SIZE];
    /* the question under way */
    bool asked, ended;
    struct l1_buffer body, answer;
    bool has_answer, too_long;
};

struct l1_rpc {
    struct td_clock clock;
    CURLM *multi;
    struct curl_slist *headers;
    uint32_t count, quorum, timeout_ms;
    uint64_t id;
    atomic_bool stopping;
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

static bool set_up(struct l1_rpc *r, struct endpoint *e, const char *url)
{
    const char *authorities = getenv("SSL_CERT_FILE");
    td_url_redact(e->seen.name, sizeof e->seen.name, td_bytes_of_text(url));
    e->url = strdup(url);
    e->easy = curl_easy_init();
    if (e->url == NULL || e->easy == NULL)
        return false;
    CURLcode c = curl_easy_setopt(e->easy, CURLOPT_PROTOCOLS_STR, "http,https");
    c |= curl_easy_setopt(e->easy, CURLOPT_URL, e->url);
    c |= curl_easy_setopt(e->easy, CURLOPT_POST, 1L);
    c |= curl_easy_setopt(e->easy, CURLOPT_HTTPHEADER, r->headers);
    c |= curl_easy_setopt(e->easy, CURLOPT_NOSIGNAL, 1L);
    c |= curl_easy_setopt(e->easy, CURLOPT_TIMEOUT_MS, (long)r->timeout_ms);
    c |= curl_easy_setopt(e->easy, CURLOPT_USERAGENT, "tandem");
    c |= curl_easy_setopt(e->easy, CURLOPT_ERRORBUFFER, e->error);
    c |= curl_easy_setopt(e->easy, CURLOPT_WRITEFUNCTION, on_body);
    c |= curl_easy_setopt(e->easy, CURLOPT_WRITEDATA, e);
    c |= curl_easy_setopt(e->easy, CURLOPT_PRIVATE, e);
    if (is_loopback(url))
        c |= curl_easy_setopt(e->easy, CURLOPT_PROXY, "");
    if (authorities != NULL)
        c |= curl_easy_setopt(e->easy, CURLOPT_CAINFO, authorities);
    return c == CURLE_OK;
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

uint32_t l1_rpc_endpoints(struct l1_rpc *r, struct l1_endpoint out[L1_ENDPOINTS_MAX])
{
    for (uint32_t i = 0; i < r->count; i++) {
        out[i] = r->endpoints[i].seen;
        out[i].resting = now_ms(r) < r->endpoints[i].rest_until_ms;
    }
    return r->count;
}

/* ---- one answer */

/* `rests`: leave it alone for a while. */
__attribute__((format(printf, 5, 6))) static void trouble(struct l1_rpc *r, struct endpoint *e,
                                                          enum l1_trouble what, bool rests,
                                                          const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(e->seen.why, sizeof e->seen.why, format, args);
    va_end(args);
    e->seen.troubles[what]++;
    l1_rpc_say(r, "%s: %s", e->seen.name, e->seen.why);
    if (!rests)
        return;
    uint64_t rest = (uint64_t)REST_FIRST_MS << (e->failures < 10 ? e->failures : 10);
    e->failures++;
    e->rest_until_ms = now_ms(r) + (rest < REST_MOST_MS ? rest : REST_MOST_MS);
}

static void read_answer(struct l1_rpc *r, struct endpoint *e, const struct l1_question *q)
{
    json_error_t where;
    json_t *root = json_loadb((const char *)e->body.ptr, e->body.len, JSON_ALLOW_NUL, &where);
    const json_t *error = json_object_get(root, "error"), *result = json_object_get(root, "result");
    const char *message = json_string_value(json_object_get(error, "message"));
    bool ours = json_integer_value(json_object_get(root, "id")) == (json_int_t)r->id;
    if (json_is_null(error))
        error = NULL;
    if (!ours || (result == NULL) == (error == NULL))
        trouble(r, e, L1_TROUBLE_GARBAGE, true, "%s: no answer in JSON-RPC", q->method);
    else if (q->read(&e->answer, error == NULL ? result : NULL, error))
        e->has_answer = true;
    else if (error != NULL)
        trouble(r, e, L1_TROUBLE_REFUSED, false, "%s: %.100s", q->method,
                message == NULL ? "an error without a message" : message);
    else
        trouble(r, e, L1_TROUBLE_GARBAGE, true, "%s: not what was asked for", q->method);
    if (e->has_answer)
        e->failures = 0;
    json_decref(root);
}

static void on_end(struct l1_rpc *r, struct endpoint *e, CURLcode code, const struct l1_question *q)
{
    long status = 0;
    e->ended = true;
    curl_easy_getinfo(e->easy, CURLINFO_RESPONSE_CODE, &status);
    if (e->too_long)
        trouble(r, e, L1_TROUBLE_TOO_LONG, true, "%s: an answer of more than %u MiB", q->method,
                L1_ANSWER_BYTES_MAX >> 20);
    else if (code == CURLE_OPERATION_TIMEDOUT)
        trouble(r, e, L1_TROUBLE_LATE, true, "%s: no answer in %" PRIu32 " s", q->method,
                r->timeout_ms / 1000);
    else if (code != CURLE_OK)
        trouble(r, e, L1_TROUBLE_UNREACHABLE, true, "%.120s",
                e->error[0] != '\0' ? e->error : curl_easy_strerror(code));
    else if (status != 200)
        trouble(r, e, L1_TROUBLE_STATUS, true, "%s: HTTP status %ld", q->method, status);
    else
        read_answer(r, e, q);
}

/* ---- all answers */

static bool same(const struct endpoint *a, const struct endpoint *b)
{
    return a->has_answer && b->has_answer && a->answer.len == b->answer.len &&
           memcmp(a->answer.ptr, b->answer.ptr, a->answer.len) == 0;
}

/* An endpoint that says what most of them say, `quorum` at least; NULL without one. */
static struct endpoint *winner(struct l1_rpc *r, uint32_t *votes)
{
    struct endpoint *best = NULL;
    *votes = r->quorum - 1;
    for (uint32_t i = 0; i < r->count; i++) {
        uint32_t alike = 0;
        for (uint32_t k = 0; k < r->count; k++)
            alike += same(&r->endpoints[i], &r->endpoints[k]);
        if (alike > *votes) {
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
        e->asked = now_ms(r) >= e->rest_until_ms;
        e->ended = e->has_answer = e->too_long = false;
        e->body.len = e->answer.len = 0;
        e->error[0] = '\0';
        if (!e->asked)
            continue;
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
        if (!e->ended && !atomic_load(&r->stopping))
            trouble(r, e, L1_TROUBLE_LATE, true, "%s: the others were faster by far", q->method);
    }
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
    uint32_t asked = begin(r, request);
    wait_for_answers(r, q, asked, vote);
    clean_up(r, q);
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
    bool too_long = false;
    *out = (struct l1_buffer){.ptr = NULL};
    enum td_error err = ask_all(r, q, true);
    if (err != TD_OK)
        return err;
    struct endpoint *best = winner(r, &votes);
    for (uint32_t i = 0; i < r->count; i++) {
        answers += r->endpoints[i].has_answer;
        too_long = too_long || (r->endpoints[i].asked && r->endpoints[i].too_long);
    }
    /* Of two that differ nobody knows which is wrong. */
    for (uint32_t i = 0; i < r->count && best != NULL && 2 * votes > answers; i++)
        if (r->endpoints[i].has_answer && !same(&r->endpoints[i], best))
            trouble(r, &r->endpoints[i], L1_TROUBLE_OUTVOTED, false,
                    "%s: it says something else than the others", q->method);
    if (best != NULL) {
        *out = hand_over(&best->answer);
        return TD_OK;
    }
    if (answers >= r->quorum) {
        l1_rpc_say(r, "%s: %" PRIu32 " endpoints answer, no %" PRIu32 " of them alike", q->method,
                   answers, r->quorum);
        return TD_E_BUSY;
    }
    return too_long ? TD_E_LIMIT : TD_E_IO;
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
