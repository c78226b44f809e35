#include "services/worker/prover_take.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/host/mem.h"
#include "common/exit_codes.h"
#include "services/worker/claim.h"
#include "services/worker/legacy/prover_old.h"

uint32_t prover_failures_max(const struct node_worker *c)
{
    return (uint32_t)node_config_number(c->config.options, NODE_OPT_PROVER_RETRIES) + 1;
}

enum td_error prover_reject(struct node_worker *c, struct store_jobs *jobs,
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

enum td_error prover_fetch(struct td_bytes *proof, struct store_job *job, struct node_worker *c,
                           struct store_jobs *jobs, uint64_t id, struct td_arena *arena,
                           char text[NODE_PROVER_TEXT_BYTES])
{
    struct store_error error;
    enum td_error err = store_jobs_get(jobs, id, job, &error);
    if (err == TD_OK && job->state != STORE_JOB_DONE)
        return not_done(id, text);
    if (err == TD_OK && job->kind != NODE_JOB_RUN &&
        job->proof_bytes > PROVER_CIRCUIT_PROOF_BYTES_MAX)
        return prover_reject(c, jobs, job, "too large", text);
    if (err == TD_OK) {
        err = store_jobs_proof(jobs, id, arena, proof, &error);
        if (err == TD_E_CORRUPT || err == TD_E_NOTFOUND)
            return prover_reject(c, jobs, job, "missing or damaged in the store", text);
    }
    if (err != TD_OK)
        snprintf(text, NODE_PROVER_TEXT_BYTES, "%s", error.text);
    return err == TD_E_NOTFOUND ? TD_E_MALFORMED : err;
}

static enum td_error judge(struct node_worker *c, struct store_jobs *jobs,
                           const struct store_job *job, enum prv_verdict verdict,
                           char text[NODE_PROVER_TEXT_BYTES])
{
    if (verdict == PRV_VALID)
        return TD_OK;
    if (verdict != PRV_NO_MEMORY)
        return prover_reject(c, jobs, job, prv_verdict_text(verdict), text);
    snprintf(text, NODE_PROVER_TEXT_BYTES, "no memory to verify the proof of job %" PRIu64,
             job->id);
    return TD_E_NOMEM;
}

enum td_error prover_take(struct td_bytes *proof, struct node_worker *c, struct store_jobs *jobs,
                          uint64_t id, const struct node_aggregator *a,
                          const struct node_job *claim, struct td_bytes segment,
                          struct td_arena *arena, char text[NODE_PROVER_TEXT_BYTES])
{
    struct store_job job;
    enum td_error err = prover_fetch(proof, &job, c, jobs, id, arena, text);
    return err == TD_OK ? judge(c, jobs, &job, node_job_verify(a, claim, segment, *proof), text)
                        : err;
}

/* ---- `tandem prover get` */

struct getting {
    struct node_worker *c;
    struct store_jobs *jobs;
    struct prover_programs *programs; /* of a batch's job; or NULL */
    const char *path;                 /* of the new file */
    bool old_job;                     /* as prover_open_job says */
    struct store_job job;
    struct td_bytes input, proof;
    enum prv_verdict verdict;
};

/* Each verify_ function fills g->verdict, or returns an exit code other than 0. */

static int other_program(struct getting *g)
{
    return prover_fail(g->c, NODE_EXIT_CONFIG,
                       "job %" PRIu64 " is for another program; name its image with --elf",
                       g->job.id);
}

static int verify_run(struct getting *g)
{
    struct node_worker *c = g->c;
    uint32_t output[RV32_OUTPUT_WORDS];
    char text[NODE_PROVER_TEXT_BYTES];
    struct td_bytes body;
    int code = prover_load(c);
    for (uint32_t tried = 1;
         code == NODE_EXIT_OK && c->config.elf_path == NULL && tried < NODE_GUEST_COUNT &&
         !prover_run_body(&body, &c->prover, g->input);
         tried++) {
        prover_close(c);
        c->config.guest = (c->config.guest + 1u) % NODE_GUEST_COUNT;
        code = prover_load(c);
    }
    if (code != NODE_EXIT_OK)
        return code;
    if (!prover_run_body(&body, &c->prover, g->input))
        return other_program(g);
    if (node_claim_guest(output, &c->prover.program, body, text) != TD_OK)
        return prover_fail(c, NODE_EXIT_PROVER, "job %" PRIu64 ": %s", g->job.id, text);
    g->verdict = node_prover_verify(&c->prover, output, g->proof);
    return NODE_EXIT_OK;
}

static int verify_batch_job(struct getting *g)
{
    struct node_worker *c = g->c;
    struct node_job claim;
    struct td_bytes segment;
    int code = prover_programs_switch(c, &g->programs, prover_guest_of_job(c, g->input));
    if (code != NODE_EXIT_OK)
        return code;
    if (!node_job_decode(&claim, &segment, &g->programs->aggregator, g->job.kind, g->input))
        return other_program(g);
    g->verdict = node_job_verify(&g->programs->aggregator, &claim, segment, g->proof);
    return NODE_EXIT_OK;
}

static int get(struct getting *g, struct td_arena *arena)
{
    struct node_worker *c = g->c;
    struct store_error error;
    char text[NODE_PROVER_TEXT_BYTES];
    enum td_error err = store_jobs_get(g->jobs, g->job.id, &g->job, &error);
    if (err == TD_OK)
        err = store_jobs_input(g->jobs, g->job.id, arena, &g->input, &error);
    if (err != TD_OK)
        return prover_store_failed(c, err, &error);
    err = g->job.state == STORE_JOB_DONE
              ? prover_fetch(&g->proof, &g->job, c, g->jobs, g->job.id, arena, text)
              : not_done(g->job.id, text);
    if (err == TD_OK) {
        int code = g->old_job ? prover_verify_old_job(&g->verdict, c, &g->job, g->input, g->proof)
                   : g->job.kind == NODE_JOB_RUN ? verify_run(g)
                                                 : verify_batch_job(g);
        if (code != NODE_EXIT_OK)
            return code;
        err = judge(c, g->jobs, &g->job, g->verdict, text);
    }
    if (err == TD_OK)
        return prover_write_new(c, g->path, g->proof.ptr, g->proof.len);
    return prover_fail(c, err == TD_E_NOTFOUND ? NODE_EXIT_NO_INPUT : NODE_EXIT_IO, "%s", text);
}

int prover_get(struct node_worker *c, uint64_t id, const char *path)
{
    struct getting g = {.c = c, .path = path, .job.id = id};
    struct td_arena arena;
    int code = prover_open_job(c, id, &g.jobs, &g.old_job);
    if (code != NODE_EXIT_OK)
        return code;
    if (td_mem_arena_new(&arena, 2 * (size_t)STORE_JOB_BYTES_MAX + 64u) == TD_OK) {
        code = get(&g, &arena);
        td_mem_arena_free(&arena);
    } else {
        code = prover_fail(c, NODE_EXIT_INTERNAL, "%s", td_error_text(TD_E_NOMEM));
    }
    prover_programs_close(g.programs);
    store_jobs_close(g.jobs);
    return code;
}
