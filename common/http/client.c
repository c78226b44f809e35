#include "common/http/client.h"

#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void node_http_client_init(struct node_http_client *c, const char *host, uint16_t port,
                           uint32_t timeout_ms)
{
    *c = (struct node_http_client){.port = port, .timeout_ms = timeout_ms};
    snprintf(c->host, sizeof c->host, "%s", host);
}

void node_http_client_free(struct node_http_client *c)
{
    if (c->curl != NULL)
        curl_easy_cleanup(c->curl);
    free(c->body);
    c->curl = NULL;
    c->body = NULL;
    c->body_len = c->body_cap = 0;
}

static bool append(struct node_http_client *c, const char *bytes, size_t len)
{
    if (len > NODE_HTTP_BODY_MAX - c->body_len)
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

static enum td_error fail(struct node_http_client *c, CURLcode code)
{
    long cause = 0;
    const char *why = curl_easy_strerror(code);
    bool large = code == CURLE_FILESIZE_EXCEEDED || code == CURLE_WRITE_ERROR;
    if (large)
        why = "the answer is larger than 16 MiB";
    else if (code == CURLE_OPERATION_TIMEDOUT)
        why = "no answer in time";
    else if (code == CURLE_UNSUPPORTED_PROTOCOL || code == CURLE_WEIRD_SERVER_REPLY)
        why = "not an answer of HTTP";
    else if (code == CURLE_PARTIAL_FILE || code == CURLE_GOT_NOTHING)
        why = "the connection was closed before the answer was complete";
    else if (code == CURLE_COULDNT_CONNECT &&
             curl_easy_getinfo(c->curl, CURLINFO_OS_ERRNO, &cause) == CURLE_OK && cause != 0)
        why = strerror((int)cause);
    snprintf(c->why, sizeof c->why, "%s", why);
    return large ? TD_E_LIMIT : TD_E_IO;
}

/* A GET without `json`. */
static enum td_error exchange(struct node_http_client *c, const char *path,
                              const struct td_bytes *json)
{
    /* Without "Expect:" libcurl waits for a 100 Continue before a large body. */
    static char expect[] = "Expect:", type[] = "Content-Type: application/json";
    static struct curl_slist no_expect = {.data = expect};
    static struct curl_slist json_headers = {.data = type, .next = &no_expect};
    char url[1024];
    long status = 0;
    bool v6 = strchr(c->host, ':') != NULL;
    snprintf(url, sizeof url, "http://%s%s%s:%u%s", v6 ? "[" : "", c->host, v6 ? "]" : "", c->port,
             path);
    c->body_len = 0;
    c->status = 0;
    if (c->curl == NULL)
        c->curl = curl_easy_init();
    if (c->curl == NULL || !append(c, "", 0))
        return fail(c, CURLE_OUT_OF_MEMORY);
    curl_easy_setopt(c->curl, CURLOPT_URL, url);
    curl_easy_setopt(c->curl, CURLOPT_PROXY, ""); /* whatever http_proxy says */
    curl_easy_setopt(c->curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(c->curl, CURLOPT_TIMEOUT_MS, (long)c->timeout_ms);
    curl_easy_setopt(c->curl, CURLOPT_MAXFILESIZE, (long)NODE_HTTP_BODY_MAX);
    curl_easy_setopt(c->curl, CURLOPT_WRITEFUNCTION, on_body);
    curl_easy_setopt(c->curl, CURLOPT_WRITEDATA, c);
    curl_easy_setopt(c->curl, CURLOPT_HTTPHEADER, json != NULL ? &json_headers : NULL);
    if (json != NULL) {
        curl_easy_setopt(c->curl, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)json->len);
        curl_easy_setopt(c->curl, CURLOPT_POSTFIELDS, json->len > 0 ? (const char *)json->ptr : "");
    } else {
        curl_easy_setopt(c->curl, CURLOPT_HTTPGET, 1L);
    }
    CURLcode code = curl_easy_perform(c->curl);
    if (code != CURLE_OK)
        return fail(c, code);
    curl_easy_getinfo(c->curl, CURLINFO_RESPONSE_CODE, &status);
    c->status = (int)status;
    return TD_OK;
}

enum td_error node_http_get(struct node_http_client *c, const char *path)
{
    return exchange(c, path, NULL);
}

enum td_error node_http_post(struct node_http_client *c, struct td_bytes json)
{
    return exchange(c, "/", &json);
}
