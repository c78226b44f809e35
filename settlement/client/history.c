#include "settlement/client/history.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "settlement/client/rpc_internal.h"

/* Before a transaction's data, in a list. */
struct sent_head {
    uint64_t data_len;
    struct td_addr from, to;
    struct td_wei value;
};
_Static_assert(sizeof(struct sent_head) == 8 + 2 * 20 + 32, "compared as bytes: no padding");

static bool put_hex(struct l1_buffer *out, const json_t *hex)
{
    const size_t cap = json_string_length(hex) / 2 + 1;
    uint8_t *bytes = json_is_string(hex) ? malloc(cap) : NULL;
    size_t len = 0;
    const bool good = bytes != NULL &&
                      td_hex_decode(bytes, cap, &len, TD_HEX_PREFIXED, json_string_value(hex),
                                    json_string_length(hex)) == TD_OK &&
                      l1_buffer_put(out, bytes, len, L1_WHOLE_BYTES_MAX);
    free(bytes);
    return good;
}

static bool read_address(struct td_addr *out, const json_t *hex)
{
    return json_is_string(hex) &&
           td_hex_decode_fixed(out->b, sizeof out->b, TD_HEX_PREFIXED, json_string_value(hex),
                               json_string_length(hex)) == TD_OK;
}

static bool put_transaction(struct l1_buffer *out, const json_t *tx)
{
    const json_t *input = json_object_get(tx, "input"), *to = json_object_get(tx, "to");
    const char *value = json_string_value(json_object_get(tx, "value"));
    struct sent_head head = {.data_len = json_string_length(input) / 2 - 1};
    return read_address(&head.from, json_object_get(tx, "from")) &&
           (value == NULL || td_quantity_parse(&head.value, value, strlen(value)) == TD_OK) &&
           (!json_is_string(to) || read_address(&head.to, to)) &&
           l1_buffer_put(out, &head, sizeof head, L1_WHOLE_BYTES_MAX) && put_hex(out, input);
}

static bool read_transaction(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    return error == NULL && l1_buffer_put(out, NULL, 0, L1_WHOLE_BYTES_MAX) &&
           (json_is_null(result) || put_transaction(out, result));
}

static bool read_block(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    const json_t *list = json_object_get(result, "transactions");
    bool good = error == NULL && l1_buffer_put(out, NULL, 0, L1_WHOLE_BYTES_MAX);
    for (size_t i = 0; i < json_array_size(list) && good; i++)
        good = put_transaction(out, json_array_get(list, i));
    return good;
}

static bool read_bytes(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    return error == NULL && l1_buffer_put(out, NULL, 0, L1_WHOLE_BYTES_MAX) &&
           (json_is_null(result) || put_hex(out, result));
}

static bool read_first_blob(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    const json_t *list = json_object_get(result, "transactions"), *hash = NULL;
    for (size_t i = 0; i < json_array_size(list) && hash == NULL; i++)
        hash = json_array_get(json_object_get(json_array_get(list, i), "blobVersionedHashes"), 0);
    return read_bytes(out, hash != NULL ? hash : json_null(), error);
}

static bool read_beacon_root(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    const json_t *root = json_object_get(result, "parentBeaconBlockRoot");
    return read_bytes(out, root != NULL ? root : json_null(), error);
}

static bool read_slot(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    const json_t *member = json_object_get(result, "slotNumber");
    const char *text = json_string_value(member);
    struct td_wei slot;
    if (member == NULL || json_is_null(member))
        return read_bytes(out, json_null(), error);
    return text != NULL && td_quantity_parse(&slot, text, strlen(text)) == TD_OK &&
           td_wei_is_u64(&slot) &&
           l1_buffer_put(out, &slot.limb[0], sizeof(uint64_t), L1_WHOLE_BYTES_MAX);
}

bool l1_sent_next(struct l1_sent_list *list, struct l1_sent *out)
{
    struct sent_head head;
    if (list->len - list->at < sizeof head)
        return false;
    memcpy(&head, list->bytes + list->at, sizeof head);
    *out = (struct l1_sent){head.from, head.to, head.value,
                            td_bytes_of(list->bytes + list->at + sizeof head, head.data_len)};
    list->at += sizeof head + head.data_len;
    return true;
}

static enum td_error ask_list(struct l1_rpc *r, const struct l1_question *q,
                              struct l1_sent_list *out)
{
    struct l1_buffer answer;
    const enum td_error err = l1_rpc_ask(r, q, &answer);
    *out = (struct l1_sent_list){.bytes = answer.ptr, .len = err == TD_OK ? answer.len : 0};
    return err;
}

static enum td_error ask_by_hash(struct l1_rpc *r, const char *method, l1_reader read,
                                 const struct td_hash *hash, struct l1_sent_list *out)
{
    char params[TD_HASH_TEXT_BYTES + 8], text[TD_HASH_TEXT_BYTES];
    td_hash_print(text, hash);
    snprintf(params, sizeof params, "[\"%s\"]", text);
    return ask_list(r, &(struct l1_question){method, params, read}, out);
}

enum td_error l1_rpc_sent(struct l1_rpc *r, const struct td_hash *tx, struct l1_sent_list *out)
{
    return ask_by_hash(r, "eth_getTransactionByHash", read_transaction, tx, out);
}

static enum td_error ask_block(struct l1_rpc *r, uint64_t block, bool whole, l1_reader read,
                               struct l1_sent_list *out)
{
    char params[64];
    snprintf(params, sizeof params, "[\"0x%" PRIx64 "\",%s]", block, whole ? "true" : "false");
    return ask_list(r, &(struct l1_question){"eth_getBlockByNumber", params, read}, out);
}

enum td_error l1_rpc_sent_in_block(struct l1_rpc *r, uint64_t block, struct l1_sent_list *out)
{
    return ask_block(r, block, true, read_block, out);
}

/* Frees the answer, whose request ended with `err`. */
static enum td_error take_bytes(void *out, size_t len, struct l1_sent_list *answer,
                                enum td_error err)
{
    if (err == TD_OK && (len == 0 || answer->len != len))
        err = TD_E_NOTFOUND;
    if (err == TD_OK)
        memcpy(out, answer->bytes, len);
    free(answer->bytes);
    return err;
}

enum td_error l1_rpc_first_blob(struct l1_rpc *r, uint64_t block, struct td_hash *out)
{
    struct l1_sent_list answer;
    return take_bytes(out->b, sizeof out->b, &answer,
                      ask_block(r, block, true, read_first_blob, &answer));
}

enum td_error l1_rpc_slot(struct l1_rpc *r, uint64_t block, uint64_t *out)
{
    struct l1_sent_list answer;
    return take_bytes(out, sizeof *out, &answer, ask_block(r, block, false, read_slot, &answer));
}

enum td_error l1_rpc_beacon_root(struct l1_rpc *r, uint64_t block, struct td_hash *out)
{
    struct l1_sent_list answer;
    return take_bytes(out->b, sizeof out->b, &answer,
                      ask_block(r, block + 1u, false, read_beacon_root, &answer));
}

enum td_error l1_rpc_block_since(struct l1_rpc *r, uint64_t time_s, uint64_t end, uint64_t *out)
{
    for (*out = 0; *out < end;) {
        const uint64_t middle = *out + (end - *out) / 2u;
        struct l1_head block;
        const enum td_error err = l1_rpc_block(r, middle, &block);
        if (err != TD_OK && err != TD_E_NOTFOUND && l1_rpc_cause(r) != L1_CAUSE_PRUNED)
            return err;
        if (err == TD_OK && block.time >= time_s)
            end = middle;
        else
            *out = middle + 1u;
    }
    return TD_OK;
}

enum td_error l1_rpc_bytes_by_hash(struct l1_rpc *r, const char *method, const struct td_hash *hash,
                                   uint8_t *out, size_t len)
{
    struct l1_sent_list answer;
    return take_bytes(out, len, &answer, ask_by_hash(r, method, read_bytes, hash, &answer));
}
