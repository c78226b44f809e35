#include "base/host/escape.h"

#include <stdbool.h>
#include <stdio.h>

size_t td_utf8_length(struct td_bytes text)
{
    const uint8_t *s = text.ptr;
    if (text.len == 0 || (s[0] >= 0x80 && s[0] < 0xc2) || s[0] > 0xf4)
        return 0;
    size_t len = s[0] < 0x80 ? 1u : s[0] < 0xe0 ? 2u : s[0] < 0xf0 ? 3u : 4u;
    if (len > text.len)
        return 0;
    for (size_t i = 1; i < len; i++)
        if ((s[i] & 0xc0u) != 0x80u)
            return 0;
    bool overlong = (s[0] == 0xe0 && s[1] < 0xa0) || (s[0] == 0xf0 && s[1] < 0x90);
    bool no_scalar = (s[0] == 0xed && s[1] > 0x9f) || (s[0] == 0xf4 && s[1] > 0x8f);
    return overlong || no_scalar ? 0 : len;
}

void td_json_escape(td_text_sink sink, void *ctx, struct td_bytes text, enum td_escape form)
{
    size_t from = 0;
    for (size_t i = 0; i < text.len;) {
        const uint8_t *s = text.ptr + i;
        size_t len = td_utf8_length(td_bytes_of(s, text.len - i));
        bool quote = s[0] == '"' || s[0] == '\\';
        bool c1 = len == 2 && s[0] == 0xc2 && s[1] < 0xa0;
        if (len > 0 && !quote && !c1 && s[0] >= 0x20 && s[0] != 0x7f) {
            i += len;
            continue;
        }
        char escape[8] = {'\\', (char)s[0]};
        bool brief = quote && form == TD_ESCAPE_SHORT;
        if (!brief)
            snprintf(escape, sizeof escape, "\\u%04x", len == 0 ? 0xfffdu : s[len - 1u]);
        if (i > from)
            sink(ctx, (const char *)text.ptr + from, i - from);
        sink(ctx, escape, brief ? 2u : 6u);
        i += len > 0 ? len : 1u;
        from = i;
    }
    if (text.len > from)
        sink(ctx, (const char *)text.ptr + from, text.len - from);
}
