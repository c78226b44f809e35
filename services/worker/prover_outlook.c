#define _POSIX_C_SOURCE 200809L
#include "services/worker/prover_outlook.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "services/worker/job.h"

#define PAGE 64u
/* If a worker read a queue of any length after each job, the store's load would grow with the
 * square of that length. */
#define SUMMARY_JOBS_MAX (2u * PAGE)

/* In millions of cells at set B.  Only their proportions count: the pace is measured. */
static double work_of(const struct store_job *job)
{
    const double circuit = 130;
    if (node_job_kind_of(job->kind) == NODE_JOB_WRAP)
        return 15 * circuit;
    return node_job_kind_of(job->kind) == NODE_JOB_SEGMENT
               ? circuit + node_job_cells_millions(job->kind)
               : circuit;
}

/* ---- gathering */

static enum td_error read_jobs(struct prover_outlook *o, struct store_jobs *jobs,
                               struct store_error *error)
{
    struct store_job page[PAGE];
    size_t count = PAGE;
    while (count == PAGE) {
        uint64_t after = o->count == 0 ? 0 : o->lines[o->count - 1].job.id;
        enum td_error err = store_jobs_list(jobs, after, page, PAGE, &count, error);
        if (err != TD_OK)
            return err;
        struct prover_line *more = realloc(o->lines, (o->count + count + 1) * sizeof *o->lines);
        if (more == NULL) {
            snprintf(error->text, sizeof error->text, "no memory for the list of jobs");
            return TD_E_NOMEM;
        }
        o->lines = more;
        for (size_t i = 0; i < count; i++)
            o->lines[o->count++] =
                (struct prover_line){.job = page[i], .stuck = page[i].state == STORE_JOB_FAILED};
    }
    return TD_OK;
}

static int compare_id(const void *id, const void *line)
{
    uint64_t a = *(const uint64_t *)id, b = ((const struct prover_line *)line)->job.id;
    return a < b ? -1 : a > b;
}

/* Of a page of jobs from `at` on: the store may be a network away. */
static enum td_error read_needs(struct prover_outlook *o, size_t at, struct store_jobs *jobs,
                                struct store_error *error)
{
    struct store_job_need needs[PAGE * PROVER_NEEDS_MAX];
    size_t count, end = o->count - at < PAGE ? o->count : at + PAGE;
    enum td_error err = store_jobs_list_needs(jobs, o->lines[at].job.id, o->lines[end - 1].job.id,
                                              needs, sizeof needs / sizeof needs[0], &count, error);
    for (size_t i = 0; i < count; i++) {
        struct prover_line *line = bsearch(&needs[i].job, o->lines, end, sizeof *line, compare_id);
        const struct prover_line *need =
            bsearch(&needs[i].child, o->lines, end, sizeof *need, compare_id);
        if (line == NULL || need == NULL || need >= line || line->need_count == PROVER_NEEDS_MAX)
            continue;
        line->needs[line->need_count++] = (uint32_t)(need - o->lines);
        line->open_needs += need->job.state != STORE_JOB_DONE;
        line->stuck = line->stuck || (line->job.state != STORE_JOB_DONE && need->stuck);
    }
    return err;
}

/* ---- time */

/* Seconds for a unit of work, from what is done; negative when that is nothing. */
static double pace_of(const struct prover_outlook *o)
{
    double seconds = 0, work = 0;
    for (size_t i = 0; i < o->count; i++) {
        const struct store_job *job = &o->lines[i].job;
        if (job->state != STORE_JOB_DONE || job->taken_ms == 0 || job->changed_ms < job->taken_ms)
            continue;
        seconds += (double)(job->changed_ms - job->taken_ms) / 1000;
        work += work_of(job);
    }
    return work == 0 ? -1 : seconds / work;
}

/* The longest chain of jobs that wait for one another, or all work over all workers: whichever is
 * more. */
static double time_left(const struct prover_outlook *o, bool only_marked, uint64_t now_ms)
{
    double pace = pace_of(o), all = 0, longest = 0;
    double *ends = calloc(o->count + 1, sizeof *ends);
    for (size_t i = 0; i < o->count && ends != NULL; i++) {
        const struct prover_line *line = &o->lines[i];
        if (line->job.state == STORE_JOB_DONE || line->stuck || (only_marked && !line->marked))
            continue;
        double own = pace * work_of(&line->job);
        if (line->job.state == STORE_JOB_LEASED && now_ms > line->job.taken_ms)
            own -= (double)(now_ms - line->job.taken_ms) / 1000;
        own = own < 0 ? 0 : own;
        for (uint32_t k = 0; k < line->need_count; k++)
            ends[i] = ends[line->needs[k]] > ends[i] ? ends[line->needs[k]] : ends[i];
        ends[i] += own;
        all += own;
        longest = ends[i] > longest ? ends[i] : longest;
    }
    free(ends);
    all /= o->workers > 1 ? o->workers : 1;
    return pace < 0 ? -1 : all > longest ? all : longest;
}

enum td_error prover_outlook_get(struct prover_outlook *out, struct store_jobs *jobs,
                                 uint64_t now_ms, struct store_error *error)
{
    *out = (struct prover_outlook){.lines = NULL};
    enum td_error err = read_jobs(out, jobs, error);
    for (size_t i = 0; i < out->count && err == TD_OK; i++) {
        const struct prover_line *line = &out->lines[i];
        if (i % PAGE == 0)
            err = read_needs(out, i, jobs, error);
        out->done += line->job.state == STORE_JOB_DONE;
        out->failed += line->job.state == STORE_JOB_FAILED;
        out->workers += line->job.state == STORE_JOB_LEASED && line->job.lease_end_ms >= now_ms;
        out->stuck += line->stuck;
    }
    if (err == TD_OK)
        out->seconds_left = time_left(out, false, now_ms);
    return err;
}

void prover_outlook_free(struct prover_outlook *o)
{
    free(o->lines);
    *o = (struct prover_outlook){.lines = NULL};
}

void prover_outlook_mark(struct prover_outlook *o, uint64_t id, uint64_t now_ms)
{
    for (size_t i = o->count; i-- > 0;) {
        struct prover_line *line = &o->lines[i];
        line->marked = line->marked || line->job.id == id;
        for (uint32_t k = 0; line->marked && k < line->need_count; k++)
            o->lines[line->needs[k]].marked = true;
    }
    o->seconds_left = time_left(o, true, now_ms);
}

/* ---- printing */

uint64_t prover_line_retry_ms(const struct prover_line *line)
{
    static constexpr uint64_t PAUSE_MS = 30000;
    const struct store_job *job = &line->job;
    if (job->state != STORE_JOB_FAILED &&
        (job->state != STORE_JOB_WAITING || job->failures == 0 || line->open_needs > 0))
        return UINT64_MAX;
    return (job->ready_ms > job->changed_ms ? job->ready_ms : job->changed_ms) + PAUSE_MS;
}

void prover_time_print(FILE *to, double seconds)
{
    if (seconds < 100)
        fprintf(to, "%.0f s", seconds);
    else if (seconds < 6000)
        fprintf(to, "%.0f min", seconds / 60);
    else
        fprintf(to, "%.1f h", seconds / 3600);
}

void prover_outlook_print(FILE *to, const struct prover_outlook *o)
{
    if (o->done == o->count) {
        fprintf(to, "all done: %zu job%s", o->count, o->count == 1 ? "" : "s");
        return;
    }
    fprintf(to, "%" PRIu32 " of %zu jobs proven", o->done, o->count);
    if (o->done + o->stuck < o->count) {
        if (o->workers == 0)
            fputs(", nobody works on the others (`tandem prover work`)", to);
        else
            fprintf(to, ", %" PRIu32 " worker%s", o->workers, o->workers == 1 ? "" : "s");
        if (o->seconds_left >= 0) {
            fputs(", about ", to);
            prover_time_print(to, o->seconds_left);
            fputs(o->workers == 0 ? " of work left" : " left", to);
        }
    }
    if (o->failed > 0)
        fprintf(to, "; %" PRIu32 " failed%s: see why, then `tandem prover retry ID`", o->failed,
                o->stuck > o->failed ? " and hold up others" : "");
}

void prover_outlook_summary(char out[PROVER_SUMMARY_BYTES], struct store_jobs *jobs)
{
    struct prover_outlook o = {.lines = NULL};
    struct store_error error;
    uint64_t count;
    memset(out, 0, PROVER_SUMMARY_BYTES);
    FILE *to = fmemopen(out, PROVER_SUMMARY_BYTES - 1u, "w");
    if (to == NULL)
        return;
    enum td_error err = store_jobs_count(jobs, SUMMARY_JOBS_MAX + 1u, &count, &error);
    if (err == TD_OK && count > SUMMARY_JOBS_MAX) {
        fprintf(to, "the store has more than %u jobs", SUMMARY_JOBS_MAX);
    } else if (err == TD_OK && prover_outlook_get(&o, jobs, prover_now_ms(), &error) == TD_OK) {
        o.workers++; /* the caller goes on */
        prover_outlook_print(to, &o);
    } else {
        fputs(error.text, to);
    }
    prover_outlook_free(&o);
    fclose(to);
}
