#define _POSIX_C_SOURCE 200809L
#include "services/escape/proof.h"

#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/core/keccak.h"
#include "base/host/file.h"
#include "base/host/mem.h"
#include "common/exit_codes.h"
#include "l1/calls/guest.h"
#include "services/worker/proof_cut.h"
#include "services/worker/prover_batch.h"
#include "services/worker/prover_outlook.h"
#include "services/worker/prover_take.h"

static enum td_error fail(struct node_escape_proof *p, enum td_error err, const char *what,
                          const char *why)
{
    (void)snprintf(p->text, sizeof p->text, "%.40s: %.150s", what, why);
    return err;
}

/* Marks the proof's jobs in *o, which the caller frees. */
static enum td_error read_jobs(struct node_escape_proof *p, struct prover_outlook *o)
{
    struct store_error error;
    if (prover_outlook_get(o, p->jobs, prover_now_ms(), &error) != TD_OK)
        return fail(p, TD_E_BUSY, "job store", error.text);
    prover_outlook_mark(o, p->job, prover_now_ms());
    return TD_OK;
}

static enum td_error retry_failed(struct node_escape_proof *p)
{
    struct prover_outlook o;
    struct store_error error;
    enum td_error err = read_jobs(p, &o);
    for (size_t i = 0; err == TD_OK && i < o.count; i++)
        if (o.lines[i].marked && o.lines[i].job.state == STORE_JOB_FAILED &&
            store_jobs_retry(p->jobs, o.lines[i].job.id, prover_now_ms(), &error) != TD_OK)
            err = fail(p, TD_E_BUSY, "job store", error.text);
    prover_outlook_free(&o);
    return err;
}

/* ---- FOLDER/job: id 8 | keccak of that job's input 32.  Losing it only leaves jobs behind. */

#define NOTE_BYTES (8u + TD_HASH_BYTES)

static const char *note_path(char out[PATH_MAX], const struct node_escape_proof *p)
{
    (void)snprintf(out, PATH_MAX, "%.4000s/job", p->folder);
    return out;
}

static void note(const struct node_escape_proof *p, const struct td_hash *claim)
{
    char path[PATH_MAX];
    uint8_t bytes[NOTE_BYTES];
    struct td_writer w;
    td_writer_init(&w, bytes, sizeof bytes);
    td_put_u64(&w, p->job);
    td_put_hash(&w, claim);
    (void)td_file_replace(note_path(path, p), 0600, &(struct td_bytes){bytes, sizeof bytes}, 1);
}

/* A store that was replaced gives numbers out again. */
static bool has_job(struct node_escape_proof *p, uint64_t job, const struct td_hash *claim)
{
    uint64_t room[sizeof(struct node_job) / 8u + 16u];
    struct store_error error;
    struct td_arena arena;
    struct td_bytes input;
    struct td_hash hash;
    td_arena_init(&arena, room, sizeof room);
    if ((p->jobs == NULL && prover_store_open(&p->worker, true, &p->jobs) != NODE_EXIT_OK) ||
        store_jobs_input(p->jobs, job, &arena, &input, &error) != TD_OK)
        return false;
    td_keccak256(&hash, input.ptr, input.len);
    return td_hash_eq(&hash, claim);
}

/* Unless it is p->job. */
static void drop_noted(struct node_escape_proof *p)
{
    char path[PATH_MAX];
    struct store_error error;
    struct td_reader r;
    struct td_hash claim;
    size_t len;
    uint8_t *bytes = td_file_read(note_path(path, p), NOTE_BYTES, &len);
    if (bytes == NULL)
        return;
    td_reader_init(&r, bytes, len);
    const uint64_t job = td_get_u64(&r);
    td_get_hash(&r, &claim);
    if (r.err == TD_OK && job != p->job && has_job(p, job, &claim) &&
        store_jobs_drop(p->jobs, job, &error) == TD_OK)
        (void)unlink(path);
    free(bytes);
}

/* ---- the jobs */

static enum td_error find_verifier(struct node_escape_proof *p, const struct node_l1_at *l1,
                                   const struct td_addr *chain, struct td_addr *out)
{
    const struct node_aggregator *a = &p->programs->aggregator;
    struct node_l1_program entry;
    *out = p->verifier;
    if (td_hash_eq(&p->verifier_at, &l1->head.hash))
        return TD_OK;
    if (node_l1_read_program(l1, chain, p->version, &a->circuits.whitelist, &a->program, &entry) !=
        TD_OK)
        return fail(p, TD_E_BUSY, "L1", l1_rpc_why(l1->rpc));
    *out = entry.verifier;
    if (!node_l1_program_usable(&entry))
        return fail(p, TD_E_UNSUPPORTED, "L1", "it takes no proofs of this release's programs");
    p->verifier = entry.verifier;
    p->verifier_at = l1->head.hash;
    return TD_OK;
}

enum td_error node_escape_proof_begin(struct node_escape_proof *p, const struct node_l1_at *l1,
                                      const struct td_addr *chain, const char *archive,
                                      const struct node_archive_batch *batch,
                                      const struct td_addr *beneficiary)
{
    struct prover_adding adding;
    uint64_t job = 0;
    p->version = batch->closed.version;
    p->job = 0; /* it may be of another guest */
    p->verifier_at = (struct td_hash){{0}};
    enum node_guest guest;
    if (node_l1_choose_guest(l1, chain, p->version, p->worker.config.options,
                             prover_newest_program(&p->worker), &guest) != TD_OK)
        return fail(p, TD_E_BUSY, "L1", l1_rpc_why(l1->rpc));
    if (prover_programs_switch(&p->worker, &p->programs, guest) != NODE_EXIT_OK)
        return fail(p, TD_E_UNSUPPORTED, "prover", "its programs cannot be loaded");
    struct td_addr verifier;
    enum td_error err = find_verifier(p, l1, chain, &verifier);
    if (err != TD_OK)
        return err;
    if (p->jobs == NULL && prover_store_open(&p->worker, true, &p->jobs) != NODE_EXIT_OK)
        return fail(p, TD_E_BUSY, "job store", "it cannot be opened");
    prover_adding_init(&adding, &p->worker, p->programs, p->jobs);
    adding.stop = p->stop;
    err = prover_adding_add_blocks(&adding, archive, batch->closed.first_block,
                                   batch->closed.last_block, beneficiary, p->text);
    if (err == TD_OK)
        err = node_graph_finish(&adding.graph, &job, p->text);
    p->job = job;
    if (err != TD_OK)
        return err;
    drop_noted(p);
    note(p, &adding.claim);
    return retry_failed(p);
}

/* TD_E_BUSY with the progress, unless a job has failed for good. */
static enum td_error report_progress(struct node_escape_proof *p)
{
    struct prover_outlook o;
    struct store_error error;
    const struct store_job *retried = nullptr;
    uint32_t all = 0, done = 0;
    enum td_error err = read_jobs(p, &o);
    for (size_t i = 0; err == TD_OK && i < o.count; i++) {
        const struct store_job *job = &o.lines[i].job;
        all += o.lines[i].marked;
        done += o.lines[i].marked && job->state == STORE_JOB_DONE;
        if (o.lines[i].marked && job->state == STORE_JOB_FAILED)
            err = fail(p, TD_E_CORRUPT, "a job has failed", job->reason);
        const uint64_t retry_ms = prover_line_retry_ms(&o.lines[i]), now_ms = prover_now_ms();
        if (err != TD_OK || !o.lines[i].marked || retry_ms == UINT64_MAX)
            continue;
        retried = job;
        /* A worker may have been quicker; else the next poll repeats this. */
        if (now_ms >= retry_ms)
            (void)!store_jobs_retry(p->jobs, job->id, now_ms, &error);
    }
    if (err == TD_OK && retried != nullptr)
        (void)fail(p, TD_E_BUSY, "a job is tried again", retried->reason);
    else if (err == TD_OK)
        (void)snprintf(p->text, sizeof p->text, "%" PRIu32 " of %" PRIu32 " jobs are proven", done,
                       all);
    prover_outlook_free(&o);
    return err == TD_OK ? TD_E_BUSY : err;
}

static enum td_error take(struct node_escape_proof *p, const struct store_job *job,
                          const struct td_addr *verifier, struct td_arena *arena,
                          struct l1_proof *out)
{
    const struct node_aggregator *a = &p->programs->aggregator;
    struct td_bytes input, rest, proof;
    struct store_error error;
    struct node_job claim;
    if (store_jobs_input(p->jobs, p->job, arena, &input, &error) != TD_OK)
        return fail(p, TD_E_BUSY, "job store", error.text);
    if (node_job_kind_of(job->kind) != NODE_JOB_FINAL ||
        !node_job_decode(&claim, &rest, a, job->kind, input))
        return fail(p, TD_E_NOTFOUND, "job store", "it has another job under that number");
    /* A bad proof is thrown away, and its job waits again. */
    if (prover_take(&proof, &p->worker, p->jobs, p->job, a, &claim, rest, arena, p->text) != TD_OK)
        return TD_E_BUSY;
    if (prover_cut(&p->worker, out, &a->circuits.keys[PRV_CIRCUIT_FINAL], verifier, proof) !=
        NODE_EXIT_OK)
        return fail(p, TD_E_CORRUPT, "the proof", "it cannot be cut for the verifier");
    return TD_OK;
}

enum td_error node_escape_proof_poll(struct node_escape_proof *p, const struct node_l1_at *l1,
                                     const struct td_addr *chain, struct l1_proof *out)
{
    struct store_error error;
    struct td_arena arena;
    struct td_addr verifier;
    struct store_job job;
    enum td_error err = find_verifier(p, l1, chain, &verifier);
    /* Governance may replace guest or verifier meanwhile. */
    if (err == TD_E_UNSUPPORTED || (err == TD_OK && !td_addr_eq(&verifier, &out->verifier)))
        l1_proof_free(out);
    if (err != TD_OK || out->bytes != NULL)
        return err == TD_E_UNSUPPORTED ? TD_E_NOTFOUND : err;
    err = store_jobs_get(p->jobs, p->job, &job, &error);
    if (err != TD_OK)
        return fail(p, err == TD_E_NOTFOUND ? err : TD_E_BUSY, "job store", error.text);
    if (job.state != STORE_JOB_DONE)
        return report_progress(p);
    if (td_mem_arena_new(&arena, 2u * PROVER_CIRCUIT_PROOF_BYTES_MAX) != TD_OK)
        return fail(p, TD_E_NOMEM, "the proof", "out of memory");
    err = take(p, &job, &verifier, &arena, out);
    td_mem_arena_free(&arena);
    return err;
}

void node_escape_proof_drop(struct node_escape_proof *p)
{
    p->job = 0;
    drop_noted(p);
}

void node_escape_proof_close(struct node_escape_proof *p)
{
    store_jobs_close(p->jobs);
    prover_programs_close(p->programs);
    prover_close(&p->worker);
    p->jobs = NULL;
    p->programs = NULL;
    p->job = 0;
}
