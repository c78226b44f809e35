/* Runs the seeds of a swarm side by side.  Their results are taken in the order of their starts,
 * and a start waits for the result that lies three rounds of jobs before it.  So the search chooses
 * the same seeds each time, however long each takes. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/host/folder.h"
#include "common/exit_codes.h"
#include "testnet/runner/junit.h"
#include "testnet/virtual/swarm/hunt.h"

constexpr uint64_t REPLAY_EVERY = 10;
constexpr uint32_t ROUNDS_AHEAD = 3;

struct slot {
    uint64_t seed;
    bool replays;
    char folder[NODE_PATH_BYTES], file[NODE_PATH_BYTES];
    struct hunt_trial first, second;
};

struct run {
    const struct hunt_swarm *s;
    struct hunt_search search;
    struct hunt_coverage coverage;
    struct slot *slots; /* [slot_count], by the number of a start */
    uint32_t slot_count, running;
    uint64_t started, judged, fresh;
    uint64_t next[HUNT_JOBS_MAX * ROUNDS_AHEAD]; /* the seeds that are chosen, likewise */
    json_t *cases;
    struct slot to_shrink; /* the first that failed, without its trials; no file: none */
    int refusal;           /* an exit code that ends the swarm; 0: none */
    double virtual_s, cpu_s;
};

struct hunt_recipe hunt_recipe_of(const struct hunt_swarm *s, uint64_t seed)
{
    struct hunt_recipe recipe = s->recipe;
    recipe.seed = seed;
    recipe.mode = s->modes[(seed & UINT32_MAX) % s->mode_count];
    return recipe;
}

static void refuse(struct run *r, const char *path)
{
    r->refusal =
        node_cli_fail(r->s->cli, r->s->err, NODE_EXIT_CANT_CREATE, "%s: %s", path, strerror(errno));
}

/* ---- starting */

static uint64_t choose(struct run *r)
{
    const uint64_t seed =
        r->s->searches ? hunt_search_next(&r->search, &r->s->recipe, r->fresh) : r->fresh;
    r->fresh += seed == r->fresh;
    return seed;
}

static void start_trial(struct run *r, struct slot *slot, struct hunt_trial *t, const char *name)
{
    char log[NODE_PATH_BYTES];
    if (hunt_start(t, slot->file, slot->seed, hunt_path(log, slot->folder, name), NULL))
        r->running++;
    else
        refuse(r, slot->folder);
}

static void start_next(struct run *r)
{
    struct slot *slot = &r->slots[r->started % r->slot_count];
    char name[32];
    slot->seed = r->next[r->started % r->slot_count];
    slot->replays = r->started % REPLAY_EVERY == REPLAY_EVERY - 1u;
    const struct hunt_recipe recipe = hunt_recipe_of(r->s, slot->seed);
    r->started++;
    (void)snprintf(name, sizeof name, "seed-%" PRIu64, slot->seed);
    if (hunt_folder_make(slot->folder, r->s->dir, name) &&
        hunt_generate_file(hunt_path(slot->file, slot->folder, "scenario.toml"), &recipe))
        start_trial(r, slot, &slot->first, "scenario.log");
    else
        refuse(r, slot->folder);
}

static void await_any(struct run *r)
{
    int status;
    const pid_t pid = wait(&status);
    TD_ASSERT(pid > 0);
    for (struct slot *slot = r->slots; slot < r->slots + r->slot_count; slot++) {
        const bool is_first = slot->first.pid == pid;
        if (!is_first && slot->second.pid != pid)
            continue;
        r->running--;
        hunt_finish(is_first ? &slot->first : &slot->second, status);
        if (is_first && slot->replays && r->refusal == 0)
            start_trial(r, slot, &slot->second, "replay.log");
    }
}

/* ---- judging */

static json_t *case_of(const struct slot *slot, const char *mode, bool differs)
{
    const json_t *failure = hunt_failure(&slot->first);
    json_t *one =
        json_pack("{s:o,s:s}", "name", json_sprintf("seed %" PRIu64 ", %s", slot->seed, mode),
                  "outcome", failure != NULL || differs ? "failed" : "passed");
    if (failure == NULL && !differs)
        return one;
    (void)json_object_update_new(
        one,
        json_pack("{s:o,s:o*}", "text",
                  failure == NULL ? json_string("a second run has another digest")
                                  : json_sprintf("%s: %s", testnet_result_text(failure, "name"),
                                                 testnet_result_text(failure, "text")),
                  "output",
                  json_sprintf("%standem testnet run %s --virtual --seed %" PRIu64 "\n",
                               testnet_result_text(failure, "output"), slot->file, slot->seed)));
    return one;
}

/* The folder of a failed run gets a name that can be guessed. */
static void keep_network(const struct slot *slot)
{
    char path[NODE_PATH_BYTES];
    const char *kept = testnet_result_text(slot->first.report, "folder");
    if (kept[0] != '\0')
        (void)symlink(strrchr(kept, '/') + 1, hunt_path(path, slot->folder, "network"));
}

static void judge(struct run *r, struct slot *slot)
{
    const struct hunt_swarm *s = r->s;
    const struct hunt_trial *t = &slot->first;
    const json_t *failure = hunt_failure(t);
    const bool has_run = hunt_digest(t)[0] != '\0';
    const bool differs = slot->replays && strcmp(hunt_digest(t), hunt_digest(&slot->second)) != 0;
    const double virtual_s = json_number_value(json_object_get(t->report, "virtualSeconds"));
    if (!has_run && t->code == NODE_EXIT_UNAVAILABLE) { /* this machine cannot simulate any seed */
        r->refusal =
            node_cli_fail(s->cli, s->err, t->code, "%s", testnet_result_text(failure, "text"));
        (void)td_folder_remove(slot->folder);
        return;
    }
    json_t *one = case_of(slot, hunt_mode_name(hunt_recipe_of(s, slot->seed).mode), differs);
    (void)json_array_append_new(r->cases, one);
    fprintf(s->out, "%s (%.0f virtual s, digest %s%s): %s", testnet_result_text(one, "name"),
            virtual_s, has_run ? hunt_digest(t) : "none",
            differs         ? ", but ANOTHER in a second run"
            : slot->replays ? ", twice"
                            : "",
            failure != NULL ? "FAILED in "
            : differs       ? "FAILED\n"
                            : "ok\n");
    if (failure != NULL)
        hunt_failure_print(s->out, failure);
    (void)fflush(s->out);
    r->virtual_s += virtual_s;
    r->cpu_s += json_number_value(json_object_get(t->report, "cpuSeconds"));
    hunt_coverage_add(&r->coverage, t->report);
    /* Variations of a failure would mostly find it again. */
    if (failure == NULL)
        hunt_search_add(&r->search, slot->seed, t->report);
    if (failure != NULL && has_run && r->to_shrink.file[0] == '\0')
        r->to_shrink = *slot;
    keep_network(slot);
    if (differs)
        hunt_show_difference(s->out, s->err, slot->folder, slot->file, slot->seed);
    else if (failure == NULL)
        (void)td_folder_remove(slot->folder);
}

static void run_seeds(struct run *r)
{
    const struct hunt_swarm *s = r->s;
    for (uint32_t i = 0; i < r->slot_count; i++)
        r->next[i] = i == 0 ? r->fresh++ : choose(r);
    while (r->running > 0 || (r->judged < s->count && r->refusal == 0)) {
        struct slot *oldest = &r->slots[r->judged % r->slot_count];
        const bool goes_on = r->refusal == 0;
        if (goes_on && r->running < s->jobs && r->started < s->count &&
            r->started < r->judged + r->slot_count) {
            start_next(r);
        } else if (goes_on && r->judged < r->started && oldest->first.pid == 0 &&
                   oldest->second.pid == 0) {
            judge(r, oldest);
            r->next[r->judged++ % r->slot_count] = choose(r);
        } else {
            await_any(r);
        }
    }
}

/* ---- the summary */

static int conclude(struct run *r)
{
    const struct hunt_swarm *s = r->s;
    const struct slot *first = &r->to_shrink;
    size_t failed = 0, skipped = 0, i;
    json_t *one;
    hunt_coverage_print(s->out, &r->coverage);
    hunt_coverage_cases(r->cases, &r->coverage);
    /* Before the shrinker, which a CI job's time limit may cut off. */
    if (s->junit != NULL &&
        testnet_junit_write(s->junit, s->recipe.team != NULL ? s->recipe.team->file : "rollup",
                            r->cases) != 0)
        refuse(r, s->junit);
    if (hunt_search_save(&r->search) != 0)
        refuse(r, r->search.folder);
    fputc('\n', s->out);
    if (first->file[0] != '\0' && s->shrinks)
        (void)hunt_shrink(s->cli, s->out, s->err, first->file, first->seed, first->folder, s->jobs);
    json_array_foreach(r->cases, i, one)
    {
        failed += testnet_result_is(one, "failed");
        skipped += testnet_result_is(one, "skipped");
        if (!testnet_result_is(one, "passed"))
            fprintf(s->out, "%s %s: %s\n", testnet_result_is(one, "failed") ? "✗" : "–",
                    testnet_result_text(one, "name"), testnet_result_text(one, "text"));
    }
    fprintf(s->out, "%.0f virtual seconds, %.1f for each second of CPU time\n", r->virtual_s,
            r->cpu_s > 0 ? r->virtual_s / r->cpu_s : 0);
    if (access(s->dir, F_OK) == 0 && failed > 0)
        fprintf(s->out, "the seeds that failed have their scenarios and logs in %s\n", s->dir);
    fprintf(s->out, "%zu passed, %zu failed, %zu skipped\n",
            json_array_size(r->cases) - failed - skipped, failed, skipped);
    return failed > 0 ? NODE_EXIT_CHECK_FAILED : r->refusal;
}

int hunt_swarm_run(const struct hunt_swarm *s)
{
    struct run r = {
        .s = s, .slot_count = s->jobs * ROUNDS_AHEAD, .fresh = s->first, .cases = json_array()};
    r.slots = calloc(r.slot_count, sizeof *r.slots);
    TD_ASSERT(r.slots != NULL && s->jobs <= HUNT_JOBS_MAX);
    if (hunt_search_init(&r.search, s) != 0)
        refuse(&r, r.search.folder);
    run_seeds(&r);
    hunt_folder_tidy(s->dir);
    const int code = r.refusal != 0 ? r.refusal : conclude(&r);
    for (uint32_t i = 0; i < r.slot_count; i++) {
        hunt_trial_free(&r.slots[i].first);
        hunt_trial_free(&r.slots[i].second);
    }
    hunt_search_free(&r.search);
    hunt_coverage_free(&r.coverage);
    json_decref(r.cases);
    free(r.slots);
    return code;
}
