#include "base/host/json_cost.h"

#include <string.h>

/* Jansson 2.14 on glibc, 64 bits, with malloc's overhead and without the characters of strings. */
#define OBJECT_BYTES 224u /* with its first eight buckets */
#define ARRAY_BYTES 128u  /* with its first eight slots */
#define MEMBER_BYTES 56u  /* a pair and its bucket, less the string that its key is counted as */
#define STRING_BYTES 40u  /* on top of ELEMENT_BYTES */
#define ELEMENT_BYTES 40u /* a number, and its slot in an array */

size_t td_json_string_end(struct td_bytes text, size_t at)
{
    const uint8_t *quote = text.ptr + at, *const end = text.ptr + text.len;
    while ((quote = memchr(quote + 1, '"', (size_t)(end - quote - 1))) != NULL) {
        const uint8_t *escapes = quote;
        while (escapes[-1] == '\\') /* stops at the quote before */
            escapes--;
        if ((quote - escapes) % 2 == 0)
            return (size_t)(quote - text.ptr);
    }
    return text.len;
}

bool td_json_affordable(struct td_bytes text)
{
    const uint64_t budget = TD_JSON_TREE_BASE_BYTES + (uint64_t)TD_JSON_TREE_RATIO * text.len;
    uint64_t cost = 0;
    for (size_t i = 0; i < text.len && cost <= budget; i++) {
        uint8_t c = text.ptr[i];
        if (c == '"')
            i = td_json_string_end(text, i);
        cost += c == '{'   ? OBJECT_BYTES
                : c == '[' ? ARRAY_BYTES
                : c == ':' ? MEMBER_BYTES
                : c == '"' ? STRING_BYTES
                : c == ',' ? ELEMENT_BYTES
                           : 0u;
    }
    return cost <= budget;
}
