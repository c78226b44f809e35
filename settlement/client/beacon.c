#include "settlement/client/beacon.h"

#include <curl/curl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/host/json_cost.h"
#include "settlement/client/rpc_internal.h"

#define URL_BYTES 1024u
#define TIMEOUT_S 60L
/* 128 blobs in hex, with their proofs. */
#define BODY_BYTES_MAX ((size_t)40 << 20)
#define HTTP_OK 200L

struct l1_beacon {
    CURL *easy;
    char url[URL_BYTES], why[160];
    struct l1_buffer body;
    uint64_t genesis_s, slot_s; /* slot_s 0: not asked yet */
    uint8_t blob[L1_BLOB_BYTES];
};

static size_t on_body(char *bytes, size_t size, size_t count, void *self)
{
    struct l1_beacon *b = self;
    return l1_buffer_put(&b->body, bytes, size * count, BODY_BYTES_MAX) ? size * count : 0;
}

enum td_error l1_beacon_new(struct l1_beacon **out, const char *url)
{
    size_t len = strlen(url);
    *out = NULL;
    if (len >= URL_BYTES || (strncmp(url, "http://", 7) != 0 && strncmp(url, "https://", 8) != 0))
        return TD_E_RANGE;
    struct l1_beacon *b = calloc(1, sizeof *b);
    if (b == NULL)
        return TD_E_NOMEM;
    memcpy(b->url, url, url[len - 1] == '/' ? len - 1 : len);
    b->easy = curl_easy_init();
    if (b->easy == NULL || !l1_http_set_up(b->easy, url) ||
        curl_easy_setopt(b->easy, CURLOPT_TIMEOUT, TIMEOUT_S) != CURLE_OK ||
        curl_easy_setopt(b->easy, CURLOPT_WRITEFUNCTION, on_body) != CURLE_OK ||
        curl_easy_setopt(b->easy, CURLOPT_WRITEDATA, b) != CURLE_OK) {
        l1_beacon_free(b);
        return TD_E_NOMEM;
    }
    *out = b;
    return TD_OK;
}

void l1_beacon_free(struct l1_beacon *b)
{
    if (b == NULL)
        return;
    curl_easy_cleanup(b->easy);
    free(b->body.ptr);
    free(b);
}

const char *l1_beacon_why(const struct l1_beacon *b)
{
    return b->why;
}

/* The answer's JSON, which the caller releases.  TD_E_NOTFOUND: the server refused. */
static enum td_error get(struct l1_beacon *b, const char *path, json_t **out)
{
    char url[URL_BYTES + 160];
    long status = 0;
    *out = NULL;
    b->body.len = 0;
    snprintf(url, sizeof url, "%s%s", b->url, path);
    CURLcode code = curl_easy_setopt(b->easy, CURLOPT_URL, url);
    if (code == CURLE_OK)
        code = curl_easy_perform(b->easy);
    if (code != CURLE_OK) {
        snprintf(b->why, sizeof b->why, "%s", curl_easy_strerror(code));
        return TD_E_IO;
    }
    curl_easy_getinfo(b->easy, CURLINFO_RESPONSE_CODE, &status);
    const int shown = (int)strcspn(path, "?");
    if (status != HTTP_OK) {
        snprintf(b->why, sizeof b->why, "%.*s: HTTP status %ld", shown, path, status);
        return TD_E_NOTFOUND;
    }
    if (b->body.len > 0 && td_json_affordable(td_bytes_of(b->body.ptr, b->body.len)))
        *out = json_loadb((const char *)b->body.ptr, b->body.len, 0, NULL);
    snprintf(b->why, sizeof b->why, "%.*s: not what was asked for", shown, path);
    return *out != NULL ? TD_OK : TD_E_IO;
}

static enum td_error get_number(struct l1_beacon *b, const char *path, const char *name,
                                uint64_t *out)
{
    json_t *root;
    const enum td_error err = get(b, path, &root);
    const char *text = json_string_value(json_object_get(json_object_get(root, "data"), name));
    *out = text != NULL ? strtoull(text, NULL, 10) : 0;
    json_decref(root);
    return err == TD_OK && *out > 0 ? TD_OK : TD_E_IO;
}

/* The list has blobs, or sidecars with a blob each. */
static bool offer_all(struct l1_beacon *b, const json_t *list,
                      bool (*take)(void *, const uint8_t[L1_BLOB_BYTES]), void *ctx)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);
        const json_t *hex = json_is_object(item) ? json_object_get(item, "blob") : item;
        if (json_is_string(hex) &&
            td_hex_decode_fixed(b->blob, sizeof b->blob, TD_HEX_PREFIXED, json_string_value(hex),
                                json_string_length(hex)) == TD_OK &&
            take(ctx, b->blob))
            return true;
    }
    snprintf(b->why, sizeof b->why, "it does not have the blob; they expire after 18 days");
    return false;
}

enum td_error l1_beacon_find(struct l1_beacon *b, uint64_t time_s,
                             const struct td_hash *versioned_hash,
                             bool (*take)(void *ctx, const uint8_t blob[L1_BLOB_BYTES]), void *ctx)
{
    char path[160], hash[TD_HASH_TEXT_BYTES];
    json_t *root;
    if (b->slot_s == 0 &&
        (get_number(b, "/eth/v1/beacon/genesis", "genesis_time", &b->genesis_s) != TD_OK ||
         get_number(b, "/eth/v1/config/spec", "SECONDS_PER_SLOT", &b->slot_s) != TD_OK))
        return TD_E_IO;
    const uint64_t slot = time_s > b->genesis_s ? (time_s - b->genesis_s) / b->slot_s : 0;
    td_hash_print(hash, versioned_hash);
    snprintf(path, sizeof path, "/eth/v1/beacon/blobs/%" PRIu64 "?versioned_hashes=%s", slot, hash);
    enum td_error err = get(b, path, &root);
    if (err == TD_E_NOTFOUND) { /* a client from before Fulu */
        snprintf(path, sizeof path, "/eth/v1/beacon/blob_sidecars/%" PRIu64, slot);
        err = get(b, path, &root);
    }
    if (err == TD_OK && !offer_all(b, json_object_get(root, "data"), take, ctx))
        err = TD_E_NOTFOUND;
    json_decref(root);
    return err;
}
