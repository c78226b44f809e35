/* What a run has reached, by the logs and exit codes of its daemons.  Each is a key such as
 * "code T1204", "exit 74" or "log storage the disk has space again", whose value says when and on
 * which node it was first seen. */
#define _POSIX_C_SOURCE 200809L
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/host/log.h"
#include "testnet/runner/scenario_run.h"

#define JSON_BEGIN "{\"ts\":\""
constexpr size_t KEY_BYTES = 96;
constexpr int64_t DAY_MS = 86'400'000;

/* Returns false for a line that says nothing of its own, such as a report of progress. */
static bool key_of(char key[KEY_BYTES], const char *line)
{
    const char *level = line + TD_TIMESTAMP_TEXT_BYTES, *code = strstr(line, " code=T");
    if (code != NULL)
        return snprintf(key, KEY_BYTES, "code %.5s", code + strlen(" code=")) > 0;
    if (strncmp(level, "INFO ", strlen("INFO ")) != 0)
        return false;
    const char *text = level + strlen("INFO ");
    size_t len = strcspn(text, "=\n");
    while (len > 0 && text[len] != ' ' && text[len] != '\n') /* back over the first field's name */
        len--;
    (void)snprintf(key, KEY_BYTES, "log %.*s", (int)len, text);
    for (const char *at = key; *at != '\0'; at++)
        if (!isprint((unsigned char)*at)) /* a power cut has damaged it */
            return false;
    return true;
}

/* Returns false for a line in JSON that has no code. */
static bool key_of_json(char key[KEY_BYTES], const char *line)
{
    const char *code = strstr(line, "\"code\":\"T");
    return code != NULL && snprintf(key, KEY_BYTES, "code %.5s", strchr(code, 'T')) > 0;
}

/* Returns the line's time on the timeline. */
static int64_t time_of(const struct scenario_run *r, const char *line)
{
    char *rest;
    const long hours = strtol(line + strlen("2027-01-15T"), &rest, 10);
    const long minutes = strtol(rest + 1, &rest, 10);
    const int64_t ms = (hours * 60 + minutes) * 60'000 + (int64_t)(strtod(rest + 1, NULL) * 1000);
    return ms - (int64_t)(scenario_main(r)->begin_wall_ms % DAY_MS);
}

static void note(json_t *reached, const char *key, int64_t ms, uint32_t node)
{
    const json_t *first = json_object_get(json_object_get(reached, key), "ms");
    if (first == NULL || ms < json_integer_value(first))
        (void)json_object_set_new(reached, key,
                                  json_pack("{s:I,s:o*}", "ms", (json_int_t)ms, "node",
                                            node < SCENARIO_NODES_MAX ? json_integer(node) : NULL));
}

/* Of a liar's log only this counts, which the unchanged code of a twin writes. */
#define KEY_USED_TWICE "code T1006"

static void read_log(json_t *reached, const struct scenario_run *r, const char *path, uint32_t node,
                     bool is_honest)
{
    char key[KEY_BYTES], *line = NULL;
    size_t room;
    FILE *log = fopen(path, "re");
    while (log != NULL && getline(&line, &room, log) > 0) {
        const bool is_json = strncmp(line, JSON_BEGIN, strlen(JSON_BEGIN)) == 0;
        const char *stamp = line + (is_json ? strlen(JSON_BEGIN) : 0);
        if (strlen(stamp) > TD_TIMESTAMP_TEXT_BYTES && stamp[TD_TIMESTAMP_TEXT_BYTES - 2u] == 'Z' &&
            (is_json ? key_of_json : key_of)(key, line) &&
            (is_honest || strcmp(key, KEY_USED_TWICE) == 0))
            note(reached, key, time_of(r, stamp), node);
    }
    if (log != NULL)
        (void)fclose(log);
    free(line);
}

void scenario_find_reached(json_t *reached, const struct scenario_run *r)
{
    char path[NODE_PATH_BYTES], key[KEY_BYTES];
    for (uint32_t i = 0; i < TESTNET_DAEMONS; i++) {
        const uint32_t settle = i - testnet_service_daemon(TESTNET_SETTLE);
        if (!testnet_daemon_home(path, &r->net, i))
            continue;
        testnet_daemon_log(path, &r->net, i);
        read_log(reached, r, path, settle < SCENARIO_NODES_MAX ? settle : i,
                 i >= SCENARIO_NODES_MAX || scenario_honest(r, i));
    }
    for (uint32_t code = 0; code < sizeof r->daemons.exits; code++)
        if (r->daemons.exits[code] && snprintf(key, sizeof key, "exit %u", code) > 0)
            (void)json_object_set_new(reached, key, json_object());
    for (uint32_t i = 0; i < r->s.user_count; i++) {
        scenario_user_path(path, r, i, "/log");
        if (scenario_count_lines(path, "\"resumed\"") > 0)
            (void)json_object_set_new(reached, SCENARIO_RESUMED, json_object());
    }
}
