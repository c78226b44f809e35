#include "common/config/toml.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/core/utf8.h"
#include "base/host/text.h"
#include "common/config/toml_number.h"

#define KEYS_MAX                                                                                   \
    (2u * NODE_TOML_ENTRIES_MAX + 64u) /* entries, tables, and a few implied tables                \
                                        */

/* How a key came to be, which decides whether a later line may add to it. */
enum key_kind {
    KEY_IMPLIED, /* the a of [a.b]; may still get a header of its own */
    KEY_HEADER,  /* [a] */
    KEY_ELEMENT, /* [[a]] */
    KEY_DOTTED,  /* the a of a.b = 1 */
    KEY_CLOSED,  /* a value or an inline table */
};

/* A node of the document's tree. */
struct key {
    const struct key *parent;
    const char *name;
    const struct node_toml_table *table; /* once it is listed as one */
    enum key_kind kind;
    uint32_t line;
};

struct parser {
    const uint8_t *at, *end;
    const uint8_t *line_start;
    uint32_t line;
    struct td_arena *arena;
    struct node_toml_error *error;
    enum td_error err;
    struct node_toml_table *tables;
    uint32_t table_count;
    struct node_toml_entry *entries;
    uint32_t entry_count;
    struct key *keys; /* [0] is the root */
    uint32_t key_count;
    struct key *section; /* of the last header */
};

const char *node_toml_type_text(enum node_toml_type type)
{
    static const char *const texts[] = {
        "a string",      "a whole number", "true or false", "a list", "a number that is not whole",
        "a date or time"};
    return texts[type];
}

/* ---- errors: the first one stays */

static uint32_t column_of(const struct parser *p, const uint8_t *at)
{
    return (uint32_t)(at - p->line_start) + 1u;
}

__attribute__((format(printf, 4, 5))) static bool fail(struct parser *p, enum td_error err,
                                                       const uint8_t *at, const char *format, ...)
{
    va_list args;
    if (p->err != TD_OK)
        return false;
    p->err = err;
    p->error->line = p->line;
    p->error->column = column_of(p, at);
    va_start(args, format);
    vsnprintf(p->error->text, sizeof p->error->text, format, args);
    va_end(args);
    return false;
}

static bool next_is(const struct parser *p, const char *text);

/* Characters that editors and web pages put in, and that look like the right ones or like none. */
static const char *stray_character(const struct parser *p)
{
    static const struct {
        const char *bytes, *text;
    } strays[] = {
        {"\xC2\xA0", "a no-break space (U+00A0); type an ordinary space"},
        {"\xE2\x80\x8B", "a zero-width space (U+200B); delete it"},
        {"\xEF\xBB\xBF", "a byte order mark inside the file; delete it"},
        {"\xE2\x80\x9C", "a typographic quote; type \""},
        {"\xE2\x80\x9E", "a typographic quote; type \""},
        {"\xE2\x80\x98", "a typographic quote; type '"},
        {";", "\";\" has no meaning in TOML; a comment starts with #"},
        {"//", "a comment starts with #, and a text is written in quotes"},
        {"\r\n", NULL},
        {"\r", "CR alone is not the end of the line in TOML; save the file with LF or CRLF"},
    };
    for (size_t i = 0; i < sizeof strays / sizeof strays[0]; i++)
        if (next_is(p, strays[i].bytes))
            return strays[i].text;
    return NULL;
}

static bool bad(struct parser *p, const char *text)
{
    text = stray_character(p) != NULL ? stray_character(p) : text;
    return fail(p, TD_E_MALFORMED, p->at, "%s", text);
}

static void *take(struct parser *p, size_t bytes, size_t align)
{
    void *memory = td_arena_get(p->arena, bytes, align);
    if (memory == NULL)
        fail(p, TD_E_NOSPACE, p->at, "no memory left for this file");
    return memory;
}

/* ---- characters */

static bool more(const struct parser *p)
{
    return p->at < p->end;
}

static uint8_t peek(const struct parser *p)
{
    return more(p) ? *p->at : 0;
}

static bool next_is(const struct parser *p, const char *text)
{
    size_t len = strlen(text);
    return (size_t)(p->end - p->at) >= len && memcmp(p->at, text, len) == 0;
}

static bool is_name(uint8_t c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
           c == '-';
}

/* What may follow a value: a stricter end than "not a name" so that 12abc is one bad word. */
static bool ends_word(uint8_t c)
{
    return c == 0 || c == ' ' || c == '\t' || c == '\r' || c == '\n' || c == '#' || c == ',' ||
           c == ']' || c == '}' || c == ';' || c >= 0x80;
}

static void skip_blanks(struct parser *p)
{
    while (peek(p) == ' ' || peek(p) == '\t')
        p->at++;
}

/* Move over one character of a comment or string. */
static bool character(struct parser *p)
{
    uint8_t c = *p->at;
    if (c == '\r')
        return bad(p, "a line end");
    if ((c < 0x20 && c != '\t') || c == 0x7F)
        return fail(p, TD_E_MALFORMED, p->at, "control character 0x%02x", c);
    size_t len = td_utf8_bytes(p->at, p->end);
    if (len == 0)
        return bad(p, "not UTF-8; save the file as UTF-8");
    p->at += len;
    return true;
}

/* ---- lines */

static bool line_end(struct parser *p)
{
    if (next_is(p, "\r\n"))
        p->at++;
    if (peek(p) != '\n')
        return false;
    p->at++;
    p->line++;
    p->line_start = p->at;
    return true;
}

static bool at_line_end(const struct parser *p)
{
    return !more(p) || peek(p) == '\n' || next_is(p, "\r\n");
}

static bool comment(struct parser *p)
{
    if (peek(p) != '#')
        return true;
    while (!at_line_end(p))
        if (!character(p))
            return false;
    return true;
}

/* Blanks, a comment, and the end of the line or file. */
static bool finish_line(struct parser *p)
{
    skip_blanks(p);
    if (!comment(p))
        return false;
    if (!more(p) || line_end(p))
        return true;
    return bad(p, "expected the end of the line");
}

/* ---- strings */

static int hex_digit(uint8_t c)
{
    if (c >= '0' && c <= '9')
        return c - '0';
    if (c >= 'a' && c <= 'f')
        return c - 'a' + 10;
    return c >= 'A' && c <= 'F' ? c - 'A' + 10 : -1;
}

static size_t utf8_put(uint8_t *out, uint32_t code)
{
    if (code < 0x80) {
        out[0] = (uint8_t)code;
        return 1;
    }
    size_t len = code < 0x800 ? 2 : code < 0x10000 ? 3 : 4;
    static const uint8_t lead[5] = {0, 0, 0xC0, 0xE0, 0xF0};
    for (size_t i = len - 1u; i > 0; i--, code >>= 6)
        out[i] = (uint8_t)(0x80u | (code & 0x3Fu));
    out[0] = (uint8_t)(lead[len] | code);
    return len;
}

/* \uXXXX or \UXXXXXXXX, p->at behind the letter. */
static bool unicode_escape(struct parser *p, uint8_t *out, size_t *len, unsigned digits)
{
    uint32_t code = 0;
    for (unsigned i = 0; i < digits; i++, p->at++) {
        int digit = more(p) ? hex_digit(*p->at) : -1;
        if (digit < 0)
            return fail(p, TD_E_MALFORMED, p->at, "expected %u hex digits", digits);
        code = code << 4 | (uint32_t)digit;
    }
    if (code == 0 || code > 0x10FFFF || (code >= 0xD800 && code <= 0xDFFF))
        return bad(p, "no character has this number");
    *len += utf8_put(out + *len, code);
    return true;
}

/* p->at is behind the backslash. */
static bool escape(struct parser *p, uint8_t *out, size_t *len)
{
    static const char from[] = "btnfr\"\\", to[] = "\b\t\n\f\r\"\\";
    uint8_t c = peek(p);
    if (c == 'u' || c == 'U') {
        p->at++;
        return unicode_escape(p, out, len, c == 'u' ? 4 : 8);
    }
    const char *found = c == 0 ? NULL : strchr(from, c);
    if (found == NULL)
        return bad(p, "unknown escape; a backslash is written \\\\");
    out[(*len)++] = (uint8_t)to[found - from];
    p->at++;
    return true;
}

/* Where the string that starts at p->at closes, or NULL.  Of up to five quotes in a row, the last
 * three close a multi-line string. */
static const uint8_t *string_end(const struct parser *p, uint8_t quote, bool multiline)
{
    for (const uint8_t *at = p->at; at < p->end && (multiline || *at != '\n'); at++) {
        size_t quotes = 0;
        while (at + quotes < p->end && at[quotes] == quote && quotes < 5)
            quotes++;
        if (quotes >= (multiline ? 3u : 1u))
            return multiline ? at + quotes - 3 : at;
        if (*at == '\\' && quote == '"' && p->end - at > 1 && at[1] != '\n')
            at++;
    }
    return NULL;
}

/* A backslash at the end of a line drops all white space after it.  p->at is behind it. */
static bool continues_line(struct parser *p)
{
    const uint8_t *from = p->at;
    skip_blanks(p);
    if (!line_end(p)) {
        p->at = from;
        return false;
    }
    do
        skip_blanks(p);
    while (line_end(p));
    return true;
}

/* p->at is on the opening quote.  NULL after an error. */
static const char *string(struct parser *p, bool may_be_multiline)
{
    const uint8_t quote = *p->at;
    const bool multiline = may_be_multiline && next_is(p, quote == '"' ? "\"\"\"" : "'''");
    const size_t quotes = multiline ? 3 : 1;
    p->at += quotes;
    const uint8_t *stop = string_end(p, quote, multiline);
    if (stop == NULL) {
        fail(p, TD_E_MALFORMED, p->at,
             multiline ? "the multi-line string does not end"
                       : "the string does not end on its line");
        return NULL;
    }
    uint8_t *out = take(p, (size_t)(stop - p->at) + 1u, 1); /* decoding never lengthens */
    size_t len = 0;
    if (multiline)
        line_end(p);
    while (p->err == TD_OK && p->at < stop) {
        const uint8_t *from = p->at;
        if (*p->at == '\\' && quote == '"') {
            p->at++;
            if (!(multiline && continues_line(p)))
                escape(p, out, &len);
        } else if (line_end(p)) {
            out[len++] = '\n';
        } else if (character(p)) {
            memcpy(out + len, from, (size_t)(p->at - from));
            len += (size_t)(p->at - from);
        }
    }
    if (p->err != TD_OK)
        return NULL;
    out[len] = '\0';
    p->at = stop + quotes;
    return (const char *)out;
}

/* ---- numbers and words */

static int64_t base_of(const struct parser *p)
{
    if (next_is(p, "0x"))
        return 16;
    if (next_is(p, "0o"))
        return 8;
    return next_is(p, "0b") ? 2 : 10;
}

/* Digits of `base` with single underscores between them. */
static bool digits(struct parser *p, int64_t base, bool negative, int64_t *out)
{
    bool digit_before = false;
    int64_t n = 0;
    for (; more(p) && !ends_word(*p->at); p->at++) {
        int d = hex_digit(*p->at);
        if (*p->at == '_' && digit_before && p->end - p->at > 1 && hex_digit(p->at[1]) >= 0) {
            digit_before = false;
            continue;
        }
        if (d < 0 || d >= base)
            return bad(
                p, "not a digit of a number; a time, a size or an address is written in quotes");
        if (__builtin_mul_overflow(n, base, &n) ||
            __builtin_add_overflow(n, negative ? -(int64_t)d : (int64_t)d, &n))
            return bad(p, "the number needs more than 64 bits");
        digit_before = true;
    }
    *out = n;
    return digit_before ? true : bad(p, "expected a digit");
}

static bool number(struct parser *p, struct node_toml_value *v)
{
    bool sign = *p->at == '-' || *p->at == '+';
    bool negative = *p->at == '-';
    p->at += sign;
    int64_t base = base_of(p);
    if (base != 10 && sign)
        return bad(p, "a sign stands before decimal numbers only");
    if (base == 10 && peek(p) == '0' && p->end - p->at > 1 && hex_digit(p->at[1]) >= 0)
        return bad(p, "no leading zeros");
    p->at += base == 10 ? 0 : 2;
    v->type = NODE_TOML_INTEGER;
    return digits(p, base, negative, &v->integer);
}

static bool word(struct parser *p, struct node_toml_value *v)
{
    size_t len = next_is(p, "true") ? 4 : next_is(p, "false") ? 5 : 0;
    if (len == 0 || (p->at + len < p->end && !ends_word(p->at[len])))
        return bad(p, "expected a value: \"text\", a number, true, false or [ a list ]; text needs "
                      "its quotes");
    v->type = NODE_TOML_BOOLEAN;
    v->boolean = len == 4;
    p->at += len;
    return true;
}

/* Whether a float, date or time stands at p->at, which then moves past it. */
static bool float_or_date(struct parser *p, struct node_toml_value *v)
{
    const struct td_bytes rest = td_bytes_of(p->at, (size_t)(p->end - p->at));
    bool whole = false;
    size_t len = node_toml_date_length(rest);
    v->type = NODE_TOML_DATE;
    if (len == 0) {
        len = node_toml_float_length(rest, 0, &whole, &v->integer);
        v->type = whole ? NODE_TOML_INTEGER : NODE_TOML_FLOAT;
        if (!whole)
            (void)node_toml_float_length(rest, 9, &whole, &v->integer);
    }
    if (len == 0 || (len < rest.len && !ends_word(p->at[len])))
        return false;
    p->at += len;
    return true;
}

static bool scalar(struct parser *p, struct node_toml_value *v)
{
    uint8_t c = peek(p);
    v->line = p->line;
    v->column = column_of(p, p->at);
    if (c == '"' || c == '\'') {
        v->type = NODE_TOML_STRING;
        v->text = string(p, true);
        return v->text != NULL;
    }
    if (float_or_date(p, v))
        return true;
    return (c >= '0' && c <= '9') || c == '-' || c == '+' ? number(p, v) : word(p, v);
}

/* ---- lists */

/* Blanks, comments and line ends between the items. */
static bool skip_lines(struct parser *p)
{
    do {
        skip_blanks(p);
        if (!comment(p))
            return false;
    } while (line_end(p));
    return true;
}

static bool item(struct parser *p, struct node_toml_value *items, uint32_t count)
{
    if (count == NODE_TOML_ITEMS_MAX)
        return fail(p, TD_E_LIMIT, p->at, "a list has at most %u items", NODE_TOML_ITEMS_MAX);
    if (peek(p) == '[')
        return bad(p, "lists of lists are not used here");
    if (peek(p) == '{')
        return bad(p, "a table in a list that began with a value");
    items[count] = (struct node_toml_value){0};
    const uint8_t *start = p->at;
    if (!scalar(p, &items[count]))
        return false;
    if (items[count].type != items[0].type)
        return fail(p, TD_E_MALFORMED, start, "%s in a list that began with %s",
                    node_toml_type_text(items[count].type), node_toml_type_text(items[0].type));
    return true;
}

static bool list(struct parser *p, struct node_toml_value *v)
{
    struct node_toml_value items[NODE_TOML_ITEMS_MAX];
    uint32_t count = 0;
    v->line = p->line;
    v->column = column_of(p, p->at);
    p->at++;
    for (;;) {
        if (!skip_lines(p))
            return false;
        if (peek(p) == ']')
            break;
        if (!more(p))
            return fail(p, TD_E_MALFORMED, p->at, "the list of line %" PRIu32 " has no ]", v->line);
        if (!item(p, items, count))
            return false;
        count++;
        if (!skip_lines(p))
            return false;
        if (peek(p) == ',')
            p->at++;
        else if (peek(p) != ']')
            return bad(p, "expected , or ]");
    }
    p->at++;
    struct node_toml_value *kept = take(p, count * sizeof *kept, _Alignof(struct node_toml_value));
    if (kept == NULL)
        return false;
    if (count > 0)
        memcpy(kept, items, count * sizeof *kept);
    v->type = NODE_TOML_ARRAY;
    v->items = kept;
    v->item_count = count;
    return true;
}

/* ---- keys */

/* One bare or quoted part of a key, and the blanks around it.  NULL after an error. */
static const char *key_part(struct parser *p, const char *expected)
{
    skip_blanks(p);
    const uint8_t *start = p->at;
    const char *name = NULL;
    while (is_name(peek(p)))
        p->at++;
    const size_t len = (size_t)(p->at - start);
    if (len > 0) {
        char *copy = take(p, len + 1u, 1);
        if (copy != NULL)
            snprintf(copy, len + 1u, "%.*s", (int)len, (const char *)start);
        name = copy;
    } else if (peek(p) == '"' || peek(p) == '\'') {
        name = string(p, false);
    } else {
        bad(p, expected);
    }
    if (name != NULL && strlen(name) > NODE_TOML_NAME_MAX)
        fail(p, TD_E_LIMIT, start, "a name has at most %u bytes", NODE_TOML_NAME_MAX);
    else if (name != NULL && strpbrk(name, "\n\r") != NULL)
        fail(p, TD_E_MALFORMED, start, "a line end in a name");
    skip_blanks(p);
    return p->err == TD_OK ? name : NULL;
}

/* The newest child of that name, which of an array of tables is the one that lines add to. */
static struct key *key_find(const struct parser *p, const struct key *parent, const char *name)
{
    for (uint32_t i = p->key_count - 1u; i > 0; i--)
        if (p->keys[i].parent == parent && strcmp(p->keys[i].name, name) == 0)
            return &p->keys[i];
    return NULL;
}

static struct key *key_add(struct parser *p, const struct key *parent, const char *name)
{
    if (p->key_count == KEYS_MAX) {
        fail(p, TD_E_LIMIT, p->at, "more than %u keys and sections", KEYS_MAX);
        return NULL;
    }
    p->keys[p->key_count] =
        (struct key){.parent = parent, .name = name, .kind = KEY_IMPLIED, .line = p->line};
    return &p->keys[p->key_count++];
}

static bool taken(struct parser *p, const uint8_t *at, const struct key *old)
{
    return fail(p, TD_E_MALFORMED, at, "\"%s\" is defined already in line %" PRIu32, old->name,
                old->line);
}

/* ---- tables and entries */

/* The dotted path of `k`, written backwards; NULL if it is too long. */
static const char *path_of(char room[NODE_TOML_NAME_MAX + 1u], const struct key *k)
{
    char *at = room + NODE_TOML_NAME_MAX;
    *at = '\0';
    for (; k->parent != NULL; k = k->parent) {
        const size_t len = strlen(k->name), dot = k->parent->parent != NULL;
        if ((size_t)(at - room) < len + dot)
            return NULL;
        at -= len;
        memcpy(at, k->name, len);
        if (dot)
            *--at = '.';
    }
    return at;
}

/* List `k` as a table.  The limit of its path also bounds how deep inline tables recurse. */
static bool add_table(struct parser *p, struct key *k, enum key_kind kind, bool repeated)
{
    char room[NODE_TOML_NAME_MAX + 1u];
    const char *path = k == NULL ? NULL : path_of(room, k);
    if (path == NULL)
        return fail(p, TD_E_LIMIT, p->at, "a name has at most %u bytes", NODE_TOML_NAME_MAX);
    if (p->table_count == NODE_TOML_ENTRIES_MAX)
        return fail(p, TD_E_LIMIT, p->at, "more than %u sections", NODE_TOML_ENTRIES_MAX);
    char *name = take(p, strlen(path) + 1u, 1);
    if (name == NULL)
        return false;
    memcpy(name, path, strlen(path) + 1u);
    uint32_t index = 0;
    for (uint32_t i = 0; i < p->table_count; i++)
        index += strcmp(p->tables[i].name, name) == 0;
    p->tables[p->table_count] = (struct node_toml_table){
        .name = name, .index = index, .line = p->line, .repeated = repeated};
    k->table = &p->tables[p->table_count++];
    k->kind = kind;
    k->line = p->line;
    return true;
}

/* Read a dotted key.  *parent moves down to the table that its last part, which is returned, lies
 * in.  NULL after an error. */
static const char *key_path(struct parser *p, struct key **parent, bool in_header)
{
    const uint8_t *start = p->at;
    for (;; p->at++) {
        const char *name =
            key_part(p, in_header ? "expected a section's name" : "expected a key or a [section]");
        if (name == NULL || peek(p) != '.')
            return name;
        struct key *k = key_find(p, *parent, name);
        k = k != NULL ? k : key_add(p, *parent, name);
        if (k == NULL)
            return NULL;
        if (k->kind == KEY_IMPLIED && !in_header)
            add_table(p, k, KEY_DOTTED, false);
        else if (in_header ? k->kind == KEY_CLOSED : k->kind != KEY_DOTTED)
            taken(p, start, k);
        if (p->err != TD_OK)
            return NULL;
        *parent = k;
    }
}

static bool header(struct parser *p)
{
    const uint8_t *start = p->at;
    const bool repeated = next_is(p, "[[");
    struct key *parent = &p->keys[0];
    p->at += repeated ? 2 : 1;
    const char *name = key_path(p, &parent, true);
    if (name == NULL)
        return false;
    if (!next_is(p, repeated ? "]]" : "]"))
        return bad(p, repeated ? "expected ]]" : "expected ]");
    p->at += repeated ? 2 : 1;
    struct key *old = key_find(p, parent, name);
    if (old != NULL && old->kind != (repeated ? KEY_ELEMENT : KEY_IMPLIED))
        return taken(p, start, old);
    p->section = old != NULL && !repeated ? old : key_add(p, parent, name);
    return add_table(p, p->section, repeated ? KEY_ELEMENT : KEY_HEADER, repeated) &&
           finish_line(p);
}

static bool entry(struct parser *p, struct key *parent);

/* Line ends and a trailing comma are accepted inside the braces, as in TOML 1.1. */
static bool inline_table(struct parser *p, struct key *k, bool repeated)
{
    if (!add_table(p, k, KEY_CLOSED, repeated))
        return false;
    for (p->at++; skip_lines(p) && peek(p) != '}';) {
        if (!entry(p, k) || !skip_lines(p))
            return false;
        if (peek(p) == ',')
            p->at++;
        else if (peek(p) != '}')
            return bad(p, "expected , or }");
    }
    p->at += p->err == TD_OK;
    return p->err == TD_OK;
}

/* Whether p->at is on the [ of a list whose first item is a table. */
static bool starts_table_list(const struct parser *p)
{
    struct node_toml_error ignored;
    struct parser ahead = *p;
    if (peek(p) != '[')
        return false;
    ahead.error = &ignored;
    ahead.at++;
    return skip_lines(&ahead) && peek(&ahead) == '{';
}

static bool table_list(struct parser *p, const struct key *parent, const char *name)
{
    for (p->at++; skip_lines(p) && peek(p) != ']';) {
        if (peek(p) != '{')
            return bad(p, "expected { or ] in a list that began with a table");
        if (!inline_table(p, key_add(p, parent, name), true) || !skip_lines(p))
            return false;
        if (peek(p) == ',')
            p->at++;
        else if (peek(p) != ']')
            return bad(p, "expected , or ]");
    }
    p->at += p->err == TD_OK;
    return p->err == TD_OK;
}

static bool entry(struct parser *p, struct key *parent)
{
    const uint8_t *start = p->at;
    struct node_toml_entry e = {.line = p->line, .column = column_of(p, p->at)};
    e.key = key_path(p, &parent, false);
    if (e.key == NULL)
        return false;
    if (peek(p) != '=')
        return bad(p, "expected =");
    if (key_find(p, parent, e.key) != NULL)
        return taken(p, start, key_find(p, parent, e.key));
    p->at++;
    skip_blanks(p);
    if (peek(p) == '{')
        return inline_table(p, key_add(p, parent, e.key), false);
    if (starts_table_list(p))
        return table_list(p, parent, e.key);
    if (parent->table == NULL)
        return fail(p, TD_E_MALFORMED, start, "\"%s\" stands before the first [section]%s", e.key,
                    strchr(e.key, '.') != NULL ? "; a dotted key has no quotes around its dots"
                                               : "");
    if (p->entry_count == NODE_TOML_ENTRIES_MAX)
        return fail(p, TD_E_LIMIT, start, "more than %u keys", NODE_TOML_ENTRIES_MAX);
    struct key *k = key_add(p, parent, e.key);
    if (k == NULL || !(peek(p) == '[' ? list(p, &e.value) : scalar(p, &e.value)))
        return false;
    k->kind = KEY_CLOSED;
    e.table = parent->table->name;
    e.table_index = parent->table->index;
    p->entries[p->entry_count++] = e;
    return true;
}

static bool statement(struct parser *p)
{
    skip_blanks(p);
    if (at_line_end(p) || peek(p) == '#')
        return finish_line(p);
    return peek(p) == '[' ? header(p) : entry(p, p->section) && finish_line(p);
}

enum td_error node_toml_parse(struct node_toml *out, struct node_toml_error *error,
                              struct td_arena *arena, struct td_bytes text)
{
    *out = (struct node_toml){0};
    *error = (struct node_toml_error){0};
    const char *encoding = td_text_begin(&text);
    if (text.len == 0)
        return TD_OK;
    struct parser p = {.at = text.ptr,
                       .end = text.ptr + text.len,
                       .line_start = text.ptr,
                       .line = 1,
                       .arena = arena,
                       .error = error};
    if (text.len > NODE_TOML_BYTES_MAX) {
        fail(&p, TD_E_LIMIT, p.at, "the file has more than %u bytes", NODE_TOML_BYTES_MAX);
        return p.err;
    }
    if (encoding != NULL) {
        fail(&p, TD_E_MALFORMED, p.at, "%s", encoding);
        return p.err;
    }
    p.section = p.keys = take(&p, KEYS_MAX * sizeof *p.keys, 8);
    if (p.keys != NULL)
        p.keys[p.key_count++] = (struct key){.kind = KEY_HEADER};
    p.tables = take(&p, NODE_TOML_ENTRIES_MAX * sizeof *p.tables, 8);
    p.entries = take(&p, NODE_TOML_ENTRIES_MAX * sizeof *p.entries, 8);
    while (p.err == TD_OK && more(&p))
        statement(&p);
    if (p.err != TD_OK)
        return p.err;
    *out = (struct node_toml){p.tables, p.table_count, p.entries, p.entry_count};
    return TD_OK;
}

const struct node_toml_entry *node_toml_find(const struct node_toml *toml, const char *table,
                                             uint32_t index, const char *key)
{
    for (uint32_t i = 0; i < toml->entry_count; i++) {
        const struct node_toml_entry *e = &toml->entries[i];
        if (e->table_index == index && strcmp(e->table, table) == 0 && strcmp(e->key, key) == 0)
            return e;
    }
    return NULL;
}
