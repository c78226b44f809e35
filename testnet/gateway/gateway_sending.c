/* eth_sendRawTransaction, eth_estimateGas and eth_call of an endpoint: the fee cap, lost
 * transactions, the pool's errors in a real client's words, geth's base fee in calls, and
 * Glamsterdam's prices in front of an Osaka node. */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "base/core/rlp.h"
#include "executor/tx.h"
#include "testnet/gateway/gateway_endpoint.h"
#include "testnet/network/rpc.h"

#define BLOB_TX_TYPE 3u

/* ---- calls without fees */

static bool is_zero(const char *hex)
{
    return hex[strspn(hex, "0x")] == '\0';
}

/* geth runs a call that offers no fee at base fee 0, where anvil keeps the block's.  A new
 * reference to the block overrides for that; NULL where none are due. */
static json_t *overrides_for(const struct gateway_call *c, const json_t *call)
{
    return c->endpoint->takes_overrides && json_is_object(call) &&
                   is_zero(gateway_text(call, "gasPrice")) &&
                   is_zero(gateway_text(call, "maxFeePerGas")) &&
                   is_zero(gateway_text(call, "maxPriorityFeePerGas"))
               ? json_pack("{s:s}", "baseFeePerGas", "0x0")
               : NULL;
}

json_t *gateway_call_simulate(struct gateway_call *c)
{
    if (c->endpoint->rules.no_blobs &&
        json_object_get(json_array_get(c->params, 0), "blobVersionedHashes") != NULL)
        return gateway_call_refuse(c, GATEWAY_NO_BLOBS, (struct gateway_figures){0});
    json_t *overrides =
        json_array_size(c->params) < 4 ? overrides_for(c, json_array_get(c->params, 0)) : NULL;
    if (overrides != NULL) {
        if (json_array_size(c->params) == 1)
            json_array_append_new(c->params, json_string("latest"));
        if (json_array_size(c->params) == 2)
            json_array_append_new(c->params, json_null()); /* state overrides */
        json_array_append_new(c->params, overrides);
    }
    return gateway_call_forward(c);
}

/* ---- repricing */

static uint64_t hex_bytes(const char *text)
{
    return strlen(text) > 2 ? (strlen(text) - 2u) / 2u : 0;
}

static const char *data_of(const json_t *call)
{
    return gateway_text(call, json_object_get(call, "input") != NULL ? "input" : "data");
}

/* From prestateTracer's diff: `after` has what changed, `before` what was there. */
static void add_growth(struct gateway_growth *g, const json_t *before, json_t *after, bool called)
{
    const uint64_t code_bytes = hex_bytes(gateway_text(after, "code"));
    const char *slot;
    json_t *value;
    if (code_bytes > 0) {
        g->contracts++;
        g->code_bytes += code_bytes;
        g->code_words += (code_bytes + 31u) / 32u;
    } else if (called && is_zero(gateway_text(before, "balance")) &&
               json_integer_value(json_object_get(before, "nonce")) == 0 &&
               !is_zero(gateway_text(after, "balance"))) {
        g->accounts++;
    }
    json_object_foreach(json_object_get(after, "storage"), slot, value)
    {
        g->slots += json_is_string(value) && !is_zero(json_string_value(value)) &&
                    is_zero(gateway_text(json_object_get(before, "storage"), slot));
    }
}

/* `params`, which may be NULL, are those of its estimate.  False when the development node cannot
 * trace the call. */
static bool reprice(struct gateway_call *c, uint64_t *gas, json_t *call, const json_t *params)
{
    json_t *block = json_array_get(params, 1), *state = json_array_get(params, 2);
    struct gateway_growth growth = {0};
    const char *address, *to = gateway_text(call, "to");
    const char *data = data_of(call);
    json_t *account;
    json_t *diff =
        gateway_call_ask(c, "debug_traceCall",
                         json_pack("[O,o,{s:s,s:{s:b},s:O*,s:O*}]", call,
                                   block != NULL ? json_incref(block) : json_string("latest"),
                                   "tracer", "prestateTracer", "tracerConfig", "diffMode", true,
                                   "stateOverrides", json_is_object(state) ? state : NULL,
                                   "blockOverrides", json_array_get(params, 3)));
    if (diff == NULL)
        return false;
    json_object_foreach(json_object_get(diff, "post"), address, account)
    {
        add_growth(&growth, json_object_get(json_object_get(diff, "pre"), address), account,
                   strcasecmp(address, to) != 0);
    }
    json_decref(diff);
    if (to[0] == '\0' && growth.contracts == 0) /* a creation that leaves no code */
        growth.contracts = 1;
    *gas = gateway_repriced_gas(*gas, hex_bytes(data), &growth);
    return true;
}

/* The forwarder takes a selector and whole words, with the target's address behind them. */
static bool is_forwarded(const json_t *call)
{
    return hex_bytes(data_of(call)) % 32u == 4u + TD_ADDR_BYTES;
}

json_t *gateway_call_estimate(struct gateway_call *c)
{
    uint64_t gas;
    if (c->endpoint->rules.no_forwarder && is_forwarded(json_array_get(c->params, 0)))
        return gateway_call_refuse(c, GATEWAY_TIMEOUT, (struct gateway_figures){0});
    json_t *answer = gateway_call_simulate(c);
    if (!c->endpoint->rules.reprice || !testnet_quantity(&gas, json_object_get(answer, "result")))
        return answer;
    json_decref(answer);
    return reprice(c, &gas, json_array_get(c->params, 0), c->params)
               ? gateway_call_result(c, gateway_quantity(gas))
               : NULL;
}

/* The transaction as eth_estimateGas takes it; NULL when its signature is bad. */
static json_t *call_of(struct exec_tx *tx)
{
    char from[TD_ADDR_TEXT_BYTES], to[TD_ADDR_TEXT_BYTES], value[TD_QUANTITY_TEXT_BYTES];
    const size_t cap = 2u * tx->data.len + 3u;
    struct td_wei wei;
    char *data = malloc(cap);
    json_t *call = NULL;
    if (data != NULL && exec_tx_recover(tx) == EXEC_TX_OK &&
        td_hex_encode(data, cap, TD_HEX_PREFIXED, tx->data.ptr, tx->data.len) == TD_OK) {
        td_addr_print(from, &tx->sender);
        td_addr_print(to, &tx->to);
        memcpy(wei.limb, tx->value.w, sizeof wei.limb);
        td_quantity_print(value, &wei);
        call = json_pack("{s:s,s:s*,s:s,s:s}", "from", from, "to", tx->is_create ? NULL : to,
                         "value", value, "data", data);
    }
    free(data);
    return call;
}

/* What it would need in the next block; 0 when it would fail there whatever its limit. */
static uint64_t repriced_need(struct gateway_call *c, struct exec_tx *tx)
{
    uint64_t gas = 0;
    json_t *call = call_of(tx);
    json_t *estimate =
        call == NULL ? NULL : gateway_call_ask(c, "eth_estimateGas", json_pack("[O]", call));
    const bool known = testnet_quantity(&gas, estimate) && reprice(c, &gas, call, NULL);
    json_decref(estimate);
    json_decref(call);
    return known ? gas : 0;
}

/* ---- sending */

/* NULL: no rule is against it. */
static json_t *refuse_decoded(struct gateway_call *c, struct exec_tx *tx)
{
    const struct gateway_rules *rules = &c->endpoint->rules;
    struct gateway_figures figures = {.gas = tx->gas_limit};
    struct td_wei fee_cap;
    memcpy(fee_cap.limb, tx->fee_cap.w, sizeof fee_cap.limb);
    if (rules->fee_cap && gateway_fee_exceeds_cap(&figures.fee, tx->gas_limit, &fee_cap))
        return gateway_call_refuse(c, GATEWAY_FEE_CAP, figures);
    if (!rules->reprice)
        return NULL;
    figures.limit = gateway_floor_gas(tx->data.len);
    if (tx->gas_limit < figures.limit)
        return gateway_call_refuse(c, GATEWAY_FLOOR_GAS, figures);
    /* A node with the fork would let it run out of gas; one without it would let it succeed. */
    figures.limit = repriced_need(c, tx);
    return tx->gas_limit < figures.limit ? gateway_call_refuse(c, GATEWAY_INTRINSIC_GAS, figures)
                                         : NULL;
}

/* The sender's balance or nonce at the head. */
static bool ask_sender(struct gateway_call *c, struct td_wei *out, const char *method,
                       struct exec_tx *tx)
{
    char from[TD_ADDR_TEXT_BYTES];
    if (exec_tx_recover(tx) != EXEC_TX_OK)
        return false;
    td_addr_print(from, &tx->sender);
    json_t *result = gateway_call_ask(c, method, json_pack("[s,s]", from, "latest"));
    const bool known =
        json_is_string(result) &&
        td_quantity_parse(out, json_string_value(result), json_string_length(result)) == TD_OK;
    json_decref(result);
    return known;
}

/* Leaves `out` as it is where geth adds nothing, or the figures cannot be had. */
static void print_detail(struct gateway_call *c, char out[GATEWAY_DETAIL_BYTES],
                         enum gateway_refusal refusal, struct exec_tx *tx)
{
    char text[3][TD_WEI_TEXT_BYTES];
    struct td_wei has, cost, value, missing;
    if (refusal == GATEWAY_NONCE_TOO_LOW && ask_sender(c, &has, "eth_getTransactionCount", tx))
        snprintf(out, GATEWAY_DETAIL_BYTES, ": next nonce %" PRIu64 ", tx nonce %" PRIu64,
                 has.limb[0], tx->nonce);
    memcpy(cost.limb, tx->fee_cap.w, sizeof cost.limb);
    memcpy(value.limb, tx->value.w, sizeof value.limb);
    if (refusal != GATEWAY_NO_FUNDS || !ask_sender(c, &has, "eth_getBalance", tx) ||
        td_wei_mul_u64(&cost, &cost, tx->gas_limit, 0) != TD_OK ||
        td_wei_add(&cost, &cost, &value) != TD_OK || td_wei_sub(&missing, &cost, &has) != TD_OK)
        return;
    td_wei_print(text[0], &has);
    td_wei_print(text[1], &cost);
    td_wei_print(text[2], &missing);
    snprintf(out, GATEWAY_DETAIL_BYTES, ": balance %s, tx cost %s, overshot %s", text[0], text[1],
             text[2]);
}

/* The development node decides, in the client's words.  `tx` is NULL if it was not decoded. */
static json_t *offer(struct gateway_call *c, struct exec_tx *tx)
{
    enum gateway_refusal refusal;
    struct gateway_figures figures = {0};
    json_t *answer = gateway_call_forward(c);
    if (!gateway_pool_refusal(&refusal, gateway_text(json_object_get(answer, "error"), "message")))
        return answer;
    json_decref(answer);
    if (tx != NULL)
        print_detail(c, figures.detail, refusal, tx);
    return gateway_call_refuse(c, refusal, figures);
}

static json_t *lose(struct gateway_call *c, const struct td_hash *hash)
{
    char text[TD_HASH_TEXT_BYTES];
    td_hash_print(text, hash);
    return gateway_call_result(c, json_string(text));
}

static json_t *send_decoded(struct gateway_call *c, struct exec_tx *tx)
{
    json_t *refusal = refuse_decoded(c, tx);
    return refusal != NULL              ? refusal
           : c->endpoint->rules.drop_tx ? lose(c, &tx->hash)
                                        : offer(c, tx);
}

/* `fields` are a blob transaction's.  As in geth, the fee for blob gas does not count. */
static bool blobs_exceed_cap(struct td_wei *fee, struct td_bytes fields)
{
    struct td_rlp_reader r;
    struct td_wei fee_cap;
    td_rlp_reader_init(&r, fields);
    for (int i = 0; i < 3; i++) /* chain id, nonce and tip */
        (void)td_rlp_get_item(&r);
    td_rlp_get_wei(&r, &fee_cap);
    const uint64_t gas = td_rlp_get_u64(&r);
    return td_rlp_reader_more(&r) && gateway_fee_exceeds_cap(fee, gas, &fee_cap);
}

/* Bytes that the executor does not read: a blob transaction, which is not repriced, or none. */
static json_t *send_undecoded(struct gateway_call *c, struct td_bytes sent)
{
    struct gateway_figures figures = {0};
    struct td_rlp_item wrapper, body;
    struct td_keccak k;
    struct td_hash hash;
    if (sent.len == 0 || sent.ptr[0] != BLOB_TX_TYPE ||
        td_rlp_item_decode(&wrapper, td_bytes_of(sent.ptr + 1, sent.len - 1)) != TD_OK ||
        td_rlp_item_decode(&body, wrapper.payload) != TD_OK)
        return offer(c, NULL);
    if (c->endpoint->rules.fee_cap && blobs_exceed_cap(&figures.fee, body.payload))
        return gateway_call_refuse(c, GATEWAY_FEE_CAP, figures);
    if (!c->endpoint->rules.drop_tx)
        return offer(c, NULL);
    td_keccak_init(&k);
    td_keccak_update(&k, sent.ptr, 1);
    td_keccak_update(&k, body.whole.ptr, body.whole.len);
    td_keccak_final(&k, &hash);
    return lose(c, &hash);
}

json_t *gateway_call_send(struct gateway_call *c)
{
    const char *hex = json_string_value(json_array_get(c->params, 0));
    const size_t cap = hex == NULL ? 0 : strlen(hex) / 2u, list_bytes = EXEC_TX_ARENA_BYTES(cap);
    const struct gateway_rules *rules = &c->endpoint->rules;
    if (rules->pool_full || (rules->tx_bytes_max > 0 && cap > rules->tx_bytes_max + 1u)) /* 0x */
        return gateway_call_refuse(c, rules->pool_full ? GATEWAY_POOL_FULL : GATEWAY_OVERSIZED,
                                   (struct gateway_figures){0});
    uint8_t *memory = hex == NULL ? NULL : malloc(list_bytes + cap);
    struct td_arena arena;
    struct exec_tx tx;
    size_t len;
    if (memory == NULL)
        return offer(c, NULL);
    td_arena_init(&arena, memory, list_bytes);
    uint8_t *bytes = memory + list_bytes;
    if (td_hex_decode(bytes, cap, &len, TD_HEX_PREFIXED, hex, strlen(hex)) != TD_OK)
        len = 0;
    json_t *answer =
        len > 0 && exec_tx_decode(&tx, &arena, td_bytes_of(bytes, len), 0) == EXEC_TX_OK
            ? send_decoded(c, &tx)
            : send_undecoded(c, td_bytes_of(bytes, len));
    free(memory);
    return answer;
}
