/* `tandem sim rollup`. */
#define _GNU_SOURCE /* MAP_ANONYMOUS */
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/host/folder.h"
#include "base/host/list.h"
#include "common/exit_codes.h"
#include "home/argument.h"
#include "testnet/virtual/swarm/hunt.h"
#include "testnet/virtual/virtual.h"

#define FAULTS 12u
#define SECONDS 90u
#define SECONDS_MIN 10u
#define SECONDS_MAX 3000u
#define SWARM_MAX 1000000u
#define JOBS_MAX 256u
#define REPLAY_EVERY 10u

#define FAIL(s, ...) node_cli_fail(&(s)->cli, (s)->err, __VA_ARGS__)

static const char USAGE[] =
    "usage: tandem sim rollup [--seed N] [--swarm K] [-j J] [OPTION]…\n\n"
    "Simulates a whole rollup for each seed: validators, L1, settlement, a filler and users, "
    "under\n"
    "faults.  It checks safety, liveness, receipts and money, and shrinks the first failure to a "
    "short\n"
    "scenario file.  Every tenth seed runs twice, and must give the same digest.\n\n"
    "  --seed N        the first; 1\n"
    "  --swarm K       so many seeds; 1\n"
    "  -j J            at a time, each on one core; 1\n"
    "  --modes LIST    which the seeds take in turn: " HUNT_MODE_NAMES "\n"
    "  --old PROGRAM   another release's tandem, for the mode old, which is left out without it\n"
    "  --faults N      of each seed; 12\n"
    "  --for TIME      in which they strike and the users act; 90s\n"
    "  --dir DIR       gets a folder for each seed that fails; tandem-rollup\n"
    "  --no-shrink     only list the seeds that fail\n"
    "  --print         print the first seed's scenario, and run nothing";

/* What a worker tells of its seed. */
struct verdict {
    pid_t worker; /* 0: the slot is free */
    uint64_t seed;
    int code;
    bool differs, has_run;
    double virtual_s, cpu_s;
};

struct swarm {
    struct node_cli cli;
    FILE *out, *err;
    const char *seed_text, *count_text, *jobs_text, *modes_text, *faults_text, *seconds_text,
        *old_text, *dir;
    bool keeps_whole, prints;
    uint64_t first, count, jobs;
    struct hunt_recipe recipe;
    enum hunt_mode modes[HUNT_MODES];
    uint32_t mode_count;
    char old[NODE_PATH_BYTES];

    struct verdict *slots; /* [jobs], shared with the workers */
    uint64_t passed, failed, first_failure;
    bool has_failure_to_shrink;
    int refusal; /* the exit code of a seed that could not run at all; 0: none */
    double virtual_s, cpu_s, least_s;
};

/* ---- options */

static bool add_mode(struct swarm *s, const char *name)
{
    for (uint32_t mode = 0; mode < HUNT_MODES && s->mode_count < HUNT_MODES; mode++) {
        if (strcmp(name, hunt_mode_name((enum hunt_mode)mode)) != 0 ||
            (mode == HUNT_OLD && s->old_text == NULL))
            continue;
        s->modes[s->mode_count++] = (enum hunt_mode)mode;
        return true;
    }
    return false;
}

static int read_modes(struct swarm *s)
{
    char name[16];
    const char *rest = s->modes_text != NULL ? s->modes_text : HUNT_MODE_NAMES;
    if (s->old_text != NULL && (realpath(s->old_text, s->old) == NULL || access(s->old, X_OK) != 0))
        return FAIL(s, NODE_EXIT_NO_INPUT, "--old: %s: %s", s->old_text, strerror(errno));
    s->recipe.old = s->old;
    bool good = true;
    while (td_list_next(name, sizeof name, &rest, TD_LIST_WORDS))
        good = (add_mode(s, name) || s->modes_text == NULL) && good;
    return good && s->mode_count > 0
               ? NODE_EXIT_OK
               : FAIL(s, NODE_EXIT_USAGE, "--modes: some of " HUNT_MODE_NAMES "; old needs --old");
}

static bool read_number(uint64_t *out, const char *text, uint64_t initial, uint64_t least,
                        uint64_t most)
{
    *out = initial;
    return text == NULL || node_cli_number(out, text, least, most);
}

static int read_options(struct swarm *s)
{
    uint64_t faults, seconds = SECONDS;
    if (!read_number(&s->first, s->seed_text, 1, 0, INT64_MAX - SWARM_MAX))
        return FAIL(s, NODE_EXIT_USAGE, "--seed: 0 to %" PRId64, INT64_MAX - SWARM_MAX);
    if (!read_number(&s->count, s->count_text, 1, 1, SWARM_MAX))
        return FAIL(s, NODE_EXIT_USAGE, "--swarm: 1 to %u", SWARM_MAX);
    if (!read_number(&s->jobs, s->jobs_text, 1, 1, JOBS_MAX))
        return FAIL(s, NODE_EXIT_USAGE, "-j: 1 to %u", JOBS_MAX);
    if (!read_number(&faults, s->faults_text, FAULTS, 0, HUNT_FAULTS_MAX))
        return FAIL(s, NODE_EXIT_USAGE, "--faults: 0 to %u", HUNT_FAULTS_MAX);
    if (s->seconds_text != NULL &&
        !node_cli_duration(&seconds, s->seconds_text, NODE_CLI_SECOND_NS, SECONDS_MIN, SECONDS_MAX))
        return FAIL(s, NODE_EXIT_USAGE, "--for: %u to %u seconds", SECONDS_MIN, SECONDS_MAX);
    s->recipe.faults = (uint32_t)faults;
    s->recipe.seconds = (uint32_t)seconds;
    return read_modes(s);
}

/* ---- one seed */

static struct hunt_recipe recipe_of(const struct swarm *s, uint64_t seed)
{
    struct hunt_recipe recipe = s->recipe;
    recipe.seed = seed;
    recipe.mode = s->modes[seed % s->mode_count];
    return recipe;
}

static void folder_of(char out[NODE_PATH_BYTES], const struct swarm *s, uint64_t seed)
{
    (void)snprintf(out, NODE_PATH_BYTES, "%.3900s/seed-%" PRIu64, s->dir, seed);
}

/* Two more runs, with the lists of their calls. */
static void show_difference(struct swarm *s, const char *folder, const char *file, uint64_t seed)
{
    char traces[2][NODE_PATH_BYTES], log[NODE_PATH_BYTES], flag[NODE_PATH_BYTES + 16u];
    struct hunt_outcome outcome;
    for (size_t i = 0; i < 2; i++) {
        (void)snprintf(flag, sizeof flag, "--trace=%s",
                       hunt_path(traces[i], folder, i == 0 ? "a.trace" : "b.trace"));
        (void)hunt_try(&outcome, file, seed, hunt_path(log, folder, "traced.log"), flag);
    }
    (void)testnet_sim_diff(s->out, s->err, 3, (char *[]){"diff", traces[0], traces[1], NULL});
}

static bool write_scenario(const char *file, const struct hunt_recipe *recipe)
{
    FILE *out = fopen(file, "we");
    if (out != NULL)
        hunt_generate(out, recipe);
    return out != NULL && fclose(out) == 0;
}

static void judge(struct swarm *s, struct verdict *v)
{
    const struct hunt_recipe recipe = recipe_of(s, v->seed);
    char folder[NODE_PATH_BYTES], file[NODE_PATH_BYTES], log[NODE_PATH_BYTES];
    struct hunt_outcome first, second;
    folder_of(folder, s, v->seed);
    (void)td_folder_remove(folder);
    const bool replays = (v->seed - s->first) % REPLAY_EVERY == REPLAY_EVERY - 1u;
    if (td_folder_make(folder, NULL) != 0 ||
        !write_scenario(hunt_path(file, folder, "scenario.toml"), &recipe) ||
        !hunt_try(&first, file, v->seed, hunt_path(log, folder, "scenario.log"), NULL) ||
        (replays &&
         !hunt_try(&second, file, v->seed, hunt_path(log, folder, "replay.log"), NULL))) {
        v->code = FAIL(s, NODE_EXIT_CANT_CREATE, "%s: %s", folder, strerror(errno));
        return;
    }
    v->code = first.code;
    v->has_run = first.digest != 0;
    v->differs = replays && first.digest != second.digest;
    v->virtual_s = first.virtual_s;
    v->cpu_s = first.cpu_s;
    if (!v->has_run)
        (void)FAIL(s, v->code, "seed %" PRIu64 " cannot run: %s", v->seed, first.detail);
    else
        fprintf(s->out,
                "seed %" PRIu64 ", %s: %s%s%s%s (%.0f virtual s, digest %016" PRIx64 "%s)\n",
                v->seed, hunt_mode_name(recipe.mode), first.code == 0 ? "ok" : "FAILED in ",
                first.failures[0], first.code == 0 ? "" : ": ", first.code == 0 ? "" : first.detail,
                first.virtual_s, first.digest,
                v->differs ? ", but ANOTHER in a second run"
                : replays  ? ", twice"
                           : "");
    if (v->differs)
        show_difference(s, folder, file, v->seed);
    else if (first.code == 0 || !v->has_run)
        (void)td_folder_remove(folder);
}

/* ---- all seeds */

static void start_worker(struct swarm *s, struct verdict *v, uint64_t seed)
{
    *v = (struct verdict){.seed = seed, .code = NODE_EXIT_INTERNAL};
    (void)fflush(NULL);
    const pid_t worker = fork();
    if (worker == 0) {
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
        judge(s, v);
        (void)fflush(NULL);
        _exit(0);
    }
    if (worker < 0)
        s->refusal = FAIL(s, NODE_EXIT_IO, "fork: %s", strerror(errno));
    v->worker = worker > 0 ? worker : 0;
}

static void count_verdict(struct swarm *s, struct verdict *v)
{
    v->worker = 0;
    if (!v->has_run) {
        s->refusal = v->code != 0 ? v->code : NODE_EXIT_INTERNAL;
        return;
    }
    s->least_s =
        s->passed + s->failed == 0 || v->virtual_s < s->least_s ? v->virtual_s : s->least_s;
    s->passed += v->code == 0 && !v->differs;
    s->failed += v->code != 0 || v->differs;
    s->virtual_s += v->virtual_s;
    s->cpu_s += v->cpu_s;
    if (v->code != 0 && (!s->has_failure_to_shrink || v->seed < s->first_failure))
        s->first_failure = v->seed;
    s->has_failure_to_shrink |= v->code != 0;
}

static void run_seeds(struct swarm *s)
{
    uint64_t started = 0;
    for (pid_t ended = 0; ended >= 0; ended = wait(NULL)) {
        for (struct verdict *v = s->slots; v < s->slots + s->jobs; v++) {
            if (v->worker != 0 && v->worker == ended)
                count_verdict(s, v);
            if (v->worker == 0 && started < s->count && s->refusal == 0)
                start_worker(s, v, s->first + started++);
        }
    }
}

static int hunt(struct swarm *s)
{
    char folder[NODE_PATH_BYTES], file[NODE_PATH_BYTES];
    s->slots = mmap(NULL, s->jobs * sizeof *s->slots, PROT_READ | PROT_WRITE,
                    MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    TD_ASSERT(s->slots != MAP_FAILED);
    run_seeds(s);
    (void)munmap(s->slots, s->jobs * sizeof *s->slots);
    (void)rmdir(s->dir); /* unless a seed has failed */
    if (s->refusal != 0)
        return s->refusal;
    folder_of(folder, s, s->first_failure);
    if (s->has_failure_to_shrink && !s->keeps_whole)
        (void)hunt_shrink(&s->cli, s->out, s->err, hunt_path(file, folder, "scenario.toml"),
                          s->first_failure, folder);
    fprintf(
        s->out,
        "\n%.0f virtual seconds, at least %.0f for a seed, and %.1f for each second of CPU time\n",
        s->virtual_s, s->least_s, s->virtual_s / s->cpu_s);
    if (s->failed > 0)
        fprintf(s->out, "the seeds that failed have their scenarios and logs in %s\n", s->dir);
    fprintf(s->out, "%" PRIu64 " passed, %" PRIu64 " failed, 0 skipped\n", s->passed, s->failed);
    return s->failed == 0 ? NODE_EXIT_OK : NODE_EXIT_CHECK_FAILED;
}

int testnet_sim_rollup(FILE *out, FILE *err, int argc, char **argv)
{
    struct swarm *s = calloc(1, sizeof *s);
    TD_ASSERT(s != NULL);
    const struct node_cli_flag flags[] = {{.name = "--seed", .value = &s->seed_text},
                                          {.name = "--swarm", .value = &s->count_text},
                                          {.name = "-j", .value = &s->jobs_text},
                                          {.name = "--modes", .value = &s->modes_text},
                                          {.name = "--old", .value = &s->old_text},
                                          {.name = "--faults", .value = &s->faults_text},
                                          {.name = "--for", .value = &s->seconds_text},
                                          {.name = "--dir", .value = &s->dir},
                                          {.name = "--no-shrink", .seen = &s->keeps_whole},
                                          {.name = "--print", .seen = &s->prints}};
    const struct node_cli_spec spec = {.command = "sim rollup",
                                       .usage = USAGE,
                                       .flags = flags,
                                       .flag_count = sizeof flags / sizeof flags[0]};
    s->out = out;
    s->err = err;
    s->dir = "tandem-rollup";
    int code = node_cli_parse(&s->cli, &spec, out, err, argc, argv);
    if (code == NODE_EXIT_OK && !s->cli.help)
        code = read_options(s);
    if (code == NODE_EXIT_OK && !s->cli.help && s->prints) {
        const struct hunt_recipe recipe = recipe_of(s, s->first);
        hunt_generate(out, &recipe);
    } else if (code == NODE_EXIT_OK && !s->cli.help) {
        code = hunt(s);
    }
    free(s);
    return code;
}
