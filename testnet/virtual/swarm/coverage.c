/* What the seeds of a swarm have covered, and what none of them has. */
#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "testnet/runner/junit.h"
#include "testnet/runner/scenario_run.h"
#include "testnet/virtual/swarm/hunt.h"

constexpr size_t COLUMNS = 100;
constexpr size_t KEY_BYTES = 96;

/* The lint gate `codes` holds this page to the program. */
static const char CODES[] = {
#embed "docs/reference/codes.md" suffix(, 0)
};
/* No node, signer or `tandem settle` logs these, but only a member of the data committee, the
 * attester, the relayer, the filler or a command of `tandem prover`. */
static const char OTHERS[] = "T4021 T4022 T4023 T4024 T4030 T4050 T4051 T4060 T4061 T4062 T4063 "
                             "T4064 T4008 T5002 T5003 T5004 T5006 T5007 T5101 T5102";
/* With which a daemon can end by itself. */
static const char *const EXITS[] = {"69", "70", "73", "74", "77", "78", "80", "81", "82", "83"};
/* The module and message with which a daemon logs that it recovers, or has. */
static const char *const RECOVERIES[] = {
    "consensus blocks again",
    "consensus the clock is right again",
    "consensus an eviction is withdrawn",
    "era L1 has started a new era",
    "l1 reading L1 again",
    "l1 settlement continues",
    "l1 transactions are ordered again",
    "l1 kept the data of a batch that was not executed here",
    "mempool mempool restored",
    "settle the committee signs again",
    "signer node detached",
    "snapshot fetching state",
    "snapshot not fetched; syncing blocks",
    "snapshot a peer sent a bad part",
    "storage a damaged block is whole again",
    "storage the disk has space again",
};

static json_int_t count_of(const json_t *counts, const char *key)
{
    return json_integer_value(json_object_get(counts, key));
}

static void add(json_t **counts, const char *key, bool more)
{
    *counts = *counts != NULL ? *counts : json_object();
    (void)json_object_set_new(*counts, key, json_integer(count_of(*counts, key) + more));
}

void hunt_coverage_add(struct hunt_coverage *c, const json_t *report)
{
    json_t *struck = NULL, *one;
    const char *key;
    size_t i;
    json_array_foreach(json_object_get(report, "faults"), i, one)
    {
        add(&struck, testnet_result_text(one, "name"),
            json_is_true(json_object_get(one, "struck")));
    }
    json_object_foreach(struck, key, one)
    {
        add(&c->faults, key, json_integer_value(one) > 0);
    }
    json_decref(struck);
    json_object_foreach(json_object_get(report, "reached"), key, one)
    {
        add(&c->reached, key, true);
    }
    json_array_foreach(json_object_get(report, "results"), i, one)
    {
        const bool sometimes = json_is_true(json_object_get(one, "sometimes"));
        if (sometimes || json_object_get(one, "line") == NULL)
            add(sometimes ? &c->sometimes : &c->checks, testnet_result_text(one, "name"),
                !testnet_result_is(one, "skipped"));
    }
}

/* ---- the summary */

static int compare(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Prints the keys whose counts are above zero, or those whose are not, in lines that wrap. */
static void print_list(FILE *out, const char *title, json_t *counts, bool reached)
{
    const char **keys = calloc(json_object_size(counts) + 1u, sizeof *keys), *key;
    size_t count = 0, column = COLUMNS;
    json_t *value;
    TD_ASSERT(keys != NULL);
    json_object_foreach(counts, key, value)
    {
        if ((json_integer_value(value) > 0) == reached)
            keys[count++] = key;
    }
    qsort((void *)keys, count, sizeof *keys, compare);
    if (count > 0)
        fprintf(out, "%s, %zu of %zu:", title, count, json_object_size(counts));
    for (size_t i = 0; i < count; i++) {
        if (column + strlen(keys[i]) + sizeof " (100)," > COLUMNS)
            column = (size_t)fprintf(out, "\n ");
        column += (size_t)fprintf(out, reached ? " %s (%" JSON_INTEGER_FORMAT ")" : " %s", keys[i],
                                  count_of(counts, keys[i]));
        column += (size_t)fprintf(out, i + 1u < count ? "," : "\n");
    }
    free((void *)keys);
}

static void print_both(FILE *out, const char *what, json_t *counts)
{
    char title[KEY_BYTES];
    (void)snprintf(title, sizeof title, "%s reached", what);
    print_list(out, title, counts, true);
    (void)snprintf(title, sizeof title, "%s never reached", what);
    print_list(out, title, counts, false);
    json_decref(counts);
}

static void pick(json_t *counts, const struct hunt_coverage *c, const char *kind, const char *name)
{
    char key[KEY_BYTES];
    (void)snprintf(key, sizeof key, "%s%s", kind, name);
    (void)json_object_set_new(counts, name, json_integer(count_of(c->reached, key)));
}

void hunt_coverage_print(FILE *out, const struct hunt_coverage *c)
{
    json_t *codes = json_object(), *exits = json_object(), *recoveries = json_object();
    json_t *others = json_object();
    char code[sizeof "T1234"];
    for (const char *at = CODES; (at = strstr(at + 1, "\n- **T")) != NULL;) {
        (void)snprintf(code, sizeof code, "%.5s", strchr(at, 'T'));
        pick(strstr(OTHERS, code) != NULL ? others : codes, c, "code ", code);
    }
    for (size_t i = 0; i < sizeof EXITS / sizeof EXITS[0]; i++)
        pick(exits, c, "exit ", EXITS[i]);
    for (size_t i = 0; i < sizeof RECOVERIES / sizeof RECOVERIES[0]; i++)
        pick(recoveries, c, "log ", RECOVERIES[i]);
    pick(recoveries, c, "", SCENARIO_RESUMED);
    fputs("\nWhat the seeds have covered, and in how many of them\n", out);
    print_list(out, "faults that struck", c->faults, true);
    print_list(out, "faults that met nothing to strike", c->faults, false);
    print_both(out, "log codes of node, signer and settle", codes);
    print_both(out, "log codes of other programs", others);
    print_both(out, "exit codes", exits);
    print_both(out, "recovery paths", recoveries);
    print_list(out, "checks that examined something", c->checks, true);
    print_list(out, "expectations that held in some seed", c->sometimes, true);
}

void hunt_coverage_cases(json_t *cases, const struct hunt_coverage *c)
{
    const char *name;
    json_t *count;
    json_object_foreach(c->sometimes, name, count)
    {
        (void)json_array_append_new(
            cases, json_pack("{s:s,s:s,s:s}", "name", name, "outcome",
                             json_integer_value(count) > 0 ? "passed" : "failed", "text",
                             "it must hold in some seed, and has in none"));
    }
    json_object_foreach(c->checks, name, count)
    {
        if (json_integer_value(count) == 0)
            (void)json_array_append_new(cases, json_pack("{s:s,s:s,s:s}", "name", name, "outcome",
                                                         "skipped", "text",
                                                         "it had nothing to examine in any seed"));
    }
}

void hunt_coverage_free(struct hunt_coverage *c)
{
    json_decref(c->faults);
    json_decref(c->reached);
    json_decref(c->checks);
    json_decref(c->sometimes);
}
