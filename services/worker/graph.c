#include "services/worker/graph.h"

#include <string.h>

#include "base/core/assert.h"
#include "services/worker/wrapper.h"

void node_graph_init(struct node_graph *g, const struct node_aggregator *a,
                     struct node_graph_sink sink, uint64_t budget_bytes)
{
    *g = (struct node_graph){.aggregator = a, .sink = sink, .budget_bytes = budget_bytes};
}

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

static enum td_error begin_run(struct node_graph *g, const struct node_job *first,
                               char text[NODE_PROVER_TEXT_BYTES])
{
    if (g->runs > 0 && !(td_hash_eq(&first->chain, &g->statement.chain) &&
                         td_hash_eq(&first->before, &g->statement.after))) {
        snprintf(text, NODE_PROVER_TEXT_BYTES, "it does not begin where the one before it ends");
        return TD_E_RANGE;
    }
    if (g->runs++ == 0)
        g->statement = node_job_statement(first);
    g->statement.after = first->after;
    return TD_OK;
}

static enum td_error add_segment(void *self, struct td_bytes input,
                                 char text[NODE_PROVER_TEXT_BYTES])
{
    struct node_graph *g = self;
    struct node_job job;
    memcpy(&job, input.ptr, sizeof job);
    struct node_subtree made = {.from = job.ends[0], .to = job.ends[1]};
    enum td_error err = job.first ? begin_run(g, &job, text) : TD_OK;
    if (err == TD_OK)
        err = g->sink.add(g->sink.self, &made.id, &job, input, NULL, text);
    return err == TD_OK ? push(g, made, text) : err;
}

/* Other threads call this, so it reads only what node_graph_init has set. */
static enum td_error plan_run(const void *self, struct td_bytes witness,
                              const struct td_hash *after, const struct node_sink *out,
                              char text[NODE_PROVER_TEXT_BYTES])
{
    const struct node_graph *g = self;
    return node_run_plan(out, g->aggregator, witness, after, g->budget_bytes, text);
}

enum td_error node_graph_add_run(struct node_graph *g, struct td_bytes witness,
                                 char text[NODE_PROVER_TEXT_BYTES])
{
    return plan_run(g, witness, NULL, &(struct node_sink){.write = add_segment, .self = g}, text);
}

enum td_error node_graph_add_runs(struct node_graph *g, struct node_run_failure *failure,
                                  struct node_run_source source, uint32_t threads,
                                  char text[NODE_PROVER_TEXT_BYTES])
{
    return node_run_pool_map(failure, &(struct node_sink){.write = add_segment, .self = g}, source,
                             (struct node_run_work){plan_run, g}, threads, text);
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
