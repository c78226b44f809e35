#include "sim/wan_table.h"

#include <ctype.h>
#include <errno.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "base/host/file.h"
#include "base/host/text.h"
#include "common/exit_codes.h"

#define FIELDS_MAX 64u
#define FIELD_BYTES 64u /* longer ones are no names or numbers; other columns may have them */
#define RTT_MS_MAX 1e7
#define BANDWIDTH_BPS_MAX 1e18

enum column { FROM, TO, RTT, BANDWIDTH, COLUMNS };
static const char *const COLUMN_NAMES[COLUMNS] = {"from", "to", "rtt_ms", "bandwidth_bps"};
static const char SEPARATORS[] = ",;\t|";

struct row {
    char field[FIELDS_MAX][FIELD_BYTES];
    bool too_long[FIELDS_MAX];
    size_t count; /* up to the last field that is not empty */
    uint32_t line;
};

struct reader {
    struct td_bytes rest;
    uint32_t line;
    char separator;
    size_t column[COLUMNS];
    size_t width; /* fields of the header */
    FILE *err;
    const char *program, *path;
};

/* Prints a message about `line`, or about the file if that is 0.  Returns false. */
__attribute__((format(printf, 3, 4))) static bool report(const struct reader *r, uint32_t line,
                                                         const char *format, ...)
{
    char text[400], place[16] = "";
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    if (line > 0)
        (void)snprintf(place, sizeof place, ":%u", line);
    (void)fprintf(r->err, "%s: %s%s: ", r->program, r->path, place);
    td_text_print(r->err, td_bytes_of_text(text));
    (void)fputc('\n', r->err);
    return false;
}

/* ---- rows */

static struct td_bytes unquoted(struct td_bytes field)
{
    field = td_text_trim(field);
    if (field.len >= 2 && field.ptr[0] == '"' && field.ptr[field.len - 1u] == '"')
        field = td_text_trim(td_bytes_of(field.ptr + 1, field.len - 2u));
    return field;
}

/* The next field.  *last: it ends its row.  LF, CRLF and CR end a line. */
static struct td_bytes next_field(struct reader *r, bool comment, bool *last)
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

/* The next row that is neither empty nor a comment; false at the end of the file. */
static bool next_row(struct reader *r, struct row *row)
{
    for (row->count = 0; row->count == 0 && r->rest.len > 0;) {
        const bool comment = r->rest.ptr[0] == '#';
        bool last = false;
        row->line = r->line;
        for (size_t i = 0; !last; i++) {
            const struct td_bytes field = next_field(r, comment, &last);
            if (i >= FIELDS_MAX)
                continue;
            row->too_long[i] = field.len >= FIELD_BYTES || memchr(field.ptr, 0, field.len) != NULL;
            (void)snprintf(row->field[i], FIELD_BYTES, "%.*s", (int)field.len,
                           (const char *)field.ptr);
            row->count = field.len > 0 ? i + 1u : row->count;
        }
        if (row->field[0][0] == '#')
            row->count = 0;
    }
    return row->count > 0;
}

/* Letters only, in any case: "RTT (ms)" is rtt_ms. */
static bool is_column(const char *field, const char *name)
{
    for (;; field++, name++) {
        field += strspn(field, " _-()[]");
        name += *name == '_';
        if (tolower((unsigned char)*field) != *name)
            return false;
        if (*name == '\0')
            return true;
    }
}

/* Whether `row` names all columns; fills column[] with their places. */
static bool is_header(size_t column[COLUMNS], const struct row *row)
{
    for (size_t c = 0; c < COLUMNS; c++) {
        for (column[c] = 0; column[c] < row->count; column[c]++)
            if (is_column(row->field[column[c]], COLUMN_NAMES[c]))
                break;
        if (column[c] == row->count)
            return false;
    }
    return true;
}

static bool looks_like_data(const struct row *row)
{
    return row->count >= COLUMNS && isdigit((unsigned char)row->field[RTT][0]) &&
           isdigit((unsigned char)row->field[BANDWIDTH][0]);
}

/* Choose the separator, and move past the header if one precedes the data. */
static void find_layout(struct reader *r, struct row *row)
{
    char separator = ',';
    uint32_t first_data = UINT32_MAX;
    for (const char *s = SEPARATORS; *s != '\0'; s++) {
        struct reader trial = *r;
        trial.separator = *s;
        while (next_row(&trial, row) && !looks_like_data(row))
            if (is_header(trial.column, row)) {
                trial.width = row->count;
                *r = trial;
                return;
            }
        if (row->count > 0 && row->line < first_data) {
            first_data = row->line;
            separator = *s;
        }
    }
    r->separator = separator;
}

/* ---- values */

/* `text` as strtod wants it.  NULL, or why that cannot be done. */
static const char *plain_number(char out[FIELD_BYTES], const char *text)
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

static bool number(const struct reader *r, const struct row *row, enum column c, double least,
                   double most, double *out)
{
    char plain[FIELD_BYTES], *end = plain;
    const char *text = row->field[r->column[c]], *fault = plain_number(plain, text);
    *out = fault == NULL ? strtod(plain, &end) : 0;
    if (fault == NULL && (end == plain || *end != '\0'))
        fault = "is not a number";
    if (fault != NULL)
        return report(r, row->line, "%s \"%s\" %s", COLUMN_NAMES[c], text, fault);
    if (*out < least || *out > most)
        return report(r, row->line, "%s \"%s\" is not between %g and %g", COLUMN_NAMES[c], text,
                      least, most);
    if (c == BANDWIDTH && *out < 1000 && strchr(text, '.') != NULL &&
        strlen(strchr(text, '.')) == 4)
        return report(r, row->line, "%s \"%s\" is ambiguous: write it without a point",
                      COLUMN_NAMES[c], text);
    return true;
}

static bool region(struct sim_wan_table *t, const struct reader *r, const struct row *row,
                   enum column c, uint32_t *out)
{
    const char *name = row->field[r->column[c]];
    for (*out = 0; *out < t->count; (*out)++)
        if (strcmp(t->name[*out], name) == 0)
            return true;
    if (strlen(name) >= SIM_WAN_NAME_BYTES)
        return report(r, row->line, "a region's name has at most %u bytes",
                      SIM_WAN_NAME_BYTES - 1u);
    if (t->count == SIM_WAN_REGIONS_MAX)
        return report(r, row->line, "more than %u regions", SIM_WAN_REGIONS_MAX);
    t->first_line[t->count] = row->line;
    memcpy(t->name[t->count++], name, strlen(name) + 1u);
    return true;
}

static bool add_row(struct sim_wan_table *t, const struct reader *r, const struct row *row)
{
    uint32_t from, to;
    double rtt_ms, bps;
    for (size_t c = 0; c < COLUMNS; c++) {
        if (r->column[c] >= row->count || row->field[r->column[c]][0] == '\0')
            return report(r, row->line, "%s is missing: a row is from,to,rtt_ms,bandwidth_bps",
                          COLUMN_NAMES[c]);
        if (row->too_long[r->column[c]])
            return report(r, row->line, "%s is too long or not text", COLUMN_NAMES[c]);
    }
    if (row->count > r->width)
        return report(r, row->line, "%zu fields instead of %zu; quote numbers that contain \"%c\"",
                      row->count, r->width, r->separator);
    if (!number(r, row, RTT, 0, RTT_MS_MAX, &rtt_ms) ||
        !number(r, row, BANDWIDTH, 1, BANDWIDTH_BPS_MAX, &bps) || !region(t, r, row, FROM, &from) ||
        !region(t, r, row, TO, &to))
        return false;
    if (t->bandwidth_bps[from][to] != 0)
        report(r, row->line, "warning: replaces an earlier row from %s to %s", t->name[from],
               t->name[to]);
    const double rtt_ns = rtt_ms * 1e6 + 0.5; /* rounded by the conversion */
    t->one_way_ns[from][to] = (int64_t)rtt_ns / 2;
    t->bandwidth_bps[from][to] = (uint64_t)bps;
    t->best_bps = (uint64_t)bps > t->best_bps ? (uint64_t)bps : t->best_bps;
    return true;
}

static bool parse(struct sim_wan_table *t, struct reader *r)
{
    struct row row = {.count = 0};
    size_t ignored[COLUMNS];
    const char *encoding = td_text_begin(&r->rest);
    if (encoding != NULL)
        return report(r, 0, "%s", encoding);
    find_layout(r, &row);
    while (next_row(r, &row)) {
        /* A repeated header, or one whose other columns have names of its own. */
        bool header = is_header(ignored, &row) || strcmp(row.field[0], "from") == 0;
        if (!header && !add_row(t, r, &row))
            return false;
    }
    for (uint32_t a = 0; a < t->count; a++)
        for (uint32_t b = 0; b < t->count; b++)
            if (a != b && t->bandwidth_bps[a][b] == 0)
                return report(r, 0, "has no line from %s to %s (first named in lines %u and %u)",
                              t->name[a], t->name[b], t->first_line[a], t->first_line[b]);
    return t->count > 0 || report(r, 0, "has no rows of from,to,rtt_ms,bandwidth_bps");
}

int sim_wan_table_load(struct sim_wan_table *out, FILE *err, const char *program, const char *path)
{
    struct reader r = {.line = 1,
                       .column = {FROM, TO, RTT, BANDWIDTH},
                       .width = COLUMNS,
                       .err = err,
                       .program = program,
                       .path = path};
    size_t len;
    memset(out, 0, sizeof *out);
    uint8_t *text = td_file_read(path, SIM_WAN_BYTES_MAX, &len);
    if (text == NULL && errno == EFBIG) {
        report(&r, 0, "larger than %u MiB", SIM_WAN_BYTES_MAX >> 20);
        return NODE_EXIT_CONFIG;
    }
    if (text == NULL) {
        report(&r, 0, "cannot open: %s", strerror(errno));
        return NODE_EXIT_NO_INPUT;
    }
    r.rest = td_bytes_of(text, len);
    const bool good = parse(out, &r);
    free(text);
    return good ? NODE_EXIT_OK : NODE_EXIT_CONFIG;
}
