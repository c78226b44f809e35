#include "settlement/client/inclusion.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/core/keccak.h"
#include "settlement/client/rpc_internal.h"

/* In the answer's list of hashes. */
enum { OWN, PARENT, TRANSACTIONS };

void l1_inclusions_put(struct l1_inclusions *in, const struct l1_head *before, uint64_t from,
                       const struct l1_head *after, uint64_t to)
{
    in->steps[in->next] = (struct l1_nonce_step){
        from, to, before->number, after->number, before->hash, after->hash, false};
    in->next = (in->next + 1u) % L1_SLOTS_MAX;
}

static bool put_hash(struct l1_buffer *out, const json_t *value)
{
    struct td_hash hash;
    const char *text = json_string_value(value);
    return text != NULL &&
           td_hex_decode_fixed(hash.b, sizeof hash.b, TD_HEX_PREFIXED, text, strlen(text)) ==
               TD_OK &&
           l1_buffer_put(out, hash.b, sizeof hash.b, L1_ANSWER_BYTES_MAX);
}

/* A sender and a nonce, in the size of a hash. */
static struct td_hash sender_key(const struct td_addr *account, uint64_t nonce)
{
    struct td_hash key = {{0}};
    memcpy(key.b, account->b, TD_ADDR_BYTES);
    memcpy(key.b + TD_ADDR_BYTES, &nonce, sizeof nonce);
    return key;
}

/* Of a full transaction; nothing for one of a type that lacks either. */
static bool put_sender_key(struct l1_buffer *out, const json_t *tx)
{
    const char *from = json_string_value(json_object_get(tx, "from"));
    const char *text = json_string_value(json_object_get(tx, "nonce"));
    struct td_addr account;
    struct td_wei nonce;
    if (from == NULL || td_addr_parse(&account, from, strlen(from)) != TD_OK || text == NULL ||
        td_quantity_parse(&nonce, text, strlen(text)) != TD_OK || !td_wei_is_u64(&nonce))
        return true;
    const struct td_hash key = sender_key(&account, nonce.limb[0]);
    return l1_buffer_put(out, key.b, sizeof key.b, L1_ANSWER_BYTES_MAX);
}

/* null: nothing is written. */
static bool read_hashes(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    const json_t *list = json_object_get(result, "transactions");
    if (error != NULL || json_is_null(result))
        return error == NULL && l1_buffer_put(out, NULL, 0, L1_ANSWER_BYTES_MAX);
    bool good = json_is_array(list) && put_hash(out, json_object_get(result, "hash")) &&
                put_hash(out, json_object_get(result, "parentHash"));
    for (size_t i = 0; good && i < json_array_size(list); i++) {
        const json_t *tx = json_array_get(list, i);
        good = json_is_object(tx) ? put_sender_key(out, tx) : put_hash(out, tx);
    }
    return good;
}

/* *which: the first of hashes[count] that the block has, or `count`.  `full`: they are sender keys.
 */
static enum td_error search_block(struct l1_rpc *rpc, uint64_t number, bool full,
                                  const struct td_hash *hashes, size_t count, size_t *which,
                                  struct td_hash link[TRANSACTIONS])
{
    char params[48];
    struct l1_buffer answer;
    (void)snprintf(params, sizeof params, "[\"0x%" PRIx64 "\",%s]", number,
                   full ? "true" : "false");
    enum td_error err = l1_rpc_ask(
        rpc, &(struct l1_question){"eth_getBlockByNumber", params, read_hashes}, &answer);
    if (err == TD_OK && answer.len == 0)
        err = TD_E_NOTFOUND;
    *which = count;
    if (err == TD_OK)
        memcpy(link, answer.ptr, TRANSACTIONS * sizeof link[0]);
    for (size_t at = TRANSACTIONS * sizeof link[0]; at < answer.len; at += sizeof link[0])
        for (size_t i = 0; i < *which; i++)
            if (memcmp(answer.ptr + at, hashes[i].b, sizeof hashes[i].b) == 0)
                *which = i;
    free(answer.ptr);
    return err;
}

enum td_error l1_rpc_block_has(struct l1_rpc *rpc, uint64_t number, const struct td_hash *tx,
                               bool *out)
{
    struct td_hash link[TRANSACTIONS];
    size_t which;
    const enum td_error err = search_block(rpc, number, false, tx, 1, &which, link);
    *out = which == 0;
    return err;
}

/* The digest of a call is that of its recipient, unless it creates, its value and its data. */
static void begin_digest(struct td_keccak *k, const struct td_addr *to, const struct td_wei *value)
{
    uint8_t bytes[1u + TD_ADDR_BYTES + TD_WEI_BYTES] = {to != NULL};
    if (to != NULL)
        memcpy(bytes + 1, to->b, TD_ADDR_BYTES);
    td_wei_encode(bytes + 1 + TD_ADDR_BYTES, value);
    td_keccak_init(k);
    td_keccak_update(k, bytes, sizeof bytes);
}

/* Of a full transaction; zero for a malformed one. */
static struct td_hash digest_of(const json_t *tx)
{
    const char *to = json_string_value(json_object_get(tx, "to"));
    const char *wei = json_string_value(json_object_get(tx, "value"));
    const char *input = json_string_value(json_object_get(tx, "input"));
    struct td_hash digest = {{0}};
    struct td_addr callee;
    struct td_wei value;
    struct td_keccak k;
    if ((to != NULL && td_addr_parse(&callee, to, strlen(to)) != TD_OK) || wei == NULL ||
        td_quantity_parse(&value, wei, strlen(wei)) != TD_OK || input == NULL ||
        strncmp(input, "0x", 2) != 0)
        return digest;
    begin_digest(&k, to != NULL ? &callee : NULL, &value);
    for (const char *digits = input + 2; *digits != '\0'; digits += 2) {
        uint8_t byte;
        if (td_hex_decode_fixed(&byte, 1, TD_HEX_BARE, digits, 2) != TD_OK)
            return digest;
        td_keccak_update(&k, &byte, 1);
    }
    td_keccak_final(&k, &digest);
    return digest;
}

/* A sender's key, the call's digest and the hash, of each transaction that has a key. */
static bool read_calls(struct l1_buffer *out, const json_t *result, const json_t *error)
{
    const json_t *list = json_object_get(result, "transactions");
    bool good =
        error == NULL && json_is_array(list) && l1_buffer_put(out, NULL, 0, L1_ANSWER_BYTES_MAX);
    for (size_t i = 0; good && i < json_array_size(list); i++) {
        const json_t *tx = json_array_get(list, i);
        const struct td_hash digest = digest_of(tx);
        const size_t before = out->len;
        good = put_sender_key(out, tx) &&
               (out->len == before ||
                (l1_buffer_put(out, digest.b, sizeof digest.b, L1_ANSWER_BYTES_MAX) &&
                 put_hash(out, json_object_get(tx, "hash"))));
    }
    return good;
}

enum td_error l1_rpc_block_call(struct l1_rpc *rpc, uint64_t number, const struct td_addr *account,
                                uint64_t nonce, const struct l1_call *call, struct td_hash *out)
{
    char params[48];
    struct td_hash wanted[2] = {sender_key(account, nonce)};
    struct td_keccak k;
    struct l1_buffer answer;
    begin_digest(&k, call->create ? NULL : &call->to, &call->value);
    td_keccak_update(&k, call->data.ptr, call->data.len);
    td_keccak_final(&k, &wanted[1]);
    (void)snprintf(params, sizeof params, "[\"0x%" PRIx64 "\",true]", number);
    const enum td_error err =
        l1_rpc_ask(rpc, &(struct l1_question){"eth_getBlockByNumber", params, read_calls}, &answer);
    size_t at = 0;
    while (at < answer.len && memcmp(answer.ptr + at, wanted, sizeof wanted) != 0)
        at += sizeof wanted + sizeof *out;
    if (at < answer.len)
        memcpy(out, answer.ptr + at + sizeof wanted, sizeof *out);
    free(answer.ptr);
    return err != TD_OK || at < answer.len ? err : TD_E_NOTFOUND;
}

static const struct l1_nonce_step *step_of(const struct l1_inclusions *in, uint64_t nonce)
{
    for (uint32_t age = 1; age <= L1_SLOTS_MAX; age++) {
        const struct l1_nonce_step *s = &in->steps[(in->next + L1_SLOTS_MAX - age) % L1_SLOTS_MAX];
        if (s->from <= nonce && nonce < s->to)
            return s;
    }
    return NULL;
}

bool l1_inclusions_recover(struct l1_inclusions *in, struct l1_rpc *rpc,
                           const struct td_addr *account, uint64_t nonce,
                           const struct l1_head *head)
{
    const struct l1_nonce_step *known = step_of(in, nonce);
    if (known != NULL && known->after_block - known->before_block <= L1_INCLUSION_BLOCKS_MAX)
        return known->recovered;
    /* Back in doubling strides until the nonce is unused, then by bisection. */
    struct l1_head before = {.number = 0}, after = *head, probe;
    struct td_wei balance;
    uint64_t next;
    bool bounded = false;
    if (l1_rpc_nonce(rpc, account, head, &next) != TD_OK || next <= nonce)
        return false;
    for (uint64_t stride = 1; !bounded || after.number - before.number > 1; stride *= 2) {
        const uint64_t back = bounded                 ? (after.number - before.number) / 2
                              : stride < after.number ? stride
                                                      : after.number;
        if (back == 0 || l1_rpc_block(rpc, after.number - back, &probe) != TD_OK ||
            probe.number != after.number - back ||
            l1_rpc_nonce(rpc, account, &probe, &next) != TD_OK)
            return false;
        *(next > nonce ? &after : &before) = probe;
        bounded = bounded || next <= nonce;
    }
    /* Some endpoints answer with an empty account where they have dropped the state. */
    if (l1_rpc_balance(rpc, account, &before, &balance) != TD_OK || td_wei_is_zero(&balance))
        return false;
    struct l1_nonce_step *step = &in->steps[in->next];
    l1_inclusions_put(in, &before, nonce, &after, nonce + 1u);
    return step->recovered = true;
}

/* The nonces that led to the step may be wrong: a backend may answer from another fork, from its
 * own head, or with an empty account.  So one of its blocks must show the transaction itself. */
static enum td_error confirm_absence(const struct l1_nonce_step *s, struct l1_rpc *rpc,
                                     const struct td_hash *key, enum l1_inclusion *out,
                                     uint64_t *found)
{
    struct td_hash link[TRANSACTIONS] = {[PARENT] = s->after};
    for (uint64_t block = s->after_block; block > s->before_block; block--) {
        const struct td_hash expected = link[PARENT];
        size_t which;
        enum td_error err = search_block(rpc, block, true, key, 1, &which, link);
        if (err == TD_E_LIMIT) /* too large to read in full: only its parent is learned */
            err = search_block(rpc, block, false, key, 1, &which, link);
        if (err != TD_OK || !td_hash_eq(&link[OWN], &expected))
            return l1_rpc_cause(rpc) == L1_CAUSE_PRUNED ? TD_OK : err;
        if (which == 0) {
            *out = L1_INCLUSION_ABSENT;
            *found = block;
            break;
        }
    }
    return TD_OK;
}

enum td_error l1_inclusions_find(const struct l1_inclusions *in, struct l1_rpc *rpc,
                                 const struct td_addr *account, uint64_t nonce,
                                 const struct td_hash *hashes, size_t count, enum l1_inclusion *out,
                                 size_t *which, uint64_t *block)
{
    const struct l1_nonce_step *s = step_of(in, nonce);
    *out = L1_INCLUSION_UNKNOWN;
    if (s == NULL || s->after_block - s->before_block > L1_INCLUSION_BLOCKS_MAX)
        return TD_OK;
    /* Absence counts only if these are still the blocks between the two heads. */
    struct td_hash expected = s->after;
    for (*block = s->after_block; *block > s->before_block; --*block) {
        struct td_hash link[TRANSACTIONS];
        const enum td_error err = search_block(rpc, *block, false, hashes, count, which, link);
        if (err != TD_OK)
            return l1_rpc_cause(rpc) == L1_CAUSE_PRUNED ? TD_OK : err;
        if (*which < count)
            *out = L1_INCLUSION_FOUND;
        if (*which < count || !td_hash_eq(&link[OWN], &expected))
            return TD_OK;
        expected = link[PARENT];
    }
    const struct td_hash key = sender_key(account, nonce);
    return td_hash_eq(&expected, &s->before) ? confirm_absence(s, rpc, &key, out, block) : TD_OK;
}
