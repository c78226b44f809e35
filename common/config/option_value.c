#define _POSIX_C_SOURCE 200809L
#include <arpa/inet.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "base/host/quantity.h"
#include "base/host/text.h"
#include "common/config/options_internal.h"

/* ---- memory: a few kilobytes at start; a node that cannot have them cannot run */

static void add(struct node_option_value *v, const char *text, int64_t number)
{
    struct node_option_item *items = realloc(v->items, (v->count + 1u) * sizeof *items);
    TD_ASSERT(items != NULL);
    v->items = items;
    items[v->count].number = number;
    items[v->count].text = text == NULL ? NULL : strdup(text);
    TD_ASSERT(text == NULL || items[v->count].text != NULL);
    v->count++;
}

void node_option_clear(struct node_option_value *v)
{
    for (uint32_t i = 0; i < v->count; i++)
        free(v->items[i].text);
    free(v->items);
    *v = (struct node_option_value){0};
}

/* ---- forms of text */

/* The index of `word` among words parted by spaces, or -1. */
static int64_t choice_index(const char *words, const char *word)
{
    size_t len = strlen(word);
    int64_t index = 0;
    for (const char *at = words; *at != '\0'; index++) {
        size_t n = strcspn(at, " ");
        if (n == len && memcmp(at, word, n) == 0)
            return index;
        at += n + (at[n] == ' ');
    }
    return -1;
}

/* Digits only, 1 .. 65535; ports are never 0 here: everybody must know where to connect. */
static bool is_port(const char *text)
{
    size_t len = strspn(text, "0123456789");
    long port = len > 0 && len <= 5 && text[len] == '\0' ? strtol(text, NULL, 10) : 0;
    return port >= 1 && port <= 65535 && text[0] != '0';
}

/* host:port; a host is letters, digits and ".-_" (containers' names have underscores), or anything
 * of hex and colons in []. */
static bool is_socket(const char *text)
{
    static const char names[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_";
    size_t host;
    if (text[0] == '[') {
        host = 1 + strspn(text + 1, "0123456789abcdefABCDEF:.");
        if (host < 3 || text[host] != ']')
            return false;
        host++;
    } else {
        host = strspn(text, names);
        if (host == 0 || host > 253)
            return false;
    }
    return text[host] == ':' && is_port(text + host + 1);
}

/* A name as a Host header has it, without the port; containers' names may have underscores. */
static bool is_host_pattern(const char *text)
{
    static const char names[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_";
    if (strcmp(text, "*") == 0)
        return true;
    const char *name = strncmp(text, "*.", 2) == 0 ? text + 2 : text;
    size_t len = strspn(name, names);
    return len > 0 && len <= 253 && name[len] == '\0' && name[0] != '.';
}

/* NULL, or what is wrong with a text that is not host:port. */
static const char *socket_fault(const char *text)
{
    const char *colon = strrchr(text, ':');
    if (is_socket(text))
        return NULL;
    if (strstr(text, "://") != NULL)
        return "leave out the scheme (\"tcp://\", \"http://\")";
    if (colon == NULL || strchr(colon, ']') != NULL)
        return "the port is missing";
    if (!is_port(colon + 1))
        return "the port is not a number from 1 to 65535";
    if (colon == text)
        return "the host is missing (0.0.0.0 stands for every interface)";
    if (text[0] != '[' && strchr(text, ':') != colon)
        return "an IPv6 address goes in brackets";
    return "a host name has only letters, digits, dots, hyphens and underscores";
}

/* Whether `text` starts with a transport id, which is rewritten in lower case and without 0x. */
static bool normalize_id(char *text)
{
    if (strncasecmp(text, "0x", 2) == 0)
        memmove(text, text + 2, strlen(text + 2) + 1u);
    size_t len = strspn(text, "0123456789abcdefABCDEF");
    for (size_t i = 0; i < len; i++)
        text[i] = (char)tolower((unsigned char)text[i]);
    return len == 64;
}

/* NULL, or what is wrong with a text that is not id@host:port. */
static const char *peer_fault(char *text)
{
    if (strchr(text, '@') == NULL)
        return "there is no \"@\"";
    if (!normalize_id(text) || text[64] != '@')
        return "the id is not 64 hex digits";
    return socket_fault(text + 65);
}

static const char *ip_fault(const char *text)
{
    static const uint8_t zero[16], mapped_zero[16] = {[10] = 0xff, [11] = 0xff};
    uint8_t ip[16] = {0};
    if (inet_pton(AF_INET, text, ip) != 1 && inet_pton(AF_INET6, text, ip) != 1)
        return "write no name, port, brackets or prefix length";
    if (memcmp(ip, zero, sizeof ip) == 0 || memcmp(ip, mapped_zero, sizeof ip) == 0)
        return "no connection comes from this one, so name each machine's own";
    return NULL;
}

static bool integer(const char *text, int64_t *out)
{
    size_t sign = text[0] == '-';
    size_t len = strspn(text + sign, "0123456789");
    if (len == 0 || len > 18 || text[sign + len] != '\0')
        return false;
    *out = strtoll(text, NULL, 10);
    return true;
}

static const char *label_fault(const char *text)
{
    struct td_addr addr;
    const size_t len = strcspn(text, "=");
    const enum td_error err = td_addr_parse(&addr, text, len);
    if (err != TD_OK)
        return err == TD_E_CORRUPT ? "the address fails its checksum" : "it begins with no address";
    return text[len] == '\0' || text[len + 1u] == '\0' ? "the name is missing" : NULL;
}

static const char *address_fault(const char *text)
{
    struct td_addr addr;
    const enum td_error err = td_addr_parse(&addr, text, strlen(text));
    if (err == TD_E_CORRUPT)
        return "this one fails its checksum";
    return err != TD_OK || strncmp(text, "0x", 2) != 0 ? "this is none" : NULL;
}

static bool is_color(const char *text)
{
    const size_t digits = text[0] == '#' ? strspn(text + 1, "0123456789abcdefABCDEF") : 0;
    return (digits == 3 || digits == 6) && text[1u + digits] == '\0';
}

static const char *link_fault(const char *text)
{
    if (strncmp(text, "http://", 7) != 0 && strncmp(text, "https://", 8) != 0)
        return "it must begin with http:// or https://";
    const char *host = strchr(text, '/') + 2;
    const size_t len = strcspn(host, "/?#");
    if (len == 0 || strpbrk(text, " \t\r\n") != NULL)
        return "it lacks the host, or has a space";
    if (memchr(host, '@', len) != NULL || strchr(host, '?') != NULL)
        return "it can have no password and no query";
    return NULL;
}

/* ---- one item */

static const char *const FORMS[] = {
    [NODE_OPTION_TEXT] = "text",
    [NODE_OPTION_SOCKET] = "an address \"host:port\"",
    [NODE_OPTION_PEER] = "a peer \"id@host:port\", id being 64 hex digits",
    [NODE_OPTION_ID] = "a transport id of 64 hex digits",
    [NODE_OPTION_HOST] = "a host name without scheme or port, \"*.example.org\" or \"*\"",
    [NODE_OPTION_IP] = "an IP address like \"10.0.0.2\" or \"fd00::2\"",
    [NODE_OPTION_LABEL] = "\"0xADDRESS=NAME\"",
    [NODE_OPTION_ADDRESS] = "an address of 0x and 40 hex digits",
    [NODE_OPTION_COLOR] = "a color like \"#0a7d55\" or \"#0a5\"",
    [NODE_OPTION_LINK] = "a URL like \"https://explorer.example.org\"",
};

void node_option_expected(char *out, size_t size, const struct node_option_info *o)
{
    const char *list = o->list ? "a list, each item " : "";
    char least[TD_GWEI_TEXT_BYTES], most[TD_GWEI_TEXT_BYTES];
    switch (o->kind) {
    case NODE_OPTION_BYTES:
        snprintf(out, size,
                 "%sa size like 4096, \"256MiB\", \"1 GB\", from %" PRId64 " to %" PRId64 " bytes",
                 list, o->least, o->most);
        return;
    case NODE_OPTION_GWEI:
        snprintf(out, size, "%sa number of gwei from %s to %s", list,
                 td_gwei_print(least, (uint64_t)o->least), td_gwei_print(most, (uint64_t)o->most));
        return;
    case NODE_OPTION_INTEGER:
        snprintf(out, size, "%sa whole number from %" PRId64 " to %" PRId64, list, o->least,
                 o->most);
        return;
    case NODE_OPTION_DURATION:
        snprintf(out, size,
                 "%sa time like \"250ms\", \"5s\", \"2m\", \"1d\", from %" PRId64 " ms to %" PRId64
                 " s",
                 list, o->least / 1000000, o->most / 1000000000);
        return;
    case NODE_OPTION_BOOLEAN:
        snprintf(out, size, "%strue or false", list);
        return;
    case NODE_OPTION_CHOICE:
        snprintf(out, size, "%sone of: %s", list, o->choices);
        return;
    case NODE_OPTION_TEXT:
    case NODE_OPTION_SOCKET:
    case NODE_OPTION_PEER:
    case NODE_OPTION_ID:
    case NODE_OPTION_HOST:
    case NODE_OPTION_IP:
    case NODE_OPTION_LABEL:
    case NODE_OPTION_ADDRESS:
    case NODE_OPTION_COLOR:
    case NODE_OPTION_LINK:
        snprintf(out, size, "%s%s", list, FORMS[o->kind]);
        return;
    }
}

bool node_option_add_number(struct node_option_value *v, const struct node_option_info *o,
                            int64_t number, char *why, size_t size)
{
    if (number < o->least || number > o->most) {
        node_option_expected(why, size, o);
        return false;
    }
    add(v, NULL, number);
    return true;
}

/* A single free text keeps its spaces and loses only a line end, which an environment file with
 * CRLF leaves.  Everything else is trimmed. */
static struct td_bytes significant(const struct node_option_info *o, const char *given)
{
    struct td_bytes text = td_bytes_of_text(given);
    if (o->kind != NODE_OPTION_TEXT || o->list)
        return td_text_trim(text);
    while (text.len > 0 && (given[text.len - 1u] == '\r' || given[text.len - 1u] == '\n'))
        text.len--;
    return text;
}

bool node_option_add_text(struct node_option_value *v, const struct node_option_info *o,
                          const char *given, char *why, size_t size)
{
    char text[NODE_OPTION_TEXT_MAX + 1u];
    const struct td_bytes part = significant(o, given);
    const char *fault = NULL;
    int64_t number = 0;
    bool good = true;
    if (part.len > NODE_OPTION_TEXT_MAX) {
        snprintf(why, size, "at most %u bytes", NODE_OPTION_TEXT_MAX);
        return false;
    }
    snprintf(text, sizeof text, "%.*s", (int)part.len, (const char *)part.ptr);
    const bool unset = text[0] == '\0' && !o->list && o->initial[0] == '\0';
    switch (o->kind) {
    case NODE_OPTION_INTEGER:
    case NODE_OPTION_BYTES:
    case NODE_OPTION_GWEI:
        if (o->kind == NODE_OPTION_BYTES  ? td_size_parse(&number, text)
            : o->kind == NODE_OPTION_GWEI ? td_gwei_parse(&number, text)
                                          : integer(text, &number))
            return node_option_add_number(v, o, number, why, size);
        good = false;
        break;
    case NODE_OPTION_BOOLEAN:
        number = strcasecmp(text, "true") == 0 || strcmp(text, "1") == 0;
        if (number == 1 || strcasecmp(text, "false") == 0 || strcmp(text, "0") == 0)
            return node_option_add_number(v, o, number, why, size);
        good = false;
        break;
    case NODE_OPTION_DURATION:
        good = td_duration_parse(&number, text) && number >= o->least && number <= o->most;
        break;
    case NODE_OPTION_CHOICE:
        for (char *c = text; *c != '\0'; c++)
            *c = (char)tolower((unsigned char)*c);
        number = choice_index(o->choices, text);
        good = number >= 0;
        break;
    case NODE_OPTION_SOCKET:
        fault = unset ? NULL : socket_fault(text);
        break;
    case NODE_OPTION_PEER:
        fault = unset ? NULL : peer_fault(text);
        break;
    case NODE_OPTION_ID:
        good = normalize_id(text) && text[64] == '\0';
        break;
    case NODE_OPTION_HOST:
        good = is_host_pattern(text);
        break;
    case NODE_OPTION_IP:
        fault = ip_fault(text);
        break;
    case NODE_OPTION_LABEL:
        fault = label_fault(text);
        break;
    case NODE_OPTION_ADDRESS:
        fault = address_fault(text);
        break;
    case NODE_OPTION_COLOR:
        good = unset || is_color(text);
        break;
    case NODE_OPTION_LINK:
        fault = unset ? NULL : link_fault(text);
        break;
    case NODE_OPTION_TEXT:
        break;
    }
    if (good && fault == NULL) {
        add(v, text, number);
        return true;
    }
    node_option_expected(why, size, o);
    if (fault != NULL)
        snprintf(why + strlen(why), size - strlen(why), "; %s", fault);
    return false;
}
