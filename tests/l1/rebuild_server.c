#include "tests/l1/rebuild_server.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/json/json.h"
#include "l1/data/chunks.h"

#define DATA_BYTES 2048u

static json_t *quantity(uint64_t n)
{
    return json_sprintf("0x%" PRIx64, n);
}

static json_t *word(struct td_hash hash)
{
    return node_json_hex(td_bytes_of(hash.b, sizeof hash.b));
}

static void put_numbers(struct td_writer *w, const uint64_t *numbers, size_t count)
{
    for (size_t i = 0; i < count; i++)
        td_put_bytes(w, l1_abi_word_of_u64(numbers[i]).b, L1_ABI_WORD);
}

/* Whether a string begins with the hash's first bytes. */
static bool begins_with(const json_t *text, struct td_hash hash, size_t bytes)
{
    json_t *hex = word(hash);
    const bool same =
        strncmp(json_string_value(text), json_string_value(hex), 2u + 2u * bytes) == 0;
    json_decref(hex);
    return same;
}

/* Takes its data out of *w. */
static void add_event(json_t *logs, const struct rebuild_bed *b, uint64_t n,
                      const struct l1_abi_entry *event, struct td_writer *w)
{
    json_array_append_new(
        logs, json_pack("{s:o,s:o,s:o,s:o,s:[o,o,o],s:o}", "blockNumber", quantity(n + 1u),
                        "logIndex", quantity(json_array_size(logs)), "address",
                        node_json_hex(td_bytes_of(b->genesis.contract.b, TD_ADDR_BYTES)),
                        "transactionHash", word(b->batches[n].batch.hash), "topics",
                        word(l1_abi_id(event)), word(l1_abi_word_of_u64(n)),
                        word(b->batches[n].batch.hash), "data",
                        node_json_hex(td_bytes_of(w->ptr, w->len))));
    w->len = 0;
}

/* Each stream has at most one chunk. */
static void add_records(json_t *logs, const struct rebuild_server *s, uint64_t n,
                        struct td_writer *w)
{
    const struct rebuild_bed *b = s->bed;
    if (b->seconds[n].record_count > 0 && !s->without_off_records) {
        put_numbers(w, (uint64_t[]){!s->fell_back, 64, 1}, 3);
        node_l1_put_record(w, b->seconds[n].records);
        add_event(logs, b, n, &ABI_CHAIN_OFF_CHAIN_RECORDED_EVENT, w);
    }
    put_numbers(w, (uint64_t[]){32, 1}, 2);
    node_l1_put_record(w, b->batches[n].records);
    add_event(logs, b, n, &ABI_CHAIN_RECORDED_EVENT, w);
}

static json_t *get_logs(struct rebuild_server *s, const json_t *filter, struct td_writer *w)
{
    const uint64_t from =
        strtoull(json_string_value(json_object_get(filter, "fromBlock")), NULL, 0);
    const uint64_t to = strtoull(json_string_value(json_object_get(filter, "toBlock")), NULL, 0);
    const json_t *events = json_array_get(json_object_get(filter, "topics"), 0);
    const bool commits = begins_with(json_is_array(events) ? json_array_get(events, 0) : events,
                                     l1_abi_id(&ABI_CHAIN_COMMITTED_EVENT), TD_HASH_BYTES);
    const bool with_records = commits && from == to;
    if ((with_records && s->reads_left[from - 1u] == 0) || (!commits && s->fell_back))
        return json_pack("{s:{s:i,s:s}}", "error", "code", 4444, "message",
                         "pruned history unavailable");
    json_t *logs = json_array();
    for (uint64_t n = from > 0 ? from - 1u : 0; commits && n < to; n++) {
        s->reads_left[n] -= with_records;
        if (with_records)
            add_records(logs, s, n, w);
        abi_batch_encode(w, node_l1_batch_to_abi(&s->bed->batches[n].batch));
        add_event(logs, s->bed, n, &ABI_CHAIN_COMMITTED_EVENT, w);
    }
    return rpc_stub_result(logs);
}

static json_t *call(const struct rebuild_bed *b, const json_t *data, struct td_writer *w)
{
    if (begins_with(data, l1_abi_id(&ABI_CHAIN_STATUS), L1_ABI_SELECTOR))
        put_numbers(w, (uint64_t[8]){b->batch_count, b->batch_count, b->batch_count}, 8);
    else if (begins_with(data, l1_abi_id(&ABI_CHAIN_BATCH_HASH), L1_ABI_SELECTOR))
        td_put_hash(w, &b->batches[strtoull(json_string_value(data) + 10, NULL, 16)].batch.hash);
    else if (begins_with(data, l1_abi_id(&ABI_CHAIN_VOLITION_COMMITTEE), L1_ABI_SELECTOR))
        put_numbers(w, (uint64_t[]){1, 64, 1, 0xda}, 4);
    return node_json_hex(td_bytes_of(w->ptr, w->len));
}

static json_t *get_chunk(struct rebuild_server *s, const json_t *hash)
{
    for (uint32_t i = 0; i < 2u * s->bed->batch_count; i++) {
        const bool off = i % 2u == 1u;
        const struct node_l1_fetched *f = &(off ? s->bed->seconds : s->bed->batches)[i / 2u];
        if (f->record_count > 0 && begins_with(hash, f->records->hash, TD_HASH_BYTES) &&
            !(off && i / 2u == s->bed->withheld))
            return node_json_hex(td_bytes_of(f->data, f->data_len));
    }
    s->refused++;
    return json_null();
}

static json_t *answer(void *ctx, const char *method, const json_t *params)
{
    static const struct td_hash HEAD = {{1}};
    struct rebuild_server *s = ctx;
    const json_t *first = json_array_get(params, 0);
    uint8_t data[DATA_BYTES];
    struct td_writer w;
    td_writer_init(&w, data, sizeof data);
    if (strcmp(method, "eth_getLogs") == 0)
        return get_logs(s, first, &w);
    if (strcmp(method, "eth_call") == 0)
        return rpc_stub_result(call(s->bed, json_object_get(first, "data"), &w));
    if (strcmp(method, "tandem_getChunk") == 0)
        return rpc_stub_result(get_chunk(s, first));
    if (strcmp(method, "eth_chainId") == 0)
        return rpc_stub_result(quantity(s->bed->genesis.params.l1_chain_id));
    return rpc_stub_result(json_pack("{s:o,s:s,s:o,s:o}", "number", quantity(s->bed->batch_count),
                                     "timestamp", "0x1", "hash", word(HEAD), "parentHash",
                                     word(HEAD)));
}

void rebuild_server_start(struct rebuild_server *s, const struct rebuild_bed *bed)
{
    *s = (struct rebuild_server){.stub = {.answer = answer, .ctx = s}, .bed = bed};
    memset(s->reads_left, 0xff, sizeof s->reads_left);
    rpc_stub_start(&s->stub);
}
