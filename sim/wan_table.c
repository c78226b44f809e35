#include "sim/wan_table.h"

#include <ctype.h>
#include <errno.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "base/host/csv.h"
#include "base/host/file.h"
#include "base/host/text.h"
#include "common/exit_codes.h"

#define FIELD_BYTES 64u /* longer ones are no names or numbers; other columns may have them */
#define RTT_MS_MAX 1e7
#define BANDWIDTH_BPS_MAX 1e18

enum column { FROM, TO, RTT, BANDWIDTH, COLUMNS };
static const char *const COLUMN_NAMES[COLUMNS] = {"from", "to", "rtt_ms", "bandwidth_bps"};

struct row {
    char field[TD_CSV_FIELDS_MAX][FIELD_BYTES];
    bool too_long[TD_CSV_FIELDS_MAX];
    size_t count; /* up to the last field that is not empty */
    uint32_t line;
};

struct reader {
    struct td_csv csv;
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
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): only where a file is compiled twice */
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

static bool next_row(struct reader *r, struct row *row)
{
    struct td_csv_row found = {.count = 0};
    const bool any = td_csv_next(&r->csv, &found);
    row->count = found.count;
    row->line = found.line;
    for (size_t i = 0; i < found.count; i++) {
        const struct td_bytes field = found.fields[i];
        row->too_long[i] = field.len >= FIELD_BYTES || memchr(field.ptr, 0, field.len) != NULL;
        (void)snprintf(row->field[i], FIELD_BYTES, "%.*s", (int)field.len, (const char *)field.ptr);
    }
    return any;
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
    for (const char *s = TD_CSV_SEPARATORS; *s != '\0'; s++) {
        struct reader trial = *r;
        trial.csv.separator = *s;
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
    r->csv.separator = separator;
}

/* ---- values */

static bool number(const struct reader *r, const struct row *row, enum column c, double least,
                   double most, double *out)
{
    char plain[FIELD_BYTES], *end = plain;
    const char *text = row->field[r->column[c]], *fault = td_csv_number(plain, text);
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
                      row->count, r->width, r->csv.separator);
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
    const char *encoding = td_text_begin(&r->csv.rest);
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
    struct reader r = {.csv.line = 1,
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
    r.csv.rest = td_bytes_of(text, len);
    const bool good = parse(out, &r);
    free(text);
    return good ? NODE_EXIT_OK : NODE_EXIT_CONFIG;
}
