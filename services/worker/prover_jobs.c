/* Where the job store is, and adding and retrying single jobs. */
#define _POSIX_C_SOURCE 200809L
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/core/keccak.h"
#include "base/host/clock.h"
#include "base/host/folder.h"
#include "base/host/mem.h"
#include "common/exit_codes.h"
#include "home/home.h"
#include "home/image.h"
#include "services/worker/job.h"
#include "services/worker/legacy/prover_old.h"
#include "services/worker/worker.h"
#include "storage/jobs.h"

static const struct prover_place CURRENT = {"data/jobs.db", "tandem_jobs"};

int prover_store_failed(struct node_worker *c, enum td_error err, const struct store_error *error)
{
    int code = err == TD_E_NOTFOUND                           ? NODE_EXIT_NO_INPUT
               : err == TD_E_BUSY                             ? NODE_EXIT_UNAVAILABLE
               : err == TD_E_CORRUPT                          ? NODE_EXIT_CORRUPT
               : err == TD_E_RANGE || err == TD_E_UNSUPPORTED ? NODE_EXIT_CONFIG
                                                              : NODE_EXIT_IO;
    return prover_fail(c, code, "%s", error->text);
}

static bool is_file(const struct node_worker *c)
{
    return strcmp(node_config_text(c->config.options, NODE_OPT_PROVER_QUEUE), "sqlite") == 0;
}

enum td_error prover_store_open_at(struct node_worker *c, const struct prover_place *place,
                                   bool create, struct store_jobs **jobs, struct store_error *error)
{
    struct td_clock clock = td_clock_system();
    char path[NODE_PATH_BYTES];
    if (!is_file(c))
        return store_jobs_connect(jobs, node_config_text(c->config.options, NODE_OPT_PROVER_QUEUE),
                                  place->schema, create, &clock, error);
    snprintf(path, sizeof path, "%s/%s", c->config.home, place->file);
    return store_jobs_open(jobs, path, create, error);
}

static enum td_error create_store(struct node_worker *c, struct store_jobs **jobs,
                                  struct store_error *error)
{
    struct store_jobs *old = prover_store_open_old(c);
    uint64_t last = 0;
    if (old != NULL && store_jobs_last_id(old, &last, error) != TD_OK)
        last = 0; /* a damaged old store holds up nothing */
    store_jobs_close(old);
    enum td_error err = prover_store_open_at(c, &CURRENT, true, jobs, error);
    if (err == TD_OK && (err = store_jobs_begin_after(*jobs, last, error)) != TD_OK) {
        store_jobs_close(*jobs);
        *jobs = NULL;
    }
    return err;
}

int prover_store_open(struct node_worker *c, bool create, struct store_jobs **jobs)
{
    struct store_error error;
    char path[NODE_PATH_BYTES] = "prover.queue";
    *jobs = NULL;
    if (is_file(c)) {
        snprintf(path, sizeof path, "%s/data", c->config.home);
        if (create && td_folder_make(path, NULL) != 0)
            return prover_fail(c, NODE_EXIT_CANT_CREATE, "%s: %s", path, strerror(errno));
        snprintf(path, sizeof path, "%s/%s", c->config.home, CURRENT.file);
    }
    enum td_error err = prover_store_open_at(c, &CURRENT, false, jobs, &error);
    /* A file that another process is just making is no job store yet. */
    if (create && (err == TD_E_NOTFOUND || (err == TD_E_RANGE && is_file(c))))
        err = create_store(c, jobs, &error);
    if (!create && err == TD_E_NOTFOUND && (*jobs = prover_store_open_old(c)) != NULL) {
        store_jobs_close(*jobs);
        err = create_store(c, jobs, &error);
    }
    if (!is_file(c) && (err == TD_E_RANGE || err == TD_E_UNSUPPORTED))
        return prover_fail(c, NODE_EXIT_CONFIG, "prover.queue: %s", error.text);
    if (err == TD_E_NOTFOUND)
        return prover_fail(c, NODE_EXIT_NO_INPUT,
                           "%s: no jobs yet; `tandem prover add` or `batch` makes some", path);
    return err == TD_OK ? NODE_EXIT_OK : prover_store_failed(c, err, &error);
}

enum td_error prover_store_check(const struct node_config *options, const char *home,
                                 uint64_t *workers, struct store_error *error)
{
    char path[NODE_PATH_BYTES];
    const struct td_clock clock = td_clock_system();
    const char *queue = node_config_text(options, NODE_OPT_PROVER_QUEUE);
    snprintf(path, sizeof path, "%s/%s", home, CURRENT.file);
    return strcmp(queue, "sqlite") == 0
               ? store_jobs_check_file(path, &clock, workers, error)
               : store_jobs_check_server(queue, CURRENT.schema, &clock, workers, error);
}

/* ---- add, retry */

/* The key covers an image's text, the image root its data. */
static struct td_p2_digest program_of(const struct node_prover *prover)
{
    struct td_p2_digest program;
    prv_program_digest(&program, &prover->key.key.id, &prover->image_root);
    return program;
}

bool prover_run_body(struct td_bytes *out, const struct node_prover *prover, struct td_bytes input)
{
    return td_bytes_sub(out, input, PROVER_JOB_ID_BYTES, input.len - PROVER_JOB_ID_BYTES) ==
               TD_OK &&
           memcmp(input.ptr, program_of(prover).e, PROVER_JOB_ID_BYTES) == 0;
}

int prover_add(struct node_worker *c, const char *path)
{
    struct store_jobs *jobs;
    struct store_error error;
    struct td_hash key;
    uint64_t id;
    size_t len;
    uint8_t *input = node_guest_input_read(c->config.err, "prover add", path, &len);
    uint8_t *bytes = input == NULL ? NULL : malloc(PROVER_JOB_ID_BYTES + len);
    int code = input == NULL ? NODE_EXIT_NO_INPUT : NODE_EXIT_INTERNAL;
    if (bytes != NULL && (code = prover_load(c)) == NODE_EXIT_OK)
        code = prover_store_open(c, true, &jobs);
    if (code != NODE_EXIT_OK) {
        free(bytes);
        free(input);
        return code;
    }
    memcpy(bytes, program_of(&c->prover).e, PROVER_JOB_ID_BYTES);
    memcpy(bytes + PROVER_JOB_ID_BYTES, input, len);
    td_keccak256(&key, bytes, PROVER_JOB_ID_BYTES + len);
    enum td_error err =
        store_jobs_add(jobs, &key, NODE_JOB_RUN, td_bytes_of(bytes, PROVER_JOB_ID_BYTES + len),
                       prover_now_ms(), &id, &error);
    free(bytes);
    free(input);
    store_jobs_close(jobs);
    if (err != TD_OK && err != TD_E_EXISTS)
        return prover_store_failed(c, err, &error);
    fprintf(c->config.out, "job %" PRIu64 "%s\n", id,
            err == TD_E_EXISTS ? " (it was there already)" : "");
    return NODE_EXIT_OK;
}

int prover_open_job(struct node_worker *c, uint64_t id, struct store_jobs **jobs, bool *old_job)
{
    struct store_error error;
    struct store_job job;
    *old_job = false;
    int code = prover_store_open(c, false, jobs);
    if (code != NODE_EXIT_OK || store_jobs_get(*jobs, id, &job, &error) != TD_E_NOTFOUND)
        return code;
    struct store_jobs *old = prover_store_open_old(c);
    *old_job = old != NULL && store_jobs_get(old, id, &job, &error) == TD_OK;
    store_jobs_close(*old_job ? *jobs : old);
    if (*old_job)
        *jobs = old;
    return NODE_EXIT_OK;
}

int prover_retry(struct node_worker *c, uint64_t id)
{
    struct store_jobs *jobs;
    struct store_error error;
    bool old_job;
    int code = prover_open_job(c, id, &jobs, &old_job);
    if (code != NODE_EXIT_OK)
        return code;
    enum td_error err = store_jobs_retry(jobs, id, prover_now_ms(), &error);
    store_jobs_close(jobs);
    return err == TD_OK ? NODE_EXIT_OK : prover_store_failed(c, err, &error);
}
