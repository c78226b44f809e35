#include "base/host/text.h"

#include <stdbool.h>
#include <string.h>

#include "base/host/escape.h"

#define SHOWN_BYTES 8u /* of one character: \uXXXX and a terminator */

static bool starts_with(struct td_bytes text, const char *prefix, size_t len)
{
    return text.len >= len && memcmp(text.ptr, prefix, len) == 0;
}

const char *td_text_begin(struct td_bytes *text)
{
    const uint8_t *s = text->ptr;
    if (starts_with(*text, "\xFF\xFE\0\0", 4) || starts_with(*text, "\0\0\xFE\xFF", 4))
        return "the file is UTF-32; save it as UTF-8";
    /* Without a mark, UTF-16 shows by the zero in every other byte of ASCII text. */
    bool alternates = text->len >= 4 && (s[0] == 0) == (s[2] == 0) && (s[1] == 0) == (s[3] == 0) &&
                      (s[0] == 0) != (s[1] == 0);
    if (alternates || starts_with(*text, "\xFF\xFE", 2) || starts_with(*text, "\xFE\xFF", 2))
        return "the file is UTF-16; save it as UTF-8 (iconv -f UTF-16 -t UTF-8)";
    if (starts_with(*text, "\x1F\x8B\x08", 3))
        return "the file is compressed with gzip; unpack it first";
    if (starts_with(*text, "PK\x03\x04", 4))
        return "the file is a ZIP archive or an office document; save it as plain UTF-8 text";
    while (starts_with(*text, "\xEF\xBB\xBF", 3))
        *text = td_bytes_of(text->ptr + 3, text->len - 3u);
    return NULL;
}

/* Bytes of the space at the start or end of `text`; 0 if there is none. */
static size_t space_at(struct td_bytes text, bool end)
{
    static const char *const spaces[] = {
        " ",        "\t",           "\r",           "\n",           "\f",          "\v",
        "\xC2\xA0", "\xE2\x80\x8B", "\xE2\x80\xAF", "\xE3\x80\x80", "\xEF\xBB\xBF"};
    for (size_t i = 0; i < sizeof spaces / sizeof spaces[0]; i++) {
        size_t len = strlen(spaces[i]);
        if (text.len >= len && memcmp(text.ptr + (end ? text.len - len : 0), spaces[i], len) == 0)
            return len;
    }
    return 0;
}

struct td_bytes td_text_trim(struct td_bytes text)
{
    for (size_t n = space_at(text, false); n > 0; n = space_at(text, false))
        text = td_bytes_of(text.ptr + n, text.len - n);
    for (size_t n = space_at(text, true); n > 0; n = space_at(text, true))
        text.len -= n;
    return text;
}

/* Writes how the first character of *text is shown, and moves past it. */
static void show_next(char out[SHOWN_BYTES], struct td_bytes *text)
{
    const uint8_t *s = text->ptr;
    size_t len = td_utf8_length(*text);
    unsigned code = len <= 1 ? s[0] : s[0] & (0x7Fu >> len);
    for (size_t i = 1; i < len; i++)
        code = code << 6 | (s[i] & 0x3Fu);
    bool control = code < 0x20 || (code >= 0x7F && code < 0xA0) ||
                   (code >= 0x2028 && code <= 0x202E) || (code >= 0x2066 && code <= 0x2069);
    if (len == 0)
        (void)snprintf(out, SHOWN_BYTES, "\\x%02x", s[0]);
    else if (code == '\n' || code == '\r' || code == '\t')
        (void)snprintf(out, SHOWN_BYTES, "\\%c", code == '\n' ? 'n' : code == '\r' ? 'r' : 't');
    else if (control)
        (void)snprintf(out, SHOWN_BYTES, "\\u%04x", code & 0xFFFFu);
    else
        (void)snprintf(out, SHOWN_BYTES, "%.*s", (int)len, (const char *)s);
    len = len == 0 ? 1u : len;
    *text = td_bytes_of(s + len, text->len - len);
}

const char *td_text_printable(char *out, size_t size, const char *text)
{
    char shown[SHOWN_BYTES];
    size_t used = 0;
    for (struct td_bytes rest = td_bytes_of_text(text); rest.len > 0;) {
        show_next(shown, &rest);
        size_t len = strlen(shown);
        if (used + len >= size)
            break;
        memcpy(out + used, shown, len);
        used += len;
    }
    out[used] = '\0';
    return out;
}

void td_text_print(FILE *out, struct td_bytes text)
{
    char shown[SHOWN_BYTES];
    while (text.len > 0) {
        show_next(shown, &text);
        (void)fputs(shown, out);
    }
}
