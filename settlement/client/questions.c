/* What the client asks L1's nodes: parameters as JSON, and of an answer the bytes that must agree.
 */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "settlement/client/rpc_internal.h"

#define FEE_BLOCKS 10u
#define TOPICS_MAX 4u

/* ---- JSON */

static bool number(uint64_t *out, const json_t *v)
{
    struct td_wei wei;
    const char *text = json_string_value(v);
    if (text == NULL || td_quantity_parse(&wei, text, strlen(text)) != TD_OK ||
        !td_wei_is_u64(&wei))
        return false;
    *out = wei.limb[0];
    return true;
}

static bool fixed(void *out, size_t len, const json_t *v)
{
    const char *text = json_string_value(v);
    return text != NULL &&
           td_hex_decode_fixed(out, len, TD_HEX_PREFIXED, text, strlen(text)) == TD_OK;
}

static bool put(struct l1_buffer *out, const void *bytes, size_t len)
{
    return l1_buffer_put(out, bytes, len, L1_WHOLE_BYTES_MAX);
}

/* Bytes as "0x…", malloc'ed. */
static char *as_hex(struct td_bytes bytes)
{
    size_t cap = 2 * bytes.len + 3;
    char *text = malloc(cap);
    if (text != NULL && td_hex_encode(text, cap, TD_HEX_PREFIXED, bytes.ptr, bytes.len) != TD_OK) {
        free(text);
        return NULL;
    }
    return text;
}

/* An answer of fixed size. */
static enum td_error ask_fixed(struct l1_rpc *r, const struct l1_question *q, void *out, size_t len)
{
    struct l1_buffer answer;
    enum td_error err = l1_rpc_ask(r, q, &answer);
    if (err == TD_OK && answer.len == 0)
        err = TD_E_NOTFOUND;
    if (err == TD_OK)
        memcpy(out, answer.ptr, len);
    free(answer.ptr);
    return err;
}

static bool read_number(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    uint64_t v;
    return error == NULL && number(&v, result) && put(out, &v, sizeof v);
}

enum td_error l1_rpc_chain_id(struct l1_rpc *r, uint64_t *out)
{
    return ask_fixed(r, &(struct l1_question){"eth_chainId", "[]", read_number}, out, sizeof *out);
}

/* ---- blocks */

_Static_assert(sizeof(struct l1_head) == 3 * 8 + 2 * 32, "compared as bytes: no padding");

/* null: nothing is written. */
static bool read_head(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    const json_t *base_fee = json_object_get(result, "baseFeePerGas");
    struct l1_head h = {.base_fee = 0};
    if (error != NULL)
        return false;
    if (json_is_null(result))
        return put(out, NULL, 0);
    return number(&h.number, json_object_get(result, "number")) &&
           number(&h.time, json_object_get(result, "timestamp")) &&
           (!json_is_string(base_fee) || number(&h.base_fee, base_fee)) &&
           fixed(h.hash.b, sizeof h.hash.b, json_object_get(result, "hash")) &&
           fixed(h.parent.b, sizeof h.parent.b, json_object_get(result, "parentHash")) &&
           put(out, &h, sizeof h);
}

enum td_error l1_rpc_block(struct l1_rpc *r, uint64_t block, struct l1_head *out)
{
    char params[64];
    snprintf(params, sizeof params, "[\"0x%" PRIx64 "\",false]", block);
    enum td_error err = ask_fixed(
        r, &(struct l1_question){"eth_getBlockByNumber", params, read_head}, out, sizeof *out);
    if (err == TD_E_NOTFOUND)
        l1_rpc_fail(r, L1_CAUSE_BEHIND, "the endpoints do not have block %" PRIu64, block);
    if (err == TD_OK && out->number != block) {
        l1_rpc_fail(r, L1_CAUSE_OTHER, "eth_getBlockByNumber: another block than was asked for");
        return TD_E_IO;
    }
    return err;
}

static int by_number(const void *a, const void *b)
{
    const struct l1_head *x = a, *y = b;
    return x->number < y->number ? 1 : x->number > y->number ? -1 : 0;
}

/* Some are ahead of others, and one may make up a number: the quorum's last in line has a block
 * that all of them should know.  They are asked for it by number unless they have said enough. */
enum td_error l1_rpc_ask_head(struct l1_rpc *r, enum l1_tag tag, struct l1_head *out)
{
    static const char *const PARAMS[] = {[L1_FINALIZED] = "[\"finalized\",false]",
                                         [L1_SAFE] = "[\"safe\",false]",
                                         [L1_LATEST] = "[\"latest\",false]"};
    static const char *const NAMES[] = {
        [L1_FINALIZED] = "finalized", [L1_SAFE] = "safe", [L1_LATEST] = "latest"};
    struct l1_buffer answers[L1_ENDPOINTS_MAX];
    struct l1_head heads[L1_ENDPOINTS_MAX];
    uint32_t count = 0, alike = 0, quorum = l1_rpc_quorum(r);
    enum td_error err = l1_rpc_ask_each(
        r, &(struct l1_question){"eth_getBlockByNumber", PARAMS[tag], read_head}, answers);
    for (uint32_t i = 0; i < L1_ENDPOINTS_MAX; i++) {
        if (answers[i].len == sizeof heads[0])
            memcpy(&heads[count++], answers[i].ptr, sizeof heads[0]);
        free(answers[i].ptr);
    }
    if (err != TD_OK)
        return err;
    if (count < quorum && l1_rpc_cause(r) == L1_CAUSE_NONE)
        l1_rpc_fail(r, L1_CAUSE_BEHIND, "the endpoints have no %s block yet", NAMES[tag]);
    if (count < quorum)
        return TD_E_IO;
    qsort(heads, count, sizeof heads[0], by_number);
    *out = heads[quorum - 1];
    for (uint32_t i = 0; i < count; i++)
        alike += memcmp(&heads[i], out, sizeof *out) == 0;
    if (alike >= quorum)
        return TD_OK;
    err = l1_rpc_block(r, out->number, out);
    return err == TD_E_NOTFOUND ? TD_E_BUSY : err;
}

static enum td_error ask_about(struct l1_rpc *r, const char *method, l1_reader read,
                               const struct td_addr *account, const struct l1_head *at,
                               struct l1_buffer *out)
{
    char address[TD_ADDR_TEXT_BYTES], quoted[TD_ADDR_TEXT_BYTES + 2u];
    td_addr_print(address, account);
    snprintf(quoted, sizeof quoted, "\"%s\"", address);
    return l1_rpc_ask_at(r, method, quoted, at, read, out);
}

/* Something of an account after a block. */
static enum td_error ask_account(struct l1_rpc *r, const char *method, l1_reader read,
                                 const struct td_addr *account, const struct l1_head *at, void *out,
                                 size_t len)
{
    struct l1_buffer answer;
    enum td_error err = ask_about(r, method, read, account, at, &answer);
    if (err == TD_OK)
        memcpy(out, answer.ptr, len);
    free(answer.ptr);
    return err;
}

enum td_error l1_rpc_nonce(struct l1_rpc *r, const struct td_addr *account,
                           const struct l1_head *at, uint64_t *out)
{
    return ask_account(r, "eth_getTransactionCount", read_number, account, at, out, sizeof *out);
}

static bool read_wei(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    struct td_wei v;
    const char *text = json_string_value(result);
    return error == NULL && text != NULL && td_quantity_parse(&v, text, strlen(text)) == TD_OK &&
           put(out, &v, sizeof v);
}

enum td_error l1_rpc_balance(struct l1_rpc *r, const struct td_addr *account,
                             const struct l1_head *at, struct td_wei *out)
{
    return ask_account(r, "eth_getBalance", read_wei, account, at, out, sizeof *out);
}

static bool read_bytes(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    const char *text = json_string_value(result);
    size_t len = 0, cap = text == NULL ? 0 : strlen(text) / 2 + 1;
    uint8_t *bytes = error == NULL && text != NULL ? malloc(cap) : NULL;
    bool good = bytes != NULL &&
                td_hex_decode(bytes, cap, &len, TD_HEX_PREFIXED, text, strlen(text)) == TD_OK &&
                put(out, bytes, len);
    free(bytes);
    return good;
}

enum td_error l1_rpc_code(struct l1_rpc *r, const struct td_addr *contract,
                          const struct l1_head *at, uint8_t *out, size_t cap, size_t *len)
{
    struct l1_buffer answer;
    enum td_error err = ask_about(r, "eth_getCode", read_bytes, contract, at, &answer);
    *len = err == TD_OK ? answer.len : 0;
    if (*len > cap) {
        *len = 0;
        err = TD_E_NOSPACE;
    }
    if (*len > 0)
        memcpy(out, answer.ptr, *len);
    free(answer.ptr);
    return err;
}

/* ---- prices */

static int by_size(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return x < y ? -1 : x > y;
}

/* The lower one of two in the middle, so that one endpoint of two cannot raise a fee. */
static uint64_t median(uint64_t *values, size_t count)
{
    qsort(values, count, sizeof values[0], by_size);
    return values[(count - 1u) / 2u];
}

static uint32_t count_named(const uint64_t fees[L1_ENDPOINTS_MAX])
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < L1_ENDPOINTS_MAX; i++)
        count += fees[i] != 0;
    return count;
}

/* `fees` is by endpoint, 0 where its fee history names none.  The upper one of two in the middle:
 * an offer that is too high is not charged, and one that is too low blocks its nonce. */
static void read_blob_fee(struct l1_prices *out, struct l1_rpc *r, uint64_t fees[L1_ENDPOINTS_MAX])
{
    struct l1_buffer answers[L1_ENDPOINTS_MAX];
    if (count_named(fees) == 0)
        return;
    if (count_named(fees) < l1_rpc_quorum(r)) {
        (void)!l1_rpc_ask_each(r, &(struct l1_question){"eth_blobBaseFee", "[]", read_number},
                               answers);
        for (uint32_t i = 0; i < L1_ENDPOINTS_MAX; i++) {
            if (fees[i] == 0 && answers[i].len == sizeof fees[i])
                memcpy(&fees[i], answers[i].ptr, sizeof fees[i]);
            free(answers[i].ptr);
        }
    }
    qsort(fees, L1_ENDPOINTS_MAX, sizeof fees[0], by_size);
    out->blob_fee = fees[L1_ENDPOINTS_MAX - (count_named(fees) + 1u) / 2u];
    out->blob_spread = out->blob_fee - fees[L1_ENDPOINTS_MAX - 1u - count_named(fees) / 2u];
}

static bool read_prices(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    const json_t *base = json_object_get(result, "baseFeePerGas"),
                 *blob = json_object_get(result, "baseFeePerBlobGas"),
                 *tips = json_object_get(result, "reward");
    struct l1_prices p = {.blob_fee = 0};
    uint64_t seen[FEE_BLOCKS];
    size_t count = 0;
    if (error != NULL || !number(&p.base_fee, json_array_get(base, json_array_size(base) - 1u)))
        return false;
    /* Clients leave out, or write as null, what an empty block or a fork before Cancun lacks. */
    (void)number(&p.blob_fee, json_array_get(blob, json_array_size(blob) - 1u));
    for (size_t i = json_array_size(tips); i-- > 0 && count < FEE_BLOCKS;)
        count += number(&seen[count], json_array_get(json_array_get(tips, i), 0));
    qsort(seen, count, sizeof seen[0], by_size);
    p.tip = count == 0 ? 0 : seen[count / 2];
    return put(out, &p, sizeof p);
}

/* Clients weigh percentiles differently, and not all name a price of blob gas. */
enum td_error l1_rpc_prices(struct l1_rpc *r, const struct l1_head *at, struct l1_prices *out)
{
    char params[80];
    struct l1_buffer answers[L1_ENDPOINTS_MAX];
    uint64_t base[L1_ENDPOINTS_MAX], blob[L1_ENDPOINTS_MAX] = {0}, tip[L1_ENDPOINTS_MAX];
    size_t count = 0;
    snprintf(params, sizeof params, "[\"0x%x\",\"0x%" PRIx64 "\",[50]]", FEE_BLOCKS, at->number);
    const enum td_error err =
        l1_rpc_ask_each(r, &(struct l1_question){"eth_feeHistory", params, read_prices}, answers);
    for (uint32_t i = 0; i < L1_ENDPOINTS_MAX; i++) {
        struct l1_prices p;
        if (answers[i].len == sizeof p) {
            memcpy(&p, answers[i].ptr, sizeof p);
            base[count] = p.base_fee;
            tip[count++] = p.tip;
            blob[i] = p.blob_fee;
        }
        free(answers[i].ptr);
    }
    if (err != TD_OK || count < l1_rpc_quorum(r))
        return err != TD_OK ? err : TD_E_IO;
    *out = (struct l1_prices){.base_fee = median(base, count), .tip = median(tip, count)};
    read_blob_fee(out, r, blob);
    /* One endpoint of two could lower it, but it falls by an eighth at most (EIP-1559). */
    if (base[0] != base[count - 1u] && out->base_fee < at->base_fee - at->base_fee / 8)
        out->base_fee = at->base_fee;
    return TD_OK;
}

static bool read_gas_limit(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    return read_number(out, json_object_get(result, "gasLimit"), error);
}

enum td_error l1_rpc_gas_limit(struct l1_rpc *r, uint64_t *out)
{
    struct l1_buffer answers[L1_ENDPOINTS_MAX];
    uint64_t limits[L1_ENDPOINTS_MAX];
    size_t count = 0;
    const enum td_error err = l1_rpc_ask_each(
        r, &(struct l1_question){"eth_getBlockByNumber", "[\"latest\",false]", read_gas_limit},
        answers);
    for (uint32_t i = 0; i < L1_ENDPOINTS_MAX; i++) {
        if (answers[i].len == sizeof limits[0])
            memcpy(&limits[count++], answers[i].ptr, sizeof limits[0]);
        free(answers[i].ptr);
    }
    if (err != TD_OK || count < l1_rpc_quorum(r))
        return err != TD_OK ? err : TD_E_IO;
    *out = median(limits, count);
    return TD_OK;
}

/* ---- calls */

bool l1_revert_data(const json_t *error, const char **hex)
{
    static const char *const FAILURES[] = {
        "revert", "Revert", "out of gas",         "Out of gas",   "OutOfGas", "opcode",
        "jump",   "stack",  "VM execution error", "VM Exception", "EVM error"};
    const char *text = json_string_value(json_object_get(error, "message"));
    const json_t *data = json_object_get(error, "data");
    bool failed = json_integer_value(json_object_get(error, "code")) == 3;
    for (size_t i = 0; text != NULL && i < sizeof FAILURES / sizeof FAILURES[0]; i++)
        failed = failed || strstr(text, FAILURES[i]) != NULL;
    /* Hardhat nests the bytes; Nethermind puts "Reverted " before them. */
    const char *bytes =
        json_string_value(json_is_object(data) ? json_object_get(data, "data") : data);
    *hex = failed && bytes != NULL ? strstr(bytes, "0x") : NULL;
    return failed;
}

/* 0 and what it returns, or 1 and the reason's first four bytes. */
static bool read_call(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    const char *text = json_string_value(result);
    uint8_t failed = error != NULL;
    size_t len = 0;
    if ((error != NULL && !l1_revert_data(error, &text)) || (error == NULL && text == NULL) ||
        !put(out, &failed, 1))
        return false;
    if (text == NULL)
        return true;
    uint8_t *bytes = malloc(strlen(text) / 2 + 1);
    bool good = bytes != NULL && td_hex_decode(bytes, strlen(text) / 2 + 1, &len, TD_HEX_PREFIXED,
                                               text, strlen(text)) == TD_OK;
    if (good)
        good = put(out, bytes, failed && len > 4 ? 4 : len);
    free(bytes);
    return good || error != NULL;
}

/* Endpoints that give a reason and those that drop it agree that a view reverts. */
static bool read_view(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    const bool good = read_call(out, result, error);
    if (good && error != NULL)
        out->len = 1;
    return good;
}

static enum td_error ask_call(struct l1_rpc *r, const struct l1_rpc_call *c,
                              const struct l1_head *at, l1_reader read, struct l1_buffer *out)
{
    char from[TD_ADDR_TEXT_BYTES], to[TD_ADDR_TEXT_BYTES], value[TD_QUANTITY_TEXT_BYTES];
    char gas[32] = "", *data = as_hex(c->data);
    size_t cap = 2 * c->data.len + 512;
    char *params = malloc(cap);
    enum td_error err = TD_E_NOMEM;
    *out = (struct l1_buffer){.ptr = NULL};
    td_addr_print(from, &c->from);
    td_addr_print(to, &c->to);
    td_quantity_print(value, &c->value);
    if (c->gas != 0)
        snprintf(gas, sizeof gas, "\"gas\":\"0x%" PRIx64 "\",", c->gas);
    if (data != NULL && params != NULL) {
        snprintf(params, cap, "{\"from\":\"%s\",%s%s%s%s\"value\":\"%s\",\"data\":\"%s\"}", from,
                 c->create ? "" : "\"to\":\"", c->create ? "" : to, c->create ? "" : "\",", gas,
                 value, data);
        err = l1_rpc_ask_at(r, "eth_call", params, at, read, out);
    }
    free(data);
    free(params);
    return err;
}

enum td_error l1_rpc_try(struct l1_rpc *r, const struct l1_rpc_call *call, const struct l1_head *at,
                         bool *reverted, uint8_t reason[4])
{
    struct l1_buffer answer;
    enum td_error err = ask_call(r, call, at, read_call, &answer);
    memset(reason, 0, 4);
    *reverted = err == TD_OK && answer.ptr[0] != 0;
    if (*reverted)
        memcpy(reason, answer.ptr + 1, answer.len - 1);
    free(answer.ptr);
    return err;
}

enum td_error l1_rpc_read(struct l1_rpc *r, const struct l1_rpc_call *call,
                          const struct l1_head *at, uint8_t *out, size_t cap, size_t *len)
{
    struct l1_buffer answer;
    enum td_error err = ask_call(r, call, at, read_view, &answer);
    *len = 0;
    if (err == TD_OK && answer.ptr[0] != 0) {
        l1_rpc_fail(r, L1_CAUSE_OTHER, "eth_call: reverted");
        err = TD_E_NOTFOUND;
    } else if (err == TD_OK && answer.len - 1 > cap) {
        err = TD_E_NOSPACE;
    } else if (err == TD_OK) {
        *len = answer.len - 1;
        memcpy(out, answer.ptr + 1, *len);
    }
    free(answer.ptr);
    return err;
}

/* ---- events */

/* Before its data, in a list. */
struct log_head {
    uint64_t block, index, topic_count, data_len;
    struct td_hash tx, topics[TOPICS_MAX];
    struct td_addr contract;
    uint8_t zero[4];
};
_Static_assert(sizeof(struct log_head) == 4 * 8 + 5 * 32 + 24, "compared as bytes: no padding");

static bool read_log(struct l1_buffer *out, const json_t *log)
{
    struct log_head h = {.block = 0};
    const json_t *topics = json_object_get(log, "topics");
    const char *data = json_string_value(json_object_get(log, "data"));
    h.topic_count = json_array_size(topics);
    if (data == NULL || h.topic_count > TOPICS_MAX ||
        json_is_true(json_object_get(log, "removed")) ||
        !number(&h.block, json_object_get(log, "blockNumber")) ||
        !number(&h.index, json_object_get(log, "logIndex")) ||
        !fixed(h.tx.b, sizeof h.tx.b, json_object_get(log, "transactionHash")) ||
        !fixed(h.contract.b, sizeof h.contract.b, json_object_get(log, "address")))
        return false;
    for (size_t i = 0; i < h.topic_count; i++)
        if (!fixed(h.topics[i].b, sizeof h.topics[i].b, json_array_get(topics, i)))
            return false;
    size_t text = strlen(data), len = 0;
    uint8_t *bytes = malloc(text / 2 + 1);
    bool good = bytes != NULL &&
                td_hex_decode(bytes, text / 2 + 1, &len, TD_HEX_PREFIXED, data, text) == TD_OK;
    h.data_len = len;
    good = good && put(out, &h, sizeof h) && put(out, bytes, len);
    free(bytes);
    return good;
}

static bool read_logs(struct l1_buffer *out, const json_t *list)
{
    bool good = json_is_array(list) && put(out, NULL, 0);
    for (size_t i = 0; i < json_array_size(list) && good; i++)
        good = read_log(out, json_array_get(list, i));
    return good;
}

bool l1_logs_next(struct l1_logs *l, struct l1_log *out)
{
    struct log_head h;
    if (l->len - l->at < sizeof h)
        return false;
    memcpy(&h, l->bytes + l->at, sizeof h);
    *out = (struct l1_log){.block = h.block,
                           .index = h.index,
                           .tx = h.tx,
                           .contract = h.contract,
                           .topic_count = (uint32_t)h.topic_count,
                           .data = td_bytes_of(l->bytes + l->at + sizeof h, h.data_len)};
    memcpy(out->topics, h.topics, sizeof out->topics);
    l->at += sizeof h + h.data_len;
    return true;
}

void l1_logs_free(struct l1_logs *l)
{
    free(l->bytes);
    *l = (struct l1_logs){.bytes = NULL};
}

_Static_assert(sizeof(struct l1_receipt) == 4 * 8 + 32 + 24, "compared as bytes");

/* 0 where the receipt lacks these members.  The cap keeps sums from overflowing. */
static uint64_t gwei_of(const json_t *receipt, const char *gas_name, const char *price_name)
{
    uint64_t gas, price;
    if (!number(&gas, json_object_get(receipt, gas_name)) ||
        !number(&price, json_object_get(receipt, price_name)) || gas == 0)
        return 0;
    const double gwei = (double)gas * (double)price / 1e9;
    return (uint64_t)(gwei < 1e13 ? gwei : 1e13) + 1u;
}

static bool read_receipt(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    struct l1_receipt v;
    const json_t *created = json_object_get(result, "contractAddress");
    memset(&v, 0, sizeof v); /* padding, too */
    if (error != NULL)
        return false;
    if (json_is_null(result))
        return put(out, NULL, 0);
    v.fees_gwei = gwei_of(result, "gasUsed", "effectiveGasPrice") +
                  gwei_of(result, "blobGasUsed", "blobGasPrice");
    return number(&v.block, json_object_get(result, "blockNumber")) &&
           number(&v.gas_used, json_object_get(result, "gasUsed")) &&
           number(&v.success, json_object_get(result, "status")) &&
           fixed(v.block_hash.b, sizeof v.block_hash.b, json_object_get(result, "blockHash")) &&
           (!json_is_string(created) || fixed(v.created.b, sizeof v.created.b, created)) &&
           put(out, &v, sizeof v) && read_logs(out, json_object_get(result, "logs"));
}

enum td_error l1_rpc_receipt(struct l1_rpc *r, const struct td_hash *tx, struct l1_receipt *out,
                             struct l1_logs *logs)
{
    char params[TD_HASH_TEXT_BYTES + 8], hash[TD_HASH_TEXT_BYTES];
    struct l1_buffer answer;
    td_hash_print(hash, tx);
    snprintf(params, sizeof params, "[\"%s\"]", hash);
    if (logs != NULL)
        *logs = (struct l1_logs){.bytes = NULL};
    enum td_error err = l1_rpc_ask(
        r, &(struct l1_question){"eth_getTransactionReceipt", params, read_receipt}, &answer);
    if (err == TD_OK && answer.len == 0)
        err = TD_E_NOTFOUND;
    if (err == TD_OK)
        memcpy(out, answer.ptr, sizeof *out);
    if (err != TD_OK || logs == NULL)
        free(answer.ptr);
    else
        *logs = (struct l1_logs){.bytes = answer.ptr, .len = answer.len, .at = sizeof *out};
    return err;
}

/* Some nodes write an empty list as null. */
static bool read_events(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    return error == NULL && (json_is_null(result) ? put(out, NULL, 0) : read_logs(out, result));
}

/* Endpoints word their limits freely, so an unknown refusal counts as one. */
static bool may_be_too_large(enum l1_cause cause)
{
    return cause != L1_CAUSE_UNREACHABLE && cause != L1_CAUSE_BUSY && cause != L1_CAUSE_BEHIND;
}

/* In order, of this contract, in these blocks. */
static bool in_order(const struct l1_logs *list, const struct td_addr *contract, uint64_t from,
                     uint64_t to)
{
    struct l1_logs l = *list;
    struct l1_log log, last = {.block = from};
    for (bool first = true; l1_logs_next(&l, &log); first = false, last = log)
        if (log.block < from || log.block > to || !td_addr_eq(&log.contract, contract) ||
            (!first &&
             (log.block < last.block || (log.block == last.block && log.index <= last.index))))
            return false;
    return true;
}

#define FILTER_BYTES ((L1_NUMBERED_LOGS + 2u) * (TD_HASH_TEXT_BYTES + 3u))

/* filter: more members of the question, each behind a comma. */
static enum td_error ask_logs(struct l1_rpc *r, const struct td_addr *contract, uint64_t from,
                              uint64_t to, const char *filter, struct l1_logs *out)
{
    char params[200 + FILTER_BYTES], address[TD_ADDR_TEXT_BYTES];
    struct l1_buffer answer;
    td_addr_print(address, contract);
    snprintf(params, sizeof params,
             "[{\"address\":\"%s\",\"fromBlock\":\"0x%" PRIx64 "\",\"toBlock\":\"0x%" PRIx64
             "\"%s}]",
             address, from, to, filter);
    *out = (struct l1_logs){.bytes = NULL};
    const struct l1_question question = {"eth_getLogs", params, read_events};
    enum td_error err = l1_rpc_ask(r, &question, &answer);
    /* After an error that may pass, callers ask for fewer blocks.  With one they cannot. */
    if (err == TD_E_IO && from == to && l1_rpc_cause(r) == L1_CAUSE_OTHER) {
        l1_rpc_wake(r);
        err = l1_rpc_ask(r, &question, &answer);
    }
    if (err == TD_E_IO && may_be_too_large(l1_rpc_cause(r)))
        err = TD_E_LIMIT;
    if (err == TD_OK) {
        *out = (struct l1_logs){.bytes = answer.ptr, .len = answer.len};
        if (in_order(out, contract, from, to))
            return TD_OK;
        l1_rpc_fail(r, L1_CAUSE_OTHER, "eth_getLogs: events of something else, or out of order");
        err = TD_E_IO;
    }
    free(answer.ptr);
    *out = (struct l1_logs){.bytes = NULL};
    return err;
}

enum td_error l1_rpc_logs(struct l1_rpc *r, const struct td_addr *contract, uint64_t from,
                          uint64_t to, struct l1_logs *out)
{
    return ask_logs(r, contract, from, to, "", out);
}

enum td_error l1_rpc_logs_of(struct l1_rpc *r, const struct td_addr *contract, uint64_t from,
                             uint64_t to, const struct l1_log_filter *filter, struct l1_logs *out)
{
    char text[FILTER_BYTES] = "", topic[TD_HASH_TEXT_BYTES];
    size_t len = 0;
    TD_ASSERT(filter->event_count <= L1_FILTER_EVENTS);
    for (uint32_t i = 0; i < filter->event_count; i++) {
        td_hash_print(topic, &filter->events[i]);
        len += (size_t)snprintf(text + len, sizeof text - len, "%s\"%s\"",
                                i == 0 ? ",\"topics\":[[" : ",", topic);
    }
    td_hash_print(topic, &filter->first_argument);
    if (len > 0 && td_hash_is_zero(&filter->first_argument))
        snprintf(text + len, sizeof text - len, "]]");
    else if (len > 0)
        snprintf(text + len, sizeof text - len, "],\"%s\"]", topic);
    return ask_logs(r, contract, from, to, text, out);
}

enum td_error l1_rpc_logs_numbered(struct l1_rpc *r, const struct td_addr *contract, uint64_t block,
                                   const struct td_hash *event, uint64_t first, uint32_t count,
                                   struct l1_logs *out)
{
    char filter[FILTER_BYTES], topic[TD_HASH_TEXT_BYTES];
    td_hash_print(topic, event);
    size_t len = (size_t)snprintf(filter, sizeof filter, ",\"topics\":[\"%s\",[", topic);
    TD_ASSERT(count > 0 && count <= L1_NUMBERED_LOGS);
    for (uint32_t i = 0; i < count; i++)
        len += (size_t)snprintf(filter + len, sizeof filter - len, "\"0x%064" PRIx64 "\"%s",
                                first + i, i + 1u < count ? "," : "]]");
    return ask_logs(r, contract, block, block, filter, out);
}

const l1_reader l1_readers[L1_READERS] = {[L1_READ_NUMBER] = read_number,
                                          [L1_READ_HEAD] = read_head,
                                          [L1_READ_WEI] = read_wei,
                                          [L1_READ_PRICES] = read_prices,
                                          [L1_READ_CALL] = read_call,
                                          [L1_READ_SENT] = l1_read_sent,
                                          [L1_READ_RECEIPT] = read_receipt,
                                          [L1_READ_EVENTS] = read_events,
                                          [L1_READ_ESTIMATE] = l1_read_estimate};
