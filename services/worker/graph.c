#include "services/worker/graph.h"

#include <stdlib.h>
#include <string.h>

#include "base/core/assert.h"
#include "services/worker/claim.h"
#include "services/worker/wrapper.h"

#define KEYS_AT 5u /* word of a witness, its length counted: W, then the program */

void node_graph_init(struct node_graph *g, const struct node_aggregator *a,
                     struct node_graph_sink sink, uint64_t budget_bytes)
{
    *g = (struct node_graph){.aggregator = a, .sink = sink, .budget_bytes = budget_bytes};
}

/* ---- runs */

/* *words: a malloc'ed copy of the witness with W and the program filled in; NULL after an error. */
static enum td_error open_run(uint32_t **words, struct exec_statement *statement,
                              const struct node_aggregator *a, struct td_bytes witness,
                              char text[NODE_PROVER_TEXT_BYTES])
{
    uint32_t *own = NULL;
    enum td_error err = TD_E_MALFORMED;
    if (witness.len >= 4 * (size_t)(KEYS_AT + 2 * TD_P2_DIGEST)) {
        own = malloc(witness.len);
        err = TD_E_NOMEM;
    }
    if (own != NULL) {
        memcpy(own, witness.ptr, witness.len);
        memcpy(own + KEYS_AT, &a->circuits.whitelist, sizeof a->circuits.whitelist);
        memcpy(own + KEYS_AT + TD_P2_DIGEST, &a->program, sizeof a->program);
        err = node_claim_run(statement, td_bytes_of(own, witness.len));
    }
    if (err != TD_OK) {
        snprintf(text, NODE_PROVER_TEXT_BYTES, "%s",
                 err == TD_E_NOMEM ? "no memory to execute the run"
                                   : "not a witness of `tandem exec block --witness`");
        free(own);
        own = NULL;
    }
    *words = own;
    return err;
}

enum td_error node_run_statement(struct exec_statement *out, const struct node_aggregator *a,
                                 struct td_bytes witness, char text[NODE_PROVER_TEXT_BYTES])
{
    uint32_t *words;
    enum td_error err = open_run(&words, out, a, witness, text);
    free(words);
    return err;
}

/* ---- jobs */

static struct node_job job_of(const struct exec_statement *s, uint32_t kind, uint32_t need_count)
{
    return (struct node_job){.whitelist = s->whitelist,
                             .program = s->program,
                             .kind = kind,
                             .need_count = need_count,
                             .chain = s->chain};
}

/* The newest `count` subtrees become one. */
static enum td_error join(struct node_graph *g, uint32_t count, char text[NODE_PROVER_TEXT_BYTES])
{
    struct node_subtree *parts = &g->open[g->open_count - count];
    struct node_job job = job_of(&g->statement, NODE_JOB_JOIN, count);
    uint64_t needs[PRV_JOIN_CHILDREN] = {0};
    job.ends[0] = parts[0].from;
    for (uint32_t i = 0; i < count; i++) {
        job.ends[i + 1] = parts[i].to;
        needs[i] = parts[i].id;
    }
    parts[0].to = parts[count - 1].to;
    parts[0].depth++;
    g->open_count -= count - 1;
    return g->sink.add(g->sink.self, &parts[0].id, &job, td_bytes_of(&job, sizeof job), needs,
                       text);
}

static enum td_error push(struct node_graph *g, struct node_subtree leaf,
                          char text[NODE_PROVER_TEXT_BYTES])
{
    enum td_error err = TD_OK;
    TD_ASSERT(g->open_count < NODE_GRAPH_OPEN_MAX);
    g->open[g->open_count++] = leaf;
    g->segments++;
    while (err == TD_OK && g->open_count >= PRV_JOIN_CHILDREN &&
           g->open[g->open_count - PRV_JOIN_CHILDREN].depth == g->open[g->open_count - 1].depth)
        err = join(g, PRV_JOIN_CHILDREN, text);
    return err;
}

static enum td_error add_segment(struct node_graph *g, const struct exec_statement *run,
                                 const struct prv_planned *planned,
                                 char text[NODE_PROVER_TEXT_BYTES])
{
    const struct node_prover *prover = g->aggregator->prover;
    const struct prv_leaf leaf = {prover->image_root, run->chain,          run->before,
                                  run->after,         planned->index == 0, planned->publics};
    struct node_job job = job_of(
        run, NODE_JOB_SEGMENT | (uint32_t)(planned->cells / 1000000u) << NODE_JOB_KIND_BITS, 0);
    struct prv_span span;
    const char *why = prv_span_of_leaf(&span, &run->whitelist, &prover->key.key.id, &leaf);
    if (why != NULL) {
        snprintf(text, NODE_PROVER_TEXT_BYTES,
                 "the guest image is not of this build: it executes the run otherwise (%.100s)",
                 why);
        return TD_E_MALFORMED;
    }
    job.before = run->before;
    job.after = run->after;
    job.ends[0] = span.from;
    job.ends[1] = span.to;
    job.shape = planned->shape;
    job.first = leaf.first;

    struct node_subtree made = {.from = span.from, .to = span.to};
    uint8_t *input = malloc(sizeof job + planned->bytes.len);
    if (input == NULL) {
        snprintf(text, NODE_PROVER_TEXT_BYTES, "no memory for a segment");
        return TD_E_NOMEM;
    }
    memcpy(input, &job, sizeof job);
    memcpy(input + sizeof job, planned->bytes.ptr, planned->bytes.len);
    enum td_error err =
        g->sink.add(g->sink.self, &made.id, &job,
                    td_bytes_of(input, sizeof job + planned->bytes.len), NULL, text);
    free(input);
    return err == TD_OK ? push(g, made, text) : err;
}

enum td_error node_graph_add_run(struct node_graph *g, struct td_bytes witness,
                                 char text[NODE_PROVER_TEXT_BYTES])
{
    struct prv_planner *planner = NULL;
    struct prv_planned planned = {.halted = false};
    struct exec_statement run;
    uint32_t *words;
    enum td_error err = open_run(&words, &run, g->aggregator, witness, text);
    if (err == TD_OK && g->runs > 0 &&
        !(td_hash_eq(&run.chain, &g->statement.chain) &&
          td_hash_eq(&run.before, &g->statement.after))) {
        snprintf(text, NODE_PROVER_TEXT_BYTES, "it does not begin where the one before it ends");
        err = TD_E_RANGE;
    }
    if (err == TD_OK) {
        if (g->runs++ == 0)
            g->statement = run;
        g->statement.after = run.after;
        err = node_prover_plan(&planner, g->aggregator->prover, td_bytes_of(words, witness.len),
                               g->budget_bytes, text);
    }
    free(words);
    while (err == TD_OK && !planned.halted) {
        err = node_prover_plan_next(planner, &planned, text);
        if (err == TD_OK)
            err = add_segment(g, &run, &planned, text);
    }
    prv_planner_free(planner);
    return err;
}

static enum td_error add_closing(struct node_graph *g, enum node_job_kind kind, uint64_t *id,
                                 char text[NODE_PROVER_TEXT_BYTES])
{
    struct node_wrap_job in = {.job = job_of(&g->statement, kind, 1)};
    const uint64_t need = *id;
    size_t len = sizeof in.job;
    in.job.before = g->statement.before;
    in.job.after = g->statement.after;
    if (kind == NODE_JOB_WRAP) {
        in.key = *g->wrap_key;
        in.job.kind |= node_wrap_capability(plonk_ceremony_of(in.key.tau));
        len = sizeof in;
    }
    return g->sink.add(g->sink.self, id, &in.job, td_bytes_of(&in, len), &need, text);
}

enum td_error node_graph_add_final(struct node_graph *g, uint64_t *id,
                                   char text[NODE_PROVER_TEXT_BYTES])
{
    return add_closing(g, g->wrap_key != NULL ? NODE_JOB_WRAP : NODE_JOB_FINAL, id, text);
}

enum td_error node_graph_finish(struct node_graph *g, uint64_t *final,
                                char text[NODE_PROVER_TEXT_BYTES])
{
    enum td_error err = TD_OK;
    TD_ASSERT(g->open_count > 0);
    while (err == TD_OK && g->open_count > 1)
        err = join(g, g->open_count < PRV_JOIN_CHILDREN ? g->open_count : PRV_JOIN_CHILDREN, text);
    *final = g->open[0].id;
    if (err == TD_OK)
        err = add_closing(g, NODE_JOB_LAST, final, text);
    return err == TD_OK ? node_graph_add_final(g, final, text) : err;
}
