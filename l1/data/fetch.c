#include "l1/data/fetch.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "base/core/versions.h"
#include "base/host/clock.h"
#include "l1/data/chunks.h"
#include "l1/data/fetch_internal.h"
#include "settlement/client/any_method.h"
#include "settlement/client/history.h"

#define NODE_TIMEOUT_MS 10000u
#define WEEK_S (UINT64_C(7) * 24 * 3600) /* for which a published chunk counts: Chunks.WINDOW */
#define PIECE_BLOCKS 1024u

static const struct l1_abi_entry *const COMMIT_EVENTS[] = {
    &ABI_CHAIN_COMMITTED_EVENT,     &ABI_CHAIN_RECORDED_EVENT,           &ABI_CHAIN_ESCAPED_EVENT,
    &ABI_CHAIN_DATA_ATTESTED_EVENT, &ABI_CHAIN_OFF_CHAIN_RECORDED_EVENT, NULL};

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
    if (!good ||
        !td_hash_eq(&da_on, to->off_chain ? &to->batch.closed.off : &to->batch.closed.on)) {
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

/* Only the first stream's records decide whether a commit can be read. */
static void read_off_records(struct node_l1_fetched *out, const struct l1_log *log)
{
    struct abi_chain_off_chain_recorded_event e;
    struct node_l1_fetched off = {.batch = out->batch, .off_chain = true};
    const struct l1_abi_room room = {malloc(log->data.len + 1u), log->data.len};
    if (room.ptr != NULL && abi_chain_off_chain_recorded_event(&e, log, room) &&
        td_hash_eq(&e.hash, &out->batch.hash) &&
        take_records(&off, e.records.items, e.records.count)) {
        out->off.attested = !td_wei_is_zero(&e.members);
        out->off.record_count = off.record_count;
        out->off.records = off.records;
    }
    free(room.ptr);
}

void node_l1_fetched_select_off(struct node_l1_fetched *fetched)
{
    free(fetched->records);
    fetched->off_chain = true;
    fetched->attested = fetched->off.attested;
    fetched->record_count = fetched->off.record_count;
    fetched->records = fetched->off.records;
    fetched->off.records = NULL;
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
    if (!good || !td_protocol_has_chunks(out->batch.closed.version))
        return good;
    while (l1_logs_next(&again, &log)) {
        if (node_closed_has_off(&out->batch.closed) && out->off.records == NULL)
            read_off_records(out, &log); /* it precedes Recorded */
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

/* Visits the events of blocks from .. end - 1. */
static enum td_error search_blocks(struct node_l1_fetch *f, const struct td_hash *hash,
                                   uint64_t from, uint64_t end, bool backward, fetch_visitor visit,
                                   void *ctx)
{
    struct l1_scan scan = f->published; /* a visitor may search too */
    scan.filter.first_argument = *hash;
    scan.from = from;
    scan.end = end;
    const enum td_error err = search_in(f, &scan, backward, visit, ctx);
    f->published.range = scan.range;
    return err;
}

/* Block `last`, then backwards for a week.  Where that week begins costs some twenty requests, and
 * is asked only if the nearest blocks do not have it. */
static enum td_error search_week(struct node_l1_fetch *f, const struct td_hash *hash, uint64_t last,
                                 fetch_visitor visit, void *ctx)
{
    const uint64_t near = last > L1_PAGE_BLOCKS ? last - L1_PAGE_BLOCKS : 0;
    struct l1_head block;
    uint64_t first = 0;
    enum td_error err = search_blocks(f, hash, last, last + 1u, false, visit, ctx);
    if (err == TD_E_NOTFOUND)
        err = search_blocks(f, hash, near, last, true, visit, ctx);
    if (err != TD_E_NOTFOUND || near == 0)
        return err;
    err = l1_rpc_block(f->rpc, last, &block);
    if (err == TD_OK && block.time > WEEK_S)
        err = l1_rpc_block_since(f->rpc, block.time - WEEK_S, near, &first);
    return err == TD_OK ? search_blocks(f, hash, first, near, true, visit, ctx)
                        : fetch_answered(f, err);
}

enum td_error fetch_search(struct node_l1_fetch *f, const struct td_hash *hash, uint64_t around,
                           bool earlier, fetch_visitor visit, void *ctx)
{
    const enum td_error err = earlier ? search_week(f, hash, around, visit, ctx) : TD_E_NOTFOUND;
    return err != TD_E_NOTFOUND ? err
                                : search_blocks(f, hash, earlier ? around + 1u : around,
                                                f->head.number + 1u, false, visit, ctx);
}

struct wanted_chunk {
    const struct l1_chunk_record *record;
    uint8_t *out; /* [record->length] */
    bool found, only_calldata;
    uint64_t blob_time;    /* of the block whose blob was last asked for; 0: none */
    bool has_expired;      /* that blob */
    bool blobs_unanswered; /* a source may have it all the same */
    struct l1_rpc *silent; /* such a node, or L1; NULL: none */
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

static bool ask_anvil(struct node_l1_fetch *f, struct wanted_chunk *c)
{
    if (f->no_anvil)
        return false;
    if (l1_rpc_bytes_by_hash(f->rpc, "anvil_getBlobByHash", &c->record->versioned_hash, f->blob,
                             sizeof f->blob) == TD_OK)
        return take_blob(c, f->blob);
    const enum l1_cause cause = l1_rpc_cause(f->rpc);
    f->no_anvil = cause == L1_CAUSE_UNSUPPORTED || cause == L1_CAUSE_DENIED;
    l1_rpc_wake(f->rpc);
    return false;
}

/* Sets c->found.  An error is L1's. */
static enum td_error ask_for_blob(struct node_l1_fetch *f, struct wanted_chunk *c, uint64_t block)
{
    struct l1_blob_query query = {.versioned_hash = c->record->versioned_hash,
                                  .now_s = f->head.time,
                                  .rpc = f->rpc,
                                  .take = take_blob,
                                  .ctx = c};
    enum td_error err = fetch_answered(f, l1_rpc_block(f->rpc, block, &query.block));
    if (err != TD_OK)
        return err;
    c->blob_time = query.block.time;
    c->has_expired = l1_blob_has_expired(&query);
    err = l1_blobs_find(f->blobs, &query);
    c->blobs_unanswered = c->blobs_unanswered || err != TD_E_NOTFOUND;
    c->found = err == TD_OK || ask_anvil(f, c);
    return TD_OK;
}

static bool is_silent(const struct l1_rpc *node)
{
    const enum l1_cause cause = l1_rpc_cause(node);
    return cause == L1_CAUSE_BUSY || cause == L1_CAUSE_UNREACHABLE || cause == L1_CAUSE_BEHIND;
}

static uint64_t now_ns(void)
{
    const struct td_clock clock = td_clock_system();
    return td_clock_mono_ns(&clock);
}

static bool may_ask(const struct node_l1_fetch *f, const struct node_l1_fetched *batch)
{
    return !batch->off_chain || f->off_left_ns > 0;
}

static void count_wait(struct node_l1_fetch *f, const struct node_l1_fetched *batch,
                       uint64_t began_ns)
{
    const uint64_t waited = batch->off_chain ? now_ns() - began_ns : 0;
    f->off_left_ns -= waited < f->off_left_ns ? waited : f->off_left_ns;
}

static bool ask_nodes(struct node_l1_fetch *f, const struct node_l1_fetched *batch,
                      struct wanted_chunk *c)
{
    for (uint32_t i = 0; i < f->node_count && !c->found && may_ask(f, batch); i++) {
        const uint64_t began = now_ns();
        c->found = l1_rpc_bytes_by_hash(f->nodes[i], "tandem_getChunk", &c->record->hash, c->out,
                                        c->record->length) == TD_OK &&
                   is_complete(c);
        c->silent = is_silent(f->nodes[i]) ? f->nodes[i] : c->silent;
        count_wait(f, batch, began);
    }
    return c->found;
}

/* Ends the search at the chunk's first publication, whether or not its blob can be had. */
static enum td_error visit_chunk(struct node_l1_fetch *f, const struct fetch_published *event,
                                 void *ctx)
{
    struct wanted_chunk *c = ctx;
    if (event->data.len == c->record->length) {
        memcpy(c->out, event->data.ptr, event->data.len);
        c->found = is_complete(c);
        return c->found ? TD_OK : TD_E_NOTFOUND;
    }
    const bool is_blob = !c->only_calldata && event->data.len == 0 &&
                         td_hash_eq(&event->record.versioned_hash, &c->record->versioned_hash);
    return is_blob ? ask_for_blob(f, c, event->block) : TD_E_NOTFOUND;
}

/* Anybody may publish a chunk again, and the contract keeps the time of that.  With only a length
 * and a hash in `record`, it is the time of calldata. */
static enum td_error try_newest(struct node_l1_fetch *f, struct wanted_chunk *c,
                                const struct l1_chunk_record *record)
{
    struct node_l1_at at = {.rpc = f->rpc}; /* the state at f->head may be pruned by now */
    uint64_t until_s = 0, from = 0, end = 0;
    enum td_error err = l1_rpc_head(f->rpc, L1_LATEST, &at.head);
    if (err == TD_OK)
        err = node_l1_read_published(&at, &f->contract, record, &until_s);
    if (err != TD_OK)
        return fetch_answered(f, err);
    if (until_s <= WEEK_S || (!c->only_calldata && until_s - WEEK_S == c->blob_time))
        return TD_E_NOTFOUND;
    err = l1_rpc_block_since(f->rpc, until_s - WEEK_S + 1u, at.head.number + 1u, &end);
    if (err == TD_OK)
        err = l1_rpc_block_since(f->rpc, until_s - WEEK_S, end, &from);
    return err == TD_OK ? search_blocks(f, &record->hash, from, end, false, visit_chunk, c)
                        : fetch_answered(f, err);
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

/* `silent`: one that did not answer, or NULL. */
static enum td_error no_member_has(struct node_l1_fetch *f, const struct node_l1_fetched *batch,
                                   const struct l1_rpc *silent)
{
    const char *whose = batch->off_chain ? "volition" : "validium's";
    if (!may_ask(f, batch))
        return fetch_fail(f, TD_E_BUSY, "the volition committee is too slow");
    if (silent != NULL)
        return fetch_fail(f, TD_E_BUSY,
                          "the data of batch %" PRIu64
                          " is with the %s committee, and a member does not answer (%s); "
                          "try again later, or name another one with --da.members URL",
                          batch->batch.closed.number, whose, l1_rpc_why(silent));
    return fetch_fail(f, TD_E_NOTFOUND,
                      "the data of batch %" PRIu64 " is with the %s committee, and %s; "
                      "name a member that has it with --da.members URL",
                      batch->batch.closed.number, whose,
                      f->node_count == 0 ? "no member is named" : "none of those named gave it");
}

static enum td_error no_source_has(struct node_l1_fetch *f, const struct node_l1_fetched *batch,
                                   uint32_t index, const struct wanted_chunk *c)
{
    const bool later = c->blobs_unanswered || c->silent != NULL;
    return fetch_fail(f, later ? TD_E_BUSY : TD_E_NOTFOUND,
                      "%s chunk %" PRIu32 " of batch %" PRIu64
                      " (%s%s%s); %s%s, or name a node of this chain that has the chunk",
                      later ? "a source does not answer for" : "no source has", index,
                      batch->batch.closed.number,
                      c->blob_time != 0 ? l1_blobs_why(f->blobs) : "the endpoints lack its event",
                      c->silent != NULL ? "; " : "", c->silent != NULL ? l1_rpc_why(c->silent) : "",
                      later ? "try again later, " : "",
                      c->blob_time == 0 ? "use an endpoint that keeps old logs"
                      : c->has_expired  ? "beacon nodes keep blobs for only 18 days, so add an "
                                          "archive of blobs to l1.beacon"
                                       : "add a beacon node with half of the columns or an archive "
                                         "of blobs to l1.beacon");
}

static bool ask_archive(const struct node_l1_fetch *f, struct wanted_chunk *c)
{
    uint8_t *bytes = NULL;
    size_t len;
    c->found = f->archive != NULL &&
               node_archive_chunk(f->archive, &c->record->hash, &bytes, &len) == TD_OK &&
               len == c->record->length;
    if (c->found)
        memcpy(c->out, bytes, len);
    free(bytes);
    return c->found;
}

enum td_error node_l1_fetch_chunk(struct node_l1_fetch *f, uint8_t *out,
                                  const struct node_l1_fetched *batch, uint32_t index)
{
    const struct l1_chunk_record *record = &batch->records[index];
    struct wanted_chunk c = {.record = record, .out = out};
    if (ask_archive(f, &c))
        return TD_OK;
    enum td_error err =
        batch->attested ? TD_OK : search_week(f, &record->hash, batch->l1_block, visit_chunk, &c);
    if (c.found || ask_nodes(f, batch, &c))
        return TD_OK;
    if (batch->attested)
        return no_member_has(f, batch, c.silent);
    if (err != TD_OK && err != TD_E_NOTFOUND)
        return err;
    c.only_calldata = true;
    err = try_newest(f, &c,
                     &(struct l1_chunk_record){.length = record->length, .hash = record->hash});
    c.only_calldata = false;
    if (err == TD_E_NOTFOUND)
        err = try_newest(f, &c, record);
    if (err != TD_OK && err != TD_E_NOTFOUND) /* whatever the cause, L1 has not said no */
        c.silent = f->rpc;
    return c.found ? TD_OK : no_source_has(f, batch, index, &c);
}

static enum td_error fetch_records(struct node_l1_fetch *f, struct node_l1_fetched *to)
{
    const struct l1_rpc *silent = NULL;
    for (uint32_t i = 0; to->record_count == 0 && i < f->node_count && may_ask(f, to); i++) {
        const uint64_t began = now_ns();
        if (!ask_for_records(f->nodes[i], to) && is_silent(f->nodes[i]))
            silent = f->nodes[i];
        count_wait(f, to, began);
    }
    return to->record_count > 0 ? TD_OK : no_member_has(f, to, silent);
}

/* The fewest last chunks that have `least` bytes, or all.  The caller frees *out, also after an
 * error. */
static enum td_error fetch_chunks(struct node_l1_fetch *f, uint8_t **out, size_t *len,
                                  struct node_l1_fetched *batch, size_t least)
{
    enum td_error err = fetch_records(f, batch);
    uint32_t i = batch->record_count;
    for (*len = 0; i > 0 && *len < least;)
        *len += batch->records[--i].length;
    uint8_t *at = *out = malloc(*len + 1u);
    if (at == NULL)
        return out_of_memory(f);
    for (; i < batch->record_count && err == TD_OK; at += batch->records[i++].length)
        err = node_l1_fetch_chunk(f, at, batch, i);
    return err;
}

/* ---- the outside */

enum td_error node_l1_fetch_data(struct node_l1_fetch *f, struct node_l1_fetched *to,
                                 uint32_t piece_blocks)
{
    uint8_t *data;
    size_t len;
    if (to->escape || to->data != NULL)
        return TD_OK;
    if (!td_protocol_has_chunks(to->batch.closed.version))
        return fetch_v1_data(f, to, piece_blocks);
    const enum td_error err = fetch_chunks(f, &data, &len, to, SIZE_MAX);
    if (err != TD_OK) {
        free(data);
        return err;
    }
    to->data = data;
    to->data_len = len;
    return TD_OK;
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
    return err == TD_E_NOTFOUND && !td_protocol_has_chunks(out->batch.closed.version)
               ? fetch_from_earlier_commits(f, out)
               : err;
}

enum td_error node_l1_fetch_cursor(struct node_l1_fetch *f, struct node_l1_fetched *to)
{
    struct td_hash hash;
    if (!td_protocol_has_chunks(to->batch.closed.version))
        return fetch_v1_cursor(f, to);
    const size_t cursor_bytes = exec_cursor_bytes(to->batch.closed.version);
    uint8_t *tail = NULL;
    size_t len = to->data_len;
    const enum td_error err =
        to->escape || to->data != NULL ? TD_OK : fetch_chunks(f, &tail, &len, to, cursor_bytes);
    const uint8_t *data = tail != NULL ? tail : to->data;
    if (err == TD_OK && data != NULL && len >= cursor_bytes) {
        memcpy(to->cursor, data + len - cursor_bytes, cursor_bytes);
        td_keccak256(&hash, to->cursor, cursor_bytes);
        to->cursor_len = td_hash_eq(&hash, &to->batch.closed.post_state) ? cursor_bytes : 0;
    }
    free(tail);
    if (err != TD_OK)
        return err;
    return to->cursor_len > 0 ? TD_OK
                              : fetch_fail(f, TD_E_NOTFOUND,
                                           "batch %" PRIu64 " did not publish its cursor; "
                                           "`tandem rebuild --from-l1` computes it",
                                           to->batch.closed.number);
}

void node_l1_fetched_free(struct node_l1_fetched *fetched)
{
    free(fetched->records);
    free(fetched->off.records);
    free(fetched->data);
    *fetched = (struct node_l1_fetched){.escape = false};
}

const char *node_l1_fetch_why(const struct node_l1_fetch *f)
{
    return f->why;
}

void node_l1_fetch_stop(struct node_l1_fetch *f)
{
    l1_blobs_stop(f->blobs);
    for (uint32_t i = 0; i < f->node_count; i++)
        l1_rpc_stop(f->nodes[i]);
}

enum td_error node_l1_blobs_new(struct l1_blobs **out, const struct node_config *options)
{
    const char *urls[L1_BLOB_SOURCES_MAX] = {NULL};
    const uint32_t count = node_config_count(options, NODE_OPT_L1_BEACON);
    for (uint32_t i = 0; i < count && i < L1_BLOB_SOURCES_MAX; i++)
        urls[i] = node_config_item(options, NODE_OPT_L1_BEACON, i)->text;
    return l1_blobs_new(out, urls, count);
}

static enum td_error connect_sources(struct node_l1_fetch *f,
                                     const struct node_l1_fetch_config *config)
{
    char why[160];
    const uint32_t members = node_config_count(config->options, NODE_OPT_DA_MEMBERS);
    enum td_error err = config->node_count > L1_ENDPOINTS_MAX || members > NODE_L1_MEMBER_URLS_MAX
                            ? TD_E_RANGE
                            : TD_OK;
    if (err == TD_OK)
        err = node_l1_blobs_new(&f->blobs, config->options);
    while (err == TD_OK && f->node_count < config->node_count + members) {
        const uint32_t i = f->node_count;
        const char *url =
            i < config->node_count
                ? config->nodes[i]
                : node_config_item(config->options, NODE_OPT_DA_MEMBERS, i - config->node_count)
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
    f->archive = config->archive;
    f->off_left_ns = config->off_wait_ns > 0 ? config->off_wait_ns : UINT64_MAX;
    if (config->off_unasked)
        f->off_left_ns = 0;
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
    l1_blobs_free(f->blobs);
    free(f->commit_blocks);
    free(f);
}
