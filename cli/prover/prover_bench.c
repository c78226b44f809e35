#define _POSIX_C_SOURCE 200809L
#include "cli/prover/prover_bench.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/host/mem.h"
#include "cli/devtools/sample.h"
#include "common/exit_codes.h"
#include "home/image.h"
#include "services/worker/graph.h"
#include "services/worker/prover_device.h"
#include "services/worker/prover_programs.h"

#define INPUT_BYTES                                                                                \
    6200u /* on which hello-guest-soft runs for 2.7 million cycles: the standard segment */
#define TRANSFERS 40u /* of a block that is proven */
#define SAMPLE_BYTES ((size_t)64 << 20)
#define GPU_REPEATS 32u
#define REPEATS_MAX 100000u
#define GAS_RATE 1000000u
#define GAS_RATE_MAX UINT64_C(1000000000000)

struct bench {
    struct prover_command *c;
    struct prover_figures f;
    struct prover_programs *programs; /* of two runs */
    uint32_t run;                     /* that is being planned */
    /* The newest leaves, at their number modulo PRV_JOIN_CHILDREN. */
    struct node_proof leaves[PRV_JOIN_CHILDREN];
    struct node_proof last; /* for --out */
};

/* ---- one piece of work */

/* A whole run of any program, or a job. */
struct work {
    struct bench *b;
    struct td_bytes input;      /* the run's, or the job's segment */
    const struct node_job *job; /* NULL: a run */
    struct td_bytes children[PRV_JOIN_CHILDREN];
};

/* One piece of work, done alone. */
struct timed {
    struct prover_command *c;
    struct node_proof proof, segment; /* segment: of a leaf, without bytes */
    double core_seconds, segment_core_seconds;
    double core_mark; /* when the proof at hand began */
};

static double core_seconds(void)
{
    struct timespec t;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
    return (double)t.tv_sec + 1e-9 * (double)t.tv_nsec;
}

static double seconds_of(const struct node_proof *proof)
{
    double seconds = 0;
    for (uint32_t s = 0; s < NODE_PROVER_STEPS; s++)
        seconds += proof->seconds[s];
    return seconds;
}

static enum td_error prove(struct node_proof *out, const struct work *w,
                           const struct node_job_watch *watch, char text[NODE_PROVER_TEXT_BYTES])
{
    uint32_t bad_child;
    enum td_error err =
        w->job == NULL ? node_prover_prove(out, &w->b->c->w.prover, w->input, &watch->step, text)
                       : node_job_prove(out, &bad_child, &w->b->programs->aggregator, w->job,
                                        w->input, w->children, watch, text);
    if (err != TD_OK || out->gpu.counts.failures + out->gpu.counts.fallbacks == 0)
        return err;
    /* The times are not those of a working device. */
    snprintf(text, NODE_PROVER_TEXT_BYTES, "%.*s", (int)NODE_PROVER_TEXT_BYTES - 1, out->gpu.text);
    return TD_E_IO;
}

/* The clock starts with a proof's first step: a worker commits to a circuit only once. */
static bool on_step(void *self, enum node_prover_step step, uint32_t part, uint32_t parts)
{
    struct timed *t = self;
    if (t->core_mark == 0)
        t->core_mark = core_seconds();
    return prover_progress(t->c, step, part, parts);
}

static void on_segment(void *self, const struct node_proof *proof)
{
    struct timed *t = self;
    t->segment = *proof;
    t->segment.bytes = NULL;
    t->segment_core_seconds = core_seconds() - t->core_mark;
    t->core_mark = 0;
    t->c->begun_ns = prover_now_ns();
}

static enum td_error prove_alone(struct timed *t, const struct work *w,
                                 char text[NODE_PROVER_TEXT_BYTES])
{
    struct prover_command *c = w->b->c;
    *t = (struct timed){.c = c};
    c->begun_ns = prover_now_ns();
    enum td_error err =
        prove(&t->proof, w, &(struct node_job_watch){{on_step, t}, on_segment}, text);
    t->core_seconds = core_seconds() - t->core_mark;
    if (c->drawn)
        fputs("\r\033[K", c->err);
    return err;
}

struct repeats {
    const struct work *work;
    const struct node_proof *first;
    atomic_bool spoiled;
    char *text; /* by whoever spoiled it first */
};

static void repeat(void *ctx, size_t index)
{
    struct repeats *r = ctx;
    char text[NODE_PROVER_TEXT_BYTES];
    struct node_proof proof = {0};
    (void)index;
    if (r->spoiled)
        return;
    const char *why =
        prove(&proof, r->work, &(struct node_job_watch){.segment_done = NULL}, text) != TD_OK
            ? text
            : NULL;
    if (why == NULL &&
        (proof.len != r->first->len || memcmp(proof.bytes, r->first->bytes, proof.len) != 0))
        why = "two proofs of the same input differ";
    if (why != NULL && !atomic_exchange(&r->spoiled, true))
        snprintf(r->text, NODE_PROVER_TEXT_BYTES, "%s", why);
    node_proof_free(&proof);
}

/* *pace: seconds in the repeats for each second alone.  t->proof is the caller's in any case. */
static enum td_error measure(struct timed *t, double *pace, const struct work *w,
                             char text[NODE_PROVER_TEXT_BYTES])
{
    struct prover_command *c = w->b->c;
    struct prover_figures *f = &w->b->f;
    struct repeats r = {.work = w, .first = &t->proof, .text = text};

    if (c->repeat == NULL && c->w.has_gpu)
        f->repeats = GPU_REPEATS;
    *pace = 1;
    enum td_error err = prove_alone(t, w, text);
    if (err != TD_OK || f->repeats == 0)
        return err;
    struct td_pool *pool = td_pool_new(prover_in_flight(&c->w) - 1);
    if (pool == NULL) {
        snprintf(text, NODE_PROVER_TEXT_BYTES, "out of threads");
        return TD_E_NOMEM;
    }
    fprintf(c->err, "proven in %.2f s; now %" PRIu64 " times more\n",
            seconds_of(&t->segment) + seconds_of(&t->proof), f->repeats);
    uint64_t begun_ns = prover_now_ns();
    td_pool_run(pool, repeat, &r, f->repeats);
    double seconds = (double)(prover_now_ns() - begun_ns) / 1e9 / (double)f->repeats;
    td_pool_free(pool);
    if (r.spoiled)
        return TD_E_IO;
    node_proof_free(&t->proof); /* its stages met a cold device */
    err = prove_alone(t, w, text);
    if (err == TD_OK)
        *pace = seconds / (seconds_of(&t->segment) + seconds_of(&t->proof));
    return err;
}

static void add(struct prover_sample *sum, const struct node_proof *proof, double pace,
                double core_seconds)
{
    node_proof_add(&sum->proof, proof);
    sum->count++;
    sum->seconds += pace * seconds_of(proof);
    sum->core_seconds += core_seconds;
}

static int no_figures(struct prover_command *c, const char *why)
{
    return node_cli_fail(&c->cli, c->err, NODE_EXIT_PROVER, "no figures: %s", why);
}

/* ---- one run */

static int measure_one(struct bench *b, struct td_bytes input)
{
    const uint32_t standard[1 + INPUT_BYTES / 4] = {INPUT_BYTES};
    char text[NODE_PROVER_TEXT_BYTES];
    struct timed t;
    double pace;

    if (b->c->cli.word_count == 0)
        input = td_bytes_of(standard, sizeof standard);
    int code = prover_load(&b->c->w);
    if (code != NODE_EXIT_OK)
        return code;
    b->f.machine = &b->c->w.prover.riscv.machine;
    enum td_error err = measure(&t, &pace, &(struct work){.b = b, .input = input}, text);
    add(&b->f.runs[0], &t.proof, pace, t.core_seconds);
    b->last = t.proof;
    return err == TD_OK ? NODE_EXIT_OK : no_figures(b->c, text);
}

/* ---- two runs: every segment with its leaf, and the first join */

static enum td_error measure_job(void *self, uint64_t *id, const struct node_job *job,
                                 struct td_bytes input, const uint64_t *needs,
                                 char text[NODE_PROVER_TEXT_BYTES])
{
    struct bench *b = self;
    struct work w = {b, td_bytes_of(input.ptr + sizeof *job, input.len - sizeof *job), job, {{0}}};
    const enum node_job_kind kind = node_job_kind_of(job->kind);
    struct timed t;
    double pace;

    *id = b->f.leaves.count % PRV_JOIN_CHILDREN;
    if (kind != NODE_JOB_SEGMENT && (kind != NODE_JOB_JOIN || b->f.join.count > 0))
        return TD_OK;
    for (uint32_t i = 0; i < job->need_count; i++)
        w.children[i] = td_bytes_of(b->leaves[needs[i]].bytes, b->leaves[needs[i]].len);
    enum td_error err = measure(&t, &pace, &w, text);
    if (kind == NODE_JOB_JOIN) {
        add(&b->f.join, &t.proof, pace, t.core_seconds);
        b->last = t.proof;
        return err;
    }
    t.proof.cycles = t.proof.segments = 0; /* they are the segment's */
    add(&b->f.runs[b->run], &t.segment, pace, t.segment_core_seconds);
    add(&b->f.leaves, &t.proof, pace, t.core_seconds);
    node_proof_free(&b->leaves[*id]);
    b->leaves[*id] = t.proof;
    return err;
}

/* Before anything is proven: are these two runs, the second behind the first? */
static int check_two(struct bench *b, const struct td_bytes witnesses[2])
{
    struct prover_command *c = b->c;
    char text[NODE_PROVER_TEXT_BYTES];
    struct exec_statement statements[2];
    for (uint32_t i = 0; i < 2; i++) {
        const char *name = c->cli.word_count > 0 ? c->cli.words[i] : "the sample";
        if (node_run_statement(&statements[i], &b->programs->aggregator, witnesses[i], text) !=
            TD_OK)
            return node_cli_fail(&c->cli, c->err, NODE_EXIT_PROVER, "%s: %s", name, text);
        if (i > 0 &&
            memcmp(&statements[0].after, &statements[1].before, sizeof(struct td_hash)) != 0)
            return node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE,
                                 "%s does not begin where the first run ends", name);
    }
    return NODE_EXIT_OK;
}

static int measure_two(struct bench *b, const struct td_bytes witnesses[2])
{
    const struct node_aggregator *a = &b->programs->aggregator;
    char text[NODE_PROVER_TEXT_BYTES];
    enum td_error err = TD_OK;
    struct node_graph graph;
    uint64_t final;

    int code = check_two(b, witnesses);
    if (code != NODE_EXIT_OK)
        return code;
    b->f.machine = &a->prover->riscv.machine;
    b->f.circuits = a->circuits.keys[PRV_CIRCUIT_JOIN].machine;
    node_graph_init(&graph, a, (struct node_graph_sink){measure_job, b}, a->prover->memory_bytes);
    for (b->run = 0; b->run < 2 && err == TD_OK; b->run++)
        err = node_graph_add_run(&graph, witnesses[b->run], text);
    if (err == TD_OK)
        err = node_graph_finish(&graph, &final, text);
    return err == TD_OK ? NODE_EXIT_OK : no_figures(b->c, text);
}

/* ---- samples */

static int measure_sample(struct bench *b, struct td_arena *arena)
{
    struct td_bytes witnesses[2];
    enum td_error err = node_sample_runs(
        witnesses, 2, TRANSFERS, prover_sample_version(b->programs->aggregator.prover), arena);
    b->f.transfers = 2 * TRANSFERS;
    return err == TD_OK ? measure_two(b, witnesses) : no_figures(b->c, td_error_text(err));
}

/* ---- the command */

static int measure_all(struct bench *b, struct td_arena *arena)
{
    struct prover_command *c = b->c;
    struct td_bytes inputs[2] = {{0}};
    uint8_t *files[2] = {NULL};
    size_t count = c->cli.word_count;
    int code = NODE_EXIT_OK;

    for (size_t i = 0; i < count && code == NODE_EXIT_OK; i++) {
        inputs[i].ptr = files[i] =
            node_guest_input_read(c->err, "prover bench", c->cli.words[i], &inputs[i].len);
        code = files[i] != NULL ? code : NODE_EXIT_NO_INPUT;
    }
    if (code == NODE_EXIT_OK && (count == 1 || (count == 0 && c->elf_path != NULL)))
        code = measure_one(b, inputs[0]);
    else if (code == NODE_EXIT_OK &&
             (code = prover_programs_open(&c->w, &b->programs)) == NODE_EXIT_OK)
        code = count == 2 ? measure_two(b, inputs) : measure_sample(b, arena);
    free(files[0]);
    free(files[1]);
    if (code != NODE_EXIT_OK || (b->programs == NULL && c->elf_path != NULL))
        return code;
    node_prover_rest();
    char text[NODE_PROVER_TEXT_BYTES];
    const struct node_prover *p =
        b->programs != NULL ? b->programs->aggregator.prover : &c->w.prover;
    return prover_bench_plan(&b->f, p, arena, text) == TD_OK ? NODE_EXIT_OK : no_figures(c, text);
}

int prover_bench(struct prover_command *c)
{
    struct bench b = {.c = c, .f.gas_rate = GAS_RATE};
    struct td_arena arena;

    if (c->repeat != NULL && !node_cli_number(&b.f.repeats, c->repeat, 0, REPEATS_MAX))
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE, "--repeat is 0 .. %u, not \"%.20s\"",
                             REPEATS_MAX, c->repeat);
    if (c->gas_rate != NULL && !node_cli_number(&b.f.gas_rate, c->gas_rate, 1, GAS_RATE_MAX))
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE,
                             "--gas-rate is 1 .. %" PRIu64 " gas a second, not \"%.20s\"",
                             GAS_RATE_MAX, c->gas_rate);
    if (td_mem_arena_new(&arena, SAMPLE_BYTES) != TD_OK)
        return no_figures(c, td_error_text(TD_E_NOMEM));
    c->w.proves = true;
    c->w.device_news = c->err;
    int code = measure_all(&b, &arena);
    if (code == NODE_EXIT_OK && c->w.has_gpu && gpu_measure(&c->w.gpu, &b.f.rates) != TD_OK)
        code = no_figures(c, c->w.gpu.text);
    if (code == NODE_EXIT_OK && c->file != NULL)
        code = prover_write_new(&c->w, c->file, b.last.bytes, b.last.len);
    if (code == NODE_EXIT_OK)
        code = prover_figures_print(c, &b.f);
    for (uint32_t i = 0; i < PRV_JOIN_CHILDREN; i++)
        node_proof_free(&b.leaves[i]);
    node_proof_free(&b.last);
    prover_programs_close(b.programs);
    td_mem_arena_free(&arena);
    return code;
}
