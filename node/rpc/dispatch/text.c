#include "node/rpc/dispatch/text.h"

#include <stdlib.h>
#include <string.h>

#include "base/host/escape.h"

#define FIRST_BYTES 512u

void node_text_init(struct node_text *t, size_t max)
{
    *t = (struct node_text){.max = max};
}

void node_text_free(struct node_text *t)
{
    free(t->ptr);
    *t = (struct node_text){.failed = true};
}

/* Room for `len` more bytes, which the caller fills; NULL: failed. */
static char *room(struct node_text *t, size_t len)
{
    if (t->failed || len > t->max - t->len) {
        t->failed = true;
        return NULL;
    }
    if (len > t->cap - t->len) {
        size_t cap = t->cap == 0 ? FIRST_BYTES : t->cap;
        while (cap - t->len < len)
            cap *= 2;
        char *ptr = realloc(t->ptr, cap);
        if (ptr == NULL) {
            t->failed = true;
            return NULL;
        }
        t->ptr = ptr;
        t->cap = cap;
    }
    char *at = t->ptr + t->len;
    t->len += len;
    return at;
}

void node_text_put(struct node_text *t, const char *bytes, size_t len)
{
    char *at = room(t, len);
    if (at != NULL && len > 0)
        memcpy(at, bytes, len);
}

void node_text_raw(struct node_text *t, const char *literal)
{
    node_text_put(t, literal, strlen(literal));
}

void node_text_open(struct node_text *t, char bracket)
{
    node_text_put(t, &bracket, 1);
}

void node_text_close(struct node_text *t, char bracket)
{
    node_text_put(t, &bracket, 1);
}

void node_text_item(struct node_text *t)
{
    char last = t->len == 0 ? '[' : t->ptr[t->len - 1];
    if (last != '[' && last != '{')
        node_text_put(t, ",", 1);
}

void node_text_key(struct node_text *t, const char *name)
{
    node_text_item(t);
    node_text_put(t, "\"", 1);
    node_text_raw(t, name);
    node_text_put(t, "\":", 2);
}

/* ---- values */

static const char DIGITS[] = "0123456789abcdef";

static void put_piece(void *text, const char *bytes, size_t len)
{
    node_text_put(text, bytes, len);
}

void node_text_string(struct node_text *t, const char *bytes, size_t len)
{
    node_text_put(t, "\"", 1);
    td_json_escape(put_piece, t, td_bytes_of(bytes, len), TD_ESCAPE_NUMERIC);
    node_text_put(t, "\"", 1);
}

void node_text_cstring(struct node_text *t, const char *string)
{
    node_text_string(t, string, strlen(string));
}

void node_text_hex(struct node_text *t, const void *data, size_t len)
{
    const uint8_t *in = data;
    char *at = len > SIZE_MAX / 4u ? NULL : room(t, 2u * len + 4u);
    if (at == NULL) {
        t->failed = true;
        return;
    }
    *at++ = '"';
    *at++ = '0';
    *at++ = 'x';
    for (size_t i = 0; i < len; i++) {
        *at++ = DIGITS[in[i] >> 4];
        *at++ = DIGITS[in[i] & 15u];
    }
    *at = '"';
}

/* Traces have numbers by the million, for which snprintf is too slow. */
static inline void put_digits(struct node_text *t, uint64_t v, uint32_t base, size_t least)
{
    char digits[20];
    size_t len = 0;
    for (; v != 0 || len < least; v /= base)
        digits[sizeof digits - ++len] = DIGITS[v % base];
    node_text_put(t, digits + sizeof digits - len, len);
}

void node_text_quantity(struct node_text *t, uint64_t v)
{
    const struct exec_u256 wide = exec_u256_of(v);
    node_text_u256(t, &wide);
}

void node_text_u256(struct node_text *t, const struct exec_u256 *v)
{
    int top = 3;
    while (top > 0 && v->w[top] == 0)
        top--;
    node_text_put(t, "\"0x", 3);
    for (int i = top; i >= 0; i--)
        put_digits(t, v->w[i], 16, i == top ? 1 : 16);
    node_text_put(t, "\"", 1);
}

void node_text_word(struct node_text *t, const struct exec_u256 *v)
{
    uint8_t bytes[32];
    for (size_t i = 0; i < 32u; i++)
        bytes[31u - i] = (uint8_t)(v->w[i / 8u] >> (8u * (i % 8u)));
    node_text_hex(t, bytes, sizeof bytes);
}

void node_text_decimal(struct node_text *t, uint64_t v)
{
    put_digits(t, v, 10, 1);
}

void node_text_bool(struct node_text *t, bool v)
{
    node_text_raw(t, v ? "true" : "false");
}

void node_text_null(struct node_text *t)
{
    node_text_raw(t, "null");
}
