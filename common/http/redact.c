#include "common/http/redact.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/host/log.h"

#define PART_BYTES_MIN 8u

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

/* Appends the word as it is and decoded, each with a separator: 2 (len + 1) bytes at most. */
static char *put_forms(char *out, const char *word, size_t len)
{
    memcpy(out, word, len);
    out += len;
    *out++ = ' ';
    for (const char *at = word; at < word + len; at += is_escape(at) ? 3 : 1) {
        const long byte = is_escape(at) ? strtol((char[]){at[1], at[2], 0}, NULL, 16) : *at;
        *out++ = (char)(byte != 0 ? byte : ' ');
    }
    *out++ = ' ';
    return out;
}

char *node_http_secrets(const char *url)
{
    /* Redaction at most doubles a URL: "/a" becomes four bytes. */
    const size_t cap = 2u * strlen(url) + 8u;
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
    free(shown);
    return secrets;
}

static bool is_letter(char c)
{
    return isalnum((unsigned char)c) || c == '_';
}

/* How many bytes from text[at] on belong to a secret. */
static size_t secret_len(const char *secrets, const char *text, size_t at)
{
    const bool begins =
        at == 0 || !is_letter(text[at - 1]) || (at >= 3 && is_escape(text + at - 3));
    size_t longest = 0;
    for (const char *word = secrets; *word != '\0'; word += strspn(word, SEPARATORS)) {
        const size_t len = word_len(word);
        for (size_t from = 0; from < len; from++) {
            size_t n = 0;
            while (from + n < len &&
                   tolower((unsigned char)word[from + n]) == tolower((unsigned char)text[at + n]))
                n++;
            const bool whole = n == len && begins && !is_letter(text[at + n]);
            if (n > longest && (whole || n >= PART_BYTES_MIN))
                longest = n;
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
