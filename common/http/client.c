#define _POSIX_C_SOURCE 200809L
#include "common/http/client.h"

#include <arpa/inet.h>
#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/core/assert.h"
#include "base/host/clock.h"
#include "common/http/redact.h"

#define BACKOFF_FIRST_MS 500u
#define BACKOFF_MOST_MS 30000u
#define RETRY_AFTER_MOST_S 300
/* Signed addresses have up to 2 KiB, and node_http_secrets takes quadratic time. */
#define FOLLOWED_URL_BYTES_MAX 4096u

_Static_assert(sizeof((struct node_http_client *)NULL)->error >= CURL_ERROR_SIZE, "for libcurl");

void node_http_client_init(struct node_http_client *c, const char *host, uint16_t port,
                           uint32_t timeout_ms)
{
    *c = (struct node_http_client){
        .port = port, .timeout_ms = timeout_ms, .body_max = NODE_HTTP_BODY_MAX};
    snprintf(c->host, sizeof c->host, "%s", host);
}

enum td_error node_http_client_open(struct node_http_client *c, const char *url,
                                    uint32_t timeout_ms, size_t body_max)
{
    *c = (struct node_http_client){.timeout_ms = timeout_ms, .body_max = body_max};
    if (strncmp(url, "http://", 7) != 0 && strncmp(url, "https://", 8) != 0)
        return TD_E_RANGE;
    c->url = strndup(url, strcspn(url, "#"));
    c->secrets = node_http_secrets(url);
    return c->url != NULL && c->secrets != NULL ? TD_OK : TD_E_NOMEM;
}

void node_http_client_free(struct node_http_client *c)
{
    if (c->curl != NULL)
        curl_easy_cleanup(c->curl);
    free(c->url);
    free(c->secrets);
    free(c->body);
    c->curl = NULL;
    c->url = c->secrets = c->body = NULL;
    c->body_len = c->body_cap = 0;
}

static bool append(struct node_http_client *c, const char *bytes, size_t len)
{
    if (len > c->body_max - c->body_len)
        return false;
    if (c->body_len + len >= c->body_cap) {
        size_t cap = 2u * (c->body_len + len) + 256u;
        char *more = realloc(c->body, cap);
        if (more == NULL)
            return false;
        c->body = more;
        c->body_cap = cap;
    }
    memcpy(c->body + c->body_len, bytes, len);
    c->body_len += len;
    c->body[c->body_len] = '\0';
    return true;
}

static size_t on_body(char *bytes, size_t size, size_t count, void *client)
{
    return append(client, bytes, size * count) ? size * count : 0;
}

static int on_progress(void *client, curl_off_t to_read, curl_off_t read, curl_off_t to_send,
                       curl_off_t sent)
{
    const struct node_http_client *c = client;
    (void)to_read, (void)read, (void)to_send, (void)sent;
    return c->stop != NULL && atomic_load(c->stop);
}

static enum td_error fail(struct node_http_client *c, CURLcode code)
{
    long cause = 0;
    const char *why = c->error[0] != '\0' ? c->error : curl_easy_strerror(code);
    if (code == CURLE_FILESIZE_EXCEEDED || code == CURLE_WRITE_ERROR) {
        c->outcome = NODE_HTTP_TOO_LARGE;
        snprintf(c->why, sizeof c->why, "the answer is larger than %zu MiB", c->body_max >> 20);
        return TD_E_LIMIT;
    }
    c->outcome = code == CURLE_OPERATION_TIMEDOUT ? NODE_HTTP_TIMED_OUT : NODE_HTTP_FAILED;
    if (code == CURLE_OPERATION_TIMEDOUT)
        why = "no answer in time";
    else if (code == CURLE_UNSUPPORTED_PROTOCOL || code == CURLE_WEIRD_SERVER_REPLY)
        why = "not an answer of HTTP";
    else if (code == CURLE_PARTIAL_FILE || code == CURLE_GOT_NOTHING)
        why = "the connection was closed before the answer was complete";
    else if (strncmp(why, "Unsupported proxy", 17) == 0) /* it goes on with the proxy's password */
        why = "the environment names a proxy that cannot be used; check https_proxy, http_proxy "
              "and all_proxy";
    else if (code == CURLE_COULDNT_CONNECT &&
             curl_easy_getinfo(c->curl, CURLINFO_OS_ERRNO, &cause) == CURLE_OK && cause != 0)
        why = strerror((int)cause);
    node_http_redact(c->why, sizeof c->why, c->secrets, why);
    return TD_E_IO;
}

/* For curl_free; NULL if libcurl does not take the URL. */
static char *part_of(const char *url, CURLUPart which)
{
    CURLU *parts = curl_url();
    char *part = NULL;
    if (parts != NULL && curl_url_set(parts, CURLUPART_URL, url, 0) == CURLUE_OK)
        (void)curl_url_get(parts, which, &part, CURLU_DEFAULT_PORT);
    curl_url_cleanup(parts);
    return part;
}

bool node_http_is_loopback(const char *url)
{
    char *host = part_of(url, CURLUPART_HOST);
    uint8_t v4[4];
    const bool loopback =
        host != NULL && (strcasecmp(host, "localhost") == 0 || strcmp(host, "[::1]") == 0 ||
                         (inet_pton(AF_INET, host, v4) == 1 && v4[0] == 127));
    curl_free(host);
    return loopback;
}

static bool same_part(const char *url, const char *other, CURLUPart which)
{
    char *a = part_of(url, which), *b = part_of(other, which);
    const bool same = a != NULL && b != NULL && strcasecmp(a, b) == 0;
    curl_free(a);
    curl_free(b);
    return same;
}

bool node_http_may_follow(const struct node_http_client *c, const char *url)
{
    if (strlen(url) > FOLLOWED_URL_BYTES_MAX)
        return false;
    return strncmp(url, "https://", 8) == 0 ||
           (same_part(c->url, url, CURLUPART_SCHEME) && same_part(c->url, url, CURLUPART_HOST) &&
            same_part(c->url, url, CURLUPART_PORT));
}

/* Invariants 2 and 3. */
static CURLcode set_policy(const struct node_http_client *c)
{
    const char *authorities = getenv("SSL_CERT_FILE");
    CURLcode code = curl_easy_setopt(c->curl, CURLOPT_PROTOCOLS_STR, "http,https");
    code |= curl_easy_setopt(c->curl, CURLOPT_NOSIGNAL, 1L);
    code |= curl_easy_setopt(c->curl, CURLOPT_USERAGENT, "tandem");
    if (c->url == NULL || node_http_is_loopback(c->url))
        code |= curl_easy_setopt(c->curl, CURLOPT_PROXY, "");
    if (authorities != NULL)
        code |= curl_easy_setopt(c->curl, CURLOPT_CAINFO, authorities);
    return code;
}

/* `path` goes between the URL's path and its query.  An empty one leaves the URL as it is. */
static CURLcode set_url(const struct node_http_client *c, const char *path)
{
    char own[sizeof c->host + 32u];
    const bool v6 = strchr(c->host, ':') != NULL;
    snprintf(own, sizeof own, "http://%s%s%s:%u", v6 ? "[" : "", c->host, v6 ? "]" : "", c->port);
    const char *base = c->url != NULL ? c->url : own, *query = base + strcspn(base, "?");
    const size_t cap = strlen(base) + strlen(path) + 1u;
    char *url = malloc(cap);
    if (url == NULL)
        return CURLE_OUT_OF_MEMORY;
    const int len = (int)(query - base) - (path[0] == '/' && query[-1] == '/' ? 1 : 0);
    const bool both = query[0] == '?' && strchr(path, '?') != NULL;
    snprintf(url, cap, "%.*s%s%s%s", len, base, path, both ? "&" : "", both ? query + 1 : query);
    const CURLcode code = curl_easy_setopt(c->curl, CURLOPT_URL, url);
    free(url);
    return code;
}

/* A GET without `json`. */
static CURLcode begin(struct node_http_client *c, const char *path, const struct td_bytes *json)
{
    /* Without "Expect:" libcurl waits for a 100 Continue before a large body. */
    static char expect[] = "Expect:", type[] = "Content-Type: application/json";
    static struct curl_slist no_expect = {.data = expect};
    static struct curl_slist json_headers = {.data = type, .next = &no_expect};
    c->body_len = 0;
    c->status = 0;
    c->retry_after_s = 0;
    c->error[0] = '\0';
    if (c->curl == NULL && (c->curl = curl_easy_init()) != NULL && set_policy(c) != CURLE_OK) {
        curl_easy_cleanup(c->curl);
        c->curl = NULL;
    }
    if (c->curl == NULL || !append(c, "", 0))
        return CURLE_FAILED_INIT;
    curl_easy_setopt(c->curl, CURLOPT_TIMEOUT_MS, (long)c->timeout_ms);
    curl_easy_setopt(c->curl, CURLOPT_MAXFILESIZE, (long)c->body_max);
    curl_easy_setopt(c->curl, CURLOPT_ERRORBUFFER, c->error);
    curl_easy_setopt(c->curl, CURLOPT_WRITEFUNCTION, on_body);
    curl_easy_setopt(c->curl, CURLOPT_WRITEDATA, c);
    curl_easy_setopt(c->curl, CURLOPT_XFERINFOFUNCTION, on_progress);
    curl_easy_setopt(c->curl, CURLOPT_XFERINFODATA, c);
    curl_easy_setopt(c->curl, CURLOPT_NOPROGRESS, c->stop == NULL ? 1L : 0L);
    curl_easy_setopt(c->curl, CURLOPT_PRIVATE, c);
    curl_easy_setopt(c->curl, CURLOPT_HTTPHEADER, json != NULL ? &json_headers : NULL);
    if (json != NULL) {
        curl_easy_setopt(c->curl, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)json->len);
        curl_easy_setopt(c->curl, CURLOPT_POSTFIELDS, json->len > 0 ? (const char *)json->ptr : "");
    } else {
        curl_easy_setopt(c->curl, CURLOPT_HTTPGET, 1L);
    }
    return set_url(c, path);
}

static enum td_error end(struct node_http_client *c, CURLcode code)
{
    long status = 0;
    curl_off_t seconds = 0;
    if (code != CURLE_OK)
        return fail(c, code);
    curl_easy_getinfo(c->curl, CURLINFO_RESPONSE_CODE, &status);
    curl_easy_getinfo(c->curl, CURLINFO_RETRY_AFTER, &seconds);
    c->outcome = NODE_HTTP_ANSWERED;
    c->status = (int)status;
    c->retry_after_s = seconds > 0 ? seconds : 0;
    return TD_OK;
}

static enum td_error exchange(struct node_http_client *c, const char *path,
                              const struct td_bytes *json)
{
    const CURLcode code = begin(c, path, json);
    return end(c, code == CURLE_OK ? curl_easy_perform(c->curl) : code);
}

enum td_error node_http_get(struct node_http_client *c, const char *path)
{
    return exchange(c, path, NULL);
}

enum td_error node_http_post(struct node_http_client *c, struct td_bytes json)
{
    return exchange(c, "", &json);
}

/* ---- retries */

static uint64_t now_ms(void)
{
    const struct td_clock clock = td_clock_system();
    return td_clock_mono_ns(&clock) / 1000000u;
}

void node_http_back_off(struct node_http_client *c, int64_t wait_s)
{
    uint64_t ms = (uint64_t)BACKOFF_FIRST_MS << (c->failures < 10 ? c->failures : 10);
    ms = ms < BACKOFF_MOST_MS ? ms : BACKOFF_MOST_MS;
    wait_s = wait_s < RETRY_AFTER_MOST_S ? wait_s : RETRY_AFTER_MOST_S;
    if (wait_s > 0 && (uint64_t)wait_s * 1000u > ms)
        ms = (uint64_t)wait_s * 1000u;
    c->failures++;
    c->resume_ms = now_ms() + ms;
}

/* ---- several requests at once.  A group is a multi handle of libcurl. */

struct node_http_group *node_http_group_new(void)
{
    return curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK ? curl_multi_init() : NULL;
}

void node_http_group_free(struct node_http_group *g)
{
    if (g == NULL)
        return;
    curl_multi_cleanup(g);
    curl_global_cleanup();
}

bool node_http_group_post(struct node_http_group *g, struct node_http_client *c,
                          struct td_bytes json)
{
    CURLcode code = begin(c, "", &json);
    if (code == CURLE_OK && curl_multi_add_handle(g, c->curl) != CURLM_OK)
        code = CURLE_FAILED_INIT;
    if (code != CURLE_OK)
        fail(c, code);
    return code == CURLE_OK;
}

bool node_http_group_wait(struct node_http_group *g, struct node_http_client **ended, int wait_ms)
{
    int count;
    *ended = NULL;
    if (curl_multi_perform(g, &count) != CURLM_OK)
        return false;
    const CURLMsg *m = curl_multi_info_read(g, &count);
    if (m == NULL)
        return curl_multi_poll(g, NULL, 0, wait_ms, NULL) == CURLM_OK;
    TD_ASSERT(m->msg == CURLMSG_DONE); /* libcurl has no other */
    curl_easy_getinfo(m->easy_handle, CURLINFO_PRIVATE, ended);
    end(*ended, m->data.result);
    node_http_group_cancel(g, *ended);
    return true;
}

void node_http_group_cancel(struct node_http_group *g, struct node_http_client *c)
{
    curl_multi_remove_handle(g, c->curl);
}

void node_http_group_wake(struct node_http_group *g)
{
    curl_multi_wakeup(g);
}
