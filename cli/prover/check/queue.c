/* A job store with a `tandem prover work` on the card, and the evidence that the card did the work.
 * The worker's lines tell of trouble at once, before the CPU has spent minutes on a proof.  The
 * store's counts come only with a job's end, and settle the matter. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "base/host/folder.h"
#include "cli/prover/check/check_internal.h"
#include "services/worker/job.h"
#include "storage/jobs_fleet.h"

static bool begins(const char *line, const char *prefix)
{
    return strncmp(line, prefix, strlen(prefix)) == 0;
}

void check_heed(const struct check *k, const char *line)
{
    static const char *const TROUBLE[] = {"the CPU makes", "proving on the CPU", "second attempt",
                                          "a job was given back", "cannot be used"};
    for (size_t i = 0; i < sizeof TROUBLE / sizeof TROUBLE[0]; i++)
        if (strstr(line, TROUBLE[i]) != NULL)
            check_fail(k, "no figures, since the card did not do all the work: %s", line);
    if (strstr(line, "plain kernels") != NULL)
        check_record(k, json_pack("{sb}", "plainKernels", true));
    else if (begins(line, "job ") || begins(line, "waiting for") || begins(line, "proving on GPU"))
        return;
    check_say(k, "| %s", line);
}

uint64_t check_fleet(const struct check *k, struct store_jobs *jobs)
{
    struct store_error error = {.text = "out of memory"};
    struct store_fleet *fleet = malloc(sizeof *fleet);
    if (fleet == NULL || store_fleet_get(jobs, prover_now_ms(), fleet, &error) != TD_OK)
        check_fail(k, "the job store: %s", error.text);
    const struct store_gpus gpus = fleet->gpus;
    free(fleet);
    if (gpus.failures + gpus.fallbacks > 0)
        check_fail(k,
                   "no figures: the card made %" PRIu64 " proofs, failed at %" PRIu64
                   " attempts, and left %" PRIu64 " proofs to the CPU",
                   gpus.proofs, gpus.failures, gpus.fallbacks);
    return gpus.proofs;
}

void check_queue_words(struct check_words *w, const struct check_queue *q, const struct check *k,
                       const char *command)
{
    check_words_tandem(w, k, command);
    check_words_options(w, k);
    check_word(w, "--home=%s", q->home);
    check_word(w, "--log-format=text");
}

void check_queue_open(struct check_queue *out, const struct check *k)
{
    char path[NODE_PATH_BYTES];
    struct check_words w = {.count = 0};
    struct store_error error;
    *out = (struct check_queue){.jobs = NULL};
    check_path(out->home, k, "home");
    (void)td_folder_remove(out->home); /* of a part that failed */
    check_path(path, k, "home/data");
    if (td_folder_make(path, NULL) != 0)
        check_fail(k, "%s: %s", path, strerror(errno));
    check_path(path, k, "home/data/jobs.db");
    if (store_jobs_open(&out->jobs, path, true, &error) != TD_OK)
        check_fail(k, "%s: %s", path, error.text);
    check_queue_words(&w, out, k, "prover work");
    check_word(&w, "--device=%" PRIu32, k->device);
    check_start(&out->worker, k, &w, "worker");
}

static void read_worker(struct check_queue *q, const struct check *k)
{
    char line[CHECK_LINE_BYTES];
    while (check_line(line, q->worker.unread)) {
        q->is_ready = q->is_ready || begins(line, "waiting for");
        check_heed(k, line);
    }
}

void check_queue_watch(struct check_queue *q, const struct check *k)
{
    if (check_has_ended(&q->worker)) {
        check_finish(k, &q->worker, "the worker");
        check_fail(k, "the worker was stopped");
    }
    read_worker(q, k);
}

bool check_queue_is_done(struct check_queue *q, const struct check *k, uint64_t id)
{
    struct store_error error;
    struct store_job job;
    check_queue_watch(q, k);
    const enum td_error err = store_jobs_get(q->jobs, id, &job, &error);
    if (err != TD_OK && err != TD_E_BUSY)
        check_fail(k, "job %" PRIu64 ": %s", id, error.text);
    return err == TD_OK && job.state == STORE_JOB_DONE;
}

struct store_job *check_queue_jobs(const struct check_queue *q, const struct check *k,
                                   size_t *count)
{
    struct store_error error = {.text = "out of memory"};
    struct store_job *jobs = NULL;
    uint64_t last;
    if (store_jobs_last_id(q->jobs, &last, &error) != TD_OK ||
        (jobs = calloc(last + 1u, sizeof *jobs)) == NULL ||
        store_jobs_list(q->jobs, 0, jobs, last, count, &error) != TD_OK)
        check_fail(k, "the job store: %s", error.text);
    return jobs;
}

uint64_t check_queue_close(struct check_queue *q, const struct check *k)
{
    uint64_t expected = 0;
    size_t count;
    check_queue_watch(q, k);
    (void)kill(q->worker.pid, SIGTERM);
    check_finish(k, &q->worker, "the worker");
    read_worker(q, k);
    struct store_job *jobs = check_queue_jobs(q, k, &count);
    for (size_t i = 0; i < count; i++) {
        if (jobs[i].attempt != 1)
            check_fail(k, "no figures: job %" PRIu64 " took %" PRIu32 " attempts: %s", jobs[i].id,
                       jobs[i].attempt, jobs[i].reason);
        expected += node_job_kind_of(jobs[i].kind) == NODE_JOB_SEGMENT ? 2 : 1; /* and its leaf */
    }
    free(jobs);
    const uint64_t proofs = check_fleet(k, q->jobs);
    if (proofs != expected)
        check_fail(k, "no figures: the card made %" PRIu64 " of %" PRIu64 " proofs", proofs,
                   expected);
    store_jobs_close(q->jobs);
    (void)fclose(q->worker.unread);
    return proofs;
}
