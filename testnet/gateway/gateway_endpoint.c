#include "testnet/gateway/gateway_endpoint.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "l1/calls/calls.h"
#include "testnet/network/rpc.h"

#define INVALID_REQUEST (-32600)

/* ---- responses */

json_t *gateway_quantity(uint64_t value)
{
    return json_sprintf("0x%" PRIx64, value);
}

const char *gateway_text(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

/* Takes `value`. */
static json_t *response(const json_t *request, const char *key, json_t *value)
{
    return json_pack("{s:s,s:O?,s:o}", "jsonrpc", "2.0", "id", json_object_get(request, "id"), key,
                     value);
}

static json_t *error_response(const json_t *request, int code, const char *message)
{
    return response(request, "error", json_pack("{s:i,s:s}", "code", code, "message", message));
}

json_t *gateway_call_result(struct gateway_call *c, json_t *result)
{
    return response(c->request, "result", result);
}

json_t *gateway_call_refuse(struct gateway_call *c, enum gateway_refusal refusal,
                            struct gateway_figures figures)
{
    struct gateway_error error;
    gateway_error_of(&error, c->endpoint->rules.client, refusal, &figures);
    c->endpoint->refused++;
    c->status = error.status;
    return error.code == 0 ? json_string(error.message)
                           : error_response(c->request, error.code, error.message);
}

json_t *gateway_call_forward(struct gateway_call *c)
{
    return c->endpoint->forward(c->endpoint->ctx, c->request);
}

json_t *gateway_call_ask(struct gateway_call *c, const char *method, json_t *params)
{
    json_t *request = json_pack("{s:s,s:i,s:s,s:o}", "jsonrpc", "2.0", "id", 1, "method", method,
                                "params", params);
    json_t *answer = request == NULL ? NULL : c->endpoint->forward(c->endpoint->ctx, request);
    json_t *result = json_incref(json_object_get(answer, "result"));
    json_decref(answer);
    json_decref(request);
    return result;
}

/* ---- which block a request means */

enum block_name {
    BLOCK_UNKNOWN, /* malformed, or a hash of no block: the development node says so */
    BLOCK_NAMED,   /* by number or hash, or it is L1's own head */
    BLOCK_TAGGED,  /* by a tag that the development node would read differently */
};

static enum block_name block_by_hash(struct gateway_call *c, uint64_t *number, const char *hash)
{
    json_t *block = gateway_call_ask(c, "eth_getBlockByHash", json_pack("[s,b]", hash, false));
    const bool known = testnet_quantity(number, json_object_get(block, "number"));
    json_decref(block);
    return known ? BLOCK_NAMED : BLOCK_UNKNOWN;
}

/* `name`: a tag, a number, a hash, an object of EIP-1898, or nothing for `latest`. */
static enum block_name block_of(struct gateway_call *c, uint64_t *number, const json_t *name)
{
    if (json_is_object(name))
        name = json_object_get(name, json_object_get(name, "blockHash") != NULL ? "blockHash"
                                                                                : "blockNumber");
    const char *text = name == NULL || json_is_null(name) ? "latest" : json_string_value(name);
    if (text == NULL)
        return BLOCK_UNKNOWN;
    if (strcmp(text, "latest") == 0 || strcmp(text, "pending") == 0) {
        *number = c->view.head;
        return c->view.lags ? BLOCK_TAGGED : BLOCK_NAMED;
    }
    if (strcmp(text, "safe") == 0)
        *number = c->view.safe;
    else if (strcmp(text, "finalized") == 0)
        *number = c->view.finalized;
    else if (strcmp(text, "earliest") == 0)
        *number = c->view.oldest_block;
    else if (strlen(text) == TD_HASH_TEXT_BYTES - 1u)
        return block_by_hash(c, number, text);
    else
        return testnet_quantity(number, name) ? BLOCK_NAMED : BLOCK_UNKNOWN;
    return BLOCK_TAGGED;
}

/* Read the block parameter at `index`, and put a number in the place of a tag. */
static bool pin_block(struct gateway_call *c, uint64_t *number, size_t index)
{
    const size_t count = json_array_size(c->params);
    const enum block_name name =
        index > count ? BLOCK_UNKNOWN : block_of(c, number, json_array_get(c->params, index));
    if (name == BLOCK_TAGGED && index == count)
        json_array_append_new(c->params, gateway_quantity(*number));
    else if (name == BLOCK_TAGGED)
        json_array_set_new(c->params, index, gateway_quantity(*number));
    return name != BLOCK_UNKNOWN;
}

/* The view's head is up to a tick old, so a backend that does not lag looks again. */
static bool beyond_head(struct gateway_call *c, uint64_t number)
{
    if (number > c->view.head && !c->view.lags) {
        json_t *head = gateway_call_ask(c, "eth_blockNumber", json_array());
        (void)testnet_quantity(&c->view.head, head);
        json_decref(head);
    }
    return number > c->view.head;
}

static json_t *refuse_pruned(struct gateway_call *c, uint64_t number)
{
    return gateway_call_refuse(
        c, GATEWAY_PRUNED_HISTORY,
        (struct gateway_figures){.block = number, .limit = c->view.oldest_block});
}

/* ---- methods */

/* Changes one digit of a member in hex, if that is long enough. */
static void falsify(json_t *object, const char *key, size_t digit)
{
    const char *text = gateway_text(object, key);
    const size_t at = strlen("0x") + digit;
    if (strlen(text) > at)
        json_object_set_new(
            object, key,
            json_sprintf("%.*s%c%s", (int)at, text, text[at] == '1' ? '2' : '1', text + at + 1));
}

static void spoil_deposits(json_t *logs, const struct gateway_rules *rules)
{
    constexpr size_t VALUE_END = 3u * 2u * L1_ABI_WORD - 1u; /* after the kind and the recipient */
    char requested[TD_HASH_TEXT_BYTES];
    const struct td_hash id = l1_abi_id(&ABI_CHAIN_REQUESTED_EVENT);
    td_hash_print(requested, &id);
    for (size_t i = json_array_size(logs); i-- > 0;) {
        json_t *log = json_array_get(logs, i);
        const json_t *topics = json_object_get(log, "topics");
        const char *event = json_string_value(json_array_get(topics, 0));
        const char *index = json_string_value(json_array_get(topics, 1));
        if (event == NULL || index == NULL || strcmp(event, requested) != 0)
            continue;
        if (rules->bad_logs)
            falsify(log, "data", VALUE_END);
        if (rules->lost_logs && strtoull(index, NULL, 16) % 2u == 0)
            (void)json_array_remove(logs, i);
    }
}

static json_t *answer_head(struct gateway_call *c)
{
    return c->view.lags ? gateway_call_result(c, gateway_quantity(c->view.head))
                        : gateway_call_forward(c);
}

static json_t *answer_block(struct gateway_call *c)
{
    static const char *const SINCE_LONDON[] = {
        "baseFeePerGas", "withdrawalsRoot",       "withdrawals", "blobGasUsed",
        "excessBlobGas", "parentBeaconBlockRoot", "requestsHash"};
    uint64_t number;
    if (!pin_block(c, &number, 0))
        return gateway_call_forward(c);
    if (beyond_head(c, number))
        return gateway_call_result(c, json_null());
    if (number < c->view.oldest_block)
        return refuse_pruned(c, number);
    json_t *answer = gateway_call_forward(c);
    if (number > 0 && c->endpoint->rules.fork)
        falsify(json_object_get(answer, "result"), "hash", 0);
    if (number == 0 && c->endpoint->rules.no_base_fee)
        for (size_t i = 0; i < sizeof SINCE_LONDON / sizeof SINCE_LONDON[0]; i++)
            json_object_del(json_object_get(answer, "result"), SINCE_LONDON[i]);
    return answer;
}

/* A transaction or its receipt: unknown where its block is. */
static json_t *answer_transaction(struct gateway_call *c)
{
    uint64_t number;
    json_t *answer = gateway_call_forward(c);
    const json_t *block = json_object_get(json_object_get(answer, "result"), "blockNumber");
    if (testnet_quantity(&number, block) &&
        (beyond_head(c, number) || number < c->view.oldest_block))
        json_object_set_new(answer, "result", json_null());
    return answer;
}

static json_t *answer_fee_history(struct gateway_call *c)
{
    uint64_t number;
    if (pin_block(c, &number, 1) && beyond_head(c, number))
        return gateway_call_refuse(
            c, GATEWAY_FEES_BEYOND_HEAD,
            (struct gateway_figures){.block = number, .limit = c->view.head});
    return gateway_call_forward(c);
}

/* NULL: the backend has the state that the parameter at `index` names. */
static json_t *refuse_state(struct gateway_call *c, size_t index)
{
    uint64_t number;
    if (!pin_block(c, &number, index) ||
        (!beyond_head(c, number) && number >= c->view.oldest_state))
        return NULL;
    return gateway_call_refuse(c,
                               number > c->view.head ? GATEWAY_UNKNOWN_BLOCK : GATEWAY_PRUNED_STATE,
                               (struct gateway_figures){.block = number});
}

static json_t *answer_account(struct gateway_call *c)
{
    json_t *refusal = refuse_state(c, 1);
    return refusal != NULL ? refusal : gateway_call_forward(c);
}

/* A backend that lags still has the pool. */
static json_t *answer_nonce(struct gateway_call *c)
{
    const char *tag = json_string_value(json_array_get(c->params, 1));
    return tag != NULL && strcmp(tag, "pending") == 0 ? gateway_call_forward(c) : answer_account(c);
}

static json_t *answer_storage(struct gateway_call *c)
{
    json_t *refusal = refuse_state(c, 2);
    return refusal != NULL ? refusal : gateway_call_forward(c);
}

static json_t *answer_estimate(struct gateway_call *c)
{
    json_t *refusal = refuse_state(c, 1);
    return refusal != NULL ? refusal : gateway_call_estimate(c);
}

static bool asks_origin(const json_t *call)
{
    char selector[TD_HASH_TEXT_BYTES];
    const struct td_hash hash = l1_abi_id(&ABI_CHAIN_ORIGIN);
    td_hash_print(selector, &hash);
    return strncmp(gateway_text(call, "data"), selector, 10) == 0 ||
           strncmp(gateway_text(call, "input"), selector, 10) == 0;
}

static json_t *answer_call(struct gateway_call *c)
{
    if (c->endpoint->rules.lie && asks_origin(json_array_get(c->params, 0)))
        return gateway_call_result(c, json_sprintf("0x%064x%064x%064x", 1000000u, 0xbadu, 0xbadu));
    json_t *refusal = refuse_state(c, 1);
    return refusal != NULL ? refusal : gateway_call_simulate(c);
}

/* One end of a filter's range, with a number in the place of a tag. */
static bool pin_filter(struct gateway_call *c, uint64_t *number, json_t *filter, const char *key)
{
    const json_t *hash = json_object_get(filter, "blockHash");
    const enum block_name name =
        block_of(c, number, hash != NULL ? hash : json_object_get(filter, key));
    if (name == BLOCK_TAGGED && hash == NULL)
        json_object_set_new(filter, key, gateway_quantity(*number));
    return name != BLOCK_UNKNOWN;
}

static json_t *answer_logs(struct gateway_call *c)
{
    const struct gateway_rules *rules = &c->endpoint->rules;
    json_t *filter = json_array_get(c->params, 0);
    uint64_t from, to, first_excess;
    if (!json_is_object(filter) || !pin_filter(c, &from, filter, "fromBlock") ||
        !pin_filter(c, &to, filter, "toBlock") || from > to)
        return gateway_call_forward(c);
    if (rules->log_range_blocks > 0 && to - from >= rules->log_range_blocks)
        return gateway_call_refuse(
            c, GATEWAY_LOG_RANGE,
            (struct gateway_figures){.limit = rules->log_range_blocks,
                                     .block = to - from + 1u,
                                     .from = from,
                                     .to = from + rules->log_range_blocks - 1u});
    if (beyond_head(c, to))
        return gateway_call_refuse(c, GATEWAY_LOGS_BEYOND_HEAD,
                                   (struct gateway_figures){.block = to, .limit = c->view.head});
    if (from < c->view.oldest_block)
        return refuse_pruned(c, from);
    json_t *answer = gateway_call_forward(c);
    if (rules->bad_logs || rules->lost_logs)
        spoil_deposits(json_object_get(answer, "result"), rules);
    const json_t *excess = json_array_get(json_object_get(answer, "result"), rules->log_results);
    if (rules->log_results == 0 ||
        !testnet_quantity(&first_excess, json_object_get(excess, "blockNumber")))
        return answer;
    json_decref(answer);
    return gateway_call_refuse(
        c, GATEWAY_LOG_RESULTS,
        (struct gateway_figures){.limit = rules->log_results,
                                 .from = from,
                                 .to = first_excess > from ? first_excess - 1u : from});
}

static const struct {
    const char *name;
    json_t *(*answer)(struct gateway_call *c);
} METHODS[] = {
    {"eth_blockNumber", answer_head},
    {"eth_getBlockByNumber", answer_block},
    {"eth_getBlockByHash", answer_block},
    {"eth_getBlockReceipts", answer_block},
    {"eth_getTransactionByHash", answer_transaction},
    {"eth_getTransactionReceipt", answer_transaction},
    {"eth_feeHistory", answer_fee_history},
    {"eth_getBalance", answer_account},
    {"eth_getCode", answer_account},
    {"eth_getTransactionCount", answer_nonce},
    {"eth_createAccessList", answer_account},
    {"eth_getStorageAt", answer_storage},
    {"eth_getProof", answer_storage},
    {"eth_call", answer_call},
    {"eth_estimateGas", answer_estimate},
    {"eth_getLogs", answer_logs},
    {"eth_sendRawTransaction", gateway_call_send},
};

/* ---- requests */

/* A linear congruential generator (Knuth's constants).  Taking backends in turn would give a client
 * that repeats three requests the same backend for each. */
static uint64_t draw(struct gateway_endpoint *e)
{
    e->draws = e->draws * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return e->draws >> 33;
}

static json_t *answer_one(struct gateway_call *c, json_t *request)
{
    const char *method = gateway_text(request, "method");
    c->request = request;
    c->params = json_object_get(request, "params");
    for (size_t i = 0; i < sizeof METHODS / sizeof METHODS[0]; i++)
        if (strcmp(method, METHODS[i].name) == 0)
            return METHODS[i].answer(c);
    return gateway_call_forward(c);
}

/* Its members have their own errors, and the whole has status 200. */
static json_t *answer_batch(struct gateway_call *c, json_t *batch)
{
    if (json_array_size(batch) == 0)
        return error_response(NULL, INVALID_REQUEST, "empty batch");
    if (json_array_size(batch) > GATEWAY_BATCH_MAX)
        return json_pack(
            "[o]", error_response(json_array_get(batch, 0), INVALID_REQUEST, "batch too large"));
    json_t *answers = json_array();
    for (size_t i = 0; i < json_array_size(batch); i++) {
        if (json_array_append_new(answers, answer_one(c, json_array_get(batch, i))) != 0) {
            json_decref(answers);
            return NULL;
        }
    }
    c->status = 200;
    return answers;
}

static json_t *answer_limited(struct gateway_call *c, uint64_t now_ms)
{
    static const enum gateway_refusal FAILURES[] = {GATEWAY_UNAVAILABLE, GATEWAY_BAD_GATEWAY,
                                                    GATEWAY_TIMEOUT};
    struct gateway_endpoint *e = c->endpoint;
    json_t *request = c->request;
    const uint32_t rate = e->rules.rate_per_second;
    const uint32_t count = json_is_array(request) ? (uint32_t)json_array_size(request) : 1u;
    if (rate > 0 && !gateway_bucket_take(&e->bucket, rate, count, now_ms))
        return gateway_call_refuse(c, GATEWAY_RATE, (struct gateway_figures){.limit = rate});
    const bool fails = draw(e) % 100u < e->rules.busy_percent;
    const enum gateway_refusal failure = FAILURES[draw(e) % (sizeof FAILURES / sizeof FAILURES[0])];
    json_t *answer = NULL;
    /* After a timeout or a broken connection to the backend, a transaction may well be sent. */
    if (!fails || failure != GATEWAY_UNAVAILABLE)
        answer = json_is_array(request) ? answer_batch(c, request) : answer_one(c, request);
    if (!fails)
        return answer;
    json_decref(answer);
    c->request = request;
    return gateway_call_refuse(c, failure, (struct gateway_figures){0});
}

int gateway_endpoint_answer(struct gateway_endpoint *e, json_t **out, json_t *request,
                            uint64_t now_ms)
{
    struct gateway_call c = {.endpoint = e, .request = request, .status = 200};
    gateway_view_init(&c.view, &e->rules, e->head, e->stalled_head, draw(e));
    *out = e->rules.outage ? NULL : answer_limited(&c, now_ms);
    if (*out == NULL)
        *out = gateway_call_refuse(&c, GATEWAY_UNAVAILABLE, (struct gateway_figures){0});
    return c.status;
}
