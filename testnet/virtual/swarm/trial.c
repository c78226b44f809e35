/* Runs one scenario as a user would, and reads its report. */
#define _GNU_SOURCE /* setenv */
#include <inttypes.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/host/file.h"
#include "base/host/folder.h"
#include "testnet/network/process.h"
#include "testnet/runner/junit.h"
#include "testnet/virtual/swarm/hunt.h"
#include "testnet/virtual/virtual.h"

#define REPORT_FLAG "--report="
constexpr uint32_t TAIL_LINES = 10;

const char *hunt_path(char out[NODE_PATH_BYTES], const char *folder, const char *name)
{
    (void)snprintf(out, NODE_PATH_BYTES, "%.4000s/%.90s", folder, name);
    return out;
}

bool hunt_folder_make(char out[NODE_PATH_BYTES], const char *dir, const char *name)
{
    char mark[NODE_PATH_BYTES];
    const struct td_bytes nothing = td_bytes_of_text("");
    bool is_new = false;
    (void)td_folder_remove(hunt_path(out, dir, name));
    /* One that was there before may have the user's own files. */
    return td_folder_make(dir, &is_new) == 0 && td_folder_make(out, NULL) == 0 &&
           (!is_new ||
            td_file_replace(hunt_path(mark, dir, TESTNET_SWARM_MARK), 0644, &nothing, 1) == 0);
}

static int is_visible(const struct dirent *entry)
{
    return entry->d_name[0] != '.';
}

void hunt_folder_tidy(const char *dir)
{
    char mark[NODE_PATH_BYTES];
    struct dirent **entries = NULL;
    const int count = scandir(dir, &entries, is_visible, NULL);
    if (count == 0 && unlink(hunt_path(mark, dir, TESTNET_SWARM_MARK)) == 0)
        (void)rmdir(dir);
    for (int i = 0; i < count; i++)
        free(entries[i]);
    free((void *)entries);
}

/* Returns the path within the flag. */
static const char *report_flag(char out[NODE_PATH_BYTES], const struct hunt_trial *t)
{
    (void)snprintf(out, NODE_PATH_BYTES, REPORT_FLAG "%.*s.json",
                   (int)(strlen(t->log) - strlen(".log")), t->log);
    return out + strlen(REPORT_FLAG);
}

bool hunt_start(struct hunt_trial *t, const char *file, uint64_t seed, const char *log,
                const char *flag)
{
    char program[NODE_PATH_BYTES], folder[NODE_PATH_BYTES], report[NODE_PATH_BYTES], number[24];
    char *argv[] = {"tandem", "testnet", "run",  (char *)file, "--virtual",
                    "--seed", number,    report, (char *)flag, NULL};
    const struct testnet_program p = {.path = program, .argv = argv, .log = log, .bound = true};
    struct testnet_process run;
    hunt_trial_free(t);
    (void)snprintf(t->log, sizeof t->log, "%s", log);
    (void)snprintf(number, sizeof number, "%" PRIu64, seed);
    (void)snprintf(folder, sizeof folder, "%s", log);
    (void)unlink(log);
    (void)unlink(report_flag(report, t));
    /* A run that fails saves its network there. */
    if (setenv("TMPDIR", dirname(folder), 1) != 0 || testnet_own_program(program, "") != 0 ||
        testnet_run_program(&run, &p) != 0)
        return false;
    t->pid = run.pid;
    return true;
}

/* For a run that has ended without its checks.  It says why in a line with its name. */
static json_t *early_end(const struct hunt_trial *t)
{
    char *line = NULL, *tail = NULL, why[256] = "";
    size_t room;
    FILE *log = fopen(t->log, "re"), *memory = open_memstream(&tail, &room);
    TD_ASSERT(memory != NULL);
    testnet_tail(memory, t->log, TAIL_LINES, "");
    (void)fclose(memory);
    while (log != NULL && getline(&line, &room, log) > 0)
        if (strncmp(line, "tandem ", strlen("tandem ")) == 0)
            (void)snprintf(why, sizeof why, "%.*s", (int)strcspn(line, "\n"), line);
    if (log != NULL)
        (void)fclose(log);
    json_t *cause = json_sprintf("exit code %d", t->code);
    json_t *result = json_pack("{s:O,s:s,s:o,s:o,s:o}", "name", cause, "outcome", "failed", "text",
                               testnet_result_string(why), "cause", cause, "output",
                               testnet_result_string(why[0] == '\0' ? tail : ""));
    free(line);
    free(tail);
    return result;
}

void hunt_finish(struct hunt_trial *t, int status)
{
    char flag[NODE_PATH_BYTES];
    t->pid = 0;
    t->code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
    t->report = json_load_file(report_flag(flag, t), 0, NULL);
    t->report = t->report != NULL ? t->report : json_object();
    if (t->code != 0 && hunt_failure(t) == NULL)
        (void)json_object_set_new(t->report, "results", json_pack("[o]", early_end(t)));
}

void hunt_await(struct hunt_trial *t)
{
    int status;
    const pid_t ended = waitpid(t->pid, &status, 0);
    TD_ASSERT(ended == t->pid);
    hunt_finish(t, status);
}

bool hunt_try(struct hunt_trial *t, const char *file, uint64_t seed, const char *log,
              const char *flag)
{
    const bool has_started = hunt_start(t, file, seed, log, flag);
    if (has_started)
        hunt_await(t);
    return has_started;
}

void hunt_trial_free(struct hunt_trial *t)
{
    TD_ASSERT(t->pid == 0);
    json_decref(t->report);
    t->report = NULL;
}

const char *hunt_digest(const struct hunt_trial *t)
{
    return testnet_result_text(t->report, "digest");
}

/* A node that has crashed fails most checks, so causes come before their consequences. */
static size_t rank(const json_t *failure)
{
    static const char *const CAUSES[] = {"no double vote", "exit codes",  "processes",
                                         "services",       "state roots", "durability"};
    const char *name = testnet_result_text(failure, "name");
    size_t i = 0;
    while (i < sizeof CAUSES / sizeof CAUSES[0] && strcmp(name, CAUSES[i]) != 0)
        i++;
    return i + (strcmp(name, "faults") == 0);
}

const json_t *hunt_failure(const struct hunt_trial *t)
{
    const json_t *results = json_object_get(t->report, "results"), *first = NULL;
    for (size_t i = 0; i < json_array_size(results); i++) {
        const json_t *one = json_array_get(results, i);
        if (testnet_result_is(one, "failed") && (first == NULL || rank(one) < rank(first)))
            first = one;
    }
    return first;
}

bool hunt_has_failed(const struct hunt_trial *t, const char *cause)
{
    const json_t *results = json_object_get(t->report, "results");
    for (size_t i = 0; i < json_array_size(results); i++)
        if (strcmp(testnet_result_text(json_array_get(results, i), "cause"), cause) == 0)
            return true;
    return false;
}

void hunt_failure_print(FILE *out, const json_t *failure)
{
    const char *output = testnet_result_text(failure, "output");
    fprintf(out, "%s: %s\n", testnet_result_text(failure, "name"),
            testnet_result_text(failure, "text"));
    for (size_t len; *output != '\0'; output += len + (output[len] == '\n'))
        fprintf(out, "    %.*s\n", (int)(len = strcspn(output, "\n")), output);
}

void hunt_show_difference(FILE *out, FILE *err, const char *folder, const char *file, uint64_t seed)
{
    char traces[2][NODE_PATH_BYTES], log[NODE_PATH_BYTES], flag[NODE_PATH_BYTES + 16u];
    struct hunt_trial trial = {};
    for (size_t i = 0; i < 2; i++) {
        (void)snprintf(flag, sizeof flag, "--trace=%s",
                       hunt_path(traces[i], folder, i == 0 ? "a.trace" : "b.trace"));
        (void)hunt_try(&trial, file, seed, hunt_path(log, folder, "traced.log"), flag);
    }
    hunt_trial_free(&trial);
    (void)testnet_sim_diff(out, err, 3, (char *[]){"diff", traces[0], traces[1], NULL});
}
