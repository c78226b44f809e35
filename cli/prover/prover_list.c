#include "cli/prover/prover_list.h"

#include <inttypes.h>
#include <string.h>

#include "common/exit_codes.h"
#include "services/worker/job.h"
#include "services/worker/legacy/prover_old.h"
#include "services/worker/prover_outlook.h"

#define FAILURES_SHOWN 16u

static void print_waiting(FILE *to, const struct prover_outlook *o, const struct prover_line *line,
                          uint64_t now_ms)
{
    if (line->open_needs == 0 && line->job.ready_ms > now_ms) {
        fputs("tried again in ", to);
        prover_time_print(to, (double)(line->job.ready_ms - now_ms) / 1000);
        return;
    }
    if (line->open_needs == 0)
        fputs("for a worker", to);
    const char *before = line->open_needs > 1 ? "for jobs" : "for job";
    for (uint32_t i = 0; i < line->need_count; i++) {
        const struct store_job *need = &o->lines[line->needs[i]].job;
        if (need->state == STORE_JOB_DONE)
            continue;
        fprintf(to, "%s %" PRIu64 "%s", before, need->id,
                need->state == STORE_JOB_FAILED ? " (failed)" : "");
        before = ",";
    }
}

static void print_job(FILE *to, const struct prover_outlook *o, const struct prover_line *line,
                      uint64_t now_ms)
{
    static const char *const STATES[STORE_JOB_STATES] = {"waiting", "proving", "done", "failed"};
    const struct store_job *job = &line->job;
    char what[64];
    int len = snprintf(what, sizeof what, "%s%s", node_job_stage(node_job_kind_of(job->kind)),
                       line->need_count == 0 ? "" : " of");
    for (uint32_t i = 0; i < line->need_count && (size_t)len < sizeof what; i++)
        len += snprintf(what + len, sizeof what - (size_t)len, " %" PRIu64,
                        o->lines[line->needs[i]].job.id);
    fprintf(to, "%6" PRIu64 "  %-18s  %-8s  ", job->id, what, STATES[job->state]);
    if (job->state == STORE_JOB_WAITING) {
        print_waiting(to, o, line, now_ms);
    } else if (job->state == STORE_JOB_FAILED) {
        fputs(job->reason, to);
    } else {
        uint64_t until = job->state == STORE_JOB_DONE ? job->changed_ms : now_ms;
        if (job->taken_ms != 0) { /* stores of older versions do not say */
            fputs(job->state == STORE_JOB_DONE ? "in " : "for ", to);
            prover_time_print(to,
                              until > job->taken_ms ? (double)(until - job->taken_ms) / 1000 : 0);
            fputs(", ", to);
        }
        if (job->attempt > 1)
            fprintf(to, "attempt %" PRIu32 ", ", job->attempt);
        fprintf(to, "by %s", job->worker);
    }
    fputc('\n', to);
}

static enum td_error print_failures(FILE *to, struct store_jobs *jobs, const struct store_job *job,
                                    struct store_error *error)
{
    struct store_job_failure failures[FAILURES_SHOWN];
    size_t count = 0;
    enum td_error err = TD_OK;
    if (job->failures > 0)
        err = store_jobs_failures(jobs, job->id, failures, FAILURES_SHOWN, &count, error);
    for (size_t i = 0; i < count; i++) {
        uint32_t all = 0;
        for (size_t k = 0; k < count; k++)
            if (strcmp(failures[k].worker, failures[i].worker) == 0 &&
                failures[k].fault != STORE_FAULT_SILENT && failures[k].fault != STORE_FAULT_PROGRAM)
                all += failures[k].count;
        fprintf(to, "%38s%" PRIu32 " x %s, by %s%s\n", "", failures[i].count,
                store_fault_text(failures[i].fault), failures[i].worker,
                all >= STORE_JOB_WORKER_FAILURES ? ", who gets it no more" : "");
    }
    if (count > 0 && job->state == STORE_JOB_WAITING)
        fprintf(to, "%38slatest: %s\n", "", job->reason);
    return err;
}

/* *count: of its jobs. */
static enum td_error list(size_t *count, FILE *to, struct store_jobs *jobs, const char *heading,
                          struct store_error *error)
{
    struct prover_outlook o;
    uint64_t now_ms = prover_now_ms();
    enum td_error err = prover_outlook_get(&o, jobs, now_ms, error);
    if (err == TD_OK && o.count > 0)
        fputs(heading, to);
    for (size_t i = 0; i < o.count && err == TD_OK; i++) {
        print_job(to, &o, &o.lines[i], now_ms);
        err = print_failures(to, jobs, &o.lines[i].job, error);
    }
    if (err == TD_OK && o.count > 0) {
        prover_outlook_print(to, &o);
        fputc('\n', to);
    }
    *count = o.count;
    prover_outlook_free(&o);
    return err;
}

int prover_list(struct node_worker *c)
{
    struct store_jobs *jobs;
    struct store_error error;
    size_t count, old_count = 0;
    int code = prover_store_open(c, false, &jobs);
    if (code != NODE_EXIT_OK)
        return code;
    struct store_jobs *old = prover_store_open_old(c);
    if (old != NULL &&
        list(&old_count, c->config.out, old, PROVER_OLD_JOBS_HEADING, &error) != TD_OK)
        fprintf(c->config.err, "%s\n", error.text);
    store_jobs_close(old);
    enum td_error err =
        list(&count, c->config.out, jobs, old_count > 0 ? "of this release:\n" : "", &error);
    if (err == TD_OK && count + old_count == 0)
        fputs("no jobs: `tandem prover add` and `tandem prover batch` make some\n", c->config.out);
    store_jobs_close(jobs);
    return err == TD_OK ? NODE_EXIT_OK : prover_store_failed(c, err, &error);
}
