#define _GNU_SOURCE /* asprintf, strchrnul */
#include "testnet/virtual/virtual.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/host/folder.h"
#include "base/host/list.h"
#include "base/host/quantity.h"
#include "common/exit_codes.h"
#include "home/argument.h"
#include "home/assets.h"
#include "testnet/services/launch.h"

#define MS_NS INT64_C(1000000)
#define LIMIT_S (UINT64_C(3) * 3600u)
#define LIMIT_S_MAX (UINT64_C(366) * 86400u)
#define DAY_S 86400
#define SPIN_S 60u
#define STALL_MS_MAX 60000u
#define CORES 2u
#define VARIABLES_MAX 64u
#define FINGERPRINT_GROUP 5u /* four digits and a dash */

#define FAIL(v, ...) node_cli_fail((v)->cli, (v)->err, __VA_ARGS__)

struct run {
    struct simv_options options;
    struct testnet_words variables;
    char library[NODE_PATH_BYTES], copy[NODE_PATH_BYTES];
    char fingerprint[SIMV_FINGERPRINT_BYTES];
};

const char *testnet_virtual_flag_given(const struct testnet_virtual_flags *flags)
{
    struct testnet_virtual_flags copy = *flags;
    const struct node_cli_flag table[] = {TESTNET_VIRTUAL_FLAGS(&copy)};
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++)
        if (*table[i].value != NULL)
            return table[i].name;
    return NULL;
}

/* ---- options */

static bool read_time(uint64_t *out_ns, const char *text, int64_t unit_ns, uint64_t initial,
                      uint64_t most)
{
    uint64_t units = initial;
    const bool good = text == NULL || node_cli_duration(&units, text, unit_ns, 1, most);
    *out_ns = units * (uint64_t)unit_ns;
    return good;
}

/* Reads a time of day as logs and the timeline have it, and returns how long the run has lasted
 * then. */
static bool read_time_of_day(int64_t *out_ns, const char *text)
{
    struct tm time = {0};
    const char *seconds = strptime(text, "%H:%M:", &time);
    char *end = NULL;
    const double fraction = seconds != NULL ? strtod(seconds, &end) : -1;
    if (!(fraction >= 0 && fraction < 60) || end == seconds ||
        (*end != '\0' && strcmp(end, "Z") != 0))
        return false;
    const int64_t whole = (time.tm_hour * 60 + time.tm_min) * 60 + DAY_S - SIMK_EPOCH_S % DAY_S;
    *out_ns = (whole % DAY_S * 1000 + (int64_t)(fraction * 1000 + 0.5)) * MS_NS;
    return true;
}

static int read_stop(struct testnet_virtual *v, struct simv_options *o)
{
    const struct testnet_virtual_flags *f = &v->flags;
    int64_t ns = 0;
    o->stops = f->stop_at != NULL || f->stop_in != NULL;
    o->stop_process = f->stop_in != NULL ? f->stop_in : "";
    if (f->stop_at != NULL && !node_cli_number(&o->stop_call, f->stop_at, 1, UINT64_MAX) &&
        (!(read_time_of_day(&ns, f->stop_at) || td_duration_parse(&ns, f->stop_at)) || ns <= 0))
        return FAIL(v, NODE_EXIT_USAGE,
                    "--stop-at: a call's number from 1, or a time such as 08:00:41.5 or 41.5s");
    o->stop_ns = (uint64_t)ns;
    return NODE_EXIT_OK;
}

static int read_numbers(struct testnet_virtual *v, struct simv_options *o)
{
    const struct testnet_virtual_flags *f = &v->flags;
    uint64_t cores = CORES;
    if (!read_time(&o->limit_ns, f->limit, NODE_CLI_SECOND_NS, LIMIT_S, LIMIT_S_MAX))
        return FAIL(v, NODE_EXIT_USAGE, "--limit: whole seconds from 1s to 366d");
    if (!read_time(&o->spin_ns, f->spin_limit, NODE_CLI_SECOND_NS, SPIN_S, LIMIT_S_MAX))
        return FAIL(v, NODE_EXIT_USAGE, "--spin-limit: whole seconds from 1s to 366d");
    if (!read_time(&o->stall_ns, f->stall, MS_NS, 0, STALL_MS_MAX))
        return FAIL(v, NODE_EXIT_USAGE, "--stall: 1ms to 1m");
    if (f->cores != NULL && !node_cli_number(&cores, f->cores, 1, SIMV_CORES_MAX))
        return FAIL(v, NODE_EXIT_USAGE, "--cores: 1 to %u", SIMV_CORES_MAX);
    if (f->fingerprint != NULL && strlen(f->fingerprint) != SIMV_FINGERPRINT_BYTES - 1u)
        return FAIL(v, NODE_EXIT_USAGE,
                    "--fingerprint: as a run's first line has it, like 1f2e-3d4c-5b6a-7988");
    o->cores = (uint32_t)cores;
    return read_stop(v, o);
}

static int read_copy(struct testnet_virtual *v, struct run *r)
{
    struct stat about;
    if (v->flags.copy == NULL)
        return NODE_EXIT_OK;
    if (realpath(v->flags.copy, r->copy) == NULL || stat(r->copy, &about) != 0)
        return FAIL(v, NODE_EXIT_NO_INPUT, "--copy: %s: %s", v->flags.copy, strerror(errno));
    r->options.copy = r->copy;
    return S_ISDIR(about.st_mode) && strcmp(r->copy, "/") != 0
               ? NODE_EXIT_OK
               : FAIL(v, NODE_EXIT_USAGE, "--copy: a folder, and not the root");
}

/* ---- the environment.  Little is passed, since all of it decides the run. */

static void set_variable(struct run *r, const char *name, size_t name_len, const char *value)
{
    struct testnet_words *w = &r->variables;
    for (size_t i = 0; i < w->count; i++) {
        if (strncmp(w->argv[i], name, name_len) != 0 || w->argv[i][name_len] != '=')
            continue;
        free(w->argv[i]);
        w->argv[i] = w->argv[--w->count];
        w->argv[w->count] = NULL;
    }
    if (value != NULL) {
        const bool printed =
            asprintf(&w->argv[w->count++], "%.*s=%s", (int)name_len, name, value) > 0;
        TD_ASSERT(printed);
    }
}

static void set(struct run *r, const char *name, const char *value)
{
    set_variable(r, name, strlen(name), value);
}

/* Returns the user's PATH, and then this program's folder.  The caller frees it. */
static char *search_path(void)
{
    char own[NODE_PATH_BYTES], *path;
    const char *given = getenv("PATH");
    (void)td_program_path(own, sizeof own, NULL);
    const bool printed =
        asprintf(&path, "%s:%s", given != NULL ? given : "/usr/bin:/bin", dirname(own)) > 0;
    TD_ASSERT(printed);
    return path;
}

static int make_environment(struct testnet_virtual *v, struct run *r, const char *path)
{
    static const char *const PASSED[] = {"TANDEM_STORAGE_FORM", "TANDEM_NODE_GUEST_CHECK",
                                         "PYTHONPATH", "NODE_PATH"};
    char item[NODE_PATH_BYTES];
    set(r, "PATH", path);
    set(r, "HOME", SIMK_DISK "/home");
    set(r, "TMPDIR", SIMK_DISK "/tmp");
    set(r, "TZ", "UTC");
    set(r, "LANG", "C.UTF-8");
    /* An installation may have fetched its anvil to there. */
    if (node_is_installed() && node_cache_path(item, sizeof item, "") && access(item, F_OK) == 0)
        set(r, "XDG_CACHE_HOME", dirname(item));
    for (size_t i = 0; i < sizeof PASSED / sizeof PASSED[0]; i++)
        set(r, PASSED[i], getenv(PASSED[i]));
    for (const char *rest = v->flags.env; td_list_next(item, sizeof item, &rest, TD_LIST_TEXTS);) {
        const char *equals = strchrnul(item, '=');
        if (equals == item || r->variables.count == VARIABLES_MAX)
            return FAIL(v, NODE_EXIT_USAGE,
                        "--env: at most %u of NAME or NAME=VALUE, with commas between them",
                        VARIABLES_MAX);
        set_variable(r, item, (size_t)(equals - item), *equals == '=' ? equals + 1 : getenv(item));
    }
    return NODE_EXIT_OK;
}

/* ---- the program */

static bool is_program(const char *path)
{
    struct stat about;
    return stat(path, &about) == 0 && S_ISREG(about.st_mode) && access(path, X_OK) == 0;
}

static bool find_program(char out[NODE_PATH_BYTES], const char *name, const char *path)
{
    (void)snprintf(out, NODE_PATH_BYTES, "%s", name);
    if (strchr(name, '/') != NULL)
        return is_program(out);
    for (size_t len; *path != '\0'; path += len + (path[len] == ':')) {
        len = strcspn(path, ":");
        (void)snprintf(out, NODE_PATH_BYTES, "%.*s/%s", (int)len, path, name);
        if (len > 0 && is_program(out))
            return true;
    }
    return false;
}

static int make_command(struct testnet_virtual *v, struct run *r, const char *path)
{
    char program[NODE_PATH_BYTES];
    if (r->options.stops && !find_program(program, "gdb", path))
        return FAIL(v, NODE_EXIT_UNAVAILABLE, "--stop-at needs gdb, which is not in PATH");
    if (!find_program(program, v->argv[0], path))
        return FAIL(v, NODE_EXIT_NO_INPUT, "%s: no such program", v->argv[0]);
    r->options.program = strdup(program);
    TD_ASSERT(r->options.program != NULL);
    /* The loader parts LD_PRELOAD at these two. */
    if (node_asset_find(r->library, NODE_ASSET_SIMULATOR, SIMV_LIBRARY) &&
        strpbrk(r->library, " :") != NULL)
        return FAIL(v, NODE_EXIT_UNAVAILABLE,
                    "%s cannot be preloaded from a path with a space or colon", r->library);
    return NODE_EXIT_OK;
}

/* ---- what is said */

static void print_word(FILE *out, const char *word)
{
    static const char PLAIN[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./=,:+@%";
    const bool is_plain = word[0] != '\0' && word[strspn(word, PLAIN)] == '\0';
    fputs(is_plain ? " " : " '", out);
    for (; *word != '\0'; word++)
        fprintf(out, "%.*s", *word == '\'' ? 4 : 1, *word == '\'' ? "'\\''" : word);
    fputs(is_plain ? "" : "'", out);
}

static void print_debug_command(const struct testnet_virtual *v, const struct run *r)
{
    struct testnet_virtual_flags same = v->flags;
    const struct node_cli_flag table[] = {TESTNET_VIRTUAL_FLAGS(&same)};
    same.trace = same.stop_at = same.stop_in = NULL;
    same.fingerprint = r->fingerprint;
    fputs("gdb at the failure:\n  tandem", v->out);
    for (const char *const *word = v->before; *word != NULL; word++)
        print_word(v->out, *word);
    fprintf(v->out, " --seed %" PRIu64, v->seed);
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        if (*table[i].value == NULL)
            continue;
        print_word(v->out, table[i].name);
        print_word(v->out, *table[i].value);
    }
    fprintf(v->out, " --stop-at %" PRIu64, v->result.failure_call);
    for (const char *const *word = v->behind; *word != NULL; word++)
        print_word(v->out, *word);
    fputc('\n', v->out);
}

static void print_beginning(const struct testnet_virtual *v, const struct run *r)
{
    if (r->fingerprint[0] == '\0')
        return;
    fprintf(v->out, "simulation with seed %" PRIu64 ", fingerprint %s\n", v->seed, r->fingerprint);
    for (size_t at = 0; v->flags.fingerprint != NULL && at < SIMV_FINGERPRINT_BYTES;
         at += FINGERPRINT_GROUP)
        if (strncmp(r->fingerprint + at, v->flags.fingerprint + at, FINGERPRINT_GROUP - 1u) != 0)
            node_cli_warn(v->cli, v->err, "the seed may not replay, because of a difference in %s",
                          simv_fingerprint_part(at / FINGERPRINT_GROUP));
}

/* The last line is the same in every run of a seed. */
static void print_end(const struct testnet_virtual *v, const struct run *r, int code)
{
    const struct simv_result *result = &v->result;
    if (!result->has_run)
        return;
    if (code != NODE_EXIT_OK && result->failure_call != 0)
        print_debug_command(v, r);
    fprintf(v->out, "%.1f s of CPU time: %.1f virtual seconds for each\n",
            (double)result->cpu_ns / 1e9,
            (double)result->virtual_ns / (double)(result->cpu_ns + 1u));
    fprintf(v->out, "%" PRIu64 " calls in %.3f virtual seconds, digest %016" PRIx64 "\n",
            result->calls, (double)result->virtual_ns / 1e9, result->digest);
}

static int simulate(struct testnet_virtual *v, struct run *r)
{
    struct simv_options *o = &r->options;
    if (v->flags.trace != NULL &&
        (o->trace = open(v->flags.trace, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666)) < 0)
        return FAIL(v, NODE_EXIT_CANT_CREATE, "--trace: %s: %s", v->flags.trace, strerror(errno));
    simv_fingerprint(r->fingerprint, o);
    print_beginning(v, r);
    const int code = simv_run(o, &v->result);
    print_end(v, r, code);
    if (o->trace >= 0)
        close(o->trace);
    return code;
}

int testnet_virtual_run(struct testnet_virtual *v)
{
    struct run *r = calloc(1, sizeof *r);
    char *path = search_path();
    TD_ASSERT(r != NULL);
    r->options = (struct simv_options){.seed = v->seed,
                                       .library = r->library,
                                       .argv = v->argv,
                                       .variables = r->variables.argv,
                                       .folder = v->folder,
                                       .hidden = v->hidden,
                                       .input = v->input,
                                       .trace = -1,
                                       .collect = v->collect,
                                       .ctx = v->ctx};
    int code = simk_is_inside() ? FAIL(v, NODE_EXIT_USAGE, "this runs in a simulation already")
                                : read_numbers(v, &r->options);
    if (code == NODE_EXIT_OK)
        code = read_copy(v, r);
    if (code == NODE_EXIT_OK)
        code = make_environment(v, r, path);
    if (code == NODE_EXIT_OK)
        code = make_command(v, r, path);
    if (code == NODE_EXIT_OK)
        code = simulate(v, r);
    testnet_words_free(&r->variables);
    free(r->options.program);
    free(path);
    free(r);
    return code;
}
