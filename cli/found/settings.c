#define _POSIX_C_SOURCE 200809L
#include "cli/found/settings.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/host/escape.h"
#include "base/host/quantity.h"

/* The options that most operators change, which every new home therefore lists. */
static const bool USUAL[NODE_OPTIONS_COUNT] = {
    [NODE_OPT_NODE_NAME] = true,   [NODE_OPT_NODE_ROLE] = true,
    [NODE_OPT_P2P_LISTEN] = true,  [NODE_OPT_P2P_EXTERNAL_ADDRESS] = true,
    [NODE_OPT_P2P_PEERS] = true,   [NODE_OPT_RPC_HTTP] = true,
    [NODE_OPT_OPS_LISTEN] = true,  [NODE_OPT_STORAGE_PRUNE] = true,
    [NODE_OPT_PROVER_MODE] = true, [NODE_OPT_L1_ENDPOINTS] = true,
};

struct edit {
    char **text;
    const struct node_config *wanted;
    struct node_config before;
    enum node_option option;
};

struct buffer {
    FILE *stream;
    char *text;
    size_t len;
};

static FILE *buffer_open(struct buffer *b)
{
    b->stream = open_memstream(&b->text, &b->len);
    TD_ASSERT(b->stream != NULL);
    return b->stream;
}

static char *buffer_close(struct buffer *b)
{
    TD_ASSERT(fclose(b->stream) == 0);
    return b->text;
}

static void put_piece(void *out, const char *bytes, size_t len)
{
    fwrite(bytes, 1, len, out);
}

/* Unlike node_config_print, with the credentials of URLs. */
static void print_value(FILE *out, const struct node_config *c, enum node_option option)
{
    const struct node_option_info *o = node_option_info(option);
    const struct node_option_value *v = &c->values[option];
    fputs(o->list ? "[" : "", out);
    for (uint32_t i = 0; i < v->count; i++) {
        fputs(i == 0 ? "" : ", ", out);
        if (o->kind == NODE_OPTION_BOOLEAN) {
            fputs(v->items[i].number != 0 ? "true" : "false", out);
        } else if (o->kind == NODE_OPTION_GWEI) {
            char gwei[TD_GWEI_TEXT_BYTES];
            fputs(td_gwei_print(gwei, (uint64_t)v->items[i].number), out);
        } else if (v->items[i].text == NULL) {
            fprintf(out, "%" PRId64, v->items[i].number);
        } else {
            fputc('"', out);
            td_json_escape(put_piece, out, td_bytes_of_text(v->items[i].text), TD_ESCAPE_SHORT);
            fputc('"', out);
        }
    }
    fputs(o->list ? "]" : "", out);
}

char *node_settings_template(const bool chosen[NODE_OPTIONS_COUNT])
{
    struct buffer b;
    struct node_config defaults;
    const char *section = "";
    node_config_init(&defaults);
    fputs("# Options of this node; what all nodes must have equal is in genesis.json.\n"
          "# `tandem config defaults` lists all options, and `tandem config check` checks this "
          "file.\n",
          buffer_open(&b));
    for (enum node_option option = 0; option < NODE_OPTIONS_COUNT; option++) {
        const struct node_option_info *o = node_option_info(option);
        if (!USUAL[option] && !chosen[option])
            continue;
        if (strcmp(section, o->section) != 0)
            fprintf(b.stream, "\n[%s]\n", o->section);
        section = o->section;
        fprintf(b.stream, "%s = ", o->key);
        print_value(b.stream, &defaults, option);
        fprintf(b.stream, " # %s\n", o->summary);
    }
    node_config_reset(&defaults);
    return buffer_close(&b);
}

static bool parse(struct node_config *c, const char *text)
{
    struct node_config_error why;
    node_config_init(c);
    return node_config_file(c, &why, "", td_bytes_of_text(text)) == TD_OK;
}

/* Put LEAD VALUE TAIL in the place of [from, to), if that has the wanted effect and no other. */
static bool try_edit(struct edit *e, const char *from, const char *to, const char *lead,
                     const char *tail)
{
    struct buffer b;
    struct node_config after;
    fwrite(*e->text, 1, (size_t)(from - *e->text), buffer_open(&b));
    fputs(lead, b.stream);
    print_value(b.stream, e->wanted, e->option);
    fprintf(b.stream, "%s%s", tail, to);
    char *edited = buffer_close(&b);
    bool good = parse(&after, edited);
    for (enum node_option i = 0; good && i < NODE_OPTIONS_COUNT; i++)
        good = node_config_same(&after, i == e->option ? e->wanted : &e->before, i);
    good = good && after.values[e->option].origin == NODE_ORIGIN_FILE;
    node_config_reset(&after);
    free(good ? *e->text : edited);
    if (good)
        *e->text = edited;
    return good;
}

/* The option is on this line, and its value ends on it or on a later one. */
static bool replace(struct edit *e, uint32_t line)
{
    const char *at = *e->text;
    for (uint32_t i = 1; i < line && strchr(at, '\n') != NULL; i++)
        at = strchr(at, '\n') + 1;
    const char *equals = strchr(at, '=');
    if (equals == NULL)
        return false;
    for (const char *end = equals; *end != '\0';) {
        end += 1u + strcspn(end + 1, "#\r\n");
        if (try_edit(e, equals, end, "= ", *end == '#' ? " " : ""))
            return true;
    }
    return false;
}

/* Under its section's header, in a new section at the end, or as a dotted key at the top. */
static bool insert(struct edit *e)
{
    const struct node_option_info *o = node_option_info(e->option);
    const char *text = *e->text, *end = text + strlen(text);
    char header[80], lead[160];
    snprintf(header, sizeof header, "[%s]", o->section);
    snprintf(lead, sizeof lead, "\n%s = ", o->key);
    for (const char *at = text; (at = strstr(at, header)) != NULL; at++) {
        const char *line_end = at + strcspn(at, "\r\n");
        if (try_edit(e, line_end, line_end, lead, ""))
            return true;
    }
    snprintf(lead, sizeof lead, "\n%s\n%s = ", header, o->key);
    if (try_edit(e, end, end, lead, "\n"))
        return true;
    snprintf(lead, sizeof lead, "%s.%s = ", o->section, o->key);
    text += strncmp(text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
    return try_edit(e, text, text, lead, "\n");
}

bool node_settings_put(char **text, const struct node_config *wanted, enum node_option option)
{
    struct edit e = {.text = text, .wanted = wanted, .option = option};
    bool good = parse(&e.before, *text);
    const struct node_option_value *old = &e.before.values[option];
    if (good && (old->origin != NODE_ORIGIN_FILE || !node_config_same(&e.before, wanted, option)))
        good = old->origin == NODE_ORIGIN_FILE ? replace(&e, old->line) : insert(&e);
    node_config_reset(&e.before);
    return good;
}
