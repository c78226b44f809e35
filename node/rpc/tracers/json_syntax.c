#include "node/rpc/tracers/json_syntax.h"

#include <string.h>

/* Each take function removes what it matches from the start of *in. */

static bool take(struct td_bytes *in, const char *word)
{
    const size_t len = strlen(word);
    if (in->len < len || memcmp(in->ptr, word, len) != 0)
        return false;
    *in = td_bytes_of(in->ptr + len, in->len - len);
    return true;
}

/* Up to `most` bytes of the set; returns their number. */
static size_t take_any(struct td_bytes *in, const char *set, size_t most)
{
    size_t n = 0;
    for (; n < most && in->len > 0 && in->ptr[0] != 0 && strchr(set, in->ptr[0]) != NULL; n++)
        *in = td_bytes_of(in->ptr + 1, in->len - 1u);
    return n;
}

static bool take_digits(struct td_bytes *in)
{
    return take_any(in, "0123456789", SIZE_MAX) > 0;
}

static bool take_number(struct td_bytes *in)
{
    (void)take(in, "-");
    if (!(take(in, "0") || take_digits(in)) || (take(in, ".") && !take_digits(in)))
        return false;
    if (take_any(in, "eE", 1) == 0)
        return true;
    (void)take_any(in, "+-", 1);
    return take_digits(in);
}

static bool take_escape(struct td_bytes *in)
{
    return take(in, "u") ? take_any(in, "0123456789abcdefABCDEF", 4) == 4
                         : take_any(in, "\"\\/bfnrt", 1) == 1;
}

/* After the opening quote. */
static bool take_string(struct td_bytes *in)
{
    while (in->len > 0) {
        const uint8_t c = in->ptr[0];
        *in = td_bytes_of(in->ptr + 1, in->len - 1u);
        if (c == '"')
            return true;
        if (c < ' ' || c > '~' || (c == '\\' && !take_escape(in)))
            break;
    }
    return false;
}

static bool take_scalar(struct td_bytes *in)
{
    if (take(in, "\""))
        return take_string(in);
    return take(in, "true") || take(in, "false") || take(in, "null") || take_number(in);
}

static bool take_key(struct td_bytes *in)
{
    return take(in, "\"") && take_string(in) && take(in, ":");
}

bool node_json_syntax_is_value(struct td_bytes text)
{
    bool in_object[NODE_JSON_SYNTAX_DEPTH + 1u] = {false};
    size_t depth = 0;
    while (depth < NODE_JSON_SYNTAX_DEPTH && (!in_object[depth] || take_key(&text))) {
        if (!take(&text, "{}") && !take(&text, "[]")) {
            const bool object = take(&text, "{");
            if (object || take(&text, "[")) {
                in_object[++depth] = object;
                continue;
            }
            if (!take_scalar(&text))
                return false;
        }
        while (depth > 0 && take(&text, in_object[depth] ? "}" : "]"))
            depth--;
        if (depth == 0 || !take(&text, ","))
            break;
    }
    return depth == 0 && text.len == 0;
}
