/* One proof's jobs pass through a PostgreSQL job store, whose workers only pretend: they make a
 * worker's calls, sleep in place of proving, and hand in bytes of a proof's size.  One thread adds
 * the jobs meanwhile, and drops them at the end, as `tandem settle` does.  job_store.py runs this.
 *
 *     bench_job_store URL WORKERS LEVELS JOB_MS        (4^LEVELS segments) */
#define _POSIX_C_SOURCE 200809L
#include <inttypes.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/core/assert.h"
#include "base/core/keccak.h"
#include "base/host/mem.h"
#include "services/worker/graph.h"
#include "services/worker/prover_outlook.h"

/* A block of 1,428 transfers has four segments of this size, with the default prover.mem_limit. */
#define SEGMENT_TRANSFERS 357u
#define SEGMENT_BYTES ((size_t)1000 << 10)
#define PROOF_BYTES ((size_t)1950 << 10) /* of a leaf or a join */
#define LEASE_MS 60000u
#define POLL_MS 2000u

static const char *url;
static long job_ms;
static atomic_uint_fast64_t jobs_left;
static uint64_t proven_ns; /* when the last job was done */
static _Thread_local struct store_error error;

static void must(enum td_error err)
{
    if (err == TD_OK)
        return;
    (void)fprintf(stderr, "%s: %s\n", td_error_text(err), error.text);
    _Exit(1);
}

static struct store_jobs *connect_store(void)
{
    const struct td_clock clock = td_clock_system();
    struct store_jobs *jobs;
    must(store_jobs_connect(&jobs, url, "tandem_jobs", true, &clock, &error));
    return jobs;
}

/* Returns bytes that do not compress.  Their first word makes each input or proof unique. */
static uint64_t *noise(size_t bytes)
{
    uint64_t *words = malloc(bytes), state = 1;
    TD_ASSERT(words != NULL);
    for (size_t i = 0; i < bytes / sizeof *words; i++)
        words[i] = state = state * UINT64_C(6364136223846793005) + 1;
    return words;
}

static void pretend(struct store_jobs *jobs, const struct store_job *job, uint64_t *proof,
                    struct td_arena *arena)
{
    uint64_t needs[PRV_JOIN_CHILDREN];
    char summary[PROVER_SUMMARY_BYTES];
    struct store_job child;
    struct td_bytes bytes;
    size_t count;

    td_arena_reset(arena);
    must(store_jobs_input(jobs, job->id, arena, &bytes, &error));
    must(store_jobs_needs(jobs, job->id, needs, PRV_JOIN_CHILDREN, &count, &error));
    for (size_t i = 0; i < count; i++) {
        must(store_jobs_get(jobs, needs[i], &child, &error));
        must(store_jobs_proof(jobs, needs[i], arena, &bytes, &error));
    }
    nanosleep(&(struct timespec){job_ms / 1000, job_ms % 1000 * 1000000}, NULL);
    proof[0] = job->id;
    must(store_jobs_finish(jobs, job->id, job->attempt, td_bytes_of(proof, PROOF_BYTES),
                           prover_now_ms(), &error));
    prover_outlook_summary(summary, jobs);
}

static void *work(void *self)
{
    static atomic_uint workers;
    struct store_jobs *jobs = self;
    uint64_t *proof = noise(PROOF_BYTES);
    struct store_job job;
    struct td_arena arena;
    char name[32];

    (void)snprintf(name, sizeof name, "worker %u", workers++);
    must(td_mem_arena_new(&arena, (PRV_JOIN_CHILDREN + 1) * PROOF_BYTES));
    while (jobs_left > 0) {
        enum td_error err =
            store_jobs_lease(jobs, name, prover_now_ms(), LEASE_MS, 1, &job, &error);
        if (err == TD_E_NOTFOUND) {
            store_jobs_wait(jobs, POLL_MS);
            continue;
        }
        must(err);
        pretend(jobs, &job, proof, &arena);
        if (--jobs_left == 0)
            proven_ns = prover_now_ns();
    }
    td_mem_arena_free(&arena);
    free(proof);
    store_jobs_close(jobs);
    return NULL;
}

static uint64_t add(struct store_jobs *jobs, uint64_t *input, const uint64_t *children)
{
    const size_t len = children == NULL ? SEGMENT_BYTES : sizeof(struct node_job);
    struct td_hash key;
    uint64_t id;
    input[0]++;
    td_keccak256(&key, input, len);
    must(store_jobs_add_after(
        jobs, &key, children == NULL ? NODE_JOB_SEGMENT : NODE_JOB_JOIN, td_bytes_of(input, len),
        children, children == NULL ? 0 : PRV_JOIN_CHILDREN, prover_now_ms(), &id, &error));
    return id;
}

/* Adds the jobs in the order of services/worker/graph.h, and returns the last. */
static uint64_t add_all(struct store_jobs *jobs, uint64_t segments)
{
    uint64_t *input = noise(SEGMENT_BYTES), open[NODE_GRAPH_OPEN_MAX] = {0};
    uint32_t count = 0;
    for (uint64_t i = 1; i <= segments; i++) {
        open[count++] = add(jobs, input, NULL);
        for (uint64_t k = i; k % PRV_JOIN_CHILDREN == 0; k /= PRV_JOIN_CHILDREN) {
            count -= PRV_JOIN_CHILDREN - 1;
            open[count - 1] = add(jobs, input, &open[count - 1]);
        }
    }
    free(input);
    return open[0];
}

static double seconds_since(uint64_t begun_ns)
{
    return (double)(prover_now_ns() - begun_ns) / 1e9;
}

int main(int argc, char **argv)
{
    if (argc != 5)
        return 64;
    const size_t workers = strtoul(argv[2], NULL, 10), levels = strtoul(argv[3], NULL, 10);
    if (workers == 0 || levels > 8)
        return 64;
    const uint64_t segments = UINT64_C(1) << 2 * levels;
    url = argv[1];
    job_ms = strtol(argv[4], NULL, 10);
    jobs_left = segments + (segments - 1) / 3;

    struct store_jobs *jobs = connect_store();
    pthread_t *threads = calloc(workers, sizeof *threads);
    for (size_t i = 0; i < workers; i++)
        TD_ASSERT(threads != NULL && pthread_create(&threads[i], NULL, work, connect_store()) == 0);
    (void)puts("connected");
    (void)fflush(stdout);
    const uint64_t begun_ns = prover_now_ns();
    const uint64_t last = add_all(jobs, segments);
    const double added_s = seconds_since(begun_ns);
    for (size_t i = 0; i < workers; i++)
        pthread_join(threads[i], NULL);
    const uint64_t dropping_ns = prover_now_ns();
    must(store_jobs_drop(jobs, last, &error));
    (void)printf("{\"transfers\": %" PRIu64 ", \"added\": %f, \"proven\": %f, \"dropping\": %f}\n",
                 segments * SEGMENT_TRANSFERS, added_s, (double)(proven_ns - begun_ns) / 1e9,
                 seconds_since(dropping_ns));
    store_jobs_close(jobs);
    free(threads);
    return 0;
}
