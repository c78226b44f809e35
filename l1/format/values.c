#include "l1/format/values.h"

#include <string.h>

#include "base/core/hex.h"

bool session_get_word(struct td_wei *out, const json_t *object, const char *name)
{
    const char *text = json_string_value(name != NULL ? json_object_get(object, name) : object);
    return text != NULL && td_quantity_parse(out, text, strlen(text)) == TD_OK;
}

bool session_get_number(uint64_t *out, const json_t *object, const char *name)
{
    struct td_wei word;
    const bool good = session_get_word(&word, object, name) && td_wei_is_u64(&word);
    *out = good ? word.limb[0] : 0;
    return good;
}

bool session_get_bytes(void *out, size_t cap, size_t *len, const json_t *value)
{
    const char *text = json_string_value(value);
    return text != NULL &&
           td_hex_decode(out, cap, len, TD_HEX_PREFIXED, text, strlen(text)) == TD_OK;
}

bool session_get_fixed(void *out, size_t len, const json_t *value)
{
    size_t got;
    return session_get_bytes(out, len, &got, value) && got == len;
}

bool session_is(const json_t *object, const char *name, const char *text)
{
    const char *value = json_string_value(json_object_get(object, name));
    return value != NULL && strcmp(value, text) == 0;
}

const char *session_ether_print(char out[NODE_AMOUNT_TEXT_BYTES], const struct td_wei *amount)
{
    node_amount_print(out, amount);
    return out;
}

void session_put_text(json_t *object, const char *name, const char *text)
{
    (void)json_object_set_new(object, name, json_string(text));
}

void session_put_number(json_t *object, const char *name, uint64_t v)
{
    (void)json_object_set_new(object, name, json_integer((json_int_t)v));
}

void session_put_address(json_t *object, const char *name, const struct td_addr *v)
{
    char text[TD_ADDR_TEXT_BYTES];
    td_addr_print(text, v);
    session_put_text(object, name, text);
}

void session_put_hash(json_t *object, const char *name, const struct td_hash *v)
{
    char text[TD_HASH_TEXT_BYTES];
    td_hash_print(text, v);
    session_put_text(object, name, text);
}

void session_put_amount(json_t *object, const char *name, const struct td_wei *v)
{
    char text[TD_WEI_TEXT_BYTES];
    td_wei_print(text, v);
    session_put_text(object, name, text);
}
