#include "common/http/redact.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/host/log.h"

#define PART_BYTES_MIN 8u
#define WHOLE_BYTES_MIN 6u
#define ELIDED_BYTES_MIN 4u
#define PLAIN_BYTES_MAX 15u /* longer words and numbers are rare in a log */

/* They separate the words of a URL, and those of a list of secrets. */
static const char SEPARATORS[] = ":/?#@&;= ";

static size_t word_len(const char *at)
{
    return strcspn(at, SEPARATORS);
}

static bool has_word(const char *text, const char *word, size_t len)
{
    for (const char *at = text; *at != '\0'; at += word_len(at), at += strspn(at, SEPARATORS))
        if (word_len(at) == len && memcmp(at, word, len) == 0)
            return true;
    return false;
}

static bool is_escape(const char *at)
{
    return at[0] == '%' && isxdigit((unsigned char)at[1]) && isxdigit((unsigned char)at[2]);
}

/* Of two hex digits. */
static unsigned hex_at(const char *at)
{
    return (unsigned)strtoul((char[]){at[0], at[1], 0}, NULL, 16);
}

/* Appends the word as it is and decoded, each with a separator: 2 (len + 1) bytes at most. */
static char *put_forms(char *out, const char *word, size_t len)
{
    memcpy(out, word, len);
    out += len;
    *out++ = ' ';
    for (const char *at = word; at < word + len; at += is_escape(at) ? 3 : 1) {
        const unsigned byte = is_escape(at) ? hex_at(at + 1) : (unsigned char)*at;
        *out++ = (char)(byte != 0 ? byte : ' ');
    }
    *out++ = ' ';
    return out;
}

/* Appends the base64 of "user:password": 4 (len + 3) / 3 + 1 bytes at most, for a userinfo of len.
 */
static void put_basic(char *out, const char *url)
{
    static const char DIGITS[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    const char *scheme = strstr(url, "://"), *at = scheme != NULL ? scheme + 3 : url;
    const char *end = at + strcspn(at, "@/?#");
    const bool colon = memchr(at, ':', (size_t)(end - at)) != NULL;
    unsigned bits = 0, count = 0;
    for (; *end == '@' && (at < end || (at == end && !colon)); at += is_escape(at) ? 3 : 1) {
        bits = (bits & 0xffu) << 8 | (at == end       ? ':'
                                      : is_escape(at) ? hex_at(at + 1)
                                                      : (unsigned char)*at);
        for (count += 8; count >= 6; count -= 6)
            *out++ = DIGITS[bits >> (count - 6) & 63u];
    }
    if (count > 0)
        *out = DIGITS[bits << (6 - count) & 63u];
}

char *node_http_secrets(const char *url)
{
    /* Redaction at most doubles a URL ("/a" becomes four bytes); so do the forms, and base64 adds
     * less than that. */
    const size_t cap = 4u * strlen(url) + 16u;
    char *shown = malloc(cap), *secrets = shown != NULL ? calloc(1, cap) : NULL, *out = secrets;
    if (secrets != NULL)
        td_url_redact(shown, cap, td_bytes_of_text(url));
    for (const char *at = url; secrets != NULL && *at != '\0'; at += strspn(at, SEPARATORS)) {
        const size_t len = word_len(at);
        /* A key in base64 may end in "=", but has no value behind it. */
        const bool name = at > url && (at[-1] == '?' || at[-1] == '&') && at[len] == '=' &&
                          word_len(at + len + 1) > 0;
        if (!name && !has_word(shown, at, len))
            out = put_forms(out, at, len);
        at += len;
    }
    if (secrets != NULL)
        put_basic(out, url);
    free(shown);
    return secrets;
}

void node_http_secrets_drop_plain(char *secrets)
{
    for (char *word = secrets; *word != '\0'; word += strspn(word, SEPARATORS)) {
        const size_t len = word_len(word);
        if (len < WHOLE_BYTES_MIN ||
            (len <= PLAIN_BYTES_MAX && (strspn(word, "0123456789") == len ||
                                        strspn(word, "abcdefghijklmnopqrstuvwxyz-_") == len)))
            memset(word, ' ', len);
        word += len;
    }
}

static bool is_letter(char c)
{
    return isalnum((unsigned char)c) || c == '_';
}

static bool same_letter(unsigned long a, char b)
{
    return a < 256 && tolower((int)a) == tolower((unsigned char)b);
}

/* How many bytes at `at` spell `c`: as it is, as %41 or %2541, as \u0041, or as &#65; or &#x41;. 0:
 * they do not. */
static size_t spelling_len(const char *at, char c)
{
    if (at[0] == '%' && is_escape(at)) {
        if (hex_at(at + 1) == '%' && isxdigit((unsigned char)at[3]) &&
            isxdigit((unsigned char)at[4]) && same_letter(hex_at(at + 3), c))
            return 5;
        if (same_letter(hex_at(at + 1), c))
            return 3;
    } else if (at[0] == '\\' && strncmp(at, "\\u00", 4) == 0 && isxdigit((unsigned char)at[4]) &&
               isxdigit((unsigned char)at[5]) && same_letter(hex_at(at + 4), c)) {
        return 6;
    } else if (at[0] == '&' && at[1] == '#') {
        char *end;
        if (same_letter(strtoul(at + (at[2] == 'x' ? 3 : 2), &end, at[2] == 'x' ? 16 : 10), c) &&
            *end == ';')
            return (size_t)(end + 1 - at);
    }
    return same_letter((unsigned char)at[0], c) ? 1 : 0;
}

/* A byte of "..", "***" or "…". */
static bool is_ellipsis(const char *at)
{
    return *at == '*' || (unsigned char)*at >= 0x80 || (at[0] == '.' && at[1] == '.');
}

/* One byte or two digits, such as a chain's number: any text has them. */
static bool is_tiny(const char *word, size_t len)
{
    return len == 1 || (len == 2 && strspn(word, "0123456789") == 2);
}

/* Whether text[at] up to `next` stands as in a URL, and is no part of an address or a version. */
static bool is_in_url(const char *text, size_t at, const char *next)
{
    const bool led = (at >= 1 && (text[at - 1] == '/' || text[at - 1] == '=')) ||
                     (at >= 3 && is_escape(text + at - 3));
    return (led || next[0] == '@') && !(next[0] == '.' && isdigit((unsigned char)next[1]));
}

/* How many bytes from text[at] on belong to a secret. */
static size_t secret_len(const char *secrets, const char *text, size_t at)
{
    const bool begins = at == 0 || !is_letter(text[at - 1]) ||
                        (at >= 3 && is_escape(text + at - 3)) ||
                        (at >= 5 && strncmp(text + at - 5, "%25", 3) == 0) ||
                        (at >= 6 && strncmp(text + at - 6, "\\u00", 4) == 0);
    const bool elided =
        at >= 2 && (is_ellipsis(text + at - 1) || strncmp(text + at - 2, "..", 2) == 0);
    size_t longest = 0;
    for (const char *word = secrets; *word != '\0'; word += strspn(word, SEPARATORS)) {
        const size_t len = word_len(word);
        for (size_t from = 0; from < len; from++) {
            size_t n = 0, bytes = 0;
            for (size_t more;
                 from + n < len && (more = spelling_len(text + at + bytes, word[from + n])) > 0;
                 n++)
                bytes += more;
            const char *next = text + at + bytes;
            const bool whole = n == len &&
                               (len >= WHOLE_BYTES_MIN || (begins && !is_letter(*next))) &&
                               (!is_tiny(word, len) || is_in_url(text, at, next));
            const bool cut = n >= ELIDED_BYTES_MIN && len >= PART_BYTES_MIN &&
                             ((from == 0 && is_ellipsis(next)) || (from + n == len && elided));
            if (bytes > longest && (whole || cut || n >= PART_BYTES_MIN))
                longest = bytes;
        }
        word += len;
    }
    return longest;
}

bool node_http_redact(char *out, size_t cap, const char *secrets, const char *text)
{
    size_t len = 0;
    bool hidden = false;
    TD_ASSERT(cap >= 1);
    for (size_t at = 0; text[at] != '\0' && len + 1u < cap;) {
        const size_t secret = secrets != NULL ? secret_len(secrets, text, at) : 0;
        for (size_t i = 0; secret > 0 && i < 3 && len + 1u < cap; i++)
            out[len++] = '*';
        if (secret == 0)
            out[len++] = (char)(text[at] >= ' ' && text[at] <= '~' ? text[at] : ' ');
        hidden = hidden || secret > 0;
        at += secret > 0 ? secret : 1u;
    }
    out[len] = '\0';
    return hidden;
}
