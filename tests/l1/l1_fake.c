#define _POSIX_C_SOURCE 200809L
#include "tests/l1/l1_fake.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <jansson.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/core/keccak.h"

#define REQUESTED "Requested(uint64,address,uint8,address,uint256,uint64,uint64,bytes)"
#define ERROR(code, text) "{\"id\":null,\"error\":{\"code\":" #code ",\"message\":\"" text "\"}}"

struct reply {
    int status;
    const char *headers, *body; /* body NULL: `result` */
    FILE *result;
};

static uint64_t at_most(uint64_t value, uint64_t most)
{
    return most > 0 && value > most ? most : value;
}

uint64_t l1_fake_head(const struct l1_fake *f)
{
    return at_most(f->height + f->clock.mono_ns / 1000000000u / f->block_s, f->head_most);
}

uint64_t l1_fake_final(const struct l1_fake *f)
{
    return at_most((l1_fake_head(f) / f->epoch - 2u) * f->epoch, f->final_most);
}

void l1_fake_refuse(struct l1_fake *f, const char *method, uint32_t times, int status,
                    const char *body)
{
    f->refused = method;
    f->refusals = times;
    f->refusal_status = status;
    f->refusal_body = body;
}

/* Of a quantity, or the last 64 bits of a word. */
static uint64_t number_of(const json_t *text)
{
    const size_t len = json_string_length(text);
    return strtoull(json_string_value(text) + (len > 18 ? len - 16 : 2), NULL, 16);
}

static bool has_history(struct l1_fake *f, struct reply *r, uint64_t block)
{
    f->oldest = block < f->oldest ? block : f->oldest;
    if (block < f->history_from)
        r->body = ERROR(4444, "pruned history unavailable");
    return r->body == NULL;
}

static void put_block(struct l1_fake *f, struct reply *r, const json_t *which)
{
    const char *tag = json_string_value(which);
    const uint64_t n = tag[0] == '0'   ? number_of(which)
                       : tag[0] == 'l' ? l1_fake_head(f)
                                       : l1_fake_final(f);
    const bool lags = tag[0] == '0' && f->null_blocks > 0;
    const uint64_t began = f->clock.wall_ms / 1000u - f->clock.mono_ns / 1000000000u;
    f->null_blocks -= lags ? 1u : 0u;
    if (lags || n > l1_fake_head(f) || (tag[0] == 'f' && f->no_final))
        (void)fputs("null", r->result);
    else if (has_history(f, r, n))
        (void)fprintf(r->result,
                      "{\"number\":\"0x%" PRIx64 "\",\"timestamp\":\"0x%" PRIx64 "\",%s"
                      "\"hash\":\"0x%032x%032" PRIx64 "\",\"parentHash\":\"0x%032x%032" PRIx64
                      "\"}",
                      n, began + (n - f->height) * f->block_s,
                      f->no_base_fee ? "" : "\"baseFeePerGas\":\"0x7\",", f->fork + 1u, n,
                      f->fork + 1u, n - 1u);
}

static void put_event(FILE *out, const char *signature, uint64_t block, uint32_t place)
{
    struct td_hash topic;
    td_keccak256(&topic, signature, strlen(signature));
    (void)fprintf(out,
                  "{\"blockNumber\":\"0x%" PRIx64
                  "\",\"logIndex\":\"0x%x\",\"address\":\"0x%040x\","
                  "\"transactionHash\":\"0x%064x\",\"topics\":[\"0x",
                  block, place, 0u, place);
    for (size_t i = 0; i < TD_HASH_BYTES; i++)
        (void)fprintf(out, "%02x", topic.b[i]);
}

static bool is_named(const json_t *filter, uint32_t index)
{
    const json_t *indexes = json_array_get(json_object_get(filter, "topics"), 1);
    bool named = indexes == NULL;
    for (size_t i = 0; i < json_array_size(indexes); i++)
        named = named || number_of(json_array_get(indexes, i)) == index;
    return named;
}

static void put_logs(struct l1_fake *f, struct reply *r, const json_t *filter)
{
    const uint64_t from = number_of(json_object_get(filter, "fromBlock"));
    const uint64_t to = number_of(json_object_get(filter, "toBlock"));
    uint32_t count = 0;
    f->log_calls++;
    if (!has_history(f, r, from))
        return;
    (void)fputc('[', r->result);
    if (from <= f->deployed && f->deployed <= to &&
        json_array_size(json_object_get(filter, "topics")) < 2) {
        put_event(r->result, "Initialized(uint64)", f->deployed, count++);
        (void)fprintf(r->result, "\"],\"data\":\"0x%064x\"}", 1u);
    }
    for (uint32_t i = 0; i < f->request_count; i++) {
        const uint64_t block = f->requests[i];
        if (block < from || block > at_most(to, f->logs_to) || !is_named(filter, i) ||
            (f->results_cut > 0 && count == f->results_cut))
            continue;
        (void)fputs(count++ > 0 ? "," : "", r->result);
        put_event(r->result, REQUESTED, block, i + 1u);
        (void)fprintf(r->result,
                      "\",\"0x%064x\",\"0x%064x\"],\"data\":\"0x%064x%0320x%064x%02x%062x\"}", i,
                      0u, i % 5u, 6u * 32u, 1u, i, 0u);
    }
    (void)fputc(']', r->result);
    if ((f->range_max > 0 && to - from >= f->range_max) ||
        (f->results_max > 0 && count > f->results_max)) {
        r->status = f->limit_status;
        r->body = f->limit_body;
    } else if (to - from >= f->widest) {
        f->widest = to - from + 1u;
    }
}

/* Every function but origin() returns 1. */
static bool put_batch_hash(const struct l1_fake *f, struct reply *r, const json_t *data)
{
    static const char FUNCTION[] = "batchHash(uint64)";
    char text[TD_HASH_TEXT_BYTES];
    struct td_hash selector;
    td_keccak256(&selector, FUNCTION, sizeof FUNCTION - 1u);
    td_hash_print(text, &selector);
    if (strncmp(json_string_value(data), text, 10) != 0 || number_of(data) >= L1_FAKE_BATCHES)
        return false;
    td_hash_print(text, &f->batches[number_of(data)]);
    (void)fprintf(r->result, "\"%s\"", text);
    return true;
}

static void put_call(struct l1_fake *f, struct reply *r, const json_t *call, const json_t *at)
{
    const bool origin = strcmp(json_string_value(json_object_get(call, "data")), "0x938b5f32") == 0;
    const uint64_t block = number_of(json_is_object(at) ? json_object_get(at, "blockHash") : at);
    uint32_t count = 0;
    while (count < f->request_count && f->requests[count] <= block)
        count++;
    if (json_is_object(at) && f->no_hash_parameter)
        r->body = ERROR(-32602, "invalid argument 1: cannot unmarshal object");
    else if (f->state_depth > 0 && block + f->state_depth <= l1_fake_head(f))
        r->body = ERROR(-32000, "missing trie node 1f3a (path ) state is not available");
    else if (block < f->deployed)
        (void)fputs("\"0x\"", r->result);
    else if (!put_batch_hash(f, r, json_object_get(call, "data")))
        (void)fprintf(r->result, "\"0x%064x%0128x\"", origin ? count : 1u, 0u);
}

static void answer(struct l1_fake *f, struct reply *r, const char *method, const json_t *params)
{
    f->calls++;
    if (f->refusals > 0 && strstr(method, f->refused) != NULL) {
        f->refusals--;
        *r = (struct reply){f->refusal_status, f->refusal_headers, f->refusal_body, r->result};
    } else if (strcmp(method, "eth_getBlockByNumber") == 0) {
        put_block(f, r, json_array_get(params, 0));
    } else if (strcmp(method, "eth_getLogs") == 0) {
        put_logs(f, r, json_array_get(params, 0));
    } else if (strcmp(method, "eth_call") == 0) {
        put_call(f, r, json_array_get(params, 0), json_array_get(params, 1));
    } else {
        (void)fputs(strcmp(method, "eth_chainId") == 0 ? "\"0x1\"" : "\"0x5208\"", r->result);
    }
}

static void serve_one(struct l1_fake *f, int fd)
{
    FILE *in = fdopen(fd, "r");
    char line[256], *text = NULL;
    size_t len = 0;
    while (fgets(line, sizeof line, in) != NULL && line[0] != '\r')
        ;
    json_t *q = json_loadf(in, JSON_DISABLE_EOF_CHECK, NULL);
    if (q != NULL) {
        struct reply r = {.status = 200, .result = open_memstream(&text, &len)};
        (void)fprintf(r.result,
                      "{\"id\":%lld,\"result\":", json_integer_value(json_object_get(q, "id")));
        answer(f, &r, json_string_value(json_object_get(q, "method")),
               json_object_get(q, "params"));
        (void)fputc('}', r.result);
        (void)fclose(r.result);
        (void)dprintf(fd, "HTTP/1.0 %d -\r\n%s\r\n%s", r.status, r.headers != NULL ? r.headers : "",
                      r.body != NULL ? r.body : text);
    }
    free(text);
    json_decref(q);
    (void)fclose(in);
}

static void *serve(void *arg)
{
    struct l1_fake *f = arg;
    for (int fd; (fd = accept(f->listener, NULL, NULL)) >= 0;)
        serve_one(f, fd);
    return NULL;
}

void l1_fake_start(struct l1_fake *f)
{
    const struct td_clock system = td_clock_system();
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof at;
    *f = (struct l1_fake){.clock.wall_ms = td_clock_wall_ms(&system) / 1000u * 1000u,
                          .height = 23000000,
                          .block_s = 12,
                          .epoch = 32,
                          .deployed = 20000000,
                          .limit_status = 200,
                          .limit_body = ERROR(-32005, "query exceeds max block range"),
                          .oldest = UINT64_MAX,
                          .listener = socket(AF_INET, SOCK_STREAM, 0)};
    (void)signal(SIGPIPE, SIG_IGN);
    TD_ASSERT(bind(f->listener, (struct sockaddr *)&at, len) == 0 && listen(f->listener, 4) == 0);
    TD_ASSERT(getsockname(f->listener, (struct sockaddr *)&at, &len) == 0);
    (void)snprintf(f->url, sizeof f->url, "http://127.0.0.1:%d", ntohs(at.sin_port));
    TD_ASSERT(pthread_create(&f->thread, NULL, serve, f) == 0);
}

void l1_fake_stop(struct l1_fake *f)
{
    shutdown(f->listener, SHUT_RDWR);
    pthread_join(f->thread, NULL);
    close(f->listener);
}
