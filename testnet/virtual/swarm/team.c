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
#include "testnet/runner/scenario_run.h"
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

static void take_text(struct hunt_team *team, struct draft *d)
{
    size_t len;
    for (uint32_t i = 0; i < d->count && team->network == NULL; i++) {
        if (!draft_is(d->tables[i], "[network]"))
            continue;
        team->network_line = draft_line(d, i);
        team->network = strdup(d->tables[i]);
        const uint32_t lines = draft_line(d, i + 1u) - team->network_line;
        memset(d->tables[i], '\n', lines);
        d->tables[i][lines] = '\0';
    }
    team->network = team->network != NULL ? team->network : strdup("[network]");
    FILE *memory = open_memstream(&team->tables, &len);
    TD_ASSERT(memory != NULL && team->network != NULL);
    draft_print(memory, d);
    (void)fclose(memory);
    team->lines = draft_line(d, d->count);
}

/* Parses the scenario, and chooses its network as a run would.  Returns an exit code. */
static int try_mode(struct scenario_run *r, const struct hunt_team *team,
                    const struct hunt_recipe *recipe)
{
    struct node_toml_error why;
    char *text = hunt_generate(recipe);
    const bool is_valid = scenario_parse(&r->s, &why, td_bytes_of_text(text)) == TD_OK;
    free(text);
    if (!is_valid)
        return node_cli_fail(
            &r->cli, r->err, NODE_EXIT_CONFIG,
            "%s:%" PRIu32 ":%" PRIu32 ": %s\nWhat a scenario may say: docs/reference/scenarios.md",
            team->file,
            why.line <= team->lines ? why.line : why.line - team->lines - 1u + team->network_line,
            why.column, why.text);
    const int code = scenario_network_choose(r, true);
    scenario_network_free(r);
    return code;
}

char *hunt_team_misfit(struct hunt_team *team, struct hunt_recipe recipe,
                       const struct node_cli *cli)
{
    char *complaint = NULL;
    size_t len;
    struct scenario_run *r = calloc(1, sizeof *r);
    TD_ASSERT(r != NULL);
    r->cli.spec = cli->spec;
    r->file = team->file;
    memcpy(r->folder, team->folder, sizeof r->folder);
    r->out = r->err = open_memstream(&complaint, &len);
    TD_ASSERT(r->err != NULL);
    recipe.faults = 0;
    const int code = hunt_mode_takes(recipe.mode, team->validators)
                         ? try_mode(r, team, &recipe)
                         : node_cli_fail(cli, r->err, NODE_EXIT_CONFIG,
                                         "%s: nodes: the mode %s has its own number", team->file,
                                         hunt_mode_name(recipe.mode));
    (void)fclose(r->err);
    if (code != NODE_EXIT_CONFIG) { /* what else is wrong, the rehearsal says */
        free(complaint);
        complaint = NULL;
    }
    if (complaint == NULL && team->parsed == NULL) {
        team->parsed = malloc(sizeof *team->parsed);
        TD_ASSERT(team->parsed != NULL);
        *team->parsed = r->s;
    }
    free(r);
    return complaint;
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
    else if (d.count - 1u == draft_count(&d, "[network]") + draft_count(&d, "[[node]]"))
        code = node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                             "%s has no [[command]], [[expect]], [[fault]] or [[user]]", file);
    if (code == NODE_EXIT_OK) {
        take_text(out, &d);
        code = check_network(out, cli, err);
    }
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
                       const struct node_cli *cli, FILE *out, FILE *err, const char *dir,
                       uint32_t jobs)
{
    char folder[NODE_PATH_BYTES], file[NODE_PATH_BYTES], log[NODE_PATH_BYTES];
    struct hunt_trial trials[2] = {};
    bool runs =
        hunt_folder_make(folder, dir, "no-faults") &&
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
        hunt_folder_tidy(dir);
    }
    hunt_trial_free(&trials[0]);
    hunt_trial_free(&trials[1]);
    return code;
}
