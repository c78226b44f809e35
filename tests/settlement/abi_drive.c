/* The codec, for test_bindings.py.  A line of input is "KIND:NAME 0xTOPICS 0xBYTES".  The answer is
 * the decoded values in hex, a list behind its count, and then their encoding, except an event's.
 */
#define _POSIX_C_SOURCE 200809L
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "settlement/bindings.h"

#define BYTES_MAX 32768u

static uint64_t value[BYTES_MAX / 8u], room[BYTES_MAX / 8u];

static void print_hex(const uint8_t *bytes, size_t len, bool reversed)
{
    printf(" 0x");
    for (size_t i = 0; i < len; i++)
        printf("%02x", bytes[reversed ? len - 1u - i : i]);
}

static void print(const struct l1_abi_type *t, const uint8_t *v)
{
    struct td_bytes span = td_bytes_of(v, t->count); /* a list has the same layout */
    if (t->kind == L1_ABI_BYTES || t->kind == L1_ABI_LIST)
        memcpy(&span, v, sizeof span);
    if (t->kind == L1_ABI_LIST)
        printf(" %zu", span.len);
    if (t->fields == NULL) /* numbers are little-endian */
        print_hex(span.ptr, span.len, t->kind == L1_ABI_UINT || t->kind == L1_ABI_WIDE);
    for (size_t i = 0; t->fields != NULL && i < span.len; i++)
        if (t->kind == L1_ABI_TUPLE)
            print(t->fields[i].type, v + t->fields[i].offset);
        else
            print(t->fields[0].type, span.ptr + i * t->fields[0].type->size);
}

/* From a copy of exactly this length, so that a sanitizer sees a read behind it. */
static bool decodes(const struct l1_abi_entry *e, struct l1_log log, size_t len)
{
    static uint8_t *copy;
    free(copy);
    TD_ASSERT((copy = malloc(len + (len == 0))) != NULL);
    log.data = td_bytes_of(memcpy(copy, log.data.ptr, len), len);
    if (log.topic_count > 0)
        return l1_abi_decode_event(e, value, &log, L1_ABI_ROOM(room));
    return e->signature != NULL
               ? l1_abi_decode_call(e, value, log.data, L1_ABI_ROOM(room))
               : l1_abi_decode(e->inputs, value, log.data, L1_ABI_ROOM(room)) == TD_OK;
}

static size_t unhex(void *out, size_t cap, const char *text)
{
    size_t len;
    TD_ASSERT(td_hex_decode(out, cap, &len, TD_HEX_PREFIXED, text, strlen(text)) == TD_OK);
    return len;
}

int main(void)
{
    static char name[100], topics[300], hex[2u * BYTES_MAX];
    static uint8_t bytes[BYTES_MAX];
    while (scanf("%99s %299s %65535s", name, topics, hex) == 3) {
        const struct l1_abi_binding *b = ABI_BINDINGS;
        struct l1_log log = {.data = td_bytes_of(bytes, unhex(bytes, sizeof bytes, hex))};
        struct td_writer w;
        log.topic_count = (uint32_t)(unhex(log.topics, sizeof log.topics, topics) / L1_ABI_WORD);
        name[strcspn(name, ":")] = ' ';
        while (b->name != NULL && strcmp(b->name, name) != 0)
            b++;
        TD_ASSERT(b->name != NULL);
        /* Only the padding of the last word may be missing. */
        for (size_t len = 0; b->entry->inputs != NULL && len + L1_ABI_WORD <= log.data.len; len++)
            TD_ASSERT(!decodes(b->entry, log, len));
        if (b->entry->inputs != NULL && decodes(b->entry, log, log.data.len))
            print(b->entry->inputs, (const uint8_t *)value);
        td_writer_init(&w, bytes, sizeof bytes);
        if (log.topic_count == 0)
            l1_abi_encode_call(&w, b->entry, value);
        else if (l1_abi_is_event(b->entry, &log))
            td_put_u8(&w, 1);
        print_hex(bytes, w.len, false);
        printf("\n");
    }
    return 0;
}
