#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/host/escape.h"
#include "node/ops/ops_internal.h"

static bool reserve(struct node_ops_text *t, size_t more)
{
    if (t->failed || more > NODE_OPS_BYTES_MAX - t->len) {
        t->failed = true;
        return false;
    }
    if (t->len + more <= t->cap)
        return true;
    size_t cap = t->cap == 0 ? 8192 : t->cap;
    while (cap < t->len + more)
        cap *= 2;
    char *data = realloc(t->data, cap);
    if (data == NULL) {
        t->failed = true;
        return false;
    }
    t->data = data;
    t->cap = cap;
    return true;
}

void node_ops_append(struct node_ops_text *t, const void *bytes, size_t len)
{
    if (!reserve(t, len))
        return;
    memcpy(t->data + t->len, bytes, len);
    t->len += len;
}

/* Formats are this module's; what they print without bound goes through the escaping functions, so
 * that one line always fits. */
void node_ops_print(struct node_ops_text *t, const char *format, ...)
{
    char line[1024];
    va_list args;
    va_start(args, format);
    int len = vsnprintf(line, sizeof line, format, args);
    va_end(args);
    if (len < 0 || (size_t)len >= sizeof line)
        t->failed = true;
    else
        node_ops_append(t, line, (size_t)len);
}

static void put_piece(void *text, const char *bytes, size_t len)
{
    node_ops_append(text, bytes, len);
}

void node_ops_json_string(struct node_ops_text *t, const char *s)
{
    if (s == NULL) {
        node_ops_append(t, "null", 4);
        return;
    }
    node_ops_append(t, "\"", 1);
    td_json_escape(put_piece, t, td_bytes_of_text(s), TD_ESCAPE_SHORT);
    node_ops_append(t, "\"", 1);
}

/* Prometheus' text format has three escapes and no others. */
void node_ops_label(struct node_ops_text *t, const char *s)
{
    const char *end = s + strlen(s);
    node_ops_append(t, "\"", 1);
    while (s < end) {
        size_t n = td_utf8_length(td_bytes_of(s, (size_t)(end - s)));
        if (*s == '"' || *s == '\\')
            node_ops_print(t, "\\%c", *s);
        else if (*s == '\n')
            node_ops_append(t, "\\n", 2);
        else if (n == 0)
            node_ops_append(t, "?", 1);
        else
            node_ops_append(t, s, n);
        s += n == 0 ? 1 : n;
    }
    node_ops_append(t, "\"", 1);
}

void node_ops_seconds(struct node_ops_text *t, int64_t ns)
{
    uint64_t size = ns < 0 ? 0 - (uint64_t)ns : (uint64_t)ns;
    node_ops_print(t, "%s%" PRIu64 ".%09" PRIu64, ns < 0 ? "-" : "", size / 1000000000u,
                   size % 1000000000u);
}
