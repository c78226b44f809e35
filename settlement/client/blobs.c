#define _POSIX_C_SOURCE 200809L
#include "settlement/client/blobs.h"

#include <inttypes.h>
#include <jansson.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/host/clock.h"
#include "base/host/json_cost.h"
#include "base/host/log.h"
#include "base/host/text.h"
#include "common/http/client.h"
#include "common/http/redact.h"
#include "settlement/client/history.h"

#define TIMEOUT_MS 60000u
#define PATIENCE_MS 60000u
#define STOP_CHECK_MS 100
#define BUSY_RETRIES 6u /* their backoffs take 31.5 s */
/* 128 blobs in hex, with their proofs. */
#define BODY_BYTES_MAX ((size_t)40 << 20)
#define STORAGES_MAX 8u /* Blobscan has seven kinds */
#define PATH_BYTES 200u

enum route {
    BLOBS_BY_SLOT,
    SIDECARS_BY_SLOT,
    BLOBS_BY_ROOT, /* from here on, not for a beacon node */
    SIDECARS_BY_ROOT,
    BLOBSCAN_DATA,
    BLOBSCAN_STORAGE,
    ROUTES
};

/* Most routes of a source fail only because it is of another kind.  The user gets the reason with
 * the highest weight, and of two equal ones the longer. */
enum weight { BARE_STATUS, PLAIN_TEXT, MESSAGE, DENIED, UNANSWERED, EXPLAINED };

struct slot_clock {
    uint64_t genesis_s, slot_ms; /* slot_ms 0: not known */
};

struct source {
    struct node_http_client http;
    char name[L1_NAME_BYTES];
    struct slot_clock clock;
    bool no_clock;    /* it has refused to tell */
    enum route route; /* that gave its last blob */
    uint32_t retries; /* that its last trouble deserves */

    /* Of the last time that it was asked. */
    bool unanswered; /* a route was busy or failed */
    bool down;       /* ... in a way that holds for all routes */
    int64_t wait_s;  /* Retry-After */
    enum weight weight;
    size_t message_len;
    char why[L1_BLOB_SOURCE_WHY_BYTES];
};

struct l1_blobs {
    struct source sources[L1_BLOB_SOURCES_MAX];
    uint32_t count, first;
    atomic_bool stop;

    /* Of the search under way. */
    const struct l1_blob_query *query;
    bool l1_answered, offered; /* offered: the last answer had blobs */
    uint64_t slot;             /* as L1 names it; zero: it does not */
    struct td_hash root;       /* the same, where it names no slot */
    char why[L1_BLOBS_WHY_BYTES];
    uint8_t blob[L1_BLOB_BYTES];
};

static uint64_t now_ms(void)
{
    const struct td_clock clock = td_clock_system();
    return td_clock_mono_ns(&clock) / 1000000u;
}

/* ---- answers */

static json_t *parse(struct td_bytes body)
{
    return td_json_affordable(body)
               ? json_loadb((const char *)body.ptr, body.len, JSON_DECODE_ANY, NULL)
               : NULL;
}

static struct td_bytes body_of(const struct node_http_client *http)
{
    return td_bytes_of(http->body, http->body_len);
}

static bool decode(uint8_t out[L1_BLOB_BYTES], const char *hex, size_t len)
{
    return hex != NULL &&
           td_hex_decode_fixed(out, L1_BLOB_BYTES, TD_HEX_PREFIXED, hex, len) == TD_OK;
}

bool l1_blobs_offer(struct td_bytes body, uint8_t room[L1_BLOB_BYTES], l1_blob_taker take,
                    void *ctx)
{
    /* A storage has the bytes, or their hex. */
    const struct td_bytes text = td_text_trim(body);
    if (body.len == L1_BLOB_BYTES)
        return take(ctx, memcpy(room, body.ptr, L1_BLOB_BYTES));
    if (decode(room, (const char *)text.ptr, text.len))
        return take(ctx, room);
    /* Else a string, or under "data" a string, a list of them, or a list of sidecars. */
    json_t *root = parse(body);
    const json_t *data = json_is_object(root) ? json_object_get(root, "data") : root;
    const size_t count = json_is_array(data) ? json_array_size(data) : 1u;
    bool taken = false;
    for (size_t i = 0; i < count && !taken; i++) {
        const json_t *item = json_is_array(data) ? json_array_get(data, i) : data;
        const json_t *hex = json_is_object(item) ? json_object_get(item, "blob") : item;
        taken = decode(room, json_string_value(hex), json_string_length(hex)) && take(ctx, room);
    }
    json_decref(root);
    return taken;
}

static bool verify(void *self, const uint8_t blob[L1_BLOB_BYTES])
{
    struct l1_blobs *b = self;
    const struct l1_blob_query *q = b->query;
    struct td_hash hash;
    b->offered = true;
    return !b->stop && (q->take == NULL || q->take(q->ctx, blob)) &&
           l1_kzg_blob_versioned_hash(&hash, blob) == TD_OK &&
           td_hash_eq(&hash, &q->versioned_hash);
}

__attribute__((format(printf, 4, 5))) static void note(struct source *s, enum weight weight,
                                                       size_t message_len, const char *format, ...)
{
    va_list args;
    if (s->why[0] != '\0' &&
        (weight < s->weight || (weight == s->weight && message_len <= s->message_len)))
        return;
    s->weight = weight;
    s->message_len = message_len;
    va_start(args, format);
    vsnprintf(s->why, sizeof s->why, format, args);
    va_end(args);
}

/* Since Fulu a node needs half of a blob's columns to serve it.  Clients say that they have fewer
 * with the statuses 400, 404, 500 and 503, also once they have pruned them.  Waiting does not help.
 */
static bool lacks_columns(const char *message)
{
    return strstr(message, "data column") != NULL || strstr(message, "custody") != NULL ||
           strstr(message, "supernode") != NULL;
}

static void note_refusal(struct source *s, const struct node_http_client *http)
{
    char shown[L1_BLOB_SOURCE_WHY_BYTES - 80u];
    json_t *root = parse(body_of(http));
    const json_t *error = json_object_get(root, "error");
    const char *message =
        json_string_value(json_is_string(error) && json_object_get(root, "message") == NULL
                              ? error
                              : json_object_get(json_is_object(error) ? error : root, "message"));
    const char *text = message != NULL                        ? message
                       : root == NULL && http->body[0] != '<' ? http->body
                                                              : "";
    const int status = http->status;
    const bool columns = lacks_columns(text);
    const bool busy = status == 408 || status == 429 || (status >= 502 && status <= 504);
    const bool unanswered = !columns && (busy || (status >= 500 && status != 501));
    const bool moved = status >= 300 && status < 400;
    /* The words of a storage may repeat its signed address. */
    node_http_redact(shown, sizeof shown, s->http.secrets, http == &s->http ? text : "in storage");
    note(s,
         columns                                   ? EXPLAINED
         : unanswered                              ? UNANSWERED
         : status == 401 || status == 403 || moved ? DENIED
         : message != NULL                         ? MESSAGE
         : text[0] != '\0'                         ? PLAIN_TEXT
                                                   : BARE_STATUS,
         /* The newer route, which comes first, names the smaller change of the node's options. */
         columns ? SIZE_MAX : strlen(shown), "HTTP status %d%s%s%s", status,
         shown[0] != '\0' ? ": " : "", shown,
         columns ? " (it has pruned the blob, or keeps under half of its columns)"
         : moved ? " (redirects are not followed)"
                 : "");
    if (unanswered) {
        s->retries = busy || (s->unanswered && s->retries == BUSY_RETRIES) ? BUSY_RETRIES : 1u;
        s->unanswered = true;
        s->down = status == 429 && http == &s->http;
        s->wait_s = http->retry_after_s > s->wait_s ? http->retry_after_s : s->wait_s;
    }
    json_decref(root);
}

/* Whether the status is 200.  `http` is the source's own client, or that of one of its storages. */
static bool get(struct source *s, struct node_http_client *http, const char *path)
{
    const enum td_error err = node_http_get(http, path);
    if (err == TD_OK && http->status != 200)
        note_refusal(s, http);
    if (err != TD_OK)
        note(s, err == TD_E_IO ? UNANSWERED : MESSAGE, strlen(http->why), "%s%s",
             http == &s->http ? "" : "its storage: ", http->why);
    if (err == TD_E_IO) {
        s->unanswered = true;
        s->down = http == &s->http;
        s->retries = 1;
    }
    return err == TD_OK && http->status == 200;
}

/* ---- one source */

/* A member of "data" in the last answer; 0 without one. */
static uint64_t number_in(const struct source *s, const char *name)
{
    json_t *root = parse(body_of(&s->http));
    const char *text = json_string_value(json_object_get(json_object_get(root, "data"), name));
    const uint64_t number = text != NULL ? strtoull(text, NULL, 10) : 0;
    json_decref(root);
    return number;
}

static void begin_asking(struct source *s)
{
    s->unanswered = s->down = false;
    s->wait_s = 0;
    s->why[0] = '\0';
}

static void end_asking(struct source *s, bool found)
{
    if (s->unanswered && !found)
        node_http_back_off(&s->http, s->wait_s);
    else
        s->http.failures = 0;
}

/* The consensus specification replaces SECONDS_PER_SLOT by SLOT_DURATION_MS; a client may have
 * either. */
static void read_clock(struct source *s)
{
    struct slot_clock *c = &s->clock;
    if (c->slot_ms != 0 || s->no_clock)
        return;
    c->genesis_s = get(s, &s->http, "/eth/v1/beacon/genesis") ? number_in(s, "genesis_time") : 0;
    if (c->genesis_s > 0 && get(s, &s->http, "/eth/v1/config/spec")) {
        c->slot_ms = number_in(s, "SLOT_DURATION_MS");
        if (c->slot_ms == 0)
            c->slot_ms = number_in(s, "SECONDS_PER_SLOT") * 1000u;
    }
    s->no_clock = c->slot_ms == 0 && !s->unanswered;
    if (s->no_clock && s->weight < DENIED)
        s->why[0] = '\0';
}

/* The source's own, else any other's.  NULL if none has one; while a busy one may yet tell, `s`
 * counts as unanswered too. */
static const struct slot_clock *clock_for(struct l1_blobs *b, struct source *s)
{
    if (s->clock.slot_ms != 0)
        return &s->clock;
    for (const struct source *other = b->sources; other < b->sources + b->count; other++)
        if (other->clock.slot_ms != 0)
            return &other->clock;
    for (struct source *other = b->sources; other < b->sources + b->count; other++) {
        if (other == s || other->no_clock || other->http.failures > 0)
            continue;
        begin_asking(other);
        read_clock(other);
        end_asking(other, false);
        if (other->clock.slot_ms != 0)
            return &other->clock;
    }
    for (const struct source *other = b->sources; other < b->sources + b->count; other++)
        if (other != s && !other->no_clock && other->retries == BUSY_RETRIES) {
            s->unanswered = true;
            s->retries = BUSY_RETRIES;
        }
    return NULL;
}

/* Asks L1, once for each search, for the slot of the query's block, or else for its beacon root. */
static void ask_l1(struct l1_blobs *b, struct source *s)
{
    const struct l1_blob_query *q = b->query;
    if (b->l1_answered || q->rpc == NULL)
        return;
    enum td_error err = l1_rpc_slot(q->rpc, q->block.number, &b->slot);
    if (err == TD_E_NOTFOUND)
        err = l1_rpc_beacon_root(q->rpc, q->block.number, &b->root);
    b->l1_answered = err == TD_OK || err == TD_E_NOTFOUND;
    if (!b->l1_answered) {
        note(s, UNANSWERED, 0, "L1 does not tell the beacon block's slot or root");
        s->retries = s->unanswered ? s->retries : 1u;
        s->unanswered = true;
    }
}

static uint64_t slot_at(const struct slot_clock *c, uint64_t time_s)
{
    return time_s > c->genesis_s ? (time_s - c->genesis_s) * 1000u / c->slot_ms : 0;
}

/* How a beacon API names the query's block.  False: that is not known. */
static bool name_block(char out[TD_HASH_TEXT_BYTES], struct l1_blobs *b, struct source *s,
                       bool by_root)
{
    const uint64_t time_s = b->query->block.time;
    const struct slot_clock *c = by_root ? NULL : clock_for(b, s);
    if (c != NULL) {
        snprintf(out, TD_HASH_TEXT_BYTES, "%" PRIu64, slot_at(c, time_s));
        return true;
    }
    ask_l1(b, s);
    if (by_root)
        td_hash_print(out, &b->root);
    else
        snprintf(out, TD_HASH_TEXT_BYTES, "%" PRIu64, b->slot);
    return by_root ? !td_hash_is_zero(&b->root) : b->slot != 0;
}

static bool take_answer(struct l1_blobs *b, struct source *s, const struct node_http_client *http)
{
    b->offered = false;
    if (l1_blobs_offer(body_of(http), b->blob, verify, b))
        return true;
    /* The sidecars of a block are mostly other people's. */
    note(s, MESSAGE, b->offered ? SIZE_MAX : 0, "%s",
         b->offered ? "no blob in its answer has the versioned hash"
                    : "it does not have the blob; beacon nodes keep blobs for 18 days");
    return false;
}

/* An instance of Blobscan may turn its route for data off, or keep it for those with a key. */
static bool ask_storages(struct l1_blobs *b, struct source *s)
{
    json_t *root = parse(body_of(&s->http));
    const json_t *list = json_object_get(root, "dataStorageReferences");
    bool found = take_answer(b, s, &s->http);
    for (size_t i = 0; i < json_array_size(list) && i < STORAGES_MAX && !found; i++) {
        const char *url = json_string_value(json_object_get(json_array_get(list, i), "url"));
        struct node_http_client storage;
        if (url == NULL || !node_http_may_follow(&s->http, url))
            continue;
        if (node_http_client_open(&storage, url, TIMEOUT_MS, BODY_BYTES_MAX) == TD_OK) {
            storage.stop = &b->stop;
            found = get(s, &storage, "") && take_answer(b, s, &storage);
        }
        node_http_client_free(&storage);
    }
    json_decref(root);
    return found;
}

static bool ask_route(struct l1_blobs *b, struct source *s, enum route route)
{
    char path[PATH_BYTES], hash[TD_HASH_TEXT_BYTES], block[TD_HASH_TEXT_BYTES];
    td_hash_print(hash, &b->query->versioned_hash);
    if (route >= BLOBS_BY_ROOT && s->clock.slot_ms != 0)
        return false;
    if (route >= BLOBSCAN_DATA)
        snprintf(path, sizeof path, "/blobs/%s%s", hash, route == BLOBSCAN_DATA ? "/data" : "");
    else if (!name_block(block, b, s, route >= BLOBS_BY_ROOT))
        return false;
    else if (route == BLOBS_BY_SLOT || route == BLOBS_BY_ROOT)
        snprintf(path, sizeof path, "/eth/v1/beacon/blobs/%s?versioned_hashes=%s", block, hash);
    else
        snprintf(path, sizeof path, "/eth/v1/beacon/blob_sidecars/%s", block);
    return get(s, &s->http, path) &&
           (route == BLOBSCAN_STORAGE ? ask_storages(b, s) : take_answer(b, s, &s->http));
}

/* A beacon node answers for a slot that it has not reached as for a blob that it will never have.
 * Its `is_syncing` can be false an epoch behind, so the slots are compared. */
static void check_progress(const struct l1_blobs *b, struct source *s)
{
    if (node_http_get(&s->http, "/eth/v1/node/syncing") != TD_OK || s->http.status != 200)
        return;
    const uint64_t head = number_in(s, "head_slot"),
                   slot = slot_at(&s->clock, b->query->block.time);
    if (head >= slot || (head == 0 && number_in(s, "sync_distance") == 0))
        return;
    s->why[0] = '\0';
    note(s, EXPLAINED, 0, "it is still syncing: at slot %" PRIu64 ", and the blob is in %" PRIu64,
         head, slot);
    s->unanswered = true;
    s->retries = 1;
}

static bool ask(struct l1_blobs *b, struct source *s)
{
    bool found = false;
    begin_asking(s);
    read_clock(s);
    for (uint32_t i = 0; i < ROUTES && !found && !s->down && !b->stop; i++) {
        const enum route route = (enum route)((s->route + i) % ROUTES);
        found = ask_route(b, s, route);
        s->route = found ? route : s->route;
    }
    if (!found && !s->unanswered && !b->stop && s->clock.slot_ms != 0 &&
        !l1_blob_has_expired(b->query))
        check_progress(b, s);
    end_asking(s, found);
    return found;
}

/* ---- the list */

/* `sources`: a bit for each. */
static void explain(struct l1_blobs *b, uint32_t sources)
{
    size_t len = 0;
    snprintf(b->why, sizeof b->why, "l1.beacon names no source of blobs");
    for (uint32_t i = 0; i < b->count; i++)
        if ((sources >> i & 1u) != 0)
            len += (size_t)snprintf(b->why + len, sizeof b->why - len, "%s%s: %s",
                                    len > 0 ? "; " : "", b->sources[i].name, b->sources[i].why);
    TD_ASSERT(len < sizeof b->why);
}

static enum td_error search(struct l1_blobs *b, const struct l1_blob_query *query, uint32_t sources)
{
    const uint64_t deadline_ms = now_ms() + PATIENCE_MS;
    uint32_t open = sources; /* those that have not said no */
    uint32_t wanted = sources;
    b->query = query;
    b->root = (struct td_hash){{0}};
    b->slot = 0;
    b->l1_answered = false;
    while (wanted != 0 && !b->stop) {
        for (uint32_t n = 0; n < b->count; n++) {
            const uint32_t i = (b->first + n) % b->count, bit = 1u << i;
            struct source *s = &b->sources[i];
            if ((wanted & bit) == 0)
                continue;
            if (now_ms() >= s->http.resume_ms && ask(b, s)) {
                b->first = i;
                return TD_OK;
            }
            if (!s->unanswered)
                open &= ~bit;
            if (!s->unanswered || s->http.failures > s->retries || s->http.resume_ms > deadline_ms)
                wanted &= ~bit;
        }
        if (wanted != 0)
            poll(NULL, 0, STOP_CHECK_MS);
    }
    explain(b, sources);
    return b->stop ? TD_E_CANCELLED : open != 0 ? TD_E_BUSY : TD_E_NOTFOUND;
}

enum td_error l1_blobs_find(struct l1_blobs *b, const struct l1_blob_query *query)
{
    return search(b, query, (1u << b->count) - 1u);
}

enum td_error l1_blobs_find_at(struct l1_blobs *b, const struct l1_blob_query *query,
                               uint32_t index)
{
    TD_ASSERT(index < b->count);
    return search(b, query, 1u << index);
}

const char *l1_blobs_why(const struct l1_blobs *b)
{
    return b->why;
}

void l1_blobs_stop(struct l1_blobs *b)
{
    b->stop = true;
}

enum td_error l1_blobs_new(struct l1_blobs **out, const char *const *urls, uint32_t count)
{
    *out = NULL;
    if (count > L1_BLOB_SOURCES_MAX)
        return TD_E_RANGE;
    struct l1_blobs *b = calloc(1, sizeof *b);
    enum td_error err = b != NULL ? TD_OK : TD_E_NOMEM;
    while (err == TD_OK && b->count < count) {
        const char *url = urls[b->count];
        struct source *s = &b->sources[b->count++];
        (void)td_url_redact(s->name, sizeof s->name, td_bytes_of_text(url));
        err = node_http_client_open(&s->http, url, TIMEOUT_MS, BODY_BYTES_MAX);
        s->http.stop = &b->stop;
    }
    if (err == TD_OK)
        *out = b;
    else
        l1_blobs_free(b);
    return err;
}

void l1_blobs_free(struct l1_blobs *b)
{
    for (uint32_t i = 0; b != NULL && i < b->count; i++)
        node_http_client_free(&b->sources[i].http);
    free(b);
}
