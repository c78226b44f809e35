#include "node/rpc/dispatch/params.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/core/hex.h"

bool node_rpc_params(struct node_rpc_call *c, size_t min, size_t max)
{
    size_t count = json_array_size(c->params);
    if (count < min)
        node_rpc_fail(c, NODE_RPC_PARAMS, "missing value for required argument %zu", count);
    else if (count > max)
        node_rpc_fail(c, NODE_RPC_PARAMS, "too many arguments, want at most %zu", max);
    return !c->done;
}

const json_t *node_rpc_param(const struct node_rpc_call *c, size_t i)
{
    const json_t *v = json_array_get(c->params, i);
    return json_is_null(v) ? NULL : v;
}

void node_rpc_bad(struct node_rpc_call *c, struct node_rpc_place at, const char *want)
{
    node_rpc_fail(c, NODE_RPC_PARAMS, "invalid argument %zu: %s%s%s", at.argument,
                  at.member == NULL ? "" : at.member, at.member == NULL ? "" : ": ", want);
}

/* ---- objects.  jansson's iteration wants a mutable one and changes nothing. */

const json_t *node_rpc_member(const json_t *object, const char *name)
{
    const json_t *exact = json_object_get(object, name);
    const char *key;
    json_t *value;
    if (exact != NULL && !json_is_null(exact))
        return exact;
    json_object_foreach((json_t *)(uintptr_t)object, key, value)
    {
        if (!json_is_null(value) && strcasecmp(key, name) == 0)
            return value;
    }
    return NULL;
}

bool node_rpc_flag(struct node_rpc_call *c, size_t argument, const json_t *object, const char *name)
{
    const json_t *v = node_rpc_member(object, name);
    bool on = false;
    return v != NULL && node_rpc_read_bool(c, (struct node_rpc_place){argument, name}, v, &on) &&
           on;
}

bool node_rpc_is_blank(const json_t *v)
{
    return v == NULL || json_is_null(v) || json_is_false(v) ||
           (json_is_array(v) && json_array_size(v) == 0) ||
           (json_is_object(v) && json_object_size(v) == 0);
}

static bool is_among(const char *names, const char *key)
{
    while (*names != '\0') {
        const size_t len = strcspn(names, " ");
        if (strncasecmp(names, key, len) == 0 && key[len] == '\0')
            return true;
        names += len + (names[len] == ' ');
    }
    return false;
}

bool node_rpc_object(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v)
{
    if (v != NULL && !json_is_object(v))
        node_rpc_bad(c, at, "want an object");
    return !c->done;
}

bool node_rpc_known(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v,
                    const char *names)
{
    const char *key;
    json_t *value;
    (void)node_rpc_object(c, at, v);
    json_object_foreach((json_t *)(uintptr_t)v, key, value)
    {
        char text[384];
        if (node_rpc_is_blank(value) || is_among(names, key))
            continue;
        snprintf(text, sizeof text, "unknown member %.64s (known: %s)", key,
                 names[0] == '\0' ? "none" : names);
        node_rpc_bad(c, at, text);
        break;
    }
    return !c->done;
}

/* ---- values */

/* The text of a string; NULL: answered. */
static const char *text_of(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v,
                           const char *want, size_t *len)
{
    if (!c->done && json_is_string(v)) {
        *len = json_string_length(v);
        return json_string_value(v);
    }
    *len = 0;
    if (v == NULL)
        node_rpc_fail(c, NODE_RPC_PARAMS, "missing value for required argument %zu%s%s",
                      at.argument, at.member == NULL ? "" : ": ",
                      at.member == NULL ? "" : at.member);
    else
        node_rpc_bad(c, at, want);
    return NULL;
}

static bool has_prefix(const char *text)
{
    return strncasecmp(text, "0x", 2) == 0;
}

static bool read_fixed(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v,
                       const char *want, void *out, size_t bytes)
{
    size_t len;
    const char *text = text_of(c, at, v, want, &len);
    memset(out, 0, bytes);
    if (text == NULL)
        return false;
    if (!has_prefix(text) ||
        td_hex_decode_fixed(out, bytes, TD_HEX_BARE, text + 2, len - 2u) != TD_OK)
        node_rpc_bad(c, at, want);
    return !c->done;
}

bool node_rpc_read_addr(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v,
                        struct td_addr *out)
{
    return read_fixed(c, at, v, "want an address, 0x and 40 hex digits", out->b, TD_ADDR_BYTES);
}

bool node_rpc_read_hash(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v,
                        struct td_hash *out)
{
    return read_fixed(c, at, v, "want a hash, 0x and 64 hex digits", out->b, TD_HASH_BYTES);
}

bool node_rpc_read_u256(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v,
                        struct exec_u256 *out)
{
    static const char WANT[] = "want a quantity, 0x and hex digits without leading zeros";
    size_t len;
    struct td_wei wei;
    const char *text = text_of(c, at, v, WANT, &len);
    *out = exec_u256_of(0);
    if (len == 0)
        return text != NULL;
    char lower[TD_QUANTITY_TEXT_BYTES];
    if (len < sizeof lower && strncmp(text, "0X", 2) == 0) {
        snprintf(lower, sizeof lower, "0x%s", text + 2);
        text = lower;
    }
    enum td_error err = td_quantity_parse(&wei, text, len);
    if (err == TD_E_RANGE)
        node_rpc_bad(c, at, "more than 256 bits");
    else if (err != TD_OK)
        node_rpc_bad(c, at, WANT);
    else
        memcpy(out->w, wei.limb, sizeof out->w);
    return !c->done;
}

bool node_rpc_read_u64(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v,
                       uint64_t *out)
{
    struct exec_u256 wide;
    *out = 0;
    if (!node_rpc_read_u256(c, at, v, &wide))
        return false;
    if (!exec_u256_is_u64(&wide)) {
        node_rpc_bad(c, at, "more than 64 bits");
        return false;
    }
    *out = wide.w[0];
    return true;
}

bool node_rpc_read_bool(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v,
                        bool *out)
{
    *out = json_is_true(v);
    if (!c->done && !json_is_boolean(v))
        node_rpc_bad(c, at, "want true or false, a json boolean");
    return !c->done;
}

bool node_rpc_read_bytes(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v,
                         struct td_bytes *out)
{
    static const char WANT[] = "want bytes, 0x and an even number of hex digits";
    size_t len, got = 0;
    const char *text = text_of(c, at, v, WANT, &len);
    *out = td_bytes_of(NULL, 0);
    if (len == 0)
        return text != NULL;
    size_t cap = len / 2u;
    uint8_t *bytes = td_arena_get(&c->worker->arena, cap + 1u, 1);
    if (bytes == NULL)
        node_rpc_fail_error(c, TD_E_NOSPACE, "arguments");
    else if (!has_prefix(text) ||
             td_hex_decode(bytes, cap, &got, TD_HEX_BARE, text + 2, len - 2u) != TD_OK)
        node_rpc_bad(c, at, WANT);
    else
        *out = td_bytes_of(bytes, got);
    return !c->done;
}

static const char WANT_SLOT[] = "want a slot, 0x and 1 to 64 hex digits";

size_t node_rpc_key_digits(const json_t *v)
{
    const size_t len = json_string_length(v);
    return len >= 2u && has_prefix(json_string_value(v)) ? len - 2u : len;
}

bool node_rpc_read_slot(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v,
                        struct exec_u256 *out)
{
    const size_t count = node_rpc_key_digits(v);
    if (json_is_string(v) && (count == 0 || count == json_string_length(v)))
        node_rpc_bad(c, at, WANT_SLOT);
    return node_rpc_read_key(c, at, v, out);
}

bool node_rpc_read_key(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v,
                       struct exec_u256 *out)
{
    char digits[64];
    uint8_t bytes[32];
    size_t len;
    const char *text = text_of(c, at, v, WANT_SLOT, &len);
    const size_t count = node_rpc_key_digits(v);
    *out = exec_u256_of(0);
    if (text == NULL || count > sizeof digits) {
        node_rpc_bad(c, at, WANT_SLOT);
        return false;
    }
    memset(digits, '0', sizeof digits);
    memcpy(digits + sizeof digits - count, text + len - count, count);
    if (td_hex_decode_fixed(bytes, 32, TD_HEX_BARE, digits, sizeof digits) != TD_OK)
        node_rpc_bad(c, at, WANT_SLOT);
    else
        exec_u256_from_be(out, bytes, 32);
    return !c->done;
}

/* ---- arguments of one value */

static struct node_rpc_place place_of(size_t i)
{
    return (struct node_rpc_place){.argument = i};
}

bool node_rpc_param_addr(struct node_rpc_call *c, size_t i, struct td_addr *out)
{
    return node_rpc_read_addr(c, place_of(i), node_rpc_param(c, i), out);
}

bool node_rpc_param_hash(struct node_rpc_call *c, size_t i, struct td_hash *out)
{
    return node_rpc_read_hash(c, place_of(i), node_rpc_param(c, i), out);
}

bool node_rpc_param_u64(struct node_rpc_call *c, size_t i, uint64_t *out)
{
    return node_rpc_read_u64(c, place_of(i), node_rpc_param(c, i), out);
}

bool node_rpc_param_bool(struct node_rpc_call *c, size_t i)
{
    bool v = false;
    const json_t *value = node_rpc_param(c, i);
    if (value != NULL)
        (void)node_rpc_read_bool(c, place_of(i), value, &v);
    return v;
}

/* ---- blocks by name */

bool node_rpc_read_block(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v,
                         struct node_rpc_block_ref *out)
{
    struct node_rpc_heads heads = c->rpc->backend.heads(c->rpc->backend.self);
    const char *text = v == NULL ? "latest" : json_string_value(v);
    *out = (struct node_rpc_block_ref){.number = heads.latest};
    if (c->done)
        return false;
    if (text == NULL) {
        node_rpc_bad(c, at, "want a block's number or tag");
        return false;
    }
    if (strcmp(text, "latest") == 0)
        out->latest = true;
    else if (strcmp(text, "pending") == 0)
        out->pending = true;
    else if (strcmp(text, "safe") == 0)
        *out = (struct node_rpc_block_ref){.safe = true, .number = heads.safe};
    else if (strcmp(text, "finalized") == 0)
        *out = (struct node_rpc_block_ref){.finalized = true, .number = heads.finalized};
    else if (strcmp(text, "earliest") == 0)
        *out = (struct node_rpc_block_ref){.earliest = true,
                                           .number = heads.earliest < heads.latest ? heads.earliest
                                                                                   : heads.latest};
    else if (text[0] == '0')
        (void)node_rpc_read_u64(c, at, v, &out->number);
    else
        node_rpc_bad(c, at,
                     "want a block's number, or latest, pending, safe, finalized or earliest");
    return !c->done;
}

void node_rpc_fail_no_block(struct node_rpc_call *c, const struct node_rpc_block_ref *ref)
{
    char hash[TD_HASH_TEXT_BYTES];
    td_hash_print(hash, &ref->hash);
    if (ref->by_hash)
        node_rpc_fail(c, NODE_RPC_SERVER, "block %s not found", hash);
    else if (ref->number > INT64_MAX)
        node_rpc_fail(c, NODE_RPC_PARAMS, "block number larger than int64");
    else
        node_rpc_fail(c, NODE_RPC_SERVER, "block #%" PRIu64 " not found", ref->number);
}

uint64_t node_rpc_block_now(const struct node_rpc_block_ref *ref,
                            const struct node_rpc_heads *heads)
{
    if (node_rpc_block_is_fixed(ref) && !ref->earliest) /* which pruning moves */
        return ref->number;
    const uint64_t number = ref->safe        ? heads->safe
                            : ref->finalized ? heads->finalized
                            : ref->earliest  ? heads->earliest
                                             : heads->latest;
    return number < heads->latest ? number : heads->latest;
}

bool node_rpc_param_block(struct node_rpc_call *c, size_t i, struct node_rpc_block_ref *out)
{
    return node_rpc_read_block(c, place_of(i), node_rpc_param(c, i), out);
}

static bool read_hash_ref(struct node_rpc_call *c, struct node_rpc_place at, const json_t *v,
                          struct node_rpc_block_ref *out)
{
    *out = (struct node_rpc_block_ref){.by_hash = true};
    return node_rpc_read_hash(c, at, v, &out->hash);
}

bool node_rpc_param_state_block(struct node_rpc_call *c, size_t i, struct node_rpc_block_ref *out)
{
    const json_t *v = node_rpc_param(c, i);
    if (json_is_string(v) && json_string_length(v) == 66u)
        return read_hash_ref(c, place_of(i), v, out);
    if (!json_is_object(v))
        return node_rpc_read_block(c, place_of(i), v, out);
    const json_t *hash = node_rpc_member(v, "blockHash"),
                 *number = node_rpc_member(v, "blockNumber");
    if ((hash == NULL) == (number == NULL))
        node_rpc_bad(c, place_of(i), "want one of blockHash and blockNumber");
    (void)node_rpc_flag(c, i, v, "requireCanonical"); /* final blocks all are */
    if (c->done)
        return false;
    if (hash != NULL)
        return read_hash_ref(c, (struct node_rpc_place){i, "blockHash"}, hash, out);
    return node_rpc_read_block(c, (struct node_rpc_place){i, "blockNumber"}, number, out);
}
