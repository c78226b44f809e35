#include "base/host/json_cost.h"

/* Jansson 2.14 on glibc, 64 bits, with malloc's overhead and without the characters of strings. */
#define OBJECT_BYTES 224u /* with its first eight buckets */
#define ARRAY_BYTES 128u  /* with its first eight slots */
#define MEMBER_BYTES 56u  /* a pair and its bucket, less the string that its key is counted as */
#define STRING_BYTES 40u  /* on top of ELEMENT_BYTES */
#define ELEMENT_BYTES 40u /* a number, and its slot in an array */

bool td_json_affordable(struct td_bytes text)
{
    const uint64_t budget = TD_JSON_TREE_BASE_BYTES + (uint64_t)TD_JSON_TREE_RATIO * text.len;
    uint64_t cost = 0;
    bool in_string = false;
    for (size_t i = 0; i < text.len && cost <= budget; i++) {
        uint8_t c = text.ptr[i];
        if (in_string) {
            in_string = c != '"';
            i += c == '\\' ? 1u : 0u;
            continue;
        }
        in_string = c == '"';
        cost += c == '{'   ? OBJECT_BYTES
                : c == '[' ? ARRAY_BYTES
                : c == ':' ? MEMBER_BYTES
                : c == '"' ? STRING_BYTES
                : c == ',' ? ELEMENT_BYTES
                           : 0u;
    }
    return cost <= budget;
}
