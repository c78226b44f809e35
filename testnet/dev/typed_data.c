#include "testnet/dev/typed_data.h"

#include <stdlib.h>
#include <string.h>

#include "base/core/eip712.h"
#include "base/core/hex.h"
#include "testnet/dev/numbers.h"

#define TYPES_MAX 256u
#define DEPTH_MAX 64u /* of values */

/* An array repeats its items' type, whose text may be long. */
struct type_hashes {
    const json_t *members[TYPES_MAX]; /* NULL from the first unused one on */
    struct td_hash of[TYPES_MAX];
};

struct typed {
    const json_t *types;
    struct type_hashes *hashes;
    char *why;
};

/* A type's text, without a terminator. */
struct name {
    const char *ptr;
    size_t len;
};

static bool fail(const struct typed *t, const char *member, const char *what)
{
    snprintf(t->why, DEV_TYPED_WHY_BYTES, "%.64s: %s", member, what);
    return false;
}

static const char *text_of(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

static bool is(struct name n, const char *text)
{
    return n.len == strlen(text) && memcmp(n.ptr, text, n.len) == 0;
}

/* The members of a struct type, or NULL. */
static const json_t *members_of(const struct typed *t, struct name n)
{
    const json_t *members = json_object_getn(t->types, n.ptr, n.len);
    return json_is_array(members) ? members : NULL;
}

/* ---- encodeType */

static int by_name(const void *a, const void *b)
{
    const struct name *x = a, *y = b;
    const int order = memcmp(x->ptr, y->ptr, x->len < y->len ? x->len : y->len);
    return order != 0 ? order : (x->len > y->len) - (x->len < y->len);
}

static void absorb(struct td_keccak *k, const char *text)
{
    td_keccak_update(k, text, strlen(text));
}

static void hash_type(struct td_hash *out, const struct typed *t, struct name primary)
{
    struct name used[TYPES_MAX] = {primary};
    struct td_keccak k;
    size_t count = 1;
    for (size_t i = 0; i < count; i++) {
        const json_t *members = members_of(t, used[i]);
        for (size_t m = 0; m < json_array_size(members); m++) {
            const char *type = text_of(json_array_get(members, m), "type");
            const struct name base = {type, strcspn(type, "[")};
            size_t seen = 0;
            while (seen < count && by_name(&used[seen], &base) != 0)
                seen++;
            if (seen == count && members_of(t, base) != NULL)
                used[count++] = base;
        }
    }
    qsort(used + 1, count - 1u, sizeof used[0], by_name);
    td_keccak_init(&k);
    for (size_t i = 0; i < count; i++) {
        const json_t *members = members_of(t, used[i]);
        td_keccak_update(&k, used[i].ptr, used[i].len);
        absorb(&k, "(");
        for (size_t m = 0; m < json_array_size(members); m++) {
            absorb(&k, m > 0 ? "," : "");
            absorb(&k, text_of(json_array_get(members, m), "type"));
            absorb(&k, " ");
            absorb(&k, text_of(json_array_get(members, m), "name"));
        }
        absorb(&k, ")");
    }
    td_keccak_final(&k, out);
}

static const struct td_hash *type_hash(const struct typed *t, struct name type)
{
    const json_t *members = members_of(t, type);
    struct type_hashes *h = t->hashes;
    size_t i = 0;
    while (h->members[i] != NULL && h->members[i] != members)
        i++;
    if (h->members[i] == NULL)
        hash_type(&h->of[i], t, type);
    h->members[i] = members;
    return &h->of[i];
}

/* ---- encodeData: each value becomes one word */

/* The number in `n` behind `prefix`, of at most nine digits; 0 if `n` is not of that form. */
static size_t size_in(struct name n, const char *prefix)
{
    const size_t from = strlen(prefix);
    size_t size = 0;
    if (n.len <= from || n.len > from + 9u || memcmp(n.ptr, prefix, from) != 0)
        return 0;
    for (size_t i = from; i < n.len; i++) {
        if (n.ptr[i] < '0' || n.ptr[i] > '9')
            return 0;
        size = 10u * size + (size_t)(n.ptr[i] - '0');
    }
    return size;
}

static bool encode_integer(struct td_hash *out, const json_t *v, uint32_t bits, bool has_sign)
{
    const struct exec_u256 zero = exec_u256_of(0), one = exec_u256_of(1);
    struct exec_u256 number, size;
    bool negative = false;
    if (!dev_number(&number, has_sign ? &negative : NULL, v))
        return false;
    size = number;
    if (negative && !exec_u256_is_zero(&number)) { /* -2^(bits - 1) fits */
        (void)exec_u256_sub(&size, &number, &one);
        (void)exec_u256_sub(&number, &zero, &number);
    }
    exec_u256_to_be(out->b, &number);
    return 256u - exec_u256_leading_zeros(&size) + has_sign <= bits;
}

static bool encode_bytes(struct td_hash *out, const char *text, size_t text_len)
{
    uint8_t *bytes = malloc(text_len / 2u + 1u);
    size_t len;
    const bool good = bytes != NULL && td_hex_decode(bytes, text_len / 2u, &len, TD_HEX_PREFIXED,
                                                     text, text_len) == TD_OK;
    if (good)
        td_keccak256(out, bytes, len);
    free(bytes);
    return good;
}

static bool encode_atom(struct td_hash *out, const struct typed *t, struct name type,
                        const json_t *v, const char *member)
{
    const char *text = json_is_string(v) ? json_string_value(v) : "";
    const size_t len = json_string_length(v), bytes = size_in(type, "bytes");
    const size_t bits = size_in(type, "uint") + size_in(type, "int");
    bool good;
    *out = (struct td_hash){{0}};
    if (is(type, "string")) {
        td_keccak256(out, text, len);
        good = json_is_string(v);
    } else if (is(type, "bytes")) {
        good = encode_bytes(out, text, len);
    } else if (is(type, "bool")) {
        out->b[TD_HASH_BYTES - 1u] = json_is_true(v);
        good = json_is_boolean(v);
    } else if (is(type, "address")) {
        good = td_hex_decode_fixed(out->b + TD_HASH_BYTES - TD_ADDR_BYTES, TD_ADDR_BYTES,
                                   TD_HEX_PREFIXED, text, len) == TD_OK;
    } else if (bytes >= 1u && bytes <= TD_HASH_BYTES) {
        good = td_hex_decode_fixed(out->b, bytes, TD_HEX_PREFIXED, text, len) == TD_OK;
    } else if (bits >= 8u && bits <= 256u && bits % 8u == 0) {
        good = encode_integer(out, v, (uint32_t)bits, type.ptr[0] == 'i');
    } else {
        return fail(t, member, "its type is unknown");
    }
    return good || fail(t, member, "it is missing, or no value of its type");
}

/* NOLINTBEGIN(misc-no-recursion): DEPTH_MAX bounds it */

static bool encode(struct td_hash *out, const struct typed *t, struct name type, const json_t *v,
                   const char *member, uint32_t depth);

static bool encode_array(struct td_hash *out, const struct typed *t, struct name type,
                         const json_t *v, const char *member, uint32_t depth)
{
    struct name item = type;
    struct td_keccak k;
    while (item.len > 0 && item.ptr[item.len - 1u] != '[')
        item.len--;
    if (item.len == 0)
        return fail(t, member, "its type is unknown");
    const struct name length = {item.ptr + item.len, type.len - item.len - 1u};
    item.len--;
    if (!json_is_array(v) || (length.len > 0 && size_in(length, "") != json_array_size(v)))
        return fail(t, member, "want an array of its type's length");
    td_keccak_init(&k);
    for (size_t i = 0; i < json_array_size(v); i++) {
        if (!encode(out, t, item, json_array_get(v, i), member, depth + 1u))
            return false;
        td_keccak_update(&k, out->b, TD_HASH_BYTES);
    }
    td_keccak_final(&k, out);
    return true;
}

static bool encode(struct td_hash *out, const struct typed *t, struct name type, const json_t *v,
                   const char *member, uint32_t depth)
{
    const json_t *members = members_of(t, type);
    struct td_eip712_struct s;
    if (depth > DEPTH_MAX)
        return fail(t, member, "it is nested deeper than 64");
    if (type.len > 0 && type.ptr[type.len - 1u] == ']')
        return encode_array(out, t, type, v, member, depth);
    if (members == NULL)
        return encode_atom(out, t, type, v, member);
    if (!json_is_object(v))
        return fail(t, member, "want an object");
    td_eip712_struct_init(&s, type_hash(t, type));
    for (size_t m = 0; m < json_array_size(members); m++) {
        const char *name = text_of(json_array_get(members, m), "name");
        const char *of = text_of(json_array_get(members, m), "type");
        if (!encode(out, t, (struct name){of, strlen(of)}, json_object_get(v, name), name,
                    depth + 1u))
            return false;
        td_eip712_put_hash(&s, out);
    }
    td_eip712_struct_final(&s, out);
    return true;
}

/* NOLINTEND(misc-no-recursion) */

bool dev_typed_digest(struct td_hash *out, const json_t *data, char why[DEV_TYPED_WHY_BYTES])
{
    static const char DOMAIN_TYPE[] = "EIP712Domain";
    struct type_hashes hashes = {.members = {NULL}};
    const struct typed t = {json_object_get(data, "types"), &hashes, why};
    const struct name of_domain = {DOMAIN_TYPE, sizeof DOMAIN_TYPE - 1u};
    const char *text = text_of(data, "primaryType");
    const struct name primary = {text, strlen(text)};
    struct td_hash domain, message;
    struct td_keccak k;
    if (members_of(&t, of_domain) == NULL || members_of(&t, primary) == NULL ||
        json_object_size(t.types) > TYPES_MAX)
        return fail(&t, "types", "want at most 256, with EIP712Domain and the primaryType");
    if (!encode(&domain, &t, of_domain, json_object_get(data, "domain"), "domain", 0))
        return false;
    if (is(primary, DOMAIN_TYPE)) { /* wallets then sign the domain alone */
        td_keccak_init(&k);
        absorb(&k, "\x19\x01");
        td_keccak_update(&k, domain.b, TD_HASH_BYTES);
        td_keccak_final(&k, out);
        return true;
    }
    if (!encode(&message, &t, primary, json_object_get(data, "message"), "message", 0))
        return false;
    td_eip712_digest(out, &domain, &message);
    return true;
}
