#include "base/host/csv.h"

#include <string.h>

#include "base/host/text.h"

static struct td_bytes unquoted(struct td_bytes field)
{
    field = td_text_trim(field);
    if (field.len >= 2 && field.ptr[0] == '"' && field.ptr[field.len - 1u] == '"')
        field = td_text_trim(td_bytes_of(field.ptr + 1, field.len - 2u));
    return field;
}

/* The next field.  *last: it ends its row.  LF, CRLF and CR end a line. */
static struct td_bytes next_field(struct td_csv *r, bool comment, bool *last)
{
    const uint8_t *start = r->rest.ptr, *end = start + r->rest.len, *at = start;
    bool quoted = false, opened = false, first = true;
    for (; at < end; at++) {
        if (*at == '"' && !comment) {
            if (first)
                opened = td_text_trim(td_bytes_of(start, (size_t)(at - start))).len == 0;
            first = false;
            quoted = opened && !quoted;
        }
        if (!quoted && (*at == '\n' || *at == '\r' || (!comment && *at == (uint8_t)r->separator)))
            break;
        r->line += *at == '\n';
    }
    const struct td_bytes field = td_bytes_of(start, (size_t)(at - start));
    *last = at == end || *at != (uint8_t)r->separator;
    r->line += *last;
    if (end - at >= 2 && at[0] == '\r' && at[1] == '\n')
        at++;
    at += at < end;
    r->rest = td_bytes_of(at, (size_t)(end - at));
    return unquoted(field);
}

bool td_csv_next(struct td_csv *csv, struct td_csv_row *out)
{
    for (out->count = 0; out->count == 0 && csv->rest.len > 0;) {
        const bool comment = csv->rest.ptr[0] == '#';
        bool last = false;
        out->line = csv->line;
        for (size_t i = 0; !last; i++) {
            const struct td_bytes field = next_field(csv, comment, &last);
            if (i >= TD_CSV_FIELDS_MAX)
                continue;
            out->fields[i] = field;
            out->count = field.len > 0 ? i + 1u : out->count;
        }
        if (out->fields[0].len > 0 && out->fields[0].ptr[0] == '#')
            out->count = 0;
    }
    return out->count > 0;
}

const char *td_csv_number(char *out, const char *text)
{
    const char *comma = strrchr(text, ','), *point = strrchr(text, '.');
    const char *mark = comma == NULL || (point != NULL && point > comma) ? point : comma;
    if (mark != NULL && strchr(text, *mark) != mark)
        mark = NULL; /* a repeated mark groups thousands */
    if (mark != NULL && mark == comma && text[0] != '0' && comma - text <= 3 &&
        strlen(comma) == 4 && strspn(comma + 1, "0123456789") == 3)
        return "is ambiguous: write a decimal point, or no thousands separator";
    size_t len = 0;
    for (const char *at = text; *at != '\0'; at++) {
        size_t group = strchr(",.' _", *at) != NULL          ? 1
                       : strncmp(at, "\xC2\xA0", 2) == 0     ? 2
                       : strncmp(at, "\xE2\x80\xAF", 3) == 0 ? 3
                                                             : 0;
        if (at == mark)
            out[len++] = '.';
        else if (group > 0 && at > text && strspn(at + group, "0123456789") == 3)
            at += group - 1u;
        else if (strchr("0123456789eE+-", *at) != NULL)
            out[len++] = *at;
        else
            return "is not a number";
    }
    out[len] = '\0';
    return NULL;
}
