#include "chain/genesis/scan.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "base/core/hex.h"
#include "base/host/text.h"

#define END (-1)
#define CUT_MARK 0x7f

static void stop(struct node_scan *s, enum td_error err, const char *what)
{
    if (s->err != TD_OK)
        return;
    s->err = err;
    s->at = s->end;
    if (err == TD_E_MALFORMED)
        snprintf(s->error, sizeof s->error, "%" PRIu64 ":%" PRIu64 ": %.190s", s->line, s->column,
                 what);
    else
        snprintf(s->error, sizeof s->error, "%s", what);
}

static void refill(struct node_scan *s)
{
    if (s->in == NULL || s->err != TD_OK)
        return;
    const size_t len = fread(s->buffer, 1, sizeof s->buffer, s->in);
    s->at = s->buffer;
    s->end = s->buffer + len;
    if (ferror(s->in))
        stop(s, TD_E_IO, strerror(errno));
    else if (len > s->bytes_left)
        stop(s, TD_E_LIMIT, "larger than a genesis file may be");
    else
        s->bytes_left -= len;
}

static int peek(struct node_scan *s)
{
    if (s->at == s->end)
        refill(s);
    return s->at == s->end ? END : *s->at;
}

static int take(struct node_scan *s)
{
    const int c = peek(s);
    if (c == END)
        return c;
    s->at++;
    s->line += c == '\n' ? 1u : 0u;
    s->column = c == '\n' ? 0 : s->column + 1u;
    return c;
}

static int peek_past_space(struct node_scan *s)
{
    int c = peek(s);
    for (; c == ' ' || c == '\n' || c == '\t' || c == '\r'; c = peek(s))
        take(s);
    return c;
}

static void expected(struct node_scan *s, const char *what)
{
    char text[120];
    const int c = take(s);
    snprintf(text, sizeof text, "expected %s%s", what,
             c == END               ? ", but the file ends"
             : c == '/' || c == '#' ? "; JSON has no comments"
                                    : "");
    stop(s, TD_E_MALFORMED, text);
}

void node_scan_init(struct node_scan *s, FILE *in, uint64_t bytes_max, struct td_bytes text)
{
    s->in = in;
    s->bytes_left = bytes_max;
    s->line = 1;
    s->column = 0;
    s->err = TD_OK;
    s->error[0] = s->key[0] = s->text[0] = '\0';
    s->at = text.len == 0 ? s->buffer : text.ptr;
    s->end = s->at + text.len;
    refill(s);
    struct td_bytes head = td_bytes_of(s->at, (size_t)(s->end - s->at));
    const char *why = td_text_begin(&head);
    s->at = s->end - head.len;
    if (why != NULL)
        stop(s, TD_E_MALFORMED, why);
}

/* ---- scalars */

/* The UTF-16 unit that follows a backslash; 0 when it is no escape. */
static int unescape(struct node_scan *s)
{
    static const char FROM[] = "\"\\/bfnrt", TO[] = "\"\\/\b\f\n\r\t";
    char digits[4];
    uint8_t code[2];
    const int c = take(s);
    const char *known = c > 0 ? strchr(FROM, c) : NULL;
    if (known != NULL)
        return TO[known - FROM];
    if (c != 'u')
        return 0;
    for (size_t i = 0; i < sizeof digits; i++)
        digits[i] = (char)take(s);
    if (td_hex_decode_fixed(code, sizeof code, TD_HEX_BARE, digits, sizeof digits) != TD_OK)
        return 0;
    return code[0] << 8 | code[1];
}

static void append(char *out, size_t cap, size_t *len, int c)
{
    if (*len + 1u < cap)
        out[(*len)++] = (char)c;
    else
        out[*len - 1u] = CUT_MARK;
}

/* As UTF-8.  Each half of a surrogate pair becomes U+FFFD: only names can hold one. */
static void append_unit(char *out, size_t cap, size_t *len, int unit)
{
    if (unit >= 0xd800 && unit <= 0xdfff)
        unit = 0xfffd;
    if (unit >= 0x800) {
        append(out, cap, len, 0xe0 | unit >> 12);
        append(out, cap, len, 0x80 | (unit >> 6 & 0x3f));
    } else if (unit >= 0x80) {
        append(out, cap, len, 0xc0 | unit >> 6);
    }
    append(out, cap, len, unit >= 0x80 ? 0x80 | (unit & 0x3f) : unit);
}

/* Copies the characters that stand for themselves, as far as the buffer and `room` go.  Nearly all
 * of a large file is such text. */
static size_t take_plain(struct node_scan *s, char *out, size_t room)
{
    const uint8_t *at = s->at, *end = (size_t)(s->end - at) < room ? s->end : at + room;
    while (at < end && *at >= 0x20 && *at != '"' && *at != '\\')
        at++;
    const size_t len = (size_t)(at - s->at);
    memcpy(out, s->at, len);
    s->at = at;
    s->column += len;
    return len;
}

static void string(struct node_scan *s, char *out, size_t cap)
{
    take(s);
    size_t len = take_plain(s, out, cap - 1u);
    for (int c = take(s); c != '"' && s->err == TD_OK; c = take(s)) {
        int unit;
        if (c < 0x20)
            stop(s, TD_E_MALFORMED, "a string is not closed, or has a control character");
        else if (c != '\\')
            append(out, cap, &len, c);
        else if ((unit = unescape(s)) != 0)
            append_unit(out, cap, &len, unit);
        else
            stop(s, TD_E_MALFORMED, "a string has an invalid escape");
    }
    out[len] = '\0';
}

static const char *past_digits(const char *at)
{
    const size_t count = at == NULL ? 0 : strspn(at, "0123456789");
    return count == 0 ? NULL : at + count;
}

static enum node_token classify_number(const char *text)
{
    const char *begin = text + (text[0] == '-' ? 1 : 0), *at = past_digits(begin);
    if (at == NULL || (begin[0] == '0' && at > begin + 1))
        return NODE_TOKEN_BROKEN;
    if (*at == '\0')
        return NODE_TOKEN_INTEGER;
    if (*at == '.')
        at = past_digits(at + 1);
    if (at != NULL && (*at == 'e' || *at == 'E'))
        at = past_digits(at + (at[1] == '+' || at[1] == '-' ? 2 : 1));
    return at != NULL && *at == '\0' ? NODE_TOKEN_REAL : NODE_TOKEN_BROKEN;
}

static bool is_word(int c)
{
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '-' ||
           c == '+' || c == '.';
}

static enum node_token word(struct node_scan *s)
{
    size_t len = 0;
    while (is_word(peek(s)))
        append(s->text, sizeof s->text, &len, take(s));
    s->text[len] = '\0';
    const enum node_token token = strcmp(s->text, "true") == 0    ? NODE_TOKEN_TRUE
                                  : strcmp(s->text, "false") == 0 ? NODE_TOKEN_FALSE
                                  : strcmp(s->text, "null") == 0  ? NODE_TOKEN_NULL
                                                                  : classify_number(s->text);
    if (len == 0)
        expected(s, "a value");
    else if (token == NODE_TOKEN_BROKEN)
        stop(s, TD_E_MALFORMED, "not a JSON value; hex and amounts with a unit go in quotes");
    return token;
}

/* ---- structure */

enum node_token node_scan_value(struct node_scan *s)
{
    enum node_token token = NODE_TOKEN_STRING;
    const int c = peek_past_space(s);
    s->text[0] = '\0';
    if (c == '{' || c == '[')
        token = take(s) == '{' ? NODE_TOKEN_OBJECT : NODE_TOKEN_ARRAY;
    else if (c == '"')
        string(s, s->text, sizeof s->text);
    else
        token = word(s);
    return s->err == TD_OK ? token : NODE_TOKEN_BROKEN;
}

static bool next(struct node_scan *s, bool *first, int close)
{
    const int c = peek_past_space(s);
    if (c == close) {
        take(s);
        return false;
    }
    if (!*first && c != ',')
        expected(s, close == '}' ? "',' or '}'" : "',' or ']'");
    else if (!*first)
        take(s);
    *first = false;
    return s->err == TD_OK;
}

bool node_scan_member(struct node_scan *s, bool *first)
{
    if (!next(s, first, '}'))
        return false;
    if (peek_past_space(s) == '"')
        string(s, s->key, sizeof s->key);
    else
        expected(s, "a key in double quotes");
    if (peek_past_space(s) == ':')
        take(s);
    else
        expected(s, "':'");
    return s->err == TD_OK;
}

bool node_scan_element(struct node_scan *s, bool *first)
{
    return next(s, first, ']');
}

void node_scan_skip(struct node_scan *s, enum node_token token)
{
    bool is_object[NODE_SCAN_DEPTH_MAX], first = false;
    uint32_t depth = 0;
    for (;;) {
        if (token == NODE_TOKEN_OBJECT || token == NODE_TOKEN_ARRAY) {
            if (depth == NODE_SCAN_DEPTH_MAX) {
                stop(s, TD_E_MALFORMED, "nested too deeply");
                return;
            }
            is_object[depth++] = token == NODE_TOKEN_OBJECT;
            first = true;
        }
        while (depth > 0 && !(is_object[depth - 1u] ? node_scan_member(s, &first)
                                                    : node_scan_element(s, &first))) {
            depth--;
            first = false;
        }
        if (depth == 0)
            return;
        token = node_scan_value(s);
    }
}

void node_scan_end(struct node_scan *s)
{
    if (peek_past_space(s) != END)
        expected(s, "the end of the file");
}
