#define _GNU_SOURCE /* memmem */
#include "common/config/legacy/defaults.h"

#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"

/* Release 0.1 listed 51 options, and a home of release 0.5 lists ten. */
constexpr uint32_t LISTED_MIN = 30;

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

/* A line goes only if the rest is still a file, which it is not where a list has several lines. */
static void comment_out(char *text, uint32_t line)
{
    struct node_config rest;
    char *at = text;
    for (uint32_t i = 1; i < line; i++)
        at = strchr(at, '\n') + 1;
    memmove(at + 2, at, strlen(at) + 1);
    at[0] = '#';
    at[1] = ' ';
    if (!parse(&rest, td_bytes_of_text(text)))
        memmove(at, at + 2, strlen(at + 2) + 1);
    node_config_reset(&rest);
}

char *node_config_migrate(struct td_bytes text)
{
    uint32_t lines[NODE_OPTIONS_COUNT], count = 0;
    struct node_config file;
    if (memmem(text.ptr, text.len, NODE_CONFIG_MARK, strlen(NODE_CONFIG_MARK)) != nullptr)
        return nullptr;
    if (parse(&file, text))
        count = find_defaults(lines, &file);
    node_config_reset(&file);
    if (count < LISTED_MIN)
        return nullptr;
    const size_t room = text.len + (size_t)2 * count + sizeof "\n" NODE_CONFIG_MARK "\n";
    char *migrated = calloc(room, 1);
    TD_ASSERT(migrated != nullptr);
    memcpy(migrated, text.ptr, text.len);
    for (uint32_t i = 0; i < count; i++)
        comment_out(migrated, lines[i]);
    const size_t len = strlen(migrated);
    (void)snprintf(migrated + len, room - len, "\n" NODE_CONFIG_MARK "\n");
    return migrated;
}
