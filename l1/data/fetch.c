#include "l1/data/fetch.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "l1/data/chunks.h"
#include "l1/data/fetch_internal.h"
#include "settlement/client/any_method.h"
#include "settlement/client/history.h"

#define NODE_TIMEOUT_MS 10000u
/* A chunk counts for seven days, and no L1 has more than a block a second. */
#define WEEK_BLOCKS (7u * 24 * 3600)
#define PIECE_BLOCKS 1024u
#define CURSOR_V2_BYTES 340u /* executor/chain.h */

static const struct l1_abi_entry *const COMMIT_EVENTS[] = {
    &ABI_CHAIN_COMMITTED_EVENT, &ABI_CHAIN_RECORDED_EVENT, &ABI_CHAIN_ESCAPED_EVENT,
    &ABI_CHAIN_DATA_ATTESTED_EVENT, NULL};

enum td_error fetch_fail(struct node_l1_fetch *f, enum td_error err, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(f->why, sizeof f->why, format, args);
    va_end(args);
    return err;
}

enum td_error fetch_answered(struct node_l1_fetch *f, enum td_error err)
{
    return err == TD_OK ? TD_OK
                        : fetch_fail(f, err == TD_E_NOTFOUND ? TD_E_IO : err, "L1: %s; %s",
                                     l1_rpc_why(f->rpc), l1_cause_hint(l1_rpc_cause(f->rpc)));
}

static enum td_error out_of_memory(struct node_l1_fetch *f)
{
    return fetch_fail(f, TD_E_NOMEM, "out of memory");
}

/* ---- commits */

static enum td_error begin_commits(struct node_l1_fetch *f)
{
    struct abi_status status;
    const enum td_error err = fetch_answered(
        f, node_l1_read_status(&(struct node_l1_at){f->rpc, f->head}, &f->contract, &status));
    if (err != TD_OK)
        return err;
    f->batch_count = status.committed;
    f->commit_blocks = calloc(status.committed + 1u, sizeof *f->commit_blocks);
    return f->commit_blocks != NULL ? TD_OK : out_of_memory(f);
}

static enum td_error find_commit(struct node_l1_fetch *f, uint64_t wanted)
{
    enum td_error err = f->commit_blocks == NULL ? begin_commits(f) : TD_OK;
    if (err == TD_OK && wanted >= f->batch_count)
        return fetch_fail(f, TD_E_NOTFOUND, "L1 holds no batch %" PRIu64, wanted);
    while (err == TD_OK && f->commit_blocks[wanted] == 0) {
        struct l1_logs events;
        struct l1_log log;
        struct abi_chain_committed_event e;
        if (f->commits.end == 0)
            return fetch_fail(f, TD_E_NOTFOUND,
                              "the commit of batch %" PRIu64 " is not among the endpoints' logs; "
                              "use one that has all logs since the contract's deployment",
                              wanted);
        err = fetch_answered(f, l1_scan_page(&f->commits, true, &events));
        while (l1_logs_next(&events, &log))
            if (abi_chain_committed_event(&e, &log) && e.number < f->batch_count &&
                log.block > f->commit_blocks[e.number])
                f->commit_blocks[e.number] = log.block;
        l1_logs_free(&events);
    }
    return err;
}

static bool take_records(struct node_l1_fetched *to, const struct abi_record *list, size_t count)
{
    struct l1_chunk_record *records = calloc(count + 1u, sizeof *records);
    struct td_hash da_on = {{0}};
    bool good = records != NULL && count > 0;
    for (size_t i = 0; good && i < count; i++) {
        const struct abi_record *r = &list[i];
        records[i] = (struct l1_chunk_record){r->length, r->hash, r->versioned_hash, r->y};
        good = r->length > 0 && r->length <= L1_CHUNK_BYTES;
        node_l1_record_add(&da_on, &records[i]);
    }
    if (!good || !td_hash_eq(&da_on, &to->batch.closed.on)) {
        free(records);
        return false;
    }
    to->records = records;
    to->record_count = (uint32_t)count;
    return true;
}

bool node_l1_fetched_records(struct node_l1_fetched *to, struct td_bytes words)
{
    const size_t count = words.len / NODE_L1_RECORD_BYTES;
    struct abi_record *list = calloc(count + 1u, sizeof *list);
    bool good = list != NULL && words.len % NODE_L1_RECORD_BYTES == 0;
    for (size_t i = 0; good && i < count; i++)
        good = abi_record_decode(
            &list[i], td_bytes_of(words.ptr + i * NODE_L1_RECORD_BYTES, NODE_L1_RECORD_BYTES));
    good = good && take_records(to, list, count);
    free(list);
    return good;
}

/* Whether it is the batch's Recorded event.  *good: and its records are the batch's. */
static bool read_records(struct node_l1_fetched *out, const struct l1_log *log, bool *good)
{
    struct abi_chain_recorded_event e;
    const struct l1_abi_room room = {malloc(log->data.len + 1u), log->data.len};
    const bool found = room.ptr != NULL && abi_chain_recorded_event(&e, log, room) &&
                       td_hash_eq(&e.hash, &out->batch.hash);
    if (found)
        *good = take_records(out, e.records.items, e.records.count);
    free(room.ptr);
    return found;
}

/* One block may commit a number twice: the last commit counts, with the events of its hash. */
static bool read_commit(struct node_l1_fetched *out, struct l1_logs events, uint64_t wanted)
{
    struct l1_logs again = events;
    struct l1_log log;
    struct abi_chain_committed_event commit;
    struct abi_chain_escaped_event escape;
    struct abi_chain_data_attested_event attested;
    bool good = false;
    while (l1_logs_next(&events, &log)) {
        if (!abi_chain_committed_event(&commit, &log) || commit.number != wanted)
            continue;
        good = node_l1_batch_from_abi(&out->batch, &commit.batch) && commit.batch.number == wanted;
        out->batch.hash = commit.hash;
        out->tx = log.tx;
    }
    if (!good || out->batch.closed.version == 1)
        return good;
    while (l1_logs_next(&again, &log)) {
        if (abi_chain_data_attested_event(&attested, &log) &&
            td_hash_eq(&attested.hash, &out->batch.hash)) {
            out->attested = true;
        } else if (abi_chain_escaped_event(&escape, &log) &&
                   td_hash_eq(&escape.hash, &out->batch.hash)) {
            out->attested = false;
            out->escape_time = escape.time;
            out->escape_limit = escape.limit;
            out->beneficiary = escape.beneficiary;
            return out->escape = true;
        } else if (read_records(out, &log, &good)) {
            out->attested = false;
            return good;
        }
    }
    return out->attested;
}

/* Endpoints may have left a later commit out.  Where they no longer have the state to ask, the next
 * batch's parent shows that. */
static bool is_held(struct node_l1_fetch *f, const struct node_archive_batch *b)
{
    struct td_hash held;
    return node_l1_view(&(struct node_l1_at){f->rpc, f->head}, &f->contract,
                        abi_chain_batch_hash(b->closed.number, &held)) != TD_OK ||
           td_hash_eq(&held, &b->hash);
}

enum td_error node_l1_fetch_commit(struct node_l1_fetch *f, uint64_t number,
                                   struct node_l1_fetched *out)
{
    struct l1_scan scan;
    struct l1_logs events;
    *out = (struct node_l1_fetched){.escape = false};
    enum td_error err = find_commit(f, number);
    if (err != TD_OK)
        return err;
    l1_scan_init(&scan, f->rpc, &f->contract, COMMIT_EVENTS);
    scan.from = out->l1_block = f->commit_blocks[number];
    scan.end = scan.from + 1u;
    err = fetch_answered(f, l1_scan_page(&scan, false, &events));
    if (err == TD_OK && (!read_commit(out, events, number) || !is_held(f, &out->batch)))
        err = fetch_fail(f, TD_E_CORRUPT,
                         "the events of batch %" PRIu64 " in block %" PRIu64
                         " are not those of the batch that L1 holds; try another endpoint",
                         number, out->l1_block);
    l1_logs_free(&events);
    return err;
}

/* ---- published chunks */

static bool read_published(struct fetch_published *out, const struct l1_log *log)
{
    struct abi_chain_published_event e;
    if (!abi_chain_published_event(&e, log) || e.length > L1_CHUNK_BYTES)
        return false;
    *out = (struct fetch_published){
        .record = {e.length, e.hash, e.versioned_hash, e.y}, .data = e.data, .block = log->block};
    return true;
}

static enum td_error search_in(struct node_l1_fetch *f, struct l1_scan *scan, bool backward,
                               fetch_visitor visit, void *ctx)
{
    enum td_error err = TD_E_NOTFOUND;
    while (err == TD_E_NOTFOUND && scan->from < scan->end) {
        struct fetch_published event;
        struct l1_logs events;
        struct l1_log log;
        const enum td_error asked = fetch_answered(f, l1_scan_page(scan, backward, &events));
        err = asked == TD_OK ? err : asked;
        while (err == TD_E_NOTFOUND && l1_logs_next(&events, &log))
            if (read_published(&event, &log) &&
                td_hash_eq(&event.record.hash, &scan->filter.first_argument))
                err = visit(f, &event, ctx);
        l1_logs_free(&events);
    }
    return err;
}

enum td_error fetch_search(struct node_l1_fetch *f, const struct td_hash *hash, uint64_t around,
                           bool earlier, fetch_visitor visit, void *ctx)
{
    const uint64_t back = earlier ? WEEK_BLOCKS : 0;
    const uint64_t stretches[][2] = {{around, around + 1u},
                                     {around > back ? around - back : 0, around},
                                     {around + 1u, f->head.number + 1u}};
    struct l1_scan scan = f->published; /* a visitor may search too */
    enum td_error err = TD_E_NOTFOUND;
    scan.filter.first_argument = *hash;
    for (size_t i = 0; i < 3 && err == TD_E_NOTFOUND; i++) {
        scan.from = stretches[i][0];
        scan.end = stretches[i][1];
        err = search_in(f, &scan, i == 1, visit, ctx);
    }
    f->published.range = scan.range;
    return err;
}

struct wanted_chunk {
    const struct l1_chunk_record *record;
    uint8_t *out; /* [record->length] */
    bool asked_nodes;
};

static bool is_complete(const struct wanted_chunk *c)
{
    struct td_hash hash;
    td_keccak256(&hash, c->out, c->record->length);
    return td_hash_eq(&hash, &c->record->hash);
}

static bool take_blob(void *ctx, const uint8_t blob[L1_BLOB_BYTES])
{
    struct wanted_chunk *c = ctx;
    return l1_kzg_chunk(c->out, c->record->length, blob) == TD_OK && is_complete(c);
}

static bool ask_for_blob(struct node_l1_fetch *f, struct wanted_chunk *c, uint64_t block)
{
    const struct td_hash *versioned_hash = &c->record->versioned_hash;
    struct l1_head head;
    if (f->beacon != NULL && l1_rpc_block(f->rpc, block, &head) == TD_OK &&
        l1_beacon_find(f->beacon, head.time, versioned_hash, take_blob, c) == TD_OK)
        return true;
    if (f->no_anvil)
        return false;
    if (l1_rpc_bytes_by_hash(f->rpc, "anvil_getBlobByHash", versioned_hash, f->blob,
                             sizeof f->blob) == TD_OK)
        return take_blob(c, f->blob);
    const enum l1_cause cause = l1_rpc_cause(f->rpc);
    f->no_anvil = cause == L1_CAUSE_UNSUPPORTED || cause == L1_CAUSE_DENIED;
    l1_rpc_wake(f->rpc);
    return false;
}

static bool ask_nodes(struct node_l1_fetch *f, struct wanted_chunk *c)
{
    if (c->asked_nodes)
        return false;
    c->asked_nodes = true;
    for (uint32_t i = 0; i < f->node_count; i++)
        if (l1_rpc_bytes_by_hash(f->nodes[i], "tandem_getChunk", &c->record->hash, c->out,
                                 c->record->length) == TD_OK &&
            is_complete(c))
            return true;
    return false;
}

static enum td_error visit_chunk(struct node_l1_fetch *f, const struct fetch_published *event,
                                 void *ctx)
{
    struct wanted_chunk *c = ctx;
    bool found = false;
    if (event->data.len == c->record->length) {
        memcpy(c->out, event->data.ptr, event->data.len);
        found = is_complete(c);
    } else if (td_hash_eq(&event->record.versioned_hash, &c->record->versioned_hash)) {
        found = ask_for_blob(f, c, event->block) || ask_nodes(f, c);
    }
    return found ? TD_OK : TD_E_NOTFOUND;
}

static bool ask_for_records(struct l1_rpc *member, struct node_l1_fetched *to)
{
    char hash[TD_HASH_TEXT_BYTES], params[TD_HASH_TEXT_BYTES + 4u];
    json_t *answer;
    size_t len;
    td_hash_print(hash, &to->batch.hash);
    snprintf(params, sizeof params, "[\"%s\"]", hash);
    if (l1_rpc_any(member, "tandem_getDataRecords", params, &answer) != TD_OK)
        return false;
    const json_t *hex = json_object_get(answer, "result");
    const size_t letters = json_string_length(hex);
    uint8_t *words = letters > 0 ? malloc(letters) : NULL;
    const bool found = words != NULL &&
                       td_hex_decode(words, letters, &len, TD_HEX_PREFIXED, json_string_value(hex),
                                     letters) == TD_OK &&
                       node_l1_fetched_records(to, td_bytes_of(words, len));
    free(words);
    json_decref(answer);
    return found;
}

static enum td_error no_member_has(struct node_l1_fetch *f, const struct node_l1_fetched *batch)
{
    return fetch_fail(f, TD_E_NOTFOUND,
                      "the data of batch %" PRIu64 " is with the validium's committee, and %s; "
                      "name a member that has it with --da.members URL",
                      batch->batch.closed.number,
                      f->node_count == 0 ? "no member is named" : "none of those named gave it");
}

static enum td_error fetch_chunks(struct node_l1_fetch *f, struct node_l1_fetched *to)
{
    size_t len = 0;
    for (uint32_t i = 0; to->record_count == 0 && i < f->node_count; i++)
        (void)ask_for_records(f->nodes[i], to);
    if (to->record_count == 0)
        return no_member_has(f, to);
    for (uint32_t i = 0; i < to->record_count; i++)
        len += to->records[i].length;
    uint8_t *data = malloc(len + 1u), *at = data;
    if (data == NULL)
        return out_of_memory(f);
    for (uint32_t i = 0; i < to->record_count; at += to->records[i++].length) {
        struct wanted_chunk c = {.record = &to->records[i], .out = at};
        const enum td_error err =
            to->attested ? TD_E_NOTFOUND
                         : fetch_search(f, &c.record->hash, to->l1_block, true, visit_chunk, &c);
        if (err == TD_OK || ask_nodes(f, &c))
            continue;
        free(data);
        if (to->attested)
            return no_member_has(f, to);
        return err != TD_E_NOTFOUND
                   ? err
                   : fetch_fail(f, err,
                                "no source has chunk %" PRIu32 " of batch %" PRIu64
                                " (beacon API: %s); set l1.beacon to one that keeps blobs, or name "
                                "a node of this chain that has the chunk",
                                i, to->batch.closed.number,
                                f->beacon != NULL ? l1_beacon_why(f->beacon) : "none is named");
    }
    to->data = data;
    to->data_len = len;
    return TD_OK;
}

/* ---- the outside */

enum td_error node_l1_fetch_data(struct node_l1_fetch *f, struct node_l1_fetched *to,
                                 uint32_t piece_blocks)
{
    if (to->escape || to->data != NULL)
        return TD_OK;
    return to->batch.closed.version == 1 ? fetch_v1_data(f, to, piece_blocks) : fetch_chunks(f, to);
}

/* Whoever commits a dropped version 1 batch again may leave out what its first commit had. */
static enum td_error fetch_from_earlier_commits(struct node_l1_fetch *f, struct node_l1_fetched *to)
{
    struct l1_scan scan = f->commits;
    struct node_l1_fetched earlier = *to;
    struct abi_chain_committed_event e;
    enum td_error err = TD_E_NOTFOUND;
    scan.filter.first_argument = l1_abi_word_of_u64(to->batch.closed.number);
    scan.end = to->l1_block + 1u;
    while (err == TD_E_NOTFOUND && scan.end > 0) {
        struct l1_logs events;
        struct l1_log log;
        if (l1_scan_page(&scan, true, &events) != TD_OK)
            break; /* the logs end here */
        while (err == TD_E_NOTFOUND && l1_logs_next(&events, &log)) {
            earlier.l1_block = log.block;
            earlier.tx = log.tx;
            if (abi_chain_committed_event(&e, &log) && td_hash_eq(&e.hash, &to->batch.hash) &&
                !td_hash_eq(&log.tx, &to->tx))
                err = fetch_v1_data(f, &earlier, PIECE_BLOCKS);
        }
        l1_logs_free(&events);
    }
    to->data = earlier.data;
    to->data_len = earlier.data_len;
    return err;
}

enum td_error node_l1_fetch_batch(struct node_l1_fetch *f, uint64_t number,
                                  struct node_l1_fetched *out)
{
    enum td_error err = node_l1_fetch_commit(f, number, out);
    if (err != TD_OK)
        return err;
    err = node_l1_fetch_data(f, out, PIECE_BLOCKS);
    return err == TD_E_NOTFOUND && out->batch.closed.version == 1
               ? fetch_from_earlier_commits(f, out)
               : err;
}

enum td_error node_l1_fetch_cursor(struct node_l1_fetch *f, struct node_l1_fetched *to)
{
    struct td_hash hash;
    if (to->batch.closed.version == 1)
        return fetch_v1_cursor(f, to);
    const enum td_error err = node_l1_fetch_data(f, to, 0);
    if (err != TD_OK)
        return err;
    if (to->data_len >= CURSOR_V2_BYTES) {
        memcpy(to->cursor, to->data + to->data_len - CURSOR_V2_BYTES, CURSOR_V2_BYTES);
        td_keccak256(&hash, to->cursor, CURSOR_V2_BYTES);
        to->cursor_len = td_hash_eq(&hash, &to->batch.closed.post_state) ? CURSOR_V2_BYTES : 0;
    }
    return to->cursor_len > 0 ? TD_OK
                              : fetch_fail(f, TD_E_NOTFOUND,
                                           "batch %" PRIu64 " did not publish its cursor; "
                                           "`tandem rebuild --from-l1` computes it",
                                           to->batch.closed.number);
}

void node_l1_fetched_free(struct node_l1_fetched *fetched)
{
    free(fetched->records);
    free(fetched->data);
    *fetched = (struct node_l1_fetched){.escape = false};
}

const char *node_l1_fetch_why(const struct node_l1_fetch *f)
{
    return f->why;
}

static enum td_error connect_sources(struct node_l1_fetch *f,
                                     const struct node_l1_fetch_config *config)
{
    char why[160];
    const uint32_t members =
        config->members != NULL ? node_config_count(config->members, NODE_OPT_DA_MEMBERS) : 0;
    enum td_error err = config->node_count > L1_ENDPOINTS_MAX || members > NODE_L1_MEMBER_URLS_MAX
                            ? TD_E_RANGE
                            : TD_OK;
    if (err == TD_OK && config->beacon != NULL && config->beacon[0] != '\0')
        err = l1_beacon_new(&f->beacon, config->beacon);
    while (err == TD_OK && f->node_count < config->node_count + members) {
        const uint32_t i = f->node_count;
        const char *url =
            i < config->node_count
                ? config->nodes[i]
                : node_config_item(config->members, NODE_OPT_DA_MEMBERS, i - config->node_count)
                      ->text;
        const struct l1_rpc_config node = {.urls = &url, .count = 1, .timeout_ms = NODE_TIMEOUT_MS};
        err = l1_rpc_new(&f->nodes[f->node_count], &node, why);
        f->node_count += err == TD_OK ? 1u : 0u;
    }
    return err;
}

enum td_error node_l1_fetch_new(struct node_l1_fetch **out,
                                const struct node_l1_fetch_config *config)
{
    static const struct l1_abi_entry *const COMMITS[] = {&ABI_CHAIN_COMMITTED_EVENT, NULL};
    static const struct l1_abi_entry *const PUBLISHED[] = {&ABI_CHAIN_PUBLISHED_EVENT, NULL};
    struct node_l1_fetch *f = calloc(1, sizeof *f);
    *out = NULL;
    if (f == NULL)
        return TD_E_NOMEM;
    f->rpc = config->rpc;
    f->contract = config->contract;
    f->head = config->head;
    l1_scan_init(&f->commits, f->rpc, &f->contract, COMMITS);
    f->commits.end = f->head.number + 1u;
    l1_scan_init(&f->published, f->rpc, &f->contract, PUBLISHED);
    const enum td_error err = connect_sources(f, config);
    if (err == TD_OK)
        *out = f;
    else
        node_l1_fetch_free(f);
    return err;
}

void node_l1_fetch_free(struct node_l1_fetch *f)
{
    if (f == NULL)
        return;
    for (uint32_t i = 0; i < f->node_count; i++)
        l1_rpc_free(f->nodes[i]);
    l1_beacon_free(f->beacon);
    free(f->commit_blocks);
    free(f);
}
