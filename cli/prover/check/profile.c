/* The part that shows where the time goes.  It proves a few jobs in this process, one at a time.
 * The first of each kind warms up.  Then each is proven once for the host's clock and once more for
 * the kernels' times, since taking those slows the host down. */
#include <inttypes.h>
#include <stdlib.h>

#include "cli/prover/check/check_internal.h"
#include "common/exit_codes.h"
#include "services/worker/graph.h"
#include "services/worker/prover_programs.h"

#define SEGMENTS_MAX PRV_JOIN_CHILDREN /* which make one join */

enum column { SEGMENT, LEAF, JOIN, LAST, FINAL, COLUMNS };
static const char *const HEADINGS[COLUMNS] = {"segment", "leaf", "join", "last", "final"};

/* Over the proofs of one kind. */
struct sums {
    uint32_t count;
    uint64_t cells;
    double seconds[NODE_PROVER_STEPS];
    struct gpu_times times;
};

enum pass { WARMING, STAGES, KERNELS };

/* A job needs the newest proofs, and its own takes their place. */
struct profile {
    const struct check *k;
    struct gpu *gpu;
    struct node_aggregator *aggregator;
    enum pass pass;
    struct sums sums[COLUMNS];
    struct node_proof stack[NODE_GRAPH_OPEN_MAX];
    uint32_t depth;
};

static void on_trouble(void *self, const char *text)
{
    check_heed(self, text);
}

static void count_proof(struct profile *p, enum column column, const struct node_proof *proof)
{
    struct sums *s = &p->sums[column];
    if (proof->gpu.counts.proofs == 0 ||
        proof->gpu.counts.failures + proof->gpu.counts.fallbacks > 0)
        check_fail(p->k, "no figures, since the card did not do all the work: %s", proof->gpu.text);
    if (p->pass != STAGES)
        return;
    s->count++;
    s->cells += proof->cells;
    for (uint32_t step = 0; step < NODE_PROVER_STEPS; step++)
        s->seconds[step] += proof->seconds[step];
}

static void on_segment(void *self, const struct node_proof *proof)
{
    struct profile *p = self;
    count_proof(p, SEGMENT, proof);
    gpu_time_kernels(p->gpu, p->pass == KERNELS ? &p->sums[LEAF].times : NULL);
}

static enum td_error prove_job(void *self, uint64_t *id, const struct node_job *job,
                               struct td_bytes input, const uint64_t *needs,
                               char text[NODE_PROVER_TEXT_BYTES])
{
    struct profile *p = self;
    const enum node_job_kind kind = node_job_kind_of(job->kind);
    const enum column column = kind == NODE_JOB_SEGMENT ? LEAF
                               : kind == NODE_JOB_JOIN  ? JOIN
                               : kind == NODE_JOB_LAST  ? LAST
                                                        : FINAL;
    const struct node_job_watch watch = {{NULL, p}, on_segment};
    const struct td_bytes segment = td_bytes_of(input.ptr + sizeof *job, input.len - sizeof *job);
    struct td_bytes children[PRV_JOIN_CHILDREN] = {{0}};
    struct node_proof proof = {0};
    uint32_t bad_child;
    if (column == LEAF && p->sums[LEAF].count == SEGMENTS_MAX)
        return TD_E_CANCELLED;
    for (uint32_t i = 0; i < job->need_count; i++)
        children[i] = td_bytes_of(p->stack[needs[i]].bytes, p->stack[needs[i]].len);
    for (p->pass = p->sums[column].count == 0 ? WARMING : STAGES; p->pass <= KERNELS; p->pass++) {
        struct gpu_times *times = &p->sums[column == LEAF ? SEGMENT : column].times;
        gpu_time_kernels(p->gpu, p->pass == KERNELS ? times : NULL);
        node_proof_free(&proof);
        if (node_job_prove(&proof, &bad_child, p->aggregator, job, segment, children, &watch,
                           text) != TD_OK)
            check_fail(p->k, "%s", text);
        count_proof(p, column, &proof);
    }
    gpu_time_kernels(p->gpu, NULL);
    for (uint32_t i = 0; i < job->need_count; i++)
        node_proof_free(&p->stack[--p->depth]);
    *id = p->depth;
    p->stack[p->depth++] = proof;
    return TD_OK;
}

/* ---- the table */

struct row {
    const char *group, *name; /* of the figure; group NULL: none */
    double sums[COLUMNS];
};

/* Says the row's means, and adds them to the object of each kind of proof.  Empty ones are left
 * out. */
static void put_row(const struct profile *p, json_t *figures, const struct row *row)
{
    char line[CHECK_LINE_BYTES];
    double all = 0;
    size_t len = (size_t)snprintf(line, sizeof line, "%s%-*s", row->group != NULL ? "  " : "",
                                  row->group != NULL ? 24 : 26, row->name);
    for (enum column c = 0; c < COLUMNS; c++) {
        if (p->sums[c].count == 0)
            continue;
        const double mean = row->sums[c] / p->sums[c].count;
        json_t *into = json_object_get(figures, HEADINGS[c]);
        json_object_set_new(row->group != NULL ? json_object_get(into, row->group) : into,
                            row->name, json_real(mean));
        len += (size_t)snprintf(line + len, sizeof line - len, " %9.2f", mean);
        all += mean;
    }
    if (all > 0)
        check_say(p->k, "%s", line);
}

static void put_stages(const struct profile *p, json_t *figures)
{
    struct row cells = {NULL, "M cells", {0}}, all = {NULL, "ms by the host's clock", {0}};
    struct row steps[NODE_PROVER_STEPS];
    for (enum node_prover_step step = 0; step < NODE_PROVER_STEPS; step++) {
        steps[step] = (struct row){"stages", node_prover_step_text(step), {0}};
        for (enum column c = 0; c < COLUMNS; c++) {
            cells.sums[c] = (double)p->sums[c].cells / 1e6;
            steps[step].sums[c] = 1e3 * p->sums[c].seconds[step];
            all.sums[c] += steps[step].sums[c];
        }
    }
    put_row(p, figures, &cells);
    put_row(p, figures, &all);
    for (size_t step = 0; step < NODE_PROVER_STEPS; step++)
        put_row(p, figures, &steps[step]);
}

static int by_segment(const void *a, const void *b)
{
    const struct row *x = a, *y = b;
    return (x->sums[SEGMENT] < y->sums[SEGMENT]) - (x->sums[SEGMENT] > y->sums[SEGMENT]);
}

static void put_kernels(const struct profile *p, json_t *figures)
{
    struct row launches = {NULL, "launches", {0}}, all = {NULL, "ms in kernels", {0}};
    struct row kernels[GPU_KERNEL_COUNT];
    for (enum gpu_kernel i = 0; i < GPU_KERNEL_COUNT; i++) {
        kernels[i] = (struct row){"kernels", gpu_kernel_info(i)->symbol, {0}};
        for (enum column c = 0; c < COLUMNS; c++) {
            launches.sums[c] += (double)p->sums[c].times.kernels[i].launches;
            kernels[i].sums[c] = (double)p->sums[c].times.kernels[i].time_ns / 1e6;
            all.sums[c] += kernels[i].sums[c];
        }
    }
    qsort(kernels, GPU_KERNEL_COUNT, sizeof *kernels, by_segment);
    put_row(p, figures, &launches);
    put_row(p, figures, &all);
    for (size_t i = 0; i < GPU_KERNEL_COUNT; i++)
        put_row(p, figures, &kernels[i]);
}

static json_t *table_of(const struct profile *p, const char *title)
{
    char line[CHECK_LINE_BYTES];
    json_t *figures = json_object();
    size_t len = (size_t)snprintf(line, sizeof line, "%-26s", title);
    for (enum column c = 0; c < COLUMNS; c++) {
        if (p->sums[c].count == 0)
            continue;
        len += (size_t)snprintf(line + len, sizeof line - len, " %9s", HEADINGS[c]);
        json_object_set_new(figures, HEADINGS[c], json_pack("{s{} s{}}", "stages", "kernels"));
    }
    check_say(p->k, "%s", line);
    put_stages(p, figures);
    put_kernels(p, figures);
    return figures;
}

/* The last and the final proof are the same for any workload, so only the small one has them. */
static void profile(const struct check *k, struct node_aggregator *aggregator,
                    enum check_workload workload, const char *title)
{
    char text[NODE_PROVER_TEXT_BYTES];
    struct node_graph graph;
    uint64_t final;
    struct profile *p = calloc(1, sizeof *p);
    if (p == NULL)
        check_fail(k, "out of memory");
    p->k = k;
    p->gpu = &k->c->w.gpu;
    p->aggregator = aggregator;
    const struct td_bytes run = check_run_read(k, workload, 0);
    node_graph_init(&graph, aggregator, (struct node_graph_sink){prove_job, p},
                    aggregator->prover->memory_bytes);
    enum td_error err = node_graph_add_run(&graph, run, text);
    if (err == TD_OK && workload == CHECK_SMALL)
        err = node_graph_finish(&graph, &final, text);
    if (err != TD_OK && err != TD_E_CANCELLED)
        check_fail(k, "planning: %s", text);
    check_record(k, json_pack("{so}", check_workload_name(workload), table_of(p, title)));
    while (p->depth > 0)
        node_proof_free(&p->stack[--p->depth]);
    free((void *)run.ptr);
    free(p);
}

void check_profile(const struct check *k)
{
    struct node_worker *w = &k->c->w;
    struct prover_programs *programs;
    w->proves = w->config.has_device = true;
    w->config.device = k->device;
    w->device_news = fopen("/dev/null", "we"); /* the report has named the card */
    if (prover_load(w) != NODE_EXIT_OK || prover_programs_open(w, &programs) != NODE_EXIT_OK)
        check_fail(k, "%s", w->chosen && !w->has_gpu ? w->gpu.text : "the guest cannot be loaded");
    w->prover.gpu_log = on_trouble;
    w->prover.gpu_log_ctx = (void *)k;
    if (w->gpu.why_plain[0] != '\0')
        check_heed(k, "these are the slower plain kernels");
    profile(k, &programs->aggregator, CHECK_SMALL, "FIVE TRANSFERS");
    profile(k, &programs->aggregator, CHECK_TRANSFERS, "TRANSFERS");
    if (k->runs[CHECK_SWAPS].count > 0)
        profile(k, &programs->aggregator, CHECK_SWAPS, "SWAPS");
}
