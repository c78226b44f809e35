/* Shrinks a failing scenario.  A change shifts the schedule after it, so each candidate gets three
 * seeds.
 *
 * 1. A candidate must fail with the same cause: the same check, or the same command with the same
 *    exit code and last words.
 * 2. Set-up commands stay.
 * 3. An audit also fails if its client is gone.  So where a command or an expectation fails, all
 *    but the faults may change only if the scenario then passes without its faults. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/host/file.h"
#include "base/host/folder.h"
#include "common/exit_codes.h"
#include "home/argument.h"
#include "testnet/network/process.h"
#include "testnet/runner/junit.h"
#include "testnet/runner/scenario.h"
#include "testnet/virtual/swarm/hunt.h"

#define FAULT "[[fault]]"
/* Stands for the faults that are steps of a plan, such as an upgrade. */
#define STEP "step"
constexpr uint32_t SEEDS = 3;
constexpr uint32_t TIMELINE_LINES = 200;

struct shrinker {
    FILE *out;
    uint32_t jobs;
    struct draft best, candidate;
    uint64_t seed;            /* with which `best` fails, */
    struct hunt_trial result; /* in this way */
    json_t *failure;          /* of the original */
    bool changes_more;        /* the candidate differs in more than its faults */
    char file[NODE_PATH_BYTES], scratch[NODE_PATH_BYTES];
    uint32_t runs;
    int cause; /* errno of a run that could not be made, after which nothing more is tried */
};

/* ---- trying */

/* Returns the tables of a new candidate, which is a copy of the best. */
static char **propose(struct shrinker *s, bool changes_more)
{
    draft_copy(&s->candidate, &s->best);
    s->changes_more = changes_more;
    return s->candidate.tables;
}

/* Runs the draft with so many seeds from `seed` on, side by side. */
static bool run(struct shrinker *s, struct hunt_trial *trials, uint32_t count,
                const struct draft *d, uint64_t seed)
{
    char log[NODE_PATH_BYTES], name[24];
    bool starts = s->cause == 0 && td_folder_make(s->scratch, NULL) == 0 && draft_write(d, s->file);
    for (uint32_t i = 0; i < count && starts; i++, s->runs++) {
        (void)snprintf(name, sizeof name, "%" PRIu32 ".log", i);
        starts = hunt_start(&trials[i], s->file, (seed + i) & UINT32_MAX,
                            hunt_path(log, s->scratch, name), NULL);
    }
    if (!starts && s->cause == 0)
        s->cause = errno;
    for (uint32_t i = 0; i < count && trials[i].pid != 0; i++)
        hunt_await(&trials[i]);
    (void)td_folder_remove(s->scratch);
    return starts;
}

static bool is_the_teams(const json_t *failure)
{
    return json_object_get(failure, "command") != NULL || json_object_get(failure, "line") != NULL;
}

static bool has(const char *table, const char *key, const char *wanted)
{
    char value[DRAFT_VALUE_BYTES];
    return draft_get(value, table, key) && strcmp(value, wanted) == 0;
}

static bool is(const char *table, const char *header)
{
    const bool is_step = draft_is(table, FAULT) &&
                         (has(table, "kind", "upgrade") || has(table, "kind", "validator"));
    return is_step ? strcmp(header, STEP) == 0 : draft_is(table, header);
}

static uint32_t count_faults(const struct draft *d)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < d->count; i++)
        count += is(d->tables[i], FAULT);
    return count;
}

/* Runs the candidate without its faults.  The caller frees *trial. */
static bool run_control(struct shrinker *s, struct hunt_trial *trial, uint64_t seed)
{
    struct draft control = {};
    draft_copy(&control, &s->candidate);
    for (uint32_t i = 0; i < control.count; i++)
        if (is(control.tables[i], FAULT))
            draft_remove(&control, i);
    const bool has_run = run(s, trial, 1, &control, seed);
    draft_free(&control);
    return has_run;
}

static bool passes_without_faults(struct shrinker *s, uint64_t seed)
{
    struct hunt_trial trial = {};
    const bool passes = run_control(s, &trial, seed) && trial.code == NODE_EXIT_OK;
    hunt_trial_free(&trial);
    return passes;
}

/* Returns the index of the first seed with which the candidate fails as it must, or SEEDS. */
static uint32_t find_seed(struct shrinker *s, struct hunt_trial trials[SEEDS])
{
    const char *cause = testnet_result_text(s->failure, "cause");
    for (uint32_t i = 0, done = 0; i < SEEDS; i++) {
        const uint32_t count = s->jobs < SEEDS - i ? s->jobs : SEEDS - i;
        if (i == done && !run(s, trials + i, count, &s->candidate, s->seed + i))
            break;
        done += i == done ? count : 0;
        if (hunt_digest(&trials[i])[0] == '\0') /* the file is no longer valid */
            break;
        if (hunt_has_failed(&trials[i], cause))
            return i;
    }
    return SEEDS;
}

/* Makes the candidate the best if it fails in the same way. */
static bool adopt(struct shrinker *s, const char *what)
{
    struct hunt_trial trials[SEEDS] = {};
    const bool needs_control = s->changes_more && is_the_teams(s->failure);
    const uint32_t i = find_seed(s, trials);
    const uint64_t seed = (s->seed + i) & UINT32_MAX;
    const bool is_adopted = i < SEEDS && (!needs_control || passes_without_faults(s, seed));
    if (is_adopted) {
        const struct hunt_trial former = s->result;
        s->result = trials[i];
        trials[i] = former;
        s->seed = seed;
        draft_copy(&s->best, &s->candidate);
        fprintf(s->out,
                "  run %" PRIu32 ": %s; %" PRIu32 " faults and %" PRIu32 " users are left\n",
                s->runs, what, draft_count(&s->best, FAULT), draft_count(&s->best, "[[user]]"));
        (void)fflush(s->out);
    }
    for (uint32_t k = 0; k < SEEDS; k++)
        hunt_trial_free(&trials[k]);
    return is_adopted;
}

/* ---- the steps */

static bool may_remove(const struct shrinker *s, const char *table, const char *header)
{
    return is(table, header) && !has(table, "at", "setup") &&
           !has(table, "name", testnet_result_text(s->failure, "command"));
}

static uint32_t count_removable(const struct shrinker *s, const char *header)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < s->best.count; i++)
        count += may_remove(s, s->best.tables[i], header);
    return count;
}

/* The faults of the users that are gone would make the file invalid. */
static void remove_orphans(struct draft *d)
{
    char does[DRAFT_VALUE_BYTES];
    for (uint32_t i = 0; i < d->count; i++) {
        bool is_orphan = draft_is(d->tables[i], FAULT) && draft_get(does, d->tables[i], "user");
        for (uint32_t k = 0; k < d->count && is_orphan; k++)
            is_orphan = !has(d->tables[k], "does", does);
        if (is_orphan)
            draft_remove(d, i);
    }
}

/* Removes all of a kind, and unless `is_all_or_none` then halves, quarters and so on.  Later ones
 * go first, since those after the failure cannot have caused it. */
static void remove_tables(struct shrinker *s, const char *header, bool is_all_or_none)
{
    for (uint32_t size = count_removable(s, header); size > 0;
         size = size == 1 || is_all_or_none ? 0 : (size + 1u) / 2u) {
        for (uint32_t end = s->best.count; end > 0;) {
            char **tables = propose(s, strcmp(header, FAULT) != 0);
            uint32_t removed = 0;
            for (; end > 0 && removed < size; end--) {
                if (!may_remove(s, tables[end - 1u], header))
                    continue;
                draft_remove(&s->candidate, end - 1u);
                removed++;
            }
            remove_orphans(&s->candidate);
            if (is_the_teams(s->failure) && count_faults(&s->candidate) == 0)
                continue;
            /* Without any of them it has been tried first. */
            if (removed > 0 && (removed < count_removable(s, header) || removed == size))
                (void)adopt(s, "tables are removed");
        }
    }
}

/* A fault that recurs becomes the one recurrence that matters, if there is one. */
static void end_recurrence(struct shrinker *s, uint32_t table)
{
    char times[DRAFT_VALUE_BYTES];
    int64_t at = 0, every;
    if (!draft_get_ms(&every, s->best.tables[table], "every") ||
        draft_get(times, s->best.tables[table], "times"))
        return;
    (void)draft_get_ms(&at, s->best.tables[table], "at");
    for (const int64_t end = json_integer_value(json_object_get(s->result.report, "commandsMs"));
         at <= end; at += every) {
        char **fault = &propose(s, false)[table];
        draft_set(fault, "every", NULL, false);
        draft_set_ms(fault, "at", at);
        if (adopt(s, "a fault comes once"))
            return;
    }
}

/* Tries 1, and then half of the count for as long as that works. */
static void lower(struct shrinker *s, uint32_t table, const char *key)
{
    char value[DRAFT_VALUE_BYTES];
    uint64_t count;
    for (bool is_first = true; draft_get(value, s->best.tables[table], key) &&
                               node_cli_number(&count, value, is_first ? 2 : 4, UINT32_MAX);
         is_first = false) {
        (void)snprintf(value, sizeof value, "%" PRIu64, is_first ? 1 : count / 2u);
        draft_set(&propose(s, !draft_is(s->best.tables[table], FAULT))[table], key, value, false);
        if (!adopt(s, "a count is lower") && !is_first)
            return;
    }
}

static void remove_nodes(struct shrinker *s, uint32_t table)
{
    char nodes[DRAFT_VALUE_BYTES];
    if (!draft_get(nodes, s->best.tables[table], "nodes") || strchr(nodes, ',') == NULL)
        return;
    for (char *rest = nodes, *node; (node = strtok_r(rest, ", ", &rest)) != NULL;) {
        draft_set(&propose(s, false)[table], "nodes", node, true);
        if (adopt(s, "a fault hits one node"))
            return;
    }
}

/* A fault that the seed has placed gets the call at which it struck, so that the file outlives this
 * build. */
static void pin_strike(struct shrinker *s, uint32_t table)
{
    char nth[DRAFT_VALUE_BYTES];
    const json_t *faults = json_object_get(s->result.report, "faults"), *at = NULL;
    uint32_t count = 0;
    for (size_t i = 0; i < json_array_size(faults); i++) {
        const json_t *fault = json_array_get(faults, i);
        if (json_integer_value(json_object_get(fault, "line")) != draft_line(&s->best, table))
            continue;
        at = json_object_get(fault, "at");
        count++;
    }
    if (count != 1 || at == NULL || draft_get(nth, s->best.tables[table], "nth"))
        return;
    char **fault = &propose(s, false)[table];
    (void)snprintf(nth, sizeof nth, "%" JSON_INTEGER_FORMAT,
                   json_integer_value(json_object_get(at, "nth")));
    draft_set(fault, "nth", nth, false);
    draft_set(fault, "file", testnet_result_text(at, "file"), true);
    draft_set(fault, "call", testnet_result_text(at, "call"), true);
    (void)adopt(s, "a fault names its call");
}

static void begin_earlier(struct shrinker *s)
{
    int64_t first = SCENARIO_MS_MAX, ms;
    for (uint32_t i = 0; i < s->best.count; i++)
        if (draft_is(s->best.tables[i], FAULT) && draft_get_ms(&ms, s->best.tables[i], "at") &&
            ms > 0 && ms < first)
            first = ms;
    for (int64_t shift = first / 1000 * 1000 - 1000; first < SCENARIO_MS_MAX && shift >= 2000;
         shift = shift / 2000 * 1000) {
        char **tables = propose(s, false);
        for (uint32_t i = 0; i < s->best.count; i++) {
            if (!draft_get_ms(&ms, tables[i], "at") || ms < first)
                continue;
            draft_set_ms(&tables[i], "at", ms - shift);
            s->changes_more |= !draft_is(tables[i], FAULT);
        }
        if (adopt(s, "the faults begin earlier"))
            return;
    }
}

/* Users need not outlast the faults. */
static void end_earlier(struct shrinker *s)
{
    int64_t last = 1000, at, ms;
    bool changes = false;
    char **tables = propose(s, true);
    for (uint32_t i = 0; i < s->best.count; i++)
        if (draft_is(tables[i], FAULT) && draft_get_ms(&at, tables[i], "at") &&
            draft_get_ms(&ms, tables[i], "for"))
            last = at + ms > last ? at + ms : last;
    for (uint32_t i = 0; i < s->best.count; i++) {
        if (!draft_is(tables[i], "[[user]]") || !draft_get_ms(&ms, tables[i], "for") ||
            ms <= last + 2000)
            continue;
        draft_set_ms(&tables[i], "for", last / 1000 * 1000 + 2000);
        changes = true;
    }
    if (changes)
        (void)adopt(s, "the users end earlier");
}

/* Each group of keys makes the network larger than its default. */
static void simplify_network(struct shrinker *s, uint32_t table)
{
    static const char *const GROUPS[][3] = {{"chains", "second_profile", "second_nodes"},
                                            {"nodes", "stake"},
                                            {"filler", "signers"},
                                            {"data", "load", "epoch"},
                                            {"followers"},
                                            {"spares"},
                                            {"prover", "batch", "filler"}};
    char value[DRAFT_VALUE_BYTES];
    for (size_t i = 0; i < sizeof GROUPS / sizeof GROUPS[0]; i++) {
        char **network = &propose(s, true)[table];
        bool changes = false;
        for (size_t k = 0; k < 3 && GROUPS[i][k] != NULL; k++) {
            changes |= draft_get(value, *network, GROUPS[i][k]);
            draft_set(network, GROUPS[i][k], NULL, false);
        }
        if (changes)
            (void)adopt(s, "the network is simpler");
    }
}

static bool needs_l1(const char *fault)
{
    char value[DRAFT_VALUE_BYTES];
    return has(fault, "kind", "l1") || has(fault, "kind", "submitter") ||
           has(fault, "kind", "validator") || draft_get(value, fault, "chain") ||
           (draft_get(value, fault, "service") && strncmp(value, "signer", strlen("signer")) != 0);
}

/* Deploying the contracts and serving them is most of a short run's work. */
static void remove_l1(struct shrinker *s)
{
    static const char *const KEYS[] = {"prover", "batch",  "filler",         "data",
                                       "spares", "chains", "second_profile", "second_nodes"};
    char **tables = propose(s, true);
    bool has_l1 = false;
    for (uint32_t i = 0; i < s->best.count; i++) {
        has_l1 |= draft_is(tables[i], "[network]") && has(tables[i], "prover", "mock");
        for (size_t k = 0; k < sizeof KEYS / sizeof KEYS[0] && draft_is(tables[i], "[network]");
             k++)
            draft_set(&tables[i], KEYS[k], NULL, false);
        if (draft_is(tables[i], FAULT) && needs_l1(tables[i]))
            draft_remove(&s->candidate, i);
    }
    if (has_l1)
        (void)adopt(s, "L1 is removed");
}

/* Then nothing tells a bug that needs no fault from an expectation that needs its fault. */
static bool fails_without_faults(struct shrinker *s)
{
    struct hunt_trial trial = {};
    (void)propose(s, false);
    const bool fails = count_faults(&s->best) == 0 ||
                       (run_control(s, &trial, s->seed) &&
                        hunt_has_failed(&trial, testnet_result_text(s->failure, "cause")));
    hunt_trial_free(&trial);
    return fails;
}

static void shrink(struct shrinker *s)
{
    if (is_the_teams(s->failure) && fails_without_faults(s)) {
        fputs("  it fails in this way without any fault too, so it stays as it is\n", s->out);
        return;
    }
    /* First what makes every later run shorter: users wait for settlement. */
    if (is_the_teams(s->failure)) {
        remove_tables(s, "[[user]]", true);
        remove_l1(s);
    }
    remove_tables(s, FAULT, false);
    end_earlier(s);
    remove_tables(s, "[[user]]", false);
    remove_tables(s, "[[expect]]", false);
    remove_tables(s, "[[command]]", false);
    remove_tables(s, STEP, false);
    remove_tables(s, "[[node]]", false);
    for (uint32_t i = 0; i < s->best.count; i++) {
        if (draft_is(s->best.tables[i], "[network]"))
            simplify_network(s, i);
        if (draft_is(s->best.tables[i], FAULT)) {
            end_recurrence(s, i);
            remove_nodes(s, i);
        }
    }
    begin_earlier(s);
    for (uint32_t i = 0; i < s->best.count; i++) {
        lower(s, i, "times");
        lower(s, i, "load");
    }
    end_earlier(s);
    /* A mended client may make other calls, and a fault that misses its file fails the run. */
    for (uint32_t i = 0; i < s->best.count && !is_the_teams(s->failure); i++)
        if (draft_is(s->best.tables[i], FAULT))
            pin_strike(s, i);
}

/* ---- the whole */

static bool report(struct shrinker *s, const char *folder)
{
    char log[NODE_PATH_BYTES];
    if (!draft_write(&s->best, s->file) ||
        !hunt_try(&s->result, s->file, s->seed, hunt_path(log, folder, "shrunk.log"), NULL))
        return false;
    fprintf(s->out, "\n%s, after %" PRIu32 " runs:\n", s->file, s->runs);
    testnet_tail(s->out, s->file, TIMELINE_LINES, "    ");
    fprintf(s->out, "\n%s:\n", log);
    testnet_tail(s->out, log, TIMELINE_LINES, "    ");
    fprintf(s->out, "\nto run it again: tandem testnet run %s --virtual --seed %" PRIu64 "\n",
            s->file, s->seed);
    return true;
}

static int shrink_text(struct shrinker *s, const struct node_cli *cli, FILE *err, const char *file,
                       const char *folder)
{
    if (run(s, &s->result, 1, &s->best, s->seed) && s->result.code == NODE_EXIT_OK)
        return node_cli_fail(cli, err, NODE_EXIT_USAGE,
                             "%s passes with seed %" PRIu64 "\nName one that fails: --seed", file,
                             s->seed);
    if (s->cause == 0 && hunt_digest(&s->result)[0] == '\0')
        return node_cli_fail(cli, err, s->result.code, "%s",
                             testnet_result_text(hunt_failure(&s->result), "text"));
    if (s->cause == 0) {
        s->failure = json_deep_copy(hunt_failure(&s->result));
        fprintf(s->out, "shrinking %s while this fails: %s\n", file,
                testnet_result_text(s->failure, "cause"));
        shrink(s);
    }
    if (s->cause == 0 && !report(s, folder))
        s->cause = errno;
    if (s->cause == 0 && !hunt_has_failed(&s->result, testnet_result_text(s->failure, "cause")))
        node_cli_warn(
            cli, err,
            "this last run has ended in another way, so something that it reads has changed");
    return s->cause == 0 ? NODE_EXIT_CHECK_FAILED
                         : node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE, "%s: %s", folder,
                                         strerror(s->cause));
}

int hunt_shrink(const struct node_cli *cli, FILE *out, FILE *err, const char *file, uint64_t seed,
                const char *folder, uint32_t jobs)
{
    struct shrinker s = {.out = out, .jobs = jobs, .seed = seed};
    struct node_toml_error why;
    size_t len;
    uint8_t *text = td_file_read(file, NODE_TOML_BYTES_MAX, &len);
    hunt_path(s.file, folder, "shrunk.toml");
    hunt_path(s.scratch, folder, "shrunk.tries");
    const int code =
        text == NULL ? node_cli_fail(cli, err, NODE_EXIT_NO_INPUT, "%s: %s", file, strerror(errno))
        : !draft_split(&s.best, &why, td_bytes_of(text, len))
            ? node_cli_fail(cli, err, NODE_EXIT_CONFIG, "%s:%" PRIu32 ":%" PRIu32 ": %s", file,
                            why.line, why.column, why.text)
            : shrink_text(&s, cli, err, file, folder);
    draft_free(&s.candidate);
    draft_free(&s.best);
    hunt_trial_free(&s.result);
    json_decref(s.failure);
    free(text);
    return code;
}

int testnet_sim_shrink(FILE *out, FILE *err, int argc, char **argv)
{
    const char *seed_text = "1", *jobs_text = "1";
    const struct node_cli_flag flags[] = {{.name = "--seed", .value = &seed_text},
                                          {.name = "-j", .value = &jobs_text}};
    const struct node_cli_spec spec = {
        .command = "sim shrink",
        .usage = "usage: tandem sim shrink FILE [--seed N] [-j J]\n\n"
                 "Removes faults, users and seconds from a scenario that fails with `testnet run "
                 "--virtual --seed N`,\nand lowers its counts, while it fails in the same way.  "
                 "Writes shrunk.toml and its timeline\nshrunk.log beside FILE, and exits with 1 as "
                 "that run does.\n\n  -j J      runs at a time, of which up to 3 are of use; 1",
        .flags = flags,
        .flag_count = sizeof flags / sizeof flags[0],
        .words_min = 1,
        .words_max = 1};
    struct node_cli *cli = calloc(1, sizeof *cli);
    char copy[NODE_PATH_BYTES], result[NODE_PATH_BYTES];
    uint64_t seed = 0, jobs = 0;
    TD_ASSERT(cli != NULL);
    int code = node_cli_parse(cli, &spec, out, err, argc, argv);
    if (code == NODE_EXIT_OK && !cli->help) {
        (void)snprintf(copy, sizeof copy, "%s", cli->words[0]);
        const char *folder = dirname(copy); /* its commands and paths count from there */
        if (!node_cli_number(&seed, seed_text, 0, INT64_MAX))
            code = node_cli_fail(cli, err, NODE_EXIT_USAGE,
                                 "--seed: a whole number from 0 to 2^63 - 1");
        else if (!node_cli_number(&jobs, jobs_text, 1, HUNT_JOBS_MAX))
            code = node_cli_fail(cli, err, NODE_EXIT_USAGE, "-j: 1 to %u", HUNT_JOBS_MAX);
        else if (!td_file_is_missing(hunt_path(result, folder, "shrunk.toml")))
            code = node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE,
                                 "%s is there already\nRename or remove it", result);
        else if ((code = hunt_shrink(cli, out, err, cli->words[0], seed, folder, (uint32_t)jobs)) !=
                 NODE_EXIT_CHECK_FAILED)
            (void)unlink(result);
    }
    free(cli);
    return code;
}
