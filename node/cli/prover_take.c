#include "node/cli/prover_take.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/host/mem.h"
#include "node/cli/prover_batch.h"
#include "node/exit_codes.h"
#include "node/prove/claim.h"

uint32_t prover_failures_max(const struct prover_command *c)
{
    return (uint32_t)node_config_number(&c->cli.config, NODE_OPT_PROVER_RETRIES) + 1;
}

static enum td_error reject(struct prover_command *c, struct store_jobs *jobs,
                            const struct store_job *job, const char *why,
                            char text[NODE_PROVER_TEXT_BYTES])
{
    struct store_error error;
    char reason[STORE_JOB_TEXT_BYTES];
    snprintf(reason, sizeof reason, "bad proof from worker %.80s: %.50s", job->worker, why);
    enum td_error err = store_jobs_reject(jobs, job->id, job->attempt, reason,
                                          prover_failures_max(c), prover_now_ms(), &error);
    /* Somebody else may have been quicker. */
    if (err == TD_OK || err == TD_E_NOTFOUND) {
        snprintf(text, NODE_PROVER_TEXT_BYTES,
                 "job %" PRIu64 ": %s; it is thrown away and the job waits for another worker",
                 job->id, reason);
        return TD_E_NOTFOUND;
    }
    snprintf(text, NODE_PROVER_TEXT_BYTES, "%s", error.text);
    return err;
}

static enum td_error not_done(uint64_t id, char text[NODE_PROVER_TEXT_BYTES])
{
    snprintf(text, NODE_PROVER_TEXT_BYTES,
             "job %" PRIu64 " is not done; `tandem prover list` shows how far it is", id);
    return TD_E_NOTFOUND;
}

enum td_error prover_take(struct td_bytes *proof, struct prover_command *c, struct store_jobs *jobs,
                          uint64_t id, const struct node_prover *by,
                          const uint32_t output[RV32_OUTPUT_WORDS], struct td_arena *arena,
                          char text[NODE_PROVER_TEXT_BYTES])
{
    struct store_error error;
    struct store_job job;
    enum td_error err = store_jobs_get(jobs, id, &job, &error);
    if (err == TD_OK && job.state != STORE_JOB_DONE)
        return not_done(id, text);
    if (err == TD_OK && job.proof_bytes > PROVER_TAKE_BYTES_MAX)
        return reject(c, jobs, &job, "too large", text);
    if (err == TD_OK) {
        err = store_jobs_proof(jobs, id, arena, proof, &error);
        if (err == TD_E_CORRUPT || err == TD_E_NOTFOUND)
            return reject(c, jobs, &job, "missing or damaged in the store", text);
    }
    if (err != TD_OK) {
        snprintf(text, NODE_PROVER_TEXT_BYTES, "%s", error.text);
        return err == TD_E_NOTFOUND ? TD_E_MALFORMED : err;
    }
    enum prv_verdict verdict = node_prover_verify(by, output, *proof);
    if (verdict == PRV_VALID)
        return TD_OK;
    if (verdict != PRV_NO_MEMORY)
        return reject(c, jobs, &job, prv_verdict_text(verdict), text);
    snprintf(text, NODE_PROVER_TEXT_BYTES, "no memory to verify the proof of job %" PRIu64, id);
    return TD_E_NOMEM;
}

/* ---- `tandem prover get` */

struct getting {
    struct prover_command *c;
    struct store_jobs *jobs;
    struct prover_programs *programs; /* of a proof of proofs; or NULL */
    const struct node_prover *by;
    struct store_job job;
    uint32_t output[RV32_OUTPUT_WORDS];
};

static int other_program(struct getting *g)
{
    return node_cli_fail(&g->c->cli, g->c->err, NODE_EXIT_CONFIG,
                         "job %" PRIu64 " is for another program; name its image with --elf",
                         g->job.id);
}

static int expect_run(struct getting *g, struct td_bytes input)
{
    struct prover_command *c = g->c;
    char text[NODE_PROVER_TEXT_BYTES];
    int code = prover_load(c);
    if (code != NODE_EXIT_OK)
        return code;
    if (input.len < PROVER_JOB_ID_BYTES ||
        memcmp(input.ptr, c->prover.key.key.id.e, PROVER_JOB_ID_BYTES) != 0)
        return other_program(g);
    g->by = &c->prover;
    struct td_bytes body =
        td_bytes_of(input.ptr + PROVER_JOB_ID_BYTES, input.len - PROVER_JOB_ID_BYTES);
    return node_claim_guest(g->output, g->by, body, text) == TD_OK
               ? NODE_EXIT_OK
               : node_cli_fail(&c->cli, c->err, NODE_EXIT_PROVER, "job %" PRIu64 ": %s", g->job.id,
                               text);
}

static int expect_joint(struct getting *g, struct td_bytes input)
{
    struct node_joint joint;
    enum node_layer layer = (enum node_layer)(g->job.kind - PROVER_JOB_GUEST);
    int code = prover_programs_open(g->c, &g->programs);
    if (code != NODE_EXIT_OK)
        return code;
    if (!prover_batch_joint(&joint, &g->programs->recursion, &g->job, input))
        return other_program(g);
    g->by = &g->programs->recursion.layers[layer];
    node_claim_joint(g->output, &g->programs->recursion, &joint, 0, joint.children);
    return NODE_EXIT_OK;
}

static int get(struct getting *g, struct td_arena *arena)
{
    struct prover_command *c = g->c;
    struct store_error error;
    struct td_bytes input, proof;
    char text[NODE_PROVER_TEXT_BYTES];
    enum td_error err = store_jobs_get(g->jobs, g->job.id, &g->job, &error);
    if (err == TD_OK)
        err = store_jobs_input(g->jobs, g->job.id, arena, &input, &error);
    if (err != TD_OK)
        return prover_store_failed(c, err, &error);
    int code = NODE_EXIT_OK;
    if (g->job.state == STORE_JOB_DONE)
        code = g->job.kind == PROVER_JOB_GUEST ? expect_run(g, input) : expect_joint(g, input);
    if (code != NODE_EXIT_OK)
        return code;
    err = g->by == NULL ? not_done(g->job.id, text)
                        : prover_take(&proof, c, g->jobs, g->job.id, g->by, g->output, arena, text);
    if (err == TD_OK)
        return prover_write_new(c, c->file, proof.ptr, proof.len);
    return node_cli_fail(&c->cli, c->err, err == TD_E_NOTFOUND ? NODE_EXIT_NO_INPUT : NODE_EXIT_IO,
                         "%s", text);
}

int prover_get(struct prover_command *c)
{
    struct getting g = {.c = c};
    struct td_arena arena;
    if (c->file == NULL)
        return node_cli_fail(&c->cli, c->err, NODE_EXIT_USAGE, "--out FILE is missing");
    int code = prover_open_job(c, &g.job.id, &g.jobs);
    if (code != NODE_EXIT_OK)
        return code;
    if (td_mem_arena_new(&arena, 2 * (size_t)STORE_JOB_BYTES_MAX + 64u) == TD_OK) {
        code = get(&g, &arena);
        td_mem_arena_free(&arena);
    } else {
        code = node_cli_fail(&c->cli, c->err, NODE_EXIT_INTERNAL, "%s", td_error_text(TD_E_NOMEM));
    }
    prover_programs_close(g.programs);
    store_jobs_close(g.jobs);
    return code;
}
