#include "node/cli/prover_bench.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/host/mem.h"
#include "node/cli/image.h"
#include "node/cli/prover_device.h"
#include "node/cli/prover_programs.h"
#include "node/exec/sample.h"
#include "node/exit_codes.h"

#define INPUT_BYTES                                                                                \
    6200u /* on which hello-guest-soft runs for 2.7 million cycles: the standard segment */
#define TRANSFERS 40u /* of a block */
#define SAMPLE_BYTES ((size_t)64 << 20)
#define GPU_REPEATS 32u
#define REPEATS_MAX 100000u

/* ---- one input */

struct repeats {
    struct node_prover *prover;
    struct td_bytes input;
    const struct node_proof *first;
    atomic_bool spoiled;
    char text[NODE_PROVER_TEXT_BYTES]; /* by whoever spoiled it first */
};

/* NULL, or why the times are not those of a working device. */
static const char *trouble_of(const struct node_proof *proof)
{
    return proof->gpu.counts.failures + proof->gpu.counts.fallbacks > 0 ? proof->gpu.text : NULL;
}

static void repeat(void *ctx, size_t index)
{
    struct repeats *r = ctx;
    char text[NODE_PROVER_TEXT_BYTES];
    struct node_proof proof;
    (void)index;
    if (r->spoiled)
        return;
    enum td_error err = node_prover_prove(&proof, r->prover, r->input, NULL, text);
    const char *why = err != TD_OK ? text : trouble_of(&proof);
    if (why == NULL &&
        (proof.len != r->first->len || memcmp(proof.bytes, r->first->bytes, proof.len) != 0))
        why = "two proofs of the same input differ";
    if (why != NULL && !atomic_exchange(&r->spoiled, true))
        snprintf(r->text, sizeof r->text, "%s", why);
    node_proof_free(&proof);
}

static int no_figures(struct prover_command *c, const char *why)
{
    return node_cli_fail(&c->cli, c->err, NODE_EXIT_PROVER, "no figures: %s", why);
}

static int prove_alone(struct prover_command *c, struct node_prover *prover, struct td_bytes input,
                       struct node_proof *proof)
{
    int code = prover_prove(c, prover, input, proof);
    return code == NODE_EXIT_OK && trouble_of(proof) != NULL ? no_figures(c, trouble_of(proof))
                                                             : code;
}

static int measure(struct prover_command *c, struct prover_figures *f, struct prover_sample *out,
                   struct node_prover *prover, struct td_bytes input)
{
    struct repeats r = {.prover = prover, .input = input, .first = &out->proof};
    uint64_t begun_ns = prover_now_ns();

    f->machine = prover->key.key.machine;
    if (c->repeat == NULL && c->has_gpu)
        f->repeats = GPU_REPEATS;
    int code = prove_alone(c, prover, input, &out->proof);
    out->seconds = (double)(prover_now_ns() - begun_ns) / 1e9;
    if (code != NODE_EXIT_OK || f->repeats == 0)
        return code;
    struct td_pool *pool = td_pool_new(prover_in_flight(c) - 1);
    if (pool == NULL)
        return no_figures(c, "out of threads");
    fprintf(c->err, "proven in %.2f s; now %" PRIu64 " times more\n", out->seconds, f->repeats);
    begun_ns = prover_now_ns();
    td_pool_run(pool, repeat, &r, f->repeats);
    out->seconds = (double)(prover_now_ns() - begun_ns) / 1e9 / (double)f->repeats;
    td_pool_free(pool);
    if (r.spoiled)
        return no_figures(c, r.text);
    node_proof_free(&out->proof); /* its stages met a cold device */
    return prove_alone(c, prover, input, &out->proof);
}

static int measure_one(struct prover_command *c, struct prover_figures *f, struct td_bytes input)
{
    const uint32_t standard[1 + INPUT_BYTES / 4] = {INPUT_BYTES};
    if (c->cli.word_count == 0)
        input = td_bytes_of(standard, sizeof standard);
    int code = prover_load(c);
    return code == NODE_EXIT_OK ? measure(c, f, &f->runs[0], &c->prover, input) : code;
}

/* ---- two runs and their join */

static int open_runs(struct prover_command *c, struct node_words runs[2], struct node_joint *joint,
                     const struct node_recursion *r, const struct td_bytes witnesses[2])
{
    char text[NODE_PROVER_TEXT_BYTES];
    struct exec_statement statement;
    for (uint32_t i = 0; i < 2; i++) {
        const char *name = c->cli.word_count > 0 ? c->cli.words[i] : "the sample";
        if (node_recursion_open(&runs[i], &statement, r, witnesses[i], text) != TD_OK)
            return node_cli_fail(&c->cli, c->err, NODE_EXIT_PROVER, "%s: %s", name, text);
        if (i > 0 && memcmp(&joint->points[i], &statement.before, sizeof statement.before) != 0)
            return node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE,
                                 "%s does not begin where the first run ends", name);
        joint->chain = statement.chain;
        joint->points[i] = statement.before;
        joint->points[i + 1] = statement.after;
    }
    return NODE_EXIT_OK;
}

static int measure_two(struct prover_command *c, struct prover_figures *f, struct node_recursion *r,
                       const struct td_bytes witnesses[2])
{
    struct node_joint joint = {.children = 2, .roles = {RECURSION_EXEC, RECURSION_EXEC}};
    struct node_words runs[2] = {{0}}, join = {0};
    struct td_bytes proofs[2];

    int code = open_runs(c, runs, &joint, r, witnesses);
    for (uint32_t i = 0; i < 2 && code == NODE_EXIT_OK; i++) {
        code = measure(c, f, &f->runs[i], &r->layers[NODE_LAYER_EXEC],
                       td_bytes_of(runs[i].at, 4 * runs[i].count));
        proofs[i] = td_bytes_of(f->runs[i].proof.bytes, f->runs[i].proof.len);
    }
    if (code == NODE_EXIT_OK &&
        node_recursion_input(&join, r, NODE_LAYER_JOIN, &joint, proofs) != TD_OK)
        code = no_figures(c, "no memory for the join's input");
    if (code == NODE_EXIT_OK)
        code = measure(c, f, &f->join, &r->layers[NODE_LAYER_JOIN],
                       td_bytes_of(join.at, 4 * join.count));
    free(runs[0].at);
    free(runs[1].at);
    free(join.at);
    return code;
}

static int measure_sample(struct prover_command *c, struct prover_figures *f,
                          struct node_recursion *r)
{
    struct td_bytes witnesses[2];
    struct td_arena arena;
    enum td_error err = td_mem_arena_new(&arena, SAMPLE_BYTES);
    if (err == TD_OK)
        err = node_sample_runs(witnesses, 2, TRANSFERS, &arena);
    f->transfers = 2 * TRANSFERS;
    int code = err == TD_OK ? measure_two(c, f, r, witnesses) : no_figures(c, td_error_text(err));
    td_mem_arena_free(&arena);
    return code;
}

/* ---- the command */

static int measure_all(struct prover_command *c, struct prover_figures *f,
                       struct prover_programs **programs)
{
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
        code = measure_one(c, f, inputs[0]);
    else if (code == NODE_EXIT_OK && (code = prover_programs_open(c, programs)) == NODE_EXIT_OK)
        code = count == 2 ? measure_two(c, f, &(*programs)->recursion, inputs)
                          : measure_sample(c, f, &(*programs)->recursion);
    free(files[0]);
    free(files[1]);
    return code;
}

int prover_bench(struct prover_command *c)
{
    struct prover_programs *programs = NULL;
    struct prover_figures f = {0};

    if (c->repeat != NULL && !node_cli_number(&f.repeats, c->repeat, 0, REPEATS_MAX))
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE, "--repeat is 0 .. %u, not \"%.20s\"",
                             REPEATS_MAX, c->repeat);
    c->device_news = c->err;
    int code = measure_all(c, &f, &programs);
    if (code == NODE_EXIT_OK && c->has_gpu && gpu_measure(&c->gpu, &f.rates) != TD_OK)
        code = no_figures(c, c->gpu.text);
    const struct node_proof *last = f.join.proof.bytes != NULL ? &f.join.proof : &f.runs[0].proof;
    if (code == NODE_EXIT_OK && c->file != NULL)
        code = prover_write_new(c, c->file, last->bytes, last->len);
    if (code == NODE_EXIT_OK)
        code = prover_figures_print(c, &f);
    node_proof_free(&f.runs[0].proof);
    node_proof_free(&f.runs[1].proof);
    node_proof_free(&f.join.proof);
    prover_programs_close(programs);
    return code;
}
