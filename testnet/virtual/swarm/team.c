/* The file of --with: a team's set-up, clients and checks. */
#define _XOPEN_SOURCE 700
#include <errno.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "base/host/file.h"
#include "base/host/folder.h"
#include "common/exit_codes.h"
#include "home/argument.h"
#include "testnet/runner/junit.h"
#include "testnet/virtual/swarm/hunt.h"

/* Of [network], the keys that any seed can honour, and those that must say what the seeds do. */
#define OPEN_KEYS                                                                                  \
    " about alloc chain_id deposits gas_limit limit load max_lag nodes ordering settle "
static const char *const FIXED[][2] = {
    {"prover", "mock"}, {"l1", "true"}, {"restart", "true"}, {"filler", "true"}};

static bool is_allowed(const char *network, const char *key)
{
    char value[DRAFT_VALUE_BYTES], word[NODE_TOML_NAME_MAX + 3u];
    (void)snprintf(word, sizeof word, " %s ", key);
    if (!draft_get(value, network, key) || strstr(OPEN_KEYS, word) != NULL)
        return true;
    for (size_t i = 0; i < sizeof FIXED / sizeof FIXED[0]; i++)
        if (strcmp(key, FIXED[i][0]) == 0)
            return strcmp(value, FIXED[i][1]) == 0;
    return false;
}

static int check_network(struct hunt_team *team, const struct node_cli *cli, FILE *err)
{
    char key[NODE_TOML_NAME_MAX + 1u], value[DRAFT_VALUE_BYTES];
    uint64_t validators = 0;
    for (const char *rest = SCENARIO_NETWORK_KEYS; *rest != '\0'; rest += strlen(key) + 1u) {
        (void)snprintf(key, sizeof key, "%.*s", (int)strcspn(rest, " "), rest);
        if (!is_allowed(team->network, key))
            return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                                 "%s: [network]: the seeds choose `%s`, so remove it\nThese may "
                                 "stay:%.*s",
                                 team->file, key, (int)strlen(OPEN_KEYS) - 1, OPEN_KEYS);
    }
    if (draft_get(value, team->network, "nodes") &&
        !node_cli_number(&validators, value, 4, HUNT_VALIDATORS_MAX))
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG, "%s: [network]: nodes: expected 4 to %u",
                             team->file, HUNT_VALIDATORS_MAX);
    team->validators = (uint32_t)validators;
    return NODE_EXIT_OK;
}

/* Returns the line at which [network] stood. */
static uint32_t take_text(struct hunt_team *team, struct draft *d)
{
    uint32_t line = 0;
    size_t len;
    for (uint32_t i = 0; i < d->count && team->network == NULL; i++) {
        if (!draft_is(d->tables[i], "[network]"))
            continue;
        line = draft_line(d, i);
        team->network = strdup(d->tables[i]);
        const uint32_t lines = draft_line(d, i + 1u) - line;
        memset(d->tables[i], '\n', lines);
        d->tables[i][lines] = '\0';
    }
    team->network = team->network != NULL ? team->network : strdup("[network]");
    FILE *memory = open_memstream(&team->tables, &len);
    TD_ASSERT(memory != NULL && team->network != NULL);
    draft_print(memory, d);
    (void)fclose(memory);
    return line;
}

static bool parse(struct scenario *out, struct node_toml_error *why,
                  const struct hunt_recipe *recipe)
{
    char *text = hunt_generate(recipe);
    const bool is_valid = scenario_parse(out, why, td_bytes_of_text(text)) == TD_OK;
    free(text);
    return is_valid;
}

bool hunt_recipe_fits(const struct hunt_recipe *recipe, struct node_toml_error *why)
{
    struct scenario *s = malloc(sizeof *s);
    TD_ASSERT(s != NULL);
    const bool fits = parse(s, why, recipe);
    free(s);
    return fits;
}

/* It is judged as a part of the plainest scenario. */
static int check_tables(struct hunt_team *team, const struct node_cli *cli, FILE *err,
                        uint32_t network_line)
{
    struct node_toml_error why;
    struct scenario *s = malloc(sizeof *s);
    TD_ASSERT(s != NULL);
    const bool is_valid =
        parse(s, &why, &(struct hunt_recipe){.seconds = 10, .old = "", .team = team});
    team->parsed = s;
    const uint32_t moved_to = draft_line(&(struct draft){&team->tables, 1}, 1) + 1u;
    if (!is_valid)
        return node_cli_fail(
            cli, err, NODE_EXIT_CONFIG,
            "%s:%" PRIu32 ":%" PRIu32 ": %s\nWhat a scenario may say: docs/reference/scenarios.md",
            team->file, why.line < moved_to ? why.line : why.line - moved_to + network_line,
            why.column, why.text);
    return s->command_count + s->expect_count + s->fault_count > 0 || s->users[0].line < moved_to
               ? NODE_EXIT_OK
               : node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                               "%s has no [[command]], [[expect]], [[fault]] or [[user]]",
                               team->file);
}

int hunt_team_read(struct hunt_team *out, const struct node_cli *cli, FILE *err, const char *file)
{
    char copy[NODE_PATH_BYTES];
    struct node_toml_error why;
    struct draft d = {};
    size_t len = 0;
    *out = (struct hunt_team){.file = file};
    (void)snprintf(copy, sizeof copy, "%s", file);
    uint8_t *bytes = td_file_read(file, NODE_TOML_BYTES_MAX / 2u, &len); /* the seeds add theirs */
    struct td_bytes text = td_bytes_of(bytes, len);
    int code = NODE_EXIT_OK;
    if (bytes == NULL || realpath(dirname(copy), out->folder) == NULL)
        code = node_cli_fail(cli, err, NODE_EXIT_NO_INPUT, "--with: %s: %s", file, strerror(errno));
    else if (!draft_split(&d, &why, text))
        code = node_cli_fail(cli, err, NODE_EXIT_CONFIG, "%s:%" PRIu32 ":%" PRIu32 ": %s", file,
                             why.line, why.column, why.text);
    const uint32_t network_line = code == NODE_EXIT_OK ? take_text(out, &d) : 0;
    if (code == NODE_EXIT_OK)
        code = check_network(out, cli, err);
    if (code == NODE_EXIT_OK)
        code = check_tables(out, cli, err, network_line);
    draft_free(&d);
    free(bytes);
    return code;
}

void hunt_team_free(struct hunt_team *team)
{
    free(team->tables);
    free(team->network);
    free(team->parsed);
}

/* ---- the rehearsal */

static int judge(const struct hunt_trial trials[2], const char *team_file,
                 const struct node_cli *cli, FILE *err)
{
    const json_t *failure = hunt_failure(&trials[0]);
    if (hunt_digest(&trials[0])[0] == '\0')
        return node_cli_fail(cli, err, trials[0].code, "%s", testnet_result_text(failure, "text"));
    if (json_is_true(json_object_get(failure, "timedOut")))
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                             "%s: the command %s does not end, even without any fault\nGive it "
                             "`for`, `background = true` or a longer `timeout`; see %s",
                             team_file, testnet_result_text(failure, "command"), trials[0].log);
    if (failure != NULL) {
        (void)node_cli_fail(cli, err, 0, "%s fails without any fault; see %s", team_file,
                            trials[0].log);
        hunt_failure_print(err, failure);
        return NODE_EXIT_CONFIG;
    }
    if (strcmp(hunt_digest(&trials[0]), hunt_digest(&trials[1])) != 0)
        return node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                             "%s does not replay: two runs of one seed differ\nA command may read "
                             "the processor's clock or random numbers, or a file that changes",
                             team_file);
    return NODE_EXIT_OK;
}

int hunt_team_rehearse(uint32_t *out_seconds, const struct hunt_recipe *recipe,
                       const struct node_cli *cli, FILE *out, FILE *err, const char *folder,
                       uint32_t jobs)
{
    char file[NODE_PATH_BYTES], log[NODE_PATH_BYTES];
    struct hunt_trial trials[2] = {};
    (void)td_folder_remove(folder);
    bool runs =
        td_folder_make(folder, NULL) == 0 &&
        hunt_generate_file(hunt_path(file, folder, "scenario.toml"), recipe) &&
        hunt_start(&trials[0], file, recipe->seed, hunt_path(log, folder, "scenario.log"), NULL);
    if (runs && jobs == 1)
        hunt_await(&trials[0]);
    if (runs && trials[0].code == NODE_EXIT_OK)
        runs = hunt_try(&trials[1], file, recipe->seed, hunt_path(log, folder, "replay.log"), NULL);
    const int cause = errno;
    if (trials[0].pid != 0)
        hunt_await(&trials[0]);
    const int code =
        runs ? judge(trials, recipe->team->file, cli, err)
             : node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE, "%s: %s", folder, strerror(cause));
    const json_int_t ms = json_integer_value(json_object_get(trials[0].report, "commandsMs"));
    *out_seconds = (uint32_t)((ms + 999) / 1000);
    if (code == NODE_EXIT_CONFIG && trials[0].code == NODE_EXIT_OK)
        hunt_show_difference(err, err, folder, file, recipe->seed);
    if (code == NODE_EXIT_OK) {
        fprintf(out, "%s passes without faults, and replays; its commands take %" PRIu32 " s\n",
                recipe->team->file, *out_seconds);
        (void)td_folder_remove(folder);
    }
    hunt_trial_free(&trials[0]);
    hunt_trial_free(&trials[1]);
    return code;
}
