#include "settlement/client/inspect.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "settlement/client/rpc_internal.h"

static bool read_slot(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    struct td_hash word;
    const char *text = json_string_value(result);
    return error == NULL && text != NULL &&
           td_hex_decode_fixed(word.b, sizeof word.b, TD_HEX_PREFIXED, text, strlen(text)) ==
               TD_OK &&
           l1_buffer_put(out, word.b, sizeof word.b, sizeof word.b);
}

enum td_error l1_rpc_storage(struct l1_rpc *r, const struct td_addr *contract,
                             const struct td_hash *slot, const struct l1_head *at,
                             struct td_hash *out)
{
    char address[TD_ADDR_TEXT_BYTES], key[TD_HASH_TEXT_BYTES];
    char params[sizeof address + sizeof key + 8u];
    struct l1_buffer answer;
    td_addr_print(address, contract);
    td_hash_print(key, slot);
    snprintf(params, sizeof params, "\"%s\",\"%s\"", address, key);
    const enum td_error err = l1_rpc_ask_at(r, "eth_getStorageAt", params, at, read_slot, &answer);
    if (err == TD_OK)
        memcpy(out->b, answer.ptr, sizeof out->b);
    free(answer.ptr);
    return err;
}

/* In an answer each is followed by its code.  Compared as bytes, so it is zeroed first. */
struct creation_head {
    uint64_t nonce, len;
    struct td_addr from;
};

static bool put_creation(struct l1_buffer *out, const json_t *tx)
{
    const char *from = json_string_value(json_object_get(tx, "from"));
    const char *nonce = json_string_value(json_object_get(tx, "nonce"));
    const char *input = json_string_value(json_object_get(tx, "input"));
    struct creation_head head;
    struct td_wei number;
    size_t len = 0;
    memset(&head, 0, sizeof head);
    if (from == NULL || nonce == NULL || input == NULL ||
        td_hex_decode_fixed(head.from.b, TD_ADDR_BYTES, TD_HEX_PREFIXED, from, strlen(from)) !=
            TD_OK ||
        td_quantity_parse(&number, nonce, strlen(nonce)) != TD_OK || !td_wei_is_u64(&number))
        return false;
    const size_t chars = strlen(input);
    uint8_t *code = malloc(chars / 2u + 1u);
    bool good = code != NULL &&
                td_hex_decode(code, chars / 2u + 1u, &len, TD_HEX_PREFIXED, input, chars) == TD_OK;
    head.nonce = number.limb[0];
    head.len = len;
    good = good && l1_buffer_put(out, &head, sizeof head, L1_WHOLE_BYTES_MAX) &&
           l1_buffer_put(out, code, len, L1_WHOLE_BYTES_MAX);
    free(code);
    return good;
}

/* A byte that says whether there is such a block, then its creations. */
static bool read_creations(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    const json_t *txs = json_object_get(result, "transactions");
    const uint8_t found = json_is_array(txs) ? 1 : 0;
    bool good = error == NULL && (found != 0 || json_is_null(result)) &&
                l1_buffer_put(out, &found, 1, L1_WHOLE_BYTES_MAX);
    for (size_t i = 0; good && i < json_array_size(txs); i++) {
        const json_t *tx = json_array_get(txs, i);
        good = json_is_string(json_object_get(tx, "to")) || put_creation(out, tx);
    }
    return good;
}

enum td_error l1_rpc_creations(struct l1_rpc *r, uint64_t block,
                               void (*see)(void *ctx, const struct l1_creation *c), void *ctx)
{
    char params[64];
    struct l1_buffer answer;
    snprintf(params, sizeof params, "[\"0x%" PRIx64 "\",true]", block);
    enum td_error err = l1_rpc_ask(
        r, &(struct l1_question){"eth_getBlockByNumber", params, read_creations}, &answer);
    if (err == TD_OK && answer.ptr[0] == 0) {
        l1_rpc_fail(r, L1_CAUSE_BEHIND, "the endpoints do not have block %" PRIu64, block);
        err = TD_E_NOTFOUND;
    }
    for (size_t at = 1; err == TD_OK && at < answer.len;) {
        struct creation_head head;
        memcpy(&head, answer.ptr + at, sizeof head);
        at += sizeof head;
        see(ctx,
            &(struct l1_creation){head.from, head.nonce, td_bytes_of(answer.ptr + at, head.len)});
        at += head.len;
    }
    free(answer.ptr);
    return err;
}
