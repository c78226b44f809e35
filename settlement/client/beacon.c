#include "settlement/client/beacon.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/host/json_cost.h"
#include "common/http/client.h"
#include "common/http/redact.h"

#define TIMEOUT_MS 60000u
/* 128 blobs in hex, with their proofs. */
#define BODY_BYTES_MAX ((size_t)40 << 20)

struct l1_beacon {
    struct node_http_client http;
    char why[160];
    uint64_t genesis_s, slot_ms; /* slot_ms 0: not asked yet */
    bool only_sidecars;          /* a gateway answers the other route with 502 to 504 */
    uint8_t blob[L1_BLOB_BYTES];
};

enum td_error l1_beacon_new(struct l1_beacon **out, const char *url)
{
    *out = calloc(1, sizeof **out);
    const enum td_error err =
        *out == NULL ? TD_E_NOMEM
                     : node_http_client_open(&(*out)->http, url, TIMEOUT_MS, BODY_BYTES_MAX);
    if (err != TD_OK) {
        l1_beacon_free(*out);
        *out = NULL;
    }
    return err;
}

void l1_beacon_free(struct l1_beacon *b)
{
    if (b != NULL)
        node_http_client_free(&b->http);
    free(b);
}

const char *l1_beacon_why(const struct l1_beacon *b)
{
    return b->why;
}

/* The answer's JSON, which the caller releases, also after an error.  TD_E_NOTFOUND: the server
 * refused. */
static enum td_error get(struct l1_beacon *b, const char *path, json_t **out)
{
    const struct node_http_client *http = &b->http;
    const enum td_error err = node_http_get_retrying(&b->http, path);
    const int shown = (int)strcspn(path, "?");
    *out = NULL;
    if (err != TD_OK) {
        snprintf(b->why, sizeof b->why, "%s", http->why);
        return err;
    }
    if (td_json_affordable(td_bytes_of(http->body, http->body_len)))
        *out = json_loadb(http->body, http->body_len, 0, NULL);
    if (http->status != 200) {
        char message[80];
        const char *text = json_string_value(json_object_get(*out, "message"));
        node_http_redact(message, sizeof message, http->secrets, text != NULL ? text : "");
        snprintf(b->why, sizeof b->why, "%.*s: HTTP status %d%s%s", shown, path, http->status,
                 text != NULL ? ": " : "", message);
        return TD_E_NOTFOUND;
    }
    snprintf(b->why, sizeof b->why, "%.*s: not what was asked for", shown, path);
    return *out != NULL ? TD_OK : TD_E_IO;
}

/* 0 without one. */
static uint64_t number_in(const json_t *root, const char *name)
{
    const char *text = json_string_value(json_object_get(json_object_get(root, "data"), name));
    return text != NULL ? strtoull(text, NULL, 10) : 0;
}

/* The consensus specification replaces SECONDS_PER_SLOT by SLOT_DURATION_MS; a client may have
 * either. */
static enum td_error read_clock(struct l1_beacon *b)
{
    json_t *genesis, *spec = NULL;
    enum td_error err = get(b, "/eth/v1/beacon/genesis", &genesis);
    b->genesis_s = number_in(genesis, "genesis_time");
    if (err == TD_OK && b->genesis_s > 0)
        err = get(b, "/eth/v1/config/spec", &spec);
    if (err == TD_OK)
        b->slot_ms = number_in(spec, "SLOT_DURATION_MS");
    if (err == TD_OK && b->slot_ms == 0)
        b->slot_ms = number_in(spec, "SECONDS_PER_SLOT") * 1000u;
    json_decref(genesis);
    json_decref(spec);
    return b->slot_ms > 0 ? TD_OK : err == TD_E_BUSY ? err : TD_E_IO;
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
    json_t *root = NULL;
    const uint64_t resume_ms = b->http.resume_ms;
    enum td_error err = b->slot_ms == 0 ? read_clock(b) : TD_OK;
    if (err != TD_OK)
        return err;
    const uint64_t slot = time_s > b->genesis_s ? (time_s - b->genesis_s) * 1000u / b->slot_ms : 0;
    td_hash_print(hash, versioned_hash);
    snprintf(path, sizeof path, "/eth/v1/beacon/blobs/%" PRIu64 "?versioned_hashes=%s", slot, hash);
    err = b->only_sidecars ? TD_E_NOTFOUND : get(b, path, &root);
    const bool outage = err == TD_E_BUSY && b->http.status >= 502 && b->http.resume_ms != resume_ms;
    if (outage) /* perhaps of that route alone; if not, the other one fails at its first try */
        b->http.resume_ms = 0;
    if (err == TD_E_NOTFOUND || outage) { /* a client from before Fulu */
        json_decref(root);
        snprintf(path, sizeof path, "/eth/v1/beacon/blob_sidecars/%" PRIu64, slot);
        err = get(b, path, &root);
    }
    if (err == TD_OK && !offer_all(b, json_object_get(root, "data"), take, ctx))
        err = TD_E_NOTFOUND;
    b->only_sidecars = err == TD_OK && (outage || b->only_sidecars);
    if (outage && err == TD_E_NOTFOUND) { /* the route that failed may have it */
        snprintf(b->why, sizeof b->why, "its route for blobs is unavailable; try again later");
        err = TD_E_BUSY;
    }
    json_decref(root);
    return err;
}
