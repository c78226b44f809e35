/* `tandem sim rollup`. */
#define _XOPEN_SOURCE 700
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/host/list.h"
#include "common/exit_codes.h"
#include "home/anvil.h"
#include "home/argument.h"
#include "testnet/network/process.h"
#include "testnet/virtual/swarm/hunt.h"

#define FAULTS 12u
#define SECONDS 90u
#define SECONDS_MIN 10u
#define SECONDS_MAX 3000u
#define TEAM_SECONDS_MIN 30u /* in which each kind of fault has room */
/* More would be active at once than a network keeps. */
#define FAULTS_A_SECOND 3u
#define SWARM_MAX 1000000u

#define FAIL(c, ...) node_cli_fail(&(c)->cli, (c)->swarm.err, __VA_ARGS__)

static const char USAGE[] =
    "usage: tandem sim rollup [--with FILE] [--seed N] [--swarm K] [-j J] [OPTION]…\n\n"
    "Simulates a whole rollup for each seed: validators, L1, settlement, a filler and users, "
    "under\n"
    "faults.  It checks safety, liveness, receipts and money, says what the seeds have covered, "
    "and\nshrinks the first failure to a short scenario file.  Every tenth seed runs twice, and "
    "must give\nthe same digest.\n\n"
    "  --with FILE     add your set-up, clients and checks, as a scenario has them, to each seed\n"
    "  --seed N        the first; 1\n"
    "  --swarm K       so many seeds; 1\n"
    "  -j J            at a time, each on one core; 1\n"
    "  --modes LIST    which the seeds take in turn: plain single validium volition encrypted\n"
    "                  chains log prune join activation standby old\n"
    "  --old PROGRAM   another release's tandem, for the mode old, which is left out without it\n"
    "  --faults N      of each seed; 12 in 90s\n"
    "  --for TIME      in which they strike and the users act; 90s, or less for short clients\n"
    "  --corpus DIR    keeps the seeds that reached something new, for later runs to vary\n"
    "  --no-search     only seeds in a row; else half of those after the 20th vary earlier ones\n"
    "  --junit OUT     the results for a CI system\n"
    "  --dir DIR       gets a folder for each seed that fails; tandem-rollup\n"
    "  --no-shrink     only list the seeds that fail\n"
    "  --print         print the first seed's scenario, and run no seed";

struct command {
    struct node_cli cli;
    struct hunt_swarm swarm;
    struct hunt_team team;
    const char *seed, *count, *jobs, *modes, *faults, *seconds, *old, *with;
    bool keeps_whole, keeps_order, prints;
    char old_path[NODE_PATH_BYTES];
};

static bool read_number(uint64_t *out, const char *text, uint64_t initial, uint64_t least,
                        uint64_t most)
{
    *out = initial;
    return text == NULL || node_cli_number(out, text, least, most);
}

static int read_numbers(struct command *c)
{
    struct hunt_swarm *s = &c->swarm;
    uint64_t jobs, faults, seconds = SECONDS;
    if (!read_number(&s->first, c->seed, 1, 0, INT64_MAX - SWARM_MAX))
        return FAIL(c, NODE_EXIT_USAGE, "--seed: 0 to %" PRId64, INT64_MAX - SWARM_MAX);
    if (!read_number(&s->count, c->count, 1, 1, SWARM_MAX))
        return FAIL(c, NODE_EXIT_USAGE, "--swarm: 1 to %u", SWARM_MAX);
    if (!read_number(&jobs, c->jobs, 1, 1, HUNT_JOBS_MAX))
        return FAIL(c, NODE_EXIT_USAGE, "-j: 1 to %u", HUNT_JOBS_MAX);
    if (c->seconds != NULL &&
        !node_cli_duration(&seconds, c->seconds, NODE_CLI_SECOND_NS, SECONDS_MIN, SECONDS_MAX))
        return FAIL(c, NODE_EXIT_USAGE, "--for: %u to %u seconds", SECONDS_MIN, SECONDS_MAX);
    if (!read_number(&faults, c->faults, FAULTS, 0, HUNT_FAULTS_MAX) ||
        faults > FAULTS_A_SECOND * seconds)
        return FAIL(c, NODE_EXIT_USAGE,
                    "--faults: 0 to %u, and at most %u for each second of --for", HUNT_FAULTS_MAX,
                    FAULTS_A_SECOND);
    if (c->keeps_order && s->corpus != NULL)
        return FAIL(c, NODE_EXIT_USAGE, "--corpus is for the search, which --no-search turns off");
    s->jobs = (uint32_t)jobs;
    s->recipe.faults = (uint32_t)faults;
    s->recipe.seconds = (uint32_t)seconds;
    return NODE_EXIT_OK;
}

/* Without --modes, those that the team's file does not fit are left out. */
static int keep_fitting_modes(struct command *c)
{
    struct hunt_swarm *s = &c->swarm;
    char *complaints[HUNT_MODES];
    enum hunt_mode modes[HUNT_MODES];
    const uint32_t count = s->mode_count;
    int code = NODE_EXIT_OK;
    memcpy(modes, s->modes, sizeof modes);
    s->mode_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct hunt_recipe recipe = s->recipe;
        recipe.mode = modes[i];
        if ((complaints[i] = hunt_team_misfit(&c->team, recipe, &c->cli)) == NULL)
            s->modes[s->mode_count++] = modes[i];
    }
    for (uint32_t i = 0; i < count; i++) {
        const char *complaint = complaints[i],
                   *why = complaint != NULL ? strchr(complaint, ':') + 2 : NULL;
        if (complaint != NULL && code == NODE_EXIT_OK && (c->modes != NULL || s->mode_count == 0))
            code = FAIL(c, NODE_EXIT_CONFIG, "in the mode %s: %.*s", hunt_mode_name(modes[i]),
                        (int)strlen(why) - 1, why);
        else if (complaint != NULL && code == NODE_EXIT_OK)
            node_cli_warn(&c->cli, s->err, "the mode %s is left out: %.*s",
                          hunt_mode_name(modes[i]), (int)strcspn(why, "\n"), why);
        free(complaints[i]);
    }
    return code;
}

static int add_mode(struct command *c, const char *name)
{
    struct hunt_swarm *s = &c->swarm;
    enum hunt_mode mode = HUNT_PLAIN;
    while (mode < HUNT_MODES && strcmp(name, hunt_mode_name(mode)) != 0)
        mode++;
    if (mode < HUNT_MODES && s->mode_count < HUNT_MODES && (mode != HUNT_OLD || c->old != NULL))
        s->modes[s->mode_count++] = mode;
    else if (c->modes != NULL)
        return FAIL(c, NODE_EXIT_USAGE, "--modes: some of " HUNT_MODE_NAMES "; old needs --old");
    return NODE_EXIT_OK;
}

static int read_modes(struct command *c)
{
    char name[16] = "";
    const char *rest = c->modes != NULL ? c->modes : HUNT_MODE_NAMES;
    if (c->old != NULL && (realpath(c->old, c->old_path) == NULL || access(c->old_path, X_OK) != 0))
        return FAIL(c, NODE_EXIT_NO_INPUT, "--old: %s: %s", c->old, strerror(errno));
    int code;
    (void)td_list_next(name, sizeof name, &rest, TD_LIST_WORDS); /* no name is a wrong one */
    do
        code = add_mode(c, name);
    while (code == NODE_EXIT_OK && td_list_next(name, sizeof name, &rest, TD_LIST_WORDS));
    bool uses_old = false;
    for (uint32_t i = 0; i < c->swarm.mode_count; i++)
        uses_old |= c->swarm.modes[i] == HUNT_OLD;
    if (code == NODE_EXIT_OK && c->old != NULL && !uses_old)
        code = FAIL(c, NODE_EXIT_USAGE, "--old is for the mode old, which --modes leaves out");
    return code == NODE_EXIT_OK && c->with != NULL ? keep_fitting_modes(c) : code;
}

/* The faults are to strike while the team's commands run, and as densely as ever.  Any seed is to
 * stand for the same scenario in any swarm, so this run is always the same. */
static int rehearse(struct command *c)
{
    struct hunt_swarm *s = &c->swarm;
    struct hunt_recipe *recipe = &s->recipe;
    const struct hunt_recipe calm = {.seed = 1,
                                     .mode = s->modes[0],
                                     .seconds =
                                         c->seconds != NULL ? recipe->seconds : TEAM_SECONDS_MIN,
                                     .old = recipe->old,
                                     .team = &c->team};
    const int code = hunt_team_rehearse(&recipe->team_seconds, &calm, &c->cli,
                                        c->prints ? s->err : s->out, s->err, s->dir, s->jobs);
    const uint32_t least = c->faults != NULL && recipe->faults / FAULTS_A_SECOND >= TEAM_SECONDS_MIN
                               ? SECONDS
                               : TEAM_SECONDS_MIN;
    if (c->seconds == NULL && recipe->team_seconds > 0 && recipe->team_seconds < SECONDS)
        recipe->seconds = recipe->team_seconds > least ? recipe->team_seconds : least;
    if (c->faults == NULL && recipe->seconds < SECONDS)
        recipe->faults = (FAULTS * recipe->seconds + SECONDS - 1u) / SECONDS;
    return code;
}

static int run(struct command *c)
{
    struct hunt_swarm *s = &c->swarm;
    s->shrinks = !c->keeps_whole;
    s->recipe.old = c->old_path;
    int code = read_numbers(c);
    s->searches = !c->keeps_order && s->recipe.faults > 0;
    if (code == NODE_EXIT_OK && c->with != NULL) {
        code = hunt_team_read(&c->team, &c->cli, s->err, c->with);
        s->recipe.team = &c->team;
    }
    if (code == NODE_EXIT_OK)
        code = read_modes(c);
    if (code == NODE_EXIT_OK && !c->prints && !testnet_has_byz())
        code = FAIL(c, NODE_EXIT_NO_INPUT,
                    "no `tandem-byz` beside this program\n`make programs` builds it, and `make "
                    "install` installs both");
    /* Once, and here: a seed has no network to fetch it from. */
    char why[NODE_ANVIL_WHY_BYTES];
    if (code == NODE_EXIT_OK && !c->prints && !node_anvil_provide(s->err, why))
        code = FAIL(c, NODE_EXIT_UNAVAILABLE, "no L1: %s", why);
    if (code == NODE_EXIT_OK && c->with != NULL)
        code = rehearse(c);
    if (code != NODE_EXIT_OK || !c->prints)
        return code == NODE_EXIT_OK ? hunt_swarm_run(s) : code;
    const struct hunt_recipe recipe = hunt_recipe_of(s, s->first);
    char *text = hunt_generate(&recipe);
    fputs(text, s->out);
    free(text);
    return NODE_EXIT_OK;
}

int testnet_sim_rollup(FILE *out, FILE *err, int argc, char **argv)
{
    struct command *c = calloc(1, sizeof *c);
    TD_ASSERT(c != NULL);
    const struct node_cli_flag flags[] = {{.name = "--with", .value = &c->with},
                                          {.name = "--seed", .value = &c->seed},
                                          {.name = "--swarm", .value = &c->count},
                                          {.name = "-j", .value = &c->jobs},
                                          {.name = "--modes", .value = &c->modes},
                                          {.name = "--old", .value = &c->old},
                                          {.name = "--faults", .value = &c->faults},
                                          {.name = "--for", .value = &c->seconds},
                                          {.name = "--corpus", .value = &c->swarm.corpus},
                                          {.name = "--no-search", .seen = &c->keeps_order},
                                          {.name = "--junit", .value = &c->swarm.junit},
                                          {.name = "--dir", .value = &c->swarm.dir},
                                          {.name = "--no-shrink", .seen = &c->keeps_whole},
                                          {.name = "--print", .seen = &c->prints}};
    const struct node_cli_spec spec = {.command = "sim rollup",
                                       .usage = USAGE,
                                       .flags = flags,
                                       .flag_count = sizeof flags / sizeof flags[0]};
    c->swarm = (struct hunt_swarm){.cli = &c->cli, .out = out, .err = err, .dir = "tandem-rollup"};
    int code = node_cli_parse(&c->cli, &spec, out, err, argc, argv);
    if (code == NODE_EXIT_OK && !c->cli.help)
        code = run(c);
    hunt_team_free(&c->team);
    free(c);
    return code;
}
