/* The parts that measure a worker's sustained rate.  The clock runs from the start of `tandem
 * prover batch`, when the worker waits for its first job, to the final proof. */
#include <inttypes.h>
#include <stdlib.h>

#include "cli/prover/check/check_internal.h"
#include "services/worker/job.h"

#define STEADY_SEGMENTS_MIN 8u

struct rate {
    const struct check_runs *runs;
    const char *noun;
    uint64_t begun_ms; /* by the job store's clock */
    double seconds, planned_s, first_job_s, first_segment_s, last_segment_s;
    double steady_share; /* of the workload, a second; 0: too few segments */
    uint64_t segments, cells_millions, proofs;
    struct rusage planner, worker;
    struct check_busy busy, steady_busy;
};

/* What NVML had given by some time. */
struct mark {
    uint64_t at_ms;
    struct check_busy busy;
};

struct marks {
    struct mark *all;
    size_t count, cap;
};

static void sample(struct rate *r, struct marks *m, const struct check *k)
{
    const uint32_t before = r->busy.samples;
    check_busy_sample(&r->busy);
    if (r->busy.samples == before)
        return;
    if (m->count == m->cap) {
        m->cap = 2u * m->cap + 64u;
        struct mark *more = realloc(m->all, m->cap * sizeof *more);
        if (more == NULL)
            check_fail(k, "out of memory");
        m->all = more;
    }
    m->all[m->count++] = (struct mark){prover_now_ms(), r->busy};
}

static struct check_busy busy_until(const struct marks *m, uint64_t at_ms)
{
    struct check_busy busy = {.samples = 0};
    for (size_t i = 0; i < m->count && m->all[i].at_ms <= at_ms; i++)
        busy = m->all[i].busy;
    return busy;
}

static int by_end(const void *a, const void *b)
{
    const struct store_job *x = a, *y = b;
    return (x->changed_ms > y->changed_ms) - (x->changed_ms < y->changed_ms);
}

static double since(const struct rate *r, uint64_t at_ms)
{
    return ((double)at_ms - (double)r->begun_ms) / 1e3;
}

/* The steady rate is that between the ends of the first and the third quarter of the segments,
 * which count by their cells.  Joins are made meanwhile, so it includes them. */
static void read_segments(struct rate *r, struct store_job *jobs, size_t count,
                          const struct marks *m)
{
    uint64_t middle_millions = 0;
    r->first_job_s = since(r, jobs[0].added_ms);
    for (size_t i = 0; i < count; i++)
        if (node_job_kind_of(jobs[i].kind) == NODE_JOB_SEGMENT)
            jobs[r->segments++] = jobs[i];
    qsort(jobs, r->segments, sizeof *jobs, by_end);
    const size_t from = r->segments / 4u, to = r->segments - 1u - from;
    for (size_t i = 0; i < r->segments; i++) {
        r->cells_millions += node_job_cells_millions(jobs[i].kind);
        middle_millions += i > from && i <= to ? node_job_cells_millions(jobs[i].kind) : 0;
    }
    r->first_segment_s = since(r, jobs[0].changed_ms);
    r->last_segment_s = since(r, jobs[r->segments - 1u].changed_ms);
    const double seconds = since(r, jobs[to].changed_ms) - since(r, jobs[from].changed_ms);
    if (r->segments < STEADY_SEGMENTS_MIN || seconds <= 0)
        return;
    r->steady_share = (double)middle_millions / (double)r->cells_millions / seconds;
    const struct check_busy before = busy_until(m, jobs[from].changed_ms);
    r->steady_busy = busy_until(m, jobs[to].changed_ms);
    r->steady_busy.sum -= before.sum;
    r->steady_busy.samples -= before.samples;
}

static void measure(struct rate *r, const struct check *k, enum check_workload workload)
{
    char path[NODE_PATH_BYTES];
    struct check_words w = {.count = 0};
    struct check_child planner;
    struct check_queue q;
    struct marks marks = {.all = NULL};
    size_t count;

    check_queue_open(&q, k);
    check_busy_open(&r->busy, k->bus_id);
    check_queue_words(&w, &q, k, "prover batch");
    for (uint32_t i = 0; i < r->runs->count; i++) {
        check_run_path(path, k, workload, i);
        check_word(&w, "%s", path);
    }
    for (; !q.is_ready; check_nap())
        check_queue_watch(&q, k);

    const double begun = check_seconds();
    r->begun_ms = prover_now_ms();
    check_start(&planner, k, &w, "planner");
    for (; !check_has_ended(&planner); check_nap()) {
        check_queue_watch(&q, k);
        sample(r, &marks, k);
    }
    r->planned_s = check_seconds() - begun;
    check_finish(k, &planner, "the planner");
    struct store_job *jobs = check_queue_jobs(&q, k, &count);
    for (; !check_queue_is_done(&q, k, jobs[count - 1u].id); check_nap())
        sample(r, &marks, k);
    r->seconds = check_seconds() - begun;

    free(jobs);
    jobs = check_queue_jobs(&q, k, &count);
    read_segments(r, jobs, count, &marks);
    free(jobs);
    free(marks.all);
    r->proofs = check_queue_close(&q, k);
    r->planner = planner.usage;
    r->worker = q.worker.usage;
}

/* ---- figures */

static double peak_gib(const struct rusage *usage)
{
    return (double)usage->ru_maxrss / (1 << 20);
}

static void say_busy(const struct check *k, const struct rate *r)
{
    const double all = check_busy_percent(&r->busy), steady = check_busy_percent(&r->steady_busy);
    if (all < 0)
        check_say(k, "card busy   unknown: NVML does not say");
    else if (steady < 0)
        check_say(k, "card busy   %.0f %%", all);
    else
        check_say(k, "card busy   %.0f %%; steady %.0f %%", all, steady);
}

static void say(const struct check *k, const struct rate *r)
{
    const double count = (double)r->runs->transactions, mgas = (double)r->runs->gas / 1e6;
    check_say(k, "sustained   %.0f %s a second, %.1f Mgas/s: the final proof after %.2f s",
              count / r->seconds, r->noun, mgas / r->seconds, r->seconds);
    if (r->steady_share > 0)
        check_say(k, "steady      %.0f a second, %.1f Mgas/s, %.1f G cells/s",
                  count * r->steady_share, mgas * r->steady_share,
                  (double)r->cells_millions / 1e3 * r->steady_share);
    say_busy(k, r);
    check_say(k, "planner     jobs from %.2f to %.2f s; %.1f core-seconds, %.1f GiB",
              r->first_job_s, r->planned_s, check_core_seconds(&r->planner), peak_gib(&r->planner));
    check_say(k, "worker      segments from %.2f to %.2f s; %.1f core-seconds, %.1f GiB",
              r->first_segment_s, r->last_segment_s, check_core_seconds(&r->worker),
              peak_gib(&r->worker));
    check_say(k,
              "proofs      %" PRIu64 " without a retry or fallback; %" PRIu64
              " are segments, of %" PRIu64 " M cells on average",
              r->proofs, r->segments, r->cells_millions / r->segments);
}

static json_t *known(double value)
{
    return value >= 0 ? json_real(value) : json_null();
}

static json_t *process_of(const struct rusage *usage, double from_s, double to_s)
{
    return json_pack("{sf sf sf sI}", "fromSeconds", from_s, "toSeconds", to_s, "coreSeconds",
                     check_core_seconds(usage), "peakBytes", (json_int_t)usage->ru_maxrss << 10);
}

static void record(const struct check *k, const struct rate *r)
{
    const double count = (double)r->runs->transactions, gas = (double)r->runs->gas;
    check_record(k,
                 json_pack("{sI sI sI sI sI}", "transactions", (json_int_t)r->runs->transactions,
                           "gas", (json_int_t)r->runs->gas, "runs", (json_int_t)r->runs->count,
                           "segments", (json_int_t)r->segments, "proofs", (json_int_t)r->proofs));
    check_record(k, json_pack("{sf sf sf so}", "seconds", r->seconds, "perSecond",
                              count / r->seconds, "gasPerSecond", gas / r->seconds, "busyPercent",
                              known(check_busy_percent(&r->busy))));
    json_t *steady = r->steady_share <= 0
                         ? json_null()
                         : json_pack("{sf sf so}", "perSecond", count * r->steady_share,
                                     "gasPerSecond", gas * r->steady_share, "busyPercent",
                                     known(check_busy_percent(&r->steady_busy)));
    check_record(k, json_pack("{so so so}", "steady", steady, "planner",
                              process_of(&r->planner, r->first_job_s, r->planned_s), "worker",
                              process_of(&r->worker, r->first_segment_s, r->last_segment_s)));
}

static void sustain(const struct check *k, enum check_workload workload, const char *noun)
{
    struct rate r = {.runs = &k->runs[workload], .noun = noun};
    check_say(k, "%" PRIu64 " %s, %.1f Mgas, in %" PRIu32 " run%s", r.runs->transactions, noun,
              (double)r.runs->gas / 1e6, r.runs->count, r.runs->count > 1 ? "s" : "");
    measure(&r, k, workload);
    say(k, &r);
    record(k, &r);
}

void check_transfers(const struct check *k)
{
    sustain(k, CHECK_TRANSFERS, "transfers");
}

void check_erc20(const struct check *k)
{
    sustain(k, CHECK_ERC20, "ERC-20 transfers");
}

void check_swaps(const struct check *k)
{
    sustain(k, CHECK_SWAPS, "swaps");
}
