#define _GNU_SOURCE /* asprintf, strndup, strchrnul */
#include "testnet/virtual/swarm/draft.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/host/text.h"
#include "testnet/runner/scenario.h"

static char *copy_of(const char *text, size_t len)
{
    char *copy = strndup(text, len);
    TD_ASSERT(copy != NULL);
    return copy;
}

static void make_room(struct draft *d, uint32_t count)
{
    *d = (struct draft){calloc(count, sizeof *d->tables), count};
    TD_ASSERT(d->tables != NULL);
}

bool draft_split(struct draft *out, struct node_toml_error *why, struct td_bytes text)
{
    struct node_toml toml;
    struct td_arena arena;
    void *memory = malloc(NODE_TOML_ARENA_BYTES);
    TD_ASSERT(memory != NULL);
    td_arena_init(&arena, memory, NODE_TOML_ARENA_BYTES);
    *out = (struct draft){};
    if (node_toml_parse(&toml, why, &arena, text) == TD_OK)
        make_room(out, toml.table_count + 1u);
    (void)td_text_begin(&text);
    size_t end = 0;
    for (uint32_t i = 0, line = 1; i < out->count; i++) {
        const size_t begin = end;
        for (; end < text.len && (i == toml.table_count || line < toml.tables[i].line); end++)
            line += text.ptr[end] == '\n';
        out->tables[i] = copy_of((const char *)text.ptr + begin, end - begin);
    }
    free(memory);
    return out->count > 0;
}

void draft_copy(struct draft *out, const struct draft *from)
{
    draft_free(out);
    make_room(out, from->count);
    for (uint32_t i = 0; i < from->count; i++)
        out->tables[i] = from->tables[i] != NULL ? copy_of(from->tables[i], SIZE_MAX) : NULL;
}

void draft_free(struct draft *d)
{
    for (uint32_t i = 0; i < d->count; i++)
        free(d->tables[i]);
    free((void *)d->tables);
    *d = (struct draft){};
}

void draft_print(FILE *out, const struct draft *d)
{
    for (uint32_t i = 0; i < d->count; i++)
        fputs(d->tables[i] != NULL ? d->tables[i] : "", out);
}

bool draft_write(const struct draft *d, const char *path)
{
    FILE *file = fopen(path, "we");
    if (file != NULL)
        draft_print(file, d);
    return file != NULL && fclose(file) == 0;
}

void draft_remove(struct draft *d, uint32_t table)
{
    free(d->tables[table]);
    d->tables[table] = NULL;
}

uint32_t draft_line(const struct draft *d, uint32_t table)
{
    uint32_t line = 1;
    for (uint32_t i = 0; i < table; i++)
        for (const char *at = d->tables[i]; at != NULL && *at != '\0'; at++)
            line += *at == '\n';
    return line;
}

uint32_t draft_count(const struct draft *d, const char *header)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < d->count; i++)
        count += draft_is(d->tables[i], header);
    return count;
}

/* ---- one table */

bool draft_is(const char *table, const char *header)
{
    for (; table != NULL && *header != '\0'; header++) {
        table += strspn(table, " \t");
        if (*table++ != *header)
            return false;
    }
    return table != NULL;
}

/* Returns the end of the line, or of the string of several lines that begins on it. */
static const char *end_of(const char *line)
{
    const char *value = line + strcspn(line, "=#\n");
    value += *value == '=' ? 1u + strspn(value + 1, " \t") : 0;
    const char *quotes = *value == '"' ? "\"\"\"" : "'''";
    const char *close = strncmp(value, quotes, 3) == 0 ? strstr(value + 3, quotes) : NULL;
    return strchrnul(close != NULL ? close : line, '\n');
}

/* Returns the beginning of the line with this key, or NULL. */
static const char *line_of(const char *table, const char *key)
{
    for (const char *line = table; line != NULL && *(line = end_of(line)) != '\0';) {
        const char *name = ++line;
        name += strspn(name, " \t");
        if (strncmp(name, key, strlen(key)) == 0 &&
            name[strlen(key) + strspn(name + strlen(key), " \t")] == '=')
            return line;
    }
    return NULL;
}

bool draft_get(char out[DRAFT_VALUE_BYTES], const char *table, const char *key)
{
    const char *line = line_of(table, key);
    if (line == NULL)
        return false;
    const char *value = strchr(line, '=') + 1;
    value += strspn(value, " \t");
    const bool is_text = *value == '"' || *value == '\'';
    value += is_text;
    (void)snprintf(out, DRAFT_VALUE_BYTES, "%.*s",
                   (int)strcspn(value, is_text ? "\"'\n" : " \t#\r\n"), value);
    return true;
}

void draft_set(char **table, const char *key, const char *value, bool is_text)
{
    const char *line = line_of(*table, key), *quote = is_text ? "\"" : "";
    /* A new key comes first, since comments on the next table end this one. */
    const char *rest = line != NULL ? end_of(line) : strchrnul(*table, '\n');
    const int before = (int)((line != NULL ? line - 1 : rest) - *table);
    char *changed;
    const int len = value == NULL ? asprintf(&changed, "%.*s%s", before, *table, rest)
                                  : asprintf(&changed, "%.*s\n%s = %s%s%s%s", before, *table, key,
                                             quote, value, quote, rest);
    TD_ASSERT(len > 0);
    free(*table);
    *table = changed;
}

bool draft_get_ms(int64_t *out, const char *table, const char *key)
{
    char value[DRAFT_VALUE_BYTES];
    return draft_get(value, table, key) &&
           testnet_duration_parse(out, value, false, SCENARIO_MS_MAX);
}

void draft_set_ms(char **table, const char *key, int64_t ms)
{
    char value[DRAFT_VALUE_BYTES];
    (void)snprintf(value, sizeof value, "%" PRId64 "%s", ms % 1000 == 0 ? ms / 1000 : ms,
                   ms % 1000 == 0 ? "s" : "ms");
    draft_set(table, key, value, true);
}
