#define _POSIX_C_SOURCE 200809L /* nanosleep */
#include "testnet/dev/fork.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/core/hex.h"
#include "base/core/versions.h"
#include "chain/state/json_u256.h"
#include "common/http/redact.h"
#include "settlement/client/cause.h"
#include "testnet/dev/numbers.h"
#include "testnet/network/rpc.h"

#define TIMEOUT_MS 45000u /* more than a node gives a request */
#define ANSWER_BYTES ((size_t)64 << 20)
#define CALLS_MAX 4u
/* A node that limits the rate is asked again for five seconds.  After another error that may pass,
 * a load balancer gets two more chances to pick a better backend. */
#define BUSY_RETRIES 20u
#define OTHER_RETRIES 2u
#define INTERNAL_ERROR (-32603)
#define RETRY_NS 250000000
#define PATIENCE_NS (UINT64_C(2) * BUSY_RETRIES * RETRY_NS) /* a gateway's errors can be slow */

/* ---- requests */

static bool fail(struct dev_fork *f, const char *cause, const char *advice)
{
    char shown[DEV_WHY_BYTES / 2u];
    (void)node_http_redact(shown, sizeof shown, f->client.secrets, cause);
    snprintf(f->why, sizeof f->why, "the forked chain: %s%s", shown, advice);
    return false;
}

static json_t *quantity(uint64_t v)
{
    return json_sprintf("0x%" PRIx64, v);
}

/* Returns how often a request deserves to be repeated for this reply, which may be NULL. */
static uint32_t retries_for(const struct dev_fork *f, const json_t *reply)
{
    const json_t *error = json_object_get(reply, "error");
    const char *text = json_string_value(json_object_get(error, "message"));
    const struct l1_refusal refusal = {.status = f->client.status,
                                       .code = json_integer_value(json_object_get(error, "code")),
                                       .text = text != NULL ? text : ""};
    if (json_object_get(reply, "result") != NULL)
        return 0;
    const enum l1_cause cause = l1_cause_of(&refusal);
    if (cause == L1_CAUSE_BUSY)
        return BUSY_RETRIES;
    const bool is_lost = reply == NULL && f->client.outcome != NODE_HTTP_TIMED_OUT &&
                         f->client.outcome != NODE_HTTP_TOO_LARGE;
    return cause == L1_CAUSE_BEHIND || refusal.code == INTERNAL_ERROR || is_lost ? OTHER_RETRIES
                                                                                 : 0;
}

/* `calls`: [[method, params], ..], which is taken.  Returns what owns replies[], or NULL. */
static json_t *exchange(struct dev_fork *f, json_t *calls, json_t *replies[CALLS_MAX])
{
    const struct td_clock clock = td_clock_system();
    const uint64_t began = td_clock_mono_ns(&clock);
    const uint32_t count = (uint32_t)json_array_size(calls);
    json_t *batch = json_array(), *root = NULL;
    for (uint32_t i = 0; i < count; i++) {
        json_t *call = json_array_get(calls, i);
        json_array_append_new(batch, json_pack("{sssisOsO}", "jsonrpc", "2.0", "id", (int)i,
                                               "method", json_array_get(call, 0), "params",
                                               json_array_get(call, 1)));
    }
    char *text = count > 0 ? json_dumps(batch, JSON_COMPACT) : NULL;
    for (uint32_t tries = 0; text != NULL; tries++) {
        root = testnet_rpc_batch(&f->client, td_bytes_of_text(text), replies, count);
        bool repeats = false;
        for (uint32_t i = 0; i < count; i++)
            repeats = repeats || tries < retries_for(f, replies[i]);
        if (!repeats || td_clock_mono_ns(&clock) - began > PATIENCE_NS)
            break;
        json_decref(root);
        (void)nanosleep(&(struct timespec){.tv_nsec = RETRY_NS}, NULL);
    }
    if (root == NULL)
        (void)fail(f, text == NULL ? "out of memory" : f->client.why, "");
    free(text);
    json_decref(batch);
    json_decref(calls);
    f->waited_ns += td_clock_mono_ns(&clock) - began;
    return root;
}

static const char *message_of(const json_t *reply)
{
    const char *text =
        json_string_value(json_object_get(json_object_get(reply, "error"), "message"));
    return text != NULL ? text : "its answer has no result";
}

/* The same, but all calls must succeed.  Returns an object with their results by method. */
static json_t *ask(struct dev_fork *f, json_t *calls)
{
    json_t *replies[CALLS_MAX], *root = exchange(f, json_incref(calls), replies);
    json_t *results = root != NULL ? json_object() : NULL;
    for (size_t i = 0; results != NULL && i < json_array_size(calls); i++) {
        const char *method = json_string_value(json_array_get(json_array_get(calls, i), 0));
        const char *message = message_of(replies[i]);
        if (json_object_set(results, method, json_object_get(replies[i], "result")) == 0)
            continue;
        (void)fail(f, message,
                   strstr(message, "state of block") != NULL
                       ? "; fork a newer block, or a node with storage.archive"
                   : strstr(message, "tandem_") != NULL
                       ? "; fork a Tandem node whose rpc.namespaces has tandem"
                       : "");
        json_decref(results);
        results = NULL;
    }
    json_decref(root);
    json_decref(calls);
    return results;
}

/* Frees the results, and tells whether they came and *j has read them. */
static enum td_error finish(struct dev_fork *f, const struct node_json *j, json_t *results)
{
    const bool good = results != NULL && (node_json_ok(j) || fail(f, j->error, ""));
    json_decref(results);
    return good ? TD_OK : TD_E_IO;
}

/* ---- blocks */

/* Sets what *f has of its block. */
static void read_header(struct node_json *j, const json_t *in, struct dev_fork *f)
{
    struct node_block *out = &f->block;
    struct td_hash mix = {{0}};
    const json_t *more = node_json_object(j, in, "tandem");
    const uint64_t version = node_json_u64(j, more, "protocolVersion");
    *out = (struct node_block){.header = {.height = node_json_u64(j, in, "number"),
                                          .ts_ms = node_json_u64(j, more, "timestampMs"),
                                          .epoch = node_json_u64(j, more, "epoch")},
                               .executed = true,
                               .gas_used = node_json_u64(j, in, "gasUsed")};
    const bool has_extra = json_string_length(json_object_get(in, "extraData")) > strlen("0x");
    node_json_hash(j, in, has_extra ? "extraData" : "hash", &out->hash);
    node_json_hash(j, in, "hash", &out->execution.hash);
    node_json_hash(j, in, "parentHash", &out->execution.parent_hash);
    node_json_hash(j, in, "mixHash", &mix);
    exec_u256_from_be(&f->randao, mix.b, TD_HASH_BYTES);
    node_json_u256(j, in, "baseFeePerGas", &out->base_fee);
    node_json_addr(j, in, "miner", &f->params.fee_vault);
    if (version - 1u >= EXEC_VERSION_MAX)
        node_json_fail(j, "protocolVersion", "unknown to this release");
    else if (out->header.height > DEV_NUMBER_MAX || out->header.ts_ms / 1000u > DEV_NUMBER_MAX)
        node_json_fail(j, "number", "it or the time is too large");
    else
        bft_header_set_version(&out->header, (uint32_t)version);
}

static enum td_error fetch_header(struct dev_fork *f, json_t *tag, struct dev_fork *out)
{
    struct node_json j;
    node_json_init(&j, NULL);
    json_t *results = ask(f, json_pack("[[s[ob]]]", "eth_getBlockByNumber", tag, false));
    const json_t *block = json_object_get(results, "eth_getBlockByNumber");
    if (json_is_null(block))
        node_json_fail(&j, NULL, "it has no such block");
    else if (json_object_get(block, "tandem") == NULL)
        node_json_fail(&j, NULL, "it is no Tandem chain");
    read_header(&j, block, out);
    return finish(f, &j, results);
}

enum td_error dev_fork_header(struct dev_fork *f, uint64_t height, struct node_block *out)
{
    struct dev_fork older;
    const enum td_error err = fetch_header(f, quantity(height), &older);
    *out = older.block;
    return err;
}

enum td_error dev_fork_height(struct dev_fork *f, const struct td_hash *hash, bool tx,
                              uint64_t *height)
{
    const char *method = tx ? "eth_getTransactionByHash" : "eth_getBlockByHash";
    json_t *results =
        ask(f, json_pack("[[s[o]]]", method, node_json_hex(td_bytes_of(hash->b, TD_HASH_BYTES))));
    const json_t *number =
        json_object_get(json_object_get(results, method), tx ? "blockNumber" : "number");
    const bool found = testnet_quantity(height, number) && *height <= f->block.header.height;
    const enum td_error err = results == NULL ? TD_E_IO : found ? TD_OK : TD_E_NOTFOUND;
    json_decref(results);
    return err;
}

/* ---- life */

static void read_rules(struct dev_fork *f, struct node_json *j, const json_t *results)
{
    const json_t *in = node_json_object(j, results, "tandem_getProtocol");
    const uint32_t version = bft_header_version(&f->block.header);
    if (!td_protocol_has_targets(version))
        node_json_fail(j, NULL, "its protocol version is 1, which cannot be forked");
    f->params.chain_id = node_json_u64(j, results, "eth_chainId");
    f->params.gas_limit = node_json_u64(j, in, "gasLimit");
    f->params.prices.native_per_gas = node_json_u64(j, in, "nativePerGas");
    f->params.prices.gas_per_pubdata_byte = node_json_u64(j, in, "gasPerPubdataByte");
    f->cursor = (struct exec_cursor){.number = f->block.header.height,
                                     .ts_ms = f->block.header.ts_ms,
                                     .epoch = f->block.header.epoch,
                                     .block_hash = f->block.hash,
                                     .upgrades = version - 1u,
                                     .native_target = node_json_u64(j, in, "nativeTarget"),
                                     .data_target = node_json_u64(j, in, "dataTarget"),
                                     .native_excess = node_json_u64(j, in, "nativeExcess"),
                                     .data_excess = node_json_u64(j, in, "dataExcess"),
                                     .off_open = td_protocol_has_off_chain(version)};
    if (td_protocol_has_execution_hash(version))
        f->cursor.execution_hash = f->block.execution.hash;
    node_json_u256(j, in, "baseFeeNext", &f->cursor.base_fee);
    if (f->params.gas_limit < DEV_GAS_LIMIT_MIN || f->params.gas_limit > DEV_NUMBER_MAX ||
        !exec_native_target_valid(f->cursor.native_target) ||
        !exec_data_target_valid(f->cursor.data_target))
        node_json_fail(j, "gasLimit", "it or a target is out of range");
}

bool dev_fork_init(struct dev_fork *f, const char *url, uint64_t height)
{
    struct node_json j;
    *f = (struct dev_fork){.waited_ns = 0};
    if (node_http_client_open(&f->client, url, TIMEOUT_MS, ANSWER_BYTES) != TD_OK)
        return fail(f, "its URL must begin with http:// or https://", "");
    if (fetch_header(f, height == DEV_FORK_LATEST ? json_string("latest") : quantity(height), f) !=
        TD_OK)
        return false;
    json_t *results = ask(f, json_pack("[[s[]][s[o]]]", "eth_chainId", "tandem_getProtocol",
                                       quantity(f->block.header.height)));
    node_json_init(&j, NULL);
    read_rules(f, &j, results);
    return finish(f, &j, results) == TD_OK;
}

void dev_fork_reset(struct dev_fork *f)
{
    node_http_client_free(&f->client);
    *f = (struct dev_fork){.waited_ns = 0};
}

/* ---- state */

enum td_error dev_fork_account(struct dev_fork *f, const struct td_addr *addr,
                               struct exec_account *out, uint8_t **code)
{
    struct node_json j;
    struct td_arena arena;
    json_t *at = json_pack("[oo]", node_json_hex(td_bytes_of(addr->b, TD_ADDR_BYTES)),
                           quantity(f->block.header.height));
    json_t *calls = json_pack("[[sO][sO][sO]]", "eth_getBalance", at, "eth_getTransactionCount", at,
                              "eth_getCode", at);
    if (td_protocol_has_off_chain(exec_cursor_version(&f->cursor)))
        json_array_append_new(calls, json_pack("[sO]", "tandem_getDataMode", at));
    json_decref(at);
    json_t *results = ask(f, calls);
    const char *mode = json_string_value(json_object_get(results, "tandem_getDataMode"));
    const size_t room = json_string_length(json_object_get(results, "eth_getCode")) + 16u;
    *code = malloc(room);
    td_arena_init(&arena, *code, *code == NULL ? 0 : room);
    node_json_init(&j, &arena);
    const struct td_bytes bytes = node_json_bytes(&j, results, "eth_getCode");
    *out = (struct exec_account){.nonce = node_json_u64(&j, results, "eth_getTransactionCount"),
                                 .code_bytes = (uint32_t)bytes.len,
                                 .da_off = mode != NULL && strcmp(mode, "committee") == 0};
    node_json_u256(&j, results, "eth_getBalance", &out->balance);
    td_keccak256(&out->code_hash, bytes.ptr, bytes.len);
    if (*code != NULL && bytes.len > 0)
        memmove(*code, bytes.ptr, bytes.len);
    return finish(f, &j, results);
}

enum td_error dev_fork_slot(struct dev_fork *f, const struct td_addr *addr,
                            const struct exec_u256 *slot, struct exec_u256 *out)
{
    struct node_json j;
    uint8_t word[32];
    exec_u256_to_be(word, slot);
    json_t *results = ask(f, json_pack("[[s[ooo]]]", "eth_getStorageAt",
                                       node_json_hex(td_bytes_of(addr->b, TD_ADDR_BYTES)),
                                       node_json_hex(td_bytes_of(word, sizeof word)),
                                       quantity(f->block.header.height)));
    node_json_init(&j, NULL);
    node_json_u256(&j, results, "eth_getStorageAt", out);
    return finish(f, &j, results);
}

/* ---- calls that are passed on */

static void pass_error(struct dev_fork *f, struct node_rpc_call *c, const json_t *reply)
{
    const json_t *error = json_object_get(reply, "error"), *data = json_object_get(error, "data");
    const json_int_t code = json_integer_value(json_object_get(error, "code"));
    struct node_json j;
    node_json_init(&j, &c->worker->arena);
    if (code == NODE_RPC_REVERTED && data != NULL)
        node_rpc_fail_data(c, NODE_RPC_REVERTED, message_of(reply),
                           node_json_value_bytes(&j, data, "data"));
    (void)fail(f, message_of(reply), "");
    node_rpc_fail(c, code < 0 && code > INT16_MIN ? (enum node_rpc_code)code : NODE_RPC_SERVER,
                  "%s", f->why);
}

/* Adds the result's text to c->out; with `items`, that of an array without its brackets. */
static void pass(struct dev_fork *f, struct node_rpc_call *c, json_t *call, bool items)
{
    json_t *replies[CALLS_MAX], *root = exchange(f, json_pack("[o]", call), replies);
    const json_t *result = root != NULL ? json_object_get(replies[0], "result") : NULL;
    char *text = json_dumps(result, JSON_COMPACT | JSON_ENCODE_ANY | (items ? JSON_EMBED : 0));
    if (root == NULL)
        node_rpc_fail(c, NODE_RPC_SERVER, "%s", f->why);
    else if (result == NULL || (items && !json_is_array(result)))
        pass_error(f, c, replies[0]);
    else if (text != NULL)
        node_text_raw(&c->out, text);
    else if (!items || json_array_size(result) > 0)
        node_rpc_fail_error(c, TD_E_NOMEM, "answer");
    free(text);
    json_decref(root);
}

void dev_fork_forward(struct dev_fork *f, struct node_rpc_call *c)
{
    pass(f, c, json_pack("[sO]", c->method->name, json_object_get(c->root, "params")), false);
    node_rpc_answer(c);
}

json_t *dev_fork_result(struct dev_fork *f, struct node_rpc_call *c, json_t *params)
{
    json_t *results = ask(f, json_pack("[[so]]", c->method->name, params));
    json_t *result = json_incref(json_object_get(results, c->method->name));
    json_decref(results);
    if (result == NULL)
        node_rpc_fail(c, NODE_RPC_SERVER, "%s", f->why);
    return result;
}

static json_t *hex_list(const struct td_hash *words, uint32_t count, size_t len)
{
    json_t *list = count == 0 ? json_null() : json_array();
    for (uint32_t i = 0; i < count; i++)
        json_array_append_new(list, node_json_hex(td_bytes_of(words[i].b, len)));
    return list;
}

void dev_fork_logs(struct dev_fork *f, struct node_rpc_call *c, const struct node_rpc_criteria *k,
                   uint64_t from, uint64_t to)
{
    const struct td_hash *words = k->words + k->addr_count;
    json_t *topics = json_array();
    for (uint32_t t = 0; t < k->topic_count; words += k->alternatives[t], t++)
        json_array_append_new(topics, hex_list(words, k->alternatives[t], TD_HASH_BYTES));
    pass(f, c,
         json_pack("[s[{sosososo}]]", "eth_getLogs", "fromBlock", quantity(from), "toBlock",
                   quantity(to), "address", hex_list(k->words, k->addr_count, TD_ADDR_BYTES),
                   "topics", topics),
         true);
}
