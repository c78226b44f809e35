#define _POSIX_C_SOURCE 200809L
#include "cli/found/sizing.h"

#include <ctype.h>
#include <inttypes.h>
#include <math.h>
#include <string.h>
#include <unistd.h>

#include "base/core/versions.h"
#include "chain/batch/due.h"
#include "chain/genesis/capacity.h"
#include "cli/found/draft_internal.h"
#include "l1/deploy/bill.h"
#include "l1/deploy/governance.h"

#define ANSWER_BYTES 64u
/* A withdrawal waits at least for its batch's least length. */
#define BATCH_MIN_S 60u
#define GWEI 1000000000u

/* Returns the answer without white space around it, or NULL if it is empty. */
static const char *ask(const struct node_draft *d, char line[ANSWER_BYTES], const char *question)
{
    (void)fputs(question, d->err);
    if (fgets(line, ANSWER_BYTES, stdin) == NULL)
        return NULL;
    size_t len = strlen(line);
    while (len > 0 && isspace((unsigned char)line[len - 1u]))
        line[--len] = '\0';
    return len > 0 ? line + strspn(line, " \t") : NULL;
}

static void set_load(double *out, struct node_genesis_report *report, const char *text)
{
    if (text != NULL && !node_load_parse(out, text))
        node_genesis_refuse(report, TD_E_MALFORMED, "--load: \"%.60s\" is not " NODE_LOAD_RULE,
                            text);
}

static void set_key(struct node_genesis *g, struct node_genesis_report *report, const char *key,
                    const char *text)
{
    if (text != NULL)
        node_genesis_set(g, report, key, text);
}

static uint64_t capacity_for_load(double load)
{
    return (uint64_t)ceil(2 * load * NODE_TRANSFER_UNITS); /* transactions get half */
}

/* On a quiet chain, a transaction's proof also covers the empty blocks since the last one.  Provers
 * at half the capacity get what is left of the time after the batch has ended, has been proven
 * itself, and L1 has taken the proof. */
static uint64_t capacity_for_time(const struct node_genesis *g)
{
    const uint64_t within_s = g->proven_within_ms / 1000u;
    if (within_s == 0)
        return 0;
    const uint64_t blocks =
        1000u * (uint64_t)node_l1_proof_pause(g->development) / node_profile_idle_gap_ms(g);
    return 2u * blocks * NODE_EMPTY_BLOCK_UNITS / (within_s - 5u * node_due_batch_s(within_s) / 2u);
}

static uint64_t capacity_wanted(const struct node_genesis *g, double load)
{
    const uint64_t for_load = capacity_for_load(load), for_time = capacity_for_time(g);
    const uint64_t more = for_load > for_time ? for_load : for_time, least = node_capacity_min(g);
    return more > least ? more : least;
}

/* Release 0.5 refuses the key, also in the file that it reads from L1. */
static void omit_default_time(struct node_genesis *g)
{
    const uint64_t named_ms = g->proven_within_ms;
    g->proven_within_ms = 0;
    if (named_ms != 1000u * node_profile_proven_within_s(g))
        g->proven_within_ms = named_ms;
}

/* The shortest batch must not hold up a withdrawal, or a transaction that is to be proven soon. */
static void shorten_batches(const struct node_draft *d, struct node_genesis *g)
{
    const uint64_t age_s = node_due_batch_s(node_profile_proven_within_s(g));
    const uint64_t blocks =
        1000u * (age_s < BATCH_MIN_S ? age_s : BATCH_MIN_S) / node_profile_idle_gap_ms(g);
    if (blocks < g->batch_blocks_min && node_draft_word(d, "batch.blocksMin") == NULL)
        g->batch_blocks_min = blocks > 0 ? (uint32_t)blocks : 1u;
}

static void interview(const struct node_draft *d, struct node_genesis *g,
                      struct node_genesis_report *report, double *load)
{
    char line[ANSWER_BYTES], question[192];
    if (d->load == NULL)
        set_load(load, report,
                 ask(d, line,
                     "How many ether transfers a second do you expect on a busy day?\n"
                     "A token transfer counts as 4, a swap as 35; 20000/day works too [few]: "));
    if (g->proven_within_ms == 0 && report->err == TD_OK)
        set_key(g, report, "provenWithinMs",
                ask(d, line,
                    "How soon must a withdrawal or any other transaction be proven?\n"
                    "Half the time takes twice the gas; up to 24 withdrawals a day do not "
                    "wait [1h]: "));
    omit_default_time(g);
    (void)snprintf(question, sizeof question,
                   "How many native units a second can one validator's provers sustain?\n"
                   "The sum of their benchmarks, as in docs/operate/capacity.md [%" PRIu64 "]: ",
                   capacity_wanted(g, *load));
    if (report->err == TD_OK)
        set_key(g, report, "provingCapacity", ask(d, line, question));
}

/* Chains for development or without an L1 need no provers, so they get a capacity only by name or
 * for a load. */
struct node_sizing node_draft_size(const struct node_draft *d, struct node_genesis *g,
                                   struct node_genesis_report *report)
{
    struct node_sizing s = {};
    set_load(&s.load, report, d->load);
    const bool needed = (s.load > 0 || (!g->development && !d->no_l1)) &&
                        td_protocol_has_targets(g->version) &&
                        node_capacity_min(g) <= NODE_CAPACITY_MAX;
    /* From version 3 on, a capacity would replace the target that was named. */
    const bool has_target = node_draft_word(d, "nativeTarget") != NULL;
    if (needed && !has_target && g->proving_capacity == 0 && report->err == TD_OK &&
        !d->cli->json && isatty(STDIN_FILENO) == 1 && isatty(fileno(d->err)) == 1)
        interview(d, g, report, &s.load);
    omit_default_time(g);
    shorten_batches(d, g);
    s.is_capacity_named = !needed || g->proving_capacity > 0;
    if (has_target)
        return s;
    if (!s.is_capacity_named)
        g->proving_capacity = capacity_wanted(g, s.load);
    if (g->proving_capacity > 0)
        g->native_target = node_capacity_target(g, g->proving_capacity);
    return s;
}

static void warn_of_capacity(const struct node_draft *d, const struct node_genesis *g,
                             const struct node_sizing *s)
{
    const uint64_t capacity = g->proving_capacity;
    if (!s->is_capacity_named && capacity == 0)
        node_cli_warn(
            d->cli, d->err,
            "no proving capacity was named, so the chain can outrun its provers\nMake the file "
            "anew with --capacity UNITS, or set prover.max_lag_units on all validators");
    else if (!s->is_capacity_named && capacity == node_capacity_min(g))
        node_cli_warn(
            d->cli, d->err,
            "no proving capacity was named, so the chain has the least, %" PRIu64
            " native units a second\nFor a busier chain, make the file anew with --capacity UNITS",
            capacity);
    else if (!s->is_capacity_named)
        node_cli_warn(d->cli, d->err,
                      "one validator's provers must sustain %" PRIu64
                      " native units a second, or the chain can outrun them\nMeasure them before "
                      "the launch, as docs/operate/capacity.md describes",
                      capacity);
    else if (capacity > 0 && capacity < capacity_for_time(g))
        node_cli_warn(d->cli, d->err,
                      "after quiet hours a proof can come later than provenWithinMs says\nAdd "
                      "provers for a capacity of %" PRIu64 ", or allow more time",
                      capacity_for_time(g));
    if (s->load > 1.001 * node_load_target(g)) /* the capacity is rounded */
        node_cli_warn(d->cli, d->err,
                      "fees rise above %.1f transfers a second, which is below this load\nIt needs "
                      "a capacity of %" PRIu64
                      " and a gasLimit of 42000 for each transfer in a block",
                      node_load_target(g), capacity_for_load(s->load));
}

void node_draft_explain(const struct node_draft *d, const struct node_genesis *g,
                        const struct node_sizing *sizing)
{
    /* Since Osaka, blob gas costs at least a sixteenth of gas. */
    const struct node_l1_terms terms = {.gas_wei = GWEI, .blob_gas_wei = GWEI / 16u};
    if (!d->cli->json && !d->no_l1 && !g->development) {
        node_l1_bill_print(d->out, g, &terms,
                           sizing->load > 0 ? sizing->load : node_load_target(g));
        (void)fputc('\n', d->out);
    }
    warn_of_capacity(d, g, sizing);
}
