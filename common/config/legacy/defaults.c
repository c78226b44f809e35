#define _GNU_SOURCE /* memmem */
#include "common/config/legacy/defaults.h"

#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "common/config/toml.h"

/* Release 0.1 listed 51 options, and a home of release 0.5 lists ten. */
constexpr uint32_t LISTED_MIN = 30;
static const struct {
    const char *section, *key;
} RETIRED[] = {{"prover", "self_verify"}, {"l1", "contract"}, {"upgrade", "version_2_height"}};
constexpr uint32_t RETIRED_COUNT = sizeof RETIRED / sizeof RETIRED[0];

static bool parse(struct node_config *out, struct td_bytes text)
{
    struct node_config_error why;
    node_config_init(out);
    return node_config_file(out, &why, "", text) == TD_OK;
}

static bool is_listed(const struct node_config *c, enum node_option option)
{
    return c->values[option].origin == NODE_ORIGIN_FILE;
}

/* Whether a choice stands on this line too, as in an inline table. */
static bool is_shared(const struct node_config *file, const bool is_default[NODE_OPTIONS_COUNT],
                      uint32_t line)
{
    for (enum node_option option = 0; option < NODE_OPTIONS_COUNT; option++)
        if (is_listed(file, option) && !is_default[option] && file->values[option].line == line)
            return true;
    return false;
}

/* Fills the lines that repeat a default of the release that wrote them, and returns their number.
 */
static uint32_t find_defaults(uint32_t lines[NODE_OPTIONS_COUNT], const struct node_config *file)
{
    /* prover.device_memory came with release 0.5, which changed prover.in_flight. */
    const char *earlier = is_listed(file, NODE_OPT_PROVER_DEVICE_MEMORY)
                              ? "rpc.tx_fee_cap_gwei = 0"
                              : "rpc.tx_fee_cap_gwei = 0\nprover.in_flight = 4";
    struct node_config defaults;
    uint32_t count = 0;
    const bool good = parse(&defaults, td_bytes_of_text(earlier));
    TD_ASSERT(good);
    bool is_default[NODE_OPTIONS_COUNT];
    for (enum node_option option = 0; option < NODE_OPTIONS_COUNT; option++)
        is_default[option] = is_listed(file, option) && node_config_same(file, &defaults, option);
    for (enum node_option option = 0; option < NODE_OPTIONS_COUNT; option++)
        if (is_default[option] && !is_shared(file, is_default, file->values[option].line))
            lines[count++] = file->values[option].line;
    node_config_reset(&defaults);
    return count;
}

static bool is_retired(const struct node_toml_entry *e)
{
    for (uint32_t i = 0; i < RETIRED_COUNT; i++)
        if (strcmp(e->table, RETIRED[i].section) == 0 && strcmp(e->key, RETIRED[i].key) == 0)
            return true;
    return false;
}

static bool is_alone(const struct node_toml *toml, uint32_t index)
{
    const struct node_toml_entry *e = &toml->entries[index];
    return (index == 0 || e[-1].line != e->line) &&
           (index + 1u == toml->entry_count || e[1].line != e->line);
}

/* Fills the lines that have nothing but a retired option, and returns their number. */
static uint32_t find_retired(uint32_t lines[RETIRED_COUNT], struct td_bytes text)
{
    struct node_toml toml;
    struct node_toml_error where;
    struct td_arena arena;
    uint32_t count = 0;
    void *memory = malloc(NODE_TOML_ARENA_BYTES);
    TD_ASSERT(memory != nullptr);
    td_arena_init(&arena, memory, NODE_TOML_ARENA_BYTES);
    const bool good = node_toml_parse(&toml, &where, &arena, text) == TD_OK;
    for (uint32_t i = 0; good && i < toml.entry_count && count < RETIRED_COUNT; i++)
        if (is_retired(&toml.entries[i]) && is_alone(&toml, i))
            lines[count++] = toml.entries[i].line;
    free(memory);
    return count;
}

/* Returns where the comment begins. */
static char *comment_out(char *text, uint32_t line)
{
    char *at = text;
    for (uint32_t i = 1; i < line; i++)
        at = strchr(at, '\n') + 1;
    memmove(at + 2, at, strlen(at) + 1);
    at[0] = '#';
    at[1] = ' ';
    return at;
}

/* A line goes only if the rest is still a file, which it is not where a list has several lines. */
static void drop_default(char *text, uint32_t line)
{
    struct node_config rest;
    char *at = comment_out(text, line);
    if (!parse(&rest, td_bytes_of_text(text)))
        memmove(at, at + 2, strlen(at + 2) + 1);
    node_config_reset(&rest);
}

char *node_config_migrate(struct td_bytes text)
{
    uint32_t lines[NODE_OPTIONS_COUNT];
    struct node_config file;
    if (memmem(text.ptr, text.len, NODE_CONFIG_MARK, strlen(NODE_CONFIG_MARK)) != nullptr ||
        memchr(text.ptr, '\0', text.len) != nullptr)
        return nullptr;
    const size_t room = text.len + (size_t)2 * (RETIRED_COUNT + NODE_OPTIONS_COUNT) +
                        sizeof "\n" NODE_CONFIG_MARK "\n";
    char *migrated = calloc(room, 1);
    TD_ASSERT(migrated != nullptr);
    memcpy(migrated, text.ptr, text.len);
    const uint32_t retired = find_retired(lines, text);
    for (uint32_t i = 0; i < retired; i++)
        comment_out(migrated, lines[i]);
    const bool good = parse(&file, td_bytes_of_text(migrated));
    const uint32_t count = good ? find_defaults(lines, &file) : 0;
    node_config_reset(&file);
    const bool lists_defaults = retired + count >= LISTED_MIN;
    if (!lists_defaults && retired == 0) {
        free(migrated);
        return nullptr;
    }
    for (uint32_t i = 0; lists_defaults && i < count; i++)
        drop_default(migrated, lines[i]);
    /* A file with a mistake gets no mark, so that its defaults are found once it is mended. */
    const size_t len = strlen(migrated);
    if (good)
        (void)snprintf(migrated + len, room - len, "\n" NODE_CONFIG_MARK "\n");
    return migrated;
}
