#define _POSIX_C_SOURCE 200809L
#include "services/worker/prover_batch.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/keccak.h"
#include "base/host/mem.h"
#include "chain/batch/runs.h"
#include "common/exit_codes.h"
#include "home/home.h"
#include "home/image.h"
#include "services/worker/prover_take.h"

/* ---- adding */

/* The same work is the same job: its key covers what it reads, and whose proofs. */
static enum td_error add_job(void *self, uint64_t *id, const struct node_job *job,
                             struct td_bytes input, const uint64_t *needs,
                             char text[NODE_PROVER_TEXT_BYTES])
{
    struct prover_adding *a = self;
    struct store_error error;
    struct td_keccak sponge;
    struct td_hash key;
    if (a->stop != NULL && *a->stop) {
        snprintf(text, NODE_PROVER_TEXT_BYTES, "told to stop");
        return TD_E_CANCELLED;
    }
    td_keccak256(&a->claim, input.ptr, input.len);
    td_keccak_init(&sponge);
    td_keccak_update(&sponge, a->claim.b, sizeof a->claim.b);
    for (uint32_t i = 0; i < job->need_count; i++)
        td_keccak_update(&sponge, &needs[i], sizeof needs[i]);
    td_keccak_final(&sponge, &key);
    const uint32_t capability =
        a->programs->version > NODE_GUESTS[NODE_GUEST_0_3].version ? NODE_JOB_GUEST_4 : 0;
    enum td_error err =
        store_jobs_add_hashed(a->jobs, &key, job->kind | capability, input, &a->claim, needs,
                              job->need_count, prover_now_ms(), id, &error);
    if (err != TD_OK && err != TD_E_EXISTS) {
        snprintf(text, NODE_PROVER_TEXT_BYTES, "%s", error.text);
        return a->store_err = err;
    }
    if (a->segments != NULL && node_job_kind_of(job->kind) == NODE_JOB_SEGMENT)
        ++*a->segments;
    char children[PRV_JOIN_CHILDREN * 21u + 4u] = "";
    size_t len = 0;
    for (uint32_t i = 0; i < job->need_count; i++)
        len += (size_t)snprintf(children + len, sizeof children - len, "%s %" PRIu64,
                                i == 0 ? " of" : "", needs[i]);
    prover_tell(a->c, a->c->config.out, "job added", "job %" PRIu64 "  %s%s%s", *id,
                node_job_stage(node_job_kind_of(job->kind)), children,
                err == TD_E_EXISTS ? " (it was there already)" : "");
    return TD_OK;
}

void prover_adding_init(struct prover_adding *out, struct node_worker *c,
                        const struct prover_programs *programs, struct store_jobs *jobs)
{
    *out = (struct prover_adding){.c = c, .programs = programs, .jobs = jobs};
    node_graph_init(&out->graph, &programs->aggregator, (struct node_graph_sink){add_job, out},
                    programs->aggregator.prover->memory_bytes);
}

uint32_t prover_batch_need_count(const struct store_job *job)
{
    enum node_job_kind kind = node_job_kind_of(job->kind);
    return kind == NODE_JOB_JOIN
               ? 2
               : kind == NODE_JOB_LAST || kind == NODE_JOB_FINAL || kind == NODE_JOB_WRAP;
}

/* ---- blocks of the archive */

struct blocks {
    const char *archive;
    uint64_t height, last;
    const struct td_addr *beneficiary;
};

static enum td_error read_blocks(void *self, struct node_run *out,
                                 char text[NODE_PROVER_TEXT_BYTES])
{
    struct blocks *b = self;
    if (b->height > b->last)
        return TD_OK;
    out->first = b->height;
    enum td_error err = node_runs_next(&out->witness, b->archive, &b->height, b->last);
    out->last = b->height - 1u;
    if (err == TD_OK)
        err = node_runs_set_beneficiary(&out->witness, b->beneficiary);
    if (err != TD_OK)
        snprintf(text, NODE_PROVER_TEXT_BYTES, "the witnesses from block %" PRIu64 " on: %s",
                 out->first, td_error_text(err));
    return err;
}

enum td_error prover_adding_add_blocks(struct prover_adding *a, const char *archive, uint64_t first,
                                       uint64_t last, const struct td_addr *beneficiary,
                                       char text[NODE_PROVER_TEXT_BYTES])
{
    struct blocks blocks = {archive, first, last, beneficiary};
    struct node_run_failure failure;
    char why[NODE_PROVER_TEXT_BYTES];
    enum td_error err =
        node_graph_add_runs(&a->graph, &failure, (struct node_run_source){read_blocks, &blocks},
                            prover_plan_threads(a->c), why);
    /* A witness that is wrong stops this prover just as a flaw of the guest does. */
    a->unprovable = err != TD_OK && err != TD_E_NOMEM && err != TD_E_CANCELLED && !failure.unread &&
                    a->store_err == TD_OK;
    if (a->unprovable)
        snprintf(text, NODE_PROVER_TEXT_BYTES, "blocks %" PRIu64 " to %" PRIu64 ": %.140s",
                 failure.first, failure.last, why);
    else if (err != TD_OK)
        memcpy(text, why, sizeof why);
    return err;
}

/* ---- `tandem prover batch` */

/* Runs are named by their index in `paths`. */
struct files {
    const char *const *paths;
    size_t count, index;
    const struct td_hash *end; /* the state after the last, once they have been executed */
    /* Files are read ahead, so the complaint about one waits until it is the first error. */
    char complaint[NODE_PATH_BYTES + NODE_PROVER_TEXT_BYTES];
};

static enum td_error read_file(void *self, struct node_run *out, char text[NODE_PROVER_TEXT_BYTES])
{
    struct files *f = self;
    (void)text;
    if (f->index == f->count)
        return TD_OK;
    FILE *err = fmemopen(f->complaint, sizeof f->complaint - 1u, "w");
    out->first = out->last = f->index++;
    out->after = f->index == f->count ? f->end : NULL;
    out->witness.ptr = node_guest_input_read(err != NULL ? err : stderr, "prover batch",
                                             f->paths[out->first], &out->witness.len);
    if (err != NULL)
        fclose(err);
    return out->witness.ptr != NULL ? TD_OK : TD_E_IO;
}

static int unreadable(const struct node_worker *c, const struct files *f)
{
    fputs(f->complaint, c->config.err);
    return NODE_EXIT_NO_INPUT;
}

static enum td_error execute_run(const void *aggregator, struct td_bytes witness,
                                 const struct td_hash *after, const struct node_sink *out,
                                 char text[NODE_PROVER_TEXT_BYTES])
{
    struct exec_statement run;
    (void)after;
    enum td_error err = node_run_statement(&run, aggregator, witness, text);
    return err == TD_OK ? out->write(out->self, td_bytes_of(&run, sizeof run), text) : err;
}

/* *self is the statement of the run before, or zero. */
static enum td_error check_order(void *self, struct td_bytes statement,
                                 char text[NODE_PROVER_TEXT_BYTES])
{
    struct exec_statement *before = self, run;
    (void)text;
    memcpy(&run, statement.ptr, sizeof run);
    const bool follows =
        td_hash_is_zero(&before->chain) ||
        (td_hash_eq(&run.chain, &before->chain) && td_hash_eq(&run.before, &before->after));
    *before = run;
    return follows ? TD_OK : TD_E_RANGE;
}

/* All witnesses are executed before any job is added, so that a mistake leaves none behind. */
static int check_runs(struct td_hash *end, struct node_worker *c,
                      const struct prover_programs *programs, const char *const *paths,
                      size_t count)
{
    struct files files = {.paths = paths, .count = count};
    struct exec_statement before = {0};
    struct node_run_failure failure;
    char text[NODE_PROVER_TEXT_BYTES];
    enum td_error err = node_run_pool_map(
        &failure, &(struct node_sink){.write = check_order, .self = &before},
        (struct node_run_source){read_file, &files},
        (struct node_run_work){execute_run, &programs->aggregator}, prover_plan_threads(c), text);
    *end = before.after;
    if (err == TD_OK)
        return NODE_EXIT_OK;
    if (failure.unread)
        return unreadable(c, &files);
    if (err == TD_E_RANGE)
        return prover_fail(c, NODE_EXIT_CHECK_FAILED,
                           "%s does not begin where the one before it ends", paths[failure.first]);
    return prover_fail(c, NODE_EXIT_CHECK_FAILED, "%s: %s", paths[failure.first], text);
}

static int add_runs(struct prover_adding *a, const char *const *paths, size_t count,
                    const struct td_hash *end)
{
    struct node_worker *c = a->c;
    struct files files = {.paths = paths, .count = count, .end = end};
    struct node_run_failure failure;
    char text[NODE_PROVER_TEXT_BYTES];
    uint64_t final = 0;
    enum td_error err =
        node_graph_add_runs(&a->graph, &failure, (struct node_run_source){read_file, &files},
                            prover_plan_threads(c), text);
    if (err != TD_OK && failure.unread)
        return unreadable(c, &files);
    if (err == TD_OK)
        err = node_graph_finish(&a->graph, &final, text);
    if (a->store_err != TD_OK) {
        struct store_error error;
        snprintf(error.text, sizeof error.text, "%.199s", text);
        return prover_store_failed(c, err, &error);
    }
    if (err != TD_OK)
        return prover_fail(c, NODE_EXIT_PROVER, "%s", text);
    fprintf(c->config.out,
            "`tandem prover work` proves them; then `tandem prover get %" PRIu64
            " --out FILE` is the proof for L1\n",
            final);
    return NODE_EXIT_OK;
}

int prover_batch(struct node_worker *c, const char *const *paths, size_t count)
{
    struct prover_programs *programs;
    struct store_jobs *jobs = NULL;
    struct prover_adding adding;
    struct td_hash end;
    int code = prover_programs_open(c, &programs);
    if (code == NODE_EXIT_OK)
        code = prover_store_open(c, true, &jobs);
    if (code == NODE_EXIT_OK)
        code = check_runs(&end, c, programs, paths, count);
    if (code == NODE_EXIT_OK) {
        prover_adding_init(&adding, c, programs, jobs);
        code = add_runs(&adding, paths, count, &end);
    }
    store_jobs_close(jobs);
    prover_programs_close(programs);
    return code;
}

/* ---- a worker's side */

struct children {
    struct store_job jobs[PRV_JOIN_CHILDREN];
    struct td_bytes proofs[PRV_JOIN_CHILDREN];
    struct td_arena memory;
};

static enum td_error fetch_children(struct children *out, struct node_worker *c,
                                    struct store_jobs *jobs, uint64_t id, uint32_t need_count,
                                    char text[NODE_PROVER_TEXT_BYTES])
{
    uint64_t ids[PRV_JOIN_CHILDREN + 1];
    struct store_error error;
    size_t count = 0;
    enum td_error err = store_jobs_needs(jobs, id, ids, PRV_JOIN_CHILDREN + 1, &count, &error);
    if (err != TD_OK) {
        snprintf(text, NODE_PROVER_TEXT_BYTES, "%s", error.text);
        return err;
    }
    if (count != need_count) {
        snprintf(text, NODE_PROVER_TEXT_BYTES, "it needs %zu jobs and speaks of %" PRIu32, count,
                 need_count);
        return TD_E_MALFORMED;
    }
    if (td_mem_arena_new(&out->memory, count * PROVER_CIRCUIT_PROOF_BYTES_MAX + 64) != TD_OK) {
        snprintf(text, NODE_PROVER_TEXT_BYTES, "no memory for the proofs");
        return TD_E_NOMEM;
    }
    for (size_t i = 0; i < count && err == TD_OK; i++)
        err = prover_fetch(&out->proofs[i], &out->jobs[i], c, jobs, ids[i], &out->memory, text);
    return err;
}

enum td_error prover_batch_prove(struct node_proof *out, struct node_worker *c,
                                 struct prover_programs *programs, struct store_jobs *jobs,
                                 const struct store_job *job, struct td_bytes input,
                                 const struct node_job_watch *watch,
                                 char text[NODE_PROVER_TEXT_BYTES])
{
    struct children children = {.memory = {0}};
    struct node_job claim;
    struct td_bytes segment;
    uint32_t bad = 0;

    *out = (struct node_proof){0};
    if (!node_job_decode(&claim, &segment, &programs->aggregator, job->kind, input)) {
        snprintf(text, NODE_PROVER_TEXT_BYTES,
                 "this job is for other programs than this worker's (`tandem prover keys`)");
        return TD_E_RANGE;
    }
    enum td_error err = fetch_children(&children, c, jobs, job->id, claim.need_count, text);
    if (err == TD_OK)
        err = node_job_prove(out, &bad, &programs->aggregator, &claim, segment, children.proofs,
                             watch, text);
    if (err == TD_E_SIGNATURE)
        err = prover_reject(c, jobs, &children.jobs[bad], text, text);
    td_mem_arena_free(&children.memory);
    return err;
}
