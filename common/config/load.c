#define _POSIX_C_SOURCE 200809L
#include <ctype.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/host/escape.h"
#include "base/host/list.h"
#include "base/host/log.h"
#include "base/host/quantity.h"
#include "base/host/text.h"
#include "common/config/options_internal.h"
#include "common/config/suggest.h"

#define WHY_BYTES 240u
#define NAME_BYTES 128u /* "section.key", or "TANDEM_SECTION_KEY" */

__attribute__((format(printf, 2, 3))) static enum td_error fail(struct node_config_error *error,
                                                                const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(error->text, sizeof error->text, format, args);
    va_end(args);
    return TD_E_MALFORMED;
}

/* ---- names: "section.key" of every option, and the sections */

static const char *dotted(size_t option)
{
    static _Thread_local char name[NAME_BYTES];
    const struct node_option_info *o = node_option_info((enum node_option)option);
    snprintf(name, sizeof name, "%s.%s", o->section, o->key);
    return name;
}

static const char *variable(size_t option)
{
    static _Thread_local char name[NAME_BYTES];
    const struct node_option_info *o = node_option_info((enum node_option)option);
    int len = snprintf(name, sizeof name, "TANDEM_%s_%s", o->section, o->key);
    for (int i = 0; i < len; i++)
        name[i] = (char)toupper((unsigned char)name[i]);
    return name;
}

static const char *section_of(size_t option)
{
    return node_option_info((enum node_option)option)->section;
}

/* The option called `name`, or NODE_OPTIONS_COUNT. */
static size_t find(const char *name, const char *(*name_of)(size_t))
{
    for (size_t i = 0; i < NODE_OPTIONS_COUNT; i++)
        if (strcmp(name, name_of(i)) == 0)
            return i;
    return NODE_OPTIONS_COUNT;
}

/* "; did you mean X?", or nothing. */
static const char *suggestion(char out[NAME_BYTES + 24u], const char *name,
                              const char *(*name_of)(size_t))
{
    size_t near = node_suggest(name, name_of, NODE_OPTIONS_COUNT);
    out[0] = '\0';
    if (near < NODE_OPTIONS_COUNT)
        snprintf(out, NAME_BYTES + 24u, "; did you mean \"%s\"?", name_of(near));
    return out;
}

/* ---- values */

/* This option was one URL up to release 0.2.  So a string still stands for its list, a comma that
 * no URL follows belongs to the URL, and a list of up to one is printed as a string. */
static bool was_single(const struct node_option_info *o)
{
    return o == node_option_info(NODE_OPT_L1_BEACON);
}

/* A value as a variable, a flag or the table of defaults says it. */
static bool set_text(struct node_option_value *v, const struct node_option_info *o,
                     const char *text, char why[WHY_BYTES])
{
    char item[NODE_OPTION_TEXT_MAX + 8u]; /* what is too long stays so */
    const char *comma = strchr(text, ',');
    const bool single = was_single(o) && text[0] != '[' && comma != NULL && comma[1] != '\0' &&
                        strstr(comma, "://") == NULL;
    if (!o->list || single)
        return node_option_add_text(v, o, text, why, WHY_BYTES);
    const bool spaced = o->kind == NODE_OPTION_TEXT || o->kind == NODE_OPTION_LABEL;
    while (td_list_next(item, sizeof item, &text, spaced ? TD_LIST_TEXTS : TD_LIST_WORDS)) {
        if (item[0] == '\0' || v->count == NODE_OPTION_ITEMS_MAX) {
            node_option_expected(why, WHY_BYTES, o);
            return false;
        }
        if (!node_option_add_text(v, o, item, why, WHY_BYTES))
            return false;
    }
    return true;
}

/* A size or a price is a number, or a string with a unit. */
static bool add_quantity(struct node_option_value *v, const struct node_option_info *o,
                         const struct node_toml_value *t, char why[WHY_BYTES])
{
    char text[TD_GWEI_TEXT_BYTES] = "";
    if (t->type == NODE_TOML_INTEGER)
        snprintf(text, sizeof text, "%" PRId64, t->integer);
    else if (t->type == NODE_TOML_FLOAT && t->integer > 0 && o->kind == NODE_OPTION_GWEI)
        return node_option_add_number(v, o, t->integer, why, WHY_BYTES);
    return node_option_add_text(v, o, t->type == NODE_TOML_STRING ? t->text : text, why, WHY_BYTES);
}

static bool add_toml(struct node_option_value *v, const struct node_option_info *o,
                     const struct node_toml_value *t, char why[WHY_BYTES])
{
    if (o->kind == NODE_OPTION_BYTES || o->kind == NODE_OPTION_GWEI)
        return add_quantity(v, o, t, why);
    bool number = o->kind == NODE_OPTION_INTEGER;
    enum node_toml_type want = number                           ? NODE_TOML_INTEGER
                               : o->kind == NODE_OPTION_BOOLEAN ? NODE_TOML_BOOLEAN
                                                                : NODE_TOML_STRING;
    if (t->type != want) {
        node_option_expected(why, WHY_BYTES, o);
        size_t len = strlen(why);
        snprintf(why + len, WHY_BYTES - len, "; found %s%s", node_toml_type_text(t->type),
                 want == NODE_TOML_STRING      ? ": write it in quotes"
                 : t->type == NODE_TOML_STRING ? ": leave out the quotes"
                                               : "");
        return false;
    }
    if (want == NODE_TOML_STRING)
        return node_option_add_text(v, o, t->text, why, WHY_BYTES);
    return node_option_add_number(v, o, number ? t->integer : t->boolean, why, WHY_BYTES);
}

static bool set_toml(struct node_option_value *v, const struct node_option_info *o,
                     const struct node_toml_value *t, const struct node_toml_value **at,
                     char why[WHY_BYTES])
{
    *at = t;
    if (!o->list)
        return add_toml(v, o, t, why);
    if (t->type == NODE_TOML_STRING && was_single(o))
        return set_text(v, o, t->text, why);
    if (t->type != NODE_TOML_ARRAY) {
        node_option_expected(why, WHY_BYTES, o);
        return false;
    }
    for (uint32_t i = 0; i < t->item_count; i++) {
        *at = &t->items[i];
        if (!add_toml(v, o, *at, why))
            return false;
    }
    return true;
}

static void replace(struct node_option_value *old, struct node_option_value *by,
                    enum node_option_origin origin)
{
    node_option_clear(old);
    *old = *by;
    old->origin = origin;
}

void node_config_init(struct node_config *c)
{
    char why[WHY_BYTES];
    memset(c, 0, sizeof *c);
    for (size_t i = 0; i < NODE_OPTIONS_COUNT; i++) {
        const struct node_option_info *o = node_option_info((enum node_option)i);
        TD_ASSERT(set_text(&c->values[i], o, o->initial, why));
    }
}

void node_config_reset(struct node_config *c)
{
    for (size_t i = 0; i < NODE_OPTIONS_COUNT; i++)
        node_option_clear(&c->values[i]);
    free(c->file);
    c->file = NULL;
}

/* ---- the file */

static enum td_error unknown_key(struct node_config_error *error, const char *file,
                                 const struct node_toml_entry *e)
{
    char near[NAME_BYTES + 24u], name[2u * NODE_TOML_NAME_MAX + 2u];
    snprintf(name, sizeof name, "%s.%s", e->table, e->key);
    return fail(error, "%s:%u:%u: unknown option \"%s\"%s\n`tandem config defaults` lists them",
                file, e->line, e->column, name, suggestion(near, name, dotted));
}

static enum td_error check_tables(struct node_config_error *error, const char *file,
                                  const struct node_toml *toml)
{
    char near[NAME_BYTES + 24u];
    for (uint32_t i = 0; i < toml->table_count; i++) {
        const struct node_toml_table *t = &toml->tables[i];
        const char *dot = strrchr(t->name, '.');
        if (dot != NULL && find(dot + 1, section_of) < NODE_OPTIONS_COUNT)
            return fail(
                error,
                "%s:%u:1: unknown section [%s]\nA dotted key belongs to the [section] above "
                "it: move it to the top of the file, or into [%s]",
                file, t->line, t->name, dot + 1);
        if (dot != NULL && find(t->name, dotted) < NODE_OPTIONS_COUNT)
            return fail(error, "%s:%u:1: %s is an option and takes a value, not a table", file,
                        t->line, t->name);
        if (find(t->name, section_of) == NODE_OPTIONS_COUNT)
            return fail(error, "%s:%u:1: unknown section [%s]%s", file, t->line, t->name,
                        suggestion(near, t->name, section_of));
        if (t->repeated)
            return fail(error, "%s:%u:1: [[%s]] is written [%s], once", file, t->line, t->name,
                        t->name);
    }
    return TD_OK;
}

static enum td_error apply_entry(struct node_config *c, struct node_config_error *error,
                                 const char *file, const struct node_toml_entry *e)
{
    char name[2u * NODE_TOML_NAME_MAX + 2u], why[WHY_BYTES];
    const struct node_toml_value *at;
    struct node_option_value v = {0};
    snprintf(name, sizeof name, "%s.%s", e->table, e->key);
    size_t option = find(name, dotted);
    if (option == NODE_OPTIONS_COUNT)
        return unknown_key(error, file, e);
    if (!set_toml(&v, node_option_info((enum node_option)option), &e->value, &at, why)) {
        node_option_clear(&v);
        return fail(error, "%s:%u:%u: %s: expected %s", file, at->line, at->column, name, why);
    }
    replace(&c->values[option], &v, NODE_ORIGIN_FILE);
    c->values[option].line = e->line;
    c->values[option].column = e->column;
    return TD_OK;
}

enum td_error node_config_file(struct node_config *c, struct node_config_error *error,
                               const char *name, struct td_bytes text)
{
    struct node_toml toml;
    struct node_toml_error where;
    struct td_arena arena;
    void *memory = malloc(NODE_TOML_ARENA_BYTES);
    TD_ASSERT(memory != NULL);
    td_arena_init(&arena, memory, NODE_TOML_ARENA_BYTES);
    enum td_error err = node_toml_parse(&toml, &where, &arena, text);
    if (err != TD_OK)
        err = fail(error, "%s:%u:%u: %s", name, where.line, where.column, where.text);
    else
        err = check_tables(error, name, &toml);
    for (uint32_t i = 0; err == TD_OK && i < toml.entry_count; i++)
        err = apply_entry(c, error, name, &toml.entries[i]);
    free(memory);
    free(c->file);
    c->file = strdup(name);
    TD_ASSERT(c->file != NULL);
    return err;
}

/* ---- environment and flags */

/* `text`, or its form without secrets in out[size].  A URL whose scheme was forgotten has its key
 * all the same. */
static const char *hide(char *out, size_t size, const struct node_option_info *o, const char *text)
{
    const char *digits = strncmp(text, "0x", 2) == 0 ? text + 2 : text;
    const bool url = strstr(text, "://") != NULL || o == node_option_info(NODE_OPT_L1_ENDPOINTS) ||
                     o == node_option_info(NODE_OPT_L1_BEACON) ||
                     o == node_option_info(NODE_OPT_DA_MEMBERS) ||
                     o == node_option_info(NODE_OPT_PROVER_QUEUE);
    if (url) {
        (void)td_url_redact(out, size, td_bytes_of_text(text));
        return out;
    }
    /* By mistake: libpq's other form, or a secret key for its file's name. */
    const bool key = o->kind == NODE_OPTION_TEXT && strspn(digits, "0123456789abcdefABCDEF") == 64;
    return key || strstr(text, "password=") != NULL ? "***" : text;
}

static enum td_error apply_text(struct node_config *c, struct node_config_error *error,
                                size_t option, const char *name, const char *text,
                                enum node_option_origin origin)
{
    char why[WHY_BYTES], shown[160], redacted[160];
    struct node_option_value v = {0};
    if (!set_text(&v, node_option_info((enum node_option)option), text, why)) {
        node_option_clear(&v);
        text = hide(redacted, sizeof redacted, node_option_info((enum node_option)option), text);
        return fail(error, "%s: \"%s\": expected %s", name,
                    td_text_printable(shown, sizeof shown, text), why);
    }
    replace(&c->values[option], &v, origin);
    return TD_OK;
}

/* The value of a TANDEM_… variable that is not the command line's, and its name; else NULL. */
static const char *our_variable(char name[NAME_BYTES], const char *entry)
{
    const char *equals = strchr(entry, '=');
    if (equals == NULL || strncmp(entry, "TANDEM_", 7) != 0)
        return NULL;
    snprintf(name, NAME_BYTES, "%.*s", (int)(equals - entry), entry);
    bool other = strcmp(name, "TANDEM_HOME") == 0 || strcmp(name, "TANDEM_CONFIG") == 0 ||
                 strcmp(name, "TANDEM_TESTNET") == 0;
    return other ? NULL : equals + 1;
}

/* Kubernetes describes a service "tandem-x" by TANDEM_X_PORT=tcp://…, TANDEM_X_PORT_80_TCP… and
 * TANDEM_X_SERVICE_…. */
static bool describes_service(const char *name, const char *text)
{
    const char *port = strstr(name, "_PORT");
    bool link = strncmp(text, "tcp://", 6) == 0 || strncmp(text, "udp://", 6) == 0 ||
                strncmp(text, "sctp://", 7) == 0;
    return strstr(name, "_SERVICE_HOST") != NULL || strstr(name, "_SERVICE_PORT") != NULL ||
           (port != NULL && (link || (port[5] == '_' && isdigit((unsigned char)port[6]))));
}

enum td_error node_config_environment(struct node_config *c, struct node_config_error *error,
                                      char *const *environment)
{
    char name[NAME_BYTES];
    for (size_t i = 0; environment[i] != NULL; i++) {
        const char *text = our_variable(name, environment[i]);
        size_t option = text == NULL ? NODE_OPTIONS_COUNT : find(name, variable);
        if (option == NODE_OPTIONS_COUNT || describes_service(name, text))
            continue;
        enum td_error err = apply_text(c, error, option, name, text, NODE_ORIGIN_ENVIRONMENT);
        if (err != TD_OK)
            return err;
    }
    return TD_OK;
}

bool node_config_unknown_variables(struct node_config_error *warning, char *const *environment)
{
    char name[NAME_BYTES], shown[64], near[NAME_BYTES + 24u];
    char *text = warning->text;
    const size_t room = sizeof warning->text - 32u; /* the rest is for "and N more" */
    size_t len = 0, left_off = 0;
    /* Possible typing mistakes first: a pod has dozens of service variables. */
    for (int services = 0; services < 2; services++)
        for (size_t i = 0; environment[i] != NULL; i++) {
            const char *value = our_variable(name, environment[i]);
            if (value == NULL || describes_service(name, value) != (services == 1) ||
                (services == 0 && find(name, variable) < NODE_OPTIONS_COUNT))
                continue;
            size_t option =
                services ? NODE_OPTIONS_COUNT : node_suggest(name, variable, NODE_OPTIONS_COUNT);
            near[0] = '\0';
            if (option < NODE_OPTIONS_COUNT)
                snprintf(near, sizeof near, " (did you mean %s?)", variable(option));
            int more = snprintf(text + len, room - len, "%s%s%s",
                                len == 0 ? "ignored, as no option has this variable: " : ", ",
                                td_text_printable(shown, sizeof shown, name), near);
            if ((size_t)more < room - len)
                len += (size_t)more;
            else
                left_off++;
        }
    text[len] = '\0';
    if (left_off > 0)
        snprintf(text + len, sizeof warning->text - len, " and %zu more", left_off);
    return len > 0;
}

enum td_error node_config_flag(struct node_config *c, struct node_config_error *error,
                               const char *name, const char *text)
{
    char flag[NAME_BYTES], near[NAME_BYTES + 24u];
    size_t option = find(name, dotted);
    if (option == NODE_OPTIONS_COUNT)
        return fail(error, "--%.80s: no such option%s", name, suggestion(near, name, dotted));
    snprintf(flag, sizeof flag, "--%s", name);
    return apply_text(c, error, option, flag, text, NODE_ORIGIN_FLAG);
}

/* ---- values */

static const struct node_option_value *value(const struct node_config *c, enum node_option option,
                                             bool list)
{
    TD_ASSERT(option < NODE_OPTIONS_COUNT && node_option_info(option)->list == list);
    return &c->values[option];
}

const char *node_config_text(const struct node_config *c, enum node_option option)
{
    const char *text = value(c, option, false)->items[0].text;
    TD_ASSERT(text != NULL);
    return text;
}

int64_t node_config_number(const struct node_config *c, enum node_option option)
{
    return value(c, option, false)->items[0].number;
}

bool node_config_boolean(const struct node_config *c, enum node_option option)
{
    TD_ASSERT(node_option_info(option)->kind == NODE_OPTION_BOOLEAN);
    return value(c, option, false)->items[0].number == 1;
}

uint32_t node_config_count(const struct node_config *c, enum node_option option)
{
    return value(c, option, true)->count;
}

const struct node_option_item *node_config_item(const struct node_config *c,
                                                enum node_option option, uint32_t index)
{
    TD_ASSERT(index < value(c, option, true)->count);
    return &c->values[option].items[index];
}

bool node_config_same(const struct node_config *a, const struct node_config *b,
                      enum node_option option)
{
    const struct node_option_value *v = &a->values[option], *w = &b->values[option];
    bool same = v->count == w->count;
    for (uint32_t i = 0; same && i < v->count; i++) {
        const struct node_option_item *x = &v->items[i], *y = &w->items[i];
        same = x->number == y->number && (x->text == NULL) == (y->text == NULL) &&
               (x->text == NULL || strcmp(x->text, y->text) == 0);
    }
    return same;
}

/* ---- printing */

/* URLs as the log has them: without credentials and access keys. */
static void print_piece(void *out, const char *bytes, size_t len)
{
    fwrite(bytes, 1, len, out);
}

static void print_text(FILE *out, const struct node_option_info *o, const char *text)
{
    char redacted[NODE_OPTION_TEXT_MAX + 16u];
    text = hide(redacted, sizeof redacted, o, text);
    fputc('"', out);
    td_json_escape(print_piece, out, td_bytes_of_text(text), TD_ESCAPE_SHORT);
    fputc('"', out);
}

static void print_item(FILE *out, const struct node_option_info *o,
                       const struct node_option_item *item)
{
    char gwei[TD_GWEI_TEXT_BYTES];
    if (o->kind == NODE_OPTION_INTEGER || o->kind == NODE_OPTION_BYTES)
        fprintf(out, "%" PRId64, item->number);
    else if (o->kind == NODE_OPTION_GWEI)
        fputs(td_gwei_print(gwei, (uint64_t)item->number), out);
    else if (o->kind == NODE_OPTION_BOOLEAN)
        fputs(item->number ? "true" : "false", out);
    else
        print_text(out, o, item->text);
}

static void print_origin(FILE *out, const struct node_config *c, size_t option)
{
    const struct node_option_value *v = &c->values[option];
    switch (v->origin) {
    case NODE_ORIGIN_DEFAULT:
        fputs("  # default", out);
        break;
    case NODE_ORIGIN_FILE:
        fprintf(out, "  # %s:%u:%u", c->file, v->line, v->column);
        break;
    case NODE_ORIGIN_ENVIRONMENT:
        fprintf(out, "  # %s in the environment", variable(option));
        break;
    case NODE_ORIGIN_FLAG:
        fprintf(out, "  # --%s", dotted(option));
        break;
    }
}

static void print_option(FILE *out, const struct node_config *c, size_t option, bool origin)
{
    const struct node_option_info *o = node_option_info((enum node_option)option);
    const struct node_option_value *v = &c->values[option];
    const bool brackets = o->list && (v->count > 1 || !was_single(o));
    fprintf(out, "%s = %s", o->key, brackets ? "[" : v->count == 0 ? "\"\"" : "");
    for (uint32_t k = 0; k < v->count; k++) {
        fputs(k == 0 ? "" : ", ", out);
        print_item(out, o, &v->items[k]);
    }
    fputs(brackets ? "]" : "", out);
    if (origin)
        print_origin(out, c, option);
    fputc('\n', out);
}

static void print_section(FILE *out, size_t option)
{
    const char *section = section_of(option);
    if (option == 0 || strcmp(section, section_of(option - 1)) != 0)
        fprintf(out, "%s[%s]\n", option == 0 ? "" : "\n", section);
}

void node_config_print(const struct node_config *c, FILE *out, bool origins)
{
    for (size_t i = 0; i < NODE_OPTIONS_COUNT; i++) {
        print_section(out, i);
        print_option(out, c, i, origins);
    }
    fputs("\n" NODE_CONFIG_MARK "\n", out);
}

void node_config_print_commented(const struct node_config *c, FILE *out)
{
    for (size_t i = 0; i < NODE_OPTIONS_COUNT; i++) {
        const struct node_option_info *o = node_option_info((enum node_option)i);
        char expected[160];
        node_option_expected(expected, sizeof expected, o);
        print_section(out, i);
        fprintf(out, "# %s\n# expects %s\n", o->summary, expected);
        print_option(out, c, i, false);
    }
    fputs("\n" NODE_CONFIG_MARK "\n", out);
}
