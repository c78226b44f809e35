/* Shrinks a failing scenario.  It is edited as text, table by table, so that what remains reads as
 * it was written.  A change shifts the schedule after it, so each candidate gets three seeds. */
#define _GNU_SOURCE /* asprintf, strndup */
#include <errno.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/assert.h"
#include "base/host/file.h"
#include "base/host/folder.h"
#include "common/config/toml.h"
#include "common/exit_codes.h"
#include "testnet/faults/fault.h"
#include "testnet/network/process.h"
#include "testnet/virtual/swarm/hunt.h"

#define SEEDS 3u
#define TABLES_MAX NODE_TOML_ENTRIES_MAX
#define VALUE_BYTES 96u
#define TIME_MS_MAX 3600000
#define TIMELINE_LINES 200u

/* Each table's text, from its header on; NULL: it is removed.  Entry 0 is what comes before them.
 */
struct draft {
    char *tables[TABLES_MAX + 1u];
};

struct shrinker {
    FILE *out;
    struct draft best, candidate;
    uint32_t count;
    uint64_t seed;              /* with which `best` fails, */
    struct hunt_outcome result; /* in this way */
    char check[HUNT_CHECK_BYTES];
    char file[NODE_PATH_BYTES], scratch[NODE_PATH_BYTES];
    uint32_t runs;
    int cause; /* errno of a run that could not be made, after which nothing more is tried */
};

/* ---- the text */

static char *copy_of(const char *text, size_t len)
{
    char *copy = strndup(text, len);
    TD_ASSERT(copy != NULL);
    return copy;
}

static bool split(struct shrinker *s, const char *text, size_t len)
{
    struct node_toml toml;
    struct node_toml_error why;
    struct td_arena arena;
    void *memory = malloc(NODE_TOML_ARENA_BYTES);
    TD_ASSERT(memory != NULL);
    td_arena_init(&arena, memory, NODE_TOML_ARENA_BYTES);
    const bool good = node_toml_parse(&toml, &why, &arena, td_bytes_of(text, len)) == TD_OK &&
                      toml.table_count <= TABLES_MAX;
    const char *end = text;
    for (uint32_t i = 0, line = 1; good && i <= toml.table_count; i++, text = end) {
        for (; *end != '\0' && (i == toml.table_count || line < toml.tables[i].line); end++)
            line += *end == '\n';
        s->best.tables[s->count++] = copy_of(text, (size_t)(end - text));
    }
    free(memory);
    return good;
}

static bool is_kind(const char *table, const char *header)
{
    return table != NULL && strncmp(table + strspn(table, " \t"), header, strlen(header)) == 0;
}

/* Returns the beginning of the line with this key, or NULL. */
static const char *line_of(const char *table, const char *key)
{
    for (const char *line = strchr(table, '\n'); line != NULL; line = strchr(line, '\n')) {
        const char *name = ++line;
        name += strspn(name, " \t");
        if (strncmp(name, key, strlen(key)) == 0 &&
            name[strlen(key) + strspn(name + strlen(key), " \t")] == '=')
            return line;
    }
    return NULL;
}

/* Reads a value in double quotes. */
static bool get(char out[VALUE_BYTES], const char *table, const char *key)
{
    const char *line = table != NULL ? line_of(table, key) : NULL;
    return line != NULL && sscanf(strchr(line, '='), "= \"%95[^\"\n]", out) == 1;
}

static void set(char **table, const char *key, const char *value, bool is_text)
{
    const char *line = line_of(*table, key), *quote = is_text ? "\"" : "";
    size_t before = line != NULL ? (size_t)(line - *table) : strlen(*table);
    while (line == NULL && before > 1 && strncmp(*table + before - 2u, "\n\n", 2) == 0)
        before--;
    const char *rest = *table + before + (line != NULL ? strcspn(line, "\n") : 0);
    char *changed;
    TD_ASSERT(asprintf(&changed, "%.*s%s%s = %s%s%s%s%s", (int)before, *table,
                       (*table)[before - 1u] == '\n' ? "" : "\n", key, quote, value, quote,
                       line != NULL ? "" : "\n", rest) > 0);
    free(*table);
    *table = changed;
}

static bool get_ms(int64_t *out, const char *table, const char *key)
{
    char value[VALUE_BYTES];
    return get(value, table, key) && testnet_duration_parse(out, value, false, TIME_MS_MAX);
}

static void set_ms(char **table, const char *key, int64_t ms)
{
    char value[VALUE_BYTES];
    (void)snprintf(value, sizeof value, "%" PRId64 "%s", ms % 1000 == 0 ? ms / 1000 : ms,
                   ms % 1000 == 0 ? "s" : "ms");
    set(table, key, value, true);
}

static bool write_draft(const struct shrinker *s, const struct draft *d, const char *path)
{
    FILE *file = fopen(path, "we");
    for (uint32_t i = 0; file != NULL && i < s->count; i++)
        fputs(d->tables[i] != NULL ? d->tables[i] : "", file);
    return file != NULL && fclose(file) == 0;
}

/* ---- trying */

static void free_draft(const struct shrinker *s, struct draft *d)
{
    for (uint32_t i = 0; i < s->count; i++) {
        free(d->tables[i]);
        d->tables[i] = NULL;
    }
}

/* Returns the tables of a new candidate, which is a copy of the best. */
static char **propose(struct shrinker *s)
{
    free_draft(s, &s->candidate);
    for (uint32_t i = 0; i < s->count; i++)
        if (s->best.tables[i] != NULL)
            s->candidate.tables[i] = copy_of(s->best.tables[i], SIZE_MAX);
    return s->candidate.tables;
}

static bool run(struct shrinker *s, struct hunt_outcome *outcome, uint64_t seed)
{
    char log[NODE_PATH_BYTES];
    s->runs++;
    const bool has_run = td_folder_make(s->scratch, NULL) == 0 &&
                         write_draft(s, &s->candidate, s->file) &&
                         hunt_try(outcome, s->file, seed, hunt_path(log, s->scratch, "log"), NULL);
    if (!has_run)
        s->cause = errno;
    (void)td_folder_remove(s->scratch);
    return has_run;
}

static uint32_t count_kind(const struct shrinker *s, const char *header)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < s->count; i++)
        count += is_kind(s->best.tables[i], header);
    return count;
}

/* Makes the candidate the best if it fails in the same check. */
static bool adopt(struct shrinker *s, const char *what)
{
    struct hunt_outcome outcome;
    for (uint64_t i = 0; i < SEEDS && s->cause == 0; i++) {
        const uint64_t seed = (s->seed + i) & INT64_MAX;
        if (!run(s, &outcome, seed) ||
            outcome.code == NODE_EXIT_CONFIG) /* the file is no longer valid */
            return false;
        if (!hunt_has_failed(&outcome, s->check))
            continue;
        const struct draft former = s->best;
        s->best = s->candidate;
        s->candidate = former;
        s->seed = seed;
        s->result = outcome;
        fprintf(s->out,
                "  run %" PRIu32 ": %s; %" PRIu32 " faults and %" PRIu32 " users are left\n",
                s->runs, what, count_kind(s, "[[fault]]"), count_kind(s, "[[user]]"));
        (void)fflush(s->out);
        return true;
    }
    return false;
}

/* ---- the steps */

/* Removes all of a kind, then halves, quarters and so on.  Later ones go first, since those after
 * the failure cannot have caused it. */
static void remove_tables(struct shrinker *s, const char *header)
{
    for (uint32_t size = count_kind(s, header); size > 0; size = size == 1 ? 0 : (size + 1u) / 2u) {
        for (uint32_t end = s->count; end > 0;) {
            char **tables = propose(s);
            uint32_t removed = 0;
            for (; end > 0 && removed < size; end--) {
                if (!is_kind(tables[end - 1u], header))
                    continue;
                free(tables[end - 1u]);
                tables[end - 1u] = NULL;
                removed++;
            }
            /* Without any of them it has been tried first. */
            if (removed > 0 && (removed < count_kind(s, header) || removed == size))
                (void)adopt(s, "tables are removed");
        }
    }
}

static void remove_nodes(struct shrinker *s, uint32_t table)
{
    char nodes[VALUE_BYTES];
    if (!get(nodes, s->best.tables[table], "nodes") || strchr(nodes, ',') == NULL)
        return;
    for (char *rest = nodes, *node; (node = strtok_r(rest, ", ", &rest)) != NULL;) {
        set(&propose(s)[table], "nodes", node, true);
        if (adopt(s, "a fault hits one node"))
            return;
    }
}

/* A fault that the seed has placed gets the call at which it struck, so that the file outlives this
 * build. */
static void pin_strike(struct shrinker *s, uint32_t table)
{
    const struct hunt_strike *found = NULL;
    uint32_t line = 1, count = 0;
    for (uint32_t i = 0; i < table; i++)
        for (const char *at = s->best.tables[i]; at != NULL && *at != '\0'; at++)
            line += *at == '\n';
    for (uint32_t i = 0; i < s->result.strike_count; i++) {
        found = s->result.strikes[i].line == line ? &s->result.strikes[i] : found;
        count += s->result.strikes[i].line == line;
    }
    if (count != 1 || line_of(s->best.tables[table], "nth") != NULL)
        return;
    char **fault = &propose(s)[table];
    set(fault, "call", found->call, true);
    set(fault, "file", found->file, true);
    set(fault, "nth", found->nth, false);
    (void)adopt(s, "a fault names its call");
}

static void begin_earlier(struct shrinker *s)
{
    int64_t first = TIME_MS_MAX, ms;
    for (uint32_t i = 0; i < s->count; i++)
        if (is_kind(s->best.tables[i], "[[fault]]") && get_ms(&ms, s->best.tables[i], "at") &&
            ms > 0 && ms < first)
            first = ms;
    for (int64_t shift = first / 1000 * 1000 - 1000; first < TIME_MS_MAX && shift >= 2000;
         shift = shift / 2000 * 1000) {
        char **tables = propose(s);
        for (uint32_t i = 0; i < s->count; i++)
            if (get_ms(&ms, tables[i], "at") && ms >= first)
                set_ms(&tables[i], "at", ms - shift);
        if (adopt(s, "the faults begin earlier"))
            return;
    }
}

/* Users need not outlast the faults. */
static void end_earlier(struct shrinker *s)
{
    int64_t last = 1000, at, ms;
    bool changes = false;
    char **tables = propose(s);
    for (uint32_t i = 0; i < s->count; i++)
        if (is_kind(tables[i], "[[fault]]") && get_ms(&at, tables[i], "at") &&
            get_ms(&ms, tables[i], "for"))
            last = at + ms > last ? at + ms : last;
    for (uint32_t i = 0; i < s->count; i++) {
        if (!is_kind(tables[i], "[[user]]") || !get_ms(&ms, tables[i], "for") || ms <= last + 2000)
            continue;
        set_ms(&tables[i], "for", last / 1000 * 1000 + 2000);
        changes = true;
    }
    if (changes)
        (void)adopt(s, "the users end earlier");
}

static void shrink(struct shrinker *s)
{
    remove_tables(s, "[[fault]]");
    end_earlier(s);
    remove_tables(s, "[[user]]");
    remove_tables(s, "[[command]]");
    remove_tables(s, "[[node]]");
    for (uint32_t i = 0; i < s->count; i++) {
        if (!is_kind(s->best.tables[i], "[[fault]]"))
            continue;
        remove_nodes(s, i);
        pin_strike(s, i);
    }
    begin_earlier(s);
    end_earlier(s);
}

/* ---- the whole */

static bool report(struct shrinker *s, const char *folder)
{
    char file[NODE_PATH_BYTES], log[NODE_PATH_BYTES];
    hunt_path(file, folder, "shrunk.toml");
    if (!write_draft(s, &s->best, file) ||
        !hunt_try(&s->result, file, s->seed, hunt_path(log, folder, "shrunk.log"), NULL))
        return false;
    fprintf(s->out, "\n%s, after %" PRIu32 " runs:\n", file, s->runs);
    testnet_tail(s->out, file, TIMELINE_LINES, "    ");
    fprintf(s->out, "\n%s:\n", log);
    testnet_tail(s->out, log, TIMELINE_LINES, "    ");
    return true;
}

static int shrink_text(struct shrinker *s, const struct node_cli *cli, FILE *err, const char *file,
                       const char *folder)
{
    (void)propose(s);
    if (run(s, &s->result, s->seed) && s->result.code == NODE_EXIT_OK)
        return node_cli_fail(cli, err, NODE_EXIT_USAGE,
                             "%s passes with seed %" PRIu64 "\nName one that fails: --seed", file,
                             s->seed);
    if (s->cause == 0 && s->result.digest == 0) /* it has not run */
        return node_cli_fail(cli, err, s->result.code, "%s", s->result.detail);
    if (s->cause == 0) {
        memcpy(s->check, s->result.failures[0], sizeof s->check);
        fprintf(s->out, "shrinking %s while this fails: %s\n", file, s->check);
        shrink(s);
    }
    if (s->cause == 0 && !report(s, folder))
        s->cause = errno;
    return s->cause == 0 ? NODE_EXIT_CHECK_FAILED
                         : node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE, "%s: %s", folder,
                                         strerror(s->cause));
}

int hunt_shrink(const struct node_cli *cli, FILE *out, FILE *err, const char *file, uint64_t seed,
                const char *folder)
{
    struct shrinker *s = calloc(1, sizeof *s);
    size_t len;
    TD_ASSERT(s != NULL);
    char *text = (char *)td_file_read(file, NODE_TOML_BYTES_MAX, &len);
    s->out = out;
    s->seed = seed;
    hunt_path(s->file, folder, "shrunk.toml");
    hunt_path(s->scratch, folder, "shrunk.tries");
    const int code =
        text == NULL ? node_cli_fail(cli, err, NODE_EXIT_NO_INPUT, "%s: %s", file, strerror(errno))
        : !split(s, text, len)
            ? node_cli_fail(cli, err, NODE_EXIT_CONFIG,
                            "%s is no scenario\n`tandem testnet run` says why", file)
            : shrink_text(s, cli, err, file, folder);
    free_draft(s, &s->candidate);
    free_draft(s, &s->best);
    free(text);
    free(s);
    return code;
}

int testnet_sim_shrink(FILE *out, FILE *err, int argc, char **argv)
{
    const char *seed_text = "1";
    const struct node_cli_flag flag = {.name = "--seed", .value = &seed_text};
    const struct node_cli_spec spec = {.command = "sim shrink",
                                       .usage =
                                           "usage: tandem sim shrink FILE [--seed N]\n\n"
                                           "Removes faults, users and seconds from a scenario that "
                                           "fails with `testnet run --virtual --seed N`,\n"
                                           "while the same check fails.  Writes shrunk.toml and "
                                           "its timeline shrunk.log beside FILE, and\n"
                                           "exits with 1 as that run does.",
                                       .flags = &flag,
                                       .flag_count = 1,
                                       .words_min = 1,
                                       .words_max = 1};
    struct node_cli *cli = calloc(1, sizeof *cli);
    char copy[NODE_PATH_BYTES], result[NODE_PATH_BYTES];
    uint64_t seed = 0;
    TD_ASSERT(cli != NULL);
    int code = node_cli_parse(cli, &spec, out, err, argc, argv);
    if (code == NODE_EXIT_OK && !cli->help) {
        (void)snprintf(copy, sizeof copy, "%s", cli->words[0]);
        const char *folder = dirname(copy); /* its commands and paths count from there */
        if (!node_cli_number(&seed, seed_text, 0, INT64_MAX))
            code = node_cli_fail(cli, err, NODE_EXIT_USAGE,
                                 "--seed: a whole number from 0 to 2^63 - 1");
        else if (!td_file_is_missing(hunt_path(result, folder, "shrunk.toml")))
            code = node_cli_fail(cli, err, NODE_EXIT_CANT_CREATE,
                                 "%s is there already\nRename or remove it", result);
        else if ((code = hunt_shrink(cli, out, err, cli->words[0], seed, folder)) !=
                 NODE_EXIT_CHECK_FAILED)
            (void)unlink(result);
    }
    free(cli);
    return code;
}
